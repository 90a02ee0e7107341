import type { AnsweredRequest, Middleware } from './hooks.js'

/** Counters for the answers (HTTP responses) to requests for one path, since the server started. */
interface PathCounts {
  '2xx': number
  '4xx': number
  '5xx': number
  answerBytes: number
  /** Milliseconds from each request to its answer, added up. */
  totalMs: number
}

const none = (): PathCounts => ({ '2xx': 0, '4xx': 0, '5xx': 0, answerBytes: 0, totalMs: 0 })

/** Counts the answers of each route by the class of their status, for `/status`. */
export class RequestCounts implements Middleware {
  readonly #byPath: ReadonlyMap<string, PathCounts>
  /** Malformed requests and unknown paths, counted together: a client could invent any number of paths. */
  readonly #others = none()

  constructor (paths: Iterable<string>) {
    this.#byPath = new Map(Array.from(paths, (path) => [path, none()] as const))
  }

  onAnswer ({ path, status, answerBytes, durationMs }: AnsweredRequest): void {
    const counts = this.#byPath.get(path) ?? this.#others
    if (status < 400) counts['2xx']++ // 304 is a success too
    else if (status < 500) counts['4xx']++
    else counts['5xx']++
    counts.answerBytes += answerBytes
    counts.totalMs += durationMs
  }

  /** The counts of each path that has had a request. */
  report (): Readonly<Record<string, Readonly<PathCounts>>> {
    const used = [...this.#byPath, ['other', this.#others] as const].filter(([, counts]) => counts['2xx'] + counts['4xx'] + counts['5xx'] > 0)
    return Object.fromEntries(used.map(([path, counts]) => [path, { ...counts, totalMs: Math.round(counts.totalMs) }]))
  }
}
