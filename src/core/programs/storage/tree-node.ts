/**
 * A node of a tree is a run of items. Numbers are big-endian, with their bytes in parentheses.
 *
 *     item        key length(1) ‖ value length(2), plus 0x8000 for a reference ‖ key ‖ value
 *     in a leaf   the value is an element, or the reference id(10) ‖ length(3) to an element with a record of its own
 *     in a branch the key is the first of a child, and the value is its id(10) ‖ number of elements(5)
 */
import type { ByteString } from '../../../../protocols/kv/index.js'
import { fixed, fixedAt } from './byte-strings.js'

export const ID_BYTES = 10
const HEAD_BYTES = 3
const REFERENCE = 0x80
const LENGTH_BYTES = 3
const COUNT_BYTES = 5

const item = (key: ByteString, value: ByteString, mark = 0): ByteString =>
  String.fromCharCode(key.length, (value.length >> 8) | mark, value.length & 0xff) + key + value

export const leafItem = (key: ByteString, value: ByteString): ByteString => item(key, value)
export const referenceItem = (key: ByteString, id: ByteString, length: number): ByteString =>
  item(key, id + fixed(length, LENGTH_BYTES), REFERENCE)
export const branchItem = (id: ByteString, child: TreeNode): ByteString =>
  item(child.keyAt(0), id + fixed(child.size, COUNT_BYTES))

/** Never changes. */
export class TreeNode {
  readonly text: ByteString
  /** 0 for a leaf. */
  readonly height: number
  #offsets: number[] | undefined
  #size: number | undefined

  constructor(text: ByteString, height: number) {
    this.text = text
    this.height = height
  }

  /** Where each item begins, and then where the last one ends. */
  get offsets(): readonly number[] {
    if (this.#offsets !== undefined) return this.#offsets
    const { text } = this
    const offsets = [0]
    for (let at = 0; at < text.length; offsets.push(at))
      at += HEAD_BYTES + text.charCodeAt(at) + ((text.charCodeAt(at + 1) & ~REFERENCE) << 8) + text.charCodeAt(at + 2)
    return (this.#offsets = offsets)
  }

  /** The number of its items. */
  get length(): number {
    return this.offsets.length - 1
  }

  /** The number of elements in it and below it. */
  get size(): number {
    if (this.height === 0) return this.length
    if (this.#size !== undefined) return this.#size
    let size = 0
    for (let at = this.length - 1; at >= 0; at--) size += this.countAt(at)
    return (this.#size = size)
  }

  get referenceCount(): number {
    let count = 0
    for (let at = this.length - 1; at >= 0; at--) if (this.isReferenceAt(at)) count++
    return count
  }

  keyAt(at: number): ByteString {
    return this.text.slice((this.offsets[at] as number) + HEAD_BYTES, this.#valueStart(at))
  }

  valueAt(at: number): ByteString {
    return this.text.slice(this.#valueStart(at), this.offsets[at + 1])
  }

  isReferenceAt(at: number): boolean {
    return this.text.charCodeAt((this.offsets[at] as number) + 1) >= REFERENCE
  }

  /** Of a child, or of an element with a record of its own. */
  idAt(at: number): ByteString {
    const start = this.#valueStart(at)
    return this.text.slice(start, start + ID_BYTES)
  }

  /** The number of elements below a child. */
  countAt(at: number): number {
    return fixedAt(this.text, (this.offsets[at + 1] as number) - COUNT_BYTES, COUNT_BYTES)
  }

  /** The bytes of an element with a record of its own. */
  referencedBytesAt(at: number): number {
    return fixedAt(this.text, (this.offsets[at + 1] as number) - LENGTH_BYTES, LENGTH_BYTES)
  }

  /** The number of items whose key is below this one. */
  countBelow(key: ByteString): number {
    let low = 0
    for (let high = this.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.keyAt(middle) < key) low = middle + 1
      else high = middle
    }
    return low
  }

  /** The items from `from` (included) to `to` (excluded), as they are encoded. */
  items(from: number, to: number): ByteString {
    return this.text.slice(this.offsets[from], this.offsets[to])
  }

  /** Its text with other items in place of those from `from` to `to`. */
  spliced(from: number, to: number, items: ByteString): ByteString {
    return this.items(0, from) + items + this.items(to, this.length)
  }

  #valueStart(at: number): number {
    const start = this.offsets[at] as number
    return start + HEAD_BYTES + this.text.charCodeAt(start)
  }
}
