import { encodeKvFrames, type KvRequestMessage, type Words } from '../../../protocols/kv/index.ts'
import { NonMemberPeer } from '../../../sim/world/non-member-peer.ts'
import type { World } from '../../../sim/world/world.ts'
import { FULL_BUCKET_SET, toBucket, toEpoch, toGeneration, toPartitionId } from '../../../src/base/index.ts'
import { OK } from '../../../src/core/redis/index.ts'
import type { ProgramResponse } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import { OPTIONS, replyOf } from '../program-world.ts'
import { requestScaling, waitForPlanEnd } from '../scaling-world.ts'
import { callStore } from '../store-world.ts'
import {
  awaitLock,
  awaitNoLocks,
  awaitReplies,
  execute,
  K0,
  K1,
  K2,
  K3,
  keyIn,
  masterFor,
  requestOf,
  send,
  startPartitioned
} from '../two-phase-world.ts'

/** Slow disks make batches take long, so that constant load costs few events. */
const SLOW_DISKS = { flushUsMin: 10_000, flushUsMax: 12_000 }
const mset = (...keys: string[]): string[] => ['mset', ...keys.flatMap((key) => [key, '1'])]

/** Sends a command at a fixed interval, so that there is always a next batch. @returns the latencies so far, in ms */
function startLoad(world: World, at: string, words: Words, everyMs = 15): number[] {
  const latenciesMs: number[] = []
  const next = (): void => {
    const sentMs = world.nowMs
    world.node(at).driver!.store.run(requestOf(words), OPTIONS, () => latenciesMs.push(world.nowMs - sentMs))
    world.events.after(1000 * everyMs, next)
  }
  next()
  return latenciesMs
}

/** Each of the four partitions has its only replica on another node. */
async function startUnreplicated(): Promise<{ world: World; coordinator: string; last: string }> {
  const world = await startPartitioned('abcd', { replicas: 1, ...SLOW_DISKS })
  const [coordinator = '', ...others] = [K0, K1, K2, K3].map((key) => masterFor(world, key).name)
  expect.is(new Set([coordinator, ...others]).size, 4)
  return { world, coordinator, last: others[2]! }
}

suite('constant locks', ({ test }) => {
  test('starve no read, write, program or expiry', async () => {
    const world = await startPartitioned('a', SLOW_DISKS)
    await execute(world, 'a', 'set', `{${K1}}expiring`, 'x', 'px', '300')
    startLoad(world, 'a', mset(K0, K1))
    startLoad(world, 'a', ['incr', keyIn(1, 'unlocked')], 7)
    for (const key of [K0, K1]) {
      await awaitLock(world, key)
      expect.is((await world.set('a', key, '1', 300)).kind, 'set')
      await awaitLock(world, key)
      expect.is((await world.get('a', key, { timeoutMs: 300 })).kind, 'value')
      await awaitLock(world, key)
      expect.equal(await awaitReplies(world, send(world, 'a', ['incr', key], { timeoutMs: 300 })), [2])
    }
    const { counts } = masterFor(world, K1).queue.machine
    expect.ok(await world.until(() => counts.expiryBytes === 0, 3000), 'the expired key is removed')
  })

  test('let a write pass before the next lock, even while the disk is busy', async () => {
    const world = await startPartitioned('a', { flushUsMin: 30_000, flushUsMax: 40_000 })
    const { machine } = masterFor(world, K1).queue
    startLoad(world, 'a', mset(K1, K2), 60)
    startLoad(world, 'a', ['incr', K3])
    for (let count = 0; count < 5; count++) {
      await awaitLock(world, K1)
      const { revisionLimit } = machine.counts.lock!
      const response = await world.set('a', K1, '1')
      // A second batch would have skipped the thousands of revisions up to its own limit.
      expect.ok(response.kind === 'set' && response.revision < revisionLimit + 1000, JSON.stringify(response))
    }
  })

  test('starve no merge or split', async () => {
    const world = await startPartitioned('a', { flushUsMin: 30_000, flushUsMax: 40_000 })
    startLoad(world, 'a', mset(K0, K1, K2, K3), 60)
    for (const count of [2, 4]) {
      expect.is(await requestScaling(world, 'a', count), undefined)
      await world.run(200)
      await waitForPlanEnd(world, 'done', 10_000)
    }
  })

  test("of expensive scripts starve no program at the coordinator's node", async () => {
    const world = await startPartitioned('a')
    const words = [
      'eval',
      "for i = 1, 6 do redis.call('setrange', KEYS[1], 1e6, i) redis.call('get', KEYS[1]) end redis.call('del', KEYS[1])",
      '2',
      K0,
      K1
    ]
    const calls = Array.from({ length: 4 }, () => send(world, 'a', words))
    await awaitReplies(world, calls[0]!)
    expect.ok(masterFor(world, K3).queue.isPaused)
    expect.is(await execute(world, 'a', 'incr', K3), 1)
    expect.is(calls.at(-1)!.reply, undefined)
  })
})

