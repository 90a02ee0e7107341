import type { Generation, LogIndex, PeerId } from '../../base/index.js'
import { DecodeError } from '../../base/index.js'
import type { AppliedCommand } from '../../kv/index.js'
import { encodeOriginCommands } from '../../../protocols/kv/index.js'
import type { Command } from '../../../protocols/kv/index.js'
import { DiskError } from '../../ports/index.js'
import type { KvMachine } from '../state-machines/kv-machine.js'
import type { LargeWrites } from './large-writes.js'
import { ProposedWrites } from './proposed-writes.js'
import type { Replica } from './replica.js'
import type { ReplicaListener } from './replica-listener.js'
import { failed } from './pending-request.js'
import type { ReadWork, WorkResult, WriteWork } from './pending-request.js'

/** The maximum number of commands in one log entry. */
const ENTRY_COMMANDS_MAX = 1024
/**
 * No more commands are added to a log entry once its commands take this many bytes. Heartbeats have to wait while an entry is sent, so large values
 * are sent one by one.
 */
const ENTRY_BYTES_MAX = 256 * 1024

const MOVED = 'the key has moved to another partition, or is about to move'
const NO_STATE = 'this replica is being installed or has stopped'

/**
 * A linearizable read waits at most this many ms for this replica to catch up. Then it is sent to the master (the Raft leader), if that is
 * another node.
 */
const READ_WAIT_MS_MAX = 1000
/**
 * Linearizable reads go to the master if this replica's state was last known to be up to date more than this many ms ago. The value has a second use:
 * once a read has given up after `READ_WAIT_MS_MAX`, all linearizable reads go to the master for this many ms. The value has to exceed two seconds,
 * because the state of a quiescent (idle) group may be that old.
 */
const READ_AGE_MS_MAX = 5000

/** Reads that share one read index, which was requested at `askedMs`. */
interface PendingReads {
  readonly id: number
  readonly askedMs: number
  reads: readonly ReadWork[]
}

/** A read that is ready, but waits for a later turn (pass of the main loop) because this turn's byte budget for reads is used up. */
interface PostponedRead {
  readonly work: ReadWork
  /** For a linearizable read, an applied index that covers its read index. Undefined for a local read. */
  readonly appliedIndex: LogIndex | undefined
}

/** The set of all queues of the node. `RequestQueues` implements this interface. */
export interface RequestQueueOwner {
  /** Whether this node cannot do a master's work at the moment, usually because its disk hangs. */
  readonly isUnfit: boolean
  /** What is left of this turn's byte budget for reads (`NodeTuning.turnReadBytesMax`). The queues subtract the size of each value they return. */
  readRoomBytes: number
  readonly largeWrites: Pick<LargeWrites, 'admits'>
  /** Reports that `queue` has waiting requests. The owner must then handle it in every turn of the main loop until `isBusy` is false. */
  busy (queue: RequestQueue): void
}

/**
 * The requests that wait for one partition's replica on this node. Writes that arrive while the disk flushes a batch become one log entry, and reads
 * that arrive in one turn (one pass of the main loop) share one read index. Each request is settled (answered) exactly once.
 */
export class RequestQueue implements ReplicaListener {
  readonly machine: KvMachine
  #replica: Replica | undefined
  readonly #owner: RequestQueueOwner
  #writes: WriteWork[] = []
  #reads: ReadWork[] = []
  readonly #postponed: PostponedRead[] = []
  readonly #proposed = new ProposedWrites()
  /**
   * Oldest first, which is also the order of their answers. This is not a Map: when V8 rehashes a Map, it links the old hash table to the new one,
   * and that chain keeps answered requests in memory until the next full garbage collection.
   */
  #pendingReads: PendingReads[] = []
  #nextReadId = 1
  /** The time at which a read last gave up after it had waited for `READ_WAIT_MS_MAX`. */
  #lateReadMs = -Infinity
  /** The last result of `ageMsMax`, and the time and role for which it was computed. */
  #age: { readonly atMs: number, readonly as: string | undefined, readonly ms: number } = { atMs: -Infinity, as: undefined, ms: 0 }

  constructor (owner: RequestQueueOwner, machine: KvMachine) {
    this.#owner = owner
    this.machine = machine
  }

  attach (replica: Replica): void {
    this.#replica = replica
  }

