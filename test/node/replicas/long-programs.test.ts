import type { World } from '../../../sim/world/world.js'
import { bucketOf } from '../../../src/core/placement/index.js'
import { OK, STEP_WORK_MAX } from '../../../src/core/redis/index.js'
import type { Reply } from '../../../src/core/redis/index.js'
import { defaultTuning } from '../../../src/ports/index.js'
import { expect, suite } from '../../harness.js'
import { masterOf, OPTIONS, queuesOf, replyOf, run, stepOf } from '../program-world.js'
import { requestScaling, startGrownCluster } from '../scaling-world.js'

const ELEMENTS = Array.from({ length: 2000 }, (_, at) => `e${at}`)
const LONG_PUSH = ['rpush', 'q', ...ELEMENTS]
const LONG_READ = ['exists', 'q', ...ELEMENTS]

/** Starts a cluster in which every long-running Redis command (over 100 work units) takes 9 s of simulated time. */
async function start(names: string, partitions = 1): Promise<{ world: World; master: string; others: string[] }> {
  const world = await startGrownCluster('long programs', names, partitions, { tuning: { inlineWorkMax: 100 } })
  await world.run(5000) // replicas and masterships have moved by now
  for (const node of world.running()) node.longProgramMs = 9000
  const master = masterOf(world)
  return { world, master, others: names.split('').filter((name) => name !== master) }
}

/** Sends a command, and lets it reach its master. */
async function send(
  world: World,
  at: string,
  words: string[],
  { timeoutMs = 5000, database = 1, hasUntaggedKeys = false } = {}
): Promise<{ reply?: Reply }> {
  const call: { reply?: Reply } = {}
  const steps = [{ ...stepOf(words), tag: database === 0 ? words[1] : undefined }]
  world.node(at).driver!.store.run({ database, protocol: 2, steps, hasUntaggedKeys }, { timeoutMs }, (response) => {
    call.reply = response.kind === 'ran' && response.stop !== undefined ? response.stop.kind : replyOf(response)
  })
  await world.run(100)
  return call
}

async function awaitReplies(world: World, ...calls: Array<{ reply?: Reply }>): Promise<unknown[]> {
  await world.until(() => calls.every(({ reply }) => reply !== undefined), 60_000)
  return calls.map(({ reply }) => reply)
}

const countRuns = (world: World): number => world.running().reduce((sum, node) => sum + node.longProgramCount, 0)
const termsOf = (world: World, at: string): number[] =>
  [...queuesOf(world, at).all()].map(({ replica }) => replica.group.term)

suite('a long program', ({ test }) => {
  test('begins at the work limit of the event loop', () => {
    expect.is(defaultTuning.inlineWorkMax, STEP_WORK_MAX)
  })

  test('runs once while reads continue, and the writes behind it outlast their timeouts', async () => {
    const { world, master, others } = await start('abcd')
    const terms = termsOf(world, master)
    await run(world, master, 'set', 'expiring', 'x', 'px', '2000')
    const calls = [await send(world, others[0]!, LONG_PUSH), await send(world, master, LONG_PUSH)]
    const impatient = await send(world, others[0]!, ['incr', 'other'], { timeoutMs: 1000 })
    for (const at of 'abcd') calls.push(await send(world, at, ['incr', at]))
    expect.is(await run(world, others[1]!, 'llen', 'q'), 0)
    expect.is((await world.set(others[1]!, 'plain', 'x')).kind, 'set')
    expect.equal(await awaitReplies(world, ...calls, impatient), [2000, 4000, 1, 1, 1, 1, 'write_unknown'])
    expect.equal([countRuns(world), termsOf(world, master)], [2, terms])
  })

  test('does not delay other partitions', async () => {
    const { world } = await start('a', 2)
    const isLeft = (key: string, database: number): boolean => bucketOf(Buffer.from(key), database) < 512
    const push = await send(world, 'a', LONG_PUSH)
    const key = ELEMENTS.find((each) => isLeft(each, 0) !== isLeft('q', 1))!
    expect.equal([(await world.set('a', key, 'x')).kind, push.reply], ['set', undefined])
  })

  test('that only reads runs once at the master, from any node, and logs nothing', async () => {
    const { world, master } = await start('abcd')
    await run(world, master, 'set', 'q', 'x')
    const { group } = [...queuesOf(world, master).all()][0]!.replica
    const { lastIndex } = group
    for (const at of 'abcd') expect.equal(await awaitReplies(world, await send(world, at, LONG_READ)), [1], at)
    expect.equal([world.node(master).longProgramCount, countRuns(world), group.lastIndex], [4, 4, lastIndex])
  })

  test('that only reads does not see a key that has expired before it began', async () => {
    const { world } = await start('a')
    await run(world, 'a', 'set', 'q', 'x', 'px', '5')
    await world.run(10)
    expect.equal(await awaitReplies(world, await send(world, 'a', LONG_READ)), [0])
  })

  for (const fault of ['crashes', 'is isolated', 'is paused'])
    test(`is applied once if its master ${fault}`, async () => {
      const { world, master, others } = await start('abc')
      const push = await send(world, others[0]!, LONG_PUSH)
      if (fault === 'crashes') world.crash(master)
      else if (fault === 'is isolated') world.partition([master], others)
      else world.pause(master, 10_000_000)
      expect.equal(await awaitReplies(world, push), [2000])
      expect.is(await run(world, others[1]!, 'llen', 'q'), 2000)
    })

  test('runs again after a split, which may have separated its keys', async () => {
    const { world } = await start('a')
    const keys = ELEMENTS.slice(0, 50).sort((a, b) => bucketOf(Buffer.from(a)) - bucketOf(Buffer.from(b)))
    const words = ['mset', ...keys.flatMap((key) => [key, 'x'])]
    const write = await send(world, 'a', words, { database: 0, hasUntaggedKeys: true })
    expect.is(await requestScaling(world, 'a', 2, { isConfirmed: true }), undefined)
    expect.equal(await awaitReplies(world, write), [OK])
    for (const key of [keys[0]!, keys.at(-1)!]) expect.is((await world.get('a', key)).kind, 'value')
  })

  test("runs again after a merge, so that its revision follows the other half's", async () => {
    const { world } = await start('a', 2)
    const findKey = (half: number): string => ELEMENTS.find((key) => bucketOf(Buffer.from(key)) >> 9 === half)!
    for (let count = 0; count < 10; count++) await world.set('a', findKey(1), 'x')
    const write = await send(world, 'a', ['append', findKey(0), 'x'.repeat(20_000)], { database: 0 })
    expect.is(await requestScaling(world, 'a', 1), undefined)
    expect.equal(await awaitReplies(world, write), [20_000])
    expect.is(countRuns(world), 2)
    const found = await world.get('a', findKey(0))
    expect.ok(found.kind === 'value' && found.revision > 10)
  })

  test('gives its first element to a blocked command, not to a pop that has waited behind it', async () => {
    const { world } = await start('a')
    const blocked: { reply?: Reply } = {}
    const step = stepOf(['blpop', 'q', '0'])
    const request = { database: 1, protocol: 2, step, keys: ['q'], type: 'list', waitMs: Infinity } as const
    world.node('a').driver!.store.runBlocking(request, OPTIONS, (response) => (blocked.reply = replyOf(response)))
    await send(world, 'a', LONG_PUSH)
    expect.equal(await awaitReplies(world, blocked, await send(world, 'a', ['lpop', 'q'])), [['q', 'e0'], 'e1'])
  })
})
