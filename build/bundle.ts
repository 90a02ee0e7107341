/**
 * The last step of `npm run build`: bundles the compiled program and its dependencies into one file in `dist/bundle`. Then it runs a small cluster to
 * warm up the code, and saves V8's code cache for the bundle. `src/bundle.ts` loads the bundle and the cache.
 */
import { copyFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { BUNDLE_PATH, BUNDLED_PATH, COMPILED_PATH } from '../src/bundle.js'
import { bundlePage } from './page.js'
import { trainCodeCache } from './training.js'

await bundlePage()
rmSync(dirname(BUNDLE_PATH), { recursive: true, force: true }) // a code cache must not be used with another bundle
await build({
  entryPoints: [fileURLToPath(new URL('../src/program.js', import.meta.url))],
  outfile: BUNDLE_PATH,
  bundle: true,
  platform: 'node',
  target: 'node20.19',
  format: 'cjs', // `src/bundle.ts` loads it as a script (`vm.Script`), not as an ES module, so that it can have a code cache
  banner: { js: '(function (require, module, moduleUrl) {' },
  footer: { js: '})' },
  define: { 'import.meta.url': 'moduleUrl' },
  external: ['classic-level'], // loads its native addon from its own package directory
  logLevel: 'warning'
})
copyFileSync(COMPILED_PATH, BUNDLED_PATH)
try {
  await trainCodeCache()
} catch (error) {
  process.stderr.write('gokeydb is built and works, but will start a little more slowly: the trial run that fills its code cache failed ' +
    `(${error instanceof Error ? error.message : String(error)}). A busy machine can cause that; the next build tries again.\n`)
}
