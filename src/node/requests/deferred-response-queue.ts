import type { Scheduler } from '../../ports/index.js'
import type { CompletedRequest, MeteredRequest, RequestMeter } from './request-meter.js'

/**
 * Defers responses to clients to the end of the turn: each response is a system call, and disk and network work should
 * start first.
 */
export class DeferredResponseQueue {
  /** When this turn's first input arrived. The latency of the turn's requests is measured from this time. */
  arrivedMs = 0
  readonly #meter: RequestMeter
  #responses: Array<CompletedRequest & { readonly callback: (response: never) => void }> = []

  constructor(meter: RequestMeter) {
    this.#meter = meter
  }

  /** Wraps `callback` so that it receives the response to `request` at the end of the turn. */
  defer<Result>(callback: (response: Result) => void, request: MeteredRequest): (response: Result) => void {
    const { arrivedMs } = this
    return (response) => {
      this.#responses.push({ callback, response, request, arrivedMs })
    }
  }

  /** Delivers the deferred responses. To be called at the end of each turn. */
  deliver(
    { scheduler, stopwatch }: { readonly scheduler: Scheduler; readonly stopwatch?: () => number },
    nowMs: number
  ): void {
    if (this.#responses.length === 0) return
    const responses = this.#responses
    this.#responses = []
    this.#meter.record(responses, stopwatch?.() ?? nowMs)
    scheduler.whenSent(() => {
      for (const { callback, response } of responses) callback(response as never)
    })
  }
}
