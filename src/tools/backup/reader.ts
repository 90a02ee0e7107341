import { createHash } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { BUCKET_COUNT, DecodeError, keyText, messageOf } from '../../base/index.ts'
import { bucketOf } from '../../core/placement/index.ts'
import { beginsKey, compareBytes, decodeSavedKeys, SavedKeyCursor } from '../../../protocols/kv/index.ts'
import type { Part } from '../../../protocols/kv/index.ts'
import { BackupError } from './errors.ts'
import {
  BLOCK_CONTENT_BYTES_MAX,
  BLOCK_HEAD_BYTES,
  BLOCK_TYPE,
  CHECKSUM_BYTES,
  computeChecksum,
  FORMAT_VERSION,
  FORMAT_VERSION_MIN,
  encodeHead,
  MAGIC,
  parseHeader,
  parseSectionBegin,
  parseSectionClose,
  PREAMBLE,
  sectionName
} from './format.ts'
import type { Header, Section, SectionBegin } from './format.ts'
import { LostKeyList } from './lost-keys.ts'

/** An open file and its name for messages. It reads the same again, even if its path has another by then. */
export interface Input {
  readonly name: string
  readonly file: Pick<FileHandle, 'read'>
}

/** A position between two blocks: its offset, and the checksum of the block before. */
export interface Mark {
  readonly sizeBytes: number
  readonly checksum: Buffer
}

/** Small blocks are read together. An increment has three for each partition. */
const READ_BYTES_MIN = 16 * 1024

export const START: Mark = { sizeBytes: PREAMBLE.length, checksum: PREAMBLE }

/** Checks that the keys of a section are in order, and each in its bucket. */
class KeyOrderValidator {
  /** The number of records seen. A multi-part collection counts once per part here, but once in `keyCount`. */
  count = 0
  keyCount = 0
  /** Whether a key is in another bucket than today's hash gives it. Format 2 was written with two hashes. */
  hasOtherHash = false
  readonly #section: SectionBegin
  readonly #isIncremental: boolean
  readonly #format: number
  #bucket = -1
  #database = 0
  #key: Uint8Array = new Uint8Array(0)
  #part: Part | undefined

  constructor(section: SectionBegin, isIncremental: boolean, format: number) {
    this.#format = format
    this.#section = section
    this.#isIncremental = isIncremental
  }

