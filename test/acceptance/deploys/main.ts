import { connect } from '../../../src/index.js'
import type { Database } from '../../../src/index.js'
import { defaultTuning } from '../../../src/ports/index.js'
import { option, parseOptions } from '../../support/options.js'
import { eventually, freePorts, json } from '../../process/processes.js'
import { runChecks, type Check } from '../checks.js'
import { expectExactlyOnce } from '../embedded/increment-workload.js'
import { addJobs } from '../embedded/job-workload.js'
import { INSTANCE_COUNT, startApplication, startCommand } from './instances.js'
import type { Instance, InstanceOptions, StopMode } from './instances.js'

const USAGE = `npm run suite -- deploys [--generations 10] [--rounds 5] [command] [open] [scale-in] [scale-in-16]

Rolling deploys onto empty disks, under writes and with default settings. The first half of the generations stops an old
instance first, and the second half starts the new one first. Nothing waits for an old instance to exit. Each check ends
by waiting about five minutes for the last old members to be removed from the map.

The scale-ins grow from three instances to seven, and stop the four oldest by SIGTERM, each when the previous has exited.`

/** How the instances of the application are stopped: each generation (one deploy) uses the next mode, in rotation. */
const STOP_MODES: readonly StopMode[] = ['graceful', 'graceful', 'kill', 'leave']
const PEAK_COUNT = 7
const REMOVAL_MS_MAX = defaultTuning.replaceAfterMs + 120_000

const memberCountAt = async ({ url }: Instance): Promise<number> =>
  ((await json(url, '/v1/cluster/map')) as { members: unknown[] }).members.length

async function deploy(generations: number, start: (options: InstanceOptions) => Promise<Instance>): Promise<string> {
  const total = INSTANCE_COUNT * (generations + 1)
  const base = await freePorts(2 * total)
  const instances: Instance[] = []
  const startAt = async (index: number): Promise<void> => {
    const first = Math.max(0, index - INSTANCE_COUNT)
    instances[index] = await start({
      port: base + total + index,
      p2pPort: base + index,
      join: Array.from({ length: INSTANCE_COUNT }, (_, offset) => `127.0.0.1:${base + first + offset}`),
      stopMode: STOP_MODES[Math.floor(index / INSTANCE_COUNT) % STOP_MODES.length]!
    })
  }
  try {
    await Promise.all(Array.from({ length: INSTANCE_COUNT }, (_, index) => startAt(index)))
    const stops: Array<Promise<unknown>> = []
    let memberCountMax = 0
    for (let old = 0; old + INSTANCE_COUNT < total; old++) {
      const startsFirst = old >= INSTANCE_COUNT * Math.floor(generations / 2)
      if (startsFirst) await startAt(old + INSTANCE_COUNT)
      stops.push(instances[old]!.stop().catch((error: unknown) => error))
      if (!startsFirst) await startAt(old + INSTANCE_COUNT)
      console.log(`replaced ${old + 1} of ${total - INSTANCE_COUNT} by ${instances.at(-1)!.url}`)
      memberCountMax = Math.max(memberCountMax, await memberCountAt(instances.at(-1)!))
    }
    for (const error of await Promise.all(stops)) if (error instanceof Error) throw error

    const running = instances.slice(-INSTANCE_COUNT)
    await Promise.all(running.map((each) => each.stopCounting()))
    const isClean = async (): Promise<boolean> =>
      (await Promise.all(running.map(memberCountAt))).every((count) => count === INSTANCE_COUNT)
    await eventually('the map lists only the running members', isClean, REMOVAL_MS_MAX, 1000)
    const db = await connect(running.map(({ url }) => url))
    const figures = await expectExactlyOnce(
      db,
      instances.flatMap((each) => each.notes())
    )
    await db.close()
    return `${stops.length} replaced; the map had up to ${memberCountMax} members, and now ${INSTANCE_COUNT}; ${figures}`
  } finally {
    await Promise.all(instances.map((each) => each.kill()))
  }
}

async function scaleIn(rounds: number, start: (options: InstanceOptions) => Promise<Instance>): Promise<string> {
  const total = INSTANCE_COUNT + rounds * (PEAK_COUNT - INSTANCE_COUNT)
  const base = await freePorts(2 * total)
  const instances: Instance[] = []
  const clients: Database[] = []
  let stoppedCount = 0
  const startUpTo = async (count: number): Promise<void> => {
    const join = Array.from({ length: INSTANCE_COUNT }, (_, offset) => `127.0.0.1:${base + stoppedCount + offset}`)
    const indexes = Array.from({ length: stoppedCount + count - instances.length }, (_, at) => instances.length + at)
    await Promise.all(
      indexes.map(async (index) => {
        instances[index] = await start({
          port: base + total + index,
          p2pPort: base + index,
          join,
          stopMode: 'graceful'
        })
      })
    )
    clients.push(await connect(instances.slice(-INSTANCE_COUNT).map(({ url }) => url)))
  }
  try {
    await startUpTo(INSTANCE_COUNT)
    const checkJobs = addJobs(() => clients.at(-1)!)
    let slowestMs = 0
    for (let round = 1; round <= rounds; round++) {
      await startUpTo(PEAK_COUNT)
      const stopsMs: number[] = []
      for (const instance of instances.slice(stoppedCount, -INSTANCE_COUNT)) {
        const startMs = performance.now()
        await instance.stop()
        stoppedCount++
        stopsMs.push(Math.round(performance.now() - startMs))
      }
      console.log(`round ${round} of ${rounds}: the stops took ${stopsMs.join(', ')} ms`)
      slowestMs = Math.max(slowestMs, ...stopsMs)
    }
    await Promise.all(instances.slice(stoppedCount).map((each) => each.stopCounting()))
    const jobCount = await checkJobs()
    const notes = instances.flatMap((each) => each.notes())
    const figures = await expectExactlyOnce(clients.at(-1)!, notes)
    return `the slowest of ${stoppedCount} stops took ${slowestMs} ms; ${jobCount} jobs committed once; ${figures}`
  } finally {
    await Promise.all([...clients.map((each) => each.close()), ...instances.map((each) => each.kill())])
  }
}

await runChecks(USAGE, () => {
  const { generations, rounds, words } = parseOptions(
    { generations: option.number('--generations', 10), rounds: option.number('--rounds', 5) },
    { allowWords: true }
  )
  const checks: Record<string, Check> = {
    command: [`${generations} generations of the command lose no write`, () => deploy(generations, startCommand)],
    open: [`${generations} generations of open() lose no write`, () => deploy(generations, startApplication)],
    'scale-in': [`${rounds} scale-ins of open() lose no write`, () => scaleIn(rounds, startApplication)],
    'scale-in-16': [
      `${rounds} scale-ins of the command with 16 partitions lose no write`,
      () => scaleIn(rounds, (options) => startCommand({ ...options, partitions: 16 }))
    ]
  }
  return { checks, names: words }
})
