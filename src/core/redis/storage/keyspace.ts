import {
  changesBytes,
  HAS_TREE_RECORDS,
  KEY_SIZE_BYTES_MAX,
  mayRestoreExpiry,
  PROGRAM_PART_OVERHEAD_BYTES,
  TIME_MS_MAX,
  typeOfTag,
  VALUE_SIZE_BYTES_MAX
} from '../../../../protocols/kv/index.js'
import type { ByteString, CollectionType, Effects, Expiry, ValueType } from '../../../../protocols/kv/index.js'
import { CommandError, StepInterruption, WRONG_TYPE } from '../errors.js'
import { COST } from '../work-meter.js'
import type { WorkMeter } from '../work-meter.js'
import { keepsRevision, keyEffect, treeEffect } from './changes.js'
import type { ChangeMerger, Entry } from './changes.js'
import { Collection, emptyRoot } from './collection.js'
import { RecordContent } from './record-content.js'
import { encodeRoot } from './root.js'
import type { ProgramClock, Source } from './source.js'
import { TreeRecordStore } from './tree-record-store.js'
import type { TreeTotals } from './tree-record-store.js'
import { UndoableRecordMap } from './undoable-record-map.js'

/**
 * A command or `MULTI` may normally access only keys with one hash tag. Passing this symbol as the tag allows any key.
 * For callers that know that the keys lie in this bucket.
 */
export const ANY_TAG = Symbol('any tag')

/** How much a step (one command or `MULTI`) has written, and whether it has added or removed data. */
export interface StepCost {
  /**
   * The total size in bytes of the records that the Redis command or transaction has written. Each record counts in
   * full, even if only a part of it changed.
   */
  readonly writtenBytes: number
  /**
   * An upper bound on how many bytes this Redis command or transaction adds to the stored data, net of what garbage
   * collection will free.
   */
  readonly grownBytes: number
  /** Whether the executed commands have deleted a key, or an element of a collection other than a stream. */
  readonly hasRemoved: boolean
  /** Whether the executed command or `MULTI` has written a value, or an element of a collection. */
  readonly hasAdded: boolean
}

/** The changes that a program (a sequence of Redis commands) has made, and the partition's newest revision after it. */
export type Changes = Pick<Effects, 'keys' | 'trees' | 'treeBytes' | 'garbageCount'> & { readonly revision: number }

/**
 * One database in one bucket, as programs (sequences of Redis commands) see and change it. Writes are only buffered:
 * `takeChanges` returns them for the Raft log, and later programs already see them. Methods that take a key throw a
 * `CommandError` if the key is too long or empty, and a `StepInterruption` if it is not colocated with the other keys
 * of the current step (one command or `MULTI`).
 */
export class Keyspace {
  readonly work: WorkMeter
  readonly clock: ProgramClock
  readonly #source: Source
  readonly #keys: UndoableRecordMap<Entry>
  readonly #trees: TreeRecordStore
  readonly #open = new Map<ByteString, Collection>()
  /** The collections that the present command has changed. */
  readonly #changed = new Set<Collection>()
  /** The values that are lost: their key exists, but no replica has their bytes. */
  readonly #lost = new Set<RecordContent>()
  /**
   * The keys that earlier Redis commands have written through this keyspace. The applied state (`Source`) does not have
   * those changes yet.
   */
  readonly #written = new Set<ByteString>()
  #tag: ByteString | typeof ANY_TAG | undefined
  /**
   * Whether the current step (one command or `MULTI` transaction) has removed data. `#hasAdded` is whether it has added
   * data. See `StepCost`.
   */
  #hasRemoved = false
  #hasAdded = false
  /** Whether the program has removed data, and (next field) whether it has added data. Undone steps do not count. */
  #programHasRemoved = false
  #programHasAdded = false
  #totalsBeforeStep: TreeTotals
  #totalsBeforeProgram: TreeTotals

