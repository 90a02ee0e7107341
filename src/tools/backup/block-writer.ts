/** Writes many keys as blocks. See `DESIGN.md`, "Writing blocks". */
import { BUCKET_COUNT, messageOf, MIB } from '../../base/index.ts'
import { bucketOf } from '../../core/placement/index.ts'
import {
  BLOCK_KEY_COUNT_MAX,
  BLOCK_SIZE_BYTES_MAX,
  compareBytes,
  decodeSavedKeys,
  encodeSavedKeys,
  SavedKeyCursor,
  savedKeyBytes,
  writeSavedKey
} from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'
import { nowMs } from '../../client/database/index.ts'
import { BlockSender, discardBlock } from './block-sender.ts'
import type { UnsentBlock } from './block-sender.ts'
import type { Cluster } from './cluster.ts'
import { BackupError } from './errors.ts'
import { keyName } from './lost-keys.ts'
import type { KeyName } from './lost-keys.ts'
import { hasCollections } from './pages.ts'
import type { BlockOutcome } from './rejected-blocks.ts'

/** Sending begins at `min`, and `add` waits at `max`. More gives fewer blocks, each as costly as a transaction. */
const BUFFERED_BYTES = { min: 6 * MIB, max: 12 * MIB } as const
/** Buffered keys are flushed if no request has begun for this many ms, as with a slow source. */
const IDLE_MS_MAX = 2000
/** A request ends at one of these limits, which keeps it below `BLOCKS_BODY_BYTES_MAX`. */
const REQUEST = { sizeBytes: MIB, keyCount: 4096, blockCount: 128 } as const
/** Enough to keep the nodes busy while some requests wait for disks. More would only wait at the masters. */
const RUNNING_COUNT_MAX = 6
/** The data in flight, in full-size requests. As it falls, requests shrink to `min`, and then get fewer. */
const LOAD = { min: 1 / 8, first: 1.5 } as const
/** A slower request halves the load, well before the timeout of 5 s. */
const SLOW_MS_MIN = 1500
/** The limits for collections are low, because a master builds all of a block without yielding. */
const BLOCK_MAX = {
  strings: { keyCount: BLOCK_KEY_COUNT_MAX, sizeBytes: BLOCK_SIZE_BYTES_MAX },
  collections: { keyCount: 256, sizeBytes: 64 * 1024 }
} as const
const NO_BYTES = Buffer.alloc(0)

const sizeOf = (blocks: readonly UnsentBlock[]): number => blocks.reduce((sum, { keys }) => sum + keys.length, 0)
const isSinglePart = ({ part }: NewKey): boolean => part === undefined || (part.number === 0 && part.isLast)

/** A key to write. `value: undefined` deletes it, which requires the writer's `replace` option. */
export type NewKey = Omit<SavedKey, 'bucket'>

/** After `end`, these cover all added keys, except rejected ones and deletions that found nothing. */
export interface BlockTotals {
  readonly writtenCount: number
  /** Keys skipped because the cluster, or this writer, already had them. */
  readonly keptCount: number
  /** Keys skipped because they had expired by the cluster's time. */
  readonly expiredCount: number
  readonly deletedCount: number
}

export interface BlockWriterOptions {
  /** Whether existing keys are overwritten. If so, the last of equal keys wins; otherwise the first. */
  readonly replace: boolean
  /** Called after the last part of a rejected collection, which stays as it was. Default: the writer fails. */
  readonly onRejected?: ((name: KeyName, reason: string) => void) | undefined
}

function throwRejected(name: KeyName, reason: string): never {
  throw new Error(`the key ${keyName(name)} cannot be written: ${reason}`)
}

/** Buffers the keys of one bucket that are not in a block yet. They are encoded, in the order of their arrival. */
interface BucketBuffer {
  bytes: Buffer
  sizeBytes: number
  /** The number of blocks for this bucket that have no result from the cluster yet. */
  openCount: number
  /** The collection whose parts are being added. After a `rejection`, its further parts are skipped. */
  unfinished?: { readonly discard: UnsentBlock; rejection?: string } | undefined
}

/** The position of a key in its bucket's buffer, from `start` to `end`. */
interface Place extends Pick<SavedKeyCursor, 'database' | 'keyAt' | 'valueAt' | 'end' | 'isDeleted' | 'expiresAtMs'> {
  readonly start: number
}

