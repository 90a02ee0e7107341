import { assert, unreachable, type ClusterId, type PeerId } from '../../base/index.js'
import { validateClusterMap, type RejectionCode } from '../../../protocols/cluster/index.js'
import { refuse, requestMap, send } from './founding-effects.js'
import { NOT_GATHERED, stepGathering } from './founding-expected.js'
import { describeDifference } from './founding-report.js'
import type {
  FoundingEffect,
  FoundingInput,
  FoundingRecord,
  FoundingSetup,
  FoundingState,
  FoundingStep,
  FoundingStored
} from './founding-types.js'
import { beginProposing, stepProposing } from './founding-proposer.js'
import { memberByName } from './lookup.js'
import { foundMap } from './map.js'

type Input<Kind extends FoundingInput['kind']> = Extract<FoundingInput, { readonly kind: Kind }>

/**
 * Bootstrapping is how the nodes listed in a configuration file agree on a cluster id and the first cluster map: the
 * first-listed node proposes an id, and the others accept it.
 * Returns the state in which this node starts: the node waits for a cluster to be bootstrapped, bootstraps one, joins
 * one, or already belongs to one.
 */
export function startFounding(setup: FoundingSetup, stored: FoundingStored, nowMs: number): FoundingStep {
  const { record } = stored
  const promise = record.accepted ?? record.contender
  const { role, names, ownName, ownPeer } = setup
  assert(role === 'joiner' || names.includes(ownName), 'this node is not listed in the configuration file')
  assert(
    role !== 'first-listed' || names[0] === ownName,
    'a node with the role first-listed must come first in the configuration file'
  )
  const at = (phase: FoundingState['phase']): FoundingStep => ({ state: { record, phase }, effects: [] })
  if (stored.clusterId !== undefined) return at({ kind: 'member', clusterId: stored.clusterId })
  if (role === 'joiner') return at({ kind: 'joining' })
  const isAlone = role === 'lone' || (role === 'first-listed' && names.length === 1)
  if (promise !== undefined && (role === 'named' || isAlone)) return at({ kind: 'promised', clusterId: promise })
  switch (role) {
    case 'expecting':
      // A promise that was made during an earlier start with a configuration file remains binding.
      return at(
        promise === undefined || promise === record.promised?.map.clusterId
          ? NOT_GATHERED
          : { kind: 'promised', clusterId: promise }
      )
    case 'named':
      return at({ kind: 'waiting' })
    case 'lone':
      return foundAlone(setup, record)
    case 'first-listed':
      if (isAlone) return foundAlone(setup, record)
      return record.proposed === undefined
        ? at({ kind: 'waiting' })
        : { state: beginProposing(record, record.proposed, nowMs), effects: [] }
    default:
      return unreachable(role)
  }

  function foundAlone(plan: FoundingSetup, promises: FoundingRecord): FoundingStep {
    const clusterId = promises.proposed ?? plan.freshClusterId
    const map = foundMap({
      ...plan,
      clusterId,
      bound: new Map([[ownName, ownPeer]]),
      zones: new Map([[ownName, plan.ownZones]])
    })
    return { state: { record: promises, phase: { kind: 'member', clusterId } }, effects: [{ kind: 'bootstrap', map }] }
  }
}

/**
 * Handles one input. Inputs must be passed in the order of their arrival. Messages may be lost, duplicated or late;
 * none of them causes an exception.
 */
export function stepFounding(
  setup: FoundingSetup,
  state: FoundingState,
  input: FoundingInput,
  nowMs: number
): FoundingStep {
  if (input.kind === 'status' || input.kind === 'absence' || input.kind === 'blocker')
    return state.phase.kind === 'gathering'
      ? stepGathering(setup, state.record, state.phase, input)
      : { state, effects: [] }
  const proposed = stepProposing(setup, state, input, nowMs)
  if (proposed !== undefined) return proposed
  switch (input.kind) {
    case 'hello':
      return { state, effects: answerHello(setup, state, input) }
    case 'proposal':
      return answerProposal(setup, state, input)
    case 'acceptance':
      return { state, effects: answerLateAcceptance(state, input) }
    case 'map':
      return considerMap(setup, state, input)
    case 'rejection':
      return considerRefusal(setup, state, input, nowMs)
    case 'tick':
      return { state, effects: [] }
    default:
      return unreachable(input)
  }
}

