import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { temporaryDirectory } from '../../../process/processes.js'
import { VALUE_BYTES } from '../../../support/requests.js'
import { prepareWrk } from '../../../support/wrk.js'
import { option, parseOptions } from '../../../support/options.js'
import { median } from '../../../support/statistics.js'
import { LAYOUT_DEFAULT, startGoKeyDb } from '../../../support/gokeydb-system.js'
import { directoryMib, proportionalMib, stolenSeconds } from '../../../support/usage.js'

/** The column heading of each per-interval measurement. Disk and memory are those of the largest node. */
const HEADINGS = {
  perSecond: 'per s',
  p50Ms: 'p50 ms',
  p99Ms: 'p99 ms',
  slowestMs: 'slowest ms',
  flushMs: 'flush ms',
  twoFlushesMs: 'two ms',
  failures: 'failed',
  diskMib: 'disk MiB',
  memoryMib: 'PSS MiB',
  stolenMs: 'stolen ms'
} as const
export type Interval = Readonly<Record<keyof typeof HEADINGS, number>>

/**
 * The fraction by which a median may rise from the second quarter of a run to the last. In the first quarter, logs and
 * caches are still filling.
 */
const RISES_MAX = [
  ['diskMib', 0.15],
  ['memoryMib', 0.1],
  ['p50Ms', 0.25],
  ['p99Ms', 0.5]
] as const
/**
 * How many ms longer than the disk's slowest two consecutive flushes a request may take before it counts as a stall. A
 * set may wait for two flushes: the previous batch's and its own.
 */
const STALL_MS_MAX = 100
const FLUSH_EVERY_MS = 20
/** The warm-up before measuring. On two cores, V8 is busy optimizing three nodes for some 20 s. */
const WARM_UP_SECONDS = 25

/**
 * `npm run suite -- endurance`: sends sets at full load for a long time. Returns true if no resource usage kept
 * growing, and no request stalled or failed.
 */
export async function measureEndurance(say: (line: string) => void): Promise<boolean> {
  const { minutes, seconds, valueBytes, connections, via } = parseOptions({
    minutes: option.number('--minutes', 60, { min: 0.1, fractions: true }),
    seconds: option.number('--interval', 30),
    valueBytes: option.number('--value-bytes', VALUE_BYTES),
    connections: option.number('--connections', 64),
    via: option.choice('--via', ['master', 'other'])
  })
  const directory = temporaryDirectory()
  const nodes = await startGoKeyDb(directory, { ...LAYOUT_DEFAULT, via })
  const runSets = prepareWrk(nodes.http.set, valueBytes)
  const sayRow = (cells: readonly string[]): void => {
    say(cells.map((cell) => cell.padStart(11)).join(''))
  }
  say(
    `sets of ${valueBytes} B over ${connections} connections; "flush" is the slowest fdatasync of another process on the same disk`
  )
  say(
    '"two" is its slowest two in a row, with the time by which they began late: a virtual machine also stands still as a whole'
  )
  say('"stolen" is the processor time that the hypervisor withheld; it excuses no stall')
  sayRow(['interval', ...Object.values(HEADINGS)])
  await runSets({ connections, seconds: WARM_UP_SECONDS })
  const intervals: Interval[] = []
  while (intervals.length * seconds < minutes * 60) {
    const stolenBefore = stolenSeconds()
    const [result, flushes] = await Promise.all([
      runSets({ connections, seconds }),
      slowestFlushes(join(directory, 'flushed'), seconds)
    ])
    const diskMib = Math.max(...nodes.pids.map((_, at) => directoryMib(join(directory, 'data', `node${at + 1}`))))
    const interval = {
      ...result,
      ...flushes,
      diskMib,
      memoryMib: Math.max(...nodes.pids.map(proportionalMib)),
      stolenMs: 1000 * (stolenSeconds() - stolenBefore)
    }
    intervals.push(interval)
    sayRow([
      String(intervals.length),
      ...(Object.keys(HEADINGS) as Array<keyof Interval>).map((name) =>
        interval[name].toFixed(name.endsWith('Ms') ? 1 : 0)
      )
    ])
  }
  await nodes.stop()
  const errors = findViolations(intervals)
  for (const error of errors) say(`not as it should be: ${error}`)
  if (errors.length === 0)
    say(`disk, memory and latency are flat, and no stall over ${STALL_MS_MAX} ms was not the disk's`)
  return errors.length === 0
}

/** Describes what grew, stalled or failed during a run. */
export function findViolations(intervals: readonly Interval[]): string[] {
  const errors: string[] = []
  for (const [at, { perSecond, failures, slowestMs, twoFlushesMs }] of intervals.entries()) {
    if (failures > 0 || perSecond === 0) errors.push(`interval ${at + 1}: requests failed or got no response`)
    if (slowestMs - twoFlushesMs > STALL_MS_MAX)
      errors.push(
        `interval ${at + 1}: a request took ${slowestMs.toFixed(0)} ms, the slowest two flushes ${twoFlushesMs.toFixed(0)} ms`
      )
  }
  const quarter = Math.floor(intervals.length / 4)
  if (quarter === 0) return [...errors, 'fewer than four intervals show no trend']
  for (const [name, share] of RISES_MAX) {
    const values = intervals.map((interval) => interval[name])
    const [before, after] = [median(values.slice(quarter, 2 * quarter)), median(values.slice(-quarter))]
    if (after > before * (1 + share))
      errors.push(`${HEADINGS[name]} rose from ${before.toFixed(1)} to ${after.toFixed(1)}`)
  }
  return errors
}

/** Writes and flushes one byte again and again, to see the stalls of the disk itself. */
async function slowestFlushes(path: string, seconds: number): Promise<Pick<Interval, 'flushMs' | 'twoFlushesMs'>> {
  const endMs = performance.now() + seconds * 1000
  const file = await open(path, 'w')
  const slowest = { flushMs: 0, twoFlushesMs: 0 }
  for (let previousMs = 0; performance.now() < endMs;) {
    const dueMs = performance.now() + FLUSH_EVERY_MS
    await sleep(FLUSH_EVERY_MS)
    const begunMs = performance.now()
    await file.write('x', 0)
    await file.datasync()
    const doneMs = performance.now()
    slowest.flushMs = Math.max(slowest.flushMs, doneMs - begunMs)
    slowest.twoFlushesMs = Math.max(slowest.twoFlushesMs, previousMs + doneMs - dueMs)
    previousMs = doneMs - dueMs
  }
  await file.close()
  return slowest
}
