/**
 * `npm run build`: compiles the sources that have changed into `dist`, and bundles them (`docs/internals/packaging.md`).
 * Types are checked by `npm run lint`.
 *
 *   --no-tests       leaves `test` out
 *   --no-bundle      leaves `dist/bundle` out; nodes then start more slowly
 *   --only-compile   bundles nothing, so it also works while imports are broken
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'

/** The size and time of each source when it was last compiled. */
const STAMPS = 'dist/sources.json'
const SETTINGS = ['build.js', 'tsconfig.json', 'package-lock.json']
/** The modules of `src` that applications import, by their names in `dist/lib`. */
const LIBRARY_ENTRIES = {
  index: 'index',
  client: 'client',
  testing: 'testing',
  level: 'client/level/index',
  ...Object.fromEntries(
    ['express-session', 'express-rate-limit', 'keyv'].map((name) => [name, `client/stores/${name}`])
  )
}

const has = (flag) => process.argv.includes(flag)
const say = (text) => process.stderr.write(`${text}\n`)
const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'))
const remove = (path) => rmSync(path, { recursive: true, force: true })
const filesIn = (folder) =>
  readdirSync(folder, { recursive: true }).map((path) => `${folder}/${path.replaceAll('\\', '/')}`)
const compiledOf = (source) => `dist/${source.replace(/\.tsx?$/, '.js')}`

function stampOf(path) {
  const { size, mtimeMs } = statSync(path)
  return `${size} ${mtimeMs}`
}

