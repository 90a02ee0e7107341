import type { ChannelName } from '../../src/ports/index.ts'
import type { LinkOptions } from '../network/link-options.ts'
import type { NameFault } from '../network/name-server.ts'

/**
 * Selects a node: `node3`; `any`, `any running`, `any stopped`; `master of P`, `slave of P` for partition P;
 * `coordinator`. In a step that waits for an event, `it` is the node of that event. If several nodes match, one is
 * drawn at random, with the step's id as the seed. If none matches, the step is skipped. `zone Z` and `machine M`
 * select all their nodes, or one of them where an action can use only one.
 */
export type NodeSelector = string

/**
 * Which unflushed writes a crash loses. `everything`: all of them, in a power failure. `tail`: the later ones.
 * `subset`: a random subset. `nothing`: none, as after a kill. Only a power failure leaves connections open.
 */
export type CrashLoss = 'everything' | 'tail' | 'subset' | 'nothing'

/**
 * Kinds of corruption that a checksum or a failed read detects. All but `record-bit` apply only to large values, and
 * may hit other records in the same segment file.
 */
export const DETECTABLE_CORRUPTIONS = [
  'value-bit',
  'value-zeros',
  'missing-segment',
  'cut-segment',
  'record-bit'
] as const
/** Kinds of corruption that leave a well-formed state, so that only a comparison of replicas or a count detects them. */
export const FORGERIES = ['other-value', 'older-value', 'other-expiry', 'missing-record'] as const
export type CorruptionKind = (typeof DETECTABLE_CORRUPTIONS)[number] | (typeof FORGERIES)[number]

