/** Reads the exports of all partitions concurrently, and yields their pages in order (`DESIGN.md`). */
import { setTimeout as sleep } from 'node:timers/promises'
import { BUCKET_COUNT } from '../../base/index.ts'
import { backoffMs } from '../../client/database/index.ts'
import { asLoss, ATTEMPTS_MAX, openAllExports, openExport, readPage, release } from './cluster.ts'
import type { Cluster, HeldExport, HeldPoint, KeySelection, ExportRange } from './cluster.ts'
import { BackupError } from './errors.ts'
import { sectionName } from './format.ts'
import { noPages, PageCursor } from './pages.ts'
import type { Pages } from './pages.ts'
import type { ProgressObserver } from './progress.ts'

/** How many exports, ranges and pages are prefetched: at most 9 requests (a node allows 16) and 30 pages. */
const AHEAD = { exports: 2, ranges: 2, pages: 3 } as const
/** Keys per concurrently read bucket range: about what fits in its read-ahead buffer. */
const RANGE_KEY_COUNT = 6000
/** A node releases an export that is not read within its first 15 s, or for 60 s later on. */
const RENEW_EVERY_MS = 5000
/** A range that never has keys. Reading it renews an export without disk I/O. */
const NO_KEYS = { first: 0, last: 0, database: 1 } as const

export interface Walk {
  readonly clusterId?: string
  /** The first bucket to read; `last` is the last one. Default: all buckets. */
  readonly first?: number
  readonly last?: number
  readonly selection?: KeySelection
  /** Reads all buckets as of one point in time. If an export is lost, all of them are visited again. */
  readonly isPointInTime?: boolean
  /** How many restarts `visit` may have caused on purpose, which do not count as failures. */
  readonly extraAttempts?: () => number
  /** Opens a stream of the backup's keys. Called again if reading a partition has to restart. */
  saved?(): Pages
  /** The mark since which only the changes of an export are read. Default: all keys are read. */
  since?(exported: HeldExport): string | undefined
  /**
   * Processes one export. `live` streams the cluster's keys in the export's buckets, and `saved` the backup's keys in
   * the same buckets. Must read both streams to their ends.
   */
  visit(exported: HeldExport, pages: { readonly live: Pages; readonly saved: Pages }, point?: HeldPoint): Promise<void>
  /**
   * Called after `visit`, when the export is released. If the outcome is `lost`, the export's buckets are visited again
   * with new exports, whose bucket ranges may differ.
   */
  leave?(outcome: 'read' | 'lost'): Promise<void>
}

/** Begins at once, and stays `count` items ahead of its reader. Throws only after the items before the error. */
function readAhead<Item>(source: AsyncIterator<Item>, count: number): AsyncIterable<Item> {
  const next = (): Promise<IteratorResult<Item>> => {
    const step = source.next()
    step.catch(() => {}) // thrown where it is awaited; if the reader stops before that, it does not matter
    return step
  }
  const steps = Array.from({ length: count }, next)
  async function* items(): AsyncGenerator<Item> {
    for (let step = await steps.shift(); step?.done === false; step = await steps.shift()) {
      steps.push(next())
      yield step.value
    }
  }
  return items()
}

async function* flatten(ranges: AsyncIterable<Pages>): Pages {
  for await (const pages of ranges) yield* pages
}

/** Opens exports ahead of the reader, and renews them while the reader is busy. */
class ExportPrefetcher {
  readonly #cluster: Cluster
  readonly #plan: Walk
  readonly #held = new Set<HeldExport>()
  readonly #closed = new AbortController()
  readonly #renewal: NodeJS.Timeout
  point: HeldPoint | undefined

