import { toGeneration, toLogIndex, toMemberId, toPartitionId, toTerm } from '../../../src/base/index.ts'
import { Coordinator } from '../../../src/node/control/coordinator/coordinator.ts'
import { Timers } from '../../../src/node/timers.ts'
import { createTestMap } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fakeContext } from '../fake-context.ts'

suite('the report of a deposed master', ({ test }) => {
  test('that arrives after the first one of its successor does not bar a member from leaving', () => {
    const map = createTestMap({ nodeCount: 4, partitionCount: 1, replicaCount: 3 })
    const timers = new Timers()
    const coordinator = new Coordinator(
      fakeContext({
        timers,
        replicas: {
          system: { coordinatorMap: map, isMapChanging: false, isMapOutdated: false, proposeMap: () => true }
        },
        cluster: { map, handshakes: { helloOf: () => undefined } },
        health: {
          goneSinceMs: () => undefined,
          generationOf: () => toGeneration(1),
          hasEnded: () => false,
          isSuspect: () => false,
          isPresent: () => true,
          isRunning: () => true,
          isConnected: () => true,
          reachesMost: true,
          isOwnDiskHanging: false
        },
        options: { tuning: { replaceAfterMs: 10_000, planStallMsMax: 60_000 } }
      })
    )
    /**
     * Has `master` (the Raft leader of the only partition) report to the coordinator that the replicas on the
     * `unusable` members cannot be used.
     */
    const report = (master: number, term: number, unusable: readonly number[]): void => {
      coordinator.report(
        [
          {
            partition: toPartitionId(0),
            term: toTerm(term),
            index: toLogIndex(1),
            voters: [1, 2, 3].map(toMemberId),
            learners: [],
            slice: undefined,
            mapEpoch: map.epoch,
            unusable: unusable.map(toMemberId)
          }
        ],
        toMemberId(master)
      )
    }
    const objection = (): string | undefined => coordinator.validator.validateLeave(map, toMemberId(1))
    timers.run(0)
    report(2, 2, [])
    report(1, 1, [3])
    timers.run(3000)
    expect.is(objection(), undefined)
    report(2, 2, [3])
    timers.run(6000)
    expect.match(objection() ?? '', /too few other members can use one/)
  })
})
