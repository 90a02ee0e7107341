import type { FileHandle } from 'node:fs/promises'
import { encodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { BLOCK_TYPE, computeChecksum, encodeHead, PREAMBLE } from './format.js'
import type { Header, SectionBegin, SectionClose } from './format.js'
import { groupBySize } from './key-streams.js'
import { START } from './reader.js'
import type { Mark } from './reader.js'

/**
 * A block of the file is closed once its keys reach this size. This bounds a reader's memory (one block per file), and
 * sets how precisely damage can be located.
 */
const BLOCK_BYTES_TARGET = 256 * 1024
const COPY_BYTES = 256 * 1024

export type Sink = (bytes: Buffer) => Promise<void>

/** Copies the first `sizeBytes` of a file to the sink. */
async function copyToSink(file: FileHandle, sizeBytes: number, sink: Sink): Promise<void> {
  for (let at = 0; at < sizeBytes;) {
    const { buffer, bytesRead } = await file.read({
      buffer: Buffer.allocUnsafe(Math.min(COPY_BYTES, sizeBytes - at)),
      position: at
    })
    if (bytesRead === 0) throw new Error('a file has become shorter while it was copied')
    await sink(buffer.subarray(0, bytesRead))
    at += bytesRead
  }
}

/**
 * Writes a backup into a file. Data written since the last `commit` can be rolled back if a partition's export is lost.
 * With a `sink`, the file only buffers uncommitted data, which `commit` forwards to the sink. So a slow sink never
 * keeps an export open.
 */
export class BackupWriter {
  readonly #file: FileHandle
  readonly #sink: Sink | undefined
  #committed: Mark
  #mark: Mark

  constructor(file: FileHandle, sink?: Sink) {
    this.#file = file
    this.#sink = sink
    this.#committed = this.#mark = { ...START, sizeBytes: 0 }
  }

  get sizeBytes(): number {
    return this.#mark.sizeBytes
  }

  async header(header: Header): Promise<void> {
    await this.#write(PREAMBLE, START.checksum)
    await this.#json(BLOCK_TYPE.header, header)
    await this.commit()
  }

  /** Begins the backup with a copy of another file, up to `end`. Call this instead of `header`. */
  async copy(from: FileHandle, end: Mark): Promise<void> {
    await copyToSink(from, end.sizeBytes, (bytes) => this.#write(bytes, end.checksum))
    await this.commit()
  }

  begin(begin: SectionBegin): Promise<void> {
    return this.#json(BLOCK_TYPE.begin, begin)
  }

  /**
   * Writes the keys to the backup file immediately, as one or more blocks. No key is buffered for a later block,
   * because keys are subarrays of much larger buffers, which they would keep in memory.
   */
  async keys(keys: readonly SavedKey[], type: 'keys' | 'lost' = 'keys'): Promise<void> {
    for (const block of groupBySize(keys, BLOCK_BYTES_TARGET))
      await this.#block(BLOCK_TYPE[type], encodeSavedKeys(block))
  }

  /** Writes a page of encoded keys, as read from a partition's export, as one block of the file. */
  async page(keys: Buffer): Promise<void> {
    if (keys.length > 0) await this.#block(BLOCK_TYPE.keys, keys)
  }

  close(close: SectionClose): Promise<void> {
    return this.#json(BLOCK_TYPE.close, close)
  }

  async end(): Promise<void> {
    await this.#json(BLOCK_TYPE.end, {})
    await this.commit()
  }

  async commit(): Promise<void> {
    if (this.#sink !== undefined)
      await copyToSink(this.#file, this.#mark.sizeBytes - this.#committed.sizeBytes, this.#sink)
    this.#committed = this.#mark
  }

  async rollBack(): Promise<void> {
    this.#mark = this.#committed
    await this.#file.truncate(this.#position)
  }

  get #position(): number {
    return this.#mark.sizeBytes - (this.#sink === undefined ? 0 : this.#committed.sizeBytes)
  }

  #json(type: number, content: object): Promise<void> {
    return this.#block(type, Buffer.from(JSON.stringify(content)))
  }

  async #block(type: number, content: Buffer): Promise<void> {
    const head = encodeHead(type, content.length)
    const checksum = computeChecksum(this.#mark.checksum, head, content)
    await this.#write(Buffer.concat([head, content, checksum]), checksum)
  }

  async #write(bytes: Buffer, checksum: Buffer): Promise<void> {
    for (let at = 0; at < bytes.length;)
      at += (await this.#file.write(bytes, at, bytes.length - at, this.#position + at)).bytesWritten
    this.#mark = { sizeBytes: this.#mark.sizeBytes + bytes.length, checksum }
  }
}
