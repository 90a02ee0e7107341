import type { Mutant } from '../mutant.js'

const common = {
  area: 'membership',
  file: 'src/node/peers/seed-resolver.ts',
  scenarioKind: 'names',
  seedsMax: 30,
  liveness: true
} as const

/** Planted bugs in how nodes discover each other through a DNS name. */
export const nameMutants: readonly Mutant[] = [
  {
    ...common,
    id: 'stale-lookup-kept',
    about: 'Once a name has resolved to addresses, later DNS responses are ignored.',
    breaks: 'a cluster comes back after all its addresses have changed',
    find: 'queried.multiaddrs = [',
    replace: 'if (queried.multiaddrs.length === 0) queried.multiaddrs = ['
  },
  {
    ...common,
    id: 'name-means-one-address',
    about: 'Only the first address of a name counts, even if it is dead or the own one.',
    breaks: 'a name stands for all its addresses',
    find: '.slice(0, SOURCE_ADDRESSES_MAX)',
    replace: '.slice(0, Math.min(1, SOURCE_ADDRESSES_MAX))'
  },
  {
    ...common,
    id: 'failed-name-not-retried',
    about: 'A name is not resolved again after the name server has failed once.',
    breaks: 'nodes find each other once the name server is back',
    find: 'queried.queriedMs = nowMs',
    replace: 'if (error === undefined) queried.queriedMs = nowMs'
  }
]
