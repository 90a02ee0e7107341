/** The statements that are signed for an invite. */
import type { ClusterId, PeerId } from '../types/index.js'
import type { InviteCertificate } from './types.generated.js'

/** The statement that an invite's certificate signs. Each statement's first line provides domain separation. */
export const certificateStatement = (
  clusterId: ClusterId,
  { key, expiresAtMs, epoch }: Omit<InviteCertificate, 'issuer' | 'signature'>
): Buffer => Buffer.from(`gokeydb invite 1\n${clusterId}\n${key}\n${expiresAtMs}\n${epoch}`)

/**
 * The statement that is signed with an invite's key, to prove that a node has the invite.
 * @param peer the invited node
 */
export const proofStatement = (clusterId: ClusterId, peer: PeerId): Buffer =>
  Buffer.from(`gokeydb invited 1\n${clusterId}\n${peer}`)
