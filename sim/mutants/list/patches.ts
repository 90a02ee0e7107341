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
const OVERLAY = 'src/core/kv/overlay.ts'

/** Bugs in how masters make patches of trees, and in how replicas apply them in place. */
export const patchMutants: readonly Mutant[] = [
  {
    ...KIND,
    id: 'patch-changes-frozen-state',
    about: 'A record is patched in place although a backup or a scrub has a view of it.',
    breaks: 'backup: an export has exactly the keys of one point of its log',
    file: WRITE,
    find: 'this.#exclusive = undefined // the caller may keep the view',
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
    file: 'src/core/kv/records.ts',
    find: 'keepsBytes && !this.#isWritten(text)',
    replace: 'keepsBytes'
  },
  {
    ...EQUAL,
    id: 'patch-has-only-last-edit',
    about: 'The patch of a leaf that was edited twice begins at the last edit.',
    file: 'src/core/programs/storage/tree-node.ts',
    find: 'keptStart = Math.min(keptStart, edit.keptStart)',
    replace: ''
  },
  {
    ...EQUAL,
    id: 'overwrite-in-the-wrong-tree',
    about: "The changed counts of a root's second tree are written into its first.",
    file: 'src/core/programs/storage/root.ts',
    find: 'start += node.sizeBytes',
    replace: ''
  },
  {
    ...KIND,
    id: 'overwrites-before-the-upgrade',
    about: 'A master logs overwrites at cluster version 1.',
    breaks: 'upgrade: no log has what a member cannot decode',
    file: 'src/node/replicas/wave.ts',
    find: '>= CLUSTER_VERSION_OVERWRITES',
    replace: '>= CLUSTER_VERSION_OVERWRITES - 1',
    scenario: 'trees-patched-during-upgrade'
  }
]
