/** Batches transactions into requests to `/v1/transactions` (`DESIGN.md`, "Request batching"). */
import { DEADLINE_MS, DEADLINE_MS_MAX, TRANSACTION_SIZE_BYTES_MAX } from '../../../protocols/kv/limits.ts'
import { RoutingBatcher } from '../../base/routing-batcher.ts'
import type { BatchedRequest } from '../../base/routing-batcher.ts'
import {
  abortError,
  after,
  afterInput,
  afterTick,
  backlogError,
  GoKeyDbError,
  isWrite,
  messageOf,
  nowMs,
  onAbort,
  wallMs
} from '../database/index.ts'
import type { Program, ProgramResponse, RequestOptions, Transaction, TransactionResponse } from '../database/index.ts'
import type { Node, NodePool } from './node-pool.ts'
import { RESPONSE_BYTES_MAX } from './exchange.ts'
import { isRetryable, RetryTracker, unexpectedResponse, unreachable, type JsonObject } from './failures.ts'
import {
  argumentJson,
  readNumber,
  parseObject,
  parseProgramResponse,
  stepJson,
  parseTransactionResponse
} from './json.ts'
import { firstBucketOf } from './session.ts'
import type { IdempotencySession, SlotPool } from './session.ts'

/**
 * The maximum number of transactions per request. A node accepts 1,000, but smaller requests let it process one while
 * the client sends the next.
 */
const REQUEST_CALL_COUNT_MAX = 500
/** The maximum length of a request, in characters of JSON. A request with only one transaction may exceed it. */
const REQUEST_LENGTH_MAX = 256 * 1024
/**
 * Once this many requests are in flight, each on its own connection, further calls wait, and form larger batches.
 */
const REQUEST_COUNT_MAX = 64
/** The maximum number of calls in flight. By default, a node accepts 10,000 from all its clients together. */
const IN_FLIGHT_COUNT_MAX = 2000
const BEGUN_LENGTH_MAX = 8 * 1024 * 1024
/** The smallest share of those two limits to which a slow store reduces them (`#adaptWindow`). */
const WINDOW_MIN = 1 / 32
/** Longer calls take no part in batching across masters, because the short ones would wait for them. */
const SHORT_CALL_LENGTH_MAX = 16 * 1024
/** The minimum interval between two sweeps for timed-out calls, in ms. */
const SWEEP_MS_MIN = 20
const JSON_TYPE = { 'content-type': 'application/json' }

interface Call extends BatchedRequest {
  /** The transaction, encoded as JSON, without its slot, sequence number and deadline. */
  readonly json: string
  readonly length: number
  readonly bucket: number
  /** The pool of idempotency slots for the bucket that this call writes to. Undefined for a read. */
  readonly slots: SlotPool | undefined
  readonly attempts: RetryTracker
  /**
   * The number of the call's lane, chosen by its timeout and consistency. Calls of one lane can share a request. Lanes
   * with lower numbers (shorter timeouts) are sent first, and odd numbers are for local reads.
   */
  readonly lane: number
  /**
   * Whether the call uses the default timeout. While the call is unsent, that timeout restarts whenever other calls
   * complete.
   */
  readonly hasDefaultTimeout: boolean
  readonly sendByMs: number | undefined
  /** Whether the call is for a lease, and so must not wait for a window that has shrunk. */
  readonly isUrgent: boolean
  /** Resolves the call with its line of the response. @throws {GoKeyDbError} the error in that line */
  readonly resolve: (line: JsonObject) => void
  readonly reject: (error: GoKeyDbError) => void
  stopListening: (() => void) | undefined
  hasBegun: boolean
  slot: number
  sequence: number
  /** The time of its partition after which no attempt of this write is applied. Only `#renewDeadline` changes it. */
  deadlineMs: number
  /** The batched HTTP request in flight that contains this call, if any. */
  flight: InFlightRequest | undefined
}

interface InFlightRequest {
  readonly url: string
  /** The number of calls in this HTTP request that still wait for their response. */
  openCount: number
  /** Aborts this batched HTTP request once no caller waits for any of the calls in it. */
  readonly abandoned: AbortController
}

/** The calls of one request. `length` is that of their JSON. */
interface Batch {
  readonly calls: Call[]
  length: number
}

interface Lane {
  /** Calls to retry. They already count as in flight, so they must not wait behind new calls. */
  readonly again: Call[]
  fresh: Call[]
  /** The index of the first call in `fresh` (the calls that were never sent) that is not in a request yet. */
  index: number
}

/**
 * Batches the transactions of one session into requests. Each call has its own result, deadline and signal, and is
 * retried individually.
 */
