/** Sorted streams of keys. They move in batches: a promise for each key would cost more than all other work. */
import { createHash } from 'node:crypto'
import { compareSavedKeys, savedKeyBytes } from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'

export type Keys = AsyncIterable<readonly SavedKey[]>

/** Chooses a key's record for a merged stream, given its record in each input (undefined if absent). */
export type Choice = (left: SavedKey | undefined, right: SavedKey | undefined) => SavedKey | undefined

/** Merges until one batch is used up, since the next may have the smallest key. An empty one ends its stream. */
export function merge(
  lefts: readonly SavedKey[],
  rights: readonly SavedKey[],
  pick: Choice
): { readonly picked: readonly SavedKey[]; readonly leftCount: number; readonly rightCount: number } {
  const picked: SavedKey[] = []
  let [leftCount, rightCount] = [0, 0]
  while ((lefts.length === 0 || leftCount < lefts.length) && (rights.length === 0 || rightCount < rights.length)) {
    const one = lefts[leftCount]
    const other = rights[rightCount]
    const order = one === undefined ? 1 : other === undefined ? -1 : compareSavedKeys(one, other)
    const saved = pick(order <= 0 ? lefts[leftCount++] : undefined, order >= 0 ? rights[rightCount++] : undefined)
    if (saved !== undefined) picked.push(saved)
  }
  return { picked, leftCount, rightCount }
}

/** Returns the stream's next non-empty batch, or an empty one at its end. */
export async function nextBatch(source: AsyncIterator<readonly SavedKey[]>): Promise<readonly SavedKey[]> {
  for (;;) {
    const step = await source.next()
    if (step.done === true) return []
    if (step.value.length > 0) return step.value
  }
}

/** Walks through two streams together, and calls `pick` once for each key that either has. */
export async function* mergeStreams(left: Keys, right: Keys, pick: Choice): Keys {
  const [one, other] = [left[Symbol.asyncIterator](), right[Symbol.asyncIterator]()]
  let [lefts, rights] = [await nextBatch(one), await nextBatch(other)]
  while (lefts.length > 0 || rights.length > 0) {
    const { picked, leftCount, rightCount } = merge(lefts, rights, pick)
    if (picked.length > 0) yield picked
    lefts = leftCount < lefts.length ? lefts.slice(leftCount) : await nextBatch(one)
    rights = rightCount < rights.length ? rights.slice(rightCount) : await nextBatch(other)
  }
}

export const hasSameValue = (one: SavedKey, other: SavedKey): boolean =>
  one.value !== undefined &&
  other.value !== undefined &&
  one.part?.type === other.part?.type &&
  one.part?.isLast === other.part?.isLast &&
  Buffer.compare(one.value, other.value) === 0

/** Counts and hashes a section's keys for its `SectionClose`. */
export class KeyDigest {
  count = 0
  readonly #hash = createHash('sha256')

  /** Adds a page that holds `count` encoded keys to the digest. */
  add(page: Buffer, count: number): void {
    this.count += count
    this.#hash.update(page)
  }

  /** Finishes the hash. */
  sha256(): string {
    return this.#hash.digest('hex')
  }
}

/** Splits keys into consecutive groups. A group ends once its total size reaches `sizeBytesTarget`. */
export function* groupBySize(keys: readonly SavedKey[], sizeBytesTarget: number): Generator<readonly SavedKey[]> {
  let [start, sizeBytes] = [0, 0]
  for (const [at, saved] of keys.entries()) {
    sizeBytes += savedKeyBytes(saved)
    if (at + 1 < keys.length && sizeBytes < sizeBytesTarget) continue
    yield keys.slice(start, at + 1)
    start = at + 1
    sizeBytes = 0
  }
}
