/** Tests the block writer against a fake cluster, which applies blocks in any order and fails on command. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Prng } from '../../../src/base/index.ts'
import { BlockWriter } from '../../../src/tools/backup/index.ts'
import type { Cluster, NewKey } from '../../../src/tools/backup/index.ts'
import { NodePool } from '../../../src/client/http/index.ts'
import { BLOCKS_BODY_BYTES_MAX, checkBlock, decodeSavedKeys, decodeSentBlocks } from '../../../protocols/kv/index.ts'
import type { SentBlock } from '../../../protocols/kv/index.ts'
import { VALUE_BYTES_MAX } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import { keysSent } from './helpers.ts'

const MINUTE_MS = 60_000
const DONE = { written: 1, kept: 0, expired: 0, deleted: 0 }
const failed = (code: string, outcome: string): object => ({ error: { code, message: code, outcome } })
const newKey = (key: string, value = 'v', database = 0): NewKey => ({
  database,
  key: Buffer.from(key),
  value: Buffer.from(value),
  expiresAtMs: undefined
})

/** Creates a fake cluster of the nodes `a` and `b`, which respond to each block with `resultOf`. */
function clusterOf(resultOf: (block: SentBlock, node: string) => object | Promise<object>): Cluster {
  return new NodePool({
    urls: ['http://a:1', 'http://b:1'],
    fetch: async (url, { body }) => {
      expect.ok((body as Buffer).length <= BLOCKS_BODY_BYTES_MAX)
      const results = decodeSentBlocks(body as Buffer).map(async (block) => resultOf(block, new URL(url).hostname))
      return Response.json({ timeMs: 1, blocks: await Promise.all(results) })
    }
  })
}

async function writeOne(resultOf: Parameters<typeof clusterOf>[0]): Promise<unknown> {
  const writer = new BlockWriter(clusterOf(resultOf), { replace: false })
  await writer.add([newKey('key')])
  return await writer.end().then(({ writtenCount }) => writtenCount, String)
}

suite('the writer of blocks', ({ test }) => {
  test('lets the last of equal keys win, or the first, in whatever order the requests arrive', async () => {
    for (const replace of [true, false]) {
      const random = new Prng(`equal keys ${replace}`)
      const [stored, wanted] = [new Map<string, number>(), new Map<string, number>()]
      const cluster = clusterOf(async (block) => {
        checkBlock({ ...block, slot: Uint8Array.of(1) })
        for (let count = random.below(40); count > 0; count--) await nextTurn()
        const counts = { ...DONE, written: 0 }
        for (const { database, key, value = [] } of decodeSavedKeys(block.keys)) {
          const name = `${database} ${Buffer.from(key).toString()}`
          const isKept = block.mode === 'keep' && stored.has(name)
          if (!isKept) stored.set(name, parseInt(Buffer.from(value.slice(0, 8)).toString()))
          counts[isKept ? 'kept' : 'written']++
        }
        return counts
      })
      const writer = new BlockWriter(cluster, { replace })
      for (let index = 0; index < 1500; index++) {
        const [database, key] = [random.below(3), `k${random.below(100)}`]
        if (replace || !wanted.has(`${database} ${key}`)) wanted.set(`${database} ${key}`, index)
        await writer.add([newKey(key, String(index).padEnd(20_000), database)])
      }
      const { writtenCount, keptCount } = await writer.end()
      expect.equal(Object.fromEntries(stored), Object.fromEntries(wanted))
      expect.equal([writtenCount, keptCount], replace ? [1500, 0] : [wanted.size, 1500 - wanted.size])
    }
  })

  test('has only a few requests in flight, in idempotency slots of their own, and then takes no more keys', async () => {
    const slots: number[] = []
    const cluster = clusterOf(({ slot }) => new Promise(() => void slots.push(slot)))
    const writer = new BlockWriter(cluster, { replace: true })
    const value = 'v'.repeat(1024 * 1024)
    let addedCount = 0
    const adding = (async () => {
      for (; addedCount < 100; addedCount++) await writer.add([newKey(`k${addedCount}`, value, 1)])
    })().catch(String)
    while (slots.length < 2) await nextTurn()
    await nextTurn()
    expect.equal([slots, addedCount], [[0, 1], 17])
    await writer.abort()
    expect.match((await adding) ?? '', 'aborted')
  })

  test('sends the largest values one at a time', async () => {
    let [runningCount, mostCount] = [0, 0]
    const cluster = clusterOf(async () => {
      mostCount = Math.max(mostCount, ++runningCount)
      for (let count = 0; count < 10; count++) await nextTurn()
      runningCount--
      return DONE
    })
    const writer = new BlockWriter(cluster, { replace: true })
    await writer.add([1, 2, 3, 4].map((database) => newKey('key', 'v'.repeat(VALUE_BYTES_MAX), database)))
    expect.equal([(await writer.end()).writtenCount, mostCount], [4, 1])
  })

  test('sends less at a time once the cluster rejects blocks', async () => {
    const rejected = new Set<number>()
    const cluster = clusterOf(({ sequence }) => {
      if (sequence % 8 !== 0 || rejected.has(sequence)) return DONE
      rejected.add(sequence)
      return failed('overloaded', 'unchanged')
    })
    const counts: number[] = []
    const request: Cluster['request'] = (request, options) => {
      counts.push(keysSent(request).length)
      return cluster.request(request, options)
    }
    const writer = new BlockWriter({ request }, { replace: false })
    await writer.add(Array.from({ length: 224 }, (_, database) => newKey('key', 'v', database)))
    expect.is((await writer.end()).writtenCount, 224)
    expect.equal(
      counts.filter((count) => count > 8),
      [32, 32, 32, 32, 32, 32, 16, 16]
    )
  })

  test('retries a block unchanged, and at the next node if that one fails all blocks', async () => {
    const sent: SentBlock[] = []
    const result = await writeOne((block, node) => {
      sent.push(block)
      return node === 'a' ? failed('write_unknown', 'unknown') : DONE
    })
    expect.equal([result, sent], [1, [sent[0], sent[0]]])
  })

  test('retries only the blocks that have failed', async () => {
    const sequences: number[] = []
    const cluster = clusterOf(({ sequence }) =>
      sequences.push(sequence) === 2 ? failed('overloaded', 'unchanged') : DONE
    )
    const writer = new BlockWriter(cluster, { replace: false })
    await writer.add([1, 2, 3].map((database) => newKey('key', 'v', database)))
    expect.equal([(await writer.end()).writtenCount, sequences], [3, [1, 2, 3, 2]])
  })

  test('gives a late block a new deadline, unless an earlier attempt may have been applied and forgotten', async () => {
    const lateBy = (lateMs: number, isInDoubt: boolean): Promise<unknown> => {
      let lateAtMs: number | undefined
      return writeOne(({ deadlineMs }, node) => {
        lateAtMs ??= deadlineMs + lateMs
        if (isInDoubt && node === 'a') return failed('write_unknown', 'unknown')
        return deadlineMs < lateAtMs ? { lateAtMs } : DONE
      })
    }
    expect.is(await lateBy(5 * MINUTE_MS - 1, true), 1)
    expect.is(await lateBy(60 * MINUTE_MS, false), 1)
    expect.match(String(await lateBy(5 * MINUTE_MS, true)), 'may or may not have been written')
  })

  test('fails on a non-retryable error', async () => {
    expect.is(await writeOne(() => failed('disk_full', 'unchanged')), 'BackupError: disk_full')
  })
})
