import { assert, type ClusterId, type NodeName, type PeerId } from '../../base/index.ts'
import type { BootstrapRecord } from '../../../protocols/disk/index.ts'
import { requestMap, send } from './bootstrap-effects.ts'
import { createInitialMap } from './map.ts'
import {
  BOOTSTRAP_GRACE_MS,
  PROPOSAL_RETRY_MS,
  type BootstrapEffect,
  type BootstrapInput,
  type BootstrapPhase,
  type BootstrapSetup,
  type BootstrapState,
  type BootstrapStep,
  type ExpectingInput
} from './bootstrap-types.ts'

type Proposing = Extract<BootstrapPhase, { readonly kind: 'proposing' }>
type Settled = Extract<BootstrapPhase, { readonly kind: 'promised' | 'joining' | 'gathering' | 'member' }>

/** Whether a node in this phase can no longer propose a new cluster: it has accepted, is joining or belongs to one. */
function isSettled(phase: BootstrapPhase): phase is Settled {
  return phase.kind !== 'waiting' && phase.kind !== 'proposing'
}

export function beginProposing(record: BootstrapRecord, clusterId: ClusterId, nowMs: number): BootstrapState {
  return {
    record,
    phase: {
      kind: 'proposing',
      clusterId,
      introduced: new Map(),
      acceptances: new Map(),
      promised: new Map(),
      majorityAtMs: undefined,
      resendAtMs: nowMs + PROPOSAL_RETRY_MS
    }
  }
}

/**
 * How many of the other nodes in the configuration file have to accept the new cluster. Normally a majority is enough.
 * If a rival cluster was proposed earlier, all of them have to accept, because the rival might have been bootstrapped
 * with some of them. A node that accepts the new cluster does not belong to the rival, and never will. So once all have
 * accepted, there is no second cluster.
 */
export function acceptancesNeeded(setup: BootstrapSetup, { accepted, contender }: BootstrapRecord): number {
  const others = setup.names.length - 1
  return accepted === undefined && contender === undefined ? Math.floor(others / 2) + 1 : others
}

/**
 * Handles an input on the proposer: the first node in the configuration file, which proposes a cluster id to the others
 * and bootstraps the cluster when enough of them have accepted. Applies only while this node can still bootstrap a
 * cluster.
 * @returns the next step, or undefined if the input has to be handled as on any other node
 */
export function stepProposing(
  setup: BootstrapSetup,
  state: BootstrapState,
  input: Exclude<BootstrapInput, ExpectingInput>,
  nowMs: number
): BootstrapStep | undefined {
  const { phase } = state
  if (setup.role !== 'first-listed' || isSettled(phase)) return undefined
  if (input.kind === 'tick') return phase.kind === 'proposing' ? resendProposals(setup, state, phase, nowMs) : undefined
  if (input.name === setup.ownName || !setup.names.includes(input.name)) return undefined
  switch (input.kind) {
    case 'hello':
      if (input.clusterName !== setup.clusterName) return undefined
      return input.clusterId === undefined
        ? onHello(setup, state, input, nowMs)
        : contend(state, input.peer, input.clusterId)
    case 'acceptance':
      if (phase.kind === 'proposing' && input.clusterId === phase.clusterId)
        return accept(setup, state, phase, input, nowMs)
      return contend(state, input.peer, input.clusterId)
    case 'rejection':
      return input.clusterId === undefined || !PROVING_CODES.has(input.code)
        ? undefined
        : supersede(setup, state, input.peer, input.clusterId)
    default:
      return undefined
  }
}

/**
 * Rejection codes that prove that a rival cluster exists or was proposed. A rejection with such a code names the
 * cluster that the rejecting node belongs to, or has accepted.
 */
const PROVING_CODES: ReadonlySet<string> = new Set(['bootstrap_rejected', 'foreign_cluster'])

/**
 * Called when a node that is listed in the configuration file has connected, and belongs to no cluster. Proposes the
 * new cluster to that node. The cluster's id is durable before it is first sent.
 */
function onHello(
  setup: BootstrapSetup,
  state: BootstrapState,
  { peer, name }: { readonly peer: PeerId; readonly name: NodeName },
  nowMs: number
): BootstrapStep {
  const clusterId = state.phase.kind === 'proposing' ? state.phase.clusterId : setup.freshClusterId
  const record = { ...state.record, proposed: clusterId }
  const { phase } = state.phase.kind === 'proposing' ? { phase: state.phase } : beginProposing(record, clusterId, nowMs)
  assert(phase.kind === 'proposing', 'a peer is only sent a proposal while this node proposes')
  return {
    state: { record, phase: { ...phase, introduced: withName(phase.introduced, name, peer) } },
    effects: [{ kind: 'persist', record }, propose(setup, phase, peer), { kind: 'wake', atMs: phase.resendAtMs }]
  }
}