  get replica (): Replica {
    if (this.#replica === undefined) throw new Error('the queue has no replica yet')
    return this.#replica
  }

  /** Whether there are waiting requests, which `submitWrites`, `submitReads` or `expire` have to handle. */
  get isBusy (): boolean {
    return this.#writes.length > 0 || this.readsWaiting > 0 || this.#pendingReads.length > 0
  }

  /** All requests that wait here: gathered writes and reads, proposed writes, and requested read indexes. */
  get workCount (): number {
    return this.#writes.length + this.readsWaiting + this.#proposed.count + this.#pendingReads.length
  }

  /** The number of writes that are not in the log yet. */
  get writesWaiting (): number {
    return this.#writes.length
  }

  /** Number of reads for which no read index has been requested yet, and of postponed reads. */
  get readsWaiting (): number {
    return this.#reads.length + this.#postponed.length
  }

  /** Queues a write. If this replica is not the master, the write is refused at the end of the turn. */
  write (work: WriteWork): void {
    this.#writes.push(work)
    this.#owner.busy(this)
  }

  /**
   * Whether linearizable reads should go to the master on another node instead of this replica. There are two reasons. While this node's disk hangs,
   * the replica cannot answer its master, and may get no new entries. And after a disconnection or with a full disk, the replica may be so far behind
   * that a read would wait too long.
   */
  sendsReadsToMaster (nowMs: number): boolean {
    return !this.replica.isMaster && this.replica.master !== 0 && (this.#owner.isUnfit || nowMs < this.#lateReadMs + READ_AGE_MS_MAX || this.ageMsMax(nowMs) > READ_AGE_MS_MAX)
  }

  /** Queues a linearizable read. */
  read (work: ReadWork): void {
    this.#reads.push(work)
    this.#owner.busy(this)
  }

  /**
   * Whether this replica is new: it may be far behind and does not know yet how old its state is, so it answers no local reads. This applies to a
   * learner that was just added. It also applies to a replica that was removed from this node and added again, which like a learner must not vote
   * until it has caught up, even if the group's initial Raft configuration lists it as a voter. A restarted learner does not count as new while
   * there is no master, because it may hold the last copy of the data.
   */
  isNew (nowMs: number): boolean {
    const { isVoter, mayVote, lastIndex, lastLeaderContactMs } = this.replica.group
    if ((isVoter && mayVote) || this.ageMsMax(nowMs) !== Number.MAX_SAFE_INTEGER) return false
    return lastIndex === 0 || nowMs - lastLeaderContactMs < READ_AGE_MS_MAX
  }

  /** Answers a read from this replica's applied state: immediately, unless this turn's byte budget for reads is used up. */
  readLocal (work: ReadWork, nowMs: number): void {
    if (!this.replica.serves || this.isNew(nowMs)) work.settle(failed('misrouted', NO_STATE))
    else if (this.#owner.readRoomBytes > 0) this.#answer(work, this.ageMsMax(nowMs))
    else this.#postpone(work, undefined)
  }

  #postpone (work: ReadWork, appliedIndex: LogIndex | undefined): void {
    this.#postponed.push({ work, appliedIndex })
    this.#owner.busy(this)
  }

  /**
   * Answers as many postponed reads as this turn has room for. A linearizable read needs a new read index if, while it was postponed, the replica's
   * state was replaced by one with a lower applied index.
   */
  answerPostponed (nowMs: number): void {
    while (this.#owner.readRoomBytes > 0) {
      const read = this.#postponed.shift()
      if (read === undefined) return
      if (read.work.deadlineMs <= nowMs) read.work.settle(failed('read_timeout', 'too many large values were being read'))
      else if (read.appliedIndex === undefined) this.readLocal(read.work, nowMs)
      else if (this.replica.group.appliedIndex >= read.appliedIndex) this.#answer(read.work, 0)
      else this.#reads.push(read.work)
    }
  }

  /**
   * An upper bound on the age of this replica's applied state, in ms, or `Number.MAX_SAFE_INTEGER` if that is unknown. The age is computed once per
   * turn, and again if the role changes. The result remains an upper bound for the rest of the turn.
   */
  ageMsMax (nowMs: number): number {
    const { role } = this.replica.group
    if (nowMs !== this.#age.atMs || role !== this.#age.as) this.#age = { atMs: nowMs, as: role, ms: this.#ageMs(nowMs) }
    return this.#age.ms
  }

  #ageMs (nowMs: number): number {
    const { asOfMs } = this.replica.group
    return Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, Math.ceil(nowMs - asOfMs)))
  }

  /** Whether writes are held back here while slaves (followers) catch up. */
  holdsWrites (nowMs: number): boolean {
    return this.#writes.length > 0 && this.replica.holdsWrites(nowMs)
  }

