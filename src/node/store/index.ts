/** Serves clients: requests, operations, transactions, watches and publish/subscribe. */
import { Prng } from '../../base/index.ts'
import type { PartitionId, PeerId } from '../../base/index.ts'
import type { ClusterParts } from '../cluster/index.ts'
import type { StoreContext } from './context.ts'
import { storeFigures } from './figures.ts'
import type { MeasuredParts, StoreFigures } from './figures.ts'
import { ExpiryIndexReader } from './operations/expiry/expiry-index-reader.ts'
import { ExpiryReaper } from './operations/expiry/expiry-reaper.ts'
import { WatchedKeysRpc } from './operations/expiry/watched-keys.ts'
import { ExportCallHandler } from './operations/export-call-handler.ts'
import { ExportRegistry } from './operations/exports/export-registry.ts'
import type { CallContext } from './operations/bucket-requests.ts'
import { ClaimConfirmer } from './operations/programs/claim-confirmer.ts'
import { GarbageCollector } from './operations/programs/garbage.ts'
import { QueryExecutor } from './operations/query-executor.ts'
import type { ListingCache } from './operations/scans/listing-cache.ts'
import { ListingScheduler } from './operations/scans/listing-scheduler.ts'
import { ScanCursorTable } from './operations/scans/scan-cursor-table.ts'
import { StoreCallDispatcher } from './operations/store-call-dispatcher.ts'
import { PubSub } from './pubsub/pubsub.ts'
import { DeferredResponseQueue } from './requests/deferred-response-queue.ts'
import { Gateway } from './requests/gateway.ts'
import { PeerRequestHandler } from './requests/peer-request-handler.ts'
import { ReplicaDirectory } from './requests/replica-directory.ts'
import type { ReportedVoters } from './requests/replica-directory.ts'
import { RequestMeter } from './requests/request-meter.ts'
import { readOptimistically } from './transactions/optimistic-read.ts'
import { TransactionService } from './transactions/transaction-service.ts'
import { WatchUpdateForwarder } from './watches/update-forwarder.ts'
import { WatchService } from './watches/watch-service.ts'

export { inParallel } from './operations/bucket-requests.ts'
export { summarizeKeyspace } from './operations/count.ts'
export { ListingCache } from './operations/scans/listing-cache.ts'
export type { Gateway } from './requests/gateway.ts'
export { keyId, largest, WINDOW_MS } from './requests/hot-key-tracker.ts'
export { LocalReadBatch } from './requests/local-read-batch.ts'
export { logTime } from './requests/log-time.ts'
export type { RequestMeter } from './requests/request-meter.ts'

/** A part that has requests or links to peers, and must retry or abort them when a peer becomes unreachable. */
interface PeerListener {
  onDisconnected(peer: PeerId, nowMs: number): void
  onDialFailed?(peer: PeerId): void
}

export interface StoreParts extends MeasuredParts, Pick<CallContext, 'responses'> {
  readonly exportCalls: ExportCallHandler
  readonly watchUpdates: WatchUpdateForwarder
  readonly storeFigures: () => StoreFigures
  /** Notified in this order, after membership and the replicas have handled the event. */
  readonly peerListeners: readonly PeerListener[]
  /** The partitions of this node's masters whose requests wait for a long program. */
  busyPartitions(): readonly PartitionId[]
  /** Routes the requests of this turn, and submits them: one log entry and one read index per partition. */
  submit(nowMs: number): void
  /** Passes the responses and events of this turn to the clients. */
  respond(nowMs: number): void
}

export function createStore(
  needs: StoreContext & Pick<ClusterParts, 'calls'> & { readonly listingCache: ListingCache },
  above: ReportedVoters
): StoreParts {
  const { options, cluster, calls, replicas, listingCache, ports } = needs
  const meter = new RequestMeter(new Prng(`${options.seed}/meter`), needs.turn.nowMs)
  const responses = new DeferredResponseQueue(meter)
  const locations = new ReplicaDirectory(options.peer, cluster, above, needs.peerManager)
  const gateway = new Gateway(needs, locations)
  const watches = new WatchService(needs, locations, gateway)
  const pubsub = new PubSub(needs, watches)
  const scanCursors = new ScanCursorTable(needs, calls, gateway)
  const exportRegistry = new ExportRegistry(needs)
  const exportCalls = new ExportCallHandler(needs, calls, gateway, exportRegistry)
  const context = {
    ...needs,
    gateway,
    responses,
    meter,
    scanCursors,
    listings: new ListingScheduler(cluster, needs.timers)
  }
  const storeCalls = new StoreCallDispatcher(context, readOptimistically, () => pubsub.reportLoss())
  const { blocked, batcher } = storeCalls
  const claims = new ClaimConfirmer(needs, calls, gateway, blocked)
  const transactions = new TransactionService({ ...context, claims }, exportRegistry)
  const busyPartitions = (): PartitionId[] => [
    ...replicas.queues.longPrograms.busyPartitions,
    ...transactions.busyPartitions
  ]
  const receivedRequests = new PeerRequestHandler(needs, scanCursors, exportRegistry, blocked, busyPartitions)
  new ExpiryIndexReader(needs).start()
  new GarbageCollector(context).start()
  new ExpiryReaper(needs, new WatchedKeysRpc(needs, calls, watches)).start()
  const parts: StoreParts = {
    context,
    gateway,
    responses,
    meter,
    storeCalls,
    exportCalls,
    receivedRequests,
    queries: new QueryExecutor(needs, listingCache, exportRegistry, needs.programHost),
    transactions,
    watches,
    watchUpdates: new WatchUpdateForwarder(needs, calls, ports.onWatchUpdate),
    pubsub,
    storeFigures: () => storeFigures(parts),
    peerListeners: [gateway, watches, pubsub.links, receivedRequests],
    busyPartitions,
    submit(nowMs) {
      blocked.sendClaims()
      transactions.beforeRouting()
      gateway.route(batcher.combine(gateway.batches.take(nowMs)), nowMs)
      replicas.queues.submit(nowMs)
      transactions.submit()
    },
    respond(nowMs) {
      watches.endTurn(nowMs)
      blocked.endTurn()
      responses.deliver(ports, nowMs)
    }
  }
  return parts
}
