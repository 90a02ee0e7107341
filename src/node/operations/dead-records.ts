import type { Bucket } from '../../base/index.js'
import { EXPIRY_ORDER_END, expiryRecordKey, generationRange, parseRecordKey } from '../../core/kv/index.js'
import type { Removal } from '../../../protocols/kv/index.js'
import type { BucketRead, BucketResult } from '../persistence/range-reader.js'
import type { KvMachine } from '../replicas/kv-machine.js'

/** One round reads from at most this many buckets. */
const ROUND_BUCKETS_MAX = 64
/**
 * One entry removes values of about this many bytes in all, because every replica reads each value before it removes
 * it.
 */
const ROUND_BYTES_MAX = 1024 * 1024

/** How far a bucket's order by expiry was read. */
interface ExpiryCursor {
  /**
   * Everything before this record key is removed, or its removal is in the log. Reading on from here skips the
   * database's tombstones.
   */
  from: Uint8Array
  /** Nothing from there on ends before this time. */
  dueMs: number
  /** Whether the last read found more that has ended than it could take. */
  hasBacklog: boolean
}

/** Reads that find dead records, and the function that turns their results into removals. */
export interface Round {
  readonly reads: readonly BucketRead[]
  /** @throws {DecodeError} */
  removals(results: readonly BucketResult[]): Removal[]
}

/**
 * Finds the records of one partition that have ended, or belong to a database that was cleared. It holds one cursor for
 * each bucket, and no keys. The cursors assume that every removal it has returned gets applied. So it has to be
 * replaced if the master or the partition's buckets change.
 */
export class DeadRecords {
  readonly #machine: KvMachine
  readonly #expiries = new Map<Bucket, ExpiryCursor>()
  /** Where the old generations of a bucket's database are read on. */
  readonly #cleared = new Map<string, Uint8Array>()
  #roundCount = 0

  constructor(machine: KvMachine) {
    this.#machine = machine
  }

  /**
   * The buckets in which something may have ended by this time, the longest overdue first. Not to be called while a
   * round is being read.
   */
  dueBuckets(timeMs: number): Bucket[] {
    const { counts, newExpiries } = this.#machine
    for (const [bucket, expiresAtMs] of newExpiries) {
      const cursor = this.#cursor(bucket)
      const from = expiryRecordKey(expiresAtMs)
      if (Buffer.compare(from, cursor.from) < 0) cursor.from = from
      cursor.dueMs = Math.min(cursor.dueMs, expiresAtMs)
    }
    newExpiries.clear()
    const due = counts.entries.buckets
      .map(({ bucket }) => bucket)
      .filter((bucket) => this.#cursor(bucket).dueMs <= timeMs)
    return due.sort((left, right) => this.#cursor(left).dueMs - this.#cursor(right).dueMs)
  }

  #cursor(bucket: Bucket): ExpiryCursor {
    let cursor = this.#expiries.get(bucket)
    if (cursor === undefined) {
      cursor = { from: expiryRecordKey(0), dueMs: 0, hasBacklog: false }
      this.#expiries.set(bucket, cursor)
    }
    return cursor
  }

  /**
   * The next round of at most `countMax` removals, or undefined if nothing is dead. Ended and cleared keys take turns,
   * so that neither starves.
   */
  round(countMax: number): Round | undefined {
    if (this.#roundCount++ % 2 === 0) return this.#endedRound(countMax) ?? this.#clearedRound(countMax)
    return this.#clearedRound(countMax) ?? this.#endedRound(countMax)
  }

  #endedRound(countMax: number): Round | undefined {
    const { timeMs } = this.#machine.counts
    const due = this.dueBuckets(timeMs)
    if (due[0] === undefined) return undefined
    // Each bucket costs a seek, which takes as long as many removals. So a bucket that is known to have much gets a
    // round of its own.
    const buckets = due.slice(0, this.#cursor(due[0]).hasBacklog ? 1 : Math.min(ROUND_BUCKETS_MAX, countMax))
    // One record more than the bucket's share tells when the bucket is due again.
    const share = Math.floor(countMax / buckets.length) + 1
    const reads = buckets.map((bucket) => ({
      bucket,
      from: this.#cursor(bucket).from,
      to: EXPIRY_ORDER_END,
      reverse: false,
      countMax: share,
      bytesMax: ROUND_BYTES_MAX / buckets.length
    }))
    return {
      reads,
      removals: (results) => {
        const removals: Removal[] = []
        let bytes = 0
        for (const [at, { records, rest }] of results.entries()) {
          const bucket = buckets[at] as Bucket
          const cursor = this.#cursor(bucket)
          const isStopped = records.some(({ key, stored }) => {
            const parsed = parseRecordKey(key)
            if (parsed.kind !== 'expiry') return false
            cursor.from = Uint8Array.from(key)
            cursor.dueMs = parsed.expiresAtMs
            if (parsed.expiresAtMs > timeMs || removals.length === countMax || bytes >= ROUND_BYTES_MAX) return true
            bytes += parsed.record.length + stored.value.reduce((size, byte) => size * 0x100 + byte, 0)
            removals.push({ bucket, record: parsed.record })
            return false
          })
          cursor.hasBacklog = cursor.dueMs <= timeMs && (isStopped || rest !== undefined)
          if (isStopped) continue
          cursor.from = rest?.from ?? EXPIRY_ORDER_END
          if (rest === undefined) cursor.dueMs = Infinity
        }
        return removals
      }
    }
  }

  #clearedRound(countMax: number): Round | undefined {
    const { counts } = this.#machine
    if (counts.clearedCount === 0) return undefined
    const chosen: Array<BucketRead & { readonly id: string }> = []
    let left = countMax
    for (const { bucket, database, generation, clearedCount } of counts.entries.databases) {
      if (left === 0 || chosen.length === ROUND_BUCKETS_MAX) break
      if (clearedCount === 0) continue
      const id = `${bucket} ${database}`
      const { from, to } = generationRange(database, 0, generation - 1)
      const count = Math.min(left, clearedCount)
      left -= count
      chosen.push({
        id,
        bucket,
        from: this.#cleared.get(id) ?? from,
        to,
        reverse: false,
        countMax: count,
        bytesMax: (ROUND_BYTES_MAX * count) / countMax
      })
    }
    return {
      reads: chosen,
      removals: (results) =>
        chosen.flatMap(({ id, bucket }, at) => {
          const { records, rest } = results[at] as BucketResult
          if (rest === undefined) this.#cleared.delete(id)
          else this.#cleared.set(id, rest.from)
          return records.map(({ key }) => ({ bucket, record: key }))
        })
    }
  }
}
