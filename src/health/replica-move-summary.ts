import { countText } from '../base/index.ts'
import type { ClusterState, Finding, OverviewMember } from '../ports/index.ts'
import type { Facts } from './facts.ts'
import { pluralize, formatList } from './words.ts'
import { warning } from './finding.ts'

type Progress = NonNullable<OverviewMember['replicaTransfer']>

/**
 * The running members that are receiving or shedding replicas. Such moves are healthy as long as they make progress.
 */
export class ReplicaMoveSummary {
  /** The progress of each member that is receiving replicas, by name. */
  readonly replicaTransfer = new Map<string, Progress>()
  /** The members that have received all their replicas, but still count as joining. */
  readonly #joining: string[] = []
  readonly #leaving: string[] = []
  /**
   * Whether no member's replica moves are making progress. One idle member is no stall, because only a few replicas
   * move at a time.
   */
  readonly #isStalled: boolean

  constructor({ surveyed }: Facts, { members }: ClusterState) {
    const reported = new Map(surveyed.map(({ name, replicaTransfer }) => [name, replicaTransfer]))
    const idle: boolean[] = []
    for (const { name, running, leaving } of members) {
      if (!running) continue
      const replicaTransfer = reported.get(name)
      if (replicaTransfer !== undefined) idle.push(replicaTransfer.isIdle)
      if (leaving) this.#leaving.push(name)
      else if (replicaTransfer === undefined) continue
      else if (replicaTransfer.done < replicaTransfer.total)
        this.replicaTransfer.set(name, { done: replicaTransfer.done, total: replicaTransfer.total })
      else this.#joining.push(name)
    }
    this.#isStalled = idle.length > 0 && idle.every(Boolean)
  }

  /** Whether a member is receiving replicas, and the moves are making progress. */
  isAdvancing(name: string): boolean {
    return !this.#isStalled && this.replicaTransfer.has(name)
  }

  /**
   * Sentences about the replicas that are moving between members, for the health summary. Each has a leading space.
   * Empty if nothing moves, or if the moves have stalled, because `findings` then reports them as a warning.
   */
  get summary(): string {
    return this.#isStalled ? '' : this.#clauses.map((clause) => ` ${clause}.`).join('')
  }

  *findings(): Iterable<Finding> {
    if (!this.#isStalled) return
    yield warning('replica_transfer_stalled', {
      what: `No progress for a minute or more: ${this.#clauses.join('; ')}.`,
      next: '"gokeydb members" says what the cluster waits for. Look for full disks and blocked connections, and for "snapshot" in the logs.'
    })
  }

  get #clauses(): string[] {
    const are = (names: readonly string[], doing: string): string[] =>
      names.length === 0 ? [] : [`${formatList(names)} ${pluralize(names, 'is', 'are')} ${doing}`]
    const sum = (field: keyof Progress): number =>
      [...this.replicaTransfer.values()].reduce((count, progress) => count + progress[field], 0)
    const together = this.replicaTransfer.size > 1 ? ' in all' : ''
    return [
      ...are(
        [...this.replicaTransfer.keys()],
        `receiving replicas, ${sum('done')} of ${countText(sum('total'), 'partition')}${together}`
      ),
      ...are(this.#joining, 'joining'),
      ...are(this.#leaving, 'leaving')
    ]
  }
}
