import { keyText, toBucket } from '../../../base/index.ts'
import type { Bucket } from '../../../base/index.ts'
import {
  atMs,
  changesBytes,
  HAS_TREE_RECORDS,
  KEY_SIZE_BYTES_MAX,
  mayRestoreExpiry,
  PROGRAM_PART_OVERHEAD_BYTES,
  resolveExpiry,
  TIME_MS_MAX,
  toClusterMs,
  typeOfTag,
  VALUE_SIZE_BYTES_MAX
} from '../../../../protocols/kv/index.ts'
import type {
  BucketEffects,
  ByteString,
  CollectionType,
  Effects,
  Expiry,
  KeyEffect,
  TreeEffect,
  ValueType
} from '../../../../protocols/kv/index.ts'
import { CommandError, StepInterruption, WRONG_TYPE } from '../errors.ts'
import { COST } from '../work-meter.ts'
import type { WorkMeter } from '../work-meter.ts'
import { isSilentChange, keepsRevision, keyEffect, treeEffect } from './changes.ts'
import type { ChangeMerger, Entry } from './changes.ts'
import { Collection, emptyRoot } from './collection.ts'
import { RecordContent } from './record-content.ts'
import type { ProgramClock, Source } from './source.ts'
import { TreeRecordStore } from './tree-record-store.ts'
import type { TreeTotals } from './tree-record-store.ts'
import { UndoableRecordMap } from './undoable-record-map.ts'
import { openUnloaded } from './unloaded-slicer.ts'

/** Passed in place of a step's hash tag to allow any key, when the partition is known to have all of them. */
export const ANY_TAG = Symbol('any tag')

/** How much a step has written, and whether it has added or removed data. */
export interface StepCost {
  /**
   * The total size in bytes of the records that the Redis command or transaction has written. Each record counts in
   * full, even if only a part of it changed.
   */
  readonly writtenBytes: number
  /** The number of keys and tree records that the step has written or deleted. */
  readonly recordCount: number
  /**
   * An upper bound on how many bytes this Redis command or transaction adds to the stored data, net of what garbage
   * collection will free.
   */
  readonly grownBytes: number
  /**
   * Whether the executed commands have deleted a key, or an element of a collection other than a stream. Consuming
   * entries through a consumer group also counts, so that consumers can drain a stream when the disk is full.
   */
  readonly hasRemoved: boolean
  /** Whether the executed command or `MULTI` has written a value, or an element of a collection. */
  readonly hasAdded: boolean
}

/** The changes that a program has made, and the partition's newest revision after it. */
export type Changes = Pick<Effects, keyof BucketEffects | 'keys' | 'otherBuckets'> & { readonly revision: number }

/** A bucket's tree records, and their totals before a step or a program, which an undo restores. */
interface TreeSavepoint {
  readonly trees: TreeRecordStore
  readonly totals: TreeTotals
}

const NO_BUCKETS: readonly BucketEffects[] = []

/**
 * One database in one partition, as programs see and change it. Writes are only buffered: `takeChanges` returns them
 * for the Raft log, and later programs already see them. Methods that take a key throw a `CommandError` if it is too
 * long or empty, and a `StepInterruption` if the step may not access it (`ProgramStep.tag`).
 */
export class Keyspace {
  readonly work: WorkMeter
  /** May be replaced between programs, by a clock on which the same keys have expired. */
  clock: ProgramClock
  readonly #source: Source
  readonly #keys: UndoableRecordMap<Entry>
  readonly #trees = new Map<Bucket, TreeRecordStore>()
  readonly #open = new Map<ByteString, Collection>()
  readonly #changed = new Set<Collection>()
  /** The values that are lost: their key exists, but no replica has their bytes. */
  readonly #lost = new Set<RecordContent>()
  /**
   * The keys that earlier Redis commands have written through this keyspace. The applied state (`Source`) does not have
   * those changes yet.
   */
  readonly #written = new Set<ByteString>()
  #tag: ByteString | typeof ANY_TAG | undefined
  /** Whether the current step has accessed a key without its hash tag. */
  isStepUntagged = false
  /** Whether the current step has removed data. `#hasAdded` is whether it has added data. See `StepCost`. */
  #hasRemoved = false
  #hasAdded = false
  /** Whether the program has removed data, and (next field) whether it has added data. Undone steps do not count. */
  #programHasRemoved = false
  #programHasAdded = false
  /** The buckets whose tree records the current step has used, and those that the current program has used. */
  readonly #stepTrees = new Map<Bucket, TreeSavepoint>()
  readonly #programTrees = new Map<Bucket, TreeSavepoint>()
  #bucket = toBucket(0)
  /** The revision that the current program gets if it changes anything. */
  #revision = 0

