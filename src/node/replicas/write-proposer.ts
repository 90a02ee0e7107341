import type { Bucket, Generation, MemberId, PeerId } from '../../base/index.js'
import { DecodeError, lastingBytes } from '../../base/index.js'
import { placeOf, valueBytesOf } from '../../core/kv/index.js'
import type { AppliedCommand } from '../../core/kv/index.js'
import { commandSizeGuess, definitionOf, encodeCommandEntry, writeValueBytes } from '../../../protocols/kv/index.js'
import type { Command, CommandEntry, Transaction } from '../../../protocols/kv/index.js'
import { DiskError } from '../../ports/index.js'
import type { KvMachine } from './kv-machine.js'
import { AwaitedResults } from './awaited-results.js'
import { IdempotencyReserve } from './idempotency-reserve.js'
import type { LargeWrites } from './large-writes.js'
import { failed, failUnreadable, MOVED } from './pending-request.js'
import type { PendingWrite, QueueServices, RequestResult } from './pending-request.js'
import type { PartitionClock, Stamp } from './partition-clock.js'
import type { Replica } from './replica.js'
import { hasIdempotencyKey, needsRoom, needsTime } from './write-needs.js'

/** The maximum number of commands in one log entry. */
const ENTRY_COMMANDS_MAX = 1024
/**
 * No more commands are added to a log entry once its commands take this many bytes. Heartbeats have to wait while an
 * entry is sent, so large values are sent one by one.
 */
const ENTRY_BYTES_MAX = 256 * 1024
/**
 * Writes wait while the transactions that are in the log, and not applied yet, touch this many bytes of stored values.
 * A short transaction can name 256 values of 1 MiB. Each replica reads them all without a pause, and the results hold
 * those that are returned.
 */
const UNAPPLIED_READ_BYTES_MAX = 16 * 1024 * 1024

/** The stored values that a transaction touches. */
interface Touched {
  readonly readBytes: number
  /** The bytes of those among them that it returns or writes again. */
  readonly keptBytes: number
  /** Whether the outcome may depend on the time, because one of them may have ended since the time was last logged. */
  readonly mayHaveEnded: boolean
}

const NOTHING_TOUCHED: Touched = { readBytes: 0, keptBytes: 0, mayHaveEnded: false }

/** The replica that proposes the writes, and its state machine. `RequestQueue` implements this interface. */
interface ProposingQueue {
  readonly replica: Replica
  readonly machine: KvMachine
  readonly clock: PartitionClock
}

/** What all partitions of the node share. */
interface WriteLimits {
  readonly largeWrites: Pick<LargeWrites, 'admits'>
  readonly services: Pick<QueueServices, 'revokedEpoch'>
}

/**
 * Turns clients' writes to one partition into log entries. Writes wait here until `submit`
 * proposes them, many in one entry. They then wait in `AwaitedResults` until the entry is applied.
 */
export class WriteProposer {
  readonly #queue: ProposingQueue
  readonly #limits: WriteLimits
  #writes: PendingWrite[] = []
  readonly #proposed = new AwaitedResults()
  /** Undefined until this master gets an idempotency key. */
  #reserve: IdempotencyReserve | undefined
  /** The index of the newest entry with a write that needs the time. */
  #timedIndex = 0
  /** Where the log ended when this master first proposed writes. Undefined until then. */
  #inheritedIndex: number | undefined
  /**
   * The bytes of stored values that the transactions up to this index touch, counted since all earlier ones were last
   * applied.
   */
  #reading = { index: 0, bytes: 0 }

  constructor(queue: ProposingQueue, limits: WriteLimits) {
    this.#queue = queue
    this.#limits = limits
  }

  /** The number of writes that are not in the log yet. */
  get waitingCount(): number {
    return this.#writes.length
  }

  /** The number of writes that are in the log and have no result yet. */
  get proposedCount(): number {
    return this.#proposed.count
  }

  /**
   * Whether new writes have to wait: until slaves have caught up, or until transactions that touch many large values
   * are applied.
   */
  holdsWrites(nowMs: number): boolean {
    return this.#unappliedReadBytes >= UNAPPLIED_READ_BYTES_MAX || this.#queue.replica.holdsWrites(nowMs)
  }

