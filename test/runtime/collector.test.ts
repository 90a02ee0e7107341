import { spawnSync } from 'node:child_process'
import { expect, skipped, suite } from '../harness.js'

/** Keeps a large heap and makes garbage until V8 has run three full collections. Prints the trace of their marking steps. */
const PROGRAM = `
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { setFlagsFromString } from 'node:v8'
import { markInSteps } from '${new URL('../../src/runtime/collector.js', import.meta.url).href}'
process.execArgv = process.argv.slice(2)
setFlagsFromString('--heap-growing-percent=60')
markInSteps(Number(process.argv[1]))
setFlagsFromString('--trace-incremental-marking')
let fullCount = 0
new PerformanceObserver((list) => {
  fullCount += list.getEntries().filter(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR).length
}).observe({ type: 'gc' })
const kept = []
for (let turn = 0; fullCount < 3; turn++) {
  kept[turn % 200] = Array.from({ length: 5000 }, () => ({ turn }))
  await new Promise(setImmediate)
}`

function marksOnThreads (args: readonly string[], env = {}): boolean {
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', PROGRAM, ...args], { encoding: 'utf8', env, maxBuffer: Infinity, timeout: 60_000 })
  expect.is(stderr, '')
  expect.ok(stdout.includes('[IncrementalMarking] Start'))
  return stdout.includes('on background threads')
}

suite('full garbage collections', ({ test }) => {
  test('mark on the main thread, unless there are many cores or Node.js has options', () => {
    if (!process.version.startsWith('v20.')) return skipped('only Node.js 20 is tuned')
    expect.is(marksOnThreads(['2']), false)
    expect.is(marksOnThreads(['3']), true)
    expect.is(marksOnThreads(['2', '--no-warnings']), true)
    expect.is(marksOnThreads(['2'], { NODE_OPTIONS: '--no-warnings' }), true)
  })
})
