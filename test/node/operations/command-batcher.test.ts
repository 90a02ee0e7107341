import type { ProgramStep } from '../../../protocols/kv/index.ts'
import type { World } from '../../../sim/world/world.ts'
import { toRevision } from '../../../src/base/index.ts'
import { NO_ARRAY, type Reply } from '../../../src/core/redis/index.ts'
import { ownHolder } from '../../../src/ports/index.ts'
import type { Requester } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import { masterOf, OPTIONS, queuesOf, replyOf, run, stepOf } from '../program-world.ts'
import { startGrownCluster } from '../scaling-world.ts'

type Call = string | { readonly step: ProgramStep; readonly requester?: Requester }

/** Sends Redis commands to node `at` in one turn, so that it batches them. The returned array fills as replies arrive. */
function sendBatched(world: World, at: string, calls: readonly Call[]): Array<Reply | undefined> {
  const { store } = world.node(at).driver!
  const replies = calls.map((): Reply | undefined => undefined)
  for (const [index, call] of calls.entries()) {
    const { step, requester } =
      typeof call === 'string' ? { step: stepOf(call.split(' ')), requester: undefined } : call
    store.run({ database: 1, protocol: 2, steps: [step] }, { ...OPTIONS, requester }, (result) => {
      replies[index] = replyOf(result)
    })
  }
  return replies
}

async function runBatched(world: World, at: string, calls: readonly Call[]): Promise<Array<Reply | undefined>> {
  const replies = sendBatched(world, at, calls)
  await world.until(() => !replies.includes(undefined), 30_000)
  await world.run(100)
  return replies
}

const queueOf = (world: World) => [...queuesOf(world, masterOf(world)).all()][0]!

