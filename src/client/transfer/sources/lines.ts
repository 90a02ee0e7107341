/** NDJSON from a file or from stdin. */
import { isUtf8 } from 'node:buffer'
import { open, stat } from 'node:fs/promises'
import { isSameKey } from '../../backup/index.js'
import { ImportBatch } from '../import-batch.js'
import { parseEntry, LINE_BYTES_MAX, NOT_JSON } from '../ndjson.js'
import type { CollectionLine } from '../ndjson.js'
import type { Batches, SourceOptions } from './source.js'

const CHUNK_BYTES = 256 * 1024
const LF = 0x0a

/**
 * The first bytes, as Latin-1, of other file formats that people are likely to try, with advice for each. Without this
 * check, each of their lines would be rejected.
 */
const OTHER_FORMATS: ReadonlyArray<readonly [beginning: RegExp, advice: string]> = [
  [/^.\x8b/s, 'it is compressed; unpack it on the way: gunzip -c FILE | gokeydb import -'],
  [/^(REDIS|VALKEY)\d{3}/, 'it is an RDB file; start a Redis with it, and import from redis://'],
  [/^GOKEYDB-BACKUP/, 'it is a backup, which "gokeydb restore" reads'],
  [/^\xff\xfe/, 'it is UTF-16; convert it to UTF-8']
]

export async function* read(path: string, options: SourceOptions): Batches {
  const sizeBytes = path === '-' ? 0 : (await stat(path)).size
  const chunks = path === '-' ? options.stdin : readChunks(path)
  const lines = new NdjsonParser()
  let doneBytes = 0
  for await (const chunk of chunks) {
    if (doneBytes === 0) {
      const other = OTHER_FORMATS.find(([beginning]) => beginning.test(chunk.toString('latin1', 0, 16)))
      if (other !== undefined) throw new Error(other[1])
    }
    doneBytes += chunk.length
    const batch = new ImportBatch(options)
    lines.add(chunk, batch)
    batch.share = sizeBytes === 0 ? undefined : doneBytes / sizeBytes
    yield batch
  }
  const batch = new ImportBatch(options)
  lines.end(batch)
  yield batch
}

/**
 * Reads a file in chunks, which are all views of one buffer. New buffers would make V8 collect its whole heap more
 * often.
 */
async function* readChunks(path: string): AsyncGenerator<Buffer, void> {
  const [file, buffer] = [await open(path), Buffer.allocUnsafe(CHUNK_BYTES)]
  try {
    for (let size; (size = (await file.read(buffer, 0, CHUNK_BYTES, null)).bytesRead) > 0;)
      yield buffer.subarray(0, size)
  } finally {
    await file.close()
  }
}

/** Splits chunks into lines. An oversized line is discarded, and only its size is kept. */
class NdjsonParser {
  #number = 0
  #begun: Buffer[] = []
  #begunBytes = 0
  /**
   * The latest line of a collection that spans several lines and is not complete yet. `isTaken` is false if the
   * collection is not being imported; its remaining lines are then skipped.
   */
  #open: { readonly last: CollectionLine; readonly line: number; readonly isTaken: boolean } | undefined

  add(chunk: Buffer, batch: ImportBatch): void {
    const [first, last] = [chunk.indexOf(LF), chunk.lastIndexOf(LF)]
    if (first >= 0) {
      this.#keep(chunk.subarray(0, first))
      this.#finish(batch, NOT_JSON)
    }
    if (last > first) {
      const completeLines = chunk.subarray(first + 1, last)
      if (isUtf8(completeLines))
        for (const line of completeLines.toString().split('\n')) this.#take(line, batch, NOT_JSON)
      else
        for (const line of completeLines.toString('latin1').split('\n')) {
          this.#keep(Buffer.from(line, 'latin1'))
          this.#finish(batch, NOT_JSON)
        }
    }
    this.#keep(chunk.subarray(last + 1))
  }

  /**
   * Called at the end of the input. A last line without a line break is imported if it is complete JSON, and otherwise
   * reported as truncated.
   */
  end(batch: ImportBatch): void {
    this.#finish(batch, 'it is truncated, so the rest of the input is probably missing')
    this.#close(batch)
  }

  #keep(part: Buffer): void {
    this.#begunBytes += part.length
    if (this.#begunBytes > LINE_BYTES_MAX) this.#begun = []
    else this.#begun.push(Buffer.from(part))
  }

  #finish(batch: ImportBatch, ifNotJson: string): void {
    const [bytes, sizeBytes] = [Buffer.concat(this.#begun), this.#begunBytes]
    this.#begun = []
    this.#begunBytes = 0
    if (sizeBytes > LINE_BYTES_MAX)
      batch.reject({ line: ++this.#number }, 'value_too_large', `it has ${sizeBytes} bytes, more than any key needs`)
    else if (isUtf8(bytes)) this.#take(bytes.toString().replace(/^\ufeff/, ''), batch, ifNotJson)
    else batch.reject({ line: ++this.#number }, 'malformed', ifNotJson === NOT_JSON ? 'it is not UTF-8' : ifNotJson)
  }

  #take(text: string, batch: ImportBatch, ifNotJson: string): void {
    const line = ++this.#number
    if (text.trim() === '') return
    const entry = parseEntry(text)
    if (typeof entry === 'string') return batch.reject({ line }, 'malformed', entry === NOT_JSON ? ifNotJson : entry)
    if ('elements' in entry) return this.#takeElements(entry, line, batch)
    this.#close(batch)
    batch.add(entry, line)
  }

  /**
   * Adds one line of a collection that may span several lines (parts), and rejects a line that is out of order. The
   * first part may appear again, and the collection then starts over. An export contains such a repetition if a node
   * failed while it was written.
   */
  #takeElements(given: CollectionLine, line: number, batch: ImportBatch): void {
    const open = this.#open !== undefined && isSameKey(this.#open.last, given) ? this.#open : undefined
    if (open === undefined) this.#close(batch)
    const { database, key, number, type, isFirst } = given
    const isDue = isFirst || (open?.isTaken === true && open.last.number === number - 1 && open.last.type === type)
    if (!isDue && open?.isTaken !== false && batch.admits(given, 0, line))
      batch.reject({ line, database, key }, 'incomplete', `part ${number - 1} of the collection is not the line before`)
    const isTaken = isDue && batch.addElements(given, line)
    this.#open = given.isLast ? undefined : { last: given, line, isTaken }
  }

  #close(batch: ImportBatch): void {
    const open = this.#open
    this.#open = undefined
    if (open?.isTaken !== true) return
    const { database, key } = open.last
    batch.reject({ line: open.line, database, key }, 'incomplete', 'the rest of the collection does not follow')
  }
}
