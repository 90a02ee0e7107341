import { randomBytes } from 'node:crypto'
import { SNAPSHOT_FRAME_SIZE_BYTES_MAX } from '../../../protocols/index.ts'
import { CHUNK_BYTES } from '../../../src/net/transport/backpressure.ts'
import { expect, suite } from '../../harness.ts'
import { slowness } from '../../slowness.ts'
import { bytes, connect, pause, startTestNode, stopTestNodes, text, until } from './transport-helpers.ts'
import type { Input, TestNode } from './transport-helpers.ts'

/** The result of a snapshot for its sender. `ok` is undefined while the snapshot is running. */
interface Outcome {
  error?: string
  ok?: boolean
}

function send(from: TestNode, to: TestNode, frames: AsyncIterable<Uint8Array>): Outcome {
  const outcome: Outcome = {}
  from.transport.sendSnapshot(to.peer, frames, (error) => {
    if (outcome.ok !== undefined) throw new Error('done was called twice')
    outcome.ok = error === undefined
    if (error !== undefined) outcome.error = error
  })
  return outcome
}

/** Frames with these texts. `onEnd` is called when the reader stops, early or not. */
async function* sourceOf(texts: readonly string[], onEnd: () => void = () => {}): AsyncGenerator<Uint8Array> {
  try {
    for (const each of texts) yield bytes(each)
  } finally {
    onEnd()
  }
}

async function opened(node: TestNode, count = 1): Promise<number> {
  await until('a snapshot is opened', () => node.of('snapshot-opened').length >= count)
  return node.of('snapshot-opened')[count - 1]?.stream ?? 0
}

async function nextInput(node: TestNode, stream: number): Promise<Input<'snapshot-frame'> | Input<'snapshot-closed'>> {
  const mine = (): Array<Input<'snapshot-frame'> | Input<'snapshot-closed'>> =>
    [...node.of('snapshot-frame'), ...node.of('snapshot-closed')].filter((input) => input.stream === stream)
  const before = mine().length
  node.transport.snapshotNext(stream)
  expect.is(mine().length, before, 'the result never comes during the call')
  await until('a response to snapshotNext', () => mine().length > before)
  return mine().at(-1)!
}

async function pair(limits = {}): Promise<[TestNode, TestNode]> {
  const [a, b] = await Promise.all([startTestNode({ limits }), startTestNode({ limits })])
  await connect(a, b)
  return [a, b]
}