function propose(setup: BootstrapSetup, { clusterId, promised }: Proposing, peer: PeerId): BootstrapEffect {
  return send(peer, {
    kind: 'bootstrap-propose',
    clusterId,
    configuration: setup.configuration,
    supersedes: promised.get(peer)
  })
}

function accept(
  setup: BootstrapSetup,
  state: BootstrapState,
  phase: Proposing,
  { peer, name, zones }: BootstrapInput & { readonly kind: 'acceptance' },
  nowMs: number
): BootstrapStep {
  const acceptances = withName(phase.acceptances, name, peer)
  const isMajority = acceptances.size >= acceptancesNeeded(setup, state.record)
  const majorityAtMs = isMajority ? (phase.majorityAtMs ?? nowMs) : undefined
  return bootstrapOrWait(
    setup,
    state,
    { ...phase, acceptances, majorityAtMs, ...(zones && { zones: new Map(phase.zones).set(name, zones) }) },
    nowMs
  )
}

function resendProposals(setup: BootstrapSetup, state: BootstrapState, phase: Proposing, nowMs: number): BootstrapStep {
  if (nowMs < phase.resendAtMs) return bootstrapOrWait(setup, state, phase, nowMs)
  const unacknowledged = [...phase.introduced].filter(([name, peer]) => phase.acceptances.get(name) !== peer)
  const next = bootstrapOrWait(setup, state, { ...phase, resendAtMs: nowMs + PROPOSAL_RETRY_MS }, nowMs)
  if (isSettled(next.state.phase) || unacknowledged.length === 0) return next
  const proposals = unacknowledged.map(([, peer]) => propose(setup, phase, peer))
  return { state: next.state, effects: [{ kind: 'persist', record: state.record }, ...proposals, ...next.effects] }
}

/**
 * Bootstraps the cluster once all other nodes have accepted this node's bootstrap proposal, or once enough have and the
 * grace period for the rest is over. The nodes that have accepted are members in the first cluster map.
 */
function bootstrapOrWait(setup: BootstrapSetup, state: BootstrapState, phase: Proposing, nowMs: number): BootstrapStep {
  const { clusterId, acceptances, majorityAtMs } = phase
  const graceEndMs = majorityAtMs === undefined ? Infinity : majorityAtMs + BOOTSTRAP_GRACE_MS
  if (acceptances.size < setup.names.length - 1 && nowMs < graceEndMs) {
    return {
      state: { record: state.record, phase },
      effects: [{ kind: 'wake', atMs: Math.min(graceEndMs, phase.resendAtMs) }]
    }
  }
  const map = createInitialMap({
    ...setup,
    clusterId,
    bound: new Map([[setup.ownName, setup.ownPeer], ...acceptances]),
    zones: new Map([[setup.ownName, setup.ownZones], ...(phase.zones ?? [])])
  })
  return {
    state: { record: state.record, phase: { kind: 'member', clusterId } },
    effects: [
      { kind: 'bootstrap', map },
      ...[...acceptances.values()].map((peer): BootstrapEffect => ({ kind: 'offer-map', peer }))
    ]
  }
}

/**
 * Records that a rival cluster exists or was proposed. This node can come across a rival after losing its disk or
 * starting too late. It joins the rival if it receives the rival's cluster map. Otherwise it bootstraps its own
 * cluster, but not before all other nodes have accepted its proposal.
 */
function contend(state: BootstrapState, peer: PeerId, contender: ClusterId): BootstrapStep {
  const { phase } = state
  const record = { ...state.record, contender }
  return {
    state: { record, phase: phase.kind === 'proposing' ? { ...phase, majorityAtMs: undefined } : phase },
    effects: [{ kind: 'persist', record }, requestMap(peer)]
  }
}

/**
 * Handles a peer that has accepted the bootstrap proposal of another cluster (`accepted`), or belongs to that cluster.
 * Proposes this node's cluster to the peer as a replacement. The peer rejects this only if it is already a member of
 * the other cluster.
 */
function supersede(setup: BootstrapSetup, state: BootstrapState, peer: PeerId, accepted: ClusterId): BootstrapStep {
  const step = contend(state, peer, accepted)
  const { record, phase } = step.state
  if (phase.kind !== 'proposing' || phase.clusterId === accepted || phase.promised.get(peer) === accepted) return step
  const next: Proposing = { ...phase, promised: new Map([...phase.promised, [peer, accepted]]) }
  return { state: { record, phase: next }, effects: [...step.effects, propose(setup, next, peer)] }
}

/** Adds a name and its peer. Any earlier entry with the same name or the same peer is removed. */
function withName(peers: ReadonlyMap<NodeName, PeerId>, name: NodeName, peer: PeerId): ReadonlyMap<NodeName, PeerId> {
  return new Map([
    ...[...peers].filter(([otherName, otherPeer]) => otherName !== name && otherPeer !== peer),
    [name, peer]
  ])
}