/** The faults of machines, disks and the network, and their repairs. `sim/README.md` says how to add a fault. */
export type Fault =
  | {
      readonly do: 'crash'
      readonly node: NodeSelector
      readonly loses: CrashLoss
      readonly restartUs: number | undefined
      /** The crash happens after this many further effects (writes, sends, responses) of the node. */ readonly effects: number
    }
  | { readonly do: 'crash-all'; readonly loses: CrashLoss; readonly restartUs: number | undefined }
  | { readonly do: 'start'; readonly node: NodeSelector }
  | { readonly do: 'start-all' }
  /** Stops a node gracefully: it first transfers its Raft leaderships, and tells its peers that it is stopping. */
  | { readonly do: 'stop'; readonly node: NodeSelector }
  /** Restarts nodes gracefully, each once the previous one is ready. `downUs` is the time from its exit to its start. */
  | { readonly do: 'restart'; readonly nodes: NodeSelector; readonly downUs: number }
  /** Deletes the data directory, and with it the node's identity. The node starts again with a new peer id. */
  | { readonly do: 'wipe'; readonly node: NodeSelector }
  /**
   * Removes a machine permanently. The step is skipped if a Raft group would lose its majority of voters. If
   * `replacedUs` is given, an empty machine with the same name starts after that time. If `declaredUs` is given,
   * operators request the removal of the old machine after that time, and retry until it is removed.
   */
  | {
      readonly do: 'lose'
      readonly node: NodeSelector
      readonly replacedUs: number | undefined
      readonly declaredUs: number | undefined
    }
  | { readonly do: 'pause'; readonly node: NodeSelector; readonly forUs: number }
  | { readonly do: 'slow'; readonly node: NodeSelector; readonly factor: number; readonly forUs: number }
  | { readonly do: 'clock-jump'; readonly node: NodeSelector; readonly byUs: number }
  | { readonly do: 'clock-drift'; readonly node: NodeSelector; readonly ppm: number }
  /** Sets a node's wall clock ahead of or behind the true time, until the run ends or another step sets it. */
  | { readonly do: 'wall-clock'; readonly node: NodeSelector; readonly aheadUs: number; readonly behindUs: number }
  /** For the workload `upgrade`: stops a node, and starts it as a release that knows the next cluster version. */
  | { readonly do: 'upgrade'; readonly node: NodeSelector }
  /** Cuts all links between different groups, in both directions. */
  | { readonly do: 'cut'; readonly groups: readonly (readonly NodeSelector[])[] }
  | { readonly do: 'cut-one-way'; readonly from: readonly NodeSelector[]; readonly to: readonly NodeSelector[] }
  | { readonly do: 'isolate'; readonly node: NodeSelector; readonly direction: 'both' | 'in' | 'out' }
  /** Cuts the cluster into two halves that are connected only through `node`. */
  | { readonly do: 'bridge'; readonly node: NodeSelector }
  /** Every node reaches only its nearest neighbours in a ring. Each node reaches a different majority. */
  | { readonly do: 'ring' }
  | { readonly do: 'chain' }
  /** Cuts all links except those to and from `node`. */
  | { readonly do: 'star'; readonly node: NodeSelector }
  /**
   * Repeatedly partitions the network between the node `groups`, and restores it. Each restoration also ends all other
   * network cuts.
   */
  | {
      readonly do: 'flap'
      readonly groups: readonly (readonly NodeSelector[])[]
      readonly everyUs: number
      readonly forUs: number
    }
  | { readonly do: 'heal' }
  /**
   * Puts each group behind a NAT router of its own: its nodes can dial out, and be dialled only by each other. All
   * other nodes are public. From then on, members relay for each other. These private networks remain after the faults
   * end.
   */
  | { readonly do: 'homes'; readonly groups: readonly (readonly NodeSelector[])[] }
  /** The node gets a new address. Nothing responds at the old one, and all its connections die silently. */
  | { readonly do: 'readdress'; readonly node: NodeSelector }
  /**
   * From now on, even after the simulator has ended all faults, the cluster's DNS name resolves to the nodes in
   * `lists`, or to all nodes if that is empty. They are preceded by `deadCount` addresses that time out or refuse
   * connections.
   */
  | { readonly do: 'name'; readonly lists: readonly NodeSelector[]; readonly deadCount: number }
  | { readonly do: 'name-server'; readonly fault: NameFault; readonly forUs: number }
  /**
   * Changes options of links for `forUs`. If `forUs` is undefined, the change lasts until all faults are repaired at
   * the end of the scenario.
   */
  | {
      readonly do: 'link'
      readonly from: NodeSelector
      readonly to: NodeSelector
      readonly set: Partial<LinkOptions>
      readonly forUs: number | undefined
    }
  /** Breaks the connections between two nodes. Frames in flight are lost. */
  | { readonly do: 'reset'; readonly from: NodeSelector; readonly to: NodeSelector }
  /**
   * Simulates a firewall that forgets the connections. Nothing gets through them, and both ends notice this only after
   * a quarter of an hour.
   */
  | { readonly do: 'forget-flows'; readonly from: NodeSelector; readonly to: NodeSelector }
  /**
   * `to` closes the connection immediately, but `from` notices this only after `forUs`. Frames that `from` sends until
   * then are lost.
   */
  | { readonly do: 'half-open'; readonly from: NodeSelector; readonly to: NodeSelector; readonly forUs: number }
  /** All frames for `to` on this channel are lost for `forUs`, while the other channels work. */
  | { readonly do: 'lose-frames'; readonly to: NodeSelector; readonly channel: ChannelName; readonly forUs: number }
  /**
   * All frames that are sent on the channel within `forUs` are delivered a second time, `delayUs` after they were sent.
   */
  | {
      readonly do: 'replay'
      readonly from: NodeSelector
      readonly to: NodeSelector
      readonly channel: ChannelName
      readonly forUs: number
      readonly delayUs: number
    }
  /** Delivers a frame of random bytes that seems to come from `from`. */
  | { readonly do: 'garble'; readonly from: NodeSelector; readonly to: NodeSelector; readonly channel: ChannelName }
  /**
   * False gossip: `from` tells `to`, with valid signatures, that `about` is dead, suspect, alive or has left. This must
   * not violate any invariant, because the cluster's guarantees must not depend on the failure detector.
   */
  | {
      readonly do: 'rumour'
      readonly from: NodeSelector
      readonly to: NodeSelector
      readonly about: NodeSelector
      readonly says: 'alive' | 'suspect' | 'dead' | 'left'
    }
  /**
   * For `forUs`, `count` peers from outside the cluster keep connecting to the node. They send random bytes, and intact
   * or corrupted copies of real nodes' frames. Some claim to belong to the cluster. Then they leave, with or without
   * closing their connections.
   */
  | { readonly do: 'non-members'; readonly node: NodeSelector; readonly count: number; readonly forUs: number }
  /**
   * Until the faults end, `count` members without replicas run at a time, and clients use them too. At random intervals
   * of up to `lifeUs`, each pauses, is isolated, or is replaced by a new one.
   */
  | { readonly do: 'without-replicas'; readonly count: number; readonly lifeUs: number }
  /**
   * Simulates a deploy: replaces each node by one with a new name and an empty disk, `generations` times
   * (`sim/run/deploys.ts`). An old node that is stopped gracefully keeps serving for `drainUs`. One that tries to leave
   * the cluster is killed after that time.
   */
  | {
      readonly do: 'deploy'
      readonly order: (typeof DEPLOY_ORDERS)[number]
      readonly stop: (typeof DEPLOY_STOPS)[number]
      readonly drainUs: number
      readonly generations: number
    }
  /** Until the faults end, Redis clients send pipelines, and others read their keys (`sim/pipelines`). */
  | { readonly do: 'pipelines'; readonly operationsPerSecond: number }
  /** Until the faults end, clients add the jobs of a queue, and run them (`sim/job-queue`). */
  | { readonly do: 'job-queue'; readonly operationsPerSecond: number }
  /** Until the faults end, clients on all nodes publish, subscribe and unsubscribe (`sim/pubsub`). */
  | { readonly do: 'pubsub'; readonly operationsPerSecond: number }
  /** Until the faults end, clients append to lists in several partitions, and read them (`sim/two-phase`). */
  | { readonly do: 'list-append'; readonly operationsPerSecond: number }
  /** Removes machines permanently, even a quorum, and has an operator recover the cluster. At most once in a run. */
  | { readonly do: 'recover'; readonly lost: readonly NodeSelector[] }
  | {
      readonly do: 'disk'
      readonly node: NodeSelector
      readonly fault: DiskFault
      readonly forUs: number | undefined
      readonly factor: number | undefined
      /** Whether the step is skipped if a group could lose its majority of voters. */ readonly ifSpared: boolean
    }
  /** Sets `count` keys, cold-0, cold-1 and so on, that no other client uses. */
  | { readonly do: 'cold-keys'; readonly count: number }
  /**
   * Damages a record in a node's segment log, leaving a good copy of each value on another node. Two values of `kind`
   * affect all nodes instead: `every-replica` destroys all copies, and `no-majority` gives each other node a different
   * well-formed value. Without `key`, the record is chosen at random, and the step is skipped if no record is suitable.
   */
  | {
      readonly do: 'damage'
      readonly node: NodeSelector
      readonly kind: CorruptionKind | 'every-replica' | 'no-majority'
      readonly key: string | undefined
    }
  /** Saves the durable content of the node's disk under a name, for `restore` and `copy`. */
  | { readonly do: 'image'; readonly node: NodeSelector; readonly as: string }
  /** Crashes the node, replaces the content of its disk with the image, and starts the node again. */
  | { readonly do: 'restore'; readonly node: NodeSelector; readonly from: string }
  /**
   * Starts another process on a copy of the node's disk (its current content, or the image `from`), at another address.
   * This happens with restored backups and cloned machines. The process is restarted whenever it exits. It must never
   * become ready, because the cluster must detect that its disk is a copy.
   */
  | { readonly do: 'copy'; readonly node: NodeSelector; readonly from: string | undefined }

