/**
 * Defines all metrics, grouped by topic. Each topic but HTTP is a section of Redis' `INFO`. Series are exported even
 * while they are 0, because Prometheus would otherwise miss their first increase.
 */
import { performance } from 'node:perf_hooks'
import { REQUEST_OUTCOMES } from '../../ports/index.ts'
import type { QueueUse, ReplicaMeasurement } from '../../ports/index.ts'
import { anonymousMemoryBytes } from '../../runtime/anonymous-memory.ts'
import { eventLoopDelayMs } from './event-loop.ts'
import { by, counter, durations, gauge, histogram, standard } from './families.ts'
import type { Family, Sample } from './families.ts'
import type { Readings } from './readings.ts'

/** At most this many of a node's replicas have series of their own. */
const DETAILED_REPLICAS_MAX = 64
const REQUEST_BOUNDS_MS = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000]
const ROLES = ['master', 'slave', 'candidate', 'installing', 'failed'] as const
const STATUS_CLASSES = ['2xx', '4xx', '5xx'] as const

function node({ status, node }: Readings): Family[] {
  if (status === undefined || node === undefined) return [gauge('ready', 'Whether /readyz returns 200.', 0)]
  return [
    gauge('ready', 'Whether /readyz returns 200.', status.ready),
    gauge('build_info', 'Always 1. The labels name the node, its cluster and its version.', [
      [{ node: status.name, cluster_name: status.clusterName, version: status.version, nodejs: process.version }, 1]
    ]),
    gauge('uptime_seconds', 'Time since the node started.', status.uptimeMs / 1000),
    gauge('fit', 'Whether the disk and the event loop keep up. If not, masterships move to other nodes.', node.isFit),
    gauge(
      'failure_tolerance',
      'How many more nodes can fail while all keys can be read and written. Absent while it is not known.',
      status.failureTolerance
    ),
    gauge(
      'zone_may_fail',
      'Whether all nodes of the zone can fail while all keys can be read and written. Absent without zones.',
      (status.zones ?? []).flatMap(({ name, mayFail }) =>
        mayFail === undefined ? [] : [[{ zone: name }, Number(mayFail)] as const]
      )
    ),
    gauge(
      'replica_transfer_active',
      'Whether the node is new, is leaving, or lacks replicas that belong on it.',
      status.replicaTransfer !== undefined
    ),
    gauge(
      'replica_transfer_idle_seconds',
      'For how long that has not advanced, or 0.',
      (status.replicaTransfer?.idleMs ?? 0) / 1000
    ),
    gauge('map_epoch', 'The version of the cluster map that this node has.', status.epoch),
    gauge('coordinator', 'Whether this node is the coordinator.', status.coordinator === status.name),
    gauge('scaling', 'Whether a plan is changing the number of partitions.', node.isScaling),
    gauge(
      'clock_offset_seconds',
      "By how much this node's clock is ahead of the cluster's time.",
      status.time.ownClockAheadMs / 1000
    )
  ]
}

function requests({ status, node, redis }: Readings): Family[] {
  if (status === undefined || node === undefined) return []
  return [
    counter(
      'requests_total',
      'Requests of clients, over any protocol. Each operation of a batch or transaction counts.',
      node.requests.flatMap(({ kind, outcomes }) =>
        REQUEST_OUTCOMES.map((outcome, at): Sample => [{ kind, outcome }, outcomes[at] ?? 0])
      )
    ),
    durations(
      'request_duration_seconds',
      'Time from the arrival of those requests at the store to their responses.',
      node.requests.filter(({ kind }) => kind !== 'blocking').map(({ kind, latencyMs }) => [{ kind }, latencyMs]),
      REQUEST_BOUNDS_MS
    ),
    counter(
      'block_keys_total',
      'Keys in the blocks of imports and restores, by what became of them.',
      by('result', node.blockKeys)
    ),
    gauge(
      'requests_waiting',
      "Requests to partitions, including the node's own, that wait for their response.",
      status.requests.waiting
    ),
    counter(
      'requests_succeeded_total',
      "Requests to partitions, including the node's own, that succeeded.",
      status.requests.succeeded
    ),
    counter(
      'requests_failed_total',
      "Requests to partitions, including the node's own, that failed.",
      status.requests.failed
    ),
    counter('scan_read_bytes_total', "Keys and values that scans have read from this node's disk.", node.scanReadBytes),
    gauge('watches', "Open watches of this node's clients.", status.remembered.inFlight['watches'] ?? 0),
    counter('redis_commands_total', 'Commands of Redis clients.', redis?.commandCount),
    counter('redis_connections_total', 'Connections that Redis clients have opened.', redis?.connectionCount),
    counter(
      'redis_connections_rejected_total',
      'Connections of Redis clients that were rejected because there were too many.',
      redis?.rejectedCount
    )
  ]
}

