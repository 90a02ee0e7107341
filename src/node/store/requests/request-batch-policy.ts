import { RoutingBatcher } from '../../../base/index.ts'
import type { MemberId, PeerId } from '../../../base/index.ts'
import { SMALL_VALUE_BYTES_MAX } from '../../cluster/index.ts'
import type { ClientRequest } from './client-request.ts'

/** After this many consecutive requests to the same master, all requests are assumed to go there. */
const STREAK_LENGTH_MIN = 256
/** The fixed cost of a batch of this many requests is negligible, so it need not wait for the previous batch. */
const BATCH_SIZE_MAX = 256
/**
 * After a program that could be combined with others, this many writes of any kind are batched too. Clients alternate
 * between the kinds, so a batch of one kind would wait for clients that wait elsewhere.
 */
const MIXED_COUNT_MAX = 256
/** A master runs no program until the previous batch is applied, so sending one earlier only makes batches smaller. */
const PROGRAM_WAIT_FACTOR = 5

/**
 * Detects that all recent requests went to the same master. Batching is then unnecessary, because they share network
 * frames anyway.
 */
class SingleMasterDetector {
  #master: PeerId | MemberId | undefined
  #length = STREAK_LENGTH_MIN

  get isLong(): boolean {
    return this.#length >= STREAK_LENGTH_MIN
  }

  record({ target, readMaster }: ClientRequest): void {
    const master = target ?? readMaster
    this.#length = master === this.#master ? this.#length + 1 : 0
    this.#master = master
  }
}

/**
 * Decides which client requests are delayed so that they can be routed to replicas in batches. Reads and writes are
 * batched separately, so reads never wait for writes.
 */
export class RequestBatchPolicy {
  readonly #isEnabled: boolean
  readonly #reads = new RoutingBatcher<ClientRequest>(0, BATCH_SIZE_MAX)
  readonly #writes: RoutingBatcher<ClientRequest>
  readonly #readStreak = new SingleMasterDetector()
  readonly #writeStreak = new SingleMasterDetector()
  #mixedCount = 0

  /** @param commitDelayMsMax how long a request may be delayed for batching (see `NodeTuning`); 0 turns batching off */
  constructor(commitDelayMsMax: number) {
    this.#isEnabled = commitDelayMsMax > 0
    this.#writes = new RoutingBatcher(commitDelayMsMax, BATCH_SIZE_MAX)
  }

  get waitingCount(): number {
    return this.#reads.waitingCount + this.#writes.waitingCount
  }

  /**
   * The time by which `take` has to be called to get the next batch of queued requests, or Infinity. See
   * `RoutingBatcher.nextDeadlineMs`.
   */
  get nextDeadlineMs(): number {
    return Math.min(this.#reads.nextDeadlineMs, this.#writes.nextDeadlineMs)
  }

  /** Queues a request for the next batch. @returns false if the caller has to route it without a batch */
  add(request: ClientRequest, nowMs: number): boolean {
    if (!this.#isEnabled) return false
    if (request.isCombinable) this.#mixedCount = MIXED_COUNT_MAX
    if (isPointRead(request) && !this.#readStreak.isLong) this.#reads.add(request, nowMs)
    else if (isSmallWrite(request) && this.#batchesWrites) this.#writes.add(request, nowMs)
    else if (this.#mixedCount === 0 || !isSmallProgram(request)) return false
    else if (!isClaim(request)) this.#writes.add(request, nowMs, PROGRAM_WAIT_FACTOR)
    else this.#writes.leave() // the batch in flight may be waiting for this claim
    if (request.write !== undefined && this.#mixedCount > 0) this.#mixedCount--
    request.isBatched = true
    return !isClaim(request)
  }

  /**
   * Whether new writes are held back to form batches. That is off while all recent writes have gone to the same master.
   * It stays on as long as any write still waits for its batch, so that later writes cannot overtake that one.
   */
  get #batchesWrites(): boolean {
    return !this.#writeStreak.isLong || this.#mixedCount > 0 || this.#writes.waitingCount > 0
  }

  /** Removes and returns the requests whose batches are due. To be called in every turn. */
  take(nowMs: number): ClientRequest[] {
    const due: ClientRequest[] = []
    this.#reads.take(due, nowMs)
    this.#writes.take(due, nowMs)
    return due
  }

  /** To be called when any request gets its response. */
  finish(request: ClientRequest, nowMs: number): void {
    if (request.batch > 0)
      (request.write === undefined ? this.#reads : this.#writes).finish(request, request.partition, nowMs)
    if (isPointRead(request)) this.#readStreak.record(request)
    else if (isSmallWrite(request)) this.#writeStreak.record(request)
  }
}

const isPointRead = ({ write, query, consistency }: ClientRequest): boolean =>
  write === undefined && consistency === 'linearizable' && (query === undefined || query.kind === 'transaction')

function isSmallWrite(request: ClientRequest): boolean {
  const op = request.write?.op
  return (op === 'set' || op === 'delete' || op === 'transaction') && request.bytes <= SMALL_VALUE_BYTES_MAX
}

/** Whether the request is one client's program. The node's own programs have no steps. */
function isSmallProgram(request: ClientRequest): boolean {
  const program = request.write?.op === 'program' ? request.write.program : undefined
  if (program === undefined || program.steps.length === 0 || program.callLengths !== undefined) return false
  return request.isCombinable || request.bytes <= SMALL_VALUE_BYTES_MAX
}

/** Whether the request is a blocking command that takes an element. */
const isClaim = ({ write }: ClientRequest): boolean => write?.op === 'program' && write.program.ticket !== undefined
