/**
 * Blocks: many keys of one bucket, written by one command (`src/core/kv/BLOCKS.md`). The keys pass from the client into
 * the log unchanged. The body of `POST /v1/blocks` is a series of these, with big-endian numbers:
 *
 *     slot(2) ‖ sequence(6) ‖ deadline(6) ‖ mode(1: 0 keep, 1 replace) ‖ size of the keys(4) ‖ keys (`saved-keys.ts`)
 */
import { bucketFrom } from '../fields.ts'
import { DecodeError } from '../types/index.ts'
import type { Bucket, Revision } from '../types/index.ts'
import { IDEMPOTENCY_KEY_SIZE_BYTES_MAX, TIME_MS_MAX } from './limits.ts'
import { SavedKeyCursor } from './saved-keys.ts'

/**
 * Maximum keys in a block. A replica applies a block without yielding, so this bounds how long clients wait behind one.
 */
export const BLOCK_KEY_COUNT_MAX = 1024
/** The maximum bytes of the encoded keys and values in one block. A block with a single key may be larger. */
export const BLOCK_SIZE_BYTES_MAX = 512 * 1024
/** Limits of one `POST /v1/blocks` request: the bytes of its body, and the number of blocks in it. */
export const BLOCKS_BODY_BYTES_MAX = 10 * 1024 * 1024
export const BLOCKS_COUNT_MAX = 1024
/** Bytes of the header of each block in the body of `POST /v1/blocks`. */
export const BLOCK_HEADER_BYTES = 19

const MODES = ['keep', 'replace'] as const

interface BlockContent {
  /**
   * The sequence number of this block within its idempotency slot, which remembers its last block, so that a retry is
   * not applied twice. Starts at 1, and increases with each new block.
   */
  readonly sequence: number
  /** Unix time in ms. The block is not applied once its partition's logged time is beyond this. */
  readonly deadlineMs: number
  /**
   * What happens to a key that already exists: `keep` leaves it unchanged, and `replace` overwrites it. Only `replace`
   * allows deletions.
   */
  readonly mode: (typeof MODES)[number]
  /**
   * The block's keys (at least one), encoded by `encodeSavedKeys`: all of one bucket, in the order of
   * `compareSavedKeys`, none twice.
   */
  readonly keys: Uint8Array
}

/**
 * A block in the body of an HTTP request. `slot`, from 0 to 65,535, combines with the request's session to form the
 * idempotency key that deduplicates retries.
 */
export interface SentBlock extends BlockContent {
  readonly slot: number
}

/**
 * A block (a bulk write to one bucket) as nodes forward and log it. `slot` is its idempotency key of 1 to 128 bytes, or
 * empty in a `plainBlock`.
 */
export interface Block extends BlockContent {
  readonly slot: Uint8Array
}

export interface BlockCounts {
  readonly written: number
  /** The number of the block's keys that were left unchanged, because they already existed and the mode is `keep`. */
  readonly kept: number
  /**
   * The number of the block's keys that had already expired, and were not written. In mode `replace`, an existing key
   * of the same name is deleted.
   */
  readonly expired: number
  /** The number of deletions in the bulk write that removed an existing key. */
  readonly deleted: number
}

/** Why a master has rejected a block of collections. Nothing changed, and each retry gets the same rejection. */
export interface BlockRejection {
  /** The 0-based index, within the block, of the key that caused the rejection. */
  readonly keyIndex: number
  /** Why the key was rejected, as part of a sentence, such as `a score is not a number`. */
  readonly reason: string
  /**
   * Whether the block was rejected for exceeding a size limit. Its keys or elements may then succeed in smaller blocks.
   */
  readonly isTooLarge: boolean
}

export type BlockResult =
  /**
   * The block was applied. `revision` is the new revision of all changed keys or, if none changed, the partition's
   * newest.
   */
  | ({ readonly kind: 'block'; readonly revision: Revision } & BlockCounts)
  /**
   * The block was not applied, because its deadline had passed or was too far ahead. `timeMs` is the partition's logged
   * time at that moment.
   */
  | { readonly kind: 'untimely'; readonly timeMs: number }

/**
 * Builds a block of deletions that a node issues itself. The block needs no idempotency key (`slot`) or deadline: only
 * that node retries it, so the usual deduplication of each node's writes covers it.
 */
export const plainBlock = (keys: Uint8Array): Block => ({
  slot: new Uint8Array(0),
  sequence: 0,
  deadlineMs: 0,
  mode: 'replace',
  keys
})

export const hasSlot = ({ slot }: Block): boolean => slot.length > 0

export const blockBucket = ({ keys }: Pick<Block, 'keys'>): Bucket => bucketFrom(((keys[1] ?? 0) << 8) | (keys[2] ?? 0))

/** The database that a block of collections targets. Undefined for a block of strings and deletions. */
export function databaseOfParts({ keys }: Pick<Block, 'keys'>): number | undefined {
  const at = new SavedKeyCursor(keys)
  return at.next() && at.part !== undefined ? at.database : undefined
}

export function blockKeyCount({ keys }: Block): number {
  const at = new SavedKeyCursor(keys)
  while (at.next());
  return at.count
}

