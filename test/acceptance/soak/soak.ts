import { readdirSync } from 'node:fs'
import { sendHttp, eventually, json } from '../../process/processes.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { CHECK_EVERY_MS, JoinedCluster } from '../../support/joined-cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { SteadyLoad } from '../../support/steady-load.js'
import { getStatus } from '../../support/cluster.js'
import { risingFigures } from './figures.js'
import type { Figures } from './figures.js'
import { pause } from '../../waiting.js'
import { PROBE_MARK } from './probe.js'
import type { RetainedMemory } from './probe.js'

const NODES = 5
const PARTITIONS = 4
const KEYS = 2000
/** Requests that are sent each second, even if earlier ones are still in flight. */
const PER_SECOND = 50
/**
 * Time between two machine losses, in ms. A short run shortens it, so as to lose `LOSSES_MIN` machines, enough to show
 * a trend.
 */
const LOSS_EVERY_MS = 180_000
const LOSSES_MIN = 6
/** After a machine is replaced, the cluster must have all replicas again within this time in ms. */
const REPLICATED_MS = 120_000
/**
 * The time in ms within which the cluster must restore all replicas of a lost machine if no operator declares it gone.
 * The cluster then first waits `replace_after_ms`.
 */
const REPLACED_MS = 300_000 + REPLICATED_MS
/**
 * Only soak runs of at least this many minutes test the case in which the operator declares a lost machine gone much
 * later (the last of `WAYS`). That case takes too long for shorter runs.
 */
const REPLACED_MINUTES_MIN = 30
/**
 * The environment of the nodes' processes. It makes Node.js preload `probe.ts`, which reports a process's memory use on
 * request.
 */
export const PROBED = { NODE_OPTIONS: `--import ${new URL('probe.js', import.meta.url).href}` }

/**
 * How an operator handles a lost machine: declares it gone and starts a replacement, in either order, or declares it
 * gone only much later.
 */
const WAYS = [
  'declared gone, then replaced',
  'replaced, then declared gone',
  'replaced, and declared gone much later'
] as const

/**
 * Runs real nodes under a steady load. One node after another is permanently lost and replaced, and each time the
 * cluster has to restore all replicas by itself. The targets: no request fails after one retry, no acknowledged write
 * is lost, and a surviving node's memory and data do not grow.
 * @param say gets the output for the user, line by line
 * @returns the targets that were missed
 */
export async function soak(minutes: number, say: (line: string) => void): Promise<string[]> {
  const nodes = new JoinedCluster(PARTITIONS, PROBED)
  const errors: string[] = []
  const samples: Figures[] = []
  const endMs = performance.now() + minutes * 60_000
  const everyMs = Math.min(LOSS_EVERY_MS, (minutes * 60_000) / LOSSES_MIN)
  const ways = WAYS.slice(0, minutes < REPLACED_MINUTES_MIN ? 2 : undefined)
  let count = 0
  let losses = 0
  let requests = 0
  const start = async (): Promise<string> => {
    const name = `n${++count}`
    await nodes.start(name)
    return name
  }
  try {
    for (let at = 0; at < NODES; at++) await start()
    await waitUntilReplicated(nodes, REPLICATED_MS)
    const [veteran = ''] = nodes.names
    const ledger = new WriteLedger(KEYS)
    await writeKeys(nodes.urls, ledger)
    say(
      `${NODES} nodes, ${PARTITIONS} partitions, ${KEYS} keys; ${PER_SECOND} sets and gets per second for ${minutes} minutes, and every ${Math.round(everyMs / 1000)} s a node is permanently lost`
    )
    const load = new SteadyLoad({
      ledger,
      perSecond: PER_SECOND,
      targets: () => nodes.urls,
      retryTargets: () => nodes.urls
    })
    while (performance.now() < endMs) {
      const begunMs = performance.now()
      const way = ways[losses % ways.length]!
      // The first node is never killed, so that it shows whether a long-running node accumulates memory or data about
      // lost nodes. All other nodes are killed and replaced in turn.
      const lost = nodes.names[1]!
      const phase = load.begin(`${lost} is lost, ${way}`)
      await nodes.lose(lost)
      losses++
      if (way === WAYS[0]) await nodes.requestLeave(lost, REPLICATED_MS)
      await start()
      if (way === WAYS[1]) await nodes.requestLeave(lost, REPLICATED_MS)
      await waitUntilReplicated(nodes, way === WAYS[2] ? REPLACED_MS : REPLICATED_MS)
      if (way === WAYS[2]) await nodes.requestLeave(lost, REPLICATED_MS)
      const replicatedMs = performance.now() - begunMs
      await isForgotten(nodes, lost)
      await pause(Math.min(begunMs + everyMs, endMs) - performance.now())
      const figures = await measure(nodes, veteran, losses)
      samples.push(figures)
      requests += phase.latenciesMs.length
      const { failedFirst, failedTwice, wrong } = phase
      say(
        `${phase.name}: recovered after ${Math.round(replicatedMs / 1000)} s; ${phase.latenciesMs.length} requests, ${failedFirst} tried twice, ${failedTwice} failed, ${wrong} wrong; ${veteran} holds ${formatFigures(figures)}`
      )
    }
    await load.stop()
    for (const { name, failedTwice, wrong, reasons } of load.phases) {
      if (failedTwice > 0 || wrong > 0)
        errors.push(
          `${name}: ${failedTwice} requests failed after one retry, ${wrong} responses were wrong: ${[...reasons.keys()].join('; ')}`
        )
    }
    const missing = await findLost(nodes.urls, ledger)
    if (missing.length > 0)
      errors.push(`${missing.length} keys are lost, for example ${missing.slice(0, 3).join('; ')}`)
    errors.push(...risingFigures(samples).map((rise) => `${veteran}: ${rise}`))
  } catch (error) {
    errors.push(error instanceof Error ? error.message : String(error))
  } finally {
    await nodes.killAll()
  }
  say(`${losses} nodes permanently lost, ${requests} requests`)
  return errors
}

