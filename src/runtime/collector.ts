import { availableParallelism } from 'node:os'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** With more cores than this, V8's marking threads are left alone: nothing was measured there, and they are likely to find idle cores. */
const FEW_CORES = 2

/** Returns V8's function that collects garbage. This changes V8's flags, so only the owner of the process may call it. */
export function exposeCollector (): (options?: { readonly type: 'minor' }) => void {
  setFlagsFromString('--expose-gc')
  return runInNewContext('gc') as ReturnType<typeof exposeCollector>
}

/**
 * On a small machine with Node.js 20, makes full garbage collections mark live objects on the main thread, in short steps between requests. V8 would
 * use four more threads whatever the number of cores, and requests would wait for them (`docs/measured.md`, "An hour of sets").
 * This changes V8's flags, so only the owner of the process may call it, and only while there is no worker thread.
 */
export function markInSteps (coreCount = availableParallelism()): void {
  // An option may have tuned the collector, or loaded a module that runs a worker thread.
  const hasOptions = process.execArgv.length > 0 || (process.env['NODE_OPTIONS'] ?? '') !== ''
  if (coreCount > FEW_CORES || hasOptions || !process.version.startsWith('v20.')) return
  exposeCollector()() // so that no collection is half done when the flag changes
  setFlagsFromString('--no-concurrent-marking')
}
