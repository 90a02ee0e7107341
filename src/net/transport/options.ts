import type { PrivateKey } from '@libp2p/interface'
import type { Logger } from '../../base/index.ts'
import { channelLimits, snapshotLimits } from '../../ports/index.ts'
import type { NetworkIsolator } from './network-isolator.ts'

export interface TransportOptions {
  /** The node's identity; see `loadOrCreateIdentity`. */
  readonly privateKey: PrivateKey
  /** Multiaddrs to listen on; port 0 takes any free port. If empty, the node only dials. */
  readonly listen: readonly string[]
  /**
   * Addresses that are announced instead of the listen addresses (behind a NAT or a load balancer). If empty, the
   * listen addresses are announced.
   */
  readonly announce?: readonly string[]
  /** `cluster.secret`: only nodes with the same secret can complete the handshake. If undefined, any node can. */
  readonly secret: string | undefined
  /**
   * While the secret is being changed: the secret to dial with if a peer rejects `secret`. If `fallback.secret` is
   * undefined, that second dial uses no secret.
   */
  readonly fallback?: { readonly secret: string | undefined } | undefined
  /** The cluster's name. Used only in log messages. */
  readonly clusterName: string
  readonly logger: Logger
  /**
   * Whether the disk has a backlog of work (`NodeDisk.isBehind`). Incoming Raft snapshots wait while this returns true.
   * By default they never wait.
   */
  readonly isDiskBehind?: () => boolean
  /** Set if the fault lab may cut this node off from its peers. */
  readonly isolator?: NetworkIsolator | undefined
  readonly limits?: Partial<TransportLimits>
}

export interface TransportLimits {
  /**
   * Maximum number of connections; further inbound ones are rejected. In a full mesh of 200 nodes, each node needs 199.
   * In larger clusters, where a node only watches a few neighbours, each node needs about 25, and more for replication.
   * When a cluster is first formed, all N nodes in its configuration file join through the same seed node and connect
   * to each other. For a minute, each node then has N - 1 connections, or twice as many if all nodes dial each other at
   * the same time. Each connection costs tens of KB (`docs/internals/measurements.md`, "Connection cost").
   */
  readonly connectionsMax: number
  /**
   * Maximum number of inbound connections per second from one host. libp2p's default of 5 would reject nodes that start
   * together on one machine.
   */
  readonly inboundPerSecondMax: number
  /**
   * Maximum number of inbound handshakes in progress. A client that connects and sends nothing occupies one for
   * `handshakeTimeoutMs`.
   */
  readonly inboundPendingMax: number
  /**
   * Timeout of a handshake, of an inbound stream's negotiation, and of identify. A lower value frees silent
   * sockets sooner; a higher one helps slow links and overloaded nodes.
   */
  readonly handshakeTimeoutMs: number
  /** Maximum number of known peers, connected or not; further ones are ignored. */
  readonly peersMax: number
  readonly addressesPerPeerMax: number
  /**
   * Maximum number of simultaneous dials; further ones wait in a queue. With a higher value, a node joins a large
   * cluster faster, but makes many handshakes at once (10–40 ms CPU each).
   */
  readonly dialsMax: number
  /** Maximum number of dials that wait because `dialsMax` others are in progress. Further dials fail at once. */
  readonly dialsWaitingMax: number
  /** Timeout of a dial to all addresses of a peer. A handshake with an expected peer id extends it. */
  readonly dialTimeoutMs: number
  /** Timeout of a TCP connection attempt, and of a dial through a relay. */
  readonly addressDialTimeoutMs: number
  /** The backoff after the first failed dial, in ms. It doubles with each consecutive failure. */
  readonly backoffMsMin: number
  /**
   * The longest backoff between two dials of a peer, in ms. It bounds how long this node takes to notice that the peer
   * is back.
   */
  readonly backoffMsMax: number
  /**
   * The lifetime of a relay reservation, in ms. Expiry only frees reservations that are no longer renewed. All nodes
   * must use the same value, because each times its renewals by its own setting.
   */
  readonly reservationMs: number
  /** How often missing relay reservations are requested and expiring ones renewed, in ms. */
  readonly relayCheckMs: number
  /** Every this many ms, one of the relayed peers is dialled directly. */
  readonly directRetryMs: number
  readonly streamOpenTimeoutMs: number
  /** A stream with unsent bytes is reset if the peer reads nothing for this many ms. */
  readonly drainTimeoutMs: number
  /** A snapshot stream is aborted after this many ms without progress. */
  readonly snapshotStallMs: number
  /** Counts the inbound streams of one connection. */
  readonly snapshotsPerPeerMax: number
  /** Maximum number of inbound snapshot streams of all peers together. */
  readonly snapshotsMax: number
  /**
   * How long this node waits after a new connection, in ms, before it publishes its provider record (the DHT entry
   * through which other members find this node). The delay lets the newly connected peer enter the DHT's routing table
   * first.
   */
  readonly discoveryDelayMs: number
  /** How long to wait before publishing the provider record again if no peer accepted it, in ms. */
  readonly discoveryRetryMs: number
  /** Time in ms between two searches for members if this node already has connections. */
  readonly discoverySpacingMs: number
  /**
   * Minimum ms between two publications of this node's DHT provider record, which expires after 48 h. Also the minimum
   * between two refreshes of the DHT's routing table.
   */
  readonly discoveryIntervalMs: number
  readonly lookupTimeoutMs: number
  /**
   * Minimum ms between two DHT lookups of one peer. Also the minimum between two searches for members while this node
   * has no connections or has not published its provider record (otherwise `discoverySpacingMs` applies).
   */
  readonly lookupSpacingMs: number
  /**
   * Maximum unsent bytes per peer and channel (kind of traffic). If the channel's own limit
   * (`ChannelLimit.queueBytesMax`) is lower, that applies.
   */
  readonly sendQueueBytesMax: number
  /** Maximum number of simultaneous DHT lookups; further ones are ignored. */
  readonly lookupsMax: number
}

/** The defaults, for clusters of up to 300 nodes. They allow for 64 or more nodes on one host. */
export const transportLimits: TransportLimits = {
  connectionsMax: 1024,
  inboundPerSecondMax: 512,
  inboundPendingMax: 256,
  handshakeTimeoutMs: 20_000,
  peersMax: 4096,
  addressesPerPeerMax: 16,
  dialsMax: 32,
  dialsWaitingMax: 512,
  dialTimeoutMs: 5000,
  addressDialTimeoutMs: 2500,
  backoffMsMin: 50,
  backoffMsMax: 2000,
  reservationMs: 3_600_000,
  relayCheckMs: 1000,
  directRetryMs: 10_000,
  streamOpenTimeoutMs: 10_000,
  drainTimeoutMs: 10_000,
  snapshotStallMs: snapshotLimits.stallMs,
  snapshotsPerPeerMax: snapshotLimits.perPeerMax,
  snapshotsMax: snapshotLimits.totalMax,
  discoveryDelayMs: 1500,
  discoveryRetryMs: 15_000,
  discoverySpacingMs: 60_000,
  discoveryIntervalMs: 30 * 60_000,
  lookupTimeoutMs: 5000,
  lookupSpacingMs: 1000,
  sendQueueBytesMax: channelLimits.replication.queueBytesMax,
  lookupsMax: 8
}
