import type { Mutant } from '../mutant.js'

const COMMON = {
  area: 'map',
  breaks: 'every member reports a second cluster for as long as it is there',
  file: 'src/node/peers/duplicate-cluster-detector.ts',
  scenario: 'two-clusters',
  seedsMax: 1,
  liveness: true
} as const

/**
 * Bugs that keep a node from reporting that it has seen a second cluster. They are planted to test whether the
 * simulator finds them.
 */
export const otherClusterMutants: readonly Mutant[] = [
  {
    ...COMMON,
    id: 'non-member-at-an-address-not-examined',
    about: "The cluster id of an unexpected peer at a member's address is not checked.",
    find: 'if (!this.#node.transport.isConnected(peer)) this.#examine(peer)',
    replace: 'if (this.#node.transport.isConnected(peer)) this.#examine(peer)'
  },
  {
    ...COMMON,
    id: 'sightings-not-passed-on',
    about: 'Only the members that have met the other cluster know of it.',
    find: 'if (sightings.length === 0) return',
    replace: 'if (sightings.length >= 0) return'
  },
  {
    ...COMMON,
    id: 'other-cluster-not-dialled-again',
    about: 'A second cluster is not dialled again, so its warning expires while it still runs.',
    find: 'const DIAL_AFTER_MS = 25_000',
    replace: 'const DIAL_AFTER_MS = 250_000'
  },
  {
    ...COMMON,
    id: 'hearsay-renews-a-sighting',
    about: 'A sighting that a member tells of counts as new, so the members keep it alive for ever.',
    find: 'seenMs: nowMs - agoMs',
    replace: 'seenMs: nowMs'
  }
]
