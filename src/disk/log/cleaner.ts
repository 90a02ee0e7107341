import { keyText } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import { DiskError } from '../../ports/index.ts'
import type { Damage, Disk, DiskDone, DiskEntry, RangeRead, SegmentFiles } from '../../ports/index.ts'
import { decodeReferrers, referrersRange, segmentOfList } from './checkpoint-records.ts'
import type { Referrer } from './checkpoint-records.ts'
import { attempt } from './errors.ts'
import { ValueLoader } from './loader.ts'
import { OperationWriter } from './operations.ts'
import type { SegmentLogOptions } from './options.ts'
import type { RecordBuilder } from './record-builder.ts'
import { isExtent, decodeChunks, sizeOf } from './reference.ts'
import type { Extent, Chunk } from './reference.ts'
import type { LogWriter } from './writer.ts'

/**
 * A segment is emptied if at most this fraction of it is live, depending on the cleaner's mode. A higher limit costs
 * writes: with a live fraction s, the cleaner copies s / (1 - s) bytes for each byte of new data, at most 0.5 under
 * load. A lower limit costs space: at worst, the log takes 1 / s times the size of the live data. On a full disk, even
 * mostly live segments are emptied, for one pass over all segments. The reason: partitions share all segments, so
 * deleting one of sixteen partitions frees only a sixteenth of each segment.
 */
const LIVE_SHARE_MAX = { busy: 1 / 3, quiet: 1 / 2, short: 3 / 4, full: 31 / 32 } as const
/**
 * How many segments the cleaner samples for live data. `segment`: for each newly filled segment. `tick`: per timer
 * tick, depending on whether the node is busy or quiet, or its disk is short of space or full. Segments without live
 * data do not count. With 8 per filled segment, the log grows by an eighth during one pass over all segments.
 */
const SURVEYS = { segment: 8, tick: { busy: 1, quiet: 4, short: 64, full: 64 } } as const
/**
 * How long the cleaner pauses its periodic sampling after a pass that reclaims no segment, in ticks (one per second).
 * Sampling is expensive: it decodes all referrer lists of a segment. Low disk space or a mode change ends the pause.
 */
const PAUSE_TICKS = 30
/**
 * To estimate how much of a segment is live, the cleaner looks up a sample of this many keys. The standard error of the
 * estimate is at most 6 % of the bytes that the segment's keys and values take.
 */
const SAMPLE_COUNT = 64
/** The usual limit on key lookups per step while emptying a segment. Each lookup blocks the event loop. */
const LOOKUPS = 512
/**
 * The cleaner empties old segment files. To keep up, it works through a segment this many times as fast as new writes
 * fill one, with at most `LOOKUPS_MAX` key lookups per step.
 */
const KEEP_UP_FACTOR = 2
const LOOKUPS_MAX = 4096
/**
 * A cleaning step ends after this many key lookups if all those keys were dead (overwritten or deleted). Such a step
 * writes nothing, so it gains nothing from being longer. Short steps matter because each step blocks the event loop,
 * and a client's write may have to wait for a step on each node that it passes through.
 */
const DEAD_LOOKUPS = 32
/**
 * The cleaner normally works in short steps (`DEAD_LOOKUPS`), so that it delays writes little. Once other writes have
 * filled this share of a segment since the cleaner was last idle, it takes longer steps, so as not to fall behind.
 */
const SHORT_STEPS_SHARE = 1 / 8
/**
 * The log counts as quiet once no segment was filled for this many ticks (one per second). The cleaner then works more
 * eagerly.
 */
const QUIET_TICKS = 10
/**
 * The cleaner works more eagerly once no segment was filled for `QUIET_TICKS` one-second ticks. A tick does not count
 * if other writes append at least this fraction of a segment during it. Otherwise a slow machine at full load would
 * count as quiet, because it needs more than `QUIET_TICKS` to fill a segment.
 */
const BUSY_TICK_SHARE = 1 / 32
/**
 * Copying live values out of a log segment times out after this many ticks (one per second), because the copy is
 * probably waiting for disk space. The cleaner then continues with other segments: deleting those without live values
 * may free that space.
 */
const MOVE_TICKS_MAX = 3
const NO_LIMIT = 2 ** 30

interface Reference extends DiskEntry {
  readonly chunks: readonly Chunk[]
}

/** The extents that a key has in the segment that is being emptied, and their bytes. */
interface Move {
  readonly key: Uint8Array
  readonly extents: readonly Extent[]
  readonly bytes: Uint8Array
}