suite('a participant', ({ test }) => {
  test('that is dead delays one batch briefly, also after an earlier outage', async () => {
    const { world, coordinator, last } = await startUnreplicated()
    world.pause(last, 4_000_000)
    expect.equal(await execute(world, coordinator, ...mset(K1, K3)), OK)
    await awaitNoLocks(world)
    world.crash(last)
    const blocked = send(world, coordinator, ['del', K1, K3], { timeoutMs: 4500 })
    await world.run(3000)
    for (let count = 0; count < 5; count++)
      expect.equal(await awaitReplies(world, send(world, coordinator, mset(K1, K2), { timeoutMs: 200 })), [OK])
    expect.equal(await awaitReplies(world, blocked), ['no_quorum'])
    world.start(last)
    expect.is(await execute(world, coordinator, 'del', K1, K3), 2)
    await awaitNoLocks(world)
  })

  test('that is slow gets its transactions while the others run many', async () => {
    const { world, coordinator, last } = await startUnreplicated()
    world.node(last).disk.flushFactor = 110
    startLoad(world, coordinator, mset(K1, K2), 100)
    expect.equal(await awaitReplies(world, send(world, coordinator, mset(K2, K3), { timeoutMs: 20_000 })), [OK])
  })

  test('whose disk fills up under a lock still commits, and then only deletes', async () => {
    const world = await startPartitioned('a')
    const call = send(world, 'a', mset(K1, K2))
    for (const key of [K1, K2]) await awaitLock(world, key)
    expect.equal(await awaitReplies(world, call), [OK])
    world.node('a').disk.availableBytes = -1
    await awaitNoLocks(world)
    await world.run(1500)
    expect.is(await execute(world, 'a', ...mset(K0, K3)), 'disk_full')
    expect.is(await execute(world, 'a', 'del', K0, K1, K2, K3), 2)
    await awaitNoLocks(world)
  })
})

suite('no lock is taken', ({ test }) => {
  test("for a script's forbidden key", async () => {
    const world = await startPartitioned('a')
    const { group } = masterFor(world, K3).queue.replica
    const { lastIndex } = group
    const permissions = { who: 'app', read: [], write: [K1, K2], publish: [] }
    for (const keys of [[K1], [K1, K2]]) {
      const request = requestOf(['eval', `return redis.call('get', '${K3}')`, String(keys.length), ...keys])
      const response = await callStore<ProgramResponse>(world, 'a', (store, done) =>
        store.run({ ...request, permissions }, OPTIONS, done)
      )
      expect.match(JSON.stringify(replyOf(response)), 'NOPERM')
    }
    expect.is(group.lastIndex, lastIndex)
  })

  test("for a non-member's prepare", async () => {
    const world = await startPartitioned('a')
    const peer = new NonMemberPeer(world, 'a')
    expect.ok(await world.until(() => peer.hello !== undefined, 5000))
    peer.greet()
    await world.run(500)
    const prepare = {
      kind: 'prepare',
      batch: { term: 1e6, counter: 1 },
      buckets: FULL_BUCKET_SET,
      query: { names: [], bytesMax: 1 }
    } as const
    const request: KvRequestMessage = {
      id: 1,
      partition: toPartitionId(0),
      epoch: toEpoch(1),
      timeoutMs: 1000,
      op: 'write',
      generation: toGeneration(1),
      floor: 1,
      command: { sequence: 1, write: { op: 'two_phase', bucket: toBucket(0), request: prepare } }
    }
    for (const frame of encodeKvFrames([{ kind: 'request', request }])) peer.send('kv', frame)
    await world.run(500)
    expect.is(masterFor(world, K0).queue.machine.counts.lock, undefined)
  })
})
