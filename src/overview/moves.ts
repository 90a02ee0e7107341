import type { ClusterState } from '../ports/index.js'
import type { Facts } from './facts.js'
import type { Finding, OverviewMember } from './overview.js'
import { agreeing, counted, listed } from './words.js'

type Progress = NonNullable<OverviewMember['copying']>

/**
 * The running members that are receiving or shedding replicas. Such moves are healthy as long as they make progress.
 */
export class Moves {
  /** The progress of each member that is receiving replicas, by name. */
  readonly copying = new Map<string, Progress>()
  /** New members that have their replicas, and wait until no others are missing. */
  readonly #joining: string[] = []
  readonly #leaving: string[] = []
  /**
   * Whether the moves have stalled. Only a few replicas move at a time, so one member may wait long while another makes
   * progress.
   */
  readonly #isStalled: boolean

  constructor({ surveyed }: Facts, { members }: ClusterState) {
    const told = new Map(surveyed.map(({ name, copying }) => [name, copying]))
    const idle: boolean[] = []
    for (const { name, running, leaving } of members) {
      if (!running) continue
      const copying = told.get(name)
      if (copying !== undefined) idle.push(copying.isIdle)
      if (leaving) this.#leaving.push(name)
      else if (copying === undefined) continue
      else if (copying.done < copying.total) this.copying.set(name, { done: copying.done, total: copying.total })
      else this.#joining.push(name)
    }
    this.#isStalled = idle.length > 0 && idle.every(Boolean)
  }

  /** Whether a member is receiving replicas, and the moves are making progress. */
  isAdvancing(name: string): boolean {
    return !this.#isStalled && this.copying.has(name)
  }

  /** Sentences for the summary, each after a space. Empty if nothing moves, or if a finding says it. */
  get summary(): string {
    return this.#isStalled ? '' : this.#clauses.map((clause) => ` ${clause}.`).join('')
  }

  *findings(): Iterable<Finding> {
    if (!this.#isStalled) return
    yield {
      code: 'copying_stalled',
      severity: 'warning',
      what: `No progress for a minute or more: ${this.#clauses.join('; ')}.`,
      next: '"gokeydb members" says what the cluster waits for. Look for full disks and blocked connections, and for "snapshot" in the logs.'
    }
  }

  get #clauses(): string[] {
    const are = (names: readonly string[], doing: string): string[] =>
      names.length === 0 ? [] : [`${listed(names)} ${agreeing(names, 'is', 'are')} ${doing}`]
    const sum = (field: keyof Progress): number =>
      [...this.copying.values()].reduce((count, progress) => count + progress[field], 0)
    const together = this.copying.size > 1 ? ' in all' : ''
    return [
      ...are(
        [...this.copying.keys()],
        `receiving replicas, ${sum('done')} of ${counted(sum('total'), 'partition')}${together}`
      ),
      ...are(this.#joining, 'joining'),
      ...are(this.#leaving, 'leaving')
    ]
  }
}
