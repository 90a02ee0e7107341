import { isPartitionCount } from '../types/index.js'
import { MAP_GROUP_COUNT_MAX, MAP_MEMBER_COUNT_MAX, PARTITION_REPLICA_COUNT_MAX, PLACED_BY_FILE } from './limits.js'
import type { ConfiguredPlacement, MapCommand } from './messages.js'
import { revocationProblem, tokenProblem } from './tokens.js'

/**
 * Returns why a command is invalid, or undefined if it is valid. The checks do not depend on the contents of the
 * cluster map. Every replica of the system partition (the Raft group that replicates the map) applies each command. So
 * without these checks, an invalid command, such as one that splits partitions without end, would stop every node that
 * holds such a replica.
 */
export function mapCommandProblem(command: MapCommand): string | undefined {
  switch (command.kind) {
    case 'scale':
      return (
        countProblem(command.partitionCount) ??
        (command.placement === undefined ? undefined : placementProblem(command.placement))
      )
    case 'split':
      return countProblem(command.partitionCount)
    case 'commit-merge':
    case 'finish':
    case 'unseal':
    case 'merged':
      return epochProblem(command.epoch)
    case 'add-token':
      return tokenProblem(command.token)?.join(' ')
    case 'revoke-token':
      return revocationProblem(command)
    default:
      return undefined
  }
}

const countProblem = (count: number): string | undefined =>
  isPartitionCount(count) ? undefined : `a cluster cannot have ${count} partitions`

const epochProblem = (epoch: number): string | undefined => (epoch === 0 ? 'no plan or merge has epoch 0' : undefined)

function placementProblem({ replicaCount, names, groups }: ConfiguredPlacement): string | undefined {
  if (names.length > MAP_MEMBER_COUNT_MAX) return 'a placement with too many names'
  if (new Set(names).size < names.length) return 'a placement that names a node twice'
  return (
    groupsProblem(replicaCount, groups, 'a placement') ??
    (groups.some((group) => group.some((position) => position >= names.length))
      ? 'a placement with a group that contains an unnamed node'
      : undefined)
  )
}

/**
 * Returns why a placement is invalid, or undefined if it is valid. Either the cluster itself places `replicaCount`
 * replicas of each partition, or `replicaCount` is `PLACED_BY_FILE` and `groups` lists the nodes that hold the
 * replicas. No group may list a node twice.
 * @param subject the subject of the returned sentence
 */
export function groupsProblem(
  replicaCount: number,
  groups: ReadonlyArray<readonly number[]>,
  subject: string
): string | undefined {
  if (replicaCount > PARTITION_REPLICA_COUNT_MAX) return `${subject} with ${replicaCount} replicas`
  if (groups.length > MAP_GROUP_COUNT_MAX) return `${subject} with too many groups`
  if ((replicaCount === PLACED_BY_FILE) !== groups.length > 0)
    return `${subject} with ${replicaCount} replicas and ${groups.length} groups`
  for (const group of groups) {
    if (group.length < 1 || group.length > PARTITION_REPLICA_COUNT_MAX)
      return `${subject} with a group of ${group.length} nodes`
    if (new Set(group).size < group.length) return `${subject} with a group that lists a node twice`
  }
  return undefined
}