/** Buffers keys by bucket, and writes them as blocks. Await each call before the next, except `abort`. */
export class BlockWriter {
  readonly #replaces: boolean
  readonly #onRejected: NonNullable<BlockWriterOptions['onRejected']>
  readonly #sender: BlockSender
  readonly #aborted = new AbortController()
  readonly #buckets = Array.from({ length: BUCKET_COUNT }, (): BucketBuffer => ({
    bytes: NO_BYTES,
    sizeBytes: 0,
    openCount: 0
  }))
  #bufferedBytes = 0
  /** Buckets are flushed round-robin, so that each buffers much, and a request goes to few partitions. */
  #nextBucket = 0
  /** How many of the next buckets in the round-robin order are flushed even if they buffer very little. */
  #dueCount = 0
  #idleTimer: NodeJS.Timeout | undefined
  readonly #unsent: Array<UnsentBlock & { readonly keyCount: number }> = []
  #runningCount = 0
  #runningBytes = 0
  #load: number = LOAD.first
  readonly #totals = { writtenCount: 0, keptCount: 0, expiredCount: 0, deletedCount: 0 }
  /** Never a `GoKeyDbError`: `walk` would take a temporary one for a lost export, and retry after the timeout. */
  #failure: BackupError | undefined
  #wake = (): void => {}

  constructor(cluster: Cluster, { replace, onRejected = throwRejected }: BlockWriterOptions) {
    this.#onRejected = onRejected
    this.#replaces = replace
    this.#sender = new BlockSender(cluster, replace ? 'replace' : 'keep', this.#aborted.signal)
  }

  get totals(): BlockTotals {
    return { ...this.#totals }
  }

  /**
   * Copies keys into the buffer, waiting while it is full. Keys may come in any order, ideally a few hundred per call.
   * A large Redis collection comes in parts, which must be in order and not interleaved with another collection's. If
   * its last part never comes, its earlier parts are discarded and the key is unchanged.
   * @param keys within the limits of the store (`protocols/kv/limits.ts`)
   * @throws {BackupError} if a bulk write has failed, with the cluster's error as its cause. Nothing is sent after that
   */
  async add(keys: readonly NewKey[]): Promise<void> {
    await this.#begin()
    const hasRoom = (): boolean => this.#bufferedBytes < BUFFERED_BYTES.max
    for (const { database, key, value, expiresAtMs, part } of keys) {
      const saved = { bucket: bucketOf(key, database), database, key, value, expiresAtMs: value && expiresAtMs }
      if (part === undefined) this.#gather(saved)
      else if (isSinglePart({ ...saved, part })) this.#gather({ ...saved, part })
      else await this.#addPart({ ...saved, part })
      if (!hasRoom()) await this.#until(hasRoom)
    }
    this.#idleTimer ??= setTimeout(() => {
      this.#idleTimer = undefined
      this.#dueCount = Math.max(this.#dueCount, BUCKET_COUNT)
      this.#pump()
    }, IDLE_MS_MAX).unref()
    await this.#until(hasRoom)
  }

  /** Like `add`, for encoded and sorted keys, which it does not copy. No other call may get the same keys. */
  async addSorted(keys: Buffer): Promise<void> {
    await this.#begin()
    await this.#until(() => sizeOf(this.#unsent) < REQUEST.sizeBytes)
    const decoded = hasCollections(keys) ? decodeSavedKeys(keys) : undefined
    this.#cut(decoded === undefined ? keys : encodeSavedKeys(decoded.filter(isSinglePart)))
    this.#pump()
    for (const saved of decoded ?? []) if (!isSinglePart(saved)) await this.#addPart(saved)
  }

  /** Waits until the bucket has no block in flight, so that parts are applied in order, and in one slot. */
  async #addPart(saved: SavedKey): Promise<void> {
    const gathered = this.#buckets[saved.bucket]!
    const { number, isLast } = saved.part!
    if (number === 0) await this.#discardUnfinished(gathered)
    await this.#drain(gathered)
    const rejection = gathered.unfinished?.rejection
    gathered.unfinished = isLast ? undefined : (gathered.unfinished ?? { discard: discardBlock(saved) })
    if (rejection === undefined) this.#cut(encodeSavedKeys([saved]))
    else if (isLast) this.#onRejected(saved, rejection)
    this.#pump()
  }

  /** Sends a bucket's buffered keys, and waits until the cluster has applied all of them. */
  async #drain(gathered: BucketBuffer): Promise<void> {
    while (gathered.openCount > 0 || gathered.sizeBytes > 0) {
      if (gathered.openCount === 0) this.#release(gathered)
      await this.#until(() => gathered.openCount === 0)
    }
  }

  async #discardUnfinished(gathered: BucketBuffer): Promise<void> {
    if (gathered.unfinished === undefined) return
    await this.#drain(gathered)
    this.#unsent.push({ ...gathered.unfinished.discard, keyCount: 1 })
    gathered.openCount++
    gathered.unfinished = undefined
  }

  /** Sends what is left. Then all keys are durable, and no duplicate can take effect. @throws {BackupError} */
  async end(): Promise<BlockTotals> {
    clearTimeout(this.#idleTimer)
    for (const gathered of this.#buckets) await this.#discardUnfinished(gathered)
    this.#dueCount = Infinity
    await this.#until(() => this.#runningCount === 0)
    return this.totals
  }

  /** Discards the unsent keys. The cluster may still apply the requests in flight for a few minutes. */
  async abort(): Promise<void> {
    this.#fail(new Error('the write was aborted'))
  }

  #begin(): Promise<void> {
    return this.#sender.begin().catch((error: unknown) => {
      throw this.#fail(error)
    })
  }

  #fail(cause: unknown): BackupError {
    this.#failure ??= new BackupError(messageOf(cause), { cause })
    clearTimeout(this.#idleTimer)
    this.#aborted.abort()
    this.#wake()
    return this.#failure
  }

  async #until(condition: () => boolean): Promise<void> {
    this.#pump()
    while (this.#failure === undefined && !condition())
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    if (this.#failure !== undefined) throw this.#failure
  }

  #gather(saved: SavedKey): void {
    const gathered = this.#buckets[saved.bucket]!
    const [{ bytes, sizeBytes }, addedBytes] = [gathered, savedKeyBytes(saved)]
    if (sizeBytes + addedBytes > bytes.length) {
      gathered.bytes = Buffer.allocUnsafeSlow(Math.max(2048, 2 * sizeBytes + addedBytes))
      bytes.copy(gathered.bytes, 0, 0, sizeBytes)
    }
    gathered.sizeBytes = writeSavedKey(gathered.bytes, sizeBytes, saved)
    this.#bufferedBytes += addedBytes
  }

  /** Starts as many requests as the adaptive limit on requests in flight (`#load`) allows. */
  #pump(): void {
    try {
      while (this.#failure === undefined && this.#isBelowLoad) {
        const request = this.#nextRequest()
        if (request.length === 0) return
        this.#idleTimer?.refresh()
        void this.#send(request)
      }
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Bytes count too, because one large value makes a request several times its full size. */
  get #isBelowLoad(): boolean {
    return (
      this.#runningCount < Math.round(this.#load / this.#requestShare) &&
      this.#runningBytes < this.#load * REQUEST.sizeBytes
    )
  }

  get #requestShare(): number {
    return Math.max(LOAD.min, this.#load / RUNNING_COUNT_MAX)
  }

  #nextRequest(): UnsentBlock[] {
    const request: UnsentBlock[] = []
    const hasEnough = this.#bufferedBytes >= BUFFERED_BYTES.min
    let [sizeBytes, keyCount, turnCount] = [0, 0, 0]
    const share = (): number =>
      Math.max(sizeBytes / REQUEST.sizeBytes, keyCount / REQUEST.keyCount, request.length / REQUEST.blockCount)
    while (share() < this.#requestShare) {
      const block = this.#unsent.shift()
      if (block !== undefined) {
        request.push(block)
        sizeBytes += block.keys.length
        keyCount += block.keyCount
      } else if (turnCount++ < BUCKET_COUNT && (hasEnough || this.#dueCount > 0)) this.#flushNextBucket()
      else break
    }
    return request
  }

  /** Flushes a bucket that is due or above average, unless earlier blocks, with perhaps the same keys, are pending. */
  #flushNextBucket(): void {
    const gathered = this.#buckets[this.#nextBucket]!
    const { sizeBytes, openCount } = gathered
    const isWorthIt = this.#dueCount > 0 || sizeBytes * BUCKET_COUNT >= this.#bufferedBytes
    this.#nextBucket = (this.#nextBucket + 1) % BUCKET_COUNT
    this.#dueCount = Math.max(0, this.#dueCount - 1)
    if (sizeBytes > 0 && openCount === 0 && isWorthIt) this.#release(gathered)
  }

  #release(gathered: BucketBuffer): void {
    const { bytes, sizeBytes } = gathered
    gathered.bytes = NO_BYTES
    gathered.sizeBytes = 0
    this.#bufferedBytes -= sizeBytes
    this.#cut(this.#sortAndDeduplicate(bytes.subarray(0, sizeBytes)))
  }

  /** Removed duplicates are counted as if the cluster had applied them. */
  #sortAndDeduplicate(bytes: Buffer): Buffer {
    const places: Place[] = []
    for (let at = new SavedKeyCursor(bytes), start = 0; at.next(); start = at.end) {
      const { database, keyAt, valueAt, end, isDeleted, expiresAtMs } = at
      places.push({ start, database, keyAt, valueAt, end, isDeleted, expiresAtMs })
    }
    const compare = (one: Place, other: Place): number =>
      one.database - other.database || compareBytes(bytes, one.keyAt, one.valueAt, bytes, other.keyAt, other.valueAt)
    places.sort(compare) // stable, so equal keys stay in the order of their arrival
    const sorted = Buffer.allocUnsafe(bytes.length)
    const { timeMs } = this.#sender
    let sizeBytes = 0
    let last: Place | undefined
    for (const place of places) {
      if (last !== undefined && compare(last, place) === 0) {
        const hasExpired = (last.expiresAtMs ?? Infinity) <= timeMs
        if (hasExpired) this.#totals.expiredCount++
        else if (!this.#replaces) {
          this.#totals.keptCount++
          continue
        } else if (!last.isDeleted) this.#totals.writtenCount++
        sizeBytes -= last.end - last.start
      }
      sizeBytes += bytes.copy(sorted, sizeBytes, place.start, place.end)
      last = place
    }
    return sorted.subarray(0, sizeBytes)
  }

  /** Splits sorted keys into blocks. A block holds either only strings, or only collections of one database. */
  #cut(sorted: Buffer): void {
    const keys = hasCollections(sorted)
      ? encodeSavedKeys(
          decodeSavedKeys(sorted).sort(
            (one, other) => Number(one.part !== undefined) - Number(other.part !== undefined)
          )
        )
      : sorted
    const at = new SavedKeyCursor(keys)
    for (let start = 0, hasKey = at.next(); hasKey;) {
      const { bucket } = at
      const partsDatabase = at.part && at.database
      const max = BLOCK_MAX[at.part === undefined ? 'strings' : 'collections']
      let [end, keyCount] = [start, 0]
      do {
        end = at.end
        keyCount++
        hasKey = at.next()
      } while (
        hasKey &&
        at.bucket === bucket &&
        (at.part && at.database) === partsDatabase &&
        keyCount < max.keyCount &&
        at.end - start <= max.sizeBytes
      )
      this.#unsent.push({ bucket, keys: keys.subarray(start, end), keyCount })
      this.#buckets[bucket]!.openCount++
      start = end
    }
  }

  async #send(request: readonly UnsentBlock[]): Promise<void> {
    const [beganMs, load] = [nowMs(), this.#load]
    const sizeBytes = sizeOf(request)
    this.#runningCount++
    this.#runningBytes += sizeBytes
    try {
      const wasSmooth = await this.#sender.send(request, (bucket, outcome) => this.#onApplied(bucket, outcome))
      // Concurrent slow requests halve the load only once.
      this.#load =
        wasSmooth && nowMs() < beganMs + SLOW_MS_MIN
          ? Math.min(RUNNING_COUNT_MAX, this.#load + this.#requestShare / 2)
          : Math.max(LOAD.min, Math.min(this.#load, load / 2))
    } catch (error) {
      this.#fail(error)
    }
    this.#runningCount--
    this.#runningBytes -= sizeBytes
    this.#pump()
    this.#wake()
  }

  #onApplied(bucket: number, { written, kept, expired, deleted, rejected }: BlockOutcome): void {
    const gathered = this.#buckets[bucket]!
    gathered.openCount--
    for (const { saved, reason } of rejected) {
      if (saved.part?.isLast === false && gathered.unfinished !== undefined) gathered.unfinished.rejection = reason
      else this.#onRejected(saved, reason)
    }
    this.#totals.writtenCount += written
    this.#totals.keptCount += kept
    this.#totals.expiredCount += expired
    this.#totals.deletedCount += deleted
  }
}

/** Calls `write` with a new `BlockWriter`, and resolves once the cluster has applied all keys added to it. */
export async function writeBlocks(
  cluster: Cluster,
  write: (writer: BlockWriter) => Promise<void>,
  options: BlockWriterOptions = { replace: true }
): Promise<BlockTotals> {
  const writer = new BlockWriter(cluster, options)
  try {
    await write(writer)
    return await writer.end()
  } finally {
    await writer.abort()
  }
}