export class RequestBatcher {
  readonly #nodes: NodePool
  readonly #session: IdempotencySession
  readonly #pending = new Set<Call>()
  readonly #lanes = new Map<number, Lane>()
  /** With several masters, new reads and new writes wait here before they enter their lanes. */
  readonly #reads = new RoutingBatcher<Call>(0, IN_FLIGHT_COUNT_MAX / 2)
  readonly #writes = new RoutingBatcher<Call>(0, IN_FLIGHT_COUNT_MAX / 2)
  #cancelRelease = (): void => {}
  #requestCount = 0
  #inFlightCount = 0
  #inFlightLength = 0
  /** The limit of `#load`. */
  #window = 1
  #latencyMsMin = Infinity
  /**
   * When the queue last made progress: when a call last completed, or else when the queue was first flushed. Infinity
   * before that. For a call that is still queued, the default timeout runs from this time.
   */
  #movedAtMs = Infinity
  #isFlushDue = false
  #sweepAtMs = Infinity
  #cancelSweep = (): void => {}
  /** Functions that cancel the backoff timers. */
  readonly #pauses = new Set<() => void>()

  constructor(nodes: NodePool, session: IdempotencySession) {
    this.#nodes = nodes
    this.#session = session
  }

  transact(transaction: Transaction, options: RequestOptions): Promise<TransactionResponse> {
    const { database, checks, operations } = transaction
    const bucket = firstBucketOf(database, (checks[0] ?? operations[0])?.key)
    return this.#add(encodeTransaction(transaction), bucket, isWrite(transaction), parseTransactionResponse, options)
  }

  run(program: Program, options: RequestOptions): Promise<ProgramResponse> {
    const { database, checks, commands, isReadOnly } = program
    const bucket = firstBucketOf(database, checks[0]?.key ?? commands[0]?.[1])
    return this.#add(encodeProgram(program), bucket, !isReadOnly, parseProgramResponse, options)
  }

  #add<Response>(
    json: string,
    bucket: number,
    writes: boolean,
    parse: (line: JsonObject) => Response,
    { timeoutMs, signal, consistency, sendByMs, lease }: RequestOptions
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const attempts = new RetryTracker(writes ? 'repeatable' : 'read', timeoutMs ?? this.#nodes.timeoutMs)
      // A call that must queue is sent only while its own timeout has room for an attempt.
      if (timeoutMs !== undefined && this.#load >= this.#window) sendByMs ??= attempts.endMs - attempts.attemptMs
      const call: Call = {
        json,
        length: json.length,
        bucket,
        slots: writes ? this.#session.slotsOf(bucket) : undefined,
        attempts,
        lane: 2 * (32 - Math.clz32(attempts.attemptMs)) + Number(!writes && consistency === 'local'),
        hasDefaultTimeout: timeoutMs === undefined,
        sendByMs,
        isUrgent: lease !== undefined,
        resolve: (line) => resolve(parse(line)),
        reject,
        stopListening: undefined,
        hasBegun: false,
        slot: -1,
        sequence: 0,
        deadlineMs: 0,
        flight: undefined,
        batch: 0,
        batchedAtMs: 0
      }
      if (this.#pending.size === 0) this.#movedAtMs = Infinity
      this.#pending.add(call)
      this.#sweepBy(attempts.endMs)
      if (this.#nodes.hasSeveralMasters && json.length <= SHORT_CALL_LENGTH_MAX)
        this.#batcherOf(call).add(call, nowMs())
      else this.#laneOf(call).fresh.push(call)
      this.#flushSoon()
      if (signal !== undefined)
        call.stopListening = onAbort(signal, () => {
          this.#abandon(call, abortError(signal, writes && call.hasBegun ? 'unknown' : 'unchanged'))
        })
    })
  }

  #laneOf({ lane: key }: Call): Lane {
    const lane = this.#lanes.get(key) ?? { again: [], fresh: [], index: 0 }
    this.#lanes.set(key, lane)
    return lane
  }

