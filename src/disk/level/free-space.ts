import { statfs } from 'node:fs/promises'
import type { FreeSpace } from '../../ports/index.ts'
import type { BallastFile } from './ballast.ts'
import type { CompactionSpaceEstimator } from './compaction-space-estimator.ts'

/** A query for the free space starts a new measurement if the last one is at least this many ms old. */
const REFRESH_INTERVAL_MS = 1000
/**
 * The interval in ms between two measurements while the free space is not queried. It is long, so that an idle node
 * causes little work.
 */
const REFRESH_IDLE_INTERVAL_MS = 10_000

/**
 * The space of deleted data is freed more eagerly (`FreeSpaceMeter.isShort`) once free space is below both this share
 * of the file system and `SHORT_BYTES`. The reserve for compactions and restarts does not count as free.
 */
const SHORT_SHARE = 1 / 8
const SHORT_BYTES = 2 * 1024 ** 3

export interface FileSystemSpace {
  readonly availableBytes: number
  readonly capacityBytes: number
}

export async function measureSpace(path: string): Promise<FileSystemSpace> {
  const { bavail, bsize, blocks } = await statfs(path)
  return { availableBytes: bavail * bsize, capacityBytes: blocks * bsize }
}

/**
 * Some disk space (the reserve) is kept free for compactions and restarts. Once free space falls below this many times
 * the reserve, the ballast is written, so that other programs cannot take that space.
 */
const BALLAST_BELOW = 4
/** The ballast is deleted once free space exceeds this many times the size of the reserve. */
const NO_BALLAST_ABOVE = 6

/**
 * The share of the reserved disk space that writes may use. Once this share is used up, the node should only make
 * writes that cannot wait. Half of the rest is held by the ballast, and the other half is kept free for the next
 * compaction.
 */
const USABLE_SHARE = 0.2

/**
 * The space that is kept free, so that the database can be compacted and started even when no more data is accepted.
 */
export interface Reserve {
  /**
   * The minimum disk space, in bytes, that the node keeps free as a reserve. `FreeSpaceMeter.bytes` counts only the
   * free space above the reserve.
   */
  readonly reserveBytes: number
  /**
   * The space that LevelDB needs to open the database after a crash. If the ballast file has to be shrunk, this much of
   * it is kept until the database is next opened.
   */
  readonly startBytes: number
  /**
   * Measures how much space the next compaction may need. If a compaction needs more than planned, the reserve grows.
   */
  readonly compactionSpace: CompactionSpaceEstimator
  readonly ballast: BallastFile
}

/**
 * Tracks how much of a file system the node may still use. A reserve is kept free for compactions and restarts. The
 * free space is measured in the background, once a second while it is queried. Bytes written since the last measurement
 * are subtracted, so that a second of writing cannot use up the reserve unnoticed. If a measurement fails, the last one
 * remains in use. When free space falls below `BALLAST_BELOW` times the reserve, a filler file (the ballast) is
 * written, so that other programs cannot take that part of the reserve.
 */
export class FreeSpaceMeter {
  readonly #path: string
  readonly #reserve: Reserve
  readonly #timer: NodeJS.Timeout
  #space: FileSystemSpace
  /** As of the last measurement of the free space. */
  #reserveBytes: number
  /** The size of the ballast at the last measurement of the free space. */
  #ballastBytes = 0
  #reported: FreeSpace = 'ample'
  #spentBytes = 0
  /** The total bytes written (`#spentBytes`) at the time of the last measurement of the free space (`#space`). */
  #measuredAtBytes = 0
  #refreshing: Promise<void> | undefined
  #refreshedMs = performance.now()

