/**
 * `npm run suite -- ui [part of a name …]`: runs the `*.browser.ts` files of this folder, which drive the web UI in
 * Chromium, one after the other. The last line is `N passed, N failed`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { endWithTests } from '../../process/processes.ts'
import { exitWithTotals } from '../checks.ts'
import { CHROMIUM } from './chromium.ts'

/** The files that are too slow for CI. They run only by name, or with `--long`. */
const LONG = [
  'admin.browser.ts',
  'figures.browser.ts',
  'lab.browser.ts',
  'made-up.browser.ts',
  'many-keys.browser.ts',
  'outages.browser.ts'
]

const filters = process.argv.slice(2).flatMap((word) => (word === '--long' ? LONG : word))
const names = readdirSync('test/acceptance/ui').filter(
  (name) =>
    name.endsWith('.browser.ts') &&
    (filters.length === 0 ? !LONG.includes(name) : filters.some((part) => name.includes(part)))
)
const error = !existsSync(CHROMIUM)
  ? `there is no ${CHROMIUM}: install Debian's package chromium, or set CHROMIUM to the path of the program`
  : names.length === 0
    ? `no file in test/acceptance/ui has ${filters.join(' or ')} in its name`
    : undefined
if (error !== undefined) {
  console.log(error)
  exitWithTotals({ passed: 0, failed: 1 })
}

let passed = 0
let failed = 0
for (const name of names.sort()) {
  console.log(`== ${name}`)
  const file = fileURLToPath(new URL(name, import.meta.url))
  const child = spawn(process.execPath, [file], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, NO_COLOR: '1' }
  })
  endWithTests(child)
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text
    process.stdout.write(text)
  })
  const [code] = (await once(child, 'close')) as [number | null]
  const [, total = 0, good = 0] = /Total: +(\d+)\n +Passed: +(\d+)/.exec(output)?.map(Number) ?? []
  passed += good
  failed += Math.max(total - good, code === 0 && total > 0 ? 0 : 1)
}
exitWithTotals({ passed, failed })