  /**
   * @param mayOverwrite whether all replicas can apply patches that overwrite single bytes of a record
   * (`Patch.overwrites`)
   */
  constructor(source: Source, clock: ProgramClock, work: WorkMeter, mayOverwrite = false) {
    this.work = work
    this.clock = clock
    this.#source = source
    this.#trees = new TreeRecordStore(source, work, mayOverwrite)
    this.#totalsBeforeStep = this.#totalsBeforeProgram = { ...this.#trees.totals }
    this.#keys = new UndoableRecordMap((key) => {
      work.spend(COST.read)
      const stored = source.key(key)
      if (stored === undefined) return undefined
      const { typeTag, revision, expiresAtMs, sizeBytes, read, isLost } = stored
      const content = new RecordContent(sizeBytes, undefined, read)
      if (isLost) this.#lost.add(content)
      return { type: typeOfTag(typeTag), revision, expiresAtMs, content }
    }, true)
  }

  /** Looks up a key. Undefined if it is absent or has expired. */
  find(key: ByteString): Entry | undefined {
    if (key.length === 0 || key.length > KEY_SIZE_BYTES_MAX)
      throw new CommandError(`LIMIT a key must have 1 to ${KEY_SIZE_BYTES_MAX} bytes; this one has ${key.length}`)
    if (
      this.#source.database === 0 &&
      this.#tag !== ANY_TAG &&
      (this.#tag === undefined || !this.#source.hasTag(key, this.#tag))
    )
      throw new StepInterruption({ kind: 'key', words: [key] })
    return this.peek(key)
  }

  /**
   * Like `find`, but throws if the key's value is lost (no replica has its bytes). Use it if the value's type or size
   * is needed, because those may be lost too.
   */
  inspect(key: ByteString): Entry | undefined {
    const entry = this.find(key)
    if (entry !== undefined && this.#lost.has(entry.content)) entry.content.text(this.work)
    return entry
  }

  /**
   * Looks up a key, and checks that its value has this type. Like `inspect`, it throws if the value is damaged beyond
   * repair.
   * @throws {CommandError} if it has another type
   */
  findAs(key: ByteString, type: ValueType): Entry | undefined {
    const entry = this.inspect(key)
    if (entry === undefined || entry.type === type) return entry
    throw new CommandError(WRONG_TYPE)
  }

  /**
   * Looks up a key's unexpired entry. Unlike `find`, it does not check that the key belongs to this bucket, and may be
   * called while no command is running.
   */
  peek(key: ByteString): Entry | undefined {
    return this.#unlessExpired(this.#keys.get(key))
  }

  #unlessExpired<Found extends Pick<Entry, 'expiresAtMs'>>(entry: Found | undefined): Found | undefined {
    return entry?.expiresAtMs !== undefined && this.clock.hasPassed(entry.expiresAtMs) ? undefined : entry
  }

  /**
   * For `WATCH`: whether a key may have changed since the partition's revision `since`, although its state is now the
   * same as then (such as a key that was created and deleted again). There are no false negatives. Must be called
   * before the step changes anything.
   */
  mayHaveChanged(key: ByteString, since: number): boolean {
    if (this.#written.has(key) || this.#keys.beforeProgram.has(key)) return true
    if (this.peek(key) !== undefined) return this.#source.tombstone('expiries', key) > since
    const expired = this.#keys.get(key)
    return (expired?.revision ?? 0) > since || this.#source.tombstone('deletions', key) > since
  }

  get generation(): number {
    return this.#source.generation
  }

  /**
   * The keys that Redis commands have written through this keyspace. These writes are buffered, so the keys may differ
   * from the replica's applied state (`Source`). May contain duplicates.
   */
  get writtenKeys(): ByteString[] {
    return [...this.#written, ...this.#keys.beforeProgram.keys(), ...this.#keys.beforeStep.keys()]
  }

  /**
   * Counts the keys, including the effect of Redis commands that have run but whose writes are not applied yet. Keys
   * that have just expired may still count.
   */
  countKeys(): number {
    let count = this.#source.keyCount
    for (const key of new Set(this.writtenKeys)) {
      this.work.spend(COST.command)
      count += Number(this.peek(key) !== undefined) - Number(this.#unlessExpired(this.#source.key(key)) !== undefined)
    }
    return count
  }

  /** The number of elements in a collection, given the `Entry` that `peek` has returned for its key. */
  sizeOf({ content }: Entry): number {
    return content.root(this.work).nodes[0]?.size ?? 0
  }

  /** Converts a TTL or deadline to the absolute expiry time, in ms, that is written to the Raft log. */
  resolveExpiry({ kind, ms }: Expiry): number {
    return Math.min(TIME_MS_MAX, ms + (kind === 'after' ? this.clock.timeMs() : this.clock.aheadMs))
  }

  /** A string's value. @throws {CommandError} for another type */
  getString(key: ByteString): ByteString | undefined {
    return this.findAs(key, 'string')?.content.text(this.work)
  }

  /**
   * Sets a key of any type to a string, or deletes it if `expiresAtMs` has passed.
   * @throws {CommandError} if the key or value is too long
   */
  setString(key: ByteString, value: ByteString, expiresAtMs: number | undefined): void {
    this.checkString(key, value.length)
    if (this.#isPast(expiresAtMs)) return void this.delete(key)
    this.#replace(key, {
      type: 'string',
      revision: this.#trees.revision,
      expiresAtMs,
      content: RecordContent.of(value)
    })
  }

  /** `setString` that keeps the key's expiry. */
  changeString(key: ByteString, value: ByteString): void {
    this.setString(key, value, this.find(key)?.expiresAtMs)
  }

  /** Throws what `setString` would throw for a value of this length. */
  checkString(key: ByteString, length: number): void {
    if (length > VALUE_SIZE_BYTES_MAX)
      throw new CommandError(`LIMIT string exceeds maximum allowed size (${VALUE_SIZE_BYTES_MAX} bytes)`)
    this.find(key)
  }

  /** @returns whether the key existed */
  delete(key: ByteString): boolean {
    if (this.find(key) === undefined) return false
    this.#hasRemoved = true
    this.#replace(key, undefined)
    return true
  }

  /** Changes only the expiry of an existing key. If `expiresAtMs` has passed, the key is deleted. */
  setExpiry(key: ByteString, expiresAtMs: number | undefined): void {
    this.endCommand()
    if (this.#isPast(expiresAtMs)) return void this.delete(key)
    const entry = this.find(key)!
    if (entry.expiresAtMs === expiresAtMs) return
    entry.content.text(this.work) // replicas write the value again, so it must be readable
    this.#keys.set(key, { ...entry, expiresAtMs })
  }

  /**
   * Renames the existing key `from` to `to`, and replaces any key `to`. The expiry is kept. The cost does not depend on
   * the size of a collection.
   */
  rename(from: ByteString, to: ByteString): void {
    this.endCommand()
    const entry = this.find(from)!
    this.find(to)
    const content = RecordContent.of(entry.content.text(this.work))
    this.#replace(to, { ...entry, content, revision: this.#trees.revision })
    this.#open.delete(from)
    this.#keys.set(from, undefined)
  }

  /** Opens the collection at a key, if the key exists. @throws {CommandError} if it has another type */
  open(key: ByteString, type: CollectionType): Collection | undefined {
    return this.findAs(key, type) === undefined ? undefined : this.openOrCreate(key, type)
  }

  /**
   * Opens the collection at a key. An absent key gives an empty one, and is created only if that is changed.
   * @throws {CommandError} if the key has another type
   */
  openOrCreate(key: ByteString, type: CollectionType): Collection {
    const entry = this.findAs(key, type)
    let collection = this.#open.get(key)
    if (collection?.type === type) return collection
    const root = entry === undefined ? emptyRoot(type) : entry.content.root(this.work)
    collection = new Collection(key, type, root, this.#trees, this.#onChange)
    this.#open.set(key, collection)
    return collection
  }

  readonly #onChange = (collection: Collection, hasShrunk: boolean): void => {
    this.#changed.add(collection)
    if (!hasShrunk) this.#hasAdded = true
    else if (collection.type !== 'stream') this.#hasRemoved = true
  }

  #isPast(expiresAtMs: number | undefined): boolean {
    return expiresAtMs !== undefined && expiresAtMs <= this.clock.timeMs()
  }

  /** Gives a key another value. If the old value was a collection, even an expired one, its B+trees are removed. */
  #replace(key: ByteString, after: Entry | undefined): void {
    this.endCommand()
    this.#open.delete(key)
    this.#dropTrees(this.#keys.get(key))
    this.work.spend(COST.write + COST.byte * (after?.content.length ?? 0))
    this.#keys.set(key, after)
    this.#hasAdded ||= after !== undefined
  }

  #dropTrees(entry: Entry | undefined): void {
    if (entry === undefined || entry.type === 'string' || this.#lost.has(entry.content)) return
    const { nodes, flags } = entry.content.root(this.work)
    if ((flags & HAS_TREE_RECORDS) !== 0) for (const node of nodes) this.#trees.release(node)
  }

  /**
   * To be called after each Redis command. Stores each collection that the command has changed under its key. An empty
   * collection is deleted instead, unless it is a stream.
   */
  endCommand(): void {
    if (this.#changed.size === 0) return
    for (const collection of this.#changed) {
      const { key, type, root } = collection
      const live = this.peek(key)
      if (live === undefined) this.#dropTrees(this.#keys.get(key))
      const isEmpty = collection.elements.size === 0 && type !== 'stream'
      if (isEmpty) this.#open.delete(key)
      const { revision, mayOverwrite } = this.#trees
      const content = mayOverwrite ? RecordContent.ofRoot(root) : RecordContent.of(encodeRoot(root))
      this.#keys.set(key, isEmpty ? undefined : { type, revision, expiresAtMs: live?.expiresAtMs, content })
    }
    this.#changed.clear()
  }

  /** Deletes the B-tree records of deleted collections, until about `count` records have been read. */
  collectGarbage(count: number): void {
    this.#trees.collect(count)
  }

  /**
   * Starts a program (a sequence of steps, each one command or `MULTI`).
   * @param revision the partition's newest revision
   */
  beginProgram(revision: number): void {
    this.#trees.revision = revision + 1
    this.#hasRemoved = this.#hasAdded = this.#programHasRemoved = this.#programHasAdded = false
    this.#trees.totals.idCount = 0
    this.#totalsBeforeProgram = { ...this.#trees.totals }
  }

  /**
   * Starts a step: one command or `MULTI`, which can be undone as a whole.
   * @param tag in database 0, the hash tag of all keys that the step may access (`ProgramStep.tag`)
   */
  beginStep(tag: ByteString | typeof ANY_TAG | undefined): void {
    this.#tag = tag
    this.#hasRemoved = this.#hasAdded = false
    this.#totalsBeforeStep = { ...this.#trees.totals }
  }

  get stepCost(): StepCost {
    const [before, now] = [this.#totalsBeforeStep, this.#trees.totals]
    let grownBytes = now.treeBytes - now.pushedBytes - (before.treeBytes - before.pushedBytes)
    let writtenBytes = 0
    for (const [key, old] of this.#keys.beforeStep) {
      const entry = this.#keys.get(key)
      writtenBytes += PROGRAM_PART_OVERHEAD_BYTES.effect + key.length + (entry?.content.length ?? 0)
      grownBytes += (entry ? key.length + entry.content.length : 0) - (old ? key.length + old.content.length : 0)
    }
    const { versions } = this.#trees
    for (const id of versions.beforeStep.keys())
      writtenBytes += PROGRAM_PART_OVERHEAD_BYTES.effect + (versions.get(id)?.length ?? 0)
    return { writtenBytes, grownBytes, hasRemoved: this.#hasRemoved, hasAdded: this.#hasAdded }
  }

  /**
   * The bytes that earlier commands of this batch (program) wrote to records which the current command or `MULTI` has
   * overwritten. The caller subtracts them from its total, so that a record that is written several times counts only
   * once.
   */
  get rewrittenBytes(): number {
    const { versions } = this.#trees
    const { effect } = PROGRAM_PART_OVERHEAD_BYTES
    let bytes = 0
    if (this.#keys.beforeProgram.size === 0) return 0
    for (const [key, old] of this.#keys.beforeStep)
      if (this.#keys.beforeProgram.has(key)) bytes += effect + key.length + (old?.content.length ?? 0)
    for (const [id, old] of versions.beforeStep)
      if (versions.beforeProgram.has(id)) bytes += effect + (old?.length ?? 0)
    return bytes
  }

  /**
   * Whether the current step (one command or `MULTI` transaction) has removed elements from a collection that still has
   * a buffered write from an earlier step.
   * @param isChosen selects the keys to check. `isOwn` says whether the earlier step belongs to the current program
   * (sequence of steps)
   */
  removesFromWritten(isChosen: (key: ByteString, isOwn: boolean) => boolean): boolean {
    for (const [key, old] of this.#keys.beforeStep) {
      if (old === undefined || old.type === 'string') continue
      const isOwn = this.#keys.beforeProgram.has(key)
      if (!(isOwn || this.#written.has(key)) || !isChosen(key, isOwn)) continue
      const entry = this.#keys.get(key)
      if (entry?.type !== old.type || this.sizeOf(entry) < this.sizeOf(old)) return true
    }
    return false
  }

  /**
   * The bytes that the changes of the current step (one command or `MULTI`) would take in the Raft log by themselves,
   * without the other steps of its batch. Never more than `StepCost.writtenBytes`.
   */
  get loggedStepBytes(): number {
    return changesBytes({
      keys: this.#keys.stepChanges(keyEffect),
      trees: this.#trees.versions.stepChanges(treeEffect)
    })
  }

  /**
   * Whether the running sequence of Redis commands has removed a key or an element, and added none. Such commands may
   * run even while the partition's data must shrink (`mustShrink`). They cannot be repeated forever, because there is
   * only so much data to remove.
   */
  get hasOnlyRemoved(): boolean {
    return this.#programHasRemoved && !this.#programHasAdded
  }

  keepStep(): void {
    this.#programHasRemoved ||= this.#hasRemoved
    this.#programHasAdded ||= this.#hasAdded
    this.#keys.keepStep()
    this.#trees.versions.keepStep()
  }

  undoStep(): void {
    this.#keys.undoStep()
    this.#trees.versions.undoStep()
    this.#forget(this.#totalsBeforeStep)
  }

  undoProgram(): void {
    this.#keys.undoProgram()
    this.#trees.versions.undoProgram()
    this.#forget(this.#totalsBeforeProgram)
  }

  #forget(totals: TreeTotals): void {
    this.#trees.totals = { ...totals }
    this.#open.clear()
    this.#changed.clear()
  }

  /** Ends the current program (a sequence of Redis commands), and returns its buffered writes for the Raft log. */
  takeChanges(): Changes {
    const { treeBytes, garbageCount } = this.#trees.totals
    const revision = this.#endProgram()
    const keys = this.#keys.takeChanges(keyEffect)
    return { keys, trees: this.#trees.versions.takeChanges(treeEffect), treeBytes, garbageCount, revision }
  }

  /**
   * Ends one client's program (sequence of Redis commands) within a batch of several clients' programs, and adds its
   * changes to `merger`.
   * @returns the partition's newest revision
   */
  mergeChanges(merger: ChangeMerger): number {
    const revision = this.#endProgram()
    this.#keys.takeChanges((key, before, after) => merger.addKey(key, before, after, revision))
    this.#trees.versions.takeChanges(merger.addTreeRecord)
    return revision
  }

  /**
   * Ends a batch (Redis calls of several clients that are executed together), and returns the merged changes of all its
   * calls.
   * @param revision the partition's newest revision
   */
  takeMergedChanges(merger: ChangeMerger, revision: number): Changes {
    const { treeBytes, garbageCount } = this.#trees.totals
    const { keys, trees } = merger.buildEffects(revision)
    return { keys, trees, treeBytes, garbageCount, revision }
  }

  /**
   * Ends a program (a sequence of Redis commands that run together), and records which keys it has written. Returns the
   * partition's newest revision once the program's changes are included.
   */
  #endProgram(): number {
    let isRevised = this.#trees.totals.idCount > 0
    for (const [key, before] of this.#keys.beforeProgram) {
      const after = this.#keys.get(key)
      isRevised ||= !keepsRevision(before, after) || mayRestoreExpiry(before?.expiresAtMs, after?.expiresAtMs)
      this.#written.add(key)
    }
    return this.#trees.revision - Number(!isRevised)
  }
}
