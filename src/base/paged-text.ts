/** An edit copies a page, and a pointer for each page: 2,048 for the largest value. */
export const PAGE_LENGTH = 4096

/** Returns the characters from `start` up to `end`, both of which are within the text. */
export type TextSlicer = (start: number, end: number) => string

/**
 * An immutable Latin-1 text with copy-on-write pages: an edit shares all pages that it does not change, and pages that
 * were never changed stay in the original. So reading or overwriting a part costs in proportion to that part.
 */
export class PagedText {
  readonly length: number
  readonly #original: TextSlicer
  readonly #pages: ReadonlyArray<string | undefined>

  constructor(length: number, original: TextSlicer, pages: ReadonlyArray<string | undefined> = []) {
    this.length = length
    this.#original = original
    this.#pages = pages
  }

  /** Like `String.slice`, without negative positions. */
  slice(start: number, end: number): string {
    end = Math.min(end, this.length)
    let text = ''
    for (let at = start - (start % PAGE_LENGTH); at < end; at += PAGE_LENGTH) {
      const page = this.#pages[at / PAGE_LENGTH]
      if (page === undefined) continue
      if (start < at) text += this.#original(start, at)
      text += page.slice(Math.max(0, start - at), end - at)
      start = at + PAGE_LENGTH
    }
    return start < end ? text + this.#original(start, end) : text
  }

  /** Returns the text with `part` at `offset`. It grows if need be, and a gap is filled with zeros. */
  overwrite(offset: number, part: string): PagedText {
    const end = offset + part.length
    const start = Math.floor(Math.min(offset, this.length) / PAGE_LENGTH) * PAGE_LENGTH
    const after = this.slice(end, Math.ceil(end / PAGE_LENGTH) * PAGE_LENGTH)
    const text = this.slice(start, offset).padEnd(offset - start, '\0') + part + after
    const length = Math.max(end, this.length)
    const pages = this.#pages.slice()
    pages.length = Math.ceil(length / PAGE_LENGTH) // or V8 would turn the sparse array into a hash table
    for (let at = 0; at < text.length; at += PAGE_LENGTH)
      pages[(start + at) / PAGE_LENGTH] = text.slice(at, at + PAGE_LENGTH)
    return new PagedText(length, this.#original, pages)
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
    return { start: first * PAGE_LENGTH, end: Math.min(this.length, end * PAGE_LENGTH) }
  }

  /** Turns a copy of the original's bytes, in a buffer of this text's length, into this text. */
  writeChangesTo(bytes: Buffer): void {
    for (const [index, page] of this.#pages.entries())
      if (page !== undefined) bytes.write(page, index * PAGE_LENGTH, 'latin1')
  }
}
