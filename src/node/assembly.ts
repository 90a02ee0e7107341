import { assert, describeKvError, Prng } from '../base/index.js'
import type { Bucket, Epoch, Logger, MemberId, PartitionId, PeerId, Signatures } from '../base/index.js'
import { ValueOverlay } from '../core/kv/index.js'
import type { AppliedCommand } from '../core/kv/index.js'
import { batchKey, encodeBatchNumber } from '../core/disk-format/index.js'
import type { NodeRecord } from '../core/disk-format/index.js'
import type {
  Completion,
  DiskReader,
  Effects,
  MemoryGauge,
  NodeOptions,
  Scheduler,
  StoreCall,
  TransportReader,
  Turn,
  WallClock
} from '../ports/index.js'
import type { ClusterMap, MapCommand, RebalancingMessage } from '../../protocols/cluster/index.js'
import type { KvResponseMessage, Query } from '../../protocols/kv/index.js'
import type { NodeHeartbeat, ReplicationMessage } from '../../protocols/replication/index.js'
import type { Admission, Joining } from './cluster/admission.js'
import type { ClusterOwner } from './cluster/cluster-owner.js'
import { ClusterTime } from './cluster/cluster-time.js'
import { Cluster } from './cluster/cluster.js'
import { MapWatches } from './cluster/map-watches.js'
import { EarlyFrames } from './connections/early-frames.js'
import type { Hello } from './connections/handshakes.js'
import { Outbox } from './connections/outbox.js'
import { RequestLimits } from './connections/request-limits.js'
import type { SurveySource } from './coordinator/survey.js'
import { PeerManager } from './peers/peer-manager.js'
import type { BootState } from './persistence/boot.js'
import { BucketSides } from './persistence/bucket-sides.js'
import { GroupCommit } from './persistence/group-commit.js'
import { RangeReader } from './persistence/range-reader.js'
import { Rebalancer } from './coordinator/rebalancer.js'
import { ReplicaDirectory } from './coordinator/replica-directory.js'
import type { PendingRead } from './replicas/pending-request.js'
import { ReplicaSet } from './replicas/replica-set.js'
import type { ReplicaSetOwner } from './replicas/replica-set-owner.js'
import type { ReadMoment } from './replicas/queue-services.js'
import { DeferredAnswers } from './requests/deferred-answers.js'
import { Gateway } from './requests/gateway.js'
import { ReceivedRequests } from './requests/received-requests.js'
import { RequestMeter } from './requests/request-meter.js'
import { SnapshotReceiver } from './snapshots/snapshot-receiver.js'
import { SnapshotSender } from './snapshots/snapshot-sender.js'
import { HeldSnapshots } from './operations/held-snapshots.js'
import { ListingCache } from './operations/listing-cache.js'
import { Listings } from './operations/listings.js'
import { NumberedPlaces } from './operations/numbered-places.js'
import { Queries } from './operations/queries.js'
import { Reaper } from './operations/reaper.js'
import { SnapshotCalls } from './operations/snapshot-calls.js'
import { StoreCalls } from './operations/store-calls.js'
import { WatchService } from './watches/watch-service.js'
import { FitnessMonitor } from './peers/fitness-monitor.js'
import { Housekeeping } from './housekeeping.js'

/** The interfaces through which a node uses its disk, network, timers, clock, log and keys, and ends its process. */
export interface NodePorts {
  readonly disk: DiskReader
  readonly transport: TransportReader
  readonly effects: Effects
  readonly scheduler: Scheduler
  readonly wallClock: WallClock
  /**
   * The clock of the turns, read within and between them. It only times requests for reports, and no decision depends
   * on it. Without it, a request that is answered in its first turn takes 0 ms.
   */
  readonly stopwatch?: () => number
  readonly log: Logger
  /** Undefined if the node has no memory limit. */
  readonly memory?: MemoryGauge | undefined
  /** Signs with this node's key, and checks other nodes' signatures. */
  readonly signatures: Signatures
  /** The node cannot continue: the process must exit and be restarted. */
  fatal(reason: string): void
  /** The node has left its cluster and holds no replicas any more: the process should exit. Called once. */
  departed(): void
}

/**
 * The limit on waiting requests from other nodes, as a multiple of the limit for this node's own clients. Further
 * requests are refused.
 */
const REMOTE_REQUESTS_FACTOR = 4
/** Reads wait at most this many ms for the master to log its time. Then they are routed again. */
const LOG_TIME_TIMEOUT_MS = 1000

