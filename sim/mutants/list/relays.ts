import type { Mutant } from '../mutant.js'

const ROUTES = 'src/node/peers/relay-manager.ts'

/** Bugs in what nodes behind NAT decide and report. They are planted to test whether the simulator finds them. */
export const relayMutants: readonly Mutant[] = [
  {
    id: 'reserves-only-when-relayed',
    area: 'routing',
    about: 'A node makes reservations only once it has a relayed connection, so the first one never comes about.',
    breaks: 'all replicas are current behind NAT',
    file: ROUTES,
    find: 'if (isAnyOutOfReach || relayed.length > 0)',
    replace: 'if (relayed.length > 0)',
    scenarioKind: 'relays',
    seedsMax: 5,
    liveness: true
  },
  {
    id: 'relays-never-rotate',
    area: 'routing',
    about: 'A node keeps its first relays, even if they share its home.',
    breaks: 'members that both reach a third one are connected',
    file: ROUTES,
    find: 'Math.floor(nowMs / ROTATE_EVERY_MS)',
    replace: 'Math.floor(0 / ROTATE_EVERY_MS)',
    scenario: 'crowded-homes',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'gossip-keeps-an-old-map',
    area: 'routing',
    about:
      'A hidden node keeps its old map as long as gossip says that the voters run, and so never learns of its relay.',
    breaks: 'members that both reach a third one are connected',
    file: 'src/node/cluster/map-trust.ts',
    find: '(this.#hasQuorum && this.#events.isMajorityConnected(map.systemVoters))',
    replace: 'this.#hasQuorum',
    scenario: 'relay-admitted-meanwhile',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'tolerance-forgets-relays',
    area: 'routing',
    about: 'The only relay counts as a node that may fail.',
    breaks: 'the reported tolerance is true',
    file: ROUTES,
    find: 'Math.max(0, possibleRelays.length - 1)',
    replace: 'possibleRelays.length',
    scenarioKind: 'relays',
    seedsMax: 5
  },
  {
    id: 'housemate-counts-as-relay',
    area: 'routing',
    about: 'A member that only one end of a pair reaches counts as a possible relay.',
    breaks: 'the reported tolerance is true',
    file: ROUTES,
    find: 'ofOther.filter((each) => reached.has(each))',
    replace: '[...new Set([...ofOther, ...reached])]',
    scenarioKind: 'relays',
    seedsMax: 20
  }
]
