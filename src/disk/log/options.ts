import { GIB, KIB, MIB, VALUE_PAGE_BYTES } from '../../base/index.ts'
import { LARGE_VALUE_BYTES } from '../../core/disk-format/index.ts'

export interface SegmentLogOptions {
  /**
   * The size of a segment file: it ends with the first record that reaches this offset. Larger segments mean fewer
   * files; with smaller ones, space is freed in smaller steps.
   */
  readonly segmentBytes: number
  /**
   * Values of at least this size stay in their segment, even if they are not given in parts. Of a multipart value of
   * this size, `peek` and `headsSuffice` return only the head.
   */
  readonly largeValueBytes: number
  /**
   * Data of at least this many bytes stays in its log segment file (as an extent), and the database stores only a
   * reference to it. Used instead of `largeValueBytes` for records of Raft logs and of watch histories, which are
   * rarely read, and for each part of a multipart value. For smaller data, a reference saves too little.
   */
  readonly extentBytesMin: number
  /** The unit in which parts of a long value are read and replaced. Smaller pages make its reference longer. */
  readonly pageBytes: number
  /**
   * A checkpoint begins when the waiting changes take this many bytes of memory. Larger checkpoints block the event
   * loop for longer.
   */
  readonly checkpointBytes: number
  /**
   * A log record with at least this many operations is a bulk record: it goes to the database without deduplication.
   * Such a record usually holds a partition's state, whose keys are all different anyway.
   */
  readonly bulkCountMin: number
  /**
   * Writes stall once the memtable, which holds logged writes that are not in the LevelDB database yet, has this many
   * bytes. A higher value absorbs longer stalls of LevelDB.
   */
  readonly memtableBytesMax: number
  /** Writes stall while a restart would have to replay this many segments. */
  readonly replayedSegmentsMax: number
  /** How many emptied segment files are kept for reuse. */
  readonly spareCountMax: number
  /**
   * Under load, the cleaner copies no live values out of this many of the newest segments, because most of their data
   * is about to be deleted anyway. A higher value saves copying and costs space, so the default grows with the disk. On
   * a disk of more than 16 GiB, these segments take at most 1/256 of it.
   */
  readonly youngCount: number
  /**
   * How many bytes of live values the segment cleaner copies in one log record. Other writes have to wait for that
   * record. The cleaner copies more only if it would otherwise fall behind those writes.
   */
  readonly moveBytes: number
}

export function segmentLogOptions(capacityBytes: number, batchBytesMax: number): SegmentLogOptions {
  const memtableBytesMax = Math.min(4 * MIB, batchBytesMax)
  return {
    segmentBytes: Math.min(8 * MIB, Math.max(MIB / 2, Math.floor(capacityBytes / 512))),
    largeValueBytes: LARGE_VALUE_BYTES,
    extentBytesMin: 256,
    pageBytes: VALUE_PAGE_BYTES,
    checkpointBytes: Math.min(128 * KIB, memtableBytesMax / 2),
    bulkCountMin: 512,
    memtableBytesMax,
    replayedSegmentsMax: 16,
    spareCountMax: 4,
    youngCount: Math.min(32, Math.max(8, Math.floor(capacityBytes / (2 * GIB)))),
    moveBytes: 256 * KIB
  }
}
