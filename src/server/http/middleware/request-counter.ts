import type { RouteCounts } from '../../metrics/index.ts'
import type { CompletedRequest, Middleware } from './hooks.ts'

const none = (): RouteCounts => ({ '2xx': 0, '4xx': 0, '5xx': 0, responseBytes: 0, totalMs: 0 })

/** Counts the responses of each route by the class of their status, for `/status` and `/metrics`. */
export class RequestCounter implements Middleware {
  /** For malformed requests and unknown paths. They share one entry, because a client could invent any number of paths. */
  readonly #others = none()
  readonly byPath: ReadonlyMap<string, RouteCounts>

  constructor(paths: readonly string[]) {
    this.byPath = new Map(paths.map((path) => [path, none()])).set('other', this.#others)
  }

  onResponse({ path, status, responseBytes, durationMs }: CompletedRequest): void {
    const counts = this.byPath.get(path) ?? this.#others
    if (status < 400) counts['2xx']++ // 304 is a success too
    else if (status < 500) counts['4xx']++
    else counts['5xx']++
    counts.responseBytes += responseBytes
    counts.totalMs += durationMs
  }

  /**
   * Counts an error that is reported inside a 200 response, such as one failed transaction of many. `status` is the
   * HTTP status that the error would have had as a response of its own.
   */
  countInnerError(path: string, status: number): void {
    const counts = this.byPath.get(path) ?? this.#others
    counts[status < 500 ? '4xx' : '5xx']++
  }

  /** The counts of each path that has had a request. */
  report(): Readonly<Record<string, Readonly<RouteCounts>>> {
    const used = [...this.byPath].filter(([, counts]) => counts['2xx'] + counts['4xx'] + counts['5xx'] > 0)
    return Object.fromEntries(used.map(([path, counts]) => [path, { ...counts, totalMs: Math.round(counts.totalMs) }]))
  }
}
