import { afterInput, GoKeyDbError, isTemporary, nowMs, onAbort, sleep, unchangedError } from '../database/index.ts'
import { RetryTracker } from './failures.ts'
import type { NodePool } from './node-pool.ts'
import { parseChannelEvent, WATCH_QUERY_BYTES_MAX, WatchStream } from './watch-stream.ts'
import type { EventParser, EventSource, StreamEvent } from './watch-stream.ts'

/** The most streams of one client: half of a browser's connections to a host. */
const STREAM_COUNT_MAX = 3

/** Puts the watches and subscriptions of one client on shared connections (`DESIGN.md`, "Watches"). */
export class WatchMultiplexer {
  readonly #nodes: NodePool
  readonly #source: EventSource
  #streams: WatchStream[] = []
  /** The stream that takes new watches. */
  #current: WatchStream | undefined

  constructor(nodes: NodePool, source: EventSource) {
    this.#nodes = nodes
    this.#source = source
  }

  /**
   * Implements `Backend.watch` and `Backend.subscribe`.
   * @param query the parameters of `GET /v1/watch` or `GET /v1/subscribe`
   * @param watchAlone opens the watch on a connection of its own, if a shared one does not take `query`
   */
  async *watch<Event extends StreamEvent>(
    query: string,
    parse: EventParser<Event>,
    signal: AbortSignal,
    watchAlone: () => AsyncGenerator<Event, void>
  ): AsyncGenerator<Event, void> {
    if (query.length > WATCH_QUERY_BYTES_MAX) return yield* watchAlone()
    this.#followFailover()
    const attempts = new RetryTracker('read', this.#nodes.timeoutMs)
    const older = this.#current?.node === undefined ? undefined : this.#current
    let mayRenewToken = this.#nodes.mayRenewToken
    let failure: GoKeyDbError | undefined
    for (;;) {
      signal.throwIfAborted()
      const stream = this.#current !== undefined && this.#current.size > 0 ? this.#current : this.#connect()
      const isFirst = stream.size === 0
      const inbox = stream.open(query, parse)
      // Also closes the watch on abort, because `finally` does not run if the caller never resumes this generator.
      const stopListening = onAbort(signal, () => stream.close(inbox, signal.reason))
      // A new stream tries to connect for a whole timeout, of which a retry has only the rest.
      const stopTimer = afterInput(failure === undefined ? Infinity : attempts.endMs - nowMs(), () => {
        if (stream.node === undefined) stream.close(inbox, failure)
      })
      let hasBegun = false
      try {
        for await (const event of stream.read(inbox)) {
          signal.throwIfAborted()
          hasBegun = true
          yield event as Event
        }
      } catch (error) {
        if (signal.aborted || !(error instanceof GoKeyDbError)) throw error
        if (hasBegun || (isFirst && stream.node === undefined)) throw error
        // During an upgrade, the node may not multiplex subscriptions yet.
        if (error.code === 'bad_request' && parse === parseChannelEvent) break
        // The stream's token may have expired, or been replaced by one with more permissions. A new stream decides.
        const isExpired = error.code === 'unauthorized' && stream.node !== undefined
        if (mayRenewToken && (isExpired || (error.code === 'forbidden' && stream === older))) {
          mayRenewToken = false
          if (stream === this.#current) this.#current = undefined
          continue
        }
        const pauseMs = attempts.recordFailure((failure = error), this.#nodes)
        if (pauseMs === undefined) throw attempts.error(1)
        await sleep(pauseMs, signal)
      } finally {
        stopTimer()
        stopListening()
        stream.close(inbox, undefined)
      }
    }
    yield* watchAlone()
  }

  /**
   * Sends new watches to the node that gets the calls, unless that would replace a stream. The node that the calls have
   * left may be isolated, where a subscription would be confirmed, and get none of this client's messages.
   */
  #followFailover(): void {
    const node = this.#current?.node
    if (node === undefined || node === this.#nodes.current) return
    const open = this.#streams.filter(({ size }) => size > 0)
    const there = open.findLast((stream) => stream.node === this.#nodes.current)
    if (there !== undefined || open.length < STREAM_COUNT_MAX) this.#current = there
  }

  #connect(): WatchStream {
    this.#streams = this.#streams.filter(({ size }) => size > 0).sort((one, other) => other.size - one.size)
    for (const smallest of this.#streams.splice(STREAM_COUNT_MAX - 1))
      smallest.fail(unchangedError('unreachable', 'the watch moves to another connection'))
    const stream: WatchStream = new WatchStream(this.#nodes, this.#source, (error) => {
      if (stream !== this.#current || !isTemporary(error) || error.code === 'reader_too_slow') return
      // The node may be isolated or full. New watches go to another, and those that still work stay.
      this.#current = undefined
      if (stream.node !== undefined) this.#nodes.recordFailure(stream.node, error)
    })
    this.#streams.push(stream)
    return (this.#current = stream)
  }
}
