import { afterTick, backoffMs, linkSignals, nowMs, sleep, unchangedError } from '../database/index.ts'
import type { ChannelEvent, StoreEvent } from '../database/index.ts'
import { parseError } from './failures.ts'
import { parseChange, parseObject, readBytes, readObjects } from './json.ts'
import type { Node, NodePool, Request } from './node-pool.ts'
import type { ServerEvent } from './server-events.ts'

const PATH = '/v1/watches'
/** How many bytes of a watch's events may be unread. The window doubles while its reader has to wait for events. */
const WINDOW_BYTES = { first: 64 * 1024, max: 1024 * 1024 }
/** An update ends with the watch that reaches one of these limits. A node takes 128 new watches, and 64 KiB. */
const UPDATE_WATCH_COUNT_MAX = 128
const UPDATE_QUERY_BYTES = 20 * 1024
/** The longest parameters of a watch that fit into every update. */
export const WATCH_QUERY_BYTES_MAX = 32 * 1024
/** How long a stream may take to confirm an update that another node has forwarded, in ms. */
const CONFIRM_MS_MAX = 10_000

/** Sends a request for server-sent events, and yields them in batches. */
export type EventSource = (request: Request, signal: AbortSignal) => AsyncIterable<readonly ServerEvent[]>

export type StreamEvent = StoreEvent | ChannelEvent
/** Converts an event of a watch or subscription. Returns undefined for one that means nothing to it. */
export type EventParser<Event = StreamEvent> = (received: ServerEvent) => Event | undefined

interface Received {
  readonly event: StreamEvent
  readonly sizeBytes: number
}

/** One watch or subscription of a `WatchStream`. */
export interface Inbox {
  readonly id: number
  readonly parse: EventParser
  /** The watch's parameters, until they are sent. */
  query: string | undefined
  /** The credit that the next update grants. */
  creditBytes: number
  readonly events: Received[]
  /** Set once no more events will come. */
  end: { readonly error: unknown } | undefined
  wake(): void
}

/** One connection with many watches (`DESIGN.md`, "Watches"). It closes with the last. A subscription counts as one. */
export class WatchStream {
  /** The node at which the stream was opened, or undefined until then. */
  node: Node | undefined
  readonly #nodes: NodePool
  readonly #onWatchError: (error: unknown) => void
  readonly #ended = new AbortController()
  readonly #inboxes = new Map<number, Inbox>()
  /** The watches to open, close or grant credit to. */
  readonly #changed = new Set<Inbox>()
  #id: unknown
  #watchCount = 0
  #sequence = 0
  #isUpdating = false
  /** Aborts when the update in flight is confirmed. */
  #confirmed: AbortController | undefined

  /** @param onWatchError called when the node ends a single watch */
  constructor(nodes: NodePool, source: EventSource, onWatchError: (error: unknown) => void) {
    this.#nodes = nodes
    this.#onWatchError = onWatchError
    this.#receive(source).catch((error: unknown) => this.fail(error))
  }

  /** The number of watches. At 0, the stream has ended. */
  get size(): number {
    return this.#inboxes.size
  }

  /** Opens a watch. @param query the parameters of `GET /v1/watch` or `GET /v1/subscribe` */
  open(query: string, parse: EventParser): Inbox {
    const id = ++this.#watchCount
    const inbox: Inbox = {
      id,
      parse,
      query,
      creditBytes: WINDOW_BYTES.first,
      events: [],
      end: undefined,
      wake: () => {}
    }
    this.#inboxes.set(id, inbox)
    this.#schedule(inbox)
    return inbox
  }

  /** Yields the events of a watch, and grants credit for them. @throws the error with which the watch was closed */
  async *read(inbox: Inbox): AsyncGenerator<StreamEvent, never> {
    let windowBytes = WINDOW_BYTES.first
    for (let readBytes = 0, hasWaited = false; ;) {
      for (const { event, sizeBytes } of inbox.events.splice(0)) {
        readBytes += sizeBytes
        if (readBytes >= windowBytes / 2 && inbox.end === undefined) {
          const growthBytes = hasWaited && windowBytes < WINDOW_BYTES.max ? windowBytes : 0
          windowBytes += growthBytes
          inbox.creditBytes += readBytes + growthBytes
          readBytes = 0
          hasWaited = false
          this.#schedule(inbox)
        }
        yield event
      }
      if (inbox.events.length > 0) continue
      if (inbox.end !== undefined) throw inbox.end.error
      await new Promise<void>((resolve) => (inbox.wake = resolve))
      hasWaited = true
    }
  }

