import { assert, unreachable, type ClusterId, type PeerId } from '../../base/index.ts'
import { validateClusterMap, type RejectionCode } from '../../../protocols/cluster/index.ts'
import { reject, requestMap, send } from './bootstrap-effects.ts'
import { INITIAL_EXPECTING_PHASE, stepExpecting } from './bootstrap-expected.ts'
import { describeDifference } from './bootstrap-report.ts'
import type {
  BootstrapEffect,
  BootstrapInput,
  BootstrapSetup,
  BootstrapState,
  BootstrapStep,
  StoredBootstrapState
} from './bootstrap-types.ts'
import { beginProposing, stepProposing } from './bootstrap-proposer.ts'
import { memberByName } from './lookup.ts'
import { createInitialMap } from './map.ts'

type Input<Kind extends BootstrapInput['kind']> = Extract<BootstrapInput, { readonly kind: Kind }>

/**
 * Bootstrapping is how the nodes listed in a configuration file agree on a cluster id and the first cluster map: the
 * first-listed node proposes an id, and the others accept it.
 * Returns the state in which this node starts: the node waits for a cluster to be bootstrapped, bootstraps one, joins
 * one, or already belongs to one.
 */
export function startBootstrap(setup: BootstrapSetup, stored: StoredBootstrapState, nowMs: number): BootstrapStep {
  const { record } = stored
  const promise = record.accepted ?? record.contender
  const { role, names, ownName, ownPeer } = setup
  assert(role === 'joiner' || names.includes(ownName), 'this node is not listed in the configuration file')
  assert(
    role !== 'first-listed' || names[0] === ownName,
    'a node with the role first-listed must come first in the configuration file'
  )
  const at = (phase: BootstrapState['phase']): BootstrapStep => ({ state: { record, phase }, effects: [] })
  if (stored.clusterId !== undefined) return at({ kind: 'member', clusterId: stored.clusterId })
  if (role === 'joiner') return at({ kind: 'joining' })
  const isAlone = role === 'lone' || (role === 'first-listed' && names.length === 1)
  if (promise !== undefined && (role === 'named' || isAlone)) return at({ kind: 'promised', clusterId: promise })
  if (isAlone) {
    const clusterId = record.proposed ?? setup.freshClusterId
    const [bound, zones] = [new Map([[ownName, ownPeer]]), new Map([[ownName, setup.ownZones]])]
    const map = createInitialMap({ ...setup, clusterId, bound, zones })
    return { state: { record, phase: { kind: 'member', clusterId } }, effects: [{ kind: 'bootstrap', map }] }
  }
  switch (role) {
    case 'expecting':
      // In an earlier start with a configuration file, this node may have promised to join a cluster that another node
      // proposed. That promise remains binding.
      return at(
        promise === undefined || promise === record.promised?.map.clusterId
          ? INITIAL_EXPECTING_PHASE
          : { kind: 'promised', clusterId: promise }
      )
    case 'named':
      return at({ kind: 'waiting' })
    case 'first-listed':
      return record.proposed === undefined
        ? at({ kind: 'waiting' })
        : { state: beginProposing(record, record.proposed, nowMs), effects: [] }
    default:
      return unreachable(role)
  }
}

/**
 * Handles one input. Inputs must be passed in the order of their arrival. Messages may be lost, duplicated or late;
 * none of them causes an exception.
 */
export function stepBootstrap(
  setup: BootstrapSetup,
  state: BootstrapState,
  input: BootstrapInput,
  nowMs: number
): BootstrapStep {
  if (input.kind === 'status' || input.kind === 'absence' || input.kind === 'blocker')
    return state.phase.kind === 'gathering'
      ? stepExpecting(setup, state.record, state.phase, input)
      : { state, effects: [] }
  const proposed = stepProposing(setup, state, input, nowMs)
  if (proposed !== undefined) return proposed
  switch (input.kind) {
    case 'hello':
      return { state, effects: handleHello(setup, state, input) }
    case 'proposal':
      return handleProposal(setup, state, input)
    case 'acceptance':
      return { state, effects: handleLateAcceptance(state, input) }
    case 'map':
      return handleMap(setup, state, input)
    case 'rejection':
      return handleRejection(setup, state, input, nowMs)
    case 'tick':
      return { state, effects: [] }
    default:
      return unreachable(input)
  }
}

function rejectForeign(peer: PeerId, own: ClusterId, other: ClusterId): BootstrapEffect {
  return reject(
    peer,
    'foreign_cluster',
    `the two nodes belong to different clusters, ${own} and ${other}: if one of them was started on an empty disk by mistake, stop it, move its data directory away, and start it with --join`,
    own
  )
}

/**
 * The cluster that this node belongs to or whose proposal it has accepted, if any. This node rejects the map of any
 * other cluster.
 */
function settledClusterId({ phase }: BootstrapState): ClusterId | undefined {
  return phase.kind === 'member' || phase.kind === 'promised' ? phase.clusterId : undefined
}

function handleHello(
  setup: BootstrapSetup,
  state: BootstrapState,
  { peer, clusterName, clusterId }: Input<'hello'>
): BootstrapEffect[] {
  const own = settledClusterId(state)
  if (clusterName !== setup.clusterName) {
    return [
      reject(
        peer,
        'foreign_cluster',
        `this node is configured for cluster "${setup.clusterName}", not "${clusterName}"`,
        own
      )
    ]
  }
  if (clusterId === undefined) return []
  if (own !== undefined && clusterId !== own) return [rejectForeign(peer, own, clusterId)]
  if (state.phase.kind === 'member') return []
  return [requestMap(peer)]
}