function pubsub({ node }: Readings): Family[] {
  if (node === undefined) return []
  const { published, delivered, sent, received, linksGivenUp, topics, subscriptions } = node.pubsub
  return [
    counter('pubsub_published_total', "Messages that this node's clients have published.", published),
    counter('pubsub_delivered_total', "Messages for this node's subscribers, once for each subscription.", delivered),
    counter('pubsub_sent_total', 'Messages sent to other nodes, once for each node.', sent),
    counter('pubsub_received_total', 'Messages received from other nodes.', received),
    counter(
      'pubsub_links_aborted_total',
      'How often a connected node confirmed nothing for so long that messages for it were dropped.',
      linksGivenUp
    ),
    gauge('pubsub_topics', "Different channels and patterns that this node's clients subscribe to.", topics),
    gauge('pubsub_subscriptions', "The channels and patterns of all this node's subscribers, added up.", subscriptions)
  ]
}

function programs({ node, redis }: Readings): Family[] {
  if (node === undefined) return []
  const { commands, scripts, longRuns, limitsExceeded } = node.programs
  return [
    counter(
      'program_commands_total',
      'Redis commands that replicas on this node have run, also for scripts.',
      commands
    ),
    counter('program_scripts_total', 'Scripts that they have run.', scripts),
    counter(
      'program_long_runs_total',
      'Commands, transactions and scripts that were moved to the worker thread.',
      longRuns
    ),
    counter(
      'program_limits_exceeded_total',
      'Commands, transactions and scripts that exceeded a limit there, and changed nothing.',
      by('limit', limitsExceeded)
    ),
    counter(
      'redis_limit_errors_total',
      "LIMIT errors that this node's Redis clients have got.",
      redis?.limitErrors.total
    ),
    gauge('blocked_commands', "Blocking commands of this node's clients that wait.", node.blockedCommands)
  ]
}

function transactions({ node }: Readings): Family[] {
  if (node === undefined) return []
  const own = node.crossPartition
  return [
    counter('cross_partition_transactions_total', 'Requests that this node has coordinated.', own.transactions),
    gauge('cross_partition_transactions_waiting', 'Requests that wait at the coordinator.', own.waiting),
    counter('cross_partition_batches_total', 'Batches of two-phase commit.', by('outcome', own.batches)),
    counter('cross_partition_batches_locking_all_total', 'Batches that locked all buckets.', own.batchesLockingAll),
    counter('cross_partition_passes_total', 'Passes in which batches were executed.', own.passes),
    gauge('cross_partition_pending_commits', 'Commits that are kept for their participants.', own.pendingCommits),
    counter('lock_waits_total', 'Requests that have waited for locked buckets at masters here.', own.lockWaits),
    counter('lock_wait_seconds_total', 'The total duration of those waits.', own.lockWaitMs / 1000),
    gauge('locked_partitions', 'Masters on this node that have locked buckets.', own.lockedPartitions),
    gauge('lock_age_max_seconds', 'The age of their oldest lock.', own.lockAgeMsMax / 1000)
  ]
}

function http({ routes = new Map() }: Readings): Family[] {
  const all = [...routes]
  return [
    counter(
      'http_requests_total',
      'Completed HTTP requests, by route and class of status. 304 counts as 2xx.',
      all.flatMap(([route, counts]) => STATUS_CLASSES.map((status): Sample => [{ route, status }, counts[status]]))
    ),
    counter(
      'http_request_seconds_total',
      'Time from HTTP requests to their responses, added up.',
      all.map(([route, { totalMs }]) => [{ route }, totalMs / 1000])
    ),
    counter(
      'http_response_bytes_total',
      'Size of the bodies of HTTP responses, added up.',
      all.map(([route, { responseBytes }]) => [{ route }, responseBytes])
    )
  ]
}

