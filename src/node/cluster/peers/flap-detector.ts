import { LeakyCounter } from '../../../base/index.ts'
import type { Generation, MemberId } from '../../../base/index.ts'

/**
 * How many ms of presence make up for one ms of absence. So a member that is absent for more than a third of the time
 * is eventually replaced.
 */
const PRESENCE_PER_ABSENCE = 2
/**
 * A member's absences are ignored until there have been this many. The threshold is above two, because a machine that
 * is being repaired may well be absent twice. The count starts again at 0 once the member has been present for long
 * enough to make up for all its absences.
 */
const FLAPPING_COUNT = 3
/**
 * A member counts as absent for this many ms after each start of its process, because the failure detector misses a
 * restart that takes a few seconds. The higher this value, the fewer crashes per hour it takes for a member to be
 * replaced. The value is capped at half of `owedMsMax`.
 */
const STEADY_MS = 10_000

interface Known {
  /** The newest generation that this node has seen for the member. */
  readonly generation: Generation | undefined
  readonly isAbsent: boolean
  /** From when the member's newest process has run long enough for the member to count as present. */
  readonly steadyAtMs: number
  /** The member's accumulated absence time. It grows while the member is absent, and shrinks while it is present. */
  readonly owed: LeakyCounter
  /** The number of absences since the member had last made up for all its absence by being present (`owed` was 0). */
  readonly count: number
}

/**
 * Finds members that are absent again and again: their processes crash soon after each start, or their machines keep
 * losing the network. No single absence is long, but replicas on such a member cannot be relied on. Each member has a
 * counter of absence time (`owedMs`), which grows while it is absent and shrinks while it is present.
 */
export class FlapDetector {
  readonly #owedMsMax: number
  readonly #known = new Map<MemberId, Known>()
  #updatedMs: number | undefined

  /** @param owedMsMax the cap on each member's counter of absence time, in ms */
  constructor(owedMsMax: number) {
    this.#owedMsMax = owedMsMax
  }

  /**
   * Counts the time since the last call as presence or absence of each member. Has to be called every few seconds.
   * @param members all members
   * @param generationOf the generation of a member's newest process, whether the member is present or not
   */
  update(
    members: readonly MemberId[],
    isPresent: (member: MemberId) => boolean,
    generationOf: (member: MemberId) => Generation | undefined,
    nowMs: number
  ): void {
    const passedMs = nowMs - (this.#updatedMs ?? nowMs)
    this.#updatedMs = nowMs
    const all = new Set(members)
    for (const member of this.#known.keys()) if (!all.has(member)) this.#known.delete(member)
    for (const member of members) {
      const known = this.#known.get(member)
      this.#known.set(member, this.#next(known, !isPresent(member), generationOf(member), { passedMs, nowMs }))
    }
  }

  #next(
    known: Known | undefined,
    isAbsent: boolean,
    generation: Generation | undefined,
    { passedMs, nowMs }: { readonly passedMs: number; readonly nowMs: number }
  ): Known {
    const isNewProcess = generation !== undefined && known?.generation !== undefined && generation !== known.generation
    const steadyAtMs = isNewProcess ? nowMs + Math.min(STEADY_MS, this.#owedMsMax / 2) : (known?.steadyAtMs ?? nowMs)
    const countsAsAbsent = isAbsent || nowMs < steadyAtMs
    const owed = known?.owed ?? new LeakyCounter(this.#owedMsMax, PRESENCE_PER_ABSENCE)
    if (countsAsAbsent) owed.add(passedMs)
    else owed.drain(passedMs)
    // For a member that was absent in the previous update and now has a new process, there are two cases. If the member
    // is present now, the restart is part of the same absence. If the member is absent now too, it must have been
    // present in between, so a new absence has begun.
    const isNewAbsence = known?.isAbsent === true ? isAbsent && isNewProcess : isAbsent || isNewProcess
    const count = countsAsAbsent || owed.ms > 0 ? (known?.count ?? 0) + Number(isNewAbsence) : 0
    return { generation: generation ?? known?.generation, isAbsent, steadyAtMs, owed, count }
  }

  /**
   * Called when this node cannot tell which members are absent. The time until the next `update` counts as neither
   * presence nor absence.
   */
  pause(): void {
    this.#updatedMs = undefined
  }

  /**
   * How many ms of a flapping member's downtime have not been offset by later uptime yet. Always 0 if the member has
   * been down fewer than `FLAPPING_COUNT` times.
   */
  owedMs(member: MemberId): number {
    const known = this.#known.get(member)
    return known === undefined || known.count < FLAPPING_COUNT ? 0 : known.owed.ms
  }
}
