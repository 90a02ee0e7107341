import type { Generation, PeerId, Prng } from '../../base/index.ts'
import type { LocalView } from './local-view.ts'
import type { MembershipEffectCollector } from './effects.ts'
import type { LocalHealth } from './local-health.ts'
import type { MembershipOptions } from './options.ts'
import type { MessageSender } from './message-sender.ts'

/**
 * A hint that a member has failed, such as a closed connection, causes an extra probe. That probe is postponed until
 * the number of probes in flight is below this limit. If many connections break at once, the fault is probably this
 * node's own. Failed probes lengthen this node's timeouts (Lifeguard's local health), but without the limit, a burst of
 * probes would make every member a suspect before the longer timeouts took effect.
 */
const PROBES_BESIDE_HINT_MAX = 3

/**
 * Maximum number of times that the ping of one probe is sent again because the connection closed. Further closures
 * during that probe are ignored.
 */
const RESENDS_MAX = 3

/** One probe of a member, from the first ping to the end of its interval. */
interface Probe {
  readonly sequence: number
  readonly target: PeerId
  /** The target's generation when the probe began. The result of the probe says nothing about a later process. */
  readonly generation: Generation
  /** When the ping was last sent. */
  sentMs: number
  /** The number of times that the ping may still be sent again. */
  resendsLeft: number
  readonly deadlineMs: number
  /** When to request indirect probes from helpers; Infinity once they were requested. */
  indirectAtMs: number
  helpers: readonly PeerId[]
  readonly nacks: Set<PeerId>
}

export interface FailureDetectorParts {
  readonly view: LocalView
  readonly sender: MessageSender
  readonly effects: MembershipEffectCollector
  readonly health: LocalHealth
  readonly options: MembershipOptions
  readonly random: Prng
  readonly nowMs: number
}

/**
 * SWIM's failure detector (section 3.1) with Lifeguard's local health: one probe per interval, and additional probes
 * after hints such as a closed connection.
 */
export class FailureDetector {
  readonly #view: LocalView
  readonly #sender: MessageSender
  readonly #effects: MembershipEffectCollector
  readonly #health: LocalHealth
  readonly #options: MembershipOptions
  readonly #probes = new Map<number, Probe>()
  /**
   * When each peer was last probed outside the regular schedule, because its connection had closed (see `hint`).
   * Entries are dropped after a probe interval.
   */
  readonly #hintedMs = new Map<PeerId, number>()
  /**
   * Peers that are to be probed ahead of schedule because they may have failed (see `hint`), but have to wait until
   * fewer probes are in flight.
   */
  readonly #waitingHints = new Set<PeerId>()
  #nextProbeMs: number

  constructor(parts: FailureDetectorParts) {
    this.#view = parts.view
    this.#sender = parts.sender
    this.#effects = parts.effects
    this.#health = parts.health
    this.#options = parts.options
    this.#nextProbeMs = parts.nowMs + parts.random.below(parts.options.probeIntervalMs) + 1
  }

