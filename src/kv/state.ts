import { DecodeError, assert, toBucket, toEpoch, toRevision, type Bucket, type Epoch, type Generation, type PeerId, type Revision, type Slice } from '../base/index.js'
import type { Command, CommandResult, OriginCommands, WriteOperation } from '../../protocols/kv/index.js'
import { keyText } from './key-text.js'
import type { Session } from './session.js'
import { SessionTable } from './session-table.js'
import {
  SESSION_LIMITS, type AppliedCommand, type AppliedCommands, type AppliedResult, type KvWrite, type SessionLimits, type StoredValue,
  type ValueReader
} from './types.js'

const EXPIRED: AppliedResult = { kind: 'expired' }
const MISROUTED: AppliedResult = { kind: 'misrouted' }

/** The initial state of a partition: either loaded from its stored records, or empty. */
export interface KvBoot {
  readonly revision: Revision
  readonly slice: Slice
  readonly sessions: Iterable<Session>
  /** Returns a key's bucket, one of 1,024 parts of the key space (`bucketOf` of src/placement). */
  readonly bucketOf: (key: Uint8Array) => Bucket
  /** Default: `SESSION_LIMITS`. */
  readonly limits?: SessionLimits
}

/** The initial state of the partition that a split creates. */
type SplitState = Pick<KvBoot, 'revision' | 'slice'> & { readonly sessions: readonly Session[] }

/**
 * The state machine of one partition, without the values themselves. In memory, it keeps the revision counter, the partition's buckets with their key
 * counts, and one session for each node that has sent commands. A session holds the results of these commands.
 *
 * The same log entries produce the same states, results and session records on every replica. It does not matter how the entries are grouped into
 * calls, or whether a replica has restarted in between.
 *
 * The operations and their fields are defined in `protocols/kv/commands.ts`: start there to add a new kind of operation.
 */
export class KvState {
  readonly #bucketOf: (key: Uint8Array) => Bucket
  readonly #sessions: SessionTable
  #revision: Revision
  #firstBucket: Bucket
  /** Number of keys in each bucket, from the first bucket on. */
  #keyCounts: number[]
  #keyCount: number
  #sizeBytes: number
  #sealed: Epoch | undefined
  #mapEpoch: Epoch | undefined

  /** @throws {DecodeError} if two of the sessions belong to the same node */
  constructor (boot: KvBoot) {
    const { range, keyCounts, sizeBytes, sealed, mapEpoch } = boot.slice
    assert(keyCounts.length === range.last - range.first + 1, 'a slice counts the keys of each of its buckets')
    this.#revision = boot.revision
    this.#firstBucket = range.first
    this.#keyCounts = [...keyCounts]
    this.#keyCount = keyCounts.reduce((sum, count) => sum + count, 0)
    this.#sizeBytes = sizeBytes
    this.#sealed = sealed
    this.#mapEpoch = mapEpoch
    this.#bucketOf = boot.bucketOf
    this.#sessions = new SessionTable(boot.sessions, boot.limits ?? SESSION_LIMITS)
  }

  /** The partition's counter. Every change raises it by one, and no number is reused. */
  get revision (): Revision {
    return this.#revision
  }

  get keyCount (): number {
    return this.#keyCount
  }

