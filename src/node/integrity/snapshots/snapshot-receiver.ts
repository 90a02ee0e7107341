import { assert, DecodeError, toLongLivedBytes, SYSTEM_PARTITION, toBucket } from '../../../base/index.ts'
import type { BucketRange, PeerId } from '../../../base/index.ts'
import {
  decodeRecordHeader,
  decodeValueRecord,
  encodeInstalling,
  encodeValueRecord,
  installingKey,
  splitValueRecord,
  isDataKey,
  isHole,
  SEPARATE_STRING_BYTES,
  parseDataKey
} from '../../../core/disk-format/index.ts'
import { decodeSnapshotFrame, SNAPSHOT_NOT_VERIFIED } from '../../../../protocols/snapshot/index.ts'
import type { SnapshotFrame, SnapshotHeader } from '../../../../protocols/snapshot/index.ts'
import { DiskError } from '../../../ports/index.ts'
import type { InstallCompletion } from '../../../ports/index.ts'
import type { RecordName, Replica } from '../../partitions/index.ts'
import type { IntegrityContext } from '../context.ts'
import { clearedRanges, indexOperation } from '../../partitions/index.ts'

/**
 * A snapshot is normally written beside the replica's old state. If the disk fills up during such an attempt, the next
 * attempt deletes the old state first, unless the free space has grown by this factor since the failed attempt began.
 */
const MORE_FREE_SPACE = 5 / 4

/**
 * If there is no free space for both the old and the new state, the old one is deleted first. The check whether the new
 * state fits then counts only this share of the old state's space as free, so that the disk has some free space left
 * afterwards.
 */
const REPLACED_SHARE = 3 / 4

/**
 * A snapshot of up to this many times `NodeTuning.smallPartitionBytes` (1 MiB in all, by default) is accepted even if
 * the disk is full.
 */
const ALWAYS_FITS_FACTOR = 16

/**
 * Bytes of records that are flushed together. With a higher value, a disk batch that also contains clients' writes
 * takes longer. With a lower one, a snapshot takes more fsyncs, and clients' writes have to wait for these fsyncs too.
 */
const BATCH_BYTES = 1024 * 1024
/**
 * The stream pauses while this many bytes of its records are not durable. That is two batches: one is received while
 * the disk writes the other.
 */
const UNSTORED_BYTES_MAX = 2 * BATCH_BYTES
/** At most this many holes of a snapshot are reported to `RecordRepairer`. The next scrub finds the others. */
const HOLES_MAX = 10_000

type SnapshotSlice = NonNullable<SnapshotHeader['slice']>

interface Install {
  readonly stream: number
  readonly peer: PeerId
  /**
   * 'abandoned' means that the stream ended while old data was being deleted to make way for it. Until that deletion is
   * done, other streams for the replica are rejected.
   */
  phase: 'header' | 'clearing' | 'abandoned' | 'records' | 'finishing'
  header: SnapshotHeader | undefined
  replica: Replica | undefined
  /**
   * The hash buckets of the draft (`BucketDoubleBuffer`). Undefined if the old state was deleted first, or if the draft
   * has not begun yet.
   */
  draft: BucketRange | undefined
  /** Free bytes when the snapshot began. */
  freeBytes: number
  recordCount: number
  /** The snapshot's records that arrived without their values, because the values are lost. */
  readonly holes: RecordName[]
  arrivedBytes: number
  /** Bytes of records that are not durable yet. */
  unstoredBytes: number
  /** The part of `unstoredBytes` for which no disk flush has been requested yet. */
  gatheredBytes: number
  /** Whether the incoming snapshot stream is paused until some of the records received so far are durable. */
  isPaused: boolean
}

/**
 * Installs the states of partitions from snapshot streams. A replica that has an old state continues to use it while
 * the new one is written beside it. Once the new state is complete, it replaces the old one in one disk batch
 * (`BucketDoubleBuffer`).
 *
 * If there is no old state, or no free space for both, the steps are: store a marker, delete what is there, write the
 * records of the new state, and complete it in one disk batch that also removes the marker. Until then, the replica
 * neither campaigns nor serves requests. After a restart, the marker shows that the state is incomplete, and the
 * replica requests a new snapshot.
 */
