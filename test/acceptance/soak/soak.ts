import { readdirSync, writeFileSync } from 'node:fs'
import { sendHttp, eventually, json } from '../../process/processes.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { CHECK_EVERY_MS, JoinedCluster } from '../../support/joined-cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { SteadyLoad } from '../../support/steady-load.js'
import { getStatus } from '../../support/cluster.js'
import { directoryMib, residentMib } from '../../support/usage.js'
import { risingFigures, SAMPLES_MIN } from '../matrix/workloads/resources/figures.js'
import type { Figures } from '../matrix/workloads/resources/figures.js'
import { pause } from '../../waiting.js'
import { drawPlot } from '../matrix/workloads/resources/plot.js'
import type { Sample } from '../matrix/workloads/resources/plot.js'
import { PROBE_MARK } from '../matrix/workloads/resources/probe.js'
import type { RetainedMemory } from '../matrix/workloads/resources/probe.js'
import { jobs, messages, scripts, shortLivedClients, startWorkloads, watches } from './workloads.js'

/** Each node holds exactly three replicas, so that samples are comparable. */
const NODES = 4
const PARTITIONS = 4
const KEYS = 1000
/** Large enough to fill the history of watches, 256 MiB on each node, within the warm-up. */
const VALUE_BYTES = 16 * 1024
/** Requests that are sent each second, even if earlier ones are still in flight. */
const PER_SECOND = 50
/** The interval between faults. A short run shortens it, so as to have each of `FAULTS`. */
const FAULT_EVERY_MS = 60_000
/** Long enough for elections, and for the others to declare the node dead. */
const FREEZE_MS = 10_000
/** After a fault, the cluster must have all replicas again within this time in ms. */
const REPLICATED_MS = 180_000
/** The time in which caches, logs and the history of watches fill. Memory and disk space may rise until then. */
const WARM_UP_MINUTES = 30
/**
 * The environment of the nodes' processes. It makes Node.js preload `probe.ts`, which reports a process's memory use on
 * request.
 */
export const PROBED = { NODE_OPTIONS: `--import ${new URL('../matrix/workloads/resources/probe.js', import.meta.url).href}` }

/** Applies a fault to the node `name`, and repairs it. A node that replaces it is named `successor`. */
type Fault = (nodes: JoinedCluster, name: string, successor: string) => Promise<void>

const FAULTS = Object.entries<Fault>({
  async frozen(nodes, name) {
    nodes.node(name).signal('SIGSTOP')
    await pause(FREEZE_MS)
    nodes.node(name).signal('SIGCONT')
  },
  async 'lost, removed, then replaced'(nodes, name, successor) {
    await nodes.lose(name)
    await nodes.requestLeave(name, REPLICATED_MS)
    await nodes.start(successor)
  },
  async 'killed and restarted'(nodes, name) {
    await nodes.kill(name)
    await nodes.start(name)
  },
  async 'lost, replaced, and removed after the recovery'(nodes, name, successor) {
    await nodes.lose(name)
    await nodes.start(successor)
    await waitUntilReplicated(nodes)
    await nodes.requestLeave(name, REPLICATED_MS)
  },
  async 'stopped and restarted'(nodes, name) {
    await nodes.terminate(name)
    await nodes.start(name)
  },
  async 'lost, replaced, then removed'(nodes, name, successor) {
    await nodes.lose(name)
    await nodes.start(successor)
    await nodes.requestLeave(name, REPLICATED_MS)
  }
})

/**
 * Runs real nodes under a steady load, with one fault after another. The targets: no set or get fails after one retry,
 * nothing acknowledged is lost, and the resource use of the first node, which has no faults, levels off.
 * @param plotPath the SVG file, which is rewritten after each fault
 * @param say gets the output for the user, line by line
 * @returns the targets that were missed
 */