  get slice (): Slice {
    return {
      range: { first: this.#firstBucket, last: toBucket(this.#firstBucket + this.#keyCounts.length - 1) },
      keyCounts: this.#keyCounts, sizeBytes: this.#sizeBytes, sealed: this.#sealed, mapEpoch: this.#mapEpoch
    }
  }

  /** The epoch (version) of the cluster map that sealed the partition, that is, closed it for a merge. Undefined if the partition is not sealed. */
  get sealed (): Epoch | undefined {
    return this.#sealed
  }

  /** Whether keys of this bucket are read and written here. */
  owns (bucket: Bucket): boolean {
    return this.#sealed === undefined && this.holds(bucket)
  }

  /** Whether keys of this bucket are stored here, even if the partition is sealed. */
  holds (bucket: Bucket): boolean {
    return bucket >= this.#firstBucket && bucket < this.#firstBucket + this.#keyCounts.length
  }

  session (peer: PeerId): Session | undefined {
    return this.#sessions.get(peer)
  }

  sessions (): IterableIterator<Session> {
    return this.#sessions.values()
  }

  /**
   * Applies committed commands, in order. A command takes effect, except in these cases:
   * - The session of the node that sent the command already has a result for it: the command gets the same result again.
   * - The session no longer knows whether the command was applied: `expired`.
   * - The partition does not own the key's bucket, or is sealed (closed for a merge): `misrouted`, which is not recorded in the session.
   * @param read reads values as they were before this call
   * @throws what `read` throws, and {DecodeError} if the counters contradict the data; the state is then inconsistent and must be discarded
   */
  apply (origins: readonly OriginCommands[], read: ValueReader): AppliedCommands {
    const writes: KvWrite[] = []
    const results: AppliedCommand[] = []
    const changedSessions = new Set<PeerId>()
    const readNewest = readThrough(writes, read)
    for (const origin of origins) {
      const { peer, generation } = origin
      if (this.#sealed !== undefined) {
        // When the left neighbour absorbs this partition, some replicas of this partition will have applied entries that follow the seal, and others
        // will not. Yet the absorbed state must be the same on every node. So those entries must not change anything, not even a session's floor
        // (the lowest sequence number for which the session knows whether the command was applied).
        for (const { sequence } of origin.commands) results.push({ peer, generation, sequence, result: this.lookup(peer, generation, sequence) ?? MISROUTED })
        continue
      }
      this.#sessions.enter(origin, changedSessions, (session) => {
        for (const command of origin.commands) {
          const result = session === undefined ? EXPIRED : this.#applyOnce(session, command, { readNewest, writes })
          results.push({ peer, generation, sequence: command.sequence, result })
        }
      })
    }
    return { writes, results, changedSessions: [...changedSessions], revision: this.#revision, keyCount: this.#keyCount }
  }

  /** The answer to a repeated command: its earlier result, or `expired`. Returns undefined if the command has not been applied yet. */
  lookup (peer: PeerId, generation: Generation, sequence: number): CommandResult | undefined {
    const session = this.#sessions.get(peer)
    if (session === undefined) return undefined
    if (session.isExpired(generation, sequence)) return { kind: 'expired' }
    return generation === session.generation ? session.result(sequence) : undefined
  }

