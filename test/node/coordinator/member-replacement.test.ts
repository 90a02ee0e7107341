import type { KvErrorDetail } from '../../../src/base/index.ts'
import type { NodeOrigin, StatusReport } from '../../../src/ports/index.ts'
import { namedOrigin } from '../../../sim/world/identities.ts'
import { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { leave } from '../recovery-scenario.ts'
import { expectAllKeys, writeKeys, mapOn } from '../scaling-world.ts'

const REPLACE_AFTER_MS = 20_000

type Placement = 'the file' | 'the coordinator'

/** Builds the configuration file that all nodes share. `placement` says who places the replicas. */
function fileOf(names: string, placement: Placement, configuration = 'one'): NodeOrigin {
  return namedOrigin([...names], {
    partitions: 4,
    groups: placement === 'the file' ? [[...names]] : undefined,
    configuration,
    world: [...'abcd']
  })
}

const replicaCountOf = (world: World, name: string): number | undefined =>
  world.node(name).driver?.status().partitions.replicas

async function bootstrapCluster(seed: string, names: string, placement: Placement): Promise<World> {
  const world = new World({ seed, tuning: { replaceAfterMs: REPLACE_AFTER_MS } })
  for (const name of names) world.add(name, fileOf(names, placement))
  for (const name of names) world.start(name)
  expect.ok(
    await world.until(
      () =>
        world.running().length === names.length &&
        world.running().every(({ driver }) => driver?.status().failureTolerance === 1),
      60_000
    ),
    'any one node may be lost'
  )
  await writeKeys(world, 20)
  return world
}

/**
 * Waits until a machine that began with an empty disk is ready and has `replicaCount` replicas, and until no member is
 * leaving.
 */
async function isReplaced(world: World, name: string, replicaCount: number, limitMs: number): Promise<void> {
  const isHealthy = (): boolean =>
    world.node(name).driver?.readiness().ready === true &&
    replicaCountOf(world, name) === replicaCount &&
    mapOn(world, 'a').members.every(({ leaving }) => !leaving)
  expect.ok(
    await world.until(isHealthy, limitMs),
    JSON.stringify([world.node(name).driver?.status().reasons, replicaCountOf(world, name), mapOn(world, 'b')])
  )
  await expectAllKeys(world, name, 20)
  expect.is((await world.set(name, 'after', name, 20_000)).kind, 'set')
}

suite('the replacement of a machine that was lost with its disk', ({ test }) => {
  for (const placement of ['the coordinator', 'the file'] as const) {
    for (const victim of ['c', 'a']) {
      const through = victim === 'a' ? 'b' : 'a'
      test(`joins if ${victim} was declared lost before the replacement starts, and replicas are placed by ${placement}`, async () => {
        const world = await bootstrapCluster(`before ${placement} ${victim}`, 'abc', placement)
        world.wipe(victim)
        await world.run(10_000)
        expect.is(await leave(world, through, victim), undefined)
        await world.run(5000)
        world.start(victim)
        await isReplaced(world, victim, 4, 60_000)
      })

      test(`joins if ${victim} is declared lost only after the replacement has started, and replicas are placed by ${placement}`, async () => {
        const world = await bootstrapCluster(`after ${placement} ${victim}`, 'abc', placement)
        world.wipe(victim)
        world.start(victim)
        await world.run(10_000)
        expect.match(
          world.node(victim).driver?.status().reasons.join() ?? '',
          new RegExp(`cannot be reached; .* declared gone: gokeydb leave HOST:PORT -node=${victim}`)
        )
        expect.is(await leave(world, through, victim), undefined)
        await isReplaced(world, victim, 4, 60_000)
      })

      test(`joins if ${victim} is never declared lost, once its replicas have been replaced, and replicas are placed by ${placement}`, async () => {
        const world = await bootstrapCluster(`never ${placement} ${victim}`, 'abc', placement)
        world.wipe(victim)
        world.start(victim)
        await world.run(REPLACE_AFTER_MS / 2)
        expect.is(world.node(victim).driver?.status().admitted, false, 'the old one may return')
        await isReplaced(world, victim, 4, 4 * REPLACE_AFTER_MS)
      })
    }
  }

  // `npm run suite -- recipes` covers a third order of events, with real processes: c is declared lost before d starts.
  for (const placement of ['the coordinator', 'the file'] as const) {
    for (const [victim, names, isDeclaredFirst] of [
      ['a', 'dbc', true],
      ['c', 'abd', false]
    ] as const) {
      test(`has a new name in the file, ${victim} is declared lost ${isDeclaredFirst ? 'before' : 'after'} its start, and replicas are placed by ${placement}`, async () => {
        const world = await bootstrapCluster(`new name ${placement} ${victim} ${isDeclaredFirst}`, 'abc', placement)
        const changed = fileOf(names, placement, placement === 'the file' ? 'two' : 'one')
        world.crash(victim)
        if (isDeclaredFirst) expect.is(await leave(world, 'b', victim), undefined)
        world.add('d', changed)
        world.start('d')
        const status = (): StatusReport | undefined => world.node('d').driver?.status()
        expect.ok(await world.until(() => status()?.admitted === true, 20_000), 'it is a member')
        if (placement === 'the coordinator' && !isDeclaredFirst) expect.is(await leave(world, 'b', victim), undefined)
        if (placement === 'the file') {
          expect.ok(await world.until(() => mapOn(world, 'd').plan !== undefined, 60_000), 'the file is adopted')
          expect.is(mapOn(world, 'd').plan?.state, 'running')
          expect.is(await leave(world, 'd', victim), undefined, 'the old name can be removed while the plan runs')
        }
        const isHealthy = (): boolean =>
          status()?.ready === true && status()?.failureTolerance === 1 && mapOn(world, 'd').members.length === 3
        expect.ok(await world.until(isHealthy, 60_000), JSON.stringify([status(), mapOn(world, 'd')]))
        await expectAllKeys(world, 'd', 20)
      })
    }
  }

  test('can itself be told to declare the old machine lost while it waits for its name, as its own advice says', async () => {
    const world = await bootstrapCluster('through itself', 'abc', 'the file')
    world.wipe('c')
    world.start('c')
    await world.run(10_000)
    expect.is(await leave(world, 'c', 'c'), undefined)
    await isReplaced(world, 'c', 4, 60_000)
  })

  test('of the only voter of two nodes says that no coordinator can admit it, and the recovery that it names works', async () => {
    const world = new World({ seed: 'only voter' })
    for (const name of 'ab') world.add(name, fileOf('ab', 'the coordinator'))
    for (const name of 'ab') world.start(name)
    expect.ok(
      await world.until(() => world.node('b').driver?.status().admitted === true, 20_000),
      'the cluster is bootstrapped'
    )
    world.wipe('a')
    world.start('a')
    await world.run(15_000)
    expect.match(
      world.node('a').driver?.status().reasons[0] ?? '',
      /no quorum, since the old a cannot be reached; .*: gokeydb recover HOST:PORT --lost a$/
    )
    world.node('a').driver?.recover(['a'], { timeoutMs: 20_000 }, () => {})
    expect.ok(
      await world.until(() => world.running().every(({ driver }) => driver?.readiness().ready === true), 60_000),
      'both are ready'
    )
    expect.is((await world.set('a', 'after', 'a', 20_000)).kind, 'set')
  })

  test('can join through a given address, without a configuration file', async () => {
    const world = await bootstrapCluster('join', 'abc', 'the coordinator')
    world.crash('c')
    await world.run(10_000)
    expect.is(await leave(world, 'a', 'c'), undefined)
    world.add('x', { kind: 'joiner' }, [world.node('b').address])
    world.start('x')
    await isReplaced(world, 'x', 4, 30_000)
  })

  test('names the step that moves the replicas if its file has a smaller group, which a new node does not apply, and this step works', async () => {
    const world = await bootstrapCluster('renamed', 'abc', 'the file')
    world.crash('c')
    // x is never started. It is added only to occupy the address that `fileOf` lists for d, so that d gets a
    // different one. The lines below put d's actual address into d's configuration file.
    world.add('x', fileOf('abc', 'the file'))
    const changed: NodeOrigin = fileOf('ad', 'the file', 'two')
    world.add('d', changed)
    const d = world.node('d')
    d.origin = {
      ...changed,
      ...(changed.kind === 'named'
        ? { peers: changed.peers.map((peer) => (peer.name === 'd' ? { ...peer, multiaddr: d.address } : peer)) }
        : {})
    }
    world.start('d')
    expect.ok(await world.until(() => d.driver?.readiness().ready === true, 20_000), 'it is a member')
    expect.is(replicaCountOf(world, 'd'), 0)
    expect.match(
      d.driver?.readiness().checks.find(({ cause }) => cause === 'older_file')?.detail ?? '',
      /the cluster follows an older file; .* copy the new file to a, .* gokeydb -config=FILE -node=a/
    )
    world.node('a').origin = d.origin
    world.crash('a')
    world.start('a')
    expect.ok(await world.until(() => replicaCountOf(world, 'd') === 4, 60_000), 'it has its replicas')
    expect.is(await leave(world, 'a', 'c'), undefined)
    await isReplaced(world, 'd', 4, 30_000)
  })

  test('is rejected while the old machine is running, and then removes no member if it is told to leave', async () => {
    const world = await bootstrapCluster('twice', 'abc', 'the coordinator')
    world.add('x', { kind: 'joiner' }, [world.node('a').address])
    const x = world.node('x')
    Object.assign(x, { name: 'c' })
    x.start()
    await world.run(2 * REPLACE_AFTER_MS)
    expect.match(x.driver?.status().reasons.join() ?? '', /which is running: start this node under another name/)
    let response: KvErrorDetail | undefined
    x.driver?.changeMember(undefined, 'leave', { timeoutMs: 5000, whileRunning: true }, (given) => {
      response = given
    })
    await world.run(6000)
    expect.is(response?.code, 'not_ready')
    expect.ok(mapOn(world, 'a').members.every(({ leaving }) => !leaving))
  })
})

suite('a member that was declared lost', ({ test }) => {
  for (const placement of ['the coordinator', 'the file'] as const) {
    test(`is removed as soon as its death is certain, if it was declared lost just after it died, and replicas are placed by ${placement}`, async () => {
      const world = await bootstrapCluster(`at once ${placement}`, 'abc', placement)
      world.crash('c')
      await world.run(100)
      expect.is(await leave(world, 'a', 'c'), undefined)
      expect.is(await leave(world, 'a', 'c'), undefined, 'repeating it does no harm')
    })
  }

  test('is not removed while too few members are left to decide, and the response names the nodes to start again', async () => {
    const world = await bootstrapCluster('too few', 'abc', 'the coordinator')
    world.crash('b')
    world.crash('c')
    await world.run(10_000)
    const response = await leave(world, 'a', 'c')
    expect.match(
      response?.code === 'change_rejected' ? response.reason : '',
      /^b, c cannot be reached, .* start one again, with the disk it had, or if none of their disks can be read any more: gokeydb recover HOST:PORT --lost b,c$/
    )
    world.start('b')
    expect.is(await leave(world, 'a', 'c'), undefined)
  })

  test('learns that it has left when it returns, and joins again only with an empty disk', async () => {
    const world = await bootstrapCluster('back', 'abc', 'the file')
    world.crash('c')
    await world.run(10_000)
    expect.is(await leave(world, 'a', 'c'), undefined)
    await world.run(10_000)
    expect.is(mapOn(world, 'a').members[2]?.peer, undefined, 'its name is free')
    world.start('c')
    expect.ok(await world.until(() => world.node('c').hasDeparted, 10_000))
    world.crash('c')
    world.start('c')
    expect.match(world.node('c').fatal ?? '', /^c has left its cluster, .* move its data directory away/)
    world.wipe('c')
    world.start('c')
    await isReplaced(world, 'c', 4, 20_000)
  })

  test('can still join if it had never been started before', async () => {
    for (const [i, waitMs] of [0, 20_000].entries()) {
      const world = new World({ seed: `late ${i}`, tuning: { replaceAfterMs: REPLACE_AFTER_MS } })
      for (const name of 'abcd') world.add(name, fileOf('abcd', 'the coordinator'))
      for (const name of 'abc') world.start(name)
      expect.ok(await world.until(() => replicaCountOf(world, 'c') === 4, 60_000))
      await writeKeys(world, 20)
      expect.is(await leave(world, 'a', 'd'), undefined)
      await world.run(waitMs)
      world.start('d')
      expect.ok(
        await world.until(() => world.node('d').driver?.readiness().ready === true, 20_000),
        world.node('d').driver?.status().reasons.join()
      )
      await world.run(20_000)
      expect.is(world.node('d').driver?.status().admitted, true, 'it stays')
    }
  })
})
