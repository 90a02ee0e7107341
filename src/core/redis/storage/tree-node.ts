/**
 * A node of a tree is a run of items. Numbers are big-endian, with their bytes in parentheses.
 *
 *     item        key length(1) ‖ value length(2), plus 0x8000 for a reference ‖ key ‖ value
 *     in a leaf   the value is an element, or the reference id(10) ‖ length(3) to an element with a record of its own
 *     in a branch the key is the first of a child, and the value is its id(10) ‖ number of elements(5)
 */
import type { ByteString, Patch } from '../../../../protocols/kv/index.ts'
import { bytesOf, encodeFixedUint, readFixedUint } from './byte-strings.ts'

const ID_BYTES = 10
const HEAD_BYTES = 3
const REFERENCE = 0x80
const LENGTH_BYTES = 3
const COUNT_BYTES = 5
/**
 * The size in bytes of the largest B-tree node that is parsed with the shared array `scratchOffsets`. This bounds the
 * array's size. Only a node that is about to be split is larger.
 */
const SCRATCH_TEXT_BYTES_MAX = 4096

const item = (key: ByteString, value: ByteString, mark = 0): ByteString =>
  String.fromCharCode(key.length, (value.length >> 8) | mark, value.length & 0xff) + key + value

export const leafItem = (key: ByteString, value: ByteString): ByteString => item(key, value)
export const referenceItem = (key: ByteString, id: ByteString, length: number): ByteString =>
  item(key, id + encodeFixedUint(length, LENGTH_BYTES), REFERENCE)
export const branchItem = (id: ByteString, child: TreeNode): ByteString =>
  item(child.keyAt(0), id + encodeFixedUint(child.size, COUNT_BYTES))

/**
 * One edit of a B+tree leaf, linked to the edit before it. An edit holds no reference to a `TreeNode`, so a long chain
 * of edits does not keep the leaf's old versions in memory.
 */
interface LeafEdit {
  readonly previous: LeafEdit | undefined
  readonly keptStart: number
  readonly keptEnd: number
  readonly inserted: ByteString
}

/** An immutable B+tree node. It is parsed lazily, and after `withCount` also encoded lazily. */
export class TreeNode {
  /** The node's level in the tree: 0 for a leaf. */
  readonly height: number
  /**
   * The encoded node. If `#original` is set, this is that node's encoding, and the children's element counts in it are
   * outdated.
   */
  readonly #base: ByteString
  /**
   * Set if this node was made by `withCount`: the branch from which it differs only in its children's element counts.
   */
  #original: TreeNode | undefined
  #text: ByteString | undefined
  #offsets: number[] | undefined
  #counts: number[] | undefined
  #size: number | undefined
  /** Caches `idAt`, because V8 internalizes each new string that is looked up in a `Map`. */
  #ids: Array<ByteString | undefined> | undefined
  /**
   * The `withItems` edit that produced this leaf, linked to the earlier edits. A leaf that was not produced by an edit
   * gets an empty one when it is first edited, so that `diffItems` can recognize it as the start of the chain.
   */
  #edit: LeafEdit | undefined

  constructor(text: ByteString, height: number) {
    this.#base = text
    this.height = height
  }

