/** Makes invites on a member, and uses one on a new node (`docs/reference/security.md`, "Nodes"). */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { isLoopbackMultiaddr, toClusterId, toEpoch, toPeerId, withPeer } from '../base/index.ts'
import type { ClusterId, Multiaddr, PeerId, Signatures } from '../base/index.ts'
import { INVITE_FILE, formatInvite } from '../config/index.ts'
import type { NewInvite } from '../server/http/index.ts'
import type { MemberReport, NodeApi, OwnInvite } from '../ports/index.ts'
import { writeFileDurably } from '../disk/level/index.ts'
import { createSignatures, identityFromSeed } from '../net/transport/index.ts'
import { certificateStatement, INVITE_SEED_SIZE_BYTES, proofStatement } from '../../protocols/cluster/index.ts'
import type { Invite } from '../../protocols/cluster/index.ts'
import { MULTIADDR_COUNT_MAX, MULTIADDR_SIZE_BYTES_MAX } from '../../protocols/index.ts'

/**
 * The maximum number of members that an invite lists; it lists several in case one is down. `ADDRESSES_MAX` limits the
 * addresses of each, because every address makes the invite 110 characters longer.
 */
const MEMBERS_MAX = 3
const ADDRESSES_MAX = 2
/**
 * How many addresses of the issuing member an invite lists. The issuer is listed first and gets more addresses than the
 * other members, because the new node may be in any of the issuer's networks.
 */
const OWN_ADDRESSES_MAX = MULTIADDR_COUNT_MAX - (MEMBERS_MAX - 1) * ADDRESSES_MAX

interface Issuer {
  readonly api: Pick<NodeApi, 'status' | 'members'>
  readonly signatures: Pick<Signatures, 'sign'>
  readonly secret: string | undefined
}

export function newInvite({ api, signatures, secret }: Issuer): NewInvite {
  const seed = randomBytes(INVITE_SEED_SIZE_BYTES)
  const key = identityFromSeed(seed).peer
  return {
    key,
    text: (expiresAtMs) => {
      const status = api.status()
      const multiaddrs = addressesOf(api.members())
      if (status?.clusterId === undefined || multiaddrs.length === 0) return undefined
      const [clusterId, said] = [toClusterId(status.clusterId), { key, expiresAtMs, epoch: toEpoch(status.epoch) }]
      const certificate = {
        ...said,
        issuer: toPeerId(status.peer),
        signature: signatures.sign(certificateStatement(clusterId, said))
      }
      return formatInvite({ clusterId, multiaddrs, certificate, seed, secret })
    }
  }
}

/**
 * The members' addresses to list in an invite. Loopback addresses are left out if there are others: on the new node's
 * machine they lead elsewhere.
 */
function addressesOf(members: readonly MemberReport[]): Multiaddr[] {
  const staying = members
    .filter(({ memberId, health, leaving }) => memberId !== undefined && health === 'alive' && !leaving)
    .sort((a, b) => Number(b.self) - Number(a.self))
  const isLocal = staying.every(({ multiaddrs }) => multiaddrs.every(isLoopbackMultiaddr))
  return staying
    .map(({ peer, multiaddrs, self }) =>
      multiaddrs
        .filter((each) => isLocal || !isLoopbackMultiaddr(each))
        .map((each) => withPeer(each as Multiaddr, toPeerId(peer)))
        .filter((each) => each.length <= MULTIADDR_SIZE_BYTES_MAX) // the peer id can push an address over the limit
        .slice(0, self ? OWN_ADDRESSES_MAX : ADDRESSES_MAX)
    )
    .filter((addresses) => addresses.length > 0)
    .slice(0, MEMBERS_MAX)
    .flat()
}

/** The node that joins with an invite. `clusterId` is the cluster id stored on its disk, if any. */
interface Invited {
  /** The node's data directory. Undefined if the node stores nothing. */
  readonly directory: string | undefined
  readonly peer: PeerId
  readonly clusterId: ClusterId | undefined
}

/**
 * Binds the invite to this node with a signature by the invite's key, and stores it in the data directory.
 * @throws {Error} if the invite is forged, or the directory belongs to another cluster
 */
export async function takeInvite(invite: Invite, { directory, peer, clusterId: own }: Invited): Promise<OwnInvite> {
  const { clusterId, certificate, multiaddrs } = invite
  const key = identityFromSeed(invite.seed)
  const { sign, verify } = createSignatures(key.privateKey)
  if (
    key.peer !== certificate.key ||
    !verify(certificate.issuer, certificateStatement(clusterId, certificate), certificate.signature)
  ) {
    throw new Error(
      'the invite is forged: its signature does not fit its content; run "gokeydb invite" on a member to get a real one'
    )
  }
  if (own !== undefined && own !== clusterId) {
    throw new Error(
      `${directory} holds a node of cluster ${own}, but the invite is for cluster ${clusterId}: give this node an empty directory with --data DIR`
    )
  }
  if (directory !== undefined) await writeFileDurably(join(directory, INVITE_FILE), `${formatInvite(invite)}\n`)
  const members = multiaddrs.flatMap((multiaddr) => multiaddr.split('/p2p/').slice(1)) as PeerId[]
  return { clusterId, members, proof: { certificate, signature: sign(proofStatement(clusterId, peer)) } }
}
