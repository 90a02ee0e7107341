/** Retries the valid keys of a block that the cluster has rejected (`DESIGN.md`, "Rejected blocks"). */
import { decodeElements, encodeElement } from '../../../protocols/kv/index.ts'
import type { BlockCounts, BlockRejection, Element, Part, SavedKey } from '../../../protocols/kv/index.ts'
import { isSameKey } from './lost-keys.ts'

/** Sends further blocks in the slot of a rejected one, because all parts of a collection need the same. */
export interface BlockSlot {
  write(keys: readonly SavedKey[]): Promise<BlockCounts | BlockRejection>
  /** Deletes the parts of a collection that were written so far. */
  discard(saved: SavedKey): Promise<unknown>
}

export interface RejectedKey {
  readonly saved: SavedKey
  /** Why the cluster rejected the block with this key. See `BlockRejection`. */
  readonly reason: string
}

export interface BlockOutcome extends BlockCounts {
  readonly rejected: readonly RejectedKey[]
}

export const EMPTY_OUTCOME: BlockOutcome = { written: 0, kept: 0, expired: 0, deleted: 0, rejected: [] }

/** Halves a rejected block while it is too large. Skips keys that are invalid, or cannot be split. */
export async function retryRejected(
  keys: readonly SavedKey[],
  rejection: BlockRejection,
  slot: BlockSlot
): Promise<BlockOutcome> {
  const outcome = { ...EMPTY_OUTCOME, rejected: new Array<RejectedKey>() }
  let queue = [keys]
  for (let block; (block = queue.shift()) !== undefined;) {
    const result = block === keys ? rejection : await slot.write(block)
    if (!('reason' in result)) {
      for (const name of ['written', 'kept', 'expired', 'deleted'] as const) outcome[name] += result[name]
      continue
    }
    const halves = result.isTooLarge ? halveBlock(block) : undefined
    if (halves !== undefined) {
      queue.unshift(...halves)
      continue
    }
    const failed = block[result.keyIndex]!
    if (failed.part?.number !== 0) await slot.discard(failed)
    outcome.rejected.push({ saved: keys.find((each) => isSameKey(each, failed))!, reason: result.reason })
    queue = [block, ...queue]
      .map((rest) => rest.filter((each) => !isSameKey(each, failed)))
      .filter(({ length }) => length > 0)
  }
  return outcome
}

const halve = <Item>(items: readonly Item[]): [Item[], Item[]] => [
  items.slice(0, items.length >> 1),
  items.slice(items.length >> 1)
]

/** Halves a block by keys, or by elements if it has one collection. Undefined for a single element. */
function halveBlock(keys: readonly SavedKey[]): SavedKey[][] | undefined {
  if (keys.length > 1) return halve(keys)
  const saved = keys[0] as Required<SavedKey>
  const [first, second] = halve(decodeElements(saved.value!))
  if (first.length === 0) return undefined
  const blockOf = (elements: readonly Element[], part: Part): SavedKey[] => [
    { ...saved, value: Buffer.from(elements.map(encodeElement).join(''), 'latin1'), part }
  ]
  // The second half can always be part 1, because the cluster only tells the first part from later ones.
  return [blockOf(first, { ...saved.part, isLast: false }), blockOf(second, { ...saved.part, number: 1 })]
}
