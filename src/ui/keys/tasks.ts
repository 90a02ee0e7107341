/**
 * Wraps `work`, which must not reject, so that only one run is in progress at a time. Any number of calls during a run
 * cause exactly one more run. A call's promise resolves when a run that began after the call has ended.
 */
export function coalesce(work: () => Promise<void>): () => Promise<void> {
  let last = Promise.resolve()
  let waiting: Promise<void> | undefined
  return () =>
    (waiting ??= last = last.then(() => {
      waiting = undefined
      return work()
    }))
}
