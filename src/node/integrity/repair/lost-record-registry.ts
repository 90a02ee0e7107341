import type { BucketRange } from '../../../base/index.ts'
import type { RecordName } from '../../partitions/index.ts'
import type { RepairContext } from '../context.ts'
import { holderOf } from './responses.ts'
import { readCopy } from './record-copies.ts'

/** The most lost records that are tracked. Beyond it the oldest is evicted, and is detected again when it is read. */
const COUNT_MAX = 10_000
/**
 * `LostRecordRegistry.list` rereads each lost record from the disk, to see whether it is still lost, at most once in
 * this many ms.
 */
const CHECK_EVERY_MS = 1000
/**
 * How long, in ms, the hole of a lost record is remembered after the record was overwritten. Other members may still
 * request it for their own repairs.
 */
const REPLACED_KEPT_MS = 60_000

export interface LostRecord extends RecordName {
  /**
   * Fingerprints (`Remains.id`) by which the lost record is recognized on disk: in its damaged form, and after a
   * placeholder has replaced it.
   */
  readonly ids: readonly string[]
  readonly hole: Uint8Array
  /** When the other members last responded to this node's request for a good copy of the lost record. */
  readonly atMs: number
}

/**
 * The records that this process has found to have no good copy on any replica. They are indexed by `recordText`, a
 * string made from the record's key.
 */
export class LostRecordRegistry {
  readonly #node: RepairContext
  readonly #records = new Map<string, LostRecord & { checkedMs: number }>()
  readonly #replaced = new Map<string, { readonly hole: Uint8Array; readonly untilMs: number }>()

  constructor(node: RepairContext) {
    this.#node = node
  }

  get(text: string): LostRecord | undefined {
    return this.#records.get(text)
  }

  set(text: string, record: LostRecord): void {
    this.#records.delete(text)
    if (this.#records.size >= COUNT_MAX) this.#records.delete(this.#records.keys().next().value!)
    this.#records.set(text, { ...record, checkedMs: record.atMs })
  }

  /**
   * Returns the hole of a record that is lost, or that stopped being lost within the last `REPLACED_KEPT_MS`.
   * @param text the record's disk key as a string
   */
  holeOf(text: string): Uint8Array | undefined {
    const replaced = this.#replaced.get(text)
    const isRecent = replaced !== undefined && this.#node.turn.nowMs < replaced.untilMs
    return this.#records.get(text)?.hole ?? (isRecent ? replaced.hole : undefined)
  }

  delete(text: string): void {
    const hole = this.#records.get(text)?.hole
    if (hole === undefined) return
    this.#records.delete(text)
    if (this.#replaced.size >= COUNT_MAX) this.#replaced.delete(this.#replaced.keys().next().value!)
    this.#replaced.set(text, { hole, untilMs: this.#node.turn.nowMs + REPLACED_KEPT_MS })
  }

  /**
   * Lists the records in a bucket range that were lost to disk damage. Also unregisters those that have been
   * overwritten since, because this class is not notified of writes.
   */
  list({ first, last }: BucketRange): RecordName[] {
    const node = this.#node
    const names: RecordName[] = []
    for (const [text, lost] of this.#records) {
      const { bucket, key } = lost
      if (bucket < first || bucket > last) continue
      let isGone = holderOf(node, bucket) === undefined || node.writeBuffer.get(bucket, key, text) !== undefined
      if (!isGone && node.turn.nowMs >= lost.checkedMs + CHECK_EVERY_MS) {
        lost.checkedMs = node.turn.nowMs
        const copy = readCopy(node, lost, true)
        isGone = copy.kind === 'damaged' ? !lost.ids.includes(copy.remains.id) : copy.kind !== 'failed'
      }
      if (isGone) this.delete(text)
      else names.push({ bucket, key })
    }
    return names
  }
}
