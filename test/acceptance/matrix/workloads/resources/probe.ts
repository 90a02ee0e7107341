/**
 * The soak test loads this module into each node with `--import`. On SIGUSR2 it forces a garbage collection, so that
 * garbage is not mistaken for a leak, and then writes the memory use of the process to stderr.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** The memory and timers that a process still holds after a garbage collection. */
export interface RetainedMemory {
  /** The size of all reachable JavaScript objects and their buffers, in MiB. */
  readonly heapMib: number
  readonly timers: number
}

export const PROBE_MARK = 'soak probe '

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

process.on('SIGUSR2', () => {
  collect()
  const { heapUsed, external } = process.memoryUsage()
  const holdings: RetainedMemory = {
    heapMib: (heapUsed + external) / 1024 ** 2,
    timers: process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length
  }
  process.stderr.write(`${PROBE_MARK}${JSON.stringify({ ...holdings, atMs: performance.now() })}\n`)
})
