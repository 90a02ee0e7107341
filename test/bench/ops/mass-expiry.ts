import { eventually, temporaryDirectory } from '../../process/processes.js'
import { pause } from '../../waiting.js'
import { httpContender } from '../contender.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import type { Result } from '../../support/wrk.js'
import { startGoKeyDb } from '../../support/cluster.js'
import { anonymousMib } from './expiry-memory.js'
import { HttpConnection } from './gokeydb-store.js'

const BATCH_KEY_COUNT = 125
const WRITER_COUNT = 8
const STEADY = { workload: 'set', connections: 64, perSecond: 1000 }
const STEADY_SECONDS = 20
/** So many keys end beforehand, so that the code that removes keys is compiled, like the code that sets them. */
const WARM_UP_KEY_COUNT = 10_000
const WARM_UP_MS = 5000

export interface MassExpiry {
  readonly before: Result
  readonly after: Result
  /** The largest node's RssAnon, at the end of each measurement. */
  readonly beforeMib: number
  readonly afterMib: number
  /** How many of the ended keys were removed from the disks during the second measurement. */
  readonly removedCount: number
}

/** Sets keys in all buckets. Those of one batch share a tag. */
export async function fill(base: string, name: string, keyCount: number, expiresAt: number): Promise<void> {
  const value = 'v'.repeat(VALUE_BYTES)
  let next = 0
  await Promise.all(
    Array.from({ length: WRITER_COUNT }, async () => {
      const connection = new HttpConnection(base)
      while (next < keyCount) {
        const first = next
        next += BATCH_KEY_COUNT
        const operations = Array.from({ length: Math.min(BATCH_KEY_COUNT, keyCount - first) }, (_, at) => ({
          op: 'set',
          key: `{${first}}${name}${at}`,
          value,
          expiresAt
        }))
        await eventually(
          'a batch is written',
          async () =>
            (
              await connection.ask(
                'POST',
                '/v1/batch',
                JSON.stringify({ operations }),
                'Content-Type: application/json\r\n'
              )
            ).length > 0
        )
      }
      connection.socket.destroy()
    })
  )
}

/** The keys on a node's disk, with those that have expired. */
async function storedKeyCount(base: string): Promise<number> {
  const page = await (await fetch(`${base}/metrics`)).text()
  const found = page.matchAll(/^gokeydb_keys(?:_to_remove)?\{.*\} (\d+)$/gm)
  return [...found].reduce((sum, [, count]) => sum + Number(count), 0)
}

/**
 * Sets at a fixed rate, just before and just after the moment at which all keys end.
 * @param endAfterSeconds when the keys end, from the first write on @throws {Error} if that leaves no time for the
 * first measurement
 */
export async function measureMassExpiry(keyCount: number, endAfterSeconds: number): Promise<MassExpiry> {
  const directory = temporaryDirectory()
  const system = await startGoKeyDb(directory)
  const contender = httpContender(system, VALUE_BYTES, directory)
  const memoryMib = (): number => Math.max(...system.pids.map(anonymousMib))
  const count = (): Promise<number> => storedKeyCount(system.set.base)
  try {
    await contender.preload()
    const endMs = Date.now() + endAfterSeconds * 1000
    await fill(system.set.base, 'early', WARM_UP_KEY_COUNT, Date.now() + WARM_UP_MS)
    await contender.run(STEADY, (2 * WARM_UP_MS) / 1000)
    await fill(system.set.base, 'key', keyCount, endMs)
    const spareSeconds = (endMs - Date.now()) / 1000 - STEADY_SECONDS - 1
    if (spareSeconds < 5)
      throw new Error(`the keys would end too early: add ${Math.ceil(10 - spareSeconds)} to --end-after`)
    await contender.run(STEADY, spareSeconds)
    const before = await contender.run(STEADY, STEADY_SECONDS)
    const [beforeMib, beforeCount] = [memoryMib(), await count()]
    await pause(Math.max(0, endMs - Date.now()))
    const after = await contender.run(STEADY, STEADY_SECONDS)
    return { before, after, beforeMib, afterMib: memoryMib(), removedCount: beforeCount - (await count()) }
  } finally {
    await contender.stop()
  }
}
