import type { Mutant } from '../mutant.js'

const FILTER = {
  area: 'storage',
  breaks: 'a key that exists is never taken for absent',
  file: 'src/node/persistence/database-filters.ts',
  scenario: 'absent-keys',
  scenarioKind: 'blocks',
  seedsMax: 100
} as const

/** Bugs in the Bloom filters of databases. */
export const filterMutants: readonly Mutant[] = [
  {
    ...FILTER,
    id: 'filter-misses-stored-keys',
    about: 'A filter has only the keys that are written later, not those from before a restart, split or merge.',
    find: 'keys.insert(recordText(bucket, key))',
    replace: 'keys.add(bucket, recordText(bucket, key))'
  },
  {
    ...FILTER,
    id: 'filter-used-during-its-scan',
    about: 'A filter is used before its scan has ended.',
    find: 'this.#isScanning = true',
    replace: 'this.#isScanning = true\n    keys.cover(bucket)',
    scenario: 'absent-keys-and-slow-scans'
  },
  {
    ...FILTER,
    id: 'filter-misses-writes-during-its-scan',
    about: 'A key that is created during the scan is not added.',
    find: '!filter.keys.insert(text)',
    replace: '!filter.keys.lacks(filter.bucket, text) || !filter.keys.insert(text)',
    scenario: 'absent-keys-and-slow-scans'
  },
  {
    ...FILTER,
    id: 'filter-outlives-a-block',
    about: 'A filter stays in use without the keys of a block.',
    find: 'bucket === block.bucket',
    replace: 'bucket === block.bucket && database === 0'
  },
  {
    ...FILTER,
    id: 'filter-outlives-a-snapshot',
    about: 'A filter stays in use after its data has been replaced.',
    find: 'this.#filters.clear()',
    replace: 'this.#filters.delete(0)'
  },
  {
    ...FILTER,
    id: 'filter-of-a-failed-scan',
    about: 'A filter is used although its scan has met a damaged record, which is repaired later.',
    find: 'page?.records.length === expectedCount',
    replace: 'page === undefined || page.records.length === expectedCount',
    scenario: 'absent-keys-and-damage'
  }
]
