import type { TwoPhaseRequest, TwoPhaseResponse } from '../../../protocols/kv/index.ts'
import type { World } from '../../../sim/world/world.ts'
import { toRevision } from '../../../src/base/index.ts'
import { isMasterIn } from '../../../src/node/store/transactions/two-phase-rpc.ts'
import { expect, suite } from '../../harness.ts'
import { OPTIONS, partsOf } from '../program-world.ts'
import { execute, K0, K1, K2, masterFor, startPartitioned } from '../two-phase-world.ts'
import { appendTo, rejectCommits } from './fault-world.ts'

const UNKNOWN_LOCK = { partition: 0, term: 99, index: 99 }

/** Sends a request of the protocol to the coordinator's partition. */
async function call(world: World, request: TwoPhaseRequest): Promise<TwoPhaseResponse | undefined> {
  const bucket = masterFor(world, K0).queue.machine.counts.first
  let response: TwoPhaseResponse | undefined
  partsOf(world, 'a').gateway.command(
    bucket,
    { op: 'two_phase', bucket, request },
    OPTIONS,
    (done) => {
      if (done.kind !== 'failed') response = done.result.response
    },
    world.nowMs
  )
  await world.until(() => response !== undefined, 10_000)
  return response
}

suite('a master in two-phase commit, which may have been deposed', ({ test }) => {
  test('responds to a read of other partitions only after a commit record', async () => {
    const world = await startPartitioned('a')
    expect.equal(await execute(world, 'a', 'sintercard', '2', K1, K2), 0)
    expect.is(masterFor(world, K0).queue.machine.counts.pendingCommits.length, 2)
  })

  test('acknowledges the commit of an unknown lock only after a log entry', async () => {
    const world = await startPartitioned('a')
    const { group } = masterFor(world, K0).queue.replica
    const { lastIndex } = group
    const commit = { lockId: UNKNOWN_LOCK, revision: toRevision(1), effects: [], idempotency: [] }
    expect.equal(await call(world, { kind: 'commit', commit }), { kind: 'acknowledged' })
    expect.ok(group.commitIndex > lastIndex)
  })

  test('aborts no batch of a later term, and continues none of an earlier term', async () => {
    const world = await startPartitioned('a')
    const { queue } = masterFor(world, K0)
    const { term } = queue.replica.group
    for (const [batchTerm, status] of [
      [term, 'abort'],
      [term + 1, 'wait']
    ] as const) {
      const batch = { term: batchTerm, counter: 1 }
      expect.equal(await call(world, { kind: 'status', lockId: UNKNOWN_LOCK, batch }), { kind: 'status', status })
    }
    expect.equal([isMasterIn(queue, term - 1), isMasterIn(queue, term)], [false, true])
  })
})

suite('a write to a locked key', ({ test }) => {
  test('stays out of the log until the lock ends', async () => {
    const world = await startPartitioned('a')
    const allowCommits = rejectCommits(world)
    await appendTo(world, K1, K2)
    const { replica, locks } = masterFor(world, K1).queue
    const { lastIndex } = replica.group
    let kind: string | undefined
    world
      .node('a')
      .write({ op: 'set', key: Buffer.from(K1), value: Buffer.from('v') }, OPTIONS, (result) => (kind = result.kind))
    await world.run(500)
    expect.equal([locks.lock !== undefined, kind, replica.group.lastIndex], [true, undefined, lastIndex])
    allowCommits()
    expect.ok(await world.until(() => kind === 'set', 5000))
  })
})
