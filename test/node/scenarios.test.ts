import { toBatchNumber, toClusterId, toEpoch, toGeneration, toNodeName } from '../../src/base/index.ts'
import { dataKey } from '../../src/core/disk-format/index.ts'
import { defaultTuning, DiskError } from '../../src/ports/index.ts'
import type { KvResponse, NodeOrigin } from '../../src/ports/index.ts'
import { bucketOf } from '../../src/core/placement/index.ts'
import { encodeClusterFrames } from '../../protocols/cluster/index.ts'
import type { ClusterMessage } from '../../protocols/cluster/index.ts'
import { namedOrigin } from '../../sim/world/identities.ts'
import { World } from '../../sim/world/world.ts'
import type { WorldOptions } from '../../sim/world/world.ts'
import { expect, suite } from '../harness.ts'

const THREE = ['a', 'b', 'c']

/** The start options of a node whose configuration file puts all nodes into one replica group. */
const originOf = (names: readonly string[], partitions: number, configuration?: string): NodeOrigin =>
  namedOrigin(names, { partitions, groups: [names], ...(configuration === undefined ? {} : { configuration }) })

/** Three running nodes of one group; the first is the master of every partition. */
async function three(seed: string, partitions = 2, options: Partial<WorldOptions> = {}): Promise<World> {
  const world = new World({ seed, ...options })
  for (const name of THREE) world.add(name, originOf(THREE, partitions))
  for (const name of THREE) world.start(name)
  await settled(world, 'a')
  return world
}

async function settled(world: World, master: string): Promise<void> {
  const done = await world.until(() => {
    const reports = world.node(master).driver?.partitions() ?? []
    return reports.length > 0 && reports.every(({ role }) => role === 'master')
  }, 30_000)
  expect.ok(done, `${master} masters every partition: ${JSON.stringify(world.node(master).driver?.partitions())}`)
}

const masterOf = (world: World): string | undefined =>
  world.running().find((node) => node.driver?.partitions()[0]?.role === 'master')?.name

function text(response: KvResponse): string {
  return response.kind === 'value'
    ? Buffer.from(response.value).toString()
    : response.kind === 'failed'
      ? response.detail.code
      : response.kind
}

