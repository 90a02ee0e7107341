/** `gokeydb/express-session`: a store for https://github.com/expressjs/session. */
import type { Database } from '../database/index.js'

/** The options of `createSessionStore`. */
export interface SessionStoreOptions {
  /** Comes before each session's id. Default: `session:`. */
  readonly prefix?: string
  /** How long a session whose cookie has no expiry is kept after its last request, in ms. Default: a day. */
  readonly ttl?: number | undefined
}

interface Session {
  readonly cookie?: { readonly expires?: Date | string | null }
}

type Callback = (error: unknown, result?: unknown) => void

/** The callback runs outside the promise, so that its exceptions are not taken for the store's. */
function respond(callback: Callback | undefined, work: () => Promise<unknown>): void {
  work().then(
    (result) => queueMicrotask(() => callback?.(null, result)),
    (error: unknown) => queueMicrotask(() => callback?.(error))
  )
}

/**
 * Creates a store that keeps each session as JSON, until its cookie expires:
 * `session({ store: createSessionStore(session, db), … })`. Errors of the database go to Express' error handler.
 * @param session the default export of express-session, whose class `Store` is extended
 * @throws {GoKeyDbError} `invalid_argument` for an invalid or undefined prefix
 */
export function createSessionStore<Store>(
  session: { readonly Store: abstract new () => Store },
  db: Database,
  options?: SessionStoreOptions
): Store {
  const { prefix, ttl = 86_400_000 } = { prefix: 'session:', ...options }
  const view = db.prefix(prefix).json()
  const ttlOf = ({ cookie }: Session): number =>
    cookie?.expires ? Math.max(1, new Date(cookie.expires).getTime() - Date.now()) : ttl
  const readAll = async (): Promise<Record<string, unknown>> => {
    const entries: Array<[string, unknown]> = []
    for await (const { key, value } of view.list()) entries.push([key, value])
    return Object.fromEntries(entries)
  }
  return Object.assign(Reflect.construct(session.Store, []) as Store & object, {
    get: (id: string, callback: Callback) => respond(callback, async () => (await view.get(id)) ?? null),
    set: (id: string, data: Session, callback?: Callback) =>
      respond(callback, async () => view.set(id, JSON.parse(JSON.stringify(data)), { ttl: ttlOf(data) })),
    touch: (id: string, data: Session, callback?: Callback) =>
      respond(callback, async () => view.expire(id, ttlOf(data))),
    destroy: (id: string, callback?: Callback) => respond(callback, () => view.delete(id)),
    all: (callback: Callback) => respond(callback, readAll),
    length: (callback: Callback) => respond(callback, () => view.count()),
    clear: (callback?: Callback) => respond(callback, () => view.clear())
  })
}
