import { addressesToTell, compareLineage, newestMark } from '../../../base/index.ts'
import type { BatchNumber, LineageMark, NodeName, PeerId } from '../../../base/index.ts'
import type { KnownPeerRecord } from '../../../core/disk-format/index.ts'
import type { RejectionCode } from '../../../../protocols/cluster/index.ts'
import type { ClockReading } from '../../../../protocols/membership/index.ts'
import type { Effects, NodeOptions, TransportReader, Turn } from '../../../ports/index.ts'
import type { Hello, KnownBefore, Link, MemberWithoutReplicas } from './link.ts'
import type { Outbox } from './outbox.ts'
import { describeStaleDisk } from '../../partitions/index.ts'
import type { Timer, Timers } from '../../timers.ts'
import { hangUpGraceMs } from './hang-up-grace.ts'

/**
 * How often this node repeats its handshake to a peer that has not sent one, in ms. A handshake is lost if its stream
 * breaks. Without repetition, two connected nodes might never learn who the other is.
 */
const REPEAT_MS = 1000
/**
 * How long to wait for a peer's handshake, in ms. After that, the connection is closed, so that the peer is dialled
 * again.
 */
const HANDSHAKE_MS_MAX = 5000
/**
 * A process that runs on a copy of a node's disk can pass for that node. Once a peer's process has been connected for
 * this many ms, it counts as the original node. If it ran on a copy, members that know the original would have rejected
 * it by then, and it would have stopped.
 */
const UNCONTRADICTED_MS = 10_000
/**
 * How long the connection to a member of another cluster stays open, in ms. By then, the peer has read why it was
 * rejected, and the connection only wastes memory.
 */
const FOREIGN_MS_MAX = 30_000
/** How long a connection stays open after a rejection, in ms, so that the peer can read the reason. */
const REJECTION_READ_MS = 300

/**
 * The coordinator, which decides on admissions, admits a new node within this many ms if the two are connected. A node
 * that waits longer probably cannot reach the coordinator.
 */
const ADMITTED_WITHIN_MS = 3000

/** At most this many members without replicas are connected at once: half of the transport's connections. */
const WITHOUT_REPLICAS_MAX = 512

/** The rejection of a disk that lacks the newest known mark, by the result of `compareLineage`. */
const OTHER_DISK = {
  behind: ['disk_rolled_back', 'later processes of your node have connected here, and your disk has no record of them'],
  forked: ['identity_in_use', 'the last process with your identity that connected here had another disk']
} as const

/** The highest cluster version that the sender of a handshake knows. */
export const clusterVersionKnownBy = ({ knownClusterVersion = 1 }: Hello): number => knownClusterVersion

/** The highest cluster version to which the sender of a handshake lets its cluster rise. */
export const clusterVersionAllowedBy = (hello: Hello): number =>
  Math.min(clusterVersionKnownBy(hello), hello.clusterVersionMax ?? Infinity)

/** Whether a peer may talk to this node. `wait`: not yet, but this node's map may be too old to tell. */
export type AuthorizationResult = 'accept' | 'wait' | { readonly code: RejectionCode; readonly reason: string }

/** Makes this node ignore the peer's messages until its next handshake. */
const forgetHandshake = (link: Link) => Object.assign(link, { hello: undefined, accepted: false, hasWelcomed: false })

/** The part of a node's handshake that describes its cluster and its disk. */
export type SelfIntroduction = Omit<Hello, 'kind' | 'name' | 'multiaddrs' | 'http' | 'heardBatch'>

type HandshakeOptions = Pick<NodeOptions, 'name' | 'http' | 'invite' | 'hasNoReplicas'>

/** What this node stores about a peer's disk. */
type KnownDisk = Pick<KnownPeerRecord, 'heardBatch' | 'mark' | 'rolledBack'>

