/** The paths that have a parameter. Routes, counters and logs know them by these names, so that they see no keys. */
export const KEY_PATH = '/v1/kv/{key}'
export const DATABASE_PATH = '/v1/databases/{db}'
/** This path and the next are the only ones whose `POST` is read-only. */
export const WATCH_PATH = '/v1/watch'
export const SUBSCRIBE_PATH = '/v1/subscribe'

const withParameter = [KEY_PATH, DATABASE_PATH].map((path) => ({ path, start: path.slice(0, path.indexOf('{')) }))

/**
 * Divides a request's path into the path of its route and the parameter, which may contain slashes. It is empty if
 * there is none.
 */
export function splitPath(requested: string): readonly [path: string, parameter: string] {
  for (const { path, start } of withParameter)
    if (requested.startsWith(start)) return [path, requested.slice(start.length)]
  return [requested, '']
}
