/**
 * The requests of the views on data. Keys go in a query or in JSON, never in a path, from which browsers remove `.` and
 * `..`.
 */
import { asApiError, readEvents, requestJson } from '../api/index.ts'
import { type Bytes, fromJson, fromText, percentEncode, VALUE_BYTES_MAX } from './bytes.ts'
import type { CollectionType, Command, Reply } from './collections.ts'
import type { KeyFilter, SearchPage } from './key-search.ts'
import { ABOVE_ALL_KEYS, type Change, type Scan } from './key-tree.ts'
import type { Watch } from './live-changes.ts'
import type { Scope } from './permissions.ts'

export interface Stored {
  /** The key's value. Empty if the key holds a collection. */
  readonly value: Bytes
  /** The type of the collection that the key holds. Undefined if the key holds a plain value. */
  readonly type: CollectionType | undefined
  readonly revision: number
  /** When the key expires, as Unix time in ms by the cluster's clock. Undefined if it never expires. */
  readonly expiresAt: number | undefined
}

interface KeyJson {
  readonly key: string
  readonly keyEncoding?: string
  readonly type?: CollectionType
  readonly revision: number
  readonly expiresAt?: number
}

interface Page {
  readonly keys: readonly KeyJson[]
  readonly cursor?: string
  readonly scanned?: number
}

type Result =
  | { readonly missing: true }
  | (Omit<KeyJson, 'key'> & { readonly value?: string; readonly encoding?: string })

/** A Redis reply as `POST /v1/commands` sends it. */
export type ReplyJson = null | number | string | ReplyJson[] | { readonly base64: string } | { readonly error: string }

const PAGE_KEY_COUNT_MAX = 10_000
/** The longest deadline that a node accepts. */
const TIMEOUT_MS_MAX = 60_000

const listed = ({ key, keyEncoding, type, revision, expiresAt }: KeyJson): Omit<Change, 'kind'> => ({
  key: fromJson(key, keyEncoding),
  type,
  revision,
  expiresAt
})
const named = (key: Bytes): object => ({ key: btoa(key), keyEncoding: 'base64' })

/** The replies of a conditional write, or else the index of the `EXPECT` that has failed; -1 for the check of the key. */
export type Written = { readonly replies: Reply[] } | { readonly replies?: undefined; readonly unexpected: number }

/** Turns the error of a failed condition into a result, and rethrows any other. */
function failedCondition(thrown: unknown): Written {
  const { code, detail } = asApiError(thrown)
  const { reply, operation } = detail as { reply?: string; operation: number }
  if (code === 'condition_failed') return { unexpected: -1 }
  if (reply?.startsWith('UNEXPECTED')) return { unexpected: operation }
  throw reply === undefined ? thrown : new Error(reply.replace(/^[A-Z]+ /, ''))
}

/**
 * Decodes a Redis reply from its JSON form.
 * @throws the first error in the reply
 */
function decodeReply(json: ReplyJson): Reply {
  if (json === null || typeof json === 'number') return json
  if (typeof json === 'string') return fromText(json)
  if (Array.isArray(json)) return json.map(decodeReply)
  if ('error' in json) throw new Error(json.error.replace(/^(?:ERR|LIMIT) /, ''))
  return fromJson(json.base64, 'base64')
}

/** The HTTP client for one database. Failed requests throw an `ApiError`. */
export class DatabaseClient {
  readonly number: number

  constructor(number: number) {
    this.number = number
  }

  readonly scan: Scan = async ({ prefix, from, limit, isReversed = false }, signal) => {
    const bound = `${isReversed ? 'reverse=true&to' : 'from'}=${from === ABOVE_ALL_KEYS ? '' : percentEncode(from)}`
    const path = `/v1/kv?db=${this.number}&values=false&limit=${limit}&prefix=${percentEncode(prefix)}&${bound}`
    let page = await requestJson<Page>(path, { signal })
    // Skips empty pages, which a scan returns if it runs out of time, as among very many expired keys.
    while (page.keys.length === 0 && page.cursor !== undefined)
      page = await requestJson<Page>(path, { query: { cursor: page.cursor }, signal })
    return { keys: page.keys.map(listed), hasMore: page.cursor !== undefined }
  }

  /** Examines the next `limit` keys with the filter's prefix, and returns those that match. */
  async search(
    { prefix, pattern, type, isReversed }: KeyFilter,
    page: { limit: number; cursor: string | undefined },
    signal?: AbortSignal
  ): Promise<SearchPage> {
    const path = `/v1/kv?db=${this.number}&values=false&prefix=${percentEncode(prefix)}&match=${percentEncode(pattern)}`
    const query = { ...page, type, reverse: isReversed }
    const { keys, cursor, scanned = 0 } = await requestJson<Page>(path, { query, ...(signal && { signal }) })
    return { keys: keys.map(listed), cursor, scannedCount: scanned }
  }

  /**
   * Reads a key, or returns undefined if it is missing. Uses a batch, which reports that with 200, because browsers log
   * a 404 as an error.
   */
  async read(key: Bytes): Promise<Stored | undefined> {
    const json = { db: this.number, operations: [{ op: 'get', ...named(key) }] }
    const [result] = (await requestJson<{ results: [Result] }>('/v1/batch', { method: 'POST', isRead: true, json }))
      .results
    if ('missing' in result) return undefined
    const { value = '', encoding, type, revision, expiresAt } = result
    return { value: fromJson(value, encoding), type, revision, expiresAt }
  }

