import type { NodeTuning } from '../../src/ports/index.ts'
import type { SegmentLogOptions } from '../../src/disk/log/index.ts'
import type { LinkOptions } from '../network/link-options.ts'
import type { CommandName, CommandStage } from '../observe/facts.ts'
import type { Action } from './actions.ts'

/**
 * Describes a run of a simulated cluster. Scenarios are written by hand in `sim/scenarios/*.yaml`, or drawn at random
 * from a seed (`sim/nemesis`). If a run fails, `sim/shrink` looks for a smaller scenario that fails too. A run depends
 * only on the scenario and the seed. Times are integer microseconds.
 */
export interface Scenario {
  readonly name: string
  /** What the scenario tests, as readable text: given, when, then. */
  readonly about: string
  /** The seed to use if the command line gives none. A shrunk scenario might fail only with this seed. */
  readonly seed?: string
  /**
   * Set if the cluster behaves as in production (`defaults: production`, the default of a file): nodes have a value
   * cache and scrub, a machine without power closes no connection, and the warm-up lasts until replicas and masters are
   * in place. Without it (`defaults: bare`), faults reach the protocols sooner, so that a short run tests more.
   */
  readonly isProduction?: true | undefined
  /** The number of nodes, 1 to 16. They are named node1, node2 … */
  readonly nodes: number
  /** The number of partitions: a power of two. */
  readonly partitions: number
  /**
   * Set if the nodes start with `partitions: auto`, so that the cluster splits by itself as nodes join. The scenario
   * must then begin with one partition and at most `replicas` nodes.
   */
  readonly auto?: true | undefined
  /**
   * The nodes of each replica group, with the preferred master first. Partition i belongs to group
   * `i % groups.length`. If undefined, all nodes form one group.
   */
  readonly groups: readonly (readonly string[])[] | undefined
  /**
   * Number of replicas of each partition if the coordinator (the node that manages the cluster map) places them. If it
   * is 0, `groups` names the nodes, and the replicas are never moved.
   */
  readonly replicas: number
  readonly tuning: Partial<NodeTuning>
  /** How many addresses each node announces. Other nodes can only reach it at the last one. */
  readonly addresses: number
  /**
   * Set if members relay connections for each other, as they always do in production. Otherwise a cut really separates
   * two nodes, which tests Raft under partial connectivity. The step `homes` turns the relay on too.
   */
  readonly circuitRelay?: true | undefined
  /** The behaviour of all links, unless a step changes it. */
  readonly network: LinkOptions
  readonly disk: DiskSpeed
  /**
   * If set, the nodes run the production storage log (`src/disk/log`) on simulated files. If undefined, they use a
   * simplified simulation of the `Disk` interface.
   */
  readonly segments: SegmentSetup | undefined
  /**
   * The delay in µs from when a node gets work to do until a turn begins. The turn also
   * handles the inputs that arrive in the meantime.
   */
  readonly turnUs: number
  /** The offset and drift of each node's clock. A node that is missing here has an exact clock. */
  readonly clocks: Readonly<Record<string, Clock>>
  /** How many times slower than normal each node computes. It is 1 for a node that is missing here. */
  readonly slowness: Readonly<Record<string, number>>
  /** The machine, `--zone` and `--prefer-zone` of each node. A node that is missing here has none. */
  readonly zones: Readonly<Record<string, NodeZones>>
  /** The round-trip time between zones, on top of `network`. A machine or node without a zone counts as one. */
  readonly rttUs?: number | undefined
  /** If given, every partition is written and read through every node at this interval (`ProbeWorkload`). */
  readonly probesEveryUs?: number | undefined
  /** The requests of simulated clients. If undefined, the only requests are those in the steps. */
  readonly clients: ClientLoad | undefined
  /**
   * The clients of transactions, scans and watches (`sim/store`). If undefined, there are none, and the store's
   * guarantees are not checked.
   */
  readonly store: StoreLoad | undefined
  /**
   * The time available for the steps: from the end of the warm-up (in which the cluster starts) until the final repair
   * of all faults.
   */
  readonly durationUs: number
  /**
   * Nodes that are not started in the warm-up. A step can start them later. Otherwise they are started when all faults
   * are repaired at the end.
   */
  readonly late: readonly string[]
  /**
   * Nodes that are not in the configuration file. They join the cluster using the addresses of all other nodes. Like
   * the nodes in `late`, they are started by the scenario's steps, not at the beginning. If all nodes but one are
   * joiners, that one bootstraps the cluster alone.
   */
  readonly joiners: readonly string[]
  /**
   * If given, all nodes start with the same option `--expect N`, and bootstrap the cluster together. There is no
   * warm-up then: the scenario's steps start the nodes.
   */
  readonly alike?: ExpectBootstrapSetup | undefined
  /** If given, one node is paused for this long among writes, after all faults have ended (`LongPause`). */
  readonly longPauseUs?: number | undefined
  readonly steps: readonly Step[]
  readonly expect: Expectation
}

export interface ExpectBootstrapSetup {
  /** The number of nodes that bootstrap the cluster together: the N of `--expect N`. */
  readonly expected: number
  /**
   * How each node discovers the others: a DNS name of all nodes, a list of their addresses, only the next node, or only
   * node1.
   */
  readonly finds: 'name' | 'list' | 'chain' | 'first'
}

/** The time of one flush (write and fsync), which is uniformly distributed between these limits. */
export interface DiskSpeed {
  readonly flushUsMin: number
  readonly flushUsMax: number
}

export interface SegmentSetup extends Pick<SegmentLogOptions, 'segmentBytes' | 'checkpointBytes' | 'youngCount'> {
  /** The interval of the segment log's periodic timer, in µs. It is one second in production. */
  readonly tickUs: number
  /** One in this many of the clients' values is padded to between 200 B and 8 KiB; none with 0. */
  readonly paddedOneIn: number
}

