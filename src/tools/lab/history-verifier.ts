import type { CheckCounts, ViolationKind } from '../../ports/index.ts'

const EXAMPLES_MAX = 5

export type WriteOutcome = 'acknowledged' | 'rejected' | 'unknown'

/** One write of the workload. Each key is written only once. */
export interface Write {
  readonly key: string
  readonly value: string
  readonly node: string
  readonly outcome: WriteOutcome
}

/**
 * Verifies the responses to the lab's workload. Each key is written once, so no later write can hide a lost one, and no
 * order of writes has to be searched. A read must begin after its write has ended, and end before the key is deleted.
 * `found` is the value that it got, or undefined for "no such key".
 */
export class HistoryVerifier {
  readonly #counts = {
    acknowledged: 0,
    rejected: 0,
    unknown: 0,
    reads: 0,
    foundAgain: 0,
    stayedAbsent: 0,
    unverified: 0
  }
  readonly #violations = { lost: 0, stale: 0, phantom: 0 }
  readonly #examples: string[] = []

  recordWrite({ outcome }: Write): void {
    this.#counts[outcome]++
  }

  read({ key, value, node: writer }: Write, node: string, found: string | undefined): void {
    this.#counts.reads++
    if (found !== value)
      this.#violate(
        'stale',
        `${node} reported that ${key} ${stateOf(found)}, after ${writer} had acknowledged its write`
      )
  }

  /**
   * Verifies the final read of a written key, made after the faults around the write are over. An acknowledged write
   * must be found, a rejected one must not, and one with an unknown outcome may or may not be.
   */
  recordAudit({ key, value, node, outcome }: Write, found: string | undefined): void {
    if (outcome === 'acknowledged') {
      if (found === value) this.#counts.foundAgain++
      else this.#violate('lost', `${key} ${stateOf(found)}, although ${node} acknowledged its write`)
    } else if (outcome === 'rejected') {
      if (found === undefined) this.#counts.stayedAbsent++
      else this.#violate('phantom', `${key} exists, although ${node} rejected its write as "unchanged"`)
    }
  }

  /**
   * Counts a write as unverified, because its key will never be read back. Writes with an unknown outcome are not
   * counted, because they could not be verified anyway.
   */
  recordUnverified({ outcome }: Write): void {
    if (outcome !== 'unknown') this.#counts.unverified++
  }

  counts(): CheckCounts {
    return { ...this.#counts, violations: { ...this.#violations }, examples: [...this.#examples] }
  }

  #violate(kind: ViolationKind, example: string): void {
    this.#violations[kind]++
    if (this.#examples.length < EXAMPLES_MAX) this.#examples.push(example)
  }
}

const stateOf = (found: string | undefined): string => (found === undefined ? 'is missing' : 'has another value')