  /**
   * Requests indirect probes of targets that have not acked, and ends failed probes. Then probes the next member if
   * that is due.
   */
  tick(nowMs: number): void {
    for (const probe of this.#probes.values()) {
      if (probe.deadlineMs <= nowMs) this.#fail(probe, nowMs)
      else if (probe.indirectAtMs <= nowMs) this.#probeIndirectly(probe)
    }
    for (const [peer, hintedMs] of this.#hintedMs) {
      if (hintedMs + this.#options.probeIntervalMs <= nowMs) this.#hintedMs.delete(peer)
    }
    this.#takeHints(nowMs)
    if (this.#nextProbeMs > nowMs) return
    const delayMs = Math.min(nowMs - this.#nextProbeMs, this.#options.probeDelayMsMax)
    this.#nextProbeMs = nowMs - delayMs + this.#health.scale(this.#options.probeIntervalMs)
    const target = this.#view.list.watched.next()
    if (target !== undefined) this.#begin(target, nowMs)
  }

  get perPeer(): Readonly<Record<string, number>> {
    return { hintsWaiting: this.#waitingHints.size, hintsTaken: this.#hintedMs.size }
  }

  /** The earliest time at which the next regular probe may begin. */
  get probeMs(): number {
    return this.#nextProbeMs
  }

  get deadlineMs(): number {
    let deadlineMs = this.#nextProbeMs + this.#options.probeDelayMsMax
    for (const probe of this.#probes.values()) deadlineMs = Math.min(deadlineMs, probe.indirectAtMs, probe.deadlineMs)
    return deadlineMs
  }

  /**
   * To be called when the connection to a member closed. If a probe of the member is in flight, its ping or the ack may
   * have been lost with the connection. The ping is then sent again, so that the loss does not make the member a
   * suspect. If no probe is in flight, the member is probed out of turn, at most once per probe interval.
   * @returns false if the member is not probed again, because it already acked an out-of-turn probe that began less
   * than a probe interval ago
   */
  hint(peer: PeerId, nowMs: number): boolean {
    if (!this.#view.list.isPresent(peer)) return true
    for (const probe of this.#probes.values()) {
      if (probe.target !== peer) continue
      if (probe.resendsLeft > 0 && probe.sentMs < nowMs) {
        probe.resendsLeft--
        probe.sentMs = nowMs
        this.#sender.ping(peer, probe.sequence)
      }
      return true
    }
    if (this.#probes.size >= PROBES_BESIDE_HINT_MAX) {
      this.#waitingHints.add(peer)
      return true
    }
    const hintedMs = this.#hintedMs.get(peer)
    if (hintedMs !== undefined && hintedMs + this.#options.probeIntervalMs > nowMs) return false
    this.#hintedMs.set(peer, nowMs)
    this.#begin(peer, nowMs)
    return true
  }

  isProbing(peer: PeerId): boolean {
    for (const { target } of this.#probes.values()) if (target === peer) return true
    return false
  }

  /**
   * Handles an ack from a probe's target, or from a helper that got an ack from the target. An ack that matches no
   * probe of this node is ignored.
   */
  ack(from: PeerId, sequence: number, nowMs: number): void {
    const probe = this.#probes.get(sequence)
    if (probe === undefined || (from !== probe.target && !probe.helpers.includes(from))) return
    this.#probes.delete(sequence)
    this.#health.improve()
    this.#takeHints(nowMs)
    if (from !== probe.target) this.#effects.reachedIndirectly(probe.target)
    const { list } = this.#view
    const isDirect = from === probe.target && list.get(from)?.record.generation === probe.generation
    // Measure the round-trip time only if the ping was not resent. Otherwise it is not known which of the pings this
    // ack belongs to (Karn's algorithm).
    if (isDirect && probe.resendsLeft === RESENDS_MAX) list.recordRtt(from, nowMs - probe.sentMs)
  }

  /**
   * Handles a nack: a helper got no ack from the target either. This shows that at least the path to the helper and
   * back works.
   */
  nack(from: PeerId, target: PeerId, sequence: number): void {
    const probe = this.#probes.get(sequence)
    if (probe?.target === target && probe.helpers.includes(from)) probe.nacks.add(from)
  }

  /**
   * Drops all probes and ignores their results. To be called when this node was stalled and might have missed the acks,
   * or when it leaves.
   */
  discard(): void {
    this.#probes.clear()
    this.#waitingHints.clear()
  }

  #takeHints(nowMs: number): void {
    for (const peer of this.#waitingHints) {
      if (this.#probes.size >= PROBES_BESIDE_HINT_MAX) return
      this.#waitingHints.delete(peer)
      this.hint(peer, nowMs)
    }
  }

  #begin(target: PeerId, nowMs: number): void {
    const generation = this.#view.list.get(target)?.record.generation
    if (generation === undefined) return
    this.#waitingHints.delete(target)
    const sequence = this.#sender.ping(target)
    this.#probes.set(sequence, {
      sequence,
      target,
      generation,
      sentMs: nowMs,
      resendsLeft: RESENDS_MAX,
      indirectAtMs: nowMs + this.#health.scale(this.#options.probeTimeoutMs),
      deadlineMs: nowMs + this.#health.scale(this.#options.probeIntervalMs),
      helpers: [],
      nacks: new Set()
    })
  }

  #probeIndirectly(probe: Probe): void {
    const { list } = this.#view
    probe.indirectAtMs = Infinity
    probe.helpers = list.watched.pick(
      this.#options.indirectProbes,
      (peer) => peer !== probe.target && list.get(peer)?.record.health === 'alive'
    )
    for (const helper of probe.helpers) this.#sender.pingRequest(helper, probe.target, probe.sequence)
  }

  #fail(probe: Probe, nowMs: number): void {
    this.#probes.delete(probe.sequence)
    const { list } = this.#view
    if (!list.isPresent(probe.target) || list.get(probe.target)?.record.generation !== probe.generation) return
    this.#health.worsen()
    if (probe.nacks.size < probe.helpers.length) this.#health.worsen()
    this.#view.suspect(probe.target, nowMs)
  }
}
