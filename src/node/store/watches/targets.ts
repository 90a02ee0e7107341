import { keyText } from '../../../base/index.ts'
/** Validates a watch's targets (keys and prefixes), and finds the watches that a change concerns. */
import type { Bucket, KvErrorDetail } from '../../../base/index.ts'
import { bucketOf, tagBucket } from '../../../core/placement/index.ts'
import { KEY_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import { validateDatabase, WATCH_TARGET_COUNT_MAX } from '../../../ports/index.ts'
import type { WatchTarget } from '../../../ports/index.ts'
import { addCount } from './counts.ts'

/**
 * A watch target that matches changes to every key of every database, but not the events for clearing a database. Only
 * for internal watches, as their sole target.
 */
export const ALL_KEYS: WatchTarget = { database: -1, kind: 'prefix', key: new Uint8Array(0) }

export interface Target {
  readonly database: number
  readonly kind: 'key' | 'prefix'
  /** The key or prefix as a string, with one character for each byte. */
  readonly text: string
  /** The bucket of all keys that match this target, or undefined if they are spread over all buckets. */
  readonly bucket: Bucket | undefined
}

/** Why these targets cannot be watched, or undefined if they can. */
export function validateTargets(targets: readonly WatchTarget[]): KvErrorDetail | undefined {
  if (targets.length === 0 || targets.length > WATCH_TARGET_COUNT_MAX) {
    return {
      code: 'bad_request',
      field: 'key',
      reason: `a watch needs 1 to ${WATCH_TARGET_COUNT_MAX} keys and prefixes, and this one has ${targets.length}`
    }
  }
  for (const { database, kind, key } of targets.filter((target) => target !== ALL_KEYS)) {
    const error = validateDatabase(database)
    if (error !== undefined) return error
    if (kind === 'key' && key.length === 0) return { code: 'bad_request', field: 'key', reason: 'it must not be empty' }
    if (key.length > KEY_SIZE_BYTES_MAX)
      return { code: 'key_too_large', sizeBytes: key.length, sizeBytesMax: KEY_SIZE_BYTES_MAX }
  }
  return undefined
}

/** Leaves out the targets that others include, so that a key matches at most one. */
export function distinctTargets(given: readonly WatchTarget[]): Target[] {
  const sorted = given.toSorted(
    (one, other) =>
      one.database - other.database ||
      Buffer.compare(one.key, other.key) ||
      Number(one.kind === 'key') - Number(other.kind === 'key')
  )
  const targets: Target[] = []
  for (const { database, kind, key } of sorted) {
    const text = keyText(key)
    const before = targets.at(-1)
    if (
      before?.database === database &&
      (before.kind === 'prefix' ? text.startsWith(before.text) : text === before.text)
    )
      continue
    targets.push({
      database,
      kind,
      text,
      bucket: kind === 'key' || database > 0 ? bucketOf(key, database) : tagBucket(key)
    })
  }
  return targets
}

class KeyPrefixIndex<Item> {
  readonly key = new Map<string, Set<Item>>()
  readonly prefix = new Map<string, Set<Item>>()
  /** How many of the prefixes have each length. */
  readonly prefixLengths = new Map<number, number>()
  readonly items = new Set<Item>()
}

/**
 * Finds the items (such as watches) whose watched keys or prefixes match a key. That takes one lookup for the exact
 * key, and one for each distinct prefix length.
 */
export class TargetIndex<Item extends { readonly targets: readonly Target[] }> {
  readonly #databases = new Map<number, KeyPrefixIndex<Item>>()

  add(item: Item): void {
    for (const { database, kind, text } of item.targets) {
      const index = this.#databases.getOrInsertComputed(database, () => new KeyPrefixIndex())
      index.items.add(item)
      if (kind === 'prefix' && !index.prefix.has(text)) addCount(index.prefixLengths, text.length, 1)
      index[kind].getOrInsertComputed(text, () => new Set()).add(item)
    }
  }

  delete(item: Item): void {
    for (const { database, kind, text } of item.targets) {
      const index = this.#databases.get(database)
      const items = index?.[kind].get(text)
      if (index === undefined || items?.delete(item) !== true) continue
      index.items.delete(item)
      if (index.items.size === 0) this.#databases.delete(database)
      if (items.size > 0) continue
      index[kind].delete(text)
      if (kind === 'prefix') addCount(index.prefixLengths, text.length, -1)
    }
  }

  /** Yields each watched key and prefix once, except for `ALL_KEYS`. */
  *targets(): Generator<Omit<Target, 'bucket'>> {
    for (const kind of ['prefix', 'key'] as const)
      for (const [database, index] of this.#databases)
        if (database !== ALL_KEYS.database) for (const text of index[kind].keys()) yield { database, kind, text }
  }

  /** The items, such as watches, that watch any key or prefix in this database. */
  inDatabase(database: number): Iterable<Item> {
    return this.#databases.get(database)?.items ?? []
  }

  /**
   * The items (such as watches) that watch this key, exactly or by a prefix. They are returned as several sets, and no
   * item is in two of them.
   */
  matching(database: number, key: Uint8Array): Array<ReadonlySet<Item>> {
    const index = this.#databases.get(database)
    const everywhere = this.#databases.get(ALL_KEYS.database)?.items
    const found = everywhere === undefined ? [] : [everywhere]
    if (index === undefined) return found
    const text = keyText(key)
    const exact = index.key.get(text)
    if (exact !== undefined) found.push(exact)
    for (const length of index.prefixLengths.keys()) {
      const items = length > text.length ? undefined : index.prefix.get(text.slice(0, length))
      if (items !== undefined) found.push(items)
    }
    return found
  }
}
