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

/**
 * Runs `work` with its own `AbortController`, which is aborted when `outer` is, and in any case when `work` ends. So
 * listeners do not pile up on a long-lived `outer`, and no stream stays open.
 */
export async function withOwnSignal<Result>(
  outer: AbortSignal,
  work: (own: AbortController) => Promise<Result>
): Promise<Result> {
  const own = new AbortController()
  if (outer.aborted) own.abort()
  outer.addEventListener(
    'abort',
    () => {
      own.abort()
    },
    { signal: own.signal }
  )
  try {
    return await work(own)
  } finally {
    own.abort()
  }
}
