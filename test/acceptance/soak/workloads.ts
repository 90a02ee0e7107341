/** Paced clients of scripts, queues, watches and pub/sub, which check what they see. */
import assert from 'node:assert/strict'
import { isTemporary } from '../../../src/client/database/index.js'
import { connect } from '../../../src/index.js'
import type { Database } from '../../../src/index.js'
import { eventually } from '../../process/processes.js'
import { CLOSED, RespClient } from '../../server/redis/resp-client.js'
import { pause } from '../../waiting.js'

/** The pause between two steps of a workload. */
const STEP_PAUSE_MS = 200
/** No fault may delay a step for longer. */
const TIMEOUT_MS = 60_000
/** A gap explains a missed message only if it comes this soon, so that the next fault's gap does not. */
const GAP_DELAY_MS_MAX = 30_000

interface Context {
  /** The running nodes. */
  readonly urls: () => readonly string[]
  /** Two clients that begin at different nodes. */
  readonly writer: Database
  readonly reader: Database
  readonly report: (error: unknown) => void
}

type Workload = (context: Context) => Promise<{
  /** @param sequence counts from 1 */
  step(sequence: number): Promise<unknown>
  /** Checks the outcome of `count` steps, and returns a summary. */
  finish(count: number): Promise<string>
}>

/** Increments two counters unless that was done for this sequence number, and returns their old values. */
const SCRIPT = `local a, b = tonumber(redis.call('GET', KEYS[1]) or 0), tonumber(redis.call('GET', KEYS[2]) or 0)
if a == ARGV[1] - 1 then redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2]) end
return {a, b}`

/** Scripts on two keys are atomic and durable. Each uses a new connection, to the next node. */
export const scripts =
  (...keys: readonly [string, string]): Workload =>
  ({ urls }) => {
    let attemptCount = 0
    const step = async (sequence: number): Promise<void> => {
      const allowed = [`[${sequence - 1}, ${sequence - 1}]`]
      for (const endMs = performance.now() + TIMEOUT_MS; ; await pause(STEP_PAUSE_MS)) {
        const redis = new RespClient(Number(new URL(urls()[attemptCount++ % urls().length]!).port))
        redis.socket.setTimeout(TIMEOUT_MS, () => redis.socket.destroy())
        const reply = await redis.call(['EVAL', SCRIPT, 2, ...keys, sequence])
        redis.socket.destroy()
        if (allowed.includes(reply)) return
        const isUnknown = reply === CLOSED || /^-(UNKNOWN|REPLYLOST)/.test(reply)
        const mayRetry = isUnknown || /^-(TRYAGAIN|BUSY|LOADING)/.test(reply)
        assert.ok(mayRetry && performance.now() < endMs, `script ${sequence} got ${reply}`)
        if (isUnknown) allowed.push(`[${sequence}, ${sequence}]`)
      }
    }
    return Promise.resolve({ step, finish: (count) => step(count + 1).then(() => `${count} scripts`) })
  }

/** The writes of each job happen exactly once. */
export const jobs: Workload = ({ writer, reader }) => {
  const queue = writer.queue<number>('load')
  let errorCount = 0
  reader.queue<number>('load').work(
    ({ data }, tx) => {
      tx.incr('jobs:count')
      tx.incr('jobs:sum', data)
    },
    { concurrency: 4, onError: () => errorCount++ }
  )
  return Promise.resolve({
    step: (sequence) => queue.add(sequence),
    async finish(count) {
      const isEmpty = async (): Promise<boolean> => Object.values(await queue.counts()).every((each) => each === 0)
      await eventually('all jobs are done', isEmpty, TIMEOUT_MS, STEP_PAUSE_MS)
      const found = { jobs: Number(await writer.get('jobs:count')), sum: Number(await writer.get('jobs:sum')) }
      assert.deepEqual(found, { jobs: count, sum: (count * (count + 1)) / 2 })
      return `${count} jobs (${errorCount} retried errors)`
    }
  })
}

