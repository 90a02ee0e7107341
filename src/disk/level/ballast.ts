import { randomFillSync } from 'node:crypto'
import { open, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { PRIVATE_FILE_MODE } from '../../base/index.ts'

const CHUNK_BYTES = 1024 * 1024

/**
 * To make room for opening the database, the ballast file (see `BallastFile`) is shrunk to this size, or further if
 * opening needs more space. These bytes are kept because LevelDB starts to compact as soon as it is open. If that
 * compaction fills the disk, LevelDB accepts no more writes until the database is reopened. The kept bytes can then be
 * freed to make room for reopening it.
 */
const KEPT_BYTES = 2 * CHUNK_BYTES

/**
 * A filler file that reserves disk space, so that other programs cannot take the last of it. The file is deleted when
 * the space is needed, so that a node on a full disk can still start, delete data and compact its database.
 */
export class BallastFile {
  readonly #path: string
  /** The size to which the file is extended when free space gets short. */
  readonly fullSizeBytes: number
  #sizeBytes: number

  private constructor(path: string, fullSizeBytes: number, sizeBytes: number) {
    this.#path = path
    this.fullSizeBytes = Math.ceil(fullSizeBytes)
    this.#sizeBytes = sizeBytes
  }

  /** Measures the ballast file that an earlier process may have left. Does not create the file. */
  static async find(directory: string, fullSizeBytes: number): Promise<BallastFile> {
    const path = join(directory, 'ballast')
    const sizeBytes = await stat(path).then(
      ({ size }) => size,
      () => 0
    )
    return new BallastFile(path, fullSizeBytes, sizeBytes)
  }

  /** The size of the file, which is the space that deleting it would free. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** 0 or negative if the file is complete. */
  get missingBytes(): number {
    return this.fullSizeBytes - this.#sizeBytes
  }

  get isComplete(): boolean {
    return this.missingBytes <= 0
  }

  /**
   * Extends the file in chunks of 1 MiB until it has at least `sizeBytes`. If a write fails, the disk is probably full,
   * and the file is cut back to its previous size.
   */
  async growTo(sizeBytes: number): Promise<void> {
    const beforeBytes = this.#sizeBytes
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    randomFillSync(chunk) // a file system with compression would store zeros without using space
    try {
      await using file = await open(this.#path, 'a', PRIVATE_FILE_MODE)
      for (; this.#sizeBytes < sizeBytes; this.#sizeBytes += CHUNK_BYTES) await file.writeFile(chunk)
    } catch {
      this.#sizeBytes += CHUNK_BYTES // a part of the last chunk may be in the file
      await this.release(beforeBytes)
    }
  }

  /**
   * Shrinks the ballast file to make room for opening the database. Keeps `KEPT_BYTES` of the file, or less if the
   * space is needed.
   * @param availableBytes the free space now
   * @param neededBytes the space that LevelDB needs to open the database
   */
  async shrinkForOpen(availableBytes: number, neededBytes: number): Promise<void> {
    await this.release(
      Math.max(0, Math.min(KEPT_BYTES, this.#sizeBytes, availableBytes + this.#sizeBytes - neededBytes))
    )
  }

  /** Shortens the file to `keptBytes`, or deletes it if `keptBytes` is 0. */
  async release(keptBytes = 0): Promise<void> {
    if (keptBytes === 0) await rm(this.#path, { force: true })
    else if (keptBytes < this.#sizeBytes) await truncate(this.#path, keptBytes)
    this.#sizeBytes = Math.min(this.#sizeBytes, keptBytes)
  }
}
