/** Computes and applies the changes in incremental backups (`DESIGN.md`, "Increments"). */
import { decodePieces, encodePiece, PART_MAX, savedKeyBytes } from '../../../protocols/kv/index.ts'
import type { Piece, SavedKey } from '../../../protocols/kv/index.ts'
import { BackupError } from './errors.ts'
import { hasSameValue, mergeStreams, nextBatch } from './key-streams.ts'
import type { Keys } from './key-streams.ts'
import { isLost, isSameKey, keyName } from './lost-keys.ts'

const BATCH_BYTES_TARGET = 256 * 1024

/** Cuts a collection's pieces into parts, at the same elements as a replica does (`cutPart`). */
export class PartBuilder {
  readonly #first: SavedKey
  readonly #output: SavedKey[]
  #number = 0
  #text = ''
  #count = 0
  /** The newest piece. A copy may still grow, and a stream's last element never begins a part. */
  #pending: Piece | undefined

  /** @param first has the collection's key, type and expiry */
  constructor(first: SavedKey, output: SavedKey[]) {
    this.#first = first
    this.#output = output
  }

  add(piece: Piece): void {
    const last = this.#pending
    const isAdjacent = typeof last === 'object' && typeof piece === 'object' && last.from + last.count === piece.from
    if (!isAdjacent) this.#append(true)
    this.#pending = isAdjacent ? { from: last.from, count: last.count + piece.count } : piece
  }

  end(): void {
    this.#append(this.#first.part!.type !== 'stream')
    this.#emit(true)
  }