  constructor(source: Source, clock: ProgramClock, work: WorkMeter) {
    this.work = work
    this.clock = clock
    this.#source = source
    this.#keys = new UndoableRecordMap((key) => {
      work.spend(COST.read)
      const stored = source.key(key)
      if (stored === undefined) return undefined
      const { typeTag, revision, expiresAtMs, sizeBytes, read, slice, unloaded, isLost } = stored
      const open = slice ? () => slice : unloaded && (() => openUnloaded(unloaded, sizeBytes, work))
      const content = new RecordContent(sizeBytes, undefined, read, open)
      if (isLost) this.#lost.add(content)
      return { type: typeOfTag(typeTag), revision, expiresAtMs, content }
    }, true)
  }

  /** Whether the partition has all keys of the database. */
  get isComplete(): boolean {
    return this.#source.isComplete
  }

  bucketOf(key: ByteString): Bucket {
    return this.#source.bucketOf(key)
  }

  /** The clock by which a key expires. It differs from `clock` only in a transaction across partitions. */
  clockOf(key: ByteString): ProgramClock {
    return this.#source.clockOf?.(key) ?? this.clock
  }

  /** Returns a bucket's tree records, after saving their totals for an undo of the current step and program. */
  #useTrees(bucket: Bucket): TreeRecordStore {
    const used = this.#stepTrees.get(bucket)
    if (used !== undefined) return used.trees
    let trees = this.#trees.get(bucket)
    if (trees === undefined) {
      trees = new TreeRecordStore(this.#source.treesOf(bucket), this.work)
      this.#trees.set(bucket, trees)
    }
    const isFirstUse = !this.#programTrees.has(bucket)
    if (isFirstUse) {
      trees.revision = this.#revision
      trees.totals.idCount = 0
    }
    const savepoint = { trees, totals: { ...trees.totals } }
    if (isFirstUse) this.#programTrees.set(bucket, savepoint)
    this.#stepTrees.set(bucket, savepoint)
    return trees
  }

  /** Looks up a key. Undefined if it is absent or has expired. */
  find(key: ByteString): Entry | undefined {
    if (key.length === 0 || key.length > KEY_SIZE_BYTES_MAX)
      throw new CommandError(`LIMIT a key must have 1 to ${KEY_SIZE_BYTES_MAX} bytes; this one has ${key.length}`)
    if (
      this.#source.database === 0 &&
      this.#tag !== ANY_TAG &&
      (this.#tag === undefined || !this.#source.hasTag(key, this.#tag))
    ) {
      if (!this.isComplete) throw new StepInterruption({ kind: 'key', words: [key] })
      this.isStepUntagged = this.#tag !== undefined
      this.#tag = ANY_TAG
    }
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

  /** Like `find`, without checking that the step may access the key. May be called outside a step. */
  peek(key: ByteString): Entry | undefined {
    return this.#unlessExpired(key, this.#keys.get(key))
  }

  #unlessExpired<Found extends Pick<Entry, 'expiresAtMs'>>(
    key: ByteString,
    entry: Found | undefined
  ): Found | undefined {
    return entry?.expiresAtMs !== undefined && this.clockOf(key).hasPassed(entry.expiresAtMs) ? undefined : entry
  }

  /**
   * For `WATCH`: whether a key may have changed since the partition's revision `since`, although its state is now the
   * same as then (such as a key that was created and deleted again). There are no false negatives. Must be called
   * before the step changes anything.
   */
  mayHaveChanged(key: ByteString, since: number): boolean {
    const { beforeProgram } = this.#keys
    if (this.#written.has(key)) return true
    if (beforeProgram.has(key) && !isSilentChange(beforeProgram.get(key), this.#keys.get(key))) return true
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
      count +=
        Number(this.peek(key) !== undefined) - Number(this.#unlessExpired(key, this.#source.key(key)) !== undefined)
    }
    return count
  }

  /** The number of elements in a collection, given the `Entry` that `peek` has returned for its key. */
  sizeOf({ content }: Entry): number {
    return content.root(this.work).nodes[0]?.size ?? 0
  }

  /** Converts a TTL or deadline to the absolute expiry time, in ms, that is written to the Raft log. */
  resolveExpiry(key: ByteString, expiry: Expiry): number {
    const clock = this.clockOf(key)
    return resolveExpiry(expiry, expiry.kind === 'after' ? clock.timeMs() : 0, clock)
  }

  /** Converts the expiry of the live key `from` to the clock of `to`, on which it must not have passed either. */
  #convertExpiry(expiresAtMs: number | undefined, from: ByteString, to: ByteString): number | undefined {
    const [source, target] = [this.clockOf(from), this.clockOf(to)]
    if (expiresAtMs === undefined || source === target) return expiresAtMs
    const clusterMs = source.slewEndMs > 0 ? toClusterMs(expiresAtMs, source.slewEndMs) : expiresAtMs - source.aheadMs
    return Math.min(TIME_MS_MAX, Math.max(atMs(clusterMs, target), target.timeMs() + 1))
  }

  /** A string's value. @throws {CommandError} for another type */
  getString(key: ByteString): ByteString | undefined {
    return this.findAs(key, 'string')?.content.text(this.work)
  }

  /** A string's value, for reading and overwriting parts of it. Empty if the key is absent. @throws as `getString` */
  contentOf(key: ByteString): RecordContent {
    return this.findAs(key, 'string')?.content ?? RecordContent.of('')
  }

  /** `changeString` for a value that was made from `contentOf(key)` by overwrites, each after a `checkString`. */
  changeContent(key: ByteString, content: RecordContent): void {
    const previous = this.find(key)
    const expiresAtMs = previous?.expiresAtMs
    if (this.#isPast(key, expiresAtMs)) return void this.delete(key)
    const base = this.#keys.beforeProgram.get(key) ?? this.#keys.beforeStep.get(key) ?? previous
    if (previous !== undefined) content.readPatchedRange(base!.content, previous.content)
    this.#replace(key, { type: 'string', revision: this.#revision, expiresAtMs, content }, 0)
  }

  /**
   * Sets a key of any type to a string, or deletes it if `expiresAtMs` has passed.
   * @throws {CommandError} if the key or value is too long
   */
  setString(key: ByteString, value: ByteString, expiresAtMs: number | undefined): void {
    this.checkString(key, value.length)
    if (this.#isPast(key, expiresAtMs)) return void this.delete(key)
    this.writeRecord(key, value, expiresAtMs)
  }

  /** Sets a key to a string, or removes its record, whether or not the old or the new expiry has passed. */
  writeRecord(key: ByteString, value: ByteString | undefined, expiresAtMs: number | undefined): void {
    if (value === undefined) return this.#replace(key, undefined)
    this.#replace(key, { type: 'string', revision: this.#revision, expiresAtMs, content: RecordContent.of(value) })
  }

  /** `setString` that keeps the key's expiry. */
  changeString(key: ByteString, value: ByteString): void {
    this.setString(key, value, this.find(key)?.expiresAtMs)
  }

  /** `changeString` for a value that differs from the old one in scattered bytes, which are then logged one by one. */
  editString(key: ByteString, value: ByteString): void {
    this.changeString(key, value)
    this.#keys.get(key)?.content.allowOverwrites()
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
    if (this.#isPast(key, expiresAtMs)) return void this.delete(key)
    this.writeExpiry(key, expiresAtMs)
  }

  /** `setExpiry` that keeps the key's record even if `expiresAtMs` has passed. */
  writeExpiry(key: ByteString, expiresAtMs: number | undefined): void {
    const entry = this.find(key)!
    if (entry.expiresAtMs === expiresAtMs) return
    entry.content.slice(this.work, 0, 0) // loads a value without pages, which replicas have to write again
    this.#keys.set(key, { type: entry.type, revision: entry.revision, expiresAtMs, content: entry.content })
  }

  /**
   * Renames the existing key `from` to `to`, keeping its expiry and overwriting `to`. If the keys are in different
   * buckets, a collection's B+tree records have to be copied. Otherwise the cost does not depend on its size.
   */
  rename(from: ByteString, to: ByteString): void {
    this.endCommand()
    const entry = this.find(from)!
    this.find(to)
    if (this.#hasTreeRecords(entry) && this.bucketOf(from) !== this.bucketOf(to)) {
      this.copy(from, to)
      return void this.delete(from)
    }
    const content = RecordContent.of(entry.content.text(this.work))
    const expiresAtMs = this.#convertExpiry(entry.expiresAtMs, from, to)
    this.#replace(to, { type: entry.type, revision: this.#revision, expiresAtMs, content })
    this.#open.delete(from)
    this.#keys.set(from, undefined)
  }

  /** Copies a key that exists, with its expiry, over another one. */
  copy(from: ByteString, to: ByteString): void {
    const { type, content, expiresAtMs: sourceMs } = this.find(from)!
    const expiresAtMs = this.#convertExpiry(sourceMs, from, to)
    if (type === 'string') return this.setString(to, content.text(this.work), expiresAtMs)
    this.delete(to)
    this.openOrCreate(to, type).copyFrom(this.openOrCreate(from, type))
    this.setExpiry(to, expiresAtMs)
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
    const trees = this.#useTrees(this.bucketOf(key))
    let collection = this.#open.get(key)
    if (collection?.type === type) return collection
    const root = entry === undefined ? emptyRoot(type) : entry.content.root(this.work)
    collection = new Collection(key, type, root, trees, this.#onChange)
    this.#open.set(key, collection)
    return collection
  }

  /** Opens a collection for reading outside a step. Undefined if the key is absent, or has another type. */
  peekCollection(key: ByteString, type: CollectionType): Collection | undefined {
    const entry = this.peek(key)
    if (entry?.type !== type) return undefined
    const bucket = this.bucketOf(key)
    const trees = this.#trees.get(bucket) ?? new TreeRecordStore(this.#source.treesOf(bucket), this.work)
    return new Collection(key, type, entry.content.root(this.work), trees, () => {})
  }

  readonly #onChange = (collection: Collection, hasShrunk: boolean): void => {
    this.#changed.add(collection)
    if (!hasShrunk) this.#hasAdded = true
    else if (collection.type !== 'stream') this.#hasRemoved = true
    if (collection.isSilent) this.#hasRemoved = true
  }

  #isPast(key: ByteString, expiresAtMs: number | undefined): boolean {
    return expiresAtMs !== undefined && expiresAtMs <= this.clockOf(key).timeMs()
  }

  /** Gives a key another value. If the old value was a collection, even an expired one, its B+trees are removed. */
  #replace(key: ByteString, after: Entry | undefined, newBytes = after?.content.length ?? 0): void {
    this.endCommand()
    this.#open.delete(key)
    this.#dropTrees(key)
    this.work.spend(COST.write + COST.byte * newBytes)
    this.#keys.set(key, after)
    this.#hasAdded ||= after !== undefined
  }

  #hasTreeRecords({ type, content }: Entry): boolean {
    return type !== 'string' && (content.root(this.work).flags & HAS_TREE_RECORDS) !== 0
  }

  #dropTrees(key: ByteString): void {
    const entry = this.#keys.get(key)
    if (entry === undefined || this.#lost.has(entry.content) || !this.#hasTreeRecords(entry)) return
    const trees = this.#useTrees(this.bucketOf(key))
    for (const node of entry.content.root(this.work).nodes) trees.release(node)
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
      if (live === undefined) this.#dropTrees(key)
      const isEmpty = collection.elements.size === 0 && type !== 'stream'
      if (isEmpty) this.#open.delete(key)
      const revision = this.#revision
      const content = RecordContent.ofRoot(root)
      if (live !== undefined && !collection.needsRevision)
        this.#keys.set(key, { ...live, content, silentSince: live.silentSince ?? live })
      else this.#keys.set(key, isEmpty ? undefined : { type, revision, expiresAtMs: live?.expiresAtMs, content })
      collection.needsRevision = false
    }
    this.#changed.clear()
  }

  /** Removes records of deleted trees in the program's bucket, until about `count` records have been read. */
  collectGarbage(count: number): void {
    this.#useTrees(this.#bucket).collect(count)
  }

  /** Takes the partition's newest revision, and the program's routing bucket. */
  beginProgram(revision: number, bucket: Bucket): void {
    this.#revision = revision + 1
    this.#bucket = bucket
    this.#hasRemoved = this.#hasAdded = this.#programHasRemoved = this.#programHasAdded = false
    if (this.#programTrees.size > 0) this.#programTrees.clear()
  }

  /**
   * Starts a step: one command or `MULTI`, which can be undone as a whole.
   * @param tag in database 0, the hash tag of all keys that the step may access (`ProgramStep.tag`)
   */
  beginStep(tag: ByteString | typeof ANY_TAG | undefined): void {
    this.#tag = tag
    this.#hasRemoved = this.#hasAdded = this.isStepUntagged = false
  }

  get stepCost(): StepCost {
    let grownBytes = 0
    let writtenBytes = 0
    let recordCount = this.#keys.beforeStep.size
    for (const [key, old] of this.#keys.beforeStep) {
      const entry = this.#keys.get(key)
      writtenBytes += PROGRAM_PART_OVERHEAD_BYTES.effect + key.length + (entry?.content.length ?? 0)
      grownBytes += (entry ? key.length + entry.content.length : 0) - (old ? key.length + old.content.length : 0)
    }
    for (const { trees, totals: before } of this.#stepTrees.values()) {
      const { versions, totals: now } = trees
      grownBytes += now.treeBytes - now.pushedBytes - (before.treeBytes - before.pushedBytes)
      recordCount += versions.beforeStep.size
      for (const id of versions.beforeStep.keys())
        writtenBytes += PROGRAM_PART_OVERHEAD_BYTES.effect + (versions.get(id)?.length ?? 0)
    }
    return { writtenBytes, recordCount, grownBytes, hasRemoved: this.#hasRemoved, hasAdded: this.#hasAdded }
  }

  /**
   * The bytes that earlier commands of this program wrote to records which the current command or `MULTI` has
   * overwritten. The caller subtracts them from its total, so that a record that is written several times counts only
   * once.
   */
  get rewrittenBytes(): number {
    const { effect } = PROGRAM_PART_OVERHEAD_BYTES
    let bytes = 0
    if (this.#keys.beforeProgram.size === 0) return 0
    for (const [key, old] of this.#keys.beforeStep)
      if (this.#keys.beforeProgram.has(key)) bytes += effect + key.length + (old?.content.length ?? 0)
    for (const { trees } of this.#stepTrees.values())
      for (const [id, old] of trees.versions.beforeStep)
        if (trees.versions.beforeProgram.has(id)) bytes += effect + (old?.length ?? 0)
    return bytes
  }

  /**
   * Whether the current step has removed elements from a collection that still has a buffered write from an earlier
   * step.
   * @param isChosen selects the keys to check. `isOwn` says whether the earlier step belongs to the current program
   */
  removesFromWritten(isChosen: (key: ByteString, isOwn: boolean) => boolean): boolean {
    for (const [key, old] of this.#keys.beforeStep) {
      if (old === undefined || old.type === 'string') continue
      const isOwn = this.#keys.beforeProgram.has(key)
      if (!(isOwn || this.#written.has(key)) || !isChosen(key, isOwn)) continue
      // Skip a stream that this program's earlier steps changed but did not grow: they added nothing for a blocked
      // `XREADGROUP`, which can wait even on a non-empty stream.
      const first = this.#keys.beforeProgram.get(key)
      if (first?.type === 'stream' && old.type === 'stream' && this.sizeOf(old) <= this.sizeOf(first)) continue
      const entry = this.#keys.get(key)
      if (entry?.type !== old.type || this.sizeOf(entry) < this.sizeOf(old)) return true
    }
    return false
  }

  /**
   * The bytes that the changes of the current step would take in the Raft log by themselves, without the other steps of
   * its batch. Never more than `StepCost.writtenBytes`.
   */
  get loggedStepBytes(): number {
    return changesBytes({
      keys: this.#keys.stepChanges(keyEffect),
      trees: [...this.#stepTrees.values()].flatMap(({ trees }) => trees.versions.stepChanges(treeEffect)),
      otherBuckets: NO_BUCKETS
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

  get hasRemoved(): boolean {
    return this.#programHasRemoved
  }

  keepStep(): void {
    this.#programHasRemoved ||= this.#hasRemoved
    this.#programHasAdded ||= this.#hasAdded
    this.#keys.keepStep()
    if (this.#stepTrees.size === 0) return
    for (const { trees } of this.#stepTrees.values()) trees.versions.keepStep()
    this.#stepTrees.clear()
  }

  undoStep(): void {
    this.#keys.undoStep()
    for (const { trees } of this.#stepTrees.values()) trees.versions.undoStep()
    this.#restore(this.#stepTrees)
  }

  undoProgram(): void {
    this.#keys.undoProgram()
    for (const { trees } of this.#programTrees.values()) trees.versions.undoProgram()
    this.#restore(this.#programTrees)
  }

  #restore(savepoints: ReadonlyMap<Bucket, TreeSavepoint>): void {
    for (const { trees, totals } of savepoints.values()) trees.totals = { ...totals }
    this.#stepTrees.clear()
    this.#open.clear()
    this.#changed.clear()
  }

  /** Ends the current program, and returns its buffered writes for the Raft log. */
  takeChanges(): Changes {
    const revision = this.#endProgram()
    const changed = new Map<Bucket, TreeEffect[]>()
    for (const [bucket, { trees }] of this.#programTrees) {
      const effects = trees.versions.takeChanges(treeEffect)
      if (effects.length > 0) changed.set(bucket, effects)
    }
    return this.#buildChanges(this.#keys.takeChanges(keyEffect), changed, revision)
  }

  /**
   * Divides a program's changes into one part for each bucket.
   * @param changed the effects on tree records, by bucket. This method modifies the map
   */
  #buildChanges(keys: readonly KeyEffect[], changed: Map<Bucket, TreeEffect[]>, revision: number): Changes {
    if (this.#source.database === 0)
      for (const { key } of keys) {
        const bucket = this.bucketOf(keyText(key))
        changed.getOrInsert(bucket, [])
      }
    const buildPart = (bucket: Bucket): BucketEffects => {
      const { treeBytes, garbageCount } = this.#trees.get(bucket)?.totals ?? this.#source.treesOf(bucket)
      return { bucket, trees: changed.get(bucket) ?? [], treeBytes, garbageCount }
    }
    const { bucket, trees, treeBytes, garbageCount } = buildPart(this.#bucket)
    changed.delete(bucket)
    const otherBuckets = changed.size === 0 ? NO_BUCKETS : Array.from(changed.keys(), buildPart)
    return { bucket, keys, trees, treeBytes, garbageCount, otherBuckets, revision }
  }

  /**
   * Ends one client's program within a batch of several clients' programs, and adds its changes to `merger`.
   * @returns the partition's newest revision
   */
  mergeChanges(merger: ChangeMerger): number {
    const revision = this.#endProgram()
    this.#keys.takeChanges((key, before, after) => merger.addKey(key, before, after, revision))
    for (const [bucket, { trees }] of this.#programTrees)
      trees.versions.takeChanges((id, before, after) => merger.addTreeRecord(bucket, id, before, after))
    return revision
  }

  /**
   * Ends a batch (Redis calls of several clients that are executed together), and returns the merged changes of all its
   * calls.
   * @param revision the partition's newest revision
   */
  takeMergedChanges(merger: ChangeMerger, revision: number): Changes {
    const { keys, trees } = merger.buildEffects(revision)
    return this.#buildChanges(keys, trees, revision)
  }

  /** Returns the partition's newest revision, including the program's changes. */
  #endProgram(): number {
    let isRevised = false
    for (const { trees } of this.#programTrees.values()) isRevised ||= trees.totals.idCount > 0
    for (const [key, before] of this.#keys.beforeProgram) {
      const after = this.#keys.get(key)
      this.work.spend(COST.changedByte * (after?.content.length ?? 0))
      isRevised ||= !keepsRevision(before, after) || mayRestoreExpiry(before?.expiresAtMs, after?.expiresAtMs)
      isRevised ||= before?.content !== after?.content
      if (!isSilentChange(before, after)) this.#written.add(key)
    }
    return this.#revision - Number(!isRevised)
  }
}