  close(inbox: Inbox, error: unknown): void {
    if (!this.#inboxes.delete(inbox.id)) return
    inbox.end = { error }
    inbox.wake()
    if (this.size === 0) this.#ended.abort()
    else if (inbox.query === undefined) this.#schedule(inbox)
    else this.#changed.delete(inbox)
  }

  fail(error: unknown): void {
    for (const inbox of this.#inboxes.values()) this.close(inbox, error)
    this.#changed.clear()
  }

  async #receive(source: EventSource): Promise<never> {
    const headers = { accept: 'text/event-stream' }
    const request = { method: 'GET', path: PATH, headers, effect: 'read', deadlineMs: 'none' } as const
    let ending: Error | undefined
    for await (const events of source(request, this.#ended.signal)) {
      for (const { name, id, data } of events) {
        if (id !== undefined) this.#dispatch(name, id, data)
        else if (name === 'ended') ending = parseError(parseObject(data))
        else if (name === 'updated' && parseObject(data)?.['sequence'] === this.#sequence) this.#confirmed?.abort()
        else if (name === 'opened') {
          this.#id = parseObject(data)?.['stream']
          this.node = this.#nodes.current
          this.#schedule()
        }
      }
    }
    throw ending ?? unchangedError('unreachable', 'the node has ended the stream')
  }

  #dispatch(name: string, id: string, data: string): void {
    const [watch, size, position] = id.split(' ')
    const inbox = this.#inboxes.get(Number(watch))
    if (inbox === undefined) return
    const { events } = inbox
    if (name === 'ended') {
      const body = parseObject(data)
      const [last, error] = [body?.['position'], parseError(body)]
      if (typeof last === 'string') events.push({ event: { kind: 'mark', position: last }, sizeBytes: 0 })
      this.#onWatchError(error)
      return this.close(inbox, error)
    }
    const event = inbox.parse({ name, id: position, data })
    if (event === undefined) return
    // A mark replaces an unread one, so that an idle watch that nobody reads does not grow.
    const replaced = event.kind === 'mark' && events.at(-1)?.event.kind === 'mark' ? events.pop() : undefined
    events.push({ event, sizeBytes: Number(size) + (replaced?.sizeBytes ?? 0) })
    inbox.wake()
  }

  #schedule(changed?: Inbox): void {
    if (changed !== undefined) this.#changed.add(changed)
    if (this.#isUpdating || this.node === undefined) return
    this.#isUpdating = true
    afterTick(() => void this.#sendUpdates().catch((error: unknown) => this.fail(error)))
  }

  async #sendUpdates(): Promise<void> {
    const { signal } = this.#ended
    const headers = { 'content-type': 'application/json' }
    while (this.#changed.size > 0 && this.size > 0) {
      const body = this.#takeUpdate()
      const request = { method: 'POST', path: PATH, headers, body, effect: 'read', deadlineMs: 'none' } as const
      const confirmed = (this.#confirmed = linkSignals(signal))
      for (let count = 1, endMs = nowMs() + CONFIRM_MS_MAX; !confirmed.signal.aborted; count++) {
        // The first retries are always made, because it may have been this process that was blocked.
        if (count > 3 && nowMs() > endMs)
          throw unchangedError('unreachable', 'the node with the watches does not respond')
        const response = await this.#nodes.request(request, { signal })
        if (parseObject(response.body)?.['applied'] === true) confirmed.abort()
        else await sleep(backoffMs(count + 1), confirmed.signal)
      }
    }
    this.#isUpdating = false
  }

  #takeUpdate(): string {
    const [open, grant, close]: [object[], object[], number[]] = [[], [], []]
    let [count, queryBytes] = [0, 0]
    for (const inbox of this.#changed) {
      const { id: watch, query, creditBytes: credit } = inbox
      if (inbox.end !== undefined) close.push(watch)
      else if (query === undefined) grant.push({ watch, credit })
      else open.push({ watch, query, credit })
      inbox.query = undefined
      inbox.creditBytes = 0
      this.#changed.delete(inbox)
      queryBytes += query?.length ?? 0
      if (++count === UPDATE_WATCH_COUNT_MAX || queryBytes >= UPDATE_QUERY_BYTES) break
    }
    return JSON.stringify({ stream: this.#id, sequence: ++this.#sequence, open, grant, close })
  }
}

/** Converts an event of a watch, whose `id` is its position. Any other event with a position counts as a mark. */
export function parseStoreEvent({ name, id: position, data }: ServerEvent): StoreEvent | undefined {
  if (name === 'reset') return { kind: name }
  if (name === 'message')
    return { kind: 'changes', changes: readObjects(parseObject(data), 'changes').map(parseChange), position }
  return position === undefined ? undefined : { kind: name === 'current' ? name : 'mark', position }
}

export function parseChannelEvent({ name, data }: ServerEvent): ChannelEvent | undefined {
  if (name === 'subscribed' || name === 'gap') return { kind: name }
  const body = parseObject(data) ?? {}
  const [channel, pattern, value] = [readBytes(body, 'channel'), readBytes(body, 'pattern'), readBytes(body, 'value')]
  return channel === undefined || value === undefined ? undefined : { kind: 'message', channel, pattern, value }
}
