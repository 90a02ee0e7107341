import { calmLink } from '../../sim/network/link-options.js'
import { namedOrigin } from '../../sim/world/identities.js'
import { World } from '../../sim/world/world.js'
import { expect, suite } from '../harness.js'

const NAMES = ['a', 'b', 'c']
const VALUE = new Uint8Array(900_000).fill(65)
/** With one value for each partition, a master would send more to each slave than fits in the queue of the transport (16 MiB). */
const PARTITIONS = 64
const FOLLOWERS = 2
/** How often each value may be sent to each slave, on average. It was 2.5 when the bytes in flight were limited per partition, not per slave. */
const COPIES_MAX = 1.5

const nameAt = (at: number): string => NAMES[at % NAMES.length] ?? ''

/** Starts a cluster, limits its links, and starts clients that write one large value after another. The counts that are returned keep changing. */
async function startWriting (bandwidth: number, writerCount: number): Promise<{ world: World, sentBytes: Record<'replication' | 'kv', number>, answers: string[] }> {
  const world = new World({ seed: 'many large values' })
  const groups = Array.from({ length: PARTITIONS }, (_, at) => NAMES.map((_name, place) => nameAt(at + place)))
  for (const name of NAMES) world.add(name, namedOrigin(NAMES, { partitions: PARTITIONS, groups }))
  for (const name of NAMES) world.start(name)
  expect.ok(await world.until(() => NAMES.every((name) => world.node(name).driver?.readiness().ready === true), 30_000))
  await world.run(3000)
  world.network.setDefault({ ...calmLink, bandwidth })
  const sentBytes = { replication: 0, kv: 0 }
  world.network.onDelivered = (_to, _from, channel, payload) => { if (channel === 'replication' || channel === 'kv') sentBytes[channel] += payload.length }
  const answers: string[] = []
  let count = 0
  const write = (writer: number): void => {
    world.node(nameAt(writer)).write({ op: 'set', key: Buffer.from(`key ${count++}`), value: VALUE }, { timeoutMs: 20_000 }, ({ kind }) => {
      answers.push(kind)
      write(writer)
    })
  }
  for (let writer = 0; writer < writerCount; writer++) write(writer)
  return { world, sentBytes, answers }
}

suite('large values for many partitions', ({ test }) => {
  test('do not overflow the queues between nodes, so few values are sent again', async () => {
    const { world, sentBytes, answers } = await startWriting(10_000_000, PARTITIONS)
    await world.run(5000)
    const acknowledged = answers.filter((kind) => kind === 'set').length
    const copies = sentBytes.replication / (acknowledged * VALUE.length)
    expect.ok(copies <= COPIES_MAX * FOLLOWERS, `${copies.toFixed(2)} bytes were sent for each of ${acknowledged} acknowledged values' bytes`)
  })

  for (const [bandwidth, writerCount] of [[1_250_000, 24], [500_000, 6]] as const) {
    test(`over links of ${bandwidth} bytes a second: no master changes, no request fails, and each value is forwarded once`, async () => {
      const { world, sentBytes, answers } = await startWriting(bandwidth, writerCount)
      const terms = (): unknown => world.node('a').driver?.partitions().map(({ term }) => term)
      const termsBefore = terms()
      for (let count = 0, endMs = world.nowMs + 22_000; world.nowMs < endMs; count++) {
        expect.is((await world.get(nameAt(count), `unused ${count}`)).kind, 'missing')
        await world.run(100)
      }
      expect.equal(terms(), termsBefore)
      expect.equal([...new Set(answers)], ['set'])
      expect.ok(sentBytes.kv <= (answers.length + writerCount) * VALUE.length, `${sentBytes.kv} bytes were forwarded for ${answers.length} values`)
    })
  }
})