export interface NodeZones {
  readonly machine: string | undefined
  readonly zone: string | undefined
  readonly preferredZone: string | undefined
}

export interface Clock {
  /** The clock's value at the start of the simulation. */
  readonly offsetUs: number
  /** How much the clock gains, in parts per million. Negative if it runs slow. */
  readonly driftPpm: number
}

/**
 * The load of open-loop clients, which send each operation at its own time, even if earlier ones are still in flight.
 */
export interface ClientLoad {
  readonly operationsPerSecond: number
  /** The number of different keys. They are named key-0, key-1 and so on. */
  readonly keys: number
  /** `sets`, `deletes` and `gets` are the relative frequencies of these operations. */
  readonly sets: number
  readonly deletes: number
  readonly gets: number
  readonly timeoutUsMin: number
  readonly timeoutUsMax: number
  /**
   * Maximum number of times that a client retries an operation that was rejected, or whose outcome is unknown. A
   * retried set has a new value.
   */
  readonly retries: number
}

/** The workloads of the store's clients. `sim/store/workloads` describes each. */
export const WORKLOADS = [
  'transactions',
  'expiry',
  'clears',
  'scans',
  'watches',
  'counters',
  'locks',
  'upgrade',
  'backups',
  'large-collections',
  'large-strings',
  'restores',
  'slots',
  'blocks',
  'collections',
  'queues',
  'groups',
  'retried-programs',
  'wrong-clocks',
  'untagged'
] as const
export type Workload = (typeof WORKLOADS)[number]

/** The workloads whose runs skip the slow final checks, so that thousands of seeds can run. */
export const BRIEF_WORKLOADS: readonly Workload[] = [
  'blocks',
  'collections',
  'large-strings',
  'queues',
  'retried-programs',
  'untagged',
  'wrong-clocks'
]

export interface StoreLoad {
  /** Random transactions per second. The other workloads' rates are proportional to this. */
  readonly operationsPerSecond: number
  readonly workloads: readonly Workload[]
  readonly timeoutUsMin: number
  readonly timeoutUsMax: number
}

/** Limits on what clients see in the whole run (`Figures`). */
export interface Bounds {
  readonly succeededMin: number
  readonly rejectedMax: number
  readonly unknownMax: number
  readonly medianUsMax: number
  readonly slowestUsMax: number
  readonly outageUsMax: number
  readonly readOutageUsMax: number
}

/**
 * The expected result. By default, no invariant is violated, histories are linearizable, every acknowledged write is
 * present, replicas are byte-equal, and writes succeed within ten election timeouts after all faults are repaired.
 */
export interface Expectation {
  /**
   * Names of invariants. At least one of them must be violated. This is for scenarios that test whether violations are
   * detected.
   */
  readonly violated: readonly string[]
  /**
   * Nodes that must detect damage and exit on their own. The value is a text that the node's exit reason must contain.
   * Other nodes must not stop.
   */
  readonly ended: Readonly<Record<string, string>>
  /** Nodes that may be missing or stopped at the end, and whose replicas are not compared. */
  readonly lost: readonly string[]
  /** If false, the faults are not repaired at the end, and the cluster need not make progress then. */
  readonly heals: boolean
  /** Minimum number of acknowledged client writes. */
  readonly acknowledgedMin: number
  /** Maximum number of changes of master after the warm-up, or undefined for no limit. */
  readonly masterChangesMax: number | undefined
  readonly bounds?: Partial<Bounds>
}

export interface Step {
  /** Unique in its scenario. It seeds the step's random choices, so that removing other steps does not change them. */
  readonly id: number
  readonly when: When
  readonly action: Action
}

export type When =
  /** The step runs `atUs` after the end of the warm-up. */
  | { readonly kind: 'at'; readonly atUs: number }
  /** The step runs `delayUs` after an event has occurred `nth` times. Occurrences before `fromUs` are not counted. */
  | {
      readonly kind: 'on'
      readonly event: TriggerEvent
      /** Counts only events of this partition, and events that concern no partition. If undefined, all events count. */
      readonly partition: number | undefined
      /**
       * Counts only events on this node. If undefined, events on any node count. The step's action can refer to the
       * event's node as `it`.
       */
      readonly node: string | undefined
      readonly nth: number
      readonly fromUs: number
      readonly delayUs: number
    }

/**
 * The events that a scenario step can wait for. `write-succeeded` means that a client's write was acknowledged. Two
 * events occur only if the nodes start with `--expect` (`Scenario.alike`): `promised` means that another node has
 * agreed to a node's bootstrap proposal, and `bootstrapped` that the node has created its cluster. The others are
 * described in `sim/observe/facts.ts`.
 */
export type TriggerEvent =
  | 'started'
  | 'voted'
  | 'won'
  | 'deposed'
  | 'appended'
  | 'acknowledged'
  | 'committed'
  | 'installing'
  | 'installed'
  | 'write-succeeded'
  | 'promised'
  | 'bootstrapped'
  | PhaseEvent
  | `${CommandName}-${CommandStage}`

/**
 * The phases of two-phase commit. `-appended`: the first node has passed the entry to its disk. `-applied`: a master
 * has applied it. `decide` is the commit record. The node of `fetch-sent` is the participant that is to receive it.
 */
export const PHASE_EVENTS = [
  'prepare-appended',
  'prepare-applied',
  'fetch-sent',
  'decide-appended',
  'decide-applied',
  'commit-appended',
  'abort-appended'
] as const
export type PhaseEvent = (typeof PHASE_EVENTS)[number]
