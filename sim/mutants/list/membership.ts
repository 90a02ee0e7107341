import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

/**
 * Bugs in the failure detector and the gossip about members. They are planted to test whether the simulator finds them.
 */
export const membershipMutants: readonly Mutant[] = [
  {
    id: 'suspicion-never-refuted',
    area: 'membership',
    about: 'A node that learns that it is suspected does not refute that, and the others consider it dead for ever.',
    breaks: 'after healing all nodes consider each other alive',
    file: 'src/core/membership/local-view.ts',
    find: 'this.own.refute(statement)',
    replace: '',
    seedsMax: 100,
    liveness: true
  },
  {
    id: 'incarnation-not-compared',
    area: 'membership',
    about: 'A refutation does not override the suspicion that it refutes.',
    breaks: 'after healing all nodes consider each other alive',
    file: 'src/core/membership/precedence.ts',
    find: 'return a.generation - b.generation || a.incarnation - b.incarnation || ',
    replace: 'return a.generation - b.generation || ',
    seedsMax: 100,
    liveness: true
  },
  {
    id: 'dead-never-knocked-at-again',
    area: 'membership',
    about: 'Dead members are not pinged any more, and their handshakes are ignored when they come back.',
    breaks: 'after healing all nodes consider each other alive',
    file: 'src/core/membership/view-exchange.ts',
    find: lines(
      'this.#reconnectAmong(list.absent().map(({ record }) => record.peer))',
      '    this.#reconnectAmong(addressBook.peers())'
    ),
    replace: 'if (list.presentCount < 0) this.#reconnectAmong(addressBook.peers())',
    more: [
      {
        file: 'src/core/membership/view-exchange.ts',
        find: 'if (this.#view.list.isPresent(peer) || this.#pending.has(peer)) return',
        replace: 'if (this.#view.list.get(peer) !== undefined || this.#pending.has(peer)) return'
      }
    ],
    scenario: 'disruptive-server',
    seedsMax: 200,
    liveness: true
  },
  {
    id: 'probe-acks-ignored',
    area: 'membership',
    about: 'Probe acks are ignored: all members are suspected all the time.',
    breaks: 'no member that responds is declared dead',
    file: 'src/core/membership/failure-detector.ts',
    find: lines('this.#probes.delete(sequence)', '    this.#health.improve()'),
    replace: 'this.#health.improve()',
    seedsMax: 100,
    liveness: true
  },
  {
    id: 'generation-not-compared',
    area: 'membership',
    about: 'The news that a node has restarted does not override the news that its previous process is dead.',
    breaks: 'after healing all nodes consider each other alive',
    file: 'src/core/membership/precedence.ts',
    find: 'return a.generation - b.generation || a.incarnation - b.incarnation || ',
    replace: 'return a.incarnation - b.incarnation || ',
    seedsMax: 100,
    liveness: true
  }
]
