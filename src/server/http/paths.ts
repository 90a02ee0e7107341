/**
 * The route paths that have a parameter. Routes, metrics and logs use these templates instead of the real path, so that
 * no key appears in them.
 */
export const KEY_PATH = '/v1/kv/{key}'
export const DATABASE_PATH = '/v1/databases/{db}'
/** These three paths are the only ones whose `POST` is read-only. */
export const WATCH_PATH = '/v1/watch'
export const WATCHES_PATH = '/v1/watches'
export const SUBSCRIBE_PATH = '/v1/subscribe'

const withParameter = [KEY_PATH, DATABASE_PATH].map((path) => ({ path, start: path.slice(0, path.indexOf('{')) }))

/**
 * Splits a request's path into the path template of its route and the parameter (a key or a database). The parameter
 * may contain slashes, and is empty if the route has none.
 */
export function splitPath(requested: string): readonly [path: string, parameter: string] {
  for (const { path, start } of withParameter)
    if (requested.startsWith(start)) return [path, requested.slice(start.length)]
  return [requested, '']
}