/** Encodes blocks as the body of `POST /v1/blocks`. */
export function encodeSentBlocks(blocks: readonly SentBlock[]): Buffer<ArrayBuffer> {
  const body = Buffer.allocUnsafe(blocks.reduce((sum, { keys }) => sum + BLOCK_HEADER_BYTES + keys.length, 0))
  let at = 0
  for (const { slot, sequence, deadlineMs, mode, keys } of blocks) {
    at = body.writeUInt16BE(slot, at)
    at = body.writeUIntBE(sequence, at, 6)
    at = body.writeUIntBE(deadlineMs, at, 6)
    at = body.writeUInt8(MODES.indexOf(mode), at)
    at = body.writeUInt32BE(keys.length, at)
    body.set(keys, at)
    at += keys.length
  }
  return body
}

/** Decodes the body of `POST /v1/blocks`. The keys are views of `body`, and are not validated. @throws {DecodeError} */
export function decodeSentBlocks(body: Buffer): SentBlock[] {
  const blocks: SentBlock[] = []
  for (let at = 0; at < body.length;) {
    const keysAt = at + BLOCK_HEADER_BYTES
    const end = keysAt > body.length ? Infinity : keysAt + body.readUInt32BE(at + 15)
    const name = `block ${blocks.length + 1}, at byte ${at},`
    if (end > body.length) throw new DecodeError(`${name} is truncated`)
    if (blocks.length === BLOCKS_COUNT_MAX) throw new DecodeError(`has more than ${BLOCKS_COUNT_MAX} blocks`)
    const mode = MODES[body[at + 14]!]
    if (mode === undefined) throw new DecodeError(`${name} has a mode other than 0 (keep) and 1 (replace)`)
    blocks.push({
      slot: body.readUInt16BE(at),
      sequence: body.readUIntBE(at + 2, 6),
      deadlineMs: body.readUIntBE(at + 8, 6),
      mode,
      keys: body.subarray(keysAt, end)
    })
    at = end
  }
  return blocks
}

/**
 * Checks that a block is within the protocol's limits, and that its keys are in order.
 * @param visit is called at each key
 * @throws {DecodeError}
 */
export function checkBlock(block: Block, visit?: (key: SavedKeyCursor) => void): void {
  const { slot, sequence, deadlineMs, mode, keys } = block
  const isPlain = slot.length === 0 && sequence === 0
  if (!isPlain && (slot.length === 0 || slot.length > IDEMPOTENCY_KEY_SIZE_BYTES_MAX))
    throw new DecodeError(`its slot must have 1 to ${IDEMPOTENCY_KEY_SIZE_BYTES_MAX} bytes`)
  if (!isPlain && (!Number.isSafeInteger(sequence) || sequence < 1))
    throw new DecodeError('its sequence number must be at least 1')
  if (!Number.isInteger(deadlineMs) || deadlineMs < 0 || deadlineMs > TIME_MS_MAX)
    throw new DecodeError('its deadline is not a Unix time in ms')
  const at = new SavedKeyCursor(keys)
  if (!at.next()) throw new DecodeError('it has no keys')
  const { bucket } = at
  const partsDatabase = at.part && at.database
  for (;;) {
    if ((at.part && at.database) !== partsDatabase || (at.part !== undefined && at.isDeleted))
      throw new DecodeError(`key ${at.count}: a block with collections has nothing else, and only one database`)
    if (at.isDeleted && mode === 'keep') throw new DecodeError(`key ${at.count} is a deletion, which needs "replace"`)
    if (isPlain && !at.isDeleted) throw new DecodeError(`key ${at.count} is not a deletion, which needs a slot`)
    visit?.(at)
    const { database, keyAt, valueAt } = at
    if (!at.next()) return
    if (at.count > BLOCK_KEY_COUNT_MAX || keys.length > BLOCK_SIZE_BYTES_MAX)
      throw new DecodeError(`it has more than ${BLOCK_KEY_COUNT_MAX} keys or ${BLOCK_SIZE_BYTES_MAX} bytes; divide it`)
    if (at.bucket !== bucket) throw new DecodeError(`key ${at.count} is of another bucket than the first`)
    if ((database - at.database || compareBytes(keys, keyAt, valueAt, keys, at.keyAt, at.valueAt)) >= 0)
      throw new DecodeError(`key ${at.count} is not above the one before it; sort them by database and bytes`)
  }
}

/** Compares two byte ranges. For keys this is quicker than `Buffer.compare`, and needs no views. */
export function compareBytes(
  left: Uint8Array,
  leftAt: number,
  leftEnd: number,
  right: Uint8Array,
  rightAt: number,
  rightEnd: number
): number {
  const count = Math.min(leftEnd - leftAt, rightEnd - rightAt)
  for (let at = 0; at < count; at++) {
    const order = left[leftAt + at]! - right[rightAt + at]!
    if (order !== 0) return order
  }
  return leftEnd - leftAt - (rightEnd - rightAt)
}

/** An upper bound on the bytes that `writeBlock` writes. */
export const blockSizeGuess = ({ slot, keys }: Block): number => 40 + slot.length + keys.length

/** Builds a `Block` from its decoded fields. @throws {DecodeError} */
export function buildBlock(
  slot: Uint8Array,
  sequence: number,
  deadlineMs: number,
  mode: Block['mode'],
  keys: Uint8Array
): Block {
  const block = { slot, sequence, deadlineMs, mode, keys }
  checkBlock(block)
  return block
}