  #append(mayCut: boolean): void {
    if (this.#pending === undefined) return
    const text = encodePiece(this.#pending)
    const isFull = this.#count >= PART_MAX.count || this.#text.length + text.length > PART_MAX.bytes
    if (mayCut && isFull && this.#count > 0) this.#emit(false)
    this.#text += text
    this.#count++
  }

  #emit(isLast: boolean): void {
    const part = { type: this.#first.part!.type, number: this.#number++, isLast }
    this.#output.push({ ...this.#first, value: Buffer.from(this.#text, 'latin1'), part })
    ;[this.#text, this.#count] = ['', 0]
  }
}

/**
 * Yields the changes that turn `before` into `now`, by comparing their contents. A key whose value the cluster has lost
 * yields no change, because `before` may have the last copy.
 * @param tap receives, in batches, all keys that result from applying the changes to `before`
 */
export async function* changesBetween(before: Keys, now: Keys, tap: (batch: readonly SavedKey[]) => void): Keys {
  const changes: SavedKey[] = []
  let lost: SavedKey | undefined
  let [builder, oldRank, isChanged] = [undefined as PartBuilder | undefined, 0, false]
  const all = mergeStreams(before, now, (old, present) => {
    if (present !== undefined && isLost(present)) lost = present
    if (lost !== undefined && isSameKey(lost, (present ?? old)!)) return old // keeps all parts of the lost key
    if (present === undefined) {
      const { part, ...name } = old!
      if ((part?.number ?? 0) === 0) changes.push({ ...name, value: undefined, expiresAtMs: undefined })
      return undefined
    }
    const { part, value, expiresAtMs } = present
    const isEqual = old !== undefined && hasSameValue(old, present)
    if ((part?.number ?? 0) === 0) [builder, oldRank, isChanged] = [undefined, 0, false]
    isChanged ||= !isEqual || old?.expiresAtMs !== expiresAtMs
    if (part === undefined && isChanged) changes.push(present)
    if (part === undefined || (part.isLast && !isChanged)) return present
    builder ??= new PartBuilder(present, changes)
    const count = old?.part === undefined ? 0 : decodePieces(old.value!).length
    for (const piece of isEqual ? [{ from: oldRank, count }] : decodePieces(value!)) builder.add(piece)
    oldRank += count
    if (part.isLast) builder.end()
    return present
  })
  for await (const batch of all) {
    tap(batch)
    if (changes.length > 0) yield changes.splice(0)
  }
  if (changes.length > 0) yield changes
}

class KeyCursor {
  readonly #source: AsyncIterator<readonly SavedKey[]>
  #batch: readonly SavedKey[] = []
  #at = 0

  constructor(keys: Keys) {
    this.#source = keys[Symbol.asyncIterator]()
  }

  /** Undefined at the end. */
  get current(): SavedKey | undefined {
    return this.#batch[this.#at]
  }

  /** Advances, also to the first key. @returns a promise only if it has to read, which is too slow for every key */
  next(): Promise<unknown> | undefined {
    if (++this.#at < this.#batch.length) return undefined
    return nextBatch(this.#source).then((batch) => ([this.#batch, this.#at] = [batch, 0]))
  }
}

/**
 * Applies the increment `newer` to `older`.
 * @param isWhole whether `older` has all keys. Otherwise it is an increment, and so is the result
 */
export async function* applyChanges(older: Keys, newer: Keys, isWhole: boolean): Keys {
  const [olds, news] = [new KeyCursor(older), new KeyCursor(newer)]
  await olds.next()
  await news.next()
  const output: SavedKey[] = []
  let [countedCount, sizeBytes] = [0, 0]
  const isFull = (): boolean => {
    while (countedCount < output.length) sizeBytes += savedKeyBytes(output[countedCount++]!)
    return sizeBytes >= BATCH_BYTES_TARGET
  }
  const take = (): SavedKey[] => {
    ;[countedCount, sizeBytes] = [0, 0]
    return output.splice(0)
  }
  while (olds.current !== undefined || news.current !== undefined) {
    if (isFull()) yield take()
    const [old, next] = [olds.current, news.current]
    const order =
      old === undefined || next === undefined
        ? Number(old === undefined) - Number(next === undefined)
        : old.bucket - next.bucket || old.database - next.database || Buffer.compare(old.key, next.key)
    let reading: Promise<unknown> | undefined
    if (order < 0) {
      output.push(old!)
      reading = olds.next()
    } else if (next!.part !== undefined && (order === 0 || isWhole)) {
      for await (const _ of resolveCopies(olds, news, output)) if (isFull()) yield take()
    } else {
      if (next!.value !== undefined || !isWhole) output.push(next!)
      reading = news.next()
    }
    if (reading !== undefined) await reading
    if (order === 0) while (olds.current !== undefined && isSameKey(olds.current, next!)) await olds.next()
  }
  yield output
}

/** Reads one collection from `news`, and replaces its copies by the pieces of `olds`. Yields after each part. */
async function* resolveCopies(olds: KeyCursor, news: KeyCursor, output: SavedKey[]): AsyncGenerator<void> {
  const first = news.current!
  const builder = new PartBuilder(first, output)
  // The pieces of the older part that was read last, the next one of them, and its rank.
  let [pieces, at, rank] = [[] as Piece[], 0, 0]
  for (; news.current !== undefined && isSameKey(news.current, first); await news.next()) {
    for (const piece of decodePieces(news.current.value!)) {
      if (typeof piece === 'string') builder.add(piece)
      else
        for (let { from, count } = piece; count > 0;) {
          const old = pieces[at]
          if (old === undefined || from < rank) {
            const { current } = olds
            if (from < rank || current?.part?.type !== first.part!.type || !isSameKey(current, first))
              throw new BackupError(
                `a change of ${keyName(first)} does not fit the earlier backups; take a full backup`
              )
            ;[pieces, at] = [decodePieces(current.value!), 0]
            yield await olds.next()?.then(() => {})
            continue
          }
          const end = rank + (typeof old === 'string' ? 1 : old.count)
          const taken = Math.max(0, Math.min(count, end - from))
          if (taken > 0) builder.add(typeof old === 'string' ? old : { from: old.from + from - rank, count: taken })
          ;[from, count] = [from + taken, count - taken]
          if (from >= end) [at, rank] = [at + 1, end]
        }
    }
    yield
  }
  builder.end()
}
