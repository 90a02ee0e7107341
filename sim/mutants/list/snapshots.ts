import { lines } from '../mutant.ts'
import type { Mutant } from '../mutant.ts'

/** Bugs in sending and installing snapshots. They are planted to test whether the simulator finds them. */
export const snapshotMutants: readonly Mutant[] = [
  {
    id: 'applied-index-from-before-the-data',
    area: 'snapshots',
    about: 'A snapshot is labelled with an applied index, but then reads newer data.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/integrity/snapshots/snapshot-sender.ts',
    find: 'const disk = open()',
    replace: 'let disk = open()',
    more: [
      {
        file: 'src/node/integrity/snapshots/snapshot-sender.ts',
        find: "yield encodeSnapshotFrame({ kind: 'header', header })",
        replace: lines("yield encodeSnapshotFrame({ kind: 'header', header })", '    disk.close()', '    disk = open()')
      }
    ],
    scenario: 'snapshot-slow-slave',
    seedsMax: 300
  },
  {
    id: 'no-clear-before-install',
    area: 'snapshots',
    about:
      'A snapshot is written over the leftovers of an interrupted installation, so keys that were deleted meanwhile remain.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/integrity/snapshots/snapshot-receiver.ts',
    find: 'this.#clear(install, replica, 0)',
    replace: 'this.#clear(install, replica, Infinity)',
    scenario: 'new-member-crashes',
    seedsMax: 200
  },
  {
    id: 'old-replica-deleted-first',
    area: 'snapshots',
    about: 'An old replica is deleted before a snapshot replaces it: if the master is lost meanwhile, nothing is left.',
    breaks: 'an old replica stays until the new one is complete',
    file: 'src/node/integrity/snapshots/snapshot-receiver.ts',
    find: 'hasOldState &&',
    replace: lines('hasOldState &&', '      slice.sizeBytes < 0 &&'),
    scenario: 'old-replica-stays',
    seedsMax: 20
  },
  {
    id: 'old-replica-dropped-at-a-merge',
    area: 'snapshots',
    about: 'A replica that cannot execute a merge discards its state. If all replicas do so, no state is left.',
    breaks: 'an old replica stays until the new one is complete',
    file: 'src/node/partitions/replicas/replica/replica-lifecycle.ts',
    find: "this.#enter({ kind: 'held', index: toLogIndex(index - 1) })",
    replace: "this.phase = { kind: 'remains' }",
    scenario: 'slave-back-after-merge',
    seedsMax: 100
  },
  {
    id: 'draft-outlives-a-crash',
    area: 'snapshots',
    about:
      'After a crash, a partly received snapshot, stored next to the old replica, is not deleted, and the next snapshot is written over it.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/partitions/persistence/boot.ts',
    find: 'drafts.set(meta.partition, unlessUndecodable(',
    replace: 'void (meta.partition, unlessUndecodable(',
    scenario: 'old-replica-stays',
    seedsMax: 100
  },
  {
    id: 'replaced-replica-read-after-a-restart',
    area: 'snapshots',
    about: 'Only the memory knows that a snapshot has replaced an old replica: after a restart, the old data are read.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/partitions/persistence/bucket-double-buffer.ts',
    find: 'if (this.#now.includes(true)) commit.put(sidesKey(), encodeSides(this.#now))',
    replace: 'if (this.#now.length < 0) commit.put(sidesKey(), encodeSides(this.#now))',
    scenario: 'snapshot-receiver-crashes',
    seedsMax: 100
  },
  {
    id: 'marker-not-honoured-at-restart',
    area: 'snapshots',
    about: 'A replica that crashed while it was installing a snapshot treats the incomplete data as its state.',
    breaks: 'an acknowledged write survives',
    file: 'src/node/partitions/persistence/boot.ts',
    find: 'into.installing = decodeInstalling(meta.partition, value)',
    replace: 'decodeInstalling(meta.partition, value)',
    scenario: 'half-a-state-restarts',
    seedsMax: 500
  },
  {
    id: 'marker-not-written',
    area: 'snapshots',
    about: 'The installation of a snapshot is not marked on the disk before the old state is cleared.',
    breaks: 'an acknowledged write survives',
    file: 'src/node/integrity/snapshots/snapshot-receiver.ts',
    find: 'commit.put(installingKey(partition), encodeInstalling(partition, marker))',
    replace: 'if (lastIndex < 0) commit.put(installingKey(partition), encodeInstalling(partition, marker))',
    scenario: 'new-member-crashes',
    seedsMax: 500
  },
  {
    id: 'log-start-not-stored-after-install',
    area: 'snapshots',
    about: "After a snapshot was installed, the log on the disk does not start at the snapshot's position.",
    breaks: 'a restart can continue from every durable state',
    file: 'src/core/replication/durability-tracker.ts',
    find: lines(
      'this.#handedIndex = log.startIndex',
      '    this.#logStartChanged = true',
      '    this.#limit(toLogIndex(0), log)'
    ),
    replace: lines('this.#handedIndex = log.startIndex', '    this.#limit(toLogIndex(0), log)'),
    scenario: 'snapshot-slow-slave',
    seedsMax: 100
  },
  {
    id: 'log-not-reset-after-install',
    area: 'snapshots',
    about: 'After a snapshot was installed, the old log remains, although it contradicts the snapshot.',
    breaks: 'one committed entry per index, ever',
    file: 'src/core/replication/replica-state.ts',
    find: 'if (this.log.has(lastIndex, lastTerm)) {',
    replace: 'if (this.log.termAt(lastIndex) !== undefined) {',
    scenario: 'snapshot-over-a-longer-log',
    seedsMax: 3000
  },
  {
    id: 'revision-not-copied-on-install',
    area: 'snapshots',
    about: 'After a snapshot was installed, a replica continues with its own old revision.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/partitions/replicas/state-machine/kv-snapshot-installer.ts',
    find: 'arriving.state = new KvState({ revision, slice: { ...slice, keyCounts }',
    replace:
      'arriving.state = new KvState({ revision: this.#machine.revision < revision ? this.#machine.revision : revision, slice: { ...slice, keyCounts }',
    scenario: 'snapshot-slow-slave',
    seedsMax: 100
  },
  {
    id: 'applies-while-installing',
    area: 'snapshots',
    about: 'A replica whose state is being replaced still applies committed entries, and serves reads from that state.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/core/replication/replica-state.ts',
    find: 'if (!this.installing) {',
    replace: 'if (!this.installing || log.lastIndex > 0) {',
    more: [
      {
        file: 'src/core/replication/replica-state.ts',
        find: 'if (this.#appliedIndex < upTo) {',
        replace: 'if (this.#appliedIndex < upTo && this.#appliedIndex >= log.startIndex) {'
      },
      {
        file: 'src/core/replication/group.ts',
        find: 'if (this.#state.installing) this.#state.effects.readsRejected.push(id)',
        replace: 'if (this.#state.term === 0) this.#state.effects.readsRejected.push(id)'
      },
      {
        file: 'src/node/partitions/replicas/replica/replica.ts',
        find: 'return this.failure === undefined && !this.#group.isInstalling',
        replace: 'return this.failure === undefined'
      }
    ],
    scenario: 'read-error',
    seedsMax: 20
  },
  {
    id: 'retired-data-stays',
    area: 'snapshots',
    about: "A retired replica's log is deleted, but its data is not.",
    breaks: 'a node keeps no data of a partition of which it has no replica',
    file: 'src/node/partitions/replicas/retired-replica-cleaner.ts',
    find: 'clearedRanges(partition, buckets, this.#node.doubleBuffer.now)',
    replace: 'clearedRanges(partition, undefined, this.#node.doubleBuffer.now)',
    seedsMax: 40,
    scenarioKind: 'moving'
  }
]
