/** Milliseconds between two calls of `GracefulShutdown.proceed`. */
export const SHUTDOWN_CHECK_MS = 10
/** Maximum time in ms that a stopping node spends on leadership transfers. */
const LEADERSHIP_TRANSFER_MS_MAX = 2000
/**
 * Timeout in ms for pending requests to finish and the disk to be flushed. It applies twice: before and after the node
 * announces its stop.
 */
const FINISH_MS_MAX = 2000
/** Milliseconds to wait after announcing the stop, so that the messages reach the other members. */
const ANNOUNCE_MS = 100

/** The node that stops: a `NodeDriver`. */
export interface StoppingNode {
  readonly isHandoverPending: boolean
  readonly canTransferLeadership: boolean
  readonly settled: boolean
  drain(): void
  transferLeadership(): void
  announceStop(): void
}

interface Step {
  /** A description of this shutdown step, for the log. */
  readonly name: string
  begin(): void
  isOver(elapsedMs: number): boolean
}

/**
 * A graceful stop: replicas that a quorum needs are handed over and leadership is transferred, while all requests are
 * still served. Then client connections are closed, the last requests are served, the other members are informed, and
 * the disk is flushed. Real nodes and the simulator's nodes stop in the same steps.
 */
export class GracefulShutdown {
  readonly #steps: Step[]
  readonly #onStep: (name: string) => void
  #stepSinceMs: number

  /**
   * @param closeClients stops accepting clients, and returns a function that tells whether all client connections are
   * closed. The caller must enforce its own time limit, because `GracefulShutdown` waits indefinitely.
   * @param onStep is called with the name of each step when that step begins
   * @param hasOthers false for a lone node, which has no other members to announce its stop to
   */
  constructor(
    node: StoppingNode,
    closeClients: () => () => boolean,
    nowMs: number,
    onStep: (name: string) => void = () => {},
    hasOthers = true
  ) {
    let areClientsGone = (): boolean => false
    const nothing = (): void => {}
    this.#steps = [
      {
        name: 'checking that no quorum depends on this node',
        begin: () => {
          node.drain()
        },
        isOver: () => !node.isHandoverPending
      },
      {
        name: 'transferring leadership',
        begin: () => {
          node.transferLeadership()
        },
        isOver: (elapsedMs) => !node.canTransferLeadership || elapsedMs >= LEADERSHIP_TRANSFER_MS_MAX
      },
      {
        name: 'closing the connections of clients',
        begin: () => {
          areClientsGone = closeClients()
        },
        isOver: () => areClientsGone()
      },
      { name: 'finishing requests', begin: nothing, isOver: (elapsedMs) => node.settled || elapsedMs >= FINISH_MS_MAX },
      {
        name: 'telling the other members',
        begin: () => {
          node.announceStop()
        },
        isOver: (elapsedMs) => !hasOthers || elapsedMs >= ANNOUNCE_MS
      },
      { name: 'flushing the disk', begin: nothing, isOver: (elapsedMs) => node.settled || elapsedMs >= FINISH_MS_MAX }
    ]
    this.#stepSinceMs = nowMs
    this.#onStep = onStep
    this.#beginStep()
  }

  /**
   * Advances the shutdown: starts its next step whenever the current one is over. Returns true once the last step is
   * over and the process may exit.
   */
  proceed(nowMs: number): boolean {
    for (let [step] = this.#steps; step !== undefined; [step] = this.#steps) {
      if (!step.isOver(nowMs - this.#stepSinceMs)) return false
      this.#steps.shift()
      this.#stepSinceMs = nowMs
      this.#beginStep()
    }
    return true
  }

  #beginStep(): void {
    const [step] = this.#steps
    if (step === undefined) return
    this.#onStep(step.name)
    step.begin()
  }
}
