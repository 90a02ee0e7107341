import { Memtable } from '../../../src/disk/log/memtable.ts'
import { OperationWriter } from '../../../src/disk/log/operations.ts'
import type { DiskOperation } from '../../../src/ports/index.ts'
import { expect, suite } from '../../harness.ts'
import { ALL, put, range, remove } from '../level/conformance.ts'

const encode = (operations: readonly DiskOperation[]): Buffer =>
  operations.reduce((writer, operation) => writer.add(operation), new OperationWriter()).finish()

function take(memtable: Memtable): DiskOperation[] {
  const { cursor, starts } = memtable.take()
  return starts.map((start) => cursor.seek(start).operation)
}

const newest = (memtable: Memtable): unknown[] => ['a', 'b'].map((key) => memtable.get(Buffer.from(key)))

/** A checkpoint with `a` and `b` is being written, and `b` was deleted since. */
function duringCheckpoint(): Memtable {
  const memtable = new Memtable()
  memtable.add(encode([put('a', '1'), put('b', '1')]))
  memtable.take()
  memtable.add(encode([remove('b')]))
  return memtable
}

suite("the memtable's changes that wait for a checkpoint", ({ test }) => {
  test('are the newest of each key, also after earlier ones were read', () => {
    const memtable = new Memtable()
    memtable.add(encode([remove('a'), put('a', '1'), put('b', '1')]))
    expect.equal(newest(memtable), [put('a', '1'), put('b', '1')])
    memtable.add(encode([put('a', '2')]))
    memtable.add(encode([remove('b'), put('a', '')]))
    expect.equal(take(memtable), [put('a', ''), remove('b')])
  })

  test('keep their order around a bulk record', () => {
    const [memtable, bulk] = [new Memtable(3), [put('a', '3'), put('b', '3'), put('c', '3')]]
    for (const record of [[put('a', '1'), put('a', '2')], bulk, [remove('b')]]) memtable.add(encode(record))
    const changes = take(memtable)
    expect.equal(changes, [put('a', '2'), ...bulk, remove('b')])
    expect.equal(newest(memtable), [put('a', '3'), remove('b')])
  })

  test('keep their order when reads have indexed only a part of a bulk record', () => {
    const [memtable, [a, b]] = [new Memtable(3), ['a', 'b'].map((key) => Buffer.from(key)) as [Buffer, Buffer]]
    for (const record of [[put('b', '0')], [put('a', '1'), put('b', '1'), put('c', '1')], [remove('b')]])
      memtable.add(encode(record))
    expect.equal(memtable.get(a), put('a', '1'))
    expect.equal(memtable.freeze([range('c', 'd')]).within(ALL), [put('c', '1')])
    expect.equal(take(memtable), [put('b', '0'), put('a', '1'), put('b', '1'), put('c', '1'), remove('b')])
    expect.equal(memtable.get(b), remove('b'))
  })

  test('stay readable while their buffer grows, and a value that was read does not keep it in memory', () => {
    const [memtable, large] = [new Memtable(), put('b', 'x'.repeat(100_000))]
    memtable.add(encode([put('a', '1')]))
    const frozen = memtable.freeze()
    memtable.add(encode([large]))
    expect.equal(newest(memtable), [put('a', '1'), large])
    expect.equal(frozen.within(ALL), [put('a', '1')])
    const change = memtable.get(Buffer.from('a'))
    expect.ok(change?.kind === 'put' && change.value.buffer.byteLength < 100_000)
  })

  test('are frozen for each of several ranges, narrow or wide, also from a bulk record', () => {
    const memtable = new Memtable(2)
    memtable.add(encode(['aaaa1', 'aaaa2', 'b', 'cccc1', 'd', 'e1'].map((key) => put(key, '1'))))
    memtable.add(encode([remove('cccc1')]))
    const ranges = [range('cccc', 'cccc9'), range('aaaa2', 'aaaa9'), range('d', 'f')]
    const frozen = memtable.freeze(ranges)
    expect.equal(
      ranges.map((each) => frozen.within(each)),
      [[remove('cccc1')], [put('aaaa2', '1')], [put('d', '1'), put('e1', '1')]]
    )
  })

  test('can be read until their checkpoint is durable', () => {
    const memtable = duringCheckpoint()
    expect.equal(newest(memtable), [put('a', '1'), remove('b')])
    memtable.release()
    expect.equal(newest(memtable), [undefined, remove('b')])
    expect.equal(memtable.freeze().within(ALL), [remove('b')])
  })

  test('stay as they were for a reader who has frozen them', () => {
    const memtable = duringCheckpoint()
    const frozen = [memtable.freeze(), memtable.freeze([range('a', 'b')])]
    memtable.release()
    memtable.add(encode([put('b', '2')]))
    expect.equal(
      frozen.map((each) => each.within(ALL)),
      [[put('a', '1'), remove('b')], [put('a', '1')]]
    )
  })
})
