import { assert } from '../../../../base/index.ts'
import type { NodeTuning } from '../../../../ports/index.ts'
import type { LogBudget } from './log-budget.ts'
import type { Machine } from '../state-machine/machine.ts'

/**
 * A replica starts writing its dirty records (applied, but not on disk yet) once it has this many. With a higher value,
 * keys that change often are stored less often. With a lower one, clients wait less for the disk batch that has the
 * records.
 */
const DIRTY_COUNT_MAX = 8192
/**
 * The size limit of a node's dirty records, as a multiple of the disk's batch size (`Disk.batchBytesMax`). A small disk
 * has smaller batches, to match its smaller reserve of free space.
 */
const DIRTY_BATCHES_MAX = 4
/**
 * Dirty records are encoded for the disk in steps, and each step's byte budget grows with the time since the previous
 * step. At most this many ms of that time count.
 */
const STEP_MS_MAX = 10
/**
 * When a replica begins to write its dirty records to disk, it may encode about this many ms' worth of them
 * immediately. So a small write-back is committed at once.
 */
const FIRST_STEP_MS = 2

/** The part of a replica that `WriteBackScheduler` uses to write its dirty records to the disk. */
export interface DirtyReplica {
  readonly machine: Pick<Machine, 'dirtyBytes' | 'dirtyCount'>
  /**
   * Starts to write the records that have changed only in memory to the disk. Either sets them aside for
   * `continueWriteBack` to encode gradually, or stores them at once.
   */
  beginWriteBack(): void
  /**
   * Encodes about `bytesMax` more of the records that `beginWriteBack` has set aside. After the last record, adds them
   * all to the next disk batch.
   * @returns the bytes encoded, which are fewer than `bytesMax` only if nothing is left
   */
  continueWriteBack(bytesMax: number): number
}

/**
 * The bytes of log entries, and of records changed only in memory (dirty), that have accumulated since the last
 * write-back of such records to disk began.
 */
interface Backlog {
  logBytes: number
  dirtyBytes: number
}

/**
 * Schedules write-backs, which store a replica's in-memory changes on disk. Begins one when a replica or the whole node
 * reaches a size limit, and spreads its encoding over several turns (`src/node/partitions/replicas/WRITE-BACK.md`).
 */
export class WriteBackScheduler {
  readonly #budget: LogBudget
  readonly #bytesPerMs: number
  readonly #totalMax: Readonly<Backlog>
  readonly #total: Backlog = { logBytes: 0, dirtyBytes: 0 }
  readonly #backlogs = new Map<DirtyReplica, Backlog & { exemptBytes: number }>()
  /**
   * The replicas that may be in the middle of a write-back (encoding their in-memory changes for the disk), oldest
   * first.
   */
  readonly #encoding = new Set<DirtyReplica>()
  /**
   * How many bytes of applied changes that are not on disk yet the replicas have added since the last call of `step`.
   */
  #growthBytes = 0
  #steppedMs = 0

  /** @param batchBytesMax the size at which a disk batch should be written (`Disk.batchBytesMax`) */
  constructor(
    tuning: Pick<NodeTuning, 'logMemoryBytes' | 'writeBackBytesPerMs'>,
    budget: LogBudget,
    batchBytesMax: number
  ) {
    this.#budget = budget
    this.#bytesPerMs = tuning.writeBackBytesPerMs
    this.#totalMax = {
      logBytes: budget.allUnstoredBytesMax,
      dirtyBytes: Math.min(tuning.logMemoryBytes / 2, DIRTY_BATCHES_MAX * batchBytesMax)
    }
  }

  get nextDeadlineMs(): number {
    return this.#encoding.size === 0 ? Infinity : this.#steppedMs + 1
  }

  /**
   * To be called after a replica has applied `logBytes` of log entries. Starts writing its dirty records to the disk if
   * it has reached one of the per-replica limits on unwritten changes.
   */
  applied(replica: DirtyReplica, logBytes: number): void {
    const { dirtyBytes, dirtyCount } = replica.machine
    let backlog = this.#backlogs.get(replica)
    if (backlog === undefined) this.#backlogs.set(replica, (backlog = { logBytes: 0, dirtyBytes: 0, exemptBytes: 0 }))
    this.#growthBytes += Math.max(logBytes, dirtyBytes - backlog.dirtyBytes)
    // The most that small entries have made dirty at once counts only towards the node's limit. Otherwise every change
    // of a part of the largest value would store that value.
    backlog.exemptBytes = Math.max(backlog.exemptBytes, dirtyBytes - backlog.dirtyBytes - logBytes)
    this.#total.logBytes += logBytes
    this.#total.dirtyBytes += dirtyBytes - backlog.dirtyBytes
    backlog.logBytes += logBytes
    backlog.dirtyBytes = dirtyBytes
    if (
      backlog.logBytes >= this.#budget.unstoredBytesMax ||
      dirtyBytes - backlog.exemptBytes >= this.#totalMax.dirtyBytes / 2 ||
      dirtyCount >= DIRTY_COUNT_MAX
    )
      replica.beginWriteBack()
  }

  /**
   * Schedules the step-by-step encoding of a replica's dirty records for the disk. To be called when the replica has
   * begun a write-back, and has made those records immutable.
   */
  enqueue(replica: DirtyReplica): void {
    const bytesMax = FIRST_STEP_MS * this.#bytesPerMs
    if (replica.continueWriteBack(bytesMax) >= bytesMax) this.#encoding.add(replica)
  }

  /**
   * Stops tracking a replica's applied changes that are not on disk yet. To be called when the replica has taken them
   * for writing, has written them, or has discarded them.
   */
  forget(replica: DirtyReplica): void {
    const backlog = this.#backlogs.get(replica)
    this.#total.logBytes -= backlog?.logBytes ?? 0
    this.#total.dirtyBytes -= backlog?.dirtyBytes ?? 0
    this.#backlogs.delete(replica)
    this.#encoding.delete(replica)
  }

  /**
   * Begins write-backs (storing a replica's in-memory changes on disk) while the node has too many log bytes or
   * unstored bytes, and encodes the next portion of the write-backs in progress. To be called in every turn, after
   * entries have been applied.
   */
  step(nowMs: number): void {
    while (this.#total.logBytes > this.#totalMax.logBytes) this.#beginLargest('logBytes')
    while (this.#total.dirtyBytes > this.#totalMax.dirtyBytes) this.#beginLargest('dirtyBytes')
    // The bytes of dirty records to encode now. This includes the growth of the backlog since the last call, so that
    // encoding keeps up at any load.
    let bytesLeft = this.#growthBytes + Math.min(nowMs - this.#steppedMs, STEP_MS_MAX) * this.#bytesPerMs
    this.#growthBytes = 0
    this.#steppedMs = nowMs
    for (const replica of this.#encoding) {
      bytesLeft -= replica.continueWriteBack(bytesLeft)
      if (bytesLeft <= 0) return
      this.#encoding.delete(replica)
    }
  }

  #beginLargest(measure: keyof Backlog): void {
    const [replica] = [...this.#backlogs].reduce((most, each) => (each[1][measure] > most[1][measure] ? each : most))
    replica.beginWriteBack()
    assert(!this.#backlogs.has(replica), 'a write-back takes the whole backlog of its replica')
  }
}