interface CleaningJob {
  readonly segment: number
  readonly lists: readonly DiskEntry[]
  /**
   * The keys that may still have a live value in the segment, and have not been looked up yet, decoded list by list. A
   * key that was written several times appears once for each write.
   */
  readonly referrers: Iterator<Referrer, undefined>
  leftCount: number
  /** The number of keys that had to be looked up when this cleaning job began. */
  readonly keyCount: number
  /**
   * `LogWriter.appendedBytes` at the last step of this cleaning job. The more other writes have appended since then,
   * the more the next step copies, so that the cleaner keeps up.
   */
  appendedBytes: number
  hasMoved: boolean
  /**
   * Why a live value in the segment being emptied could not be read. The segment's file is then kept, but its other
   * values are still moved out.
   */
  damage?: string | undefined
}

const listsRead = (first: number, last: number, countMax: number): RangeRead => ({
  ...referrersRange(first, last),
  reverse: false,
  countMax,
  bytesMax: NO_LIMIT
})

function tally(lists: readonly DiskEntry[]): { count: number; sizeBytes: number } {
  const total = { count: 0, sizeBytes: 0 }
  const skip = (sizeBytes: number): boolean => {
    total.count++
    total.sizeBytes += sizeBytes
    return false
  }
  for (const list of lists) decodeReferrers(list, skip)
  return total
}

const referrersIn = (lists: readonly DiskEntry[], isWanted?: (sizeBytes: number) => boolean) =>
  lists.values().flatMap((list) => decodeReferrers(list, isWanted))

const placeOf = ({ offset, length }: Extent): string => `${offset} ${length}`
const isIn = (segment: number, chunk: Chunk): chunk is Extent => isExtent(chunk) && chunk.segment === segment

/**
 * Garbage-collects the log. Visits the segments in rounds, estimates the live share of each, and empties mostly dead
 * ones by appending their live values to the log again.
 */
export class SegmentCleaner {
  readonly #writer: LogWriter
  readonly #database: Disk
  readonly #files: SegmentFiles
  readonly #options: SegmentLogOptions
  readonly #log: Logger
  readonly #damaged: (found: readonly Damage[]) => void
  /** The segments that are still to be checked for live data in the current pass over all segments, the oldest last. */
  #round: number[] = []
  /** The segment that the cleaner examined before the present one, in the current pass over all segments. */
  #previous = 0
  #surveysLeft = 0
  /** How many segments were examined since the last release of one, change of mode, or pause (`PAUSE_TICKS`). */
  #keptCount = 0
  #pausedTicks = 0
  #isWorking = false
  /** The total bytes appended to the log (`LogWriter.appendedBytes`) when the cleaner was last idle. */
  #idleAtBytes = 0
  /** The pending write that moves live values out of `segment`, and its age in ticks. Undefined if there is none. */
  #move: { readonly segment: number; tickCount: number } | undefined
  #isShort = false
  /**
   * How many more log segments the cleaner examines in its `full` mode, which it enters on a full disk, and in which it
   * reclaims even segments with little garbage. The mode lasts for one more pass over all segments after the disk has
   * space again, because an incoming snapshot may need more.
   */
  #fullSurveysLeft = 0
  #quietTicks = 0
  /** The total bytes appended to the log (`LogWriter.appendedBytes`) as of the last tick. */
  #tickAtBytes = 0
  /**
   * How many log segments had been filled at the last checkpoint. Values that the cleaner itself has copied do not
   * count, or its own writes could trigger more cleaning forever.
   */
  #filledCount = 0
  readonly #reported = new Set<number>()

  /**
   * @param damaged called with live values that cannot be read. They are reported again in each pass over the segments
   */
  constructor(
    writer: LogWriter,
    database: Disk,
    files: SegmentFiles,
    options: SegmentLogOptions,
    log: Logger,
    damaged: (found: readonly Damage[]) => void
  ) {
    this.#damaged = damaged
    this.#writer = writer
    this.#database = database
    this.#files = files
    this.#options = options
    this.#log = log
  }

  get #mode(): keyof typeof LIVE_SHARE_MAX {
    if (this.#fullSurveysLeft > 0) return 'full'
    return this.#isShort ? 'short' : this.#quietTicks >= QUIET_TICKS ? 'quiet' : 'busy'
  }

