import { writeAction } from '../scenario/index.ts'
import { findOutages } from './outages.ts'
import type { Outage } from './outages.ts'
import type { ClientRequest, Timeline } from './timeline.ts'

/** What clients saw in some time. A request counts when it ends, so that a fault does not show before its time. */
export interface Figures {
  readonly succeeded: number
  readonly rejected: number
  readonly unknown: number
  /** The latencies of the successful requests. Null if there was none. */
  readonly medianMs: number | null
  readonly slowestMs: number | null
  /** The longest time without a successful write of some partition. Null if clients tried none. */
  readonly outageMs: number | null
  readonly readOutageMs: number | null
}

/** The time from one step to the next. */
export interface Phase extends Figures {
  /** Identifies the phase in all runs of its scenario. */
  readonly id: string
  readonly atMs: number
  /** The steps that begin the phase, as the file has them. */
  readonly step: string
  /** The nodes that these steps chose, if they do not name them. */
  readonly nodes: readonly string[]
  readonly newMasters: readonly string[]
  /** The nodes whose clients had a request that did not succeed. */
  readonly failedAt: readonly string[]
}

export interface Summary {
  readonly phases: readonly Phase[]
  readonly total: Figures
  /** The figures of `total` whose outage had not ended when the scenario did, so that they say too little. */
  readonly unfinished: ReadonlyArray<keyof Figures>
}

/** A shorter outage at the end of a scenario may be only a request in flight. */
const UNFINISHED_US_MIN = 1_000_000

interface Boundary extends Pick<Phase, 'id' | 'step' | 'nodes'> {
  readonly atUs: number
}

export function summarize(timeline: Timeline): Summary {
  const { scenario, requests, elections } = timeline
  const outagesOf = (isWrite: boolean): Outage[] =>
    findOutages(
      requests.filter((request) => request.isWrite === isWrite),
      scenario.durationUs
    )
  const [writeOutages, readOutages] = [outagesOf(true), outagesOf(false)]
  const endedIn = (fromUs: number, toUs: number): ClientRequest[] =>
    requests.filter(({ endedUs }) => endedUs >= fromUs && Math.min(endedUs, scenario.durationUs) < toUs)
  const figuresOf = (fromUs: number, toUs: number): Figures => ({
    ...countOutcomes(endedIn(fromUs, toUs)),
    outageMs: longestMs(writeOutages, fromUs, toUs),
    readOutageMs: longestMs(readOutages, fromUs, toUs)
  })
  const unfinished = [
    ...(isUnfinished(writeOutages, scenario.durationUs) ? (['outageMs'] as const) : []),
    ...(isUnfinished(readOutages, scenario.durationUs) ? (['readOutageMs'] as const) : [])
  ]
  const boundaries = findBoundaries(timeline)
  // Otherwise the requests that only the final healing lets succeed would count as successes during the fault.
  if (unfinished.length > 0)
    boundaries.push({ id: 'end', atUs: scenario.durationUs, step: 'end, still in the outage', nodes: [] })
  const phases = boundaries.map(({ atUs, ...boundary }, index): Phase => {
    const toUs = boundaries[index + 1]?.atUs ?? Infinity
    const failed = endedIn(atUs, toUs).filter(({ outcome }) => outcome !== 'succeeded')
    return {
      ...boundary,
      atMs: atUs / 1000,
      ...figuresOf(atUs, toUs),
      newMasters: sortedNames(elections.filter((won) => won.atUs >= atUs && won.atUs < toUs).map(({ node }) => node)),
      failedAt: sortedNames(failed.flatMap(({ through }) => through ?? []))
    }
  })
  return { phases, total: figuresOf(0, Infinity), unfinished }
}

/** Whether the longest outage lasts until the end. */
function isUnfinished(outages: readonly Outage[], endUs: number): boolean {
  const leastUs = outages.reduce((us, { fromUs, toUs }) => Math.max(us, toUs - fromUs), UNFINISHED_US_MIN)
  return outages.some(({ fromUs, toUs }) => toUs === endUs && toUs - fromUs >= leastUs)
}

export const sortedNames = (names: readonly string[]): string[] =>
  [...new Set(names)].sort((a, b) => a.length - b.length || (a < b ? -1 : 1))

function countOutcomes(requests: readonly ClientRequest[]): Omit<Figures, 'outageMs' | 'readOutageMs'> {
  const { succeeded = [], rejected = [], unknown = [] } = Object.groupBy(requests, ({ outcome }) => outcome)
  const latenciesMs = succeeded.map(({ calledUs, endedUs }) => (endedUs - calledUs) / 1000).sort((a, b) => a - b)
  return {
    succeeded: succeeded.length,
    rejected: rejected.length,
    unknown: unknown.length,
    medianMs: latenciesMs[latenciesMs.length >> 1] ?? null,
    slowestMs: latenciesMs.at(-1) ?? null
  }
}

/** The longest part of an outage that lies between two times. */
function longestMs(outages: readonly Outage[], fromUs: number, toUs: number): number | null {
  let longestUs = 0
  for (const outage of outages)
    longestUs = Math.max(longestUs, Math.min(outage.toUs, toUs) - Math.max(outage.fromUs, fromUs))
  return longestUs === 0 ? null : longestUs / 1000
}

/** A phase begins when a step first acts, and when it ends, such as by a restart. Simultaneous ones are merged. */
function findBoundaries({ scenario, faults }: Timeline): Boundary[] {
  const all: Boundary[] = []
  const byStep = Map.groupBy(faults, ({ step }) => step)
  for (const { id, action } of scenario.steps) {
    const notes = byStep.get(id)
    if (notes === undefined) continue
    const [{ atUs }, last] = [notes[0]!, notes.at(-1)!]
    const step = writeAction(action).replace(/:$/, '')
    const chosen = 'node' in action && !step.includes(notes[0]!.nodes[0] ?? '')
    const nodes = chosen ? notes.flatMap((note) => (note.atUs === atUs ? note.nodes : [])) : []
    all.push({ id: `${id}`, atUs, step, nodes })
    const forUs = 'forUs' in action ? action.forUs : undefined
    const end = forUs === undefined ? last : { atUs: atUs + forUs, text: `end of ${action.do}` }
    if (end.atUs > atUs) all.push({ id: `${id} end`, atUs: end.atUs, step: end.text, nodes: [] })
  }
  if (!all.some(({ atUs }) => atUs === 0)) all.push({ id: 'begin', atUs: 0, step: 'no fault', nodes: [] })
  const inTime = all.filter(({ atUs }) => atUs < scenario.durationUs).sort((a, b) => a.atUs - b.atUs)
  return [...Map.groupBy(inTime, ({ atUs }) => atUs)].map(([atUs, together]) => ({
    id: together.map(({ id }) => id).join(', '),
    atUs,
    step: [...new Set(together.map(({ step }) => step))].join('; '),
    nodes: sortedNames(together.flatMap(({ nodes }) => nodes))
  }))
}