/** What `HandshakeManager` reads of `Cluster`, and what it reports to it. */
export interface HandshakeOwner {
  readonly introduction: SelfIntroduction
  /** The number of members in this node's map; undefined without one. */
  readonly memberCount: number | undefined
  /** See `MemberContacts`. */
  readonly contacts: { readonly runningCount: number }
  /**
   * Whether this node's own cluster map lists the peer. An unlisted peer can claim to belong to the same cluster, but
   * what it says about this node is ignored.
   */
  isMember(peer: PeerId): boolean
  /** Decides whether a peer may talk to this node, or is rejected because it is revoked or has no invite. */
  readonly entry: { authorize(peer: PeerId, hello: Hello): AuthorizationResult }
  /** See `LocalPeers`. */
  readonly localPeers: { proofFor(peer: PeerId): Uint8Array | undefined }
  /** A peer has sent a valid handshake, so this node can now send it messages. */
  onPeerIntroduced(peer: PeerId, hello: Hello): void
  /** A connected peer belongs to the same cluster as this node. */
  onPeerAccepted(peer: PeerId, hello: Hello): void
  /**
   * Called when this node rejects a peer. `name` is the peer's name. It is given if `HandshakeManager` does not keep
   * the peer's handshake, so that the name cannot be looked up.
   */
  onPeerRejected(peer: PeerId, code: RejectionCode, reason: string, name?: NodeName): void
}

export interface HandshakeParts {
  readonly cluster: HandshakeOwner
  readonly outbox: Outbox
  readonly transport: TransportReader
  readonly effects: Effects
  readonly turn: Turn
  readonly timers: Timers
  readonly events: {
    /** A peer's handshake names another cluster than this node's. The peer may be rejected afterwards. */
    onForeignPeer(peer: PeerId, hello: Hello): void
    /** This node has to store a newer mark of a member's disk, or the mark of a disk that it has rejected. */
    onMemberMarked(peer: PeerId): void
  }
  /** Supplies the clock reading that a peer's handshake requests (`ClusterTime`). */
  readonly time: {
    createClockResponse(requestedMs: number | undefined, nowMs: number): { readonly clock?: ClockReading }
  }
}

/**
 * The connected peers, what their handshakes say, and whether they belong to this node's cluster.
 *
 * A peer's key does not prove that the peer runs on the original disk, because a copy of the disk contains the same
 * key. So each process adds a random number, its mark, to its disk when it starts. Its handshakes contain the last
 * marks, called the disk's lineage. If a member's handshake lacks the newest mark that this node knows of that member,
 * the disk is a copy or an older state (`src/node/cluster/DESIGN.md`, "Identity of a disk").
 */
export class HandshakeManager {
  readonly #parts: HandshakeParts
  readonly #options: HandshakeOptions
  readonly #links = new Map<PeerId, Link>()
  /** The number of the newest durable storage batch that each peer ever announced. */
  readonly #heard = new Map<PeerId, BatchNumber>()
  /** The newest known mark of each member's disk. */
  readonly #marks = new Map<PeerId, LineageMark>()
  /** For each peer whose disk was rolled back, the newest mark of that disk, by which it is recognised. */
  readonly #rolledBack = new Map<PeerId, LineageMark>()
  readonly #knownBefore = new Map<PeerId, KnownBefore>()
  /**
   * For each member whose disk was found to be copied: the position of the `LineageMark` that this node last broadcast
   * to identify the original disk. Keeps the same mark from being broadcast twice.
   */
  readonly #copied = new Map<PeerId, number>()
  /** Runs while a connection needs a check. */
  readonly #timer: Timer

  /** @param known the records about other nodes that earlier processes of this node have stored */
  constructor(parts: HandshakeParts, options: HandshakeOptions, known: ReadonlyMap<PeerId, KnownDisk>) {
    this.#parts = parts
    this.#options = options
    this.#timer = parts.timers.add('check handshakes', (nowMs) => this.#check(nowMs))
    for (const [peer, { heardBatch, mark, rolledBack }] of known) {
      this.#heard.set(peer, heardBatch)
      if (mark !== undefined) this.#marks.set(peer, mark)
      if (rolledBack !== undefined) this.#rolledBack.set(peer, rolledBack)
    }
  }

