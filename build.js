/**
 * `npm run build`: writes those folders of `dist` that are older than their sources (`docs/internals/packaging.md`).
 * Arguments name the folders. Types are checked by `npm run lint`.
 */
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'

// For a global install from a git URL, npm installs no development dependencies in its clone. Without --install-links
// it also links the command to that clone, which it then deletes.
const { npm_config_global, npm_config_location, npm_config_install_links, npm_execpath } = process.env
if ((npm_config_global === 'true' || npm_config_location === 'global') && !fs.existsSync('node_modules/esbuild')) {
  if (npm_config_install_links !== 'true')
    throw new Error(
      'To install gokeydb globally from a git URL, add --install-links. Or install the archive of "npm pack".'
    )
  const flags = ['--global=false', '--location=project', '--prefix=.', '--include=dev', '--ignore-scripts']
  execFileSync(process.execPath, [npm_execpath, 'ci', ...flags], { stdio: 'inherit' })
}
const { build, transform } = await import('esbuild')

/** The modules of `src` that applications import, by their names in `dist/lib`. */
const LIBRARY = { index: 'index', client: 'client', testing: 'testing', level: 'client/level/index' }
for (const name of ['express-session', 'express-rate-limit', 'keyv']) LIBRARY[name] = `client/stores/${name}`
const WORKERS = ['app/worker', 'app/program-worker', 'app/backup-worker']

// Without chunks, esbuild turns the constants of modules that are imported late into variables, and a set takes a
// fifth longer. The file tracer of `next build --webpack` cannot parse `using`.
const NODE = { platform: 'node', target: 'node26', splitting: true, supported: { using: false } }
/** For the node's code, but not for the library's: applications may replace globals, as fake timers do. */
const TUNED = {
  // Every process keeps the source text in memory. Names stay, for stack traces.
  minifyWhitespace: true,
  lineLimit: 160,
  // These globals are getters in Node.js, which V8 would call at each use.
  define: { Buffer: '$Buffer', performance: '$performance', process: '$process' },
  banner: 'const { Buffer: $Buffer, performance: $performance, process: $process } = globalThis;'
}

/** classic-level loads its addon from its own folder. The other import is for file tracers (`tracer-hint.ts`). */
const EXTERNAL = ['classic-level', '#traced-files']
const bundle = (options) => build({ bundle: true, format: 'esm', external: EXTERNAL, logLevel: 'warning', ...options })
const onImport = (filter, resolve) => [{ name: 'imports', setup: (hooks) => hooks.onResolve({ filter }, resolve) }]
const licenceOf = (name) => `/*! Includes ${name}. ${fs.readFileSync(`node_modules/${name}/LICENSE`, 'utf8')}*/`

async function writePage(outdir) {
  const common = { outdir, minify: true, target: ['chrome140', 'firefox134', 'safari18.2'] }
  const entryPoints = { page: 'src/ui/main.tsx', index: 'src/ui/index.html' }
  await bundle({ ...common, entryPoints, banner: { js: licenceOf('preact') }, loader: { '.html': 'copy' } })
  // The shared styles come first, so that those of a view override them.
  const styles = new Set([...fs.globSync('src/ui/parts/**/*.css').sort(), ...fs.globSync('src/ui/**/*.css').sort()])
  const contents = [...styles].map((path) => `@import "./${path.replaceAll('\\', '/')}";`).join('\n')
  await bundle({ ...common, stdin: { contents, loader: 'css', resolveDir: '.' }, entryNames: 'page' })
}

/** Chunks go into `app`, so that the sources' relative paths to workers hold in `dist/lib` too. */
async function writePackage(outdir) {
  const entryPoints = { sim: 'sim/main.ts' }
  for (const name of ['main', ...WORKERS, ...Object.keys(LIBRARY)])
    entryPoints[name] = `src/${LIBRARY[name] ?? name}.ts`
  const options = { outdir, entryPoints, chunkNames: 'app/[name]-[hash]', packages: 'external', metafile: true }
  const { outputs } = (await bundle({ ...NODE, ...options })).metafile
  const library = new Set(Object.keys(LIBRARY).map((name) => `${outdir}/${name}.js`))
  for (const file of library) for (const { path, external } of outputs[file].imports) if (!external) library.add(path)
  for (const [file, output] of Object.entries(outputs))
    if (library.has(file)) await writeCommonJs(file, output)
    else fs.writeFileSync(file, (await transform(fs.readFileSync(file), TUNED)).code)
  for (const [name, source] of Object.entries(LIBRARY))
    fs.writeFileSync(`${outdir}/${name}.d.cts`, `export * from '../types/src/${source}.js'\n`)
  fs.writeFileSync(`${outdir}/traced-files.js`, fs.readFileSync('src/embedded/traced-files.js'))
  fs.writeFileSync(`${outdir}/empty.js`, 'export {}\n')
}