/** One watch of all partitions reports each increment of some counters once, in order, and is never reset. */
export const watches: Workload = async ({ writer, reader, report }) => {
  const watch = reader.watch({ prefix: 'watched:' })
  await watch.ready
  const counters = new Map<string | undefined, number>()
  let eventCount = 0
  const read = async (): Promise<void> => {
    for await (const { type, key, value } of watch) {
      const next = (counters.get(key) ?? 0) + 1
      assert.equal(value, String(next), `the watch reported ${type} ${key} ${value} instead of ${next}`)
      counters.set(key, next)
      eventCount++
    }
  }
  read().catch(report)
  return {
    step: (sequence) => writer.incr(`watched:${sequence % 16}`),
    async finish(count) {
      await eventually(`the watch has reported ${count} changes`, () => eventCount === count)
      return `${count} watched changes`
    }
  }
}

/** No message arrives twice, and an acknowledged one is missed only before a gap. */
export const messages: Workload = async ({ writer, reader, report }) => {
  const subscription = reader.subscribe({ channel: 'load' })
  await subscription.ready
  const received = new Set<string>()
  const gapsMs: number[] = []
  const published: Array<{ readonly value: string; readonly sentMs: number; readonly acknowledgedMs: number }> = []
  const read = async (): Promise<void> => {
    for await (const { type, value } of subscription) {
      if (type === 'gap') gapsMs.push(performance.now())
      else if (received.has(value)) assert.fail(`message ${value} arrived twice`)
      else received.add(value)
    }
  }
  read().catch(report)
  return {
    async step(sequence) {
      const [value, sentMs] = [String(sequence), performance.now()]
      try {
        await writer.publish('load', value)
        published.push({ value, sentMs, acknowledgedMs: performance.now() })
      } catch (error) {
        if (!isTemporary(error) || error.outcome !== 'unknown') throw error
      }
    },
    async finish() {
      await writer.publish('load', 'last')
      await eventually('the last message has arrived', () => received.has('last'))
      const missed = published.filter(({ value }) => !received.has(value))
      for (const { value, sentMs, acknowledgedMs } of missed)
        assert.ok(
          gapsMs.some((gapMs) => gapMs > sentMs && gapMs < acknowledgedMs + GAP_DELAY_MS_MAX),
          `message ${value} was missed without a gap`
        )
      return `${published.length} messages (${missed.length} missed before ${gapsMs.length} gaps)`
    }
  }
}

/** Short-lived clients with a watch and a subscription at the first node, which would show a leak there. */
export const shortLivedClients: Workload = ({ urls }) =>
  Promise.resolve({
    async step(sequence) {
      const db = await connect(urls()[0]!, { discover: false, timeout: TIMEOUT_MS })
      const name = `short-lived:${sequence}`
      await Promise.all([db.watch({ key: name }).ready, db.subscribe({ channel: name }).ready, pause(1000)])
      await db.close()
    },
    finish: (count) => Promise.resolve(`${count} short-lived clients`)
  })

/**
 * Starts workloads. One that finds a violation passes it to `report` at once.
 * @returns a function that stops them, makes their final checks, and returns a summary
 */
export async function startWorkloads(
  workloads: readonly Workload[],
  urls: Context['urls'],
  report: Context['report']
): Promise<() => Promise<string>> {
  const writer = await connect(urls().slice(2), { timeout: TIMEOUT_MS })
  const reader = await connect(urls().slice(1, 2), { timeout: TIMEOUT_MS })
  const stopping = new AbortController()
  const started = await Promise.all(workloads.map((start) => start({ urls, writer, reader, report })))
  const summaries = started.map(async (workload) => {
    try {
      let count = 0
      for (; !stopping.signal.aborted; await pause(STEP_PAUSE_MS)) await workload.step(++count)
      return await workload.finish(count)
    } catch (error) {
      report(error)
      return 'a failed workload'
    }
  })
  return async () => {
    stopping.abort()
    const summary = (await Promise.all(summaries)).join(', ')
    await Promise.all([writer.close(), reader.close()])
    return summary
  }
}
