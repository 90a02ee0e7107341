import { setTimeout as sleep } from 'node:timers/promises'
import { ClientError, errorIn, isTemporary, parseObject } from './errors.js'
import { pauseMs } from './nodes.js'
import type { Nodes } from './nodes.js'
import { ServerEventParser } from './server-events.js'
import type { ServerEvent } from './server-events.js'
import { changeIn, objectsIn, queryOf } from './shapes.js'
import type { Bytes, Change, QueryField } from './shapes.js'

export interface WatchRequest {
  readonly database: number
  readonly keys?: readonly Bytes[]
  /** An empty prefix stands for the whole database. */
  readonly prefixes?: readonly Bytes[]
  /** The position of an earlier event, or `start` for the present state first. Default: from now on. */
  readonly since?: string | undefined
  readonly withPrevious?: boolean
  /** A reader that falls behind gets only the newest change of each key. */
  readonly latestOnly?: boolean
}

/** As `WatchEvent` in `src/ports/store-api.ts`, but instead of ending, the watch says `interrupted` and goes on. */
export type WatchEvent =
  | { readonly kind: 'changes'; readonly changes: readonly Change[]; readonly position: string | undefined }
  | { readonly kind: 'mark' | 'current'; readonly position: string }
  | { readonly kind: 'reset' }
  | { readonly kind: 'interrupted'; readonly reason: string }

/** A node sends a mark at least this often. One that has missed two is frozen or cut off. */
const MARK_MS_MAX = 10_000
const SILENCE_MS_MAX = 2.5 * MARK_MS_MAX
/**
 * How many changes since the last position are remembered, at about 100 bytes each. Those beyond may come twice after
 * an interruption.
 */
const REMEMBERED_COUNT_MAX = 200_000
/** Longer parameters are sent as a body. A node takes heads of 16 KiB, and many proxies only half of that. */
const QUERY_BYTES_MAX = 4096

/** See `Client.watch`. @throws {ClientError} if the watch is refused, or if it cannot begin in time */
export async function* watch(
  nodes: Nodes,
  request: WatchRequest,
  signal: AbortSignal | undefined
): AsyncGenerator<WatchEvent, void> {
  const progress = new WatchProgress(request.since)
  let hasBegun = false
  for (let failures = 0; ; failures++) {
    let reason = 'the node has ended the watch'
    let hasReceived = false
    try {
      for await (const received of receive(nodes, formOf(request, progress.resume()), signal)) {
        const event = progress.take(received)
        hasBegun = hasReceived = true
        failures = 0
        if (event !== undefined) yield event
      }
    } catch (error) {
      signal?.throwIfAborted()
      // A signature ends after a minute, and the next request has a new one. A token that has ended is refused there.
      if (hasReceived && error instanceof ClientError && error.code === 'unauthorized') continue
      if (!isTemporary(error) || !hasBegun) throw error
      reason = error.message
    }
    if (failures === 0) yield { kind: 'interrupted', reason }
    nodes.skip()
    await sleep(pauseMs(failures + 1), undefined, { signal })
  }
}

function formOf(
  { database, keys = [], prefixes = [], withPrevious = false, latestOnly = false }: WatchRequest,
  since: string | undefined
): string {
  return queryOf([
    ['db', database],
    ...keys.map((key): QueryField => ['key', key]),
    ...prefixes.map((prefix): QueryField => ['prefix', prefix]),
    ['since', since],
    ['previous', withPrevious ? 1 : undefined],
    ['latest', latestOnly ? 1 : undefined]
  ])
}

/** The events of one connection. */
async function* receive(
  nodes: Nodes,
  form: string,
  signal: AbortSignal | undefined
): AsyncGenerator<ServerEvent, void> {
  const sent =
    form.length > QUERY_BYTES_MAX
      ? ({ method: 'POST', path: '/v1/watch', body: form } as const)
      : ({ method: 'GET', path: `/v1/watch?${form}` } as const)
  const headers = { accept: 'text/event-stream', 'content-type': 'application/x-www-form-urlencoded' }
  // The answer begins only with its first event.
  const request = { ...sent, headers, effect: 'read', deadlineMs: 'none', waitMs: MARK_MS_MAX } as const
  const response = await nodes.stream(request, SILENCE_MS_MAX, { signal })
  const parser = new ServerEventParser()
  try {
    for await (const text of response.setEncoding('utf8') as AsyncIterable<string>) yield* parser.push(text)
  } catch (cause) {
    throw cause instanceof ClientError
      ? cause
      : new ClientError('the connection was lost', { code: 'unreachable', outcome: 'unchanged', cause })
  }
}

/**
 * Knows where a watch goes on, and drops the changes that then come again because they had no position of their own.
 */
export class WatchProgress {
  #position: string | undefined
  /** Between `reset` and `current`. */
  #isInState = false
  /** The changes that this connection has brought since `#position`. */
  #recent: string[] = []
  /** How often each change will come again. A transaction may change a key twice. */
  readonly #repeats = new Map<string, number>()

  constructor(since: string | undefined) {
    this.#position = since
  }

  /** Call this for each new connection. @returns its `since` */
  resume(): string | undefined {
    for (const name of this.#recent) {
      if (this.#repeats.size < REMEMBERED_COUNT_MAX) this.#repeats.set(name, (this.#repeats.get(name) ?? 0) + 1)
    }
    this.#recent = []
    return this.#position
  }

  /** @returns undefined if the event says nothing new @throws {ClientError} if the event ends the watch */
  take({ name, id, data }: ServerEvent): WatchEvent | undefined {
    const body = parseObject(data)
    if (name === 'reset') {
      this.#reach('start') // half of a state is of no use: after an interruption it must begin again
      this.#repeats.clear()
      this.#isInState = true
      return { kind: 'reset' }
    }
    const changes =
      name === 'message'
        ? objectsIn(body, 'changes')
            .map(changeIn)
            .filter((each) => this.#isNew(each, id))
        : []
    // `ended` may repeat the position of the last mark. The changes since that mark will then come again, and must stay
    // remembered.
    if (id !== undefined && id !== this.#position) this.#reach(id)
    const error = errorIn(body)
    if (error !== undefined) throw error
    if (changes.length > 0) return { kind: 'changes', changes, position: id }
    return id === undefined ? undefined : { kind: name === 'current' ? 'current' : 'mark', position: id }
  }

  #reach(position: string): void {
    this.#position = position
    this.#isInState = false
    this.#recent = []
  }

  #isNew({ revision, kind, key, json }: Change, position: string | undefined): boolean {
    if (this.#isInState || (position !== undefined && this.#repeats.size === 0)) return true
    const name = `${revision} ${kind} ${kind === 'cleared' ? JSON.stringify(json) : key.toString('latin1')}`
    if (this.#recent.length < REMEMBERED_COUNT_MAX) this.#recent.push(name)
    const count = this.#repeats.get(name) ?? 0
    if (count > 1) this.#repeats.set(name, count - 1)
    else this.#repeats.delete(name)
    return count === 0
  }
}
