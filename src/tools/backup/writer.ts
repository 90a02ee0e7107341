import type { FileHandle } from 'node:fs/promises'
import { encodeSavedKeys } from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'
import { BLOCK_TYPE, computeChecksum, encodeHead, PREAMBLE } from './format.ts'
import type { Header, SectionBegin, SectionClose } from './format.ts'
import { groupBySize } from './key-streams.ts'
import { START } from './reader.ts'
import type { Mark } from './reader.ts'

/** The size at which a block is closed. It bounds a reader's memory, and how precisely damage is located. */
const BLOCK_BYTES_TARGET = 256 * 1024

export class BackupWriter {
  readonly #file: FileHandle
  #mark: Mark = { ...START, sizeBytes: 0 }

  constructor(file: FileHandle) {
    this.#file = file
  }

  get sizeBytes(): number {
    return this.#mark.sizeBytes
  }

  async header(header: Header): Promise<void> {
    await this.#write(PREAMBLE, START.checksum)
    await this.#json(BLOCK_TYPE.header, header)
  }

  begin(begin: SectionBegin): Promise<void> {
    return this.#json(BLOCK_TYPE.begin, begin)
  }

  /** Writes at once: keys are subarrays of much larger buffers, which they would keep in memory. */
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

  end(): Promise<void> {
    return this.#json(BLOCK_TYPE.end, {})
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
      at += (await this.#file.write(bytes, at, bytes.length - at, this.#mark.sizeBytes + at)).bytesWritten
    this.#mark = { sizeBytes: this.#mark.sizeBytes + bytes.length, checksum }
  }
}
