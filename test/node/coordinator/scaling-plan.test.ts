import {
  BUCKET_COUNT,
  toBucket,
  toEpoch,
  toLogIndex,
  toMemberId,
  toPartitionId,
  toTerm
} from '../../../src/base/index.ts'
import type { MemberId } from '../../../src/base/index.ts'
import { applyMapCommand } from '../../../src/core/cluster-map/index.ts'
import { planSteps } from '../../../src/node/control/coordinator/plan-steps.ts'
import type { PlannedPartition } from '../../../src/node/control/coordinator/plan-steps.ts'
import { ScalePlanExecutor } from '../../../src/node/control/coordinator/scaling.ts'
import type {
  ClusterMap,
  ClusterShape,
  GroupPlacement,
  MapCommand,
  PlanStep
} from '../../../protocols/cluster/index.ts'
import { createTestMap } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { scalingMap } from '../../protocols/samples.ts'
import { fake } from '../fake-context.ts'

const members = (...ids: number[]): MemberId[] => ids.map(toMemberId)

function partitions(...replicas: number[][]): PlannedPartition[] {
  const bucketCount = BUCKET_COUNT / replicas.length
  return replicas.map((ids, place) => ({
    firstBucket: place * bucketCount,
    bucketCount,
    replicas: members(...ids),
    sizeBytes: 1000
  }))
}

const placed = (partitionCount: number, replicaCount: number): ClusterShape => ({
  partitionCount,
  replicaCount,
  groups: []
})
const grouped = (partitionCount: number, ...groups: number[][]): ClusterShape => ({
  partitionCount,
  replicaCount: 0,
  groups: groups.map((group) => members(...group))
})
const text = ({ kind, partition, from, to, bytes }: PlanStep): string =>
  `${kind} ${partition} ${from.join('')}→${to.join('')} ${bytes}`

suite('the steps of a plan', ({ test }) => {
  test('are none if everything is as desired', () => {
    expect.equal(planSteps(partitions([1, 2, 3], [2, 3, 1]), placed(2, 3), members(1, 2, 3)), [])
    expect.equal(planSteps(partitions([1, 2], [3, 4]), grouped(2, [1, 2], [3, 4]), []), [])
  })

  test('for more partitions split the partitions without moving a byte, then move half of the replicas', () => {
    expect.equal(planSteps(partitions([1, 2]), grouped(4, [1, 2], [3, 4]), []).map(text), [
      'split 0 12→12 0',
      'split 0 12→12 0',
      'split 1 12→12 0',
      'move 1 12→34 500',
      'move 3 12→34 500'
    ])
  })

  test('for fewer partitions move two neighbours to the same members and merge them, one pair after another', () => {
    expect.equal(planSteps(partitions([1, 2], [3, 4], [1, 2], [3, 4]), grouped(2, [1, 2], [3, 4]), []).map(text), [
      'move 1 34→12 2000',
      'merge 0 12→12 0',
      'move 2 12→34 2000',
      'merge 1 34→34 0'
    ])
    const steps = planSteps(partitions([1, 2, 3], [2, 3, 4], [3, 4, 1], [4, 1, 2]), placed(1, 3), members(1, 2, 3, 4))
    expect.equal(
      steps.map(({ kind }) => kind),
      ['move', 'merge', 'move', 'merge', 'move', 'merge']
    )
    expect.is(
      steps.reduce((sum, { bytes }) => sum + bytes, 0),
      1000 + 1000 + 2000
    )
  })

  test('merge the smallest partitions first if an earlier plan ended halfway, because both halves of a merge must have the same size', () => {
    const half: PlannedPartition = { firstBucket: 0, bucketCount: 512, replicas: members(1, 2, 3), sizeBytes: 1000 }
    const quarters = [512, 768].map((firstBucket): PlannedPartition => ({ ...half, firstBucket, bucketCount: 256 }))
    expect.equal(planSteps([half, ...quarters], placed(1, 3), members(1, 2, 3)).map(text), [
      'merge 1 123→123 0',
      'merge 0 123→123 0'
    ])
  })

  test('lead from 1 to 1024 partitions and back', () => {
    const up = planSteps(partitions([1]), placed(1024, 3), members(1, 2, 3))
    expect.is(up.filter(({ kind }) => kind === 'split').length, 1023)
    expect.is(up.filter(({ kind }) => kind === 'move').length, 1024)
    const down = planSteps(partitions(...Array.from({ length: 1024 }, () => [1, 2, 3])), placed(1, 3), members(1, 2, 3))
    expect.equal([down.length, new Set(down.map(({ kind }) => kind))], [1023, new Set(['merge'])])
  })
})