  get #clusterId(): Hello['clusterId'] {
    return this.#parts.cluster.introduction.clusterId
  }

  get linkCount(): number {
    return this.#links.size
  }

  get peers(): readonly PeerId[] {
    return [...this.#links.keys()]
  }

  /** The peers about whose disks this node keeps facts, to detect a rolled-back or copied disk. */
  get knownDisks(): ReadonlySet<PeerId> {
    const all = [this.#heard, this.#marks, this.#rolledBack, this.#knownBefore, this.#copied]
    return new Set(all.flatMap((records) => [...records.keys()]))
  }

  isAccepted(peer: PeerId): boolean {
    return this.#links.get(peer)?.accepted === true
  }

  /** Connected peers of this cluster, except members without replicas. */
  accepted(): PeerId[] {
    return [...this.#links].flatMap(([peer, { accepted, hello }]) =>
      accepted && hello?.hasNoReplicas !== true ? [peer] : []
    )
  }

  /** The connected members without replicas. */
  membersWithoutReplicas(): MemberWithoutReplicas[] {
    return [...this.#links].flatMap(([peer, { accepted, hello, sinceMs }]) =>
      accepted && hello?.hasNoReplicas === true ? [{ peer, hello, sinceMs }] : []
    )
  }

  /** The last handshake of a connected peer. Undefined if none has arrived, or the peer was rejected for it. */
  helloOf(peer: PeerId): Hello | undefined {
    return this.#links.get(peer)?.hello
  }

  /** Names of the connected peers that have sent a handshake, of any cluster. Members without replicas own no name. */
  names(): NodeName[] {
    return [...this.#links.values()].flatMap(({ hello }) =>
      hello === undefined || hello.hasNoReplicas === true ? [] : hello.name
    )
  }

  /** The number of the newest durable storage batch that a peer ever announced, or 0 if it has announced none. */
  heardBatch(peer: PeerId): BatchNumber {
    return this.#heard.get(peer) ?? (0 as BatchNumber)
  }

  /** Called when a peer has accepted this process as the original node, not as a copy. */
  onWelcome(by: PeerId): void {
    const link = this.#links.get(by)
    if (link !== undefined) link.hasWelcomed = true
  }

  /**
   * Whether a member has accepted this process, by sending a `welcome`. Not cached: the sender of a `welcome` may
   * become a member only later.
   */
  get isWelcome(): boolean {
    return [...this.#links].some(([peer, { hasWelcomed }]) => hasWelcomed && this.isAuthoritative(peer))
  }

  diskOf(peer: PeerId): KnownDisk {
    return { heardBatch: this.heardBatch(peer), mark: this.#marks.get(peer), rolledBack: this.#rolledBack.get(peer) }
  }

  /** Whether an accepted peer would be a member by now if it could reach the coordinator (`ADMITTED_WITHIN_MS`). */
  isAdmissionOverdue(peer: PeerId, nowMs: number): boolean {
    const link = this.#links.get(peer)
    return link?.accepted === true && nowMs - link.sinceMs >= ADMITTED_WITHIN_MS
  }

  /**
   * Records the number of a peer's newest durable disk batch, which the peer has announced in a handshake or a probe. A
   * lower number later on shows that its disk was rolled back.
   */
  recordBatch(peer: PeerId, durableBatch: BatchNumber): void {
    if (durableBatch > this.heardBatch(peer)) this.#heard.set(peer, durableBatch)
  }

  /** Drops what is remembered of a peer. An open connection keeps its own state. */
  forget(peer: PeerId): void {
    this.#heard.delete(peer)
    this.#marks.delete(peer)
    this.#rolledBack.delete(peer)
    this.#knownBefore.delete(peer)
    this.#copied.delete(peer)
  }

  onConnected(peer: PeerId, nowMs: number): void {
    if (this.#links.has(peer)) return // a dial reused the open connection
    const link: Link = {
      hello: undefined,
      accepted: false,
      hasWelcomed: false,
      isShutOut: false,
      sinceMs: nowMs,
      sentMs: nowMs,
      heardBefore: this.heardBatch(peer)
    }
    this.#links.set(peer, link)
    this.#timer.startBy(nowMs + REPEAT_MS)
    this.#introduce(peer, link, nowMs)
  }

  onDisconnected(peer: PeerId): void {
    this.#links.delete(peer)
  }

  /**
   * Repeats handshakes and closes connections, depending on what the peer has sent:
   * - No handshake: this node repeats its own, and closes the connection after `HANDSHAKE_MS_MAX`.
   * - A handshake without a cluster id: the same, but only if this node belongs to a cluster.
   * - A handshake with another cluster's id: if this node belongs to a cluster, it closes the connection after
   *   `FOREIGN_MS_MAX`.
   *
   * Until a member has accepted this process, the handshake is also repeated to accepted peers that have sent no
   * `welcome`. This node's last handshake or the `welcome` may have been lost.
   */
  #check(nowMs: number): void {
    const { clusterId } = this.#parts.cluster.introduction
    const { isWelcome } = this
    const graceMs = hangUpGraceMs(this.#parts.cluster.memberCount ?? 0)
    for (const [peer, link] of this.#links) {
      const { hello, sinceMs, accepted } = link
      if (accepted ? isWelcome || link.hasWelcomed : hello !== undefined && clusterId === undefined) continue
      this.#timer.start(nowMs + REPEAT_MS)
      if (accepted) {
        this.#introduce(peer, link, nowMs)
        continue
      }
      const isForeign = hello?.clusterId !== undefined
      if (nowMs - sinceMs >= (isForeign ? FOREIGN_MS_MAX : HANDSHAKE_MS_MAX + graceMs))
        this.#parts.effects.emit({ kind: 'hang-up', peer })
      else if (!isForeign) this.#introduce(peer, link, nowMs)
    }
  }

  /**
   * Sends all peers a new handshake, and accepts those that belong to the same cluster. Called when this node's cluster
   * has changed, or its lineage.
   */
  repeatAll(nowMs: number): void {
    this.#timer.start(nowMs + REPEAT_MS)
    for (const [peer, link] of this.#links) {
      link.sinceMs = nowMs
      this.#introduce(peer, link, nowMs)
      this.#acceptIfSameCluster(peer, link)
      if (link.hello !== undefined) this.#noteIfForeign(peer, link.hello)
    }
  }

  #noteIfForeign(peer: PeerId, hello: Hello): void {
    const { cluster, events } = this.#parts
    const { clusterId } = cluster.introduction
    if (clusterId !== undefined && hello.clusterId !== undefined && hello.clusterId !== clusterId)
      events.onForeignPeer(peer, hello)
  }

  /**
   * Closes the connections of peers that are no longer authorized, because the cluster map has changed or their invites
   * have expired.
   */
  reauthorizePeers(nowMs: number): void {
    for (const [peer, link] of this.#links) if (link.hello !== undefined) this.#mayEnter(peer, link, link.hello, nowMs)
  }

  /**
   * Whether the peer is authorized to talk to this node. If not, its handshake is forgotten, so that its other messages
   * are ignored.
   */
  #mayEnter(peer: PeerId, link: Link, hello: Hello, nowMs: number): boolean {
    const { cluster, outbox } = this.#parts
    const verdict = cluster.entry.authorize(peer, hello)
    if (verdict === 'accept') return true
    if (verdict !== 'wait') {
      this.#introduce(peer, link, nowMs) // the peer needs the handshake's epoch to evaluate the rejection
      outbox.cluster(peer, { kind: 'reject', ...verdict, clusterId: cluster.introduction.clusterId })
      cluster.onPeerRejected(peer, verdict.code, verdict.reason, hello.name)
      link.isShutOut = true
    }
    if (link.isShutOut || link.hello !== undefined) this.#hangUpSoon(link, nowMs)
    forgetHandshake(link)
    return false
  }

  /**
   * Called when the cluster map has changed. Trusts connected peers that have become members, and remembers the marks
   * that identify their disks (`LineageMark`).
   */
  onMapChanged(nowMs: number): void {
    for (const [peer, { accepted, hello, sinceMs }] of this.#links) {
      if (!accepted || hello === undefined) continue
      this.#trust(peer, hello)
      this.#remember(peer, hello, nowMs - sinceMs >= UNCONTRADICTED_MS)
    }
  }

  #trust(peer: PeerId, hello: Hello): void {
    const { cluster, effects } = this.#parts
    effects.emit({ kind: 'trust', peer, isMember: cluster.isMember(peer) || hello.hasNoReplicas === true })
  }

  hello(from: PeerId, hello: Hello, nowMs: number): void {
    const link = this.#links.get(from)
    if (link === undefined || link.isShutOut) return
    this.#noteIfForeign(from, hello)
    const { durableBatch, version, knownClusterVersion: known = 1 } = this.#parts.cluster.introduction
    if (hello.version < 1 || hello.version > known) {
      const reason = `this node knows cluster versions up to ${known}, and the cluster of ${hello.name} is at ${hello.version}: upgrade this node`
      return this.reject(from, 'version', reason)
    }
    if (clusterVersionKnownBy(hello) < version) return this.#rejectOlder(from, link, hello, version, nowMs)
    if (!this.#mayEnter(from, link, hello, nowMs)) return
    const needsPlace = hello.hasNoReplicas === true && !link.accepted
    if (needsPlace && this.membersWithoutReplicas().length >= WITHOUT_REPLICAS_MAX) {
      const reason = `${WITHOUT_REPLICAS_MAX} members without replicas are connected here, which is the most; let further applications use connect()`
      this.reject(from, 'cluster_full', reason)
      return this.#hangUpSoon(link, nowMs)
    }
    if (hello.heardBatch > durableBatch && this.#isAuthoritative(from, hello)) {
      const evidence = `${hello.name} knows that this node announced batch ${hello.heardBatch} as durable, and the disk ends at batch ${durableBatch}`
      return this.#parts.turn.fatal(describeStaleDisk(evidence))
    }
    if (link.hello === undefined) {
      if (this.#rejectIfRolledBack(from, hello, link.heardBefore) || this.#rejectIfOtherDisk(from, hello))
        return this.#hangUpSoon(link, nowMs)
      if (this.#knownBeforeOf(from, nowMs) === undefined)
        this.#knownBefore.set(from, { mark: this.#marks.get(from), heardBatch: link.heardBefore, sinceMs: nowMs })
    }
    this.recordBatch(from, hello.durableBatch)
    // A peer may repeat its handshake because it did not get this node's, or because it restarted while its old
    // connection still seemed open.
    if (link.hello !== undefined && nowMs - link.sentMs >= REPEAT_MS / 2) this.#introduce(from, link, nowMs)
    // A repeated handshake normally restarts the time limit after which an unaccepted peer is disconnected. Not so for
    // a member of another cluster, which could otherwise stay connected for ever.
    const isStillForeign = !link.accepted && link.hello?.clusterId !== undefined && hello.clusterId !== this.#clusterId
    if (!isStillForeign) link.sinceMs = nowMs
    link.hello = hello
    if (this.#clusterId === undefined) this.#parts.effects.emit({ kind: 'trust', peer: from, isMember: false }) // the peer may send the map that this node needs to join
    this.#parts.cluster.onPeerIntroduced(from, hello)
    this.#acceptIfSameCluster(from, link)
  }

  /**
   * Whether to act on what a peer says about this node: only if the peer is a member of this node's cluster. Otherwise
   * anyone who reaches the port could say "your disk was rolled back", and so stop a healthy node.
   */
  #isAuthoritative(peer: PeerId, { clusterId }: Hello): boolean {
    return clusterId !== undefined && clusterId === this.#clusterId && this.#parts.cluster.isMember(peer)
  }

  /** Like `#isAuthoritative`, but false until the peer has completed its handshake. */
  isAuthoritative(peer: PeerId): boolean {
    const hello = this.helloOf(peer)
    return hello !== undefined && this.#isAuthoritative(peer, hello)
  }

  /**
   * Closes the connection to a process that was rejected because of its disk or version, so that the right one can
   * connect. The time limit for the handshake is shortened to `REJECTION_READ_MS`, after which `#check` closes the
   * connection.
   */
  #hangUpSoon(link: Link, nowMs: number): void {
    link.sinceMs = Math.min(link.sinceMs, nowMs + REJECTION_READ_MS - HANDSHAKE_MS_MAX)
    this.#timer.startBy(nowMs + REJECTION_READ_MS)
  }

  /**
   * Rejects a peer whose disk was rolled back: it lacks a write batch that the peer had announced as durable. From then
   * on, this node recognises the disk by its marks. The batch number is not enough for that: later writes raise it
   * again without restoring the lost data.
   * @returns whether the peer was rejected
   */
  #rejectIfRolledBack(peer: PeerId, hello: Hello, heardBefore: BatchNumber): boolean {
    const { lineage, durableBatch } = hello
    const found = this.#rolledBack.get(peer)
    const isFoundAgain = found !== undefined && compareLineage(lineage, found) === 'descends'
    if (durableBatch >= heardBefore && !isFoundAgain) return false
    const reason =
      durableBatch < heardBefore
        ? `your node announced batch ${heardBefore} as durable, and its disk now ends at batch ${durableBatch}`
        : 'your disk was found to be rolled back earlier, and still lacks the lost data'
    this.#rejectDisk(peer, hello, 'disk_rolled_back', reason)
    const newest = newestMark(lineage)
    // Remember the rolled-back disk by its newest mark. Skip this unless the mark is newer than the peer's known one,
    // because the original disk could have it too.
    if (newest !== undefined && newest.position > (this.#marks.get(peer)?.position ?? 0)) {
      this.#rolledBack.set(peer, newest)
      this.#parts.events.onMemberMarked(peer)
    }
    return true
  }

  /**
   * A node adds a mark to its disk at each start. Rejects a peer whose disk lacks the newest mark that this node has
   * seen from that peer. Such a disk was either rolled back to an older state, or was copied, and the mark was then
   * written to the other copy.
   * @returns whether the peer was rejected
   */
  #rejectIfOtherDisk(peer: PeerId, hello: Hello): boolean {
    const mark = this.#marks.get(peer)
    const descent = mark === undefined ? 'unknown' : compareLineage(hello.lineage, mark)
    if (descent !== 'behind' && descent !== 'forked') return false
    const [code, reason] = OTHER_DISK[descent]
    this.#rejectDisk(peer, hello, code, reason)
    return true
  }

  /**
   * Remembers the newest mark of a member's disk. If this node is not a member itself, it relies on what members report
   * instead (`learnMark`).
   * @param isSure whether the peer's process counts as the original node. Its mark then replaces the known one, even if
   * the peer has restarted so often that the marks in its handshake no longer include the known mark
   */
  #remember(peer: PeerId, { lineage }: Hello, isSure = false): void {
    const { cluster, transport } = this.#parts
    const mark = newestMark(lineage)
    const known = this.#marks.get(peer)
    if (mark === undefined || known?.position === mark.position) return
    if (!cluster.isMember(peer) || !cluster.isMember(transport.self)) return
    if (known === undefined || isSure || compareLineage(lineage, known) === 'descends') this.#mark(peer, mark)
  }

  #mark(peer: PeerId, mark: LineageMark): void {
    this.#marks.set(peer, mark)
    this.#parts.events.onMemberMarked(peer)
  }

  /**
   * What this node knew about a peer's disk before the peer's newest process connected. It is kept in case that process
   * turns out to run on a copy of the disk. Undefined if no process of the peer has connected, or if the newest one has
   * gone unchallenged for `UNCONTRADICTED_MS`.
   */
  #knownBeforeOf(peer: PeerId, nowMs: number): KnownBefore | undefined {
    const earlier = this.#knownBefore.get(peer)
    return earlier !== undefined && nowMs - earlier.sinceMs < UNCONTRADICTED_MS ? earlier : undefined
  }

  /**
   * Handles another member's report of the newest mark on `peer`'s disk. This node might not know the mark if it joined
   * recently, or was disconnected when `peer` last started. If a process with the identity of `peer` is connected here
   * and its disk lacks the mark, the process is rejected, and what it has announced is forgotten. But if the process
   * was accepted here at least `UNCONTRADICTED_MS` ago, the report is ignored.
   */
  learnMark(peer: PeerId, mark: LineageMark, nowMs: number): void {
    const { cluster, transport } = this.#parts
    const link = this.#links.get(peer)
    const isMember = cluster.isMember(transport.self)
    const earlier = isMember ? this.#knownBeforeOf(peer, nowMs) : undefined
    if (!cluster.isMember(peer) || (isMember && link?.accepted === true && earlier === undefined)) return
    const newest = this.#marks.get(peer)
    const known = earlier === undefined ? newest : earlier.mark
    if ((known?.position ?? 0) >= mark.position || (newest?.position === mark.position && newest.mark === mark.mark))
      return
    if (earlier !== undefined) {
      if (link?.hello !== undefined && compareLineage(link.hello.lineage, mark) === 'descends') return
      this.#heard.set(peer, earlier.heardBatch)
      this.#rolledBack.delete(peer)
    }
    this.#mark(peer, mark)
    if (link?.hello === undefined || !this.#rejectIfOtherDisk(peer, link.hello)) return
    forgetHandshake(link)
    this.#hangUpSoon(link, nowMs)
  }

  /** Accepts a peer if it belongs to this node's cluster, and sends it a `welcome`. */
  #acceptIfSameCluster(peer: PeerId, link: Link): void {
    const { hello } = link
    const { clusterId } = this.#parts.cluster.introduction
    const accepted = hello !== undefined && clusterId !== undefined && hello.clusterId === clusterId
    const isNew = accepted && !link.accepted
    link.accepted = accepted
    if (!accepted) return
    const isMember = this.#parts.cluster.isMember(peer)
    this.#trust(peer, hello)
    this.#remember(peer, hello)
    // Reply with a `welcome` message even if this handshake is a repeat, because the first `welcome` may have been
    // lost.
    const { outbox, time, turn } = this.#parts
    outbox.cluster(peer, { kind: 'welcome', ...time.createClockResponse(hello.requestedMs, turn.nowMs) })
    if (!isNew) return
    // Send the peer the known disk marks. A new node needs the marks of all disks. A member only needs those of disks
    // that have been copied.
    for (const [member, known] of this.#marks)
      if (!isMember || this.#copied.has(member)) outbox.cluster(peer, { kind: 'mark', peer: member, mark: known })
    this.#parts.cluster.onPeerAccepted(peer, hello)
  }

  #introduce(peer: PeerId, link: Link, nowMs: number): void {
    link.sentMs = nowMs
    this.#parts.outbox.cluster(peer, this.introduction(peer))
  }

  /** The handshake that this node sends to a peer. */
  introduction(peer: PeerId): Hello {
    const { transport, cluster } = this.#parts
    const { memberCount } = cluster
    const { invite } = this.#options
    const machineProof = cluster.localPeers.proofFor(peer)
    return {
      kind: 'hello',
      ...(machineProof === undefined ? {} : { machineProof }),
      ...(invite === undefined ? {} : { invite: invite.proof }),
      ...(memberCount === undefined || cluster.isMember(peer)
        ? {}
        : { memberCount, runningCount: cluster.contacts.runningCount }),
      ...(this.#options.hasNoReplicas === true ? { hasNoReplicas: true } : {}),
      ...this.#parts.cluster.introduction,
      name: this.#options.name,
      multiaddrs: addressesToTell(transport.multiaddrs()),
      http: this.#options.http,
      heardBatch: this.heardBatch(peer)
    }
  }

  /**
   * Tells the peer that this node rejects its connection, and why.
   * @param mark restricts the rejection to one disk, if several processes have the peer's identity. It is the random
   * number that the peer added to that disk at its last start. A process whose disk has a different newest number
   * ignores the rejection. Without `mark`, the rejection applies to every process.
   */
  reject(peer: PeerId, code: RejectionCode, reason: string, mark?: number): void {
    this.#parts.cluster.onPeerRejected(peer, code, reason)
    const rejection = { kind: 'reject', code, reason, clusterId: this.#clusterId } as const
    this.#parts.outbox.cluster(peer, mark === undefined ? rejection : { ...rejection, mark })
  }

  /**
   * Rejects the connected peers whose release is too old to know `clusterVersion`, and ignores their further messages.
   * If `only` is given, just that peer is checked.
   */
  rejectOlder(clusterVersion: number, nowMs: number, only?: PeerId): void {
    for (const [peer, link] of this.#links) {
      const { hello } = link
      if (hello === undefined || clusterVersionKnownBy(hello) >= clusterVersion || (only ?? peer) !== peer) continue
      this.#rejectOlder(peer, link, hello, clusterVersion, nowMs)
    }
  }

  /**
   * Rejects a peer whose release is too old. Such a peer reads a rejection only after a handshake that it understands,
   * so one is sent first. That handshake names no cluster: otherwise the peer would accept this node, and apply the log
   * entries that it is sent, skipping those that it cannot decode.
   */
  #rejectOlder(peer: PeerId, link: Link, hello: Hello, clusterVersion: number, nowMs: number): void {
    const { cluster, outbox } = this.#parts
    const reason = `the cluster version is ${clusterVersion}, and ${hello.name} runs an older release that knows only ${clusterVersionKnownBy(hello)}: upgrade ${hello.name} (docs/how-to/upgrade.md)`
    outbox.cluster(peer, { ...this.introduction(peer), version: 1, clusterId: undefined })
    outbox.cluster(peer, { kind: 'reject', code: 'version', reason, clusterId: undefined })
    forgetHandshake(link)
    this.#hangUpSoon(link, nowMs)
    cluster.onPeerRejected(peer, 'version', reason, hello.name)
  }

  #rejectDisk(peer: PeerId, { lineage }: Hello, code: RejectionCode, reason: string): void {
    this.reject(peer, code, reason, newestMark(lineage)?.mark)
    this.#announceMark(peer)
  }

  /**
   * To be called after a process on a copied disk has connected with a member's identity. Broadcasts that member's
   * newest mark. Without the broadcast, members that were disconnected when the original node last started would accept
   * the copy.
   */
  #announceMark(peer: PeerId): void {
    const { cluster, transport, outbox } = this.#parts
    const mark = this.#marks.get(peer)
    if (mark === undefined || !cluster.isMember(transport.self) || this.#copied.get(peer) === mark.position) return
    this.#copied.set(peer, mark.position)
    for (const other of this.accepted()) if (other !== peer) outbox.cluster(other, { kind: 'mark', peer, mark })
  }
}
