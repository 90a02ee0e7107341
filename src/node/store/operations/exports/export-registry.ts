/** The replica's side of a backup: gives out a frozen partition page by page (`src/tools/backup/DESIGN.md`). */
import { DecodeError, firstIdOf, isSameBatch, toBucket } from '../../../../base/index.ts'
import type { BatchId, Bucket, BucketRange } from '../../../../base/index.ts'
import { crc32, decodeRecordHeader, decodeValueRecord } from '../../../../core/disk-format/index.ts'
import {
  PartitionCounters,
  hasExpired,
  isBackupLock,
  markOf,
  parseRecordKey,
  VALUE_RECORDS_END,
  valueRecordRange
} from '../../../../core/kv/index.ts'
import type { ChangeSet } from '../../../../core/kv/index.ts'
import { tagBucket } from '../../../../core/placement/index.ts'
import { collectionTypeOf, encodeSavedKeys } from '../../../../../protocols/kv/index.ts'
import type { ExportPageQuery, HoldResult, SavedKey, StoredValue } from '../../../../../protocols/kv/index.ts'
import type { Damage, KeyRange } from '../../../../ports/index.ts'
import { DiskError, isReadError } from '../../../../ports/index.ts'
import {
  describeFetchFailure,
  failed,
  fetchAll,
  FETCHED_TOGETHER_MAX,
  monitorFreeSpace
} from '../../../partitions/index.ts'
import type {
  BucketRead,
  BucketResult,
  FetchResult,
  FrozenState,
  RequestQueue,
  RequestResult
} from '../../../partitions/index.ts'
import type { StoreContext } from '../../context.ts'
import { readChanges } from './changes-page.ts'
import { ExportRecordReader, DamagedRecordError } from './export-record-reader.ts'
import type { RepairedRecords } from './export-record-reader.ts'
import { spanOf } from '../scans/key-spans.ts'
import type { Timer } from '../../../timers.ts'

/** Each open group keeps a few MiB of unflushed writes in memory. A backup needs up to three. */
const HELD_COUNT_MAX = 16
/**
 * An export is released after this many ms without a read, because it pins overwritten data on disk. An export that is
 * never read, because its request was a duplicate or its response was lost, is released after `UNREAD_MS_MAX`.
 */
export const HELD_IDLE_MS_MAX = 60_000
const UNREAD_MS_MAX = 15_000
/** A page ends at about this many keys, or `PAGE_BYTES_MAX`. A larger one would block the event loop. */
const PAGE_COUNT_MAX = 2000
const PAGE_BYTES_MAX = 512 * 1024
/** A collection's bytes count this many times, because its trees are read synchronously. */
const PART_WEIGHT = 2
const CURSOR_HEAD_BYTES = 18
const NOTHING = new Uint8Array(0)
const FOREIGN_CURSOR = 'the cursor is not one of this export'

type Held = HoldResult & { readonly kind: 'hold' }

/** Exports that are renewed and released together: a single one, or all that one batch has opened on this node. */
interface ExportGroup {
  readonly batch: BatchId | undefined
  readonly exports: Held[]
  releaseAtMs: number
}

interface OpenExport {
  readonly group: ExportGroup
  readonly state: FrozenState
  readonly reader: ExportRecordReader
  readonly buckets: BucketRange
  /** A copy from when the export was opened. */
  readonly counts: PartitionCounters
  /** What has changed since earlier backups, by their marks. */
  readonly changes: ReadonlyMap<string, ChangeSet>
  /** Makes the replica's next export offer no changes. */
  readonly forgetChanges: () => void
  readonly isDiskFilling: () => boolean
  /** Has the replica replaced, if it still has a state whose damage is not limited to single records. */
  readonly onDamage: (reason: string) => void
  /** The last cursor that this node made in each bucket. Only then does a wrong count prove damage. */
  readonly ownCursors: Map<Bucket, Uint8Array>
}

/** Where a page of an export begins: at the record key `from`, after `passedCount` records of the bucket. */
interface ExportPosition {
  readonly bucket: Bucket
  readonly passedCount: number
  readonly from: Uint8Array
  /** Inside a collection: the number of its next part, and the rank of that part's first element. */
  readonly inside?: { readonly number: number; readonly rank: number }
}

