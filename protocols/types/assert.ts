/**
 * Reports a bug in this program, after which the process has to stop. Bad input from a peer, a client or a disk must
 * never cause this error.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError'
}

/** Throws an `AssertionError` if `condition` is false, in production too. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message)
}

/** For the `default` of a switch over a union type: the compiler reports an error here if a variant has no case. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`)
}
