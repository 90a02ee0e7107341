import type { Mutant } from '../mutant.js'

const KIND = { area: 'programs', scenarioKind: 'collections', seedsMax: 60 } as const
const ATOMIC = { ...KIND, breaks: 'a program is atomic and linearizable, and is applied at most once' }
const TREES = { ...KIND, breaks: 'no record of a tree is leaked or lost' }
const ORDER = { ...KIND, breaks: 'blocking commands are served in the order of their arrival' }
const WOKEN = {
  ...KIND,
  breaks: 'a blocking command waits without polling, and only while there is nothing',
  liveness: true
} as const
const FULL = { ...KIND, breaks: 'a full disk lets workers drain a queue', file: 'src/core/redis/run.ts' }
const WATCHED = { ...KIND, breaks: 'WATCH notices a key that was created and deleted again' }
const LISTED = { ...ATOMIC, file: 'src/core/redis/commands/origin-commands.ts' }
const QUEUE = 'src/node/replicas/proposals/program-queue.ts'
const WAITERS = 'src/node/replicas/proposals/blocked-command-table.ts'
const KEYSPACE = 'src/core/redis/storage/keyspace.ts'

/** Bugs in programs (Redis commands run by a master), in the trees of collections, and in blocking commands. */
export const programMutants: readonly Mutant[] = [
  {
    ...ATOMIC,
    id: 'error-not-rolled-back',
    about: 'A step with rollback continues after an error.',
    file: 'src/core/redis/run.ts',
    find: 'rollsBack === true && isError(reply)',
    replace: 'rollsBack === false && isError(reply)',
    scenario: 'retried-programs'
  },
  {
    ...ATOMIC,
    id: 'rollback-keeps-writes',
    about: 'A rollback is reported, but the earlier commands keep their writes.',
    file: 'src/core/redis/run.ts',
    find: 'keys.undoStep()\n      if (error instanceof StepI',
    replace:
      'if (error instanceof RollbackError) keys.keepStep()\n      keys.undoStep()\n      if (error instanceof StepI',
    scenario: 'retried-programs'
  },
  {
    ...ATOMIC,
    id: 'failed-program-not-recorded',
    about: 'A conflict or rollback gets no idempotency record.',
    file: 'src/core/kv/idempotent-step.ts',
    find: '|| reply === undefined',
    replace: "|| reply === undefined || reply.startsWith('-')",
    scenario: 'retried-programs'
  },
  {
    ...ATOMIC,
    id: 'program-record-not-stored',
    about: "Replicas drop a program's idempotency record.",
    file: 'src/core/kv/entry-applier.ts',
    find: 'this.#storeIdempotency(effects.idempotency)',
    replace: 'this.#storeIdempotency([])',
    scenario: 'retried-programs'
  },
  {
    ...ATOMIC,
    id: 'duplicate-program-in-one-entry',
    about: 'A master overlooks the idempotency records of the entry that it is building.',
    file: 'src/node/replicas/proposals/program-deduplicator.ts',
    find: 'this.#written.get(text) ?? ',
    replace: '',
    scenario: 'retried-programs'
  },
  {
    ...ATOMIC,
    id: 'coordinator-repeats-program',
    about: 'The transaction coordinator runs a retried program again.',
    file: 'src/core/transactions/batch-executor.ts',
    find: 'attempt?.output ?? ',
    replace: '',
    scenario: 'retried-programs-across-partitions'
  },
  {
    ...ATOMIC,
    id: 'coordinator-forgets-long-program',
    about: 'A program that the transaction coordinator runs in the worker gets no idempotency record.',
    file: 'src/core/transactions/batch-executor.ts',
    find: 'changes, this.#jobAttempt)',
    replace: 'changes, undefined)',
    scenario: 'retried-programs-across-partitions'
  },
  {
    ...ATOMIC,
    id: 'program-batch-on-a-stale-state',
    about: 'A master runs programs before it has applied its last entry.',
    file: 'src/node/replicas/proposals/long-program-runner.ts',
    find: 'group.appliedIndex === group.lastIndex',
    replace: 'group.appliedIndex >= group.lastIndex - 1'
  },
  {
    ...ATOMIC,
    id: 'program-runs-again',
    about: 'A master does not look whether a program has run before.',
    file: QUEUE,
    find: 'this.#proposer.admission.precheck(work) ??\n      (result',
    replace: "[this.#proposer.admission.precheck(work)].find((each) => each?.kind !== 'repeat') ?? (result"
  },
  {
    ...ATOMIC,
    id: 'stopped-step-keeps-writes',
    about: 'A step that stops its program leaves its changes of keys.',
    file: KEYSPACE,
    find: 'this.#keys.undoStep()',
    replace: 'this.#keys.keepStep()'
  },
  {
    ...ATOMIC,
    id: 'program-reads-ended-key',
    about: 'A program that only reads does not have the master log the time.',
    file: 'src/node/operations/program-reads.ts',
    find: 'queue.waitsForTime(work, firstExpiryMs)',
    replace: 'queue.waitsForTime(work, undefined)',
    seedsMax: 200
  },
  {
    ...KIND,
    id: 'output-not-kept',
    about: 'A session keeps the outputs of programs only up to a few bytes.',
    breaks: 'the reply of a program survives a failover',
    file: 'src/core/kv/session-result-table.ts',
    find: '{ least, besideLargest } = SESSION_OUTPUT_BYTES_MAX',
    replace: '{ least, besideLargest } = { least: 64, besideLargest: -Infinity }'
  },
  {
    ...TREES,
    id: 'plain-write-leaks-trees',
    about: 'A plain write or an expiry forgets the trees of the collection that it replaces.',
    file: 'src/core/kv/entry-applier.ts',
    find: 'this.#records.dropTrees(place, stored)\n    this.#records.replace(place, stored, after)',
    replace: 'this.#records.replace(place, stored, after)'
  },
  {
    ...TREES,
    id: 'clear-leaks-trees',
    about: 'The keys of a cleared database are removed without their trees.',
    file: 'src/core/kv/entry-applier.ts',
    find: 'this.#records.dropTrees(place, stored)\n      this.#records.replace(place, stored, undefined)',
    replace: 'this.#records.replace(place, stored, undefined)',
    seedsMax: 200
  },
  {
    ...TREES,
    id: 'joined-node-stays',
    about: 'The record of a node that was emptied or joined with its neighbour is not removed.',
    file: 'src/core/redis/storage/counted-btree.ts',
    find: 'for (const id of ids) this.#records.remove(id)',
    replace: 'for (const id of ids.slice(1)) this.#records.remove(id)'
  },
  {
    ...TREES,
    id: 'merge-forgets-garbage',
    about: 'A merge drops the counts of the right half for its trees and its garbage.',
    file: 'src/core/kv/partition-counters.ts',
    find: 'trees: right.trees }',
    replace: 'trees: [] }'
  },
  {
    ...TREES,
    id: 'last-garbage-stays',
    about: 'A master overlooks a stack of garbage that has one record.',
    file: 'src/node/operations/garbage.ts',
    find: 'garbageCount > 0',
    replace: 'garbageCount > 1',
    liveness: true
  },
  {
    ...WOKEN,
    id: 'push-wakes-no-waiter',
    about: 'A program that changes a key does not wake the commands that wait for it.',
    file: WAITERS,
    find: 'this.#queues.size === 0 ? undefined',
    replace: 'this.#queues.size >= 0 ? undefined'
  },
  {
    ...WOKEN,
    id: 'blocked-command-polls',
    about: 'A blocked command polls twice a second.',
    file: 'src/node/operations/blocking-command-runner.ts',
    find: 'Math.min(WAIT_MS_MAX, ',
    replace: 'Math.min(WAIT_MS_MAX, 500, '
  },
  {
    ...ORDER,
    id: 'failover-forgets-ages',
    about: 'A new master lines commands up as they reach it.',
    file: WAITERS,
    find: 'deadlineMs - query.arrivedBeforeMs',
    replace: 'deadlineMs * 0'
  },
  {
    ...ORDER,
    id: 'pop-without-an-offer',
    about: 'A blocking command that finds an element is tried at once, and is away from the line if it loses.',
    file: QUEUE,
    find: 'if (after !== undefined || ',
    replace: 'if (after !== undefined || this.#waiters.count === 0 || ',
    scenario: 'queue-on-slow-disks'
  },
  {
    ...WATCHED,
    id: 'program-leaves-no-tombstone',
    about: 'A key that a program deletes gets no tombstone.',
    file: 'src/core/kv/entry-applier.ts',
    find: 'deletions.add(database, key, keyRevision)\n      else',
    replace: 'deletions.add(database, key, 0)\n      else'
  },
  {
    ...WATCHED,
    id: 'watch-ignores-expired-record',
    about: 'A key that was created and has expired counts as untouched until its record is removed.',
    file: KEYSPACE,
    find: '(expired?.revision ?? 0) > since',
    replace: '(expired?.revision ?? 0) < 0'
  },
  {
    ...LISTED,
    id: 'listing-misses-other-writes',
    about: 'A script uses its listing without the keys that were written since the scan.',
    find: '[...applied, ...keys.writtenKeys]',
    replace: '[...keys.writtenKeys]'
  },
  {
    ...LISTED,
    id: 'listing-misses-own-writes',
    about: 'A script uses its listing without the keys that its own program batch has written.',
    find: '[...applied, ...keys.writtenKeys]',
    replace: '[...applied]'
  },
  {
    ...KIND,
    id: 'late-claim-takes-element',
    about: 'A claim takes an element although its offer has expired.',
    breaks: 'a client that left before a push never gets its element',
    file: WAITERS,
    find: 'this.#claimed.get(claim)?.isSent === true',
    replace: 'this.#claimed.get(claim)?.isSent !== false',
    scenario: 'late-claims'
  },
  {
    ...FULL,
    id: 'full-disk-stops-workers',
    about: 'On a full disk, a step that takes a job may not write its lock.',
    find: "freeSpace === 'short' ?",
    replace: "freeSpace === 'short' && grownBytes < 0 ?"
  }
]
