import type { Bucket, KvErrorDetail, PeerId } from '../../../base/index.ts'
import { partitionAt } from '../../../core/cluster-map/index.ts'
import type { ChangeSpan, PullResponse, PullRejection, PullRequest } from '../../../../protocols/kv/index.ts'
import type { StoreContext } from '../context.ts'
import type { ReplicaLocations } from '../requests/forwarded-request-tracker.ts'
import type { Gateway } from '../requests/gateway.ts'
import { MASTERLESS_MS, PULL_WAIT_MS } from './change-history-server.ts'
import { hasBucket } from './ranges.ts'

/** A pull fails if it finds no replica with a live master for this many ms. */
export const PULL_TIMEOUT_MS = 5000
/**
 * A request for key changes is retried on the next node if its response is this many ms overdue after the long poll's
 * timeout (`PULL_WAIT_MS`), unless a large response is arriving.
 */
const RESPONSE_MS_MAX = 1500
/**
 * The extended timeout, in ms, of a request for key changes. It applies as long as large values keep arriving from the
 * queried node, because the response may be queued behind them. They may belong to other requests.
 */
const LARGE_RESPONSE_MS_MAX = 30_000
/**
 * How long a pull pauses before it queries all nodes again, in ms. While any pull finds no replica with a master, this
 * is also the interval between timeout checks.
 */
const RETRY_MS = 100
/**
 * Replaces `RETRY_MS` once a pull has queried all nodes twice, and only an unresponsive node may still have the
 * changes. It is longer because hundreds of pulls may be retrying.
 */
const DOUBTFUL_RETRY_MS = 500
/**
 * The usual interval in ms between checks for timed-out pulls. Checks are more frequent while a pull finds no replica
 * with a master.
 */
const CHECK_EVERY_MS = 500
/**
 * Beside a partition's replicas, at most this many other nodes are queried. One of them may have had a replica that was
 * moved away.
 */
const FORMER_REPLICAS_MAX = 32

export type PullResult =
  | { readonly kind: 'span'; readonly span: ChangeSpan }
  /** The requested changes are no longer in any node's change history. */
  | { readonly kind: 'gone' }
  | { readonly kind: 'failed'; readonly detail: KvErrorDetail }

/** What a pull fetches: the changes of `bucket` after the revision `after`. See `PullRequest`. */
export type PullTarget = Pick<PullRequest, 'bucket' | 'after' | 'range'>

/**
 * A pull: one attempt to fetch a bucket's next changes for watches. It queries one node after the other until one has
 * them.
 */
export class ChangeHistoryPull {
  readonly wanted: PullTarget
  readonly done: (result: PullResult) => void
  /** The id of the request in flight, or 0 during the backoff before a retry. */
  id = 0
  peer: PeerId | undefined
  sentMs = 0
  dueMs = 0
  arrivedBytes = 0
  /** The peers already tried since the last backoff. */
  queried: PeerId[] = []
  /**
   * Whether a replica has reported that it no longer has the requested changes. The nodes are queried one after
   * another, repeatedly; `wasForgotten` is this flag's value at the start of the current pass over the nodes.
   */
  isForgotten = false
  wasForgotten = false
  /** Whether a node has not responded in the current pass. That node may still have the changes. */
  isAnySilent = false
  /**
   * The time since which this request for changes has had no response from a replica that knows a master. Infinity if
   * the last response came from such a replica.
   */
  unavailableSinceMs = Infinity

  constructor(wanted: PullTarget, done: (result: PullResult) => void) {
    this.wanted = wanted
    this.done = done
  }
}

/**
 * Fetches the changes after a revision for watches. Tries the node that served the previous changes, then this node,
 * then the replicas, then any other node.
 */