  /**
   * Lets the cleaner examine more segments for garbage, and times out a copy of live values that is stuck. To be called
   * once a second.
   * @param isShort whether disk space is low
   * @param isFull whether the disk is so full that the node takes no new values
   */
  tick(isShort: boolean, isFull: boolean): void {
    const previousMode = this.#mode
    if (isFull) this.#fullSurveysLeft = this.#writer.segments.inUse.length + 1
    this.#isShort = isShort
    const { appendedBytes } = this.#writer
    if (appendedBytes - this.#tickAtBytes < BUSY_TICK_SHARE * this.#options.segmentBytes) this.#quietTicks++
    this.#tickAtBytes = appendedBytes
    this.#writer.segments.keepSpares(this.#mode === 'busy')
    if (this.#move !== undefined && ++this.#move.tickCount === MOVE_TICKS_MAX)
      this.#continue(this.#move.segment, () => false)
    if (isShort || this.#mode === 'full' || this.#mode !== previousMode || this.#pausedTicks === PAUSE_TICKS)
      this.#keptCount = 0
    this.#pausedTicks = this.#keptCount >= this.#writer.segments.inUse.length ? this.#pausedTicks + 1 : 0
    if (this.#pausedTicks === 0) this.#allow(SURVEYS.tick[this.#mode])
  }

  onCheckpoint(): void {
    const newCount = Math.floor(this.#writer.appendedBytes / this.#options.segmentBytes) - this.#filledCount
    if (newCount === 0) return
    this.#filledCount += newCount
    this.#quietTicks = 0
    this.#allow(SURVEYS.segment * newCount)
  }

  #allow(surveyCount: number): void {
    this.#surveysLeft = Math.min(this.#surveysLeft + surveyCount, this.#writer.segments.inUse.length)
    if (this.#isWorking) return
    this.#idleAtBytes = this.#writer.appendedBytes
    this.#next()
  }

  #next(): void {
    const { segments } = this.#writer
    this.#isWorking = false
    for (; this.#surveysLeft > 0 && this.#writer.isRunning; this.#surveysLeft--) {
      if (this.#round.length === 0) [this.#round, this.#previous] = [segments.inUse.reverse(), 0]
      const segment = this.#round.pop()!
      this.#keptCount++
      if (this.#fullSurveysLeft > 0) this.#fullSurveysLeft--
      // If segment numbers are missing before this one and few writes arrive, examine it even if it is not fully
      // checkpointed, which the newest segment may never be. This also cleans up the missing segments' referrer lists.
      const followsGap = this.#quietTicks >= QUIET_TICKS && segment > this.#previous + 1
      if (segments.isSettled(segment, segments.checkpoint) || followsGap) {
        this.#survey(segment)
        return
      }
      this.#previous = segment
    }
  }

  /**
   * Estimates how much of a segment is live, and empties it if that is worthwhile. Each segment has referrer lists in
   * the database, which name the keys that point into it. If earlier segments have such lists but no file, they are
   * handled first. Usually a crash has left those lists behind, and they are deleted. But if a key still points into
   * the missing file, the loss is reported and the lists are kept: an operator may restore the file, and without its
   * lists the cleaner would take it for garbage.
   */
  #survey(segment: number, hasFile = true): void {
    const { segments, memtable } = this.#writer
    const { checkpoint } = segments
    this.#isWorking = true
    const reads = [listsRead(segment, segment, segments.isSettled(segment, checkpoint) ? NO_LIMIT : 1)]
    if (hasFile && this.#previous + 1 < segment) reads.push(listsRead(this.#previous + 1, segment - 1, 1))
    this.#database.readRanges(reads, (found) => {
      this.#continue(segment, () => {
        if (found instanceof DiskError) throw found
        const [lists = [], [orphan] = []] = found.map(({ entries }) => entries)
        if (orphan !== undefined && memtable.get(orphan.key) === undefined) {
          this.#round.push(segment)
          this.#survey(segmentOfList(orphan.key), false)
          return true
        }
        if (!segments.isSettled(segment, checkpoint) || (hasFile && !this.#isWorthEmptying(segment, lists)))
          return false
        segments.emptying = segment
        const { appendedBytes } = this.#writer
        const [referrers, keyCount] = [referrersIn(lists), tally(lists).count]
        return this.#step({ segment, lists, referrers, keyCount, leftCount: keyCount, appendedBytes, hasMoved: false })
      })
    })
  }

  get #takesShortSteps(): boolean {
    return this.#writer.appendedBytes - this.#idleAtBytes < SHORT_STEPS_SHARE * this.#options.segmentBytes
  }

  /**
   * Runs `work`, one step of cleaning a segment. If it fails or returns false, the segment is left alone until the
   * cleaner's next pass over all segments. So unreadable data is never discarded.
   */
  #continue(segment: number, work: () => boolean): void {
    const outcome = this.#writer.isRunning && attempt(work)
    if (outcome === true) return
    if (outcome !== false && outcome.code !== 'closed' && !this.#reported.has(segment)) {
      this.#reported.add(segment)
      this.#log.warn('a file of the log cannot be emptied', {
        file: this.#files.nameOf(segment),
        reason: outcome.message
      })
    }
    this.#writer.segments.emptying = undefined
    this.#previous = segment
    this.#surveysLeft--
    this.#next()
  }

