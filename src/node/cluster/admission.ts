import type { MemberId } from '../../base/index.ts'
import { applyMapCommand, memberByName, zonesOf } from '../../core/cluster-map/index.ts'
import type { ClusterMap, MapBinding, MapCommand, RejectionCode } from '../../../protocols/cluster/index.ts'

/** Whether a member is running, is absent but expected back (`awaited`), or is no longer expected (`gone`). */
export type Presence =
  | { readonly kind: 'running' }
  | { readonly kind: 'awaited' }
  /** `needed` tells operators why the member cannot be removed yet. Undefined if it can be. */
  | { readonly kind: 'gone'; readonly needed: string | undefined }

/**
 * A peer that requests admission. `invite` is the key of its invite, which the caller has verified; absent if the
 * cluster needs none.
 */
export type JoinRequest = MapBinding

/** The response to a peer that requests admission. It comes from the coordinator. */
export type Admission =
  | { readonly kind: 'propose'; readonly command: MapCommand }
  | { readonly kind: 'reject'; readonly code: RejectionCode; readonly reason: string }
  /** There is nothing to do, because the cluster map already lists the peer. */
  | { readonly kind: 'nothing' }

/**
 * Decides whether a peer becomes a member. A node that has lost its disk returns with the same name and a new peer id.
 * It then replaces the old member as soon as an operator has declared that member lost, or the member has been absent
 * for `awaitedMs`.
 */
export function decideAdmission(
  map: ClusterMap,
  { name, peer, invite, ...zones }: JoinRequest,
  presenceOf: (member: MemberId) => Presence,
  awaitedMs: number
): Admission {
  const holder = memberByName(map, name)
  const isHeld = holder?.peer !== undefined && holder.peer !== peer
  if (isHeld) {
    const held = `${name} is the name of peer ${holder.peer}`
    const taken = (reason: string): Admission => ({ kind: 'reject', code: 'name_taken', reason })
    const presence = presenceOf(holder.id)
    if (presence.kind === 'running')
      return taken(
        `${held}, which is running: start this node under another name, unless that peer has only just failed; then wait, because this node keeps retrying`
      )
    if (!holder.leaving) {
      if (presence.kind === 'awaited')
        return taken(
          `${held}, which cannot be reached; this node replaces that peer after ${awaitedMs / 1000} s, or as soon as the peer is declared gone: gokeydb leave HOST:PORT -node=${name}. Either way the cluster needs a quorum; if it has none, "gokeydb members" says what to do`
        )
      return presence.needed === undefined
        ? { kind: 'propose', command: { kind: 'lose', member: holder.id } }
        : taken(`${held}: ${presence.needed}`)
    }
  }
  const command: MapCommand = {
    kind: holder === undefined || isHeld ? 'admit' : 'bind',
    name,
    peer,
    ...zonesOf(zones),
    ...(invite === undefined ? {} : { invite })
  }
  const { outcome } = applyMapCommand(map, command)
  if (typeof outcome === 'object') return { kind: 'reject', code: outcome.rejected, reason: outcome.reason }
  return outcome === 'changed' ? { kind: 'propose', command } : { kind: 'nothing' }
}

/** Passes a new node's request to become a member to the coordinator, which decides on it. */
export interface AdmissionHandler {
  /** Called on the coordinator: decides whether a peer that requests admission becomes a member. */
  decideAdmission(map: ClusterMap, joining: JoinRequest): Admission
  /** Used when the peer's earlier requests had no effect, so that it probably cannot reach the coordinator itself. */
  forwardAdmission(joining: JoinRequest): void
}
