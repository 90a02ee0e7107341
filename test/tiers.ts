/** Which test files `npm test` leaves out. It runs all others, and has five minutes for them on two cores. */
export type Tier = 'quick' | 'slow' | 'long'

/** The files of `npm run suite -- slow`, which CI runs, as path prefixes below `test`. */
const SLOW: readonly string[] = [
  'server/access/fuzz.',
  'server/access/process/',
  'server/access/turns.',
  'server/http/collections.',
  'core/programs/cost.',
  'architecture/runner.',
  'architecture/harness.',
  'client/backup/commands.',
  'client/backup/round-trip.',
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
  'node/apply-pace.',
  'node/bucket-sides.',
  'node/cluster-time.',
  'node/cluster-versions.',
  'node/coordinator-limits.',
  'node/departures.',
  'node/invites.',
  'node/kept-copies.',
  'node/outdated-maps.',
  'node/rolling-deploy.',
  'node/scaling-file.',
  'node/unusable-copies.',
  'node/keyspace-notifications.',
  'node/long-waits.',
  'node/many-large-values.',
  'node/map-watch.',
  'node/mass-expiry.',
  'node/newcomer.',
  'node/other-clusters.',
  'node/pubsub/cluster.',
  'node/pubsub/gaps.',
  'node/repair/clusters.',
  'node/scrub/clusters.',
  'node/survey.',
  'node/hostile-members.',
  'node/restless.',
  'node/unreached-members.',
  'node/old-copies.',
  'node/firewalls.',
  'node/refilled-slave.',
  'node/spare-copies.',
  'overview/moves.',
  'overview/process/',
  'overview/routes.',
  'process/building-page.',
  'process/bulk.',
  'process/close-hint.',
  'process/cluster-life.',
  'process/command-line.',
  'process/growing.',
  'process/large-values.',
  'process/leaving.',
  'process/memory-limit.',
  'process/moving-cluster.',
  'process/relocation.',
  'process/small-disk.',
  'process/two-halves.',
  'core/replication/chaos.',
  'protocols/fuzz.',
  'net/transport/robustness.',
  'runtime/young-generation.',
  'sim/profiles.',
  'sim/reunion.',
  'sim/run.',
  'sim/shrink.',
  'sim/linearizability-histories.',
  'testing/process/cluster.',
  'net/transport/dialing.',
  'net/transport/doubles.',
  'net/transport/relays.',
  'net/transport/strangers.'
]

/** The files of `npm run suite -- long`, which is part of the tier `rest`. */
const LONG: readonly string[] = [
  'client/backup/collections.',
  'core/cluster-map/founding-exploration.',
  'core/cluster-map/gathering-exploration.',
  'embedded/host.',
  'embedded/members.',
  'lua/limits.',
  'lua/process/',
  'node/last-good-copy.',
  'node/repair/logs.',
  'node/scrub/obstacles.',
  'embedded/in-memory.',
  'node/full-disks.',
  'node/overlay.',
  'node/pubsub/overlay.',
  'node/pubsub/process/',
  'node/rebalancer.',
  'node/recovery.',
  'node/succession.',
  'node/tolerance.',
  'overview/damage.',
  'node/without-copies.',
  'overview/simulated.',
  'process/machine-lost-page.',
  'process/two-clusters.',
  'server/redis/process/outage.',
  'sim/kept-seeds.',
  'sim/lying-membership.',
  'sim/membership-interval.',
  'sim/membership-threshold.',
  'sim/scenarios-',
  'testing/process/examples.'
]

/**
 * Files that measure or change process-wide state, and so need a process of their own. So do all files in a folder
 * named `process`.
 */
const APART: readonly string[] = ['runtime/']

/** The longest files of their tiers. They start first: at the end, each would leave the other core idle. */
const FIRST: readonly string[] = ['process/sample-cluster.', 'process/moving-cluster.', 'process/two-halves.']

const has = (list: readonly string[], file: string): boolean => list.some((start) => file.startsWith(`test/${start}`))

export const tierOf = (file: string): Tier => (has(LONG, file) ? 'long' : has(SLOW, file) ? 'slow' : 'quick')
export const startsFirst = (file: string): boolean => has(FIRST, file)
export const needsOwnProcess = (file: string): boolean => file.includes('/process/') || has(APART, file)