  /** Proposes the gathered writes to the group, in as few log entries as possible. */
  submitWrites (nowMs: number): void {
    if (this.#writes.length === 0) return
    const { replica } = this
    if (!replica.isMaster) {
      const writes = this.#writes
      this.#writes = []
      for (const work of writes) work.settle(failed('not_master', 'this replica is not the master', replica.master))
      return
    }
    while (this.#writes.length > 0 && !replica.holdsWrites(nowMs)) {
      const accepted = this.#proposeSome(nowMs)
      if (!accepted) return
    }
  }

  /** Proposes one log entry of waiting writes. @returns false if the writes have to wait, because mastership is being handed over */
  #proposeSome (nowMs: number): boolean {
    const { replica } = this
    const taken: WriteWork[] = []
    const origins = new Map<PeerId, { peer: PeerId, generation: Generation, floor: number, commands: Command[] }>()
    const { hasRoom, needsFullLog } = replica.group
    let bytes = 0
    let used = 0
    for (const work of this.#writes) {
      if (taken.length === ENTRY_COMMANDS_MAX || bytes >= ENTRY_BYTES_MAX) break
      const known = origins.get(work.peer)
      if (known !== undefined && known.generation !== work.generation) break
      used++
      if (this.#settledEarly(work, hasRoom, needsFullLog)) continue
      if (work.operation.op === 'set' && !this.#owner.largeWrites.admits(work.operation.value.length, nowMs)) {
        work.settle(failed('overloaded', 'the master is short of memory, and takes only a few large values'))
        continue
      }
      bytes += work.operation.key.length + (work.operation.op === 'set' ? work.operation.value.length : 0)
      taken.push(work)
      const command = { sequence: work.sequence, write: work.operation }
      if (known === undefined) origins.set(work.peer, { peer: work.peer, generation: work.generation, floor: work.floor, commands: [command] })
      else {
        known.commands.push(command)
        if (work.floor > known.floor) known.floor = work.floor
      }
    }
    if (taken.length > 0) {
      const proposal = replica.propose('commands', encodeOriginCommands([...origins.values()]))
      if (proposal.kind === 'refused') {
        if (proposal.reason === 'transferring') {
          this.#writes = [...taken, ...this.#writes.slice(used)]
          return false
        }
        this.#writes.splice(0, used)
        const answer = proposal.reason === 'overloaded'
          ? failed('overloaded', 'too many bytes wait for a quorum')
          : failed('not_master', 'this replica is not the master', replica.master)
        for (const work of taken) work.settle(answer)
        return true
      }
      for (const work of taken) this.#proposed.add(work)
    }
    this.#writes.splice(0, used)
    return true
  }

  /**
   * Handles a write that needs no log entry, or cannot have one. If the same command is already in the log, the write waits for its result. The write
   * is answered immediately if it is a retry whose result is still stored, its key is in another partition, a disk or a slave's log is full, or the
   * key's old value cannot be read.
   * @returns false if the write needs a log entry
   */
  #settledEarly (work: WriteWork, hasRoom: boolean, needsFullLog: boolean): boolean {
    const result = this.machine.lookup(work.peer, work.generation, work.sequence)
    if (result !== undefined) {
      work.settle({ kind: 'result', result })
      return true
    }
    if (!this.machine.owns(work.bucket)) {
      work.settle(failed('misrouted', MOVED))
      return true
    }
    if (this.#proposed.has(work)) {
      this.#proposed.add(work)
      return true
    }
    if (work.operation.op === 'set' && !hasRoom) {
      work.settle(failed('disk_full', 'that of the master, or those of most replicas'))
      return true
    }
    if (needsFullLog && !this.#shrinksState(work)) {
      work.settle(failed('overloaded', 'a slave that the quorum needs is waiting for a snapshot, and its log is full'))
      return true
    }
    return this.replica.voterCount === 1 && this.#failedUnread(work)
  }

