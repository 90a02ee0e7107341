import {
  DecodeError,
  SYSTEM_PARTITION,
  toLogIndex,
  toMemberId,
  toPartitionId,
  toRevision,
  toTerm
} from '../../src/base/index.js'
import { ALL_BUCKETS, ALL_FRONT } from '../../src/core/disk-format/index.js'
import type { InstallCompletion, NodeEffect } from '../../src/ports/index.js'
import type { BucketSides } from '../../src/node/persistence/bucket-sides.js'
import type { GroupCommit } from '../../src/node/persistence/group-commit.js'
import type { Replica } from '../../src/node/replicas/replica.js'
import { SnapshotReceiver } from '../../src/node/snapshots/snapshot-receiver.js'
import { encodeSnapshotFrame, SNAPSHOT_NOT_VERIFIED } from '../../protocols/snapshot/index.js'
import type { SnapshotFrame, SnapshotHeader } from '../../protocols/snapshot/index.js'
import { clusterIdOf, peerOf } from '../core/cluster-map/harness.js'
import { expect, suite } from '../harness.js'
import { fakeContext } from './fake-context.js'

const MEBIBYTE = 1024 * 1024

const mapHeader: SnapshotHeader = {
  clusterId: clusterIdOf(1),
  partition: SYSTEM_PARTITION,
  term: toTerm(1),
  lastIndex: toLogIndex(9),
  lastTerm: toTerm(1),
  revision: toRevision(9),
  keyCount: 0,
  configuration: { index: toLogIndex(0), voters: [toMemberId(2)], learners: [] },
  slice: undefined
}

/** A receiver whose disk finishes writes when the test says so. */
class Receiving {
  /** Callbacks that wait for a disk write. */
  readonly waiting: Array<() => void> = []
  /** Completions that wait for a later turn of the event loop. */
  readonly #turns: InstallCompletion[] = []
  readonly closed: Array<string | undefined> = []
  /** For each deletion on the disk, whether the receiver waits for it. */
  readonly clears: Array<boolean | undefined> = []
  /** The keys and values that were given to the disk. */
  readonly written: Uint8Array[] = []
  failed = 0
  /** Whether the sender's handshake was accepted. The sender is a cluster member either way. */
  isAccepted = true
  /** Number of frames that were requested and have not arrived. */
  wanted = 0
  readonly receiver: SnapshotReceiver

  /** @param disk the node's free disk space. The replica's old state is as large as the incoming snapshot */
  constructor(
    checkInstall: () => void = () => {},
    header = mapHeader,
    disk: Pick<GroupCommit, 'freeSpace' | 'freeBytes'> = { freeSpace: 'ample', freeBytes: 0 }
  ) {
    const replica = {
      partition: header.partition,
      hasState: true,
      serves: true,
      group: { agreesWith: () => true },
      offerSnapshot: () => true,
      forgetState() {},
      snapshotInstalled() {},
      snapshotFailed: () => {
        this.failed++
      },
      machine: {
        revision: 1,
        slice: header.slice,
        storedBytes: header.slice?.sizeBytes,
        beginInstall() {},
        installRecord() {},
        checkInstall,
        finishInstall() {}
      }
    } as unknown as Replica
    this.receiver = new SnapshotReceiver(
      fakeContext({
        commit: {
          ...disk,
          put: (...bytes: Uint8Array[]) => this.written.push(...bytes),
          delete() {},
          afterUrgentFlush: (call: () => void) => {
            this.waiting.push(call)
          }
        } as unknown as GroupCommit,
        sides: { now: ALL_FRONT, isFree: () => true, begin() {} } as unknown as BucketSides,
        effects: {
          ask: (effect) => {
            this.#carryOut(effect)
          }
        },
        cluster: { clusterId: clusterIdOf(1), memberOf: () => toMemberId(2), isAccepted: () => this.isAccepted },
        replicas: {
          all: [replica],
          get: () => replica,
          bucketConflict: () => undefined,
          freeBuckets() {},
          keepSplitOff: () => []
        },
        turn: {
          input: (input) => {
            if (input.kind === 'work-done') this.#turns.push(input.completion as InstallCompletion)
          }
        }
      })
    )
    this.receiver.opened(1, peerOf(2))
    this.frame({ kind: 'header', header })
    this.settle()
  }

