import { assert } from '../../base/index.js'

/**
 * Which members (cluster nodes) may hold each partition's replicas, and how many each partition needs. Partitions and
 * members are numbered from 0.
 */
export interface AssignmentInput {
  readonly memberCount: number
  /** Number of members that each partition gets. */
  readonly perPartition: number
  /** For each partition, the members that it may get: at least `perPartition`. */
  readonly allowed: ReadonlyArray<readonly number[]>
  /**
   * For each partition, the allowed members that it has now. Keeping one of them has cost 0, and any other member has
   * cost 1.
   */
  readonly present: ReadonlyArray<readonly number[]>
  /**
   * For each partition, the member that it should get if that does not raise the total cost, or -1 for no preference.
   * The number of partitions that prefer a member must not exceed that member's equal share of the replicas.
   */
  readonly preferred: readonly number[]
  /**
   * The order in which partitions get members. If a member has too little capacity, the last partitions in this order
   * have to take another member.
   */
  readonly order: readonly number[]
}

/**
 * Assigns members to partitions at the lowest cost, such that every member has an equal share of the replicas, rounded
 * down or up. This is a minimum-cost flow from partitions to members, by successive shortest paths (Ahuja, Magnanti,
 * Orlin, Network Flows, 9.7). The proof, the costs and the alternatives are in `DESIGN.md`, "balance".
 */
export function assign(input: AssignmentInput): number[][] {
  const assignment = new Assignment(input)
  assignment.givePreferred(input.present)
  assignment.keepPresent(true)
  assignment.keepPresent(false)
  assignment.givePreferred(input.allowed)
  assignment.complete()
  return assignment.given
}

/**
 * The state of one calculation. The nodes of the flow graph are numbered from 0: first the partitions, then the
 * members.
 */
class Assignment {
  /** For each partition, the members assigned to it so far. */
  readonly given: number[][]
  readonly #input: AssignmentInput
  readonly #partitionCount: number
  /** For each member, the partitions assigned to it so far. */
  readonly #held: Array<Set<number>>
  /** Each member gets `#share` partitions, or one more. `#extraMax` is the number of members that may get one more. */
  readonly #share: number
  readonly #extraMax: number
  #extraCount = 0
  /** For the current search: the lowest known cost of reaching each node, and the previous node on that path. */
  readonly #costs: Int32Array
  readonly #cameFrom: Int32Array

  constructor(input: AssignmentInput) {
    const { memberCount, perPartition, present } = input
    this.#input = input
    this.#partitionCount = present.length
    this.given = present.map(() => [])
    this.#held = Array.from({ length: memberCount }, () => new Set())
    this.#share = Math.floor((this.#partitionCount * perPartition) / memberCount)
    this.#extraMax = (this.#partitionCount * perPartition) % memberCount
    this.#costs = new Int32Array(this.#partitionCount + memberCount)
    this.#cameFrom = new Int32Array(this.#partitionCount + memberCount)
  }

  /** Gives each partition its preferred member, if that member is listed in `edges[partition]` and has capacity. */
  givePreferred(edges: ReadonlyArray<readonly number[]>): void {
    this.#input.preferred.forEach((member, partition) => {
      const given = at(this.given, partition)
      if (given.length === this.#input.perPartition || given.includes(member) || !at(edges, partition).includes(member))
        return
      if (this.#hasCapacity(member)) this.#give(partition, member)
    })
  }

