import { compareKeys } from '../../base/index.ts'
import type { RangeRead, RangeResult } from '../../ports/index.ts'
import { toDiskError } from './disk-errors.ts'
import type { Table } from './manifest.ts'
import { bloomHash } from './table-index.ts'
import type { TableIndex } from './table-index.ts'
import type { TableSet } from './table-set.ts'

/** The keys from the first to the second, both included. */
export type Span = readonly [Uint8Array, Uint8Array]

interface Match {
  readonly table: Table
  readonly index: TableIndex
  readonly block: number
}

/** The position of the first table that does not end before `key`. */
function firstTable(run: readonly Table[], key: Uint8Array): number {
  let low = 0
  for (let high = run.length; low < high;) {
    const middle = (low + high) >>> 1
    if (compareKeys(key, run[middle]!.largest) > 0) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * Verifies, after a read of LevelDB, the parts of its tables that could have hidden a record from it (`DESIGN.md`,
 * "Tables").
 */
export class ReadVerifier {
  readonly #tables: TableSet
  readonly #failed: (table: Table, thrown: unknown) => void
  /** During `verifyTogether`: one of the lookups that have read the same blocks, by table and blocks. */
  #deferred: Map<string, readonly [Uint8Array, Match]> | undefined

  /** @param failed throws if the read must fail */
  constructor(tables: TableSet, failed: (table: Table, thrown: unknown) => void) {
    this.#tables = tables
    this.#failed = failed
  }

  /** The tables whose filters match a key, the newest first. Undefined if the database certainly lacks the key. */
  findMatches(key: Uint8Array): Match[] | undefined {
    this.#tables.follow()
    const hash = bloomHash(key)
    let matches: Match[] | undefined
    for (const run of this.#tables.runs) {
      const table = run[firstTable(run, key)]
      if (table === undefined || compareKeys(key, table.smallest) < 0) continue
      try {
        const index = this.#tables.indexOf(table)
        const block = index.firstBlock(key)
        if (index.mayContain(block, hash)) (matches ??= []).push({ table, index, block })
      } catch (thrown) {
        this.#failed(table, thrown)
        matches ??= []
      }
    }
    return matches ?? (this.#tables.unflushed.mayContain(hash) ? [] : undefined)
  }

  verifyLookup(key: Uint8Array, isFound: boolean, matches = this.findMatches(key) ?? []): void {
    for (const match of matches) {
      try {
        if (isFound && match === matches.at(-1)) match.index.verifyHit(key, match.block)
        else if (this.#deferred === undefined) match.index.verifyLookup(key, match.block)
        else this.#deferred.set(`${match.table.number} ${match.block} ${match.index.lastBlock(key)}`, [key, match])
      } catch (thrown) {
        this.#failed(match.table, thrown)
      }
    }
  }

  verifyTogether(lookUp: () => void): void {
    const deferred = (this.#deferred = new Map<string, readonly [Uint8Array, Match]>())
    try {
      lookUp()
    } finally {
      this.#deferred = undefined
    }
    try {
      for (const [key, match] of deferred.values()) this.verifyLookup(key, false, [match])
    } catch (thrown) {
      throw toDiskError(thrown, 'read_failed', 'a key could not be read')
    }
  }

  verifySpans(spans: readonly Span[]): void {
    this.#tables.follow()
    for (const run of this.#tables.runs) {
      const spansByTable = new Map<Table, Span[]>()
      for (const span of spans)
        for (let at = firstTable(run, span[0]); at < run.length && compareKeys(span[1], run[at]!.smallest) >= 0; at++)
          spansByTable.getOrInsert(run[at]!, []).push(span)
      for (const [table, overlapping] of spansByTable) {
        try {
          const index = this.#tables.indexOf(table)
          const blocks = new Set<number>()
          for (const [from, to] of overlapping)
            for (let block = index.firstBlock(from), last = index.lastBlock(to); block <= last; block++)
              blocks.add(block)
          index.verifyBlocks(blocks)
        } catch (thrown) {
          this.#failed(table, thrown)
        }
      }
    }
  }

  verifyReads(reads: readonly RangeRead[], results: readonly RangeResult[]): void {
    const spans: Span[] = []
    for (const [at, { from, to, reverse, keys }] of reads.entries()) {
      const { entries, isExhausted } = results[at]!
      const end = isExhausted ? (reverse ? from : to) : entries.at(-1)?.key
      if (end === undefined) continue
      if (keys === undefined) spans.push(reverse ? [end, to] : [from, end])
      let foundCount = 0
      for (const key of keys ?? []) {
        const isFound = entries[foundCount]?.key === key
        this.verifyLookup(key, isFound)
        if (isFound && ++foundCount === entries.length && !isExhausted) break
      }
    }
    this.verifySpans(spans)
  }
}
