import { setImmediate as nextPass } from 'node:timers/promises'
import { FrameJoiner, FRAMES_WHILE_FULL_MAX, JOINED_BYTES_MAX } from '../../../src/net/transport/yamux/frame-joiner.js'
import { FLAG, FrameParser, TYPE, WINDOW_BYTES } from '../../../src/net/transport/yamux/frames.js'
import { expect, suite } from '../../harness.js'

/** A yamux frame: type, flags, stream, length, and the content of a data frame. */
function frame(type: number, flags: number, stream: number, length: number, body = ''): Buffer {
  const header = Buffer.alloc(12)
  header[1] = type
  header.writeUInt16BE(flags, 2)
  header.writeUInt32BE(stream, 4)
  header.writeUInt32BE(length, 8)
  return Buffer.concat([header, Buffer.from(body)])
}

const data = (stream: number, body: string): Buffer => frame(0, 0, stream, body.length, body)
const update = (stream: number, bytes: number): Buffer => frame(1, 0, stream, bytes)

class Connection {
  readonly sent: Buffer[] = []
  readonly errors: Error[] = []
  isFull = false
  readonly joiner: FrameJoiner = new FrameJoiner(this)
  write = (parts: readonly Uint8Array[]): void => {
    this.sent.push(Buffer.concat(parts))
  }
  readonly abort = (error: Error): void => {
    this.errors.push(error)
  }
  readonly sendData = (streamId: number, body: string): void => {
    this.joiner.send({ type: TYPE.data, flags: FLAG.none, streamId, length: body.length }, [Buffer.from(body)])
  }
}

/** Await this to let the microtasks that are already queued run. */
const tick = (): Promise<void> => Promise.resolve()

suite('yamux frames', ({ test }) => {
  test('everything from one tick is written together, in order', async () => {
    const { sendData, sent } = new Connection()
    sendData(1, 'one')
    sendData(3, 'two')
    expect.is(sent.length, 0)
    await tick()
    expect.equal(sent, [Buffer.concat([data(1, 'one'), data(3, 'two')])])
  })

  test('window updates are combined, and add up for each stream', async () => {
    const { joiner, sendData, sent } = new Connection()
    for (let i = 0; i < 3; i++) joiner.grant(1, 100)
    joiner.grant(5, 7)
    await nextPass()
    expect.is(sent.length, 0)
    sendData(2, 'x')
    await tick()
    expect.equal(sent, [Buffer.concat([data(2, 'x'), update(1, 300), update(5, 7)])])
  })

  test('window updates are sent alone before a sender would have to wait for them', async () => {
    const { joiner, sent } = new Connection()
    for (let round = 0; round < 2; round++) {
      joiner.grant(1, 65_535)
      await nextPass()
      expect.is(sent.length, 0)
      joiner.grant(1, 1)
      await nextPass()
      expect.equal(sent.splice(0), [update(1, 65_536)])
    }
  })

  test('window updates wait while the socket is full', async () => {
    const connection = new Connection()
    connection.isFull = true
    for (let round = 0; round < 2; round++) {
      connection.joiner.grant(1, 65_536)
      await nextPass()
    }
    connection.isFull = false
    connection.joiner.drained()
    await nextPass()
    expect.equal(connection.sent, [update(1, 2 * 65_536)])
  })

  test('a peer that sends on without waiting for window updates loses its connection, before their sum overflows a header', () => {
    const connection = new Connection()
    connection.isFull = true
    connection.joiner.grant(1, WINDOW_BYTES)
    expect.is(connection.errors.length, 0)
    for (let bytes = WINDOW_BYTES; bytes < 2 ** 32 && connection.errors.length === 0; bytes += WINDOW_BYTES)
      connection.joiner.grant(1, WINDOW_BYTES)
    connection.joiner.flush()
    expect.is(connection.errors.length, 1)
  })

  test('an update that opens or ends a stream is never delayed', async () => {
    const { joiner, sent } = new Connection()
    joiner.send({ type: TYPE.windowUpdate, flags: FLAG.syn, streamId: 9, length: 0 })
    await tick()
    expect.equal(sent, [frame(1, 1, 9, 0)])
  })

  test('many bytes are written without waiting for the end of the tick', async () => {
    const { sendData, sent } = new Connection()
    for (let i = 0; i < 3; i++) sendData(1, 'x'.repeat(JOINED_BYTES_MAX / 2 - 12))
    expect.is(sent.length, 1)
    await tick()
    expect.equal(
      sent.map(({ length }) => length),
      [JOINED_BYTES_MAX, JOINED_BYTES_MAX / 2]
    )
  })

  test('a write that fails ends the connection, and throws no error', async () => {
    const refusal = new Error('the nonces are used up')
    const connection = new Connection()
    connection.write = () => {
      throw refusal
    }
    connection.sendData(1, 'one')
    await tick()
    expect.equal(connection.errors, [refusal])
  })

  test('a connection is closed if its peer keeps asking, but does not read the answers', () => {
    const connection = new Connection()
    connection.isFull = true
    const answerPings = (count: number): void => {
      for (let length = 0; length < count; length++)
        connection.joiner.send({ type: TYPE.ping, flags: FLAG.ack, streamId: 0, length })
    }
    answerPings(FRAMES_WHILE_FULL_MAX)
    connection.joiner.drained()
    answerPings(FRAMES_WHILE_FULL_MAX)
    expect.is(connection.errors.length, 0)
    answerPings(1)
    expect.is(connection.errors.length, 1)
  })

  test('frames are recognised across chunks, and a long one is refused only if it carries data', () => {
    const frames = [
      data(1, 'one'),
      update(1, 0xffffffff),
      frame(2, 1, 0, 7),
      data(3, ''),
      data(2, 'x'.repeat(WINDOW_BYTES)),
      update(2, 1)
    ]
    const stream = Buffer.concat(frames)
    for (const size of [1, 7, 12, 13, 4096, stream.length]) {
      const parsed: Buffer[] = []
      let body = ''
      const parser = new FrameParser({
        begin: () => {
          body = ''
        },
        data: (bytes) => {
          body += String(bytes)
        },
        end: ({ type, flags, streamId, length }) => {
          parsed.push(frame(type, flags, streamId, length, body))
        }
      })
      for (let at = 0; at < stream.length; at += size) parser.push(stream.subarray(at, at + size))
      expect.ok(Buffer.concat(parsed).equals(stream), `cut by ${size}`)
      expect.throws(() => {
        parser.push(frame(0, 0, 1, WINDOW_BYTES + 1))
      }, /was announced/)
    }
  })
})
