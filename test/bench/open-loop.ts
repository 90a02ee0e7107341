import { connect } from 'node:net'
import type { Socket } from 'node:net'
import type { Result } from '../support/wrk.js'
import { bytesOf } from '../support/requests.js'
import type { Requests } from '../support/requests.js'
import { ResponseReader } from '../support/response-reader.js'
import { quantile } from '../support/statistics.js'

export interface OpenLoopOptions {
  readonly base: string
  readonly requests: Requests
  readonly perSecond: number
  /**
   * The maximum number of requests in flight. Further requests wait for a free connection, and the wait counts as part
   * of their latency.
   */
  readonly connections: number
  readonly seconds: number
  /** Once this is settled, no further request becomes due, even if `seconds` have not passed. */
  readonly until?: Promise<unknown>
  /** Seconds to wait for the last answers. */
  readonly patienceSeconds?: number
}

/**
 * How often to check for requests that are due, in ms. A request can be sent up to this much late, and the delay counts
 * as part of its latency.
 */
const TICK_MS = 1
/** How long to wait before replacing a broken connection, in ms. */
const RECONNECT_AFTER_MS = 100

/**
 * Sends requests at a fixed rate, however slow the answers are, and measures each latency from the time when the
 * request was due. This is the latency that independent users would experience (Tene, "How NOT to measure latency": no
 * coordinated omission). Requests are not pipelined.
 */
export async function openLoop(options: OpenLoopOptions): Promise<Result> {
  const loop = new OpenLoop(options)
  try {
    return await loop.run()
  } finally {
    loop.close()
  }
}

class OpenLoop {
  readonly #options: OpenLoopOptions
  readonly #messages: readonly Buffer[]
  readonly #sockets = new Set<Socket>()
  /**
   * One function for each idle connection, which sends a request on it. The connection that has been idle longest is
   * first.
   */
  readonly #free: Array<(number: number) => void> = []
  /** The latency of each request, by its number; NaN until the request is answered. */
  #latenciesMs: Float64Array
  readonly #firstStep: number
  #begunMs = NaN
  #sent = 0
  #ended = 0
  #failures = 0
  #isClosed = false
  #finish: () => void = () => {}

  constructor(options: OpenLoopOptions) {
    const { requests, base, perSecond, seconds } = options
    this.#options = options
    this.#messages = requests.distinct.map((request) => bytesOf(request, base))
    this.#latenciesMs = new Float64Array(Math.max(1, Math.round(perSecond * seconds))).fill(NaN)
    this.#firstStep = Math.floor(Math.random() * requests.order.length)
  }

  async run(): Promise<Result> {
    const { connections, seconds, until, perSecond, patienceSeconds = 10 } = this.#options
    await Promise.all(
      Array.from(
        { length: connections },
        () =>
          new Promise<void>((resolve, reject) => {
            this.#connect(resolve, reject)
          })
      )
    )
    const finished = new Promise<void>((resolve) => {
      this.#finish = resolve
    })
    this.#begunMs = performance.now()
    const ticks = setInterval(() => {
      this.#sendDue()
    }, TICK_MS)
    const patience = setTimeout(
      () => {
        this.#finish()
      },
      (seconds + patienceSeconds) * 1000
    )
    const shorten = (): void => {
      // One more than are due, so that an answer is still to come and finishes the run.
      const count = Math.floor(((performance.now() - this.#begunMs) * perSecond) / 1000) + 2
      this.#latenciesMs = this.#latenciesMs.subarray(0, count)
    }
    void until?.then(shorten, shorten)
    this.#sendDue()
    await finished
    clearInterval(ticks)
    clearTimeout(patience)
    return this.#result()
  }

  close(): void {
    this.#isClosed = true
    for (const socket of this.#sockets) socket.destroy()
  }

  #dueMs(number: number): number {
    return this.#begunMs + (number / this.#options.perSecond) * 1000
  }

  #sendDue(): void {
    const now = performance.now()
    while (this.#sent < this.#latenciesMs.length && this.#dueMs(this.#sent) <= now) {
      const send = this.#free.shift()
      if (send === undefined) return
      send(this.#sent++)
    }
  }

  #end(number: number, isGood: boolean): void {
    this.#latenciesMs[number] = performance.now() - this.#dueMs(number)
    if (!isGood) this.#failures++
    if (++this.#ended === this.#latenciesMs.length) this.#finish()
  }

  /** Opens a connection, and replaces it if it breaks. */
  #connect(onOpen: () => void, onFailure: (error: Error) => void): void {
    const {
      base,
      requests: { order }
    } = this.#options
    const { hostname, port } = new URL(base)
    let current: number | undefined
    const socket = connect({ host: hostname, port: Number(port), noDelay: true })
    this.#sockets.add(socket)
    const rest = (): void => {
      this.#free.push(send)
    }
    const send = (number: number): void => {
      current = number
      socket.write(this.#messages[order[(this.#firstStep + number) % order.length] as number] as Buffer)
    }
    const reader = new ResponseReader((status) => {
      if (current === undefined) return
      this.#end(current, status < 400)
      current = undefined
      rest()
      this.#sendDue()
    })
    socket.on('data', (bytes) => {
      reader.push(bytes)
    })
    socket.on('error', onFailure)
    socket.on('connect', () => {
      rest()
      onOpen()
    })
    socket.on('close', () => {
      this.#sockets.delete(socket)
      if (this.#isClosed) return
      const at = this.#free.indexOf(send)
      if (at !== -1) this.#free.splice(at, 1)
      if (current !== undefined) this.#end(current, false)
      setTimeout(() => {
        if (!this.#isClosed)
          this.#connect(
            () => {},
            () => {}
          )
      }, RECONNECT_AFTER_MS)
    })
  }

  /**
   * The result of the run. A request without an answer counts as a failure, and its latency runs from when it was due
   * until now.
   */
  #result(): Result {
    const now = performance.now()
    const count = this.#latenciesMs.length
    const sorted = this.#latenciesMs
      .map((latencyMs, number) => (Number.isNaN(latencyMs) ? now - this.#dueMs(number) : latencyMs))
      .sort()
    return {
      requests: this.#ended,
      perSecond: (this.#ended / (now - this.#begunMs)) * 1000,
      p50Ms: quantile(sorted, 0.5),
      p99Ms: quantile(sorted, 0.99),
      failures: this.#failures + count - this.#ended
    }
  }
}
