import { Histogram } from '../../../base/index.ts'
import type { KvErrorCode, Prng } from '../../../base/index.ts'
import { bytesOf, hasWrites, keysOfCommand } from '../../../core/redis/index.ts'
import { LATENCY_BOUNDS_MS } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, NodeActivity } from '../../../../protocols/cluster/index.ts'
import { definitionOf } from '../../../../protocols/kv/index.ts'
import type { Operation, Transaction } from '../../../../protocols/kv/index.ts'
import { KEY_BYTES_MAX, REQUEST_KINDS, REQUEST_OUTCOMES } from '../../../ports/index.ts'
import type {
  BlockResponse,
  Failed,
  MultiGetRequest,
  MultiGetValue,
  NodeInput,
  ProgramResponse,
  ProgramRequest,
  RequestKind,
  RequestOutcome,
  StoreCall
} from '../../../ports/index.ts'
import { HotKeyTracker } from './hot-key-tracker.ts'

/** The reported request rates are averaged over the current second and this many seconds before it. */
const RATE_SECONDS = 3
/**
 * About this many requests per second have their keys sampled, or all if there are fewer. On a busy node, a sample
 * costs some µs because of CPU cache misses.
 */
const SAMPLES_PER_SECOND = 250

/** The kinds of client request that `RequestMeter` counts, in the form in which the node receives them. */
export type MeteredRequest =
  | Extract<NodeInput, { readonly kind: 'get' | 'multi-get' | 'write' }>
  | Extract<StoreCall, { readonly respond: unknown }>

export interface CompletedRequest {
  readonly request: MeteredRequest
  readonly arrivedMs: number
  readonly response: unknown
}

/** The counts and latencies of one kind of request since startup. */
class RequestTally {
  readonly kind: RequestKind
  readonly isWrite: boolean
  /** Request counts by outcome, in the order of `REQUEST_OUTCOMES`. */
  readonly outcomes = REQUEST_OUTCOMES.map(() => 0)
  readonly latencyMs = new Histogram(LATENCY_BOUNDS_MS)

  constructor(kind: RequestKind) {
    this.kind = kind
    this.isWrite = kind !== 'get' && kind !== 'scan' && kind !== 'count' && kind !== 'read_program'
  }
}

class PerSecondStats {
  readonly number: number
  readonly reads = new Histogram(LATENCY_BOUNDS_MS)
  readonly writes = new Histogram(LATENCY_BOUNDS_MS)
  failures = 0
  count = 0

  constructor(number: number) {
    this.number = number
  }
}

const [OK, CONFLICT, INVALID, OVERLOADED] = (['ok', 'conflict', 'invalid', 'overloaded'] as const).map((outcome) =>
  REQUEST_OUTCOMES.indexOf(outcome)
) as [number, number, number, number]

/** Maps error codes to outcomes. Any other code counts as a client error. */
const FAILURES: Partial<Record<KvErrorCode, RequestOutcome>> = {
  overloaded: 'overloaded',
  no_quorum: 'unavailable',
  not_ready: 'unavailable',
  stopping: 'unavailable',
  read_timeout: 'unavailable',
  disk_full: 'unavailable',
  storage_failed: 'unavailable',
  value_lost: 'unavailable',
  write_unknown: 'unknown',
  internal: 'unknown'
}

function outcomeOf(response: unknown): number {
  const { kind } = response as { readonly kind: string }
  if (kind === 'failed') return REQUEST_OUTCOMES.indexOf(FAILURES[(response as Failed).detail.code] ?? 'invalid')
  return kind === 'conflict' || kind === 'late' ? CONFLICT : kind === 'invalid' ? INVALID : OK
}

const withoutLastZeros = ({ counts }: Histogram): number[] =>
  counts.slice(0, counts.findLastIndex((count) => count > 0) + 1)

/**
 * Measures the requests of this node's clients, from all front ends (`DESIGN.md`, "Measuring requests"). The responses
 * of one turn are counted together, at a cost of a few additions each. Keys are examined only for
 * sampled requests, and for the slowest request of the turn.
 */
