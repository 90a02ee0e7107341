import { isPeerId, withoutPeer, withPeer } from '../../../base/index.ts'
import type { ClusterId, KvErrorDetail, Multiaddr, PeerId } from '../../../base/index.ts'
import { quorumOf } from '../../../core/replication/index.ts'
import { SIGHTING_ADDRESS_COUNT_MAX, SIGHTING_COUNT_MAX } from '../../../../protocols/cluster/index.ts'
import type { Sighting } from '../../../../protocols/cluster/index.ts'
import { UNEXPECTED_PEER } from '../../../ports/index.ts'
import type { OtherCluster } from '../../../ports/index.ts'
import type { Hello } from '../connections/link.ts'
import { DEFERRABLE, type Timer } from '../../timers.ts'
import type { PeersContext } from './context.ts'
import type { PeerManager } from './peer-manager.ts'

/** How often sightings of other clusters are refreshed and sent to the members, in ms. */
const ROUND_MS = 10_000
/** A node of another cluster is dialled once no member is known to have seen it for this many ms. */
const DIAL_AFTER_MS = 25_000
/**
 * Sightings of other clusters' nodes are not forwarded once they are older than this many ms. Otherwise a sighting
 * could come back to a member at which it has already expired.
 */
const FORWARDED_AGE_MS_MAX = 45_000
/**
 * A sighting (a report that a node of another cluster was seen) expires after this many ms. That leaves time to dial
 * the node three times.
 */
const EXPIRES_MS = 60_000
/**
 * An unknown peer at a member's address is dialled only when it has been there for this many ms. By then a node that
 * was just started has found the cluster that it was told to join, and cannot join this one by mistake.
 */
const SETTLED_MS = 3000
/** After a restart, the only member of a cluster waits at most this many ms for the nodes at its seed addresses. */
const SEARCH_MS_MAX = 5000

const SEARCHING = 'it is checking whether the nodes that it was told to join belong to another cluster'
const HOW_TO_RESOLVE =
  'keep one; stop the nodes of the other, move their data directories away, and start them with --join (docs/how-to/health-checks.md, "Two clusters")'

type Seen = Omit<Sighting, 'agoMs'> & { seenMs: number }

/**
 * Knows the other clusters with this cluster's name that any member has met lately (`DESIGN.md`, "Two clusters"),
 * and decides whether this node may serve beside them.
 */
export class DuplicateClusterDetector {
  readonly #node: PeersContext
  readonly #peers: PeerManager
  /** Nodes of other clusters that this node has seen, by peer id. At most `SIGHTING_COUNT_MAX`. */
  readonly #seen = new Map<PeerId, Seen>()
  /**
   * Members whose addresses now lead to a different node, possibly of another cluster. Each maps to the time at which
   * to dial those addresses and find out which node it is.
   */
  readonly #displaced = new Map<PeerId, number>()
  /** The sighted peers that this node has met at an address that it was told to join. */
  readonly #seeds = new Set<PeerId>()
  readonly #displacedTimer: Timer
  readonly #roundTimer: Timer
  /** Until when this node may still wait for its seeds. Undefined once it no longer does. */
  #searchUntilMs: number | undefined
  /** Why this node rejects clients' requests. Undefined while it serves them. */
  rejection: string | undefined