function compile(folders) {
  const isCurrent = existsSync(STAMPS) && SETTINGS.every((path) => readJson(STAMPS)[path] === stampOf(path))
  if (!isCurrent) remove('dist')
  const before = isCurrent ? readJson(STAMPS) : {}
  const sources = [...SETTINGS, ...folders.flatMap(filesIn).filter((path) => /\.(tsx?|css|html)$/.test(path))]
  const stamps = Object.fromEntries(sources.map((path) => [path, stampOf(path)]))
  const changed = sources.filter((path) => stamps[path] !== before[path])
  const deleted = Object.keys(before).filter((path) => !(path in stamps) && !existsSync(path))
  if (changed.length + deleted.length === 0) return
  for (const path of [...changed, ...deleted]) {
    if (/^(src|protocols)\//.test(path)) remove('dist/bundle')
    if (!path.startsWith('test/')) remove('dist/lib')
    if (path.startsWith('src/ui/')) remove('dist/page')
    if (path.startsWith('sim/report/')) remove('dist/sim/report/script')
  }
  for (const path of deleted) {
    remove(compiledOf(path))
    delete before[path]
  }
  const modules = changed.filter((path) => /\.tsx?$/.test(path))
  mkdirSync('dist', { recursive: true })
  if (modules.length > 0) {
    say(`compiling ${modules.length === 1 ? modules[0] : `${modules.length} files`}`)
    // Compiles each file in isolation, which works because the sources use only erasable syntax.
    const compilerOptions = {
      noEmit: false,
      declaration: false,
      noCheck: true,
      noResolve: true,
      incremental: false,
      tsBuildInfoFile: null,
      lib: ['es5'],
      types: [],
      sourceMap: true
    }
    writeFileSync(
      'dist/changed.json',
      JSON.stringify({
        extends: '../tsconfig.json',
        compilerOptions,
        include: [],
        files: modules.map((path) => `../${path}`)
      })
    )
    execFileSync(process.execPath, ['node_modules/typescript/bin/tsc', '-p', 'dist/changed.json'], { stdio: 'inherit' })
  }
  writeFileSync(STAMPS, JSON.stringify({ ...before, ...stamps }))
}

/**
 * Bundles into `dist/NAME` unless that exists. The folder is renamed into place when it is complete.
 * @param finish is called before that, with the folder and esbuild's results
 */
async function bundle(name, what, optionsList, finish) {
  if (existsSync(`dist/${name}`)) return
  say(`bundling ${what}`)
  const { build } = await import('esbuild')
  const outdir = `dist/${name}.new`
  remove(outdir)
  const results = await Promise.all(
    optionsList().map((options) => build({ bundle: true, format: 'esm', logLevel: 'warning', outdir, ...options }))
  )
  await finish?.(outdir, results)
  renameSync(outdir, `dist/${name}`)
}

const NODE_OPTIONS = {
  platform: 'node',
  target: 'node26',
  // Without chunks, esbuild turns the constants of modules that are imported late into variables, and a set takes a
  // fifth longer.
  splitting: true,
  // Every process keeps the source text in memory. Names stay, for stack traces.
  minifyWhitespace: true,
  lineLimit: 160,
  // These globals are getters in Node.js, which V8 would call at each use.
  define: { Buffer: '$Buffer', performance: '$performance', process: '$process' }
}
const CACHED_GLOBALS = 'const { Buffer: $Buffer, performance: $performance, process: $process } = globalThis;'

/**
 * The node is a bundle of its own, which the command and the worker thread of `open` both load. If it shared chunks
 * with the command line, its calls between them would cost a set about 3 %.
 */
const programOptions = () =>
  ['program', 'worker', 'start-node', 'program-worker', 'backup-worker'].map((entry) => ({
    ...NODE_OPTIONS,
    entryPoints: [`dist/src/app/${entry}.js`],
    chunkNames: `${entry}-[hash]`,
    // classic-level loads its native addon from its own folder.
    external: ['classic-level', './start-node.js'],
    // The dependencies that are CommonJS need `require`.
    banner: {
      js: `${CACHED_GLOBALS}
        const require = $process.getBuiltinModule('node:module').createRequire(import.meta.url);`
    }
  }))

const reportOptions = () => [{ entryPoints: ['sim/report/page/main.ts'], format: 'iife' }]

function pageOptions() {
  const common = { minify: true, target: ['chrome116', 'firefox124', 'safari17.4'] }
  // The shared styles come first, so that those of a view override them.
  const isShared = (path) => Number(path.startsWith('src/ui/parts'))
  const styles = filesIn('src/ui')
    .filter((path) => path.endsWith('.css'))
    .sort()
    .sort((a, b) => isShared(b) - isShared(a))
  const contents = styles.map((path) => `@import "./${path}";`).join('\n')
  // preact is not installed with GoKeyDB, so its licence has to be in the bundle.
  const banner = { js: `/*! Includes preact. ${readFileSync('node_modules/preact/LICENSE', 'utf8')}*/` }
  return [
    {
      ...common,
      entryPoints: { page: 'src/ui/main.tsx', index: 'src/ui/index.html' },
      banner,
      loader: { '.html': 'copy' }
    },
    { ...common, stdin: { contents, loader: 'css', resolveDir: '.' }, entryNames: 'page' }
  ]
}

/** Chunks go into `app`, so that the sources' relative paths to workers and to `dist/bundle` hold in `dist/lib` too. */
const packageOptions = () => [
  {
    ...NODE_OPTIONS,
    entryPoints: [
      ...Object.entries(LIBRARY_ENTRIES).map(([out, source]) => ({ in: `dist/src/${source}.js`, out })),
      ...['main', 'app/worker', 'app/program-worker', 'app/backup-worker'].map((out) => ({
        in: `dist/src/${out}.js`,
        out
      })),
      { in: 'dist/sim/main.js', out: 'sim' }
    ],
    chunkNames: 'app/[name]-[hash]',
    packages: 'external',
    metafile: true
  },
  { ...reportOptions()[0], entryNames: 'script/main' }
]

/**
 * File tracers follow these imports, which never run, and bundlers must not. For bundlers, `imports` in package.json
 * makes the first one empty. Some tracers have their conditions too, but evaluate the variable of the second.
 */
const TRACER_HINT = `if (globalThis.GOKEYDB_NEVER_SET) {
  import('#traced-files');
  var $tracedFiles = '../traced-files.js';
  import(/* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ $tracedFiles);
}\n`
/** The files that are loaded by computed paths, and the ES modules that `require` gets in place of the CommonJS ones. */
const listTracedFiles = () => [
  ...['app/worker', 'app/program-worker', 'app/backup-worker', ...Object.keys(LIBRARY_ENTRIES)].map(
    (name) => `import './${name}.js'`
  ),
  // The tracer of `next build --webpack` follows these packages' `module-sync` exports, which name missing files.
  ...['interface-store', 'interface-datastore', 'datastore-core'].map(
    (name) => `import '../../../${name}/dist/src/index.js'`
  ),
  "import 'wasmoon-lua5.1/dist/liblua5.1.wasm'",
  ...readdirSync('dist/page').map((name) => `new URL('../page/${name}', import.meta.url)`)
]

/** The library's dependency that has only ES modules. Its CommonJS files get a converted copy, in `app`. */
const ESM_ONLY = 'eventsource-parser'

async function convertDependency(folder) {
  const { build } = await import('esbuild')
  const banner = { js: `/*! ${ESM_ONLY}. ${readFileSync(`node_modules/${ESM_ONLY}/LICENSE`, 'utf8')}*/` }
  await build({
    entryPoints: [ESM_ONLY],
    bundle: true,
    format: 'cjs',
    banner,
    outfile: `${folder}/app/${ESM_ONLY}.cjs`
  })
}

async function convertToCommonJs(code) {
  const { transform } = await import('esbuild')
  const local = code.replace(`"${ESM_ONLY}"`, `"./${ESM_ONLY}.js"`)
  const result = await transform(local.replace(/((?:from|import)\s*"\.[^"]+)\.js"/g, '$1.cjs"'), {
    format: 'cjs',
    define: { 'import.meta.url': '$url' },
    banner: `'use strict';${code.includes('import.meta.url') ? "const $url = require('node:url').pathToFileURL(__filename).href;" : ''}`
  })
  return result.code
}

