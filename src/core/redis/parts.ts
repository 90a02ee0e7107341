/**
 * Reads and writes collections in the backup format, as parts with elements (`src/core/kv/BLOCKS.md`, "Collections").
 */
import { DecodeError, keyText } from '../../base/index.ts'
import {
  cutPart,
  decodeElements,
  decodeSavedKeys,
  encodeElement,
  encodePiece,
  GROUP_ELEMENTS,
  hasDueTimes,
  isStreamElement,
  PART_MAX,
  STEP_SIZE_BYTES_MAX,
  toClusterTime,
  toPartitionScore
} from '../../../protocols/kv/index.ts'
import type {
  Block,
  BlockCounts,
  BlockRejection,
  ByteString,
  CollectionType,
  Element,
  Piece,
  SavedKey
} from '../../../protocols/kv/index.ts'
import { parseDouble, integer } from './commands/arguments.ts'
import { parseStreamId, idText } from './commands/stream-ids.ts'
import { CommandError, LimitError } from './errors.ts'
import { addGroupElement, readGroupElement } from './group-parts.ts'
import { bytesOf } from './storage/byte-strings.ts'
import { Collection } from './storage/collection.ts'
import { ANY_TAG } from './storage/keyspace.ts'
import type { Keyspace } from './storage/keyspace.ts'
import { decodeRoot } from './storage/root.ts'
import { diffTree } from './storage/tree-diff.ts'
import type { EarlierNodes } from './storage/tree-diff.ts'
import { TreeRecordStore } from './storage/tree-record-store.ts'
import { GroupTable } from './types/consumer-group.ts'
import { HashTable } from './types/hash-table.ts'
import { SortedSet } from './types/sorted-set.ts'
import { Stream } from './types/stream.ts'
import { COST, WorkMeter } from './work-meter.ts'

/**
 * A large collection is restored or imported in several parts. If no further part arrives for this many ms, the
 * unfinished collection is discarded.
 */
const UNFINISHED_MS = 10 * 60_000

/** How one collection type's elements are validated, read and added in parts. `slewEndMs` converts due times. */
interface Form {
  fits(element: Element): boolean
  at(collection: Collection, rank: number, slewEndMs: number): Element
  add(collection: Collection, elements: readonly Element[], slewEndMs: number): void
}

const tableForm = (width: number): Form => ({
  fits: ({ length }) => length === width,
  at: (collection, rank) => new HashTable(collection).at(rank).slice(0, width),
  add: (collection, elements) =>
    void new HashTable(collection).setAll(new Map(elements.map(([field = '', value = '']) => [field, value])))
})

const FORMS: Readonly<Record<CollectionType, Form>> = {
  hash: tableForm(2),
  set: tableForm(1),
  list: {
    fits: ({ length }) => length === 1,
    at: ({ elements }, rank) => [elements.valueAt(rank)],
    add: ({ elements: list }, elements) =>
      list.splice(
        list.size,
        0,
        elements.map(([value = '']) => ({ key: '', value }))
      )
  },
  zset: {
    fits: ({ length }) => length === 2,
    at(collection, rank, slewEndMs) {
      const set = new SortedSet(collection)
      return [set.memberAt(rank), String(toClusterTime(set.scoreAt(rank), slewEndMs)).replace('Infinity', 'inf')]
    },
    add: (collection, elements, endMs) =>
      new SortedSet(collection).setAll(
        new Map(elements.map(([name = '', score = '']) => [name, scoreOf(score, endMs)]))
      )
  },
  stream: {
    fits: isStreamElement,
    at(collection, rank) {
      const stream = new Stream(collection)
      if (rank >= stream.entries.size) return readGroupElement(new GroupTable(collection), rank - stream.entries.size)
      return [idText(stream.entries.keyAt(rank)), ...stream.fieldsAt(rank)]
    },
    add(collection, elements) {
      const stream = new Stream(collection)
      for (const element of elements) {
        const [text, ...fields] = element
        if (GROUP_ELEMENTS.has(text)) {
          addGroupElement(new GroupTable(collection), element)
          continue
        }
        const id = parseStreamId(text)
        if (id <= stream.history.lastId) throw new CommandError(`the id ${idText(id)} is not above the one before it`)
        stream.append(id, fields)
      }
    }
  }
}

function scoreOf(text: ByteString, slewEndMs: number): number {
  const score = parseDouble(text)
  if (score === undefined) throw new CommandError('a score is not a number')
  return toPartitionScore(score, slewEndMs)
}

function historyOf(collection: Collection): Element {
  const { lastId, maxDeletedId, addedCount } = new Stream(collection).history
  return [idText(lastId), idText(maxDeletedId), String(addedCount)]
}

