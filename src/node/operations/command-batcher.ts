import { BUCKET_COUNT, outcomeByCode, toRevision } from '../../base/index.js'
import type { Bucket } from '../../base/index.js'
import { BATCH_CALL_COUNT_MAX, programBytes, SKIPPED_CALL } from '../../../protocols/kv/index.js'
import type { Program, ProgramStep } from '../../../protocols/kv/index.js'
import type { ProgramResponse, StoreOptions } from '../../ports/index.js'
import type { ClientRequest, CommandResponse } from '../requests/client-request.js'
import type { StoreContext } from './bucket-requests.js'

/**
 * The minimum number of concurrent calls for batching. With fewer, each is sent at once: waiting would cost more than a
 * batch saves.
 */
const CONCURRENCY_MIN = 8
/** The largest call that is batched, in bytes; larger ones gain little. This limits a batch to 256 KiB. */
const CALL_BYTES_MAX = 2048
/**
 * A batch is sent once this share of the expected calls has arrived: one call is expected from each client of the
 * previous batch. As in `CommitDelay`, some clients may never send another.
 */
const EXPECTED_SHARE = 0.9
/**
 * New calls wait for the previous round of calls for at most this multiple of `commitDelayMsMax`, because that round
 * may be stuck.
 */
const ROUND_DELAY_FACTOR = 5

/** The calls that were sent since a queue was last flushed. */
interface Round {
  inFlightCount: number
  peakCount: number
}

interface Call {
  readonly program: Program
  readonly request: ClientRequest
}

/** Calls that can be batched together: they have the same bucket, database, protocol and timeout. */
interface Queue {
  readonly id: string
  readonly calls: Call[]
  round: Round
  /** When this queue last sent a call, or when the last of its calls in flight ended. */
  activeMs: number
  /** When the first of `calls` arrived. */
  sinceMs: number
  /**
   * How many calls the next batch waits for: the most calls that were in flight at once in the previous `Round` (one
   * per client), plus those that were already queued when its last call ended.
   */
  expectedCount: number
}

/** Returns the function that converts the response to the next write that is sent through the gateway. */
type CreateDecoder = (bucket: Bucket) => (response: CommandResponse) => ProgramResponse

/** Whether a write program can be batched: it must be small, and use no field that a batch cannot store per call. */
export const isBatchable = (program: Program): boolean =>
  program.scripts.length === 0 &&
  program.permissions === undefined &&
  program.ticket === undefined &&
  program.replyBytesMax === undefined &&
  programBytes(program) <= CALL_BYTES_MAX

/** Batches the small writes of concurrent clients into one program (`DESIGN.md`, "Batching"). */
export class CommandBatcher {
  /** When `flush` has to be called at the latest, or Infinity. */
  nextDeadlineMs = Infinity
  readonly #node: StoreContext
  readonly #createDecoder: CreateDecoder
  readonly #queues = new Map<string, Queue>()
  /** The queues that have calls or expect some. */
  readonly #busy = new Set<Queue>()

  constructor(node: StoreContext, createDecoder: CreateDecoder) {
    this.#node = node
    this.#createDecoder = createDecoder
  }

  /** Adds a program, which must be `isBatchable`, to a batch for the Raft log. Call it before the turn's `flush`. */
  add(program: Program, options: StoreOptions, callback: (result: ProgramResponse) => void): void {
    const { gateway, turn } = this.#node
    const decode = this.#createDecoder(program.bucket)
    let onEnd: (() => void) | undefined
    const request = gateway.hold(
      program,
      options,
      (response) => {
        onEnd?.()
        callback(response.kind === 'ran' ? response : decode(response))
      },
      turn.nowMs
    )
    if (request === undefined) return
    const queue = this.#openQueue(program, options)
    if (queue.calls.length === 0 && Math.max(queue.round.inFlightCount + 1, queue.expectedCount) < CONCURRENCY_MIN) {
      const round = this.#beginCalls(queue, 1)
      onEnd = () => this.#endCalls(queue, round, 1)
      return gateway.release(request)
    }
    if (queue.calls.push({ program, request }) === 1) queue.sinceMs = turn.nowMs
    this.#busy.add(queue)
  }

