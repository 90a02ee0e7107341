import { silentLogger } from '../../../src/base/index.ts'
import { UNREACHED_AFTER_MS } from '../../../src/node/cluster/peers/dial-failure-tracker.ts'
import type { SurveyedMember } from '../../../src/ports/index.ts'
import type { World, WorldOptions } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { startGrownCluster } from '../scaling-world.ts'

/** Long enough for each member to be probed twice, with `UNREACHED_AFTER_MS` between the probes. */
const NOTICED_MS = 3 * UNREACHED_AFTER_MS

/** A cluster, and its nodes' warnings about unreached members. The warning `a>b` means that a cannot reach b. */
async function cluster(
  seed: string,
  names: string,
  options: Partial<WorldOptions> = {}
): Promise<{ readonly world: World; readonly warnings: string[] }> {
  const warnings: string[] = []
  const world = await startGrownCluster(seed, names, 1, {
    ...options,
    log: (node) => ({
      ...silentLogger,
      warn: (message, fields) => {
        if (message.startsWith('this node cannot reach')) warnings.push(`${node}>${String(fields?.['name'])}`)
      }
    })
  })
  return { world, warnings }
}

/**
 * The pairs of members that cannot reach each other, according to the responses that node `at` collects from the
 * members.
 */
async function pairsAt(world: World, at: string): Promise<string> {
  const responses: Array<readonly SurveyedMember[]> = []
  world.node(at).driver?.survey({ sections: ['members'] }, ({ members }) => {
    responses.push(members)
  })
  expect.ok(await world.until(() => responses.length > 0, 2000))
  return responses
    .flat()
    .flatMap(({ name, cannotReach = [] }) => cannotReach.map((other) => `${name}>${other}`))
    .sort()
    .join(' ')
}

async function expectNoPairs(world: World, at: string, forMs: number): Promise<void> {
  for (const endUs = world.events.nowUs + forMs * 1000; world.events.nowUs < endUs; await world.run(500))
    expect.is(await pairsAt(world, at), '')
}

suite('running members that cannot reach each other', ({ test }) => {
  test('are named through every node until they can again, and each says so once in its log', async () => {
    const { world, warnings } = await cluster('pair', 'abcd')
    world.partition(['b'], ['d'])
    await world.run(NOTICED_MS)
    const named = { a: 'b>d d>b', b: 'b>d', c: 'b>d d>b', d: 'd>b' } // without a relay, b and d cannot query each other
    for (const [name, pairs] of Object.entries(named)) expect.is(await pairsAt(world, name), pairs, name)
    await world.run(NOTICED_MS)
    world.network.heal()
    await world.run(5000)
    for (const name of 'abcd') expect.is(await pairsAt(world, name), '', name)
    expect.equal(warnings.sort(), ['b>d', 'd>b'])
  })

  test('are named if only one direction is cut, but not once one of them has crashed', async () => {
    const { world } = await cluster('one way', 'abc')
    world.network.cut(world.node('b').address, world.node('c').address)
    await world.run(NOTICED_MS)
    expect.is(await pairsAt(world, 'a'), 'b>c c>b')
    world.crash('c')
    await expectNoPairs(world, 'a', 5000)
  })

  test('are not seen in a short cut, a pause, a crash or a start', async () => {
    const { world, warnings } = await cluster('no wolf', 'abcd')
    world.partition(['b'], ['d'])
    await expectNoPairs(world, 'a', UNREACHED_AFTER_MS / 2)
    world.network.heal()
    world.pause('c', 15_000_000)
    await expectNoPairs(world, 'a', 20_000)
    world.crash('d')
    await expectNoPairs(world, 'a', 20_000)
    world.start('d')
    expect.ok(await world.until(() => world.node('d').driver !== undefined, 1000))
    await expectNoPairs(world, 'd', 15_000)
    expect.equal(warnings, [])
  })

  test('are named in a large cluster, but members that never needed a connection are not', async () => {
    const { world, warnings } = await cluster('large', 'abcdefghijkmnopqrstu', { tuning: { meshMembersMax: 10 } })
    await world.run(NOTICED_MS)
    expect.ok(
      world
        .running()
        .some((node) =>
          world.running().some((other) => other !== node && node.transport?.isConnected(other.peer) === false)
        ),
      'there is no full mesh'
    )
    expect.is(await pairsAt(world, 'u'), '')
    const [master = '', slave = ''] = ['master', 'slave'].map(
      (role) => world.running().find(({ driver }) => driver?.partitions()[0]?.role === role)?.name
    )
    world.partition([master], [slave])
    await world.run(NOTICED_MS)
    const pairs = [`${master}>${slave}`, `${slave}>${master}`].sort()
    expect.is(await pairsAt(world, 'u'), pairs.join(' '))
    expect.equal(
      warnings.filter((warning) => !pairs.includes(warning)),
      []
    )
  })
})
