import { createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { peerIdFromString } from '@libp2p/peer-id'
import type { PrivateKey } from '@libp2p/interface'
import { assert, orElse } from '../../base/index.ts'
import type { PeerId, Signatures } from '../../base/index.ts'

/**
 * The DER prefixes of a raw 32-byte Ed25519 key: PKCS #8 for a private key, SPKI for a public one (RFC 8410 sections 4
 * and 7).
 */
const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex')
const SPKI_HEAD = Buffer.from('302a300506032b6570032100', 'hex')
export const SEED_BYTES = 32

export const privateKeyOf = (seed: Uint8Array): KeyObject =>
  createPrivateKey({ key: Buffer.concat([PKCS8_HEAD, seed]), format: 'der', type: 'pkcs8' })
/**
 * Maximum number of cached keys: one for each member of the largest possible cluster. A higher value needs more memory;
 * with a lower one, keys are parsed again more often (some 20 µs each).
 */
const KEY_COUNT_MAX = 1024

/**
 * Ed25519 (RFC 8032) through node:crypto, because libp2p's own implementation is asynchronous. A peer's id contains its
 * public key, so signatures of unknown peers can be verified too. If a peer's id contains only a hash of its key,
 * verification always fails.
 */
export function createSignatures(privateKey: PrivateKey): Signatures {
  assert(privateKey.type === 'Ed25519', "a node's identity is an Ed25519 key")
  const own = privateKeyOf(privateKey.raw.subarray(0, SEED_BYTES))
  const keys = new Map<PeerId, KeyObject | undefined>()
  return {
    sign: (statement) => new Uint8Array(sign(null, statement, own)),
    verify: (peer, statement, signature) => {
      const key = keys.getOrInsertComputed(peer, publicKeyOf)
      if (keys.size > KEY_COUNT_MAX) keys.delete(keys.keys().next().value!)
      return key !== undefined && verify(null, statement, key, signature)
    }
  }
}

/** The Ed25519 key in a peer id, or undefined if the id has none. */
function publicKeyOf(peer: PeerId): KeyObject | undefined {
  const id = orElse(undefined, () => peerIdFromString(peer)) // it may be valid base58 without a key
  if (id?.type !== 'Ed25519') return undefined
  const key = Buffer.concat([SPKI_HEAD, id.publicKey.raw])
  return orElse(undefined, () => createPublicKey({ key, format: 'der', type: 'spki' }))
}