suite('transport snapshots', ({ test, afterEach }) => {
  afterEach(async () => {
    await stopTestNodes()
  })

  test('a receiver stops reading while its disk is behind, and continues when the disk has caught up', async () => {
    let checkCount = 0
    let isBehind = true
    const isDiskBehind = (): boolean => {
      checkCount++
      return isBehind
    }
    const [a, b] = await Promise.all([
      startTestNode(),
      startTestNode({ isDiskBehind, limits: { snapshotStallMs: 3_600_000 } })
    ])
    await connect(a, b)
    send(a, b, sourceOf(['v'.repeat(200_000), 'next']))
    const stream = await opened(b)
    await nextInput(b, stream)
    b.transport.snapshotNext(stream)
    await until('the receiver has checked its disk three times', () => checkCount >= 3)
    expect.is(b.of('snapshot-frame').length, 1)
    isBehind = false
    await until('the next frame is delivered', () => b.of('snapshot-frame').length === 2)
  })

  test('frames are delivered one by one on request, and the end is confirmed to the sender', async () => {
    const [a, b] = await pair()
    let ended = false
    const outcome = send(
      a,
      b,
      sourceOf(['header', 'records', '', 'end'], () => {
        ended = true
      })
    )
    const stream = await opened(b)
    expect.is(b.of('snapshot-opened')[0]?.peer, a.peer)
    await pause(50)
    expect.is(b.of('snapshot-frame').length, 0, 'no frame was requested')
    for (const expected of ['header', 'records', '', 'end']) {
      const input = await nextInput(b, stream)
      expect.is(input.kind === 'snapshot-frame' ? text(input.payload) : input.kind, expected)
    }
    expect.is(outcome.ok, undefined, 'only the confirmation counts, not that all frames were read')
    expect.equal(await nextInput(b, stream), { kind: 'snapshot-closed', stream, error: undefined })
    expect.is(outcome.ok, undefined)
    b.transport.snapshotClose(stream, undefined)
    await until('the sender is notified', () => outcome.ok === true)
    expect.ok(ended)
    expect.is(a.transport.counters().snapshotsSent, 1)
    expect.is(b.transport.counters().snapshotsReceived, 1)
    b.transport.snapshotNext(stream) // the stream no longer exists
    b.transport.snapshotClose(stream, 'too late')
    await pause(20)
    expect.is(b.of('snapshot-closed').length, 1)
  })

  test('frames arrive unchanged wherever they and their lengths end in a chunk', async () => {
    const [a, b] = await pair()
    const sizes = [CHUNK_BYTES - 4, CHUNK_BYTES - 6, 0, CHUNK_BYTES - 10, 3 * CHUNK_BYTES, 1, CHUNK_BYTES - 9]
    const texts = sizes.map((size) => randomBytes(size).toString('hex').slice(0, size))
    send(a, b, sourceOf(texts))
    const stream = await opened(b)
    for (const expected of texts) {
      const input = await nextInput(b, stream)
      expect.ok(input.kind === 'snapshot-frame' && text(input.payload) === expected, `${expected.length} bytes`)
    }
    expect.equal(await nextInput(b, stream), { kind: 'snapshot-closed', stream, error: undefined })
  })

  test('the receiver can confirm after the last frame without requesting more', async () => {
    const [a, b] = await pair()
    const outcome = send(a, b, sourceOf(['only']))
    const stream = await opened(b)
    await nextInput(b, stream)
    b.transport.snapshotClose(stream, undefined)
    await until('the sender is notified', () => outcome.ok === true)
    await pause(20)
    expect.is(b.of('snapshot-closed').length, 0)
  })

  test('50 MB arrive completely at a slow receiver, with limited memory on both sides, while other frames are delivered', async () => {
    const [a, b] = await pair()
    const chunk = 250_000
    const count = 200
    let produced = 0
    const outcome = send(
      a,
      b,
      (async function* () {
        for (let i = 0; i < count; i++) {
          produced++
          yield Buffer.alloc(chunk, i)
        }
      })()
    )
    const stream = await opened(b)
    await pause(300)
    expect.ok(produced * chunk < 4_000_000, `${produced * chunk} bytes were read ahead`)
    let aheadMax = 0
    for (let i = 0; i < count; i++) {
      const input = await nextInput(b, stream)
      expect.ok(input.kind === 'snapshot-frame' && Buffer.alloc(chunk, i).equals(input.payload), `frame ${i} differs`)
      b.inputs.length = 0
      aheadMax = Math.max(aheadMax, (produced - i) * chunk)
      if (i % 10 === 0) {
        await pause(10)
        a.transport.send(b.peer, 'membership', bytes('ping'))
        await until('a probe', () => b.of('frame').length > 0)
      }
    }
    expect.is((await nextInput(b, stream)).kind, 'snapshot-closed')
    b.transport.snapshotClose(stream, undefined)
    await until('the sender is notified', () => outcome.ok === true)
    // `aheadMax` is the peak of snapshot bytes buffered on both sides together. Resident memory is not checked, as it
    // depends mainly on the GC.
    expect.ok(aheadMax < 6_000_000, `${aheadMax} bytes were in flight at once`)
  })

  test('the longest allowed frame arrives, a longer one fails at the sender', async () => {
    const [a, b] = await pair()
    const long = send(
      a,
      b,
      (async function* () {
        yield Buffer.alloc(SNAPSHOT_FRAME_SIZE_BYTES_MAX, 1)
      })()
    )
    const stream = await opened(b)
    const input = await nextInput(b, stream)
    expect.is(input.kind === 'snapshot-frame' ? input.payload.length : 0, SNAPSHOT_FRAME_SIZE_BYTES_MAX)
    b.transport.snapshotClose(stream, undefined)
    await until('the sender is notified', () => long.ok === true)
    const tooLong = send(
      a,
      b,
      (async function* () {
        yield Buffer.alloc(SNAPSHOT_FRAME_SIZE_BYTES_MAX + 1)
      })()
    )
    await until('the sender fails', () => tooLong.ok === false)
    expect.match(
      tooLong.error ?? '',
      `${SNAPSHOT_FRAME_SIZE_BYTES_MAX + 1} bytes was produced, at most ${SNAPSHOT_FRAME_SIZE_BYTES_MAX}`
    )
  })

  test('if a receiver aborts, the sender gets the reason, and the source is closed', async () => {
    const [a, b] = await pair()
    let ended = false
    const endless = (async function* () {
      try {
        for (;;) yield Buffer.alloc(100_000)
      } finally {
        ended = true
      }
    })()
    const outcome = send(a, b, endless)
    const stream = await opened(b)
    for (let i = 0; i < 10; i++) await nextInput(b, stream)
    b.transport.snapshotClose(stream, 'the disk is full')
    await until('the sender is notified', () => outcome.ok === false)
    expect.is(outcome.error, 'the receiver aborted: the disk is full')
    await until('the source is closed', () => ended)
    await pause(20)
    expect.is(b.of('snapshot-closed').length, 0, 'the receiver itself gave up')
  })

  test('if the source fails, the receiver gets the reason', async () => {
    const [a, b] = await pair()
    const outcome = send(
      a,
      b,
      (async function* () {
        yield bytes('first')
        await pause(50)
        throw new Error('the checksum is wrong')
      })()
    )
    const stream = await opened(b)
    await until('the receiver is notified', () => b.of('snapshot-closed').length === 1)
    expect.is(b.of('snapshot-closed')[0]?.stream, stream)
    expect.ok(b.of('snapshot-closed')[0]?.error !== undefined)
    expect.equal(outcome, { ok: false, error: 'the checksum is wrong' })
  })

  test('a lost connection ends the snapshot on both sides, even if complete frames are buffered', async () => {
    const [a, b] = await pair()
    const outcome = send(a, b, sourceOf(['one', 'two']))
    const stream = await opened(b)
    await nextInput(b, stream)
    await stopTestNodes(a)
    await until('the receiver is notified', () => b.of('snapshot-closed').length === 1)
    expect.ok(b.of('snapshot-closed')[0]?.error !== undefined)
    expect.is(outcome.ok, undefined, 'a stopped node reports nothing')
  })

  test('a stream is aborted if its receiver never requests a frame', async () => {
    const [a, b] = await pair({ snapshotStallMs: 300 })
    const outcome = send(a, b, sourceOf(['never requested']))
    await opened(b)
    await until(
      'both sides abort',
      () => outcome.ok === false && b.of('snapshot-closed').length === 1,
      2000 * slowness()
    )
    expect.match(b.of('snapshot-closed')[0]?.error ?? '', /no progress for 300 ms|reset/)
  })

  test('a peer accepts a limited number of snapshots at once', async () => {
    const [a, b] = await pair({ snapshotsPerPeerMax: 2 })
    const outcomes = Array.from({ length: 4 }, () => send(a, b, sourceOf(['x'])))
    await until('two are rejected', () => outcomes.filter(({ ok }) => ok === false).length === 2)
    await opened(b, 2)
    for (const { stream } of b.of('snapshot-opened')) b.transport.snapshotClose(stream, undefined)
    await until('two pass', () => outcomes.filter(({ ok }) => ok === true).length === 2)
    expect.is(b.of('snapshot-opened').length, 2)
  })

  test('a snapshot for a peer that is not connected fails', async () => {
    const [a, b] = await Promise.all([startTestNode(), startTestNode()])
    const outcome = send(a, b, sourceOf(['x']))
    expect.is(outcome.ok, undefined, 'the result never comes during the call')
    await until('it fails', () => outcome.ok === false)
    expect.is(outcome.error, 'the peer is not connected')
  })
})
