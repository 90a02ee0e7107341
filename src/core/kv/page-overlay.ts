import { PagedText, VALUE_PAGE_BYTES } from '../../base/index.ts'
import type { Revision } from '../../base/index.ts'
import { storedValue, STRING_TAG } from '../../../protocols/kv/index.ts'
import type { Patch } from '../../../protocols/kv/index.ts'
import { keepsPositions, patchText } from './patches.ts'
import type { StoredValue } from './types.ts'
import { isPaged, UnloadedValue } from './unloaded-value.ts'

/** The memory for the place of one page on the disk, which the origin keeps. */
const PAGE_OVERHEAD_BYTES = 80

type Fields = Pick<StoredValue, 'revision' | 'expiresAtMs'>

/** What the successive versions of a string share. */
interface Origin {
  /** The record on the disk. */
  readonly base: UnloadedValue
  /** The newest version that a write-back has taken. */
  taken: PagedText
}

/**
 * A string after patches, of which only the changed pages are in memory (`PATCHES.md`). It has every page that has
 * changed since its origin was read, so it may lie over any version that was stored in between.
 */
export class PageOverlay extends UnloadedValue {
  readonly #origin: Origin
  readonly #text: PagedText

  private constructor(fields: Fields, origin: Origin, text: PagedText) {
    super(
      fields,
      text.length,
      () => this.load(),
      (start, end) => text.slice(start, end)
    )
    this.#origin = origin
    this.#text = text
  }

  /**
   * @returns undefined unless `before` is in pages on the disk, and the patch moves and drops no bytes
   * @throws what reading the patched pages throws
   */
  static of(before: StoredValue, patch: Patch, revision: Revision, expiresAtMs?: number): PageOverlay | undefined {
    if (!isPaged(before) || !keepsPositions(before.sizeBytes, patch)) return undefined
    const fields = expiresAtMs === undefined ? { revision } : { revision, expiresAtMs }
    if (before instanceof PageOverlay) return new PageOverlay(fields, before.#origin, patchText(before.#text, patch))
    const taken = new PagedText(before.sizeBytes, before.slice, VALUE_PAGE_BYTES)
    return new PageOverlay(fields, { base: before, taken }, patchText(taken, patch))
  }

  /** The memory that this version takes. */
  get heldBytes(): number {
    return this.#text.changedBytes + PAGE_OVERHEAD_BYTES * Math.ceil(this.sizeBytes / VALUE_PAGE_BYTES)
  }

  /** @throws what reading the value on the disk throws */
  load(): StoredValue {
    return this.over(this.#origin.base.value)
  }

  /** The whole value, given the bytes that the disk had at any time while this was the newest version. */
  over(bytes: Uint8Array): StoredValue {
    const value = this.#text.changedBytes === 0 ? bytes : this.#text.toBytes(bytes)
    return storedValue(value, this.revision, this.expiresAtMs, STRING_TAG)
  }

  /** The pages that differ from the version that was taken before. Versions must be stored in the order of the calls. */
  takePages(): Map<number, Uint8Array> {
    const pages = this.#text.pagesSince(this.#origin.taken)
    this.#origin.taken = this.#text
    return pages
  }
}