suite('a cluster of three complete nodes in virtual time', ({ test }) => {
  test('is bootstrapped once, whichever node is queried, and the preferred master becomes master', async () => {
    const world = await three('founding')
    const ids = new Set(THREE.map((name) => world.node(name).driver?.status().clusterId))
    expect.is(ids.size, 1)
    expect.is((await world.set('b', 'k', 'v')).kind, 'set')
    for (const name of THREE) expect.is(text(await world.get(name, 'k')), 'v')
    expect.is(text(await world.get('c', 'nothing')), 'missing')
  })

  test("revisions count a partition's changes; deleting a missing key changes nothing", async () => {
    const world = await three('revisions', 1)
    expect.equal(await world.set('a', 'x', '1'), { kind: 'set', revision: 1 })
    expect.equal(await world.set('b', 'y', '1'), { kind: 'set', revision: 2 })
    expect.equal(await world.delete('c', 'x'), { kind: 'delete', deleted: true, revision: 3 })
    expect.equal(await world.delete('c', 'x'), { kind: 'delete', deleted: false, revision: 3 })
    expect.equal(await world.set('a', 'x', ''), { kind: 'set', revision: 4 })
    expect.is(text(await world.get('b', 'x')), '')
    expect.is(world.node('a').driver?.partitions()[0]?.keyCount, 2)
  })

  test('if the master dies, another one responds within two election timeouts, with all acknowledged writes', async () => {
    const world = await three('failover')
    for (let i = 0; i < 20; i++) expect.is((await world.set(THREE[i % 3]!, `k${i}`, `v${i}`)).kind, 'set')
    world.crash('a')
    const begunMs = world.nowMs
    expect.is((await world.set('b', 'after', 'the crash')).kind, 'set')
    expect.ok(world.nowMs - begunMs < 4000, `${world.nowMs - begunMs} ms`)
    for (let i = 0; i < 20; i++) expect.is(text(await world.get('c', `k${i}`)), `v${i}`)
    world.start('a')
    await settled(world, 'a')
    expect.is(text(await world.get('a', 'after')), 'the crash')
  })

  test('a closed connection is a hint: a killed master is replaced well before the election timeout', async () => {
    const world = await three('hint')
    world.crash('a')
    const begunMs = world.nowMs
    expect.is((await world.set('b', 'k', 'v')).kind, 'set')
    expect.ok(world.nowMs - begunMs < 900, `${world.nowMs - begunMs} ms`)
  })

  test('a write that waits for a dead master goes to the next master as soon as the next master is known', async () => {
    for (let seed = 0; seed < 8; seed++) {
      const world = await three(`paused master ${seed}`, 1)
      world.pause('a', 20_000_000)
      let respondedMs = Infinity
      let knownMs = Infinity
      world
        .node('b')
        .write({ op: 'set', key: Buffer.from('k'), value: Buffer.from('v') }, { timeoutMs: 10_000 }, (response) => {
          expect.is(text(response), 'set')
          respondedMs = world.nowMs
        })
      await world.until(() => {
        const master = world.node('b').driver?.partitions()[0]?.master
        if (knownMs === Infinity && master !== undefined && master !== 'a') knownMs = world.nowMs
        return respondedMs < Infinity
      }, 10_000)
      expect.ok(respondedMs - knownMs < 150, `seed ${seed}: ${respondedMs - knownMs} ms after b knew the new master`)
    }
  })

  test('a minority rejects writes and reads without effect; the majority continues; once the network is healed, all agree', async () => {
    const world = await three('minority')
    await world.set('a', 'k', 'before')
    world.partition(['a'], ['b', 'c'])
    expect.is((await world.set('b', 'k', 'majority', 10_000)).kind, 'set')
    await world.run(4000)
    const write = await world.set('a', 'k', 'minority', 500)
    expect.equal(write.kind === 'failed' && write.detail.code, 'no_quorum')
    const read = await world.get('a', 'k', { timeoutMs: 500 })
    expect.equal(read.kind === 'failed' && read.detail.code, 'no_quorum')
    const local = await world.get('a', 'k', { consistency: 'local' })
    expect.is(text(local), 'before')
    expect.ok(local.kind === 'value' && local.ageMsMax > 3000, 'it reports its age')
    world.network.heal()
    await settled(world, 'a')
    for (const name of THREE) expect.is(text(await world.get(name, 'k')), 'majority')
  })

  test('a write that an isolated master accepted is reported as unknown, never as "unchanged"; a later read shows the result', async () => {
    const world = await three('unknown')
    world.partition(['a'], ['b', 'c'])
    const write = await world.set('a', 'k', 'perhaps', 300)
    expect.equal(write.kind === 'failed' && write.detail.code, 'write_unknown')
    await world.run(5000)
    world.network.heal()
    await settled(world, 'a')
    expect.is(text(await world.get('b', 'k')), 'missing', 'the majority continued without it')
  })

  test('a write whose response was lost is applied once, whichever master receives it again', async () => {
    const world = await three('retry', 1)
    expect.is((await world.set('b', 'k', 'first')).kind, 'set')
    let response: KvResponse | undefined
    world
      .node('b')
      .driver?.write(
        { op: 'set', key: Buffer.from('k'), value: Buffer.from('second') },
        { timeoutMs: 20_000 },
        (got) => {
          response = got
        }
      )
    // The master logs the write and dies before it responds. The client's node b then sends the write to the next
    // master with the same request number.
    await world.until(() => (world.node('a').driver?.partitions()[0]?.commitIndex ?? 0) > 2, 1000)
    world.crash('a')
    await world.until(() => response !== undefined, 20_000)
    expect.equal(response, { kind: 'set', revision: 2 })
    expect.is((await world.set('c', 'k', 'third')).kind, 'set')
    await world.run(100)
    expect.is(world.node('c').driver?.partitions()[0]?.revision, 3, 'three changes, three revisions')
  })

  test('a handshake that is lost with its stream is repeated, so that no two nodes stay connected without a handshake', async () => {
    const world = await three('lost handshake', 1)
    world.crash('b')
    let lost = 0
    world.network.isLost = (from, to, channel) =>
      channel === 'cluster' && from === world.node('a').peer && to === world.node('b').peer && lost++ < 1
    world.start('b')
    await world.until(() => lost > 0, 10_000)
    world.crash('c') // a and b now need each other for a quorum
    expect.is((await world.set('b', 'k', 'v', 4500)).kind, 'set')
  })

  test('a handshake that arrives after newer probes is not mistaken for a sign of a rolled-back disk', async () => {
    const world = await three('late handshake', 1)
    for (let i = 0; i < 40; i++) await world.set('a', `k${i}`, 'v')
    await world.run(5000) // membership probes tell b the number of the last batch that c wrote to disk
    const status = world.node('c').driver?.status()
    const late: ClusterMessage = {
      kind: 'hello',
      version: 1,
      knownClusterVersion: 2,
      clusterName: 'simulated',
      clusterId: toClusterId(status?.clusterId ?? ''),
      name: toNodeName('c'),
      generation: toGeneration(1),
      multiaddrs: [world.node('c').address],
      http: '',
      epoch: toEpoch(1),
      durableBatch: toBatchNumber(2),
      heardBatch: toBatchNumber(0),
      lineage: { length: 0, marks: [] }
    }
    for (const payload of encodeClusterFrames([late]))
      world.node('b').driver?.input({ kind: 'frame', peer: world.node('c').peer, channel: 'cluster', payload })
    await world.run(2000)
    for (const name of THREE) expect.is(world.node(name).fatal, undefined, name)
    expect.is(text(await world.get('c', 'k39')), 'v')
  })

  test('all nodes lose power during writes: all acknowledged writes are there afterwards', async () => {
    const world = await three('power', 4)
    const acknowledged: string[] = []
    for (let i = 0; i < 200; i++) {
      world
        .node(THREE[i % 3]!)
        .driver?.write(
          { op: 'set', key: Buffer.from(`k${i}`), value: Buffer.from('v') },
          { timeoutMs: 5000 },
          (response) => {
            if (response.kind === 'set') acknowledged.push(`k${i}`)
          }
        )
    }
    await world.until(() => acknowledged.length >= 100, 5000)
    for (const name of THREE) world.crash(name)
    expect.ok(acknowledged.length >= 100 && acknowledged.length <= 200)
    for (const name of THREE) world.start(name)
    await settled(world, 'a')
    for (const key of acknowledged) expect.is(text(await world.get('b', key)), 'v', key)
  })

  test('one node of three does not bootstrap a cluster alone, and says what it waits for', async () => {
    const world = new World({ seed: 'alone' })
    for (const name of THREE) world.add(name, originOf(THREE, 1))
    world.start('a')
    await world.run(20_000)
    const readiness = world.node('a').driver?.readiness()
    expect.is(readiness?.ready, false)
    expect.match(readiness?.checks[0]?.detail ?? '', /needs both other nodes/)
    expect.is(text(await world.set('a', 'k', 'v', 100)), 'not_ready')
  })

  test('a node is not ready if it reaches no master for longer than an election takes, or if it starts without a master', async () => {
    const world = await three('useless')
    const isReady = (): boolean | undefined => world.node('c').driver?.readiness().ready
    expect.is(isReady(), true)
    for (const name of ['a', 'b']) world.crash(name)
    expect.is(isReady(), true, 'it may be an election')
    expect.ok(await world.until(() => isReady() === false, 20_000))
    expect.match(
      world.node('c').driver?.status().reasons.join() ?? '',
      /^masters: partitions 0 and 1 have no master; a, b cannot be reached$/
    )
    world.crash('c')
    world.start('c')
    await world.run(15_000)
    expect.is(isReady(), false)
    world.start('a')
    expect.ok(await world.until(() => isReady() === true, 20_000))
  })

  test('a node without replicas that reaches no master gives that as its reason for not being ready', async () => {
    const world = await three('no copies')
    for (const name of ['b', 'c']) world.wipe(name)
    world.start('c')
    const reasons = (): string => world.node('c').driver?.status().reasons.join() ?? ''
    expect.ok(await world.until(() => reasons().includes('masters: '), 30_000))
    expect.match(reasons(), /masters: no partition has a master/)
  })

  test('a wiped bootstrap member does not bootstrap a second cluster: it forwards requests, is not admitted, and has another identity', async () => {
    const world = await three('wiped')
    await world.set('a', 'k', 'v')
    const id = world.node('b').driver?.status().clusterId
    world.wipe('a')
    world.start('a')
    expect.ok(
      await world.until(() => world.node('a').driver?.status().clusterId === id, 20_000),
      'it finds the old cluster'
    )
    await world.run(10_000)
    const status = world.node('a').driver?.status()
    expect.is(status?.admitted, false)
    expect.is(status?.partitions.replicas, 0)
    expect.match(status?.reasons.join(' ') ?? '', /bound to another peer id/)
    expect.is(text(await world.get('a', 'k')), 'v')
    expect.is((await world.set('a', 'k', 'w')).kind, 'set')
  })

  test('a disk that was rolled back is detected: the node stops and gives the reason', async () => {
    const world = await three('rollback')
    await world.set('a', 'k', '1')
    const image = world.node('c').disk.image()
    for (let i = 0; i < 30; i++) await world.set('a', `k${i}`, 'v')
    await world.run(5000) // probes carry the number of the last durable batch
    world.crash('c')
    world.node('c').disk.restore(image)
    world.start('c')
    expect.ok(await world.until(() => world.node('c').fatal !== undefined, 20_000), 'it ends')
    expect.match(world.node('c').fatal ?? '', /rolled back|lost/)
  })

  test("a slave that is too far behind for its master's log gets a snapshot, even if the slave crashes while receiving it", async () => {
    const world = await three('snapshot', 1, { tuning: { logRetainBytes: 1 } })
    world.crash('c')
    const value = 'v'.repeat(2000)
    for (let i = 0; i < 300; i++) expect.is((await world.set('b', `k${i}`, `${value}${i}`)).kind, 'set')
    world.start('c')
    expect.ok(
      await world.until(() => world.node('c').driver?.partitions()[0]?.role === 'installing', 20_000),
      'a snapshot is being installed'
    )
    await world.run(3)
    world.crash('c')
    world.start('c')
    expect.ok(
      await world.until(() => {
        const [mine, masters] = [world.node('c').driver?.partitions()[0], world.node('a').driver?.partitions()[0]]
        return (
          mine?.role === 'slave' && mine.appliedIndex === masters?.appliedIndex && mine.keyCount === masters?.keyCount
        )
      }, 60_000),
      `it has caught up: ${JSON.stringify(world.node('c').driver?.partitions())}`
    )
    for (const i of [0, 7, 299])
      expect.is(text(await world.get('c', `k${i}`, { consistency: 'local' })), `${value}${i}`)
    // Check that c can become master with only the state that it got from the snapshot, including its deduplication
    // sessions and revision counter.
    world.crash('a')
    world.crash('b')
    world.start('b')
    expect.equal(await world.set('c', 'next', 'v', 20_000), { kind: 'set', revision: 301 })
  })

  test('a flipped bit in a value is never reported as "missing", and the record is repaired', async () => {
    const world = await three('bit rot', 1)
    await world.set('a', 'k', 'value')
    await world.run(2 * defaultTuning.lazyFlushMs)
    const key = Buffer.from('k')
    expect.ok(world.node('c').disk.corrupt(dataKey(bucketOf(key), key), 77))
    const local = await world.get('c', 'k', { consistency: 'local' })
    expect.is(text(local), 'value')
    expect.is(world.node('c').driver?.partitions()[0]?.role, 'slave', 'it needs no resync')
    expect.is((await world.set('c', 'k', 'next')).kind, 'set')
    await world.run(2000)
    expect.is(text(await world.get('c', 'k', { consistency: 'local' })), 'next')
  })

  test('a failed flush stops the node and is never retried; after a restart the node has the data that its disk has', async () => {
    const world = await three('failed flush')
    await world.set('a', 'k', '1')
    world.node('b').disk.failNextWrite(new DiskError('write_failed', 'planted'), { reachesDisk: true })
    await world.set('a', 'k', '2')
    expect.ok(
      await world.until(() => world.node('b').fatal !== undefined && world.node('b').driver === undefined, 10_000)
    )
    expect.match(world.node('b').fatal ?? '', /planted/)
    world.start('b')
    world.crash('c')
    expect.is((await world.set('a', 'k', '3', 20_000)).kind, 'set')
    expect.is(text(await world.get('b', 'k')), '3')
  })

  test('if disks are full, sets are rejected with advice, but reads and deletes still work', async () => {
    const world = await three('full', 1)
    await world.set('a', 'k', 'v')
    for (const name of ['a', 'b']) world.node(name).disk.availableBytes = 0
    await world.run(500)
    const response = await world.set('b', 'k', 'w')
    expect.is(text(response), 'disk_full')
    expect.is(text(await world.get('c', 'k')), 'v')
    expect.equal(await world.delete('b', 'k'), { kind: 'delete', deleted: true, revision: 2 })
  })

  test('a node of another cluster is rejected and refuses to serve, and the cluster that it was told to join does not change', async () => {
    const world = await three('foreign')
    world.add('x', { kind: 'lone', partitions: 2, replicas: 3 }, [world.node('a').address])
    world.start('x')
    await world.run(10_000)
    expect.is.not(world.node('x').driver?.status().clusterId, world.node('a').driver?.status().clusterId)
    expect.is(text(await world.set('x', 'k', 'mine')), 'not_ready')
    await world.set('a', 'k', 'theirs')
    expect.is(text(await world.get('b', 'k')), 'theirs')
    expect.not.ok(
      world
        .node('a')
        .driver?.members()
        .some(({ name }) => name === 'x')
    )
  })

  test('a node whose configuration differs does not take part in bootstrapping', async () => {
    const world = new World({ seed: 'differs' })
    world.add('a', originOf(THREE, 2))
    world.add('b', originOf(THREE, 2))
    world.add('c', originOf(THREE, 2, 'another'))
    for (const name of THREE) world.start(name)
    await world.run(10_000)
    expect.is(world.node('a').driver?.status().clusterId, undefined, 'two others are needed, and only one agrees')
    expect.match(world.node('c').driver?.readiness().checks[0]?.detail ?? '', /differ/)
  })

  test('a joining node serves every key, and rejoins by itself after a restart even if the others have new addresses', async () => {
    const world = await three('joiner', 4)
    world.add('d', { kind: 'joiner' }, [world.node('b').address])
    world.start('d')
    expect.ok(await world.until(() => world.node('d').driver?.readiness().ready === true, 20_000), 'it is admitted')
    for (let i = 0; i < 20; i++) expect.is((await world.set('d', `k${i}`, `v${i}`)).kind, 'set')
    for (let i = 0; i < 20; i++) expect.is(text(await world.get('a', `k${i}`)), `v${i}`)
    world.crash('d')
    world.crash('b')
    world.start('d')
    await world.until(() => world.node('d').driver !== undefined, 1000)
    expect.is(text(await world.get('d', 'k3', { timeoutMs: 20_000 })), 'v3')
  })

  test('a lone node bootstraps a cluster of its own and responds at once after a restart', async () => {
    const world = new World({ seed: 'lone' })
    world.add('solo', { kind: 'lone', partitions: 16, replicas: 3 })
    world.start('solo')
    await world.until(() => world.node('solo').driver?.readiness().ready === true, 5000)
    expect.is((await world.set('solo', 'k', 'v')).kind, 'set')
    const id = world.node('solo').driver?.status().clusterId
    world.crash('solo')
    world.start('solo')
    await world.until(() => world.node('solo').driver !== undefined, 1000)
    expect.is(text(await world.get('solo', 'k')), 'v')
    expect.is(world.node('solo').driver?.status().clusterId, id)
  })

  test('a graceful stop hands the mastership to a slave before the node stops', async () => {
    const world = await three('hand over')
    world.node('a').driver?.transferLeadership()
    expect.ok(
      await world.until(() => masterOf(world) !== undefined && masterOf(world) !== 'a', 2000),
      'another node is master'
    )
    await world.run(3000)
    expect.is.not(masterOf(world), 'a', 'it does not return while the node stops')
    const begunMs = world.nowMs
    expect.is((await world.set('b', 'k', 'v')).kind, 'set')
    expect.ok(world.nowMs - begunMs < 100)
  })
})