  /** Counts a page's keys, and checks their order and bucket range. @throws {DecodeError} */
  add(page: Buffer): void {
    const { first, last } = this.#section
    for (const cursor = new SavedKeyCursor(page); cursor.next(); this.count++) {
      const { bucket, database, key, part } = cursor
      const order =
        bucket - this.#bucket ||
        database - this.#database ||
        compareBytes(key, 0, key.length, this.#key, 0, this.#key.length)
      const step = (part?.number ?? 0) - (this.#part?.number ?? 0)
      if (bucket < first || bucket > last || (order || step) <= 0 || (cursor.isDeleted && !this.#isIncremental))
        throw new DecodeError('a key does not belong here')
      const isDue = this.isInCollection
        ? order === 0 && step === 1 && part?.type === this.#part?.type
        : order > 0 && beginsKey(cursor)
      if (!isDue && this.hasAllParts) throw new DecodeError('a part of a collection is missing')
      const due = bucketOf(key, database) // the bucket in which a restore would put the key
      this.hasOtherHash ||= due !== bucket
      if (this.#format === 2 && database > 0 && part?.type === 'hash' && keyText(key).endsWith(':state'))
        this.hasOtherHash ||= keyText(this.#key).endsWith(':jobs') // no bucket tells here, but a queue's layout does
      if (due !== bucket && this.#format > 2)
        throw new DecodeError(`a key of bucket ${due} is saved in bucket ${bucket}`)
      this.#bucket = bucket
      this.#database = database
      this.#key = key
      this.#part = part
      if (beginsKey(cursor)) this.keyCount++
    }
  }

  /** An increment of format 2 has only the parts that have changed. */
  get hasAllParts(): boolean {
    return !this.#isIncremental || this.#format > 2
  }

  get isInCollection(): boolean {
    return this.#part?.isLast === false
  }
}

/** Returns data only after its checksum is verified. Corruption throws a `BackupError` with its position. */
export class BackupReader {
  /** The file's header. Undefined until `pages` has read it. */
  header: Header | undefined
  /** The sections of the file (one per partition) that have been read completely. */
  readonly sections: Section[] = []
  /** The keys that the file lists as lost, as far as it was read. `pages` does not return them. */
  readonly lost = new LostKeyList()
  format = FORMAT_VERSION
  /** See `KeyOrderValidator`. */
  hasOtherHash = false
  readonly #input: Input
  readonly #wasChecked: boolean
  #mark = START
  /** The file offset of the block that is being read, or was read last. */
  #blockAt = 0
  #begun: SectionBegin | undefined
  #buffered: { readonly position: number; readonly bytes: Buffer } = { position: 0, bytes: Buffer.alloc(0) }

  /** @param wasChecked whether the whole file was verified before. If so, only block checksums are checked */
  constructor(input: Input, { wasChecked = false } = {}) {
    this.#input = input
    this.#wasChecked = wasChecked
  }

  /** How far the backup file has been read: the offset after the last complete block, and that block's checksum. */
  get mark(): Mark {
    return this.#mark
  }

  /** Reads only the file's header. Call this instead of `pages`. */
  async readHeader(): Promise<Header> {
    await this.#readPreamble()
    return await this.#expect(BLOCK_TYPE.header, 'the header', parseHeader)
  }

  /** Yields all encoded keys in order, block by block. The file is complete only if this ends without an error. */
  async *pages(): AsyncGenerator<Buffer, void> {
    this.header = await this.readHeader()
    for (let first = 0; first < BUCKET_COUNT; first = (this.sections.at(-1)?.last ?? 0) + 1) {
      const begin = await this.#expect(BLOCK_TYPE.begin, 'the beginning of a partition', parseSectionBegin)
      if (begin.first !== first) throw this.#damageError(`bucket ${first} is due, but ${sectionName(begin)} follows`)
      yield* this.#section(begin, this.header.base !== undefined)
    }
    await this.#expect(BLOCK_TYPE.end, 'the end', (content) => content)
    this.#blockAt = this.#mark.sizeBytes
    if ((await this.#read(this.#blockAt, 1)).length > 0) throw this.#damageError('bytes follow the end of the backup')
  }

  async *#section(begin: SectionBegin, isIncremental: boolean): AsyncGenerator<Buffer, void> {
    this.#begun = begin
    const hash = createHash('sha256')
    const check = new KeyOrderValidator(begin, isIncremental, this.format)
    let block = await this.#block()
    for (; block.type === BLOCK_TYPE.keys || block.type === BLOCK_TYPE.lost; block = await this.#block()) {
      const { type, content } = block
      try {
        if (type === BLOCK_TYPE.lost) this.lost.add(decodeSavedKeys(content))
        else if (!this.#wasChecked) check.add(content)
      } catch (error) {
        throw error instanceof DecodeError ? this.#damageError(error.message) : error
      }
      if (type === BLOCK_TYPE.lost) continue
      if (!isIncremental && !this.#wasChecked) hash.update(content)
      yield content
    }
    const close = block.type === BLOCK_TYPE.close ? parseSectionClose(block.content) : undefined
    if (close === undefined) throw this.#damageError('the block is not the end of a partition')
    if (!this.#wasChecked) {
      const { count } = check
      if (close.records !== count) throw this.#damageError(`${count} keys were read, but ${close.records} were written`)
      this.hasOtherHash ||= check.hasOtherHash
      if (check.hasAllParts && check.isInCollection) throw this.#damageError('a part of a collection is missing')
      if (!isIncremental && (close.keys !== check.keyCount || close.sha256 !== hash.digest('hex')))
        throw this.#damageError('the checksum of the partition does not match its keys')
    }
    this.sections.push({ ...begin, ...close })
    this.#begun = undefined
  }

  async #readPreamble(): Promise<void> {
    const { name } = this.#input
    const bytes = await this.#read(0, PREAMBLE.length)
    const wrongAt = bytes.findIndex((byte, at) => byte !== PREAMBLE[at])
    this.format = bytes[MAGIC.length] ?? 0
    if (wrongAt === MAGIC.length && (this.format < FORMAT_VERSION_MIN || this.format > FORMAT_VERSION)) {
      throw new BackupError(
        `${name} is damaged at byte ${wrongAt}, or needs a newer GoKeyDB: it has format ${bytes[wrongAt]}, and this version reads formats ${FORMAT_VERSION_MIN} to ${FORMAT_VERSION}`
      )
    }
    if (wrongAt !== -1 && wrongAt < MAGIC.length)
      throw new BackupError(
        `${name} is not a GoKeyDB backup, or is damaged at byte ${wrongAt}; if it is compressed or encrypted, undo that first`
      )
    if (bytes.length < PREAMBLE.length) throw this.#truncationError(bytes.length)
    this.#mark = { ...START, checksum: bytes }
  }

  async #expect<Parsed>(type: number, what: string, parse: (content: Buffer) => Parsed | undefined): Promise<Parsed> {
    const block = await this.#block()
    const parsed = block.type === type ? parse(block.content) : undefined
    if (parsed === undefined) throw this.#damageError(`the block is not ${what}`)
    return parsed
  }

  async #block(): Promise<{ readonly type: number; readonly content: Buffer }> {
    const at = (this.#blockAt = this.#mark.sizeBytes)
    const head = await this.#read(at, BLOCK_HEAD_BYTES)
    if (head.length < BLOCK_HEAD_BYTES) throw this.#truncationError(at + head.length)
    const [type, sizeBytes] = [head.readUInt8(), head.readUInt32BE(1)]
    if (!head.equals(encodeHead(type, sizeBytes)) || sizeBytes > BLOCK_CONTENT_BYTES_MAX)
      throw this.#damageError('the head of a block is wrong', at + BLOCK_HEAD_BYTES)
    const rest = await this.#read(at + BLOCK_HEAD_BYTES, sizeBytes + CHECKSUM_BYTES)
    const end = at + BLOCK_HEAD_BYTES + rest.length
    if (rest.length < sizeBytes + CHECKSUM_BYTES) throw this.#truncationError(end)
    const content = rest.subarray(0, sizeBytes)
    const checksum = computeChecksum(this.#mark.checksum, head, content)
    if (!checksum.equals(rest.subarray(sizeBytes)))
      throw this.#damageError('the checksum does not match, so this block was changed or does not belong here', end)
    this.#mark = { sizeBytes: end, checksum }
    return { type, content }
  }

  /** Reads `sizeBytes` at `position`. Returns fewer bytes only at the end of the file. */
  async #read(position: number, sizeBytes: number): Promise<Buffer> {
    const offset = position - this.#buffered.position
    if (offset >= 0 && offset + sizeBytes <= this.#buffered.bytes.length)
      return this.#buffered.bytes.subarray(offset, offset + sizeBytes)
    const bytes = Buffer.allocUnsafe(Math.max(READ_BYTES_MIN, sizeBytes + BLOCK_HEAD_BYTES)) // with the next head
    let filled = 0
    while (filled < sizeBytes) {
      const { bytesRead } = await this.#input.file
        .read(bytes, filled, bytes.length - filled, position + filled)
        .catch((cause: unknown) => {
          throw new BackupError(
            `${this.#input.name} cannot be read at byte ${position + filled}, ${this.#place}: ${messageOf(cause)}`,
            { cause }
          )
        })
      if (bytesRead === 0) break
      filled += bytesRead
    }
    this.#buffered = { position, bytes: bytes.subarray(0, filled) }
    return bytes.subarray(0, Math.min(filled, sizeBytes))
  }

  get #place(): string {
    const before = this.sections.at(-1)
    if (this.#begun !== undefined) return `in ${sectionName(this.#begun)}`
    return before !== undefined
      ? `after ${sectionName(before)}`
      : this.header === undefined
        ? 'in the header'
        : 'before the first partition'
  }

  #damageError(what: string, end?: number): BackupError {
    const bytes = end === undefined ? `at byte ${this.#blockAt}` : `in bytes ${this.#blockAt} to ${end - 1}`
    return new BackupError(`${this.#input.name} is damaged ${bytes}, ${this.#place}: ${what}`)
  }

  #truncationError(at: number): BackupError {
    return new BackupError(
      `${this.#input.name} is incomplete: it ends at byte ${at}, ${this.#place}; the backup was interrupted, or the file was truncated`
    )
  }
}