  get #unappliedReadBytes(): number {
    return this.#queue.replica.group.appliedIndex < this.#reading.index ? this.#reading.bytes : 0
  }

  add(work: PendingWrite): void {
    this.#writes.push(work)
  }

  /** Removes and returns the writes that are not in the log yet. The caller has to answer them. */
  takeWaiting(): readonly PendingWrite[] {
    const writes = this.#writes
    this.#writes = []
    return writes
  }

  /**
   * Proposes the waiting writes, in as few log entries as possible. Refuses them if the replica is not the master (the
   * Raft leader).
   */
  submit(nowMs: number): void {
    if (this.#writes.length === 0) return
    const { replica } = this.#queue
    if (!replica.isMaster) {
      for (const work of this.takeWaiting()) work.settle(notMaster(replica.master))
      return
    }
    this.#inheritedIndex ??= replica.group.lastIndex
    while (this.#writes.length > 0 && !this.holdsWrites(nowMs)) {
      const accepted = this.#proposeSome(nowMs)
      if (!accepted) return
    }
  }

  /**
   * Proposes one log entry of waiting writes.
   * @returns false if the writes have to wait, because mastership is being handed over
   */
  #proposeSome(nowMs: number): boolean {
    const { replica } = this.#queue
    const taken: PendingWrite[] = []
    const origins = new Map<PeerId, { peer: PeerId; generation: Generation; floor: number; commands: Command[] }>()
    const { hasRoom, needsFullLog } = replica.group
    let bytes = 0
    const readBytesBefore = this.#unappliedReadBytes
    let readBytes = readBytesBefore
    let used = 0
    let stamp: Stamp | undefined
    for (const work of this.#writes) {
      if (taken.length === ENTRY_COMMANDS_MAX || bytes >= ENTRY_BYTES_MAX || readBytes >= UNAPPLIED_READ_BYTES_MAX)
        break
      const known = origins.get(work.peer)
      if (known !== undefined && known.generation !== work.generation) break
      used++
      if (this.#settledEarly(work, hasRoom, needsFullLog)) continue
      const command = { sequence: work.sequence, write: work.operation }
      const { write } = command
      const stored = write.op === 'transaction' ? this.#touchedBy(write.transaction, work.bucket) : NOTHING_TOUCHED
      if (!this.#limits.largeWrites.admits(writeValueBytes(write) + stored.keptBytes, nowMs)) {
        work.settle(failed('overloaded', 'the master is short of memory, and takes only a few large values'))
        continue
      }
      if (stored.mayHaveEnded || needsTime(write)) {
        stamp ??= this.#stamp(nowMs)
        if (stamp === undefined) {
          work.settle(
            failed('misrouted', "the master does not know the time yet: it has heard too few members' clocks")
          )
          continue
        }
      }
      if (write.op === 'transaction' && this.#lacksReserve(work, write.transaction, stored, nowMs)) continue
      bytes +=
        write.op === 'set'
          ? write.key.length + write.value.length
          : write.op === 'delete'
            ? write.key.length
            : commandSizeGuess(command) + stored.keptBytes
      readBytes += stored.readBytes
      taken.push(work)
      if (known === undefined)
        origins.set(work.peer, { peer: work.peer, generation: work.generation, floor: work.floor, commands: [command] })
      else {
        known.commands.push(command)
        if (work.floor > known.floor) known.floor = work.floor
      }
    }
    if (taken.length > 0) {
      const proposal = replica.propose(
        'commands',
        this.#encode([...origins.values()], stamp, nowMs),
        !this.#queue.machine.isWatched
      )
      if (proposal.kind === 'refused') {
        if (proposal.reason === 'transferring') {
          this.#writes = [...taken, ...this.#writes.slice(used)]
          return false
        }
        this.#writes.splice(0, used)
        const answer =
          proposal.reason === 'overloaded'
            ? failed('overloaded', 'too many bytes wait for a quorum')
            : notMaster(replica.master)
        for (const work of taken) work.settle(answer)
        return true
      }
      for (const work of taken) this.#proposed.add(work)
      if (readBytes > readBytesBefore) this.#reading = { index: proposal.index, bytes: readBytes }
    }
    this.#writes.splice(0, used)
    return true
  }

  /**
   * An entry carries the time only if one of its writes needs it, or if something in the partition is going to end.
   * @param needed the time with which such a write was accepted. It is not read again, because it may have become
   * unknown since
   */
  #encode(origins: CommandEntry['origins'], needed: Stamp | undefined, nowMs: number): Uint8Array {
    const {
      replica: { group },
      machine
    } = this.#queue
    if (needed !== undefined) this.#timedIndex = group.lastIndex + 1
    const isStamped = machine.counts.expiryBytes > 0 || group.appliedIndex < this.#timedIndex
    return lastingBytes(encodeCommandEntry(isStamped ? { origins, ...(needed ?? this.#stamp(nowMs)) } : { origins }))
  }

  #stamp(nowMs: number): Stamp | undefined {
    return this.#queue.clock.stamp(this.#queue.machine.counts.timeMs, nowMs)
  }

  /**
   * Reads the values that a transaction touches, up to the limit at which it is the last one to be proposed anyway.
   * Small and missing values are then in the cache when the entry is applied. Values that unapplied entries write are
   * not seen. So until a new master has applied its predecessors' entries, any key may have ended. Plain writes never
   * need the time.
   */
  #touchedBy({ database, checks, operations }: Transaction, bucket: Bucket): Touched {
    const { machine, replica } = this.#queue
    const stored = {
      readBytes: 0,
      keptBytes: 0,
      mayHaveEnded: replica.group.appliedIndex < (this.#inheritedIndex ?? 0)
    }
    const read = (key: Uint8Array, isKept: boolean): void => {
      if (stored.readBytes >= UNAPPLIED_READ_BYTES_MAX) return
      const { record, text } = placeOf(machine.counts, bucket, database, key)
      const found = machine.peekRecord(bucket, record, text)
      const bytes = valueBytesOf(found)
      if ((found?.expiresAtMs ?? 0) > machine.counts.timeMs) stored.mayHaveEnded = true
      stored.readBytes += bytes
      if (isKept) stored.keptBytes += bytes
    }
    try {
      for (const { op, key } of operations) {
        const { foundBytes } = definitionOf(op)
        read(key, foundBytes === 'returned' || foundBytes === 'rewritten')
      }
      for (const { key } of checks) read(key, false)
    } catch (error) {
      // These two are dealt with when the entry is applied.
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
    }
    return stored
  }

  /**
   * Handles a write that needs no log entry, or cannot have one. If the same command is already in the log, the write
   * waits for its result. The write is answered immediately if it is a retry whose result is still stored, its key is
   * in another partition, it was judged by an outdated map, a disk or a slave's log is full, or the key's old value
   * cannot be read.
   * @returns false if the write needs a log entry
   */
  #settledEarly(work: PendingWrite, hasRoom: boolean, needsFullLog: boolean): boolean {
    const result = this.#queue.machine.lookup(work.peer, work.generation, work.sequence)
    if (result !== undefined) {
      work.settle({ kind: 'result', result })
      return true
    }
    if (!this.#queue.machine.owns(work.bucket)) {
      work.settle(failed('misrouted', MOVED))
      return true
    }
    if (this.#proposed.has(work)) {
      this.#proposed.add(work)
      return true
    }
    if (work.epoch < this.#limits.services.revokedEpoch) {
      work.settle(failed('misrouted', 'the node that was asked has not heard of the last revocation yet'))
      return true
    }
    // An idempotency key takes room too. It may come with a write that deletes a stored key, as it does from the client
    // and the command line.
    if (!hasRoom && (needsRoom(work.operation) || (hasIdempotencyKey(work.operation) && !this.#shrinksState(work)))) {
      work.settle(this.#firstResult(work) ?? failed('disk_full', 'that of the master, or those of most replicas'))
      return true
    }
    if (needsFullLog && !this.#shrinksState(work)) {
      work.settle(
        this.#firstResult(work) ??
          failed('overloaded', 'a slave that the quorum needs is waiting for a snapshot, and its log is full')
      )
      return true
    }
    return this.#queue.replica.voterCount === 1 && this.#failedUnread(work)
  }

  /** Refuses a write whose idempotency key would take room that is kept for other clients. */
  #lacksReserve(work: PendingWrite, transaction: Transaction, { keptBytes }: Touched, nowMs: number): boolean {
    const { client } = work
    if (client === undefined) return false
    const {
      machine,
      replica: {
        group: { appliedIndex, lastIndex }
      }
    } = this.#queue
    this.#reserve ??= new IdempotencyReserve()
    if (
      this.#reserve.admits(
        client,
        transaction,
        keptBytes,
        { storedBytes: machine.counts.idempotencyBytes, appliedIndex, lastIndex },
        nowMs
      )
    )
      return false
    work.settle(
      this.#firstResult(work) ??
        failed('overloaded', 'the partition keeps as many idempotency keys of this client as it can')
    )
    return true
  }

  /** The result that a write's idempotency key has already. A retry must get it even if the log takes no new writes. */
  #firstResult({ bucket, operation }: PendingWrite): RequestResult | undefined {
    try {
      const result =
        operation.op === 'transaction' ? this.#queue.machine.firstResult(bucket, operation.transaction) : undefined
      return result === undefined ? undefined : { kind: 'result', result }
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
      return undefined
    }
  }

  /**
   * Whether a write deletes a stored key. Such writes are let through even if a slave's log is full. They may be the
   * only way to make a snapshot fit on that slave's disk, and there can only be as many of them as there are keys.
   */
  #shrinksState({ bucket, operation }: PendingWrite): boolean {
    try {
      const { machine } = this.#queue
      if (operation.op === 'clear') return machine.keyCount > machine.counts.clearedCount
      if (operation.op !== 'transaction')
        return operation.op === 'delete' && machine.read(bucket, operation.key) !== undefined
      const { database, operations } = operation.transaction
      return (
        !needsRoom(operation) &&
        operations.some(({ op, key }) => definitionOf(op).isWrite && machine.read(bucket, key, database) !== undefined)
      )
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof DecodeError)) throw error
      return false
    }
  }

  /**
   * Reads the old value before a write is proposed, and fails the write if the disk cannot read it. Called only if this
   * replica is the only voter. No other replica could then repair it with a snapshot, so a logged write that cannot be
   * applied would stop the whole partition.
   */
  #failedUnread(work: PendingWrite): boolean {
    try {
      this.#queue.machine.prepare(work.bucket, work.operation)
      return false
    } catch (error) {
      failUnreadable(work, error, this.#queue.replica)
      return true
    }
  }

  /** Passes the result of an applied command to the write that waits for it, if there is one. */
  applied(result: AppliedCommand): void {
    this.#proposed.applied(result, MOVED)
  }

  /** Fails the writes whose deadline has passed before they got into the log. */
  expireWaiting(nowMs: number): void {
    if (this.#writes.length === 0) return
    this.#writes = this.#writes.filter((work) => {
      if (work.deadlineMs > nowMs) return true
      work.settle(
        failed(
          'not_master',
          'the mastership was being handed over, or writes waited for a slave that catches up or for large values',
          this.#queue.replica.master
        )
      )
      return false
    })
  }

  /** Fails the writes in the log whose deadline has passed. */
  expireProposed(nowMs: number): void {
    this.#proposed.expire(nowMs)
  }

  /**
   * Called when the mastership has ended. Gives this answer to all writes that are in the log and have no result yet.
   */
  settleProposed(answer: RequestResult): void {
    this.#reading = { index: 0, bytes: 0 } // the next master may remove those entries
    this.#inheritedIndex = undefined
    this.#proposed.settleAll(answer)
  }
}

/** The reason is what a client reads if its deadline passes before there is a master. */
function notMaster(master: MemberId | undefined): RequestResult {
  return failed(
    'not_master',
    master === undefined ? 'the partition has no master at the moment' : 'the replica that was asked is not the master',
    master
  )
}
