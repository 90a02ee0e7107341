/** The rows in which clients use GoKeyDB meanwhile. They begin on an empty cluster. */
import { pause } from '../../waiting.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import type { Result } from '../../support/wrk.js'
import { openLoop } from '../open-loop.js'
import { HttpConnection } from '../ops/gokeydb-store.js'
import { fill } from '../ops/mass-expiry.js'
import { requestOf } from '../../support/requests.js'
import { median } from '../../support/statistics.js'
import type { GoKeyDbSubject } from './gokeydb-subject.js'
import type { Input } from './input.js'
import { numberText } from './results.js'
import type { Measured, Works } from './results.js'
import { expectEqual } from './whole-database.js'

const SET_KEY_COUNT = 100
/** A bound for a load that runs until other work has finished. */
const SET_SECONDS_MAX = 3600
const WARM_UP_SECONDS = 6
/** Long enough to meet the stores and checkpoints that the sets beside the import meet too. */
const USUAL_SECONDS = 20

const EXPIRING_KEY_COUNT_MAX = 100_000
const REMOVAL_MS_MAX = 8000
const POLL_EVERY_MS = 200
const DAY_MS = 86_400_000

const EARLY_JOB_COUNT = 1000
const TIMED_JOB_COUNT = 200
const BATCH_JOB_COUNT = 125

/** Sets a few keys at a fixed rate, for some seconds or until a promise is settled. */
async function steadySets(
  { system, base }: GoKeyDbSubject,
  perSecond: number,
  end: number | Promise<unknown>
): Promise<Result> {
  const distinct = Array.from({ length: SET_KEY_COUNT }, (_, key) => requestOf(system.set, key, VALUE_BYTES))
  return await openLoop({
    base,
    requests: { distinct, order: Uint32Array.from(distinct.keys()) },
    perSecond,
    connections: 64,
    ...(typeof end === 'number' ? { seconds: end } : { seconds: SET_SECONDS_MAX, until: end })
  })
}

async function latencyBesideImport(subject: GoKeyDbSubject, input: Input): Promise<Measured> {
  await steadySets(subject, 500, WARM_UP_SECONDS)
  const usual = await steadySets(subject, 500, USUAL_SECONDS)
  const keyCount = await subject.count()
  const beganMs = performance.now()
  const load = subject.load()
  const [beside] = await Promise.all([steadySets(subject, 500, load), load])
  const seconds = (performance.now() - beganMs) / 1000
  expectEqual('keys', await subject.count(), keyCount + input.keyCount)
  return {
    value: beside.p99Ms / usual.p99Ms,
    note: `${numberText(beside.p99Ms)} ms against ${numberText(usual.p99Ms)} ms; the import took ${numberText(seconds)} s; ${beside.failures} and ${usual.failures} sets failed`
  }
}

/** Counts the keys that leave the masters' disks, from the moment at which all expire. */
async function removalRate(subject: GoKeyDbSubject, input: Input): Promise<Measured> {
  const keyCount = Math.min(EXPIRING_KEY_COUNT_MAX, input.keyCount)
  // An older build counts expired keys among the others, and lacks the second metric.
  const stored = async (): Promise<number> =>
    ((await subject.metric('gokeydb_keys{role="master"}')) ?? NaN) +
    ((await subject.metric('gokeydb_keys_to_remove{role="master"}')) ?? 0)
  // A tenth as many keys that stay tell how long the writing takes. They also warm up, so the estimate is generous.
  const beganMs = Date.now()
  await fill(subject.base, 'lasting', Math.ceil(keyCount / 10), beganMs + DAY_MS)
  const expiresAtMs = Date.now() + 8 * (Date.now() - beganMs)
  await steadySets(subject, 1000, SET_KEY_COUNT / 1000)
  const lastingCount = await subject.count()
  await fill(subject.base, 'expiring', keyCount, expiresAtMs)
  const watch = async (): Promise<Measured> => {
    await pause(Math.max(0, expiresAtMs - Date.now()))
    const [fromMs, before] = [performance.now(), await stored()]
    let after = before
    while (after > lastingCount && performance.now() < fromMs + REMOVAL_MS_MAX) {
      await pause(POLL_EVERY_MS)
      after = await stored()
    }
    const seconds = (performance.now() - fromMs) / 1000
    if (after < lastingCount) throw new Error(`${lastingCount - after} keys were removed that have not expired`)
    return {
      value: (before - after) / seconds,
      note: `${numberText(before - after)} of ${numberText(keyCount)} keys in ${numberText(seconds)} s`
    }
  }
  const measured = watch()
  await Promise.all([steadySets(subject, 10, measured), measured])
  return measured
}

/** The jobs share a tag, so all their tombstones lie in front of the head. Most are passed through in batches. */
async function queueCost({ base }: GoKeyDbSubject, jobCount: number): Promise<Measured> {
  const connection = new HttpConnection(base)
  const batch = (operations: readonly object[]): Promise<Buffer> =>
    connection.ask('POST', '/v1/batch', JSON.stringify({ operations }), 'Content-Type: application/json\r\n')
  let doneCount = 0
  /** Appends jobs, lists the head, and deletes them. @returns the time in ms */
  const pass = async (count: number): Promise<number> => {
    const keys = Array.from({ length: count }, () => `{queue}/${String(doneCount++).padStart(10, '0')}`)
    const beganMs = performance.now()
    await batch(keys.map((key) => ({ op: 'set', key, value: 'v'.repeat(VALUE_BYTES) })))
    const head = await connection.ask('GET', '/v1/kv?prefix=%7Bqueue%7D/&limit=1')
    await batch(keys.map((key) => ({ op: 'delete', key })))
    expectEqual('the head', (JSON.parse(head.toString()) as { keys: Array<{ key: string }> }).keys[0]?.key, keys[0])
    return performance.now() - beganMs
  }
  const costAfter = async (count: number, batchCount: number): Promise<number> => {
    for (let left = count - doneCount; left > 0; left -= batchCount) await pass(Math.min(batchCount, left))
    const timesMs: number[] = []
    while (timesMs.length < TIMED_JOB_COUNT) timesMs.push(await pass(1))
    return median(timesMs)
  }
  try {
    const earlyMs = await costAfter(EARLY_JOB_COUNT, 2) // small batches, to warm up
    const lateMs = await costAfter(jobCount, BATCH_JOB_COUNT)
    return {
      value: lateMs / earlyMs,
      note: `${numberText(lateMs)} ms after ${numberText(jobCount)} jobs against ${numberText(earlyMs)} ms`
    }
  } finally {
    connection.socket.destroy()
  }
}

export const worksBesideClients = (subject: GoKeyDbSubject, input: Input, jobCount: number): Works => ({
  expiry: () => removalRate(subject, input),
  queue: () => queueCost(subject, jobCount),
  p99: () => latencyBesideImport(subject, input)
})