type ReplicaFigure = Exclude<keyof ReplicaMeasurement, 'role'>

const isUnhealthy = ({ role, slavesBehind }: ReplicaMeasurement): boolean =>
  (role !== 'master' && role !== 'slave') || slavesBehind > 0

function partitions({ status, node }: Readings): Family[] {
  if (status === undefined || node === undefined) return []
  const replicas = node.replicas()
  const backup = node.backup()
  const sum = (figure: ReplicaFigure, of = replicas): number => of.reduce((total, each) => total + each[figure], 0)
  const most = (figure: ReplicaFigure): number => replicas.reduce((max, each) => Math.max(max, each[figure]), 0)
  const withRole = Object.groupBy(replicas, ({ role }) => role)
  const counts = ROLES.map((role): Sample => [{ role }, withRole[role]?.length ?? 0])
  const byRole = (figure: ReplicaFigure): Sample[] =>
    by('role', { master: sum(figure, withRole.master ?? []), slave: sum(figure, withRole.slave ?? []) })
  // Picks the replicas that get their own series, unhealthy ones first. While all are healthy the selection is stable,
  // so Prometheus gets no new series.
  const unhealthyFirst = replicas.toSorted((a, b) => Number(isUnhealthy(b)) - Number(isUnhealthy(a)))
  const detailed = unhealthyFirst.slice(0, DETAILED_REPLICAS_MAX)
  const detailedMasters = detailed.filter(({ role }) => role === 'master')
  const byPartition = (figure: ReplicaFigure, of = detailed): Sample[] =>
    of.map((each) => [{ partition: each.partition }, each[figure]])
  return [
    gauge('partitions', 'Partitions of the cluster.', status.partitions.count),
    gauge(
      'partitions_masterless',
      'Partitions without a master, as far as this node knows.',
      status.partitions.masterless
    ),
    gauge(
      'partition_time_ahead_seconds',
      "By how much the time of any replica here is ahead of the cluster's, after clocks were set back.",
      most('aheadMs') / 1000
    ),
    gauge('backup_age_seconds', "The age of the continuous backup's newest point.", backup && backup.ageMs / 1000),
    gauge('backup_interval_seconds', 'The interval between backup points.', backup && backup.everyMs / 1000),
    gauge('replicas', 'Replicas on this node, by role.', counts),
    gauge(
      'keys',
      'Keys in the replicas on this node, by role. The masters of all nodes add up to the keys of the cluster.',
      byRole('keyCount')
    ),
    gauge('data_bytes', 'Size of both kinds of keys and their values.', byRole('storedBytes')),
    gauge(
      'keys_to_remove',
      'Keys in those replicas that have expired or were cleared, and are still on the disk.',
      byRole('deadKeyCount')
    ),
    gauge(
      'collection_bytes',
      "Size of the records that collections in those replicas have besides their keys' own.",
      byRole('treeBytes')
    ),
    gauge(
      'collections_to_remove',
      'Deleted collections in those replicas, or parts of them, that are still on the disk.',
      byRole('garbageCount')
    ),
    counter(
      'elections_won_total',
      'How often a replica on this node has become a master, by election or hand-over.',
      node.masterships.won
    ),
    counter(
      'masterships_lost_total',
      'How often a replica on this node has ceased to be a master.',
      node.masterships.lost
    ),
    gauge(
      'replication_lag_entries',
      'The most committed log entries that a slave of a master on this node lacks.',
      most('lagEntries')
    ),
    gauge(
      'apply_lag_entries',
      'The most committed log entries that a replica on this node has not applied.',
      most('unappliedEntries')
    ),
    gauge(
      'slaves_behind',
      'Voting slaves of masters on this node that do not respond or have not caught up.',
      sum('slavesBehind')
    ),
    gauge('slaves_filling', 'Slaves to which masters on this node are sending a snapshot.', sum('slavesFilling')),
    gauge(
      'partition_role',
      `Always 1. For at most ${DETAILED_REPLICAS_MAX} replicas on this node, those in trouble first.`,
      detailed.map(({ partition, role }) => [{ partition, role }, 1])
    ),
    gauge('partition_term', 'The Raft term of those replicas.', byPartition('term')),
    gauge('partition_keys', 'The keys of those replicas.', byPartition('keyCount')),
    gauge(
      'partition_lag_entries',
      'For the masters among those replicas: the committed log entries that the slowest slave lacks.',
      byPartition('lagEntries', detailedMasters)
    )
  ]
}

