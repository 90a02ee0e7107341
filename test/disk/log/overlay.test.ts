import { Overlay } from '../../../src/disk/log/overlay.js'
import { expect, suite } from '../../harness.js'
import { ALL, put, range, remove } from '../level/conformance.js'

const newest = (overlay: Overlay): unknown[] => ['a', 'b'].map((key) => overlay.get(Buffer.from(key)))

/** A checkpoint with `a` and `b` is being written, and `b` was deleted since. */
function duringCheckpoint(): Overlay {
  const overlay = new Overlay()
  overlay.add([put('a', '1'), put('b', '1')])
  overlay.take()
  overlay.add([remove('b')])
  return overlay
}

suite("the memtable's changes that wait for a checkpoint", ({ test }) => {
  test('are the newest of each key, also after earlier ones were read', () => {
    const overlay = new Overlay()
    overlay.add([remove('a'), put('a', '1'), put('b', '1')])
    expect.equal(newest(overlay), [put('a', '1'), put('b', '1')])
    overlay.add([put('a', '2')])
    overlay.add([remove('b'), put('a', '')])
    expect.equal(overlay.take(), [put('a', ''), remove('b')])
  })

  test('keep their order around a bulk record, which is not decoded again', () => {
    const [overlay, bulk] = [new Overlay(3), [put('a', '3'), put('b', '3'), put('c', '3')]]
    for (const record of [[put('a', '1'), put('a', '2')], bulk, [remove('b')]]) overlay.add(record)
    const changes = overlay.take()
    expect.equal(changes, [put('a', '2'), ...bulk, remove('b')])
    expect.is(changes[1], bulk[0])
    expect.equal(newest(overlay), [put('a', '3'), remove('b')])
  })

  test('keep their order when reads have indexed only a part of a bulk record', () => {
    const [overlay, [a, b]] = [new Overlay(3), ['a', 'b'].map((key) => Buffer.from(key)) as [Buffer, Buffer]]
    for (const record of [[put('b', '0')], [put('a', '1'), put('b', '1'), put('c', '1')], [remove('b')]])
      overlay.add(record)
    expect.equal(overlay.get(a), put('a', '1'))
    expect.equal(overlay.freeze(range('c', 'd')).within(ALL), [put('c', '1')])
    expect.equal(overlay.take(), [put('b', '0'), put('a', '1'), put('c', '1'), put('b', '1'), remove('b')])
    expect.equal(overlay.get(b), remove('b'))
  })

  test('are decoded only once', () => {
    const overlay = duringCheckpoint()
    expect.is(newest(overlay)[1], newest(overlay)[1])
  })

  test('can be read until their checkpoint is durable', () => {
    const overlay = duringCheckpoint()
    expect.equal(newest(overlay), [put('a', '1'), remove('b')])
    overlay.release()
    expect.equal(newest(overlay), [undefined, remove('b')])
    expect.equal(overlay.freeze().within(ALL), [remove('b')])
  })

  test('stay as they were for a reader who has frozen them', () => {
    const overlay = duringCheckpoint()
    const frozen = [overlay.freeze(), overlay.freeze(range('a', 'b'))]
    overlay.release()
    overlay.add([put('b', '2')])
    expect.equal(
      frozen.map((each) => each.within(ALL)),
      [[put('a', '1'), remove('b')], [put('a', '1')]]
    )
  })
})
