import { keyText } from '../base/index.js'
import type { DiskEntry, DiskOperation, KeyRange } from '../ports/index.js'
import { isOwnKey } from './checkpoint-records.js'

/** What a change costs besides its key and value, counted in bytes. */
const CHANGE_OVERHEAD_BYTES = 64

/** The changes that are durable in the log, but may not be in the database yet: the newest one of each key. */
export class Overlay {
  #waiting = new Map<string, DiskOperation>()
  /** Those of the checkpoint that is being written. */
  #taken = new Map<string, DiskOperation>()
  #waitingBytes = 0

  /** Bytes of the changes since the last `take`, including those that were overwritten. */
  get waitingBytes (): number {
    return this.#waitingBytes
  }

  add (operations: readonly DiskOperation[]): void {
    for (const operation of operations) {
      this.#waiting.set(keyText(operation.key), operation)
      this.#waitingBytes += CHANGE_OVERHEAD_BYTES + operation.key.length + (operation.kind === 'put' ? operation.value.length : 0)
    }
  }

  get (key: Uint8Array): DiskOperation | undefined {
    const text = keyText(key)
    return this.#waiting.get(text) ?? this.#taken.get(text)
  }

  /** The changes for a checkpoint. They can be read here until `release`. */
  take (): DiskOperation[] {
    this.#taken = this.#waiting
    this.#waiting = new Map()
    this.#waitingBytes = 0
    return [...this.#taken.values()]
  }

  release (): void {
    this.#taken = new Map()
  }

  /** @param range only these keys will be read; default: all */
  freeze (range?: KeyRange): FrozenOverlay {
    const [from, to] = range === undefined ? ['', '\u0100'] : [keyText(range.from), keyText(range.to)]
    const changes = new Map<string, DiskOperation>()
    for (const layer of [this.#taken, this.#waiting]) layer.forEach((operation, text) => { if (text >= from && text < to) changes.set(text, operation) })
    return new FrozenOverlay(changes)
  }
}

/** The overlay as it was at one moment. */
export class FrozenOverlay {
  readonly #changes: ReadonlyMap<string, DiskOperation>
  #order: string[] | undefined

  constructor (changes: ReadonlyMap<string, DiskOperation>) {
    this.#changes = changes
  }

  get (key: Uint8Array): DiskOperation | undefined {
    return this.#changes.get(keyText(key))
  }

  /** The changes of a range, in ascending order. */
  within ({ from, to }: KeyRange): DiskOperation[] {
    if (this.#changes.size === 0) return []
    const order = this.#order ??= [...this.#changes.keys()].sort()
    return order.slice(countBelow(order, keyText(from)), countBelow(order, keyText(to))).map((text) => this.#changes.get(text) as DiskOperation)
  }

  /** The entries of a range as readers get them. @param stored all that the database has in it, in ascending order, or with `reverse` descending */
  layOver (stored: readonly DiskEntry[], range: KeyRange, reverse = false): DiskEntry[] {
    const changes = this.within(range)
    const merged: DiskEntry[] = []
    let at = 0
    for (const change of reverse ? changes.reverse() : changes) {
      for (; at < stored.length; at++) {
        const entry = stored[at] as DiskEntry
        const order = Buffer.compare(entry.key, change.key) * (reverse ? -1 : 1)
        if (order > 0) break
        if (order < 0) merged.push(entry)
      }
      if (change.kind === 'put') merged.push({ key: change.key, value: change.value })
    }
    return merged.concat(stored.slice(at)).filter(({ key }) => !isOwnKey(key))
  }
}

function countBelow (order: readonly string[], text: string): number {
  let [low, high] = [0, order.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((order[middle] as string) < text) low = middle + 1
    else high = middle
  }
  return low
}
