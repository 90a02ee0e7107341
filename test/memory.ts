import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collect: unknown = runInNewContext('gc')

/**
 * How much memory this process uses on and off the heap, in MB. Garbage is collected first, so that only reachable data
 * counts. Resident memory is not used, because it also depends on how often garbage was collected before.
 */
export function heldMb(): number {
  if (typeof collect !== 'function') throw new Error('no garbage collector to call')
  // Collect twice: buffers that one garbage collection finds unreachable are freed only in the next.
  for (let time = 0; time < 2; time++) Reflect.apply(collect, undefined, [])
  const { heapUsed, external } = process.memoryUsage()
  return (heapUsed + external) / 1e6
}
