import { failed } from './pending-request.js'
import type { PendingRead, QueueServices } from './pending-request.js'

/**
 * Holds linearizable reads that found a key which has expired by the clock, but not yet by the log. Returning "missing"
 * would be wrong: after a failover to a master with a slower clock, the key would be back. So the master logs its time
 * first, once for all waiting reads, and then the reads are retried.
 */
export class ExpiryReadBarrier {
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
   * Logs the master's time. An entry in flight may have an earlier time than a new read needs, so that read waits for
   * the next entry.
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
      (error) => {
        this.#isLogging = false
        for (const work of reads) {
          work.isTimeLogged = error === undefined
          if (error === undefined) this.#readAgain(work)
          else work.settle(failed('misrouted', `the key has just ended, and the master has not logged that: ${error}`))
        }
        this.#log()
      }
    )
  }
}
