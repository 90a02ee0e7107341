import { outcomeByCode, toRevision } from '../../../base/index.js'
import type { Bucket } from '../../../base/index.js'
import { BATCH_CALL_COUNT_MAX, programBytes, SKIPPED_CALL } from '../../../../protocols/kv/index.js'
import type { Program, ProgramStep } from '../../../../protocols/kv/index.js'
import type { ProgramResponse, StoreOptions } from '../../../ports/index.js'
import type { ClientRequest, CommandResponse } from '../../requests/client-request.js'
import type { StoreContext } from '../bucket-requests.js'

/**
 * Client requests (calls) are combined into batches only if at least this many are concurrent. With fewer, each is sent
 * at once: waiting would cost more than a batch saves.
 */
const CONCURRENCY_MIN = 8
/**
 * The largest client request (call) that is combined with others into a batch, in bytes; larger ones gain little. This
 * limits a batch to 256 KiB.
 */
const CALL_BYTES_MAX = 2048
/**
 * A batch is sent once this share of the expected calls has arrived: one call is expected from each client of the
 * previous batch. As in `CommitDelay`, some clients may never send another.
 */
const EXPECTED_SHARE = 0.9
/**
 * New Redis commands are held back until those sent before them (the previous round) complete, so that they can be
 * batched. They wait for at most this multiple of `commitDelayMsMax`, because the earlier commands may be stuck.
 */
const ROUND_DELAY_FACTOR = 5

/**
 * Counts the client calls that a batching queue has sent since it was last flushed: how many are in flight now, and the
 * most that were in flight at once.
 */
interface Round {
  inFlightCount: number
  peakCount: number
}

interface Call {
  readonly program: Program
  readonly request: ClientRequest
}

/**
 * Calls that can be batched together: they have the same database, protocol and timeout. With several partitions, they
 * also have the same bucket.
 */
interface Queue {
  readonly id: string
  readonly calls: Call[]
  round: Round
  /** When this queue last sent a call, or when the last of its calls in flight ended. */
  activeMs: number
  /** When the first of `calls` arrived. */
  sinceMs: number
  /**
   * How many calls to wait for before sending the next batch. This estimates the number of active clients: the peak of
   * calls in flight since the previous flush, plus the calls that were queued when none was left in flight.
   */
  expectedCount: number
}

/**
 * Creates the decoder for the next write to `bucket` that this node sends. The decoder converts that write's response
 * to the replies of its Redis commands.
 */
type CreateDecoder = (bucket: Bucket) => (response: CommandResponse) => ProgramResponse

/**
 * Whether a program that writes can be batched with other clients' programs. It must be small, and use no option, such
 * as scripts or permissions, that a batch cannot keep separately for each client.
 */
export const isBatchable = (program: Program): boolean =>
  program.scripts.length === 0 &&
  program.permissions === undefined &&
  program.ticket === undefined &&
  program.replyBytesMax === undefined &&
  programBytes(program) <= CALL_BYTES_MAX

/**
 * Combines small writes of concurrent clients into one batch of commands, which is executed as a single request
 * (`../DESIGN.md`, "Batching").
 */
export class CommandBatcher {
  /** The time by which `flush` has to be called to send the batched commands, or Infinity. */
  nextDeadlineMs = Infinity
  readonly #node: StoreContext
  readonly #createDecoder: CreateDecoder
  readonly #queues = new Map<string, Queue>()
  /** The batching queues that hold Redis commands, or expect more soon. */
  readonly #busy = new Set<Queue>()

  constructor(node: StoreContext, createDecoder: CreateDecoder) {
    this.#node = node
    this.#createDecoder = createDecoder
  }

  /**
   * Adds a client's program, which must be `isBatchable`, to a batch for the Raft log. Must be called before `flush` in
   * the same iteration of the main loop.
   */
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

  /**
   * Sends the batches of Redis commands that are due. To be called in every iteration of the node's main loop, before
   * requests are routed.
   */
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
    // A request may spend at most an eighth of its timeout waiting for a batch to fill.
    const latestMs = sinceMs + first.request.timeoutMs / 8
    if (round.inFlightCount > 0) return Math.min(latestMs, roundEndMs)
    return calls.length >= EXPECTED_SHARE * expectedCount
      ? 0
      : Math.min(latestMs, Math.max(activeMs, sinceMs) + delayMs)
  }

  #openQueue({ bucket, database, protocol }: Program, { timeoutMs }: StoreOptions): Queue {
    const id = `${database} ${this.#node.untagged.isSinglePartition ? 'all' : bucket} ${protocol} ${timeoutMs}`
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
   * Splits the response to a batch among the client requests (`calls`) that were combined into it. If the batch failed
   * and certainly changed nothing, each request is sent again on its own, so that it gets its own error.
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
 * Concatenates the Redis commands of several client requests (`calls`) into one program. A request that has already
 * ended keeps its position but adds no commands, so that the output lines up with `calls` even on a retry.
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