  /**
   * Whether the cleaner may copy live values out of the segment now. False while another copy is pending. Under load,
   * the newest `youngCount` segments are excluded. Otherwise, segments that a long-running reader would keep from being
   * freed are excluded, because the copy would only take more space.
   */
  #mayMoveFrom(segment: number): boolean {
    const { segments } = this.#writer
    if (this.#move !== undefined) return false
    return this.#mode === 'busy'
      ? segment + this.#options.youngCount <= segments.end.segment
      : !segments.wouldBeHeld(segment)
  }

  /**
   * Whether a segment file holds so little live data that it is worth reclaiming, by copying that data elsewhere.
   * Estimated from a size-weighted sample of the keys that point into it.
   * @throws {DiskError}
   */
  #isWorthEmptying(segment: number, lists: readonly DiskEntry[]): boolean {
    const writtenBytes = attempt(() => this.#writer.segments.writtenBytes(segment))
    if (writtenBytes instanceof DiskError) return true // emptying reports the keys of a missing file
    const liveBytesMax = this.#mayMoveFrom(segment) ? LIVE_SHARE_MAX[this.#mode] * writtenBytes : 0
    // This spares a bulk write the tally, since its young segments are all live.
    const [first] = liveBytesMax === 0 ? referrersIn(lists) : []
    if (first !== undefined && this.#liveShare(segment, first) > 0) return false
    const gapBytes = tally(lists).sizeBytes / SAMPLE_COUNT
    const isFull = this.#mode === 'full'
    let [passedBytes, liveBytes, deadCount] = [0, 0, 0]
    /** For each sampled key, how many samples fall on it. */
    const weights: number[] = []
    const isSampled = (sizeBytes: number): boolean => {
      const count = Math.round((passedBytes + sizeBytes) / gapBytes) - Math.round(passedBytes / gapBytes)
      passedBytes += sizeBytes
      return count > 0 && weights.push(count) > 0
    }
    // On a full disk, sample the segment's keys in sorted order. That is slower, but the keys of a deleted key range
    // are then adjacent, so the estimate of their total size is off by at most one sample.
    const samples = isFull
      ? [...referrersIn(lists)]
          .sort((one, other) => Buffer.compare(one.key, other.key))
          .filter(({ sizeBytes }) => isSampled(sizeBytes))
      : referrersIn(lists, isSampled)
    for (const referrer of samples) {
      const weight = weights.shift()!
      const share = this.#liveShare(segment, referrer)
      liveBytes += share * weight * gapBytes
      deadCount += (1 - share) * weight
      if (liveBytes > liveBytesMax) return false
    }
    // On a full disk, the overhead of headers and references alone can make a fully live segment look worth emptying.
    // So a stricter limit applies if no sampled key is dead. Otherwise the same values would be moved for ever.
    return !isFull || deadCount > 0 || liveBytes <= LIVE_SHARE_MAX.short * liveBytesMax
  }

  /**
   * The share of a referrer's bytes that its key's current value still has. Its earlier values in the same segment are
   * dead.
   * @throws {DiskError}
   */
  #liveShare(segment: number, { key, offset, sizeBytes }: Referrer): number {
    const length = sizeBytes - key.length
    const live = this.#referenceInto(segment, key)?.chunks.filter(
      (chunk) => isIn(segment, chunk) && chunk.offset >= offset && chunk.offset < offset + length
    )
    return live === undefined ? 0 : Math.min(1, sizeOf(live) / length)
  }

  /** Looks up where a key's value is stored. Undefined unless part of it is in `segment`. @throws {DiskError} */
  #referenceInto(segment: number, key: Uint8Array): Reference | undefined {
    const value = this.#writer.getStored(key)
    if (value === undefined) return undefined
    const chunks = decodeChunks({ key, value })
    return chunks.some((chunk) => isIn(segment, chunk)) ? { key, value, chunks } : undefined
  }

  /**
   * Does one step of reclaiming a segment file: copies its next live values to the end of the log. A step copies
   * `moveBytes`, or as many bytes as other writes have appended since the last step if that is more.
   * @throws {DiskError}
   */
  #step(emptying: CleaningJob): boolean {
    const { segment } = emptying
    const { appendedBytes } = this.#writer
    const loader = new ValueLoader(this.#files)
    const moves: Move[] = []
    let leftBytes = Math.max(this.#options.moveBytes, appendedBytes - emptying.appendedBytes)
    const filledShare = (appendedBytes - emptying.appendedBytes) / this.#options.segmentBytes
    const countMax = Math.min(Math.max(LOOKUPS, KEEP_UP_FACTOR * filledShare * emptying.keyCount), LOOKUPS_MAX)
    const deadCountMax = this.#takesShortSteps ? DEAD_LOOKUPS : countMax
    const moving = new Set<string>()
    emptying.appendedBytes = appendedBytes
    const lookUp = (): void => {
      for (let count = 0; count < countMax && leftBytes > 0 && emptying.leftCount > 0; count++) {
        if (moves.length === 0 && count >= deadCountMax) break
        emptying.leftCount--
        const live = this.#referenceInto(segment, emptying.referrers.next().value!.key)
        if (live === undefined || moving.has(keyText(live.key))) continue
        moving.add(keyText(live.key))
        const extents = live.chunks.filter((chunk) => isIn(segment, chunk))
        moves.push({ key: live.key, extents, bytes: loader.concatenate(live, extents) })
        leftBytes -= sizeOf(extents)
      }
    }
    if (this.#database.verifyTogether === undefined) lookUp()
    else this.#database.verifyTogether(lookUp)
    if (moves.length > 0 && this.#move !== undefined) return false
    emptying.hasMoved ||= moves.length > 0
    let isMoved: boolean | DiskError = true
    const done = (error: DiskError | undefined): void => {
      this.#continue(segment, () => {
        if (error !== undefined) throw error
        return isMoved === true && (emptying.leftCount > 0 ? this.#step(emptying) : this.#release(emptying))
      })
    }
    loader.loadAsync((error) => {
      const damaged = error === undefined ? [...loader.damaged.values()] : []
      if (damaged.length > 0) this.#damaged(damaged)
      emptying.damage ??= damaged[0]?.reason
      const intact = moves.filter(({ key }) => !loader.damaged.has(key))
      if (error !== undefined || intact.length === 0) done(error)
      else
        this.#append(
          segment,
          (record) => {
            isMoved = attempt(() => this.#addMoves(record, segment, intact))
          },
          done
        )
    })
    return true
  }

  /**
   * Queues the write that copies live values out of a segment. If that write times out (`MOVE_TICKS_MAX`), neither
   * `build` nor `done` is called. The reason: after the timeout, the segment is no longer marked as being emptied. New
   * writes may then refer to it again, so the copied values may be stale.
   */
  #append(segment: number, build: (record: RecordBuilder) => void, done: DiskDone): void {
    const move = (this.#move = { segment, tickCount: 0 })
    this.#writer.add({
      kind: 'move',
      build: (record) => {
        if (move.tickCount < MOVE_TICKS_MAX) build(record)
      },
      done: (error) => {
        this.#move = undefined
        if (move.tickCount < MOVE_TICKS_MAX) done(error)
      }
    })
  }

  /**
   * Adds the values that are moved out of `segment` to a log record. Of a key that was written meanwhile, only the
   * chunks that still refer to `segment` are moved.
   * @returns false if one of the keys is in a range that is being cleared. Moving that key could bring it back, and
   * freeing its segment is not safe before the clear has ended
   */
  #addMoves(record: RecordBuilder, segment: number, moves: readonly Move[]): boolean {
    if (moves.some(({ key }) => this.#writer.isClearing(key))) return false
    for (const { key, extents, bytes } of moves) {
      let end = 0
      const loaded = new Map(extents.map((extent) => [placeOf(extent), bytes.subarray(end, (end += extent.length))]))
      record.change(key, (chunks) =>
        chunks.some((chunk) => isIn(segment, chunk))
          ? chunks.map((chunk) => (isIn(segment, chunk) ? loaded.get(placeOf(chunk))! : chunk))
          : undefined
      )
    }
    return true
  }

  /**
   * Releases an emptied segment. Writes nothing, so it also works on a full disk. The next checkpoint deletes the
   * segment's referrer lists.
   * @throws {DiskError}
   */
  #release({ segment, lists, hasMoved, damage }: CleaningJob): true {
    if (damage !== undefined) throw new DiskError('corrupt', damage)
    const { segments, memtable } = this.#writer
    memtable.add(lists.reduce((all, { key }) => all.add({ kind: 'delete', key }), new OperationWriter()).finish())
    segments.emptying = undefined
    segments.release(segment)
    this.#keptCount = 0
    this.#reported.delete(segment)
    if (hasMoved) this.#surveysLeft--
    this.#previous = segment
    this.#next()
    return true
  }
}
