import type { MemoryBudgets } from './memory-budgets.ts'
import { TIMEOUT_MS_MAX } from './node-api.ts'

/**
 * Declares one numeric setting in the section `tuning` of a configuration file. The types, the defaults, the parser,
 * the environment variable and `--help` are all derived from this declaration. The key in the file is the setting's
 * name in snake_case. `docs/reference/configuration.md` gives its effects.
 */
export interface TuningRow {
  readonly min: number
  readonly max: number
  readonly default: number
}

/**
 * The settings of the configuration's `tuning` section. Most defaults come from other projects. Heartbeat and election
 * timeout follow etcd's tuning guide, and probes and syncs follow memberlist's LAN profile. The time for which dead
 * members are remembered comes from serf. The reconnect interval is a third of serf's.
 */
export const TUNING = {
  heartbeatMs: { min: 10, max: 10_000, default: 100 },
  // The default is ten heartbeats, so that a master with a busy event loop is not considered dead. Stalls of 30 ms were
  // measured, and longer ones on two cores.
  electionTimeoutMs: { min: 50, max: 120_000, default: 1000 },
  // By default, chrony speeds a clock up or slows it down by at most 8.3 % to correct it (`maxslewrate`). `max` is a
  // little more than twice that. Clocks whose speeds differ by more than `max` are broken.
  clockDriftPercentMax: { min: 0, max: 20, default: 0 },
  probeIntervalMs: { min: 200, max: 10_000, default: 1000 },
  probeTimeoutMs: { min: 10, max: 5000, default: 500 },
  syncIntervalMs: { min: 200, max: 3_600_000, default: 30_000 },
  reconnectIntervalMs: { min: 200, max: 3_600_000, default: 10_000 },
  deadRememberedMs: { min: 2000, max: 2_592_000_000, default: 86_400_000 },
  replaceAfterMs: { min: 1000, max: 2_592_000_000, default: 300_000 },
  splitAfterMs: { min: 1000, max: 2_592_000_000, default: 300_000 },
  stopGraceMs: { min: 0, max: 86_400_000, default: 25_000 },
  timeoutMsDefault: { min: 1, max: TIMEOUT_MS_MAX, default: 5000 },
  requestsMax: { min: 1, max: 65_536, default: 10_000 },
  logRetainBytes: { min: 8 * 1024 * 1024, max: 1024 ** 3, default: 64 * 1024 * 1024 },
  historyBytes: { min: 1024 * 1024, max: 4 * 1024 ** 3, default: 256 * 1024 * 1024 },
  scrubIntervalMs: { min: 0, max: 31_536_000_000, default: 86_400_000 },
  commandMsMax: { min: 100, max: 120_000, default: 10_000 }
} as const satisfies Readonly<Record<string, TuningRow>>

export type TuningName = keyof typeof TUNING

/** The numbers of the section `tuning`, with defaults filled in. */
export type Tuning = { readonly [Name in TuningName]: number }

