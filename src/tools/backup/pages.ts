/** Sorted streams of encoded keys. Most pass from a replica into a file and back without being decoded. */
import {
  beginsKey,
  decodeSavedKeys,
  encodeSavedKeys,
  SavedKeyCursor,
  savedKeyBytes
} from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'
import { merge } from './key-streams.ts'
import type { Choice, Keys } from './key-streams.ts'

/** A stream of pages of encoded keys. A page never ends inside a key's record, and may be empty. */
export type Pages = AsyncIterable<Buffer>

const NO_KEYS = Buffer.alloc(0)

export async function* noPages(): Pages {}

export async function* decodePages(pages: Pages): Keys {
  for await (const page of pages) yield decodeSavedKeys(page)
}

export async function* encodePages(keys: Keys): Pages {
  for await (const batch of keys) yield encodeSavedKeys(batch)
}

export async function* tapPages(pages: Pages, tap: (page: Buffer) => void): Pages {
  for await (const page of pages) {
    tap(page)
    yield page
  }
}

/** Counts the keys in a page. By default a collection counts once, at its first part. @throws {DecodeError} */
export function countKeys(page: Buffer, isCounted: (cursor: SavedKeyCursor) => boolean = beginsKey): number {
  let count = 0
  for (const cursor = new SavedKeyCursor(page); cursor.next();) if (isCounted(cursor)) count++
  return count
}

export const hasCollections = (page: Buffer): boolean => countKeys(page, ({ part }) => part !== undefined) > 0

/** Reads a stream of pages of encoded keys in chunks, each ending at a given bucket. */
export class PageCursor {
  readonly #source: AsyncIterator<Buffer>
  #rest: Buffer = NO_KEYS

  constructor(pages: Pages) {
    this.#source = pages[Symbol.asyncIterator]()
  }

  /** Returns the next page of encoded keys, cut off after bucket `last`. Empty if no such keys remain. */
  async next(last?: number): Promise<Buffer> {
    while (this.#rest.length === 0) {
      const step = await this.#source.next()
      if (step.done === true) return NO_KEYS
      this.#rest = step.value
    }
    const page = this.#rest
    const end = last === undefined ? page.length : endOfBucket(page, last)
    this.#rest = page.subarray(end)
    return page.subarray(0, end)
  }

  async *upTo(last: number): Pages {
    for (let page = await this.next(last); page.length > 0; page = await this.next(last)) yield page
  }

  async skipTo(first: number): Promise<this> {
    while ((await this.next(first - 1)).length > 0);
    return this
  }
}

function endOfBucket(page: Buffer, last: number): number {
  let end = 0
  for (const cursor = new SavedKeyCursor(page); cursor.next() && cursor.bucket <= last;) end = cursor.end
  return end
}

/** Like `mergeStreams`, but skips identical bytes without decoding them, so `pick` may miss equal keys. */
export async function* mergeDiffering(left: Pages, right: Pages, pick: Choice): Keys {
  const cursors = { left: new PageCursor(left), right: new PageCursor(right) }
  let [one, other] = [await cursors.left.next(), await cursors.right.next()]
  while (one.length > 0 || other.length > 0) {
    // Encoded keys are self-delimiting, so a page that begins the other ends between two of its keys.
    const common = Math.min(one.length, other.length)
    let [leftBytes, rightBytes] = [common, common]
    if (common === 0 || one.compare(other, 0, common, 0, common) !== 0) {
      const [lefts, rights] = [decodeSavedKeys(one), decodeSavedKeys(other)]
      const { picked, leftCount, rightCount } = merge(lefts, rights, pick)
      if (picked.length > 0) yield picked
      ;[leftBytes, rightBytes] = [bytesOf(lefts.slice(0, leftCount)), bytesOf(rights.slice(0, rightCount))]
    }
    one = leftBytes < one.length ? one.subarray(leftBytes) : await cursors.left.next()
    other = rightBytes < other.length ? other.subarray(rightBytes) : await cursors.right.next()
  }
}

const bytesOf = (keys: readonly SavedKey[]): number => keys.reduce((sum, saved) => sum + savedKeyBytes(saved), 0)
