import type { BriefMember, Overview, RelayedPeer } from './reports/index.ts'

/** A member of the cluster map. */
export interface MemberState extends Omit<BriefMember, 'relayed'> {
  /**
   * The zone in which this member wants the partitions' masters to be (its `--prefer-zone`). The cluster may use
   * another zone.
   */
  readonly preferredZone?: string
  /**
   * False while the configuration file lists this member's name, but no node has joined under it. That is so at first,
   * and again after the node with that name was declared lost.
   */
  readonly hasJoined: boolean
  /** Whether the member's process seems to run. After a kill this is false at once, seconds before `health` changes. */
  readonly running: boolean
  /** Whether the member's process runs, but a write to its disk does not complete. */
  readonly diskHangs: boolean
  /**
   * For how many seconds (an integer) the member has been dead or stopped. Undefined if it is present, or if this node
   * has never heard of it.
   */
  readonly goneSeconds: number | undefined
  /**
   * Seconds (an integer) by which the member's clock is ahead of the cluster's time; negative if it is behind.
   * Undefined if this node has no reading of its clock.
   */
  readonly clockAheadSeconds: number | undefined
}

/** Two running members that have no direct route to each other. */
export interface RelayedLink {
  readonly members: readonly [string, string]
  /** The member that relays traffic between the two `members`. Undefined while they are looking for a new relay. */
  readonly through: string | undefined
  /** The running members that both ends of the link reach directly, and that could therefore relay for them. */
  readonly possibleRelays: readonly string[]
}

/**
 * The zones whose failure would disconnect two members in other zones, because all members that could relay between the
 * two are in the failed zone.
 */
export const zonesOfRelays = <Member>(
  links: ReadonlyArray<{ readonly members: readonly Member[]; readonly possibleRelays: readonly Member[] }>,
  zoneOf: (member: Member) => string | undefined
): string[] =>
  links.flatMap(({ members, possibleRelays }) => {
    const [zone, ...others] = new Set(possibleRelays.map(zoneOf))
    return zone === undefined || others.length > 0 || members.some((member) => zoneOf(member) === zone) ? [] : zone
  })

/** The relayed links of the member `name`, sorted by the name of the other end. */
export const relayedOf = (links: readonly RelayedLink[], name: string): RelayedPeer[] =>
  links
    .filter(({ members }) => members.includes(name))
    .map(({ members: [one, other], through }) => ({ to: one === name ? other : one, through }))
    .sort((a, b) => (a.to < b.to ? -1 : 1))

/** Another cluster with the same name and secret, which a member has met within the last minute. */
export interface OtherCluster {
  readonly id: string
  readonly memberCount: number
  /** The other cluster's members that were sighted. */
  readonly nodes: ReadonlyArray<{ readonly name: string; readonly multiaddr: string | undefined }>
}

/** A Raft group, with members by name. */
export interface GroupState {
  /** The last known master. Undefined if there is none, or if it is believed to be gone. */
  readonly master: string | undefined
  readonly term: number | undefined
  /** The actual voters if this node knows them, otherwise the desired ones. */
  readonly voters: readonly string[]
  /** The members with a replica that has all data, voting or not. */
  readonly holders: readonly string[]
  /** The members that are to get a replica, and do not have all of it yet. */
  readonly arriving: readonly string[]
  /**
   * The members with a replica that the master cannot count on: they do not respond to it, or their data is unusable.
   */
  readonly unavailable: readonly string[]
  /** The members with a replica whose disks are too full for new values. */
  readonly full: readonly string[]
  /**
   * Whether this description of the Raft group comes from a replica on this node, and not from another node's report. A
   * local replica learns of a new master without delay.
   */
  readonly isLocal: boolean
}

export interface PartitionState extends GroupState {
  readonly id: number
  readonly buckets: { readonly first: number; readonly last: number }
}

/** A partition's master and Raft term, as other members have reported them in a survey. */
export interface MasterNews {
  readonly id: number
  readonly master: string
  readonly term: number
  /**
   * The members that are still receiving a replica of this partition. Only voters of the Raft group that stores the
   * cluster map report this, and only to nodes that get no reports from the partitions' masters.
   */
  readonly arriving: readonly string[] | undefined
}

/** A node's local view of its cluster. It has no counters, so it stays the same while nothing happens. */
export interface ClusterState {
  readonly epoch: number
  /** The members of the cluster map, sorted by name. */
  readonly members: readonly MemberState[]
  readonly relayed: readonly RelayedLink[]
  readonly otherClusters: readonly OtherCluster[]
  /**
   * The names of the members without replicas that are connected to this node, or are this node. Absent if there are
   * none.
   */
  readonly withoutReplicas?: readonly string[]
  /** The partitions, in the order of their buckets. */
  readonly partitions: readonly PartitionState[]
  /** The group that replicates the cluster map. Its master is the coordinator. */
  readonly system: GroupState
  /**
   * Whether the masters of all partitions send their status reports to this node. If not, it knows little about the
   * partitions of which it has no replica.
   */
  readonly hearsMasters: boolean
  /**
   * This node's setting `tuning.replace_after_ms`: how long a member may be gone before its replicas are moved to other
   * members.
   */
  readonly replaceAfterMs: number
  /**
   * Whether `master_slaves` places the replicas of the partitions. They are then not moved away from a member that is
   * gone.
   */
  readonly isPlacedByFile: boolean
  /** Whether the cluster is set to three or more replicas and has had three members, but only two are left. */
  readonly hasShrunkToTwo?: boolean
  /** The zone in which the cluster keeps its masters, if there is one. */
  readonly preferredZone?: string | undefined
  readonly plan: Overview['plan']
}
