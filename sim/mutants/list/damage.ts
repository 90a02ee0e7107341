import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

const KIND = { area: 'damage', scenarioKind: 'damage' } as const
const EQUAL = 'all replicas end equal'
const NOT_LOST = 'a value with a good copy is not lost'
const REPAIRS = 'src/node/repair/record-repairer.ts'
const HASH = { ...KIND, breaks: EQUAL, file: 'src/node/scrub/bucket-hash.ts' }

/** Bugs in how damage is found and repaired, and how the last good replica is kept. */
export const damageMutants: readonly Mutant[] = [
  {
    ...KIND,
    id: 'state-machine-diverges-once',
    about: 'One replica applies one write with other bytes, and stores them with a valid checksum.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/replicas/state-machine/kv-machine.ts',
    find: '      const unstored = writeBuffer.put(write)',
    replace: lines(
      '      const wrong = hasDiverged ? undefined : write.value',
      '      hasDiverged ||= wrong !== undefined',
      '      const unstored = writeBuffer.put(wrong ? { ...write, value: { ...wrong, value: wrong.value.map((byte) => byte ^ 1) } } : write)'
    ),
    more: [
      {
        file: 'src/node/replicas/state-machine/kv-machine.ts',
        find: 'export interface KvMachineParts {',
        replace: lines('let hasDiverged = false', 'export interface KvMachineParts {')
      }
    ],
    seedsMax: 5
  },
  {
    ...HASH,
    id: 'hash-omits-values',
    about: 'Replicas are compared without the bytes of their values.',
    find: '    add(stored.value)\n',
    replace: '',
    seedsMax: 40
  },
  {
    ...HASH,
    id: 'hash-omits-revisions',
    about: 'Replicas are compared without their revisions.',
    find: 'writeDoubleBE(stored.revision, size)',
    replace: 'writeDoubleBE(0, size)',
    seedsMax: 40
  },
  {
    ...HASH,
    id: 'hash-omits-expiry',
    about: 'Replicas are compared without the times at which their keys expire.',
    find: 'stored.expiresAtMs ?? -1',
    replace: '-1',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'one-hash-is-a-majority',
    about: 'If all replicas of a bucket differ, the first one replaces the others.',
    breaks: 'without a majority nothing is overwritten',
    file: 'src/node/scrub/verdict.ts',
    find: '2 * cast.filter((other) => other === hash).length > voters.length',
    replace: '3 * cast.filter((other) => other === hash).length >= voters.length',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'scrub-repairs-nothing',
    about: 'The scrubber skips damaged records without reporting them.',
    breaks: 'damage is repaired although no client reads it',
    file: 'src/node/scrub/bucket-scan.ts',
    find: "    worsen(reading, 'repaired')\n",
    replace: "    worsen(reading, 'repaired')\n    if (key.length > 0) return false\n",
    liveness: true,
    seedsMax: 10
  },
  {
    ...KIND,
    id: 'repair-takes-a-resync',
    about: 'A replica that has fetched a good copy of a record replaces its whole state all the same.',
    breaks: 'only damage that cannot be bounded costs the whole replica',
    file: REPAIRS,
    find: '        this.counts.repaired++\n',
    replace: '        this.counts.repaired++\n        holderOf(this.#node, job.bucket)?.readFailed(job.reason)\n',
    seedsMax: 10
  },
  {
    ...KIND,
    id: 'lost-after-one-response',
    about: 'A value counts as lost if the first member that is queried has no good copy.',
    breaks: NOT_LOST,
    file: REPAIRS,
    find: 'if (!attempt.isComplete) return this.#expedite(job)',
    replace: '',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'repair-takes-any-version',
    about: 'A damaged record is replaced by whichever version of it a member has.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/repair/record-copies.ts',
    find: '    if (head === undefined) {\n',
    replace: lines('    if (copy.length > 0) return Buffer.from(copy)', '    if (head === undefined) {\n'),
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'removal-without-verifying',
    about: 'A master removes a member without making sure that another replica is intact.',
    breaks: NOT_LOST,
    file: 'src/node/coordinator/replica-removal-guard.ts',
    find: 'storedBytes === 0) return true',
    replace: 'storedBytes >= 0) return true',
    scenario: 'last-replica-is-removed',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'unheard-member-not-awaited',
    about: 'After a restart, a repair does not wait for a member that has been down since before it.',
    breaks: NOT_LOST,
    file: 'src/node/repair/record-repairer.ts',
    find: 'this.#startedMs = node.turn.nowMs',
    replace: 'this.#startedMs = -Infinity',
    scenario: 'last-replica-is-unheard-of',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'merged-half-deleted-at-once',
    about: 'A node that has missed a merge and a split deletes the right half before its new replica has arrived.',
    breaks: NOT_LOST,
    file: 'src/node/replicas/split-merge-handler.ts',
    find: 'const isKept = absorbing.id !== partition && !wasRemoved',
    replace: 'const isKept = absorbing.id !== partition && wasRemoved',
    scenario: 'last-replica-misses-merges',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'wider-half-deleted-at-once',
    about: 'A half that was merged away is deleted if its buckets now belong to several partitions.',
    breaks: NOT_LOST,
    file: 'src/node/replicas/split-merge-handler.ts',
    find: '    this.keepSplitOff(partition, range.first, keys)',
    replace:
      "    if (absorbing.id !== partition && absorbing.range.last < range.last) return 'rest'\n    this.keepSplitOff(partition, range.first, keys)",
    scenario: 'last-replica-misses-splits',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'right-half-deleted-with-the-left',
    about: 'A removed replica that has missed a split is deleted with the keys of a partition that stays on the node.',
    breaks: NOT_LOST,
    file: 'src/node/coordinator/reconciler.ts',
    find: 'replicas.retireKeepingOthers(',
    replace: 'replicas.retire(',
    scenario: 'last-replica-in-a-removed-half',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'only-voter-ignores-its-learner',
    about: 'The only voter requests no snapshot from its learner when it cannot apply its log.',
    breaks: 'a partition with an intact replica has a master',
    file: 'src/node/replicas/replica/replica.ts',
    find: '    this.#touch().requestLearnerSnapshot(this.#nowMs)\n',
    replace: '',
    // Fewer than one random seed in a thousand shows this; 700285 in `sim/seeds` does.
    testFile: 'test/node/repair/only-voter.test.ts',
    seedsMax: 0
  },
  {
    ...KIND,
    id: 'size-of-lost-value-kept',
    about: 'A replica subtracts the cached size of a lost value, while the others subtract that of its hole.',
    breaks: EQUAL,
    file: 'src/core/kv/write-buffer.ts',
    find: 'forgetSize(text: string): void {\n',
    replace: 'forgetSize(text: string): void {\n    if (text.length > 0) return\n',
    scenario: 'lost-value-with-a-cached-size',
    seedsMax: 40
  },
  {
    ...KIND,
    id: 'faulty-replica-counts-as-intact',
    about: 'A replica with lost or differing values counts towards the tolerance.',
    breaks: 'the reported tolerance is true',
    file: 'src/node/coordinator/tolerance.ts',
    find: ' && !unusable.includes(member) && !isFaulty(partition, member)',
    replace: ' && !unusable.includes(member)',
    seedsMax: 40
  }
]
