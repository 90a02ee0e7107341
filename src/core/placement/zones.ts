/** Returns a member's zone, or undefined if it has none. Such a member counts as being alone in its own zone. */
export type ZoneOf<Member> = (member: Member) => string | undefined

export const NO_ZONES = (): undefined => undefined

/** How many of `members`, apart from `member` itself, are in its zone. */
export function othersInZone<Member>(members: readonly Member[], member: Member, zoneOf: ZoneOf<Member>): number {
  const zone = zoneOf(member)
  return zone === undefined ? 0 : members.filter((other) => other !== member && zoneOf(other) === zone).length
}

/** Counts the pairs of members that share a zone. For sets of equal size, fewer pairs mean a more even spread. */
export const pairsInZones = <Member>(members: readonly Member[], zoneOf: ZoneOf<Member>): number =>
  members.reduce((sum, member) => sum + othersInZone(members, member, zoneOf), 0) / 2

/**
 * Chooses `count` members, spread over the zones as evenly as possible. Ties go to those earlier in `members`. The
 * result is in the order of `members`.
 * @param isKept members that are chosen before all others, whatever their zones
 */
export function spreadOver<Member>(
  members: readonly Member[],
  count: number,
  zoneOf: ZoneOf<Member>,
  isKept: (member: Member) => boolean = () => false
): Member[] {
  const counts = new Map<string | undefined, number>()
  const ranked = [...members.filter(isKept), ...members.filter((member) => !isKept(member))].map((member) => {
    const zone = zoneOf(member)
    const earlier = counts.get(zone) ?? 0
    if (zone !== undefined) counts.set(zone, earlier + 1)
    return { member, rank: isKept(member) ? 0 : earlier }
  })
  const chosen = ranked.sort((a, b) => a.rank - b.rank).slice(0, count)
  return members.filter((member) => chosen.some((each) => each.member === member))
}

/**
 * A division of the members into pools. A pool's replicas are shared equally among its members. Members and pools are
 * numbered from 0.
 */
export interface Pools {
  /** For each member, the number of its pool: a group of members that share their replicas equally. */
  readonly poolOf: readonly number[]
  /**
   * For each pool (a group of members that share replicas equally), the number of replicas on all its members together.
   */
  readonly totals: readonly number[]
}

/**
 * The rule that each replica set is spread evenly over the zones. Says which members may be added to a set, and what
 * share of the replicas each member gets under this rule (`DESIGN.md`, "Zones"). Members are numbered from 0.
 */
export class ZoneSpreadConstraint {
  /**
   * Whether the rule to spread a partition's replicas over the zones forbids any combination of members. False if there
   * is only one zone, or if no two members share a zone.
   */
  readonly restricts: boolean
  readonly #replicasPerSet: number
  /** For each member, the index of its zone. `#sizes` has the number of members in each zone. */
  readonly #zones: readonly number[]
  readonly #sizes: readonly number[]
  /**
   * The most replicas of one partition that any zone may hold if they are spread evenly. `#fullestCount` zones hold
   * that many. The others hold one fewer or, if they have too few members for that, one per member.
   */
  readonly #level: number
  readonly #fullestCount: number

  /** @param zones for each member, its zone. There are at least `replicasPerSet` members. */
  constructor(zones: ReadonlyArray<string | undefined>, replicasPerSet: number) {
    const numbers = new Map<string | number, number>()
    const sizes: number[] = []
    this.#zones = zones.map((zone, member) => {
      const number = numbers.get(zone ?? member) ?? numbers.size
      numbers.set(zone ?? member, number)
      sizes[number] = (sizes[number] ?? 0) + 1
      return number
    })
    const room = (level: number): number => sum(sizes.map((size) => Math.min(size, level)))
    let level = 1
    while (room(level) < replicasPerSet) level++
    this.restricts = sizes.length > 1 && sizes.length < zones.length
    this.#replicasPerSet = replicasPerSet
    this.#sizes = sizes
    this.#level = level
    this.#fullestCount = replicasPerSet - room(level - 1)
  }

  /** The largest number of evenly spread replica sets that have no member in common. At least 1. */
  get disjointSetCount(): number {
    const fits = (count: number): boolean =>
      this.#sizes.every((size) => size >= count * Math.min(size, this.#level - 1)) &&
      sum(this.#sizes.map((size) => Math.min(size, count * Math.min(size, this.#level)))) >=
        count * this.#replicasPerSet
    let count = Math.floor(this.#zones.length / this.#replicasPerSet)
    while (!fits(count)) count--
    return count
  }

  /**
   * Whether an incomplete replica set can still be spread evenly over the zones if `member` is added to it, and the
   * member `without` is removed.
   */
  allows(set: readonly number[], member: number, without?: number): boolean {
    const count = this.#countBeside(set, member, without)
    if (count !== this.#level - 1 || count === 0) return count < this.#level
    const inFullest = set.filter((each) => each !== without && this.#countBeside(set, each, without) === this.#level)
    return inFullest.length < this.#fullestCount * this.#level
  }

  #countBeside(set: readonly number[], member: number, without: number | undefined): number {
    let count = 0
    for (const each of set) if (each !== without && this.#zones[each] === this.#zones[member]) count++
    return count
  }

  /**
   * Divides the members into pools, within which all members get equal numbers of replicas. Spreading each partition
   * over the zones may force a zone's members to hold more or fewer replicas than the other members. Each such zone is
   * a pool of its own. All other zones form pool 0.
   */
  pools(partitionCount: number): Pools {
    const total = partitionCount * this.#replicasPerSet
    const least = (size: number): number => partitionCount * Math.min(size, this.#level - 1)
    const most = (size: number): number => partitionCount * Math.min(size, this.#level)
    const held = (size: number, share: number): number => Math.max(least(size), Math.min(most(size), size * share))
    let share = 0
    for (let step = 2 ** Math.floor(Math.log2(partitionCount)); step >= 1; step /= 2)
      if (sum(this.#sizes.map((size) => held(size, share + step))) <= total) share += step
    const own: number[] = []
    const pools = this.#sizes.map((size) =>
      held(size, share) === held(size, share + 1) ? own.push(held(size, share)) : 0
    )
    return { poolOf: this.#zones.map((zone) => pools[zone]!), totals: [total - sum(own), ...own] }
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
