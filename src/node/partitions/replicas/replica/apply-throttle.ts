import type { WriteBuffer } from '../../../../core/kv/index.ts'
import type { LogEntry } from '../../../../../protocols/replication/index.ts'
import type { GroupView } from '../../../../core/replication/index.ts'
import type { GroupCommit } from '../../persistence/group-commit.ts'
import type { Machine } from '../state-machine/machine.ts'
import type { ReplicaSchedule, ScheduledReplica } from './replica-schedule.ts'

/**
 * Write amplification limit: once applying entries has written this many bytes more than the entries contain, the
 * node's slaves pause until the disk has caught up.
 */
const REWRITTEN_BYTES_MAX = 8 * 1024 * 1024
/**
 * When the node exceeds its write amplification limit (`REWRITTEN_BYTES_MAX`), only slaves that contributed at least
 * this many bytes pause applying their logs. So one partition's backlog does not hold up the others. All pause at
 * `ALL_PAUSE_BYTES`, because a single entry of each of many partitions can be too much.
 */
const OWN_BYTES_MIN = 256 * 1024
const ALL_PAUSE_BYTES = 3 * REWRITTEN_BYTES_MAX
/**
 * The number of log entries that a slave applies before it checks again whether it has to pause. Once the node has
 * reached its throttling limit, the slave checks after every entry.
 */
const STEP_ENTRIES = 4
/**
 * A replica with less data than this applies its log without throttling. The throttle limits how much stored data is
 * overwritten on disk, and a small replica has little to overwrite.
 */
const THROTTLED_STATE_BYTES_MIN = 256 * 1024
/**
 * Slaves pause applying log entries while the disk is behind. This is the most bytes of unapplied log that all paused
 * replicas together may hold in memory. Beyond that, entries are applied without pauses.
 */
const WAITING_LOG_BYTES_MAX = 64 * 1024 * 1024

interface ThrottledReplica extends ScheduledReplica {
  readonly group: GroupView
  readonly machine: Machine
}

/**
 * Keeps slaves from applying entries faster than the disk stores their results. An entry of a few bytes that changes an
 * expiry makes the whole value dirty. A master limits that when it proposes (`WriteAdmission`), but a slave that was
 * offline gets thousands of such entries in one message.
 */
export class ApplyThrottle {
  readonly #commit: GroupCommit
  readonly #writeBuffer: WriteBuffer
  readonly #schedule: Pick<ReplicaSchedule, 'touch'>
  readonly #waiting = new Set<ThrottledReplica>()
  /**
   * Applying a small log entry can rewrite a large record. This counts the bytes written beyond the entries' own size,
   * since applying last paused for a disk flush. `#ownBytes` has the same count for each slave replica on this node.
   */
  #rewrittenBytes = 0
  #ownBytes = new WeakMap<ThrottledReplica, number>()

  constructor(commit: GroupCommit, writeBuffer: WriteBuffer, schedule: Pick<ReplicaSchedule, 'touch'>) {
    this.#commit = commit
    this.#writeBuffer = writeBuffer
    this.#schedule = schedule
  }

  /**
   * How many committed log entries the replica may apply now. If 0, the replica is scheduled again once the disk has
   * flushed the pending changes.
   */
  allowance(replica: ThrottledReplica): number {
    const { group, machine } = replica
    if (!group.hasUnapplied || group.role === 'leader' || machine.slice === undefined) return Infinity
    if (machine.storedBytes < THROTTLED_STATE_BYTES_MIN) return Infinity
    if (this.#rewrittenBytes < REWRITTEN_BYTES_MAX) return STEP_ENTRIES
    if ((this.#ownBytes.get(replica) ?? 0) < OWN_BYTES_MIN && this.#rewrittenBytes < ALL_PAUSE_BYTES) return 1
    if (this.#waiting.size === 0)
      this.#commit.afterUrgentFlush(() => {
        this.#resume()
      })
    this.#waiting.add(replica)
    return [...this.#waiting].reduce((sum, each) => sum + each.group.logBytes, 0) > WAITING_LOG_BYTES_MAX ? Infinity : 0
  }

  /** Calls `apply`, and counts its write amplification: the bytes that it writes beyond the size of `entries`. */
  measure(replica: ThrottledReplica, entries: readonly LogEntry[], apply: () => void): void {
    let expectedBytes = this.#writeBuffer.writtenBytes
    apply()
    if (replica.group.role === 'leader') return
    for (const { payload } of entries) expectedBytes += payload.length
    const bytes = this.#writeBuffer.writtenBytes - expectedBytes
    if (bytes <= 0) return
    this.#rewrittenBytes += bytes
    this.#ownBytes.set(replica, (this.#ownBytes.get(replica) ?? 0) + bytes)
  }

  #resume(): void {
    this.#rewrittenBytes = 0
    this.#ownBytes = new WeakMap()
    for (const replica of this.#waiting) this.#schedule.touch(replica)
    this.#waiting.clear()
  }
}
