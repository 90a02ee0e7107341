import type { Mutant } from '../mutant.ts'

/**
 * Bugs in the bootstrap of a cluster, and in the cluster map (the replicated list of members and partitions). They are
 * planted in the code to test whether the simulator finds them.
 */
export const mapMutants: readonly Mutant[] = [
  {
    id: 'rolled-out-edit-counts-again',
    area: 'map',
    about:
      'An edit of the configuration file counts as a new request to change the setting on every node that is restarted with the edited file.',
    breaks: 'rolling out an edit does not undo a later command',
    file: 'src/core/cluster-map/setting-decisions.ts',
    find: 'positionOf(earlier) >= positionOf(value)',
    replace: 'positionOf(earlier) + requests.length >= positionOf(value)',
    seedsMax: 100,
    scenarioKind: 'edits'
  },
  {
    id: 'second-replica-does-not-vote',
    area: 'map',
    about: 'The second of two replicas is a learner.',
    breaks: 'an acknowledged write is on two disks whenever a partition has two replicas',
    file: 'src/core/cluster-map/group-roles.ts',
    find: 'replicas.length === 2 ? replicas',
    replace: 'replicas.length === 0 ? replicas',
    scenario: 'one-of-two-lost',
    seedsMax: 1
  },
  {
    id: 'departure-not-stored',
    area: 'map',
    about: 'A node does not store that it has left its cluster.',
    breaks: 'a node that has left does not join again by a restart',
    file: 'src/node/cluster/cluster.ts',
    find: 'if (!isRevoked(map, this.#node.options.peer))',
    replace: 'if (isRevoked(map, this.#node.options.peer))',
    scenario: 'leave-beside-a-broken-link',
    seedsMax: 5
  }
]
