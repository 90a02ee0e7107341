import { treeRecordBytes } from '../../../protocols/kv/index.ts'
import type { KeyEffect, Patch, ProgramOutput, Words } from '../../../protocols/kv/index.ts'
import { keyText, Prng, toBucket, toRevision } from '../../../src/base/index.ts'
import type { Bucket } from '../../../src/base/index.ts'
import { LARGE_VALUE_BYTES } from '../../../src/core/disk-format/index.ts'
import { patchValue } from '../../../src/core/kv/entry-write-set.ts'
import { PatchedString, valueBytesOf } from '../../../src/core/kv/index.ts'
import type { StoredValue } from '../../../src/core/kv/index.ts'
import { bytesOf, hasWrites, Keyspace, runProgram, WorkMeter } from '../../../src/core/redis/index.ts'
import type { Protocol, Source, SourceRecord, TreeSource } from '../../../src/core/redis/index.ts'
import { expect } from '../../harness.ts'

/** An in-memory store of records. It applies the changes that Redis commands produce, as a replica does. */
export class MemoryRecordStore implements Source {
  readonly database = 1
  readonly generation = 0
  treeBytes = 0
  garbageCount = 0
  readonly keys = new Map<string, SourceRecord>()
  readonly trees = new Map<string, SourceRecord>()
  readonly #values = new WeakMap<SourceRecord, StoredValue>()
  #revision = 0
  /** How many bytes of records all programs have read. */
  readBytes = 0
  /** How many records the last program has read, and changed. */
  readCount = 0
  changedCount = 0
  /** The changes to records that the last program (a batch of Redis commands) produced. */
  patches: Patch[] = []
  timeMs = 1e12
  slewEndMs = 0
  readonly #host = { random: new Prng('records'), scripts: undefined }
  key = (key: string): SourceRecord | undefined => this.#read(this.keys, key)
  treeRecord = (id: string): SourceRecord | undefined => this.#read(this.trees, id)
  tombstone = (): number => 0
  readonly isComplete = true
  bucketOf = (): Bucket => toBucket(0)
  treesOf = (): TreeSource => this
  hasTag = (): boolean => true

  get keyCount(): number {
    return this.keys.size
  }

  #read(all: ReadonlyMap<string, SourceRecord>, name: string): SourceRecord | undefined {
    this.readCount++
    return all.get(name)
  }

  /** Runs a single Redis command against this store. @returns its reply in RESP */
  runCommand([name = '', ...args]: Words, protocol: Protocol = 2): string {
    const commands = [[name.toLowerCase(), ...args]]
    const steps = [{ commands, isTransaction: false, checks: [], tag: undefined, originReplies: [] }]
    const program = { bucket: toBucket(0), database: this.database, protocol, steps, scripts: [] }
    let reply = ''
    this.run((keys) => {
      const output = runProgram(program, keys, this.#host, { isLogged: hasWrites(steps), freeSpace: 'ample' })
      reply = (output as ProgramOutput).replies.join('')
    })
    return reply
  }

  /** Runs a program and applies its effects. @returns the units of work that the program used */
  run(program: (keys: Keyspace) => void): number {
    const keys = new Keyspace(
      this,
      { hasPassed: () => false, timeMs: () => this.timeMs, aheadMs: 0, slewEndMs: this.slewEndMs },
      new WorkMeter()
    )
    this.readCount = 0
    keys.beginProgram(this.#revision, toBucket(0))
    keys.beginStep(undefined)
    program(keys)
    keys.endCommand()
    keys.keepStep()
    const changes = keys.takeChanges()
    ;({ revision: this.#revision, treeBytes: this.treeBytes, garbageCount: this.garbageCount } = changes)
    this.changedCount = changes.keys.length + changes.trees.length
    this.patches = [...changes.keys, ...changes.trees].flatMap(({ patch }) => patch ?? [])
    for (const { key, ...effect } of changes.keys) this.#patch(this.keys, keyText(key), effect)
    for (const { id, patch } of changes.trees) this.#patch(this.trees, keyText(id), { patch })
    return keys.work.spent
  }

  #patch(all: Map<string, SourceRecord>, name: string, { patch, typeTag, expiresAtMs }: Partial<KeyEffect>): void {
    if (patch === undefined) return void all.delete(name)
    const [before, revision] = [all.get(name), toRevision(this.#revision)]
    const old =
      before?.isLost === false ? (this.#values.get(before) ?? { value: bytesOf(before.read()), revision }) : undefined
    const stored = patchValue(old, patch, revision, expiresAtMs, typeTag)
    const sizeBytes = valueBytesOf(stored)
    const counted = (text: string): string => {
      this.readBytes += text.length
      return text
    }
    const read = (): string => counted(keyText(stored.value))
    const slice = (start: number, end: number): string => counted(PatchedString.slicerOf(stored)(start, end))
    const record = {
      revision,
      typeTag,
      expiresAtMs,
      sizeBytes,
      isLost: false,
      read,
      slice: sizeBytes < LARGE_VALUE_BYTES ? undefined : slice
    }
    this.#values.set(record, stored)
    all.set(name, record)
  }

  expectNoLeak(): void {
    expect.is(
      this.treeBytes,
      [...this.trees.values()].reduce((sum, each) => sum + treeRecordBytes(each.sizeBytes), 0)
    )
    this.run((keys) => keys.delete('k'))
    while (this.garbageCount > 0) this.run((keys) => keys.collectGarbage(16))
    expect.equal([this.keys.size, this.trees.size, this.treeBytes], [0, 0, 0])
  }
}
