import { setImmediate as nextPass } from 'node:timers/promises'
import type { Logger, Stream, StreamMessageEvent } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import type { SendResult } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { HandshakeGuard } from '../../../src/net/transport/handshake-guard.ts'
import { channelTable } from '../../../src/net/transport/index.ts'
import { FRAMES_WHILE_FULL_MAX, COALESCED_BYTES_MAX, muxer } from '../../../src/net/transport/muxer.ts'
import { FLAG, FrameParser, TYPE, WINDOW_BYTES_MAX } from '../../../src/net/transport/yamux-frames.ts'
import { expect, suite } from '../../harness.ts'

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

/** Yamux grants more once this much of a stream's first window is used. */
const HALF_WINDOW_BYTES = 128 * 1024

const ignore = (): void => {}
const log: Logger = Object.assign(() => {}, { error: ignore, trace: ignore, enabled: false, newScope: () => log })

/** A connection without a socket, which records its writes. */
class RecordingConnection extends AbstractMessageStream {
  readonly sent: Buffer[] = []
  isFull = false
  constructor() {
    super({ log, direction: 'inbound' })
  }
  sendData(bytes: Parameters<AbstractMessageStream['sendData']>[0]): SendResult {
    if (this.isFull) return { sentBytes: 0, canSendMore: false }
    this.sent.push(Buffer.from(bytes.subarray()))
    return { sentBytes: bytes.byteLength, canSendMore: true }
  }
  sendReset = ignore
  sendPause = ignore
  sendResume = ignore
  async close(): Promise<void> {}
}

const connections: RecordingConnection[] = []

/**
 * Creates a muxer with fixed flow-control windows, and lets the peer open streams 1 and 3. Their data is collected in
 * `read`.
 */
async function openStreams(): Promise<{ connection: RecordingConnection; one: Stream; three: Stream; read: Buffer[] }> {
  const connection = new RecordingConnection()
  connections.push(connection)
  const { streams } = muxer({ yamux })().createStreamMuxer(connection)
  connection.onData(Buffer.concat([frame(1, FLAG.syn, 1, 0), frame(1, FLAG.syn, 3, 0)]))
  const read: Buffer[] = []
  for (const stream of streams) {
    stream.protocol = channelTable.kv.protocol
    stream.addEventListener('message', (event) => {
      read.push(Buffer.from(event.data.subarray()))
    })
    stream.send(Buffer.from('-'))
  }
  await nextPass()
  connection.sent.length = 0
  return { connection, one: streams[0]!, three: streams[1]!, read }
}

/** Opens streams as `openStreams` does, on a connection whose write buffer is full. */
async function openStreamsOnFullConnection(): ReturnType<typeof openStreams> {
  const all = await openStreams()
  all.connection.isFull = true
  all.one.send(Buffer.from('a'))
  await nextPass()
  return all
}

