import type { RunResult } from '../run/index.ts'
import { findOutages } from '../summary/index.ts'
import type { ClientRequest, Outage } from '../summary/index.ts'

/** When a failure begins, and when it is repaired, in the scenario's time. */
export interface FaultPeriod {
  readonly fromUs: number
  readonly repairUs: number
}

/** The longest outage of any partition. */
export interface Downtime {
  /** 0 if no request took notably longer than before the failure. */
  readonly ms: number
  /** Whether it ended only after the repair, so that it would last as long as the failure does. */
  readonly needsRepair: boolean
}

/** What one failure cost in one run. */
export interface Impact {
  readonly writes: Downtime
  readonly reads: Downtime
  /** The share of the partitions that had an outage, from 0 to 1. */
  readonly keysAffected: number
  /** The running nodes whose clients got no write to some partition through until the repair. */
  readonly cutOff: readonly string[]
  readonly hasLostWrites: boolean
}

/** An outage counts if it exceeds the longest before the failure by this much. Less is within a real node's jitter. */
export const MARGIN_MS = 50
/** Violations which mean that an acknowledged write is gone, even if a later one has replaced it. */
const LOSSES: ReadonlySet<string> = new Set(['linearizability', 'leader-completeness'])

export function measureImpact(result: RunResult, period: FaultPeriod): Impact {
  const { scenario, requests } = result.timeline()
  const writes = requests.filter(({ isWrite }) => isWrite)
  const [writeOutages, readOutages] = [writes, requests.filter(({ isWrite }) => !isWrite)].map((some) =>
    unusual(findOutages(some, scenario.durationUs), period)
  ) as [Outage[], Outage[]]
  return {
    writes: downtimeOf(writeOutages, period),
    reads: downtimeOf(readOutages, period),
    keysAffected:
      new Set([...writeOutages, ...readOutages].map(({ partition }) => partition)).size / scenario.partitions,
    cutOff: findCutOff(writes, period),
    hasLostWrites: result.lostKeyCount > 0 || result.violations.some(({ invariant }) => LOSSES.has(invariant))
  }
}

const lengthOf = ({ fromUs, toUs }: Outage): number => toUs - fromUs

/** The outages that the failure caused. Those that begin with the repair are left out. */
function unusual(outages: readonly Outage[], { fromUs, repairUs }: FaultPeriod): Outage[] {
  const usualUs = Math.max(0, ...outages.filter(({ toUs }) => toUs <= fromUs).map(lengthOf))
  return outages.filter(
    (outage) => outage.toUs > fromUs && outage.fromUs < repairUs && lengthOf(outage) > usualUs + 1000 * MARGIN_MS
  )
}

function downtimeOf(outages: readonly Outage[], period: FaultPeriod): Downtime {
  const [longest] = outages.toSorted((a, b) => lengthOf(b) - lengthOf(a))
  if (longest === undefined) return { ms: 0, needsRepair: false }
  return {
    ms: lengthOf(longest) / 1000,
    needsRepair: longest.fromUs < lateUs(period) && longest.toUs >= period.repairUs
  }
}

/** By this time, a cluster that survives the failure has recovered. */
const lateUs = ({ fromUs, repairUs }: FaultPeriod): number => repairUs - (repairUs - fromUs) / 3

function findCutOff(writes: readonly ClientRequest[], period: FaultPeriod): string[] {
  const late = writes.filter(({ calledUs, endedUs }) => endedUs > lateUs(period) && calledUs < period.repairUs)
  const starved = [...Map.groupBy(late, ({ through, partition }) => `${through} ${partition}`).values()].filter(
    (some) => !some.some(({ outcome, endedUs }) => outcome === 'succeeded' && endedUs < period.repairUs)
  )
  return [...new Set(starved.flatMap(([first]) => first?.through ?? []))]
}