  constructor(node: PeersContext, peers: PeerManager) {
    this.#node = node
    this.#peers = peers
    const { cluster, options, turn, timers } = node
    timers.poll((nowMs) => {
      if (this.#seen.size > 0 || this.rejection !== undefined) this.#decide(nowMs)
    })
    this.#displacedTimer = timers.add('examine displaced members', (nowMs) => this.#examineDue(nowMs))
    this.#roundTimer = timers.every('renew sightings', ROUND_MS, (nowMs) => this.#renewAll(nowMs))
    // An instance that ran alone before must not take writes in the moment before it meets the others.
    if (cluster.memberCount === 1 && (options.join.length > 0 || options.mdns === true)) {
      this.#searchUntilMs = turn.nowMs + SEARCH_MS_MAX
      this.rejection = SEARCHING
    }
  }

  /** The error for a new watch, subscription or publication, which would silently miss the other cluster's clients. */
  get conflict(): KvErrorDetail | undefined {
    const reason = this.rejection
    return reason === undefined || reason === SEARCHING ? undefined : { code: 'not_ready', reason }
  }

  get all(): OtherCluster[] {
    const byCluster = Map.groupBy(this.#seen.values(), ({ clusterId }) => clusterId)
    return [...byCluster.keys()].sort().map((id) => {
      const nodes = byCluster.get(id)!.sort((a, b) => (a.name < b.name ? -1 : 1))
      return {
        id,
        memberCount: Math.max(nodes.length, ...nodes.map(({ memberCount }) => memberCount)),
        nodes: nodes.map(({ name, multiaddrs: [multiaddr] }) => ({ name, multiaddr }))
      }
    })
  }

  /** A peer has sent a handshake with another cluster's id. The transport has checked its secret. */
  onForeignPeer(
    peer: PeerId,
    { clusterId, clusterName, name, multiaddrs, memberCount = 1, runningCount = 1 }: Hello,
    nowMs: number
  ): void {
    const { cluster, options, transport } = this.#node
    if (clusterId === undefined || clusterName !== cluster.map?.clusterName || cluster.entry.isRevoked(peer)) return
    const dialled = multiaddrs.filter((multiaddr) => transport.peerAt(multiaddr) === peer)
    // Without a secret anyone can connect and claim to be from another cluster. So a peer that would need an invite
    // is believed only if this node has dialled it itself, or has seen it before.
    const isKnown = dialled.length > 0 || this.#seen.has(peer)
    if (options.hasSecret !== true && !cluster.entry.isOpenTo(peer) && !isKnown) return
    const addresses = [...new Set([...dialled, ...multiaddrs])].slice(0, SIGHTING_ADDRESS_COUNT_MAX)
    this.#take({ peer, clusterId, name, multiaddrs: addresses, memberCount, runningCount, seenMs: nowMs })
  }

  /** Records the nodes of other clusters that another member reports to have seen. */
  recordSightings(sightings: readonly Sighting[], nowMs: number): void {
    for (const { agoMs, ...sighting } of sightings)
      if (agoMs < FORWARDED_AGE_MS_MAX && sighting.clusterId !== this.#node.cluster.clusterId)
        this.#take({ ...sighting, seenMs: nowMs - agoMs })
  }

  #take(seen: Seen): void {
    const known = this.#seen.get(seen.peer)
    if (known === undefined ? this.#seen.size >= SIGHTING_COUNT_MAX : known.seenMs > seen.seenMs) return
    // Ignore a peer that now claims a different cluster than before, so that it cannot flood this node's log with
    // warnings. A real node's disk never changes its cluster.
    if (known !== undefined && known.clusterId !== seen.clusterId) return
    if (!this.#has(seen.clusterId)) this.#warn(seen)
    if (known === undefined) this.#roundTimer.start(0, DEFERRABLE)
    this.#seen.set(seen.peer, seen)
  }

  #has(id: ClusterId): boolean {
    return [...this.#seen.values()].some(({ clusterId }) => clusterId === id)
  }

  #warn({ clusterId, name, multiaddrs, memberCount }: Seen): void {
    const { cluster, log } = this.#node
    log.warn(
      `there are two clusters with this name, each with its own data, and nothing merges them: ${HOW_TO_RESOLVE}`,
      {
        clusterId: cluster.clusterId,
        members: cluster.map?.members.length,
        otherClusterId: clusterId,
        otherMembers: memberCount,
        otherNode: name,
        otherAddresses: multiaddrs.join(' '),
        warningCode: 'GOKEYDB_TWO_CLUSTERS'
      }
    )
  }

  /**
   * If another node has responded at a member's address, schedules a dial to identify it. The failed dial was for a
   * specific peer id, so it was aborted before a handshake could reveal that node's cluster.
   */
  onDialFailed(target: PeerId | Multiaddr, reason: string, nowMs: number): void {
    const peer = (isPeerId(target) ? target : target.split('/p2p/').at(-1)) as PeerId
    if (!reason.includes(UNEXPECTED_PEER) || !this.#node.cluster.isMember(peer)) return
    this.#displacedTimer.startBy(this.#displaced.getOrInsert(peer, nowMs + SETTLED_MS), DEFERRABLE)
  }

  #examineDue(nowMs: number): void {
    for (const [peer, atMs] of this.#displaced) {
      if (nowMs < atMs) this.#displacedTimer.startBy(atMs, DEFERRABLE)
      else if (this.#displaced.delete(peer) && !this.#node.transport.isConnected(peer)) this.#examine(peer)
    }
  }

  #renewAll(nowMs: number): void {
    for (const seen of this.#seen.values()) this.#renew(seen, nowMs)
    const sightings = [...this.#seen.values()]
      .map(({ seenMs, ...sighting }) => ({ ...sighting, agoMs: Math.ceil(nowMs - seenMs) }))
      .filter(({ agoMs }) => agoMs < FORWARDED_AGE_MS_MAX)
    if (sightings.length === 0) return
    for (const peer of this.#peers.audience()) this.#node.outbox.cluster(peer, { kind: 'sightings', sightings })
  }

  #decide(nowMs: number): void {
    const { cluster, log } = this.#node
    if (nowMs >= (this.#searchUntilMs ?? 0) || this.#peers.discovery.sources.findUnsearchedAddress() === undefined)
      this.#searchUntilMs = undefined
    const rival = this.#findRival()
    const wasRejecting = this.conflict !== undefined
    if (rival === undefined) {
      if (wasRejecting) log.info('this node serves again: the other cluster is gone or smaller')
      this.rejection = this.#searchUntilMs === undefined ? undefined : SEARCHING
      return
    }
    this.rejection = `it was told to join or to expect other nodes, but ${rival.name} belongs to a second cluster named "${cluster.map?.clusterName}", with other data: ${HOW_TO_RESOLVE}`
    if (!wasRejecting)
      log.error(`this node rejects requests: ${this.rejection}`, { warningCode: 'GOKEYDB_SPLIT_BRAIN' })
  }

  /** A node of another cluster that this node was told to meet, if that cluster is at least as large as this one. */
  #findRival(): Seen | undefined {
    const { cluster, options } = this.#node
    const { map } = cluster
    if (map === undefined) return undefined
    const { origin, hasSecret = false } = options
    for (const peer of this.#peers.discovery.sources.connectedSeeds()) if (this.#seen.has(peer)) this.#seeds.add(peer)
    const expectedCount = origin.kind === 'expecting' ? origin.count : origin.kind === 'named' ? origin.peers.length : 0
    const expectsMore = map.members.filter(({ peer }) => peer !== undefined).length < expectedCount
    // The quorum is a lower bound, so that a member that has just restarted does not yield to a single node.
    const ownCount = Math.max(cluster.contacts.runningCount, quorumOf(map.systemVoters.length))
    const seen = [...this.#seen.values()]
    return seen.find(({ peer, clusterId, runningCount }) => {
      if (!expectsMore && !this.#seeds.has(peer)) return false
      const seedCount = seen.filter((other) => other.clusterId === clusterId && this.#seeds.has(other.peer)).length
      // Without a secret, anyone can claim any number of members.
      return Math.max(seedCount, hasSecret ? runningCount : 1) >= ownCount
    })
  }

  /**
   * Dials a member's addresses, to find out whether a node of another cluster is listening there. Skips this node's own
   * addresses, those of connected peers, and those at which such a node was already found.
   */
  #examine(member: PeerId): void {
    const { transport, effects } = this.#node
    const records = this.#peers.membership.members().map(({ record }) => record)
    const known = new Set([
      ...transport.multiaddrs().map(withoutPeer),
      ...records.flatMap(({ peer, multiaddrs }) => (transport.isConnected(peer) ? multiaddrs : [])),
      ...[...this.#seen.values()].flatMap(({ multiaddrs }) => multiaddrs)
    ])
    for (const multiaddr of records.find(({ peer }) => peer === member)?.multiaddrs ?? [])
      if (!known.has(multiaddr)) effects.emit({ kind: 'dial', multiaddr })
  }

  #renew(seen: Seen, nowMs: number): void {
    const { transport, effects, log } = this.#node
    const { peer, clusterId, multiaddrs, seenMs } = seen
    // While a connection to the other cluster's node is open, count that node as just seen. A dead connection cannot
    // mislead for long: `HandshakeManager` closes it within half a minute.
    if (transport.isConnected(peer)) seen.seenMs = nowMs
    else if (nowMs - seenMs >= EXPIRES_MS) {
      this.#seen.delete(peer)
      this.#seeds.delete(peer)
      if (!this.#has(clusterId)) log.info('the other cluster with this name is gone', { otherClusterId: clusterId })
    } else if (nowMs - seenMs >= DIAL_AFTER_MS)
      for (const multiaddr of multiaddrs) effects.emit({ kind: 'dial', multiaddr: withPeer(multiaddr, peer) })
  }
}