suite('the layers around noise and yamux', ({ test, afterEach }) => {
  afterEach(() => {
    for (const connection of connections.splice(0)) connection.onTransportClosed()
  })

  test('everything from one microtask is written together, in order', async () => {
    const { connection, one, three } = await openStreams()
    one.send(Buffer.from('a'))
    three.send(Buffer.from('b'))
    one.abort(new Error('enough'))
    await nextPass()
    expect.equal(connection.sent, [Buffer.concat([data(1, 'a'), data(3, 'b'), frame(1, FLAG.reset, 1, 0)])])
  })

  test('many bytes are written without waiting for the end of the microtask', async () => {
    const { connection, one } = await openStreams()
    one.send(Buffer.alloc(COALESCED_BYTES_MAX))
    expect.is(connection.sent.length, 1)
  })

  test('a window update is sent only when half of the window is used', async () => {
    const { connection } = await openStreams()
    connection.onData(Buffer.concat([data(1, 'x'.repeat(HALF_WINDOW_BYTES - 1)), data(3, 'c')]))
    await nextPass()
    expect.equal(connection.sent, [])
    connection.onData(data(1, 'x'))
    await nextPass()
    expect.equal(connection.sent, [update(1, HALF_WINDOW_BYTES)])
  })

  test('window updates wait while the connection is full', async () => {
    const { connection } = await openStreamsOnFullConnection()
    connection.onData(data(1, 'x'.repeat(HALF_WINDOW_BYTES)))
    await nextPass()
    connection.isFull = false
    connection.onMuxerDrain()
    await nextPass()
    expect.equal(connection.sent, [data(1, 'a'), update(1, HALF_WINDOW_BYTES)])
  })

  test('a peer that sends on without waiting for window updates loses its connection', async () => {
    const { connection, read } = await openStreamsOnFullConnection()
    const chunk = data(1, 'x'.repeat(HALF_WINDOW_BYTES))
    for (let i = 0; i < FRAMES_WHILE_FULL_MAX; i++) {
      connection.onData(chunk)
      read.length = 0
    }
    expect.is(connection.status, 'open')
    connection.onData(chunk)
    expect.is(connection.status, 'aborted')
  })

  test('a peer that keeps sending requests, but does not read the responses, loses its connection', async () => {
    const { connection } = await openStreamsOnFullConnection()
    const ping = frame(TYPE.ping, FLAG.syn, 0, 7)
    for (let i = 0; i < FRAMES_WHILE_FULL_MAX; i++) connection.onData(ping)
    expect.is(connection.status, 'open')
    connection.onData(ping)
    expect.is(connection.status, 'aborted')
  })

  test('a write that fails ends the connection, and throws no error', async () => {
    const { connection, one } = await openStreams()
    connection.sendData = () => {
      throw new Error('broken')
    }
    one.send(Buffer.from('a'))
    await nextPass()
    expect.equal([connection.status, one.status], ['aborted', 'closed'])
  })

  test('a frame is passed on as it arrives, and ends its stream only after its last byte', async () => {
    const { connection, one, read } = await openStreams()
    const last = frame(TYPE.data, FLAG.fin, 1, 4, 'abcd')
    connection.onData(last.subarray(0, 14))
    expect.equal([read.join(), one.remoteWriteStatus], ['ab', 'writable'])
    connection.onData(Buffer.concat([last.subarray(14), data(1, 'after the end')]))
    expect.equal([read.join(), one.remoteWriteStatus], ['ab,cd', 'closed'])
  })

  test('a stream that is not read holds a limited number of chunks', async () => {
    const { connection, one } = await openStreams()
    one.maxReadBufferLength = 1280
    one.pause()
    for (let i = 0; i < 10; i++) connection.onData(data(1, 'x'))
    expect.is(one.status, 'open')
    connection.onData(data(1, 'x'))
    expect.equal([one.status, connection.status], ['aborted', 'open'])
  })

  test('noise gets complete lines and messages, however they are split', async () => {
    const units = ['\x13/multistream/1.0.0\n', '\x0b/tls/1.0.0\n', '\x07/noise\n']
    units.push(`\x00\x10${'a'.repeat(16)}`, `\x01\x01${'b'.repeat(257)}`)
    const all = Buffer.from(units.join(''))
    for (const size of [1, 2, 7, all.length]) {
      const connection = new RecordingConnection()
      const read: string[] = []
      const guarded = await new HandshakeGuard().protect(connection)
      guarded.addEventListener('message', (event) => {
        read.push(String(Buffer.from(event.data.subarray())))
      })
      for (let at = 0; at < all.length; at += size) connection.onData(all.subarray(at, at + size))
      expect.equal(read, size === all.length ? [...units.slice(0, 3), units.slice(3).join('')] : units)
      connection.onData(Buffer.of(0, 15))
      expect.is(connection.status, 'aborted', 'a message is too short for a tag')
    }
  })

  test('each listener gets the bytes that arrive while it listens, and none are lost between two', async () => {
    const connection = new RecordingConnection()
    const guarded = await new HandshakeGuard().protect(connection)
    const read: string[] = []
    const [first, second] = ['first', 'second'].map((name) => ({ data }: StreamMessageEvent) => {
      read.push(`${name} ${data.byteLength}`)
    })
    guarded.addEventListener('message', first!)
    connection.onData(Buffer.from('\x13/multistream/1.0.0\n'))
    guarded.addEventListener('message', second!)
    connection.onData(Buffer.from('\x01a'))
    guarded.removeEventListener('message', first)
    guarded.removeEventListener('message', second)
    connection.onData(Buffer.from('\x02ab'))
    guarded.addEventListener('message', first!)
    connection.onData(Buffer.from('\x03abc'))
    expect.equal(read, ['first 20', 'first 2', 'second 2', 'first 7'])
  })

  test('frames are recognised across chunks, and a long one is rejected only if it carries data', () => {
    const frames = [
      data(1, 'one'),
      update(1, 0xffffffff),
      frame(2, 1, 0, 7),
      data(3, ''),
      data(2, 'x'.repeat(70_000)),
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
        parser.push(frame(0, 0, 1, WINDOW_BYTES_MAX + 1))
      }, /was announced/)
    }
  })
})
