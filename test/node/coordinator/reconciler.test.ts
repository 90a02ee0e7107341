import { toLogIndex, toMemberId, toPartitionId } from '../../../src/base/index.ts'
import type { ClusterMap, GroupPlacement } from '../../../protocols/cluster/index.ts'
import { ReplicaPlacer } from '../../../src/node/control/coordinator/replica-placer.ts'
import type { ReplicaPlacerParts } from '../../../src/node/control/coordinator/replica-placer.ts'
import { MasterReportStore } from '../../../src/node/control/coordinator/master-report-store.ts'
import { countUnderReplicated } from '../../../src/node/control/coordinator/under-replication.ts'
import { PlacementReconciler } from '../../../src/node/control/master/reconciler.ts'
import type { Replica } from '../../../src/node/partitions/replicas/replica/replica.ts'
import { createTestMap } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'

/**
 * The map of a cluster with three members and one partition.
 * @param replicas the members that hold the partition, as indexes from 0
 */
const mapWith = (replicas: readonly number[]): ClusterMap =>
  createTestMap({ nodeCount: 3, partitionCount: 1, replicaSets: [replicas], replicaCount: 1 })
const map = mapWith([0])

/** Creates a replica on member 2, although the cluster map assigns no replica to that member. */
function undesired(
  group: {
    readonly retiredIndex?: number
    readonly isInstalling: boolean
    readonly lastLeaderContactMs: number
    readonly appliedIndex?: number
    readonly commitIndex?: number
  },
  requested: Array<readonly [members: readonly number[], nowMs: number]> = []
): Replica {
  const retiredIndex = group.retiredIndex === undefined ? undefined : toLogIndex(group.retiredIndex)
  const configuration = { index: toLogIndex(1), voters: [toMemberId(1)], learners: [] }
  return {
    partition: toPartitionId(0),
    failure: undefined,
    isMaster: false,
    isDamaged: false,
    retiredIndex,
    group: { ...group, configuration },
    queryRemoval: (members: readonly number[], nowMs: number) => {
      requested.push([members, nowMs])
    }
  } as unknown as Replica
}

const REPLACE_AFTER_MS = 300_000

function reconcilerWith(
  retire: (index: number) => void,
  send: (reports: readonly GroupPlacement[]) => void,
  cluster = { isBehind: false }
): PlacementReconciler {
  return new PlacementReconciler(
    fakeContext({
      cluster,
      replicas: {
        retireKeepingOthers: (_, index) => {
          retire(index)
          return true
        },
        quorumLossRecovery: { mayHaveLastKeys: () => false }
      },
      health: { isPresent: () => true, isSuspect: () => false, isConnected: () => true },
      options: { tuning: { electionTimeoutMsMin: 500, replaceAfterMs: REPLACE_AFTER_MS } }
    }),
    fake({ send }),
    fake({ follow() {}, allows: () => true })
  )
}

suite('a replica that the map does not place here', ({ test }) => {
  const retired: number[] = []
  const createReconciler = (): PlacementReconciler =>
    reconcilerWith(
      (index) => {
        retired.push(index)
      },
      () => {
        throw new Error('it masters nothing')
      }
    )

  test('is not deleted while a newer map is on its way, which may have a split that it has missed', () => {
    const cluster = { isBehind: true }
    const indexes: number[] = []
    const reconciler = reconcilerWith(
      (index) => void indexes.push(index),
      () => {},
      cluster
    )
    const replica = undesired({ retiredIndex: 7, isInstalling: true, lastLeaderContactMs: 0 })
    reconciler.check([replica], map, toMemberId(2), 1000)
    expect.equal(indexes, [])
    cluster.isBehind = false
    reconciler.check([replica], map, toMemberId(2), 1100)
    expect.equal(indexes, [7])
  })

  test('is not deleted while it receives a snapshot, but is deleted when the transfer ends, even if the snapshot failed', () => {
    const reconciler = createReconciler()
    const replica = undesired({ retiredIndex: 7, isInstalling: true, lastLeaderContactMs: 0 })
    replica.isReceiving = true
    reconciler.check([replica], map, toMemberId(2), 1000)
    expect.equal(retired, [])
    replica.isReceiving = false
    reconciler.check([replica], map, toMemberId(2), 1100)
    expect.equal(retired, [7])
  })

  test('applies all committed entries before it is deleted, because an entry may be a split whose other half needs this node', () => {
    const reconciler = createReconciler()
    retired.length = 0
    const group = { retiredIndex: 7, isInstalling: false, lastLeaderContactMs: 0, commitIndex: 6 }
    reconciler.check([undesired({ ...group, appliedIndex: 5 })], map, toMemberId(2), 1000)
    expect.equal(retired, [])
    reconciler.check([undesired({ ...group, appliedIndex: 6 })], map, toMemberId(2), 1100)
    expect.equal(retired, [7])
  })

  test('polls every second whether it is still needed, if its master is silent', () => {
    const requested: Array<readonly [members: readonly number[], nowMs: number]> = []
    const reconciler = createReconciler()
    const replica = undesired({ isInstalling: false, lastLeaderContactMs: 600 }, requested)
    for (let nowMs = 1000; nowMs < 3000; nowMs += 100) reconciler.check([replica], map, toMemberId(2), nowMs)
    expect.equal(requested, [
      [[1], 1100],
      [[1], 2100]
    ])
  })
})

