import type { ClusterId, NodeName, PeerId } from '../../base/index.ts'
import type { ClusterMap, ClusterMessage, BootstrapStatus, RejectionCode } from '../../../protocols/cluster/index.ts'
import type { BootstrapRecord } from '../../../protocols/disk/index.ts'
import type { GivenZones } from './member-steps.ts'
import type { InitialShape } from './map.ts'

/**
 * How a node takes part in bootstrapping a cluster (`BOOTSTRAP.md`, "Bootstrap protocol"):
 * - The `first-listed` node of the configuration file proposes the cluster.
 * - The other nodes in that file are `named`, and accept the proposal.
 * - A `lone` node has no configuration file, no `join` option and no data. It bootstraps a cluster immediately.
 * - A `joiner` was started with `join`, and never bootstraps a cluster.
 * - An `expecting` node was started with `expect`, and bootstraps a cluster together with others like it.
 */
export type BootstrapRole = 'first-listed' | 'named' | 'lone' | 'joiner' | 'expecting'

/** A node that could be one of the initial members of a new cluster, as its handshake describes it. */
export interface BootstrapNode {
  readonly zones?: GivenZones | undefined
  readonly peer: PeerId
  readonly name: NodeName
  /** The highest cluster version (feature level) that the node's release supports. */
  readonly clusterVersion: number
}

/** The status that a node sends to its bootstrap peers, without the list of its neighbours. */
export type OwnStatus = Omit<BootstrapStatus, 'kind' | 'neighbours'>

/**
 * A connected node that was started with `--expect` and, like this node, has no cluster yet. Includes the last
 * bootstrap status that it sent.
 */
export interface BootstrapPeer extends BootstrapNode {
  readonly status: OwnStatus
}

/** The settings that a process takes from its configuration; constant while the process runs. */
export interface BootstrapSetup extends InitialShape {
  readonly role: BootstrapRole
  readonly ownName: NodeName
  readonly ownPeer: PeerId
  readonly ownZones?: GivenZones
  /**
   * All nodes that the configuration names, in its order. For a lone node, only its own name. Empty for a joiner
   * without a configuration file.
   */
  readonly names: readonly NodeName[]
  /**
   * The configuration's `cluster` section in a normalised form: it is equal on two nodes if their sections have the
   * same meaning.
   */
  readonly configuration: string
  /** The cluster version with which this node would bootstrap a cluster. Default: 1. */
  readonly clusterVersion?: number
  /**
   * A random cluster id that is generated at each start. Used if this node has not proposed or bootstrapped a cluster
   * before.
   */
  readonly freshClusterId: ClusterId
  /** The settings for a bootstrap with an expected node count. Only for an `expecting` node. */
  readonly expected?: {
    /** How many nodes must agree to bootstrap the cluster, including this one. */
    readonly count: number
    /** For each partition, the positions in `members` of its first replicas, the preferred master first. */
    readonly place: (members: readonly BootstrapNode[]) => ReadonlyArray<readonly number[]>
  }
}

/** The bootstrap state that this node reads from its disk when it starts. */
export interface StoredBootstrapState {
  readonly record: BootstrapRecord
  /** The id of the cluster whose map this node has stored. Undefined if the node has no cluster map yet. */
  readonly clusterId: ClusterId | undefined
}

/** The bootstrap phase of a node that was started with `--expect`, while it gathers peers and has no cluster yet. */
export interface ExpectingPhase {
  readonly kind: 'gathering'
  readonly bootstrapPeers: ReadonlyMap<PeerId, BootstrapPeer>
  /**
   * Why a cluster may exist already, as text for operators. Empty if peer discovery has finished without finding one.
   */
  readonly blocker: string
  /**
   * The first cluster map in this node's current proposal, whose number is `BootstrapRecord.round`. Undefined once that
   * proposal is withdrawn.
   */
  readonly proposal: ClusterMap | undefined
}

export type ExpectingInput =
  | { readonly kind: 'status'; readonly bootstrapPeer: BootstrapPeer }
  /** A bootstrap peer has disconnected, become unresponsive, or joined a cluster. */
  | { readonly kind: 'absence'; readonly peer: PeerId }
  | { readonly kind: 'blocker'; readonly blocker: string }