function setHistory(collection: Collection, [last, deleted, added]: Element): void {
  const stream = new Stream(collection)
  const history = { lastId: parseStreamId(last), maxDeletedId: parseStreamId(deleted), addedCount: integer(added) }
  if (history.lastId < stream.history.lastId || history.addedCount < stream.entries.size)
    throw new CommandError('its last id, or its number of added entries, is below that of its entries')
  // Reject a count of added entries that no stream can reach, since `XADD` stops counting at 2^53. A count of 2^56 or
  // more would overflow its stored field, and a later restore would reject the stream.
  if (history.addedCount > 2 ** 53) throw new CommandError('its number of added entries is above 2^53')
  stream.history = history
}

export interface StoredCollection {
  readonly key: Uint8Array
  readonly type: CollectionType
  readonly root: Uint8Array
}

type TreeRecordReader = (id: Uint8Array) => Uint8Array | undefined

function openStored({ type, root }: StoredCollection, treeRecord: TreeRecordReader) {
  const records = new TreeRecordStore(
    {
      treeBytes: 0,
      garbageCount: 0,
      treeRecord(id) {
        const bytes = treeRecord(bytesOf(id))
        return bytes && { sizeBytes: bytes.length, isLost: false, read: () => keyText(bytes) }
      }
    },
    new WorkMeter()
  )
  const collection = new Collection('', type, decodeRoot(keyText(root)), records, () => {})
  const size = collection.elements.size + (type === 'stream' ? new GroupTable(collection).recordCount : 0)
  /** What follows the last element. */
  const tail = (): ByteString => (type === 'stream' ? encodeElement(historyOf(collection)) : '')
  return { records, collection, size, tail }
}

/**
 * Reads one part of a stored collection, starting at element `rank`. `nextRank` is where the next part starts, or
 * undefined after the last.
 * @throws what `treeRecord` throws, and {DecodeError}
 */
export function readPart(
  stored: StoredCollection,
  treeRecord: TreeRecordReader,
  rank: number,
  slewEndMs: number
): { readonly value: Uint8Array; readonly nextRank: number | undefined } {
  const { key, type } = stored
  const { collection, size, tail } = openStored(stored, treeRecord)
  const endMs = hasDueTimes(keyText(key)) ? slewEndMs : 0
  const { text, end } = cutPart((at) => encodeElement(FORMS[type].at(collection, at, endMs)), rank, size)
  return end < size ? { value: bytesOf(text), nextRank: end } : { value: bytesOf(text + tail()), nextRank: undefined }
}

/** Where a part of a changed collection begins: at the element `rank`, with copies from `oldRank` on. */
export interface DiffPosition {
  readonly rank: number
  readonly oldRank: number
}

/**
 * Like `readPart`, but the elements that an earlier backup has are a `Copy`.
 * @param base the collection's root and nodes at that backup
 */
export function readChangedPart(
  stored: StoredCollection,
  treeRecord: TreeRecordReader,
  base: { readonly root: ByteString; readonly earlier: EarlierNodes },
  { rank, oldRank }: DiffPosition
): { readonly value: Uint8Array; readonly next: DiffPosition | undefined } {
  const { type } = stored
  const { records, collection, size, tail } = openStored(stored, treeRecord)
  const olds = decodeRoot(base.root).nodes
  const pieces: Piece[] = []
  let sizeBytes = 0
  const isFull = (addedBytes: number): boolean =>
    pieces.length >= PART_MAX.count || (pieces.length > 0 && sizeBytes + addedBytes > PART_MAX.bytes)
  /** Adds the elements from `rank` to `end`, which the base has from `from` on. @returns false if the part is full */
  const add = (end: number, from: number | undefined): boolean => {
    const last = pieces.at(-1)
    if (rank < end && from !== undefined && from >= oldRank) {
      if (typeof last === 'object' && from === oldRank)
        pieces[pieces.length - 1] = { ...last, count: last.count + end - rank }
      else if (isFull(0)) return false
      else pieces.push({ from, count: end - rank })
      ;[rank, oldRank] = [end, from + end - rank]
    }
    for (; rank < end; rank++) {
      const encoded = encodeElement(FORMS[type].at(collection, rank, 0))
      if (isFull(encoded.length)) return false
      pieces.push(encoded)
      sizeBytes += encoded.length
    }
    return true
  }
  /** Compares one tree, whose ranks are `shift` and `oldShift` below those of its elements. */
  const diff = (tree: number, shift = 0, oldShift = 0): boolean =>
    diffTree(collection.trees[tree]!.root, olds[tree]!, {
      records,
      earlier: base.earlier,
      // The item of a pending entry lacks the names that its element has.
      matchesItems: type !== 'stream' || tree === 0,
      from: rank - shift,
      visit: (start, count, old) =>
        add(
          Math.min(size, start + shift + count),
          old === undefined ? undefined : old + oldShift + rank - start - shift
        )
    })
  const isComplete =
    diff(type === 'zset' ? 1 : 0) && (type !== 'stream' || diff(1, collection.elements.size - 1, olds[0]!.size - 1))
  const text = pieces.map(encodePiece).join('')
  return isComplete
    ? { value: bytesOf(text + tail()), next: undefined }
    : { value: bytesOf(text), next: { rank, oldRank } }
}

