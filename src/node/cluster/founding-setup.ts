import type { NodeName } from '../../base/index.js'
import type { FoundingRole, FoundingSetup } from '../../cluster-map/index.js'
import { placeGroups } from '../../placement/index.js'
import type { NodeRecord } from '../../disk-format/index.js'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.js'
import type { MapCommand } from '../../../protocols/cluster/index.js'
import type { NodeOptions } from '../../ports/index.js'

/** The partitions and the placement that a configuration requests from the cluster. */
export interface ConfiguredChange {
  readonly command: MapCommand & { readonly kind: 'scale' }
  /** Whether the configuration differs from the one that the cluster last adopted, as far as this node knows. */
  readonly differsFromAdopted: boolean
  /** Whether that difference includes the number of partitions. If not, the cluster keeps its number, which a command may have changed since. */
  readonly changesPartitionCount: boolean
}

/** The change that this node's configuration requests; undefined if the node has no cluster, or if its configuration lists no nodes. */
export function configuredChange (origin: NodeOptions['origin'], node: NodeRecord): ConfiguredChange | undefined {
  if (origin.kind !== 'named' || node.clusterId === undefined) return undefined
  const names = origin.peers.map(({ name }) => name)
  const groups = (origin.groups ?? []).map(({ master, slaves }) => [master, ...slaves].map((name) => names.indexOf(name)))
  const placement = { replicaCount: origin.groups === undefined ? origin.replicas : PLACED_BY_FILE, names, groups }
  return {
    command: { kind: 'scale', partitionCount: origin.partitions, placement, stepCount: 0, sizeBytes: 0 },
    differsFromAdopted: origin.configuration !== node.configuration,
    changesPartitionCount: origin.partitions !== partitionCountIn(node.configuration)
  }
}

/** The number of partitions in a stored configuration, or undefined if the node was started without a file until now. */
function partitionCountIn (configuration: string): number | undefined {
  return configuration.startsWith('{') ? (JSON.parse(configuration) as { readonly nodes?: number }).nodes : undefined
}

/** How this node was started, in the form that the founding functions need. */
export function foundingSetup (options: NodeOptions): FoundingSetup {
  const { origin, name, peer, clusterName, freshClusterId } = options
  const own = { ownName: name, ownPeer: peer, clusterName, freshClusterId }
  switch (origin.kind) {
    case 'lone': return { ...own, role: 'lone', names: [name], configuration: '', partitionCount: origin.partitions, replicaSets: undefined, replicaCount: origin.replicas }
    case 'joiner': return { ...own, role: 'joiner', names: [], configuration: '', partitionCount: 1, replicaSets: undefined, replicaCount: 0 }
    case 'named': {
      const names = origin.peers.map((named) => named.name)
      const role: FoundingRole = options.join.length > 0 ? 'joiner' : names[0] === name ? 'first-listed' : 'named'
      const positionOf = (member: NodeName): number => names.indexOf(member)
      const replicaSets = origin.groups === undefined
        ? undefined
        : placeGroups(origin.partitions, origin.groups.map(({ master, slaves }) => ({ master: positionOf(master), slaves: slaves.map(positionOf) })))
      return { ...own, role, names, configuration: origin.configuration, partitionCount: origin.partitions, replicaSets, replicaCount: origin.replicas }
    }
  }
}
