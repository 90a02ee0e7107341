import { lines } from '../mutant.ts'
import type { Mutant } from '../mutant.ts'

/**
 * Bugs in how a node stores its data, its log records and its disk's identity. They are planted to test whether the
 * simulator finds them.
 */
export const storageMutants: readonly Mutant[] = [
  {
    id: 'data-a-batch-after-the-applied-index',
    area: 'storage',
    about: 'The applied index is written to disk in one batch, but the values that it covers only in the next batch.',
    breaks: 'an acknowledged write survives, and replicas with the same applied index have the same state',
    file: 'src/node/partitions/replicas/state-machine/write-back.ts',
    find: 'for (const operation of this.#encoded) commit.add(operation)',
    replace: 'for (const operation of this.#encoded) commit.afterNextFlush(() => { commit.add(operation) })',
    seedsMax: 50
  },
  {
    id: 'applied-index-a-batch-after-the-data',
    area: 'storage',
    about: 'The applied index and the counters are stored one batch after the values that they belong to.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/partitions/replicas/state-machine/write-back.ts',
    find: 'for (const operation of this.#metadata) commit.add(operation)',
    replace: 'commit.afterNextFlush(() => { for (const operation of this.#metadata) commit.add(operation) })',
    seedsMax: 50
  },
  {
    id: 'log-forgets-what-is-not-stored',
    area: 'storage',
    about: 'The log is compacted up to the applied index, although the state up to there is not stored yet.',
    breaks: 'an acknowledged write survives',
    file: 'src/node/partitions/replicas/replica/state-writer.ts',
    find: 'this.durableApplied = index',
    replace: 'this.durableApplied = this.#group.appliedIndex',
    scenario: 'write-back-power-failures',
    seedsMax: 50
  },
  {
    id: 'released-with-the-batch-before',
    area: 'storage',
    about: 'When a flush completes, messages that wait for the next flush are sent too.',
    breaks: 'a message is sent only once the records that it depends on are durable',
    file: 'src/node/partitions/persistence/group-commit.ts',
    find: 'for (const callback of batch.afterDurable) callback()',
    replace: 'for (const callback of [...batch.afterDurable, ...this.#gathering.afterDurable.splice(0)]) callback()',
    seedsMax: 50
  },
  {
    id: 'acknowledgement-before-flush',
    area: 'storage',
    about: 'Messages that wait for the next flush are sent at once.',
    breaks: 'a message is sent only once the records that it depends on are durable',
    file: 'src/node/partitions/persistence/group-commit.ts',
    find: 'if (number <= this.#durable) callback()',
    replace: 'if (number <= this.#durable + 1) callback()',
    seedsMax: 50
  },
  {
    id: 'failed-flush-taken-for-done',
    area: 'storage',
    about: 'A failed flush counts as durable.',
    breaks: 'an acknowledged entry is durable',
    file: 'src/node/driver.ts',
    find: lines(
      'commit.complete(input.error)',
      '        if (input.error !== undefined) this.#onDiskError(input.error)',
      '        else partitions.writeBuffer.release(commit.durable)'
    ),
    replace: lines('commit.complete(undefined)', '        partitions.writeBuffer.release(commit.durable)'),
    scenario: 'fsync-error-slave',
    seedsMax: 200
  },
  {
    id: 'overlay-not-consulted',
    area: 'storage',
    about: 'Reads only use the database, not the applied values that are not stored yet.',
    breaks: 'linearizable reads',
    file: 'src/node/partitions/replicas/state-machine/kv-machine.ts',
    find: 'if (known !== undefined) {',
    replace: 'if (known !== undefined && key.length === 0) {',
    seedsMax: 20
  },
  {
    id: 'overlay-released-early',
    area: 'storage',
    about: 'When a flush completes, values that belong to a later batch are dropped from memory too.',
    breaks: 'linearizable reads',
    file: 'src/node/driver.ts',
    find: 'else partitions.writeBuffer.release(commit.durable)',
    replace: 'else partitions.writeBuffer.release(commit.gathering)',
    seedsMax: 50
  },
  {
    id: 'overlay-forgets-deletes',
    area: 'storage',
    about: "If a key's deletion is not flushed yet, the database is read, which still has the old value.",
    breaks: 'linearizable reads',
    file: 'src/core/kv/write-buffer.ts',
    find: 'return this.#writes.get(text) ?? this.#inBlocks(bucket, key) ?? this.#cache.get(text)',
    replace: lines(
      'const write = this.#writes.get(text)',
      '    return write === undefined ? this.#inBlocks(bucket, key) : write.value === undefined ? undefined : write'
    ),
    seedsMax: 50
  },
  {
    id: 'cache-outlives-an-installation',
    area: 'storage',
    about: 'Values that were cached before a snapshot was installed are still returned afterwards.',
    breaks: 'linearizable reads',
    file: 'src/core/kv/write-buffer.ts',
    find: 'this.#cache.clear()',
    replace: 'this.#cache.get("")',
    seedsMax: 1000
  },
  {
    id: 'wrong-checksums-believed',
    area: 'storage',
    about: 'A record with a wrong checksum is accepted.',
    breaks: 'damage is detected, and damaged data is never returned to a client',
    file: 'src/core/disk-format/checksum.ts',
    find: 'if (stored !== actual) {',
    replace: 'if (stored !== actual && record.length === CHECKSUM_BYTES) {',
    scenario: 'only-value-rots',
    seedsMax: 50
  },
  {
    id: 'read-error-taken-for-missing',
    area: 'storage',
    about: 'A key that cannot be read is reported as missing.',
    breaks: 'a failed read never means "missing"',
    file: 'src/node/partitions/replicas/proposals/read-queue.ts',
    find: 'awaitRepair(work, error, this.#queue.replica, () => {',
    replace: lines(
      "work.settle({ kind: 'missing', revision: this.#queue.machine.revision, ageMsMax: moment.ageMsMax })",
      '      if (work.deadlineMs < 0) awaitRepair(work, error, this.#queue.replica, () => {'
    ),
    scenario: 'read-error',
    seedsMax: 50
  },
  {
    id: 'batch-number-not-stamped',
    area: 'storage',
    about: 'Batches have no numbers: a disk that was rolled back cannot be told from any other.',
    breaks: 'batches are numbered without gaps',
    file: 'src/node/partitions/persistence/group-commit.ts',
    find: 'batch.operations.push(this.#stamp(batch.number))',
    replace: 'if (batch.operations.length === 0) batch.operations.push(this.#stamp(batch.number))',
    seedsMax: 5
  },
  {
    id: 'batch-number-not-checked',
    area: 'storage',
    about:
      'A node does not compare the newest batch number on its disk with the one that it had earlier announced as durable.',
    breaks: 'a disk that was rolled back is detected',
    file: 'src/node/cluster/connections/handshake-manager.ts',
    find: 'if (hello.heardBatch > durableBatch && this.#isAuthoritative(from, hello)) {',
    replace: 'if (hello.heardBatch > durableBatch && hello.heardBatch < 0) {',
    more: [
      {
        file: 'src/node/cluster/connections/handshake-manager.ts',
        find: 'if (durableBatch >= heardBefore && !isFoundAgain) return false',
        replace: 'if (durableBatch >= 0 && !isFoundAgain) return false'
      }
    ],
    scenario: 'stale-disk-restored',
    seedsMax: 20
  },
  {
    id: 'rolled-back-disk-grows',
    area: 'storage',
    about: 'A disk that was rolled back is accepted once enough has been written to it by repeated restarts.',
    breaks: 'a disk that was rolled back is detected',
    file: 'src/node/cluster/connections/handshake-manager.ts',
    find: 'if (durableBatch >= heardBefore && !isFoundAgain) return false',
    replace: 'if (durableBatch >= heardBefore) return false',
    scenario: 'stale-disk-restarted-often',
    seedsMax: 20
  },
  {
    id: 'forgotten-entries-are-waited-for',
    area: 'storage',
    about: 'A master waits for ever for a replica that has lost entries which it once acknowledged.',
    breaks: 'after healing all replicas are equal',
    file: 'src/core/replication/leader-role.ts',
    find: 'if (progress.hasRegressed(agreedIndex, reply.round)) {',
    replace: 'if (learners.includes(from) && progress.hasRegressed(agreedIndex, reply.round)) {',
    scenario: 'stale-disk-unnoticed',
    seedsMax: 3
  },
  {
    id: 'rejected-replica-grows',
    area: 'storage',
    about:
      'A node that runs on a copied disk and is rejected still adds a mark (a random number) and a batch at every start, until members cannot tell it from the original.',
    breaks: 'a copy of a node is never ready',
    file: 'src/node/partitions/persistence/boot.ts',
    find: 'before?.unrecognisedSince === undefined ? extendLineage(before?.lineage ?? noLineage, mark) : before.lineage,',
    replace: lines(
      'before === undefined || (before.unrecognisedSince ?? 0) >= 0',
      '        ? extendLineage(before?.lineage ?? noLineage, mark)',
      '        : before.lineage,'
    ),
    more: [
      {
        file: 'src/node/cluster/disk-identity.ts',
        find: 'return this.#unrecognisedSince ?? this.#commit.durable',
        replace: 'return (this.#unrecognisedSince ?? 0) < 0 ? this.#commit.gathering : this.#commit.durable'
      }
    ],
    scenario: 'clone-restarted-often',
    seedsMax: 10
  },
  {
    id: 'inherited-lineage-stays',
    area: 'storage',
    about:
      'If members accept a node only at its second start, it adds no new mark (a random number) to its disk, so it cannot be told from a copy made between the two starts.',
    breaks: 'a copy of a node is never ready',
    file: 'src/node/cluster/disk-identity.ts',
    find: 'if (this.#isLineageInherited) this.#extendLineage()',
    replace: 'if (this.#isLineageInherited && nowMs < 0) this.#extendLineage()',
    scenario: 'clone-of-an-isolated-start',
    seedsMax: 10
  },
  {
    id: 'overwritten-log-records-stay',
    area: 'storage',
    about: 'Log records that were overwritten are not deleted, and return at the next start.',
    breaks: 'a restart finds the log unchanged',
    file: 'src/node/partitions/persistence/raft-log-store.ts',
    find: lines('for (const span of this.#spans.slice(keep)) this.#forget(span)', '    this.#spans.length = keep'),
    replace: 'this.#spans.length = keep',
    seedsMax: 500
  },
  {
    id: 'log-head-dropped-too-far',
    area: 'storage',
    about: 'Compaction deletes a record although only its first entries are no longer needed.',
    breaks: 'a restart can continue from every durable state',
    file: 'src/node/partitions/persistence/raft-log-store.ts',
    find: 'while (drop < this.#spans.length && this.#spans[drop]!.last <= upTo) drop++',
    replace: 'while (drop < this.#spans.length && (this.#spans[drop] as LogRecordSpan).first <= upTo) drop++',
    seedsMax: 200
  },
  {
    id: 'commit-index-not-stored',
    area: 'storage',
    about: 'The commit index is not stored together with the entries that were applied because of it.',
    breaks: 'a restart can continue from every durable state',
    file: 'src/core/replication/durability-tracker.ts',
    find: "if (this.#unsavedChange === 'nothing') this.#unsavedChange = 'commit'",
    replace: "if (this.#unsavedChange === 'vote') this.#unsavedChange = 'vote'",
    seedsMax: 20
  },
  {
    id: 'retired-replica-keeps-its-writes',
    area: 'storage',
    about:
      'A replica that is moved away leaves unstored values in memory, where a later replica of the same partition reads them.',
    breaks: 'applied values reach the disk, or are dropped',
    file: 'src/node/partitions/replicas/replica/replica-lifecycle.ts',
    find: 'this.#replica.writer.forgetUnstored()\n    this.#replica.machine.discard()\n    this.#group.stop()',
    replace: 'this.#replica.writer.forgetUnstored()\n    this.#group.stop()',
    scenario: 'moved-with-dirty-records',
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'retired-data-deleted-before-that-is-stored',
    area: 'storage',
    about:
      'The data of a replica that is moved away is deleted before the retirement is stored: after a crash, the replica starts with half of its data.',
    breaks: 'committed entries are never overwritten',
    file: 'src/node/partitions/replicas/retired-replica-cleaner.ts',
    find: lines('commit.afterUrgentFlush(() => {', '      this.#clear(partition, buckets)', '    })'),
    replace: 'this.#clear(partition, buckets)',
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'failed-state-waits-for-a-person',
    area: 'storage',
    about:
      'A replica that cannot read its state stops until its process is restarted, although its master could send the state again.',
    breaks: 'a replica is repaired if others have its state',
    file: 'src/node/partitions/replicas/replica/replica-lifecycle.ts',
    find: 'this.#resyncBackoff.begin(this.#replica.nowMs)',
    replace: 'if (this.#replica.nowMs >= 0) return this.stop(reason)',
    scenario: 'merged-after-a-read-error',
    seedsMax: 1
  }
]
