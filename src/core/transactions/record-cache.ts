import { unlessUndecodable, type Bucket } from '../../base/index.ts'
import { FETCH_BYTES_MAX, FETCH_RECORD_COUNT_MAX } from '../../../protocols/kv/index.ts'
import type { ByteString, LockedRecord, RecordName, RecordType } from '../../../protocols/kv/index.ts'
import { decodeRoot, TreeNode } from '../redis/index.ts'

/** The most bytes of values that one pass fetches before they are needed. */
const PREFETCHED_BYTES_MAX = 1024 * 1024

/** The memory that a cached record takes besides its name and value, in bytes. */
const OVERHEAD_BYTES = 200

/** How many siblings on each side are fetched with a tree record. The number grows with each miss below one node. */
const SIBLING_COUNT = { first: 2, factor: 8 } as const

/** Ends a request that cannot continue until a record is fetched. */
export class MissingRecordError extends Error {
  override readonly name = 'MissingRecordError'
}

export const recordId = (type: RecordType, bucket: Bucket, name: ByteString): string =>
  type === 'key' ? `k${name}` : `${type[0]}${bucket} ${name}`

/** The records that one fetched tree node refers to. */
interface SiblingGroup {
  readonly ids: readonly ByteString[]
  /** Their height in the tree, or -1 for large elements. */
  readonly height: number
  prefetchCount: number
}

/** The records that a batch has fetched from its participants, and those that it has to fetch next. */
export class RecordCache {
  sizeBytes = 0
  readonly #records = new Map<string, LockedRecord>()
  readonly #misses = new Map<string, RecordName>()
  readonly #prefetches = new Map<string, RecordName>()
  readonly #withoutValues = new Map<string, RecordName>()
  /** Roots and tree records, which are parsed only once a tree record is missed. */
  #unparsed: Array<readonly [name: RecordName, text: ByteString]> = []
  readonly #siblings = new Map<string, SiblingGroup>()

  /** Whether the misses fill a fetch request. */
  get hasManyMisses(): boolean {
    return this.#misses.size >= FETCH_RECORD_COUNT_MAX
  }

  get(id: string): LockedRecord | undefined {
    return this.#records.get(id)
  }

  /** Adds a participant's response. The arrays have the same order. */
  add(names: readonly RecordName[], records: readonly LockedRecord[]): void {
    for (const [at, name] of names.entries()) {
      const record = records[at]
      if (record === undefined) return
      const { text, typeTag, sizeBytes, isLost } = record
      const id = recordId(name.type, name.bucket, name.name)
      this.#records.set(id, record)
      this.sizeBytes += OVERHEAD_BYTES + id.length + (text?.length ?? 0)
      if (text === undefined && sizeBytes !== undefined && !isLost) this.#withoutValues.set(id, name)
      else this.#withoutValues.delete(id)
      if (text !== undefined && (typeTag !== undefined || name.type === 'tree')) this.#unparsed.push([name, text])
    }
  }

  /** Frees the memory. The buckets are locked, so any record can be fetched again. */
  clear(): void {
    for (const map of [this.#records, this.#withoutValues, this.#siblings]) map.clear()
    this.#unparsed = []
    this.sizeBytes = 0
  }

  /** Notes that a record or its value has to be fetched, and which others will probably be needed after it. */
  addMiss(name: RecordName): void {
    const id = recordId(name.type, name.bucket, name.name)
    if (this.#misses.has(id)) return
    this.#misses.set(id, name)
    if (!name.needsValue && name.type === 'tree') this.#prefetchSiblings(id, name)
  }

  /** Removes the misses, and returns as many as may be fetched at a time, beginning with the first. */
  takeMisses(): RecordName[] {
    if ([...this.#misses.values()].some(({ needsValue }) => needsValue)) this.#prefetchValues()
    for (const [id, name] of this.#prefetches) if (!this.#misses.has(id)) this.#misses.set(id, name)
    const names: RecordName[] = []
    let bytes = 0
    for (const [id, name] of this.#misses) {
      if (names.length === FETCH_RECORD_COUNT_MAX || bytes >= FETCH_BYTES_MAX) break
      names.push(name)
      bytes += this.#sizeOf(id)
    }
    this.#misses.clear()
    this.#prefetches.clear()
    return names
  }

  #sizeOf(id: string): number {
    return this.#records.get(id)?.sizeBytes ?? 0
  }

  /** Prefetches the smallest values, which save the most passes for their bytes. */
  #prefetchValues(): void {
    let bytes = 0
    for (const [id, name] of [...this.#withoutValues].sort(([a], [b]) => this.#sizeOf(a) - this.#sizeOf(b))) {
      if (this.#misses.has(id)) continue
      if ((bytes += this.#sizeOf(id)) > PREFETCHED_BYTES_MAX) return
      this.#prefetches.set(id, { ...name, needsValue: true })
    }
  }

  #prefetchSiblings(missedId: string, { bucket, name: missed }: RecordName): void {
    // A malformed node fails only the requests that read it.
    for (const [name, text] of this.#unparsed.splice(0))
      unlessUndecodable(() => {
        for (const node of this.#parse(name, text)) this.#addSiblings(name.bucket, node)
      })
    const group = this.#siblings.get(missedId)
    if (group === undefined) return
    const at = group.ids.indexOf(missed)
    for (const name of group.ids.slice(Math.max(0, at - group.prefetchCount), at + 1 + group.prefetchCount)) {
      const id = recordId('tree', bucket, name)
      if (!this.#records.has(id)) this.#prefetches.set(id, { type: 'tree', bucket, name, needsValue: false })
    }
    group.prefetchCount *= SIBLING_COUNT.factor
  }

  #parse({ type, bucket, name }: RecordName, text: ByteString): readonly TreeNode[] {
    if (type === 'key') return decodeRoot(text).nodes
    const height = this.#siblings.get(recordId(type, bucket, name))?.height ?? -1
    return height < 0 ? [] : [new TreeNode(text, height)]
  }

  #addSiblings(bucket: Bucket, node: TreeNode): void {
    const ids: ByteString[] = []
    for (let at = 0; at < node.length; at++) if (node.height > 0 || node.isReferenceAt(at)) ids.push(node.idAt(at))
    const group = { ids, height: node.height - 1, prefetchCount: SIBLING_COUNT.first }
    for (const id of ids) this.#siblings.set(recordId('tree', bucket, id), group)
  }
}
