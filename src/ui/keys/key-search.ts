/** A search for keys by pattern and type. The node filters, so only the matches reach the browser. */
import { ObservableValue } from '../api/observable-value.ts'
import type { Bytes } from './bytes.ts'
import { type ListedKey, PAGE_ENTRY_COUNT, type Row, placeIn } from './key-tree.ts'

export interface KeyFilter {
  readonly prefix: Bytes
  /** A glob pattern for the entire key. In the form, it is empty for any key. */
  readonly pattern: Bytes
  /** A type as Redis names it. Undefined for any. */
  readonly type: string | undefined
  readonly isReversed: boolean
}

export interface SearchPage {
  readonly keys: readonly ListedKey[]
  readonly scannedCount: number
  /** Undefined on the last page. */
  readonly cursor: string | undefined
}

interface Searchable {
  search(
    filter: KeyFilter,
    page: { limit: number; cursor: string | undefined },
    signal: AbortSignal
  ): Promise<SearchPage>
}

export const ANY_KEY = '*' as Bytes
/** A search pauses after examining this many keys, so that a mistyped pattern does not read a whole large database. */
export const RUN_KEY_COUNT_MAX = 250_000
/** The keys that one request examines. The first is small, because most keys may match. */
const SCAN_LIMIT = { first: 1000, later: 10_000 }

/** Shows the matches a page at a time, and scans only until that page is full. It does not follow changes. */
export class KeySearch {
  /** Set again whenever `progress` changes. */
  readonly rows = new ObservableValue<readonly Row[]>([])
  readonly #database: Searchable
  readonly #filter: KeyFilter
  #found: ListedKey[] = []
  /** The index in `#found` at which the shown page begins. */
  #first = 0
  #scannedCount = 0
  #cursor: string | undefined
  #isComplete = false
  #running: AbortController | undefined
  #error: unknown

  constructor(database: Searchable, filter: KeyFilter) {
    this.#database = database
    this.#filter = filter
  }

  /** In the state `full`, the page is full, and the search continues when the user turns it. */
  get progress(): { state: 'running' | 'paused' | 'full' | 'complete'; scannedCount: number; foundCount: number } {
    const state = this.#isComplete ? 'complete' : this.#hasNextPage ? 'full' : this.#running ? 'running' : 'paused'
    return { state, scannedCount: this.#scannedCount, foundCount: this.#found.length }
  }

  /** The prefix of the keys that are examined. The node extends the filter's by the pattern's literal beginning. */
  get scannedPrefix(): Bytes {
    const { prefix, pattern } = this.#filter
    const literal = /^(?:[^*?[\\]|\\.)*/s.exec(pattern)![0].replace(/\\(.)/gs, '$1') as Bytes
    return literal.startsWith(prefix) ? literal : prefix
  }

  get #hasNextPage(): boolean {
    return this.#found.length > this.#first + PAGE_ENTRY_COUNT
  }

  /** Starts or continues the search. An error becomes a row. */
  async run(): Promise<void> {
    this.#running?.abort()
    const { signal } = (this.#running = new AbortController())
    const pauseAt = this.#scannedCount + RUN_KEY_COUNT_MAX
    this.#error = undefined
    try {
      while (this.progress.state === 'running' && this.#scannedCount < pauseAt) {
        this.#publish()
        const cursor = this.#cursor
        const limit = Math.min(SCAN_LIMIT[cursor === undefined ? 'first' : 'later'], pauseAt - this.#scannedCount)
        const page = await this.#database.search(this.#filter, { limit, cursor }, signal)
        if (signal.aborted) return
        this.#found.push(...page.keys)
        this.#scannedCount += page.scannedCount
        this.#cursor = page.cursor
        this.#isComplete = page.cursor === undefined
      }
    } catch (error) {
      if (signal.aborted) return
      this.#error = error
    }
    this.pause()
  }

  pause(): void {
    this.#running?.abort()
    this.#running = undefined
    this.#publish()
  }

  turn(_folder: Bytes, to: 'previous' | 'next' | 'same'): Promise<void> {
    this.#first += { previous: -1, same: 0, next: 1 }[to] * PAGE_ENTRY_COUNT
    return this.run()
  }

  /** Drops a deleted key from the matches. */
  remove(key: Bytes): void {
    this.#found = this.#found.filter((each) => each.key !== key)
    this.#publish()
  }

  #publish(): void {
    const place = placeIn(this.#filter.prefix, 0)
    const rows: Row[] = this.#first > 0 ? [place('previous')] : []
    for (const listed of this.#found.slice(this.#first, this.#first + PAGE_ENTRY_COUNT)) {
      const entry = { ...listed, isFolder: false }
      rows.push({ ...place('key', entry.key), entry, name: entry.key, isOpen: false })
    }
    if (this.#error !== undefined) rows.push({ ...place('failed'), error: this.#error })
    else if (this.#hasNextPage) rows.push(place('next'))
    else if (this.#running !== undefined) rows.push(place('loading'))
    this.rows.set(rows)
  }
}
