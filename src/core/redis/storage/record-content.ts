import { PAGE_LENGTH, PagedText, type TextSlicer } from '../../../base/index.ts'
import type { ByteString, Patch } from '../../../../protocols/kv/index.ts'
import { COST } from '../work-meter.ts'
import type { WorkMeter } from '../work-meter.ts'
import { bytesOf } from './byte-strings.ts'
import { decodeRoot, diffRootCounts, encodeRoot, rootBytes } from './root.ts'
import type { Root } from './root.ts'
import { TreeNode } from './tree-node.ts'

/**
 * A change is logged as a patch only if it leaves at least this many of the record's bytes unchanged. A smaller saving
 * is not worth each replica's read of the old record.
 */
const KEPT_BYTES_MIN = 48
/** A patch can overwrite single bytes only below this offset, because it encodes each offset in two bytes. */
const OVERWRITE_OFFSET_LIMIT = 2 ** 16
const NO_BYTES = new Uint8Array(0)

/**
 * The immutable bytes of a record, loaded or encoded lazily. A stored record is read from the disk on first use. A
 * B+tree node or a collection's root is encoded only if its bytes are needed. Parts of a string are read and
 * overwritten without building its whole text.
 */
export class RecordContent {
  readonly length: number
  #text: ByteString | undefined
  #node: TreeNode | undefined
  #root: Root | undefined
  #paged: PagedText | undefined
  #mayOverwrite = false
  readonly #read: (() => ByteString) | undefined
  readonly #open: (() => TextSlicer) | undefined

  /** @param open prepares a large stored record for reading parts */
  constructor(length: number, text: ByteString | undefined, read?: () => ByteString, open?: () => TextSlicer) {
    this.length = length
    this.#text = text
    this.#read = read
    this.#open = open
  }

  static of(text: ByteString): RecordContent {
    return new RecordContent(text.length, text)
  }

  static ofNode(node: TreeNode): RecordContent {
    const content = new RecordContent(node.sizeBytes, undefined)
    content.#node = node
    return content
  }

  static ofRoot(root: Root): RecordContent {
    const content = new RecordContent(rootBytes(root), undefined)
    content.#root = root
    return content
  }

  /** Lets `patchFrom` log only the individual bytes that changed. Off by default, because finding them is slow. */
  allowOverwrites(): void {
    this.#mayOverwrite = true
  }

  /** Whether the record is already cached as a B+tree node, so that `node()` needs no disk read. */
  get hasNode(): boolean {
    return this.#node !== undefined
  }