  /**
   * Whether a write deletes a stored key. Such writes are let through even if a slave's log is full. They may be the only way to make a snapshot fit
   * on that slave's disk, and there can only be as many of them as there are keys.
   */
  #shrinksState ({ bucket, operation }: WriteWork): boolean {
    try {
      return operation.op === 'delete' && this.machine.read(bucket, operation.key) !== undefined
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
      return false
    }
  }

  /**
   * Reads the old value before a write is proposed, and fails the write if the disk cannot read it. Called only if this replica is the only voter. No
   * other replica could then repair it with a snapshot, so a logged write that cannot be applied would stop the whole partition.
   */
  #failedUnread (work: WriteWork): boolean {
    try {
      this.machine.prepare(work.bucket, work.operation.key)
      return false
    } catch (error) {
      this.#failRead(work, error)
      return true
    }
  }

  #failRead (work: WriteWork | ReadWork, error: unknown): void {
    if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
    work.settle(failed('storage_failed', error.message))
    this.replica.readFailed(error.message)
  }

  /** Requests one read index for all gathered reads. */
  submitReads (nowMs: number): void {
    if (this.#reads.length === 0) return
    const { replica } = this
    const reads = this.#reads
    this.#reads = []
    if (!replica.serves || replica.master === 0) {
      const reason = replica.serves ? 'the partition has no master at the moment' : NO_STATE
      for (const work of reads) work.settle(failed(replica.serves ? 'not_master' : 'misrouted', reason))
      return
    }
    const id = this.#nextReadId++
    this.#pendingReads.push({ id, askedMs: nowMs, reads })
    replica.read(id, nowMs)
  }

  /** A command was applied. If a write waits here for this command, the write gets the result. */
  applied (result: AppliedCommand): void {
    this.#proposed.applied(result, MOVED)
  }

  /** Settles writes in the log whose deadline has passed. */
  expireProposed (nowMs: number): void {
    this.#proposed.expire(nowMs)
  }

  /** Settles requests that have waited too long: reads that wait for a read index, and writes that are not in the log yet. */
  expire (nowMs: number): void {
    for (const pending of this.#pendingReads.slice()) {
      if (nowMs >= pending.askedMs + READ_WAIT_MS_MAX && !this.replica.isMaster && this.replica.master !== 0) {
        this.#lateReadMs = nowMs
        this.readRefused(pending.id, 'this replica does not keep up')
        continue
      }
      pending.reads = pending.reads.filter((work) => {
        if (work.deadlineMs > nowMs) return true
        work.settle(failed('read_timeout', 'the master confirmed no read index in time'))
        return false
      })
      if (pending.reads.length === 0) this.#takeReads(pending.id)
    }
    if (this.#writes.length > 0) {
      this.#writes = this.#writes.filter((work) => {
        if (work.deadlineMs > nowMs) return true
        work.settle(failed('not_master', 'the mastership was being handed over, or the log was kept for a slave that catches up', this.replica.master))
        return false
      })
    }
  }

  readReady (id: number): void {
    for (const work of this.#takeReads(id)) {
      if (this.#owner.readRoomBytes > 0) this.#answer(work, 0)
      else this.#postpone(work, this.replica.group.appliedIndex)
    }
  }

  readRefused (id: number, reason = 'the mastership changed before the read was confirmed'): void {
    for (const work of this.#takeReads(id)) work.settle(failed('not_master', reason, this.replica.master))
  }

  /** Removes and returns the reads that wait for the read index `id`. There are none if they have given up. */
  #takeReads (id: number): readonly ReadWork[] {
    const pending = this.#pendingReads
    if (pending[0]?.id === id) return (pending.shift() as PendingReads).reads
    const at = pending.findIndex((each) => each.id === id)
    return at < 0 ? [] : (pending.splice(at, 1)[0] as PendingReads).reads
  }

  mastershipLost (): void {
    this.#proposed.settleAll(failed('mastership_lost', 'the mastership ended before the write was committed', this.#replica?.master))
  }

  stopped (reason: string): void {
    this.#settleAll(failed('storage_failed', reason))
  }

  retired (): void {
    this.#settleAll(failed('misrouted', 'the replica has moved to another node'))
  }

  #settleAll (answer: WorkResult): void {
    const reads = [...this.#reads, ...this.#postponed.splice(0).map(({ work }) => work), ...this.#pendingReads.flatMap(({ reads }) => reads)]
    const writes = this.#writes
    this.#reads = []
    this.#writes = []
    this.#pendingReads = []
    for (const work of reads) work.settle(answer)
    for (const work of writes) work.settle(answer)
    this.mastershipLost()
  }

  /** Answers a read. While it waited for its read index, its key may have moved to another partition. */
  #answer (work: ReadWork, ageMsMax: number): void {
    if (!this.replica.serves) { // the previous read has found the state to be damaged
      work.settle(failed('misrouted', NO_STATE))
      return
    }
    if (!this.machine.owns(work.bucket)) {
      work.settle(failed('misrouted', MOVED))
      return
    }
    try {
      const stored = this.machine.read(work.bucket, work.key)
      if (stored === undefined) work.settle({ kind: 'missing', revision: this.machine.revision, ageMsMax })
      else {
        this.#owner.readRoomBytes -= stored.value.length
        work.settle({ kind: 'value', value: stored.value, revision: stored.revision, ageMsMax })
      }
    } catch (error) {
      this.#failRead(work, error)
    }
  }
}
