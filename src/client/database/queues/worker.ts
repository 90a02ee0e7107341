/// <reference lib="esnext.disposable" preserve="true" />
import { exponentialDelays } from '../../../base/backoff.js'
import { checkFunction, checkInteger, checkMs, checkOptions, checkSignal, describe } from '../arguments.js'
import { TIMEOUT_MS_DEFAULT } from '../backend.js'
import type { Command, RawReply } from '../backend.js'
import { lossyTextOf, quoteKey } from '../bytes.js'
import type { Bytes } from '../bytes.js'
import { followChanges } from '../changes.js'
import { asArray, asBytes, commandError, runCommands } from '../commands.js'
import { closedError, GoKeyDbError, isTemporary, unchangedError } from '../errors.js'
import { randomId } from '../lock-queue.js'
import { after, afterTick, backoffMs, linkSignals, nowMs, onAbort, sleep } from '../time.js'
import type { Attempt } from '../transactions/attempt.js'
import { runTransaction } from '../transactions/run-transaction.js'
import type { View } from '../view.js'
import type { Job, WorkOptions } from './types.js'

const CONCURRENCY_MAX = 1000
const LEASE_MS = { min: 100, default: 30_000, max: 86_400_000 } as const
/** A shorter timeout would take a busy node for a frozen one. */
const RENEW_TIMEOUT_MS_MIN = 2000
const MESSAGE_LENGTH_MAX = 1000
/** The delay in ms after an error that needs an operator, such as `forbidden`. */
const permanentErrorDelay = exponentialDelays(1000, 30_000)

/** A job that this worker has claimed. */
interface Claim {
  readonly job: Job<Bytes>
  /** The job's id as it is stored, and the lease token. */
  readonly lease: readonly [id: Bytes, token: string]
  readonly controller: AbortController
  /** When the last confirmed claim or renewal was sent, by `nowMs`. */
  renewedAtMs: number
  isHandlerRunning: boolean
}

/** Runs the jobs of a queue until it is closed, also through outages. `queue.work` starts one. */
export class QueueWorker implements AsyncDisposable {
  readonly #view: View<unknown, unknown>
  readonly #prefix: string
  readonly #handler: (job: Job<Bytes>, tx: unknown) => Promise<unknown>
  readonly #concurrency: number
  readonly #leaseMs: number
  readonly #onError: WorkOptions['onError']
  readonly #claims = new Set<Claim>()
  readonly #stopping: AbortController
  readonly #closed: Promise<void>
  /** When a claim may next find a job, by `nowMs`. */
  #claimAtMs = 0
  /** Ends the current `#wait`. */
  #wake = (): void => {}

  /** @internal */
  constructor(
    view: View<unknown, unknown>,
    prefix: string,
    handler: (job: Job<Bytes>, tx: unknown) => Promise<unknown>,
    options: WorkOptions | undefined
  ) {
    const given = checkOptions(options, ['concurrency', 'lease', 'onError', 'signal'])
    if (given.onError !== undefined) checkFunction('options.onError', given.onError)
    this.#view = view
    this.#prefix = prefix
    this.#handler = handler
    this.#concurrency = checkInteger('options.concurrency', given.concurrency ?? 1, 1, CONCURRENCY_MAX)
    this.#leaseMs = checkMs('options.lease', given.lease ?? LEASE_MS.default, LEASE_MS.min, LEASE_MS.max)
    this.#onError = given.onError
    if (view.handle.closing.aborted) throw closedError()
    this.#stopping = linkSignals(checkSignal(given.signal), view.handle.closing)
    this.#closed = view.handle.hold(() => this.#run())
  }

  /**
   * Stops claiming jobs, and waits until the handlers of all claimed jobs have ended. It never rejects. A handler may
   * call it, but must not await it.
   */
  close(): Promise<void> {
    this.#stopping.abort()
    return this.#closed
  }

