import { Prng } from '../base/index.js'
import type { Logger, Signatures } from '../base/index.js'
import { batchKey, encodeBatchNumber } from '../core/disk-format/index.js'
import { ValueOverlay } from '../core/kv/index.js'
import type { Host } from '../core/programs/index.js'
import type { DiskReader, Effects, MemoryGauge, NodeOptions, Scheduler, TransportReader, Turn } from '../ports/index.js'
import { Calls, FROM_MEMBERS } from './calls/calls.js'
import type { Admissions } from './cluster/admitter.js'
import { ClusterTime } from './cluster/cluster-time.js'
import { Cluster } from './cluster/cluster.js'
import { MapWatches } from './cluster/map-watches.js'
import { EarlyFrames } from './connections/early-frames.js'
import { Outbox } from './connections/outbox.js'
import type { NodeContext, NodePorts } from './context/node-context.js'
import type { NodeEvents } from './context/node-events.js'
import { ActivitySurvey } from './status/activity-survey.js'
import { ClientSurvey } from './status/client-survey.js'
import { CopyProgress } from './status/copy-progress.js'
import { Integrity } from './status/integrity.js'
import { Rebalancer } from './coordinator/rebalancer.js'
import { ReplicaDirectory } from './coordinator/replica-directory.js'
import type { SurveySource } from './status/survey.js'
import { Surveys } from './status/survey.js'
import { KeyJournal } from './replicas/key-journal.js'
import { newProgramHost } from './replicas/program-host.js'
import { Housekeeping } from './housekeeping.js'
import type { StoreContext } from './operations/bucket-requests.js'
import { ExpiryReader } from './operations/expiry-reader.js'
import { GarbageCollector } from './operations/garbage.js'
import { HeldExports } from './operations/held-exports.js'
import { ListingCache } from './operations/listing-cache.js'
import { Listings } from './operations/listings.js'
import { NumberedPlaces } from './operations/numbered-places.js'
import { Queries } from './operations/queries.js'
import { Reaper } from './operations/reaper.js'
import { ExportCalls } from './operations/export-calls.js'
import { StoreCalls } from './operations/store-calls.js'
import { WatchedKeysQuestion } from './operations/watched-keys.js'
import { FitnessMonitor } from './peers/fitness-monitor.js'
import { MemberHealth } from './peers/member-health.js'
import { OtherClusters } from './peers/other-clusters.js'
import { PeerManager } from './peers/peer-manager.js'
import { Routes } from './peers/routes.js'
import { BucketSides } from './persistence/bucket-sides.js'
import { DatabaseFilters } from './persistence/database-filters.js'
import { GroupCommit } from './persistence/group-commit.js'
import { RangeReader } from './persistence/range-reader.js'
import { PubSub } from './pubsub/pubsub.js'
import { LogRepairs } from './repair/log-repairs.js'
import { Repairs } from './repair/repairs.js'
import type { ResultListener } from './replicas/kv-machine.js'
import type { MapListener } from './replicas/map-machine.js'
import type { QueueServices } from './replicas/pending-request.js'
import { ReplicaSet } from './replicas/replica-set.js'
import { DeferredAnswers } from './requests/deferred-answers.js'
import { Gateway } from './requests/gateway.js'
import { ReceivedRequests } from './requests/received-requests.js'
import { RequestMeter } from './requests/request-meter.js'
import { ScrubRuns } from './scrub/scrub-runs.js'
import { Scrubber } from './scrub/scrubber.js'
import type { ScrubHost } from './scrub/scrubber.js'
import { SnapshotReceiver } from './snapshots/snapshot-receiver.js'
import { SnapshotSender } from './snapshots/snapshot-sender.js'
import { VerifiedCopies } from './snapshots/verified-copies.js'
import { WatchService } from './watches/watch-service.js'

/** The calls that the replicas and the cluster make to the parts that are created after them. */
export interface PartListener extends NodeEvents, Admissions, QueueServices, ResultListener, MapListener, ScrubHost {}

