/** Tests rolling upgrades: nodes that simulate the next release agree on its cluster version. */
import { silentLogger, toMemberId, toNodeName } from '../../../src/base/index.ts'
import type { Logger } from '../../../src/base/index.ts'
import { applyMapCommand } from '../../../src/core/cluster-map/index.ts'
import { clusterVersionKey } from '../../../src/core/disk-format/index.ts'
import type { ClusterVersionReport, NodeOrigin } from '../../../src/ports/index.ts'
import { addressAt } from '../../../sim/world/identities.ts'
import { NEXT_CLUSTER_VERSION as KNOWN, World } from '../../../sim/world/world.ts'
import type { WorldOptions } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { waitUntilReady, mapOn } from '../scaling-world.ts'

const versionAt = (world: World, name: string): ClusterVersionReport | undefined =>
  world.node(name).driver?.status().clusterVersion
const hasPromised = (world: World, name: string): boolean =>
  world.node(name).disk.get(clusterVersionKey()) !== undefined
const hasRisen = (world: World): boolean =>
  world.running().every(({ name }) => versionAt(world, name)?.current === KNOWN)
const reasonsAt = (world: World, name: string): string => world.node(name).driver?.status().reasons.join('; ') ?? ''

function join(world: World, name: string, knownClusterVersion: number, through = 'a'): void {
  world.add(name, { kind: 'joiner' }, [world.node(through).address]).knownClusterVersion = knownClusterVersion
  world.start(name)
}

/** A cluster whose nodes, one for each letter, all know only cluster version 1. */
async function oldCluster(seed: string, names = 'abc', options: Partial<WorldOptions> = {}): Promise<World> {
  const world = new World({ seed, ...options })
  world.add('a', { kind: 'lone', partitions: 2, replicas: 3 }).knownClusterVersion = 1
  world.start('a')
  for (const name of names) {
    if (name !== 'a') join(world, name, 1)
    await waitUntilReady(world, name)
  }
  expect.ok(
    await world.until(() => (world.node('a').driver?.status().failureTolerance ?? 0) > 0, 60_000),
    'the replicas are made'
  )
  return world
}

async function restart(world: World, name: string, knownClusterVersion: number): Promise<void> {
  if (world.node(name).isUp) world.crash(name)
  world.node(name).knownClusterVersion = knownClusterVersion
  world.start(name)
  await waitUntilReady(world, name)
}

/** Does not wait for the last node to be ready, by when all three may have promised. */
async function upgradeUntilFirstPromise(world: World): Promise<void> {
  for (const name of 'ab') await restart(world, name, KNOWN)
  world.crash('c')
  world.node('c').knownClusterVersion = KNOWN
  world.start('c')
  expect.ok(await world.until(() => ['a', 'b', 'c'].some((name) => hasPromised(world, name)), 10_000))
}

/**
 * Adds the nodes of a configuration file, and starts those in `started`. Nodes given in upper case support only cluster
 * version 1.
 */
function startFile(seed: string, names: string, started: string): World {
  const world = new World({ seed })
  const peers = names
    .split('')
    .map((name, index) => ({ name: toNodeName(name.toLowerCase()), multiaddr: addressAt(index) }))
  const origin: NodeOrigin = {
    kind: 'named',
    peers,
    partitions: 2,
    groups: undefined,
    replicas: 3,
    configuration: '{}'
  }
  for (const name of names)
    world.add(name.toLowerCase(), origin).knownClusterVersion = name === name.toLowerCase() ? KNOWN : 1
  for (const name of started) world.start(name)
  return world
}

suite('the cluster version of a new cluster', ({ test }) => {
  test('is the highest known in the first map of a lone node, and of a file whose nodes have not all started', async () => {
    const lone = new World({ seed: 'lone' })
    lone.add('a', { kind: 'lone', partitions: 1, replicas: 1 }).knownClusterVersion = KNOWN
    lone.start('a')
    for (const world of [lone, startFile('file', 'abcd', 'abc')]) {
      expect.ok(await world.until(() => world.node('a').driver?.status().clusterId !== undefined, 10_000))
      expect.equal(
        [world.node('a').driver?.status().epoch, versionAt(world, 'a')],
        [1, { current: KNOWN, known: KNOWN, heldBackBy: [], advice: undefined }]
      )
      expect.ok(hasPromised(world, 'a'))
    }
  })

  test('is 1 if a bootstrap member runs the older release, and rises once that one is upgraded', async () => {
    for (const names of ['abC', 'Abc']) {
      const world = startFile(names, names, 'abc')
      const old = names === 'abC' ? 'c' : 'a'
      for (const name of 'abc') await waitUntilReady(world, name)
      expect.equal(versionAt(world, 'b')?.heldBackBy, [{ name: old, reason: 'older' }])
      await restart(world, old, KNOWN)
      expect.ok(await world.until(() => hasRisen(world), 10_000))
    }
  })

  test('keeps out a node of the file that comes late with the older release, and tells it why', async () => {
    const world = startFile('late', 'abcD', 'abc')
    await waitUntilReady(world, 'a')
    world.start('d')
    expect.ok(await world.until(() => reasonsAt(world, 'd').includes('upgrade d'), 10_000), reasonsAt(world, 'd'))
    await world.run(5000)
    expect.equal(
      [world.node('d').driver?.status().clusterId, mapOn(world, 'a').members[3]?.peer],
      [undefined, undefined]
    )
    await restart(world, 'd', KNOWN)
  })
})

