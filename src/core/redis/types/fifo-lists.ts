import type { ByteString } from '../../../../protocols/kv/index.ts'
import type { SortedSet } from './sorted-set.ts'

const POSITION_DIGITS = 11

/** JSON makes the names prefix-free, so a list's members are adjacent. */
const prefixOf = (list: ByteString): ByteString => JSON.stringify(list)
const memberOf = (list: ByteString, position: number, item: ByteString): ByteString =>
  prefixOf(list) + position.toString(36).padStart(POSITION_DIGITS, '0') + item

/** Any number of named FIFO lists in one sorted set. An item is removed from anywhere in logarithmic time. */
export class FifoLists {
  readonly #set: SortedSet

  constructor(set: SortedSet) {
    this.#set = set
  }

  first(list: ByteString): ByteString | undefined {
    return this.#at(list, this.#set.rankOf(0, prefixOf(list)))?.slice(POSITION_DIGITS)
  }

  last(list: ByteString): ByteString | undefined {
    return this.#at(list, this.#endOf(list) - 1)?.slice(POSITION_DIGITS)
  }

  items(list: ByteString): ByteString[] {
    const from = this.#set.rankOf(0, prefixOf(list))
    const all = Array.from({ length: this.#endOf(list) - from }, (_, at) => this.#at(list, from + at))
    return all.flatMap((each) => each?.slice(POSITION_DIGITS) ?? [])
  }

  /** Appends items to each of the lists. @returns the first item's position in all of them; 0 if all were empty */
  append(lists: readonly ByteString[], items: readonly ByteString[]): number {
    const lastOf = (list: ByteString): string => this.#at(list, this.#endOf(list) - 1)?.slice(0, POSITION_DIGITS) ?? ''
    const position = Math.max(0, ...lists.map((list) => Number.parseInt(lastOf(list), 36) + 1 || 0))
    const members = lists.flatMap((list) => items.map((item, at) => memberOf(list, position + at, item)))
    this.#set.setAll(new Map(members.map((member) => [member, 0])))
    return position
  }

  shift(list: ByteString): ByteString | undefined {
    const item = this.first(list)
    if (item !== undefined) this.#set.deleteAt(this.#set.rankOf(0, prefixOf(list)), 1)
    return item
  }

  insert(list: ByteString, position: number, item: ByteString): void {
    this.#set.setAll(new Map([[memberOf(list, position, item), 0]]))
  }

  delete(list: ByteString, position: number, item: ByteString): void {
    this.#set.delete(memberOf(list, position, item))
  }

  #endOf(list: ByteString): number {
    return this.#set.rankOf(0, `${prefixOf(list)}~`)
  }

  /** The position and item at a rank of the set, if that is in the list. */
  #at(list: ByteString, rank: number): ByteString | undefined {
    const [prefix, member] = [prefixOf(list), rank >= 0 && rank < this.#set.size ? this.#set.memberAt(rank) : '']
    return member.startsWith(prefix) ? member.slice(prefix.length) : undefined
  }
}
