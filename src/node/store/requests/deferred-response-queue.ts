import type { Scheduler } from '../../../ports/index.ts'
import type { CompletedRequest, MeteredRequest, RequestMeter } from './request-meter.ts'

/**
 * Defers responses to clients to the end of the current turn. Each response is a system call, and disk and network work
 * should start first.
 */
export class DeferredResponseQueue {
  /**
   * When the first request of the current turn arrived. The latency of all requests of that turn is
   * measured from this time.
   */
  arrivedMs = 0
  readonly #meter: RequestMeter
  #responses: Array<CompletedRequest & { readonly callback: (response: never) => void }> = []

  constructor(meter: RequestMeter) {
    this.#meter = meter
  }

  /** Wraps `callback` so that it receives the response to `request` only at the end of the current turn. */
  defer<Result>(callback: (response: Result) => void, request: MeteredRequest): (response: Result) => void {
    const { arrivedMs } = this
    return (response) => {
      this.#responses.push({ callback, response, request, arrivedMs })
    }
  }

  /**
   * Passes the queued responses to their callbacks, once this turn's messages have been sent. To be called at the end
   * of each turn.
   */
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
