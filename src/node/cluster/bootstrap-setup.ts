import type { NodeName, PartitionSetting } from '../../base/index.ts'
import { autoPartitionCount, placementOf, topologyOf, zonesOf } from '../../core/cluster-map/index.ts'
import type { BootstrapRole, BootstrapSetup } from '../../core/cluster-map/index.ts'
import { placeGroups, placeInGroups } from '../../core/placement/index.ts'
import type { FileSettings } from '../../../protocols/cluster/index.ts'
import { CLUSTER_VERSION_KNOWN } from '../../../protocols/kv/index.ts'
import type { NodeOptions } from '../../ports/index.ts'

/** The settings in this node's configuration file, or undefined if it was started without one. */
export function configuredSettings(origin: NodeOptions['origin']): Omit<FileSettings, 'edits'> | undefined {
  if (origin.kind !== 'named') return undefined
  return {
    partitionCount: origin.partitions,
    placement: placementOf(origin.replicas, origin.groups?.map(({ master, slaves }) => [master, ...slaves]) ?? [])
  }
}

/** The partitions of a new cluster that is to have `memberCount` members. */
const initialPartitions = (
  { partitions, replicas }: { readonly partitions: PartitionSetting; readonly replicas: number },
  memberCount: number
): Pick<BootstrapSetup, 'partitionCount' | 'hasAutoPartitions'> =>
  partitions === 'auto'
    ? { partitionCount: autoPartitionCount(memberCount, replicas), hasAutoPartitions: true }
    : { partitionCount: partitions }

/** How this node was started, in the form needed for bootstrapping a cluster. */
export function createBootstrapSetup(options: NodeOptions): BootstrapSetup {
  const { origin, name, peer, clusterName, freshClusterId, knownClusterVersion = CLUSTER_VERSION_KNOWN } = options
  const clusterVersion = Math.min(knownClusterVersion, options.clusterVersionMax ?? Infinity)
  const own = { ownName: name, ownPeer: peer, ownZones: zonesOf(options), clusterName, freshClusterId, clusterVersion }
  const defaults = { ...own, names: [name], configuration: '', replicaSets: undefined }
  switch (origin.kind) {
    case 'lone':
      return { ...defaults, role: 'lone', ...initialPartitions(origin, 1), replicaCount: origin.replicas }
    case 'joiner':
      return { ...defaults, role: 'joiner', names: [], partitionCount: 1, replicaCount: 0 }
    case 'expecting': {
      const { count, partitions, replicas } = origin
      const initial = initialPartitions(origin, count)
      return {
        ...defaults,
        role: 'expecting',
        configuration: `--expect ${count}, ${partitions} partitions, ${replicas} replicas and the cluster name ${clusterName}`,
        ...initial,
        replicaCount: replicas,
        expected: {
          count,
          place: (members) =>
            placeInGroups({
              partitions: Array.from({ length: initial.partitionCount }, () => []),
              members: [...members.keys()],
              replicaCount: replicas,
              ...topologyOf(new Map(members.map(({ zones = {} }, position) => [position, zones])))
            })
        }
      }
    }
    case 'named': {
      const names = origin.peers.map((named) => named.name)
      const role: BootstrapRole = options.join.length > 0 ? 'joiner' : names[0] === name ? 'first-listed' : 'named'
      const positionOf = (member: NodeName): number => names.indexOf(member)
      const initial = initialPartitions(origin, names.length)
      const groups = origin.groups?.map(({ master, slaves }) => ({
        master: positionOf(master),
        slaves: slaves.map(positionOf)
      }))
      const replicaSets = groups && placeGroups(initial.partitionCount, groups)
      const { configuration, replicas: replicaCount } = origin
      return { ...own, role, names, configuration, ...initial, replicaSets, replicaCount }
    }
  }
}