  #batcherOf({ slots }: Call): RoutingBatcher<Call> {
    return slots === undefined ? this.#reads : this.#writes
  }

  /** Moves the calls whose batch is due into their lanes. */
  #release(now: number): void {
    const due: Call[] = []
    this.#reads.take(due, now)
    this.#writes.take(due, now)
    for (const call of due) this.#laneOf(call).fresh.push(call)
    const waitMs = Math.min(this.#reads.nextDeadlineMs, this.#writes.nextDeadlineMs) - now
    this.#cancelRelease()
    if (waitMs <= 0) this.#flushSoon()
    else this.#cancelRelease = after(waitMs, () => this.#flushSoon())
  }

  #flushSoon(): void {
    if (this.#isFlushDue || this.#lanes.size + this.#reads.waitingCount + this.#writes.waitingCount === 0) return
    this.#isFlushDue = true
    afterTick(() => {
      this.#isFlushDue = false
      this.#movedAtMs = Math.min(this.#movedAtMs, nowMs())
      this.#release(nowMs())
      for (const [key, lane] of [...this.#lanes].sort(([one], [other]) => one - other)) {
        while (this.#requestCount < REQUEST_COUNT_MAX) {
          const batches = this.#take(lane)
          if (batches.size === 0) break
          for (const [node, { calls }] of batches) void this.#send(node, calls)
        }
        if (2 * lane.index >= lane.fresh.length) [lane.fresh, lane.index] = [lane.fresh.slice(lane.index), 0]
        if (lane.again.length + lane.fresh.length === 0) this.#lanes.delete(key)
      }
    })
  }

  /** Removes calls from a lane, retries first, until the next request to one of their nodes is full. */
  #take(lane: Lane): Map<Node, Batch> {
    const now = nowMs()
    const deadlineMs = Math.max(0, Math.round(wallMs() + this.#nodes.clockOffsetMs)) + DEADLINE_MS
    const batches = new Map<Node, Batch>()
    for (;;) {
      const call = lane.again.at(-1) ?? lane.fresh[lane.index]
      if (call === undefined) break
      if (!call.attempts.mayAttempt(this.#nodes)) this.#abandon(call, call.attempts.error(1))
      if (this.#isLive(call, now)) {
        const node = this.#nodeFor(call, now)
        const batch = batches.get(node) ?? { calls: [], length: 0 }
        const count = batch.calls.length
        if (count === REQUEST_CALL_COUNT_MAX || (count > 0 && batch.length + call.length > REQUEST_LENGTH_MAX)) break
        if (!call.hasBegun && !this.#begin(call, deadlineMs)) break
        batch.length += call.length
        if (batch.calls.push(call) === 1) batches.set(node, batch)
      }
      if (lane.again.pop() === undefined) lane.index++
    }
    return batches
  }

  #nodeFor({ hasBegun, bucket, slots, lane }: Call, now: number): Node {
    if (hasBegun) return this.#nodes.current
    if (lane % 2 === 1) return this.#nodes.route(bucket, 'nearest', now)
    // A slave asks the master before it serves a read, which pays only if several reads share that request.
    return this.#nodes.route(bucket, slots !== undefined || this.#pending.size === 1 ? 'master' : 'replica', now)
  }

  /**
   * Counts a call as in flight. A write also gets a slot, a sequence number and a deadline, so that it can be retried
   * safely.
   * @returns false if too much is in flight already
   */
  #begin(call: Call, deadlineMs: number): boolean {
    if (this.#load >= (call.isUrgent ? 1 : this.#window)) return false
    this.#inFlightCount++
    this.#inFlightLength += call.length
    call.hasBegun = true
    if (call.slots !== undefined) {
      call.slot = call.slots.free.pop() ?? this.#session.addSlot(call.slots)
      call.sequence = ++this.#session.sequence
      call.deadlineMs = deadlineMs
    }
    return true
  }

  /** What is in flight, as a share of the limits. */
  get #load(): number {
    return Math.max(this.#inFlightCount / IN_FLIGHT_COUNT_MAX, this.#inFlightLength / BEGUN_LENGTH_MAX)
  }

  /**
   * Sizes the window, by Little's law, so that calls queue at the nodes for at most half of an attempt. With more in
   * flight, attempts would time out, and a slow store would work only for their retries.
   * @param load that at which a request was sent whose calls have succeeded after `latencyMs`
   */
  #adaptWindow(load: number, latencyMs: number, attemptMs: number): void {
    this.#latencyMsMin = Math.min(this.#latencyMsMin, latencyMs)
    const fitting = (load * (this.#latencyMsMin + attemptMs / 2)) / Math.max(1, latencyMs)
    this.#window = Math.min(1, Math.max(fitting, fitting < load ? WINDOW_MIN : this.#window))
  }

  async #send(node: Node, calls: readonly Call[]): Promise<void> {
    const nodes = this.#nodes
    const flight: InFlightRequest = { url: node.url, openCount: calls.length, abandoned: new AbortController() }
    const { signal } = flight.abandoned
    let attemptMs = Infinity
    for (const call of calls) {
      call.flight = flight
      attemptMs = Math.min(attemptMs, call.attempts.attemptMs)
    }
    const request = {
      method: 'POST',
      path: calls[0]!.lane % 2 === 1 ? '/v1/transactions?consistency=local' : '/v1/transactions',
      headers: JSON_TYPE,
      body: `{"session":"${this.#session.id}","transactions":[${calls.map(encodeAttempt).join()}]}`,
      effect: 'repeatable',
      // A request for another route would take the connection off the node's fast path.
      pool: 'transactions'
    } as const
    const fail = (failures: ReadonlyArray<readonly [Call, GoKeyDbError]>): void => {
      const temporary = failures.find(([, error]) => isRetryable(error))
      if (temporary !== undefined) nodes.recordFailure(node, temporary[1])
      this.#retry(failures)
    }
    const [sentMs, load] = [nowMs(), this.#load]
    this.#requestCount++
    try {
      const exchange = await nodes.open(node, request, attemptMs, signal, 200)
      const decoder = new TextDecoder()
      let rest = ''
      for await (const chunk of exchange.chunks()) {
        const lines = decoder.decode(chunk, { stream: true }).split('\n')
        lines[0] = rest + lines[0]!
        rest = lines.pop()!
        if (rest.length > RESPONSE_BYTES_MAX) throw unexpectedResponse('a line without an end', 'unknown')
        const openCount = flight.openCount
        const failures = this.#resolveCalls(lines, calls, flight)
        if (openCount - flight.openCount > failures.length) {
          this.#movedAtMs = nowMs()
          this.#adaptWindow(load, this.#movedAtMs - sentMs, attemptMs)
          nodes.recordSuccess(node)
        }
        fail(failures)
      }
      if (rest !== '' && !rest.startsWith('{')) throw unexpectedResponse('it is not JSON', 'unknown')
      if (flight.openCount > 0) throw unreachable(node.url, new Error('its response is not complete'), true)
    } catch (cause) {
      if (signal.aborted) nodes.recordAbandoned(node, sentMs)
      const error = errorOf(cause)
      fail(calls.filter((call) => call.flight === flight).map((call) => [detachCall(call), error]))
    } finally {
      this.#requestCount--
      this.#flushSoon()
    }
  }

  /**
   * Resolves the batched calls for which these lines of the HTTP response have results.
   * @returns the calls that failed
   */
  #resolveCalls(
    lines: readonly string[],
    calls: readonly Call[],
    flight: InFlightRequest
  ): Array<[Call, GoKeyDbError]> {
    const failures: Array<[Call, GoKeyDbError]> = []
    const responses = lines.filter((line) => line !== '').map((line) => parseObject(line) ?? {})
    // Look up the calls of all lines before resolving any. A malformed line then throws while every call is still
    // attached to the HTTP request, so that all of them fail or are retried with that request.
    const responded = responses.map((json) => calls[readNumber(json, 'index')])
    const now = nowMs()
    for (const [index, json] of responses.entries()) {
      const call = responded[index]
      if (call?.flight !== flight) continue
      detachCall(call)
      if (call.batch > 0) this.#batcherOf(call).finish(call, flight.url, now)
      call.batch = 0
      try {
        call.resolve(json)
        this.#settle(call)
      } catch (error) {
        const { timeMs } = json
        if (typeof timeMs !== 'number' || this.#renewDeadline(call, timeMs)) failures.push([call, errorOf(error)])
        else {
          call.attempts.note(errorOf(error))
          this.#abandon(call, call.attempts.error(this.#nodes.count))
        }
      }
    }
    return failures
  }

  /**
   * Gives a write a new deadline after `untimely`, if no earlier attempt has been or can be applied
   * (`src/core/kv/DEADLINES.md`).
   * @param timeMs the partition's time, at which it had no record of the write
   * @returns false if the write must not be sent again
   */
  #renewDeadline(call: Call, timeMs: number): boolean {
    this.#nodes.clockOffsetMs = timeMs - wallMs()
    const lateMs = timeMs - call.deadlineMs
    if (call.attempts.isInDoubt && !(lateMs > 0 && lateMs < DEADLINE_MS_MAX)) return false
    call.deadlineMs = timeMs + DEADLINE_MS
    return true
  }

  /**
   * Schedules failed calls for a retry, or rejects those that cannot be retried. Calls that failed together share one
   * backoff delay, so that they are batched again.
   */
  #retry(failures: ReadonlyArray<readonly [Call, GoKeyDbError]>): void {
    const paused: Call[] = []
    let shortestMs = Infinity
    for (const [call, error] of failures) {
      const pauseMs = call.attempts.recordFailure(error, this.#nodes)
      if (pauseMs === undefined) this.#abandon(call, call.attempts.error(this.#nodes.count))
      else if (pauseMs === 0) this.#laneOf(call).again.push(call)
      else {
        paused.push(call)
        shortestMs = Math.min(shortestMs, pauseMs)
      }
    }
    this.#flushSoon()
    if (paused.length === 0) return
    const cancel = after(shortestMs, () => {
      this.#pauses.delete(cancel)
      for (const call of paused) this.#laneOf(call).again.push(call)
      this.#flushSoon()
    })
    this.#pauses.add(cancel)
  }

  /** Whether a call is still pending. Rejects the call if it has timed out. */
  #isLive(call: Call, now: number): boolean {
    if (!this.#pending.has(call)) return false
    const { attempts, flight, sendByMs } = call
    if (sendByMs !== undefined && !call.hasBegun && now > sendByMs) {
      this.#abandon(call, backlogError())
      return false
    }
    if (call.hasDefaultTimeout && !call.hasBegun)
      attempts.endMs = Math.max(attempts.endMs, Math.min(this.#movedAtMs, now) + attempts.timeoutMs)
    if (now < attempts.endMs) return true
    if (flight !== undefined) attempts.note(unreachable(flight.url, new Error('the time is over'), true))
    this.#abandon(call, attempts.error(this.#nodes.count))
    return false
  }

  #sweepBy(atMs: number): void {
    if (atMs >= this.#sweepAtMs) return
    this.#cancelSweep()
    this.#sweepAtMs = atMs
    this.#cancelSweep = afterInput(atMs - nowMs(), () => {
      const now = nowMs()
      let nextMs = Infinity
      for (const call of this.#pending) if (this.#isLive(call, now)) nextMs = Math.min(nextMs, call.attempts.endMs)
      this.#sweepAtMs = Infinity
      this.#sweepBy(Math.max(nextMs, now + SWEEP_MS_MIN))
    })
  }

  #abandon(call: Call, error: GoKeyDbError): void {
    const { flight } = call
    detachCall(call)
    if (flight?.openCount === 0) flight.abandoned.abort()
    call.reject(error)
    this.#settle(call)
  }

  /**
   * Removes a finished call from the pending ones, and frees its idempotency slot, even if the write's outcome is
   * unknown. That is safe: once the slot is reused with a higher sequence number, the earlier write has either been
   * applied once, or will be rejected.
   */
  #settle(call: Call): void {
    if (!this.#pending.delete(call)) return
    call.stopListening?.()
    if (call.hasBegun) {
      this.#inFlightCount--
      this.#inFlightLength -= call.length
      call.slots?.free.push(call.slot)
      this.#flushSoon()
    }
    if (this.#pending.size > 0) return
    // Cancels all timers, so that they do not keep an idle process alive.
    this.#cancelSweep()
    this.#sweepAtMs = Infinity
    for (const cancel of this.#pauses) cancel()
    this.#pauses.clear()
  }
}

/**
 * Marks a call as no longer waiting for the HTTP request that carries it, and returns the call. A later response to it
 * in that request is ignored.
 */
function detachCall(call: Call): Call {
  if (call.flight !== undefined) call.flight.openCount--
  call.flight = undefined
  return call
}

const encodeAttempt = ({ json, slots, slot, sequence, deadlineMs }: Call): string =>
  slots === undefined ? json : `{"slot":${slot},"sequence":${sequence},"deadline":${deadlineMs},${json.slice(1)}`

const errorOf = (error: unknown): GoKeyDbError =>
  error instanceof GoKeyDbError ? error : unexpectedResponse(messageOf(error), 'unknown')

/**
 * Encodes a transaction as JSON. Escapes can make text six times as long, so if the result is too large for a request,
 * it uses base64, which always fits.
 */
function encodeTransaction(transaction: Transaction, mayBeText = true): string {
  const { database, checks, operations } = transaction
  const json = JSON.stringify({
    db: database === 0 ? undefined : database,
    checks: checks.length === 0 ? undefined : checks.map((check) => stepJson(check, mayBeText)),
    operations: operations.map((operation) => stepJson(operation, mayBeText))
  })
  return mayBeText && json.length > TRANSACTION_SIZE_BYTES_MAX ? encodeTransaction(transaction, false) : json
}

function encodeProgram(program: Program, isCompact = false): string {
  const { database, checks, commands } = program
  const json = JSON.stringify({
    db: database === 0 ? undefined : database,
    checks: checks.length === 0 ? undefined : checks.map(({ key, revision }) => stepJson({ key, revision })),
    commands: commands.map((words) => words.map((word) => argumentJson(word, isCompact)))
  })
  return !isCompact && json.length > TRANSACTION_SIZE_BYTES_MAX ? encodeProgram(program, true) : json
}
