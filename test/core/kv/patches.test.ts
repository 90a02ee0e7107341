import { decodeCommandEntry, encodeCommandEntry } from '../../../protocols/kv/index.ts'
import type { CommandEntry, Patch } from '../../../protocols/kv/index.ts'
import { keyText, Prng, toBatchNumber, toBucket, toRevision } from '../../../src/base/index.ts'
import { recordText, treeRecordKey, UnloadedValue, WriteBuffer } from '../../../src/core/kv/index.ts'
import { patchValue } from '../../../src/core/kv/entry-write-set.ts'
import type { UnflushedWrite, ValueReader } from '../../../src/core/kv/index.ts'
import { expect, suite } from '../../harness.ts'
import { from, key, stateOf } from './harness.ts'

const [BUCKET, DATABASE, ID] = [toBucket(0), 258, key('0123456789')]
const RECORD = treeRecordKey(DATABASE, ID)
const TEXT = recordText(BUCKET, RECORD)

const splice = (keptStart: number, text: string, keptEnd: number): Patch => ({ keptStart, keptEnd, bytes: key(text) })

function entryOf(patches: ReadonlyArray<Patch | undefined>, revision: number): CommandEntry {
  const result = { kind: 'program', revision: toRevision(revision), output: undefined, hasOffers: false } as const
  const trees = patches.map((patch) => ({ id: ID, patch }))
  const rest = { keys: [], treeBytes: 0, garbageCount: 0, otherBuckets: [], received: [] }
  const effects = { bucket: BUCKET, database: DATABASE, trees, result, ...rest }
  return { origins: [from([{ sequence: revision, write: { op: 'effects', effects } }])] }
}

/** Applies patches (partial updates) to one stored record, as `KvMachine` does. */
class PatchTestReplica {
  readonly writeBuffer = new WriteBuffer(1 << 20)
  readonly state = stateOf()
  readonly dirty: UnflushedWrite[] = []
  inPlaceCount = 0
  readonly #read: ValueReader = (bucket, record, text) => this.writeBuffer.get(bucket, record, text)?.value

  get bytes(): Uint8Array {
    return this.#read(BUCKET, RECORD, TEXT)!.value
  }

  apply(...patches: Array<Patch | undefined>): void {
    const { writeBuffer, state } = this
    const entry = entryOf(patches, state.revision + 1)
    const applied = state.apply(entry, this.#read, false, writeBuffer.sizeOf, writeBuffer.patchableSizeOf)
    for (const patch of applied.patches) writeBuffer.patch(patch)
    this.inPlaceCount += applied.patches.length
    this.dirty.push(...applied.writes.flatMap((write) => writeBuffer.put(write) ?? []))
  }
}

suite('patches of tree records', ({ test }) => {
  test('follow a model, and change no bytes that a reader, a cache or the log has', () => {
    const [random, replica] = [new Prng('patches'), new PatchTestReplica()]
    const retained: Array<[Uint8Array, string]> = []
    let model = ''
    const drawPatch = (): Patch => {
      const keptStart = random.chance(1, 20) ? 0 : random.between(0, model.length)
      const keptEnd = keptStart === 0 ? 0 : Math.max(0, model.length - keptStart - random.below(40))
      const text = String(random.uint32()).repeat(random.below(random.chance(1, 10) ? 40 : 4))
      const patch = splice(keptStart, text, keptEnd)
      retained.push([patch.bytes, text])
      model = model.slice(0, keptStart) + text + model.slice(model.length - keptEnd)
      if (keptStart === 0 || random.chance(1, 2)) return patch
      const at = random.below(keptStart)
      model = `${model.slice(0, at)}!${model.slice(at + 1)}`
      return { ...patch, overwrites: Uint8Array.of(at >> 8, at & 0xff, 0x21) }
    }
    for (let round = 1; round <= 2000; round++) {
      replica.apply(...Array.from({ length: random.between(1, 3) }, drawPatch))
      expect.equal([replica.dirty.length, replica.writeBuffer.sizeBytes], [1, TEXT.length + model.length])
      expect.is(replica.dirty[0]!.copyText(), model)
      if (random.chance(1, 10)) expect.is(replica.dirty[0]!.value!.revision, round)
      if (random.chance(1, 10)) replica.writeBuffer.store(replica.dirty.splice(0), toBatchNumber(round))
      if (random.chance(1, 2)) replica.writeBuffer.release(toBatchNumber(round))
      if (random.chance(1, 5)) retained.push([replica.bytes, model])
    }
    for (const [bytes, text] of retained) expect.is(keyText(bytes), text)
    expect.ok(replica.inPlaceCount > 2000)
  })

  test('change nothing if a later patch of their entry does not fit', () => {
    for (const first of [splice(1, '', 1), undefined]) {
      const replica = new PatchTestReplica()
      replica.apply(splice(0, 'abc', 0))
      replica.apply(splice(3, 'd', 0))
      expect.throws(() => replica.apply(first, splice(3, 'x', 0)), /does not fit its record/)
      expect.is(keyText(replica.bytes), 'abcd')
    }
  })

  test('are not decoded with an overwrite that is incomplete or out of bounds', () => {
    const decode = (...overwrites: number[]): unknown =>
      decodeCommandEntry(
        encodeCommandEntry(entryOf([{ ...splice(257, 'x', 1), overwrites: Buffer.from(overwrites) }], 1))
      )
    decode(1, 0, 7)
    expect.throws(() => decode(1, 0, 7, 1, 1, 7), /does not keep/)
    expect.throws(() => decode(1, 0, 7, 0), /ends within/)
  })
})

suite('patches of large strings', ({ test }) => {
  const revision = toRevision(1)

  test('leave earlier versions as they are', () => {
    const first = { value: key('.'.repeat(50_000)), revision }
    const second = patchValue(first, splice(4095, 'ab', 45_903), revision, undefined)
    const third = patchValue(second, splice(49_999, 'cd', 0), revision, undefined)
    const shorter = patchValue(third, splice(4096, '', 45_904), revision, undefined)
    expect.equal(
      [shorter, third, second, first].map(({ value }) => `${value.length} ${keyText(value).replaceAll('.', '')}`),
      ['50000 acd', '50001 abcd', '50000 ab', '50000 ']
    )
  })

  test('fail with the error that leads to a repair if the string is lost with its size', () => {
    const lost = new UnloadedValue({ revision }, 0, () => {
      throw new Error('no bytes')
    })
    expect.throws(() => patchValue(lost, splice(50_000, 'a', 0), revision, undefined), /no bytes/)
  })
})
