import type { Fitness } from '../../../core/replication/index.ts'
import type { PeersContext } from './context.ts'

/** Milliseconds between the test writes that show whether a slow disk has recovered. */
const PROVE_DISK_EVERY_MS = 500

/**
 * Tells the Raft groups whether this node is fast enough to be a leader. While it is not, this class flushes the disk
 * regularly, to detect when the disk is fast again.
 */
export class FitnessReporter {
  readonly #node: PeersContext
  #fitness: Fitness = 'fit'
  #proveDiskAtMs = 0

  constructor(node: PeersContext) {
    this.#node = node
  }

  /** To be called several times a second. */
  report(isDraining: boolean, nowMs: number): void {
    const { log, replicas, commit } = this.#node
    const { fitness } = this.#node.fitnessMonitor
    if (fitness === 'fit' && this.#fitness === 'fit' && !isDraining) return
    if (fitness === 'unfit' && this.#fitness === 'fit')
      log.warn(
        'the disk or the event loop of this node does not keep up: its masterships move to other nodes if possible'
      )
    if (fitness === 'fit' && !isDraining) log.info('this node has kept up for a while, and takes masterships again')
    this.#fitness = fitness
    // A node that is draining before a shutdown reports the fitness `recovering` even if it is fit, so that masters do
    // not count on its replicas when they plan moves (`nextStep`).
    replicas.setFitness(fitness === 'fit' && isDraining ? 'recovering' : fitness, nowMs)
    if (fitness === 'fit' || nowMs < this.#proveDiskAtMs) return
    this.#proveDiskAtMs = nowMs + PROVE_DISK_EVERY_MS
    commit.afterUrgentFlush(() => {})
  }
}
