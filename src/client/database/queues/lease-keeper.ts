import { TIMEOUT_MS_DEFAULT } from '../backend.ts'
import type { RawReply } from '../backend.ts'
import type { Bytes } from '../bytes.ts'
import { RENEW_SHARE, STOP_SHARE } from '../lease.ts'
import { afterInput, nowMs, sleep } from '../time.ts'
import type { AbortCause, JobRun } from './job-run.ts'

/** A shorter timeout would take a busy node for a frozen one. */
const RENEW_TIMEOUT_MS_MIN = 2000

/** Sends `QUEUE.RENEW` for pairs of uid and token. It never rejects: after a failure, the reply is empty. */
type Renew = (args: readonly Bytes[], timeoutMs: number) => Promise<readonly RawReply[]>

/** Renews the leases of a worker's runs, and aborts a run before its lease can expire. */
export class LeaseKeeper {
  readonly #runs = new Set<JobRun>()
  readonly #leaseMs: number
  readonly #renew: Renew
  /** One timer serves all runs: it is due at the earliest deadline, or before. */
  #checkAtMs = Infinity
  #cancelCheck = (): void => {}
  /** When a timer that measures the event loop's delay is due, and when it last was late, by `nowMs`. */
  #probeAtMs = Infinity
  #blockedAtMs = -Infinity

  constructor(leaseMs: number, renew: Renew) {
    this.#leaseMs = leaseMs
    this.#renew = renew
  }

  async run(signal: AbortSignal): Promise<void> {
    const intervalMs = Math.ceil(this.#leaseMs * RENEW_SHARE)
    void this.#probe(intervalMs, signal)
    while (!signal.aborted) await Promise.all([this.renew([...this.#runs]), sleep(intervalMs, signal)])
    this.#cancelCheck()
  }

  /** When a run's lease counts as lost, by `nowMs`. */
  #deadlineOf({ renewedAtMs }: JobRun): number {
    return renewedAtMs + this.#leaseMs * (1 - STOP_SHARE)
  }

  isHeld(run: JobRun): boolean {
    return nowMs() < this.#deadlineOf(run)
  }

  add(run: JobRun): void {
    this.#runs.add(run)
    this.#checkBy(this.#deadlineOf(run))
  }

  delete(run: JobRun): void {
    this.#runs.delete(run)
  }

  abortAll(cause: AbortCause): void {
    for (const run of this.#runs) run.abort(cause)
  }

  /** Whose fault a lost lease is: the worker's if its event loop was blocked since the last renewal. */
  causeOf(run: JobRun, otherwise: AbortCause): AbortCause {
    this.#noteDelay()
    return this.#blockedAtMs > run.renewedAtMs && !this.isHeld(run) ? 'blocked' : otherwise
  }

  async #probe(intervalMs: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#probeAtMs = nowMs() + intervalMs
      await sleep(intervalMs, signal)
      this.#noteDelay()
    }
  }

  #noteDelay(): void {
    if (nowMs() - this.#probeAtMs >= this.#leaseMs * STOP_SHARE) this.#blockedAtMs = nowMs()
  }

  #checkBy(atMs: number): void {
    if (atMs >= this.#checkAtMs) return
    this.#cancelCheck()
    this.#checkAtMs = atMs
    this.#cancelCheck = afterInput(atMs - nowMs(), () => {
      this.#checkAtMs = Infinity
      for (const run of this.#runs)
        if (this.isHeld(run)) this.#checkBy(this.#deadlineOf(run))
        else run.abort(this.causeOf(run, 'unconfirmed'))
    })
  }

  async renew(given: readonly JobRun[]): Promise<void> {
    const runs = given.filter(({ aborted }) => aborted === undefined)
    if (runs.length === 0) return
    const sentMs = nowMs()
    const pairs = runs.flatMap(({ uid, token }) => [uid, token])
    const timeoutMs = Math.min(
      TIMEOUT_MS_DEFAULT,
      Math.max(RENEW_TIMEOUT_MS_MIN, Math.ceil(this.#leaseMs * RENEW_SHARE))
    )
    const replies = await this.#renew(pairs, timeoutMs)
    for (const [at, run] of runs.entries()) {
      if (replies[at] === 1) run.renewedAtMs = sentMs
      else if (replies[at] === 0 && this.#runs.has(run)) run.abort(this.causeOf(run, 'rejected'))
    }
  }
}