/** Numbers that cannot be set in a configuration file, only by tests and by scenarios of the simulator. */
const FIXED_TUNING = {
  /**
   * A plan to change the number of partitions is cancelled after this many ms without progress. The value used is at
   * least twice `replaceAfterMs`, so that a plan can wait until a lost replica has been replaced. With a higher value,
   * a plan waits longer for unreachable nodes; with a lower one, a plan that is stuck is reverted sooner.
   */
  planStallMsMax: 600_000,
  /**
   * Up to this number of members, all nodes are connected to each other. With more members, each node only watches 20
   * neighbours. Must be the same on every node. A higher value means more connections; with a lower one, more
   * connections have to be opened on demand.
   */
  meshMembersMax: 200,
  /**
   * Partitions of up to this many bytes move so fast that clients do not notice, so their moves are limited in number,
   * but not in bytes. Two limits are multiples of this value: the bytes of larger partitions that may be moving at one
   * time, and the size up to which a node accepts a snapshot even if its disk counts as full. The simulator lowers the
   * value, so that its tiny partitions reach these limits.
   */
  smallPartitionBytes: 64 * 1024,
  /**
   * `logRetainBytes` is divided among the node's replicas, but each may retain at least this many bytes of its Raft
   * log. With many partitions, a higher value means fewer snapshots; a lower one takes less memory.
   */
  logBytesMin: 64 * 1024,
  /**
   * How long applied values may wait before they are written to the database, in ms. They are batched with the next
   * fsync of the log. With a higher value, keys that change often are written less often, and an idle node has fewer
   * fsyncs; with a lower one, less of the log has to be applied again after a crash. A busy replica waits up to five
   * times as long (`src/node/partitions/replicas/WRITE-BACK.md`).
   */
  lazyFlushMs: 2000,
  /**
   * The lowest rate at which dirty records are encoded for the disk: about 45 small records per ms, which takes a tenth
   * of the event loop's time. A higher value frees their memory sooner; a lower one delays each turn less.
   */
  writeBackBytesPerMs: 16 * 1024,
  /**
   * How long a write may be delayed so that more writes share its batch (group commit), in ms. Writes are only delayed
   * while many are in progress. A higher value allows more writes a second; a lower one means a lower latency if the
   * processors are not busy.
   */
  commitDelayMsMax: 4,
  /**
   * How long log entries may be held back from slaves that are not needed for the quorum, in ms (0 disables the delay).
   * The delay lets several entries be sent together. A higher value means fewer messages and fsyncs; with a lower one,
   * these slaves lag less behind the fastest ones. Committed writes that nothing waits for may be held back longer
   * (`src/core/replication/FLOW.md`, "Thrifty quorum").
   */
  thriftyDelayMs: 10,
  /**
   * Bytes of memory for the most recently used values of all partitions, enough for some 75,000 values of 100 bytes (0
   * disables the cache). With a higher value, more reads need no database access; a lower one takes less memory. Three
   * other caches are sized relative to this one, and come on top: the keys that scans have read (up to a half), the
   * sizes of written values (a quarter), and the Bloom filters of databases (an eighth).
   */
  valueCacheBytes: 24 * 1024 * 1024,
  /**
   * Appends with entries that may be in flight to one slave; 1 is stop-and-wait. A higher value gives more throughput
   * over long round trips; with a lower one, less has to be sent again after a loss.
   */
  inflightAppendsMax: 64,
  /**
   * Bytes of entries that may be in flight to one node, over all partitions. A higher value gives more throughput; a
   * lower one takes less memory for nodes with slow links or disks.
   */
  inflightBytesMax: 8 * 1024 * 1024,
  /**
   * Maximum number of entries in one append. A higher value means fewer messages while a slave catches up; with a lower
   * one, other messages wait less behind an append.
   */
  appendEntriesMax: 256,
  /**
   * The rate limit of the background scrub while the node has clients (`src/node/integrity/scrub/DESIGN.md`, "Throttling"). A
   * higher value lets a node with much data finish within its scrub interval; a lower one slows clients down less.
   */
  scrubBytesPerSecond: 1024 * 1024,
  /**
   * The work, in units of about 1 µs, after which a Redis command moves from the event loop to the worker thread. A
   * higher value delays heartbeats more; with a lower one, more commands run twice. Equals `STEP_WORK_MAX`.
   */
  inlineWorkMax: 300_000,
  /**
   * How many revisions a partition may use while some of its buckets are locked. With more, its other writes continue
   * for longer, but each batch of transactions across partitions skips that many: at 1,000 a second, 2^53 lasts 35 years.
   */
  lockedRevisionCount: 8192,
  /**
   * A request's timeout of at least this many ms restarts if the request has waited for a long program. That covers the
   * defaults of all front ends. A client that sets a shorter timeout prefers an error to waiting.
   */
  renewedTimeoutMsMin: 5000
}

/**
 * Limits that cannot be configured directly. They are only lowered if the node has a memory limit
 * (`memory-budgets.ts`). Higher values allow more at once; lower ones take less memory.
 */
