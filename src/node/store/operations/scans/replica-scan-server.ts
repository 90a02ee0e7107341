import { BUCKET_COUNT, toBucket, Semaphore } from '../../../../base/index.ts'
import type { Bucket, BucketRange } from '../../../../base/index.ts'
import { INDEX_SHARD_BUCKETS, parseDataKey } from '../../../../core/disk-format/index.ts'
import { clientKeyOf, hasExpired, recordText, valueRecordRange } from '../../../../core/kv/index.ts'
import { foundBytes, withClusterExpiry } from '../../../../../protocols/kv/index.ts'
import type { ScanQuery, ScanResult } from '../../../../../protocols/kv/index.ts'
import type { Damage } from '../../../../ports/index.ts'
import type { StoreContext } from '../../context.ts'
import { failed, MOVED } from '../../../partitions/index.ts'
import type {
  BucketRecord,
  BucketResult,
  PendingRead,
  RangeOutcome,
  ReadMoment,
  RequestQueue,
  RequestResult
} from '../../../partitions/index.ts'
import { BucketReader } from './bucket-reader.ts'
import type { PlannedRead } from './bucket-reader.ts'
import { BucketWalk, pageOfWalk } from './bucket-walk.ts'
import { IndexReader } from './index-reader.ts'
import type { SourceRead, SourceResult } from './index-reader.ts'
import type { ListingCache } from './listing-cache.ts'
import { PageMerge } from './page-merge.ts'
import type { RunRead } from './page-merge.ts'

/**
 * Concurrency limits for scans. Each running scan holds up to one page. `runningMax` is twice the `RangeReader`'s
 * concurrent disk jobs; further scans would only queue there.
 */
const CONCURRENCY = { runningMax: 8, waitingMax: 4096 }
/**
 * A scan returns a partial page after this many ms, or a quarter of its timeout if that is less. So a long run of
 * expired keys neither keeps other scans waiting nor makes the requesting node believe that its request was lost. The
 * timer starts only after the first read of every bucket. With large values those reads are slow, and stopping right
 * after them would return just one key and waste the rest.
 */
const BUSY_MS_MAX = 200
/**
 * A scan may make this many successive batches of disk reads before its time limit forces a partial result, unless it
 * finds expired keys. On a busy node, stopping earlier would only waste the reads already made.
 */
const USUAL_ROUNDS_MAX = 4

/**
 * A page of scan results with this many bytes counts as large. Only one large page is served per turn, because writing
 * it to the client takes as long as hundreds of other requests.
 */
const LARGE_PAGE_BYTES = 256 * 1024

/** A query for at most this many buckets reads each of them: the key index would mostly list others. */
const UNINDEXED_BUCKETS_MAX = 4
/** A listing counts as long if a later page requests this many keys for each bucket. */
const LONG_PAGE_BUCKET_KEYS = 4
/** A seek in a bucket takes about as long as it takes to skip this many keys of the index. */
const SEEK_KEYS = 32
/**
 * A page in any order is taken from a listing of its whole span, if that has at most so many keys for each bucket, and
 * for each key of the page. With more, a walk over the buckets is faster.
 */
const SPARSE_KEYS_MAX = { perBucket: 2, perPageKey: 16 }

/** A scan waits for the repair of this many records at a time. */
const REPAIRS_MAX = 1024

type DamagedRecord = BucketRecord & { readonly bucket: Bucket; readonly damage: Damage }

const isDamaged = (record: BucketRecord): record is BucketRecord & { readonly damage: Damage } =>
  record.damage !== undefined

/** A scan query that has reached a replica. */
interface ScanTask {
  readonly queue: RequestQueue
  readonly work: PendingRead
  readonly query: ScanQuery
  readonly moment: ReadMoment
}

/** Serves the scan queries that reach this node's replicas. */
export class ReplicaScanServer {
  readonly #node: StoreContext
  readonly #listings: ListingCache
  readonly #permits = new Semaphore((held) => held < CONCURRENCY.runningMax)
  /**
   * Callbacks that each deliver one large page of a scan. Until its callback has run, a scan still counts against the
   * concurrency limit.
   */
  readonly #largePages: Array<() => void> = []
  /** `readBytes` is the total size of the keys and values that scans have read from the disk. */
  readonly totals = { readBytes: 0 }

