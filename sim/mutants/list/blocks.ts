import type { Mutant } from '../mutant.js'

const KIND = { area: 'blocks', scenarioKind: 'blocks' } as const
const ONCE = {
  ...KIND,
  breaks: 'a block is applied at most once, and never after success',
  file: 'src/core/kv/entry-applier.ts'
}
const NEWEST = { ...KIND, breaks: 'readers and the disk get the newest value of a key' }
const OVERLAY = { ...NEWEST, file: 'src/core/kv/write-buffer.ts' }
const EXPIRY = { ...KIND, breaks: 'the keys of a block expire at their time, and are removed' }

/** Planted bugs in how blocks (the bulk writes of restore and import) are applied, kept in memory and stored. */
export const blockMutants: readonly Mutant[] = [
  {
    ...ONCE,
    file: 'src/core/kv/idempotency.ts',
    id: 'block-forgets-its-slot',
    about: 'A retried block is applied again.',
    find: 'resultForRetry(block, slot.value)',
    replace: 'resultForRetry({ ...block, sequence: Infinity }, slot.value)',
    seedsMax: 40
  },
  {
    ...ONCE,
    file: 'src/core/kv/idempotency.ts',
    id: 'block-outlives-its-slot',
    about: 'A duplicate of a block is applied if it comes so late that the record of its slot has expired.',
    find: 'timeMs > dueMs',
    replace: '(timeMs > dueMs && timeMs < dueMs + DEADLINE_MS_MAX)',
    seedsMax: 40
  },
  {
    ...ONCE,
    file: 'src/core/kv/idempotency.ts',
    id: 'block-deadline-unbounded',
    about: 'A block may have a deadline beyond the life of the record of its slot.',
    find: 'dueMs > timeMs + DEADLINE_MS_MAX',
    replace: 'dueMs > timeMs + 1000 * DEADLINE_MS_MAX',
    seedsMax: 40
  },
  {
    ...ONCE,
    id: 'block-keeps-expired-key',
    about: 'A key that has expired, but is still stored, counts as existing for a block.',
    breaks: 'an expired key is absent',
    find: 'stored !== undefined && !hasExpired(stored, timeMs)',
    replace: 'stored !== undefined',
    seedsMax: 40
  },
  {
    ...ONCE,
    id: 'block-hides-deletions',
    about: 'Watchers are not told of the keys that a block deletes.',
    breaks: 'a watcher gets every change, or a reset',
    find: 'this.#list(this.changes, place, stored, after)\n      this.#records.dropTrees(place, stored)\n      this.#records.replaceInBlock',
    replace:
      'after && this.#list(this.changes, place, stored, after)\n      this.#records.dropTrees(place, stored)\n      this.#records.replaceInBlock',
    seedsMax: 40
  },
  {
    ...NEWEST,
    id: 'block-loses-to-its-entry',
    about: 'A single write of a key wins over a block that follows it in the same log entry.',
    file: 'src/core/kv/entry-write-set.ts',
    find: 'before?.expiresAtMs !== undefined || this.#isWritten(place.text)',
    replace: 'before?.expiresAtMs !== undefined',
    seedsMax: 40
  },
  {
    ...OVERLAY,
    id: 'block-loses-to-unflushed-write',
    about: 'A single write that is not on the disk yet wins over a later block.',
    find: 'this.#writes.has(text) ? this.#enter({ bucket, key, text, value }) : undefined',
    replace: 'this.#writes.size < 0 ? this.#enter({ bucket, key, text, value }) : undefined',
    seedsMax: 40
  },
  {
    ...OVERLAY,
    id: 'block-leaves-cached-value',
    about: 'The cache keeps the value that a block has replaced.',
    find: 'this.#cache.drop(text)',
    replace: 'void text',
    seedsMax: 40
  },
  {
    ...OVERLAY,
    id: 'block-released-early',
    about: 'A block leaves the memory one batch before it is on the disk.',
    find: '(this.#storedBlocks[0]?.batch ?? Infinity) <= batch',
    replace: '(this.#storedBlocks[0]?.batch ?? Infinity) <= batch + 1',
    seedsMax: 40
  },
  {
    ...OVERLAY,
    id: 'filter-misses-single-writes',
    about: 'A key that is set after a block has begun its bucket is taken for absent.',
    find: 'this.#filter?.add(given.bucket, text)',
    replace: 'void text',
    seedsMax: 40
  },
  {
    ...NEWEST,
    id: 'ranges-omit-blocks',
    about: 'Scans, exports and the scrub do not see a block until it is on the disk.',
    file: 'src/node/persistence/range-reader.ts',
    find: 'writeBuffer.blocksOf(read.bucket)',
    replace: 'writeBuffer.blocksOf(read.bucket).slice(0, 0)',
    seedsMax: 40
  },
  {
    ...EXPIRY,
    id: 'block-expiry-not-shifted',
    about: 'In a log that is ahead of the clocks, the keys of a block expire early.',
    file: 'src/core/kv/applied-block.ts',
    find: 'at.expiresAtMs + aheadMs',
    replace: 'at.expiresAtMs + 0 * aheadMs',
    seedsMax: 40
  },
  {
    ...EXPIRY,
    id: 'block-leaves-old-expiry',
    about: 'A block that replaces an expiring key leaves its old entry in the order by expiry.',
    file: 'src/core/kv/entry-write-set.ts',
    find: 'before?.expiresAtMs !== undefined || this.#isWritten(place.text)',
    replace: 'this.#isWritten(place.text)',
    seedsMax: 40
  }
]