/**
 * Waits until every partition has three replicas on the running nodes, and each node reports a failure tolerance of at
 * least 1.
 */
async function waitUntilReplicated(nodes: JoinedCluster, limitMs: number): Promise<void> {
  await nodes.settle(PARTITIONS, limitMs)
  await eventually(
    'any other node may be lost',
    async () => {
      const tolerances = await Promise.all(nodes.urls.map(async (url) => (await getStatus(url)).failureTolerance))
      if (tolerances.every((tolerance) => tolerance >= 1)) return true
      throw new Error(`failureTolerance is ${tolerances.join(', ')}`)
    },
    limitMs,
    CHECK_EVERY_MS
  )
}

interface MapResponse {
  readonly members: ReadonlyArray<{ readonly name: string }>
}

async function isForgotten(nodes: JoinedCluster, name: string): Promise<void> {
  await eventually(
    `${name} is no longer in any map`,
    async () => {
      const maps = await Promise.all(nodes.urls.map((url) => json(url, '/v1/cluster/map') as Promise<MapResponse>))
      return maps.every(({ members }) => members.every((member) => member.name !== name))
    },
    REPLICATED_MS,
    CHECK_EVERY_MS
  )
}

/**
 * Measures the memory and data of one node.
 * @param lostCount the number of lost machines. A node remembers each of them for a day, so they are subtracted from
 * its count of peers
 */
export async function measure(nodes: JoinedCluster, name: string, lostCount: number): Promise<Figures> {
  const { child } = nodes.node(name)
  const base = nodes.at(name)
  const { heapMib, timers } = await probeMemory(nodes, name)
  const map = await sendHttp(base, 'GET', '/v1/cluster/map')
  const { remembered } = (await json(base, '/status')) as { remembered: { peers: number } }
  return {
    heapMib,
    timers,
    descriptors: readdirSync(`/proc/${child.pid}/fd`).length,
    peers: remembered.peers - lostCount,
    members: (JSON.parse(map.body) as MapResponse).members.length,
    mapBytes: map.body.length
  }
}

/**
 * Signals a node's process, so that the preloaded `probe.ts` reports the process's memory use, and returns that report.
 */
async function probeMemory(nodes: JoinedCluster, name: string): Promise<RetainedMemory> {
  const node = nodes.node(name)
  const responses = (): string[] =>
    node.err
      .split('\n')
      .slice(0, -1)
      .filter((line) => line.startsWith(PROBE_MARK))
  const before = responses().length
  node.signal('SIGUSR2')
  await eventually(`${name} says what it holds`, () => responses().length > before)
  return JSON.parse(responses().at(-1)!.slice(PROBE_MARK.length)) as RetainedMemory
}

export const formatFigures = (figures: Figures): string =>
  Object.entries(figures)
    .map(([name, value]) => `${name} ${Math.round(10 * (value as number)) / 10}`)
    .join(', ')