  constructor(node: StoreContext, listings: ListingCache) {
    this.#node = node
    this.#listings = listings
  }

  /**
   * Runs a scan, or queues it if too many are running, and passes the result to `task.work.settle`. The replica must
   * already be up to date enough for the query's consistency level.
   */
  respond(task: ScanTask): void {
    const { sliceVersion } = task.queue.machine
    if (this.#permits.waitingCount >= CONCURRENCY.waitingMax)
      return task.work.settle(failed('overloaded', `${CONCURRENCY.waitingMax} scans are waiting for the disk`))
    const resume = (): void => {
      new ReplicaScan(this.#node, this.#listings, this.totals, task, sliceVersion, (result) => {
        const respond = (): void => {
          if (task.moment.isLocal || !task.queue.reads.pageWaitsForTime(task.work, firstExpiryMs(result)))
            task.work.settle(withClusterExpiries(result, task.queue.machine.counts.slewEndMs))
          this.#permits.release(1)
        }
        if (pageBytes(result) < LARGE_PAGE_BYTES) respond()
        else if (this.#largePages.push(respond) === 1) this.#inNextTurn()
      }).begin()
    }
    this.#permits.acquire(1, { resume })
  }

  deliverLargePage(): void {
    const respond = this.#largePages.shift()
    if (this.#largePages.length > 0) this.#inNextTurn()
    respond?.()
  }

  #inNextTurn(): void {
    this.#node.turn.input({ kind: 'work-done', completion: { kind: 'large-page-due' } })
  }
}

const pageBytes = (response: RequestResult): number =>
  response.kind === 'query' && response.result.kind === 'scan'
    ? response.result.keys.reduce((sum, found) => sum + foundBytes(found), 0)
    : 0

/** The earliest expiry among the keys of a response, or Infinity. */
function firstExpiryMs(response: RequestResult): number {
  if (response.kind !== 'query' || response.result.kind !== 'scan') return Infinity
  return response.result.keys.reduce((least, { expiresAtMs = Infinity }) => Math.min(least, expiresAtMs), Infinity)
}

function withClusterExpiries(response: RequestResult, slewEndMs: number): RequestResult {
  if (slewEndMs === 0 || response.kind !== 'query' || response.result.kind !== 'scan') return response
  const keys = response.result.keys.map((found) => withClusterExpiry(found, slewEndMs))
  return { ...response, result: { ...response.result, keys } }
}

const bucketsIn = ({ first, last }: BucketRange): Bucket[] =>
  Array.from({ length: last - first + 1 }, (_, at) => toBucket(first + at))

const toSourceResult = ({ records, rest, last }: BucketResult): SourceResult => ({
  records,
  isExhausted: rest === undefined,
  after: rest && last && clientKeyOf(last)
})

/** Whether the key index is likely to be faster than a seek in each of these buckets (`src/node/store/operations/DESIGN.md`, "Scans"). */
function usesIndex({ query, queue }: ScanTask, { first, last }: BucketRange): boolean {
  const { database, after, countMax } = query
  const bucketCount = last - first + 1
  // The index lists the keys of a cleared database until they are removed.
  if (database !== 0 || bucketCount <= UNINDEXED_BUCKETS_MAX || queue.machine.counts.clearedCount > BUCKET_COUNT)
    return false
  // In a long listing, a part of a shard is read faster bucket by bucket, without the keys of the other parts.
  return bucketCount >= INDEX_SHARD_BUCKETS || after === undefined || countMax < LONG_PAGE_BUCKET_KEYS * bucketCount
}

/**
 * One scan query at a replica, from its first disk reads to its response. The reads are made in rounds, and each round
 * sees the replica's state at one moment.
 */
class ReplicaScan {
  readonly #node: StoreContext
  readonly #listings: ListingCache
  readonly #reader: BucketReader
  readonly #totals: ReplicaScanServer['totals']
  readonly #task: ScanTask
  readonly #sliceVersion: number
  readonly #done: (result: RequestResult) => void
  /** The buckets that the response covers. */
  readonly #buckets: BucketRange
  /** Set if a page in byte order is read through the key index. */
  #index: IndexReader | undefined
  #page!: PageMerge<BucketRange> | BucketWalk
  #pauseAtMs: number
  #hasResult = false
  #hasListedSpan = false
  /** The ids (`recordText`) of the records that this scan has found to be damaged beyond repair. */
  readonly #lost = new Set<string>()
  #roundCount = 0

