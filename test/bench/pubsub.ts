/** `npm run bench -- pubsub`: one channel whose subscribers are spread over three nodes, beside Redis Cluster. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { temporaryDirectory } from '../process/processes.js'
import { encoded } from '../server/redis/resp-client.js'
import { pause, until } from '../waiting.js'
import type { Options } from '../support/options.js'
import { startRedisCluster } from './peers/redis-cluster.js'
import { writeResults } from './results-file.js'
import { describeEffort, effortOf } from './session.js'
import type { Say } from './session.js'
import { summarise } from '../support/statistics.js'
import { startGoKeyDb } from '../support/cluster.js'
import { usageOf } from '../support/usage.js'

/** The share of Redis' messages a second that GoKeyDB must reach. */
const OWED = 0.3
const CHANNEL = 'news'
const PAYLOAD_BYTES = 100
/** A payload begins with one digit for its publisher, and this many for its number. */
const NUMBER_DIGITS = 10
const MESSAGE_BYTES = encoded(['message', CHANNEL, 'x'.repeat(PAYLOAD_BYTES)]).length
const PAYLOAD_AT = MESSAGE_BYTES - PAYLOAD_BYTES - 2
const CONFIRMATION_BYTES = `*3\r\n$9\r\nsubscribe\r\n$${CHANNEL.length}\r\n${CHANNEL}\r\n:1\r\n`.length
/** Publishers wait while the average subscriber is this many messages behind. Either system would disconnect it. */
const BEHIND_COUNT_MAX = 2048
const DRAIN_MS_MAX = 20_000
const input = Buffer.alloc(1024 * 1024)

/** Counts bytes, so that the clients take little of the machine. */
class Subscriber {
  readonly socket: Socket
  /** Of messages. */
  receivedBytes = -CONFIRMATION_BYTES

  /** @param onBytes the bytes are valid only during the call */
  constructor(port: number, onBytes: (bytes: Buffer) => void) {
    const callback = (count: number): boolean => {
      const start = Math.min(count, Math.max(0, -this.receivedBytes))
      this.receivedBytes += count
      onBytes(input.subarray(start, count))
      return true
    }
    this.socket = connect({ port, host: '127.0.0.1', onread: { buffer: input, callback } })
    this.socket.write(encoded(['SUBSCRIBE', CHANNEL]))
  }
}

/** Reads a subscriber's bytes. @throws {Error} unless each publisher's messages come once and in their order */
function orderCheck(): (bytes: Buffer) => void {
  const next: number[] = []
  let rest = ''
  return (bytes) => {
    const text = rest + bytes.toString('latin1')
    let at = 0
    for (; at + MESSAGE_BYTES <= text.length; at += MESSAGE_BYTES) {
      const from = Number(text[at + PAYLOAD_AT])
      const number = Number(text.slice(at + PAYLOAD_AT + 1, at + PAYLOAD_AT + 1 + NUMBER_DIGITS))
      if (number !== (next[from] ?? 0))
        throw new Error(`message ${next[from]} of publisher ${from} is due, not ${number}`)
      next[from] = number + 1
    }
    rest = text.slice(at)
  }
}

/**
 * The clients of one system: a publisher at each node, and the subscribers. The first at each node checks the order.
 */
class Clients {
  readonly #subscribers: readonly Subscriber[]
  readonly #publishers: ReadonlyArray<{ readonly socket: Socket; sentCount: number; openCount: number }>
  readonly #pipeline: number
  #publishedCount = 0
  #receivedBytes = 0
  #isRunning = false