/** Creates the parts of a node, the lowest first. It is also the context that they share. */
export class NodeParts implements StoreContext {
  readonly options: NodeOptions
  readonly boot: NodeContext['boot']
  readonly ports: NodePorts
  readonly disk: DiskReader
  readonly transport: TransportReader
  readonly effects: Effects
  readonly scheduler: Scheduler
  readonly log: Logger
  readonly memory: MemoryGauge | undefined
  readonly signatures: Signatures
  readonly newHasher: NodePorts['newHasher']
  readonly programHost: Required<Host>
  readonly turn: Turn
  readonly events: PartListener
  readonly fitnessMonitor: FitnessMonitor
  readonly meter: RequestMeter
  readonly answers: DeferredAnswers
  readonly time: ClusterTime
  readonly filters: DatabaseFilters
  readonly overlay: ValueOverlay
  readonly commit: GroupCommit
  readonly outbox: Outbox
  readonly sides: BucketSides
  readonly ranges: RangeReader
  readonly replicas: ReplicaSet
  readonly cluster: Cluster
  readonly mapWatches: MapWatches
  readonly peerManager: PeerManager
  readonly health: MemberHealth
  readonly routes: Routes
  readonly otherClusters: OtherClusters
  readonly calls: Calls
  readonly repairs: Repairs
  readonly logRepairs: LogRepairs
  readonly scrubber: Scrubber
  readonly scrubRuns: ScrubRuns
  readonly rebalancer: Rebalancer
  readonly surveys: Surveys
  readonly activity: ActivitySurvey
  readonly clientSurvey: ClientSurvey
  readonly gateway: Gateway
  readonly watches: WatchService
  readonly pubsub: PubSub
  readonly places: NumberedPlaces
  readonly exportCalls: ExportCalls
  readonly queries: Queries
  readonly listings: Listings
  readonly receivedRequests: ReceivedRequests
  readonly store: StoreCalls
  readonly snapshots: SnapshotReceiver
  readonly snapshotSender: SnapshotSender
  readonly copyProgress: CopyProgress
  readonly integrity: Integrity
  readonly housekeeping: Housekeeping
  readonly early = new EarlyFrames()
  /** Frames whose senders know of a revocation that this node's map lacks. */
  readonly ahead = new EarlyFrames()

