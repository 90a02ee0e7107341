import type { Mutant } from '../mutant.js'

const KIND = { area: 'untagged', scenarioKind: 'untagged', seedsMax: 40 } as const
const UNIT = { area: 'untagged', seedsMax: 0 } as const
const KEYSPACE = 'src/core/redis/storage/keyspace.ts'
const APPLIER = 'src/core/kv/entry-applier.ts'
const EVALUATION = 'src/core/kv/transaction-evaluation.ts'
const STATE = 'src/core/kv/state.ts'
const QUEUE = 'src/node/replicas/proposals/program-queue.ts'

const TREES = {
  ...KIND,
  scenario: 'untagged-programs',
  breaks: 'no record of a tree is leaked or lost, in any bucket',
  file: KEYSPACE
}
const ATOMIC = { ...KIND, scenario: 'untagged-programs', breaks: 'the only partition is atomic across its buckets' }
const TRUTH = {
  ...KIND,
  scenario: 'untagged-across-a-split',
  breaks: 'a transaction that races a split is applied once or not at all, and its client is told which'
}
const APART = { ...KIND, breaks: 'nothing spans buckets on a partition that lacks any bucket' }
const BLOCKED = {
  ...KIND,
  scenario: 'waiters-across-a-split',
  breaks: 'a command is woken even if a split has separated its keys'
}
/** Simulated clients call the node's API, so they use neither the Redis endpoint nor the client library. */
const LANES = {
  ...UNIT,
  breaks: 'a pipeline on one partition keeps its order',
  file: 'src/server/redis/execution/lane-scheduler.ts',
  testFile: 'test/server/redis/single-partition.test.ts'
}
/** The simulator's model of the store does not know recoveries, which lose writes on purpose. */
const RECOVERY = {
  ...UNIT,
  breaks: 'a recovery applies no effects to a state that they were not computed for',
  file: 'src/node/replicas/state-machine/recoverable-part.ts',
  testFile: 'test/node/replicas/recoverable-part.test.ts'
}

