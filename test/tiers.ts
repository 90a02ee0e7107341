import { dirname } from 'node:path'

/**
 * The tier of a test file. `npm test` runs the `quick` files, and has five minutes for them on two cores. It leaves out
 * `slow` and `long`.
 */
export type Tier = 'quick' | 'slow' | 'long'

/** The files of `npm run suite -- slow`, which CI runs, as path prefixes below `test`. */
const SLOW: readonly string[] = [
  'sim/kept-seeds.',
  'node/transactions/clusters.',
  'node/transactions/invariants.',
  'node/transactions/liveness.',
  'node/coordinator/recovery.',
  'server/access/fuzz.',
  'server/access/process/',
  'server/redis/process/long-commands.',
  'server/http/collections.',
  'core/redis/cost.',
  'architecture/runner.',
  'architecture/harness.',
  'node/transactions/backup.',
  'client/database/conformance.',
  'client/database/group-lease.',
  'client/transfer/commands.',
  'embedded/thread.',
  'embedded/warnings.',
  'cli/process/local.',
  'cli/process/data.',
  'disk/level/claim.',
  'disk/level/damaged-files.',
  'embedded/test-clock.',
  'node/cluster/cluster-versions.',
  'node/coordinator/auto-partitions.',
  'node/coordinator/leave-on-stop.',
  'node/coordinator/handover.',
  'node/cluster/invites.',
  'node/cluster/outdated-maps.',
  'node/coordinator/unusable-replicas.',
  'node/pubsub/keyspace-notifications.',
  'node/replicas/large-steps.',
  'node/peers/duplicate-cluster-detector.',
  'node/peers/split-brain.',
  'node/pubsub/cluster.',
  'node/pubsub/gaps.',
  'node/coordinator/scaling.',
  'node/repair/clusters.',
  'node/cluster/hostile-members.',
  'node/coordinator/stale-replica-recovery.',
  'node/coordinator/spare-replicas.',
  'health/routes.',
  'formats/',
  'process/building-page.',
  'process/command-line.',
  'process/damaged-key.',
  'process/memory-limit.',
  'process/largest-values.',
  'core/replication/chaos.',
  'protocols/fuzz.',
  'net/transport/robustness.',
  'runtime/young-generation.',
  'client/database/lease.',
  'disk/level/node-disk.',
  'net/sockets/tls/presenting.',
  'node/cluster/token-revocation.',
  'node/operations/export-registry.',
  'node/replicas/blocks.',
  'node/replicas/unreadable-state.',
  'node/snapshots/damaged-value.',
  'node/cluster/cluster-version-max.',
  'node/repair/only-voter.',
  'node/watches/positions-and-feed.',
  'server/http/lifecycle.',
  'server/metrics/activity-route.',
  'server/metrics/activity-survey.',
  'server/redis/hostile.',
  'sim/linearizability-agreement.',
  'architecture/build.',
  'cli/completion.',
  'cli/process/json.',
  'cli/process/start.',
  'client/backup/continuous.',
  'client/backup/new-cluster.',
  'client/backup/queues.',
  'client/backup/rejected-keys.',
  'client/backup/selection.',
  'core/membership/overlay.',
  'core/transactions/differential.',
  'costs/costs.',
  'disk/level/iterator-memory.',
  'disk/level/level-disk.',
  'net/transport/conformance/real.',
  'net/transport/discovery.',
  'net/transport/snapshots.',
  'net/transport/yamux.',
  'node/operations/scans.',
  'node/peers/dead-connection-detector.',
  'node/peers/overload.',
  'node/replicas/collection-blocks.',
  'node/replicas/disk-rollback.',
  'node/replicas/large-values.',
  'node/replicas/resync-backoff.',
  'node/replicas/transactions.',
  'node/status/readiness.',
  'node/transactions/recovery.',
  'node/watches/contention.',
  'server/http/fast.',
  'server/http/hostile.',
  'server/http/memory.',
  'server/http/openapi.',
  'server/redis/pipelines.',
  'server/redis/sizes.',
  'sim/command.',
  'sim/failure-table.',
  'sim/user-scenarios.',
  'sim/late-starts.',
  'sim/losses.',
  'sim/main-scenarios.',
  'sim/observer.',
  'sim/profiles.',
  'sim/run.',
  'sim/linearizability-histories.',
  'testing/process/cluster.',
  'net/transport/dialing.',
  'net/transport/duplicate-identity.',
  'net/transport/relays.',
  'net/transport/non-members.',
  'disk/log/segment-log.',
  'node/cluster/closed-cluster.',
  'node/cluster/tokens.',
  'embedded/shared-nodes.',
  'net/sockets/tls/client-certificates.',
  'net/transport/conformance/virtual.',
  'net/transport/greedy-peers.',
  'health/locks.',
  'node/coordinator/script-replicator.',
  'sim/segments.',
  'sim/scenario-files.',
  'core/placement/optimal-balance.',
  'client/transfer/sources.',
  'node/replayed-inputs.',
  'server/metrics/failures.',
  'node/replicas/long-programs.',
  'disk/level/reclaim.',
  'sim/membership-world.'
]