function disk({ status, node, disk }: Readings): Family[] {
  if (status === undefined || node === undefined || disk === undefined) return []
  return [
    durations(
      'fsync_duration_seconds',
      'Time to write a batch and sync it. One batch has the records of all partitions.',
      [[{}, disk.durationMs]]
    ),
    histogram('batch_records', 'Records in a batch.', disk.records),
    histogram('batch_bytes', 'Size of a batch.', disk.bytes),
    gauge(
      'fsync_pending_seconds',
      'How long the current batch has been in progress. It grows while the disk hangs.',
      node.flushingMs / 1000
    ),
    gauge('disk_free_bytes', "Free space of the data directory, beyond the node's reserve.", status.storage.freeBytes),
    gauge('disk_capacity_bytes', 'Size of the file system of the data directory.', disk.capacityBytes),
    gauge(
      'disk_full',
      'Whether the disk has too little free space for new values.',
      status.storage.freeSpace !== 'ample'
    ),
    gauge(
      'disk_compaction_behind',
      "Whether LevelDB's compaction is so far behind that incoming snapshots wait.",
      disk.isBehind
    ),
    gauge(
      'unstored_bytes',
      'Applied keys and values that are on the disk only in the Raft logs so far, or have just been stored.',
      status.storage.unstoredBytes
    ),
    counter(
      'range_read_bytes_total',
      'Keys and values that scans, exports, removals and other reads of ranges have got from the disk.',
      status.storage.rangeReadBytes
    )
  ]
}

function scrub({ status }: Readings): Family[] {
  if (status === undefined) return []
  const { integrity } = status
  return [
    gauge(
      'scrub_age_seconds',
      'For how long the data that has waited longest on this node has not been scrubbed.',
      integrity.ageMs / 1000
    ),
    gauge(
      'scrub_interval_seconds',
      'The period of the background scrub, or 0 if it is turned off.',
      integrity.intervalMs / 1000
    ),
    gauge('scrub_due_buckets', 'Buckets that wait to be scrubbed now.', integrity.dueBuckets),
    counter('scrub_read_bytes_total', 'Keys and values that scrubs have read.', integrity.readBytes),
    counter(
      'damage_found_total',
      'Damaged records that this node has found on its disk.',
      integrity.found + integrity.rewritten
    ),
    counter(
      'damage_repaired_total',
      'Those that were replaced by a good copy.',
      integrity.repaired + integrity.rewritten
    ),
    counter(
      'repair_fetched_bytes_total',
      'Bytes that other nodes have sent for those repairs.',
      integrity.fetchedBytes
    ),
    gauge('damaged_buckets', 'Buckets with damage that waits for its repair.', integrity.damagedBuckets),
    gauge(
      'own_records_damaged',
      'Whether a record outside the buckets is damaged, and could not be written again.',
      integrity.hasOwnDamage
    ),
    gauge('lost_values', 'Keys on this node of which no node has a good copy.', integrity.lostValues),
    gauge(
      'differing_buckets',
      'Buckets in which the replica on this node differs from another one.',
      integrity.differingBuckets
    ),
    counter('differences_found_total', 'How often a bucket on this node was found to differ.', integrity.differences),
    counter(
      'outvoted_replicas_total',
      'How often a replica on this node was replaced because the majority had other data.',
      integrity.resyncs
    )
  ]
}

function queues({ node, budgets, sendQueue }: Readings): Family[] {
  const of = (unit: QueueUse['unit'], field: 'used' | 'limit'): Sample[] =>
    [...(node?.queues ?? []), ...budgets, ...(sendQueue === undefined ? [] : [sendQueue])]
      .filter((queue) => queue.unit === unit)
      .map((queue) => [{ queue: queue.name }, queue[field]])
  return [
    gauge('queue_length', 'Requests or connections that count against a limit.', of('items', 'used')),
    gauge('queue_length_limit', 'That limit.', of('items', 'limit')),
    gauge('queue_bytes', 'Bytes that count against a limit.', of('bytes', 'used')),
    gauge('queue_limit_bytes', 'That limit.', of('bytes', 'limit'))
  ]
}

