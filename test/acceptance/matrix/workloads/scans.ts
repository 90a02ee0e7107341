import type { Client } from '../../../client/http/test-client.js'
import { expect } from '../../../harness.js'
import { each, eventually, json, NodeProcess } from '../../../process/processes.js'
import { pause } from '../../../waiting.js'
import { withCluster } from '../../../support/cluster.js'
import type { Cluster } from '../../../support/cluster.js'

const PARTITIONS_BEFORE = 2
const PARTITIONS_AFTER = 8
const WRITER_COUNT = 8
const BATCH_KEY_COUNT = 125
const DIGITS = 9

const keyOf = (index: number): string => `key:${String(index).padStart(DIGITS, '0')}`

/** Sets keys that are spread over all partitions. The writes are idempotent. */
async function fill(cluster: Cluster, keyCount: number): Promise<void> {
  const client = cluster.client()
  await each(
    Array.from({ length: Math.ceil(keyCount / BATCH_KEY_COUNT) }, (_, batch) => batch * BATCH_KEY_COUNT),
    WRITER_COUNT,
    async (first) => {
      const operations = Array.from({ length: Math.min(BATCH_KEY_COUNT, keyCount - first) }, (_, at) => ({
        op: 'set',
        key: keyOf(first + at),
        value: String(first + at)
      }))
      await eventually(
        `the keys from ${keyOf(first)} on are set`,
        async () => (await client.batch({ atomic: false, operations })) === 200
      )
    }
  )
  client.close()
}

function startScaling(url: string): NodeProcess {
  const scale = new NodeProcess(['scale', String(PARTITIONS_AFTER), url])
  void scale.exited.then(() => {
    console.log(`        gokeydb scale: ${scale.out.trim().split('\n').at(-1)}`)
  })
  return scale
}

/**
 * Tests two scans of database 0, one in byte order and one unordered. Both begin before `gokeydb scale 8`, continue
 * while it runs, and end after it. They are throttled if they would otherwise finish before the resharding.
 */
export function scanWhileScaling(keyCount: number): Promise<string> {
  return withCluster(PARTITIONS_BEFORE, async (cluster) => {
    await fill(cluster, keyCount)
    console.log(`        ${keyCount} keys are set`)
    const [url = ''] = cluster.urls
    const pageKeyCount = Math.min(1000, Math.ceil(keyCount / 50))
    let scale: NodeProcess | undefined
    let pagesWhileScaling = 0
    const scan = async (order: 'bytes' | 'any', client: Client): Promise<void> => {
      const counts = new Uint8Array(keyCount)
      let seenCount = 0
      for await (const page of client.scan({ database: 0, prefix: 'key:', order, limit: pageKeyCount })) {
        for (const { key, value } of page) {
          const index = Number(value.toString())
          if (key.toString() !== keyOf(index) || (order === 'bytes' && index !== seenCount))
            throw new Error(`order=${order}: ${key.toString()}=${index} came as number ${seenCount}`)
          counts[index] = (counts[index] ?? 0) + 1
          seenCount++
        }
        scale ??= startScaling(url)
        if (scale.exit !== undefined) continue
        pagesWhileScaling++
        // Throttle the scan while resharding runs: it reads at most a tenth of the keys each second, and leaves the
        // last tenth until resharding has ended.
        await Promise.race([
          scale.exited,
          ...(seenCount > 0.9 * keyCount ? [] : [pause((10_000 * page.length) / keyCount)])
        ])
      }
      expect.is(
        counts.findIndex((count) => count !== 1),
        -1,
        `order=${order}: a key did not come exactly once`
      )
    }
    const startMs = performance.now()
    await Promise.all([scan('bytes', cluster.client(1)), scan('any', cluster.client(2))])
    expect.is(scale?.exit?.code, 0, `gokeydb scale: ${scale?.out}${scale?.err}`)
    expect.is(((await json(url, '/v1/partitions')) as { partitions: unknown[] }).partitions.length, PARTITIONS_AFTER)
    return `${keyCount} keys, each once in both orders, in ${((performance.now() - startMs) / 1000).toFixed(1)} s; ${pagesWhileScaling} pages were read while it ran`
  })
}
