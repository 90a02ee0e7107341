/** `npm run bench -- queues`: BullMQ's jobs a second beside one Redis, and with a large backlog. */
import { randomBytes } from 'node:crypto'
import { loadBullMq } from './bullmq.js'
import type { BullMq, Queue } from './bullmq.js'
import { anonymousMib } from '../../process/memory-groups.js'
import { each, freePorts, temporaryDirectory } from '../../process/processes.js'
import { percent, verdictOf } from '../../bench/alternate.js'
import type { Options } from '../../support/options.js'
import { Servers } from '../../support/servers.js'
import { comeToRest } from '../../bench/redis/contenders.js'
import { redisCli } from '../../support/redis-cli.js'
import { writeResults } from '../../bench/results-file.js'
import type { Say } from '../../bench/session.js'
import { ratioOfSums } from '../../support/statistics.js'
import { LAYOUT_DEFAULT, startGoKeyDb } from '../../support/cluster.js'
import { residentMib, usageOf } from '../../support/usage.js'

const CONCURRENCY = 50
/** Shares of Redis' jobs a second, and of our own without a backlog. */
const OWED = { threeNodes: 0.25, oneNode: 0.4, backlog: 0.7 } as const
const MEMORY_MIB = 512
const BULK_JOB_COUNT = 100
const JOB_OPTIONS = { removeOnComplete: true }

type Sample = readonly [jobCount: number, seconds: number]

interface Effort {
  readonly rounds: number
  readonly jobCount: number
  readonly warmUpJobCount: number
}

interface Server {
  readonly pids: readonly number[]
  readonly port: number
  stop(): Promise<void>
}

const newData = (): object => ({ text: randomBytes(75).toString('base64') })
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index)
const rateOf = (samples: readonly Sample[]): string =>
  (samples.reduce((sum, [count]) => sum + count, 0) / samples.reduce((sum, [, time]) => sum + time, 0)).toFixed(0)

/** One queue in one system, and what was measured there. */
class Side {
  readonly name: string
  readonly server: Server
  readonly added: Sample[] = []
  readonly processed: Sample[] = []
  readonly #bullMq: BullMq
  readonly #connection: object
  readonly #queue: Queue

  constructor(bullMq: BullMq, name: string, server: Server) {
    this.name = name
    this.server = server
    this.#bullMq = bullMq
    this.#connection = { host: '127.0.0.1', port: server.port, db: 1 }
    this.#queue = new bullMq.Queue('jobs', { connection: this.#connection })
  }

  /** A job's whole way. */
  get both(): Sample[] {
    return this.added.map(([count, seconds], round) => [count, seconds + (this.processed[round]?.[1] ?? NaN)])
  }

  async warmUp(jobCount: number): Promise<void> {
    await this.#add(jobCount)
    await this.process(jobCount)
  }

