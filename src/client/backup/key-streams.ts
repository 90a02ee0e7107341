/**
 * Streams of keys in the order of `compareSavedKeys`. They move in batches, because a promise for each key would cost
 * more than all other work.
 */
import { createHash } from 'node:crypto'
import { compareSavedKeys, encodeSavedKeys, savedKeyBytes } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { isLost } from './lost-keys.js'

export type Keys = AsyncIterable<readonly SavedKey[]>

export async function* noKeys(): Keys {}

/** Reads a stream one range of buckets after the other. */
export class KeyCursor {
  readonly #source: AsyncIterator<readonly SavedKey[]>
  #rest: readonly SavedKey[] = []

  constructor(keys: Keys) {
    this.#source = keys[Symbol.asyncIterator]()
  }

  /** The next keys of buckets up to `last`. Empty if there are no more. */
  async next(last = Infinity): Promise<readonly SavedKey[]> {
    while (this.#rest.length === 0) {
      const step = await this.#source.next()
      if (step.done === true) return []
      this.#rest = step.value
    }
    const batch = this.#rest
    const end =
      (batch.at(-1) as SavedKey).bucket <= last ? batch.length : batch.findIndex(({ bucket }) => bucket > last)
    this.#rest = batch.slice(end)
    return batch.slice(0, end)
  }

  async *upTo(last: number): Keys {
    for (let batch = await this.next(last); batch.length > 0; batch = await this.next(last)) yield batch
  }

  async skipTo(first: number): Promise<this> {
    while ((await this.next(first - 1)).length > 0);
    return this
  }
}

/**
 * Walks through two streams together, and calls `pick` once for each key that either has. What it returns makes the new
 * stream.
 */
export async function* join(
  left: Keys,
  right: Keys,
  pick: (left: SavedKey | undefined, right: SavedKey | undefined) => SavedKey | undefined
): Keys {
  const cursors = { left: new KeyCursor(left), right: new KeyCursor(right) }
  let [lefts, rights] = [await cursors.left.next(), await cursors.right.next()]
  let [leftAt, rightAt] = [0, 0]
  while (lefts.length > 0 || rights.length > 0) {
    const picked: SavedKey[] = []
    // An empty batch is the end of its stream. One that is used up may be followed by a smaller key than the other
    // stream's next.
    while ((lefts.length === 0 || leftAt < lefts.length) && (rights.length === 0 || rightAt < rights.length)) {
      const one = lefts[leftAt]
      const other = rights[rightAt]
      const order = one === undefined ? 1 : other === undefined ? -1 : compareSavedKeys(one, other)
      const saved = pick(order <= 0 ? lefts[leftAt++] : undefined, order >= 0 ? rights[rightAt++] : undefined)
      if (saved !== undefined) picked.push(saved)
    }
    if (picked.length > 0) yield picked
    if (leftAt === lefts.length) [lefts, leftAt] = [await cursors.left.next(), 0]
    if (rightAt === rights.length) [rights, rightAt] = [await cursors.right.next(), 0]
  }
}

export const hasSameValue = ({ value: one }: SavedKey, { value: other }: SavedKey): boolean =>
  one !== undefined && other !== undefined && Buffer.compare(one, other) === 0

/**
 * What turns `before` into `now`. It compares contents, because revisions do not show a changed expiry, and are used
 * again after a recovery. A key whose value is lost now stays as it was, because that may be the last copy.
 * @param tap gets, in batches, all keys that `before` and the changes add up to
 */
export async function* changesBetween(
  before: Keys,
  now: Keys,
  tap: (batch: readonly SavedKey[]) => void = () => {}
): Keys {
  const changes: SavedKey[] = []
  const all = join(before, now, (old, present) => {
    if (present === undefined) return old && { ...old, value: undefined, expiresAtMs: undefined }
    if (isLost(present)) return old
    if (old === undefined || old.expiresAtMs !== present.expiresAtMs || !hasSameValue(old, present))
      changes.push(present)
    return present
  })
  for await (const batch of all) {
    const changed = new Set(changes.splice(0))
    tap(batch.filter(({ value }) => value !== undefined))
    const picked = batch.filter((saved) => saved.value === undefined || changed.has(saved))
    if (picked.length > 0) yield picked
  }
}

/** The keys of a full backup after the changes of incremental ones, oldest first. */
export function withChanges(full: Keys, changes: readonly Keys[]): Keys {
  if (changes.length === 0) return full
  // The changes are joined first, so that the keys of the full backup are compared only once.
  const all = changes.reduce((older, newer) => join(older, newer, (old, next) => next ?? old))
  return join(full, all, (old, change) =>
    change === undefined ? old : change.value === undefined ? undefined : change
  )
}

/** Counts and hashes the keys that pass through it, for `SectionClose`. */
export class Tally {
  count = 0
  readonly #hash = createHash('sha256')

  add(batch: readonly SavedKey[]): void {
    this.count += batch.length
    this.#hash.update(encodeSavedKeys(batch))
  }

  /** Ends the tally. */
  sha256(): string {
    return this.#hash.digest('hex')
  }
}

export async function* tapped(keys: Keys, tap: (batch: readonly SavedKey[]) => void): Keys {
  for await (const batch of keys) {
    tap(batch)
    yield batch
  }
}

export interface GroupLimits {
  /** A group ends with the key that reaches this size. */
  readonly sizeBytesTarget: number
  readonly countMax?: number
  readonly belongTogether?: (one: SavedKey, next: SavedKey) => boolean
}

/** Divides keys into groups of neighbours. */
export function* inGroups(
  keys: readonly SavedKey[],
  { sizeBytesTarget, countMax = Infinity, belongTogether }: GroupLimits
): Generator<readonly SavedKey[]> {
  let [start, sizeBytes] = [0, 0]
  for (const [at, saved] of keys.entries()) {
    const next = keys[at + 1]
    sizeBytes += savedKeyBytes(saved)
    if (
      next !== undefined &&
      sizeBytes < sizeBytesTarget &&
      at + 1 - start < countMax &&
      belongTogether?.(saved, next) !== false
    )
      continue
    yield keys.slice(start, at + 1)
    start = at + 1
    sizeBytes = 0
  }
}
