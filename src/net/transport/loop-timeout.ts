const TICK_MS = 100

/** A timer that does not count the event loop's delays. */
interface LoopTimer {
  /** Replaces the remaining time, unless the timer has fired. */
  readonly restart: (timeoutMs: number) => void
  readonly cancel: () => void
}

/**
 * Like `setTimeout`, but does not count the event loop's delays. On an overloaded node, a wall-clock timeout would
 * abort exchanges whose responses have arrived, and the retries would add to the load.
 */
export function startLoopTimer(timeoutMs: number, onTimeout: () => void): LoopTimer {
  let remainingMs = timeoutMs
  const timer = setInterval(() => {
    remainingMs -= TICK_MS
    if (remainingMs > 0) return
    clearInterval(timer)
    onTimeout()
  }, TICK_MS).unref()
  return { restart: (ms) => (remainingMs = ms), cancel: () => clearInterval(timer) }
}

/**
 * Runs `work` with a signal that aborts after `timeoutMs`, not counting the event loop's delays.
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
  const timer = startLoopTimer(timeoutMs, () =>
    controller.abort(new DOMException('the operation timed out', 'TimeoutError'))
  )
  const abort = (): void => {
    timer.cancel()
    controller.abort(parent?.reason)
  }
  parent?.addEventListener('abort', abort)
  try {
    return await work(controller.signal, timer.restart)
  } finally {
    timer.cancel()
    parent?.removeEventListener('abort', abort)
  }
}
