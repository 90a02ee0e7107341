import type { DiskEntry, DiskError } from '../../src/ports/index.js'
import { idOf } from './byte-map.js'

/** Faults of reads; the content of the disk does not change. */
export class ReadFaults {
  /** The error with which all reads fail, or undefined if reads succeed. */
  failure: DiskError | undefined
  /** How many bytes of a value a read returns, by the id of the value's key. */
  readonly #lengths = new Map<string, number>()

  /** From now on, reads of this key return only the first `length` bytes of its value. */
  shorten (key: Uint8Array, length: number): void {
    this.#lengths.set(idOf(key), length)
  }

  endShortReads (): void {
    this.#lengths.clear()
  }

  /** Returns the part of a value that a process gets. */
  value (key: Uint8Array, value: Uint8Array | undefined): Uint8Array | undefined {
    if (this.#lengths.size === 0 || value === undefined) return value
    const length = this.#lengths.get(idOf(key))
    return length === undefined ? value : value.subarray(0, length)
  }

  /** Returns the entries with the parts of their values that a process gets. */
  entries (entries: DiskEntry[]): DiskEntry[] {
    if (this.#lengths.size === 0) return entries
    return entries.map(({ key, value }) => ({ key, value: this.value(key, value) ?? value }))
  }
}
