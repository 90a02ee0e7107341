import { DecodeError } from '../../../../base/index.ts'
import type { Bucket } from '../../../../base/index.ts'
import { decodeValueRecord } from '../../../../core/disk-format/index.ts'
import { findInBlocks, PageOverlay, recordText, treeRecordKey, treeRecordText } from '../../../../core/kv/index.ts'
import type { ChangeSet } from '../../../../core/kv/index.ts'
import { readChangedPart, readPart } from '../../../../core/redis/index.ts'
import type { DiffPosition, StoredCollection } from '../../../../core/redis/index.ts'
import type { ByteString, StoredValue } from '../../../../../protocols/kv/index.ts'
import { DamageError } from '../../../../ports/index.ts'
import type { Damage } from '../../../../ports/index.ts'
import type { FetchResult, FrozenState } from '../../../partitions/index.ts'

const NO_BYTES = new Uint8Array(0)

/** Replacements for damaged records, fetched from other replicas, by `recordText`. */
export type RepairedRecords = Map<string, FetchResult>

/** A record is damaged, and has to be fetched from another replica. */
export class DamagedRecordError extends Error {
  override readonly name = 'DamagedRecordError'
  readonly text: string
  readonly damage: Damage

  constructor(text: string, damage: Damage) {
    super(damage.reason)
    this.text = text
    this.damage = damage
  }
}

interface Stored extends StoredCollection {
  readonly bucket: Bucket
  readonly database: number
}

/** Reads single records of an export, and the collections that are made of them. */
export class ExportRecordReader {
  readonly #state: FrozenState
  #unflushed: ReadonlyMap<string, StoredValue | undefined> | undefined

  constructor(state: FrozenState) {
    this.#state = state
  }

  /**
   * Reads one part of a collection, starting at element `rank`. Undefined if no replica has a good copy of one of the
   * part's records.
   * @throws {DamagedRecordError | DiskError | DecodeError}
   */
  part(
    stored: Stored,
    rank: number,
    repaired: RepairedRecords,
    slewEndMs: number
  ): ReturnType<typeof readPart> | undefined {
    const { bucket, database } = stored
    try {
      return readPart(
        stored,
        (id) => this.record(bucket, treeRecordKey(database, id), repaired)?.value,
        rank,
        slewEndMs
      )
    } catch (error) {
      if (error instanceof DamagedRecordError && repaired.has(error.text)) return undefined
      throw error
    }
  }

  /**
   * Reads one part of a changed collection. Without `oldRoot`, its root at the earlier backup, it has all elements.
   * @throws as `record` does
   */
  changedPart(
    stored: Stored,
    oldRoot: ByteString | undefined,
    changes: ChangeSet,
    position: DiffPosition
  ): ReturnType<typeof readChangedPart> {
    const { bucket, database } = stored
    const treeRecord = (id: Uint8Array): Uint8Array | undefined =>
      this.record(bucket, treeRecordKey(database, id))?.value
    const earlier = (id: ByteString) => changes.before(treeRecordText(bucket, database, id))
    if (oldRoot !== undefined) return readChangedPart(stored, treeRecord, { root: oldRoot, earlier }, position)
    const { value, nextRank } = readPart(stored, treeRecord, position.rank, 0)
    return { value, next: nextRank === undefined ? undefined : { rank: nextRank, oldRank: 0 } }
  }

  /** @throws {DamagedRecordError | DiskError} */
  record(bucket: Bucket, record: Uint8Array, repaired?: RepairedRecords): StoredValue | undefined {
    const { writeBuffer, doubleBuffer, readView } = this.#state
    const text = recordText(bucket, record)
    this.#unflushed ??= new Map(Array.from(writeBuffer.unflushed, (write) => [write.text, write.value]))
    const unflushed = this.#unflushed.get(text)
    const key = doubleBuffer.dataKey(bucket, record)
    // Only increments read single keys, and they do not repair: the next attempt reads all keys instead.
    if (unflushed instanceof PageOverlay)
      return unflushed.over(decodeValueRecord(key, readView.get(key) ?? NO_BYTES).value)
    if (this.#unflushed.has(text)) return unflushed
    const inBlock = findInBlocks(writeBuffer.blocksOf(bucket), bucket, record)
    if (inBlock !== undefined) return inBlock.value
    const fetched = repaired?.get(text)
    if (fetched?.kind === 'record') return decodeValueRecord(key, fetched.record)
    let bytes: Uint8Array | undefined
    try {
      bytes = readView.get(key)
      return bytes && decodeValueRecord(key, bytes)
    } catch (error) {
      if (error instanceof DamageError) throw new DamagedRecordError(text, error.damage)
      if (error instanceof DecodeError)
        throw new DamagedRecordError(text, { key, reason: error.message, ...(bytes && { bytes }) })
      throw error
    }
  }
}
