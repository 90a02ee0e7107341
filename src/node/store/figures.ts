import type { PartitionId } from '../../base/index.ts'
import type { ClusterMap, NodeActivity } from '../../../protocols/cluster/index.ts'
import type { Measurements, NodeCounts, StatusReport } from '../../ports/index.ts'
import type { CallContext } from './operations/bucket-requests.ts'
import type { QueryExecutor } from './operations/query-executor.ts'
import type { StoreCallDispatcher } from './operations/store-call-dispatcher.ts'
import type { PubSub } from './pubsub/pubsub.ts'
import type { PeerRequestHandler } from './requests/peer-request-handler.ts'
import type { TransactionService } from './transactions/transaction-service.ts'
import type { WatchService } from './watches/watch-service.ts'

/** What the node does for its clients. */
export interface StoreFigures
  extends
    Pick<NodeCounts, 'inFlight' | 'perPeer'>,
    Pick<
      Measurements,
      'requests' | 'blockKeys' | 'queues' | 'scanReadBytes' | 'pubsub' | 'crossPartition' | 'blockedCommands'
    > {
  readonly admitted: StatusReport['requests']
  /** The partitions that this node leads, and that a transaction keeps locked too long. */
  readonly stalledLocks: readonly PartitionId[]
  traffic(): Pick<NodeActivity, 'ratesMs' | 'failures' | 'reads' | 'writes'>
  /** The traffic with its hottest and slowest keys. */
  activity(map: ClusterMap): NodeActivity
}

export interface MeasuredParts extends Pick<CallContext, 'gateway' | 'meter'> {
  readonly context: CallContext
  readonly storeCalls: StoreCallDispatcher
  readonly receivedRequests: PeerRequestHandler
  readonly queries: QueryExecutor
  readonly transactions: TransactionService
  readonly watches: WatchService
  readonly pubsub: PubSub
}

export function storeFigures(parts: MeasuredParts): StoreFigures {
  const { gateway, meter, transactions, pubsub, receivedRequests: received } = parts
  const {
    options: { tuning },
    replicas,
    turn
  } = parts.context
  const admitted = gateway.admission.counts
  return {
    admitted,
    requests: meter.tallies,
    blockKeys: { ...meter.blockKeys },
    queues: [
      { name: 'requests', unit: 'items', used: admitted.waiting, limit: tuning.requestsMax },
      { name: 'requests_of_other_nodes', unit: 'items', used: received.waiting, limit: received.requestsMax },
      { name: 'writes_without_master', unit: 'bytes', used: gateway.unroutedBytes, limit: tuning.unroutedBytesMax }
    ],
    scanReadBytes: parts.queries.scans.totals.readBytes,
    pubsub: pubsub.measurement,
    crossPartition: transactions.measurement,
    stalledLocks: transactions.stalledLocks,
    blockedCommands: parts.storeCalls.blocked.count,
    inFlight: {
      ...gateway.inFlight,
      requestsOfOthers: received.waiting,
      ...transactions.inFlight,
      ...parts.watches.inFlight,
      ...pubsub.inFlight
    },
    perPeer: pubsub.links.perPeer,
    traffic: () => meter.rates(turn.nowMs),
    activity(map) {
      const crossPartition = replicas.queues.transactionMeter.activity(turn.nowMs)
      return { ...meter.activity(map, turn.nowMs), ...(crossPartition && { crossPartition }) }
    }
  }
}
