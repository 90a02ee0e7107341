import { SYSTEM_PARTITION, unreachable } from '../../base/index.ts'
import type { Epoch, MemberId } from '../../base/index.ts'
import { fileShapeOf, memberName, zonesOf } from '../../core/cluster-map/index.ts'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand } from '../../../protocols/cluster/index.ts'
import type { MapChange, MapReport } from '../../ports/index.ts'

/** Converts the cluster map to a report that refers to members by name. */
export function mapReport(map: ClusterMap): MapReport {
  const nameOf = (member: MemberId): string => memberName(map, member)
  const { plan } = map
  return {
    epoch: map.epoch,
    clusterId: map.clusterId,
    clusterName: map.clusterName,
    members: map.members.map(({ id, name, peer, leaving, ...rest }) => ({
      name,
      memberId: id,
      peer,
      leaving,
      ...zonesOf(rest)
    })),
    systemVoters: map.systemVoters.map(nameOf),
    replicas: placedCount(map),
    partitions: map.partitions.map(({ id, range, replicas, merge, recovery }, partition) => ({
      partition,
      id,
      buckets: { first: range.first, last: range.last },
      replicas: replicas.map(nameOf),
      merging: merge !== undefined,
      recovery: recovery && { member: nameOf(recovery.member), term: recovery.term, empty: recovery.isEmpty }
    })),
    plan: plan && {
      epoch: plan.epoch,
      state: plan.state,
      partitions: { from: plan.from.partitionCount, to: plan.to.partitionCount },
      reason: plan.reason
    }
  }
}

/**
 * The number of replicas per partition if the cluster places them automatically, or undefined if the configuration file
 * says where they go.
 */
const placedCount = ({ replicaCount }: { readonly replicaCount: number }): number | undefined =>
  replicaCount === PLACED_BY_FILE ? undefined : replicaCount

/** A change of the map as clients see it, with member names instead of ids. */
export function mapChange(epoch: Epoch, command: MapCommand, nameOf: (member: MemberId) => string): MapChange {
  switch (command.kind) {
    case 'bind':
    case 'admit':
      return { epoch, kind: command.kind, member: command.name, peer: command.peer }
    case 'zone': {
      const { kind, peer, machine, zone, preferredZone } = command
      return { epoch, kind, peer, machine, zone, preferredZone }
    }
    case 'leave':
    case 'lose':
    case 'stay':
    case 'remove':
      return { epoch, kind: command.kind, member: nameOf(command.member) }
    case 'replace': {
      const { kind, member, by } = command
      return { epoch, kind, member: nameOf(member), by: by === undefined ? undefined : nameOf(by) }
    }
    case 'place': {
      const where = { from: command.from.map(nameOf), to: command.to.map(nameOf) }
      return command.partition === SYSTEM_PARTITION
        ? { epoch, kind: 'voters', ...where }
        : { epoch, kind: 'place', id: command.partition, ...where }
    }
    case 'scale': {
      const { partitionCount, placement } = command
      const groups = placement && fileShapeOf(partitionCount, placement).groups
      const replicas = placement && placedCount(placement)
      return { epoch, kind: 'scale', partitions: partitionCount, replicas, groups: groups?.length ? groups : undefined }
    }
    case 'cancel':
      return { epoch, kind: 'cancel', reason: command.reason }
    case 'finish':
      return { epoch, kind: 'finish', plan: command.epoch }
    case 'split':
      return { epoch, kind: 'split', partitions: command.partitionCount }
    case 'commit-merge':
      return { epoch, kind: 'join', id: command.partition }
    case 'seal':
    case 'unseal':
    case 'merged':
      return { epoch, kind: command.kind, id: command.partition }
    case 'raise':
      return { epoch, kind: command.kind, clusterVersion: command.clusterVersion }
    case 'add-token':
      return { epoch, kind: command.kind, token: command.token.name }
    case 'revoke-token':
      return { epoch, kind: command.kind, token: command.name }
    case 'add-invite':
    case 'load-script':
    case 'flush-scripts':
      return { epoch, kind: command.kind }
    case 'cancel-invites':
      return { epoch, kind: command.kind, reopens: command.reopens }
    case 'revoke-node':
      return { epoch, kind: command.kind, peer: command.peer }
    case 'recover':
      return { epoch, kind: command.kind, lost: command.lost.map(nameOf) }
    default:
      return unreachable(command)
  }
}
