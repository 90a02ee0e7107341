import { Backoff, exponentialDelays, MIB, firstIdOf } from '../../../base/index.ts'
import type { Bucket, BucketRange, MemberId, PeerId } from '../../../base/index.ts'
import { memberById, partitionAt } from '../../../core/cluster-map/index.ts'
import {
  describeKey,
  splitValueRecord,
  isHole,
  LARGE_VALUE_BYTES,
  parseDataKey
} from '../../../core/disk-format/index.ts'
import { recordText } from '../../../core/kv/index.ts'
import { RECORD_KEY_SIZE_BYTES_MAX, REPAIR_RECORD_COUNT_MAX } from '../../../../protocols/kv/index.ts'
import type { ReplicaRecord, RepairMessage } from '../../../../protocols/kv/index.ts'
import type { DamageSource, FetchResult, RecordName, RecordRepairs, RepairOutcome } from '../../partitions/index.ts'
import type { RepairContext } from '../context.ts'
import { canResync } from '../../partitions/index.ts'
import type { Timer } from '../../timers.ts'
import { buildRecordResponse, holderOf, classifyResponse } from './responses.ts'
import type { ResponseClass, PresentDamage } from './responses.ts'
import {
  copyInMemory,
  headOf,
  holeFor,
  isIntactRecord,
  readCopy,
  readIntactPages,
  extractRemains,
  restoreRecord
} from './record-copies.ts'
import type { Remains } from './record-copies.ts'
import { LostRecordRegistry } from './lost-record-registry.ts'
import { createPlaceholders } from './placeholders.ts'

/**
 * The maximum number of open repairs for records that no reader waits for. Further damaged records are not tracked:
 * only their buckets are marked (`overflowed`), so that a scrub finds them again.
 */
const OPEN_MAX = 4096
/**
 * The time between two repair steps, in ms. A step begins attempts for up to `REPAIR_RECORD_COUNT_MAX` records or
 * `STEP_BYTES`: 6,400 records or 50 MiB a second.
 */
const STEP_EVERY_MS = 20
const STEP_BYTES = MIB
/**
 * No new repair attempt begins while this many bytes of records are requested from other members, or buffered in their
 * responses. This is half of what a network stream can queue.
 */
const AWAITED_BYTES_MAX = 8 * MIB
/**
 * A reply to a repair request has at most about this many bytes. A node sends at most four times as many per
 * `STEP_EVERY_MS`.
 */
const REPLY_BYTES = 2 * MIB
/**
 * The time between two attempts to repair a record doubles from `min` to `max`, in ms. A new reader of the record cuts
 * the current wait to `min`.
 */
const RETRY_MS = { min: 1000, max: 30_000 }
/**
 * The shorter delay in ms before a damaged record is requested again, if all members have responded without a good
 * copy, but one of them may soon have one.
 */
const undecidedDelayMs = exponentialDelays(100, RETRY_MS.max)
/**
 * How long a read waits for the repair of a damaged record, in ms. `present` is for reads of the current state, by
 * requests and replicas. `frozen` is for reads of a point-in-time view.
 */
const WAIT_MS = { present: 2000, frozen: 5000 }
/**
 * Once the other members have responded that they have no intact copy of a record, it is not requested from them again
 * for this many ms.
 */
const LOST_FRESH_MS = 5000
/**
 * For this many ms after its repair begins, a record is not declared lost if a member's response is `unclear`:
 * inconclusive because a split or merge is in progress.
 */
const UNCLEAR_MS = 10_000
/** How long an only voter waits for a learner's snapshot to begin, in ms. The learner may store its state first. */
const LEARNER_SNAPSHOT_MS = 10_000
/**
 * At most one message of each kind is logged in this many ms, because one missing file can mean thousands of damaged
 * values.
 */
const LOG_EVERY_MS = 10_000

/**
 * A reader that waits for the repair of a record. If `remains` (what is left of the damaged record) is set, the reader
 * uses a point-in-time view, and needs that version of the record. Otherwise it reads the current record again after
 * the repair, unless the record is lost.
 */
