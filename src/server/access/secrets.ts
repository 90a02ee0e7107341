/**
 * The two kinds of client credentials: the secret of a token, and a proof, which is a signature showing that the client
 * can read a member's private key.
 */
import { createHash, randomBytes } from 'node:crypto'
import { isPeerId, toPeerId } from '../../base/index.ts'
import type { PeerId, Signatures } from '../../base/index.ts'

/**
 * The prefix of token secrets and of proofs (signatures by a node's key that replace a token). It lets secret scanners
 * find them in leaked files, and keeps a password meant for a proxy from being mistaken for one.
 */
const PREFIX = 'gkdb_'
const SECRET_BYTES = 32
const PROOF = /^gkdb_(\w{1,128})\.(\d{1,15})\.([\w-]{86})$/

/**
 * Whether the text looks like a GoKeyDB secret, even a malformed one (in quotes, for example). An invalid secret must
 * be rejected, whereas other credentials are ignored, because they may be meant for a proxy.
 */
export const isOwnSecret = (text: string): boolean => text.includes(PREFIX)

/** Redacts secrets for the log, because people paste tokens in the wrong places. */
export const redactSecrets = (text: string): string => text.replace(/gkdb_[\w.-]*/g, `${PREFIX}…`)

/** Returns a secret's SHA-256 hash in hex. A secret has 256 random bits, so it needs no slow or salted hash. */
export const hashSecret = (secret: string): string => createHash('sha256').update(secret).digest('hex')

export function newSecret(): { readonly secret: string; readonly hash: string } {
  const secret = PREFIX + randomBytes(SECRET_BYTES).toString('base64url')
  return { secret, hash: hashSecret(secret) }
}

/**
 * The text that a node signs to prove that it holds its key. The first line is a domain separator, which distinguishes
 * this text from everything else that the key signs.
 */
const statementOf = (peer: PeerId, signedAtMs: number): Buffer =>
  Buffer.from(`gokeydb administrator 1\n${peer}\n${signedAtMs}`)

/** Creates the proof that the holder of a node's key presents in place of a token. @param nowMs Unix time in ms */
export function signProof(peer: PeerId, signatures: Pick<Signatures, 'sign'>, nowMs: number): string {
  const signedAtMs = Math.round(nowMs)
  return `${PREFIX}${peer}.${signedAtMs}.${Buffer.from(signatures.sign(statementOf(peer, signedAtMs))).toString('base64url')}`
}

export interface Proof {
  readonly peer: PeerId
  readonly signedAtMs: number
  readonly statement: Uint8Array
  readonly signature: Uint8Array
}

/** Undefined if the text does not have the form of a proof. The signature is not verified here. */
export function parseProof(text: string): Proof | undefined {
  const [, id = '', time, signature = ''] = PROOF.exec(text) ?? []
  if (!isPeerId(id)) return undefined
  const [peer, signedAtMs] = [toPeerId(id), Number(time)]
  return { peer, signedAtMs, statement: statementOf(peer, signedAtMs), signature: Buffer.from(signature, 'base64url') }
}