suite('a plan that waits', ({ test }) => {
  test('for a partition that lost its quorum while it was being copied, says so, and is cancelled', () => {
    const [lost, ...others] = members(1, 2, 3, 4) as [MemberId, ...MemberId[]]
    const initialMap = createTestMap({ nodeCount: 4, partitionCount: 1, replicaCount: 2 })
    const placed = applyMapCommand(initialMap, {
      kind: 'place',
      partition: toPartitionId(0),
      from: [lost],
      to: others.slice(1)
    }).map
    const { map } = applyMapCommand(placed, {
      kind: 'scale',
      partitionCount: 2,
      placement: undefined,
      stepCount: 0,
      sizeBytes: 0
    })
    const isPresent = (member: MemberId): boolean => member !== lost
    const isAwaited = (_map: unknown, member: MemberId): boolean => isPresent(member)
    const scaling = new ScalePlanExecutor(
      {
        reports: fake({
          of: (partition) => ({
            partition,
            term: toTerm(1),
            index: toLogIndex(1),
            voters: [lost],
            learners: others,
            mapEpoch: map.epoch,
            slice: undefined,
            master: lost,
            receivedMs: 0
          }),
          isSettled: () => false
        }),
        availability: fake({ isPresent, isAwaited }),
        validator: fake({ isWithoutQuorum: () => true, describeLostQuorum: () => 'partition 0 has no quorum' }),
        placement: fake({
          candidates: () => others,
          nextCommands: () => [],
          padWithVoters: (_map, _partition, chosen) => chosen,
          createFeasibilityCheck: () => () => undefined,
          throttle: () => () => true
        })
      },
      10_000
    )
    const commandsAt = (nowMs: number): readonly MapCommand[] => scaling.nextCommands(map, map.plan!, nowMs)
    for (let nowMs = 0; nowMs < 10_000; nowMs += 500) expect.equal(commandsAt(nowMs), [])
    expect.is(scaling.view(map, 9500).waitingFor, 'partition 0 has no quorum')
    expect.equal(commandsAt(10_000), [
      { kind: 'cancel', epoch: map.plan?.epoch, reason: 'it waited too long: partition 0 has no quorum' }
    ])
  })
})

/**
 * A cluster with two members and two partitions that are to be merged. Each member has a replica of both partitions.
 */
function mergingPair(): { readonly first: MemberId; readonly second: MemberId; readonly begun: ClusterMap } {
  const [first, second] = members(1, 2) as [MemberId, MemberId]
  let map = createTestMap({ nodeCount: 2, partitionCount: 2, replicaCount: 2 })
  for (const { id, replicas } of map.partitions)
    map = applyMapCommand(map, { kind: 'place', partition: id, from: replicas, to: [first, second] }).map
  map = applyMapCommand(map, { kind: 'scale', partitionCount: 1, placement: undefined, stepCount: 0, sizeBytes: 0 }).map
  return { first, second, begun: map }
}

