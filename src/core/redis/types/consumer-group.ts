/** A stream's consumer groups, with their consumers and pending entries (`../GROUPS.md`). */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { encodeFixedUint, readFixedUint } from '../storage/byte-strings.ts'
import type { Collection } from '../storage/collection.ts'
import type { Keyspace } from '../storage/keyspace.ts'
import { COST } from '../work-meter.ts'
import { MetadataTable, NamedRecordTable, SERIAL_BYTES } from './metadata-table.ts'
import type { Update } from './metadata-table.ts'
import { ID_BYTES, Stream } from './stream.ts'
import type { StreamId } from './stream.ts'

/** The key prefixes of the tables. The records sort before the indexes, in the order in which a restore needs them. */
const TABLES = { groups: 'a', consumers: 'b', pending: 'c', groupNames: 'x', consumerNames: 'y', owned: 'z' } as const
const NUMBER_BYTES = 7

export interface GroupPosition {
  readonly lastId: StreamId
  /** How many entries were ever added up to `lastId`. -1 if that is unknown. */
  readonly readCount: number
}

/** A member of a group. Its times are on the log's clock, as Unix time in ms. */
export interface Consumer {
  readonly serial: ByteString
  readonly name: ByteString
  /** When the consumer was created, or last got any entry. */
  readonly seenMs: number
  /** When the consumer last got a new pending entry, by reading or claiming. -1 if it never has. */
  readonly activeMs: number
}

/** An entry that was delivered, and is not acknowledged yet. The stream may no longer have it. */
export interface PendingEntry {
  readonly id: StreamId
  /** The serial number of its consumer. */
  readonly owner: ByteString
  readonly deliveredMs: number
  readonly deliveryCount: number
}

/** Encodes an integer of at least -1 in a fixed width. Clamps it to `Number.MAX_SAFE_INTEGER`. */
const encodeNumber = (number: number): ByteString =>
  encodeFixedUint(Math.min(number, Number.MAX_SAFE_INTEGER) + 1, NUMBER_BYTES)
const readNumber = (text: ByteString, start: number): number => readFixedUint(text, start, NUMBER_BYTES) - 1

const encodeGroup = (name: ByteString, { lastId, readCount }: GroupPosition): ByteString =>
  lastId + encodeNumber(readCount) + name

const encodeConsumer = ({ name, seenMs, activeMs }: Omit<Consumer, 'serial'>): ByteString =>
  encodeNumber(seenMs) + encodeNumber(activeMs) + name

const encodePending = ({ owner, deliveredMs, deliveryCount }: PendingEntry): ByteString =>
  owner + encodeNumber(deliveredMs) + encodeNumber(deliveryCount)

const decodePending = (id: StreamId, text: ByteString): PendingEntry => ({
  id,
  owner: text.slice(0, SERIAL_BYTES),
  deliveredMs: readNumber(text, SERIAL_BYTES),
  deliveryCount: readNumber(text, SERIAL_BYTES + NUMBER_BYTES)
})

const byKey = ([left]: Update, [right]: Update): number => (left < right ? -1 : Number(left > right))

/** One consumer group. It caches nothing that changes, so a command may open the same group twice. */
export class ConsumerGroup {
  readonly stream: Stream
  readonly serial: ByteString
  readonly #collection: Collection
  /** A table with a single item, the group's record, whose key is the empty string. */
  readonly #record: MetadataTable
  readonly #consumers: NamedRecordTable
  readonly #pending: MetadataTable

  constructor(collection: Collection, serial: ByteString) {
    this.stream = new Stream(collection)
    this.serial = serial
    this.#collection = collection
    this.#record = this.#openTable('groups')
    this.#consumers = new NamedRecordTable(this.#openTable('consumers'), this.#openTable('consumerNames'))
    this.#pending = this.#openTable('pending')
  }

  #openTable(table: keyof typeof TABLES, owner = ''): MetadataTable {
    return new MetadataTable(this.#collection, TABLES[table] + this.serial + owner)
  }