/** Caches the globals in the node's chunks, and adds the library's CommonJS files and the hints for file tracers. */
async function finishPackage(folder, [{ metafile }]) {
  const library = new Set(Object.keys(LIBRARY_ENTRIES).map((name) => `${folder}/${name}.js`))
  for (const file of library)
    for (const { path, external } of metafile.outputs[file].imports) if (!external) library.add(path)
  for (const [file, { inputs }] of Object.entries(metafile.outputs)) {
    // `lineLimit` also wraps string literals, such as the paths of imports.
    let code = readFileSync(file, 'utf8').replace(/\b(from|import)\s*"[\w./\\\n-]+"/g, (text) =>
      text.replaceAll('\\\n', '')
    )
    if (library.has(file)) {
      // Applications may replace globals, as fake timers do.
      code = code.replace(/\$(Buffer|performance|process)\b/g, 'globalThis.$1')
      if ('dist/src/embedded/start-worker.js' in inputs) code += TRACER_HINT
      writeFileSync(file.replace(/js$/, 'cjs'), await convertToCommonJs(code))
    } else code = code.replace(/^(#!.*\n)?/, (hashbang) => `${hashbang}${CACHED_GLOBALS}\n`)
    writeFileSync(file, code)
  }
  await convertDependency(folder)
  for (const [name, source] of Object.entries(LIBRARY_ENTRIES))
    writeFileSync(`${folder}/${name}.d.cts`, `export * from '../src/${source}.js'\n`)
  writeFileSync(`${folder}/traced-files.js`, `${listTracedFiles().join('\n')}\n`)
  writeFileSync(`${folder}/empty.js`, 'export {}\n')
}

try {
  compile(['src', 'protocols', 'sim', ...(has('--no-tests') ? [] : ['test'])])
  if (!has('--only-compile')) {
    await bundle('page', 'the web UI', pageOptions)
    await bundle('sim/report/script', "the simulator's report", reportOptions)
    await bundle('lib', 'the package', packageOptions, finishPackage)
    if (!has('--no-bundle')) await bundle('bundle', 'the program', programOptions)
  }
} catch (error) {
  if (error.status === undefined && error.errors === undefined) throw error
  process.exitCode = 1 // the compiler or esbuild has printed the reason
}