suite('a master whose slave has no usable replica', ({ test }) => {
  /**
   * A fake replica on member 1: the master if `isMaster`, and otherwise a damaged replica. Its group has a learner,
   * member 2, that needs a snapshot but gets none.
   */
  const replicaOf = (isMaster: boolean): Replica =>
    ({
      partition: toPartitionId(0),
      failure: undefined,
      isMaster,
      isDamaged: !isMaster,
      retiredIndex: undefined,
      executor: { touch: () => ({ setPreferred() {} }) },
      machine: { slice: undefined, sliceVersion: 0, keyCount: 0 },
      group: {
        configuration: { index: toLogIndex(1), voters: [toMemberId(1)], learners: [toMemberId(2)] },
        term: 1,
        isLeaderReady: true,
        isConfigurationCommitted: true,
        isAnyLogLost: false,
        fullMembers: [],
        followers: [
          {
            member: toMemberId(2),
            isLearner: true,
            hasState: true,
            mode: 'snapshot',
            hasOldState: false,
            needsSnapshot: false,
            isReceivingSnapshot: false,
            silentSinceMs: Infinity
          }
        ]
      }
    }) as unknown as Replica

  const reportedAt = (steps: ReadonlyArray<readonly [isMaster: boolean, nowMs: number]>): readonly number[] => {
    const times: number[] = []
    let nowMs = 0
    const reconciler = reconcilerWith(
      () => {},
      (reports) => {
        if (reports.some(({ unusable }) => unusable !== undefined)) times.push(nowMs)
      }
    )
    const placed = mapWith([0, 1])
    for (const [isMaster, atMs] of steps) reconciler.check([replicaOf(isMaster)], placed, toMemberId(1), (nowMs = atMs))
    return times
  }

  test('reports the unusable replica after replaceAfterMs', () => {
    expect.equal(
      reportedAt([
        [true, 1000],
        [true, 2000],
        [true, 1000 + REPLACE_AFTER_MS]
      ]),
      [1000 + REPLACE_AFTER_MS]
    )
  })

  test('does not count time during which it was not the master', () => {
    expect.equal(
      reportedAt([
        [true, 1000],
        [false, 2000],
        [true, 1000 + REPLACE_AFTER_MS]
      ]),
      []
    )
  })
})

