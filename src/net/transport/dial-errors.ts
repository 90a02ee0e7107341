import { messageOf } from '../../base/index.ts'
import { DIALLED_SELF, UNEXPECTED_PEER, WRONG_SECRET } from '../../ports/index.ts'

/** The error text for a dial if `PeerLink.mayDial` has ruled out all of the peer's addresses. */
export const LOOPBACK_ELSEWHERE =
  'it runs on another machine, and only a loopback address of it is known: start it with --listen /ip4/0.0.0.0/tcp/PORT'

export interface DialFailure {
  /** Text for the log of the node that dialled. */
  readonly reason: string
  /** Whether every address refused the connection. This means that the host is up, but the process is not running. */
  readonly refused: boolean
}

/** A failed dial; its message is text for the operator. */
export class DialError extends Error {
  override readonly name = 'DialError'
  readonly refused: boolean

  constructor({ reason, refused }: DialFailure, options?: ErrorOptions) {
    super(reason, options)
    this.refused = refused
  }
}

/**
 * Why an attempt to connect failed. The error can come from the dial itself, or from a step before or after the dial.
 */
export const toDialFailure = (error: unknown): DialFailure => ({
  reason: messageOf(error),
  refused: error instanceof DialError && error.refused
})

/** Translates an error from libp2p's dial into a reason for operators, and says whether the connection was refused. */
export function describeDialError(error: unknown, timeoutMs: number): DialFailure {
  if (error instanceof AggregateError) {
    const failures = error.errors.map((each: unknown) => describeDialError(each, timeoutMs))
    const reasons = [...new Set(failures.map(({ reason }) => reason))]
    // If any address rejected the cluster secret, report only that, because it is what the operator has to fix.
    const reason = reasons.find((each) => each === WRONG_SECRET) ?? reasons.join('; ')
    return {
      reason: reason === '' ? messageOf(error) : reason,
      refused: failures.length > 0 && failures.every(({ refused }) => refused)
    }
  }
  const message = messageOf(error)
  if (message.includes('ECONNREFUSED'))
    return { reason: `nothing listens at ${/ECONNREFUSED (\S+)/.exec(message)?.[1] ?? 'this address'}`, refused: true }
  return { reason: reasonOf(error, message, timeoutMs), refused: false }
}

function reasonOf(error: unknown, message: string, timeoutMs: number): string {
  const name = error instanceof Error ? error.name : ''
  if (/dial self/i.test(message)) return DIALLED_SELF
  if (name === 'DialDeniedError') return LOOPBACK_ELSEWHERE
  if (isWrongSecret(error)) return WRONG_SECRET
  if (isWrongIdentity(error)) return UNEXPECTED_PEER
  if (name === 'TimeoutError' || name === 'AbortError' || /timeout|aborted/i.test(message))
    return `no response within ${timeoutMs} ms`
  if (name === 'EncryptionFailedError') {
    return `the other side closed the connection during the handshake (${message}); it may have too many connections, or not be a GoKeyDB node`
  }
  return message
}

/** Whether a dial failed because the other side, which has the same secret, has another peer id than was expected. */
export const isWrongIdentity = (error: unknown): boolean =>
  error instanceof AggregateError
    ? error.errors.some(isWrongIdentity)
    : messageOf(error).includes('does not match expected remote identity key')

/** Whether a dial or a handshake failed because the other side has another secret. */
export const isWrongSecret = (error: unknown): boolean =>
  error instanceof AggregateError
    ? error.errors.some(isWrongSecret)
    : /handshake stage \d validation fail/.test(messageOf(error))
