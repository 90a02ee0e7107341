import { scrypt } from 'node:crypto'
import { promisify } from 'node:util'

/**
 * The scrypt salt. It is constant, because every node of a cluster must derive the same bytes from the secret alone.
 */
const SALT = 'gokeydb/noise-prologue/1'
const PROLOGUE_BYTES = 32

/**
 * Derives the prologue of the Noise handshake from the cluster's secret. (Noise is libp2p's encryption protocol.) Both
 * ends mix the prologue into the handshake hash, so the handshake succeeds only if they have the same secret. After the
 * handshake this costs nothing. The derivation runs once and uses scrypt, which is slow and so makes it
 * expensive to guess a weak secret offline. The prologue adds no confidentiality. With or without it, Noise encrypts
 * the connection, and an active attacker can read a node's peer id (`docs/internals/measurements.md`,
 * "A secret in the noise prologue"). Without a secret the prologue is empty, which is Noise's default.
 */
export async function derivePrologue(secret: string | undefined): Promise<Uint8Array> {
  if (secret === undefined) return new Uint8Array(0)
  return await promisify<string, typeof SALT, number, Buffer>(scrypt)(secret, SALT, PROLOGUE_BYTES)
}
