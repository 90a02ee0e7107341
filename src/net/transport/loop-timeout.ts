const TICK_MS = 100

/**
 * Runs `work` with a signal that aborts after `timeoutMs`, not counting the event loop's delays. On an overloaded node,
 * a wall-clock timeout would abort exchanges whose responses have arrived, and the retries would add to the load.
 * @param work may call `restart` to replace the remaining time
 * @param parent also aborts the signal, until `work` has ended
 */
export async function withLoopTimeout<Result>(
  timeoutMs: number,
  work: (signal: AbortSignal, restart: (timeoutMs: number) => void) => Promise<Result>,
  parent?: AbortSignal
): Promise<Result> {
  parent?.throwIfAborted()
  const controller = new AbortController()
  const abort = (): void => controller.abort(parent?.reason)
  parent?.addEventListener('abort', abort)
  let remainingMs = timeoutMs
  const timer = setInterval(() => {
    remainingMs -= TICK_MS
    if (remainingMs <= 0) controller.abort(new DOMException('the operation timed out', 'TimeoutError'))
    if (controller.signal.aborted) clearInterval(timer)
  }, TICK_MS).unref()
  try {
    return await work(controller.signal, (ms) => (remainingMs = ms))
  } finally {
    clearInterval(timer)
    parent?.removeEventListener('abort', abort)
  }
}