  #applyOnce (session: Session, { sequence, write }: Command, context: ApplyContext): AppliedResult {
    if (session.isExpired(session.generation, sequence)) return EXPIRED
    const before = session.result(sequence)
    if (before !== undefined) return before
    const bucket = this.#bucketOf(write.key)
    if (!this.owns(bucket)) return MISROUTED
    return this.#change(session, sequence, write, bucket, context)
  }

  #change (session: Session, sequence: number, write: WriteOperation, bucket: Bucket, { readNewest, writes }: ApplyContext): AppliedResult {
    const text = keyText(write.key)
    const before = readNewest(bucket, write.key, text)
    if (write.op === 'delete' && before === undefined) {
      session.record(sequence, 2, this.#revision)
      return { kind: 'delete', deleted: false, revision: this.#revision }
    }
    if (this.#revision === Number.MAX_SAFE_INTEGER) throw new DecodeError('the revision counter has reached 2^53: the replica state is damaged')
    const revision = toRevision(this.#revision + 1)
    this.#revision = revision
    const sizeBefore = before === undefined ? 0 : write.key.length + before.value.length
    if (write.op === 'set') {
      if (before === undefined) this.#count(bucket, 1)
      this.#resize(write.key.length + write.value.length - sizeBefore)
      writes.push({ bucket, key: write.key, text, value: { value: write.value, revision } })
      session.record(sequence, 0, revision)
      return { kind: 'set', revision }
    }
    this.#count(bucket, -1)
    this.#resize(-sizeBefore)
    writes.push({ bucket, key: write.key, text, value: undefined })
    session.record(sequence, 1, revision)
    return { kind: 'delete', deleted: true, revision }
  }

  #count (bucket: Bucket, change: 1 | -1): void {
    const at = bucket - this.#firstBucket
    const count = (this.#keyCounts[at] as number) + change
    if (count < 0) throw new DecodeError(`a key exists although the key count of bucket ${bucket} is 0: the replica state is damaged`)
    this.#keyCounts[at] = count
    this.#keyCount += change
  }

  /** The size is clamped at 0. A split only estimates the bytes of each half, so more bytes may be deleted later than were counted. */
  #resize (byBytes: number): void {
    this.#sizeBytes = Math.max(0, this.#sizeBytes + byBytes)
  }

  /**
   * To be called before the partition is split, sealed or merged according to a map of this epoch.
   * @returns false if the partition has already been changed according to a newer map. The caller must then skip its change
   */
  follow (mapEpoch: Epoch): boolean {
    if (this.#mapEpoch !== undefined && mapEpoch < this.#mapEpoch) return false
    this.#mapEpoch = mapEpoch
    return true
  }

  /** Moves bucket `at` and all higher buckets to a new partition, which starts with the same sessions and revision. */
  split (at: Bucket): SplitState {
    const { range, sealed } = this.slice
    assert(at > range.first && at <= range.last && sealed === undefined, 'a partition splits between two of its buckets')
    const keyCounts = this.#keyCounts.splice(at - range.first)
    const count = keyCounts.reduce((sum, each) => sum + each, 0)
    const sizeBytes = this.#keyCount === 0 ? 0 : Math.floor(this.#sizeBytes * (count / this.#keyCount))
    this.#keyCount -= count
    this.#sizeBytes -= sizeBytes
    return {
      revision: this.#revision, slice: { range: { first: at, last: range.last }, keyCounts, sizeBytes, sealed: undefined, mapEpoch: this.#mapEpoch },
      sessions: [...this.#sessions.values()].map((session) => session.clone())
    }
  }

  /** Seals the partition, which then accepts no reads or writes. Passing undefined unseals it. */
  seal (epoch: Epoch | undefined): void {
    this.#sealed = epoch
  }

  /**
   * Takes over the buckets of the right neighbour. `right` must not be used afterwards. The higher of the two revisions is kept, so that the next
   * change of each key gets a higher revision than its last one.
   * @returns the peers whose sessions changed
   */
  absorb (right: KvState): readonly PeerId[] {
    assert(this.#sealed === undefined && right.#sealed !== undefined && right.#firstBucket === this.#firstBucket + this.#keyCounts.length, 'a partition absorbs its sealed right neighbour')
    this.#keyCounts.push(...right.#keyCounts)
    this.#keyCount += right.#keyCount
    this.#sizeBytes += right.#sizeBytes
    if (right.#revision > this.#revision) this.#revision = right.#revision
    const changedSessions = new Set<PeerId>()
    this.#sessions.absorb(right.#sessions, changedSessions)
    return [...changedSessions]
  }

  /**
   * Extends the partition to the right, up to the bucket `last`. Called when an operator recovers the cluster, and this partition replaces lost ones.
   * `pieces` are old states of the lost partitions, from left to right, and must not be used afterwards. This partition takes over their buckets
   * and keys. Any new bucket that no piece covers starts empty.
   * @returns the peers whose sessions changed
   */
  extend (pieces: readonly KvState[], last: Bucket): readonly PeerId[] {
    const addEmpty = (until: number): void => { while (this.#firstBucket + this.#keyCounts.length < until) this.#keyCounts.push(0) }
    const changedSessions = pieces.flatMap((piece) => {
      addEmpty(piece.#firstBucket)
      piece.seal(toEpoch(1))
      return this.absorb(piece)
    })
    addEmpty(last + 1)
    return changedSessions
  }
}

interface ApplyContext {
  readonly readNewest: ValueReader
  readonly writes: KvWrite[]
}

/** Returns a reader that also sees `writes`, the changes made by the current call. The writes are indexed only when a value is read. */
function readThrough (writes: readonly KvWrite[], read: ValueReader): ValueReader {
  const staged = new Map<string, StoredValue | undefined>()
  let indexedCount = 0
  return (bucket, key, text) => {
    for (; indexedCount < writes.length; indexedCount++) {
      const write = writes[indexedCount] as KvWrite
      staged.set(write.text, write.value)
    }
    return staged.has(text) ? staged.get(text) : read(bucket, key, text)
  }
}
