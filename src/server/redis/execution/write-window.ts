/**
 * Limits the writes that are in flight to what the cluster can finish well before their deadline. The deadline starts
 * only when the store is called, so a write that waits here loses nothing. Writes are measured by their cost, which is
 * about the number of their keys.
 */
import { Semaphore } from '../../../base/index.ts'
import type { Waiter } from '../../../base/index.ts'
import type { ErrorReply } from '../../../core/redis/index.ts'
import { isTransient } from '../errors.ts'
import { actionBytes } from './action.ts'
import type { Job, Outcome } from './batch.ts'

/**
 * The initial and minimum limit on the total cost of the writes in flight. A write's cost is roughly its number of
 * keys.
 */
const COST_MIN = 128
/**
 * The limit on writes in flight is measured in units of cost. Each written key costs one unit, and so does this many
 * bytes of values.
 */
const BYTES_PER_COST = 16 * 1024
/**
 * The target latency of a write is `TIMEOUT_SHARE` of the timeout, but at most this many ms. It must stay below one
 * second, after which the node's gateway would resend the write and so add to the load.
 */
export const TARGET_MS_MAX = 500
const TIMEOUT_SHARE = 1 / 10

export interface Write {
  readonly cost: number
  /** The total cost (roughly, the number of keys) of the writes in flight when this one began, including its own. */
  readonly totalCost: number
  readonly beganMs: number
}

/**
 * The adaptive limit on writes in flight for all connections of a node. All times passed to it must come from the same
 * monotonic clock.
 */
export class WriteBudget {
  /** How many connections have writes in flight. */
  writerCount = 0
  readonly #targetMs: number
  #costMax = COST_MIN
  #cost = 0
  #lastEndMs = -Infinity

  constructor(timeoutMs: number) {
    this.#targetMs = Math.min(TARGET_MS_MAX, TIMEOUT_SHARE * timeoutMs)
  }

  /** The fair share of the limit for one more connection. */
  get share(): number {
    return Math.max(COST_MIN, Math.floor(this.#costMax / (this.writerCount + 1)))
  }

  /**
   * Whether a connection may begin another write. One write in flight is always allowed. A connection below its fair
   * share may also exceed the node's limit; otherwise another connection's deep pipeline would starve it.
   * @param ownCost the cost (roughly the number of keys) of the connection's writes in flight
   * @param plannedCost the part of `ownCost` for which `begin` has not been called yet
   */
  admits(ownCost: number, plannedCost = 0): boolean {
    const cost = this.#cost + plannedCost
    return (
      ownCost === 0 || cost < this.#costMax || (cost < 2 * this.#costMax && ownCost * this.writerCount < this.#costMax)
    )
  }

  begin(cost: number, nowMs: number): Write {
    // Reset the adaptive limit on writes in flight after an idle period, because the cluster may have become slower.
    if (this.#cost === 0 && nowMs - this.#lastEndMs > this.#targetMs) this.#costMax = COST_MIN
    this.#cost += cost
    return { cost, totalCost: this.#cost, beganMs: nowMs }
  }

  /**
   * Records that a write has completed, and adapts the limit on writes in flight. From the write's latency, it
   * estimates the load at which the target latency would just be met. A slow write lowers the limit to that load. A
   * fast one raises it, to at most twice the load that was in flight.
   */
  end({ cost, totalCost, beganMs }: Write, hasReply: boolean, nowMs: number): void {
    this.#cost -= cost
    this.#lastEndMs = nowMs
    const speed = this.#targetMs / (nowMs - beganMs)
    if (speed < 1) this.#costMax = Math.max(COST_MIN, Math.min(this.#costMax, totalCost * speed))
    else if (hasReply) this.#costMax = Math.max(this.#costMax, totalCost * Math.min(2, speed))
  }
}

/**
 * Limits one connection's writes in flight to its share of the node's write budget. A write waits only while another
 * write of the connection is in flight, so there is always a completion to wake it.
 */
export class WriteWindow {
  readonly #budget: WriteBudget
  readonly #inFlight = new Map<Waiter, Write>()
  /**
   * Counts the total cost (roughly the number of keys) of this connection's writes in flight, and queues the writers
   * that must wait.
   */
  readonly #window = new Semaphore((cost) => this.#isReleasing || this.#budget.admits(cost))
  #isReleasing = false

  constructor(budget: WriteBudget) {
    this.#budget = budget
  }

  /**
   * Whether the limit on writes in flight lets another write begin now. If not, `writer` is resumed later, and retries.
   */
  admits(writer: Waiter): boolean {
    const isOpen = this.#window.fits(0)
    if (!isOpen) this.#window.acquire(0, writer)
    return isOpen
  }

  get share(): number {
    return this.#budget.share
  }

  /** Whether a connection with nothing in flight may begin this many writes of one key each. */
  admitsAll(count: number): boolean {
    return this.#budget.admits(count - 1, count - 1)
  }

  /** Counts a connection's batch of write commands (`jobs`) as in flight. The caller must call `ended` afterwards. */
  begin(writer: Waiter, jobs: readonly Job[]): void {
    this.#inFlight.set(writer, this.open(costOf(jobs)))
  }

  /**
   * Records that the writer's batch of writes has ended with `outcome`, so that it no longer counts as in flight. Does
   * nothing if the writer has no batch in flight.
   */
  ended(writer: Waiter, outcome: Outcome): void {
    const write = this.#inFlight.get(writer)
    if (write === undefined) return
    this.#inFlight.delete(writer)
    this.close(write, outcome.kind === 'replies', outcome.kind === 'failed' ? outcome.reply : undefined)
  }

  /** Counts a write as in flight. Pass the result to `close` when it ends. @param cost at least 1 */
  open(cost: number): Write {
    if (this.#window.held === 0) this.#budget.writerCount++
    this.#window.take(cost)
    return this.#budget.begin(cost, performance.now())
  }

  /**
   * Removes a completed write from the writes in flight. If it has failed, all waiting writes start at once, so that
   * without a quorum they time out together instead of in successive groups.
   */
  close(write: Write, hasReply: boolean, failure: ErrorReply | undefined): void {
    if (this.#window.held === write.cost) this.#budget.writerCount--
    this.#budget.end(write, hasReply, performance.now())
    this.#isReleasing ||= failure !== undefined && isTransient(failure)
    this.#window.release(write.cost)
    if (this.#window.waitingCount === 0) this.#isReleasing = false
  }
}

function costOf(jobs: readonly Job[]): number {
  let cost = 0
  for (const { actions } of jobs)
    for (const action of actions) cost += action.keys.length + Math.floor(actionBytes(action) / BYTES_PER_COST)
  return Math.max(1, cost)
}
