import { unreachable } from '../../base/index.js'
import { acceptancesNeeded } from './founding-proposer.js'
import type { FoundingRecord, FoundingSetup, FoundingState } from './founding-types.js'

/** Says in words how many other nodes have to accept a proposal to found the cluster: "2 of the 3 other nodes". */
function describeElectorate(setup: FoundingSetup, record: FoundingRecord): string {
  const others = setup.names.length - 1
  const needed = acceptancesNeeded(setup, record)
  if (needed < others) return `${needed} of the ${others} other nodes`
  return others === 1 ? 'the other node' : others === 2 ? 'both other nodes' : `all ${others} other nodes`
}

/** Tells operators what a node that has no cluster map yet is waiting for. Empty if the node has a map. */
export function describeFounding(setup: FoundingSetup, { phase, record }: FoundingState): string {
  const [first] = setup.names
  switch (phase.kind) {
    case 'waiting':
      return setup.role === 'first-listed'
        ? `no other node of the configuration has connected yet; founding the cluster needs ${describeElectorate(setup, record)}`
        : `waiting for ${first}, the first-listed node, to found the cluster`
    case 'proposing': {
      const missing = setup.names.filter((name) => name !== setup.ownName && !phase.acceptances.has(name))
      const why =
        record.contender === undefined
          ? ''
          : `, since another cluster, ${record.contender}, was proposed earlier and may have been founded`
      return `founding cluster ${phase.clusterId} needs ${describeElectorate(setup, record)}${why}; accepted so far: ${phase.acceptances.size}, missing: ${missing.join(', ')}`
    }
    case 'promised': {
      const founder = first === undefined || first === setup.ownName ? 'the node that founds it' : first
      return `accepted cluster ${phase.clusterId}; waiting for its map. If this takes long, start ${founder}, or empty this node's data directory if that cluster was never used`
    }
    case 'joining':
      return 'waiting for the map of the cluster to join'
    case 'member':
      return ''
    default:
      return unreachable(phase)
  }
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
