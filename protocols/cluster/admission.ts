/** The encoding of invites and revoked nodes, and the statements that are signed for an invite (`admission.proto`). */
import { DecodeError, Reader, Writer } from '../types/index.js'
import type { ClusterId, Multiaddr, PeerId } from '../types/index.js'
import {
  epochFrom,
  fieldSet,
  markSeen,
  namesByNumber,
  optionalEpochFrom,
  readClusterId,
  readMultiaddr,
  readPeerId,
  requireFields,
  writeMultiaddrs
} from '../fields.js'
import { SIGNATURE_SIZE_BYTES } from '../membership/index.js'
import type {
  AdmissionCommand,
  Invite,
  InviteCertificate,
  InviteProof,
  MapAdmission,
  MapInvite
} from './admission-messages.js'
import { INVITE_COUNT_MAX, INVITE_SEED_SIZE_BYTES, INVITE_SECRET_SIZE_BYTES_MAX, REVOKED_COUNT_MAX } from './limits.js'

/** The first line of each statement keeps it apart from everything else that a key signs. */
export const certificateStatement = (
  clusterId: ClusterId,
  { key, expiresAtMs, epoch }: Omit<InviteCertificate, 'issuer' | 'signature'>
): Buffer => Buffer.from(`gokeydb invite 1\n${clusterId}\n${key}\n${expiresAtMs}\n${epoch}`)

/** @param peer the invited node */
export const proofStatement = (clusterId: ClusterId, peer: PeerId): Buffer =>
  Buffer.from(`gokeydb invited 1\n${clusterId}\n${peer}`)

const numberByState = { unused: 1, used: 2, cancelled: 3 } as const satisfies Record<MapInvite['state'], number>
const stateByNumber = namesByNumber<MapInvite['state']>(numberByState)

/** An upper bound on the encoded size, in bytes. */
export const admissionSizeGuess = ({ invites, revoked }: MapAdmission): number =>
  16 +
  invites.reduce((sum, { key }) => sum + 18 + key.length, 0) +
  revoked.reduce((sum, peer) => sum + 3 + peer.length, 0)

/** The rule that this part of a map breaks, or undefined. */
export function admissionProblem({ invites, revoked }: MapAdmission): string | undefined {
  if (invites.length > INVITE_COUNT_MAX || revoked.length > REVOKED_COUNT_MAX)
    return 'the cluster map has too many invites or revoked nodes'
  return new Set(invites.map(({ key }) => key)).size < invites.length ? 'two invites have the same key' : undefined
}

type FieldReaders = Readonly<Record<string, (reader: Reader) => unknown>>
type Fields<Readers extends FieldReaders> = { [Name in keyof Readers]: ReturnType<Readers[Name]> }

/** Reads a message whose fields are numbered from 1 in the order of `readers`, and are all required. */
function readAll<Readers extends FieldReaders>(message: string, reader: Reader, readers: Readers): Fields<Readers> {
  const entries = Object.entries(readers)
  const found: Record<string, unknown> = {}
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    const entry = entries[field - 1]
    if (entry === undefined) {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
    found[entry[0]] = entry[1](reader)
  }
  requireFields(message, seen, fieldSet(...entries.map((_entry, index) => index + 1)))
  return found as Fields<Readers>
}

const uint = (reader: Reader): number => reader.uint()
const epoch = (reader: Reader): ReturnType<typeof epochFrom> => epochFrom(reader.uint())

function readExactly(reader: Reader, sizeBytes: number): Uint8Array {
  const bytes = reader.bytes(sizeBytes)
  if (bytes.length < sizeBytes)
    throw new DecodeError(`a key or signature of ${bytes.length} bytes instead of ${sizeBytes}`)
  return Uint8Array.from(bytes) // a view would keep the whole frame in memory
}

const signature = (reader: Reader): Uint8Array => readExactly(reader, SIGNATURE_SIZE_BYTES)

function readState(reader: Reader): MapInvite['state'] {
  const state = stateByNumber[reader.uint()]
  if (state === undefined) throw new DecodeError('an invite in an unknown state')
  return state
}

export function writeAdmission(writer: Writer, field: number, { closedEpoch, invites, revoked }: MapAdmission): void {
  const begun = writer.begin(field)
  if (closedEpoch !== undefined) writer.uint(1, closedEpoch)
  for (const { key, expiresAtMs, state } of invites)
    writer.message(2, () => {
      writer.string(1, key).uint(2, expiresAtMs).uint(3, numberByState[state])
    })
  for (const peer of revoked) writer.string(3, peer)
  writer.end(begun)
}

