import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

const MIB = 1024 * 1024
/**
 * The size of each of the young generation's two halves, which V8 would let grow to 16 MiB or more. With a lower value, more objects of requests in
 * progress survive a collection, which costs processor time (`docs/measured.md`, "Memory settings").
 */
const SEMI_SPACE_BYTES_MAX = 4 * MIB
/** If the heap's budget is below this, the young generation is kept at its initial size. */
const GROWS_FROM_BUDGET_BYTES = 128 * MIB

/**
 * Keeps V8's young generation small until the process ends, unless Node.js was started with a size for it. V8 reads `--max-semi-space-size` only at
 * its start, but the growth factor at each growth. So the factor is set after collections, also because the generation shrinks in idle times.
 * This changes V8's flags, so only the owner of the process may call it.
 * @param heapBudgetBytes Infinity without a memory limit
 */
export function limitYoungGeneration (heapBudgetBytes: number): void {
  if (/semi.space.size/.test([...process.execArgv, process.env['NODE_OPTIONS']].join(' '))) return
  setFlagsFromString('--no-parallel-scavenge') // for so few objects, waking other threads costs more than their help saves
  let factor = 2
  const setFactor = (wanted: number): void => {
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`)
    factor = wanted
  }
  if (heapBudgetBytes < GROWS_FROM_BUDGET_BYTES) setFactor(1)
  else new PerformanceObserver(() => { setFactor(2 * semiSpaceBytes() <= SEMI_SPACE_BYTES_MAX ? 2 : 1) }).observe({ type: 'gc' })
}

/** The bytes that objects can take in one half of the young generation. */
export function semiSpaceBytes (): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')
  return space === undefined ? 0 : space.space_used_size + space.space_available_size
}