suite('the report that is sent when a learner is added', ({ test }) => {
  const placed = mapWith([0, 1])
  const reportsAfterAdding = (): MasterReportStore => {
    const reports = new MasterReportStore(65_536)
    const group = {
      configuration: { index: 5, voters: [1], learners: [] as number[] },
      term: 1,
      isLeaderReady: true,
      isConfigurationCommitted: true,
      isAnyLogLost: false,
      fullMembers: [],
      followers: []
    }
    const replica = {
      partition: toPartitionId(0),
      isMaster: true,
      executor: { touch: () => ({ setPreferred() {} }) },
      machine: { slice: undefined, sliceVersion: 0, keyCount: 0 },
      group,
      changeConfiguration: ({ member }: { readonly member: number }) => {
        group.configuration = { index: 6, voters: [1], learners: [member] } // a configuration applies as soon as it is in the log
        return { kind: 'accepted' }
      }
    } as unknown as Replica
    reconcilerWith(
      () => {},
      (sent) => {
        for (const report of sent) reports.take(report, toMemberId(1), 1000)
      }
    ).check([replica], placed, toMemberId(1), 1000)
    expect.equal(reports.of(toPartitionId(0))?.learners, [2])
    return reports
  }

  test('does not let the replica count as made', () => {
    const reports = reportsAfterAdding()
    const reportOf: Parameters<typeof countUnderReplicated>[0]['reportOf'] = (partition) =>
      reports.of(partition) ?? { voters: placed.systemVoters, learners: [] }
    expect.is(countUnderReplicated({ map: placed, toRepair: new Set(), reportOf, isAwaited: () => true }), 1)
  })

  test('does not let a second large move begin', () => {
    const placer = new ReplicaPlacer({
      reports: reportsAfterAdding(),
      availability: { isPresent: () => true }
    } as unknown as ReplicaPlacerParts)
    expect.not.ok(placer.throttle(placed, placed.partitions)(placed.partitions, [toMemberId(3)]))
  })
})

suite('a new master', ({ test }) => {
  // Guards against a weak "caught up" check. A follower counts as caught up if it has all entries that were committed
  // at the last heartbeat. A new master has sent no heartbeat yet, so any follower that responds would pass.
  test('promotes a new replica only once it has the log up to the last configuration change', () => {
    const steps: string[] = []
    const reconciler = reconcilerWith(
      () => {},
      () => {}
    )
    const follower = (member: number, matchIndex: number): object => ({
      member: toMemberId(member),
      matchIndex: toLogIndex(matchIndex),
      isLearner: true,
      isCaughtUp: true,
      hasState: true,
      mode: 'replicate',
      repliedMs: 1000,
      silentSinceMs: 1000
    })
    const replicaWith = (matchIndex: number): Replica =>
      ({
        partition: toPartitionId(0),
        isMaster: true,
        executor: { touch: () => ({ setPreferred() {} }) },
        machine: { slice: undefined, sliceVersion: 0, keyCount: 0 },
        changeConfiguration: ({ kind, member }: { readonly kind: string; readonly member: number }) => {
          steps.push(`${kind} ${member}`)
          return { kind: 'accepted' }
        },
        group: {
          configuration: { index: toLogIndex(5), voters: [toMemberId(1)], learners: [toMemberId(2), toMemberId(3)] },
          term: 1,
          isLeaderReady: true,
          isConfigurationCommitted: true,
          isAnyLogLost: false,
          fullMembers: [],
          followers: [follower(2, 9), follower(3, matchIndex)]
        }
      }) as unknown as Replica
    reconciler.check([replicaWith(1)], mapWith([0, 2]), toMemberId(1), 1000)
    expect.equal(steps, [])
    reconciler.check([replicaWith(5)], mapWith([0, 2]), toMemberId(1), 1100)
    expect.equal(steps, ['promote 3'])
  })
})

suite('the report that is sent when a learner is promoted', ({ test }) => {
  test('does not count the vote before it is committed', () => {
    const caughtUp = { matchIndex: 5, isCaughtUp: true, hasState: true, repliedMs: 1000, silentSinceMs: 1000 }
    const group = {
      configuration: { index: 5, voters: [1, 2], learners: [3] },
      isLeaderReady: true,
      isConfigurationCommitted: true,
      fullMembers: [],
      followers: [2, 3].map((member) => ({ ...caughtUp, member }))
    }
    const changeConfiguration = (): object => {
      group.configuration = { index: 6, voters: [1, 2, 3], learners: [] }
      return { kind: 'accepted' }
    }
    const replica = {
      partition: 0,
      isMaster: true,
      executor: { touch: () => ({ setPreferred() {} }) },
      machine: {},
      group,
      changeConfiguration
    }
    const reports: GroupPlacement[] = []
    reconcilerWith(
      () => {},
      (sent) => reports.push(...sent)
    ).check([replica as unknown as Replica], mapWith([0, 1, 2]), toMemberId(1), 1000)
    expect.equal([group.configuration.voters.length, reports[0]?.voters.length], [3, 2])
  })
})
