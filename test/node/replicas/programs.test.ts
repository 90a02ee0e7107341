import type { World } from '../../../sim/world/world.ts'
import { toRevision } from '../../../src/base/index.ts'
import { ALL_BUCKETS, dataRange } from '../../../src/core/disk-format/index.ts'
import { NO_ARRAY, type Reply } from '../../../src/core/redis/index.ts'
import { ownHolder } from '../../../src/ports/index.ts'
import type { ProgramResponse, StoreOptions } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import { masterOf, OPTIONS, partsOf, queuesOf, replyOf, run, stepOf } from '../program-world.ts'
import { addMember, mapOn, requestScaling, startGrownCluster, waitUntilReady } from '../scaling-world.ts'
import { callStore, transact } from '../store-world.ts'

interface Pop {
  readonly waitMs?: number
  readonly keys?: string[]
  readonly words?: string[]
  readonly options?: StoreOptions
}

/** Begins a `BLPOP`, or another command on lists, and waits until it has reached the master. */
async function pop(
  world: World,
  at: string,
  { waitMs = Infinity, keys = ['q'], words = ['blpop', ...keys, '0'], options = OPTIONS }: Pop = {},
  hasArrived?: () => boolean
): Promise<{ reply?: Reply; cancel(): void }> {
  const request = { database: 1, protocol: 2, step: stepOf(words), keys, type: 'list', waitMs } as const
  const blocked: { reply?: Reply; cancel(): void } = {
    cancel: world.node(at).driver!.store.runBlocking(request, options, (response) => {
      blocked.reply = replyOf(response)
    })
  }
  if (hasArrived === undefined) await world.run(50)
  else expect.ok(await world.until(hasArrived, 5000))
  return blocked
}

const recordCounts = (world: World): number[] =>
  world.running().map(({ disk }) => [false, true].flatMap((side) => disk.entries(dataRange(ALL_BUCKETS, side))).length)
const elements = (count: number, size: number): string[] =>
  Array.from({ length: count }, (_, at) => String(at).padStart(size, '.'))

