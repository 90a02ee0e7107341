/** NDJSON from a file or from stdin. */
import { open, stat } from 'node:fs/promises'
import { decodeText, messageOf } from '../../../base/index.ts'
import { isSameKey } from '../../backup/index.ts'
import { ImportBatch } from '../import-batch.ts'
import { parseEntry, LINE_BYTES_MAX, NOT_JSON } from '../ndjson.ts'
import type { CollectionLine } from '../ndjson.ts'
import type { Batches, SourceOptions } from './source.ts'

const CHUNK_BYTES = 256 * 1024
const LF = 0x0a

/** Other formats that people try, by their first bytes. Each of their lines would otherwise be rejected. */
const OTHER_FORMATS: ReadonlyArray<readonly [beginning: RegExp, advice: string]> = [
  [/^.\x8b/s, 'it is compressed; unpack it on the way: gunzip -c FILE | gokeydb import -'],
  [/^(REDIS|VALKEY)\d{3}/, 'it is an RDB file; start a Redis with it, and import from redis://'],
  [/^GOKEYDB-BACKUP/, 'it is a backup, which "gokeydb restore" reads'],
  [/^[^{"\w]*\[/, `it is a JSON array, but each key needs a line of its own: jq -c '.[]' FILE | gokeydb import -`]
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

/** The chunks are views of one buffer. New ones would make V8 collect its whole heap more often. */
async function* readChunks(path: string): AsyncGenerator<Buffer, void> {
  await using file = await open(path)
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  for (let size; (size = (await file.read(buffer, 0, CHUNK_BYTES, null)).bytesRead) > 0;) yield buffer.subarray(0, size)
}

/** Splits chunks into lines. An oversized line is discarded, and only its size is kept. */
class NdjsonParser {
  #number = 0
  #begun: Buffer[] = []
  #begunBytes = 0
  /** The latest line of an incomplete collection. Without `isTaken`, its further lines are skipped. */
  #open: { readonly last: CollectionLine; readonly line: number; readonly isTaken: boolean } | undefined

  add(chunk: Buffer, batch: ImportBatch): void {
    let start = 0
    for (let end; (end = chunk.indexOf(LF, start)) >= 0; start = end + 1)
      this.#finish(chunk.subarray(start, end), batch, NOT_JSON)
    this.#keep(chunk.subarray(start))
  }

  /** A last line without a line break is imported if it is complete JSON, and otherwise reported as truncated. */
  end(batch: ImportBatch): void {
    this.#finish(Buffer.alloc(0), batch, 'it is truncated, so the rest of the input is probably missing')
    this.#close(batch)
  }

  #keep(part: Buffer): void {
    this.#begunBytes += part.length
    if (this.#begunBytes > LINE_BYTES_MAX) this.#begun = []
    else this.#begun.push(Buffer.from(part))
  }

  #finish(rest: Buffer, batch: ImportBatch, ifNotJson: string): void {
    const [line, begun, sizeBytes] = [++this.#number, this.#begun, this.#begunBytes + rest.length]
    this.#begun = []
    this.#begunBytes = 0
    if (sizeBytes > LINE_BYTES_MAX)
      return batch.reject({ line }, 'value_too_large', `it has ${sizeBytes} bytes, more than any key needs`)
    let text: string
    try {
      text = decodeText(begun.length === 0 ? rest : Buffer.concat([...begun, rest]))
    } catch (error) {
      // The whole input is then likely to have another encoding, and each of its lines would be rejected.
      if (line === 1) throw error
      return batch.reject({ line }, 'malformed', ifNotJson === NOT_JSON ? messageOf(error) : ifNotJson)
    }
    if (text.trim() === '') return
    const entry = parseEntry(text)
    if (entry === NOT_JSON && text.trimEnd().includes('\r'))
      return batch.reject({ line }, 'malformed', 'it holds a bare CR; lines must end with LF or CRLF')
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
