import { HAS_TREE_RECORDS } from '../../../../protocols/kv/index.ts'
import type { ByteString, CollectionType } from '../../../../protocols/kv/index.ts'
import type { WorkMeter } from '../work-meter.ts'
import type { Root } from './root.ts'
import { CountedBTree } from './counted-btree.ts'
import type { TreeOwner } from './counted-btree.ts'
import { TreeNode } from './tree-node.ts'
import type { TreeRecordStore } from './tree-record-store.ts'

const EMPTY = new TreeNode('', 0)
const TREE_COUNTS: Readonly<Record<CollectionType, number>> = { hash: 1, list: 1, set: 1, zset: 2, stream: 2 }

export const emptyRoot = (type: CollectionType): Root => ({
  nodes: TREE_COUNTS[type] === 1 ? [EMPTY] : [EMPTY, EMPTY],
  flags: 0
})

/**
 * A Redis hash, list, set, sorted set or stream: the B+trees of one key. Changes are written to the key's record at the
 * end of the command (`Keyspace.endCommand`).
 */
export class Collection implements TreeOwner {
  readonly key: ByteString
  readonly type: CollectionType
  /** The collection's trees. The first has one item per element. */
  readonly trees: readonly CountedBTree[]
  /**
   * The collection's flag bits (`Root.flags`). Setting them does not mark the collection as changed, so they are stored
   * only if one of its trees changes too.
   */
  flags: number
  /** Whether the key needs a new revision, because it has an unsaved change made outside `changeSilently`. */
  needsRevision = false
  /** True during `changeSilently`. */
  isSilent = false
  readonly work: WorkMeter
  readonly #onChange: (collection: Collection, hasShrunk: boolean) => void

  constructor(
    key: ByteString,
    type: CollectionType,
    { nodes, flags }: Root,
    records: TreeRecordStore,
    onChange: (collection: Collection, hasShrunk: boolean) => void
  ) {
    this.key = key
    this.type = type
    this.flags = flags
    this.trees = nodes.map((node) => new CountedBTree(node, records, this))
    this.work = records.work
    this.#onChange = onChange
  }

  get elements(): CountedBTree {
    return this.trees[0]!
  }

  get root(): Root {
    return { nodes: this.trees.map(({ root }) => root), flags: this.flags }
  }

  onChanged(hasShrunk: boolean): void {
    if (!this.isSilent) this.needsRevision = true
    this.#onChange(this, hasShrunk)
  }

  /** Makes a change after which the key keeps its revision, so that neither `WATCH` nor a watch notices it. */
  changeSilently(change: () => void): void {
    this.isSilent = true
    try {
      change()
    } finally {
      this.isSilent = false
    }
  }

  onRecordAllocated(): void {
    this.flags |= HAS_TREE_RECORDS
  }

  /** Fills this empty collection with the elements of `other`, which must have the same type. */
  copyFrom(other: Collection): void {
    this.flags = other.flags
    this.onChanged(false) // even if no items follow, as for an empty stream
    for (const [at, tree] of this.trees.entries()) tree.copyFrom(other.trees[at]!)
  }
}
