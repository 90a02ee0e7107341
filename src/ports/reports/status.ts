/** The reports of a node on itself: `GET /status` and `GET /readyz`. */
import * as v from 'valibot'
import * as s from './shapes.ts'

export const freeSpace = s.picklist('ample', 'short', 'none')

const zone = s.object({
  name: s.string(),
  mayFail: s.nullable(s.boolean('Whether all its nodes may fail now, in the sense of `failureTolerance`.'))
})
/** A zone or a machine. */
export type ZoneReport = s.Of<typeof zone>
export const zones = s.optional(s.array(zone, 'Sorted by name. Absent if no member has a zone.'))
export const machines = s.optional(s.array(zone, 'Sorted by name. Absent below cluster version 2.'))

export const replicaTransfer = s.optional(
  s.object(
    {
      done: s.integer('Partitions of which it has a complete replica that is to stay.'),
      total: s.integer('Partitions of which it will probably have one.'),
      idleMs: s.integer('For how long there has been no progress.')
    },
    'Absent unless the node is new, is leaving, or lacks replicas that belong on it.'
  )
)

export const scrubFields = {
  intervalMs: s.integer('The period of the background scrub, or 0 if it is turned off.'),
  ageMs: s.integer('For how long the bucket that has waited longest has not been read.'),
  found: s.integer('Damaged records, since the node started.'),
  repaired: s.integer('Those that were replaced by a good copy.'),
  lostValues: s.integer('Keys of which no node has a good copy now.'),
  hasOwnDamage: s.boolean('Whether a record outside the buckets is damaged, and could not be written again.'),
  differingBuckets: s.integer('Buckets in which this replica differs from another one.')
}

const integrity = s.object({
  ...scrubFields,
  dueBuckets: s.integer('Buckets that wait to be read now.'),
  damagedBuckets: s.integer('Buckets that wait for a repair.'),
  readBytes: s.integer('Read by scrubs, since the node started.'),
  fetchedBytes: s.integer('Fetched for repairs.'),
  differences: s.integer('How often a bucket was found to differ.'),
  resyncs: s.integer('How often a replica was replaced because it was outvoted.'),
  rewritten: s.integer('Damaged records outside the buckets that were written again or dropped.')
})
export type IntegrityReport = s.Of<typeof integrity>

const holder = s.object({
  name: s.string(),
  reason: s.described(
    s.picklist('older', 'setting', 'absent', 'unconnected'),
    '`setting`: it has `cluster.version_max`. `unconnected`: it runs, but this node does not know its version.'
  )
})
export type ClusterVersionHolder = s.Of<typeof holder>

const clusterVersion = s.object({
  current: s.integer('Which commands the cluster accepts. 1 without a map.'),
  known: s.integer('The highest cluster version that this release knows.'),
  heldBackBy: s.array(holder, 'Empty if `current` equals `known`, or is about to be raised.'),
  advice: s.nullable(s.string('Why `current` is below `known`, and what to do.'))
})
export type ClusterVersionReport = s.Of<typeof clusterVersion>

const partitioning = s.object({
  auto: s.boolean('Whether the cluster splits by itself as members join.'),
  /** The automatic split that follows if the present members stay. */
  pendingSplit: s.nullable(
    s.object({
      partitions: s.integer(),
      inMs: s.nullable(s.integer('Null until the coordinator has told. 0 while a member is down or replicas move.'))
    })
  ),
  advice: s.nullable(s.string('When new members will get data, or why they get none.'))
})
export type PartitioningReport = s.Of<typeof partitioning>

const time = s.object({
  estimateMs: s.number('The time by which keys expire, as Unix time in ms.'),
  /**
   * `median`: of the members' clocks. `own`: this node's clock, because the cluster has one or two members. `guess`: too
   * few clocks have been sampled, or they disagree, so this node does not act on the estimate.
   */
  source: s.picklist('median', 'own', 'guess'),
  clocks: s.integer("How many members' clocks this node samples, including its own."),
  ownClockAheadMs: s.number('Negative if it is behind the estimate.'),
  warning: s.nullable(s.string("Set if this node's clock is more than two seconds from the estimate."))
})
export type TimeReport = s.Of<typeof time>