/**
 * - `stall`: nothing is flushed.
 * - `slow`: flushes take `factor` times as long.
 * - `full`: no free space is left, except for the reserve that a node keeps for deletions and compactions.
 * - `out-of-space`: even that reserve is nearly used up.
 * - `fsync-error`: the next flush fails. `fsync-error-lands`: the same, but its data are on the disk after a restart.
 * - `read-error`: reads fail.
 * - `bit-rot-log`, `bit-rot-data`, `bit-rot-meta`: one bit flips in a log record, in a client's value, or in another
 *   record.
 * - `lies`: flushes are acknowledged, but their data are lost in the next crash.
 */
export type DiskFault =
  | 'stall'
  | 'slow'
  | 'full'
  | 'out-of-space'
  | 'fsync-error'
  | 'fsync-error-lands'
  | 'read-error'
  | 'bit-rot-log'
  | 'bit-rot-data'
  | 'bit-rot-meta'
  | 'lies'

export const ROLLING_ORDERS = ['start-first', 'stop-first'] as const
/**
 * With these orders, the new nodes start first, and then the oldest ones are stopped gracefully without any check. In
 * `scale-in`, one more node than the cluster has is started, and each is stopped when the previous one has exited. In
 * `blue-green`, all old nodes are stopped at once.
 */
export const HANDOVER_ORDERS = ['scale-in', 'blue-green'] as const
export const DEPLOY_ORDERS = [...ROLLING_ORDERS, ...HANDOVER_ORDERS] as const
/**
 * The ways in which a simulated rolling deploy stops an old node. With `power-off`, unlike `kill`, peers do not see the
 * node's connections close.
 */
export const DEPLOY_STOPS = ['graceful', 'kill', 'power-off', 'leave'] as const