const gone = (reason: string): RequestResult => failed('misrouted', reason)

function buildPage(keys: readonly SavedKey[], cursor?: Uint8Array): RequestResult {
  const bytes = encodeSavedKeys(keys)
  return { kind: 'query', result: { kind: 'export-page', keys: bytes, checksum: crc32(bytes), cursor }, ageMsMax: 0 }
}

/** The exports that this node holds. They stay valid whatever happens to their replicas. */
export class ExportRegistry {
  readonly #node: StoreContext
  readonly #held = new Map<number, OpenExport>()
  readonly #groups = new Set<ExportGroup>()
  readonly #timer: Timer
  #lastNumber: number

  constructor(node: StoreContext) {
    this.#node = node
    this.#lastNumber = firstIdOf(node.boot.generation)
    this.#timer = node.timers.add('release exports', (nowMs) => {
      for (const group of this.#groups) {
        if (nowMs >= group.releaseAtMs) this.#release(group)
        else this.#timer.startBy(group.releaseAtMs)
      }
    })
  }

  /**
   * Starts an export: pins a snapshot of the replica's state, from the bucket `first` onwards.
   * @param batch given if that batch has locked the partition. A repeated call then returns the same export
   * @throws {DiskError}
   */
  hold(queue: RequestQueue, first: Bucket, batch?: BatchId): Held | (RequestResult & { readonly kind: 'failed' }) {
    const {
      cluster: { selfMember },
      ranges,
      replicas,
      commit,
      turn
    } = this.#node
    if (selfMember === undefined) return failed('misrouted', 'this node is not a member')
    const group = (batch && this.#groupOf(batch)) ?? { batch, exports: [], releaseAtMs: 0 }
    const known = group.exports.find(({ buckets }) => buckets.first === first)
    if (known !== undefined) return known
    if (!this.#groups.has(group) && this.#groups.size >= HELD_COUNT_MAX)
      return failed('overloaded', `${HELD_COUNT_MAX} exports are held for backups already`)
    const {
      machine,
      machine: { sliceVersion },
      replica
    } = queue
    const counts = new PartitionCounters(machine.slice)
    const buckets = { first, last: counts.last }
    const exportNumber = ++this.#lastNumber
    const onDamage = (reason: string): void => {
      if (replicas.queueAt(buckets.first) === queue && replica.serves && machine.sliceVersion === sliceVersion)
        replica.readFailed(reason)
    }
    const { lock } = machine.counts
    const mark = isBackupLock(lock) && batch !== undefined ? markOf(lock) : undefined
    const changes = mark === undefined ? new Map<string, ChangeSet>() : machine.tracker.changes
    const state = ranges.freeze(buckets)
    this.#held.set(exportNumber, {
      group,
      state,
      reader: new ExportRecordReader(state),
      buckets,
      counts,
      changes,
      forgetChanges: () => machine.tracker.reset(),
      isDiskFilling: monitorFreeSpace(commit),
      onDamage,
      ownCursors: new Map()
    })
    const result: Held = {
      kind: 'hold',
      member: selfMember,
      exportNumber,
      buckets,
      partition: machine.partition,
      index: replica.group.appliedIndex,
      revision: machine.revision,
      timeMs: queue.timeMs,
      ...contentsOf(counts, buckets),
      ...(counts.hasCoordinatedWrites && { hasCoordinatedWrites: true }),
      ...(mark !== undefined && { mark, bases: [...changes.keys()] })
    }
    group.exports.push(result)
    group.releaseAtMs = turn.nowMs + UNREAD_MS_MAX
    this.#timer.startBy(group.releaseAtMs)
    this.#groups.add(group)
    return result
  }

  #groupOf(batch: BatchId): ExportGroup | undefined {
    return [...this.#groups].find((group) => isSameBatch(group.batch, batch))
  }

  /** Releases the exports of a batch that was aborted. No client knows them, and its retries would fill the limit. */
  releaseBatch(batch: BatchId): void {
    this.#release(this.#groupOf(batch))
  }

  /** Reads a page, or releases the export. After a failure other than `overloaded`, the export is lost. */
  respond(query: ExportPageQuery, settle: (result: RequestResult) => void): void {
    const { exportNumber, cursor, isRelease } = query
    const { ranges, repairs, turn } = this.#node
    const held = this.#held.get(exportNumber)
    const end = (result: RequestResult): void => {
      this.#release(held?.group)
      settle(result)
    }
    if (isRelease) return end(buildPage([]))
    if (held === undefined)
      return settle(gone(`its node has restarted, or it was released or not read for ${HELD_IDLE_MS_MAX / 1000} s`))
    if (held.isDiskFilling()) return end(gone('the disk of its node is getting full'))
    const buckets = {
      first: toBucket(Math.max(held.buckets.first, query.buckets.first)),
      last: toBucket(Math.min(held.buckets.last, query.buckets.last))
    }
    held.group.releaseAtMs = turn.nowMs + HELD_IDLE_MS_MAX
    this.#timer.startBy(held.group.releaseAtMs)
    if (query.since !== undefined) return settle(buildChangesPage(held, query.since, buckets, cursor))
    const place = decodeCursor(cursor, buckets)
    if (place === undefined) return settle(gone(FOREIGN_CURSOR))
    const reads = readsFrom(held.counts, { ...query, buckets }, place)
    if (reads.length === 0) return settle(buildPage([]))
    ranges.read(
      () => (this.#held.has(exportNumber) ? reads : []),
      (outcome) => {
        if (!this.#held.has(exportNumber)) return settle(gone('it was released'))
        if (outcome.kind === 'failed') {
          if (outcome.isDamage) held.onDamage(outcome.reason)
          return end(gone(outcome.reason))
        }
        const damages = outcome.results
          .flatMap(({ records }) => records.flatMap(({ damage }) => damage ?? []))
          .slice(0, FETCHED_TOGETHER_MAX)
        const repaired: RepairedRecords = new Map()
        const respond = (fetched: FetchResult[]): void => {
          if (!this.#held.has(exportNumber)) return settle(gone('it was released'))
          let page: RequestResult
          try {
            page = collect(held, { ...query, buckets }, place, reads, outcome.results, [...fetched], repaired)
          } catch (error) {
            if (error instanceof DamagedRecordError)
              return repairs.fetch(error.damage, 'backup', (found) => {
                repaired.set(error.text, found)
                if (found.kind === 'record' || found.kind === 'lost') respond(fetched)
                else settle(gone(describeFetchFailure(found)))
              })
            if (!(error instanceof DiskError || error instanceof DecodeError)) throw error
            if (error instanceof DecodeError || error.code !== 'closed') held.onDamage(error.message)
            return end(gone(error.message))
          }
          settle(page)
        }
        if (damages.length === 0) respond([])
        else fetchAll(repairs, damages, 'backup', respond)
      },
      held.state
    )
  }

  #release(group: ExportGroup | undefined): void {
    if (group === undefined || !this.#groups.delete(group)) return
    for (const { exportNumber } of group.exports) {
      this.#held.get(exportNumber)!.state.readView.close()
      this.#held.delete(exportNumber)
    }
  }
}

function buildChangesPage(held: OpenExport, since: string, buckets: BucketRange, cursor: Uint8Array): RequestResult {
  const changes = held.changes.get(since)
  if (changes === undefined) return gone('it does not know the changes since that backup')
  try {
    const page = readChanges(held, changes, buckets, cursor)
    return page === undefined ? gone(FOREIGN_CURSOR) : buildPage(page.keys, page.cursor)
  } catch (error) {
    if (!(error instanceof DamagedRecordError || isReadError(error))) throw error
    held.forgetChanges() // so the next attempt reads all keys, which repairs damage or reports it
    return gone(error.message)
  }
}

function contentsOf(counts: PartitionCounters, buckets: BucketRange): Pick<HoldResult, 'keyCount' | 'databases'> {
  const others = counts.entries.databases.filter(({ bucket, database }) => database > 0 && bucket >= buckets.first)
  const used = [{ database: 0, ...counts.amountOf(0, buckets) }, ...others].filter(({ keyCount }) => keyCount > 0)
  return {
    keyCount: used.reduce((sum, { keyCount }) => sum + keyCount, 0),
    databases: used.map(({ database }) => database).sort((a, b) => a - b)
  }
}

function encodeCursor({ bucket, passedCount, from, inside }: ExportPosition): Uint8Array {
  const cursor = Buffer.allocUnsafe(CURSOR_HEAD_BYTES + from.length)
  cursor.writeUIntBE(passedCount, cursor.writeUInt16BE(bucket), 6)
  cursor.writeUIntBE(inside?.rank ?? 0, cursor.writeUInt32BE(inside?.number ?? 0, 8), 6)
  cursor.set(from, CURSOR_HEAD_BYTES)
  return cursor
}

function decodeCursor(cursor: Uint8Array, { first, last }: BucketRange): ExportPosition | undefined {
  if (cursor.length === 0) return { bucket: first, passedCount: 0, from: NOTHING }
  const bytes = Buffer.from(cursor)
  const bucket = bytes.length < CURSOR_HEAD_BYTES ? -1 : bytes.readUInt16BE()
  if (bucket < first || bucket > last) return undefined
  const place = {
    bucket: toBucket(bucket),
    passedCount: bytes.readUIntBE(2, 6),
    from: bytes.subarray(CURSOR_HEAD_BYTES)
  }
  const inside = { number: bytes.readUInt32BE(8), rank: bytes.readUIntBE(12, 6) }
  return inside.number === 0 ? place : { ...place, inside }
}

const isUnfiltered = ({ database, prefix }: ExportPageQuery): boolean => database === undefined && prefix.length === 0

/** Returns a function that lists, in order, a bucket's record ranges for the export's database and prefix. */
function selectedRanges(counts: PartitionCounters, query: ExportPageQuery): (bucket: Bucket) => readonly KeyRange[] {
  if (isUnfiltered(query)) return () => [{ from: NOTHING, to: VALUE_RECORDS_END }]
  const { database: wanted, prefix } = query
  const [span, tagged] = [spanOf({ prefix }), tagBucket(prefix)]
  const others = counts.entries.databases.filter(({ database, keyCount }) => database > 0 && keyCount > 0)
  return (bucket) =>
    [
      ...((tagged ?? bucket) === bucket ? [0] : []),
      ...others.filter((each) => each.bucket === bucket).map(({ database }) => database)
    ]
      .filter((database) => (wanted ?? database) === database)
      .map((database) => valueRecordRange(database, counts.generation(bucket, database), span))
}

/** Plans the reads from `place` on, over the buckets that should fit in a page. What does not would be read twice. */
function readsFrom(counts: PartitionCounters, query: ExportPageQuery, place: ExportPosition): BucketRead[] {
  const rangesIn = selectedRanges(counts, query)
  const reads: BucketRead[] = []
  let remainingCount = Math.min(PAGE_COUNT_MAX, (PAGE_BYTES_MAX * counts.keyCount) / Math.max(1, counts.sizeBytes))
  for (let at: number = place.bucket; at <= query.buckets.last; at++) {
    const bucket = toBucket(at)
    if (counts.keyCountIn(bucket) === 0) continue
    const { from, passedCount } = bucket === place.bucket ? place : { from: NOTHING, passedCount: 0 }
    const ranges = rangesIn(bucket).filter(({ to }) => Buffer.compare(from, to) < 0)
    if (ranges.length > 0) remainingCount -= counts.keyCountIn(bucket) - passedCount
    if (remainingCount < 0 && reads.length > 0) break
    for (const range of ranges)
      reads.push({
        bucket,
        from: Buffer.compare(from, range.from) > 0 ? from : range.from,
        to: range.to,
        reverse: false,
        countMax: PAGE_COUNT_MAX,
        bytesMax: PAGE_BYTES_MAX,
        givesDamage: true
      })
  }
  // A large collection fills many pages, and each would otherwise read the following keys in vain.
  return place.inside === undefined ? reads : reads.map((read) => ({ ...read, countMax: 1 }))
}

/**
 * Builds one page of an export from the keys that were visible when the export was opened. A bucket that is read
 * completely must have as many records as its stored count says; otherwise records were lost.
 * @param fetched copies from other replicas for the first damaged records, in order. The page ends before any further
 * damaged record
 * @throws as `ExportRecordReader.part` does
 */
function collect(
  { counts, reader, onDamage, ownCursors }: OpenExport,
  query: ExportPageQuery,
  place: ExportPosition,
  reads: readonly BucketRead[],
  results: readonly BucketResult[],
  fetched: FetchResult[],
  repaired: RepairedRecords
): RequestResult {
  const keys: SavedKey[] = []
  let sizeBytes = 0
  let next: ExportPosition | undefined
  const isOwnPlace =
    (place.passedCount === 0 && place.from.length === 0) ||
    Buffer.compare(ownCursors.get(place.bucket) ?? NOTHING, query.cursor) === 0
  const isOwnCount = (bucket: Bucket): boolean => isUnfiltered(query) && (isOwnPlace || bucket !== place.bucket)
  const endInside = (end: ExportPosition): RequestResult => {
    if (isOwnCount(end.bucket)) ownCursors.set(end.bucket, encodeCursor(end))
    return buildPage(keys, encodeCursor(end))
  }
  for (const [at, { records, rest }] of results.entries()) {
    const { bucket } = reads[at]!
    let passedCount = bucket === place.bucket ? place.passedCount : 0
    for (const { key: record, stored: read, damage } of records) {
      if (sizeBytes >= PAGE_BYTES_MAX || (damage !== undefined && fetched.length === 0))
        return endInside({ bucket, passedCount, from: record })
      passedCount++
      const stored = damage === undefined ? read : toReplacement(damage, fetched.shift()!)
      if (typeof stored === 'string') return gone(stored)
      const parsed = parseRecordKey(record)
      if (
        parsed.kind !== 'value' ||
        parsed.generation !== counts.generation(bucket, parsed.database) ||
        hasExpired(stored, counts.timeMs)
      )
        continue
      const { database, key } = parsed
      const { value, expiresAtMs } = stored
      const type = collectionTypeOf(stored.typeTag)
      if (type === undefined || value === undefined) {
        keys.push({ bucket, database, key, value, expiresAtMs: value && expiresAtMs })
        sizeBytes += record.length + (value?.length ?? 0)
        continue
      }
      const isResumed = bucket === place.bucket && Buffer.compare(record, place.from) === 0
      for (let { number, rank } = (isResumed ? place.inside : undefined) ?? { number: 0, rank: 0 }; ; number++) {
        if (sizeBytes >= PAGE_BYTES_MAX)
          return endInside({ bucket, passedCount: passedCount - 1, from: record, inside: { number, rank } })
        const found = reader.part({ bucket, database, key, type, root: value }, rank, repaired, counts.slewEndMs)
        const part = { type, number, isLast: found?.nextRank === undefined }
        keys.push({ bucket, database, key, value: found?.value, expiresAtMs: found && expiresAtMs, part })
        sizeBytes += record.length + PART_WEIGHT * (found?.value.length ?? 0)
        if (found?.nextRank === undefined) break
        rank = found.nextRank
      }
    }
    if (rest !== undefined) return endInside({ bucket, passedCount, from: rest.from })
    if (isUnfiltered(query) && passedCount !== counts.keyCountIn(bucket)) {
      if (!isOwnCount(bucket)) return gone(FOREIGN_CURSOR)
      const reason = `the disk of its node has ${passedCount} of the ${counts.keyCountIn(bucket)} keys of bucket ${bucket}`
      onDamage(reason)
      return gone(reason)
    }
    if (isOwnCount(bucket)) ownCursors.delete(bucket)
    const following = reads[at + 1]
    if (following?.bucket === bucket) next = { bucket, passedCount, from: following.from }
    else if (bucket < query.buckets.last) next = { bucket: toBucket(bucket + 1), passedCount: 0, from: NOTHING }
    else next = undefined
    if (sizeBytes >= PAGE_BYTES_MAX || keys.length >= PAGE_COUNT_MAX) break
  }
  return buildPage(keys, next && encodeCursor(next))
}

/** The replacement for a damaged record, without a `value` if it is lost; or why the export has to end. */
function toReplacement(
  { key }: Damage,
  fetched: FetchResult
): (Omit<StoredValue, 'value'> & { readonly value?: Uint8Array }) | string {
  if (fetched.kind === 'record') return decodeValueRecord(key, fetched.record)
  return fetched.kind === 'lost' ? decodeRecordHeader(key, fetched.hole) : describeFetchFailure(fetched)
}