  /** Executes Redis commands that only read, atomically. */
  async run(commands: readonly Command[]): Promise<Reply[]> {
    return (await this.send(commands, { isRead: true })).map(decodeReply)
  }

  /** Executes all commands or none. With `check`, only if that key exists, or only if it does not. */
  async write(commands: readonly Command[], check?: { key: Bytes; exists: boolean }): Promise<Written> {
    let checks: object[] | undefined = check && [{ ...named(check.key), present: check.exists }]
    if (check && commands[0]?.[0] === 'EXPECT' && commands.flat().join('').length > VALUE_BYTES_MAX / 2) {
      // The old value and the new one may not fit into one request. So the key's revision stands in for the old one.
      const [verdict, revision] = await this.send([commands[0], ['REVISION', check.key]], { isRead: true })
      if (verdict !== 'OK') return { unexpected: 0 }
      checks = [{ ...named(check.key), revision }]
      commands = commands.with(0, ['EXISTS', check.key]) // keeps the indexes of the others
    }
    return this.send(commands, { checks, rollback: true }).then(
      (replies) => ({ replies: replies.map(decodeReply) }),
      failedCondition
    )
  }

  /** Executes Redis commands like a `MULTI`, and returns the replies undecoded, including errors. */
  async send(
    commands: readonly Command[],
    { isRead = false, ...more }: { isRead?: boolean; checks?: object[] | undefined; rollback?: true } = {}
  ): Promise<ReplyJson[]> {
    const { replies } = await requestJson<{ replies: ReplyJson[] }>('/v1/commands', {
      method: 'POST',
      isRead,
      json: {
        db: this.number,
        ...more,
        commands: commands.map(([name, ...args]) => [name, ...args.map((arg) => ({ base64: btoa(String(arg)) }))])
      }
    })
    return replies
  }

  /**
   * Sets the key's value if the key is still as `seen`, and resolves to whether it was. Without `ttlSeconds`, the key
   * keeps whatever expiry it has.
   */
  set(key: Bytes, seen: Stored | undefined, value: Bytes, ttlSeconds: number | undefined): Promise<boolean> {
    const check = { revision: seen?.revision ?? 0, ...(ttlSeconds && { expiresAt: seen?.expiresAt ?? null }) }
    return this.#change(key, check, { op: 'set', value: btoa(value), encoding: 'base64', ttl: ttlSeconds ?? 'keep' })
  }

  /** Deletes the key if it exists, and has `revision` if that is given. Resolves to whether it did. */
  delete(key: Bytes, revision: number | undefined): Promise<boolean> {
    return this.#change(key, revision === undefined ? { present: true } : { revision }, { op: 'delete' })
  }

  /** Counts keys by listing them, and reports the count after each page. */
  async count(
    prefix: Bytes,
    onCount: (count: number, isComplete: boolean) => void,
    signal: AbortSignal
  ): Promise<void> {
    const path = `/v1/kv?db=${this.number}&values=false&order=any&limit=${PAGE_KEY_COUNT_MAX}&prefix=${percentEncode(prefix)}`
    let count = 0
    let cursor: string | undefined
    do {
      const page = await requestJson<Page>(path, { query: { cursor }, signal })
      cursor = page.cursor
      onCount((count += page.keys.length), cursor === undefined)
    } while (cursor !== undefined)
  }

  /** Returns how many keys were deleted. */
  async deletePrefix(prefix: Bytes): Promise<number> {
    const path = `/v1/kv?db=${this.number}&timeout=${TIMEOUT_MS_MAX}&prefix=${percentEncode(prefix)}`
    return (await requestJson<{ deleted: number }>(path, { method: 'DELETE', waitMs: TIMEOUT_MS_MAX })).deleted
  }

  watch(scopes: readonly Scope[]): Watch {
    const path = `/v1/watch?db=${this.number}&latest=1${scopes.map(({ kind, bytes }) => `&${kind}=${percentEncode(bytes)}`).join('')}`
    return (onChanges, signal) =>
      readEvents(path, { signal }, (events) => {
        for (const { event = 'message', data } of events) {
          if (event === 'mark') onChanges([], 0)
          // On a `reset` event, the node would go on to send all keys with their values. Ending this watch and starting
          // a new one avoids that.
          if (event === 'reset') throw new Error('the watch has lost its position')
          if (event !== 'message') continue
          const { changes } = JSON.parse(data) as { changes: Array<KeyJson & Pick<Change, 'kind'>> }
          onChanges(
            changes.map((change) => ({ ...listed(change), kind: change.kind })),
            data.length
          )
        }
      })
  }

  #change(key: Bytes, check: object, operation: object): Promise<boolean> {
    const json = {
      db: this.number,
      checks: [{ ...named(key), ...check }],
      operations: [{ ...named(key), ...operation }]
    }
    return requestJson('/v1/batch', { method: 'POST', json }).then(
      () => true,
      (thrown: unknown) => failedCondition(thrown).replies !== undefined
    )
  }
}