/**
 * Creates the parts of a node and connects them. `ReplicaSet` and `Cluster` are created first, so they cannot call the
 * later parts. Instead, they call this class, through the interfaces `ReplicaSetOwner` and `ClusterOwner`.
 */
export class NodeParts implements ClusterOwner, ReplicaSetOwner {
  readonly fitnessMonitor: FitnessMonitor
  readonly time: ClusterTime
  readonly overlay: ValueOverlay
  readonly commit: GroupCommit
  readonly ranges: RangeReader
  readonly outbox: Outbox
  readonly cluster: Cluster
  readonly requestLimits: RequestLimits
  readonly watches: MapWatches
  readonly peerManager: PeerManager
  readonly replicas: ReplicaSet
  readonly rebalancer: Rebalancer
  readonly housekeeping: Housekeeping
  readonly gateway: Gateway
  readonly receivedRequests: ReceivedRequests
  readonly snapshots: SnapshotReceiver
  readonly store: StoreCalls
  /** The watches of keys. `watches` has those of the map. */
  readonly changes: WatchService
  readonly early = new EarlyFrames()
  /** Frames whose senders know of a revocation that this node's map lacks. */
  readonly ahead = new EarlyFrames()
  readonly meter: RequestMeter
  readonly answers: DeferredAnswers
  readonly places: NumberedPlaces
  readonly snapshotCalls: SnapshotCalls
  readonly #queries: Queries
  readonly #sides: BucketSides
  readonly #sender: SnapshotSender
  readonly #given: {
    readonly options: NodeOptions
    readonly boot: BootState & { readonly node: NodeRecord }
    readonly ports: NodePorts
    readonly turn: Turn
  }

  constructor(
    options: NodeOptions,
    boot: BootState & { readonly node: NodeRecord },
    ports: NodePorts,
    turn: Turn & SurveySource
  ) {
    this.#given = { options, boot, ports, turn }
    const { disk, transport, effects, log, signatures } = ports
    const { nowMs } = turn
    const random = new Prng(options.seed)
    const [peersRandom, replicasRandom, rebalancerRandom] = [
      new Prng(random.uint32()),
      new Prng(random.uint32()),
      new Prng(random.uint32())
    ]
    this.fitnessMonitor = new FitnessMonitor(options.tuning, nowMs)
    this.meter = new RequestMeter(new Prng(`${options.seed}/meter`), nowMs)
    this.answers = new DeferredAnswers(this.meter)
    this.time = new ClusterTime(ports.wallClock, log, options)
    const listings = new ListingCache(options.tuning.valueCacheBytes / 2)
    this.overlay = new ValueOverlay(options.tuning.valueCacheBytes, listings)
    this.commit = new GroupCommit(
      disk,
      effects,
      boot.durableBatch,
      (number) => ({ kind: 'put', key: batchKey(), value: encodeBatchNumber(number) }),
      options.tuning.lazyFlushMs
    )
    this.outbox = new Outbox(
      transport,
      effects,
      (peer, isAnswer) => {
        this.peerManager.sent(peer, isAnswer)
      },
      () => this.cluster.entry
    )
    const { commit, outbox, overlay } = this
    const sides = (this.#sides = new BucketSides({ commit, effects }, boot))
    this.ranges = new RangeReader({ disk, effects, sides, overlay, turn })
    this.replicas = new ReplicaSet(
      { commit, disk, effects, sides, overlay, log, memory: ports.memory },
      this,
      { tuning: options.tuning, promisedMs: boot.node.promiseMs },
      replicasRandom
    )
    const { replicas } = this
    this.cluster = new Cluster(
      { system: replicas, time: this.time, commit, outbox, transport, effects, signatures, log, turn },
      this,
      options,
      boot,
      nowMs
    )
    const { cluster } = this
    this.requestLimits = new RequestLimits(cluster)
    this.watches = new MapWatches(cluster)
    this.peerManager = new PeerManager(
      { cluster, time: this.time, commit, outbox, transport, effects, signatures, log, turn },
      options,
      boot,
      peersRandom,
      nowMs
    )
    this.rebalancer = new Rebalancer(
      { cluster, replicas, peers: this.peerManager, commit, outbox, log, source: turn, meter: this.meter },
      options,
      boot,
      rebalancerRandom,
      nowMs
    )
    const locations = new ReplicaDirectory(options.peer, cluster, this.rebalancer.reports, this.peerManager)
    this.gateway = this.#newGateway(locations)
    this.changes = new WatchService(
      {
        cluster,
        replicas,
        locations,
        gateway: this.gateway,
        commit,
        outbox,
        disk,
        transport,
        scheduler: ports.scheduler,
        turn,
        log
      },
      options,
      boot.history
    )
    const places = (this.places = new NumberedPlaces({ cluster, gateway: this.gateway, outbox, turn }, boot.generation))
    const held = new HeldSnapshots({ cluster, ranges: this.ranges, replicas, commit, turn }, boot.generation)
    this.snapshotCalls = new SnapshotCalls({
      cluster,
      gateway: this.gateway,
      held,
      peers: this.peerManager,
      outbox,
      time: this.time,
      turn
    })
    this.#queries = new Queries({ ranges: this.ranges, listings, replicas, turn }, held)
    const turns = new Listings(cluster)
    this.housekeeping = new Housekeeping([
      cluster,
      this.time,
      this.peerManager,
      this.rebalancer,
      this.watches,
      places,
      held,
      turns,
      this.snapshotCalls,
      new Reaper({ queues: replicas.queues, ranges: this.ranges, turn })
    ])
    this.receivedRequests = new ReceivedRequests(
      {
        cluster,
        replicas,
        gateway: this.gateway,
        places,
        held,
        outbox,
        turn,
        mapComparisons: new RequestLimits(cluster)
      },
      REMOTE_REQUESTS_FACTOR * options.tuning.requestsMax
    )
    this.store = new StoreCalls({
      cluster,
      replicas,
      gateway: this.gateway,
      answers: this.answers,
      places,
      listings: turns,
      turn
    })
    this.snapshots = new SnapshotReceiver({ cluster, replicas, commit, sides, effects, log, turn }, options.tuning)
    this.#sender = new SnapshotSender({ cluster, replicas, commit, disk, effects, log, turn })
  }

  #newGateway(locations: ReplicaDirectory): Gateway {
    const {
      options,
      boot,
      ports: { transport },
      turn
    } = this.#given
    const { cluster, replicas, outbox } = this
    const { requestsMax, unroutedBytesMax } = options.tuning
    return new Gateway(
      { cluster, replicas, locations, transport, outbox },
      { self: options.peer, generation: boot.generation, requestsMax, unroutedBytesMax },
      turn.nowMs
    )
  }

  /**
   * Implements `ReplicaSetOwner.sendToMember`. Just after it starts, this node waits for other nodes to dial it. During
   * that time, it sends nothing to members that are not connected, because each message would start a dial.
   */
  sendToMember(to: MemberId, message: ReplicationMessage | NodeHeartbeat, isUrgent = false): void {
    const { nowMs } = this.#given.turn
    const peer = this.cluster.peerOf(to)
    if (peer === undefined) return
    const isAccepted = this.cluster.isAccepted(peer)
    if (isAccepted && (isUrgent || this.replicas.windows.isUrgent(to, message.kind, nowMs)))
      this.outbox.urgent(peer, message)
    else if (isAccepted || !this.peerManager.waitsForDials(nowMs)) this.outbox.replication(peer, message)
  }

  /**
   * A step of background work has finished. Tells the part that is responsible for that work, so that it can continue.
   */
  completed(completion: Completion, nowMs: number): void {
    switch (completion.kind) {
      case 'retired-range-cleared':
        this.replicas.retired.clearRanges(completion.partition, completion.rest)
        return
      case 'draft-range-cleared':
        this.#sides.rangeCleared(completion.partition, completion.at)
        return
      case 'ranges-read':
        this.ranges.completed(completion)
        return
      case 'large-page-due':
        this.#queries.scans.answerLargePage()
        return
      case 'snapshot-unreadable':
        this.replicas.get(completion.partition)?.readFailed(completion.reason)
        return
      case 'snapshot-sent':
        this.#sender.sent(completion.transfer, completion.error, nowMs)
        return
      default:
        this.snapshots.completed(completion, nowMs)
    }
  }

  get nowMs(): number {
    return this.#given.turn.nowMs
  }

  get revokedEpoch(): number {
    return this.cluster.entry.revokedEpoch
  }

  answerQuery(partition: PartitionId, work: PendingRead, query: Query, moment: ReadMoment): void {
    const queue = this.replicas.queue(partition)
    assert(queue !== undefined, 'a replica that serves has a queue')
    this.#queries.answer(queue, work, query, moment)
  }

  logTime(bucket: Bucket, deadlineMs: number, done: (problem: string | undefined) => void): void {
    const timeoutMs = Math.min(LOG_TIME_TIMEOUT_MS, Math.max(1, Math.ceil(deadlineMs - this.nowMs)))
    this.gateway.command(
      bucket,
      { op: 'time', bucket },
      { timeoutMs },
      (answer) => {
        done(answer.kind === 'failed' ? describeKvError(answer.detail) : undefined)
      },
      this.nowMs
    )
  }

  takeCall(call: StoreCall): void {
    if ('reader' in call) this.changes.take(call)
    else if (call.call === 'snapshot')
      this.snapshotCalls.take(call.request, call.options, this.answers.deferred(call.answer, call))
    else this.store.take(call)
  }

  /** Passes a peer's response to the part that waits for it. */
  takeResponse(from: PeerId, response: KvResponseMessage): void {
    if (
      this.receivedRequests.answered(from, response) ||
      this.places.answered(from, response) ||
      this.snapshotCalls.answered(from, response)
    )
      return
    this.gateway.response(from, response)
  }

  snapshotWanted(partition: PartitionId, to: MemberId): void {
    this.#sender.send(partition, to)
  }

  /**
   * A write was applied on this node. If this node proposed the write, the result goes to the queue that proposed it.
   * If the client's request arrived at this node, the result goes to the gateway, which answers the client.
   */
  applied(partition: PartitionId, result: AppliedCommand): void {
    const { options, boot } = this.#given
    this.replicas.queue(partition)?.applied(result)
    if (result.peer === options.peer && result.generation === boot.generation) this.gateway.applied(result)
  }

  mapApplied(map: ClusterMap, command: MapCommand | undefined): void {
    this.cluster.takeMap(map, command)
  }

  /**
   * A partition's hash buckets have changed, or it was sealed (closed for a merge) or unsealed. The next step of a move
   * or merge may now be possible.
   */
  resliced(): void {
    this.changes.resliced()
    this.rebalancer.checkSoon()
  }

  isPresent(member: MemberId): boolean {
    return this.peerManager.isPresent(member)
  }

  isMajorityPresent(members: readonly MemberId[]): boolean {
    return 2 * members.filter((member) => this.peerManager.isPresent(member)).length > members.length
  }

  /**
   * Called when a replica was removed, or when its data was deleted from the disk. Starts the new replicas that were
   * waiting for that.
   */
  replicasMayStart(): void {
    if (this.cluster.map !== undefined) this.#startReplicas(this.cluster.map)
  }

  /** Implements `ClusterOwner.peerAccepted`. Frames that arrived from the peer before its handshake are handled now. */
  peerAccepted(peer: PeerId, hello: Hello): void {
    const { nowMs } = this.#given.turn
    this.peerManager.accepted(peer, hello, nowMs)
    this.changes.accepted(peer)
    const member = this.cluster.memberOf(peer)
    if (member !== undefined) {
      this.replicas.memberConnected(member, nowMs)
      this.rebalancer.memberConnected(member)
    }
    for (const { channel, payload } of this.early.take(peer))
      this.#given.turn.input({ kind: 'frame', peer, channel, payload })
  }

  memberMarked(peer: PeerId): void {
    this.peerManager.remember(peer)
  }

  /**
   * Called once `map` (the cluster map) is durable here. Starts the replicas that it assigns to this node, unless a
   * newer map has replaced it.
   */
  mapStored(map: ClusterMap): void {
    this.watches.changed(map, this.#given.turn.nowMs)
    if (map !== this.cluster.map) return
    this.time.mapChanged(map)
    this.peerManager.mapChanged()
    this.#startReplicas(map)
    this.rebalancer.checkSoon()
  }

  changesHeard(after: Epoch, commands: readonly MapCommand[]): void {
    this.watches.hear(after, commands, this.#given.turn.nowMs)
  }

  rebalancingMessage(from: PeerId, message: RebalancingMessage): void {
    this.rebalancer.step(from, message, this.#given.turn.nowMs)
  }

  admissionOf(map: ClusterMap, joining: Joining): Admission {
    return this.rebalancer.service.admissionOf(map, joining, this.#given.turn.nowMs)
  }

  passAdmission(joining: Joining): void {
    this.rebalancer.client.passAdmission(joining, this.#given.turn.nowMs)
  }

  memberRevoked(member: MemberId): void {
    this.replicas.memberDisconnected(member, this.nowMs)
  }

  departed(): void {
    const { log, departed } = this.#given.ports
    this.replicas.hasLeft = true
    log.info('this node has left its cluster; if it is started again, it joins as a new node')
    departed()
  }

  #startReplicas(map: ClusterMap): void {
    const self = this.cluster.selfMember
    if (self !== undefined) this.replicas.start(map, self, this.#given.boot.partitions, this.#given.turn.nowMs)
  }
}
