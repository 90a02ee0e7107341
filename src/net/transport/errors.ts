export type TransportErrorCode =
  /** A listen address is taken by another process. */
  | 'address_in_use'
  /** A listen or announce address is not a multiaddr, or this node cannot listen on it. */
  | 'address_invalid'
  /** The identity file cannot be read or written, or is invalid. */
  | 'identity_broken'

/** A transport cannot be created; the message tells the operator why. */
export class TransportError extends Error {
  override readonly name = 'TransportError'
  readonly code: TransportErrorCode

  constructor(code: TransportErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}

/** Converts any thrown value to an error. */
export const toError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)))
