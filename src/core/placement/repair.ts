/**
 * The current replica set of each partition (`present`), and the members allowed to get more replicas (`receivers`).
 * Members are numbered from 0.
 */
export interface RepairInput {
  readonly present: ReadonlyArray<readonly number[]>
  readonly receivers: readonly number[]
  readonly memberCount: number
  readonly copies: number
  /** Returns true if member `number` must not be added to the replica set `present[set]`. */
  avoids(set: number, number: number): boolean
}

/**
 * Brings each set to `copies` replicas, and changes nothing else. A missing replica goes to the receiver with the
 * fewest replicas. Surplus replicas are removed, but never the first of a set. A set remains incomplete if it has too
 * few possible receivers.
 */
export function repair({ present, receivers, memberCount, copies, avoids }: RepairInput): number[][] {
  const counts = new Array<number>(memberCount).fill(0)
  const count = (number: number): number => counts[number] as number
  const sets = present.map((set) => [...set])
  for (const number of sets.flat()) counts[number] = count(number) + 1
  for (const [position, set] of sets.entries()) {
    while (set.length > copies) {
      const most = set.slice(1).reduce((best, number) => (count(number) > count(best) ? number : best))
      set.splice(set.indexOf(most), 1)
      counts[most] = count(most) - 1
    }
    while (set.length < copies) {
      const able = receivers.filter((number) => !set.includes(number) && !avoids(position, number))
      if (able.length === 0) break
      const least = able.reduce((best, number) => (count(number) < count(best) ? number : best))
      set.push(least)
      counts[least] = count(least) + 1
    }
  }
  return sets
}
