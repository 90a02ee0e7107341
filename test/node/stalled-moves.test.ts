import { SYSTEM_PARTITION, toLogIndex, toMemberId, toTerm } from '../../src/base/index.js'
import type { PartitionId } from '../../src/base/index.js'
import { applyMapCommand, rolesOf } from '../../src/cluster-map/index.js'
import type { GroupRoles } from '../../src/cluster-map/index.js'
import { PLACED_BY_FILE } from '../../protocols/cluster/index.js'
import type { MapCommand } from '../../protocols/cluster/index.js'
import { expect, suite } from '../harness.js'
import { CoordinatorFixture, REPLACE_AFTER_MS } from './coordinator-fixture.js'

/** A coordinator, and masters of large partitions that carry out each placement at once, unless it needs a new copy on a full disk. */
class Cluster extends CoordinatorFixture {
  /** Partitions that never get any further. */
  readonly stuck = new Set<number>()
  nowMs = 0
  readonly #roles = new Map<PartitionId, GroupRoles>()
  #index = 0

  apply (command: MapCommand): void {
    const { map, outcome } = applyMapCommand(this.map, command)
    expect.is(outcome, 'changed')
    this.map = map
  }

  /** The present voters of each partition, as text. */
  get voters (): string[] {
    return this.map.partitions.map(({ id }) => [...this.#roles.get(id)?.voters ?? []].sort((a, b) => a - b).join(''))
  }

  run (forMs: number): void {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs += 500) {
      const common = { term: toTerm(1), index: toLogIndex(++this.#index), mapEpoch: this.map.epoch }
      const reports = this.map.partitions.map(({ id, range, replicas }) => {
        const before = this.#roles.get(id) ?? rolesOf(replicas)
        const newcomers = replicas.filter((member) => !before.voters.includes(member))
        const incomplete = newcomers.filter((member) => this.full.has(member))
        const isStuck = this.stuck.has(id)
        this.#roles.set(id, incomplete.length > 0 || isStuck ? before : rolesOf(replicas))
        const roles = incomplete.length > 0 || isStuck ? { voters: before.voters, learners: newcomers } : rolesOf(replicas)
        const full = [...roles.voters, ...roles.learners].filter((member) => this.full.has(member))
        return { ...common, ...roles, partition: id, incomplete, full, slice: { range, keyCount: 0, sizeBytes: this.partitionBytes, seal: undefined } }
      })
      this.coordinator.report([...reports, { ...common, ...rolesOf(this.map.systemVoters), partition: SYSTEM_PARTITION, slice: undefined }], toMemberId(1))
      this.commands(this.nowMs)
    }
  }
}

/** A cluster in which the coordinator places three copies, at first on these members. */
function placed (memberCount: number, sets: ReadonlyArray<readonly number[]>): Cluster {
  const cluster = new Cluster(memberCount, sets.length)
  cluster.map = { ...cluster.map, partitions: cluster.map.partitions.map((partition, position) => ({ ...partition, replicas: (sets[position] ?? []).map(toMemberId) })) }
  return cluster
}

suite('a move of a large partition that cannot be completed', ({ test }) => {
  test('does not keep another partition from getting a missing copy on a disk that has room', () => {
    const cluster = placed(4, [[1, 2, 3], [1, 3, 4]])
    cluster.goneSince.set(3, 0)
    cluster.full.add(4)
    cluster.run(3 * REPLACE_AFTER_MS)
    expect.equal(cluster.voters, ['123', '124'])
  })

  test('does not keep its new member from getting other partitions, if its own voters are the reason', () => {
    const cluster = placed(4, [[1, 2, 3], [1, 2, 3]])
    cluster.goneSince.set(3, 0)
    cluster.full.add(2)
    cluster.stuck.add(0)
    cluster.run(3 * REPLACE_AFTER_MS)
    expect.equal(cluster.voters, ['123', '124'])
  })

  test('is taken back when its plan is cancelled, if the configuration places the copies', () => {
    const cluster = new Cluster(2, 1, { placed: true })
    cluster.run(1000)
    cluster.full.add(2)
    const placement = { replicaCount: PLACED_BY_FILE, names: cluster.map.members.map(({ name }) => name), groups: [[1]] }
    cluster.apply({ kind: 'scale', partitionCount: 1, placement, stepCount: 0, sizeBytes: 0 })
    cluster.run(70_000)
    expect.equal([cluster.map.plan?.state, cluster.map.partitions[0]?.replicas], ['cancelled', [1]])
  })
})