  async round(jobCount: number): Promise<void> {
    this.added.push(await this.#add(jobCount))
    this.processed.push(await this.process(jobCount))
  }

  addInBulk(jobCount: number): Promise<void> {
    return each(upTo(Math.ceil(jobCount / BULK_JOB_COUNT)), 4, async (bulk) => {
      const count = Math.min(BULK_JOB_COUNT, jobCount - bulk * BULK_JOB_COUNT)
      await this.#queue.addBulk(upTo(count).map(() => ({ name: 'job', data: newData(), opts: JOB_OPTIONS })))
    })
  }

  waitingCount(): Promise<number> {
    return this.#queue.getJobCountByTypes('waiting')
  }

  /** Runs a worker until it has completed so many jobs. It then finishes those that it has, which are not counted. */
  async process(jobCount: number): Promise<Sample> {
    const options = { connection: this.#connection, concurrency: CONCURRENCY, autorun: false }
    const worker = new this.#bullMq.Worker('jobs', async () => {}, options)
    await worker.waitUntilReady()
    const startMs = performance.now()
    await new Promise<void>((resolve, reject) => {
      let count = 0
      worker.on('error', reject).on('completed', () => {
        if (++count === jobCount) resolve()
      })
      worker.run().catch(reject)
    })
    const seconds = (performance.now() - startMs) / 1000
    await worker.close()
    await comeToRest(this.server.pids)
    return [jobCount, seconds]
  }

  async stop(): Promise<void> {
    await this.#queue.close()
    await this.server.stop()
  }

  async #add(jobCount: number): Promise<Sample> {
    const startMs = performance.now()
    await each(upTo(jobCount), CONCURRENCY, async () => void (await this.#queue.add('job', newData(), JOB_OPTIONS)))
    return [jobCount, (performance.now() - startMs) / 1000]
  }
}

async function startNodes(nodes: number, flags: readonly string[] = []): Promise<Server> {
  const { pids, urls, stop } = await startGoKeyDb(temporaryDirectory(), { ...LAYOUT_DEFAULT, nodes, flags })
  return { pids, port: Number(new URL(urls[0] as string).port), stop }
}

async function startRedis(): Promise<Server> {
  const port = await freePorts(1)
  const settings = {
    bind: '127.0.0.1',
    port,
    dir: temporaryDirectory(),
    appendonly: 'yes',
    appendfsync: 'always',
    save: ''
  }
  const servers = new Servers('redis-server', [
    Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
  ])
  await servers.until('Redis listens', async () => (await redisCli(port, ['ping'])) === 'PONG')
  return { pids: servers.pids, port, stop: () => servers.stop() }
}

async function besideRedis(bullMq: BullMq, effort: Effort, say: Say): Promise<boolean> {
  const redis = new Side(bullMq, 'redis', await startRedis())
  const own = [
    { side: new Side(bullMq, 'three nodes', await startNodes(3)), owed: OWED.threeNodes },
    { side: new Side(bullMq, 'one node', await startNodes(1)), owed: OWED.oneNode }
  ]
  const sides = [redis, ...own.map(({ side }) => side)]
  for (const side of sides) await side.warmUp(effort.warmUpJobCount)
  for (let round = 1; round <= effort.rounds; round++) {
    for (const side of round % 2 === 1 ? sides : sides.toReversed()) {
      const cpuSeconds = (): number[] => [side.server.pids, [process.pid]].map((pids) => usageOf(pids).cpuSeconds)
      const before = cpuSeconds()
      await side.round(effort.jobCount)
      const [servers, client] = cpuSeconds().map((seconds, at) =>
        ((1e6 * (seconds - (before[at] as number))) / effort.jobCount).toFixed(0)
      )
      say(
        `round ${round}, ${side.name}: ${rateOf(side.added.slice(-1))} added and ${rateOf(side.processed.slice(-1))} processed a second; CPU for a job: servers ${servers} µs, client ${client} µs`
      )
    }
  }
  for (const side of sides) await side.stop()
  for (const { name, added, processed, both } of sides)
    say(`${name}: ${rateOf(added)} added, ${rateOf(processed)} processed, ${rateOf(both)} added and processed a second`)
  const verdicts = own.map(({ side, owed }) => {
    const [added, processed] = (['added', 'processed'] as const).map((way) =>
      percent(ratioOfSums(side[way], redis[way]))
    )
    const both = ratioOfSums(side.both, redis.both)
    say(
      `${side.name}, of Redis' rate: added ${added}, processed ${processed}, both ${percent(both)}; ${verdictOf(both, owed)}`
    )
    return both.value >= owed
  })
  const samples = sides.map(({ name, added, processed }) => ({ name, added, processed }))
  say(`written to ${writeResults('queues', { effort, samples })}`)
  return verdicts.every(Boolean)
}

/** The backlog is worked off in slices. Between them, a second cluster processes jobs that it has just got. */
async function withBacklog(bullMq: BullMq, backlogCount: number, effort: Effort, say: Say): Promise<boolean> {
  const flags = [`--memory=${MEMORY_MIB}MiB`]
  const full = new Side(bullMq, 'with the backlog', await startNodes(3, flags))
  const empty = new Side(bullMq, 'without', await startNodes(3, flags))
  const peak = { residentMib: 0, anonymousMib: 0 }
  const sampler = setInterval(() => {
    peak.residentMib = Math.max(peak.residentMib, ...full.server.pids.map(residentMib))
    peak.anonymousMib = Math.max(peak.anonymousMib, ...full.server.pids.map(anonymousMib))
  }, 100)
  for (const side of [full, empty]) await side.warmUp(effort.warmUpJobCount)
  const startMs = performance.now()
  await full.addInBulk(backlogCount)
  say(
    `${await full.waitingCount()} jobs wait, added in bulks in ${((performance.now() - startMs) / 1000).toFixed(0)} s`
  )
  await comeToRest(full.server.pids)
  for (let round = 0, waitingCount; (waitingCount = await full.waitingCount()) > 0; round++) {
    full.processed.push(await full.process(Math.ceil(waitingCount / (effort.rounds - round))))
    await empty.round(effort.jobCount)
    say(
      `from ${waitingCount} waiting jobs: ${rateOf(full.processed.slice(-1))} a second; without a backlog ${rateOf(empty.processed.slice(-1))}`
    )
  }
  clearInterval(sampler)
  for (const side of [full, empty]) await side.stop()
  const ratio = ratioOfSums(full.processed, empty.processed)
  say(
    `${rateOf(full.processed)} processed a second, and ${rateOf(empty.processed)} without a backlog: ${percent(ratio)}; ${verdictOf(ratio, OWED.backlog)}`
  )
  say(
    `peak of a node with ${flags.join('')}: ${peak.residentMib.toFixed(0)} MiB resident, and ${peak.anonymousMib.toFixed(0)} MiB without mapped files, which the kernel can drop`
  )
  const samples = [full, empty].map(({ name, processed }) => ({ name, processed }))
  say(`written to ${writeResults('queues-backlog', { effort, backlogCount, peak, samples })}`)
  return ratio.value >= OWED.backlog && peak.anonymousMib <= MEMORY_MIB
}

/** @returns whether the targets are reached */
export async function measureQueues(options: Options, say: Say): Promise<boolean> {
  const effort = {
    rounds: options.number('--rounds', 20, { min: 2 }),
    jobCount: options.number('--jobs', 3000),
    warmUpJobCount: options.number('--warm-up-jobs', 10_000)
  }
  const backlogCount = options.number('--backlog', 0)
  options.end()
  say(
    `BullMQ adds ${effort.jobCount} jobs of 100 bytes and then processes them, ${CONCURRENCY} at a time, in ${effort.rounds} alternating rounds`
  )
  say(
    'the client is at the master; each write is synced; completed jobs are removed; errors are for a confidence of 95 %'
  )
  // After an error, the servers end with this process.
  const bullMq = await loadBullMq()
  return backlogCount > 0 ? withBacklog(bullMq, backlogCount, effort, say) : besideRedis(bullMq, effort, say)
}