/**
 * Writes the collections in a block, as one step. A large collection arrives in several parts, and is built under a
 * temporary key until its last part has come.
 * @param unfinishedName returns that temporary key for a collection's key
 * @returns the counts of the completed collections, or the reason why the block was rejected and nothing has changed
 * @throws what the keyspace's source or clock throws
 */
export function writeParts(
  { keys: encoded, mode }: Block,
  keys: Keyspace,
  unfinishedName: (key: Uint8Array) => ByteString
): BlockCounts | BlockRejection {
  const counts = { written: 0, kept: 0, expired: 0, deleted: 0 }
  let keyIndex = 0
  keys.beginStep(ANY_TAG)
  keys.work.beginStep()
  try {
    for (const [index, saved] of decodeSavedKeys(encoded).entries()) {
      keyIndex = index
      const outcome = writePart(saved as Required<SavedKey>, mode, keys, unfinishedName)
      if (outcome !== undefined) counts[outcome]++
    }
    if (keys.stepCost.writtenBytes > STEP_SIZE_BYTES_MAX && keys.loggedStepBytes > STEP_SIZE_BYTES_MAX)
      throw new LimitError('its block changes more than 8 MiB', 'divide it')
    keys.keepStep()
    return counts
  } catch (error) {
    keys.undoStep()
    if (error instanceof CommandError)
      return { keyIndex, reason: error.message.replace(/^(?:ERR|LIMIT|UNSUPPORTED) /, ''), isTooLarge: false }
    if (!(error instanceof LimitError)) throw error
    const reason = error.limit === 'work' ? 'adding its elements exceeds the work limit' : error.what
    return { keyIndex, reason, isTooLarge: true }
  } finally {
    keys.work.endStep()
  }
}

function writePart(
  saved: Required<SavedKey>,
  mode: Block['mode'],
  keys: Keyspace,
  unfinishedName: (key: Uint8Array) => ByteString
): 'written' | 'kept' | 'expired' | undefined {
  const { type, number, isLast } = saved.part
  const key = keyText(saved.key)
  const name = number === 0 && isLast ? key : unfinishedName(saved.key)
  const endMs =
    saved.expiresAtMs === undefined ? undefined : keys.resolveExpiry(name, { kind: 'at', ms: saved.expiresAtMs })
  if (isLast) {
    const hasExpired = endMs !== undefined && keys.clock.hasPassed(endMs)
    if (mode === 'replace') keys.delete(key)
    if (hasExpired || keys.find(key) !== undefined) {
      if (name !== key) keys.delete(name)
      return hasExpired ? 'expired' : 'kept'
    }
  }
  if (number === 0) keys.delete(name)
  else if (keys.find(name)?.type !== type)
    throw new CommandError('its earlier parts are gone: they were deleted, or have waited for more than ten minutes')
  const elements = elementsOf(saved)
  keys.work.spend(COST.command + COST.item * elements.length)
  const history = type === 'stream' && isLast ? elements.pop() : undefined
  const collection = keys.openOrCreate(name, type)
  FORMS[type].add(collection, elements, hasDueTimes(key) ? keys.clock.slewEndMs : 0)
  if (history !== undefined) setHistory(collection, history)
  keys.setExpiry(name, isLast ? endMs : keys.clock.timeMs() + UNFINISHED_MS)
  if (!isLast) return undefined
  if (name !== key) keys.rename(name, key)
  return 'written'
}

/**
 * Decodes the elements in one part of a restored or imported collection. A collection's first part and the parts of a
 * stream must not be empty.
 */
function elementsOf({ value, part: { type, number } }: Required<SavedKey>): Element[] {
  let elements: Element[]
  try {
    elements = decodeElements(value!)
  } catch (error) {
    throw error instanceof DecodeError ? new CommandError(error.message) : error
  }
  if (elements.length === 0 && (number === 0 || type === 'stream')) throw new CommandError('it has no elements')
  if (!elements.every((element) => FORMS[type].fits(element)))
    throw new CommandError(`an element is not one of a ${type}`)
  return elements
}
