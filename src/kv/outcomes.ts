import { assert, type Revision } from '../base/index.js'
import type { CommandResult } from '../../protocols/kv/index.js'

/** The effect of a command: 0 if it set the key, 1 if it deleted the key, 2 if it found no key to delete. */
export type OutcomeKind = 0 | 1 | 2

/** A result that can be stored. `expired` is never stored: it means that the result was dropped. */
export type KeptResult = Exclude<CommandResult, { readonly kind: 'expired' }>

/**
 * The results of the commands that came from one node (its session), sorted by sequence number. They are kept so that a retried command is not
 * applied twice. There may be thousands, and all are read each time the session is written to disk. So they are stored as three arrays instead of
 * objects. Commands mostly arrive in order, so a new result is usually added at the end.
 */
export class Outcomes {
  readonly #sequences: number[] = []
  readonly #revisions: number[] = []
  readonly #kinds: OutcomeKind[] = []

  clone (): Outcomes {
    const copy = new Outcomes()
    copy.#sequences.push(...this.#sequences)
    copy.#revisions.push(...this.#revisions)
    copy.#kinds.push(...this.#kinds)
    return copy
  }

  get count (): number {
    return this.#sequences.length
  }

  /** This method and the next two read the result at a position from 0 to count - 1. They are used to encode the session. */
  sequenceAt (position: number): number {
    return this.#sequences[position] as number
  }

  revisionAt (position: number): number {
    return this.#revisions[position] as number
  }

  kindAt (position: number): OutcomeKind {
    return this.#kinds[position] as OutcomeKind
  }

  get (sequence: number): KeptResult | undefined {
    const position = this.#positionOf(sequence)
    if (this.#sequences[position] !== sequence) return undefined
    const revision = this.#revisions[position] as Revision
    const kind = this.#kinds[position]
    return kind === 0 ? { kind: 'set', revision } : { kind: 'delete', deleted: kind === 1, revision }
  }

  /** @param sequence must not have a result yet */
  add (sequence: number, kind: OutcomeKind, revision: number): void {
    const last = this.count === 0 ? -1 : this.sequenceAt(this.count - 1)
    if (sequence > last) {
      this.#sequences.push(sequence)
      this.#revisions.push(revision)
      this.#kinds.push(kind)
      return
    }
    const position = this.#positionOf(sequence)
    assert(this.#sequences[position] !== sequence, `sequence ${sequence} has a result already`)
    this.#sequences.splice(position, 0, sequence)
    this.#revisions.splice(position, 0, revision)
    this.#kinds.splice(position, 0, kind)
  }

  /** Removes every sequence number below `floor`. */
  dropBelow (floor: number): void {
    this.dropLowest(this.#positionOf(floor))
  }

  /** Removes the `count` lowest sequence numbers. */
  dropLowest (count: number): void {
    if (count === 0) return
    this.#sequences.splice(0, count)
    this.#revisions.splice(0, count)
    this.#kinds.splice(0, count)
  }

  /** The position of the first sequence number that is not lower than `sequence`. */
  #positionOf (sequence: number): number {
    let low = 0
    let high = this.#sequences.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#sequences[middle] as number) < sequence) low = middle + 1
      else high = middle
    }
    return low
  }
}
