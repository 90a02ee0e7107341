/**
 * The table of profiles: the features that random scenarios can have, such as zones. The command line, the random
 * combinations, the mutants and CI's seeds all derive from it (`sim/README.md`, "Profiles").
 */
import { WORKLOADS } from '../scenario/index.ts'
import type { Scenario, Workload } from '../scenario/index.ts'
import { accessScenario, addRevocations, revokingScenario } from './access.ts'
import { addBlocks, blocksScenario } from './blocks.ts'
import { addCollections, addGroups, collectionsScenario, groupsScenario } from './collections.ts'
import { addDamage, damagingScenario } from './damage.ts'
import { deployScenario, scaleInScenario } from './deploys.ts'
import {
  addLeases,
  addLies,
  addMoves,
  addScaling,
  drawScenario,
  leasingScenario,
  lyingScenario,
  makeSmall,
  movingScenario,
  scalingScenario,
  steadyScenario
} from './draw-scenario.ts'
import type { DrawOptions } from './draw-scenario.ts'
import { editingScenario } from './edits.ts'
import { expectingScenario } from './expect.ts'
import { growthScenario } from './growth.ts'
import { jobQueueScenario } from './job-queue.ts'
import { pipelinesScenario } from './pipelines.ts'
import { addLongPause } from './long-pauses.ts'
import { losingScenario } from './losses.ts'
import { namingScenario } from './names.ts'
import { addPubSub, pubSubScenario } from './pubsub.ts'
import { relayingScenario } from './relays.ts'
import { addRestores, restoresScenario } from './restores.ts'
import { onSegments } from './segments.ts'
import { addPoints, addStore, storeScenario } from './store.ts'
import { twoPhaseScenario } from './two-phase.ts'
import { addUntagged, untaggedScenario } from './untagged.ts'
import { addMembersWithoutReplicas, withoutReplicasScenario } from './without-replicas.ts'
import { addZones, zonedScenario } from './zones.ts'

export interface ProfileOptions extends DrawOptions {
  /** The store workload selected by `--store KIND`. */
  readonly workload?: Workload | undefined
}

/**
 * A feature that random scenarios can have, such as zones. If a seed has several profiles, the first in `PROFILES`
 * generates the scenario, and the others add to it.
 */
export interface Profile<Name extends string = string> {
  /** The profile's name, which is also its command-line flag. */
  readonly name: Name
  /**
   * The name of the random stream that decides whether this profile is added (`percent`). Default: `name`. Changing it
   * changes the scenarios of recorded seeds.
   */
  readonly streamName?: string
  readonly help: string
  /** The values that the profile's command-line flag accepts, as in `--store KIND`. */
  readonly kinds?: readonly Workload[]
  /** Draws a scenario that is tailored to this feature. */
  readonly generate?: (seed: string, options: ProfileOptions) => Scenario
  /** The relative weight with which this profile is chosen to generate a scenario. */
  readonly seeds?: number
  /**
   * The command-line options that this profile's `generate` does not support. Combining them with the profile is an
   * error.
   */
  readonly rejects?: ReadonlyArray<'nodes' | 'ops'>
  /**
   * Adds this profile's feature to a scenario that earlier profiles in `PROFILES` have built. If undefined, this
   * profile must generate the scenario itself, and only later profiles can be added to it.
   */
  readonly decorate?: (seed: string, base: Scenario, options: ProfileOptions) => Scenario
  /**
   * The probability, in percent, that this profile (scenario feature) is added to a random scenario whose other
   * profiles are compatible with it.
   */
  readonly percent?: number
  /**
   * Set if combining this profile (scenario feature) with another one makes a run much slower. Such a combination also
   * gets the profile `small`, which reduces partitions and requests.
   */
  readonly isCostly?: true
  /** The minimum number of nodes at which this profile (scenario feature) has an effect. */
  readonly nodesMin?: number
  /** The incompatible profiles, each with the reason. Only one profile of a pair needs to list the other. */
  readonly excludes?: Readonly<Record<string, string>>
}

const FIXED_MEMBERS = 'the checks of publish/subscribe take all connected nodes for members'
const KEPT_REPLIES = "the job queue's clients need every reply from its idempotency record"
const LAST_REPLICA = 'a member that is lost or replaced may hold the last good replica of a value'

/**
 * All profiles (features of random scenarios), in the order in which they are applied: cluster setups, then faults,
 * then clients, and last the profiles that modify the resulting scenario as a whole.
 */