interface Waiter {
  readonly remains: Remains | undefined
  readonly done: (fetched: FetchResult) => void
  /**
   * When the caller stops waiting for the record's repair. It is set only when the repairer next runs, because the
   * caller may call between turns, when the current time is not known.
   */
  untilMs: number | undefined
}

/** The repair of one record. */
interface Job extends RecordName {
  readonly text: string
  readonly reason: string
  readonly finder: DamageSource
  waiters: Waiter[]
  /** Whether the replica has stopped applying its log, because the next entry needs this damaged record. */
  blocksReplay: boolean
  /** The damage as of the last disk read. Undefined if the current record needs no repair. */
  damage: PresentDamage | undefined
  stage: 'requesting' | 'needs-stand-in' | 'writing'
  readonly beganMs: number
  readonly retry: Backoff
  attempt: Attempt | undefined
  /**
   * The copies of the damaged record that were sent by members that are ahead of this replica in the Raft log. Each
   * copy is evaluated once this replica has caught up with its sender.
   */
  readonly ahead: Map<MemberId, ReplicaRecord>
}

interface Attempt {
  readonly id: number
  readonly atMs: number
  /** Whether this attempt queries all members that could have a copy. The first attempt queries only one. */
  readonly isComplete: boolean
  readonly silent: Set<MemberId>
  /**
   * The members that have responded without a good copy of the damaged record, but may still supply one, so that the
   * value does not count as lost yet.
   */
  readonly undecided: Set<MemberId>
  /** A hole that another member has sent. It supplies the record header, if the local record has lost its own. */
  hole?: Uint8Array
  /**
   * Copies of the damaged record that members have sent, and that are intact, but cannot be matched with the local
   * record, because its header is lost. One of them may match the header in a member's lost-value placeholder (`hole`).
   */
  readonly unmatched: Uint8Array[]
}

const OVERWRITTEN: FetchResult = { kind: 'overwritten' }

/** Replaces damaged records with good copies from the other members of their groups (`DESIGN.md`). */
export class RecordRepairer implements RecordRepairs {
  readonly counts = { found: 0, repaired: 0, fetchedBytes: 0, lost: 0 }
  readonly overflowed = new Set<Bucket>()
  readonly #node: RepairContext
  /** The repairs in progress, by `recordText`, oldest first. */
  readonly #jobs = new Map<string, Job>()
  readonly #lost: LostRecordRegistry
  readonly #loggedMs = new Map<string, number>()
  readonly #startedMs: number
  readonly #timer: Timer
  #nextId: number
  #isCreatingPlaceholders = false
  #responseBudget = { untilMs: 0, bytes: 0 }

  constructor(node: RepairContext) {
    this.#node = node
    this.#lost = new LostRecordRegistry(node)
    this.#startedMs = node.turn.nowMs
    this.#nextId = firstIdOf(node.boot.generation)
    this.#timer = node.timers.add('repair records', (nowMs) => this.#step(nowMs))
  }

  get isBusy(): boolean {
    return this.#jobs.size > 0
  }

  isDamaged(text: string): boolean {
    return this.#jobs.has(text) || this.#lost.get(text) !== undefined
  }

  reportDamage(bucket: Bucket, key: Uint8Array, reason: string, finder: DamageSource): void {
    const text = recordText(bucket, key)
    this.#node.writeBuffer.forgetSize(text) // the record may become a hole (`#refreshDamage`), first on another member
    if (this.#jobs.size < OPEN_MAX || this.#jobs.has(text)) this.#open({ bucket, key }, reason, finder)
    else this.overflowed.add(bucket)
  }

  readonly fetch: RecordRepairs['fetch'] = (damage, finder, done) => {
    this.#wait(this.#open(parseDataKey(damage.key), damage.reason, finder), extractRemains(damage), done)
  }

  repair(record: RecordName, reason: string, finder: DamageSource, done: (outcome: RepairOutcome) => void): void {
    const job = this.#open(record, reason, finder)
    job.blocksReplay ||= finder === 'write' && holderOf(this.#node, job.bucket)?.serves === false
    this.#wait(job, undefined, (fetched) => {
      done(fetched.kind === 'lost' || fetched.kind === 'unknown' ? fetched : { kind: 'changed' })
    })
  }

