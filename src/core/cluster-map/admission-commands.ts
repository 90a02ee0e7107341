/** The commands that decide who may become a member (`DESIGN.md`, "Invites and revoked nodes"). */
import { toEpoch } from '../../base/index.ts'
import type { PeerId } from '../../base/index.ts'
import { INVITE_COUNT_MAX, REVOKED_COUNT_MAX } from '../../../protocols/cluster/index.ts'
import type { AdmissionCommand, ClusterMap, MapAdmission, MapInvite } from '../../../protocols/cluster/index.ts'
import { isClosed, isRevoked, memberByPeer } from './lookup.ts'
import { applyLose } from './lost-members.ts'
import { changed, reject, unchanged } from './map-step.ts'
import type { MapStep } from './map-step.ts'

type Command<Kind> = Extract<AdmissionCommand, { readonly kind: Kind }>

const OPEN: MapAdmission = { closedEpoch: undefined, invites: [], revoked: [] }

export const NEW_INVITE_ADVICE = 'run "gokeydb invite" on a member, and "gokeydb join" with what it prints'
export const NO_INVITE_TEXT = `the cluster admits only invited nodes: ${NEW_INVITE_ADVICE}`
export const REVOKED_TEXT = `this node was revoked; to use its machine again, move its data directory away, ${NEW_INVITE_ADVICE}`

export function applyAddInvite(map: ClusterMap, { key, expiresAtMs, createdAtMs }: Command<'add-invite'>): MapStep {
  const { admission = OPEN } = map
  if (admission.invites.some((invite) => invite.key === key)) return unchanged(map)
  const kept = admission.invites.filter((invite) => invite.expiresAtMs > createdAtMs)
  if (kept.length >= INVITE_COUNT_MAX)
    return reject(
      map,
      'cluster_full',
      `${INVITE_COUNT_MAX} invites have not expired yet, which is the most; wait for some to expire`
    )
  return changed(map, {
    admission: {
      ...admission,
      closedEpoch: toEpoch(map.epoch + 1),
      invites: [...kept, { key, expiresAtMs, state: 'unused' }]
    }
  })
}

const cancelled = (invites: readonly MapInvite[]): MapInvite[] =>
  invites.map((invite) => (invite.state === 'unused' ? { ...invite, state: 'cancelled' } : invite))

export function applyCancelInvites(map: ClusterMap, { epoch, reopens }: Command<'cancel-invites'>): MapStep {
  const { admission = OPEN } = map
  const { closedEpoch, invites } = admission
  if (closedEpoch === undefined || (!reopens && invites.every(({ state }) => state !== 'unused'))) return unchanged(map)
  if (epoch < closedEpoch) return reject(map, 'outdated', 'a node was invited or revoked at the same time; try again')
  return changed(map, {
    admission: { ...admission, closedEpoch: reopens ? undefined : closedEpoch, invites: cancelled(invites) }
  })
}

/**
 * Revokes a peer, cancels all unused invites, and closes the cluster to uninvited nodes. Blocking the peer id alone
 * would not keep a stolen machine out: it knows the secret, can make a new identity, and may have made invites.
 */
export function applyRevokeNode(map: ClusterMap, { peer, force }: Command<'revoke-node'>): MapStep {
  const { invites, revoked } = map.admission ?? OPEN
  if (isRevoked(map, peer)) return unchanged(map)
  const member = memberByPeer(map, peer)
  const lost = member === undefined || force ? unchanged(map) : applyLose(map, member.id)
  if (typeof lost.outcome === 'object') return lost
  const epoch = toEpoch(map.epoch + 1)
  return changed(map, {
    ...lost.map,
    revokedEpoch: epoch,
    admission: {
      closedEpoch: epoch,
      invites: cancelled(invites),
      revoked: [...revoked, peer].slice(-REVOKED_COUNT_MAX)
    }
  })
}

/**
 * Returns why an invite-only cluster rejects the invite `key`, as text for the joining node's operator, or undefined if
 * the invite is known and unused. The caller must check its expiry, because the map has no clock.
 * @param key undefined if the node has no invite
 */
export function validateInvite(map: ClusterMap, key: PeerId | undefined): string | undefined {
  if (key === undefined) return NO_INVITE_TEXT
  const state = map.admission?.invites.find((invite) => invite.key === key)?.state
  if (state === 'unused') return undefined
  const why =
    state === undefined
      ? 'is unknown to this cluster'
      : state === 'used'
        ? 'has been used already'
        : 'was cancelled, by "gokeydb invite" or "gokeydb revoke"'
  return `the invite ${why}: ${NEW_INVITE_ADVICE}`
}

/**
 * Checks the admission of `peer`, and rejects it if revoked. In an invite-only cluster, also consumes its invite in the
 * same map change, so that an invite admits only one node.
 */
export function withInviteUsed(
  map: ClusterMap,
  step: MapStep,
  { peer, invite }: { readonly peer: PeerId; readonly invite?: PeerId }
): MapStep {
  if (step.outcome !== 'changed' || map.admission === undefined) return step
  if (isRevoked(map, peer)) return reject(map, 'revoked', REVOKED_TEXT)
  if (!isClosed(map)) return step
  const error = validateInvite(map, invite)
  if (error !== undefined) return reject(map, 'not_invited', error)
  const invites = map.admission.invites.map((each): MapInvite =>
    each.key === invite ? { ...each, state: 'used' } : each
  )
  return { ...step, map: { ...step.map, admission: { ...map.admission, invites } } }
}