  private constructor(path: string, reserve: Reserve, space: FileSystemSpace) {
    this.#path = path
    this.#reserve = reserve
    this.#space = space
    this.#reserveBytes = reserve.reserveBytes
    this.#ballastBytes = reserve.ballast.sizeBytes
    this.#timer = setInterval(() => {
      this.#refresh()
    }, REFRESH_IDLE_INTERVAL_MS)
    this.#timer.unref()
    this.#refresh()
  }

  static async watch(path: string, reserve: Reserve): Promise<FreeSpaceMeter> {
    return new FreeSpaceMeter(path, reserve, await measureSpace(path))
  }

  get capacityBytes(): number {
    return this.#space.capacityBytes
  }

  get #availableBytes(): number {
    return this.#space.availableBytes - (this.#spentBytes - this.#measuredAtBytes)
  }

  /**
   * The free bytes beyond the reserve. Never negative.
   * @param pendingBytes bytes that are waiting to be written, and are subtracted
   */
  bytes(pendingBytes: number): number {
    return Math.max(0, this.#aboveReserveBytes - pendingBytes)
  }

  /**
   * Returns `short` once writes have begun to use the reserve, and `none` once they have used up its usable part
   * (`USABLE_SHARE`). The result has hysteresis: `none` goes back to `short` only when the whole reserve is free again,
   * and `short` goes back to `ample` only when free space exceeds the reserve plus the size of the usable part.
   * Otherwise the result would change with every compaction, because each compaction takes some space temporarily.
   */
  freeSpace(pendingBytes: number): FreeSpace {
    const bytes = this.#aboveReserveBytes - pendingBytes
    const usableBytes = USABLE_SHARE * this.#reserve.reserveBytes
    if (bytes > usableBytes || (bytes > 0 && this.#reported === 'ample')) this.#reported = 'ample'
    else if (bytes <= -usableBytes || (bytes <= 0 && this.#reported === 'none')) this.#reported = 'none'
    else this.#reported = 'short'
    return this.#reported
  }

  /** Whether space is so short that the space of deleted data should be freed more eagerly. */
  get isShort(): boolean {
    return this.#aboveReserveBytes < this.#shortBytes
  }

  /**
   * Whether disk space was short at the last measurement. Unlike `isShort`, it starts no new measurement, so an idle
   * node can poll it.
   */
  get wasShort(): boolean {
    return this.#lastAboveReserveBytes < this.#shortBytes
  }

  get #shortBytes(): number {
    return Math.min(SHORT_SHARE * this.#space.capacityBytes, SHORT_BYTES)
  }

  get #aboveReserveBytes(): number {
    if (performance.now() - this.#refreshedMs >= REFRESH_INTERVAL_MS) this.#refresh()
    return this.#lastAboveReserveBytes
  }

  get #lastAboveReserveBytes(): number {
    return this.#availableBytes + this.#ballastBytes - this.#reserveBytes
  }

  /**
   * The disk space in bytes that is kept free for compactions and restarts, according to the last measurement of the
   * database.
   */
  get reserveBytes(): number {
    return this.#reserveBytes
  }

  /** Total bytes written so far. */
  get spentBytes(): number {
    return this.#spentBytes
  }

  /** Deducts bytes that are about to be written from the estimate of the free disk space. */
  spend(sizeBytes: number): void {
    this.#spentBytes += sizeBytes
  }

  /**
   * Whether `sizeBytes` bytes are free on the disk. If not, this method shrinks the ballast to the size that is needed
   * to open the database, and then measures again.
   */
  async has(sizeBytes: number): Promise<boolean> {
    let isFree = false
    await this.#inSequence(async () => {
      await this.#measure()
      const { ballast, startBytes } = this.#reserve
      if (this.#space.availableBytes < sizeBytes && ballast.sizeBytes > startBytes) {
        await ballast.release(startBytes)
        await this.#measure()
      }
      isFree = this.#space.availableBytes >= sizeBytes
    })
    return isFree
  }

  /** The free space, measured now, plus the size of the ballast. */
  async bytesWithoutBallast(): Promise<number> {
    await this.#inSequence(() => this.#measure())
    return this.#space.availableBytes + this.#ballastBytes
  }

  /**
   * Shrinks the ballast to make room for `neededBytes`, then calls `open` to open the database. Afterwards, it grows
   * the ballast again as far as space allows.
   */
  async withShortBallast(neededBytes: number, open: () => Promise<void>): Promise<void> {
    await this.#inSequence(async () => {
      await this.#measure()
      await this.#reserve.ballast.shrinkForOpen(this.#space.availableBytes, neededBytes)
    })
    try {
      await open()
    } finally {
      await this.#inSequence(() => this.#adjustBallast())
    }
  }

  /** Stops measuring. Resolves once the ballast is no longer being changed. */
  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.#refreshing
  }

  #refresh(): void {
    if (this.#refreshing !== undefined) return
    this.#refreshedMs = performance.now()
    void this.#inSequence(() => this.#adjustBallast())
  }

  /**
   * Runs `step`, which measures the free space or resizes the ballast, after all earlier steps have ended. Errors are
   * ignored, because the next step tries again.
   */
  #inSequence(step: () => Promise<void>): Promise<void> {
    const end = (): void => {
      if (this.#refreshing === running) this.#refreshing = undefined
    }
    const running = (this.#refreshing ?? Promise.resolve()).then(step).then(end, end)
    this.#refreshing = running
    return running
  }

  /** Measures the free space, then grows, shortens or deletes the ballast to match. */
  async #adjustBallast(): Promise<void> {
    await this.#measure()
    const { ballast, reserveBytes, startBytes, compactionSpace } = this.#reserve
    const freeBytes = this.#space.availableBytes
    const usableBytes = USABLE_SHARE * reserveBytes
    if (freeBytes > NO_BALLAST_ABOVE * reserveBytes && ballast.sizeBytes > 0) await ballast.release()
    else if (freeBytes < usableBytes / 2 && ballast.sizeBytes > startBytes) await ballast.release(startBytes)
    else if (freeBytes < BALLAST_BELOW * reserveBytes && ballast.sizeBytes < Math.min(startBytes, freeBytes / 2))
      await ballast.growTo(Math.min(startBytes, freeBytes / 2))
    else if (
      !ballast.isComplete &&
      freeBytes < BALLAST_BELOW * reserveBytes &&
      freeBytes > ballast.missingBytes + compactionSpace.measure().compactionBytes + usableBytes / 2
    )
      await ballast.growTo(ballast.fullSizeBytes)
    else return
    await this.#measure()
  }

  async #measure(): Promise<void> {
    const spentBytes = this.#spentBytes
    this.#space = await measureSpace(this.#path)
    const { ballast, reserveBytes, compactionSpace } = this.#reserve
    this.#reserveBytes = Math.max(
      reserveBytes,
      ballast.fullSizeBytes + compactionSpace.measure().compactionBytes + USABLE_SHARE * reserveBytes
    )
    this.#ballastBytes = ballast.sizeBytes
    this.#measuredAtBytes = spentBytes
  }
}
