import { PARTITION_COUNT_MAX } from '../../base/index.js'
import type { PartitionId } from '../../base/index.js'
import type { ClientRequest } from './client-request.js'

/** A request's deadline is postponed by at most this many ms in total. */
const POSTPONED_MS_MAX = 300_000

/**
 * Remembers when each partition's master was last busy with a long program, so that requests do not time out merely
 * because they wait for one (`../replicas/LONG-PROGRAMS.md`, "Deadlines").
 */
export class BusyPartitionTracker {
  readonly #busyAtMs = new Map<PartitionId, number>()
  readonly #renewedTimeoutMsMin: number

  constructor(renewedTimeoutMsMin: number) {
    this.#renewedTimeoutMsMin = renewedTimeoutMsMin
  }

  record(partitions: readonly PartitionId[], nowMs: number): void {
    if (this.#busyAtMs.size >= 2 * PARTITION_COUNT_MAX) this.#busyAtMs.clear() // drops merged partitions
    for (const partition of partitions) this.#busyAtMs.set(partition, nowMs)
  }

  wasBusySince(partition: PartitionId, sinceMs: number): boolean {
    return (this.#busyAtMs.get(partition) ?? -Infinity) > sinceMs
  }

  /**
   * Restarts the timeout of an overdue request, if its partition was busy during that timeout.
   * @returns whether the request has a new deadline
   */
  renew(request: ClientRequest, nowMs: number): boolean {
    const { timeoutMs, deadlineMs, isWait, requester } = request
    if (!this.wasBusySince((request.batchedIn ?? request).partition, deadlineMs - timeoutMs)) return false
    if (timeoutMs < this.#renewedTimeoutMsMin || isWait || requester?.hasLeft?.() === true) return false
    if (request.postponedMs + timeoutMs > POSTPONED_MS_MAX) return false
    request.postponedMs += nowMs + timeoutMs - deadlineMs
    request.deadlineMs = nowMs + timeoutMs
    return true
  }
}