  /** Sends the batches that are due. To be called in every turn, before requests are routed. */
  flush(nowMs: number): void {
    this.nextDeadlineMs = Infinity
    if (this.#busy.size === 0) return
    for (const queue of this.#busy) {
      const dueMs = this.#dueMs(queue)
      if (nowMs < dueMs) {
        this.nextDeadlineMs = Math.min(this.nextDeadlineMs, dueMs)
        continue
      }
      this.#busy.delete(queue)
      queue.round = { inFlightCount: 0, peakCount: 0 }
      queue.expectedCount = 0
      const calls = queue.calls.splice(0).filter(({ request }) => request.stage !== 'done')
      if (calls.length === 0) this.#queues.delete(queue.id)
      this.#beginCalls(queue, calls.length)
      for (let at = 0; at < calls.length; at += BATCH_CALL_COUNT_MAX)
        this.#send(queue, calls.slice(at, at + BATCH_CALL_COUNT_MAX))
    }
  }

  #dueMs({ calls, round, activeMs, sinceMs, expectedCount }: Queue): number {
    const delayMs = this.#node.options.tuning.commitDelayMsMax
    const [first] = calls
    const roundEndMs = activeMs + ROUND_DELAY_FACTOR * delayMs
    if (first === undefined) return roundEndMs
    if (calls.length >= BATCH_CALL_COUNT_MAX) return 0
    // Batching may use up at most an eighth of the timeout.
    const latestMs = sinceMs + first.request.timeoutMs / 8
    if (round.inFlightCount > 0) return Math.min(latestMs, roundEndMs)
    return calls.length >= EXPECTED_SHARE * expectedCount
      ? 0
      : Math.min(latestMs, Math.max(activeMs, sinceMs) + delayMs)
  }

  #openQueue({ bucket, database, protocol }: Program, { timeoutMs }: StoreOptions): Queue {
    const id = `${database * BUCKET_COUNT + bucket} ${protocol} ${timeoutMs}`
    let queue = this.#queues.get(id)
    if (queue === undefined) {
      queue = { id, calls: [], round: { inFlightCount: 0, peakCount: 0 }, activeMs: 0, sinceMs: 0, expectedCount: 0 }
      this.#queues.set(id, queue)
    }
    return queue
  }

  #beginCalls(queue: Queue, count: number): Round {
    const { round } = queue
    round.inFlightCount += count
    round.peakCount = Math.max(round.peakCount, round.inFlightCount)
    queue.activeMs = this.#node.turn.nowMs
    return round
  }

  #endCalls(queue: Queue, round: Round, count: number): void {
    round.inFlightCount -= count
    if (round !== queue.round || round.inFlightCount > 0) return
    if (queue.calls.length === 0 && round.peakCount < CONCURRENCY_MIN) return void this.#queues.delete(queue.id)
    queue.expectedCount = round.peakCount + queue.calls.length
    queue.activeMs = this.#node.turn.nowMs
    this.#busy.add(queue)
    this.nextDeadlineMs = Math.min(this.nextDeadlineMs, Math.max(queue.activeMs, this.#dueMs(queue)))
  }

  #send(queue: Queue, calls: readonly Call[]): void {
    const { gateway, turn } = this.#node
    const { round } = queue
    const decode = this.#createDecoder(calls[0]!.program.bucket)
    gateway.sendBatch(
      { members: calls.map(({ request }) => request), build: () => ({ op: 'program', program: buildBatch(calls) }) },
      (response) => {
        this.#endCalls(queue, round, calls.length)
        this.#distribute(calls, decode(response))
      },
      turn.nowMs
    )
  }

  /**
   * Splits the response to a batch among its calls. A call that has certainly not run is sent again on its own, so that
   * it gets its own error.
   */
  #distribute(calls: readonly Call[], result: ProgramResponse): void {
    const { gateway } = this.#node
    if (result.kind === 'failed') {
      for (const { request } of calls)
        if (outcomeByCode[result.detail.code] === 'unchanged') gateway.release(request)
        else gateway.complete(request, result)
      return
    }
    const { hasOffers, messages, revisionOffsets } = result
    let end = 0
    calls.forEach(({ program, request }, at) => {
      const offset = revisionOffsets?.[at] ?? SKIPPED_CALL
      if (offset === SKIPPED_CALL) return gateway.release(request)
      const replies = result.replies.slice(end, (end += program.steps.length))
      const revision = toRevision(Math.max(0, result.revision - offset))
      gateway.complete(request, { kind: 'ran', revision, hasOffers, replies, messages, stop: undefined })
    })
  }
}

/**
 * Concatenates the calls into one program. A call that has ended keeps its position but adds no steps, so the output of
 * any attempt lines up with `calls`.
 */
function buildBatch(calls: readonly Call[]): Program {
  const { bucket, database, protocol, scripts } = calls[0]!.program
  const steps: ProgramStep[] = []
  const callLengths = calls.map(({ program, request }) => {
    if (request.stage === 'done') return 0
    steps.push(...program.steps)
    return program.steps.length
  })
  return { bucket, database, protocol, steps, scripts, callLengths }
}
