import { OK } from '../../../src/core/redis/index.js'
import { expect, suite } from '../../harness.js'
import { OPTIONS } from '../program-world.js'
import {
  awaitNoLocks,
  awaitReplies,
  execute,
  K0,
  K1,
  K2,
  K3,
  requestOf,
  rolesIn,
  send,
  startPartitioned
} from '../two-phase-world.js'

suite('a long script across partitions', ({ test }) => {
  const tuning = { inlineWorkMax: 1000, commandMsMax: 100 }
  const LONG = "for i = 1, 500 do redis.call('exists', KEYS[1]) end"

  test('that is endless only while its key is assumed absent gets its result', async () => {
    const world = await startPartitioned('a', { tuning })
    await world.set('a', K3, 'x')
    expect.is(await execute(world, 'a', 'eval', `while not redis.call('get', '${K3}') do end return 1`, '1', K1), 1)
  })

  test('that exceeds its time changes nothing, and leaves no lock', async () => {
    const world = await startPartitioned('a', { tuning })
    const reply = await execute(world, 'a', 'eval', "redis.call('set', KEYS[2], 1) while true do end", '2', K1, K2)
    expect.match(JSON.stringify(reply), 'LIMIT')
    await awaitNoLocks(world)
    expect.is(await execute(world, 'a', 'get', K2), null)
  })

  test('lets the requests that wait for it outlast their timeouts', async () => {
    const world = await startPartitioned('abc', { tuning })
    const { coordinator, third, key } = rolesIn(world)
    const options = { timeoutMs: 5000 }
    world.node(coordinator).longProgramMs = 9000
    const long = send(world, third, ['eval', `${LONG} return redis.call('incr', KEYS[2])`, '2', K0, key], options)
    await world.run(500)
    const calls = [
      ['incr', key],
      ['strlen', key],
      ['mset', K0, '1', `{${key}}`, '1']
    ].map((words) => send(world, third, words, options))
    expect.equal(await awaitReplies(world, long, ...calls), [1, 2, 1, OK])
  })

  test("shares the worker with a participant's long programs", async () => {
    const world = await startPartitioned('a', { tuning })
    world.node('a').longProgramMs = 100
    for (let delayUs = 0; delayUs < 4000; delayUs += 400) {
      const call = send(world, 'a', ['eval', LONG, '2', K1, K2], { timeoutMs: 800 })
      await world.run(delayUs / 1000)
      expect.equal(await awaitReplies(world, call, send(world, 'a', ['eval', LONG, '1', K1])), [null, null])
    }
  })
})

suite("a partition's long programs", ({ test }) => {
  const tuning = { inlineWorkMax: 100, commitDelayMsMax: 0 }
  const keysWith = (tag: string): string[] => Array.from({ length: 20 }, (_, at) => `{${tag}}${at}`)

  for (const name of ['exists', 'del'])
    for (const keys of [[K0], [K1], [K0, K3]])
      test(`starve no transaction across partitions: ${name} ${keys.join(' ')}`, async () => {
        const world = await startPartitioned('a', { tuning })
        world.node('a').longProgramMs = 100
        for (const key of keys) {
          const request = { ...requestOf([name, ...keysWith(key)]), hasUntaggedKeys: false }
          const steps = [{ ...request.steps[0]!, tag: key }]
          const next = (): void => world.node('a').driver!.store.run({ ...request, steps }, OPTIONS, next)
          for (let count = 0; count < 3; count++) next()
        }
        await world.run(200)
        for (const words of [
          ['mset', K1, '1', K2, '1'],
          ['mset', ...[K1, K2].flatMap(keysWith)]
        ])
          expect.equal(await awaitReplies(world, send(world, 'a', words, { timeoutMs: 3000 })), [OK], `${words.length}`)
      })
})
