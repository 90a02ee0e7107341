import { SYSTEM_PARTITION } from '../../src/base/index.js'
import {
  accessScenario,
  blocksScenario,
  collectionsScenario,
  damagingScenario,
  drawScenario,
  editingScenario,
  expectingScenario,
  leasingScenario,
  losingScenario,
  zonedScenario,
  lyingScenario,
  movingScenario,
  namingScenario,
  onSegments,
  pubSubScenario,
  relayingScenario,
  revokingScenario,
  scalingScenario,
  steadyScenario,
  storeScenario,
  withoutCopiesScenario
} from '../nemesis/index.js'
import type { Violation } from '../observe/index.js'
import { runScenario } from '../run/index.js'
import type { RunOptions, RunResult, RunSink } from '../run/index.js'
import { WORKLOADS } from '../scenario/index.js'
import type { Scenario, Workload } from '../scenario/index.js'
import { loadScenario } from './files.js'
import { TraceSink } from './trace-sink.js'

/** Default duration of the faults, virtual µs. */
export const TIME_US_DEFAULT = 10_000_000

/**
 * Kinds of random scenarios:
 * - `drawn`: all kinds of faults.
 * - `steady`: no faults, for measuring speed.
 * - `lies`: false gossip.
 * - `moving`: replicas move between nodes.
 * - `scaling`: partitions split and merge.
 * - `leases`: masters read under leases.
 * - `losses`: machines are lost permanently.
 * - `names`: nodes find each other by one name.
 * - `zones`: nodes in zones, which fail.
 * - `edits`: configuration files and commands disagree.
 * - `no-copies`: members without copies come and go.
 * - `damage`: records are damaged on every node.
 * - `blocks`: clients write blocks while partitions split and merge.
 * - `collections`: programs and blocking commands while partitions split and merge.
 * - `pubsub`: publishers and subscribers on all nodes.
 * - `access`: invites, revoked nodes and tokens.
 * - `revocations`: clients go on using tokens that are revoked.
 * - `relays`: nodes behind NAT.
 * - `expect`: nodes start alike, and found their cluster among faults.
 * - `store`: transactions, expiry, scans, watches, locks and upgrades, mixed.
 * - `store=KIND`: one of them.
 */
export type ScenarioKind =
  | 'drawn'
  | 'steady'
  | 'lies'
  | 'moving'
  | 'scaling'
  | 'leases'
  | 'losses'
  | 'names'
  | 'zones'
  | 'edits'
  | 'expect'
  | 'no-copies'
  | 'damage'
  | 'blocks'
  | 'collections'
  | 'pubsub'
  | 'access'
  | 'revocations'
  | 'relays'
  | 'store'
  | `store=${Workload}`

/** The options of one run. */
export interface Job {
  readonly seed: string
  /** A scenario file, or undefined if the scenario is drawn from the seed. */
  readonly file: string | undefined
  /** The kind of random scenario, if there is no file. */
  readonly scenarioKind: ScenarioKind
  /** Whether the nodes run the real log, even if the scenario does not ask for that. */
  readonly segments: boolean
  readonly timeUs: number | undefined
  readonly operationsPerSecond: number | undefined
  readonly nodes: number | undefined
}

/** The result of a job, as plain data that a worker process can send. */
export interface JobResult {
  readonly seed: string
  /** Texts of the form `invariant: at … ms on node: text`, in the order in which the violations were found. */
  readonly violations: readonly string[]
  readonly traceHash: string
  readonly virtualUs: number
  readonly operations: number
  /** What the store's clients and the real logs did, and how often. Empty if the scenario has neither. */
  readonly totals: Readonly<Record<string, number>>
  /** The scenario's options as JSON, with the list of steps replaced by its length. */
  readonly options: string
  /** The command that repeats the run. */
  readonly again: string
}

export function scenarioOf(job: Job): Scenario {
  const scenario = loadOrDraw(job)
  return job.segments ? onSegments(job.seed, scenario) : scenario
}

