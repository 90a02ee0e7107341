/** An edit copies a page, and a pointer for each page: 2,048 for the largest value. */
export const PAGE_LENGTH = 4096
/**
 * The disk stores a long value in pages of this many bytes, each with its own CRC (`src/disk/log/DESIGN.md`). A change
 * writes at least one page, and a reference to all of them.
 */
export const VALUE_PAGE_BYTES = 16 * 1024
/** A value with fewer pages is stored in one piece, because reading or writing all of it costs little more. */
export const PAGE_COUNT_MIN = 4
const NO_PAGES: readonly string[] = []

/** Returns the characters from `start` up to `end`, both of which are within the text. */
export type TextSlicer = (start: number, end: number) => string

/**
 * An immutable Latin-1 text with copy-on-write pages: an edit shares all pages that it does not change, and pages that
 * were never changed stay in the original. So reading or overwriting a part costs in proportion to that part.
 */
export class PagedText {
  readonly length: number
  readonly #original: TextSlicer
  readonly #pageLength: number
  #pages: ReadonlyArray<string | undefined> = NO_PAGES
  #changedBytes = 0

  constructor(length: number, original: TextSlicer, pageLength = PAGE_LENGTH) {
    this.length = length
    this.#original = original
    this.#pageLength = pageLength
  }

  /** The total length of the pages that are not in the original. */
  get changedBytes(): number {
    return this.#changedBytes
  }

  /** Like `String.slice`, without negative positions. */
  slice(start: number, end: number): string {
    const pageLength = this.#pageLength
    end = Math.min(end, this.length)
    let text = ''
    for (let at = start - (start % pageLength); at < end; at += pageLength) {
      const page = this.#pages[at / pageLength]
      if (page === undefined) continue
      if (start < at) text += this.#original(start, at)
      text += page.slice(Math.max(0, start - at), end - at)
      start = at + pageLength
    }
    return start < end ? text + this.#original(start, end) : text
  }

  /** Returns the text with `part` at `offset`. It grows if need be, and a gap is filled with zeros. */
  overwrite(offset: number, part: string): PagedText {
    const pageLength = this.#pageLength
    const end = offset + part.length
    const start = Math.floor(Math.min(offset, this.length) / pageLength) * pageLength
    const old = this.slice(start, Math.ceil(end / pageLength) * pageLength)
    const text = old.slice(0, offset - start).padEnd(offset - start, '\0') + part + old.slice(end - start)
    const edited = new PagedText(Math.max(end, this.length), this.#original, pageLength)
    const pages = (edited.#pages = this.#pages.slice())
    pages.length = Math.ceil(edited.length / pageLength) // or V8 would turn the sparse array into a hash table
    edited.#changedBytes = this.#changedBytes + text.length
    for (let at = 0, index = start / pageLength; at < text.length; at += pageLength, index++) {
      edited.#changedBytes -= pages[index]?.length ?? 0
      pages[index] = text.slice(at, at + pageLength)
    }
    return edited
  }

  /**
   * A range outside of which this text equals `before`, of which it must be a later version. Undefined if the two have
   * different originals.
   */
  changedSince(before: PagedText): { start: number; end: number } | undefined {
    if (before.#original !== this.#original) return undefined
    let [first, end] = [0, this.#pages.length]
    while (end > 0 && this.#pages[end - 1] === before.#pages[end - 1]) end--
    while (first < end && this.#pages[first] === before.#pages[first]) first++
    return { start: first * this.#pageLength, end: Math.min(this.length, end * this.#pageLength) }
  }

  /** The pages that differ from those of an earlier version, by their index. */
  pagesSince(before: PagedText): Map<number, Uint8Array> {
    const pages = new Map<number, Uint8Array>()
    this.#pages.forEach((page, index) => {
      if (page !== before.#pages[index]) pages.set(index, Buffer.from(page!, 'latin1'))
    })
    return pages
  }

  /** The whole text, given the bytes of the original or of a version in between. */
  toBytes(original: Uint8Array): Buffer {
    const bytes = Buffer.allocUnsafeSlow(this.length)
    bytes.set(original)
    this.#pages.forEach((page, index) => bytes.write(page!, index * this.#pageLength, 'latin1'))
    return bytes
  }
}
