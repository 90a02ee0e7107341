import { isPeerId, toPeerId } from '../../../base/index.ts'
import type { KvErrorDetail, PeerId } from '../../../base/index.ts'
import { applyMapCommand, isRevoked, memberByPeer } from '../../../core/cluster-map/index.ts'
import type { AdmissionCommand, ClusterMap } from '../../../../protocols/cluster/index.ts'
import type { AdmissionChange, CallOptions, ChangeCallback } from '../../../ports/index.ts'
import { changeAndAwaitMap } from './seen-changes.ts'
import type { SeenChangeParts } from './seen-changes.ts'

/**
 * This node's peer id (`self`), and all nodes that it knows of (`known`), including dead ones and members without
 * replicas.
 */
interface Peers {
  readonly self: PeerId
  readonly known: { members(): ReadonlyArray<{ readonly name: string; readonly peer: string }> }
}

/** The maximum number of peer ids that an error message lists. */
const NAMED_MAX = 8

/** Adds or cancels invites, or revokes a node (`NodeApi.changeAdmission`). */
export function changeAdmission(
  parts: SeenChangeParts,
  peers: Peers,
  change: AdmissionChange,
  options: CallOptions,
  callback: ChangeCallback
): void {
  const commandFor = (map: ClusterMap): AdmissionCommand | KvErrorDetail => {
    if (change.kind === 'revoke-node') return buildRevocation(map, peers, change)
    return change.kind === 'cancel-invites' ? { ...change, epoch: map.epoch } : change
  }
  const needsConfirmation = change.kind === 'revoke-node' && !change.force
  const isSeen = (map: ClusterMap, command: AdmissionCommand): boolean =>
    applyMapCommand(map, command).outcome !== 'changed'
  changeAndAwaitMap(parts, { needsConfirmation, commandFor, isSeen }, options, callback)
}

/**
 * Builds the command that revokes a node, or an error. A name that no member has is looked up among the former members,
 * because a theft is often noticed only after the cluster has replaced the machine.
 */
function buildRevocation(
  map: ClusterMap,
  { self, known }: Peers,
  { node, force }: AdmissionChange & { readonly kind: 'revoke-node' }
): AdmissionCommand | KvErrorDetail {
  const member = map.members.find(({ name }) => name === node)
  const named = known
    .members()
    .flatMap(({ name, peer }) => (name === node && peer !== '' ? toPeerId(peer) : []))
    .filter((peer) => memberByPeer(map, peer) === undefined)
  const unrevoked = named.filter((each) => !isRevoked(map, each))
  const isId = member === undefined && isPeerId(node) && node.startsWith(NODE_ID_START)
  const reject = (reason: string): KvErrorDetail => ({ code: 'change_rejected', reason })
  if (!isId && member?.peer === undefined && unrevoked.length > 1)
    return reject(
      `several nodes have had the name ${node}; revoke one by its peer id: ${unrevoked.slice(0, NAMED_MAX).join(', ')}`
    )
  const peer = isId ? toPeerId(node) : (member?.peer ?? unrevoked[0] ?? named[0])
  if (peer === self) return reject('a node cannot revoke itself: send the request to another member')
  if (peer !== undefined) return { kind: 'revoke-node', peer, force }
  return reject(
    `no known node has the name ${node}. A forgotten node can be revoked by its peer id, which the logs have. It is also kept out once the cluster admits only invited nodes: run "gokeydb invite", then "gokeydb invite cancel"`
  )
}

/** The prefix of every Ed25519 peer id. Checking it keeps a long mistyped name from passing for a peer id. */
const NODE_ID_START = '12D3KooW'
