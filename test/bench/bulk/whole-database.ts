/** The rows that every system has. They share one load. */
import { pause } from '../../waiting.js'
import { anonymousMib } from '../ops/expiry-memory.js'
import { median } from '../../support/statistics.js'
import { usageOf } from '../../support/usage.js'
import { Digest, DIGIT_COUNT, keyOf, PREFIX } from './input.js'
import type { Input } from './input.js'
import { numberText } from './results.js'
import type { Measured, RowName, Works } from './results.js'
import type { Decode, Subject } from './subject.js'

export const SHARED_ROWS: readonly RowName[] = ['load', 'backup', 'restore', 'page', 'scan', 'delete']

const SAMPLE_EVERY_MS = 200
/** Servers that use less than this share of a core have finished their work in the background. */
const IDLE_CORE_SHARE = 0.25
const SETTLE_MS_MAX = 10_000
const PAGE_KEY_COUNT = 100
const PAGE_COUNT = 15
/** The deleted prefix has at most ten to the power of this many keys. */
const DELETED_DIGITS_MAX = 5

export function expectEqual(what: string, found: unknown, expected: unknown): void {
  if (found !== expected) throw new Error(`${what}: expected ${String(expected)}, but found ${String(found)}`)
}

async function digestOf(decode: Decode): Promise<string> {
  const digest = new Digest()
  for await (const pair of decode()) digest.add(pair)
  return digest.text
}

/** Waits until the servers are idle, so that the compactions of one row do not slow the next. */
async function settle(pids: readonly number[]): Promise<void> {
  for (let waitedMs = 0; waitedMs < SETTLE_MS_MAX; waitedMs += SAMPLE_EVERY_MS) {
    const before = usageOf(pids).cpuSeconds
    await pause(SAMPLE_EVERY_MS)
    if (usageOf(pids).cpuSeconds - before < (IDLE_CORE_SHARE * SAMPLE_EVERY_MS) / 1000) return
  }
}

/** Measures `work` in seconds. */
async function timed<Result>({ pids }: Subject, work: () => Promise<Result>): Promise<[Measured, Result]> {
  await settle(pids)
  let peakMib = pids.map(anonymousMib)
  const sample = (): void => {
    peakMib = pids.map((pid, at) => Math.max(anonymousMib(pid), peakMib[at] ?? 0))
  }
  const samples = setInterval(sample, SAMPLE_EVERY_MS)
  const before = usageOf(pids).cpuSeconds
  const beganMs = performance.now()
  const result = await work().finally(() => {
    clearInterval(samples)
  })
  const value = (performance.now() - beganMs) / 1000
  sample()
  return [{ value, cpuSeconds: usageOf(pids).cpuSeconds - before, peakMib }, result]
}

/** Each page begins far from the others, and below them, so nothing that an earlier one has read ahead covers it. */
async function firstPages(subject: Subject, input: Input): Promise<Measured> {
  await settle(subject.pids)
  const timesMs: number[] = []
  for (let page = PAGE_COUNT - 1; page >= 0; page--) {
    const first = Math.floor((page * input.keyCount) / PAGE_COUNT)
    const beganMs = performance.now()
    const decode = await subject.page(keyOf(first), PAGE_KEY_COUNT)
    timesMs.push(performance.now() - beganMs)
    expectEqual('a page', await digestOf(decode), await digestOf(() => input.pairs(first, PAGE_KEY_COUNT)))
  }
  return { value: median(timesMs), note: `median of ${PAGE_COUNT}, the slowest ${numberText(Math.max(...timesMs))} ms` }
}

async function scanAll(subject: Subject, input: Input): Promise<Measured> {
  const before = await subject.readBytes()
  const [measured, decode] = await timed(subject, () => subject.scan())
  const after = await subject.readBytes()
  expectEqual('the scan', await digestOf(decode), input.digest)
  if (before === undefined || after === undefined) return measured
  const { key, value } = input.pair(0)
  const [read, returned] = [after - before, input.keyCount * (key.length + value.length)].map((bytes) =>
    numberText(bytes / 1e6)
  )
  return { ...measured, note: `${read} MB read for ${returned} MB of keys and values` }
}

async function deletePrefix(subject: Subject, { keyCount }: Input): Promise<Measured> {
  const digitCount = Math.min(DELETED_DIGITS_MAX, String(keyCount).length - 1)
  const prefix = PREFIX + '0'.repeat(DIGIT_COUNT - digitCount)
  const [measured, deletedCount] = await timed(subject, () => subject.deletePrefix(prefix))
  expectEqual('deleted keys', deletedCount, 10 ** digitCount)
  expectEqual('keys after the deletion', await subject.count(), keyCount - deletedCount)
  return { ...measured, note: `${numberText(deletedCount)} keys` }
}

/** How each row is measured. They must run in this order, and `load` first. */
export function worksOnAllKeys(subject: Subject, input: Input): Works {
  const written = async (work: () => Promise<void>): Promise<Measured> => {
    const [measured] = await timed(subject, work)
    expectEqual('keys', await subject.count(), input.keyCount)
    return measured
  }
  return {
    load: () => written(() => subject.load()),
    backup: async () => (await timed(subject, () => subject.backUp()))[0],
    restore: async () => written(await subject.prepareRestore()),
    page: () => firstPages(subject, input),
    scan: () => scanAll(subject, input),
    delete: () => deletePrefix(subject, input)
  }
}
