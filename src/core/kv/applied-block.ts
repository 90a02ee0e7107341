import type { Bucket, Revision } from '../../base/index.ts'
import { atMs, compareBytes, SavedKeyCursor, storedValue } from '../../../protocols/kv/index.ts'
import type { Lead } from '../../../protocols/kv/index.ts'
import { expiryRecordKey, expiryIndexValue, parseRecordKey, recordText, valueRecordKey } from './record-keys.ts'
import type { KvWrite, StoredValue } from './types.ts'

/** The partition's state when a block is applied. */
interface ApplyContext extends Lead {
  readonly bucket: Bucket
  /** The revision that all keys changed by this block get. */
  readonly revision: Revision
  /** The partition's logged time, as Unix time in ms. */
  readonly timeMs: number
  /** Whether the bucket had no key on disk before the block, not even an expired or cleared one. */
  readonly wasEmpty: boolean
}

/** An applied block: its bytes in the log entry, and the offsets of the keys that it changed. */
export class AppliedBlock {
  readonly bucket: Bucket
  readonly wasEmpty: boolean
  /** The earliest expiry among the written keys, or Infinity. */
  earliestExpiryMs = Infinity
  readonly #context: ApplyContext
  readonly #cursor: SavedKeyCursor
  /** The byte offsets, within the encoded block, of the keys that it has changed. In ascending order. */
  readonly #offsets: number[] = []
  /** For each of them, `KvWrite.isOverwrite`. */
  readonly #isOverwrite: boolean[] = []
  /** For each database, the generation in which this block wrote its keys. */
  readonly #generations = new Map<number, number>()

  constructor(keys: Uint8Array, context: ApplyContext) {
    this.bucket = context.bucket
    this.wasEmpty = context.wasEmpty
    this.#context = context
    this.#cursor = new SavedKeyCursor(keys)
  }

  get keyCount(): number {
    return this.#offsets.length
  }

  /** The bytes of memory that this object retains. */
  get sizeBytes(): number {
    return this.#cursor.bytes.length
  }

  /** The new value of the key at the cursor. Undefined for a deletion, and if the key has expired. */
  valueOf(at: SavedKeyCursor): StoredValue | undefined {
    const { revision, timeMs } = this.#context
    const expiresAtMs = at.expiresAtMs === undefined ? undefined : atMs(at.expiresAtMs, this.#context)
    return at.isDeleted || (expiresAtMs ?? Infinity) <= timeMs
      ? undefined
      : storedValue(at.value, revision, expiresAtMs, undefined)
  }

  /** Records a change of the key at the cursor. Only for use while the block is being applied. */
  add({ start, database }: SavedKeyCursor, generation: number, isOverwrite: boolean, expiresAtMs = Infinity): void {
    this.#offsets.push(start)
    this.#isOverwrite.push(isOverwrite)
    this.#generations.set(database, generation)
    if (expiresAtMs < this.earliestExpiryMs) this.earliestExpiryMs = expiresAtMs
  }

  /**
   * Returns what this bulk write did to the record with the disk key `record`: its new `value`, which is undefined if
   * it was deleted. Returns undefined if the record was not changed. Does not find records of the expiry index.
   */
  find(record: Uint8Array): { readonly value: StoredValue | undefined } | undefined {
    const parsed = parseRecordKey(record)
    if (parsed.kind !== 'value' || this.#generations.get(parsed.database) !== parsed.generation) return undefined
    const { database, key } = parsed
    const at = this.#cursor
    for (let low = 0, high = this.#offsets.length; low < high;) {
      const middle = (low + high) >>> 1
      at.seek(this.#offsets[middle]!)
      const order = at.database - database || compareBytes(at.bytes, at.keyAt, at.valueAt, key, 0, key.length)
      if (order === 0) return { value: this.valueOf(at) }
      if (order < 0) low = middle + 1
      else high = middle
    }
    return undefined
  }

  /**
   * Calls `visit` once for each record that this bulk write changed, including records of the expiry index. An
   * undefined `value` is a deletion.
   */
  forEachRecord(visit: (record: Uint8Array, value: StoredValue | undefined, isOverwrite?: boolean) => void): void {
    const at = new SavedKeyCursor(this.#cursor.bytes)
    for (const [index, place] of this.#offsets.entries()) {
      at.seek(place)
      const record = valueRecordKey(at.database, this.#generations.get(at.database)!, at.key)
      const value = this.valueOf(at)
      visit(record, value, this.#isOverwrite[index])
      if (value?.expiresAtMs !== undefined)
        visit(expiryRecordKey(value.expiresAtMs, record), expiryIndexValue(value.value.length))
    }
  }

  /** Like `forEachRecord`, but yields each change as a `KvWrite`. */
  forEachWrite(visit: (write: KvWrite) => void): void {
    const { bucket } = this
    this.forEachRecord((key, value) => {
      visit({ bucket, key, text: recordText(bucket, key), value })
    })
  }
}

/** Finds the newest change that any of the applied `blocks` (oldest first) has made to a record. */
export function findInBlocks(
  blocks: readonly AppliedBlock[],
  bucket: Bucket,
  record: Uint8Array
): ReturnType<AppliedBlock['find']> {
  for (let at = blocks.length - 1; at >= 0; at--) {
    const block = blocks[at]!
    const found = block.bucket === bucket ? block.find(record) : undefined
    if (found !== undefined) return found
  }
  return undefined
}