/** Converts one chunk, since esbuild cannot split CommonJS. The only dependency without CommonJS is copied into it. */
function writeCommonJs(file, { imports }) {
  const esmOnly = 'eventsource-parser'
  const url = "const $url = require('node:url').pathToFileURL(__filename).href;"
  const licence = imports.some(({ path }) => path === esmOnly) ? licenceOf(esmOnly) : ''
  return bundle({
    stdin: { contents: fs.readFileSync(file), resolveDir: '.' },
    outfile: `${file.slice(0, -2)}cjs`,
    format: 'cjs',
    define: { 'import.meta.url': '$url' },
    banner: { js: `'use strict';${fs.readFileSync(file).includes('import.meta.url') ? url : ''}${licence}` },
    plugins: onImport(/./, ({ path, kind, importer }) => {
      if (path === esmOnly || importer !== '<stdin>') return undefined
      const isChunk = kind === 'import-statement' && path.startsWith('.')
      return { path: isChunk ? `${path.slice(0, -2)}cjs` : path, external: true }
    })
  })
}

/**
 * The node is a bundle of its own, which the command and the worker thread of `open` both load. If it shared chunks
 * with the command line, its calls between them would cost a set about 3 %.
 */
async function writeProgram(outdir) {
  // The dependencies that are CommonJS need `require`.
  const js = `${TUNED.banner} const require = $process.getBuiltinModule('node:module').createRequire(import.meta.url);`
  const plugins = onImport(/^\.\/start-node\.ts$/, () => ({ path: './start-node.js', external: true }))
  const options = { ...NODE, ...TUNED, outdir, banner: { js }, plugins }
  for (const entry of ['app/program', 'app/start-node', ...WORKERS])
    await bundle({ ...options, entryPoints: [`src/${entry}.ts`], chunkNames: `${entry.slice(4)}-[hash]` })
}

const TSC = ['node_modules/typescript/bin/tsc', '-p', 'tsconfig.types.json', '--outDir']
const FOLDERS = {
  page: writePage,
  report: (outdir) => bundle({ outdir, entryPoints: ['sim/report/page/main.ts'], format: 'iife' }),
  lib: writePackage,
  bundle: writeProgram,
  types: (outdir) => execFileSync(process.execPath, [...TSC, outdir], { stdio: 'inherit' })
}

const changedMs = (path) => fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
const start = new Date()
// The globs also match folders, whose time shows that a file was deleted.
const sources = fs.globSync(['build.js', 'tsconfig*.json', 'package-lock.json', '{src,protocols,sim}/**'])
const sourcesMs = Math.max(...sources.map(changedMs))
/** A folder is renamed into place when it is complete. Two builds may run at the same time. */
const draft = `dist/draft-${process.pid}`
process.on('exit', () => fs.rmSync(draft, { recursive: true, force: true }))
for (const name of process.argv.length > 2 ? process.argv.slice(2) : ['page', 'report', 'lib', 'bundle']) {
  if (sourcesMs < changedMs(`dist/${name}`)) continue
  process.stderr.write(`building dist/${name}\n`)
  await FOLDERS[name](draft)
  fs.utimesSync(draft, start, start)
  fs.rmSync(`dist/${name}`, { recursive: true, force: true })
  fs.renameSync(draft, `dist/${name}`)
}
// Benchmarks and upgrade tests find the build of any commit in `dist/src`.
if (fs.existsSync('dist/lib') && !fs.existsSync('dist/src')) fs.symlinkSync('lib', 'dist/src', 'junction')