suite('the cluster version in an upgrade', ({ test }) => {
  test('rises only with the last member, and until then a node can be downgraded', async () => {
    const world = await oldCluster('rolling')
    await restart(world, 'a', KNOWN)
    await restart(world, 'b', KNOWN)
    await world.run(5000)
    expect.equal(versionAt(world, 'a'), {
      current: 1,
      known: KNOWN,
      heldBackBy: [{ name: 'c', reason: 'older' }],
      advice: 'c runs an older version: upgrade it (docs/how-to/upgrade.md)'
    })
    await restart(world, 'b', 1)
    await restart(world, 'c', KNOWN)
    await world.run(5000)
    expect.equal(versionAt(world, 'c')?.heldBackBy, [{ name: 'b', reason: 'older' }])
    expect.equal(
      ['a', 'b', 'c'].map((name) => hasPromised(world, name)),
      [false, false, false]
    )
    await restart(world, 'b', KNOWN)
    expect.ok(await world.until(() => hasRisen(world), 10_000))

    world.crash('b')
    world.node('b').knownClusterVersion = 1
    world.start('b')
    expect.match(world.node('b').fatal ?? '', `is at cluster version ${KNOWN}, and this release knows only 1`)
  })

  test('waits for an absent member, until it is removed', async () => {
    const world = await oldCluster('absent', 'abcd')
    await restart(world, 'd', KNOWN) // upgraded, but it could be downgraded while absent
    world.lose('d')
    for (const name of 'abc') await restart(world, name, KNOWN)
    await world.run(20_000)
    expect.equal(
      [versionAt(world, 'a')?.current, versionAt(world, 'a')?.heldBackBy],
      [1, [{ name: 'd', reason: 'absent' }]]
    )
    world.node('a').driver?.changeMember(toNodeName('d'), 'leave', { timeoutMs: 10_000 }, () => {})
    expect.ok(await world.until(() => hasRisen(world), 60_000))
    expect.equal(
      mapOn(world, 'a').members.map(({ name }) => name),
      ['a', 'b', 'c']
    )
  })

  test('does not rise past a member that is downgraded after the others have promised', async () => {
    const world = await oldCluster('race')
    await upgradeUntilFirstPromise(world)
    const late = ['a', 'b', 'c'].find((name) => !hasPromised(world, name)) ?? ''
    world.crash(late, 'everything')
    await restart(world, late, 1)
    await world.run(10_000)
    expect.equal(
      ['a', 'b', 'c'].map((name) => versionAt(world, name)?.current),
      [1, 1, 1]
    )
    expect.is((await world.set(late, 'k', 'v')).kind, 'set')
    await restart(world, late, KNOWN)
    expect.ok(await world.until(() => hasRisen(world), 10_000))
  })

  test('does not rise while the promise of a running member is not on its disk', async () => {
    const world = await oldCluster('stalled')
    await upgradeUntilFirstPromise(world)
    const { disk } = world.node(['a', 'b', 'c'].find((name) => !hasPromised(world, name)) ?? '')
    disk.stall(true)
    await world.run(1500)
    expect.equal(
      ['a', 'b', 'c'].map((name) => versionAt(world, name)?.current),
      [1, 1, 1]
    )
    disk.stall(false)
    expect.ok(await world.until(() => hasRisen(world), 10_000))
  })

  test('never has a member with the older release, whenever that one tries to join', async () => {
    const outcomes = new Set<string>()
    for (const delayMs of [0, 150, 400, 700, 1500]) {
      const world = await oldCluster('join')
      for (const name of 'ab') await restart(world, name, KNOWN)
      await world.run(3000)
      world.crash('c')
      world.node('c').knownClusterVersion = KNOWN
      world.start('c')
      await world.run(delayMs)
      join(world, 'x', 1)
      await world.run(8000)
      const isMember = mapOn(world, 'a').members.some(({ name }) => name === 'x')
      expect.is(versionAt(world, 'a')?.current, isMember ? 1 : KNOWN)
      if (!isMember) expect.match(reasonsAt(world, 'x'), /upgrade (x|this node)/)
      outcomes.add(isMember ? 'admitted' : 'rejected')
    }
    expect.is(outcomes.size, 2, 'both sides of the race were seen')
  })

  test('rises in a cluster whose members are not all connected, and logs each step once on each node', async () => {
    const risen: string[] = []
    const log = (node: string): Logger => ({
      ...silentLogger,
      info: (message) => {
        if (message.includes('cluster version has risen')) risen.push(node)
      }
    })
    const names = 'abcdefghij'
    const world = await oldCluster('overlay', names, { tuning: { meshMembersMax: 3 }, log })
    for (const name of names) await restart(world, name, KNOWN)
    expect.ok(await world.until(() => hasRisen(world), 60_000))
    expect.is(risen.sort().join(''), names.replace(/./g, '$&'.repeat(KNOWN - 1)))
  })

  test('is raised only in the map whose members have promised it, and never lowered', async () => {
    const map = mapOn(await oldCluster('command'), 'a')
    const raised = applyMapCommand(map, { kind: 'raise', clusterVersion: 2, epoch: map.epoch }).map
    expect.equal([raised.clusterVersion, raised.epoch], [2, map.epoch + 1])
    const other = applyMapCommand(map, { kind: 'lose', member: toMemberId(3) }).map
    expect.is(applyMapCommand(other, { kind: 'raise', clusterVersion: 2, epoch: map.epoch }).map, other)
    expect.is(applyMapCommand(raised, { kind: 'raise', clusterVersion: 1, epoch: raised.epoch }).map, raised)
    expect.is(applyMapCommand(raised, { kind: 'recover', lost: [toMemberId(3)], groups: [] }).map.clusterVersion, 2)
  })
})
