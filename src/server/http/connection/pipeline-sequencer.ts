import type { KvErrorDetail } from '../../../base/index.ts'

/**
 * An HTTP request, possibly pipelined with others on the same connection. Only consecutive safe requests run
 * concurrently (RFC 9112 section 9.3.2), so writes take effect in their order, whatever their keys.
 */
export interface OrderedRequest {
  /** Whether the request changes nothing. */
  readonly isSafe: boolean
  /** Whether the request works on keys, and not on the cluster. */
  readonly isOnKeys: boolean
  /** Starts the request's work. Set only while the request waits for earlier ones. */
  waiting: (() => void) | undefined
  /** Whether the node may have begun to work on the request. */
  isBegun: boolean
  /** Runs a step of the work. If the step throws, this request fails, and other requests are not affected. */
  run(step: () => void): void
  fail(detail: KvErrorDetail): void
}

/**
 * Maximum number of requests of one connection that run concurrently. This also bounds the search for runnable requests
 * after each response. A bound is needed because node:http accepts any number of pipelined requests.
 */
const CONCURRENT_MAX = 128

/** The pending requests of one connection, in the order in which they arrived. */
export class PipelineSequencer {
  readonly #pending: OrderedRequest[] = []
  #waitingCount = 0

  enter(request: OrderedRequest): void {
    this.#pending.push(request)
  }

  /**
   * Calls `step`, which executes the request, as soon as no earlier request of the connection has to finish
   * first. Without pipelining, `step` is called immediately.
   */
  begin(request: OrderedRequest, step: () => void): void {
    if (this.#mayBegin(request)) {
      request.isBegun = true
      step()
    } else {
      request.waiting = step
      this.#waitingCount++
    }
  }

  /** Removes a request that has its response or was abandoned, and begins the pipelined requests that waited for it. */
  leave(request: OrderedRequest): void {
    if (this.#pending.at(-1) === request) this.#pending.pop()
    else {
      const index = this.#pending.indexOf(request)
      if (index >= 0) this.#pending.splice(index, 1)
    }
    if (request.waiting !== undefined) {
      request.waiting = undefined
      this.#waitingCount--
    }
    if (this.#waitingCount > 0) this.#beginOthers()
  }

  /**
   * Fails all pending requests, because the node stops. They are failed from newest to oldest, because failing an older
   * request first would let the requests that wait for it begin.
   */
  abortPending(): void {
    for (const request of this.#pending.toReversed()) request.fail(errorAtStop(request))
  }

  #beginOthers(): void {
    for (const request of this.#pending.slice(0, CONCURRENT_MAX)) {
      const { waiting } = request
      if (waiting === undefined) continue
      if (!this.#mayBegin(request)) return
      request.waiting = undefined
      this.#waitingCount--
      request.isBegun = true
      request.run(waiting)
    }
  }

  #mayBegin(request: OrderedRequest): boolean {
    const place = this.#pending.lastIndexOf(request)
    if (place <= 0) return true
    return place < CONCURRENT_MAX && this.#pending.every(({ isSafe }, at) => isSafe || at > place)
  }
}

/** The error for a request that is still pending when the node stops. */
function errorAtStop({ isBegun, isSafe, isOnKeys }: OrderedRequest): KvErrorDetail {
  if (!isBegun || isSafe) return { code: 'stopping' }
  return {
    code: isOnKeys ? 'write_unknown' : 'change_unknown',
    reason: 'this node stopped before it responded to the request'
  }
}
