import { randomUUID } from 'node:crypto'
import { isPeerId, overloaded, toPeerId, type KvErrorDetail, type PeerId } from '../../../base/index.ts'
import type { Topic, WatchEvent, WatchHandle } from '../../../ports/index.ts'
import type { Exchange } from '../exchange.ts'
import { BufferedSubscriber } from '../pubsub/buffered-subscriber.ts'
import { parseSubscribeQuery } from '../pubsub/subscribe-routes.ts'
import { RequestError } from '../request/request-error.ts'
import { errorObject } from '../response/error-status.ts'
import { admitEventStream, openEventStream } from '../response/event-stream.ts'
import { responsesOverloaded } from '../response/reply.ts'
import type { ResponseStream } from '../response/response-stream.ts'
import { encodeChanges } from './event-data.ts'
import { START, parseWatchQuery } from './watch-route.ts'
import type { WatchUpdate } from './watch-update.ts'

/** The credit that an event takes besides its text, for the objects in which a client keeps it. */
const OVERHEAD_BYTES = 200
/** How many watches are resumed in one turn when a full connection has capacity again. */
const RESUME_COUNT_MAX = 128
/** A stream takes no updates while this many bytes of `ended` and `updated` events wait behind a full connection. */
const CONTROL_BYTES_MAX = 32 * 1024

/** The parameters that make a watch of the stream a subscription. */
const TOPIC_FIELD = /(?:^|&)(?:channel|pattern)=/

interface OpenWatch {
  readonly id: number
  handle: WatchHandle | undefined
  creditBytes: number
  /** The stream's count of events at this watch's last one, or 0. */
  lastEvent: number
}

/** The node that serves a stream, whose id is `PEER.SECRET`. */
export function peerOfStream(id: string): PeerId | undefined {
  const [peer = ''] = id.split('.', 1)
  return isPeerId(peer) ? toPeerId(peer) : undefined
}

/** The response to `GET /v1/watches`. Its watches and subscriptions have the permissions of that request. */
export class MultiplexedWatchStream {
  readonly #exchange: Exchange
  readonly #stream: ResponseStream
  readonly #watches = new Map<number, OpenWatch>()
  /** The watches that have credit, but are paused because the connection was full. */
  readonly #paused = new Set<OpenWatch>()
  #resuming: NodeJS.Immediate | undefined
  #sequence = 0
  #eventCount = 0
  #controlBytes = 0