const remembered = s.object({
  inFlight: s.record(s.integer(), 'Work in progress by where it waits, and state of forgotten peers. 0 when idle.'),
  perPeer: s.record(s.integer(), 'For each kind of state, how many peers have it. At most `peers`.'),
  peers: s.integer('Connected, listed by membership or the map, or remembered for their addresses.')
})
/**
 * What a node keeps in memory for requests and peers. Counts that keep growing show a leak. The simulator checks them
 * after each run, so every new kind of such state has to be counted here.
 */
export type NodeCounts = s.Of<typeof remembered>

const check = s.object({
  name: s.string(),
  ok: s.boolean(),
  detail: s.string('For people. The wording may change.'),
  /**
   * For programs, where the remedy depends on more than the check's name. `copying`: the node is new, and waits for
   * missing replicas. `older_file`: its configuration file places replicas on it, but the cluster follows an older one.
   * `wrong_secret`, `no_invite`: the members that it misses probably run, but reject it.
   */
  cause: s.optional(s.picklist('copying', 'older_file', 'wrong_secret', 'no_invite'))
})
export type ReadinessCheck = s.Of<typeof check>
export const readinessChecksSchema = s.named('ReadinessChecks', s.array(check))

export interface ReadinessReport {
  readonly ready: boolean
  readonly checks: readonly ReadinessCheck[]
  /**
   * How many of the replicas that the map places on this node have not caught up with their masters since the process
   * started, or wait for a repair. A replica of the cluster map is counted too. Until this is 0, stopping another node
   * may pause or reject writes. This node can serve requests meanwhile, so the count does not affect `ready`.
   */
  readonly behindCount: number
}

/** The node's part of `GET /status`. The HTTP server adds its own fields. */
export const statusFields = {
  name: s.string(),
  peer: s.string('The libp2p peer id.'),
  version: s.string(),
  memberId: s.nullable(s.integer()),
  clusterId: s.nullable(s.string()),
  clusterName: s.string(),
  epoch: s.integer("The version of this node's cluster map."),
  coordinator: s.nullable(s.string('Known only to nodes with a replica of the cluster map.')),
  generation: s.integer('How often this node has started.'),
  uptimeMs: s.number(),
  multiaddrs: s.array(s.string()),
  http: s.string(),
  admitted: s.boolean('Whether this node is a member.'),
  needsInvites: s.boolean('Whether only invited nodes are admitted.'),
  ready: s.boolean(),
  reasons: s.array(s.string(), 'Why the node is not ready, for people.'),
  failedChecks: readinessChecksSchema,
  limits: s.object({
    keyBytesMax: s.integer(),
    valueBytesMax: s.integer(),
    timeoutMsMax: s.integer(),
    requestsMax: s.integer(),
    memoryBytes: s.nullable(s.integer('The limit of the container or of `--memory`.'))
  }),
  /**
   * In any combination, while all data and the cluster map can still be read and written. A replica with known damage
   * does not count. The number lags a little when nodes join or disks fill up. In a cluster of more than 32 members, a
   * node queries the coordinator for it only when it is read, so it is undefined at first.
   */
  failureTolerance: s.nullable(s.described(v.pipe(v.number(), v.integer()), 'How many more nodes may fail.')),
  replicaTransfer,
  zones,
  machines,
  clusterVersion,
  partitioning,
  time,
  requests: s.object({ waiting: s.integer(), succeeded: s.integer(), failed: s.integer() }),
  remembered,
  storage: s.object({
    healthy: s.boolean(),
    durableBatch: s.integer('The number of the newest disk batch that is durable.'),
    /** Infinity, and so null in JSON, if the disk does not know its size. */
    freeBytes: s.nullable(s.number()),
    freeSpace,
    unstoredBytes: s.integer('Applied keys and values that are only in the Raft logs, or have just been stored.'),
    rangeReadBytes: s.integer('Keys and values that scans, exports and removals have read from the disk.'),
    logBytes: s.integer('About `log_retain_bytes` at most, or half as much again for a slow slave.')
  }),
  integrity,
  partitions: s.object({
    count: s.integer('In the cluster.'),
    replicas: s.integer('On this node.'),
    masters: s.integer('On this node.'),
    masterless: s.integer('As far as this node knows.')
  })
}
export type StatusReport = s.OfFields<typeof statusFields>