  openIn({ first, last }: BucketRange): Bucket[] {
    const buckets = new Set(this.overflowed)
    for (const { bucket, text } of this.#jobs.values()) if (this.#lost.get(text) === undefined) buckets.add(bucket)
    return [...buckets].filter((bucket) => bucket >= first && bucket <= last).sort((one, other) => one - other)
  }

  lostIn(buckets: BucketRange): RecordName[] {
    return this.#lost.list(buckets)
  }

  markRescanned(bucket: Bucket): void {
    this.overflowed.delete(bucket)
    // Try again to repair the bucket's records that were given up as lost: an operator may have restored a missing
    // file.
    for (const { key } of this.#lost.list({ first: bucket, last: bucket }))
      this.#open({ bucket, key }, 'it was lost', 'scrub')
  }

  #open({ bucket, key }: RecordName, reason: string, finder: DamageSource): Job {
    const text = recordText(bucket, key)
    let job = this.#jobs.get(text)
    if (job !== undefined) return job
    job = {
      bucket,
      key: Buffer.from(key),
      text,
      reason,
      finder,
      waiters: [],
      blocksReplay: false,
      damage: undefined,
      stage: 'requesting',
      beganMs: this.#node.turn.nowMs,
      retry: new Backoff(exponentialDelays(RETRY_MS.min, RETRY_MS.max)),
      attempt: undefined,
      ahead: new Map()
    }
    this.#jobs.set(text, job)
    this.#wake()
    return job
  }

  #wait(job: Job, remains: Remains | undefined, done: Waiter['done']): void {
    job.waiters.push({ remains, done, untilMs: undefined })
    // Retry the repair at once if the replica has stopped applying its log since the last attempt: the other members'
    // responses are evaluated differently for a stopped replica (`classifyResponse`).
    if (job.damage?.sinceIndex !== undefined && !job.damage.replica.serves) job.retry.endBy(0)
    job.retry.endBy((job.attempt?.atMs ?? 0) + RETRY_MS.min)
    this.#wake()
  }

  #wake(): void {
    if (this.#timer.dueMs <= this.#timer.firedMs + STEP_EVERY_MS) return
    this.#timer.throttle(STEP_EVERY_MS)
    this.#node.scheduler.requestTurn()
  }

