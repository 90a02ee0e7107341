import { assert, BUCKET_COUNT, isSameLock, toRevision, type Bucket } from '../../base/index.ts'
import type {
  BucketEffects,
  Commit,
  Effects,
  IdempotencyEffect,
  KeyEffect,
  Prepared
} from '../../../protocols/kv/index.ts'
import type { FreeSpace } from '../../../protocols/replication/index.ts'
import { RECORD_OVERHEAD_BYTES } from '../kv/index.ts'
import { bucketOf } from '../placement/index.ts'
import { writeClock, type Changes, type ProgramClock, type ProgramTime } from '../redis/index.ts'
import type { Footprint } from './footprint.ts'

/** A partition that a batch has locked, and the batch's effects on it. */
export interface Participant {
  readonly prepared: Prepared
  readonly time: ProgramTime
  readonly clock: ProgramClock
  readonly effects: Effects[]
  readonly idempotency: IdempotencyEffect[]
  idempotencyBytesLeft: number
}

export class ParticipantSet {
  readonly all: Participant[] = []
  readonly #byBucket = new Array<Participant | undefined>(BUCKET_COUNT).fill(undefined)
  #bucketCount = 0

  /**
   * Adds a partition that has granted its lock.
   * @returns false if another lock covers some of its buckets. One of the two must have been released
   */
  add(prepared: Prepared): boolean {
    const { range, timeMs, aheadMs, slewEndMs = 0, idempotencyBytesLeft } = prepared
    if (this.has(prepared)) return true
    if (this.#byBucket.slice(range.first, range.last + 1).some(Boolean)) return false
    const lead = { aheadMs: aheadMs ?? 0, slewEndMs }
    const time = { passedMs: timeMs, timeMs: aheadMs === undefined ? undefined : timeMs, ...lead }
    const participant = { prepared, time, clock: writeClock(time), effects: [], idempotency: [], idempotencyBytesLeft }
    this.all.push(participant)
    for (let bucket: number = range.first; bucket <= range.last; bucket++) this.#byBucket[bucket] = participant
    this.#bucketCount += range.last - range.first + 1
    return true
  }

  has({ lockId, range }: Prepared): boolean {
    return isSameLock(this.find(range.first)?.prepared.lockId, lockId)
  }

  find(bucket: Bucket): Participant | undefined {
    return this.#byBucket[bucket]
  }

  at(bucket: Bucket): Participant {
    const participant = this.#byBucket[bucket]
    assert(participant !== undefined, 'a request runs only once its buckets are locked')
    return participant
  }

  covers({ buckets }: Pick<Footprint, 'buckets'>): boolean {
    if (buckets === 'all') return this.#bucketCount === BUCKET_COUNT
    for (const bucket of buckets) if (this.#byBucket[bucket] === undefined) return false
    return true
  }

  get timeByBucket(): Array<ProgramTime | undefined> {
    return this.#byBucket.map((participant) => participant?.time)
  }

  /** The batch's revisions lie above this one, which no participant can exceed before it commits. */
  get revisionLimit(): number {
    return Math.max(0, ...this.all.map(({ prepared }) => prepared.revisionLimit))
  }

  /** The least free space among a request's participants, and `own`. */
  freeSpaceFor({ buckets }: Footprint, own: FreeSpace): FreeSpace {
    const involved = buckets === 'all' ? this.all : Array.from(buckets, (bucket) => this.at(bucket))
    const levels = [own, ...involved.map(({ prepared }) => prepared.freeSpace)]
    return levels.includes('none') ? 'none' : levels.includes('short') ? 'short' : 'ample'
  }

  /** Divides a request's changes among the participants. */
  addChanges(changes: Changes): void {
    const shares = new Map<Participant, { readonly parts: BucketEffects[]; readonly keys: KeyEffect[] }>()
    for (const part of [changes, ...changes.otherBuckets]) {
      const participant = this.at(part.bucket)
      shares.getOrInsert(participant, { parts: [], keys: [] }).parts.push(part)
    }
    for (const effect of changes.keys) shares.get(this.at(bucketOf(effect.key)))!.keys.push(effect)
    const result = {
      kind: 'program',
      revision: toRevision(changes.revision),
      output: undefined,
      hasOffers: false
    } as const
    for (const [{ effects }, { parts, keys }] of shares) {
      if (keys.length === 0 && parts.every(({ trees }) => trees.length === 0)) continue
      const { bucket, trees, treeBytes, garbageCount } = parts.shift()!
      effects.push({
        bucket,
        database: 0,
        keys,
        trees,
        treeBytes,
        garbageCount,
        otherBuckets: parts,
        received: [],
        result
      })
    }
  }

  addIdempotency(effect: IdempotencyEffect): void {
    const participant = this.at(effect.bucket)
    participant.idempotency.push(effect)
    participant.idempotencyBytesLeft -= RECORD_OVERHEAD_BYTES + effect.record.length + effect.value.length
  }

  /**
   * The commit of each participant, with its first bucket. Those that were only read get one too, so that all later
   * changes of the batch's keys have higher revisions than its clients were told.
   */
  buildCommits(revision: number): Array<{ readonly bucket: Bucket; readonly commit: Commit }> {
    return this.all.map(({ prepared: { lockId, range }, effects, idempotency }) => ({
      bucket: range.first,
      commit: { lockId, revision: toRevision(revision), effects, idempotency }
    }))
  }
}
