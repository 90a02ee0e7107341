import { readFileSync } from 'node:fs'
import { eventually, temporaryDirectory } from '../../process/processes.js'
import { pause } from '../../waiting.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import { median } from '../../support/statistics.js'
import { startGoKeyDb } from '../../support/cluster.js'
import { HttpConnection } from './gokeydb-store.js'

const WRITER_COUNT = 4
const BATCH_KEY_COUNT = 100
/** Each key has a time of its own, between one and two days ahead, so none ends during the measurement. */
const TTL_SECONDS_MIN = 86_400

/**
 * What the kernel cannot take back. `VmRSS` also has the database's mapped files, as far as they happen to have been
 * read.
 */
export const anonymousMib = (pid: number): number =>
  Number(/RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

/**
 * Fills three new nodes.
 * @returns the MiB of the largest one: the median of a sample each second, for `settleSeconds` after the last write
 */
export async function memoryWithKeys(keyCount: number, expire: boolean, settleSeconds: number): Promise<number> {
  const {
    pids,
    set: { base },
    stop
  } = await startGoKeyDb(temporaryDirectory())
  try {
    const value = 'v'.repeat(VALUE_BYTES)
    const setOf = (index: number): object => ({
      op: 'set',
      key: `memory-${index}`,
      value,
      ttl: expire ? TTL_SECONDS_MIN + (index % TTL_SECONDS_MIN) : undefined
    })
    let next = 0
    await Promise.all(
      Array.from({ length: WRITER_COUNT }, async () => {
        const connection = new HttpConnection(base)
        while (next < keyCount) {
          const operations = Array.from({ length: Math.min(BATCH_KEY_COUNT, keyCount - next) }, () => setOf(next++))
          const body = JSON.stringify({ atomic: false, operations })
          await eventually(
            'a batch is written',
            async () =>
              !(await connection.ask('POST', '/v1/batch', body, 'Content-Type: application/json\r\n')).includes(
                '"error"'
              )
          )
        }
        connection.socket.destroy()
      })
    )
    const samples: number[] = []
    for (let second = 0; second < settleSeconds; second++)
      samples.push(await pause(1000).then(() => Math.max(...pids.map(anonymousMib))))
    return median(samples)
  } finally {
    await stop()
  }
}
