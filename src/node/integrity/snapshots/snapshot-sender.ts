import { DecodeError } from '../../../base/index.ts'
import type { LogIndex, MemberId, PartitionId, PeerId } from '../../../base/index.ts'
import {
  ALL_FRONT,
  DATA_KEY_OVERHEAD_BYTES,
  dataKeyOn,
  decodeReplicaState,
  decodeSides,
  decodeValueRecord,
  isDataKey,
  replicaStateKey,
  sidesKey,
  verifiedPayload
} from '../../../core/disk-format/index.ts'
import { isValueRecord } from '../../../core/kv/index.ts'
import type { LoggedConfiguration } from '../../../../protocols/replication/index.ts'
import { encodeSnapshotFrame, SNAPSHOT_NOT_VERIFIED } from '../../../../protocols/snapshot/index.ts'
import type { SnapshotHeader, SnapshotRecord } from '../../../../protocols/snapshot/index.ts'
import { DiskError, snapshotLimits } from '../../../ports/index.ts'
import type { Damage, DiskEntry, RangeEntry, ReadView, SnapshotFrames } from '../../../ports/index.ts'
import { isMember } from '../../../core/replication/index.ts'
import {
  describeFetchFailure,
  fetchAll,
  FETCHED_TOGETHER_MAX,
  monitorFreeSpace,
  stateRanges
} from '../../partitions/index.ts'
import type { FetchResult, RecordRepairs, Replica, SnapshotProgress } from '../../partitions/index.ts'
import type { IntegrityContext } from '../context.ts'
import type { Scrubber } from '../scrub/scrubber.ts'
import type { ReplicaVerifier } from './replica-verifier.ts'

/**
 * Approximate limits of one frame. A single record with a large value may exceed them. Each frame costs the receiver a
 * turn. Smaller frames block the event loops of both nodes for a shorter time.
 */
const FRAME_BYTES_TARGET = 48 * 1024
const FRAME_RECORDS_MAX = 256
/**
 * About this many bytes are read from the disk at once. Smaller reads would cost more, because waking the reading
 * thread takes as long as reading 24 KiB.
 */
const READ_BYTES_TARGET = 384 * 1024

/**
 * Generates the frames of a Raft snapshot of one partition: a header, records in key order, and an end marker. All data
 * comes from one read view, so that the records match the applied position in the header. The read view
 * is opened when the first frame is requested. So if a stream never begins, no read view stays open.
 * A damaged record is fetched from another member, and is sent as a hole only if its value is lost.
 * @param configurationAt returns the group's configuration as of a log index
 * @param error returns why the rest of the snapshot must not be sent, or undefined if it may be sent
 * @param unreadable called with the reason if the state on this disk is damaged beyond single records, so that it
 * cannot be sent to any replica
 * @throws {DiskError | DecodeError} while iterating. An `Error` is thrown if `error` returns a reason, or if
 * a damaged record cannot be fetched now.
 */
export async function* snapshotFrames(
  open: () => ReadView,
  repairs: Pick<RecordRepairs, 'fetch'>,
  from: Pick<SnapshotHeader, 'clusterId' | 'partition' | 'term' | 'isVerified'>,
  configurationAt: (index: LogIndex) => LoggedConfiguration,
  error: () => string | undefined = () => undefined,
  unreadable: (reason: string) => void = () => {}
): SnapshotFrames {
  const disk = open()
  try {
    const record = disk.get(replicaStateKey(from.partition))
    // No state was ever stored, so the log is complete and the slave gets log entries instead.
    if (record === undefined) return
    const state = decodeReplicaState(from.partition, record)
    const { slice } = state
    const header: SnapshotHeader = {
      ...from,
      lastIndex: state.appliedIndex,
      lastTerm: state.appliedTerm,
      revision: state.revision,
      keyCount: state.keyCount,
      configuration: configurationAt(state.appliedIndex),
      slice: slice && {
        range: slice.range,
        sizeBytes: slice.sizeBytes,
        sealed: slice.sealed,
        mapEpoch: slice.mapEpoch,
        ...(slice.catalog && { catalog: slice.catalog })
      }
    }
    yield encodeSnapshotFrame({ kind: 'header', header })
    let recordCount = 0
    let keyCount = 0
    let records: SnapshotRecord[] = []
    let bytes = 0
    const storedSides = disk.get(sidesKey())
    const sides = storedSides === undefined ? ALL_FRONT : decodeSides(storedSides)
    for (const range of stateRanges(from.partition, slice?.range, sides)) {
      for await (const entries of disk.range(range, READ_BYTES_TARGET, true)) {
        const reason = error()
        if (reason !== undefined) throw new Error(reason)
        const damages = entries.map(damageOf)
        const unfetched = damages.filter((damage) => damage !== undefined)
        let fetched: FetchResult[] = []
        for (const [at, found] of entries.entries()) {
          if (damages[at] !== undefined && fetched.length === 0)
            yield (resume) => {
              fetchAll(repairs, unfetched.splice(0, FETCHED_TOGETHER_MAX), 'snapshot', (all) => {
                fetched = all
                resume()
              })
            }
          const entry = damages[at] === undefined ? found : toReplacement(found, fetched.shift()!)
          if (isDataKey(entry.key) && isValueRecord(entry.key, DATA_KEY_OVERHEAD_BYTES)) keyCount++
          const size = entry.key.length + entry.value.length
          if (records.length === FRAME_RECORDS_MAX || (records.length > 0 && bytes + size > FRAME_BYTES_TARGET)) {
            yield encodeSnapshotFrame({ kind: 'records', records })
            records = []
            bytes = 0
          }
          records.push(isDataKey(entry.key) ? { key: dataKeyOn(false, entry.key), value: entry.value } : entry)
          bytes += size
          recordCount++
        }
      }
    }
    // Check the key count here, although the receiver does too. A mismatch means that this master's data is damaged,
    // and the master has to learn that, because only another master can then send a correct snapshot.
    if (slice !== undefined && keyCount !== state.keyCount)
      throw new DecodeError(`the disk has ${keyCount} of the ${state.keyCount} keys of partition ${from.partition}`)
    if (records.length > 0) yield encodeSnapshotFrame({ kind: 'records', records })
    yield encodeSnapshotFrame({ kind: 'end', recordCount })
  } catch (error) {
    if ((error instanceof DiskError && error.code !== 'closed') || error instanceof DecodeError)
      unreadable(error.message)
    throw error
  } finally {
    disk.close()
  }
}