const ROWS = [
  {
    name: 'steady',
    help: "five nodes, 200 operations a second, no faults: measures the simulator's speed; implies --only",
    generate: (_seed, { durationUs }) => steadyScenario(durationUs),
    rejects: ['nodes', 'ops']
  },
  {
    name: 'expect',
    help: 'nodes start alike, and bootstrap one cluster among crashes, cuts and lost disks; at most 3s',
    generate: expectingScenario,
    seeds: 20,
    rejects: ['nodes']
  },
  {
    name: 'names',
    help: 'nodes know only one name, which is partly wrong, stale or down, and all addresses change; at most 4s',
    generate: namingScenario,
    seeds: 12,
    rejects: ['nodes']
  },
  {
    name: 'access',
    help: 'nodes are invited and revoked, and tokens added and revoked, among the faults of --losses',
    generate: accessScenario,
    seeds: 10,
    rejects: ['nodes']
  },
  {
    name: 'losses',
    help: 'machines are permanently lost and may be replaced, while partitions split, merge and move',
    generate: losingScenario,
    seeds: 34,
    rejects: ['nodes']
  },
  {
    name: 'deploys',
    help: 'rolling deploys replace every node by one with an empty disk; at least 15s',
    generate: deployScenario,
    seeds: 8,
    isCostly: true,
    nodesMin: 3,
    excludes: { damage: LAST_REPLICA }
  },
  {
    name: 'scale-ins',
    help: 'the cluster grows, and its oldest nodes are stopped gracefully and lose their disks; at least 15s',
    generate: scaleInScenario,
    seeds: 6,
    isCostly: true,
    nodesMin: 3,
    excludes: { damage: LAST_REPLICA }
  },
  {
    name: 'growth',
    help: 'members join a cluster with partitions: auto, which then splits; at least 8s',
    generate: growthScenario,
    seeds: 8,
    isCostly: true,
    rejects: ['nodes']
  },
  {
    name: 'edits',
    help: "configuration files and operators' commands request different settings; the newest request must win",
    generate: editingScenario,
    seeds: 14,
    rejects: ['nodes']
  },
  {
    name: 'relays',
    help: 'nodes behind NAT replicate through one or two public ones, which restart',
    generate: relayingScenario,
    seeds: 16,
    nodesMin: 3
  },
  {
    name: 'faults',
    help: 'random faults of processes, clocks, links and disks; most of the following include them',
    generate: drawScenario,
    seeds: 60
  },
  {
    name: 'zones',
    help: 'nodes are in zones or on shared machines, which fail and return; at most 5s',
    generate: zonedScenario,
    seeds: 16,
    rejects: ['nodes'],
    decorate: addZones,
    percent: 10,
    nodesMin: 2,
    excludes: { relays: 'the final checks kill either a relay or a zone' }
  },
  {
    name: 'lies',
    help: 'false gossip about which nodes are alive',
    generate: lyingScenario,
    seeds: 4,
    rejects: ['nodes'],
    decorate: addLies,
    percent: 5,
    nodesMin: 2
  },
  {
    name: 'moving',
    help: 'the coordinator places replicas, and soon moves them away from nodes that are down',
    generate: movingScenario,
    seeds: 10,
    decorate: addMoves,
    percent: 10
  },
  {
    name: 'scaling',
    help: 'partitions split and merge, with faults at each step',
    generate: scalingScenario,
    seeds: 34,
    decorate: addScaling,
    percent: 15
  },
  {
    name: 'leases',
    help: 'masters read under leases, and clocks drift as far as the configured bound',
    generate: leasingScenario,
    seeds: 6,
    decorate: addLeases,
    percent: 10
  },
  {
    name: 'revocations',
    help: 'nodes restart and are isolated while tokens are revoked, whose holders keep retrying',
    generate: revokingScenario,
    seeds: 8,
    decorate: addRevocations,
    percent: 8,
    nodesMin: 2
  },
  {
    name: 'store',
    help: 'clients of the store, checked against a model: a mix of kinds, or one',
    kinds: WORKLOADS,
    isCostly: true,
    generate: (seed, options) => storeScenario(seed, options, options.workload),
    seeds: 10,
    decorate: (seed, base, options) => addStore(seed, base, options, options.workload),
    percent: 12
  },
  {
    name: 'blocks',
    help: 'clients write blocks beside transactions and watches; at most 1.5s',
    generate: blocksScenario,
    seeds: 14,
    decorate: addBlocks,
    percent: 6
  },
  {
    name: 'collections',
    help: 'programs, Lua scripts and blocking commands on all types; mostly at most 1.5s',
    generate: collectionsScenario,
    seeds: 24,
    decorate: addCollections,
    percent: 15
  },
  {
    name: 'untagged',
    help: 'clients combine keys without a common tag, while one partition splits into four and merges; at most 4s',
    generate: untaggedScenario,
    seeds: 14,
    decorate: addUntagged,
    percent: 6
  },
  {
    name: 'groups',
    help: 'consumer groups beside the clients of --collections, among failovers, splits and merges; at most 1.5s',
    generate: groupsScenario,
    seeds: 6,
    decorate: addGroups,
    percent: 4
  },
  {
    name: 'restores',
    help: 'backups with collections are taken, restored and compared during the faults; mostly at most 1.5s',
    generate: restoresScenario,
    seeds: 8,
    decorate: addRestores,
    percent: 10
  },
  {
    name: 'points',
    help: 'clients take chains of backup points, while large collections of all types change',
    isCostly: true,
    generate: (seed, options) => storeScenario(seed, options, 'large-collections'),
    seeds: 8,
    decorate: addPoints,
    percent: 8
  },
  {
    name: 'two-phase',
    help: 'transactions across partitions, with faults at each phase of two-phase commit; at most 2s',
    generate: twoPhaseScenario,
    seeds: 12,
    nodesMin: 3,
    excludes: { pubsub: FIXED_MEMBERS }
  },
  {
    name: 'job-queue',
    help: "producers and workers of db.queue, checked against a job's state machine; at most 2s",
    generate: jobQueueScenario,
    seeds: 8,
    excludes: { pubsub: FIXED_MEMBERS, damage: KEPT_REPLIES, 'long-pauses': KEPT_REPLIES }
  },
  {
    name: 'pipelines',
    help: "Redis clients pipeline commands through the endpoint's lanes, and others check their order; at most 2s",
    generate: pipelinesScenario,
    seeds: 8,
    excludes: { pubsub: FIXED_MEMBERS }
  },
  {
    name: 'no-replicas',
    streamName: 'no-copies',
    help: 'members without replicas come, pause and vanish; at most 4s',
    generate: withoutReplicasScenario,
    seeds: 12,
    isCostly: true,
    decorate: addMembersWithoutReplicas,
    percent: 8,
    excludes: {
      access: 'simulated members without replicas have no invite',
      names: 'simulated members without replicas join by addresses, which all change'
    }
  },
  {
    name: 'pubsub',
    help: 'publishers and subscribers on all nodes; at most 3s',
    generate: pubSubScenario,
    seeds: 16,
    decorate: addPubSub,
    percent: 10,
    excludes: {
      expect: FIXED_MEMBERS,
      names: FIXED_MEMBERS,
      access: FIXED_MEMBERS,
      losses: FIXED_MEMBERS,
      deploys: FIXED_MEMBERS,
      'scale-ins': FIXED_MEMBERS,
      growth: FIXED_MEMBERS,
      leases: 'the checks of publish/subscribe need clocks that do not drift'
    }
  },
  {
    name: 'damage',
    help: 'records are damaged on every node, on the production log; at most 4s',
    generate: damagingScenario,
    seeds: 16,
    decorate: addDamage,
    percent: 12,
    nodesMin: 3,
    excludes: { access: LAST_REPLICA, losses: LAST_REPLICA, moving: LAST_REPLICA }
  },
  {
    name: 'long-pauses',
    help: 'after the faults, a node pauses among writes for 12 minutes to a day, longer than every retention time',
    decorate: addLongPause,
    percent: 10
  },
  {
    name: 'small',
    help: 'few partitions, slow timers and few requests, which make a seed cheap',
    decorate: makeSmall,
    percent: 75
  },
  {
    name: 'circuit-relay',
    help: 'members relay connections around cuts, as in production; without it, a cut separates two nodes',
    decorate: (_seed, base) => ({ ...base, circuitRelay: true }),
    percent: 75
  },
  {
    name: 'production',
    help: 'a machine without power closes no connection, and nodes have a value cache unless another profile sizes it',
    decorate: (_seed, base) => ({ ...base, isProduction: true }),
    percent: 20
  },
  {
    name: 'segments',
    help: 'nodes run the production log in tiny segments, and some values are long; also with --scenario',
    decorate: onSegments,
    percent: 60
  }
] as const satisfies readonly Profile[]

export type ProfileName = (typeof ROWS)[number]['name']

export const PROFILES: ReadonlyArray<Profile<ProfileName>> = ROWS
