/** Three applications that form a cluster, each in a process of its own. */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '../../../src/index.js'
import type { OpenOptions } from '../../../src/index.js'
import { expect } from '../../harness.js'
import { endWithTests, eventually, freePorts, json, temporaryDirectory } from '../../process/processes.js'
import { getStatus } from '../../support/cluster.js'
import type { ApplicationCommand } from './application.js'
import { expectExactlyOnce, expectNoFailure, slowestMsOf } from './increment-workload.js'
import type { CallEvent } from './increment-workload.js'
import { fetchSamples, fetchMetricSum } from './metrics.js'

const PARTITION_COUNT = 4
const BLOCK_MS = 5000
/**
 * How many bytes an application's log of calls grows by in about 500 increments. `progress` waits for this much growth.
 */
const ROUND_BYTES = 64 * 1024

export class ApplicationProcess {
  readonly url: string
  readonly #options: OpenOptions
  readonly #recordPath = join(temporaryDirectory(), 'record')
  #child: ChildProcess | undefined

  constructor(options: OpenOptions) {
    this.#options = options
    this.url = `http://127.0.0.1:${options.port}`
  }

  get notes(): CallEvent[] {
    const lines = readFileSync(this.#recordPath, 'utf8').split('\n').slice(0, -1)
    return lines.map((line) => JSON.parse(line) as CallEvent)
  }

  async start(): Promise<void> {
    this.#child = fork(new URL('application.js', import.meta.url), [this.#recordPath, JSON.stringify(this.#options)])
    endWithTests(this.#child)
    await this.#done()
  }

  async send(order: ApplicationCommand): Promise<void> {
    this.#child?.send(order)
    await this.#done()
  }

  /** Waits until the application has made a few hundred more increments. */
  async progress(): Promise<void> {
    const sizeBytes = statSync(this.#recordPath).size + ROUND_BYTES
    await eventually(`${this.#options.name} counts`, () => statSync(this.#recordPath).size >= sizeBytes)
  }

  /** Resolves when the process has exited. At SIGTERM, the application closes its database first. */
  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
    if (this.#child?.kill(signal) === true) await once(this.#child, 'exit')
  }

  #done(): Promise<void> {
    return new Promise((resolve, reject) => {
      const onExit = (code: number | null): void => {
        reject(new Error(`${this.#options.name} has exited with ${code}`))
      }
      this.#child?.once('exit', onExit).once('message', () => {
        this.#child?.off('exit', onExit)
        resolve()
      })
    })
  }
}

const all = (
  applications: readonly ApplicationProcess[],
  step: (each: ApplicationProcess) => Promise<void>
): Promise<unknown> => Promise.all(applications.map(step))

const tolerant = (applications: readonly ApplicationProcess[]): Promise<unknown> =>
  all(applications, ({ url }) =>
    eventually('the cluster may lose a node', async () => (await getStatus(url)).failureTolerance > 0, 120_000, 200)
  )

/**
 * Runs `disturb`, which injects faults, while three applications increment counters. Then checks the counters' values.
 */
async function whileCounting(
  disturb: (applications: readonly ApplicationProcess[]) => Promise<string>
): Promise<string> {
  const port = await freePorts(6)
  const applications = [0, 1, 2].map(
    (index) =>
      new ApplicationProcess({
        name: `application${index + 1}`,
        path: temporaryDirectory(),
        port: port + index,
        listen: `/ip4/127.0.0.1/tcp/${port + 3 + index}`,
        secret: 'the secret of three applications in a test',
        ...(index === 0 ? { partitions: PARTITION_COUNT } : { join: `127.0.0.1:${port + 3}` })
      })
  )
  try {
    await all(applications, (each) => each.start())
    await tolerant(applications)
    await all(applications, (each) => each.send('count'))
    await all(applications, (each) => each.progress())
    const report = await disturb(applications)
    await all(applications, (each) => each.send('rest'))
    const db = await connect(applications.map(({ url }) => url))
    const notes = applications.flatMap((each) => each.notes)
    const figures = await expectExactlyOnce(db, notes)
    await db.close()
    return `${report}; ${figures}`
  } finally {
    await all(applications, (each) => each.kill())
  }
}

export const countThroughKills = (killCount: number): Promise<string> =>
  whileCounting(async (applications) => {
    for (let round = 0; round < killCount; round++) {
      const victim = applications[round % applications.length]!
      await victim.kill()
      await all(
        applications.filter((each) => each !== victim),
        (each) => each.progress()
      )
      await victim.start()
      await victim.send('count')
      await victim.progress()
      await tolerant(applications)
    }
    return `${killCount} kills`
  })

export const countThroughBlock = (): Promise<string> =>
  whileCounting(async (applications) => {
    const masterCounts = (): Promise<number[]> =>
      Promise.all(applications.map(({ url }) => fetchMetricSum(url, /^gokeydb_replicas\{.*role="master"/)))
    // Fetches the terms and the counts of elections won. The counts also cover the system partition, which has no term
    // metric.
    const terms = (): Promise<string[][]> =>
      Promise.all(applications.map(({ url }) => fetchSamples(url, /^gokeydb_(partition_term|elections_won_total)/)))
    // Wait until the masters are balanced: until then, a new cluster transfers leadership by itself.
    const isEven = (counts: number[]): boolean => Math.max(...counts) - Math.min(...counts) <= 1
    const hasPreferredMasters = async ({ url }: ApplicationProcess): Promise<boolean> => {
      const { partitions } = (await json(url, '/v1/partitions')) as { partitions: Array<Record<string, unknown>> }
      return partitions.every(({ master, preferred }) => master === preferred)
    }
    await eventually(
      'the masters are spread',
      async () =>
        isEven(await masterCounts()) && (await Promise.all(applications.map(hasPreferredMasters))).every(Boolean),
      120_000,
      500
    )
    await all(applications, (each) => each.progress())

    const counts = await masterCounts()
    const blocked = applications[counts.indexOf(Math.max(...counts))]!
    const others = applications.filter((each) => each !== blocked)
    const before = await terms()
    expect.ok(before.flat().length >= 3 * PARTITION_COUNT, 'the metrics have the terms')
    const noteCounts = others.map((each) => each.notes.length)
    await blocked.send({ blockMs: BLOCK_MS })
    await all(applications, (each) => each.progress())
    const notes = others.flatMap((each, index) => each.notes.slice(noteCounts[index]))
    const changed = (await terms()).flatMap((now, index) =>
      now.filter((line) => before[index]?.includes(line) !== true)
    )
    expect.equal(changed, [], `masters have changed: ${changed.join(', ')}; before: ${before.join('; ')}`)
    expectNoFailure(notes)
    const slowestMs = slowestMsOf(notes)
    // The limit is looser than the target of one second, which a busy machine may miss. It still catches any request
    // that waits for the blocked application's event loop.
    expect.ok(slowestMs < BLOCK_MS / 2, `a request of the others took ${slowestMs} ms`)
    return `it was the master of ${Math.max(...counts)} partitions; the slowest request of the others took ${slowestMs} ms (the aim is below 1000)`
  })