/**
 * Returns a description of a record's damage, or undefined if the record is intact.
 * @throws {DecodeError} for a damaged metadata record, because those cannot be repaired
 */
function damageOf({ key, value, damage }: RangeEntry): Damage | undefined {
  if (!isDataKey(key)) {
    verifiedPayload(key, value)
    return undefined
  }
  try {
    if (damage === undefined) decodeValueRecord(key, value)
    return damage
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return { key, reason: error.message, bytes: value }
  }
}

/**
 * Returns the snapshot entry to send in place of a damaged record: the copy that was fetched from another replica, or a
 * placeholder if the value is lost.
 * @throws {Error} if the fetch has failed, so that the snapshot has to begin again later
 */
function toReplacement({ key }: DiskEntry, fetched: FetchResult): DiskEntry {
  if (fetched.kind === 'record') return { key, value: fetched.record }
  if (fetched.kind === 'lost') return { key, value: fetched.hole }
  throw new Error(describeFetchFailure(fetched))
}

/** Passes the frames of a snapshot on, and counts their bytes in `progress`. */
async function* countFrames(frames: SnapshotFrames, progress: SnapshotProgress): SnapshotFrames {
  for await (const frame of frames) {
    if (typeof frame !== 'function') progress.sentBytes += frame.length
    yield frame
  }
}

/**
 * Each member has a few permits for concurrent snapshots. One permit is reserved for partitions of at most this size,
 * so that small partitions do not have to wait behind large ones.
 */
const SMALL_BYTES = 1024 * 1024

/** A snapshot that is being sent. */
interface Transfer {
  readonly replica: Replica
  readonly to: MemberId
  readonly peer: PeerId
  readonly onDelivered: () => void
}

/** Sends snapshots to slaves that need entries which are no longer in the master's log. */
export class SnapshotSender {
  readonly #node: IntegrityContext
  readonly #verified: ReplicaVerifier
  /** The members that each partition's state is being sent to. */
  readonly #receivers = new Map<PartitionId, Set<MemberId>>()
  /** For each member, the partitions whose snapshots are waiting because all permits for that member are in use. */
  readonly #waiting = new Map<MemberId, Set<PartitionId>>()
  /** The snapshots that are being sent, by their numbers. */
  readonly #transfers = new Map<number, Transfer>()
  #lastTransfer = 0
  readonly #scrubber: Pick<Scrubber, 'withholds'>

  constructor(node: IntegrityContext, verified: ReplicaVerifier, scrubber: Pick<Scrubber, 'withholds'>) {
    this.#scrubber = scrubber
    this.#node = node
    this.#verified = verified
  }

