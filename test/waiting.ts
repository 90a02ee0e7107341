/** Helpers for tests that wait in real time. The timeouts are long enough for any machine. */

const CHECK_EVERY_MS = 5

export const pause = async (ms: number): Promise<void> => {
  await new Promise((resolve) => {
    setTimeout(resolve, Math.max(0, ms))
  })
}

/** Waits for the event loop's next `setImmediate` phase. */
export const nextTurn = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve)
  })

/** Waits until a condition holds. @throws {Error} with `what` if that takes longer than `limitMs` */
export async function until(what: string | (() => string), condition: () => boolean, limitMs = 60_000): Promise<void> {
  const endMs = performance.now() + limitMs
  while (!condition()) {
    if (performance.now() > endMs)
      throw new Error(`not within ${limitMs} ms: ${typeof what === 'string' ? what : what()}`)
    await pause(CHECK_EVERY_MS)
  }
}

/** Blocks the event loop, as a long computation does, but without using the CPU. */
export const block = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
