import { VALUE_PAGE_BYTES } from '../../src/base/index.ts'
import { decodeValueHeader, describeKey } from '../../src/core/disk-format/index.ts'
import { DamageError, DiskError, isCleared, PagePut } from '../../src/ports/index.ts'
import type {
  ClearedRange,
  Damage,
  DiskDone,
  DiskEntry,
  DiskOperation,
  FreeSpace,
  KeyRange,
  RangeEntry,
  RangeRead,
  RangeResult,
  ReadView,
  ValueHead
} from '../../src/ports/index.ts'
import type { SegmentLog } from '../../src/disk/log/index.ts'
import { singleKeyRange } from './byte-map.ts'
import type { ByteMap } from './byte-map.ts'
import { toWholePut } from './page-puts.ts'
import { readRanges } from './range-reads.ts'
import { ReadFaultInjector } from './read-fault-injector.ts'
import type { OpenDisk } from './virtual-disk.ts'

const NO_FAULTS = new ReadFaultInjector()

export interface Batch {
  /** The batch's operations: the same array that the node submitted, with whole values in place of pages. */
  readonly operations: readonly DiskOperation[]
  /** A deep copy of `operations`, used to detect that the node mutates a batch after submitting it. */
  readonly copy: readonly DiskOperation[]
}

/** The simulated disk under a `CheckedLog`. The disk outlives the log's process. */
export interface LogHost {
  /** The expected contents, to which reads are compared. */
  readonly model: ByteMap
  /** Whether fault injection has altered a record in this range, in which case any read result is acceptable. */
  isAltered(range: KeyRange): boolean
  /** Reads a range of the log without taking virtual time. @throws {DiskError} */
  scan(range: KeyRange): DiskEntry[]
  onAcknowledged(batch: Batch): void
  /** Called with every error of the log. */
  onError(error: DiskError): void
  broken(text: string): void
  count(thing: string): void
}

const isSame = (one: Uint8Array | undefined, other: Uint8Array | undefined): boolean =>
  one === undefined || other === undefined ? one === other : Buffer.compare(one, other) === 0

const cutLike = ({ key, value }: DiskEntry, given: RangeEntry | undefined): DiskEntry => ({
  key,
  value: given?.isHead === true ? value.subarray(0, given.value.length) : value
})

/** The first difference between two lists of entries as text, or undefined if they are equal. */
export function findDifference(found: readonly DiskEntry[], expected: readonly DiskEntry[]): string | undefined {
  const name = (entry: DiskEntry | undefined): string => (entry === undefined ? 'nothing' : describeKey(entry.key))
  for (let at = 0; at < Math.max(found.length, expected.length); at++) {
    if (!isSame(found[at]?.key, expected[at]?.key)) return `${name(found[at])} in place of ${name(expected[at])}`
    if (!isSame(found[at]?.value, expected[at]?.value)) return `a wrong value for ${name(found[at])}`
  }
  return undefined
}

/**
 * The `SegmentLog` of one process, with every read compared to a model. The cluster's invariants alone would miss many
 * bugs of the log, because a node repairs unreadable data from another replica.
 */
export class CheckedLog implements OpenDisk {
  readonly batchBytesMax: number
  readonly #log: SegmentLog
  readonly #host: LogHost
  /** The batches that were not acknowledged, oldest first. */
  readonly #pending: Batch[] = []
  readonly #readViews = new WeakMap<ReadView, { readonly real: ReadView; readonly model: ByteMap }>()
  /** The `reject` functions of promises that wait for a file read. */
  readonly #waiting = new Set<(error: DiskError) => void>()
  #ended: DiskError | undefined

  constructor(log: SegmentLog, host: LogHost) {
    this.batchBytesMax = log.batchBytesMax
    this.#log = log
    this.#host = host
  }

