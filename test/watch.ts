/**
 * `npm run watch [-- PART…]`: builds whenever a source is saved, and runs the test files that have a PART in their
 * paths.
 */
import { spawnSync } from 'node:child_process'
import { watch } from 'node:fs'

/** How long to wait after a change before building, because an editor may save a file in several steps. */
const SETTLE_MS = 100
const parts = process.argv.slice(2)

function buildAndTest(): void {
  const node = (...args: string[]): boolean => spawnSync(process.execPath, args, { stdio: 'inherit' }).status === 0
  if (parts.length === 0) node('build.js')
  else if (node('build.js', '--no-bundle')) node('dist/test/run.js', ...parts)
  console.log('waiting for changes; Ctrl-C ends')
}

const timer = setTimeout(buildAndTest, SETTLE_MS)
for (const folder of ['src', 'protocols', 'sim', 'test']) watch(folder, { recursive: true }, () => timer.refresh())
