import { TREE_RECORD_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { LimitError } from '../errors.ts'
import { COST } from '../work-meter.ts'
import { branchItem, leafItem, referenceItem, TreeNode } from './tree-node.ts'
import type { TreeRecordStore } from './tree-record-store.ts'

/**
 * Maximum bytes of a tree node; larger ones are split. The record of a collection's key holds up to two root nodes, and
 * must stay below 4 KiB, the largest value that replicas cache.
 */
const NODE_BYTES_MAX = 1792
/** A tree node that shrinks below this many bytes is merged with a neighbour. */
const NODE_BYTES_MIN = NODE_BYTES_MAX / 4
/**
 * The target size in bytes of the nodes that result from a split at either end of a growing tree. They are left nearly
 * full.
 */
const FILLED_BYTES = NODE_BYTES_MAX - 256
/** Maximum bytes of a value that is stored inside its leaf. A longer value gets a record of its own. */
const INLINE_BYTES_MAX = 512

/** One key-value pair in the B+tree. Its key has at most 128 bytes. */
export interface Item {
  readonly key: ByteString
  readonly value: ByteString
}

export const byKey = (left: Pick<Item, 'key'>, right: Pick<Item, 'key'>): number =>
  left.key < right.key ? -1 : Number(left.key > right.key)

/** Receives notifications of a tree's changes. `Collection` implements it. */
export interface TreeOwner {
  onChanged(hasShrunk: boolean): void
  /** Called when the tree allocates a separate record, for a node other than the root or for a large value. */
  onRecordAllocated(): void
}

/** The properties of one insertion or removal (a `splice` call) that affect how B-tree nodes are merged and split. */
interface Edit {
  readonly isShrinking: boolean
  /** The end of the tree at which the edit inserts, or undefined if it inserts elsewhere. */
  readonly end: 'first' | 'last' | undefined
}

/** A branch on the path to a leaf, and the child with which the path continues. */
interface PathLink {
  readonly parent: PathLink | undefined
  branch: TreeNode
  readonly at: number
  readonly childId: ByteString
}

/**
 * A counted B+tree: a sequence of items, each of which is found by its rank (from 0) in O(log n) reads of single
 * records. If the caller keeps the keys in order, they can be searched too. Going from rank to rank reads each leaf
 * once.
 */
export class CountedBTree {
  root: TreeNode
  readonly #records: TreeRecordStore
  readonly #owner: TreeOwner
  /** The leaf that was used last, the rank of its first item, and the path up from it. */
  #leaf: TreeNode | undefined
  #leafRank = 0
  #path: PathLink | undefined
  /**
   * Caches the last `rankOf` search until the tree changes. A command often looks up a key twice: to read, then to
   * write.
   */
  #searchedKey: ByteString | undefined
  #searchedRank = 0

  constructor(root: TreeNode, records: TreeRecordStore, owner: TreeOwner) {
    this.root = root
    this.#records = records
    this.#owner = owner
  }

  get size(): number {
    return this.root.size
  }

  /** The key of the item at a rank. Here and in `valueAt`, `rank` must be below `size`. */
  keyAt(rank: number): ByteString {
    return this.#leafOf(rank).keyAt(rank - this.#leafRank)
  }

  /**
   * The value of the item at position `rank` in key order.
   * @param usedBytes the most bytes of the value that the caller will compare. Used only to charge the command's work
   * limit (`RecordContent.text`)
   */
  valueAt(rank: number, usedBytes?: number): ByteString {
    return this.#valueIn(this.#leafOf(rank), rank - this.#leafRank, usedBytes)
  }

  /** The value of the last item with this key. Faster than `rankOf`: it reads one leaf, and no counts. */
  lookUp(key: ByteString): ByteString | undefined {
    for (let node = this.root; ;) {
      const at = node.countBelow(key, true) - 1
      if (at < 0) return undefined
      if (node.height === 0) return node.keyAt(at) === key ? this.#valueIn(node, at) : undefined
      node = this.#child(node, at)
    }
  }

  #valueIn(leaf: TreeNode, at: number, usedBytes?: number): ByteString {
    if (!leaf.isReferenceAt(at)) return leaf.valueAt(at)
    return this.#records.content(leaf.idAt(at)).text(this.#records.work, usedBytes)
  }

  /** The number of items whose key sorts before `key`. */
  rankOf(key: ByteString): number {
    if (key === this.#searchedKey) return this.#searchedRank
    const leaf = this.#descend(key)
    this.#searchedKey = key
    return (this.#searchedRank = this.#leafRank + leaf.countBelow(key))
  }

  #leafOf(rank: number): TreeNode {
    this.#records.work.spend(COST.item)
    const known = this.#leaf
    if (known !== undefined && rank >= this.#leafRank && rank < this.#leafRank + known.length) return known
    return this.#descend(rank)
  }

  /**
   * Descends to a leaf and caches it: the leaf with the item at rank `target`, or with the last item below key
   * `target`.
   */
  #descend(target: number | ByteString): TreeNode {
    let node = this.root
    let rank = 0
    let path: PathLink | undefined
    while (node.height > 0) {
      let at = 0
      if (typeof target === 'string') {
        at = Math.max(0, node.countBelow(target) - 1)
        rank += node.countBefore(at)
      } else {
        const { counts } = node
        while (at < counts.length - 1 && target >= rank + counts[at]!) rank += counts[at++]!
      }
      path = { parent: path, branch: node, at, childId: node.idAt(at) }
      node = this.#child(node, at, path.childId)
    }
    this.#path = path
    this.#leafRank = rank
    return (this.#leaf = node)
  }

  #child(node: TreeNode, at: number, id = node.idAt(at)): TreeNode {
    this.#records.work.spend(1)
    return this.#records.node(id, node.height - 1)
  }

  /**
   * Removes `count` items from `rank` on, which must exist, and puts others in their place. The cost does not depend on
   * `count`.
   * @throws {LimitError} if a value is too large
   */
  splice(rank: number, count: number, items: readonly Item[] = []): void {
    if (count === 0 && items.length === 0) return
    const edit: Edit = {
      isShrinking: count > items.length,
      end: count > 0 ? undefined : rank === this.size ? 'last' : rank === 0 ? 'first' : undefined
    }
    this.#owner.onChanged(edit.isShrinking)
    this.#searchedKey = undefined
    let inserted = ''
    for (const item of items) inserted += this.#encode(item)
    this.#records.work.spend(COST.write + 4 * COST.item * items.length)
    if (this.#spliceLeaf(rank, count, items, inserted)) return
    this.#leaf = undefined
    this.#setRoot(new TreeNode(this.#spliced(this.root, rank, count, inserted, edit), this.root.height), edit.end)
  }

  /**
   * The fast path of `splice`: one leaf changes, keeps its first key, and is neither split nor merged. So each branch
   * above it changes one count at most.
   * @returns false, and changes nothing, for any other edit
   */
  #spliceLeaf(rank: number, count: number, items: readonly Item[], inserted: ByteString): boolean {
    // Insert an item that falls between two leaves into the left one, so that neither leaf's first key changes.
    const before = this.#leafOf(count === 0 && rank > 0 ? rank - 1 : rank)
    const from = rank - this.#leafRank
    const to = from + count
    const added = items.length - count
    if (to > before.length) return false
    if (added === 0 && before.items(from, to) === inserted) return true
    let node = before.withItems(from, to, inserted, items.length)
    if (node.sizeBytes > NODE_BYTES_MAX) return false
    const path = this.#path
    if (path !== undefined) {
      if (added < 0 && node.sizeBytes < NODE_BYTES_MIN) return false
      if (from === 0 && (items[0]?.key ?? before.keyAt(to)) !== path.branch.keyAt(path.at)) return false
    }
    this.#records.release(before, from, to)
    this.#leaf = node
    for (let link = path; link !== undefined; link = link.parent) {
      this.#records.putNode(link.childId, node)
      if (added === 0) return true
      node = link.branch = link.branch.withCount(link.at, added)
    }
    this.root = node
    return true
  }

  /**
   * Appends items, and sorts all by key, stably. It rewrites every node, so it is for small trees. Stored values with
   * records of their own are neither read nor written, so the cost does not depend on their size.
   * @throws {LimitError} if a value is too large
   */
  sortWith(added: readonly Item[]): void {
    const items: Array<{ readonly key: ByteString; readonly encoded: ByteString }> = []
    const takeItems = (node: TreeNode): void => {
      for (let at = 0; at < node.length; at++) {
        if (node.height === 0) items.push({ key: node.keyAt(at), encoded: node.items(at, at + 1) })
        else {
          takeItems(this.#child(node, at))
          this.#records.remove(node.idAt(at))
        }
      }
    }
    takeItems(this.root)
    for (const item of added) items.push({ key: item.key, encoded: this.#encode(item) })
    this.#owner.onChanged(false)
    this.#leaf = this.#searchedKey = undefined
    this.#records.work.spend(COST.write + 4 * COST.item * items.length)
    const sorted = items.sort(byKey).map(({ encoded }) => encoded)
    this.#setRoot(new TreeNode(sorted.join(''), 0), undefined)
  }

  /** Fills this empty tree with the items of another one, node by node. */
  copyFrom(other: CountedBTree): void {
    const records = this.#records
    const copyOf = (node: TreeNode): TreeNode => {
      records.work.spend(COST.item * node.length)
      if (node.height === 0 && node.referenceCount === 0) return new TreeNode(node.text, 0)
      let text = ''
      for (let at = 0; at < node.length; at++) {
        if (node.height === 0) text += this.#encode({ key: node.keyAt(at), value: other.#valueIn(node, at) })
        else {
          const [id, child] = [this.#newId(), copyOf(other.#child(node, at))]
          records.putNode(id, child)
          text += branchItem(id, child)
        }
      }
      return new TreeNode(text, node.height)
    }
    this.root = copyOf(other.root)
  }

  #setRoot(root: TreeNode, end: Edit['end']): void {
    while (root.text.length > NODE_BYTES_MAX)
      root = new TreeNode(
        this.#place(root, [], root.text.length > 2 * NODE_BYTES_MAX ? end : undefined),
        root.height + 1
      )
    while (root.height > 0 && root.length === 1) {
      const [id, child] = [root.idAt(0), this.#child(root, 0)]
      if (child.text.length > NODE_BYTES_MAX) break
      this.#records.remove(id)
      root = child
    }
    this.root = root.text === '' ? new TreeNode('', 0) : root
  }

  /**
   * Inserts many items. Items with the same rank are inserted with a single `splice`.
   * @param items sorted, each with the rank that `rankOf` gives it before any of them is inserted
   */
  insertAll(items: ReadonlyArray<Item & { readonly rank: number }>): void {
    for (let end = items.length, start = end - 1; end > 0; end = start--) {
      const { rank } = items[start]!
      while (items[start - 1]?.rank === rank) start--
      this.splice(rank, 0, items.slice(start, end))
    }
  }

  #encode({ key, value }: Item): ByteString {
    if (value.length <= INLINE_BYTES_MAX) return leafItem(key, value)
    if (value.length > TREE_RECORD_SIZE_BYTES_MAX)
      throw new LimitError(
        `an element of ${value.length} bytes is too large: with its fields it may have about 8 MiB`,
        'divide it'
      )
    const id = this.#newId()
    this.#records.put(id, value)
    return referenceItem(key, id, value.length)
  }

  #newId(): ByteString {
    this.#owner.onRecordAllocated()
    return this.#records.newId()
  }

  /**
   * Replaces `count` items from `rank` on with `inserted`, in the subtree of `node`.
   * @returns the node's new items, encoded. There may be none, or too many for one node
   */
  #spliced(node: TreeNode, rank: number, count: number, inserted: ByteString, edit: Edit): ByteString {
    const records = this.#records
    if (node.height === 0) {
      records.release(node, rank, rank + count)
      return node.spliced(rank, rank + count, inserted)
    }
    let from = 0
    while (from < node.length - 1 && rank >= node.countAt(from)) rank -= node.countAt(from++)
    // The children from `from` to `to` will be replaced by new nodes, which hold the items in `text` and reuse `ids`.
    let to = from
    let text = ''
    const ids: ByteString[] = []
    const take = (at: number): TreeNode => {
      ids.push(node.idAt(at))
      return this.#child(node, at)
    }
    const takeNext = (): void => {
      const taken = Math.min(count, node.countAt(to) - rank)
      text += this.#spliced(take(to++), rank, taken, inserted, edit)
      count -= taken
      rank = 0
      inserted = ''
    }
    takeNext()
    const wholeFrom = to
    while (count > 0 && count >= node.countAt(to)) count -= node.countAt(to++)
    records.release(node, wholeFrom, to)
    if (count > 0) takeNext()
    if (edit.isShrinking && text !== '' && text.length < NODE_BYTES_MIN) {
      if (to < node.length) text += take(to++).text
      else if (from > 0) text = take(--from).text + text
    }
    return node.spliced(from, to, this.#place(new TreeNode(text, node.height - 1), ids, edit.end))
  }

  /**
   * Splits `unsplit` into as many tree nodes as its items need, and stores these nodes. They reuse the record ids in
   * `ids`, and get new ids if those are too few. The records of unused `ids` are removed.
   * @returns the encoded items with which the parent branch refers to the stored nodes
   */
  #place(unsplit: TreeNode, ids: ByteString[], end: Edit['end']): ByteString {
    const parts = unsplit.text === '' ? [] : splitNode(unsplit, end)
    // How many of the first nodes in `parts` get new record ids. If the tree grows at its beginning, the last nodes
    // hold the items that are already stored, and so keep the old ids.
    const ownIds = end === 'first' ? parts.length - ids.length : 0
    let items = ''
    for (const [at, part] of parts.entries()) {
      const id = (at < ownIds ? undefined : ids.shift()) ?? this.#newId()
      this.#records.putNode(id, part)
      items += branchItem(id, part)
    }
    for (const id of ids) this.#records.remove(id)
    return items
  }
}

/**
 * Splits an oversized node into equal parts, or into nearly full ones if the tree is growing at one end. A part may
 * exceed its target size by one item.
 */
function splitNode(unsplit: TreeNode, end: Edit['end']): TreeNode[] {
  const { text, height } = unsplit
  if (text.length <= NODE_BYTES_MAX) return [unsplit]
  const partBytes = end === undefined ? text.length / Math.ceil(text.length / NODE_BYTES_MAX) : FILLED_BYTES
  const parts: TreeNode[] = []
  let start = 0
  let limit = end === 'first' ? text.length % partBytes || partBytes : partBytes
  for (const offset of unsplit.offsets) {
    if (offset < limit && offset < text.length) continue
    parts.push(new TreeNode(text.slice(start, offset), height))
    start = offset
    limit = offset + partBytes
  }
  return parts
}
