/** A job queue's keys, and the moves of jobs between them. See `src/client/database/queues/DESIGN.md`. */
import { afterMs, TIME_MS_MAX, toClusterMs, toPartitionMs } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import type { Keyspace } from '../storage/keyspace.ts'
import { FifoLists } from './fifo-lists.ts'
import { HashTable } from './hash-table.ts'
import { nextOccurrence, parseSchedule } from './job-schedule.ts'
import { parseJobState } from './job-state.ts'
import type { JobState } from './job-state.ts'
import { SortedSet } from './sorted-set.ts'

/** The work units of computing an occurrence in a time zone. */
const OCCURRENCE_WORK = 400
/** A schedule that is further behind than two weeks skips its missed occurrences: a clock may have jumped. */
const CATCH_UP_MS_MAX = 14 * 86_400_000
/** After a smaller step of the clocks, the pending occurrences stay as they are. */
const CLOCK_STEP_MS_MIN = 5000
/** The most jobs that one command reschedules. Each copies the data of its schedule, which must fit into a step. */
const RESCHEDULE_COUNT_MAX = 64

/**
 * The name of a FIFO list: of the unfinished jobs with this id, group or schedule, the failed ones with this id, or the
 * ones with this expired token.
 */
export const listOf = (kind: 'id' | 'group' | 'schedule' | 'failed' | 'expired', name: ByteString): ByteString =>
  kind[0]! + name

/** The jobs in `failed` that wait for a worker with `onFailed`. */
const UNHANDLED = 'u'
/** Has a failed job for as long as nothing was added to `list` after it. */
const tailOf = (list: ByteString): ByteString => `t${list}`

const listsOf = (state: JobState): ByteString[] =>
  (['id', 'group', 'schedule'] as const).flatMap((kind) => (state[kind] === undefined ? [] : listOf(kind, state[kind])))

const failedListsOf = ({ id }: JobState): ByteString[] => (id === undefined ? [] : [listOf('failed', id)])

/** A queue during one command. Any client can write its keys, so nothing here assumes that they agree. */
export class JobQueue {
  /** The uids of the jobs that are first in all their lists, by due time. */
  readonly waiting: SortedSet
  /** The other jobs that have not started, by due time. */
  readonly blocked: SortedSet
  /** By lease expiry. */
  readonly active: SortedSet
  /** By the time of their last failure, in the cluster's time. */
  readonly failed: SortedSet
  readonly jobs: HashTable
  readonly schedules: HashTable
  readonly lists: FifoLists
  readonly #order: SortedSet
  readonly #states: HashTable
  readonly #published: ByteString | undefined
  readonly #keys: Keyspace
  readonly #prefix: ByteString
  #hasDeleted = false

