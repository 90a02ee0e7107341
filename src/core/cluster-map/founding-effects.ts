import type { ClusterId, PeerId } from '../../base/index.js'
import type { ClusterMessage, RejectionCode } from '../../../protocols/cluster/index.js'
import type { FoundingEffect } from './founding-types.js'

export const send = (peer: PeerId, message: ClusterMessage): FoundingEffect => ({ kind: 'send', peer, message })

export function refuse(
  peer: PeerId,
  code: RejectionCode,
  reason: string,
  clusterId: ClusterId | undefined
): FoundingEffect {
  return send(peer, { kind: 'refuse', code, reason, clusterId })
}

/** Requests a peer's whole map, whatever its epoch is. */
export const requestMap = (peer: PeerId): FoundingEffect =>
  send(peer, { kind: 'map-request', epoch: undefined, changesOnly: false })