  /** Closes the worker. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #run(): Promise<void> {
    const { workers, backend } = this.#view.handle
    const drained = new AbortController()
    workers.add(this)
    onAbort(this.#stopping.signal, () => this.#wake())
    backend.onClockAdvance?.(() => this.#requestClaim(), this.#stopping.signal)
    const renewing = this.#renewUntil(drained.signal)
    void this.#repeat(() => this.#watch())
    await this.#repeat(() => this.#claimOrWait())
    while (this.#claims.size > 0) await this.#wait(Infinity)
    drained.abort()
    await renewing
    workers.delete(this)
  }

  /** Repeats `step` until the worker stops, with a backoff after errors. */
  async #repeat(step: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopping
    for (let failureCount = 0; !signal.aborted;) {
      try {
        await step()
        failureCount = 0
      } catch (error) {
        this.#report(error)
        if (hasCode(error, 'crashed') || hasCode(error, 'closed')) this.#stopping.abort()
        await sleep((isTemporary(error) ? backoffMs : permanentErrorDelay)(++failureCount), signal)
        this.#requestClaim()
      }
    }
  }

  async #watch(): Promise<void> {
    const { handle, database } = this.#view
    const request = { database, keys: [`${this.#prefix}waiting`], prefixes: [], withPrevious: false, latestOnly: true }
    let isFirst = true
    for await (const { kind } of followChanges(handle.backend, request, this.#stopping.signal)) {
      // The first event stands for the jobs that were added before the watch began.
      if (isFirst || (kind !== 'mark' && kind !== 'interrupted')) this.#requestClaim()
      isFirst = false
    }
  }

  #requestClaim(): void {
    this.#claimAtMs = 0
    this.#wake()
  }

  /** Waits for `ms` or `#wake`, and then for the end of the tick, so that jobs that end together share a claim. */
  async #wait(ms: number): Promise<void> {
    const cancel = after(ms, () => this.#wake())
    await new Promise<void>((resolve) => (this.#wake = resolve))
    cancel()
    await new Promise<void>(afterTick)
  }

  async #claimOrWait(): Promise<void> {
    const [freeCount, sentMs] = [this.#concurrency - this.#claims.size, nowMs()]
    if (freeCount === 0) return this.#wait(Infinity)
    if (sentMs < this.#claimAtMs) return this.#wait(this.#claimAtMs - sentMs)
    this.#claimAtMs = Infinity
    const token = randomId()
    const reply = await this.#send('QUEUE.CLAIM', [token, String(this.#leaseMs), String(freeCount)])
    // The jobs of a lost reply return when their leases expire.
    if (reply === undefined) return this.#requestClaim()
    const [waitMs, jobs] = asArray(reply)
    if (waitMs !== -1) this.#claimAtMs = Math.min(this.#claimAtMs, nowMs() + Number(waitMs))
    for (const [id, data, failures, addedAt] of asArray(jobs).map(asArray)) {
      const controller = new AbortController()
      const job = {
        id: lossyTextOf(asBytes(id)),
        data: asBytes(data),
        attempt: Number(failures) + 1,
        addedAt: Number(addedAt),
        signal: controller.signal
      }
      void this.#process({ job, lease: [asBytes(id), token], controller, renewedAtMs: sentMs, isHandlerRunning: false })
    }
  }

  async #process(claim: Claim): Promise<void> {
    const { closing } = this.#view.handle
    this.#claims.add(claim)
    try {
      await runTransaction(this.#view, (tx, attempt) => this.#runHandler(claim, tx, attempt), { signal: closing })
    } catch (error) {
      if (closing.aborted) claim.controller.abort(closing.reason)
      this.#report(claim.job.signal.reason ?? error, claim.job)
      await this.#release(claim, error).catch((failure: unknown) => this.#report(failure))
      this.#requestClaim()
    }
    this.#claims.delete(claim)
    this.#wake()
  }

  async #runHandler(claim: Claim, tx: unknown, attempt: Attempt): Promise<void> {
    const { job, lease } = claim
    job.signal.throwIfAborted()
    // The acknowledgement comes first, so that the handler can add a job with the same id.
    attempt.write({
      key: `${this.#prefix}active`,
      commands: [['QUEUE.ACK', this.#prefix, ...lease]],
      toError: (command, message) =>
        message.startsWith('LEASELOST') ? abortLost(claim) : commandError(command, message)
    })
    claim.isHandlerRunning = true
    await this.#handler(job, tx).finally(() => (claim.isHandlerRunning = false))
    // An aborted handler may have returned without doing its work.
    job.signal.throwIfAborted()
  }

  /** Records a failed attempt. If the job is not at fault, lets its lease expire instead, which uses up no attempt. */
  async #release({ job, lease }: Claim, error: unknown): Promise<void> {
    if (job.signal.aborted || isTemporary(error)) {
      // The claim of no jobs moves this one to `waiting`, which wakes the other workers.
      const commands: Command[] = [
        ['QUEUE.RENEW', this.#prefix, '0', ...lease],
        ['QUEUE.CLAIM', this.#prefix, '', String(this.#leaseMs), '0']
      ]
      await runCommands(this.#view, { commands, isReadOnly: false }, {})
    } else await this.#send('QUEUE.FAIL', [...lease, formatFailure(error)])
  }

  async #renewUntil(signal: AbortSignal): Promise<void> {
    const intervalMs = Math.ceil(this.#leaseMs / 3)
    const timeoutMs = Math.min(TIMEOUT_MS_DEFAULT, Math.max(RENEW_TIMEOUT_MS_MIN, intervalMs))
    while (!signal.aborted) await Promise.all([this.#renew(timeoutMs), sleep(intervalMs, signal)])
  }

  async #renew(timeoutMs: number): Promise<void> {
    const claims = [...this.#claims].filter(({ job }) => !job.signal.aborted)
    if (claims.length === 0) return
    const sentMs = nowMs()
    const args = [String(this.#leaseMs), ...claims.flatMap(({ lease }) => lease)]
    let replies: readonly RawReply[] = []
    try {
      replies = asArray((await this.#send('QUEUE.RENEW', args, timeoutMs)) ?? [])
    } catch (error) {
      this.#report(error)
    }
    for (const [at, claim] of claims.entries()) {
      if (replies[at] === 1) claim.renewedAtMs = sentMs
      // After the handler has returned, the job may be missing because its own commit has completed it.
      else if (claim.isHandlerRunning && (replies[at] === 0 || nowMs() >= claim.renewedAtMs + this.#leaseMs))
        abortLost(claim)
    }
  }

  /** @returns undefined if the command has taken effect, but its reply was lost */
  async #send(name: string, args: readonly Bytes[], timeoutMs?: number): Promise<RawReply | undefined> {
    const commands = [[name, this.#prefix, ...args] as const]
    return (await runCommands(this.#view, { commands, isReadOnly: false }, { timeoutMs }))?.[0]
  }

  #report(error: unknown, job?: Job): void {
    const log = (logged: unknown): void =>
      // oxlint-disable-next-line no-console -- without `onError`, a failing job must not be silent
      console.error(
        'gokeydb: %s',
        `${this.#prefix} ${job ? `job ${job.id}, attempt ${job.attempt}` : 'worker'}:`,
        logged
      )
    const onError = this.#onError ?? log
    new Promise((resolve) => resolve(onError(error, job && { id: job.id, attempt: job.attempt }))).catch(log)
  }
}

const hasCode = (error: unknown, code: GoKeyDbError['code']): boolean =>
  error instanceof GoKeyDbError && error.code === code

/** Aborts a job whose lease is lost. @returns the reason */
function abortLost({ job, controller }: Claim): GoKeyDbError {
  const error = unchangedError(
    'lease_lost',
    `the job ${quoteKey(job.id)} was removed, or its lease has expired; the handler's writes are discarded`
  )
  controller.abort(error)
  return error
}

/** The stored message of whatever a handler has thrown. */
function formatFailure(error: unknown): string {
  const message = (error as { readonly message?: unknown } | null | undefined)?.message ?? error
  return (typeof message === 'string' ? message : describe(error)).slice(0, MESSAGE_LENGTH_MAX).toWellFormed()
}