export class ChangeHistoryClient {
  readonly #node: StoreContext
  readonly #locations: ReplicaLocations
  readonly #gateway: Gateway
  /** Sends a request to a node, which may be this one. */
  readonly #send: (to: PeerId, request: PullRequest) => void
  readonly #self: PeerId
  readonly #all = new Set<ChangeHistoryPull>()
  readonly #byId = new Map<number, ChangeHistoryPull>()
  /** For each bucket, the remote node that last served its changes. The next pull tries that node first. */
  readonly #sources = new Map<Bucket, PeerId>()
  #checkAtMs = Infinity
  #nowMs = 0
  /**
   * The cluster's number of recoveries from quorum loss (`recoveryCountOf`) as of the revisions in this client's
   * requests. Revisions from before a recovery cannot be compared with later ones.
   */
  recoveryCount = 0

  constructor(
    node: StoreContext,
    locations: ReplicaLocations,
    gateway: Gateway,
    send: (to: PeerId, request: PullRequest) => void
  ) {
    this.#node = node
    this.#locations = locations
    this.#gateway = gateway
    this.#send = send
    this.#self = node.options.peer
  }

  get count(): number {
    return this.#all.size
  }

  get nextDeadlineMs(): number {
    return this.#checkAtMs
  }

  /**
   * Starts to fetch the next changes of a bucket. Calls `done` once, in a later call of `onResponse` or `tick`, unless
   * the pull is cancelled.
   */
  start(wanted: PullTarget, done: (result: PullResult) => void): ChangeHistoryPull {
    const pull = new ChangeHistoryPull(wanted, done)
    this.#all.add(pull)
    this.#checkAtMs = Math.min(this.#checkAtMs, this.#nowMs + CHECK_EVERY_MS)
    this.#sendRequest(pull, this.#sources.get(wanted.bucket) ?? this.#self)
    return pull
  }

  cancel(pull: ChangeHistoryPull): void {
    this.#all.delete(pull)
    this.#byId.delete(pull.id)
  }