  /**
   * Returns the record as a B+tree node, and caches it.
   * @throws errors from reading the record, and {LimitError}, as the method `text` does
   */
  node(work: WorkMeter, height: number): TreeNode {
    return (this.#node ??= new TreeNode(this.text(work), height))
  }

  /**
   * Decodes the record as a collection's root, and caches it.
   * @throws what `text` throws, and {DecodeError}
   */
  root(work: WorkMeter): Root {
    return (this.#root ??= decodeRoot(this.text(work)))
  }

  /** The record's bytes, or undefined if it is a stored record that has not been read in full. */
  #loadedText(): ByteString | undefined {
    if (this.#read !== undefined) return this.#text
    return (this.#text ??= this.#node?.text ?? (this.#root ? encodeRoot(this.#root) : this.#paged?.slice(0, Infinity)))
  }

  /**
   * Returns the record's bytes, and charges `work` for them on each call, because the caller will compare or copy them.
   * @param usedBytes the maximum number of bytes that the caller will compare. Only these are charged, unless the
   * record has to be loaded first
   * @throws what reading throws, and {LimitError}
   */
  text(work: WorkMeter, usedBytes = this.length): ByteString {
    work.spend(COST.byte * (this.#text === undefined ? this.length : Math.min(this.length, usedBytes)))
    return (this.#text ??= this.#loadedText() ?? (this.#read as () => ByteString)())
  }

  /**
   * Returns the bytes from `start` up to `end`, or up to the record's end. Neither position may be negative.
   * @throws what `text` throws
   */
  slice(work: WorkMeter, start: number, end: number): ByteString {
    const part = this.#pagedText(work).slice(start, end)
    work.spend(COST.byte * part.length)
    return part
  }

  #pagedText(work: WorkMeter): PagedText {
    if (this.#paged !== undefined) return this.#paged
    const text = this.#open === undefined ? this.text(work, 0) : this.#text
    const slice: TextSlicer = text === undefined ? this.#open!() : (start, end) => text.slice(start, end)
    return (this.#paged = new PagedText(this.length, slice))
  }

  /**
   * Returns a copy with `part` at `offset`. A gap before `offset` is filled with zeros.
   * @throws what `text` throws
   */
  overwrite(work: WorkMeter, offset: number, part: ByteString): RecordContent {
    const pageCount = this.length / PAGE_LENGTH
    work.spend(COST.write + COST.byte * (pageCount + part.length + Math.max(0, offset - this.length)))
    const content = new RecordContent(Math.max(this.length, offset + part.length), undefined)
    content.#paged = this.#pagedText(work).overwrite(offset, part)
    content.#mayOverwrite = true
    return content
  }

  /**
   * Reads what `patchFrom(base)` and the replicas will need of a stored record, while a failure can still be undone.
   * @param previous the last version in between for which this was done, or `base`
   * @throws what `text` throws
   */
  readPatchedRange(base: RecordContent, previous: RecordContent): void {
    const range = this.#changedSince(base)
    if (range === undefined) return
    const start = Math.max(0, Math.min(range.start, base.length - 1)) // an append also changes the last page on the disk
    const read = previous === base ? undefined : previous.#changedSince(base)
    if (read === undefined || read.start === read.end) base.#paged!.slice(start, range.end)
    else {
      base.#paged!.slice(start, read.start)
      base.#paged!.slice(read.end, range.end)
    }
  }

  /** An upper bound on the bytes that `patchFrom` logs. */
  patchBytesMax(before: RecordContent | undefined): number {
    const { start, end } = this.#changedSince(before) ?? { start: 0, end: before === this ? 0 : this.length }
    return Math.min(this.length, end - start + KEPT_BYTES_MIN)
  }

  #changedSince(before: RecordContent | undefined): ReturnType<PagedText['changedSince']> {
    return before && before.#paged && this.#paged?.changedSince(before.#paged)
  }

  /**
   * Computes the patch that turns `before` into this content, which must be newly written. Never reads from the disk:
   * it compares only with bytes that are already loaded (`readPatchedRange`). The patch may have `Patch.overwrites`
   * only if this content was made by `ofRoot` or `overwrite`, or by `ofNode` from a branch, or after `allowOverwrites`.
   */
  patchFrom(before: RecordContent | undefined): Patch {
    if (before === this) return { keptStart: this.length, keptEnd: 0, bytes: NO_BYTES }
    if (before === undefined) return this.#diffText('', this.#loadedText()!)
    const range = this.#changedSince(before)
    if (range !== undefined) {
      const { start, end } = range
      return this.#diffText(before.#paged!.slice(start, end), this.#paged!.slice(start, end), start)
    }
    return (
      (before.#node && this.#node?.diffItems(before.#node)) ??
      this.#diffCounts(before) ??
      this.#diffText(before.#loadedText() ?? '', this.#loadedText()!)
    )
  }

  #diffCounts(before: RecordContent): Patch | undefined {
    if (before.length !== this.length) return undefined
    const overwrites: number[] = []
    const visit = (offset: number, byte: number): void => void overwrites.push(offset >> 8, offset & 0xff, byte)
    const hasSameItems =
      this.#root && before.#root
        ? diffRootCounts(this.#root, before.#root, visit)
        : before.#node && this.#node?.diffCounts(before.#node, visit)
    if (hasSameItems !== true) return undefined
    return {
      keptStart: this.length,
      keptEnd: 0,
      bytes: NO_BYTES,
      overwrites: overwrites.length === 0 ? undefined : Buffer.from(overwrites)
    }
  }

  /** Compares the old and the new bytes of a range that begins at `start`. The rest of the record is unchanged. */
  #diffText(old: ByteString, text: ByteString, start = 0): Patch {
    const shorter = Math.min(old.length, text.length)
    const outside = this.length - text.length
    if (outside + shorter >= KEPT_BYTES_MIN) {
      const from = longest(shorter, (low, high) => old.slice(low, high) === text.slice(low, high))
      // Replicas would have to read and move the whole rest of a paged record that grows before its end.
      const suffix = longest(
        start > 0 && old.length !== text.length ? 0 : shorter - from,
        (low, high) =>
          old.slice(old.length - high, old.length - low) === text.slice(text.length - high, text.length - low)
      )
      const to = text.length - suffix
      const overwrites = this.#mayOverwrite ? diffBytes(old, text, from, to, start) : undefined
      if (overwrites !== undefined) return { keptStart: this.length, keptEnd: 0, bytes: NO_BYTES, overwrites }
      if (outside + from + suffix >= KEPT_BYTES_MIN)
        return { keptStart: start + from, keptEnd: this.length - start - to, bytes: bytesOf(text.slice(from, to)) }
    }
    return { keptStart: 0, keptEnd: 0, bytes: bytesOf(this.#loadedText()!) }
  }
}

/**
 * Encodes the offset and new value of each byte in [`from`, `to`) in which `text` differs from `old`. Both begin at the
 * record's offset `start`. Returns undefined if the lengths differ, the offsets are too large, or this would save too
 * few bytes.
 */
function diffBytes(old: ByteString, text: ByteString, from: number, to: number, start: number): Buffer | undefined {
  if (old.length !== text.length || start + to > OVERWRITE_OFFSET_LIMIT) return undefined
  const bytesMax = to - from - KEPT_BYTES_MIN
  const overwrites: number[] = []
  for (let at = from; at < to && overwrites.length < bytesMax; at++)
    if (old.charCodeAt(at) !== text.charCodeAt(at))
      overwrites.push((start + at) >> 8, (start + at) & 0xff, text.charCodeAt(at))
  return overwrites.length < bytesMax ? Buffer.from(overwrites) : undefined
}

/** Finds the length of a common prefix or suffix by binary search, which is faster than comparing each character. */
function longest(lengthMax: number, isEqual: (from: number, to: number) => boolean): number {
  let low = 0
  for (let high = lengthMax; low < high;) {
    const middle = (low + high + 1) >>> 1
    if (isEqual(low, middle)) low = middle
    else high = middle - 1
  }
  return low
}