  /** Sends a member the state of a partition, unless it is already being sent there. */
  send(partition: PartitionId, to: MemberId): void {
    const { cluster, replicas, commit, disk, effects, repairs, turn } = this.#node
    const replica = replicas.get(partition)
    const peer = cluster.peerOf(to)
    const { clusterId } = cluster
    if (replica === undefined || clusterId === undefined) return
    if (this.#scrubber.withholds(replica, to)) {
      replica.snapshotSent(to, false, turn.nowMs)
      // A scrub found that this master's data differs from the majority's. So instead of sending a snapshot, transfer
      // leadership to a follower that has caught up. This cannot be left to the scrubber, which may find no majority of
      // matching hashes while `to` has no state.
      replica.group.followers.some(
        ({ member, isCaughtUp }) => isCaughtUp && member !== to && replica.transfer(member, turn.nowMs)
      )
      return
    }
    if (peer === undefined || this.#mustWait(replica, to) || this.#isLastOldReplica(replica, to)) {
      // `peer` is undefined if no node has joined under this member's name yet. Report a failure, so that the Raft
      // group soon requests the snapshot again.
      replica.snapshotSent(to, false, turn.nowMs)
      return
    }
    const progress = replica.retention.throttle.begin(to, replica.machine.storedBytes)
    // An undefined `progress` means that a snapshot is already being sent to this member. The Raft group repeats its
    // request after a timeout, and a large snapshot takes longer than that.
    if (progress === undefined) return
    this.#receivers.getOrInsert(partition, new Set()).add(to)
    const transfer = ++this.#lastTransfer
    this.#transfers.set(transfer, { replica, to, peer, onDelivered: this.#verified.beginSnapshot(replica, to) })
    const isDiskFilling = monitorFreeSpace(commit)
    const error = (): string | undefined => {
      if (replica.failure !== undefined || !isMember(replica.group.configuration, to))
        return 'its receiver was removed from the group'
      return isDiskFilling() ? "this node's disk is getting full" : undefined
    }
    const frames = snapshotFrames(
      () => disk.readView(),
      repairs,
      { clusterId, partition, term: replica.group.term, ...(this.#verified.isIntact(replica) && { isVerified: true }) },
      (index) => replica.group.configurationAt(index),
      error,
      (reason) => {
        turn.input({ kind: 'work-done', completion: { kind: 'snapshot-unreadable', partition, reason } })
      }
    )
    effects.emit({
      kind: 'send-snapshot',
      peer,
      transfer,
      frames: countFrames(frames, progress),
      isUrgent: () => replica.retention.isUrgent
    })
  }

  /** Called when the transfer of a snapshot has ended. @param error undefined if the receiver has the whole snapshot */
  onSent(transfer: number, error: string | undefined, nowMs: number): void {
    const ended = this.#transfers.get(transfer)
    if (ended === undefined) return
    this.#transfers.delete(transfer)
    const { replica, to, peer } = ended
    const { partition } = replica
    if (error === undefined) ended.onDelivered()
    else this.#node.log.warn('a snapshot was not delivered', { partition, to: peer, reason: error })
    const receivers = this.#receivers.get(partition)
    receivers?.delete(to)
    if (receivers?.size === 0) this.#receivers.delete(partition)
    replica.snapshotSent(to, error === undefined, nowMs)
    if (error?.endsWith(SNAPSHOT_NOT_VERIFIED) === true) {
      const retry = (): void => replica.input()?.onMemberConnected(to, this.#node.turn.nowMs)
      if (this.#verified.ensure(replica, retry)) retry()
    }
    this.#sendNext(to, nowMs)
  }

  /**
   * Whether a snapshot has to wait because the member accepts no more concurrent snapshots from this node. After a long
   * absence, a member may need the states of hundreds of partitions. If they were all sent at once, the member would
   * reject most of them, and each rejected one would be retried only after a growing delay.
   */
  #mustWait({ partition, machine: { storedBytes } }: Replica, to: MemberId): boolean {
    const waiting = this.#waiting.get(to) ?? new Set()
    waiting.delete(partition)
    if (this.#receivers.get(partition)?.has(to) === true) return false
    const places = storedBytes > SMALL_BYTES ? snapshotLimits.perPeerMax - 1 : snapshotLimits.perPeerMax
    if ([...this.#receivers.values()].filter((members) => members.has(to)).length < places) return false
    this.#waiting.set(to, waiting.add(partition))
    return true
  }

  /**
   * Called when a snapshot for a member has ended. Retries the smallest waiting snapshots at once. It uses
   * `memberConnected` for this, although there is no new connection, because that call makes a replica retry its
   * snapshot.
   */
  #sendNext(to: MemberId, nowMs: number): void {
    const replicas = [...(this.#waiting.get(to) ?? [])].map((partition) => this.#node.replicas.get(partition))
    const waiting = replicas
      .filter((replica) => replica !== undefined)
      .filter(({ isMaster, group }) => isMaster && isMember(group.configuration, to))
    waiting.sort((a, b) => a.machine.storedBytes - b.machine.storedBytes)
    for (const replica of waiting.splice(0, snapshotLimits.perPeerMax)) replica.input()?.onMemberConnected(to, nowMs)
    if (waiting.length === 0) this.#waiting.delete(to)
    else this.#waiting.set(to, new Set(waiting.map(({ partition }) => partition)))
  }

  /**
   * Whether the snapshot for `to` has to wait. That is the case if another member is receiving a snapshot of the
   * partition, `to` has an outdated replica, and no other follower has caught up. The reason: a member without disk
   * space for two replicas deletes its old replica before it receives the new one. If all followers deleted their
   * replicas at the same time, and this node were then lost, no replica would be left.
   */
  #isLastOldReplica({ partition, group: { followers } }: Replica, to: MemberId): boolean {
    const receivers = this.#receivers.get(partition)
    if (receivers === undefined || receivers.has(to)) return false
    return followers.every(({ member, hasOldState, isCaughtUp }) => (member === to ? hasOldState : !isCaughtUp))
  }
}
