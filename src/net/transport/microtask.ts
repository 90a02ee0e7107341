const RESOLVED = Promise.resolve()

/**
 * Like `queueMicrotask`, without the `AsyncResource` that Node.js makes for each call. If `task` throws, that is an
 * unhandled rejection.
 */
export function inMicrotask(task: () => void): void {
  void RESOLVED.then(task)
}