  /** The table whose keys are the pending ids of one consumer, or of the whole group. */
  #pendingIdsOf(consumer: Consumer | undefined): MetadataTable {
    return consumer === undefined ? this.#pending : this.#openTable('owned', consumer.serial)
  }

  get name(): ByteString {
    return this.#record.get('')!.slice(ID_BYTES + NUMBER_BYTES)
  }

  get position(): GroupPosition {
    const text = this.#record.get('')!
    return { lastId: text.slice(0, ID_BYTES), readCount: readNumber(text, ID_BYTES) }
  }

  set position(position: GroupPosition) {
    this.#record.update([['', encodeGroup(this.name, position)]])
  }

  get unreadCount(): number {
    const { entries } = this.stream
    return entries.size - entries.rankOf(`${this.position.lastId}\0`)
  }

  get consumerCount(): number {
    return this.#consumers.records.size
  }

  /** The consumer with a serial number, which must exist. */
  consumerOf(serial: ByteString): Consumer {
    this.#collection.work.spend(COST.command)
    const text = this.#consumers.records.get(serial)!
    const name = text.slice(2 * NUMBER_BYTES)
    return { serial, name, seenMs: readNumber(text, 0), activeMs: readNumber(text, NUMBER_BYTES) }
  }

  findConsumer(name: ByteString): Consumer | undefined {
    const serial = this.#consumers.serialOf(name)
    return serial === undefined ? undefined : this.consumerOf(serial)
  }

  /** All consumers, sorted by name. */
  listConsumers(): Consumer[] {
    return this.#consumers.listSerials().map((serial) => this.consumerOf(serial))
  }

  /** Adds a consumer whose name is new. */
  addConsumer(consumer: Omit<Consumer, 'serial'>): Consumer {
    return { ...consumer, serial: this.#consumers.add(consumer.name, encodeConsumer(consumer)) }
  }

  updateConsumer(consumer: Consumer): void {
    this.#consumers.records.update([[consumer.serial, encodeConsumer(consumer)]])
  }

  /** Removes a consumer and its pending entries. Returns how many pending entries it had. */
  deleteConsumer(consumer: Consumer): number {
    const owned = this.#pendingIdsOf(consumer)
    const [from, to] = owned.range()
    if (to - from === this.#pending.size) this.#pending.clear()
    else this.#pending.update(Array.from({ length: to - from }, (_, at) => [owned.keyAt(from + at), undefined]))
    owned.clear()
    this.#consumers.delete(consumer.name)
    return to - from
  }

  countPending(consumer?: Consumer): number {
    return this.#pendingIdsOf(consumer).size
  }

  /** The lowest and the highest pending id. Empty if there is none. */
  get pendingBounds(): StreamId[] {
    const [from, to] = this.#pending.range()
    return from === to ? [] : [this.#pending.keyAt(from), this.#pending.keyAt(to - 1)]
  }

  findPending(id: StreamId): PendingEntry | undefined {
    const text = this.#pending.get(id)
    return text === undefined ? undefined : decodePending(id, text)
  }

  /**
   * Iterates over the pending entries of one consumer, or of all, from the key `start` (included) to `end` (excluded).
   * The stream's groups must not change meanwhile.
   */
  *scanPending(
    consumer: Consumer | undefined,
    start?: ByteString,
    end?: ByteString
  ): Generator<PendingEntry, undefined> {
    const table = this.#pendingIdsOf(consumer)
    const [from, to] = table.range(start, end)
    for (let rank = from; rank < to; rank++) {
      this.#collection.work.spend(8 * COST.item)
      const id = table.keyAt(rank)
      yield consumer === undefined ? decodePending(id, table.valueAt(rank)) : this.findPending(id)!
    }
  }

  /** Stores pending entries, which must be sorted by id. An entry that is already pending moves to its new owner. */
  putPending(entries: readonly PendingEntry[]): void {
    const [, lastId = ''] = this.pendingBounds
    const owned: Update[] = []
    for (const { id, owner } of entries) {
      const previous = id > lastId ? undefined : this.findPending(id)?.owner
      if (previous === owner) continue
      if (previous !== undefined) owned.push([previous + id, undefined])
      owned.push([owner + id, ''])
    }
    this.#pending.update(entries.map((entry) => [entry.id, encodePending(entry)]))
    this.#openTable('owned').update(owned.sort(byKey))
  }

  /** Removes these pending entries, which must exist and be sorted by id. */
  deletePending(entries: readonly PendingEntry[]): void {
    this.#pending.update(entries.map(({ id }) => [id, undefined]))
    this.#openTable('owned').update(entries.map(({ id, owner }): Update => [owner + id, undefined]).sort(byKey))
  }

  /** Removes all consumers and pending entries. The cost does not depend on their number. */
  clear(): void {
    for (const table of ['consumers', 'consumerNames', 'pending', 'owned'] as const) this.#openTable(table).clear()
  }
}

export class GroupTable {
  readonly #collection: Collection
  readonly #groups: NamedRecordTable

  constructor(collection: Collection) {
    this.#collection = collection
    this.#groups = new NamedRecordTable(
      new MetadataTable(collection, TABLES.groups),
      new MetadataTable(collection, TABLES.groupNames)
    )
  }

  get size(): number {
    return this.#groups.records.size
  }

  find(name: ByteString): ConsumerGroup | undefined {
    const serial = this.#groups.serialOf(name)
    return serial === undefined ? undefined : new ConsumerGroup(this.#collection, serial)
  }

  /** All groups, sorted by name. */
  list(): ConsumerGroup[] {
    return this.#groups.listSerials().map((serial) => {
      this.#collection.work.spend(COST.read)
      return new ConsumerGroup(this.#collection, serial)
    })
  }

  /** Adds a consumer group with an unused name. Creates the stream if it is absent. The key gets a new revision. */
  add(name: ByteString, position: GroupPosition): void {
    const stream = new Stream(this.#collection)
    stream.history = { ...stream.history } // the history must be the tree's first item, also in a new stream
    this.#groups.add(name, encodeGroup(name, position))
  }

  delete(group: ConsumerGroup): void {
    group.clear()
    this.#groups.delete(group.name)
  }

  /** The number of groups, consumers and pending entries together. */
  get recordCount(): number {
    return Math.max(0, this.#collection.trees[1]!.rankOf(TABLES.groupNames) - 1)
  }

  /** One of the `recordCount` records: first come all groups, then all consumers, then all pending entries. */
  recordAt(index: number): { group: ConsumerGroup; consumer?: Consumer; pending?: PendingEntry } {
    const key = this.#collection.trees[1]!.keyAt(1 + index)
    const group = new ConsumerGroup(this.#collection, key.slice(1, 1 + SERIAL_BYTES))
    const rest = key.slice(1 + SERIAL_BYTES)
    if (key.startsWith(TABLES.groups)) return { group }
    if (key.startsWith(TABLES.consumers)) return { group, consumer: group.consumerOf(rest) }
    const pending = group.findPending(rest)!
    return { group, consumer: group.consumerOf(pending.owner), pending }
  }
}

/**
 * Counts the entries that a group has yet to deliver. May be called outside a step.
 * @returns undefined if the key is no stream with that group
 * @throws what the keyspace's source or clock throws
 */
export function countUnread(keys: Keyspace, key: ByteString, group: ByteString): number | undefined {
  const collection = keys.peekCollection(key, 'stream')
  return collection && new GroupTable(collection).find(group)?.unreadCount
}
