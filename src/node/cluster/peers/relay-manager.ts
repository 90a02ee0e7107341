import type { MemberId, PeerId } from '../../../base/index.ts'
import type { RelayedMember, RouteReport } from '../../../../protocols/cluster/index.ts'
import { RELAYS_MAX } from '../../../ports/index.ts'
import type { PeersContext } from './context.ts'
import type { PeerManager } from './peer-manager.ts'

/** How often the connections are checked, in ms. The transport does not report that a direct route has appeared. */
const CHECK_EVERY_MS = 500
/**
 * A node that reaches all members makes its reservations this many ms after its start. While nodes start, dials fail
 * for temporary reasons, and should not lead to relayed connections.
 */
const RESERVE_AFTER_MS = 10_000
/** How long to wait before trying other relays for an unreachable member, in ms. A dial fails sooner than that. */
const ROTATE_EVERY_MS = 5000
/**
 * A node's report of which members it reaches only through relays is repeated after this many ms, in case it was lost.
 */
const REPEAT_MS = 10_000
/**
 * A member's report on its relayed connections expires after this many ms, because the message that withdraws it is
 * sent only once.
 */
const REPORT_EXPIRES_MS = 2.5 * REPEAT_MS

/** Two members that have no direct route to each other. */
export interface RelayedPair {
  readonly members: readonly [MemberId, MemberId]
  /**
   * The member that relays the connection between the two `members`. Undefined while they are looking for a new relay.
   */
  readonly relay: MemberId | undefined
  /** The running members that both members of the pair reach directly, and that could therefore relay for them. */
  readonly possibleRelays: readonly MemberId[]
}

/**
 * How many arbitrary nodes may fail while each of the `pairs` (two members that cannot connect directly) still has a
 * node to relay between them. Infinity if `pairs` is empty.
 */
export const spareRelays = (pairs: readonly RelayedPair[]): number =>
  pairs.reduce((lowest, { possibleRelays }) => Math.min(lowest, Math.max(0, possibleRelays.length - 1)), Infinity)

/**
 * Chooses this node's relays, and knows which members depend on relays (`DESIGN.md`, "Relays"). It sends no reports
 * while this node reaches all members directly.
 */
export class RelayManager {
  readonly #node: PeersContext
  readonly #peers: PeerManager
  /** The members whose last connection to this node was relayed. */
  #indirect = new Set<MemberId>()
  /** The newest report of each member that has relayed connections, including this node. */
  readonly #reports = new Map<MemberId, RouteReport & { readonly untilMs: number }>()
  #relays: readonly PeerId[] = []
  #reserveFromMs: number
  #sent = { text: '', atMs: -Infinity }

  constructor(node: PeersContext, peers: PeerManager) {
    this.#node = node
    this.#peers = peers
    this.#reserveFromMs = node.turn.nowMs + RESERVE_AFTER_MS
    node.timers.every('check relays', CHECK_EVERY_MS, (nowMs) => this.#check(nowMs))
  }

  /** The pairs of running members that need a relay, each once. */
  get pairs(): RelayedPair[] {
    const pairs = new Map<string, RelayedPair>()
    const isRunning = (member: MemberId): boolean => this.#peers.isRunning(member)
    for (const [one, { direct, relayed }] of this.#reports) {
      if (!isRunning(one)) continue
      const reached = new Set(direct.filter(isRunning))
      for (const { member: other, relay } of relayed) {
        const members = one < other ? ([one, other] as const) : ([other, one] as const)
        if (!isRunning(other) || pairs.has(members.join())) continue
        // If `other` has not reported its direct connections, assume that it reaches only the current relay.
        const ofOther = this.#reports.get(other)?.direct ?? (relay === undefined ? [] : [relay])
        pairs.set(members.join(), { members, relay, possibleRelays: ofOther.filter((each) => reached.has(each)) })
      }
    }
    return [...pairs.values()]
  }

  /** Stores another member's report on which members it reaches directly, and which only through a relay. */
  recordReport(from: PeerId, report: RouteReport, nowMs: number): void {
    const member = this.#node.cluster.memberOf(from)
    if (member !== undefined) this.#keep(member, report, nowMs)
  }

  #keep(member: MemberId, report: RouteReport, nowMs: number): void {
    if (report.relayed.length === 0) this.#reports.delete(member)
    else this.#reports.set(member, { ...report, untilMs: nowMs + REPORT_EXPIRES_MS })
  }