/** The files of `npm run suite -- long`, which is part of the tier `rest`. */
const LONG: readonly string[] = [
  'node/transactions/job-queues.',
  'client/backup/collections.',
  'client/http/process/many-watches.',
  'client/backup/transactions.',
  'client/database/programs.',
  'node/transactions/damage.',
  'core/cluster-map/bootstrap-exploration.',
  'core/cluster-map/bootstrap-expected-exploration.',
  'core/transactions/limits.',
  'node/transactions/long-programs.',
  'embedded/host.',
  'embedded/members.',
  'embedded/shared-lifecycle.',
  'lua/limits.',
  'lua/process/',
  'node/snapshots/last-good-replica.',
  'node/repair/logs.',
  'node/scrub/faults.',
  'embedded/in-memory.',
  'node/coordinator/full-disks.',
  'node/peers/gossip-overlay.',
  'node/pubsub/overlay.',
  'node/pubsub/process/',
  'node/coordinator/rebalancer.',
  'node/coordinator/member-replacement.',
  'node/coordinator/failure-tolerance.',
  'health/damage.',
  'node/cluster/members-without-replicas.',
  'health/simulated.',
  'process/machine-lost-page.',
  'process/moving-cluster.',
  'process/two-clusters.',
  'process/two-halves.',
  'server/redis/process/large-steps.',
  'server/redis/process/outage.',
  'client/backup/round-trip.',
  'client/lab/scenario.',
  'core/membership/churn.',
  'core/membership/overlay-world.',
  'health/moves.',
  'health/process/watching.',
  'node/coordinator/crash-looping-members.',
  'node/coordinator/rolling-deploy.',
  'node/peers/dial-failure-tracker.',
  'node/replicas/lagging-slaves.',
  'node/requests/long-timeouts.',
  'node/snapshots/many-snapshots.',
  'node/snapshots/old-replica-retention.',
  'node/status/survey.',
  'process/bulk.',
  'process/close-hint.',
  'process/growing.',
  'process/leaving.',
  'process/relocation.',
  'process/small-disk.',
  'server/access/process/floods.',
  'sim/convergence.',
  'sim/shrink.',
  'node/cluster/cluster-time.',
  'node/cluster/map-watch.',
  'node/coordinator/config-edits.',
  'node/coordinator/coordinator-limits.',
  'node/coordinator/firewalls.',
  'node/coordinator/join-readiness.',
  'node/coordinator/repeated-recovery.',
  'node/coordinator/scaling-file.',
  'node/operations/mass-expiry.',
  'node/peers/peer-manager.',
  'node/persistence/bucket-double-buffer.',
  'node/replicas/apply-throttle.',
  'node/replicas/large-value-flow-control.',
  'node/requests/client-fairness.',
  'node/scrub/clusters.',
  'node/snapshots/resync-under-load.',
  'process/cluster-life.',
  'process/large-values.',
  'client/lab/process/',
  'server/access/turns.',
  'client/backup/commands.',
  'server/access/process/peers.',
  'sim/store.',
  'sim/mutant-switching.',
  'sim/lying-membership.',
  'sim/membership-interval.',
  'sim/membership-threshold.',
  'sim/scenarios-',
  'testing/process/examples.'
]

/** Files that use `chooseSize`. They run in their own tier, and with their full size in `long`. */
const SIZED: readonly string[] = [
  'process/sample-cluster.',
  'protocols/fuzz.',
  'server/access/fuzz.',
  'sim/scenario-files.'
]

/**
 * Files that measure or change process-wide state, and so need a process of their own. So do all files in a folder
 * named `process`.
 */
const APART: readonly string[] = ['runtime/']

/**
 * Folders whose files share a process with those of all subfolders. A new process spends many seconds on loading and
 * optimizing the simulated node: the compiler's and collector's threads take 40 % of the CPU time of a single file.
 */
const SHARED: readonly string[] = ['test/node/', 'test/core/']

/** The slowest files of each tier. They start first, so that none runs alone at the end while the other core idles. */
const FIRST: readonly string[] = ['process/cluster-life.', 'process/moving-cluster.', 'process/two-halves.']

/** Files that run while no other does. */
const ALONE: readonly string[] = [
  // Nodes that another test has delayed are unfit to be masters for up to a minute.
  'process/sample-cluster.',
  // These need both cores to stay within the product's default timeouts.
  'process/machine-lost-page.',
  'server/redis/process/large-steps.',
  'client/http/process/many-watches.'
]

const has = (list: readonly string[], file: string): boolean => list.some((start) => file.startsWith(`test/${start}`))

export const tierOf = (file: string): Tier => (has(LONG, file) ? 'long' : has(SLOW, file) ? 'slow' : 'quick')
export const runsIn = (tier: string, file: string): boolean =>
  tierOf(file) === tier || (tier === 'long' && has(SIZED, file))
export const runsAlone = (file: string): boolean => has(ALONE, file)
export const startsFirst = (file: string): boolean => has(FIRST, file)

/** Files with the same group may share a process. */
export function groupOf(file: string): string {
  if (file.includes('/process/') || has(APART, file) || tierOf(file) === 'long') return file
  return SHARED.find((folder) => file.startsWith(folder)) ?? dirname(file)
}
