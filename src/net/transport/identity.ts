import { createPublicKey } from 'node:crypto'
import { chmod, mkdir, open, readFile, rename, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyFromRaw, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { PrivateKey } from '@libp2p/interface'
import { messageOf, PRIVATE_DIRECTORY_MODE, PRIVATE_FILE_MODE, silentLogger, toPeerId } from '../../base/index.ts'
import type { Logger, PeerId } from '../../base/index.ts'
import { START_AS_NEW_NODE } from '../../ports/index.ts'
import { syncDirectory } from '../../runtime/durable-file.ts'
import { TransportError } from './errors.ts'
import { privateKeyOf, SEED_BYTES } from './signatures.ts'

/** A node's key pair and the peer id derived from it. */
export interface Identity {
  readonly privateKey: PrivateKey
  readonly peer: PeerId
  /**
   * Whether the identity file was missing. The identity is then new, or was created by a first start that was
   * interrupted.
   */
  readonly created: boolean
  /**
   * Moves a newly created key pair to its final file, durably. Must be called only after the node's first write to its
   * database is durable.
   */
  makePermanent(): Promise<void>
}

/** The name of the file in the data directory that holds the node's libp2p private key. */
export const IDENTITY_FILE = 'identity.key'
/** Size of an Ed25519 private key in libp2p's protobuf: type, length, 32 bytes of seed and 32 of public key. */
const IDENTITY_BYTES = 68

/**
 * Reads the identity in `file`. If there is none, creates one and writes it durably to a temporary file that only the
 * owner can read. Once the node's first database record is durable, `makePermanent` renames the temporary file to
 * `file`. So if `file` exists but the database is empty, the node's data were lost. An interrupted first start is
 * continued by the next start, with the same peer id. If others can access `file`, its permissions are tightened and a
 * warning is logged.
 * @throws {TransportError} `identity_broken` if the file cannot be read or written, or is invalid; the file is then
 * left as it is
 */
export async function loadOrCreateIdentity(file: string, logger: Logger = silentLogger): Promise<Identity> {
  const content = await read(file)
  if (content === undefined) return (await resume(file)) ?? (await create(file))
  await restrictPermissions(file, logger)
  const privateKey = parse(file, content)
  return { privateKey, peer: peerOf(privateKey), created: false, makePermanent: ALREADY_PERMANENT }
}

/**
 * Reads an identity, and changes nothing. Undefined if there is no such file.
 * @throws {TransportError} `identity_broken`
 */
export async function readIdentity(file: string): Promise<Pick<Identity, 'privateKey' | 'peer'> | undefined> {
  const content = await read(file)
  const privateKey = content && parse(file, content)
  return privateKey && { privateKey, peer: peerOf(privateKey) }
}

/** A new identity that is not stored: for a node in memory, tests and tools. */
export async function createIdentity(): Promise<Identity> {
  const privateKey = await generateKeyPair('Ed25519')
  return { privateKey, peer: peerOf(privateKey), created: true, makePermanent: ALREADY_PERMANENT }
}

/** The key pair whose private key is these 32 bytes. */
export function identityFromSeed(seed: Uint8Array): Pick<Identity, 'privateKey' | 'peer'> {
  const privateKey = privateKeyFromRaw(Buffer.concat([seed, derivePublicKey(seed)]))
  return { privateKey, peer: peerOf(privateKey) }
}

const ALREADY_PERMANENT = (): Promise<void> => Promise.resolve()

/** The temporary file of a new identity, which is used until the node's first database record is durable. */
const temporaryFile = (file: string): string => `${file}.new`

/**
 * Returns the identity left behind by an interrupted first start. Returns undefined if there is none, or if its file is
 * incomplete. An incomplete identity can be discarded, because it was never used.
 */
async function resume(file: string): Promise<Identity | undefined> {
  const content = await read(temporaryFile(file))
  if (content === undefined) return undefined
  try {
    const privateKey = parse(temporaryFile(file), content)
    return { privateKey, peer: peerOf(privateKey), created: true, makePermanent: () => makePermanent(file) }
  } catch (error) {
    if (error instanceof TransportError) return undefined
    throw error
  }
}

async function makePermanent(file: string): Promise<void> {
  try {
    await rename(temporaryFile(file), file)
    await syncDirectory(dirname(file))
  } catch (cause) {
    throw notWritten(file, cause)
  }
}

const broken = (file: string, reason: string, options?: ErrorOptions): TransportError =>
  new TransportError('identity_broken', `${file}: ${reason}`, options)

const notWritten = (file: string, cause: unknown): TransportError =>
  broken(file, `this node's new identity cannot be written (${messageOf(cause)})`, { cause })

const peerOf = (privateKey: PrivateKey): PeerId => toPeerId(peerIdFromPrivateKey(privateKey).toString())

async function read(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file)
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'ENOENT') return undefined
    throw broken(file, `this node's identity cannot be read (${messageOf(cause)})`, { cause })
  }
}

function parse(file: string, content: Buffer): PrivateKey {
  const advice = `restore the file from a backup. ${START_AS_NEW_NODE}`
  if (content.length !== IDENTITY_BYTES) {
    throw broken(file, `not a node identity (${content.length} bytes instead of ${IDENTITY_BYTES}); ${advice}`)
  }
  try {
    const privateKey = privateKeyFromProtobuf(content)
    // libp2p does not check that the two keys match, so this code does: otherwise a flipped bit would give this node a
    // different or invalid identity
    const derived = derivePublicKey(privateKey.raw.subarray(0, SEED_BYTES))
    if (derived.equals(privateKey.raw.subarray(SEED_BYTES)) && content.equals(privateKeyToProtobuf(privateKey)))
      return privateKey
  } catch (cause) {
    throw broken(file, `not a node identity (${messageOf(cause)}); ${advice}`, { cause })
  }
  throw broken(file, `a damaged node identity: its private and public key do not match; ${advice}`)
}

/**
 * Derives the Ed25519 public key with OpenSSL, because libp2p's JavaScript implementation would delay startup by 45 ms.
 */
function derivePublicKey(seed: Uint8Array): Buffer {
  return createPublicKey(privateKeyOf(seed)).export({ format: 'der', type: 'spki' }).subarray(-SEED_BYTES)
}

async function restrictPermissions(file: string, logger: Logger): Promise<void> {
  if (process.platform === 'win32') return // Windows reports 0666 for every writable file
  const { mode } = await stat(file)
  if ((mode & 0o077) === 0) return
  await chmod(file, PRIVATE_FILE_MODE)
  logger.warn('the identity file was readable by others; permissions tightened to 0600', {
    file,
    mode: (mode & 0o777).toString(8)
  })
}

async function create(file: string): Promise<Identity> {
  const identity = await createIdentity()
  const directory = dirname(file)
  try {
    await mkdir(directory, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
    await using handle = await open(temporaryFile(file), 'w', PRIVATE_FILE_MODE)
    await handle.chmod(PRIVATE_FILE_MODE) // an existing file keeps its old mode
    await handle.writeFile(privateKeyToProtobuf(identity.privateKey))
    await handle.sync()
    await syncDirectory(directory)
  } catch (cause) {
    throw notWritten(file, cause)
  }
  return { ...identity, makePermanent: () => makePermanent(file) }
}