  #give(partition: number, member: number): void {
    const held = at(this.#held, member)
    at(this.given, partition).push(member)
    held.add(partition)
    if (held.size > this.#share) this.#extraCount++
  }

  #take(partition: number, member: number): void {
    const held = at(this.#held, member)
    const given = at(this.given, partition)
    if (held.size > this.#share) this.#extraCount--
    given.splice(given.indexOf(member), 1)
    held.delete(partition)
  }

  /**
   * Lets partitions keep as many of their present members as the shares allow.
   * @param keepsPreferred if true, a partition that already has its preferred member never gives it up to another
   * partition
   */
  keepPresent(keepsPreferred: boolean): void {
    const dead = new Uint8Array(this.#costs.length)
    for (const partition of this.#rounds()) {
      if (dead[partition] === 1 || this.#giveLeastLoaded(partition, this.#input.present)) continue
      const end = this.#search(partition, { edges: this.#input.present, costMin: 0, keepsPreferred, dead })
      if (end !== undefined) this.#follow(end)
    }
  }

  /**
   * Gives each partition its missing members, always picking the allowed member with the most capacity. If all allowed
   * members are full, the cheapest chain of exchanges makes room.
   */
  complete(): void {
    for (const partition of this.#rounds()) {
      if (this.#giveLeastLoaded(partition, this.#input.allowed)) continue
      const end = this.#search(partition, {
        edges: this.#input.allowed,
        costMin: 1,
        keepsPreferred: false,
        dead: undefined
      })
      assert(end !== undefined, 'equal shares leave room for every partition')
      this.#follow(end)
    }
  }

  /** The partitions that lack their first member, then those that lack their second, and so on. */
  *#rounds(): Generator<number> {
    for (let count = 1; count <= this.#input.perPartition; count++) {
      for (const partition of this.#input.order) if (at(this.given, partition).length < count) yield partition
    }
  }

  #hasCapacity(member: number): boolean {
    const { size } = at(this.#held, member)
    return size < this.#share || (size === this.#share && this.#extraCount < this.#extraMax)
  }

  /**
   * Gives a partition the allowed member that has the fewest partitions. Returns false if no allowed member has
   * capacity.
   */
  #giveLeastLoaded(partition: number, edges: ReadonlyArray<readonly number[]>): boolean {
    const given = at(this.given, partition)
    let leastLoaded: number | undefined
    let sizeMin = Infinity
    for (const member of at(edges, partition)) {
      const { size } = at(this.#held, member)
      if (size >= sizeMin || !this.#hasCapacity(member) || given.includes(member)) continue
      leastLoaded = member
      sizeMin = size
    }
    if (leastLoaded === undefined) return false
    this.#give(partition, leastLoaded)
    return true
  }

  /**
   * Finds the cheapest path from a partition to a member with capacity, that is, a chain of exchanges. In each
   * exchange, a partition gets a member that has no capacity, and that member gives up another partition in return.
   * Alternatively, a member with exactly `#share` partitions can take one more, if a member with `#share + 1` gives one
   * up. The search ends early if it finds a path with cost `costMin`, the lowest possible.
   * @returns the path's last node, or undefined if there is no path
   */
  #search(start: number, { edges, costMin, keepsPreferred, dead }: SearchOptions): number | undefined {
    const costs = this.#costs
    const queue = [start]
    let end: number | undefined
    let endCost = UNREACHED
    const reach = (node: number, from: number, cost: number): void => {
      if (cost >= (costs[node] as number) || dead?.[node] === 1) return
      costs[node] = cost
      this.#cameFrom[node] = from
      queue.push(node)
    }
    costs.fill(UNREACHED)
    costs[start] = 0
    this.#cameFrom[start] = NOWHERE
    for (const node of queue) {
      // grows during the iteration; a node whose cost falls is visited again
      const cost = costs[node] as number
      if (node < this.#partitionCount) {
        const given = at(this.given, node)
        const present = at(this.#input.present, node)
        for (const member of at(edges, node)) {
          if ((costs[this.#partitionCount + member] as number) <= cost || given.includes(member)) continue
          reach(this.#partitionCount + member, node, present.includes(member) ? cost : cost + 1)
        }
        continue
      }
      const member = node - this.#partitionCount
      if (this.#hasCapacity(member)) {
        if (cost < endCost) {
          end = node
          endCost = cost
        }
        if (cost <= costMin) break
        continue
      }
      for (const partition of at(this.#held, member)) {
        if (keepsPreferred && this.#input.preferred[partition] === member) continue
        reach(partition, node, at(this.#input.present, partition).includes(member) ? cost : cost - 1)
      }
      if (at(this.#held, member).size === this.#share) {
        this.#held.forEach(({ size }, other) => {
          if (size > this.#share) reach(this.#partitionCount + other, node, cost)
        })
      }
    }
    if (end === undefined && dead !== undefined) for (const node of queue) dead[node] = 1
    return end
  }

  /**
   * Makes the exchanges along a path. Starts at the path's end, so that a full member gives up a partition before it
   * gets another one.
   */
  #follow(end: number): void {
    for (
      let node = end, from = this.#cameFrom[node] as number;
      from !== NOWHERE;
      node = from, from = this.#cameFrom[node] as number
    ) {
      if (node < this.#partitionCount) this.#take(node, from - this.#partitionCount)
      else if (from < this.#partitionCount) this.#give(from, node - this.#partitionCount)
    }
  }
}

interface SearchOptions {
  /** For each partition, the members that it may get. */
  readonly edges: ReadonlyArray<readonly number[]>
  readonly costMin: number
  readonly keepsPreferred: boolean
  /**
   * 1 for every node that a failed search has reached: later searches would fail from there too. Undefined if failed
   * searches are not remembered.
   */
  readonly dead: Uint8Array | undefined
}

const UNREACHED = 0x7fffffff
const NOWHERE = -1

const at = <Item>(list: readonly Item[], index: number): Item => list[index] as Item
