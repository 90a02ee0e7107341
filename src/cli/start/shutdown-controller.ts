import { describeCause } from '../../base/index.ts'
import type { KvErrorDetail, Logger } from '../../base/index.ts'
import { SETTINGS } from '../../config/index.ts'
import type { StopSignal } from './stop-signals.ts'

/** How long the node gets to stop beyond its grace period, in ms. After that the process exits in any case. */
const STOP_MS_MAX = 10_000

export interface StoppableNode {
  /**
   * Leaves the cluster. Resolves with why the node has not left, or with undefined after `ShutdownController.onDeparted`.
   */
  leave(): Promise<KvErrorDetail | undefined>
  /** From now on the node reports that it is not ready, but keeps serving. */
  drain(): void
  stop(): Promise<void>
}

/** How the process should shut down. */
export interface StopOptions {
  /** On a signal the node leaves its cluster permanently, if the cluster allows it, instead of staying a member. */
  readonly leaves: boolean
  /**
   * How long a stopping node keeps serving while it reports "not ready", in ms, so that load balancers notice. With 0,
   * it stops immediately.
   */
  readonly drainMs: number
  /** How long the node may wait for a handover, in ms (`NodeTuning.stopGraceMs`). */
  readonly graceMs: number
  /** The minimum time that a node keeps serving after it has left its cluster, in ms. */
  readonly departedMs: number
}

/**
 * The `drainMs` of a node: the configured value, if there is one. The default gives load balancers time to notice that
 * the node is stopping. If a person at a terminal started the node, the default is 0 instead, so that Ctrl-C stops the
 * node immediately.
 */
export const drainMsOf = (configuredMs: number | undefined, isAtTerminal: boolean): number =>
  configuredMs ?? (isAtTerminal ? 0 : SETTINGS['network.drain'].default)

/** Timers and process exit, injected so that tests can fake them. */
export interface StopIo {
  readonly log: Logger
  after(ms: number, body: () => void): void
  /** Exits at once, with the code for success. */
  exit(): void
  /** Exits the process immediately, with the exit code for failure. */
  fail(reason: string): void
}

/** Shuts down a node's process, either on a signal or when the node has left its cluster. */
export class ShutdownController {
  readonly #node: StoppableNode
  readonly #options: StopOptions
  readonly #io: StopIo
  #isSignalled = false
  /** Why the node stops. Undefined until a stop is requested. */
  #reason: string | undefined
  /**
   * Whether the node is serving only until load balancers notice that it is stopping. It then no longer tries to leave
   * the cluster.
   */
  #isDraining = false
  #isStopping = false

  constructor(node: StoppableNode, options: StopOptions, io: StopIo) {
    this.#node = node
    this.#options = options
    this.#io = io
  }

  /**
   * The first signal makes the node leave or stop. While the node waits for load balancers to notice, a second signal
   * ends that wait. In all other cases, a second signal makes the process exit immediately. SIGHUP never counts as a
   * second signal, because a terminal that is closed may cause two of them: one from the shell and one from the kernel.
   */
  signal(signal: StopSignal): void {
    if (signal === 'SIGHUP' && this.#reason !== undefined) return
    if (this.#isStopping || (this.#isSignalled && !this.#isDraining)) {
      this.#io.log.warn('stopped at once, without the remaining steps', {
        reason: `${signal} while the node was already stopping`
      })
      this.#io.exit()
      return
    }
    if (this.#isSignalled) {
      this.#io.log.info('stopping: no longer waiting for load balancers', { reason: signal })
      this.#stopNow()
      return
    }
    this.#isSignalled = true
    this.#begin(signal)
    if (this.#options.leaves && !this.#isDraining) void this.#leave()
    else this.#stopAsMember()
  }

  /**
   * To be called when the node has left its cluster and no longer holds any data, whether a signal or another request
   * made it leave. Stops the node after `departedMs` or `drainMs`, whichever is longer.
   */
  onDeparted(): void {
    this.#begin('this node has left its cluster')
    this.#drain(Math.max(this.#options.departedMs, this.#options.drainMs))
  }

  /**
   * Stops the node once load balancers have had time to notice that it is not ready. The node does not leave its
   * cluster.
   */
  stop(reason: string): void {
    this.#begin(reason)
    this.#stopAsMember()
  }

  /** Logs the first reason to stop. */
  #begin(reason: string): void {
    if (this.#reason !== undefined) return
    this.#reason = reason
    this.#io.log.info('stopping', { reason })
  }

  #stopAsMember(): void {
    const { drainMs } = this.#options
    if (drainMs > 0 && !this.#isDraining)
      this.#io.log.info(
        'this node is stopping, but keeps serving until load balancers have had time to notice; a second signal ends the wait',
        { drainMs }
      )
    this.#drain(drainMs)
  }

  #drain(waitMs: number): void {
    if (this.#isDraining) return
    this.#isDraining = true
    if (waitMs === 0) {
      this.#stopNow()
      return
    }
    this.#node.drain()
    this.#io.after(waitMs, () => {
      this.#stopNow()
    })
  }

  #stopNow(): void {
    if (this.#isStopping) return
    this.#isStopping = true
    const { log, after, exit, fail } = this.#io
    const limitMs = this.#options.graceMs + STOP_MS_MAX
    after(limitMs, () => {
      fail(`stopping took longer than ${limitMs} ms`)
    })
    this.#node.stop().then(
      () => {
        log.info('stopped', { reason: this.#reason ?? '' })
        exit()
      },
      (error: unknown) => {
        fail(String(error))
      }
    )
  }

  /**
   * If the node cannot leave, it stops as a member. Its pending request to leave need not be cancelled, because that
   * expires when the process ends.
   */
  async #leave(): Promise<void> {
    const { log } = this.#io
    log.info(
      'this node is leaving its cluster and will then stop; a second signal ends the process at once, and the node then stays a member'
    )
    const failure = await this.#node.leave()
    if (failure === undefined || this.#isDraining) return
    log.warn('this node stops without having left its cluster: it stays a member', { reason: describeCause(failure) })
    this.#stopAsMember()
  }
}
