import { defaultTuning } from '../../src/ports/index.ts'
import { writeDuration } from '../scenario/index.ts'
import type { FaultPeriod } from './impact.ts'
import type { Layout } from './layout.ts'
import { findNodeKinds } from './node-kinds.ts'
import type { NodeKind } from './node-kinds.ts'
import { simulatedName, writeFailure } from './scenario-text.ts'

/** One row of the table. */
export interface Failure {
  /** The name of its scenario file. */
  readonly id: string
  /** The heading above the row, which says what fails. */
  readonly subject: string
  readonly title: string
  readonly source: string
  readonly period: FaultPeriod
}

const SECOND_US = 1_000_000
const FAULT_AT_US = SECOND_US
/** A failure lasts for this many of the longest election timeouts, so that a split vote is not taken for a stop. */
const ELECTIONS = 3
/** Round trips of an election and of the dials before it, with a margin. */
const ROUND_TRIPS = 20
/** An ample time for a node of a rolling restart to stop, to be down for a second, and to become ready. */
const RESTART_US = 2 * SECOND_US

type Row = readonly [id: string, title: string, fault: string, repair?: string]

/** @throws {LayoutError} if the simulator cannot run the cluster */
export async function planFailures(layout: Layout, seed: string): Promise<Failure[]> {
  const { nodes, tuning = defaultTuning, rttUs = 0 } = layout
  const wholeSeconds = (us: number): number => Math.ceil(us / SECOND_US) * SECOND_US
  const settleUs = wholeSeconds(ELECTIONS * 1000 * Math.max(2000, tuning.electionTimeoutMsMax) + ROUND_TRIPS * rttUs)
  const period = { fromUs: FAULT_AT_US, repairUs: FAULT_AT_US + settleUs }
  const failuresOf = (subject: string, rows: readonly Row[]): Failure[] =>
    rows.map(([id, title, fault, repair]) => {
      const steps = [
        [period.fromUs, fault] as const,
        ...(repair === undefined ? [] : [[period.repairUs, repair] as const])
      ]
      const source = writeFailure(layout, `${subject}, ${title}`, steps, period.repairUs + settleUs)
      return { id, subject, title, source, period }
    })
  const kinds = await findNodeKinds(layout, seed)
  const subject = 'the cluster'
  const restartUs = FAULT_AT_US + nodes.length * wholeSeconds(RESTART_US + ROUND_TRIPS * rttUs) + settleUs
  return [
    ...kinds.flatMap((kind) =>
      failuresOf(`${nodes[kind.index]!.name}, ${kind.roles}`, nodeRows(layout, kind, writeDuration(settleUs)))
    ),
    ...failuresOf(subject, clusterRows(layout)),
    {
      id: 'rolling-restart',
      subject,
      title: 'rolling restart',
      source: writeFailure(layout, 'a rolling restart', [[FAULT_AT_US, 'restart: all']], restartUs),
      period: { fromUs: FAULT_AT_US, repairUs: restartUs }
    }
  ]
}

const powerOff = (selector: string): string => `crash: {node: ${selector}, loses: everything}`

function nodeRows(layout: Layout, { index, isDispensable }: NodeKind, lasts: string): Row[] {
  const { name } = layout.nodes[index]!
  const node = simulatedName(layout, name)
  const lost = [`${name}-lost`, 'lost with its disk'] as const
  const rows: Row[] = [
    [`${name}-killed`, 'killed', `crash: {node: ${node}, loses: nothing}`, `start: ${node}`],
    [`${name}-without-power`, 'without power', powerOff(node), `start: ${node}`],
    [`${name}-frozen`, 'frozen', `pause: {node: ${node}, for: ${lasts}}`]
  ]
  if (layout.nodes.length === 1) return [...rows, [...lost, powerOff(node), `wipe: ${node}`]]
  return [
    ...rows,
    [`${name}-isolated`, 'isolated', `isolate: ${node}`, 'heal:'],
    isDispensable
      ? [...lost, `lose: {node: ${node}, replaced: ${lasts}, declared: ${lasts}}`]
      : [...lost, powerOff(node), `recover: ${node}`]
  ]
}

function clusterRows(layout: Layout): Row[] {
  const { nodes } = layout
  const namesIn = (level: 'machine' | 'zone'): Array<[string, string[]]> =>
    [...Map.groupBy(nodes, (node) => node[level])].flatMap(([domain, members]) =>
      domain === undefined ? [] : [[domain, members.map(({ name }) => name)]]
    )
  // Alternate nodes, because a file lists one replica group after the other, and a cut between groups harms none.
  const halves = [0, 1].map((half) =>
    nodes.filter((_, index) => index % 2 === half).map(({ name }) => simulatedName(layout, name))
  )
  const cut: Row = [
    'halves',
    'cut in halves',
    `cut: [[${halves.map((half) => half.join(', ')).join('], [')}]]`,
    'heal:'
  ]
  return [
    ...namesIn('machine')
      .filter(([, names]) => names.length > 1)
      .map(([first]): Row => [
        `machine-of-${first}`,
        `${first}'s machine without power`,
        powerOff(`machine ${first}`),
        `start: machine ${first}`
      ]),
    ...namesIn('zone').map(([zone]): Row => [
      `zone-${zone}`,
      `zone ${zone} without power`,
      powerOff(`zone ${zone}`),
      `start: zone ${zone}`
    ]),
    ...(nodes.length > 1 ? [cut] : []),
    ['all-without-power', 'all without power', 'crash-all: {loses: everything}', 'start-all:']
  ]
}
