import { randomInt, randomUUID } from 'node:crypto'
import { eventually } from '../../process/processes.js'
import { pause } from '../../waiting.js'
import type { Contender } from '../contender.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import type { Result } from '../../support/wrk.js'
import { quantile } from '../../support/statistics.js'
import { EVENT_MARK } from './store.js'
import type { Store, StoreClient } from './store.js'

const VALUE = EVENT_MARK.padEnd(VALUE_BYTES, 'v')
const LISTED_PREFIX = 'list-'
/** Listed keys keep changing, as they do in use. Otherwise a store could just repeat its last answer. */
const LISTED_CHANGE_EVERY_MS = 20
const BATCH_KEY_COUNT = 100
/**
 * The writer waits while the watchers are this many writes behind on average. Otherwise it would take the processors
 * from them, and pile up a backlog.
 */
const WRITES_AHEAD_MAX = 100
const CONNECT_WIDTH = 50

const listedKey = (index: number): string => `${LISTED_PREFIX}${String(index).padStart(8, '0')}`

/** Keys that no earlier round has used. */
const newPrefix = (): string => `${randomUUID().slice(0, 8)}-`

/** Runs each loop's step again and again. A step that fails ends the measurement. */
async function repeat(steps: ReadonlyArray<() => Promise<unknown>>, seconds: number): Promise<Result> {
  const latenciesMs: number[] = []
  const startMs = performance.now()
  await Promise.all(
    steps.map(async (step) => {
      for (let sentMs = startMs; sentMs - startMs < seconds * 1000; sentMs = performance.now()) {
        await step()
        latenciesMs.push(performance.now() - sentMs)
      }
    })
  )
  return resultOf(latenciesMs.length, startMs, latenciesMs)
}

function resultOf(requests: number, startMs: number, latenciesMs: readonly number[]): Result {
  const perSecond = (requests / (performance.now() - startMs)) * 1000
  const sorted = Float64Array.from(latenciesMs).sort()
  return { requests, perSecond, p50Ms: quantile(sorted, 0.5), p99Ms: quantile(sorted, 0.99), failures: 0 }
}

/** A step that sets a key under the condition that it is still as the step before left it. */
function setter(client: StoreClient, key: string): () => Promise<void> {
  let revision = 0
  return async () => {
    revision = await client.setIf(key, revision, VALUE)
  }
}

/**
 * Each lister lists all keys, while a writer changes some. A lister only receives them while it is measured; the last
 * answer is decoded afterwards.
 */
async function list(
  [writer, ...clients]: readonly StoreClient[],
  keyCount: number,
  isRepeated: boolean,
  seconds: number
): Promise<Result> {
  const from = (): string | undefined => (isRepeated ? undefined : `${LISTED_PREFIX}-${newPrefix()}`) // a dash sorts before the digits
  let countLast = (): number => 0
  const [result] = await Promise.all([
    repeat(
      clients.map((client) => async () => {
        countLast = await client.list(LISTED_PREFIX, from())
      }),
      seconds
    ),
    repeat(
      [() => Promise.all([writer?.setAll([listedKey(randomInt(keyCount))], VALUE), pause(LISTED_CHANGE_EVERY_MS)])],
      seconds
    )
  ])
  if (countLast() !== keyCount) throw new Error(`a listing had ${countLast()} keys, not ${keyCount}`)
  return result
}

/**
 * One writer, and watchers that all get each of its changes. It counts events, and times a write until the watchers
 * have it, on average.
 */
async function watch([writer, ...watchers]: readonly StoreClient[], seconds: number): Promise<Result> {
  const prefix = newPrefix()
  const sentMs: number[] = []
  const latenciesMs: number[] = []
  let eventCount = 0
  let onDelivered = (): void => {}
  const onEvents = (count: number): void => {
    eventCount += count
    while (eventCount >= (latenciesMs.length + 1) * watchers.length) {
      latenciesMs.push(performance.now() - (sentMs[latenciesMs.length] ?? NaN))
      onDelivered()
    }
  }
  for (let at = 0; at < watchers.length; at += CONNECT_WIDTH)
    await Promise.all(watchers.slice(at, at + CONNECT_WIDTH).map((watcher) => watcher.watch(prefix, onEvents)))
  const write = setter(writer as StoreClient, `${prefix}key`)
  const startMs = performance.now()
  await repeat(
    [
      async () => {
        while (sentMs.length - latenciesMs.length >= WRITES_AHEAD_MAX && performance.now() - startMs < seconds * 1000) {
          await new Promise<void>((resolve) => {
            const timer = setTimeout(resolve, 1000) // watchers that were cut off must not make this hang
            onDelivered = () => {
              clearTimeout(timer)
              resolve()
            }
          })
        }
        sentMs.push(performance.now())
        await write()
      }
    ],
    seconds
  )
  await eventually(
    'every watcher has every change, once',
    () => eventCount === sentMs.length * watchers.length,
    60_000,
    1
  )
  return resultOf(eventCount, startMs, latenciesMs)
}

/**
 * A store as a contender for the loads `set-if`, `list`, `list-first` and `watch`. For `watch`, `connections` is the
 * number of watchers.
 */
export function contenderOf(store: Store, listedKeyCount: number): Contender {
  async function using<Value>(
    count: number,
    sharing: 'may-share' | 'apart',
    use: (clients: readonly StoreClient[]) => Promise<Value>
  ): Promise<Value> {
    const { clients, close } = store.connect(count, sharing)
    try {
      return await use(clients)
    } finally {
      close()
    }
  }
  return {
    name: store.name,
    pids: store.pids,
    stop: store.stop,
    refusal: () => undefined,
    preload: () =>
      using(1, 'apart', async ([client]) => {
        await eventually(
          'the cluster takes transactions',
          async () => (await client?.setAll(['probe'], VALUE)) === undefined
        )
        const keys = Array.from({ length: listedKeyCount }, (_, index) => listedKey(index))
        for (let at = 0; at < keys.length; at += BATCH_KEY_COUNT)
          await client?.setAll(keys.slice(at, at + BATCH_KEY_COUNT), VALUE)
      }),
    run({ workload, connections }, seconds) {
      if (workload === 'watch') return using(connections + 1, 'apart', (clients) => watch(clients, seconds))
      if (workload.startsWith('list'))
        return using(connections + 1, 'apart', (clients) => list(clients, listedKeyCount, workload === 'list', seconds))
      return using(connections, 'may-share', (clients) =>
        repeat(
          clients.map((client) => setter(client, `${newPrefix()}key`)),
          seconds
        )
      )
    }
  }
}
