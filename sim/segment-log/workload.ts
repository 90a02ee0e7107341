import type { Prng } from '../../src/base/index.ts'
import { KEY_PREFIX } from '../../src/core/disk-format/index.ts'
import { MultipartPut, PagePut } from '../../src/ports/index.ts'
import type { DiskOperation, KeyRange, RangeRead } from '../../src/ports/index.ts'
import type { SegmentLogOptions } from '../../src/disk/log/index.ts'

const LARGE_BYTES = 64
const LOG_KEY_COUNT = 8

/** Draws log options with sizes so small that a few hundred batches go through dozens of segments. */
export function drawOptions(random: Prng): SegmentLogOptions {
  const checkpointBytes = 256 << random.below(8)
  return {
    segmentBytes: 512 << random.below(5),
    largeValueBytes: LARGE_BYTES,
    extentBytesMin: 24,
    pageBytes: 16 << random.below(2),
    checkpointBytes,
    memtableBytesMax: checkpointBytes * random.between(2, 8),
    replayedSegmentsMax: random.between(2, 8),
    spareCountMax: random.below(4),
    youngCount: random.below(4),
    moveBytes: 64 << random.below(5),
    bulkCountMin: 4
  }
}

/**
 * Generates random disk requests like those of a node: Raft log records, and values that are often subarrays of those
 * records' buffers.
 */
export class DiskRequestGenerator {
  readonly keys: readonly Buffer[]
  readonly #random: Prng
  readonly #dataKeyCount: number
  /**
   * Whether all batches have the same size. A reused segment file then has a stale record exactly where the next record
   * would begin.
   */
  readonly #isUniform: boolean
  readonly #payloads: Buffer[] = []

  constructor(random: Prng) {
    this.#random = random
    this.#dataKeyCount = random.between(4, 120)
    this.#isUniform = random.chance(1, 8)
    const numbered = (prefix: number, length: number): Buffer[] =>
      Array.from({ length }, (_, number) => Buffer.of(prefix, number))
    this.keys = [...numbered(KEY_PREFIX.log, LOG_KEY_COUNT), ...numbered(KEY_PREFIX.data, this.#dataKeyCount)]
  }

  key(): Buffer {
    return this.keys[this.#random.below(this.keys.length)]!
  }

  /** Draws a data key. Low keys are drawn far more often, so that old segments keep a few live values. */
  dataKey(): Buffer {
    return Buffer.of(KEY_PREFIX.data, this.#random.below(1 + this.#random.below(this.#dataKeyCount)))
  }

  #bytes(min: number, max: number): Buffer {
    const bytes = Buffer.allocUnsafe(this.#random.between(min, max))
    for (let at = 0; at < bytes.length; at++) bytes[at] = this.#random.uint32()
    return bytes
  }

  /**
   * Draws records to preload into the database before the segment log is first opened. Each value is random, except
   * that the byte after its 4-byte checksum is 0, so that the log does not mistake it for a reference into a segment.
   */
  oldRecords(): DiskOperation[] {
    return Array.from({ length: this.#random.below(40) }, () => ({
      kind: 'put',
      key: this.key(),
      value: this.#bytes(5, 300).fill(0, 4, 5)
    }))
  }

  batch(): DiskOperation[] {
    if (this.#isUniform) return [{ kind: 'put', key: this.dataKey(), value: this.#bytes(40, 40) }]
    return Array.from({ length: this.#random.below(7) }, () => this.#operation())
  }

  /** Replaces up to two pages of a value that has `restBytes` after its head, and may append to it. */
  pagePut(key: Buffer, restBytes: number, pageBytes: number): PagePut {
    const random = this.#random
    const pages = new Map<number, Uint8Array>()
    const last = Math.ceil(restBytes / pageBytes) - 1
    for (let left = random.below(3); left > 0; left--) pages.set(random.below(last), this.#bytes(pageBytes, pageBytes))
    if (random.chance(1, 4)) pages.set(last, this.#bytes(pageBytes, pageBytes)).set(last + 1, this.#bytes(1, pageBytes))
    return new PagePut(key, pages, ({ length, crc }) => Buffer.from(`${length} ${crc}`))
  }

  #operation(): DiskOperation {
    const random = this.#random
    switch (random.below(6)) {
      case 0:
        return { kind: 'delete', key: this.key() }
      case 1:
        return { kind: 'put', key: this.dataKey(), value: this.#bytes(0, LARGE_BYTES) }
      case 2:
        return { kind: 'put', key: this.key(), value: this.#bytes(20, 300) }
      case 3: {
        const payload = this.#bytes(LARGE_BYTES, 400)
        this.#payloads.push(payload)
        return new MultipartPut(Buffer.of(KEY_PREFIX.log, random.below(LOG_KEY_COUNT)), [this.#bytes(1, 12), payload])
      }
      default:
        return new MultipartPut(
          this.dataKey(),
          Array.from({ length: random.between(1, 2) }, () => [this.#bytes(0, 12), this.#view()]).flat()
        )
    }
  }

  /**
   * Returns a random subarray of an earlier log record's payload: often a recent one, and sometimes one whose segment
   * may have been deleted.
   */
  #view(): Uint8Array {
    const random = this.#random
    const payload = this.#payloads.at(-1 - random.below(random.chance(1, 2) ? 3 : 30)) ?? this.#bytes(LARGE_BYTES, 400)
    const start = random.below(payload.length - LARGE_BYTES + 1)
    return payload.subarray(start, random.between(start + LARGE_BYTES, payload.length))
  }

  range(): KeyRange {
    const [from, to] = [this.key(), this.key()].sort((one, other) => one.compare(other)) as [Buffer, Buffer]
    return { from, to }
  }

  reads(): RangeRead[] {
    const random = this.#random
    return Array.from({ length: random.below(4) }, () => ({
      ...(random.chance(1, 4) ? { from: Buffer.of(0), to: Buffer.of(0xff) } : this.range()),
      reverse: random.chance(1, 2),
      countMax: 1 << random.below(8),
      bytesMax: 8 << random.below(12)
    }))
  }
}
