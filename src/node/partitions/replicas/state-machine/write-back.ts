import {
  dataKey,
  encodeStringHead,
  encodeValueRecord,
  isSeparateValue,
  valueRecordParts
} from '../../../../core/disk-format/index.ts'
import { PageOverlay } from '../../../../core/kv/index.ts'
import type { AppliedBlock, StoredValue, UnflushedWrite, WriteBuffer } from '../../../../core/kv/index.ts'
import { MultipartPut, PagePut } from '../../../../ports/index.ts'
import type { DiskOperation } from '../../../../ports/index.ts'
import type { BucketDoubleBuffer } from '../../persistence/bucket-double-buffer.ts'
import type { GroupCommit } from '../../persistence/group-commit.ts'
import { indexOperation } from '../../persistence/key-index.ts'

/**
 * The memory that a dirty record takes besides its key and value. The same number is charged as the fixed cost of
 * encoding a record.
 */
export const DIRTY_OVERHEAD_BYTES = 256

interface WriteBackParts {
  readonly commit: GroupCommit
  readonly doubleBuffer: BucketDoubleBuffer
  readonly writeBuffer: WriteBuffer
}

/** The disk operation that stores a record, or deletes it if `value` is undefined. */
function encodeWrite(key: Uint8Array, value: StoredValue | undefined): DiskOperation {
  if (value === undefined) return { kind: 'delete', key }
  if (value instanceof PageOverlay)
    return new PagePut(key, value.takePages(), (rest) => encodeStringHead(key, value, rest))
  if (isSeparateValue(key, value)) return new MultipartPut(key, valueRecordParts(key, value))
  return { kind: 'put', key, value: encodeValueRecord(key, value) }
}

/** The operations that store an applied block on one side of its bucket. */
export function encodeBlock(block: AppliedBlock, isBack: boolean): DiskOperation[] {
  const operations: DiskOperation[] = []
  block.forEachRecord((record, value, isOverwrite) => {
    const key = dataKey(block.bucket, record, isBack)
    operations.push(encodeWrite(key, value))
    const indexed = isOverwrite === true ? undefined : indexOperation(key, value !== undefined)
    if (indexed !== undefined) operations.push(indexed)
  })
  return operations
}

/**
 * A partition's dirty records, frozen at one applied index, on their way to the disk. They can be encoded over several
 * turns while later entries are applied. Nothing reaches the disk before `commit`, which puts everything into one
 * batch.
 */
export class WriteBack {
  readonly #parts: WriteBackParts
  #writes: readonly UnflushedWrite[]
  #encoded: DiskOperation[] = []
  /** The changes of the key index that `#encoded` needs. */
  #indexed: Array<DiskOperation | undefined> = []
  readonly #metadata: readonly DiskOperation[]

  /**
   * @param metadata disk operations that store the deduplication sessions, key counts and applied index as of `writes`
   */
  constructor(parts: WriteBackParts, writes: readonly UnflushedWrite[], metadata: readonly DiskOperation[] = []) {
    this.#parts = parts
    this.#writes = writes
    this.#metadata = metadata
    parts.writeBuffer.freeze(writes)
  }

  /** The writes that are not in a disk batch yet: all of them until `commit` is called, and none afterwards. */
  get uncommitted(): readonly UnflushedWrite[] {
    return this.#writes
  }

  get isEncoded(): boolean {
    return this.#encoded.length === this.#writes.length
  }

  /**
   * Encodes further records, until their size reaches `bytesMax`. Each counts as `DIRTY_OVERHEAD_BYTES` more than its
   * own size.
   * @returns the bytes counted for these records
   */
  encode(bytesMax: number): number {
    let bytes = 0
    while (bytes < bytesMax && !this.isEncoded) {
      const { bucket, key, value, sizeBytes, isOverwrite } = this.#writes[this.#encoded.length]!
      const operation = encodeWrite(this.#parts.doubleBuffer.dataKey(bucket, key), value)
      this.#encoded.push(operation)
      if (!isOverwrite) this.#indexed.push(indexOperation(operation.key, value !== undefined))
      bytes += DIRTY_OVERHEAD_BYTES + sizeBytes
    }
    return bytes
  }

  /** Encodes the remaining records, and puts all records into the next disk batch. To be called at most once. */
  commit(): void {
    const { commit, writeBuffer } = this.#parts
    this.encode(Infinity)
    for (const operation of this.#encoded) commit.add(operation)
    for (const operation of this.#indexed) commit.add(operation)
    for (const operation of this.#metadata) commit.add(operation)
    if (this.#writes.length > 0) writeBuffer.store(this.#writes, commit.gathering)
    this.#writes = []
    this.#encoded = []
    this.#indexed = []
  }
}
