import { keyText, PagedText } from '../../base/index.ts'
import type { Revision, TextSlicer } from '../../base/index.ts'
import { OVERWRITE_BYTES } from '../../../protocols/kv/index.ts'
import type { Patch } from '../../../protocols/kv/index.ts'
import { keepsPositions, patchText } from './patches.ts'
import type { StoredValue } from './types.ts'

/** Overwriting a part of a page takes about as long as copying this many bytes. */
const EDIT_BYTES = 16 * 1024
const NO_BYTES = new Uint8Array(0)

/** A large string after patches, which is materialized only when `value` is read (`PATCHES.md`). */
export class PatchedString implements StoredValue {
  readonly revision: Revision
  declare readonly expiresAtMs?: number
  readonly sizeBytes: number
  /** Whether reading `value` has copied the string. */
  isCopied = false
  #bytes: Uint8Array
  /** The changes to `#bytes`, if there are any. */
  #text: PagedText | undefined

  private constructor(bytes: Uint8Array, text: PagedText | undefined, revision: Revision, expiresAtMs?: number) {
    this.revision = revision
    if (expiresAtMs !== undefined) this.expiresAtMs = expiresAtMs
    this.sizeBytes = (text ?? bytes).length
    this.#bytes = bytes
    this.#text = text
  }

  /**
   * Applies a patch to a string of `length` bytes.
   * @returns undefined if the patch moves or drops bytes, or does not fit, or if a copy of the string would be cheaper
   * @throws what reading `before` throws
   */
  static of(
    before: StoredValue,
    length: number,
    patch: Patch,
    revision: Revision,
    expiresAtMs?: number
  ): PatchedString | undefined {
    const { keptStart, keptEnd, bytes: part, overwrites = NO_BYTES } = patch
    if (keptStart + keptEnd < part.length + EDIT_BYTES * (1 + overwrites.length / OVERWRITE_BYTES)) return undefined
    if (!keepsPositions(length, patch)) return undefined
    const [bytes, edited] = before instanceof PatchedString ? [before.#bytes, before.#text] : [before.value]
    const original = edited ?? new PagedText(length, slicerOfBytes(bytes))
    const text = patchText(original, patch)
    return new PatchedString(bytes, text === original ? edited : text, revision, expiresAtMs)
  }

  /** Reads parts of a value that is in memory, without materializing a patched one. */
  static slicerOf(stored: StoredValue): TextSlicer {
    const text = stored instanceof PatchedString ? stored.#text : undefined
    return text === undefined ? slicerOfBytes(stored.value) : (start, end) => text.slice(start, end)
  }

  get value(): Uint8Array {
    if (this.#text === undefined) return this.#bytes
    this.#bytes = this.#text.toBytes(this.#bytes)
    this.#text = undefined
    this.isCopied = true
    return this.#bytes
  }
}

function slicerOfBytes(bytes: Uint8Array): TextSlicer {
  return (start, end) => keyText(bytes.subarray(start, end))
}