export class RequestMeter {
  /** The keys of all blocks completed since startup, counted by outcome. */
  readonly blockKeys = { written: 0, kept: 0, expired: 0, deleted: 0 }
  /** The number of write operations and programs since startup. Blocks are left out: an import is no usual load. */
  writes = 0
  /** The number of write operations in untagged transactions. `transact` counts them. */
  untaggedWrites = 0
  readonly #tallies = Object.fromEntries(REQUEST_KINDS.map((kind) => [kind, new RequestTally(kind)])) as Readonly<
    Record<RequestKind, RequestTally>
  >
  readonly #keys: HotKeyTracker
  readonly #random: Prng
  readonly #startedMs: number
  #second = new PerSecondStats(0)
  #seconds = [this.#second]
  #countBefore = 0
  /** The current sampling interval in keys, and the number of keys left until the next sample. */
  #gap = 1
  #untilSample = 1
  /** The latency (`#ms`), histogram index (`#place`) and outcome (`#outcome`) of the response that is being counted. */
  #ms = 0
  #place = 0
  #outcome = OK
  /** The slowest request in the current turn, if it is slow enough for the list of slow requests. */
  readonly #slowest = { ms: 0, database: 0, key: undefined as Uint8Array | undefined, isWrite: false }

  constructor(random: Prng, nowMs: number) {
    this.#random = random
    this.#startedMs = nowMs
    this.#keys = new HotKeyTracker(nowMs)
  }

