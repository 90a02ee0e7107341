import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

const KIND = {
  area: 'programs',
  scenarioKind: 'collections',
  scenario: 'trees-patched-under-backups',
  seedsMax: 60
} as const
const EQUAL = { ...KIND, breaks: "every replica has the records that the master's programs have made" }
const WRITE = 'src/core/kv/unflushed-write.ts'
const OVERLAY = 'src/core/kv/write-buffer.ts'
/**
 * Common fields of the mutants that accept a malformed patch. Only a unit test can detect them: no correct master logs
 * such a patch, and checksums reject a damaged entry before it is decoded.
 */
const MALFORMED = {
  area: 'programs',
  breaks: 'a malformed patch is rejected',
  file: 'protocols/kv/program-codec.ts',
  testFile: 'test/core/kv/patches.test.ts',
  seedsMax: 0
} as const

/**
 * Planted bugs in patches (partial updates of collections' tree records): how masters make them, and how replicas apply
 * them in place.
 */
export const patchMutants: readonly Mutant[] = [
  {
    ...KIND,
    id: 'patch-changes-frozen-state',
    about: 'A record is patched in place although a backup or a scrub has a view of it.',
    breaks: 'backup: an export has exactly the keys of one point of its log',
    file: WRITE,
    find: 'this.#exclusive = undefined // the caller may keep the view, so the next patch must copy',
    replace: ''
  },
  {
    ...EQUAL,
    id: 'patch-changes-log-entry',
    about: 'A record is patched in the memory in which it has arrived.',
    file: WRITE,
    find: 'this.#valueMemory = buffer',
    replace: lines('this.#valueMemory = buffer', 'this.#exclusive = viewOf(buffer, byteOffset, length)')
  },
  {
    ...EQUAL,
    id: 'patch-changes-write-back',
    about: 'A record is patched in place after a write-back has taken it.',
    file: OVERLAY,
    find: 'write?.isFrozen === false ? write.valueBytes : undefined',
    replace: 'write?.valueBytes',
    scenario: 'write-back-power-failures'
  },
  {
    ...EQUAL,
    id: 'patch-overtakes-write',
    about: 'A patch is applied before an earlier write of its record in the same entry.',
    file: 'src/core/kv/entry-write-set.ts',
    find: 'keepsBytes && !this.#isWritten(text)',
    replace: 'keepsBytes'
  },
  {
    ...EQUAL,
    id: 'patch-has-only-last-edit',
    about: 'The patch of a leaf that was edited twice begins at the last edit.',
    file: 'src/core/redis/storage/tree-node.ts',
    find: 'keptStart = Math.min(keptStart, edit.keptStart)',
    replace: ''
  },
  {
    ...EQUAL,
    id: 'overwrite-in-the-wrong-tree',
    about: "The changed counts of a root's second tree are written into its first.",
    file: 'src/core/redis/storage/root.ts',
    find: 'start += node.sizeBytes',
    replace: ''
  },
  {
    ...MALFORMED,
    id: 'overwrite-out-of-bounds',
    about: 'A patch may overwrite the byte after those that it keeps.',
    find: 'overwriteOffsetAt(overwrites, at) >= keptStart',
    replace: 'overwriteOffsetAt(overwrites, at) > keptStart'
  },
  {
    ...MALFORMED,
    id: 'overwrite-is-truncated',
    about: 'A patch may end within an overwrite.',
    find: 'overwrites.length % OVERWRITE_BYTES !== 0',
    replace: 'overwrites.length < OVERWRITE_BYTES'
  },
  {
    ...MALFORMED,
    id: 'patch-exceeds-its-record',
    about: 'A patch may keep, and so overwrite, more bytes than its record has.',
    file: 'src/core/kv/patches.ts',
    find: 'keptStart + keptEnd > beforeBytes',
    replace: 'keptEnd > beforeBytes'
  },
  {
    ...KIND,
    id: 'patch-changes-cache-slab',
    about: 'A cached record is patched in its slab if its size stays the same.',
    breaks: 'the bytes of a response never change',
    file: 'src/core/kv/patches.ts',
    find: 'Buffer.allocUnsafe(sizeBytes)',
    replace: "sizeBytes === old.length && 'isCached' in old ? old : Buffer.allocUnsafe(sizeBytes)",
    more: [
      {
        file: 'src/core/kv/value-cache.ts',
        find: 'viewOf(memory, valueStart, length)',
        replace: 'Object.assign(viewOf(memory, valueStart, length), { isCached: true })'
      }
    ],
    scenario: 'cached-value-patched'
  },
  {
    ...EQUAL,
    id: 'half-applied-entry-is-stored',
    about: 'A replica that stops in the middle of an entry stores its state before it discards it.',
    file: 'src/node/replicas/replica/replica.ts',
    find: "this.#repair = 'awaited'",
    replace: lines("this.#repair = 'awaited'", 'this.store()'),
    scenario: 'half-applied-entry'
  },
  {
    ...EQUAL,
    id: 'patched-records-outlive-their-state',
    about: 'A replica that stops in the middle of an entry keeps its dirty records, and patches them again.',
    file: 'src/node/replicas/replica/replica.ts',
    find: lines('this.machine.discard()', '    this.#touch().discardState(this.#nowMs)', '    this.#rereadAtMs'),
    replace: lines(
      "if (this.#repair !== 'awaited') this.machine.discard()",
      'this.#touch().discardState(this.#nowMs)',
      'this.#rereadAtMs'
    ),
    scenario: 'half-applied-entry'
  }
]