  constructor(
    node: StoreContext,
    listings: ListingCache,
    totals: ReplicaScanServer['totals'],
    task: ScanTask,
    sliceVersion: number,
    done: (result: RequestResult) => void
  ) {
    this.#node = node
    this.#listings = listings
    this.#reader = new BucketReader(listings, task.queue, task.query)
    this.#totals = totals
    this.#task = task
    this.#sliceVersion = sliceVersion
    this.#done = done
    const { query, queue, work } = task
    const { first } = query.buckets
    // The replica may have lost the buckets, in which case `begin` reads nothing.
    this.#buckets = { first, last: toBucket(Math.max(first, Math.min(query.buckets.last, queue.machine.counts.last))) }
    if (query.order === 'bytes' && usesIndex(task, this.#buckets)) this.#index = new IndexReader(node)
    this.#pauseAtMs = node.turn.nowMs + (work.deadlineMs - node.turn.nowMs) / 4
  }

  begin(): void {
    if (!this.#isValid) return this.#done(failed('misrouted', MOVED))
    const { query, queue } = this.#task
    if (query.order === 'bytes') return this.#merge()
    if (this.#buckets.first === this.#buckets.last) this.#withKeys([this.#buckets])
    this.#page = new BucketWalk(query, this.#buckets, (bucket) => queue.machine.counts.keyCountIn(bucket))
    this.next()
  }

  /** Begins a page in byte order. */
  #merge(): void {
    const sources =
      this.#index === undefined ? bucketsIn(this.#buckets).map((first) => ({ first, last: first })) : [this.#buckets]
    this.#page = new PageMerge(this.#task.query, this.#withKeys(sources))
    this.next()
  }

  /**
   * If the walk finds so few keys that most seeks are in vain, lists the whole span in byte order, and takes the page
   * from that. If such a listing is cached, the walk need not find that out. The listing covers the partition, so that all pages use one cached range. The walk continues if the
   * listing fails or is incomplete.
   * @returns whether the listing has begun
   */
  #listsSparseSpan(walk: BucketWalk): boolean {
    const { query, queue } = this.#task
    const { first, last } = queue.machine.counts
    const bucketCount = last - first + 1
    const countMax = Math.min(SPARSE_KEYS_MAX.perBucket * bucketCount, SPARSE_KEYS_MAX.perPageKey * query.countMax)
    const isSparse = walk.isSparserThan(countMax / bucketCount / 2)
    if (this.#hasListedSpan || !(isSparse || walk.isAtStart)) return false
    const whole = { ...query, order: 'bytes', buckets: { first, last }, after: undefined, countMax } as const
    if (!isSparse && new BucketReader(this.#listings, queue, whole).cachedCountIn(whole.buckets) >= countMax)
      return false
    this.#hasListedSpan = true
    const task = { ...this.#task, query: whole }
    if (!usesIndex(task, whole.buckets)) return false
    new ReplicaScan(this.#node, this.#listings, this.#totals, task, this.#sliceVersion, (listed) => {
      if (listed.kind !== 'query' || listed.result.kind !== 'scan' || listed.result.after !== undefined) this.next()
      else this.#done({ ...listed, result: pageOfWalk(listed.result.keys, query, this.#buckets) })
    }).begin()
    return true
  }

  /** Leaves out the sources that are empty, and lets the cache note them. */
  #withKeys(sources: readonly BucketRange[]): BucketRange[] {
    const { counts } = this.#task.queue.machine
    return sources.filter((source) => {
      for (let bucket = source.first; bucket <= source.last; bucket++) if (counts.keyCountIn(bucket) > 0) return true
      this.#reader.noteEmpty(source)
      return false
    })
  }

  /**
   * Whether the scan may continue: since it began, the replica has neither lost the buckets nor had its state replaced.
   */
  get #isValid(): boolean {
    const {
      queue,
      queue: { replica, machine },
      query: {
        buckets: { first }
      }
    } = this.#task
    return (
      this.#node.replicas.queueAt(first) === queue &&
      replica.serves &&
      machine.sliceVersion === this.#sliceVersion &&
      machine.owns(first)
    )
  }

  /**
   * Starts the scan's next batch of disk reads. Sends the response instead if the page of keys is complete, or if the
   * scan has to end early.
   */
  next(): void {
    const {
      work,
      moment: { ageMsMax }
    } = this.#task
    const { nowMs } = this.#node.turn
    if (!this.#isValid) {
      this.#done(failed('misrouted', MOVED))
      return
    }
    if (this.#index !== undefined && this.#isOutnumbered) {
      this.#index = undefined
      return this.#merge()
    }
    const reads = this.#page.nextReads()
    const result = reads.length === 0 || this.#shouldPause(nowMs) ? this.#result() : undefined
    if (result !== undefined) this.#done({ kind: 'query', result, ageMsMax })
    else if (nowMs >= work.deadlineMs) this.#done(failed('read_timeout', 'the disk was not read in time'))
    else if (!(this.#page instanceof BucketWalk && this.#listsSparseSpan(this.#page))) {
      const dry = reads.filter((read) => !this.#tookFromMemory(read))
      if (dry.length > 0) this.#read(dry)
      else this.next()
    }
  }

  /** Whether other partitions have so many keys in the shard, as with a large tag, that seeks are faster. */
  get #isOutnumbered(): boolean {
    const bucketCount = this.#buckets.last - this.#buckets.first + 1
    const skippedCount = (this.#reader.skippedCountIn(this.#buckets) * INDEX_SHARD_BUCKETS) / bucketCount
    return bucketCount < INDEX_SHARD_BUCKETS && skippedCount > SEEK_KEYS * bucketCount
  }

  /** Whether the scan should return a partial result now. Called once per round of disk reads. */
  #shouldPause(nowMs: number): boolean {
    if (this.#roundCount === 0) return false
    this.#hasResult ||= this.#result() !== undefined
    if (this.#hasResult) this.#pauseAtMs = Math.min(this.#pauseAtMs, nowMs + BUSY_MS_MAX)
    return nowMs > this.#pauseAtMs && (this.#reader.hasSkipped || this.#roundCount >= USUAL_ROUNDS_MAX)
  }

  /**
   * Serves a scan's read from the cache, and returns whether it could. Cache hits finish at once, so the limit on
   * concurrent disk reads does not throttle them. Instead they count against the bytes that may be read per event loop
   * turn. Once that budget is spent, even cached keys are read from the disk.
   */
  #tookFromMemory(read: RunRead<BucketRange>): boolean {
    const part = this.#task.queue.hasReadBudget ? this.#reader.fromMemory(read, this.#timeMs) : undefined
    if (part !== undefined) this.#page.add(read.run, part)
    return part !== undefined
  }

  /**
   * The time against which the scan checks expiry: keys that expire at this time or earlier are hidden. A record must
   * be checked against the time at which it was read, because its expiry may be extended later.
   */
  get #timeMs(): number {
    const { queue, moment } = this.#task
    return moment.isLocal ? queue.timeMs : queue.machine.counts.timeMs
  }

  #read(reads: ReadonlyArray<RunRead<BucketRange>>): void {
    const reader = this.#reader
    let [timeMs, loggedMs] = [0, 0]
    let planned: readonly PlannedRead[] = []
    this.#readSources(
      () => {
        if (!this.#isValid) return []
        timeMs = this.#timeMs
        loggedMs = this.#task.queue.machine.counts.timeMs
        planned = reads.map((read) => reader.plan(read, reads.length))
        this.#roundCount++
        return planned.flatMap(({ disk }) => disk ?? [])
      },
      (outcome) => {
        const onDisk = planned.filter(({ disk }) => disk !== undefined)
        const results = new Map<PlannedRead, SourceResult>(
          outcome.kind === 'read' ? outcome.results.map((result, at) => [onDisk[at]!, result]) : []
        )
        const needed: DamagedRecord[] = []
        for (const { records } of results.values())
          for (const record of records) {
            this.#totals.readBytes += record.key.length + record.stored.value.length
            const damaged = isDamaged(record)
              ? { ...record, bucket: parseDataKey(record.damage.key).bucket }
              : undefined
            if (damaged !== undefined && this.#needsRepair(damaged, timeMs)) needed.push(damaged)
          }
        for (const read of planned) {
          const isUsed = outcome.kind === 'read' && needed.length === 0
          const part = isUsed ? reader.end(read, results.get(read), timeMs, loggedMs) : undefined
          if (!isUsed) reader.cancel(read)
          if (part !== undefined) this.#page.add(read.request.run, part)
        }
        if (needed.length > 0 && this.#isValid) return this.#repair(needed.slice(0, REPAIRS_MAX))
        if (outcome.kind === 'read' || !this.#isValid) {
          this.next()
          return
        }
        if (outcome.isDamage) this.#task.queue.replica.readFailed(outcome.reason)
        this.#done(failed(outcome.isDamage ? 'storage_failed' : 'overloaded', outcome.reason))
      }
    )
  }

  #readSources(plan: () => readonly SourceRead[], done: (outcome: RangeOutcome<SourceResult>) => void): void {
    const { database } = this.#task.query
    if (this.#index !== undefined)
      return this.#index.read(
        () => plan()[0],
        () => this.#timeMs,
        done
      )
    this.#node.ranges.read(
      () =>
        plan().map(({ buckets, generations, span, reverse, countMax, bytesMax, headsSuffice = false }) => {
          const { from, to } = valueRecordRange(database, generations[0]!, span)
          return { bucket: buckets.first, from, to, reverse, countMax, bytesMax, headsSuffice, givesDamage: true }
        }),
      (outcome) =>
        done(outcome.kind === 'read' ? { kind: 'read', results: outcome.results.map(toSourceResult) } : outcome)
    )
  }

  #needsRepair({ bucket, key, stored, damage, isHole }: DamagedRecord, timeMs: number): boolean {
    if (isHole !== true && damage.head === undefined) return true
    return this.#task.query.withValues && !hasExpired(stored, timeMs) && !this.#lost.has(recordText(bucket, key))
  }

  /**
   * Requests the repair of these damaged records, and repeats the scan's reads once all are repaired or known to be
   * lost.
   */
  #repair(records: readonly DamagedRecord[]): void {
    let openCount = records.length
    let error: string | undefined
    for (const record of records)
      this.#node.repairs.repair(record, record.damage.reason, 'read', (outcome) => {
        if (outcome.kind === 'lost') this.#lost.add(recordText(record.bucket, record.key))
        if (outcome.kind === 'unknown') error = outcome.reason
        if (--openCount > 0) return
        if (error === undefined) this.next()
        else this.#done(failed('storage_failed', error))
      })
  }

  /**
   * The scan's result so far: the keys that are certain to be in the page. Undefined if returning it would not move the
   * scan's cursor forward.
   */
  #result(): ScanResult | undefined {
    const part = this.#page.page()
    if (part === undefined) return undefined
    const { keys, after } = part
    const bucket = this.#page instanceof BucketWalk ? this.#page.bucket : undefined
    if (bucket === undefined) return { kind: 'scan', keys, last: this.#buckets.last, after }
    const { query } = this.#task
    if (bucket === query.buckets.first && after === query.after) return undefined
    return { kind: 'scan', keys, last: after === undefined ? toBucket(bucket - 1) : bucket, after }
  }
}