export type BootstrapPhase =
  | ExpectingPhase
  /**
   * This node has neither proposed nor accepted a cluster yet. The first node in the configuration file waits for the
   * others to connect. The other nodes wait for a proposal or a cluster map.
   */
  | { readonly kind: 'waiting' }
  | {
      readonly kind: 'proposing'
      readonly clusterId: ClusterId
      /**
       * The nodes in the configuration file from which this process has received a handshake. The proposal to bootstrap
       * the cluster is sent to these nodes, and retried.
       */
      readonly introduced: ReadonlyMap<NodeName, PeerId>
      /** Nodes of the configuration that have accepted the proposal. Their acceptance is durable. */
      readonly acceptances: ReadonlyMap<NodeName, PeerId>
      /** The zones of the nodes that have accepted this node's proposal of a new cluster. */
      readonly zones?: ReadonlyMap<NodeName, GivenZones>
      /** For each peer that has accepted another cluster before, the id of that cluster. */
      readonly promised: ReadonlyMap<PeerId, ClusterId>
      /** The time at which enough nodes had accepted the proposal, or undefined if that has not happened yet. */
      readonly majorityAtMs: number | undefined
      readonly resendAtMs: number
    }
  /**
   * This node has accepted the proposal of cluster `clusterId`. It rejects other clusters, unless a proposal names
   * `clusterId` in `supersedes`.
   */
  | { readonly kind: 'promised'; readonly clusterId: ClusterId }
  /** This node will not bootstrap a cluster, and waits for the map of any existing one. */
  | { readonly kind: 'joining' }
  /** This node holds the map of a bootstrapped cluster. */
  | { readonly kind: 'member'; readonly clusterId: ClusterId }

export interface BootstrapState {
  readonly record: BootstrapRecord
  readonly phase: BootstrapPhase
}

/**
 * An event for the bootstrap state machine (`stepBootstrap`). `name` is the name that the peer sent in its handshake.
 */
export type BootstrapInput = ExpectingInput | (Sender & PeerInput) | { readonly kind: 'tick' }

type Sender = Pick<BootstrapNode, 'peer' | 'name'>

type PeerInput =
  | { readonly kind: 'hello'; readonly clusterName: string; readonly clusterId: ClusterId | undefined }
  | {
      readonly kind: 'proposal'
      readonly clusterId: ClusterId
      readonly configuration: string
      readonly supersedes: ClusterId | undefined
    }
  | { readonly kind: 'acceptance'; readonly clusterId: ClusterId; readonly zones?: GivenZones }
  /**
   * A peer has rejected this node. `isBootstrapped` is true if the peer is a member of cluster `clusterId`, as opposed
   * to having only accepted the proposal to form it.
   */
  | {
      readonly kind: 'rejection'
      readonly code: RejectionCode
      readonly clusterId: ClusterId | undefined
      readonly isBootstrapped?: boolean
    }
  | { readonly kind: 'map'; readonly map: ClusterMap }

/**
 * An action that the caller of the bootstrap state machine has to execute. The order matters: the message of a `send`,
 * `announce` or `offer-map` may be sent only when every `persist`, `bootstrap` and `adopt` before it is durable. If a
 * message promises to join a proposed cluster, the same list of actions has the `persist` that stores the promise.
 */
export type BootstrapEffect =
  | { readonly kind: 'persist'; readonly record: BootstrapRecord }
  | { readonly kind: 'send'; readonly peer: PeerId; readonly message: ClusterMessage }
  /** Send this node's updated bootstrap status (`ownStatus`) to all connected nodes that were started with `expect`. */
  | { readonly kind: 'announce' }
  /** Send this node's newest map to the peer. */
  | { readonly kind: 'offer-map'; readonly peer: PeerId }
  /** Create the cluster: store this first map and the cluster's id in one atomic batch. */
  | { readonly kind: 'bootstrap'; readonly map: ClusterMap }
  /**
   * Store this map of an existing cluster, and that cluster's id, in one atomic batch. This node then belongs to the
   * cluster.
   */
  | { readonly kind: 'adopt'; readonly map: ClusterMap }
  /** Call `stepBootstrap` with a `tick` at this time. An earlier call does no harm. */
  | { readonly kind: 'wake'; readonly atMs: number }

export interface BootstrapStep {
  readonly state: BootstrapState
  readonly effects: readonly BootstrapEffect[]
}

/**
 * How long the first-listed node waits for the other nodes once a majority has accepted, in ms, so that as many nodes
 * as possible are in the first map. With a higher value, a cluster with a missing node starts later. With a lower
 * value, nodes that are a little late have to be added one by one afterwards.
 */
export const BOOTSTRAP_GRACE_MS = 1500
/**
 * The node that is listed first in the configuration file proposes the cluster's bootstrap. It resends unacknowledged
 * proposals after this many ms, because a full send queue might have dropped them.
 */
export const PROPOSAL_RETRY_MS = 1000
