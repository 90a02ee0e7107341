/** Runs workloads on systems in alternating rounds, so that a change in the machine's speed affects all alike. */
import type { System } from '../support/system.ts'
import { cpuSeconds, residentMib, waitUntilIdle } from '../support/usage.ts'
import { WarmUp } from './warm-up.ts'

/** What a client reports of one run. `count` and `perSecond` cover only successful operations. */
export interface Run {
  readonly count: number
  readonly perSecond: number
  readonly p99Ms?: number
  readonly failures?: number
}

/** A benchmark client that is ready to generate load on one system. */
export interface Load {
  /** Runs for `seconds`. A client without a time limit executes `count` operations, which take about as long. */
  run(length: { readonly seconds: number; readonly count: number }): Promise<Run>
  close?(): Promise<void>
}

export interface Workload {
  readonly title: string
  /**
   * Set for a workload that injects a fault. The fault destroys the benchmarked system, so each round starts a new one.
   * A round counts as one operation, and its result is shown as a duration.
   */
  readonly isFault?: true
  /** Set for a workload whose rate depends on what its systems have run before, so that it gets new ones. */
  readonly needsNewSystems?: true
  /**
   * Creates the client that runs this workload against `system`.
   * @returns undefined if the system does not support the workload
   */
  prepare(system: System): Load | undefined | Promise<Load | undefined>
}

export interface SystemLauncher {
  readonly title: string
  readonly version: string
  start(): Promise<System>
}

/**
 * One measurement of a workload on one of the compared systems. CPU times are per operation. Memory is that of the
 * largest server process after the measurement.
 */
export interface Sample extends Run {
  readonly serverCpuUs?: number
  readonly clientCpuUs?: number
  readonly residentMib?: number
}

/** The samples of a workload: a list for each system, in the order of the rounds. */
export interface Row {
  readonly workload: Workload
  readonly samples: readonly Sample[][]
}

export interface Schedule {
  /** How often everything is repeated on new processes. Two clusters of one build differ by several percent. */
  readonly clusters: number
  readonly rounds: number
  readonly seconds: number
  /** The window of the warm-up (see `WarmUp`). 0 skips it. */
  readonly warmUpSeconds: number
  /**
   * Whether all systems are loaded at the same time. Changes in the machine's speed then cancel in the ratios, but the
   * systems compete for the cores, and the client's CPU time is that of all clients.
   */
  readonly simultaneous?: boolean
}

export interface Reporter {
  /**
   * Reports how far the benchmark has got.
   * @param share the completed fraction, from 0 to 1
   */
  progress(share: number, activity: string): void
  /** A workload has failed, or some of its operations have. The other workloads still run. */
  error(message: string): void
  /** A row has all its samples of one cluster. */
  measured?(row: Row): void
}

/** The rate, in operations per second, that is assumed for a load before its first run. */
const FIRST_PER_SECOND = 500
/** The least window of a new system's warm-up. A process that has compiled nothing gains too slowly for a shorter one. */
const FIRST_WARM_UP_SECONDS_MIN = 1

/** Takes the samples of one workload on one system. */
interface Sampler {
  /** Runs one step of the warm-up. @returns whether the system needs more warm-up */
  warmUp?(): Promise<boolean>
  sample(seconds: number): Promise<Sample | undefined>
  close?(): Promise<void> | undefined
}

async function prepareSampler(workload: Workload, system: System, warmUpSeconds: number): Promise<Sampler> {
  const load = await workload.prepare(system)
  if (load === undefined) return { sample: async () => undefined }
  let perSecond = FIRST_PER_SECOND
  const run = async (seconds: number): Promise<Run> => {
    const result = await load.run({ seconds, count: Math.ceil(perSecond * seconds) })
    perSecond = result.perSecond
    return result
  }
  // Short rounds get short checks for idleness, which would otherwise take longer than the rounds.
  const settle = (seconds: number): Promise<void> => waitUntilIdle(system.pids, 100 * Math.min(1, seconds))
  const warmUp = new WarmUp(warmUpSeconds, { isCompiled: system.main === undefined })
  return {
    async warmUp() {
      if (warmUp.isOver) return false
      const startMs = performance.now()
      const result = await run(warmUp.stepSeconds)
      warmUp.add(result.perSecond, (performance.now() - startMs) / 1000)
      if (warmUp.isOver) await settle(warmUpSeconds)
      return !warmUp.isOver
    },
    async sample(seconds) {
      const [serversBefore, clientBefore] = [cpuSeconds(system.pids), cpuSeconds([process.pid])]
      const result = await run(seconds)
      if (result.count === 0) throw new Error(`no operation has succeeded at ${system.url}`)
      await settle(seconds)
      return {
        ...result,
        serverCpuUs: (1e6 * (cpuSeconds(system.pids) - serversBefore)) / result.count,
        clientCpuUs: (1e6 * (cpuSeconds([process.pid]) - clientBefore)) / result.count,
        residentMib: Math.max(...system.pids.map(residentMib))
      }
    },
    close: () => load.close?.()
  }
}