function loadOrDraw(job: Job): Scenario {
  if (job.file !== undefined) {
    const loaded = loadScenario(job.file)
    if ('problems' in loaded) throw new Error(loaded.problems.join('\n'))
    return job.timeUs === undefined ? loaded.scenario : { ...loaded.scenario, durationUs: job.timeUs }
  }
  const durationUs = job.timeUs ?? TIME_US_DEFAULT
  switch (job.scenarioKind) {
    case 'steady':
      return steadyScenario(durationUs)
    case 'moving':
      return movingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'scaling':
      return scalingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'leases':
      return leasingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'zones':
      return zonedScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'losses':
      return losingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'names':
      return namingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'access':
      return accessScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'revocations':
      return revokingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'relays':
      return relayingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'expect':
      return expectingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'no-copies':
      return withoutCopiesScenario(job.seed, {
        durationUs,
        operationsPerSecond: job.operationsPerSecond,
        nodes: job.nodes
      })
    case 'damage':
      return damagingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'blocks':
      return blocksScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'collections':
      return collectionsScenario(job.seed, {
        durationUs,
        operationsPerSecond: job.operationsPerSecond,
        nodes: job.nodes
      })
    case 'pubsub':
      return pubSubScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    case 'edits':
      return editingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'lies':
      return lyingScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond })
    case 'drawn':
      return drawScenario(job.seed, { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes })
    default:
      return storeScenario(
        job.seed,
        { durationUs, operationsPerSecond: job.operationsPerSecond, nodes: job.nodes },
        WORKLOADS.find((name) => job.scenarioKind === `store=${name}`)
      )
  }
}

export async function runJob(job: Job, { trace }: { readonly trace: boolean }): Promise<JobResult> {
  const scenario = scenarioOf(job)
  const sink = trace ? new TraceSink(process.stdout) : undefined
  const result = await runOnce(job, scenario, sink === undefined ? {} : { sink })
  return {
    seed: job.seed,
    violations: result.violations.map(violationText),
    traceHash: result.traceHash,
    virtualUs: result.virtualUs,
    operations: result.operations,
    totals: result.totals,
    options: optionsText(scenario),
    again: again(job)
  }
}

export async function runOnce(
  job: Job,
  scenario: Scenario,
  options: Omit<RunOptions, 'seed'> & { readonly sink?: RunSink }
): Promise<RunResult> {
  return await runScenario(scenario, { ...options, seed: job.seed })
}

export const violationText = ({ invariant, atUs, node, partition, text }: Violation): string =>
  `${invariant}: at ${atUs / 1000} ms${node === undefined ? '' : ` on ${node}`}${partition === undefined ? '' : ` (${partition === SYSTEM_PARTITION ? 'system' : `partition ${partition}`})`}: ${text}`

function optionsText({
  nodes,
  partitions,
  replicas,
  groups,
  tuning,
  network,
  disk,
  segments,
  turnUs,
  clocks,
  slowness,
  clients,
  store,
  durationUs,
  late,
  steps
}: Scenario): string {
  return JSON.stringify({
    nodes,
    partitions,
    replicas,
    groups,
    tuning,
    network,
    disk,
    segments,
    turnUs,
    clocks,
    slowness,
    clients,
    store,
    durationUs,
    late,
    steps: steps.length
  })
}

export function again({ seed, file, scenarioKind, segments, timeUs, operationsPerSecond, nodes }: Job): string {
  const parts = [
    'npm run sim --',
    ...(file === undefined ? [] : ['--scenario', file]),
    ...(scenarioKind === 'drawn' ? [] : [`--${scenarioKind}`]),
    '--seed',
    seed
  ]
  if (segments) parts.push('--segments')
  if (timeUs !== undefined) parts.push('--time', `${timeUs / 1000}ms`)
  if (operationsPerSecond !== undefined) parts.push('--ops', String(operationsPerSecond))
  if (nodes !== undefined) parts.push('--nodes', String(nodes))
  return parts.join(' ')
}
