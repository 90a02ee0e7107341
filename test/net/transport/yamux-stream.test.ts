import '../../../src/runtime/polyfill.js'
import type { Logger } from '@libp2p/interface'
import { StreamSource } from '../../../src/net/transport/backpressure.js'
import { channelTable } from '../../../src/net/transport/index.js'
import { FrameJoiner } from '../../../src/net/transport/yamux/frame-joiner.js'
import { WINDOW_BYTES } from '../../../src/net/transport/yamux/frames.js'
import { YamuxStream } from '../../../src/net/transport/yamux/stream.js'
import { expect, suite } from '../../harness.js'

const ignore = (): void => {}
const log: Logger = Object.assign(() => {}, { error: ignore, trace: ignore, enabled: false, newScope: () => log })

function inboundStream(): YamuxStream {
  const frames = new FrameJoiner({ isFull: false, write: ignore, abort: ignore })
  const stream = new YamuxStream({ frames, isFull: false, roundTripMs: 0, enlargeReads: ignore }, 1, 'inbound', log)
  stream.protocol = channelTable.kv.protocol
  return stream
}

suite('a yamux stream', ({ test }) => {
  test('keeps bytes that arrive one by one in few buffers until they are read', async () => {
    const stream = inboundStream()
    const source = new StreamSource(stream)
    const sent = Buffer.alloc(20_000, 'abcdefg')
    for (const byte of sent) stream.received(Uint8Array.of(byte))
    stream.onRemoteCloseWrite()
    const buffers: Uint8Array[] = []
    for await (const chunks of source) buffers.push(...(chunks instanceof Uint8Array ? [chunks] : chunks))
    expect.ok(Buffer.concat(buffers).equals(sent))
    expect.ok(buffers.length < 1000, `${buffers.length} buffers`)
  })

  test('makes its sender wait until it has a reader, as on a second connection that is not in use yet', () => {
    const stream = inboundStream()
    for (let i = 0; i < 16 && stream.receiveWindowBytes > 0; i++) stream.received(Buffer.alloc(WINDOW_BYTES / 4))
    expect.is(stream.status, 'open')
    let readBytes = 0
    stream.readWith(({ length }) => {
      readBytes += length
    })
    expect.equal([readBytes, stream.receiveWindowBytes], [WINDOW_BYTES, WINDOW_BYTES])
  })

  test('ignores data that follow its end', () => {
    const stream = inboundStream()
    let read = ''
    stream.readWith((bytes) => {
      read += String(bytes)
    })
    stream.received(Buffer.from('before'))
    stream.onRemoteCloseWrite()
    stream.received(Buffer.from('after'))
    expect.is(read, 'before')
  })
})
