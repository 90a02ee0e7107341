import { DiskError, touches } from '../../src/ports/index.ts'
import type { Disk, DiskOperation, KeyRange, RangeRead, RangeResult } from '../../src/ports/index.ts'
import { ByteMap, idOf } from '../disk/byte-map.ts'
import { readRanges } from '../disk/range-reads.ts'
import { ReadFaultInjector } from '../disk/read-fault-injector.ts'

export class Violation extends Error {
  constructor(invariant: 'durability' | 'reads' | 'errors' | 'progress' | 'space', text: string) {
    super(`${invariant}: ${text}`)
  }
}

type Reader = Pick<Disk, 'get' | 'peek' | 'getPart'>

const isSame = (one: Uint8Array | undefined, other: Uint8Array | undefined): boolean =>
  one === undefined || other === undefined ? one === other : Buffer.compare(one, other) === 0
const formatResults = (results: readonly RangeResult[]): string =>
  results
    .map(
      ({ entries, isExhausted }) => `${entries.map(({ key, value }) => idOf(key) + idOf(value)).join()} ${isExhausted}`
    )
    .join()

/** A reference model of the disk: its acknowledged contents and pending writes. Its checks throw a `Violation`. */
export class DiskModel {
  acknowledged = new ByteMap()
  /** The unacknowledged batches, oldest first. */
  readonly batches: Array<readonly DiskOperation[]> = []
  readonly clears = new Set<KeyRange>()
  /** Whether a file was damaged, so that `corrupt` is a legitimate error. */
  isDamaged = false

  written(batch: readonly DiskOperation[]): void {
    if (this.batches.shift() !== batch)
      throw new Violation('durability', 'a batch was acknowledged before an earlier one')
    this.acknowledged.apply(batch)
  }

  cleared(range: KeyRange): void {
    this.clears.delete(range)
    this.acknowledged.apply(this.acknowledged.entries(range).map(({ key }) => ({ kind: 'delete', key })))
  }

  /** Checks that a disk error is expected: it was injected, or it reports corruption and names the file. */
  checkError(error: unknown): void {
    if (!(error instanceof DiskError)) throw error
    if (
      error.message !== 'planted' &&
      !(this.isDamaged && error.code === 'corrupt' && /segment \d+/.test(error.message))
    )
      throw new Violation('errors', `${error.code}: ${error.message}`)
  }

  /** Reads a key. Returns null if the read fails with an expected error. */
  #read(disk: Reader, key: Uint8Array): Uint8Array | undefined | null {
    try {
      return disk.get(key)
    } catch (error) {
      this.checkError(error)
      return null
    }
  }

  /**
   * The contents that readers must see now. A pending range deletion may be partly done, so `disk` is read to find out
   * which of its keys are already gone.
   */
  visible(disk: Reader): ByteMap {
    const visible = this.acknowledged.fork()
    for (const range of this.clears)
      visible.apply(
        visible
          .entries(range)
          .filter(({ key }) => this.#read(disk, key) === undefined)
          .map(({ key }) => ({ kind: 'delete', key }))
      )
    return visible
  }

  checkGet(disk: Reader, expected: ByteMap, key: Buffer): void {
    this.#checkParts(disk, expected.get(key), key)
    const found = this.#read(disk, key)
    if (found !== null && !isSame(found, expected.get(key)))
      throw new Violation('reads', `key ${key.toString('hex')} does not have its acknowledged value`)
  }

  /** Reads a value in parts that begin and end anywhere in a page. The disk may decline each of them. */
  #checkParts(disk: Reader, expected: Uint8Array | undefined, key: Buffer): void {
    try {
      const found = disk.peek?.(key)
      const restBytes = found === undefined || found instanceof Uint8Array ? 0 : found.restBytes
      for (let start = 0, end = 1; start < restBytes; start = end, end = Math.min(restBytes, 2 * end + 1)) {
        const part = disk.getPart?.(key, start, end)
        if (part !== undefined && !isSame(part, expected?.subarray(-restBytes).subarray(start, end)))
          throw new Violation('reads', `a part of key ${key.toString('hex')} does not have its acknowledged bytes`)
      }
    } catch (error) {
      this.checkError(error)
    }
  }

  checkRanges(found: readonly RangeResult[] | DiskError, expected: ByteMap, reads: readonly RangeRead[]): void {
    if (found instanceof DiskError) this.checkError(found)
    else if (formatResults(found) !== formatResults(readRanges(expected, new ReadFaultInjector(), reads)))
      throw new Violation('reads', 'a range does not have the entries of its moment')
  }

  /**
   * Checks the disk after a crash: it must have all acknowledged writes, and all or none of the next batch. Pending
   * clears may be partly done.
   * @returns false if damage makes the outcome undecidable
   */
  checkRestart(disk: Reader, keys: readonly Buffer[]): boolean {
    const found = keys.map((key) => ({ key, value: this.#read(disk, key) }))
    const next = this.batches[0] ?? []
    const withNext = this.acknowledged.fork()
    withNext.apply(next)
    const mayBeCleared = (key: Buffer): boolean => [...this.clears].some((range) => touches([{ key }], range))
    const wrongIn = (state: ByteMap): Buffer | undefined =>
      found.find(
        ({ key, value }) =>
          value !== null && !isSame(value, state.get(key)) && !(value === undefined && mayBeCleared(key))
      )?.key
    const wrong = wrongIn(this.acknowledged)
    if (wrong !== undefined && wrongIn(withNext) !== undefined)
      throw new Violation(
        'durability',
        `after a restart, key ${wrong.toString('hex')} does not have its acknowledged value`
      )
    this.acknowledged.apply(
      found.flatMap(({ key, value }): DiskOperation[] =>
        value === null ? [] : [value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value }]
      )
    )
    this.batches.length = 0
    this.clears.clear()
    return !found.some(({ key, value }) => value === null && next.some((operation) => key.equals(operation.key)))
  }
}