function handleProposal(
  setup: BootstrapSetup,
  state: BootstrapState,
  { peer, name, clusterId, configuration, supersedes }: Input<'proposal'>
): BootstrapStep {
  const rejected = (code: RejectionCode, reason: string, own?: ClusterId): BootstrapStep => ({
    state,
    effects: [reject(peer, code, reason, own)]
  })
  const own = settledClusterId(state)
  if (state.phase.kind === 'member') return rejected('bootstrap_rejected', `this node belongs to cluster ${own}`, own)
  if (setup.role === 'joiner' || setup.role === 'lone')
    return rejected('bootstrap_rejected', 'this node was told to join a cluster, not to bootstrap one')
  if (setup.role === 'expecting')
    return rejected('bootstrap_rejected', 'this node was started with --expect, not with the configuration file')
  if (configuration !== setup.configuration) {
    return rejected(
      'configuration_differs',
      `the cluster sections differ: ${describeDifference(setup.configuration, configuration)}`
    )
  }
  if (setup.role === 'first-listed')
    return rejected('name_taken', `this node is ${setup.ownName}, the first-listed, itself`)
  if (name !== setup.names[0])
    return rejected(
      'bootstrap_rejected',
      `only ${setup.names[0]}, the first-listed, may found the cluster, not ${name}`
    )
  const isOther = own !== undefined && own !== clusterId
  if (isOther && own !== supersedes)
    return rejected('bootstrap_rejected', `this node accepted cluster ${own} before`, own)
  const record = { ...state.record, accepted: clusterId, contender: isOther ? own : state.record.contender }
  return {
    state: { record, phase: { kind: 'promised', clusterId } },
    effects: [{ kind: 'persist', record }, send(peer, { kind: 'bootstrap-accept', clusterId })]
  }
}

/**
 * Handles a peer's acceptance of a bootstrap proposal that came too late for the peer to be in the first cluster map.
 * The peer is sent the map, and will then request membership.
 */
function handleLateAcceptance(state: BootstrapState, { peer, clusterId }: Input<'acceptance'>): BootstrapEffect[] {
  const { phase } = state
  return phase.kind === 'member' && phase.clusterId === clusterId
    ? [{ kind: 'offer-map', peer }]
    : withdraw(state, peer, clusterId)
}

/**
 * Tells a peer that `clusterId`, which the peer has accepted, will never be bootstrapped. This node can be sure of that
 * in two cases: it proposed `clusterId` but belongs to another cluster, or it has bootstrapped another cluster itself.
 */
function withdraw({ record, phase }: BootstrapState, peer: PeerId, clusterId: ClusterId): BootstrapEffect[] {
  if (
    phase.kind !== 'member' ||
    phase.clusterId === clusterId ||
    (record.proposed !== clusterId && record.proposed !== phase.clusterId)
  )
    return []
  return [
    reject(
      peer,
      'bootstrap_withdrawn',
      `cluster ${clusterId} will not be bootstrapped: this node belongs to cluster ${phase.clusterId}`,
      clusterId
    )
  ]
}

/**
 * Handles a peer's rejection of this node during bootstrap. If it says that the proposing node has withdrawn the
 * cluster id that this node accepted, this node clears its acceptance.
 */
function handleRejection(
  setup: BootstrapSetup,
  state: BootstrapState,
  { peer, name, code, clusterId, isBootstrapped }: Input<'rejection'>,
  nowMs: number
): BootstrapStep {
  if (clusterId === undefined) return { state, effects: [] }
  if (code !== 'bootstrap_withdrawn')
    return { state, effects: isBootstrapped === true ? [] : withdraw(state, peer, clusterId) }
  const isPromise = state.phase.kind === 'promised' && state.phase.clusterId === clusterId && name === setup.names[0]
  if (!isPromise || setup.role !== 'named') return { state, effects: [] }
  const { accepted, contender } = state.record
  const record = {
    ...state.record,
    accepted: accepted === clusterId ? undefined : accepted,
    contender: contender === clusterId ? undefined : contender
  }
  return {
    state: startBootstrap(setup, { record, clusterId: undefined }, nowMs).state,
    effects: [{ kind: 'persist', record }, requestMap(peer)]
  }
}

function handleMap(setup: BootstrapSetup, state: BootstrapState, { peer, map }: Input<'map'>): BootstrapStep {
  const rejected = (effect: BootstrapEffect): BootstrapStep => ({ state, effects: [effect] })
  const own = settledClusterId(state)
  if (own !== undefined && map.clusterId !== own) return rejected(rejectForeign(peer, own, map.clusterId))
  if (state.phase.kind === 'member') return { state, effects: [] }
  const error = validateClusterMap(map)
  if (error !== undefined) return rejected(reject(peer, 'configuration_differs', `the map is wrong: ${error}`, own))
  // Accept a map that lists any node of this node's configuration file: this node's own name may be missing, if it
  // replaces a removed member. The file's first node is stricter: the map must list its own name, or have the cluster
  // id that it learned from other nodes (`record.contender`).
  const known = setup.role === 'first-listed' ? [setup.ownName] : setup.names
  const isExpected =
    own !== undefined ||
    state.phase.kind === 'joining' ||
    state.phase.kind === 'gathering' ||
    map.clusterId === state.record.contender ||
    known.some((name) => memberByName(map, name) !== undefined)
  const reason = `the map of cluster ${map.clusterId} does not name ${known.join(', ')}`
  if (!isExpected) return rejected(reject(peer, 'configuration_differs', reason, own))
  return {
    state: { record: state.record, phase: { kind: 'member', clusterId: map.clusterId } },
    effects: [{ kind: 'adopt', map }]
  }
}