function refuseForeign(peer: PeerId, own: ClusterId, other: ClusterId): FoundingEffect {
  return refuse(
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
function settledClusterId({ phase }: FoundingState): ClusterId | undefined {
  return phase.kind === 'member' || phase.kind === 'promised' ? phase.clusterId : undefined
}

function answerHello(
  setup: FoundingSetup,
  state: FoundingState,
  { peer, clusterName, clusterId }: Input<'hello'>
): FoundingEffect[] {
  const own = settledClusterId(state)
  if (clusterName !== setup.clusterName) {
    return [
      refuse(
        peer,
        'foreign_cluster',
        `this node is configured for cluster "${setup.clusterName}", not "${clusterName}"`,
        own
      )
    ]
  }
  if (clusterId === undefined) return []
  if (own !== undefined && clusterId !== own) return [refuseForeign(peer, own, clusterId)]
  if (state.phase.kind === 'member') return []
  return [requestMap(peer)]
}

function answerProposal(
  setup: FoundingSetup,
  state: FoundingState,
  { peer, name, clusterId, configuration, supersedes }: Input<'proposal'>
): FoundingStep {
  const refused = (code: RejectionCode, reason: string, own?: ClusterId): FoundingStep => ({
    state,
    effects: [refuse(peer, code, reason, own)]
  })
  const own = settledClusterId(state)
  if (state.phase.kind === 'member') return refused('bootstrap_rejected', `this node belongs to cluster ${own}`, own)
  if (setup.role === 'joiner' || setup.role === 'lone')
    return refused('bootstrap_rejected', 'this node was told to join a cluster, not to bootstrap one')
  if (setup.role === 'expecting')
    return refused('bootstrap_rejected', 'this node was started with --expect, not with the configuration file')
  if (configuration !== setup.configuration) {
    return refused(
      'configuration_differs',
      `the cluster sections differ: ${describeDifference(setup.configuration, configuration)}`
    )
  }
  if (setup.role === 'first-listed')
    return refused('name_taken', `this node is ${setup.ownName}, the first-listed, itself`)
  if (name !== setup.names[0])
    return refused('bootstrap_rejected', `only ${setup.names[0]}, the first-listed, may found the cluster, not ${name}`)
  const isOther = own !== undefined && own !== clusterId
  if (isOther && own !== supersedes)
    return refused('bootstrap_rejected', `this node accepted cluster ${own} before`, own)
  const record = { ...state.record, accepted: clusterId, contender: isOther ? own : state.record.contender }
  return {
    state: { record, phase: { kind: 'promised', clusterId } },
    effects: [{ kind: 'persist', record }, send(peer, { kind: 'bootstrap-accept', clusterId })]
  }
}

/**
 * Handles an acceptance that came too late for the peer to be in the first map. The peer gets the map, and will then
 * request membership.
 */
function answerLateAcceptance(state: FoundingState, { peer, clusterId }: Input<'acceptance'>): FoundingEffect[] {
  const { phase } = state
  return phase.kind === 'member' && phase.clusterId === clusterId
    ? [{ kind: 'offer-map', peer }]
    : withdraw(state, peer, clusterId)
}

/**
 * Tells a peer that `clusterId`, which the peer has accepted, will never be bootstrapped. This node can be sure of that
 * in two cases: it proposed `clusterId` but belongs to another cluster, or it has bootstrapped another cluster itself.
 */
function withdraw({ record, phase }: FoundingState, peer: PeerId, clusterId: ClusterId): FoundingEffect[] {
  if (
    phase.kind !== 'member' ||
    phase.clusterId === clusterId ||
    (record.proposed !== clusterId && record.proposed !== phase.clusterId)
  )
    return []
  return [
    refuse(
      peer,
      'bootstrap_withdrawn',
      `cluster ${clusterId} will not be bootstrapped: this node belongs to cluster ${phase.clusterId}`,
      clusterId
    )
  ]
}

/**
 * Handles a rejection. If it says that the proposer has withdrawn the cluster id that this node accepted, this node
 * clears its acceptance.
 */
function considerRefusal(
  setup: FoundingSetup,
  state: FoundingState,
  { peer, name, code, clusterId, isFounded }: Input<'rejection'>,
  nowMs: number
): FoundingStep {
  if (clusterId === undefined) return { state, effects: [] }
  if (code !== 'bootstrap_withdrawn')
    return { state, effects: isFounded === true ? [] : withdraw(state, peer, clusterId) }
  const isPromise = state.phase.kind === 'promised' && state.phase.clusterId === clusterId && name === setup.names[0]
  if (!isPromise || setup.role !== 'named') return { state, effects: [] }
  const { accepted, contender } = state.record
  const record = {
    ...state.record,
    accepted: accepted === clusterId ? undefined : accepted,
    contender: contender === clusterId ? undefined : contender
  }
  return {
    state: startFounding(setup, { record, clusterId: undefined }, nowMs).state,
    effects: [{ kind: 'persist', record }, requestMap(peer)]
  }
}

function considerMap(setup: FoundingSetup, state: FoundingState, { peer, map }: Input<'map'>): FoundingStep {
  const refused = (effect: FoundingEffect): FoundingStep => ({ state, effects: [effect] })
  const own = settledClusterId(state)
  if (own !== undefined && map.clusterId !== own) return refused(refuseForeign(peer, own, map.clusterId))
  if (state.phase.kind === 'member') return { state, effects: [] }
  const problem = validateClusterMap(map)
  if (problem !== undefined) return refused(refuse(peer, 'configuration_differs', `the map is wrong: ${problem}`, own))
  // The map may lack this node's name, if this node replaces a member that was removed. The node then recognises its
  // cluster by the other names in the configuration file. The first-listed node does not need these names: it learns
  // the cluster's id from the handshakes of the other nodes, and stores that id in `record.contender`.
  const known = setup.role === 'first-listed' ? [setup.ownName] : setup.names
  const isExpected =
    own !== undefined ||
    state.phase.kind === 'joining' ||
    state.phase.kind === 'gathering' ||
    map.clusterId === state.record.contender ||
    known.some((name) => memberByName(map, name) !== undefined)
  if (!isExpected)
    return refused(
      refuse(
        peer,
        'configuration_differs',
        `the map of cluster ${map.clusterId} does not name ${known.join(', ')}`,
        own
      )
    )
  return {
    state: { record: state.record, phase: { kind: 'member', clusterId: map.clusterId } },
    effects: [{ kind: 'adopt', map }]
  }
}
