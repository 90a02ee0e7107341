/** ms between two calls of `Shutdown.proceed`. */
export const SHUTDOWN_CHECK_MS = 10
/** Maximum time in ms that a stopping node spends handing over its masterships. */
const HAND_OVER_MS_MAX = 2000
/** Maximum time in ms to wait until no request is waiting and the disk is flushed. The node waits twice: before and after it announces its stop. */
const FINISH_MS_MAX = 2000
/** ms to wait after announcing the stop, so that the messages reach the other members. */
const ANNOUNCE_MS = 100

/** The node that stops: a `NodeDriver`. */
export interface StoppingNode {
  readonly canHandOver: boolean
  readonly settled: boolean
  handOver (): void
  announceStop (): void
}

interface Step {
  begin (): void
  isOver (elapsedMs: number): boolean
}

/**
 * A graceful stop: masterships are handed over first, while all requests are still served. Then client connections are closed, the last requests are
 * answered, the other members are informed, and the disk is flushed. Real nodes and the simulator's nodes stop in the same steps.
 */
export class Shutdown {
  readonly #steps: Step[]
  #stepSinceMs: number

  /**
   * @param closeClients stops accepting clients, and returns a function that tells whether all client connections are closed. The caller must enforce
   * its own time limit, because `Shutdown` waits indefinitely.
   */
  constructor (node: StoppingNode, closeClients: () => () => boolean, nowMs: number) {
    let areClientsGone = (): boolean => false
    const nothing = (): void => {}
    this.#steps = [
      { begin: nothing, isOver: (elapsedMs) => !node.canHandOver || elapsedMs >= HAND_OVER_MS_MAX },
      { begin: () => { areClientsGone = closeClients() }, isOver: () => areClientsGone() },
      { begin: nothing, isOver: (elapsedMs) => node.settled || elapsedMs >= FINISH_MS_MAX },
      { begin: () => { node.announceStop() }, isOver: (elapsedMs) => elapsedMs >= ANNOUNCE_MS },
      { begin: nothing, isOver: (elapsedMs) => node.settled || elapsedMs >= FINISH_MS_MAX }
    ]
    this.#stepSinceMs = nowMs
    node.handOver()
  }

  /** Starts the next step whenever the current one is over. Returns true once the last step is over and the process may exit. */
  proceed (nowMs: number): boolean {
    for (let [step] = this.#steps; step !== undefined; [step] = this.#steps) {
      if (!step.isOver(nowMs - this.#stepSinceMs)) return false
      this.#steps.shift()
      this.#stepSinceMs = nowMs
      this.#steps[0]?.begin()
    }
    return true
  }
}
