import type { Multiaddr } from '../../../src/base/index.js'
import { WireLimit } from '../../../src/net/transport/yamux/wire-limit.js'
import { expect, suite } from '../../harness.js'
import { closeLinks, Link } from './links.js'
import { addressOf, bytes, startTestNode, stopTestNodes, trustEachOther, until } from './transport-helpers.js'

const KIB = 1024

/**
 * For each delay in `tookMs`, sends as many bytes as the limit allows and confirms them after that delay. Returns each
 * resulting limit, in KiB.
 */
function limitsAfter(limit: WireLimit, tookMs: readonly number[], roundTripMs = 0, isWaiting = true): number[] {
  let nowMs = 0
  return tookMs.map((ms) => {
    const { sendableBytes } = limit
    limit.sent(sendableBytes)
    limit.reached(nowMs)
    nowMs += ms
    expect.ok(limit.confirmed(sendableBytes))
    limit.adapt(roundTripMs, isWaiting, nowMs)
    return limit.sendableBytes / KIB
  })
}

suite('the bytes of a stream on the wire', ({ test, afterEach }) => {
  afterEach(async () => {
    await stopTestNodes()
    await closeLinks()
  })

  test('follow what the link carries, between what a receiver must confirm and the window', () => {
    expect.equal(
      limitsAfter(new WireLimit(256 * KIB), [1, 1, 1, 300, 300, 300, 300, 5000]),
      [128, 256, 256, 256, 256, 256, 128, 64]
    )
  })

  test('are not lowered by a busy node that is slow now and then', () => {
    expect.equal(
      limitsAfter(new WireLimit(256 * KIB), [1, 1, 400, 400, 100, 400, 400]),
      [128, 256, 256, 256, 256, 256, 256]
    )
  })

  test('fill the window over a long distance', () => {
    expect.equal(limitsAfter(new WireLimit(256 * KIB), [300, 300, 300, 300], 300), [96, 144, 216, 256])
  })

  test('are not lowered by a late confirmation of the last bytes', () => {
    expect.equal(limitsAfter(new WireLimit(256 * KIB), [1, 5000], 0, false), [128, 128])
  })

  test('are few on a slow link, so that an urgent frame does not wait for a whole window', async () => {
    const [a, b] = [await startTestNode(), await startTestNode()]
    const link = await Link.make({ to: Number(/tcp\/(\d+)/.exec(addressOf(b))?.[1]), rate: 400_000 })
    a.transport.dial(`/ip4/127.0.0.1/tcp/${link.port}/p2p/${b.peer}` as Multiaddr)
    await trustEachOther(a, b)
    const urgentAt = (): number => b.of('frame').findLastIndex(({ channel }) => channel === 'urgent')
    a.transport.send(b.peer, 'urgent', bytes('opens the stream'))
    await until('the urgent stream is open', () => urgentAt() === 0)
    b.onInput = (input) => {
      if (input.kind !== 'frame') return
      b.onInput = undefined
      a.transport.send(b.peer, 'urgent', bytes('vote'))
    }
    for (let count = 0; count < 512; count++) a.transport.send(b.peer, 'replication', Buffer.alloc(KIB))
    await until('the vote arrives', () => urgentAt() > 0)
    expect.ok(urgentAt() < 200, `${urgentAt()} KiB arrived before the vote`)
  })
})