  /** @throws {CommandError} if a key has another type */
  constructor(prefix: ByteString, keys: Keyspace) {
    this.waiting = new SortedSet(keys.openOrCreate(`${prefix}waiting`, 'zset'))
    this.blocked = new SortedSet(keys.openOrCreate(`${prefix}blocked`, 'zset'))
    this.active = new SortedSet(keys.openOrCreate(`${prefix}active`, 'zset'))
    this.failed = new SortedSet(keys.openOrCreate(`${prefix}failed`, 'zset'))
    this.#order = new SortedSet(keys.openOrCreate(`${prefix}order`, 'zset'))
    this.jobs = new HashTable(keys.openOrCreate(`${prefix}jobs`, 'hash'))
    this.#states = new HashTable(keys.openOrCreate(`${prefix}state`, 'hash'))
    this.schedules = new HashTable(keys.openOrCreate(`${prefix}schedules`, 'hash'))
    this.#published = keys.getString(`${prefix}next`)
    this.lists = new FifoLists(this.#order)
    this.#keys = keys
    this.#prefix = prefix
  }

  /** The time by which the partition's keys expire. It never decreases, so a due job stays due. */
  get timeMs(): number {
    return Math.floor(this.#keys.clockOf(`${this.#prefix}waiting`).timeMs())
  }

  get slewEndMs(): number {
    return this.#keys.clockOf(`${this.#prefix}waiting`).slewEndMs
  }

  /** The time of clients and schedules. Due times are in `timeMs`, which differs from it after clocks were set back. */
  get clusterTimeMs(): number {
    return toClusterMs(this.timeMs, this.slewEndMs)
  }

  /** The score of what is due in `delayMs`. */
  after(delayMs: number): number {
    return afterMs(this.timeMs, delayMs, this.slewEndMs)
  }

  /** When a job is next due or a lease expires, in the cluster's time. Undefined if never. */
  get nextMs(): number | undefined {
    const firstOf = (set: SortedSet): number => (set.size === 0 ? Infinity : set.scoreAt(0))
    const nextMs = Math.min(firstOf(this.waiting), firstOf(this.active))
    return nextMs > TIME_MS_MAX ? undefined : toClusterMs(Math.ceil(nextMs), this.slewEndMs)
  }

  get #sets(): SortedSet[] {
    return [this.waiting, this.blocked, this.active, this.failed]
  }

  setOf(uid: ByteString): SortedSet | undefined {
    return this.jobs.rankOf(uid) < 0 ? undefined : this.#sets.find((set) => set.scoreOf(uid) !== undefined)
  }

  /** The last job with this id, unless it has started: it may then have missed the new work. */
  findUnstarted(id: ByteString): { uid: ByteString; set: SortedSet } | undefined {
    const uid = this.lists.last(listOf('id', id))
    const set = uid === undefined ? undefined : this.setOf(uid)
    if (uid === undefined || set === undefined || set === this.active) return undefined
    return this.readState(uid).hasStarted ? undefined : { uid, set }
  }

  readState(uid: ByteString): JobState {
    return parseJobState(this.#states.get(uid) ?? '{}')
  }

  writeState(uid: ByteString, state: JobState): void {
    this.#states.set(uid, JSON.stringify(state))
  }

  /** Lists a job under the expired tokens of its new state, instead of those of its `old` one. */
  indexExpiredTokens(uid: ByteString, old: JobState, tokens: readonly ByteString[]): void {
    for (const token of old.expiredTokens ?? []) this.lists.delete(listOf('expired', token), 0, uid)
    for (const token of tokens) this.lists.insert(listOf('expired', token), 0, uid)
  }

  /** Puts jobs into one of the sorted sets, and stores their states. */
  put(set: SortedSet, score: number, jobs: ReadonlyArray<readonly [uid: ByteString, state: JobState]>): void {
    if (jobs.length === 0) return
    set.setAll(new Map(jobs.map(([uid]) => [uid, score])))
    this.#states.setAll(new Map(jobs.map(([uid, state]) => [uid, JSON.stringify(state)])))
  }

  /** Puts jobs that are in no set behind the others with their id, group or schedule. */
  enqueue(uids: readonly ByteString[], state: JobState, dueMs: number): void {
    const lists = listsOf(state)
    if (this.failed.size > 0) for (const list of lists) this.lists.shift(tailOf(list))
    const first = lists.length === 0 ? undefined : this.lists.append(lists, uids)
    const jobs = uids.map((uid, at) => [uid, first === undefined ? state : { ...state, position: first + at }] as const)
    const freeCount = first === undefined ? jobs.length : Number(first === 0)
    this.put(this.waiting, dueMs, jobs.slice(0, freeCount))
    this.put(this.blocked, dueMs, jobs.slice(freeCount))
  }

  /** Deletes a job that is in `set`. @param isFollowed whether its schedule gets the next occurrence */
  delete(uid: ByteString, set: SortedSet, state: JobState, isFollowed = true): void {
    this.#leave(uid, set, state)
    this.indexExpiredTokens(uid, state, [])
    this.jobs.delete(uid)
    this.#states.delete(uid)
    this.#hasDeleted = true
    if (isFollowed) this.#follow(state)
  }

  /** Moves an active job to `failed`, where it blocks no other. */
  moveToFailed(uid: ByteString, state: JobState): void {
    this.#leave(uid, this.active, state)
    this.putFailed(uid, state, this.clusterTimeMs)
    if (state.expiredTokens?.length)
      for (const list of listsOf({ ...state, schedule: undefined }))
        if (this.lists.first(list) === undefined) this.lists.insert(tailOf(list), 0, uid)
    this.#follow(state)
  }

  /** The job must be in no set. */
  putFailed(uid: ByteString, state: JobState, failedMs: number): void {
    const position = state.id === undefined ? undefined : this.lists.append(failedListsOf(state), [uid])
    if (state.isUnhandled) this.lists.insert(UNHANDLED, 0, uid)
    const stored = { ...state, token: undefined, schedule: undefined, declined: undefined, position }
    this.put(this.failed, failedMs, [[uid, stored]])
  }

  /** Whether a failed job may have a successor in its group, id or schedule, so that it would now run out of order. */
  isOvertaken(uid: ByteString, state: JobState): boolean {
    return state.scheduledAt !== undefined || listsOf(state).some((list) => this.lists.first(tailOf(list)) !== uid)
  }

  /** Moves a failed job to the end of the queue and of its lists. */
  requeueFailed(uid: ByteString, state: JobState): void {
    this.#leave(uid, this.failed, state)
    this.enqueue([uid], { ...state, position: undefined, hasStarted: true }, this.timeMs)
  }

  /** Requeues failed jobs for their `onFailed`. @returns whether more are left */
  requeueUnhandled(countMax: number): boolean {
    for (let left = countMax; left > 0; left--) {
      const uid = this.lists.shift(UNHANDLED)
      if (uid === undefined) return false
      const state = this.readState(uid)
      if (state.isUnhandled && this.setOf(uid) === this.failed) this.requeueFailed(uid, this.forgetTokens(uid, state))
    }
    return this.lists.first(UNHANDLED) !== undefined
  }

  /** @returns the job's state without its expired tokens, so that no release can give an attempt back */
  forgetTokens(uid: ByteString, state: JobState): JobState {
    this.indexExpiredTokens(uid, state, [])
    return { ...state, expiredTokens: undefined }
  }

  /** Adds the job of a schedule's first occurrence after `lastMs`, if the schedule exists. */
  addOccurrence(id: ByteString, lastMs: number): void {
    const text = this.schedules.get(id)
    if (text === undefined) return
    const [schedule, { timeMs, slewEndMs, clusterTimeMs: nowMs }] = [parseSchedule(text), this]
    const { attempts, backoff, since, missed, data } = schedule
    this.#keys.work.spend(OCCURRENCE_WORK)
    const fromMs = Math.max(lastMs, since > nowMs ? 0 : since) // a later `since` is from a wrong clock
    const skips = missed === 'skip' || nowMs - fromMs > CATCH_UP_MS_MAX
    const scheduledAt = nextOccurrence(schedule, Math.max(fromMs, skips ? nowMs : 0))
    if (typeof scheduledAt === 'string') return
    const uid = `${id}@${scheduledAt}`
    if (this.setOf(uid) !== undefined) return this.addOccurrence(id, scheduledAt)
    this.jobs.set(uid, data)
    const state = { addedAt: nowMs, attempts, backoff, schedule: id, scheduledAt, slewEnd: slewEndMs || undefined }
    this.enqueue([uid], state, Math.max(timeMs, toPartitionMs(scheduledAt, slewEndMs)))
  }

  /**
   * To be called first by each write command. Replaces the occurrences that were computed before the clocks were set.
   * They all become outdated at once, so the first one tells, and is replaced last.
   */
  beginCommand(): void {
    const outdated: Array<[ByteString, JobState]> = []
    for (let rank = 0; rank < this.schedules.size && outdated.length <= RESCHEDULE_COUNT_MAX; rank++) {
      const uid = this.lists.first(listOf('schedule', this.schedules.at(rank)[0]))
      if (uid === undefined) continue
      const state = this.readState(uid)
      if (this.#clockStepMs(state) !== 0) {
        if (!state.hasStarted && this.setOf(uid) === this.waiting) outdated.push([uid, state])
      } else if (outdated.length === 0) return
    }
    for (const [uid, state] of outdated.slice(-RESCHEDULE_COUNT_MAX)) {
      const { scheduledAt = 0 } = state
      if (this.#restartMs(state) !== undefined) this.delete(uid, this.waiting, state)
      else
        this.put(this.waiting, Math.max(this.timeMs, toPartitionMs(scheduledAt, this.slewEndMs)), [
          [uid, { ...state, slewEnd: this.slewEndMs || undefined }]
        ])
    }
  }

  /** By how much the clocks were set forward, or back if negative, since the job's occurrence was computed. */
  #clockStepMs({ slewEnd = 0 }: JobState): number {
    if (slewEnd === this.slewEndMs) return 0
    const stepMs = toClusterMs(this.timeMs, this.slewEndMs) - toClusterMs(this.timeMs, slewEnd)
    return Math.abs(stepMs) < CLOCK_STEP_MS_MIN ? 0 : stepMs
  }

  /**
   * The time from which a schedule starts again, if the clocks were set across several of its occurrences. Across a
   * single one it continues, so that a small correction neither repeats nor drops a daily job.
   */
  #restartMs(state: JobState): number | undefined {
    const [stepMs, { schedule: id = '', scheduledAt = 0 }] = [this.#clockStepMs(state), state]
    const text = stepMs === 0 ? undefined : this.schedules.get(id)
    if (text === undefined) return undefined
    const restartMs = Math.min(this.clusterTimeMs, scheduledAt + Math.max(0, stepMs))
    const following = (ms: number | string): number | string =>
      typeof ms === 'string' ? ms : nextOccurrence(parseSchedule(text), ms)
    this.#keys.work.spend(2 * OCCURRENCE_WORK)
    const secondMs = following(following(Math.min(restartMs, scheduledAt)))
    return typeof secondMs === 'number' && secondMs < Math.max(restartMs, scheduledAt) ? restartMs : undefined
  }

  /** To be called last by each write command. Updates the key that idle workers watch. */
  endCommand(): void {
    if (this.waiting.size + this.active.size === 0) this.#repair()
    const { nextMs, clusterTimeMs: timeMs } = this
    // 0 stands for any time in the past, so that a backlog causes no events.
    const due = nextMs === undefined ? undefined : String(nextMs <= timeMs ? 0 : nextMs)
    if (due === this.#published?.split(' ', 1)[0]) return
    if (due === undefined) this.#keys.delete(`${this.#prefix}next`)
    else this.#keys.setString(`${this.#prefix}next`, `${due} ${timeMs}`, undefined)
  }

  /**
   * Unblocks a job, or deletes orphaned entries with the last job. Either is needed only if a client has changed the
   * keys directly. Without a deleted job, the entries may be the first keys of an import.
   */
  #repair(): void {
    if (this.blocked.size > 0) this.#unblock(this.blocked.memberAt(0))
    else if (this.#hasDeleted && this.failed.size === 0)
      for (const table of [this.jobs, this.#states, this.#order]) if (table.size > 0) table.deleteAt(0, table.size)
  }

  #follow(state: JobState): void {
    if (state.schedule !== undefined)
      this.addOccurrence(state.schedule, this.#restartMs(state) ?? state.scheduledAt ?? 0)
  }

  /** Takes a job out of its set and its lists, and unblocks the jobs that then are first in all of theirs. */
  #leave(uid: ByteString, set: SortedSet, state: JobState): void {
    set.delete(uid)
    if (set === this.failed)
      for (const list of [UNHANDLED, ...listsOf(state).map(tailOf)]) this.lists.delete(list, 0, uid)
    if (state.position === undefined) return
    const lists = set === this.failed ? failedListsOf(state) : listsOf(state)
    for (const list of lists) this.lists.delete(list, state.position, uid)
    for (const next of lists.flatMap((list) => this.lists.first(list) ?? []))
      if (listsOf(this.readState(next)).every((list) => this.lists.first(list) === next)) this.#unblock(next)
  }

  /** The job goes behind those that are due, so that a group's backlog does not delay other groups. */
  #unblock(uid: ByteString): void {
    const dueMs = this.blocked.scoreOf(uid)
    if (dueMs === undefined) return
    this.blocked.delete(uid)
    this.waiting.setAll(new Map([[uid, Math.max(dueMs, this.timeMs)]]))
  }
}
