import type { DiskDone } from './disk.js'

/** A read of the bytes of a segment from `offset` on, as many as `into` has space for. */
export interface SegmentRead {
  readonly segment: number
  readonly offset: number
  readonly into: Uint8Array
}

/**
 * The numbered files of a node's log (`src/disk/log/DESIGN.md`). No callback is called before its call has returned.
 * A file that is missing, or ends before a read does, gives a `DiskError` with the code `corrupt`.
 */
export interface SegmentFiles {
  /** The numbers of the files, in ascending order. */
  list(): number[]
  /** The name of a file, for error messages. */
  nameOf(segment: number): string
  /** The file's size in bytes. This may be more than was written, and the rest may be anything. @throws {DiskError} */
  sizeOf(segment: number): number
  /** Blocks until the bytes have been read. @throws {DiskError} */
  read(read: SegmentRead): void
  readLater(reads: readonly SegmentRead[], done: DiskDone): void
  /**
   * Calls `done` once the bytes are durable. One write at a time. A crash may keep any of its sectors, but changes no
   * byte outside of it.
   */
  write(segment: number, offset: number, parts: readonly Uint8Array[], done: DiskDone): void
  /**
   * Creates a segment file, and calls `done` once its directory entry is durable.
   * @param recycled an old segment to rename and reuse, with its old bytes; undefined to create an empty file
   */
  create(segment: number, recycled: number | undefined, done: DiskDone): void
  /** Deletes a file. The file may reappear after a crash. */
  remove(segment: number, done: DiskDone): void
}