  #check(nowMs: number): void {
    const { cluster, transport, options } = this.#node
    const { map, selfMember } = cluster
    if (map === undefined) return
    for (const [member, { untilMs }] of this.#reports) if (untilMs <= nowMs) this.#reports.delete(member)
    if (selfMember === undefined && options.hasNoReplicas !== true) return
    const direct: MemberId[] = []
    const relayed: RelayedMember[] = []
    let isAnyOutOfReach = false
    for (const { id: member, peer } of map.members) {
      if (peer === undefined || member === selfMember) continue
      const relay = transport.relayOf(peer)
      if (relay !== undefined) relayed.push({ member, relay: cluster.memberOf(relay) })
      else if (cluster.isAccepted(peer)) direct.push(member)
      else {
        isAnyOutOfReach ||= this.#peers.isOutOfReach(peer, nowMs)
        if (this.#indirect.has(member)) relayed.push({ member, relay: undefined })
      }
    }
    this.#indirect = new Set(relayed.map(({ member }) => member))
    if (isAnyOutOfReach || relayed.length > 0) this.#reserveFromMs = nowMs
    const report: RouteReport = { kind: 'route-report', direct, relayed }
    const turn = isAnyOutOfReach ? Math.floor(nowMs / ROTATE_EVERY_MS) : undefined
    if (nowMs >= this.#reserveFromMs) this.#reserve(this.#choose(report, turn))
    if (selfMember === undefined) return
    this.#keep(selfMember, report, nowMs)
    this.#sendReport(report, nowMs)
  }

  /**
   * Chooses this node's relays among the members that it reaches directly. Relays in use are kept. Next come members
   * that need no relay themselves, since members that need one are likely to be in this node's private network. Before
   * any pair is relayed, it is unknown who needs a relay, so all are tried in rotation.
   * @param turn selects the candidates in the rotation. It changes from time to time while some member is unreachable
   * through the current relays, and is undefined otherwise
   */
  #choose({ direct, relayed }: RouteReport, turn: number | undefined): PeerId[] {
    const { cluster } = this.#node
    const inUse = direct.filter((member) => relayed.some(({ relay }) => relay === member))
    const open = direct.filter((member) => !inUse.includes(member) && !this.#reports.has(member))
    const others = direct.filter((member) => !inUse.includes(member) && this.#reports.has(member))
    const ranked = [...inUse, ...open, ...others]
    // While other candidate relays are tried in rotation, always keep the best-ranked ones (those in use come first),
    // so that working connections are not broken.
    const kept = turn === undefined ? ranked : ranked.slice(0, Math.min(Math.max(1, inUse.length), RELAYS_MAX - 1))
    const rest = ranked.slice(kept.length)
    const from = ((turn ?? 0) * (RELAYS_MAX - kept.length)) % Math.max(1, rest.length)
    return [...kept, ...rest.slice(from), ...rest.slice(0, from)]
      .slice(0, RELAYS_MAX)
      .flatMap((member) => cluster.peerOf(member) ?? [])
  }

  #reserve(peers: readonly PeerId[]): void {
    if (peers.join() === this.#relays.join()) return
    this.#relays = peers
    this.#node.effects.emit({ kind: 'use-relays', peers })
  }

  /**
   * Sends this node's report on its direct and relayed connections if it has changed. While any connection is relayed,
   * the report is also repeated every `REPEAT_MS`.
   */
  #sendReport(report: RouteReport, nowMs: number): void {
    const text = report.relayed.length === 0 ? '' : JSON.stringify(report)
    if (text === this.#sent.text && (text === '' || nowMs - this.#sent.atMs < REPEAT_MS)) return
    this.#sent = { text, atMs: nowMs }
    // Send the report to this node's relays too. A relay does not count relayed traffic as activity, and would
    // otherwise close its connection to this node as idle.
    for (const peer of new Set([...this.#peers.audience(), ...this.#relays])) this.#node.outbox.cluster(peer, report)
  }
}