suite('programs in a cluster', ({ test }) => {
  test('a large list survives a snapshot, a split and a new expiry, and a delete leaves no record of it', async () => {
    const world = await startGrownCluster('large list', 'a', 1, {
      tuning: { lazyFlushMs: 10, logRetainBytes: 1, logBytesMin: 1 }
    })
    expect.is(await run(world, 'a', 'rpush', 'q', ...elements(3000, 100), ...elements(3, 9000)), 3003)
    await world.run(2000) // the log has been compacted by now
    for (const name of 'bcd') await addMember(world, name, ['a'])
    const key = Buffer.from('q')
    await transact(world, 'b', [{ op: 'expire', key, expiry: { kind: 'after', ms: 999_000 } }], { database: 1 })
    expect.ok(await world.until(() => recordCounts(world).filter((count) => count > 100).length >= 3, 60_000))
    expect.is(await requestScaling(world, 'a', 2), undefined)
    expect.ok(await world.until(() => mapOn(world, 'a').partitions.length === 2, 60_000))
    for (const at of 'abcd') expect.is(await run(world, at, 'lindex', 'q', '2999'), '2999'.padStart(100, '.'))
    expect.is(await run(world, 'b', 'rpop', 'q'), '2'.padStart(9000, '.'))
    await transact(world, 'c', [{ op: 'delete', key }], { database: 1 })
    expect.ok(await world.until(() => recordCounts(world).every((count) => count === 0), 60_000))
  })

  test('without the reserve of its disk, workers add less than 2 MiB, and continue once that is deleted', async () => {
    const world = await startGrownCluster('no reserve', 'a', 1)
    await run(world, 'a', 'rpush', 'q', ...elements(100, 10))
    world.node('a').disk.availableBytes = -1
    await world.run(500)
    expect.is(await run(world, 'a', 'rpush', 'q', 'x'), 'disk_full')
    const commands = [
      ['lpop', 'q'],
      ['rpush', 'results', '.'.repeat(60_000)]
    ]
    const steps = [{ ...stepOf([]), commands, isTransaction: true }]
    const works = async (): Promise<boolean> =>
      replyOf(
        await callStore(world, 'a', (store, callback) =>
          store.run({ database: 1, protocol: 2, steps }, OPTIONS, callback)
        )
      ) !== 'disk_full'
    let count = 0
    while (count < 50 && (await works())) count++
    expect.is(count, 18)
    expect.is(await run(world, 'a', 'del', 'results'), 1)
    expect.ok(await works())
  })

  test('a full log that the quorum needs takes only programs that remove something and add nothing', async () => {
    const world = await startGrownCluster('full log', 'a', 1)
    await run(world, 'a', 'rpush', 'q', ...elements(3000, 100))
    const { group } = [...queuesOf(world, 'a').all()][0]!.replica
    Object.defineProperty(group, 'needsFullLog', { value: true })
    const before = group.lastIndex
    for (const command of ['rpush q x', 'lpop none', 'ltrim q 0 -1', 'lpop q 0', 'lmove q q left right', 'expire q 99'])
      expect.is(await run(world, 'a', ...command.split(' ')), 'overloaded', command)
    expect.is(group.lastIndex, before)
    expect.is(await run(world, 'a', 'lpop', 'q'), '0'.padStart(100, '.'))
    expect.is(await run(world, 'a', 'del', 'q'), 1)
    expect.ok(await world.until(() => recordCounts(world)[0] === 0, 60_000))
  })

  test('a steady stream of plain writes starves no program', async () => {
    const world = await startGrownCluster('steady writes', 'abc', 1, { flushUsMin: 5000, flushUsMax: 5000 })
    const master = world.node(masterOf(world))
    const key = Buffer.from('k')
    let reply: Reply | undefined
    for (let ms = 0; ms < 300 && reply === undefined; ms++) {
      master.write({ op: 'set', key, value: key }, OPTIONS, () => {})
      if (ms === 50)
        master.driver!.store.run(
          { database: 1, protocol: 2, steps: [stepOf(['rpush', 'q', 'x'])] },
          OPTIONS,
          (response) => {
            reply = replyOf(response)
          }
        )
      await world.run(1)
    }
    expect.is(reply, 1)
  })

  test('WATCH notices a key that was created and deleted, after a failover and after a restart', async () => {
    const world = await startGrownCluster('tombstones', 'abc', 1)
    const master = masterOf(world)
    const other = master === 'a' ? 'b' : 'a'
    const commits = async (key: string): Promise<boolean> => {
      const checks = [{ kind: 'absent', key: Buffer.from(key), since: toRevision(0) } as const]
      const steps = [{ ...stepOf(['incr', 'n']), checks, isTransaction: true }]
      const response = await callStore<ProgramResponse>(world, other, (store, done) =>
        store.run({ database: 1, protocol: 2, steps }, OPTIONS, done)
      )
      return replyOf(response) !== NO_ARRAY
    }
    await run(world, other, 'rpush', 'q', 'x')
    await run(world, other, 'lpop', 'q')
    world.crash(master)
    expect.equal([await commits('q'), await commits('untouched')], [false, true])
    await world.run(5000) // the state is stored, so a restart does not apply the deletion again
    for (const { name } of world.running()) world.crash(name)
    for (const name of 'abc') world.start(name)
    await waitUntilReady(world, other)
    expect.is(await commits('q'), false)
  })

  test('blocked commands keep their order through a failover, and a cancelled one takes nothing', async () => {
    const world = await startGrownCluster('blocked', 'abcd', 1)
    const master = masterOf(world)
    const [first, second, third] = [...'abcd'].filter((name) => name !== master) as [string, string, string]
    const waiters = [
      await pop(world, third),
      await pop(world, first),
      await pop(world, second),
      await pop(world, third)
    ]
    waiters[1]!.cancel()
    await world.run(70_000)
    world.crash(master)
    expect.is(await run(world, first, 'rpush', 'q', 'x', 'y', 'z', 'left'), 4)
    expect.ok(await world.until(() => waiters.every(({ reply }) => reply !== undefined), 10_000))
    expect.equal(
      waiters.map(({ reply }) => reply),
      [['q', 'x'], 'stopping', ['q', 'y'], ['q', 'z']]
    )
    expect.equal(await run(world, second, 'lrange', 'q', '0', '-1'), ['left'])
  })

  for (const fault of ['crash', 'cut'] as const)
    test(`blocked commands fail by their timeout after a ${fault} of most replicas, and take nothing`, async () => {
      for (const at of 'abcd') {
        const world = await startGrownCluster('outage', 'abcd', 1)
        const others = [...'abcd'].filter((name) => name !== at)
        const waiters = [await pop(world, at, { waitMs: 4000 })]
        if (fault === 'cut') world.partition([at], others)
        else for (const name of others) world.crash(name)
        waiters.push(await pop(world, at, { waitMs: 4000 }))
        await world.run(3500)
        expect.ok(waiters.every(({ reply }) => reply === undefined))
        // A cut is only noticed by timeouts, so it may be taken for a failover.
        await world.run(fault === 'cut' ? 6000 : 1000)
        expect.equal([at, ...waiters.map(({ reply }) => reply)], [at, 'no_quorum', 'no_quorum'])
        if (fault === 'cut') world.network.heal()
        else for (const name of others) world.start(name)
        await waitUntilReady(world, at, 90_000)
        await run(world, at, 'rpush', 'q', 'x')
        await world.run(2000)
        expect.is(await run(world, at, 'llen', 'q'), 1)
      }
    })

  test('a wait that ends during a failover gets no error', async () => {
    const world = await startGrownCluster('short wait', 'abc', 1)
    const master = masterOf(world)
    const waiter = await pop(world, master === 'a' ? 'b' : 'a', { waitMs: 60 })
    world.crash(master)
    expect.ok(await world.until(() => waiter.reply !== undefined, 10_000))
    expect.equal(waiter.reply, NO_ARRAY)
  })

  test('a pop that is in the log when the quorum is lost outlasts its timeout, and delivers its element', async () => {
    const world = await startGrownCluster('claim', 'abc', 1)
    const master = masterOf(world)
    const others = [...'abc'].filter((name) => name !== master)
    await run(world, master, 'rpush', 'q', 'x')
    await world.run(2000)
    const { group } = [...queuesOf(world, master).all()][0]!.replica
    const { lastIndex } = group
    const waiter = await pop(
      world,
      others[0]!,
      { waitMs: 100, options: { timeoutMs: 60_000 } },
      () => group.lastIndex > lastIndex
    )
    world.partition([master], [others[0]!], [others[1]!])
    await world.run(10_000)
    expect.is(waiter.reply, undefined)
    world.network.heal()
    expect.ok(await world.until(() => waiter.reply !== undefined, 60_000))
    expect.equal([waiter.reply, await run(world, master, 'llen', 'q')], [['q', 'x'], 0])
  })

  test('a blocked command whose permissions were invalidated passes its offer on to the next', async () => {
    const world = await startGrownCluster('lapsed', 'abc', 1)
    let isRevoked = false
    const requester = {
      client: ownHolder(),
      invalidation: () => (isRevoked ? ({ code: 'unauthorized', reason: 'it was revoked' } as const) : undefined)
    }
    const waiters = [
      await pop(world, 'b', { options: { ...OPTIONS, requester } }),
      await pop(world, 'b'),
      await pop(world, 'c')
    ]
    isRevoked = true
    await run(world, 'a', 'rpush', 'q', 'x')
    await world.run(1000)
    expect.equal(
      waiters.map(({ reply }) => reply),
      ['unauthorized', ['q', 'x'], undefined]
    )
  })

  test('a command that waits for two keys does not take the element of an earlier one', async () => {
    const world = await startGrownCluster('two keys', 'a', 1)
    const waiters = [await pop(world, 'a'), await pop(world, 'a', { keys: ['q', 'r'] })]
    await world.run(1000) // a new master offers waiters no elements in its first 300 ms
    const commands = [
      ['rpush', 'r', 'y'],
      ['rpush', 'q', 'x']
    ]
    const steps = [{ ...stepOf([]), commands, isTransaction: true }]
    await callStore(world, 'a', (store, callback) => store.run({ database: 1, protocol: 2, steps }, OPTIONS, callback))
    await world.run(1000)
    expect.equal(
      waiters.map(({ reply }) => reply),
      [
        ['q', 'x'],
        ['r', 'y']
      ]
    )
  })

  test('a command keeps its place when an earlier one has taken what it was offered', async () => {
    const world = await startGrownCluster('count', 'abc', 1)
    const master = masterOf(world)
    const other = master === 'a' ? 'b' : 'a'
    await world.run(1000)
    await pop(world, master, { words: ['blmpop', '0', '1', 'q', 'left', 'count', '2'] })
    const waiters = [await pop(world, other), await pop(world, master)]
    await run(world, master, 'rpush', 'q', 'x', 'y')
    await run(world, master, 'rpush', 'q', 'z')
    await world.run(1000)
    expect.equal(
      waiters.map(({ reply }) => reply),
      [['q', 'z'], undefined]
    )
  })

  test('a command keeps its place while its wait is renewed', async () => {
    const world = await startGrownCluster('renewal', 'abc', 1)
    const master = masterOf(world)
    const waiters = [await pop(world, master === 'a' ? 'b' : 'a'), await pop(world, master)]
    const { replica } = [...queuesOf(world, master).all()][0]!
    await world.run(59_000)
    // Detect the moment at which the blocked command's wait expires and is renewed: the master then requests a read
    // index.
    let hasEnded = false
    const read = replica.read.bind(replica)
    replica.read = (...args) => {
      hasEnded = true
      read(...args)
    }
    while (!hasEnded) await world.run(1)
    await run(world, master, 'rpush', 'q', 'x')
    await world.run(2000)
    expect.equal(
      waiters.map(({ reply }) => reply),
      [['q', 'x'], undefined]
    )
  })

  test('a wait ends in time without a log entry, and one of a dead node takes nothing', async () => {
    const world = await startGrownCluster('waits', 'abc', 1)
    const master = masterOf(world)
    const other = master === 'a' ? 'b' : 'a'
    await world.run(2000)
    const lastIndex = (): number => [...queuesOf(world, master).all()][0]!.replica.group.lastIndex
    const before = lastIndex()
    const timed = await pop(world, other, { waitMs: 500 })
    await world.run(400)
    expect.is(timed.reply, undefined)
    await world.run(100)
    expect.is(typeof timed.reply, 'symbol')
    expect.is(lastIndex(), before)

    for (let count = 0; count < 5; count++) await pop(world, other)
    const last = await pop(world, master)
    world.crash(other)
    await run(world, master, 'rpush', 'q', 'x')
    expect.ok(await world.until(() => last.reply !== undefined, 1000))
    expect.equal(last.reply, ['q', 'x'])
  })

  test('a command whose cancellation is read just after its offer takes nothing', async () => {
    const world = await startGrownCluster('paused origin', 'abc', 1)
    const master = masterOf(world)
    const other = master === 'a' ? 'b' : 'a'
    await world.run(1000)
    const waiter = await pop(world, other)
    const { gateway } = partsOf(world, other)
    const response = gateway.response.bind(gateway)
    gateway.response = (...args) => {
      response(...args)
      waiter.cancel()
    }
    await run(world, master, 'rpush', 'q', 'x')
    expect.ok(await world.until(() => waiter.reply !== undefined, 5000))
    expect.equal([waiter.reply, await run(world, master, 'llen', 'q')], ['stopping', 1])
  })

  for (const hasLeft of [true, false])
    test(`a delayed claim ${hasLeft ? 'takes no element pushed after its client left' : 'is served'}`, async () => {
      const world = await startGrownCluster('late claim', 'a', 1)
      const waiter = await pop(world, 'a')
      let claimCount = 0
      const queue = [...queuesOf(world, 'a').all()][0]!
      const write = queue.write.bind(queue)
      queue.write = (work) => {
        const isClaim = work.operation.op === 'program' && work.operation.program.ticket !== undefined
        claimCount += Number(isClaim)
        if (isClaim) world.events.after(600_000, () => write(work))
        else write(work)
      }
      await run(world, 'a', 'rpush', 'q', 'x')
      expect.ok(await world.until(() => claimCount === 1, 5000))
      expect.is(await run(world, 'a', 'lpop', 'q'), 'x')
      if (hasLeft) waiter.cancel()
      await run(world, 'a', 'rpush', 'q', 'y')
      expect.ok(await world.until(() => waiter.reply !== undefined, 10_000))
      expect.equal([waiter.reply, await run(world, 'a', 'llen', 'q')], hasLeft ? ['stopping', 1] : [['q', 'y'], 0])
    })

  test('a blocked command gets its element before a removal that arrives together with the push', async () => {
    const world = await startGrownCluster('removals', 'a', 1)
    await world.run(1000)
    const { store } = world.node('a').driver!
    for (const remove of [
      () => run(world, 'a', 'ltrim', 'q', '1', '0'),
      () => transact(world, 'a', [{ op: 'delete', key: Buffer.from('q') }], { database: 1 })
    ]) {
      const waiter = await pop(world, 'a')
      await world.run(500)
      store.run({ database: 1, protocol: 2, steps: [stepOf(['rpush', 'q', 'x', 'y'])] }, OPTIONS, () => {})
      await remove()
      await world.run(1000)
      expect.equal([waiter.reply, await run(world, 'a', 'llen', 'q')], [['q', 'x'], 0])
    }
  })
})
