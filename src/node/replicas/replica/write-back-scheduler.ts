import { assert } from '../../../base/index.js'
import type { NodeTuning } from '../../../ports/index.js'
import type { LogBudget } from './log-budget.js'
import type { Machine } from '../state-machine/machine.js'

/**
 * A replica's write-back begins at this many dirty records. With a higher value, keys that change often are stored less
 * often. With a lower one, clients wait less for the batch that has the records.
 */
const DIRTY_COUNT_MAX = 8192
/**
 * The size limit of a node's dirty records, as a multiple of the disk's batch size (`Disk.batchBytesMax`). A small disk
 * has smaller batches, to match its smaller reserve of free space.
 */
const DIRTY_BATCHES_MAX = 4
/** Caps the elapsed time, in ms, from which a step's byte budget for encoding is computed. */
const STEP_MS_MAX = 10
/** A new write-back immediately gets this many ms' worth of encoding budget, so a small one is committed at once. */
const FIRST_STEP_MS = 2

/** The part of a replica that `WriteBackScheduler` uses to write its dirty records to the disk. */
export interface DirtyReplica {
  readonly machine: Pick<Machine, 'dirtyBytes' | 'dirtyCount'>
  /**
   * Starts to write the dirty records to the disk: either freezes them for `continueWriteBack`, or stores them at once.
   */
  beginWriteBack(): void
  /**
   * Encodes about `bytesMax` of the frozen records, and commits them after the last one.
   * @returns the bytes encoded, which are fewer only if nothing is left
   */
  continueWriteBack(bytesMax: number): number
}

/** The bytes of log entries and of dirty records that have accumulated since the last write-back began. */
interface Backlog {
  logBytes: number
  dirtyBytes: number
}

/**
 * Begins write-backs when a replica or the whole node reaches a size limit, and spreads their encoding over turns
 * (`src/node/replicas/WRITE-BACK.md`).
 */
export class WriteBackScheduler {
  readonly #budget: LogBudget
  readonly #bytesPerMs: number
  readonly #totalMax: Readonly<Backlog>
  readonly #total: Backlog = { logBytes: 0, dirtyBytes: 0 }
  readonly #backlogs = new Map<DirtyReplica, Backlog>()
  /** The replicas that may have a write-back in progress, oldest first. */
  readonly #encoding = new Set<DirtyReplica>()
  /** How many bytes of unstored changes the replicas have added since the last call of `step`. */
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

  /** Counts entries that a replica has applied, and begins its write-back if it has reached a limit of its own. */
  applied(replica: DirtyReplica, logBytes: number): void {
    const { dirtyBytes, dirtyCount } = replica.machine
    let backlog = this.#backlogs.get(replica)
    if (backlog === undefined) this.#backlogs.set(replica, (backlog = { logBytes: 0, dirtyBytes: 0 }))
    this.#growthBytes += Math.max(logBytes, dirtyBytes - backlog.dirtyBytes)
    this.#total.logBytes += logBytes
    this.#total.dirtyBytes += dirtyBytes - backlog.dirtyBytes
    backlog.logBytes += logBytes
    backlog.dirtyBytes = dirtyBytes
    if (
      backlog.logBytes >= this.#budget.unstoredBytesMax ||
      dirtyBytes >= this.#totalMax.dirtyBytes / 2 ||
      dirtyCount >= DIRTY_COUNT_MAX
    )
      replica.beginWriteBack()
  }

  /**
   * Schedules the encoding of a replica's dirty records. To be called when the replica has frozen them for a
   * write-back.
   */
  enqueue(replica: DirtyReplica): void {
    const bytesMax = FIRST_STEP_MS * this.#bytesPerMs
    if (replica.continueWriteBack(bytesMax) >= bytesMax) this.#encoding.add(replica)
  }

  /** Stops tracking a replica's unstored changes. To be called when the replica freezes, stores or drops them. */
  forget(replica: DirtyReplica): void {
    const backlog = this.#backlogs.get(replica)
    this.#total.logBytes -= backlog?.logBytes ?? 0
    this.#total.dirtyBytes -= backlog?.dirtyBytes ?? 0
    this.#backlogs.delete(replica)
    this.#encoding.delete(replica)
  }

  /**
   * Begins write-backs while the node is over its limits, and encodes the next portion of those in progress. To be
   * called in every turn, after entries have been applied.
   */
  step(nowMs: number): void {
    while (this.#total.logBytes > this.#totalMax.logBytes) this.#beginLargest('logBytes')
    while (this.#total.dirtyBytes > this.#totalMax.dirtyBytes) this.#beginLargest('dirtyBytes')
    // The budget includes the backlog's growth since the last step, so that encoding keeps up at any load.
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
