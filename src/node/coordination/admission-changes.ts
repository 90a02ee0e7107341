import { isPeerId, toPeerId } from '../../base/index.js'
import type { KvErrorDetail, PeerId } from '../../base/index.js'
import { applyMapCommand } from '../../cluster-map/index.js'
import type { AdmissionCommand, ClusterMap } from '../../../protocols/cluster/index.js'
import { COMMAND_LEVEL } from '../../../protocols/kv/index.js'
import type { AdmissionChange, ChangeCallback } from '../../ports/index.js'
import { changeAndSee } from './seen-changes.js'
import type { SeenChangeParts } from './seen-changes.js'

/** Adds or cancels invites, or revokes a node (`NodeApi.changeAdmission`). */
export function changeAdmission (parts: SeenChangeParts, self: PeerId, change: AdmissionChange, timing: { readonly timeoutMs: number, readonly nowMs: number }, answer: ChangeCallback): void {
  changeAndSee(parts, {
    level: COMMAND_LEVEL.invites,
    feature: change.kind === 'revoke-node' ? 'revoking a node' : 'an invite',
    commandFor: (map) => change.kind === 'revoke-node' ? revocation(map, self, change) : change.kind === 'cancel-invites' ? { ...change, epoch: map.epoch } : change,
    isSeen: (map, command) => applyMapCommand(map, command).outcome !== 'changed'
  }, timing, answer)
}

function revocation (map: ClusterMap, self: PeerId, { node, force }: AdmissionChange & { readonly kind: 'revoke-node' }): AdmissionCommand | KvErrorDetail {
  const member = map.members.find(({ name }) => name === node)
  const peer = member === undefined && isPeerId(node) && node.startsWith(NODE_ID_START) ? toPeerId(node) : member?.peer
  if (peer === self) return { code: 'change_refused', reason: 'a node cannot revoke itself: ask another member' }
  if (peer !== undefined) return { kind: 'revoke-node', peer, force }
  if (member === undefined) return { code: 'member_unknown', name: node }
  return { code: 'change_refused', reason: `no node has the name ${node} at present; a node that had it earlier can be revoked by its peer id` }
}

/** The peer id of every Ed25519 key begins like this. Without the test, a long mistyped name could pass for a peer id. */
const NODE_ID_START = '12D3KooW'