export async function soak(minutes: number, plotPath: string, say: (line: string) => void): Promise<string[]> {
  const nodes = new JoinedCluster(PARTITIONS, PROBED)
  const errors: string[] = []
  const report = (error: unknown): void => {
    errors.push(String(error))
    say(`FAILED: ${String(error)}`)
  }
  try {
    for (let at = 1; at <= NODES; at++) await nodes.start(`n${at}`)
    await waitUntilReplicated(nodes)
    const ledger = new WriteLedger(KEYS, VALUE_BYTES)
    await writeKeys(nodes.urls, ledger)
    const everyMs = Math.min(FAULT_EVERY_MS, (minutes * 60_000) / FAULTS.length)
    say(
      `${NODES} nodes, ${PARTITIONS} partitions, ${KEYS} keys of ${VALUE_BYTES} bytes; ${PER_SECOND} sets and gets per second for ${minutes} minutes, and a fault every ${Math.round(everyMs / 1000)} s`
    )
    let victim = ''
    const load = new SteadyLoad({
      ledger,
      perSecond: PER_SECOND,
      targets: () => nodes.urls,
      retryTargets: () => nodes.names.filter((name) => name !== victim).map((name) => nodes.at(name))
    })
    const workloads = [scripts('a', 'b'), jobs, watches, messages, shortLivedClients]
    const stopWorkloads = await startWorkloads(workloads, () => nodes.urls, report)
    const samples: Sample[] = []
    const startMs = performance.now()
    const elapsedMs = (): number => performance.now() - startMs
    for (let lostCount = 0; Math.max(elapsedMs(), samples.length * everyMs) < minutes * 60_000;) {
      const [title, applyFault] = FAULTS[samples.length % FAULTS.length]!
      victim = nodes.names[1]!
      const phase = load.begin(`${victim} is ${title}`)
      await applyFault(nodes, victim, `n${NODES + lostCount + 1}`)
      await waitUntilReplicated(nodes)
      const recoveryMs = performance.now() - phase.begunMs
      if (!nodes.names.includes(victim)) {
        await isForgotten(nodes, victim)
        lostCount++
      }
      for (const url of nodes.urls) load.readmit(url)
      await pause((samples.length + 1) * everyMs - elapsedMs())
      if (nodes.names.length < NODES) throw new Error('a node has ended by itself')
      const figures = await measure(nodes, 'n1', lostCount)
      samples.push({ ...figures, minute: elapsedMs() / 60_000 })
      writeFileSync(plotPath, drawPlot(samples))
      const { failedFirst, failedTwice, wrong } = phase
      say(
        `${phase.name}: recovered after ${Math.round(recoveryMs / 1000)} s; ${phase.latenciesMs.length} requests, ${failedFirst} tried twice, ${failedTwice} failed, ${wrong} wrong; n1 holds ${formatFigures(figures)}`
      )
      if (failedTwice + wrong > 0) for (const [reason, count] of phase.reasons) say(`  ${count} × ${reason.trim()}`)
    }
    await load.stop()
    const requestCount = load.phases.reduce((sum, { latenciesMs }) => sum + latenciesMs.length, 0)
    say(`${samples.length} faults, ${requestCount} sets and gets, ${await stopWorkloads()}; the plot is in ${plotPath}`)
    errors.push(...load.listFailures(), ...findGrowth(samples, say))
    const missing = await findLost(nodes.urls, ledger)
    if (missing.length > 0)
      errors.push(`${missing.length} keys are lost, for example ${missing.slice(0, 3).join('; ')}`)
  } catch (error) {
    report(error)
    say(nodes.describe())
  } finally {
    await nodes.killAll()
  }
  return errors
}

function findGrowth(samples: readonly Sample[], say: (line: string) => void): string[] {
  const warm = samples.filter(({ minute }) => minute > WARM_UP_MINUTES)
  if (warm.length >= SAMPLES_MIN) return risingFigures(warm)
  say(`not checked: whether memory, descriptors and disk level off, since the warm-up takes ${WARM_UP_MINUTES} minutes`)
  return risingFigures(samples, ['heapMib', 'residentMib', 'descriptors', 'diskMib'])
}

/**
 * Waits until every partition has three replicas on the running nodes, and each node reports a failure tolerance of at
 * least 1.
 */
async function waitUntilReplicated(nodes: JoinedCluster): Promise<void> {
  await nodes.settle(PARTITIONS, REPLICATED_MS)
  await eventually(
    'any other node may be lost',
    async () => {
      const tolerances = await Promise.all(nodes.urls.map(async (url) => (await getStatus(url)).failureTolerance))
      if (tolerances.every((tolerance) => tolerance >= 1)) return true
      throw new Error(`failureTolerance is ${tolerances.join(', ')}`)
    },
    REPLICATED_MS,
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
    residentMib: residentMib(child.pid),
    diskMib: directoryMib(nodes.dataDirectoryOf(name)),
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
  // Reports are not counted, because `err` drops old lines.
  const before = responses().at(-1)
  node.signal('SIGUSR2')
  await eventually(`${name} says what it holds`, () => responses().at(-1) !== before)
  return JSON.parse(responses().at(-1)!.slice(PROBE_MARK.length)) as RetainedMemory
}

export const formatFigures = (figures: Figures): string =>
  Object.entries(figures)
    .map(([name, value]) => `${name} ${Math.round(10 * (value as number)) / 10}`)
    .join(', ')
