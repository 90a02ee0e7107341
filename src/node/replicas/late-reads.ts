import { failed } from './pending-request.js'
import type { PendingRead, QueueServices } from './pending-request.js'

/**
 * Linearizable reads that have met a key which has ended by the clock, but not yet by the log. Answering "missing"
 * would be wrong: after a failover to a master with a slower clock, the key would be back. So the master logs its time
 * first, once for all waiting reads, and then they are read again.
 */
export class LateReads {
  readonly #services: QueueServices
  readonly #readAgain: (work: PendingRead) => void
  #waiting: PendingRead[] = []
  #isLogging = false

  constructor(services: QueueServices, readAgain: (work: PendingRead) => void) {
    this.#services = services
    this.#readAgain = readAgain
  }

  add(work: PendingRead): void {
    this.#waiting.push(work)
    this.#log()
  }

  /**
   * An entry that is under way may have an earlier time than a new read needs, so that read waits for the next entry.
   */
  #log(): void {
    const reads = this.#waiting
    const [first] = reads
    if (this.#isLogging || first === undefined) return
    this.#waiting = []
    this.#isLogging = true
    this.#services.logTime(
      first.bucket,
      reads.reduce((least, { deadlineMs }) => Math.min(least, deadlineMs), Infinity),
      (problem) => {
        this.#isLogging = false
        for (const work of reads) {
          work.isTimeLogged = problem === undefined
          if (problem === undefined) this.#readAgain(work)
          else
            work.settle(failed('misrouted', `the key has just ended, and the master has not logged that: ${problem}`))
        }
        this.#log()
      }
    )
  }
}
