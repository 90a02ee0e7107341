import { decodeKvFrame } from '../../../protocols/kv/index.ts'
import type { VirtualNode, World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { startGrownCluster } from '../scaling-world.ts'

const keys = (count: number): Buffer[] => Array.from({ length: count }, (_, at) => Buffer.from(`key ${at}`))

/** Every node reads `count` keys at once. Returns the nodes that received forwarded reads. */
async function readEverywhere(world: World, count: number): Promise<Set<unknown>> {
  const receivers = new Set<unknown>()
  world.network.onSent = (_from, to, channel, payload) => {
    if (channel === 'kv' && decodeKvFrame(payload).some(({ kind }) => kind === 'request')) receivers.add(to)
  }
  const kinds: string[] = []
  const options = { consistency: 'linearizable', timeoutMs: 5000 } as const
  for (const node of world.running())
    for (const key of keys(count)) node.get(key, options, ({ kind }) => kinds.push(kind))
  expect.ok(await world.until(() => kinds.length === count * world.running().length, 5000))
  expect.equal(new Set(kinds), new Set(['missing']))
  return receivers
}

function setAll(node: VirtualNode, count: number, kinds: string[]): void {
  for (const key of keys(count))
    node.write({ op: 'set', key, value: key }, { timeoutMs: 5000 }, ({ kind }) => kinds.push(kind))
}

suite('a loaded node', ({ test }) => {
  test('forwards reads to all replicas, and to the masters again when the load has ended', async () => {
    const world = await startGrownCluster('spread reads', 'abcdef', 16)
    await world.run(30_000) // the masters move to one member of each group
    expect.is((await readEverywhere(world, 50)).size, 2)
    expect.is((await readEverywhere(world, 300)).size, 6)
    expect.is((await readEverywhere(world, 50)).size, 2)
  })

  test('visits no partition whose writes wait for a disk flush', async () => {
    const world = await startGrownCluster('suspended queues', 'a', 16, { flushUsMin: 20_000, flushUsMax: 20_000 })
    const node = world.node('a')
    await world.set('a', 'first', 'opens the session')
    const kinds: string[] = []
    setAll(node, 1, kinds)
    await world.run(2)
    setAll(node, 300, kinds)
    await world.run(5)
    const { partitionsBusy, partitionsSuspended } = node.driver!.counts().inFlight
    expect.equal([partitionsBusy, partitionsSuspended], [0, 16])
    expect.ok(await world.until(() => kinds.length === 301, 100))
    expect.equal(new Set(kinds), new Set(['set']))
  })

  test('rejects forwarded writes beyond four times its own limit', async () => {
    const options = { replicas: 1, tuning: { requestsMax: 4 }, flushUsMin: 20_000, flushUsMax: 20_000 }
    const world = await startGrownCluster('forwarded writes', 'abcdef', 1, options)
    const rejections = new Set<string>()
    world.network.onSent = (_from, _to, channel, payload) => {
      for (const message of channel === 'kv' ? decodeKvFrame(payload) : [])
        if (message.kind === 'response' && message.response.kind === 'failed') rejections.add(message.response.reason)
    }
    const kinds: string[] = []
    for (const name of 'bcdef') setAll(world.node(name), 4, kinds)
    expect.ok(await world.until(() => kinds.length === 20, 6000))
    expect.equal([...rejections], ['17 forwarded requests are waiting'])
  })
})