  constructor(cluster: Cluster, plan: Walk, renewEveryMs: number) {
    this.#cluster = cluster
    this.#plan = plan
    this.#renewal = setInterval(() => {
      // Errors are ignored: the reader of a lost export notices at its next page.
      for (const exported of this.#held) readPage(cluster, exported, NO_KEYS, this.#closed.signal).catch(() => {})
    }, renewEveryMs)
  }

  async *from(first: number, last: number): AsyncGenerator<{ readonly exported: HeldExport; readonly live: Pages }> {
    const all = this.#plan.isPointInTime === true ? await this.#openAll() : []
    for (let lane = 0; first <= last; lane++) {
      const exported = all[lane] ?? (await this.#open(first, lane))
      const ranges = this.#readRanges(exported, Math.min(last, exported.last))
      yield { exported, live: flatten(readAhead(ranges, AHEAD.ranges)) }
      first = exported.last + 1
    }
  }

  async #open(first: number, lane: number): Promise<HeldExport> {
    const exported = await openExport(this.#cluster, first, this.#plan.clusterId, this.#closed.signal, lane)
    this.#held.add(exported)
    return exported
  }

  async #openAll(): Promise<readonly HeldExport[]> {
    const { exports: all } = (this.point = await openAllExports(this.#cluster, this.#closed.signal))
    // A member renews and releases its exports together, so its last one stands for all of them.
    for (const exported of new Map(all.map((each) => [each.member, each])).values()) this.#held.add(exported)
    return all
  }

  async release(exported: HeldExport): Promise<void> {
    if (this.#held.delete(exported)) await release(this.#cluster, exported)
  }

  async close(): Promise<void> {
    clearInterval(this.#renewal)
    this.#closed.abort()
    await Promise.all([...this.#held].map((exported) => this.release(exported)))
  }

  /** Reads an export as several bucket ranges concurrently; within a range, each page holds the next one's cursor. */
  async *#readRanges(exported: HeldExport, last: number): AsyncGenerator<Pages> {
    const since = this.#plan.since?.(exported)
    const bucketCount = exported.last - exported.first + 1
    const width = Math.ceil(bucketCount * Math.min(1, since === undefined ? RANGE_KEY_COUNT / exported.keys : 1))
    for (let first = exported.first; first <= last; first += width) {
      const range = { ...this.#plan.selection, since, first, last: Math.min(last, first + width - 1) }
      yield readAhead(this.#pages(exported, range), AHEAD.pages)
    }
  }

  async *#pages(exported: HeldExport, range: ExportRange): AsyncGenerator<Buffer> {
    for (let cursor: string | undefined; cursor !== 'end';) {
      const page = await readPage(this.#cluster, exported, { ...range, cursor }, this.#closed.signal)
      cursor = page.cursor
      yield page.keys
    }
  }
}

/** Reads the cluster's keys in bucket order. Requests name buckets, so a split or merge skips or repeats no key. */
export async function walk(
  cluster: Cluster,
  plan: Walk,
  observer: ProgressObserver,
  renewEveryMs = RENEW_EVERY_MS
): Promise<void> {
  let { first = 0 } = plan
  const { last = BUCKET_COUNT - 1, isPointInTime = false } = plan
  for (let attempt = 1; first <= last;) {
    const cursor = await new PageCursor(plan.saved?.() ?? noPages()).skipTo(first)
    const exports = new ExportPrefetcher(cluster, plan, renewEveryMs)
    try {
      for await (const { exported, live } of readAhead(exports.from(first, last), AHEAD.exports)) {
        const loss = await plan
          .visit(exported, { live, saved: cursor.upTo(exported.last) }, exports.point)
          .then(() => {}, asLoss)
        await exports.release(exported)
        await plan.leave?.(loss === undefined ? 'read' : 'lost')
        if (loss === undefined) {
          ;[first, attempt] = [exported.last + 1, isPointInTime ? attempt : 1]
          continue
        }
        const what = isPointInTime ? 'the whole cluster' : sectionName(exported)
        if (attempt++ >= ATTEMPTS_MAX + (plan.extraAttempts?.() ?? 0))
          throw new BackupError(`${what} was begun ${attempt - 1} times in vain: ${loss.message}`, { cause: loss })
        observer.note(`${what} is read again: ${loss.message}`)
        if (isPointInTime) first = 0
        break
      }
    } finally {
      await exports.close()
    }
    if (first <= last) await sleep(backoffMs(attempt))
  }
}
