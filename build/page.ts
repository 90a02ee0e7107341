import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const SOURCES = fileURLToPath(new URL('../../src/page/', import.meta.url))
const OUTPUT = fileURLToPath(new URL('../page/', import.meta.url))

/** Bundles the web page from its sources into `dist/page`, where `src/http/page-routes.ts` finds it. */
export async function bundlePage (): Promise<void> {
  const common = { bundle: true, minify: true, target: ['chrome116', 'firefox124', 'safari17.4'], logLevel: 'warning' as const, absWorkingDir: SOURCES }
  // The shared styles come first, so that those of a view override them.
  const isShared = (path: string): number => Number(path.startsWith('parts'))
  const styles = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.css')).sort().sort((a, b) => isShared(b) - isShared(a))
  const imports = styles.map((path) => `@import ${JSON.stringify(`./${path}`)};`).join('\n')
  // preact is not installed with GoKeyDB, so its licence has to travel with the copy.
  const banner = { js: `/*! Includes preact. ${readFileSync(new URL('../../node_modules/preact/LICENSE', import.meta.url), 'utf8')}*/` }
  await Promise.all([
    build({ ...common, entryPoints: { page: 'main.tsx', index: 'index.html' }, outdir: OUTPUT, format: 'esm', banner, loader: { '.html': 'copy' } }),
    build({ ...common, stdin: { contents: imports, loader: 'css', resolveDir: SOURCES }, outfile: `${OUTPUT}page.css` })
  ])
}