  #step(nowMs: number): void {
    let awaitedBytes = 0
    const due: Job[] = []
    for (const job of Array.from(this.#jobs.values())) {
      if (job.waiters.length > 0) this.#endWaits(job, nowMs)
      for (const [member, response] of job.ahead) {
        awaitedBytes += response.record?.length ?? 0
        if ((job.damage?.replica.group.appliedIndex ?? Infinity) < (response.position?.index ?? 0)) continue
        job.ahead.delete(member)
        this.#evaluate(job, member, response, job.attempt)
      }
      if (job.stage !== 'requesting' || this.#jobs.get(job.text) !== job) continue
      if (nowMs >= job.retry.untilMs) due.push(job)
      else if (job.attempt !== undefined && job.attempt.silent.size > 0 && nowMs < job.attempt.atMs + RETRY_MS.min)
        awaitedBytes += sizeOf(job)
    }
    if (awaitedBytes < AWAITED_BYTES_MAX) this.#begin(due, nowMs)
    this.#createPlaceholders()
    let nextMs = Infinity
    for (const { stage, retry, waiters, ahead } of this.#jobs.values()) {
      if (stage === 'requesting') nextMs = Math.min(nextMs, ahead.size > 0 ? 0 : Math.max(0, retry.untilMs))
      for (const { untilMs = 0 } of waiters) nextMs = Math.min(nextMs, untilMs)
    }
    this.#timer.start(Math.max(nextMs, nowMs + STEP_EVERY_MS))
  }

  #endWaits(job: Job, nowMs: number): void {
    const reason = `${job.reason}; no other node has sent a good copy yet`
    this.#notifyWaiters(job, (waiter) => {
      waiter.untilMs ??= nowMs + (waiter.remains === undefined ? WAIT_MS.present : WAIT_MS.frozen)
      return nowMs >= waiter.untilMs ? { kind: 'unknown', reason } : undefined
    })
    if (job.waiters.length > 0 || job.stage !== 'requesting' || this.#jobs.size <= OPEN_MAX) return
    this.#jobs.delete(job.text)
    this.overflowed.add(job.bucket)
  }

  /** Begins attempts for as many `due` jobs as the rate limit allows, first for those that a reader waits for. */
  #begin(due: readonly Job[], nowMs: number): void {
    const id = this.#nextId++
    const requests = new Map<PeerId, RecordName[]>()
    let bytes = 0
    const ordered = [
      ...due.filter(({ waiters }) => waiters.length > 0),
      ...due.filter(({ waiters }) => waiters.length === 0)
    ]
    for (const job of ordered.slice(0, REPAIR_RECORD_COUNT_MAX)) {
      if (bytes >= STEP_BYTES) break
      const needsMembers = this.#tryLocally(job, nowMs)
      bytes += sizeOf(job)
      if (needsMembers)
        for (const peer of this.#attempt(job, id, nowMs))
          requests.getOrInsert(peer, []).push({ bucket: job.bucket, key: job.key })
    }
    for (const [peer, records] of requests) this.#node.outbox.kv(peer, { kind: 'records-request', id, records })
  }

  /**
   * Tries to repair the record from this node's memory and disk.
   * @returns whether a copy still has to be requested from other members
   */
  #tryLocally(job: Job, nowMs: number): boolean {
    const node = this.#node
    const onDisk = readCopy(node, job)
    if (onDisk.kind === 'failed') return this.#abort(job, onDisk.reason)
    if (onDisk.kind === 'damaged' && node.writeBuffer.unflushedWrite(job.text)?.overlay !== undefined)
      return this.#storeFirst(job, nowMs)
    const isKnown = job.damage !== undefined
    this.#refreshDamage(job, onDisk.kind === 'damaged' ? onDisk.remains : undefined)
    const { damage } = job
    const lost = this.#lost.get(job.text)
    const isLost = damage !== undefined && lost?.ids.includes(damage.remains.id) === true
    if (!isLost) this.#lost.delete(job.text)
    if (damage !== undefined && !isKnown && !isLost && damage.remains.hole === undefined) {
      this.counts.found++
      this.#log('warn', 'a record is damaged, and is fetched from another node', job)
    }
    const own = [copyInMemory(node, job), onDisk].map((copy) => (copy?.kind === 'record' ? copy.record : undefined))
    if (this.#take(job, own)) return false
    if (damage === undefined && job.waiters.length === 0) this.#jobs.delete(job.text)
    else if (isLost && nowMs < lost.atMs + LOST_FRESH_MS) this.#notifyLost(job, lost.ids, lost.hole)
    else if (job.key.length > RECORD_KEY_SIZE_BYTES_MAX) return this.#abort(job, job.reason)
    else return true
    return false
  }

  /** Buffered pages replace only a part of the damaged record, which can be repaired once it has them. */
  #storeFirst(job: Job, nowMs: number): false {
    job.damage = job.attempt = undefined
    job.retry.recordFailure(nowMs)
    holderOf(this.#node, job.bucket)?.writer.store()
    this.#node.commit.afterUrgentFlush(() => {
      if (job.waiters.length > 0) this.#expedite(job)
    })
    return false
  }

  /**
   * Updates a repair job from what is now on disk for its damaged record. If an applied write has overwritten the
   * record, no repair is needed.
   */
  #refreshDamage(job: Job, remains: Remains | undefined): void {
    const replica = holderOf(this.#node, job.bucket)
    if (
      remains === undefined ||
      replica?.isRepairable !== true ||
      this.#node.writeBuffer.isWritten(job.bucket, job.key)
    ) {
      job.damage = undefined
      return
    }
    // Drop the record's cached size, because the record may be replaced by a hole of size 0. When the key is
    // overwritten later, every replica must subtract 0 from its byte counts, not the old size.
    this.#node.writeBuffer.forgetSize(job.text)
    const { sliceVersion } = replica.machine
    const before = job.damage
    const isSame =
      before?.replica === replica && before.sliceVersion === sliceVersion && before.remains.id === remains.id
    const sinceIndex = replica.serves
      ? ((isSame ? before.sinceIndex : undefined) ?? replica.group.appliedIndex)
      : undefined
    // The local record or its replica has changed, so discard the other members' responses to the repair request.
    if (!isSame || sinceIndex !== before.sinceIndex) job.attempt = undefined
    job.damage = { remains, replica, sliceVersion, sinceIndex }
  }

  /**
   * Reads the damaged record from the disk again, except for the bytes of a large value.
   * @returns the damage if it is still the same, otherwise undefined
   */
  #confirmDamage(job: Job): PresentDamage | undefined {
    const before = job.damage
    if (before === undefined) return undefined
    const copy = readCopy(this.#node, job, true)
    const remains = copy.kind === 'damaged' && copy.remains.id === before.remains.id ? before.remains : undefined
    this.#refreshDamage(job, remains)
    if (remains === undefined) job.attempt = undefined
    if (job.attempt === undefined) this.#expedite(job)
    return job.damage
  }

  #expedite(job: Job): void {
    job.retry.endBy(0)
    this.#wake()
  }

  /** Begins an attempt to fetch the record from other members. @returns the peers to query */
  #attempt(job: Job, id: number, nowMs: number): PeerId[] {
    const { cluster, health, options } = this.#node
    const { voters = [], learners = [] } = holderOf(this.#node, job.bucket)?.group.configuration ?? {}
    const placed = cluster.map === undefined ? [] : partitionAt(cluster.map, job.bucket).replicas
    // Whether to wait for this member's copy. An absent member may be restarting, so it is awaited until it leaves the
    // map or has been gone for `replaceAfterMs`. Time before this process started does not count.
    const isAwaited = (member: MemberId): boolean =>
      health.isPresent(member) ||
      (cluster.map !== undefined &&
        memberById(cluster.map, member) !== undefined &&
        nowMs - Math.max(health.goneSinceMs(member) ?? nowMs, this.#startedMs) < options.tuning.replaceAfterMs)
    const members = [...new Set([...placed, ...[...voters, ...learners].filter(isAwaited)])].filter(
      (member) => member !== cluster.selfMember && cluster.peerOf(member) !== undefined
    )
    const present = members.filter((member) => health.isPresent(member))
    // The first attempt requests the record from only one member, which is nearly always enough. But if the damage
    // keeps this replica from applying its log, all members are queried, because it cannot wait for a second attempt.
    const isFirst = job.retry.failureCount === 0 && present.length > 1 && job.damage?.sinceIndex !== undefined
    const queried = isFirst ? [present[id % present.length]!] : present
    const silent = new Set(isFirst ? queried : members)
    job.attempt = { id, atMs: nowMs, isComplete: !isFirst, silent, undecided: new Set(), unmatched: [] }
    job.retry.recordFailure(nowMs)
    this.#conclude(job)
    return queried.map((member) => cluster.peerOf(member)!)
  }

  /**
   * Handles a peer's request for copies of records, or its reply to such a request. Messages from peers that are not
   * members are ignored.
   */
  step(from: PeerId, message: RepairMessage, nowMs: number): void {
    const member = this.#node.cluster.memberOf(from)
    if (member === undefined) return
    if (message.kind === 'records-request') return this.#respond(from, message, nowMs)
    for (const response of message.records) {
      this.counts.fetchedBytes += bytesOf(response)
      const job = this.#jobs.get(recordText(response.bucket, response.key))
      if (job?.bucket === response.bucket)
        this.#evaluate(job, member, response, job.attempt?.id === message.id ? job.attempt : undefined)
    }
  }

  /**
   * Replies with this node's copies of the requested records, up to a byte budget. The sender requests those that are
   * left out again.
   */
  #respond(to: PeerId, { id, records }: RepairMessage & { readonly kind: 'records-request' }, nowMs: number): void {
    if (nowMs >= this.#responseBudget.untilMs) this.#responseBudget = { untilMs: nowMs + STEP_EVERY_MS, bytes: 0 }
    const bytesMax = Math.min(this.#responseBudget.bytes + REPLY_BYTES, 4 * REPLY_BYTES)
    const copies: ReplicaRecord[] = []
    for (const name of records) {
      if (this.#responseBudget.bytes >= bytesMax) break
      // Omit a record from the response while its repaired version is being written, because the disk still has the
      // outdated one.
      const text = recordText(name.bucket, name.key)
      const response =
        this.#jobs.get(text)?.stage === 'writing'
          ? undefined
          : buildRecordResponse(this.#node, this, name, this.#lost.holeOf(text))
      this.#responseBudget.bytes += LARGE_VALUE_BYTES + (response === undefined ? 0 : bytesOf(response))
      if (response !== undefined) copies.push(response)
    }
    if (copies.length > 0) this.#node.outbox.kv(to, { kind: 'records-reply', id, records: copies }, 'values')
  }

  /**
   * Handles one member's response to a repair request.
   * @param attempt undefined for a late response, which may supply a good copy but cannot prove the record lost
   */
  #evaluate(job: Job, member: MemberId, response: ReplicaRecord, attempt: Attempt | undefined): void {
    if (job.stage !== 'requesting' || this.#jobs.get(job.text) !== job) return
    const damage = this.#confirmDamage(job)
    const { record, older, isAbsent } = response
    // A write may have replaced only some pages of the record, so the job stays until it has been read again.
    if (this.#take(job, [record, older]) || (damage === undefined && job.waiters.length === 0)) return
    const storageKey = this.#storageKey(job)
    const meaning: ResponseClass =
      damage === undefined ? 'none' : classifyResponse(storageKey, member, response, damage)
    if (meaning === 'same' && isAbsent) {
      this.#abort(job, `${job.reason}; another replica has no such key, so the key itself is damaged`)
      return
    }
    if (meaning === 'same' && record !== undefined && isIntactRecord(storageKey, record))
      return this.#write(job, Buffer.from(record))
    // The bytes are copied, so that they do not keep the frame in memory.
    if (meaning === 'ahead' && !job.ahead.has(member)) {
      job.ahead.set(member, { ...response, key: job.key, record: record && Buffer.from(record), older: undefined })
      this.#wake()
    }
    if (attempt === undefined || attempt !== job.attempt) return
    attempt.silent.delete(member)
    if (meaning === 'same' && record !== undefined && headOf(storageKey, record) !== undefined)
      attempt.hole = Buffer.from(record)
    if (damage !== undefined && damage.remains.head === undefined)
      for (const copy of [record, older])
        if (copy && isIntactRecord(storageKey, copy)) attempt.unmatched.push(Buffer.from(copy))
    const isUnclear = meaning === 'unclear' && this.#node.turn.nowMs < job.beganMs + UNCLEAR_MS
    if (meaning === 'ahead' || meaning === 'later' || isUnclear) attempt.undecided.add(member)
    else attempt.undecided.delete(member)
    this.#conclude(job)
  }

  /**
   * Restores a damaged record from one of the `copies` that other members have sent, if one matches what is left of it.
   * @returns whether one has matched
   */
  #take(job: Job, copies: ReadonlyArray<Uint8Array | undefined>): boolean {
    const storageKey = this.#storageKey(job)
    const own = copies.some((copy) => copy !== undefined) ? job.damage?.remains : undefined
    const present = own && restoreRecord(storageKey, own, copies, readIntactPages(this.#node, storageKey, own))
    this.#notifyWaiters(job, ({ remains }) => {
      if (remains === undefined) return job.damage === undefined ? OVERWRITTEN : undefined
      const record = remains.id === job.damage?.remains.id ? undefined : restoreRecord(storageKey, remains, copies)
      return record && { kind: 'record', record }
    })
    if (present !== undefined) this.#write(job, present)
    return present !== undefined
  }

  /** Decides how the repair continues, once all queried members have responded and none had a good copy. */
  #conclude(job: Job): void {
    const { attempt, damage } = job
    if (attempt === undefined || attempt.silent.size > 0) return
    if (!attempt.isComplete) return this.#expedite(job)
    if (damage === undefined) return this.#close(job, () => OVERWRITTEN)
    // A group's only voter that has stopped at this record takes a learner's snapshot. If that has not worked, write a
    // hole, which lets it apply a later set or delete of the key, but leaves its byte counts wrong.
    const isOverdue = this.#node.turn.nowMs >= job.beganMs + LEARNER_SNAPSHOT_MS && !damage.replica.isReceiving
    const isHeadless = damage.remains.head === undefined && damage.remains.hole === undefined
    const needsHole =
      job.blocksReplay && isOverdue && isHeadless && damage.sinceIndex === undefined && !canResync(damage.replica.group)
    if (attempt.undecided.size > 0 && !needsHole) {
      job.retry.endBy(attempt.atMs + undecidedDelayMs(job.retry.failureCount))
      this.#wake()
      // If the replica has stopped, fail the readers that wait for the record's current value now. A stopped replica
      // cannot catch up with the other members, so waiting is useless.
      const unknown = { kind: 'unknown', reason: job.reason } as const
      if (damage.sinceIndex === undefined)
        this.#notifyWaiters(job, ({ remains }) => (remains === undefined ? unknown : undefined))
      return
    }
    const { remains } = damage
    const key = this.#storageKey(job)
    const hole = holeFor(key, remains)
    if (remains.head === undefined && attempt.hole !== undefined) {
      const withHead = extractRemains({ key, bytes: attempt.hole, reason: '' })
      this.#write(job, restoreRecord(key, withHead, attempt.unmatched) ?? attempt.hole)
    }
    // Mark the record as lost, but leave it on disk while its header is intact: the file that holds its value may yet
    // be restored.
    else if (hole !== undefined) {
      const ids = this.#lost.get(job.text)?.ids ?? [remains.id]
      this.#noteLost(job, ids, hole)
      this.#notifyLost(job, ids, hole)
    } else {
      job.stage = 'needs-stand-in'
      this.#wake()
    }
  }

  /**
   * Creates placeholder records for damaged records of which neither the value nor the metadata header can be
   * recovered. Handles one bucket at a time.
   */
  #createPlaceholders(): void {
    if (this.#isCreatingPlaceholders) return
    const waiting = [...this.#jobs.values()].filter(({ stage }) => stage === 'needs-stand-in')
    const bucket = waiting[0]?.bucket
    if (bucket === undefined) return
    const jobs = waiting.filter((job) => job.bucket === bucket)
    this.#isCreatingPlaceholders = true
    const keys = jobs.map(({ key }) => key)
    createPlaceholders(this.#node, bucket, keys, (records) => {
      this.#isCreatingPlaceholders = false
      for (const [at, job] of jobs.entries()) {
        job.stage = 'requesting'
        const record = records?.[at]
        if (record !== undefined && this.#confirmDamage(job) !== undefined && job.attempt !== undefined)
          this.#write(job, record)
      }
      this.#wake()
      this.#createPlaceholders()
    })
  }

  /**
   * Overwrites the damaged record with a good copy, or with a hole. No newer value is overwritten: the caller has
   * checked the disk in this turn, and any later write of the key reaches the disk after this one.
   */
  #write(job: Job, record: Uint8Array): void {
    const { commit } = this.#node
    const storageKey = this.#storageKey(job)
    const { id } = job.damage!.remains
    // The value does not count as lost if another member has a newer version of the key. In that case, a hole replaces
    // the damaged record only so that this replica can continue to apply its log.
    const isLost = (job.attempt?.undecided.size ?? 0) === 0
    job.stage = 'writing'
    job.ahead.clear()
    commit.putParts(storageKey, splitValueRecord(storageKey, record))
    commit.afterUrgentFlush(() => {
      const copy = readCopy(this.#node, job)
      if (copy.kind === 'damaged' && copy.remains.id === id && copy.remains.hole === undefined)
        return void this.#abort(job, `${job.reason}; it is still damaged after it was written again`)
      if (isHole(record)) {
        if (isLost) this.#noteLost(job, [extractRemains({ key: storageKey, bytes: record, reason: '' }).id, id], record)
      } else {
        this.counts.repaired++
        this.#lost.delete(job.text)
        this.#log('info', 'a damaged record was repaired', job)
      }
      const fetched: FetchResult = isHole(record) ? { kind: 'lost', hole: record } : { kind: 'record', record }
      // Readers that saw this damaged version of the record get the result. All other waiters must read again, even if
      // the value was marked as lost, because a client's write may have replaced it.
      this.#close(job, ({ remains }) => (remains?.id === id ? fetched : OVERWRITTEN))
    })
  }

  #noteLost(job: Job, ids: readonly string[], hole: Uint8Array): void {
    if (this.#lost.get(job.text) === undefined) {
      this.counts.lost++
      this.#log('error', 'a value is damaged on every replica; "gokeydb scrub" lists such keys', job)
    }
    this.#lost.set(job.text, { bucket: job.bucket, key: job.key, ids, hole, atMs: this.#node.turn.nowMs })
  }

  #notifyLost(job: Job, ids: readonly string[], hole: Uint8Array): void {
    this.#close(job, ({ remains }) =>
      remains === undefined || ids.includes(remains.id) ? { kind: 'lost', hole } : OVERWRITTEN
    )
  }

  /** Aborts the repair: the damage is not limited to one record, so the replica needs a resync. */
  #abort(job: Job, reason: string): false {
    holderOf(this.#node, job.bucket)?.readFailed(reason)
    this.#close(job, () => ({ kind: 'unknown', reason }))
    return false
  }

  #close(job: Job, resultFor: (waiter: Waiter) => FetchResult): void {
    this.#jobs.delete(job.text)
    this.#notifyWaiters(job, resultFor)
  }

  /** Calls and removes each waiter for which `resultFor` returns a result. The callbacks may re-enter this class. */
  #notifyWaiters(job: Job, resultFor: (waiter: Waiter) => FetchResult | undefined): void {
    const results = job.waiters.map((waiter) => ({ waiter, result: resultFor(waiter) }))
    job.waiters = results.flatMap(({ waiter, result }) => (result === undefined ? [waiter] : []))
    for (const { waiter, result } of results) if (result !== undefined) waiter.done(result)
  }

  #storageKey({ bucket, key }: RecordName): Uint8Array {
    return this.#node.doubleBuffer.dataKey(bucket, key)
  }

  #log(level: 'info' | 'warn' | 'error', message: string, job: Job): void {
    const { log, turn } = this.#node
    if (turn.nowMs < (this.#loggedMs.get(message) ?? -Infinity) + LOG_EVERY_MS) return
    this.#loggedMs.set(message, turn.nowMs)
    log[level](message, {
      record: describeKey(this.#storageKey(job)),
      foundBy: job.finder,
      reason: job.reason,
      ...this.counts
    })
  }
}

/** The number of bytes that one attempt to repair this record is expected to fetch from another replica. */
const sizeOf = ({ damage, waiters }: Job): number =>
  (damage?.remains ?? waiters[0]?.remains)?.head?.sizeBytes ?? LARGE_VALUE_BYTES

const bytesOf = ({ record, older }: ReplicaRecord): number => (record?.length ?? 0) + (older?.length ?? 0)
