import type { Mutant } from '../mutant.ts'

const STRINGS = {
  area: 'storage',
  breaks: 'a string has every change of its pages',
  scenarioKind: 'store=large-strings',
  seedsMax: 40
} as const
const LOG = { ...STRINGS, scenarioKind: 'segment-log', seedsMax: 1000 } as const

/** Bugs in changes of long strings that leave most pages on the disk (`src/core/kv/PATCHES.md`). */
export const pageMutants: readonly Mutant[] = [
  {
    ...LOG,
    id: 'pages-put-on-an-earlier-record',
    about: 'A put of pages misses a write of its key in the same batch.',
    file: 'src/disk/log/record-builder.ts',
    find: 'if (placed.length > PAGE_COUNT_MIN) this.#paged',
    replace: 'if (placed.length < 0) this.#paged'
  },
  {
    ...LOG,
    id: 'kept-pages-never-listed',
    about: 'The pages that a value keeps count as listed, although no checkpoint has seen them.',
    file: 'src/disk/log/memtable.ts',
    find: "if (this.#waiting.get(Buffer.from(text, 'latin1'), text) === undefined) this.#waiting.listed",
    replace: 'this.#waiting.listed'
  },
  {
    ...STRINGS,
    id: 'overlay-drops-earlier-pages',
    about: 'A second patch starts from the disk again, and not from the buffered pages.',
    file: 'src/core/kv/page-overlay.ts',
    find: 'patchText(before.#text, patch)',
    replace: 'patchText(before.#origin.taken, patch)'
  },
  {
    ...STRINGS,
    id: 'listing-misses-buffered-pages',
    about: 'A range read returns a string as the disk has it.',
    file: 'src/node/partitions/persistence/range-reader.ts',
    find: 'return { key, stored: overlay.over(stored.value) }',
    replace: 'return { key, stored: { ...overlay.over(stored.value), value: stored.value } }'
  },
  {
    ...STRINGS,
    id: 'cache-keeps-replaced-pages',
    about: 'The cache keeps a string of which pages have been replaced.',
    file: 'src/core/kv/write-buffer.ts',
    find: 'if (below !== undefined) this.#cache.put(text, overlay.over(below.value))',
    replace: 'if (below !== undefined) this.#cache.put(text, { ...overlay.over(below.value), value: below.value })'
  },
  {
    ...STRINGS,
    id: 'repair-needs-the-same-revision',
    about: 'A damaged page is not taken from a copy of another revision.',
    breaks: 'a value is lost only if no good copy is left',
    // It takes two damaged replicas and a third that lags, which about one seed in thirty with `--damage` has.
    testFile: 'test/node/repair/record-copies.test.ts',
    seedsMax: 0,
    file: 'src/node/integrity/repair/record-copies.ts',
    find: ' || intact.size > 0',
    replace: ''
  }
]
