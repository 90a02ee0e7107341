import type { WriteBuffer } from '../../../core/kv/index.js'
import type { LogEntry } from '../../../../protocols/replication/index.js'
import type { GroupView } from '../../../core/replication/index.js'
import type { GroupCommit } from '../../persistence/group-commit.js'
import type { Machine } from '../state-machine/machine.js'
import type { ScheduledReplica } from './replica-schedule.js'

/**
 * Write amplification limit: once applying entries has written this many bytes more than the entries contain, the
 * node's slaves pause until the disk has caught up.
 */
const REWRITTEN_BYTES_MAX = 8 * 1024 * 1024
/**
 * A slave is not paused until it has rewritten this many bytes itself, even if the node has reached
 * `REWRITTEN_BYTES_MAX`. So one partition's backlog does not hold up the others.
 */
const OWN_BYTES_MIN = 256 * 1024
/**
 * The number of entries that a slave applies between two checks of the throttle. It falls to one once the node has
 * reached its limit.
 */
const STEP_ENTRIES = 4
/** A replica whose state is smaller than this is not throttled, because it has little data to rewrite. */
const THROTTLED_STATE_BYTES_MIN = 256 * 1024
/**
 * The most bytes of log that all paused replicas together may hold in memory. Beyond that, entries are applied without
 * pauses.
 */
const WAITING_LOG_BYTES_MAX = 64 * 1024 * 1024

interface ThrottledReplica extends ScheduledReplica {
  readonly group: GroupView
  readonly machine: Machine
}

/**
 * Keeps slaves from applying entries faster than the disk stores their results. An entry of a few bytes that changes an
 * expiry writes the whole value again. A master limits that when it proposes (`WriteAdmission`), but a slave that was
 * offline gets thousands of such entries in one message.
 */
export class ApplyThrottle {
  readonly #commit: GroupCommit
  readonly #writeBuffer: WriteBuffer
  readonly #replicas: { schedule(replica: ScheduledReplica): void }
  readonly #waiting = new Set<ThrottledReplica>()
  /** Bytes written beyond the applied entries' own size since the last pause: in total, and per slave. */
  #rewrittenBytes = 0
  #ownBytes = new WeakMap<ThrottledReplica, number>()

  constructor(commit: GroupCommit, writeBuffer: WriteBuffer, replicas: { schedule(replica: ScheduledReplica): void }) {
    this.#commit = commit
    this.#writeBuffer = writeBuffer
    this.#replicas = replicas
  }

  /** How many entries the replica may apply now. If none, it is scheduled again once the disk has caught up. */
  allowance(replica: ThrottledReplica): number {
    const { group, machine } = replica
    if (!group.hasUnapplied || group.role === 'leader' || machine.slice === undefined) return Infinity
    if (machine.storedBytes < THROTTLED_STATE_BYTES_MIN) return Infinity
    if (this.#rewrittenBytes < REWRITTEN_BYTES_MAX) return STEP_ENTRIES
    if ((this.#ownBytes.get(replica) ?? 0) < OWN_BYTES_MIN) return 1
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
    for (const replica of this.#waiting) this.#replicas.schedule(replica)
    this.#waiting.clear()
  }
}