const MEMORY_TUNING = {
  /**
   * How many bytes of a node's Raft logs (`logRetainBytes` in total) may be held in memory, mostly for entries whose
   * changes are not yet in the state on disk.
   */
  logMemoryBytes: 64 * 1024 * 1024,
  /**
   * The cap on one replica's share of the node's space for Raft logs (`logRetainBytes`), in bytes. A busy replica may
   * exceed its share.
   */
  logBytesMax: 4 * 1024 * 1024,
  /**
   * Bytes of uncommitted entries above which a master rejects the writes to a partition. With fewer than 16 partitions,
   * the limit is up to five times as high.
   */
  uncommittedBytesMax: 16 * 1024 * 1024,
  /**
   * A request waits while its partition has no known master. Once the values in all such requests add up to this many
   * bytes, further such requests are rejected. The rest of the HTTP server's budget for request bodies
   * (`HttpOptions.bodiesBytesMax`) is reserved for partitions with a master.
   */
  unroutedBytesMax: 40 * 1024 * 1024,
  /**
   * Snapshots that a node installs at once. Further streams wait for a permit, or until their senders time out
   * (`snapshotLimits.stallMs`).
   */
  snapshotInstallsMax: 8,
  /**
   * Bytes of values that reads may return in one turn. Further reads wait for the next turn, so that
   * the responses so far are sent first.
   */
  turnReadBytesMax: 4 * 1024 * 1024,
  /**
   * If events of more than this many bytes wait for all readers of watches together, the readers with the most are
   * disconnected.
   */
  watchQueuesBytesMax: 64 * 1024 * 1024,
  /**
   * Bytes of memory for all watches, not counting their queued events. Further watches are rejected. Enough for some
   * 50,000 watches of one short key each.
   */
  watchesBytesMax: 96 * 1024 * 1024,
  /**
   * A node keeps a history of key changes, so that watches can catch up. At most this many bytes of the newest changes
   * may be in memory only. Also the size of the whole history while the disk is short of free space.
   */
  historyMemoryBytesMax: 8 * 1024 * 1024,
  /** The memory in which replicas track what has changed since a backup. Beyond it, the next one reads all keys. */
  trackedChangesBytesMax: 64 * 1024 * 1024
}

/** All tuning parameters of a node: those from the configuration, and the fixed ones. */
export interface NodeTuning
  extends
    Omit<Tuning, 'electionTimeoutMs' | 'timeoutMsDefault'>,
    Readonly<typeof FIXED_TUNING>,
    Readonly<typeof MEMORY_TUNING> {
  /**
   * The minimum election timeout, which is the setting `electionTimeoutMs`. A slave waits for its master for a random
   * time between this and `electionTimeoutMsMax`.
   */
  readonly electionTimeoutMsMin: number
  /** Twice the minimum, so that slaves rarely campaign at the same time and split the votes. */
  readonly electionTimeoutMsMax: number
}

/** Builds an object with one property for each setting in `TUNING`, whose value `valueOf` computes. */
export function mapTuning<Value>(valueOf: (row: TuningRow, name: TuningName) => Value): {
  readonly [Name in TuningName]: Value
} {
  const names = Object.keys(TUNING) as TuningName[] // a constant table has no other keys than its type says
  return Object.fromEntries(names.map((name) => [name, valueOf(TUNING[name], name)])) as { [Name in TuningName]: Value }
}

/**
 * Builds a node's complete tuning from the configuration's `tuning` section, the fixed values, and the memory budgets
 * if the node has a memory limit. A budget replaces the field of the same name.
 */
export function buildNodeTuning(
  { electionTimeoutMs, timeoutMsDefault, ...tuning }: Tuning,
  budgets?: MemoryBudgets
): NodeTuning {
  const planStallMsMax = Math.max(FIXED_TUNING.planStallMsMax, 2 * tuning.replaceAfterMs)
  const all = {
    ...FIXED_TUNING,
    ...MEMORY_TUNING,
    ...tuning,
    planStallMsMax,
    electionTimeoutMsMin: electionTimeoutMs,
    electionTimeoutMsMax: 2 * electionTimeoutMs
  }
  if (budgets === undefined) return all
  const budgeted = Object.entries(budgets).filter(([name]) => name in all)
  // The memory budget replaces only the default `requestsMax`, not a value that the operator has set.
  const requestsMax = tuning.requestsMax === TUNING.requestsMax.default ? budgets.requestsMax : tuning.requestsMax
  return { ...all, ...Object.fromEntries(budgeted), requestsMax }
}

export const defaultTuning = buildNodeTuning(mapTuning((row) => row.default))

/**
 * The upper limit on how long a partition keeps the idle session of a member without replicas, in ms. It equals the
 * longest timeout of a request.
 */
const SESSION_KEPT_MS_MAX = 60_000

/**
 * A partition deduplicates retried writes with one session for each sending node. It drops the session of a member
 * without replicas once that member has not written to it for this many ms, or at most twice as many.
 */
export const sessionKeptMsOf = ({ replaceAfterMs }: Pick<NodeTuning, 'replaceAfterMs'>): number =>
  Math.min(replaceAfterMs, SESSION_KEPT_MS_MAX)
