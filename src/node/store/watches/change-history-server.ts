import { KIB } from '../../../base/index.ts'
import type { BucketRange, PartitionId, PeerId } from '../../../base/index.ts'
import { recoveryCountOf } from '../../../core/cluster-map/index.ts'
import { KV_FRAME_SIZE_BYTES_MAX, spanBytes } from '../../../../protocols/kv/index.ts'
import type { ChangeSpan, PullResponse, PullRejection, PullRequest } from '../../../../protocols/kv/index.ts'
import type { StoreContext } from '../context.ts'
import type { ChangeHistory } from './change-history.ts'
import { contains, overlaps } from './ranges.ts'
import type { WatchedBuckets } from './watched-buckets.ts'
import { addCount } from './counts.ts'

/**
 * The timeout of a long poll for key changes (a pull), in ms. After this time it gets a response even if nothing has
 * changed, to show that the replica and its master are alive.
 */
export const PULL_WAIT_MS = 2000
/**
 * The interval in ms at which requests that wait for key changes (long polls) are checked. Their responses are sent
 * together, so an idle node sends one frame for all its partitions.
 */
const CHECK_EVERY_MS = PULL_WAIT_MS / 2
/**
 * A replica is assumed to have no live master if it has not been confirmed as up to date for this many ms. The limit
 * allows for idle Raft groups, which may go two seconds without a heartbeat. With a longer election timeout than the
 * default, the limit is three election timeouts.
 */
export const MASTERLESS_MS = 3000
/** How many pulls from one node may wait here: twice the maximum number of partitions. Further ones are rejected. */
const WAITING_PER_PEER_MAX = 2048
/**
 * Limits the key changes that are sent in response to watches' requests in one turn (`TURN_BYTES_MAX` limits their
 * bytes). Remaining requests wait for the next turn, so that clients' writes are not starved.
 */
const TURN_CHANGES_MAX = 20_000
const TURN_BYTES_MAX = 8 * 1024 * 1024

interface WaitingPull {
  readonly from: PeerId
  readonly request: PullRequest
  readonly dueMs: number
}

/**
 * Records the changes that this node's replicas apply, and serves requests for them (pulls) from the watches of all
 * nodes, including this one.
 */
export class ChangeHistoryServer {
  readonly #node: StoreContext
  readonly #history: ChangeHistory
  readonly #watched: WatchedBuckets
  /** Sends a response to a node, which may be this one. */
  readonly #transmit: (to: PeerId, response: PullResponse) => void
  readonly #masterlessMs: number
  /**
   * Pending requests for key changes, which nodes send to serve their clients' watches. Those in `#ready` are processed
   * in this event loop turn. Those in `#waiting` are held until a key changes.
   */
  #ready: WaitingPull[] = []
  #waiting: WaitingPull[] = []
  readonly #countByPeer = new Map<PeerId, number>()
  #checkAtMs = Infinity

  constructor(
    node: StoreContext,
    history: ChangeHistory,
    watched: WatchedBuckets,
    send: (to: PeerId, response: PullResponse) => void
  ) {
    this.#masterlessMs = Math.max(MASTERLESS_MS, 3 * node.options.tuning.electionTimeoutMsMin)
    this.#node = node
    this.#history = history
    this.#watched = watched
    this.#transmit = send
  }

  get nextDeadlineMs(): number {
    return this.#ready.length > 0 ? 0 : this.#checkAtMs
  }

  get pullCount(): number {
    return this.#ready.length + this.#waiting.length
  }

  /** A replica has applied these changes. */
  applied(partition: PartitionId, span: ChangeSpan): void {
    this.#history.add(partition, span)
    this.#wake(span.range)
  }

