import type { Mutant } from '../mutant.js'

/**
 * Bugs in the bootstrap of a cluster, and in the cluster map (the replicated list of members and partitions). They are
 * planted in the code to test whether the simulator finds them.
 */
export const mapMutants: readonly Mutant[] = [
  {
    id: 'every-named-node-bootstraps',
    area: 'map',
    about: 'Every node that the configuration names bootstraps a cluster of its own.',
    breaks: 'one configuration is one cluster',
    file: 'src/core/cluster-map/bootstrap.ts',
    find: "return at({ kind: 'waiting' })",
    replace: 'return bootstrapAlone(setup, record)',
    seedsMax: 5,
    liveness: true
  },
  {
    id: 'bootstraps-with-a-minority',
    area: 'map',
    about: 'The first-listed node bootstraps the cluster alone, without the agreement of the others.',
    breaks: 'a node that bootstrapped the cluster and then lost its disk does not start a second cluster',
    file: 'src/core/cluster-map/bootstrap.ts',
    find: 'if (isAlone) return bootstrapAlone(setup, record)',
    replace: 'if (names.length >= 1) return bootstrapAlone(setup, record)',
    seedsMax: 200
  },
  {
    id: 'wiped-node-keeps-its-seat',
    area: 'map',
    about: 'A node that has lost its disk gets its previous member id, and votes.',
    breaks: 'an acknowledged write survives',
    file: 'src/core/cluster-map/map-commands.ts',
    find: 'if (member.peer !== undefined) return reject(',
    replace: 'if (member.peer !== undefined && member.id < 0) return reject(',
    more: [
      {
        file: 'src/node/cluster/admission.ts',
        find: 'holder?.peer !== undefined && holder.peer !== peer',
        replace: 'holder?.peer !== undefined && holder.peer !== peer && holder.id < 0'
      }
    ],
    scenario: 'wiped-disk',
    seedsMax: 20
  },
  {
    id: 'map-epochs-compared-backwards',
    area: 'map',
    about: 'The older of two maps is accepted: nodes do not learn of members that joined later.',
    breaks: 'a node that starts late becomes a member',
    file: 'src/node/cluster/cluster.ts',
    find: 'if (map.clusterId !== this.#clusterId || map.epoch <= this.epoch) return',
    replace: 'if (map.clusterId !== this.#clusterId || map.epoch >= this.epoch) return',
    scenario: 'late-node-snapshot',
    seedsMax: 200,
    liveness: true
  },
  {
    id: 'map-not-stored-with-its-position',
    area: 'map',
    about: "The coordinator's group stores its applied index, but not the map that belongs to it.",
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/replicas/state-machine/map-machine.ts',
    find: 'this.#commit.put(mapKey, withChecksum(mapKey, encodeClusterMap(this.#map)))',
    replace: 'if (applied.index < 0) this.#commit.put(mapKey, withChecksum(mapKey, encodeClusterMap(this.#map)))',
    seedsMax: 200
  },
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
    id: 'edit-proposes-stale-placement',
    area: 'map',
    about:
      'If only the number of partitions was edited in a configuration file, the node also requests the unchanged placement of replicas from that file.',
    breaks: 'a node requests only the settings that were edited in its file',
    file: 'src/core/cluster-map/setting-decisions.ts',
    find: "due.has('placement') || isCompleted ? file.placement : undefined",
    replace: 'file.placement',
    scenario: 'edit-beside-stale-keys',
    seedsMax: 100,
    scenarioKind: 'edits'
  },
  {
    id: 'departure-not-stored',
    area: 'map',
    about: 'A node does not store that it has left its cluster.',
    breaks: 'a node that has left does not join again by a restart',
    file: 'src/node/cluster/cluster.ts',
    find: 'if (!isRevoked(map, this.#options.peer))',
    replace: 'if (isRevoked(map, this.#options.peer))',
    scenario: 'leave-beside-a-broken-link',
    seedsMax: 5
  },
  {
    id: 'admission-never-requested',
    area: 'map',
    about: 'A node that is missing in the map does not request admission from the coordinator.',
    breaks: 'a node that starts late becomes a member',
    file: 'src/node/cluster/admission-requester.ts',
    find: 'if (this.#cluster.isAccepted(peer))',
    replace: 'if (this.#cluster.isAccepted(peer) && nowMs < 0)',
    scenario: 'late-node-snapshot',
    seedsMax: 200,
    liveness: true
  }
]