  #sendRequest(pull: ChangeHistoryPull, peer: PeerId): void {
    const { transport } = this.#node
    const { bucket, after, range } = pull.wanted
    const mayWait = pull.unavailableSinceMs === Infinity
    pull.id = this.#gateway.nextId()
    pull.peer = peer
    pull.queried.push(peer)
    pull.sentMs = this.#nowMs
    pull.dueMs = peer === this.#self ? Infinity : this.#nowMs + RESPONSE_MS_MAX + (mayWait ? PULL_WAIT_MS : 0)
    pull.arrivedBytes = peer === this.#self ? 0 : transport.arrivedValueBytes(peer)
    this.#byId.set(pull.id, pull)
    this.#send(peer, { kind: 'pull', id: pull.id, recoveryCount: this.recoveryCount, bucket, after, mayWait, range })
  }

  onResponse(from: PeerId, response: PullResponse): void {
    const pull = this.#byId.get(response.id)
    if (pull?.peer !== from) return
    if (response.kind === 'pull-rejected') return this.#skipPeer(pull, response.reason)
    const { span } = response
    const { bucket, after } = pull.wanted
    if (span.after !== after || !hasBucket(span.range, bucket)) return this.#skipPeer(pull, 'elsewhere')
    // If the response had no changes, forget which node sent it, so that this node's own replica is tried first next
    // time: this node may have got a replica by then, or its replica may have caught up.
    if (from === this.#self || (span.upTo === after && pull.unavailableSinceMs === Infinity))
      this.#sources.delete(bucket)
    else this.#sources.set(bucket, from)
    this.#finish(pull, { kind: 'span', span })
  }

  /** The connection to a peer was lost, or could not be opened. */
  onPeerLost(peer: PeerId): void {
    for (const pull of [...this.#byId.values()])
      if (pull.peer === peer && this.#all.has(pull)) this.#skipPeer(pull, 'silent')
  }

  #skipPeer(pull: ChangeHistoryPull, reason: PullRejection | 'silent'): void {
    const nowMs = this.#nowMs
    this.#byId.delete(pull.id)
    pull.id = 0
    this.#sources.delete(pull.wanted.bucket)
    const isExpected = reason === 'elsewhere' && pull.peer === this.#self
    if (reason === 'silent') pull.isAnySilent = true
    if (reason === 'forgotten') pull.isForgotten = true
    else if (!isExpected)
      pull.unavailableSinceMs = Math.min(
        pull.unavailableSinceMs,
        reason === 'masterless' ? nowMs - MASTERLESS_MS : nowMs
      )
    const next = this.#next(pull)
    if (next !== undefined) this.#sendRequest(pull, next)
    else if (pull.wasForgotten && !pull.isAnySilent) this.#finish(pull, { kind: 'gone' })
    else {
      // No node had the requested changes. Query all nodes again before reporting the changes as gone, because a node
      // may have applied them since it was queried.
      pull.dueMs = nowMs + (pull.wasForgotten ? DOUBTFUL_RETRY_MS : RETRY_MS)
      pull.wasForgotten = pull.isForgotten
      pull.isAnySilent = false
      pull.unavailableSinceMs = Math.min(pull.unavailableSinceMs, nowMs)
      pull.queried = []
      this.#checkAtMs = Math.min(this.#checkAtMs, pull.dueMs)
    }
  }

  /** The next node to query, or undefined if all candidates are already in `queried`. */
  #next({ wanted, queried, isForgotten }: ChangeHistoryPull): PeerId | undefined {
    const { cluster, transport } = this.#node
    if (!queried.includes(this.#self)) return this.#self
    const replicas =
      cluster.map === undefined ? [] : this.#locations.peersOf(partitionAt(cluster.map, wanted.bucket).id)
    const left = replicas.filter((peer) => !queried.includes(peer))
    const replica = left.find((peer) => transport.isConnected(peer)) ?? left[0]
    if (replica !== undefined || !isForgotten || queried.length > replicas.length + FORMER_REPLICAS_MAX) return replica
    return cluster.handshakes.accepted().find((peer) => !queried.includes(peer))
  }

  #finish(pull: ChangeHistoryPull, result: PullResult): void {
    this.cancel(pull)
    pull.done(result)
  }

  /**
   * Updates the time, and handles the timeouts and retries of pending requests for changes. To be called in every turn,
   * before the other methods.
   */
  tick(nowMs: number): void {
    this.#nowMs = nowMs
    if (nowMs < this.#checkAtMs) return
    this.#checkAtMs = this.#all.size === 0 ? Infinity : nowMs + CHECK_EVERY_MS
    for (const pull of [...this.#all]) if (this.#all.has(pull)) this.#check(pull, nowMs)
  }

  #check(pull: ChangeHistoryPull, nowMs: number): void {
    const { transport } = this.#node
    if (pull.unavailableSinceMs !== Infinity) this.#checkAtMs = Math.min(this.#checkAtMs, nowMs + RETRY_MS)
    if (nowMs < pull.dueMs) return
    if (pull.id === 0 || pull.peer === undefined) {
      if (nowMs < pull.unavailableSinceMs + PULL_TIMEOUT_MS) this.#sendRequest(pull, this.#self)
      else if (pull.isForgotten) this.#finish(pull, { kind: 'gone' })
      else this.#fail(pull)
      return
    }
    const arrivedBytes = transport.arrivedValueBytes(pull.peer)
    if (arrivedBytes > pull.arrivedBytes && nowMs < pull.sentMs + LARGE_RESPONSE_MS_MAX) {
      pull.arrivedBytes = arrivedBytes
      pull.dueMs = nowMs + RESPONSE_MS_MAX
    } else this.#skipPeer(pull, 'silent')
  }

  #fail(pull: ChangeHistoryPull): void {
    const { map } = this.#node.cluster
    const partition = map && partitionAt(map, pull.wanted.bucket)
    const absent = partition === undefined ? [] : this.#locations.absentNamesOf(partition.id)
    const reason = `no replica with a master was found for ${PULL_TIMEOUT_MS / 1000} s${absent.length === 0 ? '' : `, and ${absent.join(', ')} cannot be reached`}`
    this.#finish(pull, { kind: 'failed', detail: { code: 'no_quorum', partition: partition?.position ?? 0, reason } })
  }
}