const faultSampler = (workload: Workload, launcher: SystemLauncher): Sampler => ({
  async sample(seconds) {
    const system = await launcher.start()
    try {
      return await (await workload.prepare(system))?.run({ seconds, count: 1 })
    } finally {
      await system.stop()
    }
  }
})

export class BenchmarkRunner {
  readonly #launchers: readonly SystemLauncher[]
  readonly #schedule: Schedule
  readonly #reporter: Reporter
  readonly #running = new Map<SystemLauncher, System>()

  constructor(launchers: readonly SystemLauncher[], schedule: Schedule, reporter: Reporter) {
    this.#launchers = launchers
    this.#schedule = schedule
    this.#reporter = reporter
  }

  async run(workloads: readonly Workload[]): Promise<Row[]> {
    const { clusters } = this.#schedule
    const rows = workloads.map((workload): Row => ({ workload, samples: this.#launchers.map(() => []) }))
    for (let cluster = 0; cluster < clusters; cluster++) {
      for (const [index, row] of rows.entries()) {
        try {
          if (row.workload.needsNewSystems) await this.#stopSystems()
          await this.#measure(row, cluster, (share, activity) => {
            const total = (cluster + (index + share) / rows.length) / clusters
            this.#reporter.progress(total, `${row.workload.title}: ${activity}`)
          })
          this.#reporter.measured?.(row)
        } catch (error) {
          this.#reporter.error(`${row.workload.title}: ${String(error)}`)
          await this.#stopSystems()
        }
      }
      await this.#stopSystems()
    }
    return rows
  }

  async #measure({ workload, samples }: Row, cluster: number, progress: Reporter['progress']): Promise<void> {
    const { rounds, seconds, simultaneous = false } = this.#schedule
    const samplers: Sampler[] = []
    try {
      for (const launcher of this.#launchers) {
        progress(0, `preparing ${launcher.title}`)
        samplers.push(await this.#prepare(workload, launcher))
      }
      // Interleave the warm-ups of the systems, like the measurements: a system that sat idle during another's warm-up
      // would be slower in its first measurements.
      progress(0, 'warming up')
      for (const cold = new Set(samplers); cold.size > 0;)
        for (const sampler of cold) if ((await sampler.warmUp?.()) !== true) cold.delete(sampler)
      for (let round = 1; round <= rounds; round++) {
        progress(round / (rounds + 1), `round ${round} of ${rounds}`)
        const taken = new Map<number, Sample>()
        const order = [...samplers.entries()]
        if ((cluster + round) % 2 === 0) order.reverse()
        const take = async ([index, sampler]: [number, Sampler]): Promise<void> => {
          const sample = await sampler.sample(seconds)
          if (sample !== undefined) taken.set(index, sample)
        }
        if (simultaneous) await Promise.all(order.map(take))
        else for (const entry of order) await take(entry)
        // Record the samples only once every system has been measured in this round, because systems are compared by
        // pairing the samples with the same index.
        for (const [index, sample] of taken) {
          samples[index]?.push(sample)
          if ((sample.failures ?? 0) > 0)
            this.#reporter.error(
              `${workload.title}: ${sample.failures} requests to ${this.#launchers[index]?.title} failed`
            )
        }
      }
    } finally {
      for (const sampler of samplers) await sampler.close?.()
    }
  }

  async #prepare(workload: Workload, launcher: SystemLauncher): Promise<Sampler> {
    if (workload.isFault) return faultSampler(workload, launcher)
    const running = this.#running.get(launcher)
    const system = running ?? (await launcher.start())
    this.#running.set(launcher, system)
    const { warmUpSeconds } = this.#schedule
    const secondsMin = running === undefined && warmUpSeconds > 0 ? FIRST_WARM_UP_SECONDS_MIN : 0
    return prepareSampler(workload, system, Math.max(secondsMin, warmUpSeconds))
  }

  async #stopSystems(): Promise<void> {
    for (const system of this.#running.values()) await system.stop()
    this.#running.clear()
  }
}
