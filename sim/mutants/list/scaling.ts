import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

/**
 * Bugs in partition splits and merges, and in the plans (changes to the number of partitions) that drive them. The bugs
 * are planted to test whether the simulator finds them.
 */
export const scalingMutants: readonly Mutant[] = [
  {
    id: 'right-half-without-sessions',
    area: 'scaling',
    about: 'The right half of a split does not know which commands were applied before the split.',
    breaks: 'a retried write is applied once',
    file: 'src/core/kv/state.ts',
    find: 'sessions: [...this.#sessions.values()].map((session) => session.clone())',
    replace: 'sessions: []',
    scenario: 'split-responses-lost',
    scenarioKind: 'scaling',
    seedsMax: 1000
  },
  {
    id: 'merged-revision-is-the-left-ones',
    area: 'scaling',
    about: "A merged partition continues with the left half's revision, even if the right half's was higher.",
    breaks: 'the revision of a key never falls',
    file: 'src/core/kv/state.ts',
    find: 'if (right.#revision > this.#revision) this.#revision = right.#revision',
    replace: 'if (right.#revision < this.#revision) this.#revision = this.revision',
    scenario: 'scale-up-and-down',
    scenarioKind: 'scaling',
    seedsMax: 100
  },
  {
    id: 'sealed-partition-goes-on',
    area: 'scaling',
    about: 'Writes after the seal in the log take effect.',
    breaks: 'a sealed partition does not change',
    file: 'src/core/kv/state.ts',
    find: '!this.owns(bucket)) return MISROUTED',
    replace: '!this.holds(bucket)) return MISROUTED',
    scenario: 'merge-seal-withdrawn',
    scenarioKind: 'scaling',
    seedsMax: 200,
    more: [
      {
        file: 'src/core/kv/state.ts',
        find: 'if (this.#sealed !== undefined) {',
        replace: 'if (this.#sealed !== undefined && this.#sealed < 0) {'
      },
      {
        file: 'src/node/replicas/proposals/write-admission.ts',
        find: 'if (!machine.owns(work.bucket))',
        replace: 'if (work.bucket < 0)'
      }
    ]
  },
  {
    id: 'sealed-partition-serves-reads',
    area: 'scaling',
    about:
      'A partition that is being merged still serves reads on its old master, even if its keys are already written elsewhere.',
    breaks: 'linearizable reads',
    file: 'src/node/replicas/proposals/request-queue.ts',
    find: 'if (!this.machine.owns(work.bucket)) {',
    replace: 'if (work.bucket < 0) {',
    scenario: 'merge-under-leases',
    scenarioKind: 'scaling',
    seedsMax: 100
  },
  {
    id: 'joins-before-everybody-is-sealed',
    area: 'scaling',
    about:
      'The merge of a partition is decided as soon as its master has sealed it, even if its slaves have not stored its state yet.',
    breaks: 'no acknowledged write is lost',
    file: 'src/node/coordinator/reconciler.ts',
    find: 'matchIndex < index || !hasState || nowMs - repliedMs > this.#silenceMsMax',
    replace: 'matchIndex < 0 && !hasState && nowMs - repliedMs > this.#silenceMsMax',
    scenario: 'states-lost-at-the-seal',
    scenarioKind: 'scaling',
    seedsMax: 100
  },
  {
    id: 'unseal-after-join',
    area: 'scaling',
    about: 'A merge that takes too long is cancelled although it was already decided.',
    breaks: 'a bucket is in one partition',
    file: 'src/core/cluster-map/slice-commands.ts',
    find: lines(
      'if (merge.sealedAt !== undefined)',
      '    return sealedAt === undefined',
      "      ? reject(map, 'outdated', `the merge of partition ${id} is decided and cannot be revoked`)",
      '      : unchanged(map)'
    ),
    replace: 'if (merge.sealedAt !== undefined && sealedAt !== undefined) return unchanged(map)',
    more: [
      {
        file: 'src/node/coordinator/scaling.ts',
        find: "taken >= range.last ? { kind: 'merged', partition, epoch } : undefined",
        replace: "taken >= range.last ? { kind: 'merged', partition, epoch } : { kind: 'unseal', partition, epoch }"
      }
    ],
    scenario: 'scale-up-and-down',
    scenarioKind: 'scaling',
    seedsMax: 200
  },
  {
    id: 'birth-leads-twice',
    area: 'scaling',
    about: 'After a restart, the first master of a partition that was created by a split leads the same term again.',
    breaks: 'one master per partition and term',
    file: 'src/node/replicas/replica-set.ts',
    find: 'this.#openKeys(partition, { ...boot, slice: boot.slice ?? emptySlice(buckets) }, placed, nowMs)',
    replace:
      'this.#openKeys(partition, { ...boot, slice: boot.slice ?? emptySlice(buckets) }, placed, nowMs, boot.group.hardState.term === 2 && boot.group.hardState.vote === self ? self : undefined)',
    scenario: 'split-everybody-crashes',
    scenarioKind: 'scaling',
    seedsMax: 200
  },
  {
    id: 'new-replica-replays-splits',
    area: 'scaling',
    about:
      'A new replica of a partition that was split or merged starts without a state, and applies the log from its beginning.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/replicas/replica-set.ts',
    find: 'if (map.partitionIdMax < map.initialPartitionCount && initialRange(map, id)?.last === range.last) return boot',
    replace: 'if (map.partitionIdMax >= 0) return boot',
    scenario: 'scale-up-and-down',
    scenarioKind: 'scaling',
    seedsMax: 200
  },
  {
    id: 'retired-buckets-cleared-at-every-start',
    area: 'scaling',
    about:
      'At every start, a node again deletes the buckets of its retired replicas, even if another replica on the node now holds those buckets.',
    breaks: 'no acknowledged write is lost',
    file: 'src/node/replicas/retired-replica-cleaner.ts',
    find: 'encodeRetired(partition, { index: kept.group.voteFloor, range: undefined })',
    replace: 'encodeRetired(partition, { index: kept.group.voteFloor, range: kept.slice?.range })',
    more: [
      {
        file: 'src/node/replicas/retired-replica-cleaner.ts',
        find: 'isRetired: true',
        replace: lines(
          'isRetired: true,',
          '      slice:',
          '        buckets === undefined',
          '          ? undefined',
          '          : { range: buckets, keyCounts: [], sizeBytes: 0, sealed: undefined, mapEpoch: undefined }'
        )
      }
    ],
    scenario: 'halves-come-back',
    scenarioKind: 'scaling',
    seedsMax: 100
  },
  {
    id: 'interrupted-deletion-not-resumed',
    area: 'scaling',
    about:
      'If a process ends while it deletes the data of a replica that was moved away, the next one leaves the rest of the data on the disk.',
    breaks: 'a node without a replica has none of its data',
    file: 'src/node/replicas/retired-replica-cleaner.ts',
    find: 'this.#clear(partition, boot.slice?.range)',
    replace: 'this.#clear(partition, undefined)',
    scenario: 'deletion-interrupted',
    scenarioKind: 'scaling',
    seedsMax: 100
  },
  {
    id: 'absorbed-term-deleted-early',
    area: 'scaling',
    about: 'A node deletes its term and vote of an absorbed partition while its map still lists that partition.',
    breaks: "a node's term never decreases",
    file: 'src/node/replicas/split-merge-handler.ts',
    find: 'replicas.startAgain()',
    replace: 'retired.forget(partition)',
    scenario: 'absorbed-under-an-old-map',
    scenarioKind: 'scaling',
    seedsMax: 3
  },
  {
    id: 'old-map-splits-again',
    area: 'scaling',
    about: "A new master whose map is older than its partition's last change reverts that change.",
    breaks: 'a merged partition is not split again because of an old map',
    file: 'src/node/coordinator/range-steps.ts',
    find: 'if (placed === undefined || (followed !== undefined && mapEpoch < followed)) return undefined',
    replace: 'if (placed === undefined || (followed !== undefined && mapEpoch < 0 * followed)) return undefined',
    more: [
      {
        file: 'src/core/kv/state.ts',
        find: 'if (this.#mapEpoch !== undefined && mapEpoch < this.#mapEpoch) return false',
        replace: 'if (this.#mapEpoch !== undefined && mapEpoch < 0 * this.#mapEpoch) return false'
      }
    ],
    scenario: 'successor-with-an-old-map',
    scenarioKind: 'scaling',
    seedsMax: 100
  }
]