/** Bugs in transactions and programs that span the buckets of the only partition. */
export const untaggedMutants: readonly Mutant[] = [
  {
    ...TREES,
    id: 'tree-in-routing-bucket',
    about: 'A program keeps the tree records of all its collections in its routing bucket.',
    find: 'const trees = this.#useTrees(this.bucketOf(key))\n    let collection',
    replace: 'const trees = this.#useTrees(this.#bucket)\n    let collection'
  },
  {
    ...TREES,
    id: 'step-undone-in-one-bucket',
    about: 'A step that stops its program leaves its changes of tree records outside the routing bucket.',
    find: 'for (const { trees } of this.#stepTrees.values()) trees.versions.undoStep()',
    replace: 'this.#stepTrees.get(this.#bucket)?.trees.versions.undoStep()'
  },
  {
    ...TREES,
    id: 'call-undone-in-one-bucket',
    about: 'A call that its batch skips leaves its changes of tree records outside the routing bucket.',
    find: 'for (const { trees } of this.#programTrees.values()) trees.versions.undoProgram()',
    replace: 'this.#programTrees.get(this.#bucket)?.trees.versions.undoProgram()'
  },
  {
    ...ATOMIC,
    id: 'listing-of-database-0-not-updated',
    about: 'A script in database 0 uses its listing without the keys that were written since the scan.',
    file: 'src/core/redis/commands/origin-commands.ts',
    find: 'program.database === 0 && scope.firstBucket === undefined',
    replace: 'program.database === 0'
  },
  {
    ...TREES,
    id: 'other-buckets-not-counted',
    about: "A replica applies a program's tree records in all buckets, but their totals only in the routing bucket.",
    file: APPLIER,
    find: 'this.#patchTrees(database, part)',
    replace: 'this.#patchTrees(database, { ...part, ...this.#counts.treesOf(part.bucket, database) })'
  },
  {
    ...ATOMIC,
    id: 'effects-in-routing-bucket',
    about: "A replica stores all of a program's keys in its routing bucket.",
    file: APPLIER,
    find: 'otherBuckets.length === 0 ? bucket',
    replace: 'otherBuckets.length >= 0 ? bucket'
  },
  {
    ...ATOMIC,
    id: 'transaction-in-routing-bucket',
    about: 'A transaction reads and writes all its keys in its routing bucket.',
    file: EVALUATION,
    find: 'this.#spansBuckets ? bucketOf(key)',
    replace: 'this.#spansBuckets && key.length === 0 ? bucketOf(key)'
  },
  {
    ...TREES,
    id: 'rename-leaves-tree-behind',
    about: "RENAME moves a collection's root to another bucket, without the records of its tree.",
    find: 'this.bucketOf(from) !== this.bucketOf(to)',
    replace: 'this.bucketOf(from) !== this.bucketOf(from)'
  },
  {
    ...TRUTH,
    id: 'routed-by-first-operation',
    about: 'A node routes a transaction by its first operation, even if it has a check.',
    file: 'src/core/kv/write-bucket.ts',
    find: 'checks[0] ?? operations[0]',
    replace: 'operations[0] ?? checks[0]'
  },
  {
    // No simulated client uses the client library.
    ...UNIT,
    id: 'client-slot-of-first-operation',
    about: "The client takes a transaction's slot from the bucket of its first operation, even if it has a check.",
    breaks: 'two writes in flight never share an idempotency slot',
    file: 'src/client/http/request-batcher.ts',
    find: 'checks[0] ?? operations[0]',
    replace: 'operations[0] ?? checks[0]',
    testFile: 'test/client/http/failover.test.ts'
  },
  {
    ...APART,
    id: 'transaction-works-by-luck',
    about: 'After a split, a transaction runs if the partition happens to have all its keys.',
    file: EVALUATION,
    find: '!situation.counts.hasAllBuckets',
    replace:
      '!situation.counts.hasAllBuckets && ![...transaction.checks, ...transaction.operations].every(({ key }) => (situation.counts as PartitionCounters).holds(situation.bucketOf(key)))',
    scenario: 'untagged-across-a-split'
  },
  {
    ...APART,
    id: 'read-spans-a-split',
    about: 'After a split, a transaction that only reads takes the keys of the other half from the same disk.',
    file: EVALUATION,
    find: '!situation.counts.hasAllBuckets',
    replace: "!situation.counts.hasAllBuckets && transaction.operations.some(({ op }) => op !== 'get')",
    scenario: 'reads-with-an-old-map'
  },
  {
    ...APART,
    id: 'step-spans-a-split',
    about: 'After a split, a step may still use any key if its origin has not heard of the split.',
    file: 'src/core/redis/run.ts',
    find: 'step.allowsAnyKey === true && keys.isComplete',
    replace: 'step.allowsAnyKey === true',
    scenario: 'programs-across-a-split'
  },
  {
    ...APART,
    id: 'pipeline-spans-a-split',
    about: 'After a split, a program still runs its steps for other buckets.',
    file: 'src/core/redis/run.ts',
    find: '!keys.isComplete && step.tag !== undefined',
    replace: "!keys.isComplete && step.tag === ''",
    scenario: 'programs-across-a-split'
  },
  {
    // A master runs programs only once it has applied its whole log, so no split can come before their effects.
    ...UNIT,
    id: 'effects-span-a-split',
    about: "A replica applies a program's effects although it lacks one of their buckets.",
    breaks: APART.breaks,
    file: STATE,
    find: ' || !effects.otherBuckets.every(({ bucket }) => this.owns(bucket))',
    replace: '',
    testFile: 'test/core/kv/transactions.test.ts'
  },
  {
    // A duplicate would have to arrive after a merge, but before a later write raises its session's floor.
    ...UNIT,
    id: 'keys-apart-not-in-session',
    about: 'A session does not record `keys_apart`, so a duplicate is applied after a merge.',
    breaks: TRUTH.breaks,
    file: STATE,
    find: "if (result.kind !== 'time-logged') session.record",
    replace: "if (result.kind !== 'time-logged' && result.kind !== 'rejected') session.record",
    testFile: 'test/core/kv/transactions.test.ts'
  },
  {
    ...TRUTH,
    id: 'keys-apart-under-idempotency-key',
    about: 'The result `keys_apart` is stored under the idempotency key, so the coordinator returns it too.',
    file: APPLIER,
    find: "if (result.kind === 'rejected') return result",
    replace: "if (result.kind === 'rejected' && timeMs < 0) return result",
    scenario: 'reads-with-an-old-map'
  },
  {
    // Needs a value that no replica has, which the simulator allows only for keys that no transaction uses.
    ...UNIT,
    id: 'transaction-admitted-before-merge',
    about: 'A master logs a transaction behind a merge, without having read its keys in the other half.',
    breaks: 'a lost value stops no replica',
    file: 'src/node/replicas/proposals/write-admission.ts',
    find: '!replica.hasUnappliedSlice && ',
    replace: '',
    testFile: 'test/node/repair/clusters.test.ts'
  },
  {
    ...LANES,
    id: 'lane-for-each-bucket',
    about: 'A connection has a lane for each bucket, even with one partition.',
    find: 'database > 0 || this.node.isSinglePartition() ? databaseLaneId',
    replace: 'database > 0 ? databaseLaneId'
  },
  {
    ...LANES,
    id: 'lane-not-drained-at-split',
    about: "After a split, the lanes of the buckets begin before the connection's only lane is empty.",
    find: 'return lanes.has(databaseLaneId(0))',
    replace: 'return false'
  },
  {
    ...LANES,
    id: 'lanes-not-drained-at-merge',
    about: "After a merge, the connection's only lane begins before the lanes of the buckets are empty.",
    find: 'if (lane.id !== databaseLaneId(database) &&',
    replace: 'if (lane.id >= BUCKET_COUNT && lane.id !== databaseLaneId(database) &&'
  },
  {
    ...LANES,
    id: 'sets-overtake-each-other',
    about: 'Pipelined SETs are sent as separate writes, even with one partition.',
    find: 'keys.length > 1 && this.node.isSinglePartition()',
    replace: 'keys.length < 1 && this.node.isSinglePartition()'
  },
  {
    // Only a push in the short time between an offer and its claim exposes this, and only if the client has just left.
    ...UNIT,
    id: 'offer-holds-one-bucket',
    about: 'An offer delays only the programs with the routing bucket of its blocked command.',
    breaks: 'a client that left before a push never gets its element',
    file: 'src/node/replicas/proposals/blocked-command-table.ts',
    find: 'return counts.hasAllBuckets ? WHOLE_DATABASE',
    replace: 'return database < 0 && counts.hasAllBuckets ? WHOLE_DATABASE',
    testFile: 'test/node/replicas/untagged-transactions.test.ts'
  },
  {
    ...BLOCKED,
    id: 'timeout-checks-routing-bucket',
    about: 'When a wait ends, the master looks for all its keys in its routing bucket.',
    breaks: 'a blocking command times out only if it finds no element',
    file: 'src/node/operations/program-reads.ts',
    find: 'machine.head(bucketOf(key, database), key',
    replace: 'machine.head(key.length > 0 ? work.bucket : bucketOf(key, database), key',
    scenario: 'untagged-short-waits'
  },
  {
    ...BLOCKED,
    id: 'split-keeps-waiters',
    about: 'The blocked commands of the only partition stay with its left half.',
    file: QUEUE,
    find: 'reroutesAll || !(hasAllBuckets || machine.owns(bucketOfScope(scope)))',
    replace: 'scope !== 1024 && (reroutesAll || !(hasAllBuckets || machine.owns(bucketOfScope(scope))))',
    liveness: true
  },
  {
    ...BLOCKED,
    id: 'waits-for-another-partition',
    about: 'After a split, a blocked command waits for keys that its partition no longer has.',
    file: QUEUE,
    find: 'isApart(machine, work.bucket, query) ||',
    replace: '(isApart(machine, work.bucket, query) && nowMs < 0) ||',
    liveness: true
  },
  {
    ...RECOVERY,
    id: 'skipped-transaction-marks-one-bucket',
    about: 'A recovery that skips a transaction marks only its routing bucket.',
    find: 'for (const each of buckets) skipped.add(each)',
    replace: 'skipped.add(bucket)'
  },
  {
    ...RECOVERY,
    id: 'skipped-program-marks-no-bucket',
    about: "A recovery that skips a program does not mark the program's other buckets.",
    find: 'spreadSkip(buckets, skipped) ? undefined',
    replace: 'buckets.some((bucket) => skipped.has(bucket)) ? undefined'
  },
  {
    ...RECOVERY,
    id: 'recovery-checks-routing-bucket',
    about: 'A recovery applies a program if its routing bucket is unmarked, whatever else it has changed.',
    find: 'const buckets = [effects, ...effects.otherBuckets]',
    replace: 'const buckets = [effects]'
  }
]
