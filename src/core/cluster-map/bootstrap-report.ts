import { unreachable } from '../../base/index.ts'
import type { BootstrapRecord } from '../../../protocols/disk/index.ts'
import { assess, expectedOf, hasQuorums, withUniqueNames } from './bootstrap-expected.ts'
import { acceptancesNeeded } from './bootstrap-proposer.ts'
import type { BootstrapSetup, BootstrapState, ExpectingPhase } from './bootstrap-types.ts'

/** Says in words how many other nodes have to accept a proposal to bootstrap the cluster: "2 of the 3 other nodes". */
function describeRequiredAcceptances(setup: BootstrapSetup, record: BootstrapRecord): string {
  const others = setup.names.length - 1
  const needed = acceptancesNeeded(setup, record)
  if (needed < others) return `${needed} of the ${others} other nodes`
  return others === 1 ? 'the other node' : others === 2 ? 'both other nodes' : `all ${others} other nodes`
}

/** Tells operators what a node that has no cluster map yet is waiting for. Empty if the node has a map. */
export function describeBootstrap(setup: BootstrapSetup, { phase, record }: BootstrapState): string {
  const [first] = setup.names
  switch (phase.kind) {
    case 'waiting':
      return setup.role === 'first-listed'
        ? `no other node of the configuration has connected yet; bootstrapping the cluster needs ${describeRequiredAcceptances(setup, record)}`
        : `waiting for ${first}, the first-listed node, to bootstrap the cluster`
    case 'proposing': {
      const missing = setup.names.filter((name) => name !== setup.ownName && !phase.acceptances.has(name))
      const why =
        record.contender === undefined
          ? ''
          : `, since another cluster, ${record.contender}, was proposed earlier and may have been bootstrapped`
      return `bootstrapping cluster ${phase.clusterId} needs ${describeRequiredAcceptances(setup, record)}${why}; accepted so far: ${phase.acceptances.size}, missing: ${missing.join(', ')}`
    }
    case 'promised': {
      const bootstrapMember = first === undefined || first === setup.ownName ? 'the node that bootstraps it' : first
      return `accepted cluster ${phase.clusterId}; waiting for its map. If this takes long, start ${bootstrapMember}, or empty this node's data directory if that cluster was never used`
    }
    case 'gathering':
      return describeExpecting(setup, record, phase)
    case 'joining':
      return 'waiting for the map of the cluster to join'
    case 'member':
      return ''
    default:
      return unreachable(phase)
  }
}

/** The most discovered nodes that a report lists by name. */
const NAMES_SHOWN_MAX = 10

function describeExpecting(setup: BootstrapSetup, record: BootstrapRecord, phase: ExpectingPhase): string {
  const bootstrapPeers = [...phase.bootstrapPeers.values()]
  const counted = withUniqueNames(setup, bootstrapPeers)
  const names = [`${setup.ownName} (this node)`, ...counted.map(({ name }) => name).sort()]
  const expected = expectedOf(setup)
  const missing = expected - names.length
  const shown = names.slice(0, NAMES_SHOWN_MAX).join(', ') + (names.length > NAMES_SHOWN_MAX ? ', …' : '')
  const { blocker, isStranded } = assess(setup, record, phase)
  const duplicate = bootstrapPeers.find((bootstrapPeer) => !counted.includes(bootstrapPeer))
  const hindered = bootstrapPeers.find(({ status }) => status.blocker !== '')
  const stranded = bootstrapPeers.filter(({ status }) => status.isStranded).map(({ name }) => name)
  return [
    `waiting to bootstrap a cluster of ${expected}: found ${shown}; ${missing > 0 ? missing : 'none'} missing`,
    duplicate === undefined ? '' : `two nodes are named ${duplicate.name}, and count as one: give each its own --name`,
    blocker === '' && hindered !== undefined ? `${hindered.name} says: ${hindered.status.blocker}` : blocker,
    isStranded ? describeStranded(setup, record, phase) : '',
    isStranded || stranded.length === 0
      ? ''
      : `an interrupted bootstrap binds ${stranded.join(', ')}, whose log says what to do`
  ]
    .filter((part) => part !== '')
    .join('; ')
}

function describeStranded(
  { ownPeer }: BootstrapSetup,
  { promised }: BootstrapRecord,
  { bootstrapPeers }: ExpectingPhase
): string {
  if (promised === undefined) return ''
  const { map, promises } = promised
  const gone = promises
    .filter(({ proposer }) => !bootstrapPeers.has(proposer))
    .map(({ proposer }) => map.members.find(({ peer }) => peer === proposer)?.name ?? proposer)
    .join(', ')
  const what = `this node has agreed to bootstrap cluster ${map.clusterId} with ${gone}, which is gone and may have bootstrapped it`
  return hasQuorums(map, new Set([ownPeer, ...bootstrapPeers.keys()]))
    ? `${what}: start ${gone} again, or a new node in its place`
    : `${what}: start the nodes of that cluster again (${map.members.map(({ name }) => name).join(', ')}). If their disks are permanently lost, stop this node, empty its data directory, which holds no keys yet, and start it again`
}

const EXCERPT_LENGTH = 40

/** The first difference between two texts, with a short excerpt of each. */
export function describeDifference(own: string, other: string): string {
  let at = 0
  while (at < own.length && own[at] === other[at]) at++
  const excerpt = (text: string): string =>
    text.length <= at ? 'nothing more' : JSON.stringify(text.slice(at, at + EXCERPT_LENGTH))
  const before = own.slice(Math.max(0, at - EXCERPT_LENGTH), at)
  return `after ${JSON.stringify(before)}, here ${excerpt(own)}, there ${excerpt(other)}`
}
