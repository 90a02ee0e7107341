import type { MemberId } from '../../base/index.js'

/**
 * How long each follower's copy of a partition has been useless (for example, unreadable or too large for the disk), as
 * of `atMs`.
 */
export interface UselessCopies {
  readonly atMs: number
  readonly msOf: ReadonlyMap<MemberId, number>
}

/**
 * For each copy that is useless now, adds the time that has passed since the last call. For every other copy, subtracts
 * the same amount. Subtracting instead of resetting the total to zero means that a copy that fails again soon after
 * each repair is noticed too.
 * @param msMax the cap on each copy's total, in ms
 */
export function addUseless(
  known: UselessCopies | undefined,
  useless: readonly MemberId[],
  { nowMs, msMax }: { readonly nowMs: number; readonly msMax: number }
): UselessCopies {
  const msOf = new Map<MemberId, number>(useless.map((member) => [member, 0]))
  for (const [member, ms] of known?.msOf ?? []) {
    const passedMs = nowMs - (known?.atMs ?? nowMs)
    const nextMs = useless.includes(member) ? Math.min(msMax, ms + passedMs) : ms - passedMs
    if (nextMs > 0) msOf.set(member, nextMs)
  }
  return { atMs: nowMs, msOf }
}