suite('a merge', ({ test }) => {
  test('that fails each time because a slave without a vote does not store the seal counts as no progress, so the plan is cancelled', () => {
    const stallMsMax = 600_000
    const { first, second, begun } = mergingPair()
    let map = begun
    const scaling = new ScalePlanExecutor(
      {
        reports: fake({
          of: (partition) => {
            const { range, merge } = map.partitions.find(({ id }) => id === partition) ?? {}
            const seal = merge && {
              epoch: merge.epoch,
              at: { index: toLogIndex(1), term: toTerm(1) },
              unconfirmed: [second]
            }
            return (
              range && {
                partition,
                term: toTerm(1),
                index: toLogIndex(1),
                voters: [first],
                learners: [second],
                mapEpoch: map.epoch,
                slice: { range, keyCount: 0, sizeBytes: 0, seal },
                master: first,
                receivedMs: 0
              }
            )
          },
          isSettled: ({ merge }) => merge === undefined
        }),
        availability: fake({ isPresent: () => true, isAwaited: () => true }),
        validator: fake({ isWithoutQuorum: () => false, describeLostQuorum: () => '' }),
        placement: fake({
          candidates: () => [first, second],
          nextCommands: () => [],
          padWithVoters: (_map, _partition, chosen) => chosen,
          createFeasibilityCheck: () => () => undefined,
          throttle: () => () => true
        })
      },
      stallMsMax
    )
    let sealCount = 0
    let nowMs = 0
    for (; map.plan?.state === 'running' && nowMs < 3 * stallMsMax; nowMs += 500) {
      for (const command of scaling.nextCommands(map, map.plan, nowMs)) {
        if (command.kind === 'seal') sealCount++
        map = applyMapCommand(map, command).map
      }
    }
    expect.ok(sealCount > 5, `${sealCount} attempts`)
    expect.is(map.plan?.state, 'cancelling')
    expect.ok(nowMs < stallMsMax + 10_000, `cancelled after ${nowMs} ms`)
  })

  test('that waits until a slave without a vote has all data makes progress meanwhile, so the plan is not cancelled', () => {
    const stallMsMax = 600_000
    const { first, second, begun } = mergingPair()
    let map = begun
    const scaling = new ScalePlanExecutor(
      {
        reports: fake({
          of: (partition) => {
            const range = map.partitions.find(({ id }) => id === partition)?.range
            return (
              range && {
                partition,
                term: toTerm(1),
                index: toLogIndex(1),
                voters: [first],
                learners: [second],
                incomplete: [second],
                mapEpoch: map.epoch,
                slice: { range, keyCount: 0, sizeBytes: 0, seal: undefined },
                master: first,
                receivedMs: 0
              }
            )
          },
          isSettled: () => true
        }),
        availability: fake({ isPresent: () => true, isAwaited: () => true }),
        validator: fake({ isWithoutQuorum: () => false, describeLostQuorum: () => '' }),
        placement: fake({
          candidates: () => [first, second],
          nextCommands: () => [],
          padWithVoters: (_map, _partition, chosen) => chosen,
          createFeasibilityCheck: () => () => undefined,
          throttle: () => () => true
        })
      },
      stallMsMax
    )
    for (let nowMs = 0; nowMs < 2 * stallMsMax; nowMs += 500)
      expect.equal(map.plan && scaling.nextCommands(map, map.plan, nowMs), [])
  })

  // Found by the simulator (--leases 401449). Two partitions were being merged, but a new coordinator's only report on
  // the left one dated from before the split that had created the right one. That report showed the hash buckets of
  // both, so the coordinator considered the merge complete, and the right partition's buckets had no owner.
  test("is complete once the left partition's master has reported it since the decision; the same range from before the split does not count", () => {
    const merged = (mapEpoch: number): boolean => {
      const report: GroupPlacement = {
        partition: toPartitionId(0),
        term: toTerm(1),
        index: toLogIndex(0),
        voters: members(1, 2),
        learners: [],
        mapEpoch: toEpoch(mapEpoch),
        slice: { range: { first: toBucket(0), last: toBucket(511) }, keyCount: 0, sizeBytes: 0, seal: undefined }
      }
      const scaling = new ScalePlanExecutor(
        {
          reports: fake({
            of: (partition) =>
              partition === report.partition ? { ...report, master: toMemberId(1), receivedMs: 0 } : undefined,
            isSettled: () => true
          }),
          availability: fake({ isPresent: () => true, isAwaited: () => true }),
          validator: fake({ isWithoutQuorum: () => false, describeLostQuorum: () => '' }),
          placement: fake({
            candidates: () => [],
            nextCommands: () => [],
            padWithVoters: (_map, _partition, chosen) => chosen,
            createFeasibilityCheck: () => () => undefined,
            throttle: () => () => true
          })
        },
        1000
      )
      return scaling.nextCommands(scalingMap, scalingMap.plan!, 0).some(({ kind }) => kind === 'merged')
    }
    expect.equal([3, 5].map(merged), [false, true])
  })
})
