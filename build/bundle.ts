/**
 * The last step of `npm run build`: bundles the compiled program and its dependencies into one file in `dist/bundle`. Then it runs a small cluster to
 * warm up the code, and saves V8's code cache for the bundle. `src/bundle.ts` loads the bundle and the cache.
 */
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, transform } from 'esbuild'
import { BUNDLE_PATH, BUNDLED_PATH, COMPILED_PATH } from '../src/bundle.js'
import { linkChunks } from './link-chunks.js'
import { bundlePage } from './page.js'
import { trainCodeCache } from './training.js'

await bundlePage()
rmSync(dirname(BUNDLE_PATH), { recursive: true, force: true }) // a code cache must not be used with another bundle
const { outputFiles } = await build({
  entryPoints: [fileURLToPath(new URL('../src/program.js', import.meta.url))],
  outdir: dirname(BUNDLE_PATH),
  write: false,
  bundle: true,
  platform: 'node',
  target: 'node20.19',
  format: 'esm',
  splitting: true,
  define: { 'import.meta.url': 'moduleUrl' },
  external: ['classic-level'], // loads its native addon from its own package directory
  logLevel: 'warning'
})
// `src/bundle.ts` loads a script (`vm.Script`), not an ES module, so that it can have a code cache.
const script = linkChunks(new Map(outputFiles.map(({ path, text }) => [`./${basename(path)}`, text])), './program.js')
// Every process keeps the text in memory, and nearly half of it is comments and indentation. Names stay, for stack traces.
const { code } = await transform(script, { minifyWhitespace: true, lineLimit: 160 })
mkdirSync(dirname(BUNDLE_PATH))
writeFileSync(BUNDLE_PATH, code)
copyFileSync(COMPILED_PATH, BUNDLED_PATH)
try {
  await trainCodeCache()
} catch (error) {
  process.stderr.write('gokeydb is built and works, but will start a little more slowly: the trial run that fills its code cache failed ' +
    `(${error instanceof Error ? error.message : String(error)}). A busy machine can cause that; the next build tries again.\n`)
}