function gossip({ node, peers }: Readings): Family[] {
  if (node === undefined) return []
  const { members, separated, otherClusters, connectedPeers, localHealth, rttMsMax, events } = node.gossip()
  return [
    gauge('members', 'Members of the cluster, by their health as this node sees it.', by('health', members)),
    gauge('members_separated', 'Members that respond to others, but that this node cannot connect to.', separated),
    gauge(
      'other_clusters',
      'Other clusters with the same name and secret that a member has met lately.',
      otherClusters
    ),
    counter('member_events_total', "Changes of members' health that this node has seen.", by('event', events)),
    gauge(
      'gossip_local_health',
      "From 0 (healthy) to 8 (this node's event loop is busy, or its network is bad).",
      localHealth
    ),
    gauge('gossip_rtt_max_seconds', 'The longest smoothed round trip to a member that is alive.', rttMsMax / 1000),
    gauge('peers_connected', 'Nodes to which this node has a connection.', connectedPeers),
    counter(
      'peer_bytes_total',
      'Bytes of frames that were exchanged with other nodes.',
      peers && by('direction', { sent: peers.bytesSent, received: peers.bytesReceived })
    ),
    counter(
      'peer_frames_dropped_total',
      'Frames that were not sent, because of a full queue, a failed dial or a lost connection.',
      peers?.framesDropped
    ),
    counter(
      'peer_disconnections_total',
      'Times that this node lost its last connection to another.',
      peers?.disconnections
    ),
    counter('peer_dials_failed_total', 'Failed attempts to connect to another node.', peers?.dialsFailed),
    counter(
      'snapshots_total',
      "Transfers of a partition's state from or to this node.",
      peers &&
        by('outcome', { sent: peers.snapshotsSent, received: peers.snapshotsReceived, failed: peers.snapshotsFailed })
    )
  ]
}

function runtime({ status }: Readings): Family[] {
  const { rss, heapUsed, external } = process.memoryUsage()
  const { user, system } = process.cpuUsage()
  return [
    durations(
      'event_loop_delay_seconds',
      'By how much a timer is late that is set ten times a second, since the first scrape.',
      [[{}, eventLoopDelayMs()]]
    ),
    counter(
      'event_loop_busy_seconds_total',
      'Time in which the event loop was not waiting. A rate near 1 means that the node is at its limit.',
      performance.eventLoopUtilization().active / 1000
    ),
    gauge(
      'memory_limit_bytes',
      'The limit of the container or of --memory. Absent if there is none.',
      status?.limits.memoryBytes
    ),
    gauge(
      'memory_anonymous_bytes',
      'Resident memory without mapped files, which has to stay below the limit. Only on Linux.',
      anonymousMemoryBytes()
    ),
    standard(
      'counter',
      'process_cpu_seconds_total',
      'Processor time of all threads, in user and system mode.',
      (user + system) / 1e6
    ),
    standard('gauge', 'process_resident_memory_bytes', 'Resident memory.', rss),
    standard('gauge', 'nodejs_heap_size_used_bytes', 'Objects in the JavaScript heap, including garbage.', heapUsed),
    standard('gauge', 'nodejs_external_memory_bytes', 'Buffers outside that heap, including garbage.', external)
  ]
}

function tls({ certificate }: Readings): Family[] {
  if (certificate === undefined) return []
  return [
    gauge(
      'tls_certificate_expiry_timestamp_seconds',
      'The earliest expiry in the chain of certificates that new connections get, as Unix time in seconds.',
      certificate.expiresAtMs / 1000
    ),
    gauge(
      'tls_reload_failed',
      '1 if the TLS files have changed but cannot be used, else 0.',
      certificate.reloadError !== undefined
    )
  ]
}

export const TOPICS = {
  Node: node,
  Requests: requests,
  HTTP: http,
  Pubsub: pubsub,
  Programs: programs,
  Transactions: transactions,
  Partitions: partitions,
  Disk: disk,
  Scrub: scrub,
  Queues: queues,
  Gossip: gossip,
  Runtime: runtime,
  TLS: tls
} as const satisfies Record<string, (readings: Readings) => Family[]>