export class SnapshotReceiver {
  readonly #node: IntegrityContext
  readonly #alwaysFitsBytes: number
  readonly #installs = new Map<number, Install>()
  /**
   * For each replica whose last snapshot did not fit beside its old state, the bytes that were free when that snapshot
   * began.
   */
  readonly #tooFewBytes = new WeakMap<Replica, number>()
  /** For each replica that waits for a snapshot, the most bytes that an attempt has received. */
  readonly #furthestBytes = new WeakMap<Replica, number>()
  /**
   * A running total of the record bytes received in snapshots, which shows that transfers make progress. A retried
   * snapshot counts only the bytes beyond what its failed attempts had received.
   */
  advancedBytes = 0
  /** Incoming snapshot streams that wait until fewer snapshots are being installed. */
  #waiting: Array<{ readonly stream: number; readonly peer: PeerId }> = []

  constructor(node: IntegrityContext) {
    this.#node = node
    this.#alwaysFitsBytes = ALWAYS_FITS_FACTOR * node.options.tuning.smallPartitionBytes
  }

  /** The number of snapshots that are being installed or waiting to be installed. */
  get count(): number {
    return this.#installs.size + this.#waiting.length
  }

  /**
   * A peer has opened a snapshot stream. Only members are accepted. Otherwise non-members could take all permits, and
   * slaves would get no snapshots.
   */
  onOpened(stream: number, peer: PeerId): void {
    const { cluster, effects, options } = this.#node
    if (!cluster.isAccepted(peer) || cluster.memberOf(peer) === undefined) {
      effects.emit({ kind: 'snapshot-close', stream, error: 'the sender is not a member here' })
      return
    }
    if (this.#installs.size >= options.tuning.snapshotInstallsMax) {
      this.#waiting.push({ stream, peer })
      return
    }
    this.#installs.set(stream, {
      stream,
      peer,
      phase: 'header',
      header: undefined,
      replica: undefined,
      draft: undefined,
      freeBytes: 0,
      recordCount: 0,
      holes: [],
      arrivedBytes: 0,
      unstoredBytes: 0,
      gatheredBytes: 0,
      isPaused: false
    })
    effects.emit({ kind: 'snapshot-next', stream })
  }

  frame(stream: number, payload: Uint8Array, nowMs: number): void {
    const install = this.#installs.get(stream)
    if (install !== undefined)
      this.#attempt(install, () => {
        this.#step(install, decodeSnapshotFrame(payload), nowMs)
      })
  }

  /** Runs `step`, and rejects the snapshot if `step` throws a `DecodeError`. */
  #attempt(install: Install, step: () => void): void {
    try {
      step()
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      this.#fail(install, error.message)
    }
  }

  onClosed(stream: number, error: string | undefined): void {
    this.#waiting = this.#waiting.filter((waiting) => waiting.stream !== stream)
    const install = this.#installs.get(stream)
    if (install === undefined || install.phase === 'finishing') return
    const reason = error ?? 'it ended early'
    // The sender closed the stream cleanly but too early, and waits for a response. Send it the error.
    if (error === undefined) this.#node.effects.emit({ kind: 'snapshot-close', stream, error: reason })
    if (install.phase === 'clearing') install.phase = 'abandoned'
    else this.#forget(install, reason)
  }

  /**
   * Continues installing a snapshot after one of its asynchronous steps, such as deleting old data, has completed. Does
   * nothing if the installation has ended in the meantime.
   */
  onCompleted(completion: InstallCompletion, nowMs: number): void {
    const install = this.#installs.get(completion.stream)
    if (install === undefined) return
    const { header, replica } = install
    assert(header !== undefined && replica !== undefined, 'a snapshot begins with its header')
    switch (completion.kind) {
      case 'old-range-cleared':
        return this.#clear(install, replica, completion.at + 1)
      case 'leftovers-cleared':
        assert(header.slice !== undefined, 'only a partition with buckets has drafts')
        return this.#beginDraft(install, replica, header.slice.range)
      case 'disk-filled':
        if (install.draft !== undefined) this.#tooFewBytes.set(replica, install.freeBytes)
        return this.#fail(install, 'the disk of this node has no room at the moment')
      case 'records-stored':
        return this.#attempt(install, () => this.#serve(install, header, replica, nowMs))
    }
  }

  #step(install: Install, frame: SnapshotFrame, nowMs: number): void {
    if (install.replica?.failure !== undefined) throw new DecodeError(endedText(install.replica))
    if (install.phase === 'header' && frame.kind === 'header') this.#begin(install, frame.header, nowMs)
    else if (install.phase === 'records' && frame.kind === 'records') this.#records(install, frame)
    else if (install.phase === 'records' && frame.kind === 'end') this.#finish(install, frame.recordCount, nowMs)
    else throw new DecodeError(`a snapshot frame "${frame.kind}" came in phase "${install.phase}"`)
  }

  #begin(install: Install, header: SnapshotHeader, nowMs: number): void {
    const { cluster, commit, log, replicas } = this.#node
    const { partition, slice, clusterId, lastIndex } = header
    const replica = replicas.get(partition)
    const member = cluster.memberOf(install.peer)
    if (replica === undefined || member === undefined || clusterId !== cluster.clusterId)
      throw new DecodeError(`this node holds no replica of partition ${partition} of cluster ${clusterId}`)
    if (this.#installs.values().some((other) => other.replica === replica))
      throw new DecodeError(`partition ${partition} is being installed already`)
    if (
      (slice === undefined) !== (partition === SYSTEM_PARTITION) ||
      slice?.range.first !== replica.machine.slice?.range.first
    )
      throw new DecodeError(`a snapshot of partition ${partition} brings other buckets than it can hold`)
    const crowded = slice && (this.#checkOverlap(slice.range) ?? replicas.bucketConflict(replica, slice.range))
    if (crowded !== undefined) throw new DecodeError(crowded)
    const hasOldState = slice !== undefined && replica.hasState && replica.machine.revision > 0
    install.freeBytes = this.#freeBytes
    const keepsState =
      hasOldState &&
      (slice.sizeBytes <= this.#alwaysFitsBytes ||
        install.freeBytes >= Math.max(slice.sizeBytes, MORE_FREE_SPACE * (this.#tooFewBytes.get(replica) ?? 0)))
    if (slice !== undefined && !keepsState && this.#lacksFreeSpace(replica, slice))
      throw new DecodeError(
        `the disk of this node has no room for the ${slice.sizeBytes} bytes of partition ${partition}`
      )
    // Whether the old data must stay until the snapshot is complete. A sender that has not verified its replica may
    // have undetected damage, and the old data may hold the last good copy of a value.
    const mustStay = header.isVerified !== true && (hasOldState || this.#replicasIn(slice?.range).length > 0)
    const { storedKeys } = replica
    if (!keepsState && storedKeys === 'state') replica.writer.store() // see `#replaceOld`
    if (!replica.lifecycle.offerSnapshot(member, header, keepsState || mustStay, nowMs))
      throw new DecodeError(`partition ${partition} needs no snapshot as of ${lastIndex}`)
    if (mustStay && !keepsState) throw new DecodeError(SNAPSHOT_NOT_VERIFIED)
    install.header = header
    install.replica = replica
    replica.isReceiving = true
    install.phase = 'clearing'
    log.info('installing a snapshot', { partition, from: install.peer, lastIndex, keyCount: header.keyCount })
    if (keepsState) {
      replica.machine.installer.beginInstall(header, true)
      this.#beginDraft(install, replica, slice.range)
      return
    }
    if (hasOldState)
      log.warn(
        'the disk has no free space for the old and the new state of a partition: the old one is deleted first',
        { partition, sizeBytes: slice.sizeBytes }
      )
    if (slice !== undefined) {
      replicas.splitAndMerge.freeBuckets(replica.partition, slice.range)
      replicas.splitAndMerge.keepSplitOff(replica.partition, slice.range.last, storedKeys)
    }
    replica.lifecycle.forgetState()
    replica.machine.installer.beginInstall(header, false)
    const marker = { index: lastIndex, term: header.lastTerm, range: replica.machine.slice?.range }
    commit.put(installingKey(partition), encodeInstalling(partition, marker))
    commit.afterUrgentFlush(() => this.#clear(install, replica, 0))
  }

  /** The replicas with keys in these buckets. Some may be other partitions', if this node has missed a merge. */
  #replicasIn(range: BucketRange | undefined): Replica[] {
    return this.#node.replicas.all.filter((other) => {
      const first = other.machine.slice?.range.first
      const isInside = range !== undefined && first !== undefined && first >= range.first && first <= range.last
      return isInside && other.storedKeys !== 'none'
    })
  }

  /** Free bytes on the disk, minus those that snapshots in progress still need. */
  get #freeBytes(): number {
    let freeBytes = this.#node.commit.freeBytes
    for (const { header, arrivedBytes } of this.#installs.values())
      freeBytes -= Math.max(0, (header?.slice?.sizeBytes ?? 0) - arrivedBytes)
    return freeBytes
  }

  /**
   * Whether a snapshot does not fit on the disk even if the old state is deleted first. The old state's space counts as
   * free, although it is only freed a little later. If the replica can still serve requests from the old state, only
   * `REPLACED_SHARE` of that space counts as free.
   */
  #lacksFreeSpace({ machine: { storedBytes }, serves }: Replica, { range, sizeBytes }: SnapshotSlice): boolean {
    // Assume that the snapshot fits if it replaces a damaged replica's leftover records: their size is unknown, and
    // they may be what fills the disk. The next attempt checks the space without them.
    if (this.#replicasIn(range).some(({ storedKeys, hasState }) => storedKeys === 'remains' && !hasState)) return false
    return (
      sizeBytes >
      Math.max(this.#alwaysFitsBytes, this.#freeBytes + (serves ? REPLACED_SHARE * storedBytes : storedBytes))
    )
  }

  /** Begins to write an incoming snapshot as a draft, once the data of any earlier draft has been deleted. */
  #beginDraft(install: Install, replica: Replica, range: BucketRange): void {
    const { doubleBuffer } = this.#node
    if (install.phase === 'abandoned') {
      this.#forget(install, 'it ended while an earlier one was being deleted')
      return
    }
    const draft = coveringRange(replica, range)
    if (!doubleBuffer.isFree(draft)) {
      doubleBuffer.afterNextDeletion(() => {
        this.#inNextTurn({ kind: 'leftovers-cleared', stream: install.stream })
      })
      return
    }
    doubleBuffer.begin(replica.partition, draft)
    install.draft = draft
    install.phase = 'records'
    this.#next(install)
  }

  /**
   * Requests the snapshot's next records. If this node's disk is full, the stream is ended instead of paused, because
   * an open stream prevents the sender from reclaiming disk space. If the snapshot was being written alongside the
   * replica's old state, the next attempt deletes that state first, unless more space is free by then
   * (`MORE_FREE_SPACE`).
   *
   * The check uses `freeBytes` and not `GroupCommit.freeSpace`, which can still report `short` (nearly full) after
   * space has been freed.
   */
  #next(install: Install): void {
    const { commit } = this.#node
    const isSmall = (install.header?.slice?.sizeBytes ?? 0) <= this.#alwaysFitsBytes
    if (isSmall || commit.freeBytes > 0) this.#node.effects.emit({ kind: 'snapshot-next', stream: install.stream })
    else this.#inNextTurn({ kind: 'disk-filled', stream: install.stream })
  }

  #inNextTurn(completion: InstallCompletion): void {
    this.#node.turn.input({ kind: 'work-done', completion })
  }

  /** Returns an error message if another snapshot is being written to some of these buckets, otherwise undefined. */
  #checkOverlap({ first, last }: BucketRange): string | undefined {
    for (const { replica } of this.#installs.values()) {
      const range = replica?.machine.slice?.range
      if (range !== undefined && range.first <= last && range.last >= first)
        return `a snapshot of partition ${replica?.partition} is being installed in the same buckets`
    }
    return undefined
  }

  #clear(install: Install, replica: Replica, at: number): void {
    if (install.phase === 'abandoned') return this.#forget(install, 'it ended while the old state was being cleared')
    // If the replica has stopped, stop deleting its old data: its buckets may belong to another partition by now.
    if (replica.failure !== undefined) return this.#fail(install, endedText(replica))
    const range = clearedRanges(replica.partition, replica.machine.slice?.range, this.#node.doubleBuffer.now)[at]
    if (range === undefined) {
      install.phase = 'records'
      this.#next(install)
      return
    }
    const completion = { kind: 'old-range-cleared', stream: install.stream, at } as const
    // Delete without pauses (`isAwaited`): until the new state is complete, the partition has one replica fewer.
    this.#node.effects.emit({ kind: 'clear-range', range, completion, isAwaited: () => true })
  }

  #records(install: Install, frame: SnapshotFrame & { kind: 'records' }): void {
    const { commit, doubleBuffer } = this.#node
    let bytes = 0
    // Copy keys and whole records out of a frame that has large values. The disk keeps them in memory until a
    // checkpoint, and accounts only for their size. As views of the frame, they would keep its large values in memory
    // too.
    const hasLarge = frame.records.some(({ value }) => value.length >= SEPARATE_STRING_BYTES)
    const keep = (view: Uint8Array): Uint8Array => (hasLarge ? toLongLivedBytes(view) : view)
    for (const views of frame.records) {
      const key = keep(views.key)
      const value = isDataKey(key) ? views.value : keep(views.value)
      install.replica?.machine.installer.installRecord(key, value)
      // Data records and the system partition's record are stored now. All other records are client sessions, stored
      // once the state is complete.
      if (isDataKey(key)) {
        const record = isHole(value) ? this.#fillHole(install, key, value) : value
        const storageKey = doubleBuffer.keyOf(key, install.draft !== undefined)
        const parts = splitValueRecord(key, record) // verifies the checksum
        commit.putParts(storageKey, parts.length === 1 ? [keep(record)] : parts)
        commit.add(indexOperation(storageKey, true))
      } else if (install.replica?.partition === SYSTEM_PARTITION) commit.put(key, value)
      bytes += key.length + value.length
    }
    install.recordCount += frame.records.length
    install.arrivedBytes += bytes
    if (install.replica !== undefined && install.arrivedBytes > (this.#furthestBytes.get(install.replica) ?? 0)) {
      this.#furthestBytes.set(install.replica, install.arrivedBytes)
      this.advancedBytes += bytes
    }
    install.unstoredBytes += bytes
    install.gatheredBytes += bytes
    if (install.gatheredBytes >= BATCH_BYTES) this.#store(install)
    install.isPaused = install.unstoredBytes >= UNSTORED_BYTES_MAX
    if (!install.isPaused) this.#next(install)
  }

  /**
   * Restores a hole in the snapshot from this node's old state, or returns the hole if that fails. The old state can
   * have the value if this node was unreachable when the sender requested it.
   */
  #fillHole(install: Install, key: Uint8Array, hole: Uint8Array): Uint8Array {
    const { disk, doubleBuffer } = this.#node
    const head = decodeRecordHeader(key, hole)
    try {
      const old = install.draft === undefined ? undefined : disk.get(doubleBuffer.keyOf(key, false))
      const stored = old && decodeValueRecord(key, old)
      // The snapshot has only this record's header. If this replica's old record has the same revision, take the value
      // from there. Keep the snapshot's header, because the expiry may have changed without a new revision.
      const record =
        stored?.revision === head.revision ? encodeValueRecord(key, { ...head, value: stored.value }) : undefined
      if (record !== undefined && decodeRecordHeader(key, record).checksum === head.checksum) return record
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
    }
    if (install.holes.length < HOLES_MAX) install.holes.push(parseDataKey(Buffer.from(key)))
    return hole
  }

  /**
   * Requests a flush of the records that were received since the last request. If the stream is paused, it continues
   * after the flush.
   */
  #store(install: Install): void {
    const bytes = install.gatheredBytes
    install.gatheredBytes = 0
    this.#node.commit.afterUrgentFlush(() => {
      install.unstoredBytes -= bytes
      if (!install.isPaused || !this.#installs.has(install.stream)) return
      install.isPaused = false
      this.#next(install)
    })
  }

  #finish(install: Install, recordCount: number, nowMs: number): void {
    const { header, replica } = install
    if (header === undefined || replica === undefined) throw new DecodeError('a snapshot ended before it began')
    if (recordCount !== install.recordCount)
      throw new DecodeError(`a snapshot of ${recordCount} records carried ${install.recordCount}`)
    install.phase = 'finishing'
    if (install.unstoredBytes === 0) {
      this.#serve(install, header, replica, nowMs)
      return
    }
    this.#node.commit.afterUrgentFlush(() => {
      this.#inNextTurn({ kind: 'records-stored', stream: install.stream })
    })
  }

  /**
   * Called when all records of the snapshot are on the disk: completes the new state, and removes the on-disk marker
   * that says that it is incomplete.
   */
  #serve(install: Install, header: SnapshotHeader, replica: Replica, nowMs: number): void {
    const { commit, effects, log, repairs } = this.#node
    const { partition, lastIndex } = header
    if (replica.failure !== undefined) throw new DecodeError(endedText(replica))
    replica.machine.installer.checkInstall(header)
    if (install.draft !== undefined) this.#replaceOld(install, install.draft, header, replica, nowMs)
    else if (!replica.group.agreesWith(header))
      throw new DecodeError(`a snapshot contradicts the committed entry ${lastIndex} of partition ${partition}`)
    replica.machine.installer.finishInstall()
    replica.lifecycle.snapshotInstalled(header, nowMs)
    replica.isReceiving = false
    this.#tooFewBytes.delete(replica)
    this.#furthestBytes.delete(replica)
    commit.delete(installingKey(partition))
    commit.afterUrgentFlush(() => {
      this.#end(install)
      effects.emit({ kind: 'snapshot-close', stream: install.stream, error: undefined })
      for (const { bucket, key } of install.holes)
        repairs.reportDamage(bucket, key, 'a snapshot came without this value', 'snapshot')
      log.info('installed a snapshot', { partition, lastIndex, records: install.recordCount })
    })
  }

  /**
   * Replaces the replica's old state with the completely received snapshot, which was staged beside it (the draft).
   * Repeats the checks that were made when the snapshot began, because the replica and its buckets may have changed
   * since.
   */
  #replaceOld(install: Install, draft: BucketRange, header: SnapshotHeader, replica: Replica, nowMs: number): void {
    const { replicas, doubleBuffer } = this.#node
    const { partition, lastIndex } = header
    const range = header.slice?.range ?? draft
    const both = coveringRange(replica, range)
    const crowded =
      both.last > draft.last
        ? `partition ${partition} has got other buckets meanwhile`
        : replicas.bucketConflict(replica, range)
    if (crowded !== undefined) throw new DecodeError(crowded)
    const { storedKeys } = replica
    // Write the replica's pending changes to the disk first. `keepSplitOff` below keeps the old keys that now belong to
    // other partitions, so their latest values must be stored.
    if (storedKeys === 'state') replica.writer.store()
    if (!replica.lifecycle.abandonState(header, nowMs))
      throw new DecodeError(`partition ${partition} does not need the snapshot as of ${lastIndex} any more`)
    replicas.splitAndMerge.freeBuckets(partition, range)
    doubleBuffer.replace(partition, both, replicas.splitAndMerge.keepSplitOff(partition, range.last, storedKeys))
    install.draft = undefined
  }

  #fail(install: Install, reason: string): void {
    this.#node.effects.emit({ kind: 'snapshot-close', stream: install.stream, error: reason })
    this.#forget(install, reason)
  }

  #end({ stream }: Install): void {
    this.#installs.delete(stream)
    // Streams that find no free permit wait again, in the same order.
    for (const next of this.#waiting.splice(0)) this.onOpened(next.stream, next.peer)
  }

  #forget(install: Install, reason: string): void {
    this.#end(install)
    const { replica, draft, peer } = install
    if (replica === undefined) return
    replica.isReceiving = false
    if (draft !== undefined) {
      replica.machine.installer.endInstall()
      this.#node.doubleBuffer.drop(replica.partition)
    }
    this.#node.log.warn('a snapshot was not installed', { partition: replica.partition, from: peer, reason })
    replica.lifecycle.snapshotFailed()
  }
}

/**
 * The range that covers the buckets of a replica's old state and of its new one. Both states begin with the same
 * bucket.
 */
function coveringRange({ machine: { slice } }: Replica, { first, last }: BucketRange): BucketRange {
  return { first, last: toBucket(Math.max(last, slice?.range.last ?? last)) }
}

const endedText = ({ partition, failure }: Replica): string =>
  `partition ${partition} has ended on this node: ${failure}`