  /** The totals for each kind of request since startup. */
  get tallies(): ReadonlyArray<Pick<RequestTally, 'kind' | 'outcomes' | 'latencyMs'>> {
    return Object.values(this.#tallies)
  }

  /** Records metrics for the responses of one turn, which are sent at `nowMs`. */
  record(responses: readonly CompletedRequest[], nowMs: number): void {
    this.#advance(nowMs)
    const tallies = this.#tallies
    const slowest = this.#slowest
    slowest.ms = this.#keys.slowFloorMs
    for (const { request, arrivedMs, response } of responses) {
      const ms = nowMs - arrivedMs
      if (ms !== this.#ms) this.#place = this.#second.reads.bucketIndexOf((this.#ms = ms))
      this.#outcome = outcomeOf(response)
      if ('call' in request) {
        if (request.call === 'transact') this.#transaction(request.transaction)
        else if (request.call === 'run') this.#program(request.request, response as ProgramResponse)
        else if (request.call === 'run-blocking') this.#blocking(response as ProgramResponse)
        else if (request.call === 'block') this.#block(response as BlockResponse)
        else this.#count(tallies[request.call === 'export' ? 'scan' : request.call], 1) // a page of a backup is much like one of a scan
      } else if (request.kind === 'write') this.#key(this.#tallyOf(request.operation.op), 0, request.operation.key)
      else if (request.kind === 'get') this.#key(tallies.get, 0, request.key)
      else this.#multiGet(request.request, response as readonly MultiGetValue[])
    }
    if (slowest.key !== undefined) this.#keys.recordSlow(slowest.database, slowest.key, slowest.ms, slowest.isWrite)
    slowest.key = undefined
  }

  /** The recent request counts, failures and latencies: the part of `activity` that is cheap to compute. */
  rates(nowMs: number): Pick<NodeActivity, 'ratesMs' | 'failures' | 'reads' | 'writes'> {
    this.#advance(nowMs)
    const sum = new PerSecondStats(0)
    for (const { reads, writes, failures } of this.#seconds) {
      sum.reads.addCounts(reads.counts)
      sum.writes.addCounts(writes.counts)
      sum.failures += failures
    }
    const ratesMs = Math.round(nowMs - this.#startedMs - 1000 * Math.max(0, this.#second.number - RATE_SECONDS))
    return { ratesMs, failures: sum.failures, reads: withoutLastZeros(sum.reads), writes: withoutLastZeros(sum.writes) }
  }

  activity(map: ClusterMap, nowMs: number): NodeActivity {
    return { ...this.rates(nowMs), ...this.#keys.report(map) }
  }

  #advance(nowMs: number): void {
    this.#keys.advance(nowMs)
    const number = Math.floor((nowMs - this.#startedMs) / 1000)
    if (number <= this.#second.number) return
    this.#countBefore = number === this.#second.number + 1 ? this.#second.count : 0
    this.#second = new PerSecondStats(number)
    this.#seconds = [...this.#seconds.filter((second) => second.number >= number - RATE_SECONDS), this.#second]
    // If the last second had few requests, go back to sampling the key of every request. The long sampling interval
    // chosen under load would skip the first requests of a quiet period.
    if (this.#countBefore < SAMPLES_PER_SECOND) this.#gap = this.#untilSample = 1
  }

  #tallyOf(op: Operation['op']): RequestTally {
    const tallies = this.#tallies
    if (op === 'set') return tallies.set
    if (op === 'delete') return tallies.delete
    return definitionOf(op).isWrite ? tallies.update : tallies.get
  }

  /**
   * Counts each operation of a transaction as a request, because the Redis front end batches pipelined commands into
   * one transaction.
   */
  #transaction({ database, checks, operations }: Transaction): void {
    for (const { op, key } of operations) this.#key(this.#tallyOf(op), database, key)
    if (operations.length === 0) for (const { key } of checks) this.#key(this.#tallies.get, database, key)
  }

  /**
   * Records the metrics of a program: each of its steps counts as one request for the step's first key. If the program
   * stopped early, the remaining steps are counted when they are resent.
   */
  #program({ database, steps }: ProgramRequest, response: ProgramResponse): void {
    const tally = this.#tallies[hasWrites(steps) ? 'program' : 'read_program']
    if (response.kind === 'failed') return this.#count(tally, steps.length)
    for (const [at, reply] of response.replies.entries()) {
      const { commands, isTransaction } = steps[at]!
      this.#outcome =
        isTransaction && /^(\*-|_|-CONFLICT )/.test(reply) ? CONFLICT : reply.startsWith('-') ? INVALID : OK
      this.#count(tally, 1)
      // Extracting the command's key takes work. So it is done only if this command is due to be sampled for the
      // hot-key statistics, or is the slowest so far.
      if (this.#untilSample > 1 && this.#ms <= this.#slowest.ms) this.#untilSample--
      else {
        const [key] = keysOfCommand(commands[0] ?? [])
        if (key !== undefined && this.#outcome !== INVALID) this.#sampleKey(tally.isWrite, database, bytesOf(key))
      }
    }
  }

  /**
   * Counts a blocking command (such as `BLPOP`) in the metrics. Its waiting time is not counted as latency, and a
   * client's disconnect is not counted as a failure.
   */
  #blocking(response: ProgramResponse): void {
    if (response.kind === 'failed' && response.detail.code === 'stopping') return
    const { outcomes } = this.#tallies.blocking
    const outcome = response.kind === 'ran' && response.replies[0]?.startsWith('-') === true ? INVALID : this.#outcome
    outcomes[outcome] = outcomes[outcome]! + 1
  }

  /**
   * Counts a block. Blocks are throttled on purpose, so their latency is left out of the recent rates, which should
   * show how ordinary requests are served.
   */
  #block(response: BlockResponse): void {
    const { outcomes, latencyMs } = this.#tallies.block
    outcomes[this.#outcome] = outcomes[this.#outcome]! + 1
    latencyMs.add(this.#ms, 1, this.#place)
    if (response.kind === 'block')
      for (const name of ['written', 'kept', 'expired', 'deleted'] as const) this.blockKeys[name] += response[name]
  }

  /**
   * Adds to the request statistics the keys that `NodeApi.tryMultiGet`, the fast path for reads, has served. A key that
   * it could not serve is retried on the regular path, and counted there.
   */
  #multiGet({ database, keys, isCommand }: MultiGetRequest, values: readonly MultiGetValue[]): void {
    if (isCommand === true) {
      if (!values.includes(undefined)) this.#key(this.#tallies.read_program, database, keys[0]!)
      return
    }
    let count = 0
    for (let at = 0; at < values.length; at++) {
      if (values[at] === undefined) continue
      if (count++ === 0 || this.#untilSample === 1) this.#sampleKey(false, database, keys[at]!)
      else this.#untilSample--
    }
    this.#count(this.#tallies.get, count)
  }

  #key(tally: RequestTally, database: number, key: Uint8Array): void {
    this.#count(tally, 1)
    if (this.#outcome !== INVALID) this.#sampleKey(tally.isWrite, database, key)
  }

  #count({ outcomes, latencyMs, isWrite }: RequestTally, times: number): void {
    const second = this.#second
    outcomes[this.#outcome] = outcomes[this.#outcome]! + times
    latencyMs.add(this.#ms, times, this.#place)
    const recent = isWrite ? second.writes : second.reads
    recent.add(this.#ms, times, this.#place)
    second.count += times
    if (isWrite) this.writes += times
    if (this.#outcome >= OVERLOADED) second.failures += times
  }

  #sampleKey(isWrite: boolean, database: number, key: Uint8Array): void {
    if (key.length > KEY_BYTES_MAX) return // a program that embeds the node may pass any key
    const slowest = this.#slowest
    if (this.#ms > slowest.ms) {
      slowest.ms = this.#ms
      slowest.database = database
      slowest.key = key
      slowest.isWrite = isWrite
    }
    if (--this.#untilSample > 0) return
    this.#keys.recordSample(database, key, this.#ms, this.#gap)
    // Randomize the sampling interval: a fixed one could always hit the same key of a client that cycles through a few.
    const meanGap = Math.max(1, Math.floor(Math.max(this.#countBefore, this.#second.count) / SAMPLES_PER_SECOND))
    this.#gap = this.#untilSample = 1 + this.#random.below(2 * meanGap - 1)
  }
}
