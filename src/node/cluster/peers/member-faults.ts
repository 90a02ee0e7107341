import type { MemberId, PartitionId } from '../../../base/index.ts'
import type { ReplicaFaults } from '../../../../protocols/cluster/index.ts'

/** A node reports that its disk hangs once a flush is this late. Its groups elect other leaders much sooner. */
const REPORT_AFTER_MS = 10_000
const REPORT_EVERY_MS = 1000
/** A fault has ended if its member has not reported it for this long. */
const FORGET_MS = 5 * REPORT_EVERY_MS

type Reports<Fault> = Map<MemberId, Fault & { readonly heardMs: number }>

/** The faults that members report about themselves for as long as they last: hanging disks and faulty replicas. */
export class MemberFaults {
  /** While this node's own disk hangs, it counts no absences: one fault of many disks would make all look gone. */
  isOwnDiskHanging = false
  readonly #hangs: Reports<{ readonly sinceMs: number }> = new Map()
  readonly #replicas: Reports<{ readonly all: ReadonlySet<PartitionId>; readonly damaged: readonly PartitionId[] }> =
    new Map()
  #reportAtMs = -Infinity

  /**
   * To be called in each turn.
   * @param lateMs how late this node's current flush is
   * @returns whether it is time to tell the other members that this node's disk hangs
   */
  tick(lateMs: number, nowMs: number): boolean {
    forgetEnded(this.#hangs, nowMs)
    forgetEnded(this.#replicas, nowMs)
    this.isOwnDiskHanging = lateMs >= REPORT_AFTER_MS
    if (!this.isOwnDiskHanging || nowMs < this.#reportAtMs) return false
    this.#reportAtMs = nowMs + REPORT_EVERY_MS
    return true
  }

  recordHang(member: MemberId, lateMs: number, nowMs: number): void {
    this.#hangs.set(member, { sinceMs: nowMs - lateMs, heardMs: nowMs })
  }

  recordReport(member: MemberId, { damaged, lost, differing }: ReplicaFaults, nowMs: number): void {
    this.#replicas.set(member, { all: new Set([...damaged, ...lost, ...differing]), damaged, heardMs: nowMs })
  }

  hangsSinceMs(member: MemberId): number | undefined {
    return this.#hangs.get(member)?.sinceMs
  }

  has(partition: PartitionId, member: MemberId): boolean {
    return this.#replicas.get(member)?.all.has(partition) === true
  }

  /** Whether the replica is waiting for a repair from other replicas. Unlike a lost value, this needs no operator. */
  awaitsRepair(partition: PartitionId, member: MemberId): boolean {
    return this.#replicas.get(member)?.damaged.includes(partition) === true
  }
}

function forgetEnded(reports: Reports<object>, nowMs: number): void {
  if (reports.size === 0) return
  for (const [member, { heardMs }] of reports) if (nowMs - heardMs >= FORGET_MS) reports.delete(member)
}
