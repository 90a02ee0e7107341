import { toEpoch, toLogIndex, toMemberId, toPartitionId, toTerm } from '../../../src/base/index.ts'
import type { MemberId } from '../../../src/base/index.ts'
import { AvoidedMembers } from '../../../src/node/control/coordinator/avoided-members.ts'
import { DiskQuota } from '../../../src/node/control/coordinator/disk-quota.ts'
import { MasterReportStore } from '../../../src/node/control/coordinator/master-report-store.ts'
import type { GroupPlacement } from '../../../protocols/cluster/index.ts'
import { createTestMap } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fake } from '../fake-context.ts'

const [A, B, C, D, E] = [toMemberId(1), toMemberId(2), toMemberId(3), toMemberId(4), toMemberId(5)]
const [FIRST, SECOND] = [toPartitionId(0), toPartitionId(1)]
const MINUTE_MS = 60_000
const REPLACE_AFTER_MS = 5 * MINUTE_MS

/** Five members that have long been present. A, B and C hold both partitions. */
class Table {
  readonly reports = new MasterReportStore(1)
  readonly avoided = new AvoidedMembers(
    this.reports,
    fake({ isPresent: () => true, isFlapping: () => false }),
    REPLACE_AFTER_MS
  )
  readonly map = createTestMap({ nodeCount: 5, partitionCount: 2, replicaCount: 3 })
  nowMs = 0

  constructor() {
    this.pass(0)
    this.pass(REPLACE_AFTER_MS)
  }

  pass(ms: number): void {
    this.avoided.update([A, B, C, D, E], (this.nowMs += ms))
  }

  report(fields: Partial<GroupPlacement>, master = A): void {
    const position = { partition: FIRST, term: toTerm(1), index: toLogIndex(1), mapEpoch: toEpoch(1) }
    const placement = { ...position, voters: [A, B, C], learners: [], slice: undefined, ...fields }
    this.reports.take(placement, master, this.nowMs)
    this.avoided.report(placement, master, true, this.nowMs)
  }

  judge(position: number, present: readonly MemberId[] = [A, B, C, D, E]) {
    return this.avoided.judge(this.map, present)({ ...this.map.partitions[position]!, replicas: [A, B, C] })
  }

  get links(): MemberId[][] {
    return [A, B, C].map((one) => [A, B, C].filter((other) => this.avoided.has(one, 'broken-link', other)))
  }
}

suite('a member to avoid', ({ test }) => {
  for (const [cause, field, subject] of [
    ['broken-link', 'silent', A],
    ['unusable-replica', 'unusable', FIRST],
    ['full-disk', 'full', undefined]
  ] as const)
    test(`is tried again less and less often, and is forgotten once it works: ${cause}`, () => {
      const table = new Table()
      const failTrial = (): number => {
        table.report({ [field]: [B] })
        table.report({ voters: [A, C, D] })
        const reportedMs = table.nowMs
        while (table.avoided.has(B, cause, subject)) table.pass(1000)
        const minutes = (table.nowMs - reportedMs) / MINUTE_MS
        table.pass(REPLACE_AFTER_MS)
        return minutes
      }
      expect.equal(Array.from({ length: 8 }, failTrial), [1, 2, 4, 8, 16, 32, 60, 60])
      table.pass(60 * MINUTE_MS)
      expect.is(failTrial(), 1)
    })

  test('loses its unusable replica, and gets no others unless too few members are left', () => {
    const table = new Table()
    table.report({ unusable: [B] })
    expect.equal(table.judge(0), { avoided: [B], infeasible: [B], evicted: [B] })
    expect.equal(table.judge(1), { avoided: [B], infeasible: [], evicted: [] })
    expect.equal(table.judge(0, [A, B, C]), { avoided: [], infeasible: [], evicted: [] })
  })

  test('is preferred to one with a full disk, if only another of its replicas was unusable', () => {
    const table = new Table()
    table.report({ unusable: [B], full: [D] })
    expect.equal(table.judge(1, [A, B, C, D]), { avoided: [D], infeasible: [D], evicted: [] })
  })
})

suite('broken links between members', ({ test }) => {
  test('count for both ends, until a minute after the last report', () => {
    const table = new Table()
    table.report({ silent: [B] })
    table.pass(1000)
    table.report({ silent: [A] }, B)
    table.pass(MINUTE_MS - 1000)
    expect.equal(table.links, [[B], [A], []])
    table.pass(1000)
    expect.equal(table.links, [[], [], []])
  })

  test('count as working as soon as the two members connect, until they are reported again', () => {
    const table = new Table()
    table.report({ silent: [B, C] })
    table.avoided.onConnected(B, A)
    expect.equal(table.links, [[C], [], [A]])
    table.report({ silent: [B] })
    expect.equal(table.links, [[B, C], [A], [A]])
  })

  test('keep their backoff if reconnects and reports alternate within it', () => {
    const table = new Table()
    for (let round = 0; round < 10; round++) {
      table.pass(100)
      table.avoided.onConnected(A, B)
      table.report({ silent: [B] })
    }
    expect.equal(table.links, [[B], [A], []])
    table.pass(MINUTE_MS)
    expect.equal(table.links, [[], [], []])
  })
})

suite('a full disk', ({ test }) => {
  test('counts until every master has reported free space, or has stopped reporting', () => {
    for (const end of [(table: Table) => table.report({}), (table: Table) => table.pass(90_000)]) {
      const table = new Table()
      table.report({ full: [B] })
      table.report({ partition: SECOND })
      expect.ok(table.avoided.has(B, 'full-disk'))
      end(table)
      expect.not(table.avoided.has(B, 'full-disk'))
    }
  })

  test('loses twice as many replicas in each round, and may then be tried with twice as many as it kept', () => {
    const quota = new DiskQuota()
    let count = 10
    const kept = [0, 1, 2].map((round) => {
      quota.update(count, true, true, round * MINUTE_MS)
      return (count = quota.keptCount)
    })
    quota.update(count, false, false, 3 * MINUTE_MS)
    expect.equal([kept, quota.freeCount], [[9, 7, 3], 3])
  })
})
