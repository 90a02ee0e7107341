import { Prng } from '../../src/base/index.ts'
import type { Scenario, Step, Workload } from '../scenario/index.ts'
import { drawScenario, movingScenario, scalingScenario } from './draw-scenario.ts'
import type { DrawOptions } from './draw-scenario.ts'
import { onSegments, withWideLinks } from './segments.ts'
import { addFaults, hasAction } from './steps.ts'

type Drawn = Omit<Step, 'id'>

/** The workloads that run for each `--store KIND`. Scans and watches need a further workload that changes keys. */
const WORKLOADS_BY_KIND: Readonly<Record<Workload, readonly Workload[]>> = {
  transactions: ['transactions'],
  expiry: ['expiry'],
  clears: ['clears', 'expiry', 'scans', 'watches'],
  scans: ['scans', 'expiry'],
  watches: ['watches', 'expiry'],
  counters: ['counters'],
  locks: ['locks'],
  upgrade: ['upgrade', 'expiry', 'counters'],
  backups: ['backups', 'large-collections', 'transactions', 'expiry'],
  'large-collections': ['large-collections', 'backups', 'transactions', 'expiry', 'watches'],
  'large-strings': ['large-strings', 'backups'],
  restores: ['restores', 'transactions', 'expiry'],
  slots: ['slots'],
  blocks: ['blocks', 'transactions', 'expiry', 'scans', 'watches', 'backups'],
  collections: ['collections'],
  queues: ['queues'],
  groups: ['collections', 'groups'],
  'retried-programs': ['retried-programs'],
  'wrong-clocks': ['wrong-clocks'],
  untagged: ['untagged', 'transactions', 'expiry', 'counters', 'slots', 'watches', 'backups']
}

/** The possible errors of a wall clock, in µs: from 300 ms to a month. */
const WALL_ERRORS_US = [300_000, 5_000_000, 3_600_000_000, 30 * 86_400_000_000]

/**
 * Generates a random scenario that runs the key-value store's workloads under the faults of a randomly chosen base
 * scenario, most often one with partition splits and merges. A minority of the wall clocks jumps forwards and
 * backwards.
 * @param kind the only workload to run. If undefined, all run, but only some seeds upgrade nodes or clear all data,
 * because a clear hides earlier data loss.
 */
export function storeScenario(seed: string, options: DrawOptions, kind: Workload | undefined): Scenario {
  const random = new Prng(`${seed}/store`)
  const base = random.pick([drawScenario, movingScenario, scalingScenario, scalingScenario])(seed, options)
  const about = `${base.about} Clients use the store.`
  return drawStore(seed, random, { ...base, name: `store ${seed}`, about }, options, kind)
}

/**
 * Replaces a scenario's get/set/delete clients with the store workloads of `storeScenario` (transactions, scans,
 * watches and so on).
 */
export const addStore = (seed: string, base: Scenario, options: DrawOptions, kind: Workload | undefined): Scenario =>
  drawStore(seed, new Prng(`${seed}/store`), base, options, kind)

/**
 * Adds store workloads to those that the scenario has. Removes the plain get/set/delete clients, because the workloads
 * may clear those clients' keys.
 */
export function addWorkloads(base: Scenario, workloads: readonly Workload[], operationsPerSecond: number): Scenario {
  const store = base.store ?? { workloads: [], timeoutUsMin: 200_000, timeoutUsMax: 1_000_000 }
  return {
    ...base,
    clients: undefined,
    store: { ...store, operationsPerSecond, workloads: [...new Set([...store.workloads, ...workloads])] }
  }
}

