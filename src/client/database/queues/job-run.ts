import type { RawReply } from '../backend.ts'
import { lossyTextOf, quoteKey } from '../bytes.ts'
import type { Bytes } from '../bytes.ts'
import { asBytes } from '../commands.ts'
import { unchangedError } from '../errors.ts'
import type { GoKeyDbError } from '../errors.ts'
import { after, within } from '../time.ts'
import { decodeIdentity } from './replies.ts'
import type { FailedJob, Job } from './types.ts'

/** How long a handler gets to return after its signal has aborted, before its job goes to another worker, in ms. */
const RETURN_WAIT_MS = 500

const ABORTS = {
  timeout: { usesAttempt: true, code: 'aborted', text: "has exceeded its worker's timeout" },
  blocked: { usesAttempt: true, code: 'lease_lost', text: 'has lost its lease, because the event loop was blocked' },
  unconfirmed: { usesAttempt: false, code: 'lease_lost', text: 'has lost its lease, which the store did not renew' },
  rejected: { usesAttempt: false, code: 'lease_lost', text: 'was removed, or its lease has expired' },
  shutdown: { usesAttempt: false, code: 'closed', text: 'is released, because its worker is closing' }
} as const

export type AbortCause = keyof typeof ABORTS

/** One run of a job under one lease. Its handler may be called several times, after conflicts. */
export class JobRun {
  readonly job: Job<Bytes>
  /** Set if this is a run of `onFailed`. */
  readonly failure: Omit<FailedJob, 'data'> | undefined
  readonly uid: Bytes
  readonly token: string
  /** The trace context of the call that added the job, as JSON. */
  readonly carrier: string | undefined
  /** When the last confirmed claim or renewal was sent, by `nowMs`. */
  renewedAtMs: number
  /** Set once the data is decoded, and the handler called. */
  hasBegun = false
  /** Set once the worker has aborted the run. */
  aborted: { readonly error: GoKeyDbError; readonly usesAttempt: boolean } | undefined
  readonly #controller = new AbortController()
  #handler: Promise<unknown> | undefined
  /** Set while the handler runs. */
  #interrupt: ((error: GoKeyDbError) => void) | undefined

  /** @param fields the job in the reply of its claim */
  constructor(fields: readonly RawReply[], token: string, claimedAtMs: number) {
    const [uid, data, failures, , , , , carrier = null, attempts, error = null] = fields
    const [{ signal }, attempt] = [this.#controller, Number(failures) + Number(error === null)]
    const isLastAttempt = attempt >= Number(attempts)
    this.job = Object.assign(decodeIdentity(fields), { data: asBytes(data), attempt, isLastAttempt, signal })
    this.failure =
      error === null
        ? undefined
        : { ...decodeIdentity(fields), attempts: attempt, error: lossyTextOf(asBytes(error)), signal }
    this.uid = asBytes(uid)
    this.token = token
    this.carrier = carrier === null ? undefined : lossyTextOf(asBytes(carrier))
    this.renewedAtMs = claimedAtMs
  }

  /** Calls the handler. Rejects as soon as the run is aborted, since a handler may ignore its signal. */
  async call(handler: () => Promise<unknown>, timeoutMs: number): Promise<void> {
    if (this.aborted !== undefined) throw this.aborted.error
    const cancel = after(timeoutMs, () => this.abort('timeout'))
    try {
      await new Promise((resolve, reject) => {
        this.#interrupt = reject
        this.#handler = handler().then(resolve, reject)
      })
    } finally {
      this.#interrupt = undefined
      cancel()
    }
  }

  /** A commit in flight continues, and may still complete the job. So the signal aborts only for a running handler. */
  abort(cause: AbortCause): GoKeyDbError {
    const { usesAttempt, code, text } = ABORTS[cause]
    const message = `the job ${quoteKey(this.job.id)} ${text}; the handler's writes are discarded`
    const { error } = (this.aborted ??= { error: unchangedError(code, message), usesAttempt })
    this.#interrupt?.(error)
    if (this.#interrupt !== undefined) this.#controller.abort(error)
    return error
  }

  /** For a run that has not completed its job: waits briefly for a handler that is still running. */
  async end(): Promise<void> {
    if (this.aborted === undefined) return
    const { error } = this.aborted
    this.#controller.abort(error)
    await within(this.#handler, RETURN_WAIT_MS, () => error).catch(() => false)
  }
}
