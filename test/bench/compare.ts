import { tmpdir } from 'node:os'
import type { Contender, Load } from './contender.js'
import type { Result } from '../support/wrk.js'
import { median, summarise } from '../support/statistics.js'
import type { Summary } from '../support/statistics.js'
import { deviceBytesOf, proportionalMib, residentMib, sum, usageOf, usedSince } from '../support/usage.js'
import type { Usage } from '../support/usage.js'

export interface Effort {
  readonly rounds: number
  /** The length of each round. */
  readonly seconds: number
  readonly warmUpSeconds: number
}

/** The result of one system under one load: medians of all rounds. */
export interface Measurement extends Load {
  readonly system: string
  readonly rate: Summary
  readonly p50Ms: number
  readonly p99Ms: number
  /** The number of failed requests in all rounds. */
  readonly failures: number
  /** The resources that all server processes used, per request. */
  readonly used: Usage
  /**
   * What the disk itself was given per request, by any program, or NaN. `Usage.diskBytes` counts a whole folio of the
   * page cache for each append to it.
   */
  readonly deviceBytes: number
  /** The resident memory of each server process after the last round. */
  readonly residentMib: readonly number[]
  /** The PSS of each server process at the end of its rounds. */
  readonly proportionalMib: readonly number[]
}

/**
 * Runs the same load on every contender in turn, round after round, so that other programs on the machine affect all of
 * them.
 * @param say is called with the reason if a contender is left out
 * @returns one measurement for each contender that can run the load, in the same order
 */
export async function compare(
  load: Load,
  contenders: readonly Contender[],
  { rounds, seconds, warmUpSeconds }: Effort,
  say: (line: string) => void
): Promise<Measurement[]> {
  const able = contenders.filter((contender) => {
    const refusal = contender.refusal(load)
    if (refusal !== undefined) say(`${load.workload}: ${contender.name} is left out, ${refusal}`)
    return refusal === undefined
  })
  for (const contender of able) await contender.run(load, warmUpSeconds)
  const results = able.map((contender) => ({
    contender,
    rounds: [] as Result[],
    used: [] as Usage[],
    device: [] as number[],
    memory: [] as number[][]
  }))
  for (let round = 0; round < rounds; round++) {
    for (const { contender, rounds: done, used, device, memory } of results) {
      const before = usageOf(contender.pids)
      const deviceBefore = deviceBytesOf(tmpdir())
      done.push(await contender.run(load, seconds))
      device.push(deviceBytesOf(tmpdir()) - deviceBefore)
      used.push(usedSince(before, usageOf(contender.pids)))
      memory.push(contender.pids.map(proportionalMib))
    }
  }
  return results.map(({ contender, rounds: done, used, device, memory }) => {
    const requests = done.reduce((total, result) => total + result.requests, 0)
    const { cpuSeconds, writtenBytes, diskBytes } = sum(used)
    return {
      ...load,
      system: contender.name,
      rate: summarise(done.map(({ perSecond }) => perSecond)),
      p50Ms: median(done.map(({ p50Ms }) => p50Ms)),
      p99Ms: median(done.map(({ p99Ms }) => p99Ms)),
      failures: done.reduce((total, { failures }) => total + failures, 0),
      used: {
        cpuSeconds: cpuSeconds / requests,
        writtenBytes: writtenBytes / requests,
        diskBytes: diskBytes / requests
      },
      deviceBytes: device.reduce((total, bytes) => total + bytes, 0) / requests,
      residentMib: contender.pids.map(residentMib),
      proportionalMib: contender.pids.map((_, at) => median(memory.map((round) => round[at] ?? NaN)))
    }
  })
}