  constructor(
    options: NodeOptions,
    boot: NodeContext['boot'],
    ports: NodePorts,
    turn: Turn & SurveySource,
    listenerOf: (parts: NodeParts) => PartListener
  ) {
    const { tuning } = options
    this.options = options
    this.boot = boot
    this.ports = ports
    this.disk = ports.disk
    this.transport = ports.transport
    this.effects = ports.effects
    this.scheduler = ports.scheduler
    this.log = ports.log
    this.memory = ports.memory
    this.signatures = ports.signatures
    this.newHasher = ports.newHasher
    const journal = new KeyJournal(`${options.peer} ${boot.generation}`)
    this.programHost = newProgramHost(
      `${options.seed}/programs`,
      {
        scripts: ports.scripts,
        journal,
        countReceivers: (message, index) => this.pubsub.countReceivers(message, index)
      },
      ports.log
    )
    this.turn = turn
    this.events = listenerOf(this)

    const random = new Prng(options.seed)
    const peersRandom = new Prng(random.uint32())
    const replicasRandom = new Prng(random.uint32())
    const rebalancerRandom = new Prng(random.uint32())
    this.fitnessMonitor = new FitnessMonitor(tuning, turn.nowMs)
    this.meter = new RequestMeter(new Prng(`${options.seed}/meter`), turn.nowMs)
    this.answers = new DeferredAnswers(this.meter)
    this.time = new ClusterTime(ports.wallClock, ports.log, options)
    const listingCache = new ListingCache(tuning.valueCacheBytes / 2)
    this.filters = new DatabaseFilters(this, tuning.valueCacheBytes / 8)
    this.overlay = new ValueOverlay(tuning.valueCacheBytes, listingCache, journal, this.filters)
    this.commit = new GroupCommit(
      ports.disk,
      ports.effects,
      boot.durableBatch,
      (number) => ({ kind: 'put', key: batchKey(), value: encodeBatchNumber(number) }),
      tuning.lazyFlushMs
    )
    this.outbox = new Outbox(
      ports.transport,
      ports.effects,
      (peer, isAnswer) => {
        this.peerManager.sent(peer, isAnswer)
      },
      () => this.cluster.entry
    )
    this.sides = new BucketSides(this, boot)
    this.ranges = new RangeReader(this)
    this.replicas = new ReplicaSet(this, this.events, { tuning, promisedMs: boot.node.promiseMs }, replicasRandom)
    this.cluster = new Cluster(this, this.replicas, this.time, this.events)
    this.mapWatches = new MapWatches(this.cluster)
    this.peerManager = new PeerManager(this, peersRandom)
    this.health = new MemberHealth(options.peer, this.cluster, this.peerManager)
    this.routes = new Routes(this, this.peerManager)
    this.otherClusters = new OtherClusters(this, this.peerManager)
    this.calls = new Calls(this, rebalancerRandom)
    this.calls.on('route-report', FROM_MEMBERS, (report, from, nowMs) => this.routes.heard(from, report, nowMs))
    this.calls.on('sightings', FROM_MEMBERS, ({ sightings }, _from, nowMs) =>
      this.otherClusters.heard(sightings, nowMs)
    )
    this.repairs = new Repairs(this)
    this.logRepairs = new LogRepairs(this)
    this.scrubber = new Scrubber(this, this.calls, this.events)
    this.scrubRuns = new ScrubRuns(this, this.calls, this.scrubber)
    const verified = new VerifiedCopies(this, this.scrubber)
    this.rebalancer = new Rebalancer(this, this.calls, verified, rebalancerRandom, (isWanted, callback) =>
      this.surveys.ask('liveness', turn.nowMs, ({ conditions }) => callback(conditions), isWanted)
    )
    this.surveys = new Surveys(this, this.calls, this.rebalancer.reports, turn)
    this.activity = new ActivitySurvey(this, this.calls, this.meter)
    this.clientSurvey = new ClientSurvey(this, this.calls, ports.namedClients)
    const locations = new ReplicaDirectory(options.peer, this.cluster, this.rebalancer.reports, this.peerManager)
    this.gateway = new Gateway(this, locations)
    this.watches = new WatchService(this, locations, this.gateway)
    this.pubsub = new PubSub(this, this.watches)
    this.places = new NumberedPlaces(this, this.calls, this.gateway)
    const held = new HeldExports(this)
    this.exportCalls = new ExportCalls(this, this.calls, this.gateway, held)
    this.queries = new Queries(this, listingCache, held, this.programHost)
    this.listings = new Listings(this.cluster)
    this.receivedRequests = new ReceivedRequests(this, this.calls, this.gateway, this.places, held)
    this.store = new StoreCalls(this, () => this.pubsub.reportLoss())
    this.snapshots = new SnapshotReceiver(this)
    this.snapshotSender = new SnapshotSender(this, verified, this.scrubber)
    this.copyProgress = new CopyProgress(this, this.snapshots, this.rebalancer)
    this.integrity = new Integrity(this, this.scrubber, this.rebalancer.reports)
    this.housekeeping = new Housekeeping([
      this.cluster,
      this.time,
      this.peerManager,
      this.routes,
      this.otherClusters,
      this.rebalancer,
      this.calls,
      this.repairs,
      this.logRepairs,
      this.activity,
      this.copyProgress,
      this.integrity,
      this.mapWatches,
      this.places.asked,
      held,
      this.listings,
      listingCache,
      this.exportCalls.fetching,
      this.scrubber,
      this.store.lostMessages,
      new ExpiryReader(this),
      new GarbageCollector(this),
      new Reaper(this, new WatchedKeysQuestion(this, this.calls, this.watches))
    ])
  }
}
