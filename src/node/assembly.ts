import { assert, Prng } from '../base/index.ts'
import type { PartitionId } from '../base/index.ts'
import type { Turn } from '../ports/index.ts'
import { ClusterTime, createCluster } from './cluster/index.ts'
import type { ClusterListener, ClusterParts } from './cluster/index.ts'
import { createControl } from './control/index.ts'
import type { ControlParts } from './control/index.ts'
import type { Environment } from './environment.ts'
import { createIntegrity } from './integrity/index.ts'
import type { IntegrityParts } from './integrity/index.ts'
import { createPartitions } from './partitions/index.ts'
import type { PartitionParts, PartitionsListener, RequestQueue } from './partitions/index.ts'
import { createStatus } from './status/index.ts'
import type { StatusParts } from './status/index.ts'
import { createStore, ListingCache, logTime } from './store/index.ts'
import type { StoreParts } from './store/index.ts'

/** The subsystems of a node, the lowest first. */
export interface NodeParts {
  readonly partitions: PartitionParts
  readonly cluster: ClusterParts
  readonly integrity: IntegrityParts
  readonly store: StoreParts
  readonly control: ControlParts
  readonly status: StatusParts
}

/**
 * Creates the subsystems from the bottom up. Each gets the finished ones below it, and functions that call those above
 * it. A constructor that called such a function would throw, since the `const` that it reads is not initialized yet.
 */
export function assembleNode(
  { options, boot, ports, timers }: Pick<Environment, 'options' | 'ports' | 'timers'> & Pick<PartitionParts, 'boot'>,
  turn: Turn,
  lifecycle: Parameters<typeof createStatus>[1]
): NodeParts {
  const queueOf = (partition: PartitionId): RequestQueue => {
    const queue = partitions.replicas.queue(partition)
    assert(queue !== undefined, 'a replica that gets requests has a queue')
    return queue
  }
  const abovePartitions: PartitionsListener = {
    map: () => cluster.cluster.map,
    mapApplied: (map, command) => cluster.cluster.takeMap(map, command),
    sendToMember: (to, message, isUrgent) => cluster.sendToMember(to, message, isUrgent),
    isMajorityPresent: (members) => cluster.isMajorityPresent(members),
    replicasMayStart: () => cluster.replicasMayStart(),
    repairs: () => integrity.repairs,
    requestSnapshot: (partition, to) => integrity.snapshotSender.send(partition, to),
    compare: (partition, position, comparing) => integrity.scrubber.compare(partition, position, comparing),
    changes: () => store.watches,
    countReceivers: (message, index) => store.pubsub.countReceivers(message, index),
    serveQuery: (partition, work, query, moment) => store.queries.respond(queueOf(partition), work, query, moment),
    serveTwoPhase: (partition, work) => store.transactions.serve(queueOf(partition), work),
    logTime: (bucket, deadlineMs, done) => logTime(store.gateway, bucket, { deadlineMs, nowMs: turn.nowMs }, done),
    applied(partition, result) {
      // The queue waits for the result if this node proposed the write, and the gateway if the client is this node's.
      partitions.replicas.queue(partition)?.applied(result)
      if (result.peer === options.peer && result.generation === boot.generation) store.gateway.applied(result)
    },
    onSliceChanged() {
      store.watches.onSliceChanged()
      control.rebalancer.checkSoon() // the next step of a move or merge may now be possible
    }
  }
  const aboveCluster: ClusterListener = {
    decideAdmission: (map, joining) => control.rebalancer.service.decideAdmission(map, joining, turn.nowMs),
    forwardAdmission: (joining) => control.rebalancer.client.forwardAdmission(joining, turn.nowMs),
    onMapStored: () => control.rebalancer.checkSoon(),
    onPeerAccepted(peer, hello) {
      store.watches.onPeerAccepted(peer)
      store.pubsub.links.onAccepted(peer, hello.hasNoReplicas === true)
    },
    onMemberConnected(member) {
      control.rebalancer.onMemberConnected(member)
      status.integrity.reportSoon()
    }
  }

  const seeds = new Prng(options.seed)
  const peersRandom = new Prng(seeds.uint32())
  const replicasRandom = new Prng(seeds.uint32())
  const rebalancerRandom = new Prng(seeds.uint32())
  const { disk, transport, effects, scheduler, log, memory, signatures, newHasher, programWorker } = ports
  const adapters = { disk, transport, effects, scheduler, log, memory, signatures, newHasher, programWorker }
  // These two need no other part, and the partitions use them on every write.
  const time = new ClusterTime(ports.wallClock, log, options, timers)
  const listingCache = new ListingCache(options.tuning.valueCacheBytes / 2, timers)
  const base = { ...adapters, ports, options, boot, turn, timers, time, listingCache }

  const partitions = createPartitions(base, replicasRandom, abovePartitions)
  const cluster = createCluster({ ...base, ...partitions }, peersRandom, aboveCluster)
  const lower = { ...base, ...partitions, ...cluster }
  const integrity = createIntegrity(lower, {
    dropChunk: (sequence, reason) => store.watches.dropChunk(sequence, reason)
  })
  const store: StoreParts = createStore(
    { ...lower, ...integrity },
    { votersOf: (partition) => control.rebalancer.reports.of(partition)?.voters }
  )
  const control: ControlParts = createControl(
    { ...lower, ...integrity, ...store },
    rebalancerRandom,
    (isWanted, done) => status.surveys.poll(['members'], isWanted, ({ conditions }) => done(conditions))
  )
  const status = createStatus({ ...lower, ...integrity, ...store, ...control }, lifecycle)
  return { partitions, cluster, integrity, store, control, status }
}