  /** Makes the current event loop turn re-examine every request that is waiting for key changes. */
  wakeAll(): void {
    if (this.#waiting.length > 0) this.#checkAtMs = 0
  }

  #wake(range: BucketRange): void {
    const isConcerned = ({ request }: WaitingPull): boolean => overlaps(request.range, range)
    if (!this.#waiting.some(isConcerned)) return
    this.#ready.push(...this.#waiting.filter(isConcerned))
    this.#waiting = this.#waiting.filter((pull) => !isConcerned(pull))
  }

  pull(from: PeerId, request: PullRequest, nowMs: number): void {
    const count = this.#countByPeer.get(from) ?? 0
    if (count >= WAITING_PER_PEER_MAX) {
      this.#transmit(from, { kind: 'pull-rejected', id: request.id, reason: 'elsewhere' })
      return
    }
    this.#countByPeer.set(from, count + 1)
    this.#watched.renew(request.range, nowMs) // in case the `keep-history` message was lost
    this.#ready.push({ from, request, dueMs: request.mayWait ? nowMs + PULL_WAIT_MS - CHECK_EVERY_MS : nowMs })
  }

  /** Responds to the pulls that can be served now. To be called in every turn, after entries have been applied. */
  respond(nowMs: number): void {
    if (nowMs >= this.#checkAtMs) {
      this.#ready = this.#ready.concat(this.#waiting)
      this.#waiting = []
      this.#checkAtMs = Infinity
    }
    if (this.#ready.length === 0) return
    const ready = this.#ready
    this.#ready = []
    let [changeCount, sizeBytes] = [0, 0]
    for (const pull of ready) {
      if (changeCount >= TURN_CHANGES_MAX || sizeBytes >= TURN_BYTES_MAX) {
        this.#ready.push(pull)
        continue
      }
      const found = this.#find(pull, nowMs)
      if (found === undefined) this.#waiting.push(pull)
      else this.#send(pull, found)
      if (typeof found !== 'object') continue
      changeCount += found.changes.length
      sizeBytes += spanBytes(found)
    }
    if (this.#waiting.length > 0 && this.#checkAtMs === Infinity) this.#checkAtMs = nowMs + CHECK_EVERY_MS
  }

  #send({ from, request: { id } }: WaitingPull, found: ChangeSpan | PullRejection): void {
    addCount(this.#countByPeer, from, -1)
    this.#transmit(
      from,
      typeof found === 'string' ? { kind: 'pull-rejected', id, reason: found } : { kind: 'pulled', id, span: found }
    )
  }

  /**
   * Whether a span of changes fits into one frame, or is for this node itself. Even one revision can be too large: a
   * Redis step logs only its edits of large values, but the span has the values in full.
   */
  #canSend(to: PeerId, span: ChangeSpan): boolean {
    return to === this.#node.options.peer || spanBytes(span) + KIB <= KV_FRAME_SIZE_BYTES_MAX
  }

  /**
   * Looks up the key changes that another node has requested for its watches (a pull). Returns the changes or a
   * rejection, or undefined if the request has to keep waiting.
   */
  #find(
    { from, request: { recoveryCount, bucket, after, range }, dueMs }: WaitingPull,
    nowMs: number
  ): ChangeSpan | PullRejection | undefined {
    const { cluster, replicas } = this.#node
    const { map } = cluster
    if (map === undefined || recoveryCountOf(map) !== recoveryCount) return 'elsewhere'
    const queue = replicas.queueAt(bucket)
    const machine = queue?.replica.serves === true ? queue.machine : undefined
    const hasMaster = queue !== undefined && queue.reads.ageMsMax(nowMs) <= this.#masterlessMs
    if (machine === undefined || machine.revision > after || !hasMaster) {
      const span = this.#history.read(bucket, after)
      if (span !== undefined) return this.#canSend(from, span) ? span : 'forgotten'
      return machine === undefined ? 'elsewhere' : hasMaster ? 'forgotten' : 'masterless'
    }
    const own = machine.slice.range
    return nowMs < dueMs && contains(own, range) ? undefined : { range: own, after, upTo: after, changes: [] }
  }
}