function drawStore(
  seed: string,
  random: Prng,
  base: Scenario,
  options: DrawOptions,
  kind: Workload | undefined
): Scenario {
  const { durationUs } = base
  const names = Array.from({ length: base.nodes }, (_, i) => `node${i + 1}`)
  const mixed: Workload[] = [
    'transactions',
    'expiry',
    'scans',
    'watches',
    'counters',
    'locks',
    'slots',
    ...random.pick<Workload[]>([[], ['upgrade'], ['clears']])
  ]
  const workloads = kind === undefined ? mixed : WORKLOADS_BY_KIND[kind]
  const upgradeUs = kind === 'upgrade' ? durationUs : Math.ceil(durationUs / 3)
  const upgrades = workloads.includes('upgrade')
    ? names.map((node): Drawn => ({
        when: { kind: 'at', atUs: random.below(upgradeUs) },
        action: { do: 'upgrade', node }
      }))
    : []
  // Find the smallest number of members that the cluster has during the run, counting neither late nor leaving nodes,
  // because the nodes with wrong clocks must be a minority at all times.
  const hasFixedMembers =
    base.joiners.length === 0 && base.alike === undefined && !hasAction(base, 'lose', 'revoke', 'deploy')
  const memberCountMin = !hasFixedMembers
    ? 1
    : base.nodes - base.late.length - base.steps.filter(({ action }) => action.do === 'leave').length
  const wrong = random
    .shuffle([...names])
    .slice(0, random.chance(1, 4) || kind === 'wrong-clocks' ? 0 : Math.max(0, Math.floor((memberCountMin - 1) / 2)))
  const scenario: Scenario = {
    ...base,
    clients: undefined,
    tuning: withShortHistory(seed, base.tuning),
    store: {
      workloads,
      operationsPerSecond: options.operationsPerSecond ?? random.pick([30, 60, 100]),
      timeoutUsMin: 200_000,
      timeoutUsMax: random.pick([300_000, 1_000_000, 3_000_000])
    }
  }
  const faulty = addFaults(scenario, [...upgrades, ...wrong.flatMap((node) => drawWallClock(random, node, durationUs))])
  if (workloads.includes('large-strings')) return withPages(seed, faulty)
  return workloads.includes('large-collections') ? withRoomForPoints(seed, faulty) : faulty
}

/** Adds clients that take points of a backup, and large collections that change between them. */
export const addPoints = (seed: string, base: Scenario, options: DrawOptions): Scenario =>
  addWorkloads(
    withRoomForPoints(seed, base),
    ['backups', 'large-collections'],
    options.operationsPerSecond ?? base.store?.operationsPerSecond ?? 30
  )

/** Only the segment log stores strings in pages. The cache has room for none of them, for some, or for all. */
function withPages(seed: string, base: Scenario): Scenario {
  const valueCacheBytes = new Prng(`${seed}/pages`).pick([0, 400_000, 4_000_000])
  return onSegments(seed, withWideLinks({ ...base, tuning: { ...base.tuning, valueCacheBytes } }))
}

/** Widens the links for large collections. In a fifth of the seeds, the tracked changes often exceed their memory. */
function withRoomForPoints(seed: string, base: Scenario): Scenario {
  const isTight = new Prng(`${seed}/points`).chance(1, 5)
  return withWideLinks(isTight ? { ...base, tuning: { ...base.tuning, trackedChangesBytesMax: 32_768 } } : base)
}

/**
 * In a third of the seeds, keeps so little change history that a reconnecting watch cannot resume, and has to start
 * over (a reset).
 */
export const withShortHistory = (seed: string, tuning: Scenario['tuning']): Scenario['tuning'] =>
  new Prng(`${seed}/history`).chance(1, 3) ? { ...tuning, historyBytes: 500 } : tuning

function drawWallClock(random: Prng, node: string, durationUs: number): Drawn[] {
  return Array.from({ length: random.between(1, 4) }, (): Drawn => {
    const errorUs = random.pick(WALL_ERRORS_US)
    const [aheadUs = 0, behindUs = 0] = random.pick([
      [errorUs, 0],
      [errorUs, 0],
      [0, errorUs],
      [0, errorUs],
      [0, 0]
    ])
    return {
      when: { kind: 'at', atUs: random.below(durationUs) },
      action: { do: 'wall-clock', node, aheadUs, behindUs }
    }
  })
}
