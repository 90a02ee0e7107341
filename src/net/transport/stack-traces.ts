/**
 * Turns stack traces off while Noise (libp2p's encryption) handles received bytes. Noise finds the end of its input by
 * throwing and catching a `RangeError`, once for each chunk. Capturing that error's unused stack trace takes a tenth of
 * a small frame's CPU time. The layer below Noise turns traces off, and the layer above it turns them on again.
 */

/** The application's `Error.stackTraceLimit`, saved while stack traces are off. Undefined while they are on. */
let hiddenLimit: number | undefined

/** Turns stack traces on or off. @returns whether they were on, which the caller must restore before it returns */
export function setStackTraces(areOn: boolean): boolean {
  const wereOn = hiddenLimit === undefined
  if (areOn === wereOn) return wereOn
  const limit = hiddenLimit ?? 0
  hiddenLimit = areOn ? undefined : Error.stackTraceLimit
  Reflect.set(Error, 'stackTraceLimit', limit) // an assignment would throw if `Error` is frozen
  return wereOn
}