  /**
   * Rejects the pending reads. To be called when the process has ended.
   * @returns the one batch that may be in the files although it was not acknowledged, if there is any
   */
  end(): Batch | undefined {
    this.#ended = new DiskError('closed', 'the process has ended')
    for (const reject of this.#waiting) reject(this.#ended)
    return this.#pending[0]
  }

  get hasUnreportedDamage(): boolean {
    return this.#log.hasUnreportedDamage
  }

  reportDamageTo(listener: (found: readonly Damage[]) => void): void {
    this.#log.reportDamageTo(listener)
  }

  entries(range: KeyRange): DiskEntry[] {
    const found = this.#read(() => this.#host.scan(range))
    this.#compare('a start', range, found, this.#host.model.entries(range))
    return found
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#checkValue(
      key,
      this.#read(() => this.#log.get(key)),
      this.#host.model
    )
  }

  peek(key: Uint8Array): Uint8Array | ValueHead | undefined {
    const found = this.#read(() => this.#log.peek(key))
    if (found === undefined || found instanceof Uint8Array) return this.#checkValue(key, found, this.#host.model)
    this.#host.count('heads of values read')
    if (!isSame(found.head, this.#host.model.get(key)?.subarray(0, -found.restBytes)))
      this.#host.broken(`the head or size of ${describeKey(key)} is wrong`)
    return found
  }

  getPart(key: Uint8Array, start: number, end: number, peeked?: ValueHead): Uint8Array | undefined {
    const found = this.#read(() => this.#log.getPart(key, start, end, peeked))
    if (found === undefined) return undefined
    this.#host.count('parts of values read')
    const rest = decodeValueHeader(key, this.#host.model.get(key) ?? new Uint8Array(0)).value
    if (!isSame(found, rest.subarray(start, end))) this.#host.broken(`a part of ${describeKey(key)} is wrong`)
    return found
  }

  write(given: Iterable<DiskOperation>, done: DiskDone): void {
    const operations = Array.isArray(given) ? (given as DiskOperation[]) : [...given]
    const logged = [...operations]
    for (const [at, each] of operations.entries())
      if (each instanceof PagePut) operations[at] = this.#toWholePut(each, operations.slice(0, at))
    const copy = operations.map((each): DiskOperation =>
      each.kind === 'put'
        ? { kind: 'put', key: Buffer.from(each.key), value: Buffer.from(each.value) }
        : { kind: 'delete', key: Buffer.from(each.key) }
    )
    const batch = { operations, copy }
    this.#pending.push(batch)
    this.#log.write(logged, (error) => {
      if (error !== undefined) this.#host.onError(error)
      else if (this.#pending.shift() === batch) this.#host.onAcknowledged(batch)
      else this.#host.broken('a batch was acknowledged before an earlier one')
      done(error)
    })
  }

  #toWholePut(put: PagePut, earlier: readonly DiskOperation[]): DiskOperation {
    this.#host.count('puts of pages')
    const last = [...this.#pending.flatMap(({ copy }) => copy), ...earlier].findLast(({ key }) => isSame(key, put.key))
    const before = last === undefined ? this.#host.model.get(put.key) : last.kind === 'put' ? last.value : undefined
    return toWholePut(put, decodeValueHeader(put.key, before ?? new Uint8Array(0)).value, VALUE_PAGE_BYTES)
  }

  clear(range: ClearedRange, done: DiskDone): void {
    this.#log.clear(range, (error) => {
      if (error !== undefined) this.#host.onError(error)
      else
        this.#compare(
          'a clear',
          range,
          this.#host.model.entries(range).filter(({ key }) => isCleared(range, key)),
          []
        )
      done(error)
    })
  }

  readView(): ReadView {
    const [real, model] = [this.#read(() => this.#log.readView()), this.#host.model.fork()]
    const readView: ReadView = {
      get: (key) =>
        this.#checkValue(
          key,
          this.#read(() => real.get(key)),
          model
        ),
      range: (range, chunkBytes, givesDamage) =>
        this.#chunks(real.range(range, chunkBytes, givesDamage), range, model.entries(range)),
      // Closes the read view, unless its process has ended: a late close must not remove files that the next process
      // uses.
      close: () => {
        if (this.#ended === undefined) real.close()
      }
    }
    this.#readViews.set(readView, { real, model })
    this.#host.count('read views')
    return readView
  }

  async *#chunks(
    chunks: AsyncIterator<readonly RangeEntry[], void>,
    range: KeyRange,
    expected: DiskEntry[]
  ): AsyncGenerator<readonly RangeEntry[], void, undefined> {
    for (let next = await this.#next(chunks); next.done !== true; next = await this.#next(chunks)) {
      this.#compare('a read view', range, next.value, expected.splice(0, next.value.length))
      yield next.value
    }
    this.#compare('a read view', range, [], expected)
  }

  /**
   * Returns the iterator's next item. Rejects if the simulated process ends, because the read would otherwise stay
   * pending for ever.
   */
  async #next<Item>(items: AsyncIterator<Item, void>): Promise<IteratorResult<Item, void>> {
    return await new Promise((resolve, reject) => {
      void this.#read(() => items.next())
        .then(resolve, (error: unknown) => {
          reject(this.#recordError(error))
        })
        .finally(() => this.#waiting.delete(reject))
      this.#waiting.add(reject)
    })
  }

  readRanges(
    reads: readonly RangeRead[],
    done: (outcome: readonly RangeResult[] | DiskError) => void,
    readView?: ReadView
  ): void {
    const frozen = readView && this.#readViews.get(readView)
    const model = frozen?.model ?? this.#host.model
    const expected = readRanges(model, NO_FAULTS, reads).map(({ entries }, at) => {
      const read = reads[at]!
      return {
        entries,
        unlimited:
          (read.headsSuffice ?? false) !== false
            ? readRanges(model, NO_FAULTS, [{ ...read, bytesMax: Infinity }])[0]?.entries
            : undefined
      }
    })
    this.#log.readRanges(
      reads,
      (found) => {
        if (found instanceof DiskError) this.#host.onError(found)
        else {
          for (const [at, { entries, unlimited }] of expected.entries()) {
            const given = found[at]?.entries ?? []
            // The read may return more entries than the model: if it reads only the values' headers, more entries fit
            // its size limit.
            this.#compare(
              'a range read',
              reads[at]!,
              given,
              unlimited
                ?.slice(0, Math.max(given.length, entries.length))
                .map((entry, place) => cutLike(entry, given[place])) ?? entries
            )
          }
        }
        done(found)
      },
      frozen?.real
    )
  }

  freeBytes(pendingBytes?: number): number {
    return this.#log.freeBytes(pendingBytes)
  }

  freeSpace(pendingBytes?: number): FreeSpace {
    return this.#log.freeSpace(pendingBytes)
  }

  #read<Value>(read: () => Value): Value {
    if (this.#ended !== undefined) throw this.#ended
    try {
      return read()
    } catch (error) {
      throw this.#recordError(error)
    }
  }

  #recordError(error: unknown): Error {
    if (error instanceof DiskError) this.#host.onError(error)
    else this.#host.broken(`a read threw ${String(error)}`)
    return error as Error
  }

  #checkValue(key: Uint8Array, found: Uint8Array | undefined, model: ByteMap): Uint8Array | undefined {
    if (!isSame(found, model.get(key)) && !this.#host.isAltered(singleKeyRange(key)))
      this.#host.broken(`a read gives a wrong value for ${describeKey(key)}`)
    return found
  }

  /**
   * Reports a violation if the entries that a disk read has `found` differ from those that the reference model expects.
   * A damaged entry has no value to compare. It is reported to `#host.onError` instead, which decides whether the
   * simulation expects damage.
   */
  #compare(what: string, range: KeyRange, found: readonly RangeEntry[], expected: readonly DiskEntry[]): void {
    const known = found.map((entry, at) => {
      if (entry.damage === undefined) return entry
      this.#host.onError(new DamageError(entry.damage))
      return { key: entry.key, value: expected[at]?.value ?? entry.value }
    })
    const wrong = findDifference(known, expected)
    if (wrong !== undefined && !this.#host.isAltered(range)) this.#host.broken(`${what} gives ${wrong}`)
  }
}