suite('batched commands', ({ test }) => {
  test('concurrent clients need one program for each round, and a lone client does not wait', async () => {
    const world = await startGrownCluster('rounds', 'a', 1)
    const queue = queueOf(world)
    const write = queue.write.bind(queue)
    const arrivalsUs: number[] = []
    queue.write = (work) => {
      arrivalsUs.push(world.events.nowUs)
      write(work)
    }
    const lengths = new Set<Reply>()
    const push = (left: number): void =>
      world
        .node('a')
        .driver!.store.run({ database: 1, protocol: 2, steps: [stepOf(['lpush', 'q', 'x'])] }, OPTIONS, (result) => {
          lengths.add(replyOf(result))
          if (left > 1) world.events.after(100, () => push(left - 1))
        })
    for (let client = 0; client < 50; client++) push(10)
    expect.ok(await world.until(() => lengths.size === 500, 10_000))
    expect.ok(arrivalsUs.length <= 20, `${arrivalsUs.length} programs`)
    await world.run(100)
    const sentUs = world.events.nowUs
    expect.is(await run(world, 'a', 'lpush', 'q', 'x'), 501)
    expect.ok(arrivalsUs.at(-1)! - sentUs < 1000)
  })

  test('clients that alternate between kinds of writes wait for no timer', async () => {
    const world = await startGrownCluster('alternating', 'a', 1)
    const { driver } = world.node('a')
    const kinds: Record<string, (key: string, done: () => void) => void> = {
      set: (key, done) => driver!.write({ op: 'set', key: Buffer.from(key), value: Buffer.from('1') }, OPTIONS, done),
      incr: (key, done) =>
        driver!.store.run({ database: 0, protocol: 2, steps: [stepOf(['incr', key])] }, OPTIONS, done)
    }
    /** The virtual time for 20 writes of each of 16 clients, the first `shifted` of which begin with the second kind. */
    const elapsedUs = async (cycle: string[], shifted: number): Promise<number> => {
      const beganUs = world.events.nowUs
      let [openCount, endedUs] = [16, 0]
      const write = (client: number, at: number): void => {
        if (at === 20) return void (--openCount, (endedUs = world.events.nowUs))
        const kind = cycle[(at + Number(client < shifted)) % cycle.length]!
        kinds[kind]!(`k${client}`, () => world.events.after(20 + 10 * client, () => write(client, at + 1)))
      }
      for (let client = 0; client < 16; client++) write(client, 0)
      expect.ok(await world.until(() => openCount === 0, 10_000))
      return endedUs - beganUs
    }
    const pureUs = await elapsedUs(['incr'], 0)
    for (const shifted of [0, 5]) {
      const mixedUs = await elapsedUs(['incr', 'set'], shifted)
      expect.ok(mixedUs < 1.3 * pureUs, `${mixedUs} µs with ${shifted} shifted clients, and ${pureUs} µs with one kind`)
    }
  })

  test('a full disk or log rejects only the commands that add something', async () => {
    const world = await startGrownCluster('full', 'a', 1)
    await run(world, 'a', 'rpush', 'q', ...'abcde')
    const { group } = queueOf(world).replica
    const calls = ['lpop q', 'rpush q x', 'lpop q']
    Object.defineProperty(group, 'needsFullLog', { value: true, configurable: true })
    expect.equal(await runBatched(world, 'a', calls), ['a', 'overloaded', 'b'])
    Reflect.deleteProperty(group, 'needsFullLog')
    world.node('a').disk.availableBytes = -1
    await world.run(500)
    expect.equal(await runBatched(world, 'a', calls), ['c', 'disk_full', 'd'])
    expect.equal(await runBatched(world, 'a', ['rpush q x', 'rpush q y']), ['disk_full', 'disk_full'])
  })

  test('replies that are too large for one batch all arrive', async () => {
    const world = await startGrownCluster('large replies', 'a', 1)
    const values = [...'abcd'].map((letter) => letter.repeat(200_000))
    await run(world, 'a', 'rpush', 'q', ...values)
    expect.equal(await runBatched(world, 'a', [...values.map(() => 'lpop q'), 'incr n']), [...values, 1])
  })

  test('WATCH conflicts with an earlier command of the same batch', async () => {
    const world = await startGrownCluster('conflicts', 'a', 1)
    const unlessWritten = (key: string): Call => ({
      step: {
        ...stepOf(['incr', 'n']),
        isTransaction: true,
        checks: [{ kind: 'absent', key: Buffer.from(key), since: toRevision(0) }]
      }
    })
    const calls = ['rpush q x', 'lpop q', unlessWritten('q'), unlessWritten('n'), unlessWritten('n')]
    expect.equal(await runBatched(world, 'a', calls), [1, 'x', NO_ARRAY, [1], NO_ARRAY])
  })

  test('after a failover, a batch is sent again without the clients that have left or were revoked', async () => {
    const world = await startGrownCluster('failover', 'abc', 1)
    const master = masterOf(world)
    const origin = master === 'a' ? 'b' : 'a'
    let isOver = false
    const invalidation = () => (isOver ? ({ code: 'unauthorized', reason: 'it was revoked' } as const) : undefined)
    world.pause(master, 1_000_000)
    const replies = sendBatched(world, origin, [
      {
        step: stepOf(['rpush', 'q', 'left']),
        requester: { client: ownHolder(), invalidation: undefined, hasLeft: () => isOver }
      },
      'rpush q a',
      { step: stepOf(['rpush', 'q', 'revoked']), requester: { client: ownHolder(), invalidation } },
      'rpush q b'
    ])
    await world.run(50)
    isOver = true
    world.crash(master)
    await world.until(() => !replies.includes(undefined), 30_000)
    expect.equal(replies, ['write_unknown', 1, 'write_unknown', 2])
  })

  test('outputs that the floor has passed need no program that confirms them', async () => {
    const world = await startGrownCluster('confirmations', 'a', 1)
    await run(world, 'a', 'set', 'k', '.'.repeat(50_000))
    const { group } = queueOf(world).replica
    const before = group.lastIndex
    for (let left = 8; left > 0; left--) {
      await run(world, 'a', 'getex', 'k')
      await world.run(20)
    }
    expect.is(group.lastIndex - before, 8)
  })
})
