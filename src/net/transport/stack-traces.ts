/**
 * Noise finds the end of its input by throwing and catching a `RangeError`, once for each chunk. The stack trace that
 * nobody reads takes a tenth of a small frame's CPU time. So traces are off from the layer below
 * noise to the layer above it.
 */

/** The application's `Error.stackTraceLimit` while traces are off. */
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