  constructor(ports: readonly number[], subscriberCount: number, pipeline: number) {
    this.#pipeline = pipeline
    this.#subscribers = Array.from({ length: subscriberCount }, (_, at) => {
      const check = at < ports.length ? orderCheck() : undefined
      return new Subscriber(ports[at % ports.length] as number, (bytes) => {
        check?.(bytes)
        this.#receivedBytes += bytes.length
        this.#publish()
      })
    })
    this.#publishers = ports.map((port) => {
      const publisher = { socket: connect({ port, host: '127.0.0.1', noDelay: true }), sentCount: 0, openCount: 0 }
      publisher.socket.setEncoding('latin1').on('data', (text: string) => {
        if (text.includes('-')) throw new Error(`PUBLISH has failed: ${text}`)
        publisher.openCount -= text.split('\n').length - 1
        this.#publish()
      })
      return publisher
    })
  }

  /** @returns the messages a second that all subscribers together have got. @throws {Error} if one is missing */
  async run(seconds: number): Promise<number> {
    await this.#allArrived()
    const [startMs, countBefore] = [performance.now(), this.#publishedCount]
    this.#isRunning = true
    this.#publish()
    await pause(seconds * 1000)
    this.#isRunning = false
    await this.#allArrived()
    return ((this.#publishedCount - countBefore) * this.#subscribers.length * 1000) / (performance.now() - startMs)
  }

  async close(): Promise<void> {
    const open = [...this.#subscribers, ...this.#publishers].filter(({ socket }) => !socket.destroyed)
    await Promise.all(open.map(({ socket }) => once(socket.destroy(), 'close')))
  }

  #publish(): void {
    if (!this.#isRunning) return
    if (this.#publishedCount - this.#receivedBytes / MESSAGE_BYTES / this.#subscribers.length > BEHIND_COUNT_MAX) return
    for (const [from, publisher] of this.#publishers.entries()) {
      if (publisher.openCount > 0) continue
      const payload = (): string => `${from}${String(publisher.sentCount++).padStart(NUMBER_DIGITS, '0')}`
      const commands = Array.from({ length: this.#pipeline }, () => [
        'PUBLISH',
        CHANNEL,
        payload().padEnd(PAYLOAD_BYTES)
      ])
      publisher.socket.write(encoded(...commands))
      publisher.openCount = this.#pipeline
      this.#publishedCount += this.#pipeline
    }
  }

  #allArrived(): Promise<void> {
    const bytes = this.#publishedCount * MESSAGE_BYTES
    return until(
      () => `each subscriber has ${bytes} bytes, not ${this.#subscribers.map((each) => each.receivedBytes).join(' ')}`,
      () => this.#subscribers.every(({ receivedBytes }) => receivedBytes === bytes),
      DRAIN_MS_MAX
    )
  }
}

/** @returns whether the target is reached */
export async function measurePubSub(options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 5, 3, 3)
  const subscriberCount = options.number('--subscribers', 100, { max: 3000 })
  const pipeline = options.number('--pipeline', 16, { max: 1024 })
  options.end()
  say(`${subscriberCount} subscribers of one channel, spread over three nodes; Redis has three masters and no replicas`)
  say(
    `a publisher at each node sends ${pipeline} messages of ${PAYLOAD_BYTES} bytes at a time; ${describeEffort(effort)}`
  )
  // After an error, the servers end with this process.
  const own = await startGoKeyDb(temporaryDirectory())
  const redis = await startRedisCluster(join(temporaryDirectory(), 'redis'), [], 0)
  const sides = [
    { name: 'gokeydb', pids: own.pids, ports: own.urls.map((url) => Number(new URL(url).port)) },
    { name: 'redis', pids: redis.pids, ports: redis.masterPorts }
  ].map((side) => ({ ...side, clients: new Clients(side.ports, subscriberCount, pipeline), rates: [] as number[] }))
  for (const { clients } of sides) await clients.run(effort.warmUpSeconds)
  for (let round = 1; round <= effort.rounds; round++) {
    for (const { name, pids, clients, rates } of round % 2 === 1 ? sides : sides.toReversed()) {
      const cpuSeconds = (): number[] => [pids, [process.pid]].map((each) => usageOf(each).cpuSeconds)
      const before = cpuSeconds()
      const rate = await clients.run(effort.seconds)
      const [servers, load] = cpuSeconds().map((seconds, at) => (seconds - (before[at] as number)).toFixed(1))
      say(`round ${round}, ${name}: ${rate.toFixed(0)} messages a second; CPU: servers ${servers} s, clients ${load} s`)
      rates.push(rate)
    }
  }
  for (const { clients } of sides) await clients.close()
  await Promise.all([own.stop(), redis.stop()])
  const medians = sides.map(({ name, rates }) => ({ name, rates, ...summarise(rates) }))
  for (const { name, median, spread } of medians) say(`${name}: ${median.toFixed(0)} ± ${(100 * spread).toFixed(0)} %`)
  const ratio = (medians[0]?.median ?? NaN) / (medians[1]?.median ?? NaN)
  say(`every message arrived; ${ratio.toFixed(2)} ×, owed ≥ ${OWED} ×: ${ratio >= OWED ? 'reached' : 'NOT REACHED'}`)
  say(`written to ${writeResults('pubsub', { effort, subscriberCount, pipeline, medians })}`)
  return ratio >= OWED
}
