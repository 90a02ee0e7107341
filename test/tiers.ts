import { dirname } from 'node:path'

/**
 * The tier of a test file. `npm test` runs the `quick` files, and has five minutes for them on two cores. It leaves out
 * `slow` and `long`.
 */
export type Tier = 'quick' | 'slow' | 'long'

/** The files of `npm run suite -- slow`, which CI runs, as path prefixes below `test`. */
const SLOW: readonly string[] = [
  'server/access/fuzz.',
  'server/access/process/',
  'server/access/turns.',
  'server/http/collections.',
  'core/redis/cost.',
  'architecture/runner.',
  'architecture/harness.',
  'client/backup/commands.',
  'client/backup/round-trip.',
  'client/backup/untagged.',
  'node/transactions/backup.',
  'client/database/conformance.',
  'client/transfer/commands.',
  'embedded/thread.',
  'cli/process/local.',
  'cli/process/data.',
  'client/lab/process/',
  'client/lab/scenario.',
  'disk/level/claim.',
  'disk/level/damaged-files.',
  'embedded/test-clock.',
  'core/membership/overlay-world.',
  'node/replicas/apply-throttle.',
  'node/persistence/bucket-double-buffer.',
  'node/cluster/cluster-time.',
  'node/cluster/cluster-versions.',
  'node/coordinator/auto-partitions.',
  'node/coordinator/coordinator-limits.',
  'node/coordinator/leave-on-stop.',
  'node/cluster/invites.',
  'node/snapshots/old-replica-retention.',
  'node/cluster/outdated-maps.',
  'node/coordinator/rolling-deploy.',
  'node/coordinator/scaling-file.',
  'node/coordinator/unusable-replicas.',
  'node/pubsub/keyspace-notifications.',
  'node/requests/long-timeouts.',
  'node/replicas/large-steps.',
  'node/replicas/large-value-flow-control.',
  'node/cluster/map-watch.',
  'node/operations/mass-expiry.',
  'node/coordinator/join-readiness.',
  'node/peers/duplicate-cluster-detector.',
  'node/pubsub/cluster.',
  'node/pubsub/gaps.',
  'node/peers/peer-manager.',
  'node/coordinator/scaling.',
  'node/repair/clusters.',
  'node/scrub/clusters.',
  'node/status/survey.',
  'node/cluster/hostile-members.',
  'node/coordinator/crash-looping-members.',
  'node/peers/dial-failure-tracker.',
  'node/coordinator/stale-replica-recovery.',
  'node/coordinator/firewalls.',
  'node/snapshots/resync-under-load.',
  'node/coordinator/spare-replicas.',
  'health/moves.',
  'health/process/',
  'health/routes.',
  'process/building-page.',
  'process/bulk.',
  'process/close-hint.',
  'process/cluster-life.',
  'process/command-line.',
  'process/growing.',
  'process/large-values.',
  'process/leaving.',
  'process/memory-limit.',
  'process/relocation.',
  'process/small-disk.',
  'core/replication/chaos.',
  'protocols/fuzz.',
  'net/transport/robustness.',
  'runtime/young-generation.',
  'sim/profiles.',
  'sim/convergence.',
  'sim/run.',
  'sim/shrink.',
  'sim/linearizability-histories.',
  'testing/process/cluster.',
  'net/transport/dialing.',
  'net/transport/duplicate-identity.',
  'net/transport/relays.',
  'net/transport/non-members.'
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
  'node/transactions/clusters.',
  'node/transactions/invariants.',
  'node/transactions/liveness.',
  'node/transactions/long-programs.',
  'embedded/host.',
  'embedded/members.',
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
  'node/coordinator/recovery.',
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
  'sim/kept-seeds.',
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
const FIRST: readonly string[] = ['process/sample-cluster.', 'process/moving-cluster.', 'process/two-halves.']

const has = (list: readonly string[], file: string): boolean => list.some((start) => file.startsWith(`test/${start}`))

export const tierOf = (file: string): Tier => (has(LONG, file) ? 'long' : has(SLOW, file) ? 'slow' : 'quick')
export const runsIn = (tier: string, file: string): boolean =>
  tierOf(file) === tier || (tier === 'long' && has(SIZED, file))
export const startsFirst = (file: string): boolean => has(FIRST, file)

/** Files with the same group may share a process. */
export function groupOf(file: string): string {
  if (file.includes('/process/') || has(APART, file) || tierOf(file) === 'long') return file
  return SHARED.find((folder) => file.startsWith(folder)) ?? dirname(file)
}
