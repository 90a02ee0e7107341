import type { MessageStream } from '@libp2p/interface'
import { FrameJoiner, FRAMES_WHILE_FULL_MAX, joinFrames } from '../../src/transport/joined-writes.js'
import { expect, suite } from '../harness.js'

const WINDOW_UPDATE = 1

/** A yamux frame: type, flags, stream, length, and the content of a data frame. */
function frame (type: number, flags: number, stream: number, length: number, body = ''): Buffer {
  const header = Buffer.alloc(12)
  header[1] = type
  header.writeUInt16BE(flags, 2)
  header.writeUInt32BE(stream, 4)
  header.writeUInt32BE(length, 8)
  return Buffer.concat([header, Buffer.from(body)])
}

const data = (stream: number, body: string): Buffer => frame(0, 0, stream, body.length, body)
const update = (stream: number, bytes: number): Buffer => frame(WINDOW_UPDATE, 0, stream, bytes)

class Connection {
  readonly sent: Buffer[] = []
  takesMore = true
  isOpen = true
  readonly joiner = new FrameJoiner((joined) => {
    this.sent.push(Buffer.from(joined.subarray()))
    return this.takesMore
  }, () => this.isOpen)
}

/** Await this to let the microtasks that are already queued run. */
const tick = (): Promise<void> => Promise.resolve()

suite('joined writes', ({ test }) => {
  test('sends everything from one tick as one message, in order', async () => {
    const { joiner, sent } = new Connection()
    joiner.send(data(1, 'one'))
    joiner.send(data(3, 'two'))
    expect.is(sent.length, 0)
    await tick()
    expect.equal(sent, [Buffer.concat([data(1, 'one'), data(3, 'two')])])
  })

  test('window updates are combined, and add up for each stream', async () => {
    const { joiner, sent } = new Connection()
    for (let i = 0; i < 3; i++) joiner.send(update(1, 100))
    joiner.send(update(5, 7))
    await tick()
    expect.is(sent.length, 0)
    joiner.send(data(2, 'x'))
    await tick()
    expect.equal(sent, [Buffer.concat([data(2, 'x'), update(1, 300), update(5, 7)])])
  })

  test('window updates are sent alone before a sender would have to wait for them', async () => {
    const { joiner, sent } = new Connection()
    joiner.send(update(1, 40_000))
    await tick()
    expect.is(sent.length, 0)
    joiner.send(update(1, 30_000))
    await tick()
    expect.equal(sent, [update(1, 70_000)])
  })

  test('an update that opens or ends a stream is never delayed', async () => {
    const { joiner, sent } = new Connection()
    joiner.send(frame(WINDOW_UPDATE, 1, 9, 0))
    await tick()
    expect.equal(sent, [frame(WINDOW_UPDATE, 1, 9, 0)])
  })

  test('joins no more than fits into one noise message', async () => {
    const { joiner, sent } = new Connection()
    const long = data(1, 'x'.repeat(40_000))
    joiner.send(long)
    joiner.send(long)
    await tick()
    expect.equal(sent.map(({ length }) => length), [long.length, long.length])
  })

  test('reports that the connection is full until it drains', async () => {
    const connection = new Connection()
    const { joiner } = connection
    connection.takesMore = false
    expect.is(joiner.send(data(1, 'a')), true)
    await tick()
    expect.is(joiner.send(data(1, 'b')), false)
    joiner.drained()
    connection.takesMore = true
    expect.is(joiner.send(data(1, 'c')), true)
    await tick()
    expect.is(Buffer.concat(connection.sent).length, 3 * 13, 'nothing is lost')
  })

  test('ends a connection whose socket has closed, and throws no error', async () => {
    const refusal = new Error('Cannot write to a stream that is closing')
    const aborted: Error[] = []
    const connection = Object.assign(new EventTarget(), {
      status: 'open',
      send: (): boolean => { throw refusal },
      abort: (error: Error) => { aborted.push(error) }
    }) as unknown as MessageStream
    joinFrames(connection)
    connection.send(data(1, 'one'))
    await tick()
    expect.equal(aborted, [refusal])
  })

  test('closes a connection whose peer keeps asking, but does not read the answers', async () => {
    let isAborted = false
    const events = new EventTarget()
    const connection = Object.assign(events, { status: 'open', send: () => false, abort: () => { isAborted = true } }) as unknown as MessageStream
    joinFrames(connection)
    const answerPings = async (count: number): Promise<void> => {
      connection.send(data(1, 'fills the socket'))
      await tick()
      for (let ping = 0; ping < count; ping++) connection.send(frame(2, 2, 0, ping))
    }
    await answerPings(FRAMES_WHILE_FULL_MAX)
    events.dispatchEvent(new Event('drain'))
    await answerPings(FRAMES_WHILE_FULL_MAX - 1)
    expect.not(isAborted)
    await answerPings(1)
    expect.ok(isAborted)
  })

  test('sends nothing on a closed connection', async () => {
    const connection = new Connection()
    connection.joiner.send(data(1, 'a'))
    connection.isOpen = false
    await tick()
    expect.equal(connection.sent, [])
  })
})
