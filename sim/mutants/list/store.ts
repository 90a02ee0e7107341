import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

const RESTORE = {
  area: 'store',
  breaks: 'backup: a restore gives back exactly what was stored',
  scenarioKind: 'restores',
  seedsMax: 20
} as const

/**
 * Bugs in transactions, expiry, scans, watches and upgrades, planted to test the simulator. Each `breaks` begins with
 * the name of the check in `STORE_GUARANTEES` that must detect the bug.
 */
export const storeMutants: readonly Mutant[] = [
  {
    id: 'transaction-reads-locally',
    area: 'store',
    about: 'A transaction that only reads is served by a replica without a read index.',
    breaks: 'store-results: a read sees every write that was acknowledged before',
    file: 'src/node/operations/transact.ts',
    find: lines("{ kind: 'transaction', transaction },", '      options,'),
    replace: lines("{ kind: 'transaction', transaction },", "      { ...options, consistency: 'local' },"),
    scenario: 'store-expiry',
    scenarioKind: 'store=transactions',
    seedsMax: 20
  },
  {
    id: 'logged-time-not-stored',
    area: 'store',
    about:
      'The logged time is not written to the disk, so a replica that restarts shows keys that have ended at the others.',
    breaks: 'visible-state: replicas with the same applied index show the same keys',
    file: 'src/core/kv/partition-counters.ts',
    find: '{ forgottenMs }),\n        timeMs,',
    replace: '{ forgottenMs }), timeMs: 0,',
    scenario: 'store-expiry',
    scenarioKind: 'store=expiry',
    seedsMax: 20
  },
  {
    id: 'renewed-key-counted-as-expired',
    area: 'store',
    about: 'A key that is renewed, deleted or removed stays among those that expire in its old second.',
    breaks: 'store-results: a count includes every key that can be read',
    file: 'src/core/kv/entry-write-set.ts',
    find: 'if (before?.expiresAtMs !== undefined)\n      counts.countExpiry(',
    replace: 'if (before?.expiresAtMs === -1) counts.countExpiry(',
    scenario: 'store-expiry',
    scenarioKind: 'store=expiry',
    seedsMax: 20
  },
  {
    id: 'prefix-cleared-before-its-last-page',
    area: 'store',
    about: 'The deletion of a prefix is acknowledged when its last page has been read, and that page is never deleted.',
    breaks: 'store-results: no key with the prefix survives from the call to the response',
    file: 'src/node/operations/clear.ts',
    find: '(request === undefined && blocks.length === 0)',
    replace: 'request === undefined',
    scenario: 'store-expiry',
    scenarioKind: 'store=transactions',
    seedsMax: 20
  },
  {
    id: 'master-logs-its-own-clock',
    area: 'store',
    about: "A node goes by its own wall clock, not by the median of the members' clocks.",
    breaks: 'expiry: no key expires early',
    file: 'src/node/cluster/cluster-time.ts',
    find: 'this.#offsetMs = median',
    replace: 'this.#offsetMs = this.#ownOffsetMs',
    scenario: 'store-expiry',
    scenarioKind: 'store=expiry',
    seedsMax: 50
  },
  {
    id: 'reads-do-not-log-the-time',
    area: 'store',
    about:
      'A read that meets a key which has ended by the clock returns it, until the master logs the time on its own.',
    breaks: 'expiry: a key is seen at most 50 ms too long',
    file: 'src/node/replicas/proposals/request-queue.ts',
    find: 'work.isTimeLogged === true || !this.mayHaveExpired',
    replace: 'work.isTimeLogged !== true || !this.mayHaveExpired',
    scenario: 'store-scans-and-watches',
    scenarioKind: 'store=expiry',
    seedsMax: 50
  },
  {
    id: 'position-ahead-of-its-event',
    area: 'store',
    about: 'The position after an event also covers the next revision.',
    breaks: 'watch: no change is missed',
    file: 'src/node/watches/delivery.ts',
    find: 'audience.position.raise(range, revision)',
    replace: 'audience.position.raise(range, revision + 1)',
    scenario: 'store-scans-and-watches',
    scenarioKind: 'store=watches',
    seedsMax: 20
  },
  {
    id: 'position-behind-its-event',
    area: 'store',
    about: 'The position of an event does not cover the event, so a watch that resumes there gets it again.',
    breaks: 'watch: no change is doubled',
    file: 'src/node/watches/delivery.ts',
    find: 'audience.position.raise(range, revision)',
    replace: 'audience.position.raise(range, revision - 1)',
    scenario: 'store-scans-and-watches',
    scenarioKind: 'store=watches',
    seedsMax: 20
  },
  {
    id: 'watch-begins-at-uneven-feed',
    area: 'store',
    about: 'A new watch begins at the live feed even if that has passed the head in only some buckets of a partition.',
    breaks: 'watch: no change is missed',
    file: 'src/node/watches/watch-manager.ts',
    find: 'const isEven = scope.buckets.length === 1 ||',
    replace: 'const isEven = scope.buckets.length >= 1 ||',
    scenario: 'watches-begin-slowly',
    scenarioKind: 'store=watches',
    seedsMax: 20
  },
  {
    id: 'cached-range-misses-deletions',
    area: 'store',
    about: 'A cached range is not notified of deletions.',
    breaks: 'scan: a page shows the state of a moment during its call',
    file: 'src/node/operations/scans/listing-cache.ts',
    find: 'cachedRange.write(record.key, write.value)',
    replace: 'if (write.value !== undefined) cachedRange.write(record.key, write.value)',
    scenario: 'store-scans-from-memory',
    scenarioKind: 'store=scans',
    seedsMax: 20
  },
  {
    id: 'cached-range-reaches-too-far',
    area: 'store',
    about: 'A cached range claims its whole span, although the read of the disk has ended at a limit.',
    breaks: 'scan: a page shows the state of a moment during its call',
    file: 'src/node/operations/scans/cached-range.ts',
    find: 'if (after !== undefined) {',
    replace: 'if (after === null) {',
    scenario: 'store-scans-from-memory',
    scenarioKind: 'store=scans',
    seedsMax: 20
  },
  {
    id: 'cursor-skips-a-key',
    area: 'store',
    about: 'The cursor of a full page names the one key that was gathered beyond the limit.',
    breaks: 'scan: no key is left out that stood throughout',
    file: 'src/node/operations/scan-page.ts',
    find: 'keys[limit - 1]?.key',
    replace: 'keys[limit]?.key',
    scenario: 'store-scans-and-watches',
    scenarioKind: 'store=scans',
    seedsMax: 20
  },
  {
    id: 'idempotency-key-forgotten',
    area: 'store',
    about: 'The first result of an idempotency key is stored, but a repetition is applied all the same.',
    breaks: 'counter: a counter raised N times shows N',
    file: 'src/core/kv/entry-applier.ts',
    find: 'stored === undefined || hasExpired(stored, timeMs) ? undefined',
    replace: 'stored === undefined || !hasExpired(stored, timeMs) ? undefined',
    scenario: 'store-counters-and-locks',
    scenarioKind: 'store=counters',
    seedsMax: 20
  },
  {
    id: 'slot-repeats-its-newest',
    area: 'store',
    about: 'A transaction with the newest sequence number of its slot is applied again.',
    breaks: 'counter: a counter raised N times shows N',
    file: 'src/core/kv/idempotency.ts',
    find: 'if (sequence > newest) return undefined',
    replace: 'if (sequence > 0 && sequence >= newest) return undefined',
    scenario: 'store-slots',
    scenarioKind: 'store=slots',
    seedsMax: 20
  },
  {
    id: 'slot-takes-late-copy',
    area: 'store',
    about: 'A transaction with a lower sequence number than the newest of its slot is applied.',
    breaks: 'counter: a counter raised N times shows N',
    file: 'src/core/kv/idempotency.ts',
    find: "if (sequence < newest) return { kind: 'rejected', reason: 'superseded' }",
    replace: 'if (sequence < newest) return undefined',
    scenario: 'store-slots',
    scenarioKind: 'store=slots',
    seedsMax: 20
  },
  {
    id: 'slot-not-overwritten',
    area: 'store',
    about: 'A write of a slot is dropped if its record keeps its size and expiry.',
    breaks: 'counter: a counter raised N times shows N',
    file: 'src/core/kv/entry-write-set.ts',
    find: 'this.writes.push({ bucket, key: record, text, value: after })\n      return',
    replace: 'return',
    scenario: 'store-slots',
    scenarioKind: 'store=slots',
    seedsMax: 20
  },
  {
    id: 'slot-expires-early',
    area: 'store',
    about: 'The record of a slot is kept for a tenth of a second.',
    breaks: 'counter: a counter raised N times shows N',
    file: 'src/core/kv/idempotency.ts',
    find: 'neededMs + (isSlot ? SLOT_EXTRA_MS : 0)',
    replace: 'isSlot ? timeMs + SLOT_EXTRA_MS / 600 : neededMs',
    scenario: 'store-slots',
    scenarioKind: 'store=slots',
    seedsMax: 20
  },
  {
    id: 'old-token-accepted',
    area: 'store',
    about: 'The check of a revision also holds if the key has a newer one.',
    breaks: 'fencing: no write with an old token is applied',
    file: 'src/core/kv/transaction-evaluation.ts',
    find: 'found.revision === check.revision',
    replace: 'found.revision >= check.revision',
    scenario: 'store-counters-and-locks',
    scenarioKind: 'store=locks',
    seedsMax: 20
  },
  {
    id: 'version-rises-without-the-absent',
    area: 'store',
    about: 'The cluster version rises as soon as the members that are running know the next one.',
    breaks: 'upgrade: the cluster has no cluster version that a member does not know',
    file: 'src/node/coordinator/cluster-version-raiser.ts',
    find: 'peer === undefined || id === cluster.selfMember ||',
    replace: 'peer === undefined || id === cluster.selfMember || !health.isRunning(id) ||',
    scenario: 'store-upgrade',
    scenarioKind: 'store=upgrade',
    seedsMax: 50
  },
  {
    id: 'backup-reads-the-present-disk',
    area: 'store',
    about: 'The pages of a backup are read from the disk as it is now, not from the export.',
    breaks: 'backup: an export has exactly the keys of one point of its log',
    file: 'src/node/persistence/range-reader.ts',
    find: lines('},', '      frozen?.readView'),
    replace: '}',
    scenario: 'store-backups',
    scenarioKind: 'store=backups',
    seedsMax: 20
  },
  {
    id: 'backup-shares-unflushed-writes',
    area: 'store',
    about: 'An export does not copy the unflushed writes, so later writes of the same keys change it.',
    breaks: 'backup: an export has exactly the keys of one point of its log',
    file: 'src/node/persistence/range-reader.ts',
    find: '.map(({ bucket, key, text, value }) => ({ bucket, key, text, value }))',
    replace: '',
    scenario: 'store-backups',
    scenarioKind: 'store=backups',
    seedsMax: 20
  },
  {
    ...RESTORE,
    id: 'restore-repeats-a-part',
    about: 'A master does not look at the slot of a block of collections, so a duplicate adds its elements again.',
    file: 'src/node/replicas/proposals/collection-blocks.ts',
    find: 'machine.idempotencyRecord(program.bucket, block)',
    replace: 'undefined'
  },
  {
    ...RESTORE,
    id: 'restore-drops-stream-history',
    about: 'A restored stream forgets how many entries it has ever had.',
    file: 'src/core/redis/parts.ts',
    find: 'stream.history = history',
    replace: 'stream.history = { ...history, addedCount: stream.entries.size }'
  },
  {
    ...RESTORE,
    id: 'backup-skips-an-element',
    about: 'The next part of a collection begins one element too late.',
    file: 'src/core/redis/parts.ts',
    find: 'nextRank: end }',
    replace: 'nextRank: end + 1 }'
  }
]
