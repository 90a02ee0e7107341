import { CoordinatorService } from '../../../src/node/control/coordinator/coordinator-service.ts'
import { createTestMap } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'

suite('the coordinator', ({ test }) => {
  test('postpones a revocation without --force while an earlier change of the map is uncommitted', () => {
    const map = createTestMap({ nodeCount: 3, partitionCount: 1, replicaCount: 2 })
    const isUndecided = (isMapChanging: boolean, force: boolean): boolean =>
      new CoordinatorService(
        fakeContext({ replicas: { system: { isMapChanging } } }),
        fake({ validator: { awaitsReport: () => false } }),
        fake({}),
        fake({})
      ).isUndecided(map, fake({ kind: 'revoke-node', force }), 0)
    expect.equal([isUndecided(true, false), isUndecided(true, true), isUndecided(false, false)], [true, false, false])
  })
})