  #carryOut(effect: NodeEffect): void {
    if (effect.kind === 'snapshot-next') this.wanted++
    if (effect.kind === 'snapshot-close') this.closed.push(effect.error)
    if (effect.kind !== 'clear-range') return
    this.clears.push(effect.isAwaited())
    this.#turns.push(effect.completion as InstallCompletion)
  }

  frame(frame: SnapshotFrame): void {
    this.wanted--
    this.receiver.frame(1, encodeSnapshotFrame(frame), 0)
  }

  /** The disk finishes all writes. */
  settle(): void {
    while (this.waiting.length + this.#turns.length > 0) {
      this.waiting.shift()?.()
      const completion = this.#turns.shift()
      if (completion !== undefined) this.receiver.completed(completion, 0)
    }
  }
}

suite('the receiver of a snapshot', ({ test }) => {
  test('offers a free permit to the next waiting stream if the first one is rejected', () => {
    const receiving = new Receiving()
    // Two more streams than there are permits.
    for (let stream = 2; stream <= 10; stream++) receiving.receiver.opened(stream, peerOf(2))
    receiving.isAccepted = false
    receiving.receiver.closed(2, 'reset')
    expect.equal(receiving.closed, ['the sender is not a member here', 'the sender is not a member here'])
  })

  test('rejects a member whose handshake was not accepted: it may run on a copied or an old disk', () => {
    const receiving = new Receiving()
    receiving.isAccepted = false
    receiving.receiver.opened(2, peerOf(2))
    expect.equal(receiving.closed, ['the sender is not a member here'])
  })

  test('rejects a snapshot whose records differ from its announcement, even if the difference shows only after the records are durable', () => {
    const receiving = new Receiving(() => {
      throw new DecodeError('it announced more keys than it carried')
    })
    receiving.frame({ kind: 'records', records: [{ key: Buffer.of(1), value: Buffer.of(2) }] })
    receiving.frame({ kind: 'end', recordCount: 1 })
    receiving.settle()
    expect.equal(receiving.closed, ['it announced more keys than it carried'])
    expect.is(receiving.failed, 1)
    expect.is(receiving.receiver.count, 0)
  })

  test('gives the disk no small record that keeps a large one in memory', () => {
    const receiving = new Receiving()
    const records = [
      { key: Buffer.of(1), value: Buffer.of(2) },
      { key: Buffer.of(3), value: Buffer.alloc(50_000, 4) }
    ]
    receiving.frame({ kind: 'records', records })
    const written = receiving.written.slice(-4)
    expect.equal(
      written.map((bytes) => Buffer.from(bytes)),
      records.flatMap(({ key, value }) => [key, value])
    )
    expect.equal(
      written.map(({ buffer }) => buffer.byteLength > 50_000),
      [false, false, false, true]
    )
  })

  test('immediately responds to a sender that ends its stream before the last record', () => {
    const receiving = new Receiving()
    receiving.frame({ kind: 'records', records: [{ key: Buffer.of(1), value: Buffer.of(2) }] })
    receiving.receiver.closed(1, undefined)
    expect.equal(receiving.closed, ['it ended early'])
    expect.is(receiving.failed, 1)
    expect.is(receiving.receiver.count, 0)
  })

  test('accepts a second batch of records while the disk writes the first one, but not a third', () => {
    const receiving = new Receiving()
    const records = [{ key: Buffer.of(1), value: Buffer.alloc(256 * 1024) }]
    let frames = 0
    for (; receiving.wanted > 0; frames++) receiving.frame({ kind: 'records', records })
    expect.is(frames, 8)
    expect.is(receiving.waiting.length, 2)
    receiving.waiting.shift()?.()
    expect.is(receiving.wanted, 1)
    for (; receiving.wanted > 0; frames++) receiving.frame({ kind: 'records', records })
    expect.is(frames, 12)
    receiving.settle()
    receiving.frame({ kind: 'end', recordCount: frames })
    receiving.settle()
    expect.equal(receiving.closed, [undefined])
  })

  for (const [place, freeBytes] of [
    ['beside', 5 * MEBIBYTE],
    ['in place of', 3 * MEBIBYTE]
  ] as const) {
    test(`accepts a snapshot that fits ${place} the old state, even if the free space does not count as ample yet after a shortage`, () => {
      const header = {
        ...mapHeader,
        partition: toPartitionId(0),
        slice: { range: ALL_BUCKETS, sizeBytes: 4 * MEBIBYTE, sealed: undefined, mapEpoch: undefined }
      } as const
      const disk = { freeSpace: 'short', freeBytes } as const
      expect.equal(new Receiving(undefined, header, disk).closed, place === 'beside' ? [] : [SNAPSHOT_NOT_VERIFIED])
      const receiving = new Receiving(undefined, { ...header, isVerified: true }, disk)
      expect.equal(receiving.closed, [])
      expect.is(receiving.wanted, 1)
      expect.equal(
        [...new Set(receiving.clears)],
        place === 'beside' ? [] : [true],
        'the old state is deleted without pauses'
      )
    })
  }
})
