import { countText } from '../../src/base/index.ts'
import { writeDuration } from '../scenario/index.ts'
import { formatMs, median, wrap } from '../summary/index.ts'
import type { Failure } from './failures.ts'
import { MARGIN_MS } from './impact.ts'
import type { Downtime, Impact } from './impact.ts'
import type { Layout } from './layout.ts'
import { simulatedName } from './scenario-text.ts'

interface Outages {
  readonly median: Downtime
  readonly worst: Downtime
}

/** What a failure cost in all its runs. `keysAffected` is the median; `cutOff` and a loss count from any run. */
export interface Row extends Pick<Failure, 'id' | 'subject' | 'title'>, Omit<Impact, 'writes' | 'reads'> {
  readonly writes: Outages
  readonly reads: Outages
}

/** @param impacts one for each seed */
export function buildRow(layout: Layout, { id, subject, title }: Failure, impacts: readonly Impact[]): Row {
  const outagesOf = (kind: 'writes' | 'reads'): Outages => {
    const sorted = impacts.map((impact) => impact[kind]).sort((a, b) => a.ms - b.ms)
    return { median: sorted[sorted.length >> 1]!, worst: sorted.at(-1)! }
  }
  return {
    id,
    subject,
    title,
    writes: outagesOf('writes'),
    reads: outagesOf('reads'),
    keysAffected: median(impacts.map(({ keysAffected }) => keysAffected)),
    cutOff: layout.nodes
      .map(({ name }) => name)
      .filter((name) => impacts.some(({ cutOff }) => cutOff.includes(simulatedName(layout, name)))),
    hasLostWrites: impacts.some(({ hasLostWrites }) => hasLostWrites)
  }
}

/** The lines above the table: what was simulated. */
export function describeLayout(layout: Layout, [first]: readonly Failure[], seedCount: number): string[] {
  const { source, nodes, partitions, groups, replicas, rttUs, tuning } = layout
  const countOf = (level: 'machine' | 'zone'): string[] => {
    const { size } = new Set(nodes.flatMap((node) => node[level] ?? []))
    return size === 0 ? [] : [countText(size, level)]
  }
  const parts = [
    countText(nodes.length, 'node'),
    ...countOf('machine'),
    ...countOf('zone'),
    countText(partitions, 'partition'),
    groups === undefined ? countText(Math.min(replicas, nodes.length), 'replica') : countText(groups.length, 'group'),
    ...(rttUs === undefined ? [] : [`a round trip of ${writeDuration(rttUs)}`]),
    ...(tuning === undefined ? ['default tuning'] : [])
  ]
  const { fromUs, repairUs } = first!.period
  return wrap(
    `${source}: ${parts.join(', ')}; ${countText(seedCount, 'seed')}; each failure is repaired after ${writeDuration(repairUs - fromUs)}`
  )
}

const downtimeText = ({ ms, needsRepair }: Downtime): string =>
  needsRepair ? 'until repair' : ms === 0 ? 'none' : formatMs(ms)

/** The table, with a heading above the rows of each subject. */
export function formatRows({ nodes }: Layout, rows: readonly Row[], seedCount: number): string[] {
  const titleWidth = Math.max(...rows.map(({ title }) => title.length + 2))
  const lines = (title: string, outages: readonly string[], keys: string, lost: string, cutOff: string): string[] => {
    const shown = seedCount > 1 ? outages : outages.toSpliced(1, 1)
    const start = `${title.padEnd(titleWidth)}${shown.map((cell) => cell.padStart(14)).join('')}${keys.padStart(6)}  ${lost.padEnd(9)}`
    const [first = '', ...others] = wrap(cutOff, Math.min(start.length, 84))
    return [`${start}${first}`.trimEnd(), ...others.map((more) => `${' '.repeat(start.length)}${more}`)]
  }
  return [
    ...lines('failure', ['write outage', 'worst', 'read outage'], 'keys', 'lost', 'clients cut off'),
    ...rows.flatMap(({ subject, title, writes, reads, keysAffected, hasLostWrites, cutOff }, index) => [
      ...(subject === rows[index - 1]?.subject ? [] : [subject]),
      ...lines(
        `  ${title}`,
        [writes.median, writes.worst, reads.median].map(downtimeText),
        `${Math.ceil(100 * keysAffected)}%`,
        hasLostWrites ? 'WRITES' : 'nothing',
        cutOff.length === nodes.length ? 'at all nodes' : cutOff.join(' ')
      )
    ]),
    '',
    `A delay of less than ${MARGIN_MS} ms counts as none.`
  ]
}
