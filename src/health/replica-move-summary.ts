import { countText } from '../base/index.ts'
import type { ClusterState, OverviewMember } from '../ports/index.ts'
import type { Facts } from './facts.ts'
import { pluralize, formatList } from './words.ts'
import { warning } from './finding.ts'

type Progress = NonNullable<OverviewMember['replicaTransfer']>

export type ReplicaMoveSummary = ReturnType<typeof summarizeMoves>

/** The running members that are receiving or shedding replicas. Such moves are healthy as long as they make progress. */
export function summarizeMoves({ surveyed }: Facts, { members }: ClusterState) {
  const reported = new Map(surveyed.map(({ name, replicaTransfer }) => [name, replicaTransfer]))
  /** The progress of each member that is receiving replicas, by name. */
  const receiving = new Map<string, Progress>()
  /** The members that have received all their replicas, but still count as joining. */
  const joining: string[] = []
  const leaving: string[] = []
  const idle: boolean[] = []
  for (const { name, leaving: isLeaving } of members.filter(({ running }) => running)) {
    const transfer = reported.get(name)
    if (transfer !== undefined) idle.push(transfer.isIdle)
    if (isLeaving) leaving.push(name)
    else if (transfer === undefined) continue
    else if (transfer.done < transfer.total) receiving.set(name, { done: transfer.done, total: transfer.total })
    else joining.push(name)
  }
  // One idle member is no stall, because only a few replicas move at a time.
  const isStalled = idle.length > 0 && idle.every(Boolean)

  const are = (names: readonly string[], doing: string): string[] =>
    names.length === 0 ? [] : [`${formatList(names)} ${pluralize(names, 'is', 'are')} ${doing}`]
  const sum = (field: keyof Progress): number => receiving.values().reduce((count, each) => count + each[field], 0)
  const progress = `${sum('done')} of ${countText(sum('total'), 'partition')}${receiving.size > 1 ? ' in all' : ''}`
  const clauses = [
    ...are([...receiving.keys()], `receiving replicas, ${progress}`),
    ...are(joining, 'joining'),
    ...are(leaving, 'leaving')
  ]
  const stalled = warning('replica_transfer_stalled', {
    what: `No progress for a minute or more: ${clauses.join('; ')}.`,
    next: '"gokeydb members" says what the cluster waits for. Look for full disks and blocked connections, and for "snapshot" in the logs.'
  })
  return {
    receiving,
    isAdvancing: (name: string): boolean => !isStalled && receiving.has(name),
    /** Sentences for the health summary, each with a leading space. Stalled moves are a finding instead. */
    summary: isStalled ? '' : clauses.map((clause) => ` ${clause}.`).join(''),
    findings: isStalled ? [stalled] : []
  }
}
