import { toGeneration, toMemberId } from '../../../src/base/index.ts'
import type { KvErrorDetail } from '../../../src/base/index.ts'
import { applyMapCommand } from '../../../src/core/cluster-map/index.ts'
import { cancelLeaves } from '../../../src/node/control/member/leave-canceller.ts'
import { calmLink } from '../../../sim/network/link-options.ts'
import type { World } from '../../../sim/world/world.ts'
import { createTestMap } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'
import { leave } from '../recovery-scenario.ts'
import { expectAllKeys, writeKeys, startGrownCluster, mapOn } from '../scaling-world.ts'

/**
 * Requests that a node leave the cluster, as the node itself does when it is being stopped.
 * @returns an array to which the response is added when it arrives: the error, or undefined on success
 */
function requestLeave(world: World, name: string): Array<KvErrorDetail | undefined> {
  const responses: Array<KvErrorDetail | undefined> = []
  world.node(name).driver?.changeMember(undefined, 'leave', { timeoutMs: 10_000, whileRunning: true }, (failure) => {
    responses.push(failure)
  })
  return responses
}

const isLeaving = (world: World, name: string, seenBy = 'a'): boolean | undefined =>
  mapOn(world, seenBy).members.find((member) => member.name === name)?.leaving

suite('a process that leaves the cluster when it is stopped', ({ test }) => {
  test('remains a member if it ends before it has left, whether it stays down or is started again', async () => {
    for (const isStarted of [false, true]) {
      const world = await startGrownCluster(`ended ${isStarted}`, 'abcd', 16)
      await writeKeys(world, 50)
      const responses = requestLeave(world, 'd')
      expect.ok(await world.until(() => responses.length > 0, 10_000))
      expect.equal([responses[0], isLeaving(world, 'd')], [undefined, true])
      world.crash('d')
      if (isStarted) world.start('d')
      expect.ok(await world.until(() => isLeaving(world, 'd') === false, 10_000), 'the leave is cancelled')
      await world.run(20_000)
      expect.is(isLeaving(world, 'd'), false)
      if (isStarted) expect.not(world.node('d').hasDeparted)
    }
  })

  test('can be started again after all processes were stopped at once: all nodes are members and have all their data', async () => {
    const world = await startGrownCluster('all', 'abcde', 4)
    await writeKeys(world, 50)
    for (const name of 'abcde') requestLeave(world, name)
    await world.run(300)
    expect.ok(
      [...'abcde'].some((name) => isLeaving(world, name)),
      'some leave requests were accepted'
    )
    for (const name of 'abcde') world.crash(name)
    await world.run(5000)
    for (const name of 'abcde') world.start(name)
    await world.run(90_000)
    expect.equal(
      [...'abcde'].filter((name) => isLeaving(world, name) !== false || world.node(name).hasDeparted),
      []
    )
    await expectAllKeys(world, 'e', 50)
  })

  test('leaves if the cluster allows it; if an operator also requested the leave, it is completed even after the process has ended', async () => {
    const world = await startGrownCluster('goes', 'abcde', 4)
    await writeKeys(world, 20)
    requestLeave(world, 'e')
    expect.ok(await world.until(() => world.node('e').hasDeparted, 60_000), 'it has left')
    const responses: unknown[] = []
    requestLeave(world, 'd')
    world.node('a').driver?.changeMember('d', 'leave', { timeoutMs: 10_000 }, (failure) => {
      responses.push(failure)
    })
    expect.ok(await world.until(() => responses.length > 0, 10_000))
    world.crash('d')
    expect.ok(await world.until(() => isLeaving(world, 'd') === undefined, 60_000), 'it is no longer a member')
  })

  test('remains a member if its disk hangs, and is not declared lost', async () => {
    const world = await startGrownCluster('hangs', 'abcd', 4)
    const { disk } = world.node('d')
    disk.stall(true)
    await world.run(25_000) // until the other nodes know that the disk hangs
    const responses = requestLeave(world, 'd')
    expect.ok(await world.until(() => responses.length > 0, 10_000))
    expect.is(responses[0]?.code, 'change_rejected')
    disk.stall(false)
    await world.run(2000)
    expect.is(isLeaving(world, 'd'), false)
  })

  test('is not considered ended by a new coordinator that has not heard from the process yet', () => {
    const initialMap = createTestMap({ nodeCount: 4, partitionCount: 1, replicaCount: 3 })
    const map = applyMapCommand(initialMap, { kind: 'leave', member: toMemberId(4), generation: toGeneration(1) }).map
    let isCoordinating = false
    const cancelledMs: number[] = []
    let nowMs = 0
    const system = {
      get coordinatorMap() {
        return isCoordinating ? map : undefined
      },
      isMapChanging: false,
      proposeMap: ({ kind }: { kind: string }) => kind !== 'stay' || cancelledMs.push(nowMs) > 0
    }
    const node = fakeContext({ replicas: { system }, health: { hasEnded: () => false, isPresent: () => false } })
    cancelLeaves(node, fake({ isNeeded: () => false }))
    for (; nowMs <= 12_000; nowMs += 500) {
      isCoordinating = nowMs >= 10_000
      node.timers.run(nowMs)
    }
    expect.equal(cancelledMs, [12_000])
  })
})

suite('a machine that has lost its power', ({ test }) => {
  test('can be declared lost by an operator half a second later, although its connections are still open', async () => {
    const world = await startGrownCluster('power', 'abc', 1, { network: { ...calmLink, cutNoticedUs: 60_000_000 } })
    const lost = [...'abc'].findLast((name) => name !== world.node('a').driver?.status().coordinator)!
    const others = [...'abc'].filter((name) => name !== lost)
    world.partition([lost], others)
    await world.run(500)
    expect.is(await leave(world, others[0]!, lost), undefined)
  })
})
