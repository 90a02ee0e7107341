import { othersInZone } from './zones.js'
import type { ZoneOf } from './zones.js'

/**
 * The current replica set of each partition (`present`), and the members allowed to get more replicas (`receivers`).
 * Members are numbered from 0.
 */
export interface RepairInput {
  readonly present: ReadonlyArray<readonly number[]>
  readonly receivers: readonly number[]
  readonly memberCount: number
  readonly replicasPerSet: number
  readonly zoneOf: ZoneOf<number>
  /** Whether replicas are also moved just to spread a replica set more evenly over the zones. */
  readonly spreads: boolean
  /** Whether the member with index `number` must not be added to the replica set with index `set` (in `present`). */
  avoids(set: number, number: number): boolean
}

/**
 * Brings each set to `replicasPerSet` replicas. A missing replica goes to the zone in which the set has the fewest, and
 * there to the receiver with the fewest replicas. Surplus replicas are removed from the fullest zone, but never the
 * first of a set. A set remains incomplete if it has too few possible receivers.
 */
export function repair({
  present,
  receivers,
  memberCount,
  replicasPerSet,
  zoneOf,
  spreads,
  avoids
}: RepairInput): number[][] {
  const counts = new Array<number>(memberCount).fill(0)
  const count = (number: number): number => counts[number]!
  const sets = present.map((set) => [...set])
  for (const number of sets.flat()) counts[number] = count(number) + 1
  for (const [position, set] of sets.entries()) {
    const beside = (number: number): number => othersInZone(set, number, zoneOf)
    const byLoad = (a: number, b: number): number => beside(a) - beside(b) || count(a) - count(b)
    const fullest = (numbers: readonly number[]): number =>
      numbers.reduce((best, number) => (byLoad(number, best) > 0 ? number : best))
    const emptiest = (): number | undefined =>
      receivers
        .filter((number) => !set.includes(number) && !avoids(position, number))
        .reduce<number | undefined>(
          (best, number) => (best === undefined || byLoad(number, best) < 0 ? number : best),
          undefined
        )
    const add = (number: number): void => {
      set.push(number)
      counts[number] = count(number) + 1
    }
    const remove = (number: number): void => {
      set.splice(set.indexOf(number), 1)
      counts[number] = count(number) - 1
    }
    while (set.length > replicasPerSet) remove(fullest(set.slice(1)))
    while (set.length < replicasPerSet) {
      const least = emptiest()
      if (least === undefined) break
      add(least)
    }
    if (!spreads) continue
    while (set.some((number) => beside(number) > 0)) {
      const least = emptiest()
      const crowded = least === undefined ? [] : set.filter((number) => beside(number) > beside(least))
      if (least === undefined || crowded.length === 0) break
      // Prefer to drop an unreachable replica rather than a healthy one.
      remove(crowded.find((number) => !receivers.includes(number)) ?? fullest(crowded.slice(1)))
      add(least)
    }
  }
  return sets
}
