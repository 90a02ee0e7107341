import { randomBytes } from 'node:crypto'
import { pureJsCrypto } from '@chainsafe/libp2p-noise'
import { freeBuffers } from '../../../src/net/transport/free-buffers.js'
import { MessageOpener, seal } from '../../../src/net/transport/noise-messages.js'
import type { Ciphers } from '../../../src/net/transport/noise-messages.js'
import { expect, suite } from '../../harness.js'

/** The ciphers of one end, with a fixed key. */
function ciphers(): Ciphers {
  const [key, none] = [new Uint8Array(32), new Uint8Array(0)]
  let count = 0
  const nonce = (): Uint8Array => new Uint8Array(12).fill(count++)
  return {
    encrypt: (plaintext) => pureJsCrypto.chaCha20Poly1305Encrypt(plaintext, nonce(), none, key),
    decrypt: (message, into) => pureJsCrypto.chaCha20Poly1305Decrypt(message, nonce(), none, key, into).subarray()
  }
}

/** Reads `wire` as a socket does: in pieces, each of which overwrites the one before. */
function open(wire: Buffer, readBytes: number, opened: Uint8Array[] = []): Uint8Array[] {
  const opener = new MessageOpener(ciphers(), (bytes) => {
    opened.push(Buffer.from(bytes))
  })
  const buffer = Buffer.alloc(readBytes)
  for (let at = 0; at < wire.length; at += readBytes) opener.push(buffer, wire.copy(buffer, 0, at))
  return opened
}

suite('noise messages', ({ test }) => {
  test('parts fill as few messages as possible, which can be read in pieces of any size', () => {
    const sender = ciphers()
    const writes = [[1], [12, 0, 300], [65_519], [19, 65_500, 1], [5, 140_000]].map((sizes) =>
      sizes.map((size) => randomBytes(size))
    )
    const wire = Buffer.concat(writes.flatMap((parts) => seal(sender, parts)))
    for (const readBytes of [1, 20, 65_536, wire.length]) {
      const opened = open(wire, readBytes)
      expect.equal(
        opened.map(({ length }) => length),
        [1, 312, 65_519, 65_519, 1, 65_519, 65_519, 8967]
      )
      expect.ok(Buffer.concat(opened).equals(Buffer.concat(writes.flat())), `reads of ${readBytes} bytes`)
    }
  })

  test('a large buffer is freed, unless it shares its memory', () => {
    const buffers = [Buffer.alloc(65_000), Buffer.alloc(65_000).subarray(1), Buffer.alloc(100)]
    freeBuffers(buffers)
    expect.equal(
      buffers.map(({ length }) => length),
      [0, 64_999, 100]
    )
  })

  test('nothing is passed on from a message that is changed, repeated or too short for a tag', () => {
    const sender = ciphers()
    const first = Buffer.concat(seal(sender, [Buffer.from('first')]))
    const changed = Buffer.concat(seal(sender, [Buffer.from('second')])).map((byte, at) => (at === 3 ? byte ^ 1 : byte))
    for (const second of [changed, first, Buffer.of(0, 0), Buffer.of(0, 15)]) {
      const opened: Uint8Array[] = []
      expect.throws(() => open(Buffer.concat([first, second]), 100, opened))
      expect.equal(opened.map(String), ['first'])
    }
  })
})