  get text(): ByteString {
    if (this.#original === undefined) return this.#base
    if (this.#text !== undefined) return this.#text
    const bytes = bytesOf(this.#base)
    this.diffCounts(this.#original, (offset, byte) => (bytes[offset] = byte))
    return (this.#text = bytes.toString('latin1'))
  }

  get sizeBytes(): number {
    return this.#base.length
  }

  /** Where each item begins, and then where the last one ends. */
  get offsets(): readonly number[] {
    return (this.#offsets ??= parseOffsets(this.#base))
  }

  /** For a branch node: the number of elements in each child's subtree. */
  get counts(): readonly number[] {
    if (this.#counts !== undefined) return this.#counts
    const counts = this.offsets.slice(1)
    for (let at = 0; at < counts.length; at++)
      counts[at] = readFixedUint(this.#base, counts[at]! - COUNT_BYTES, COUNT_BYTES)
    return (this.#counts = counts)
  }

  get length(): number {
    return this.height === 0 ? this.size : this.offsets.length - 1
  }

  /** The number of elements in this node's subtree. */
  get size(): number {
    return (this.#size ??= this.height === 0 ? this.offsets.length - 1 : this.countBefore(this.length))
  }

  get referenceCount(): number {
    let count = 0
    for (let at = this.length - 1; at >= 0; at--) if (this.isReferenceAt(at)) count++
    return count
  }

  keyAt(at: number): ByteString {
    return this.#base.slice(this.offsets[at]! + HEAD_BYTES, this.#valueStart(at))
  }

  valueAt(at: number): ByteString {
    return this.text.slice(this.#valueStart(at), this.offsets[at + 1])
  }

  isReferenceAt(at: number): boolean {
    return this.#base.charCodeAt(this.offsets[at]! + 1) >= REFERENCE
  }

  /** The record id in item `at`: that of a child, or of an element with its own record. */
  idAt(at: number): ByteString {
    const start = this.#valueStart(at)
    return ((this.#ids ??= new Array<ByteString | undefined>(this.length))[at] ??= this.#base.slice(
      start,
      start + ID_BYTES
    ))
  }

  /** The number of elements in the subtree of the child at index `at`. */
  countAt(at: number): number {
    return this.counts[at]!
  }

  /** The total number of elements in the subtrees of the first `end` children. */
  countBefore(end: number): number {
    const { counts } = this
    let sum = 0
    for (let at = 0; at < end; at++) sum += counts[at]!
    return sum
  }

  /** The size in bytes of element `at`, which must be one that is stored outside the leaf. */
  referencedBytesAt(at: number): number {
    return readFixedUint(this.text, this.offsets[at + 1]! - LENGTH_BYTES, LENGTH_BYTES)
  }

  /** The number of items whose key sorts before `key`, or with `orEqual` also equals it. */
  countBelow(key: ByteString, orEqual = false): number {
    const { offsets } = this
    let low = 0
    for (let high = this.length; low < high;) {
      const middle = (low + high) >>> 1
      if (compareKeyAt(this.#base, offsets[middle]!, key) < Number(orEqual)) low = middle + 1
      else high = middle
    }
    return low
  }

  /** The items from `from` (included) to `to` (excluded), as they are encoded. */
  items(from: number, to: number): ByteString {
    return this.text.slice(this.#offsetAt(from), this.#offsetAt(to))
  }

  /**
   * Returns this tree node's encoded items, with `items` in place of those from `from` (included) to `to` (excluded).
   */
  spliced(from: number, to: number, items: ByteString): ByteString {
    return this.items(0, from) + items + this.items(to, this.length)
  }

  /** Returns a copy of this leaf in which `inserted` (`count` encoded items) replaces the items `from` to `to`. */
  withItems(from: number, to: number, inserted: ByteString, count: number): TreeNode {
    const leaf = new TreeNode(this.spliced(from, to, inserted), 0)
    const previous = (this.#edit ??= { previous: undefined, keptStart: 0, keptEnd: 0, inserted: '' })
    leaf.#edit = { previous, keptStart: this.#offsetAt(from), keptEnd: this.sizeBytes - this.#offsetAt(to), inserted }
    leaf.#size = this.size - (to - from) + count
    return leaf
  }

  /** Returns a copy of this branch in which child `at`'s element count is changed by `added`. */
  withCount(at: number, added: number): TreeNode {
    const branch = new TreeNode(this.#base, this.height)
    branch.#original = this.#original ?? this
    branch.#counts = this.counts.slice()
    branch.#counts[at] = this.countAt(at) + added
    branch.#offsets = this.#offsets
    branch.#ids = this.#ids
    if (this.#size !== undefined) branch.#size = this.#size + added
    return branch
  }

  /**
   * The patch that turns `before`, an earlier version of this leaf, into this leaf. Undefined unless this leaf was made
   * from `before` by calls of `withItems` alone.
   */
  diffItems(before: TreeNode): Patch | undefined {
    const last = this.#edit
    if (last === undefined) return undefined
    let { keptStart, keptEnd } = last
    let edit = last.previous
    for (; edit !== undefined && edit !== before.#edit; edit = edit.previous) {
      keptStart = Math.min(keptStart, edit.keptStart)
      keptEnd = Math.min(keptEnd, edit.keptEnd)
    }
    if (edit === undefined) return undefined
    // If there was only one edit, use the bytes that it inserted. `#base` is a concatenated string, which V8 would have
    // to flatten (copy in full) to slice it.
    const changed = edit === last.previous ? last.inserted : this.#base.slice(keptStart, this.sizeBytes - keptEnd)
    return { keptStart, keptEnd, bytes: bytesOf(changed) }
  }

  /**
   * Compares this B+tree node with an earlier version, `before`, from which it differs only in its element counts.
   * Calls `visit` with the offset and new value of each encoded byte that may have changed.
   * @returns false, and visits nothing, if the two versions differ by any edit other than `withCount`
   */
  diffCounts(before: TreeNode, visit: (offset: number, byte: number) => void): boolean {
    if (before === this) return true
    if (this.#original !== (before.#original ?? before)) return false
    const { counts, offsets } = this
    const oldCounts = before.counts
    for (let at = 0; at < counts.length; at++) {
      let count = counts[at]!
      for (let old = oldCounts[at]!, back = 1; count !== old; back++) {
        visit(offsets[at + 1]! - back, count % 256)
        count = Math.floor(count / 256)
        old = Math.floor(old / 256)
      }
    }
    return true
  }

  /**
   * The byte offset of item `at` in the encoded node. The offsets at the node's two ends, where lists and streams grow,
   * are found without parsing.
   */
  #offsetAt(at: number): number {
    return at === 0 ? 0 : at === this.length ? this.sizeBytes : this.offsets[at]!
  }

  #valueStart(at: number): number {
    const start = this.offsets[at]!
    return start + HEAD_BYTES + this.#base.charCodeAt(start)
  }
}

/** A scratch array for `parseOffsets`. It is reused, because an array that grows is copied several times. */
const scratchOffsets = [0]

function parseOffsets(text: ByteString): number[] {
  const offsets = text.length <= SCRATCH_TEXT_BYTES_MAX ? scratchOffsets : [0]
  let count = 1
  for (let at = 0; at < text.length; offsets[count++] = at)
    at += HEAD_BYTES + text.charCodeAt(at) + ((text.charCodeAt(at + 1) & ~REFERENCE) << 8) + text.charCodeAt(at + 2)
  return offsets.slice(0, count)
}

/** Compares the key of the item at offset `start` of `text` with `key`, without allocating a string. */
function compareKeyAt(text: ByteString, start: number, key: ByteString): number {
  const length = text.charCodeAt(start)
  for (let at = 0, end = Math.min(length, key.length); at < end; at++) {
    const order = text.charCodeAt(start + HEAD_BYTES + at) - key.charCodeAt(at)
    if (order !== 0) return order
  }
  return length - key.length
}