/** The caller checks the result with `admissionProblem`. @throws {DecodeError} */
export function readAdmission(reader: Reader): MapAdmission {
  const invites: MapInvite[] = []
  const revoked: PeerId[] = []
  let closedEpoch = 0
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (invites.length > INVITE_COUNT_MAX || revoked.length > REVOKED_COUNT_MAX)
      throw new DecodeError('too many invites or revoked nodes')
    if (field === 1) {
      seen = markSeen(seen, field)
      closedEpoch = reader.uint()
    } else if (field === 2)
      invites.push(readAll('invite', reader.message(), { key: readPeerId, expiresAtMs: uint, state: readState }))
    else if (field === 3) revoked.push(readPeerId(reader))
    else reader.skip()
  }
  return { closedEpoch: optionalEpochFrom(closedEpoch), invites, revoked }
}

export function writeAdmissionCommand(writer: Writer, command: AdmissionCommand): void {
  if (command.kind === 'add-invite')
    writer.string(1, command.key).uint(2, command.expiresAtMs).uint(3, command.createdAtMs)
  else if (command.kind === 'cancel-invites') writer.uint(1, command.epoch).bool(2, command.reopens)
  else writer.string(1, command.peer).bool(2, command.force)
}

export const readAddInvite = (reader: Reader): AdmissionCommand => ({
  kind: 'add-invite',
  ...readAll('addition of an invite', reader, { key: readPeerId, expiresAtMs: uint, createdAtMs: uint })
})

export const readCancelInvites = (reader: Reader): AdmissionCommand => ({
  kind: 'cancel-invites',
  ...readAll('cancelling of invites', reader, { epoch, reopens: () => reader.bool() })
})

export const readRevokeNode = (reader: Reader): AdmissionCommand => ({
  kind: 'revoke-node',
  ...readAll('revocation of a node', reader, { peer: readPeerId, force: () => reader.bool() })
})

function writeCertificate(writer: Writer, field: number, certificate: InviteCertificate): void {
  const begun = writer.begin(field)
  writer
    .string(1, certificate.key)
    .uint(2, certificate.expiresAtMs)
    .uint(3, certificate.epoch)
    .string(4, certificate.issuer)
    .bytes(5, certificate.signature)
  writer.end(begun)
}

const readCertificate = (reader: Reader): InviteCertificate =>
  readAll('certificate of an invite', reader.message(), {
    key: readPeerId,
    expiresAtMs: uint,
    epoch,
    issuer: readPeerId,
    signature
  })

export function writeInviteProof(writer: Writer, field: number, proof: InviteProof): void {
  const begun = writer.begin(field)
  writeCertificate(writer, 1, proof.certificate)
  writer.bytes(2, proof.signature).end(begun)
}

/** Verifies nothing. @throws {DecodeError} */
export const readInviteProof = (reader: Reader): InviteProof =>
  readAll('proof of an invite', reader, { certificate: readCertificate, signature })

export function encodeInvite({ clusterId, multiaddrs, certificate, seed, secret }: Invite): Buffer {
  const writer = new Writer().string(1, clusterId)
  writeMultiaddrs(writer, 2, multiaddrs)
  writeCertificate(writer, 3, certificate)
  writer.bytes(4, seed)
  return (secret === undefined ? writer : writer.string(5, secret)).finish()
}

/** Verifies nothing. @throws {DecodeError} */
export function decodeInvite(bytes: Uint8Array): Invite {
  const reader = new Reader(bytes)
  const multiaddrs: Multiaddr[] = []
  const found: { -readonly [Name in keyof Invite]?: Invite[Name] } = {}
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        found.clusterId = readClusterId(reader)
        break
      case 2:
        readMultiaddr(reader, multiaddrs)
        break
      case 3:
        found.certificate = readCertificate(reader)
        break
      case 4:
        found.seed = readExactly(reader, INVITE_SEED_SIZE_BYTES)
        break
      case 5:
        found.secret = reader.string(INVITE_SECRET_SIZE_BYTES_MAX)
        break
      default:
        reader.skip()
    }
  }
  const { clusterId, certificate, seed, secret } = found
  if (clusterId === undefined || certificate === undefined || seed === undefined || multiaddrs.length === 0)
    throw new DecodeError('an incomplete invite')
  return { clusterId, multiaddrs, certificate, seed, secret }
}