  static open(exchange: Exchange): void {
    if (!admitEventStream(exchange) || exchange.settled) return
    const { watchStreams, options } = exchange.shared
    const id = `${options.peer ?? ''}.${randomUUID()}`
    const opened = new MultiplexedWatchStream(exchange)
    watchStreams.set(id, opened)
    exchange.whenSettled(() => {
      watchStreams.delete(id)
      for (const watch of opened.#watches.keys()) opened.#close(watch)
    })
    opened.#writeControl('event: opened', { stream: id })
  }

  private constructor(exchange: Exchange) {
    this.#exchange = exchange
    this.#stream = openEventStream(exchange, () => this.#onDrain())
  }

  /** Applies an update if it is the next one. @returns whether it has been applied, now or earlier */
  apply({ sequence, open, grant, close }: WatchUpdate): boolean {
    if (sequence !== this.#sequence + 1 || this.#controlBytes > CONTROL_BYTES_MAX) return sequence <= this.#sequence
    this.#sequence = sequence
    this.#exchange.run(() => {
      this.#writeControl('event: updated', { sequence })
      for (const watch of close) this.#close(watch)
      for (const { watch, query, credit } of open) if (!this.#exchange.settled) this.#open(watch, query, credit)
      for (const { watch: id, credit } of grant) {
        const watch = this.#watches.get(id)
        if (watch === undefined) continue
        watch.creditBytes += credit
        if (watch.creditBytes > 0 && watch.creditBytes <= credit) watch.handle?.resume()
      }
    })
    return true
  }

  #open(id: number, query: string, creditBytes: number): void {
    this.#close(id)
    const request = TOPIC_FIELD.test(query) ? parseSubscribeQuery(query) : parseWatchQuery(query)
    if (request instanceof RequestError) return this.#end(id, request.detail)
    const watch: OpenWatch = { id, handle: undefined, creditBytes, lastEvent: 0 }
    this.#watches.set(id, watch)
    if (Array.isArray(request)) return this.#subscribe(watch, request)
    watch.handle = this.#exchange.api.store.watch(request, {
      event: (event) => this.#write(watch, event),
      hasCapacity: () => this.#hasCapacity(watch)
    })
  }

  #subscribe(watch: OpenWatch, topics: readonly Topic[]): void {
    const { client, shared } = this.#exchange
    const fail = (detail: KvErrorDetail): void => this.#end(watch.id, detail)
    if (!shared.subscriptions.take(client, 1))
      return fail(overloaded(`it has ${shared.subscriptions.held} subscriptions on shared connections`))
    const subscriber = new BufferedSubscriber(this.#exchange, {
      hasCapacity: () => this.#hasCapacity(watch),
      writeEvent: (name) => this.#stream.writeText(`event: ${name}\n${this.#charge(watch, 0)}data: {}\n\n`),
      writeMessage: (chunk, start) => {
        const id = this.#charge(watch, start.length + chunk.content.length)
        if (!this.#stream.write(chunk, id + start)) fail(responsesOverloaded)
      },
      fail
    })
    watch.handle = {
      resume: () => subscriber.resume(),
      cancel() {
        subscriber.cancel()
        shared.subscriptions.release(client, 1)
      }
    }
    subscriber.start(topics)
  }

  #close(id: number): void {
    const watch = this.#watches.get(id)
    if (watch === undefined) return
    this.#watches.delete(id)
    this.#paused.delete(watch)
    watch.handle?.cancel()
  }

  #end(id: number, detail: KvErrorDetail, position?: string): void {
    const invalidation = this.#exchange.principal.invalidation?.()
    if (invalidation !== undefined) return this.#exchange.fail(invalidation)
    this.#close(id)
    this.#writeControl(`event: ended\nid: ${id} 0`, { error: errorObject(detail), position })
  }

  #hasCapacity(watch: OpenWatch): boolean {
    if (watch.creditBytes <= 0 || this.#watches.get(watch.id) !== watch) return false
    if (this.#stream.hasCapacity()) return true
    this.#paused.add(watch)
    return false
  }

  #write(watch: OpenWatch, event: WatchEvent): boolean {
    if (this.#watches.get(watch.id) !== watch) return false
    const position = event.kind === 'reset' ? START : event.position
    if (event.kind === 'ended') {
      this.#end(watch.id, event.detail, watch.lastEvent === 0 || position === START ? undefined : position)
      return false
    }
    const chunk = event.kind === 'changes' ? encodeChanges(event.changes) : undefined
    const id = this.#charge(watch, chunk?.content.length ?? 0, position)
    if (chunk === undefined) this.#stream.writeText(`event: ${event.kind}\n${id}data: {"position":"${position}"}\n\n`)
    else if (!this.#stream.write(chunk, id)) this.#end(watch.id, responsesOverloaded)
    return watch.creditBytes > 0
  }

  /** Takes an event's size from the watch's credit. @returns the event's `id` line */
  #charge(watch: OpenWatch, dataBytes: number, position?: string): string {
    const sizeBytes = OVERHEAD_BYTES + (position?.length ?? 0) + dataBytes
    watch.creditBytes -= sizeBytes
    watch.lastEvent = ++this.#eventCount
    return `id: ${watch.id} ${sizeBytes}${position === undefined ? '' : ` ${position}`}\n`
  }

  #writeControl(head: string, data: object): void {
    const text = Buffer.from(`${head}\ndata: ${JSON.stringify(data)}\n\n`).toString('latin1')
    this.#stream.writeText(text)
    if (!this.#stream.hasCapacity()) this.#controlBytes += text.length
  }

  /** Resumes first the watches that were served longest ago, so that a busy one cannot starve the others. */
  #onDrain(): void {
    clearImmediate(this.#resuming)
    if (!this.#stream.hasCapacity()) return
    this.#controlBytes = 0
    const paused = [...this.#paused].sort((one, other) => one.lastEvent - other.lastEvent)
    for (const watch of paused.slice(0, RESUME_COUNT_MAX)) {
      this.#paused.delete(watch)
      watch.handle?.resume()
    }
    if (this.#paused.size > 0) this.#resuming = setImmediate(() => this.#onDrain())
  }
}
