import { toEpoch, toMemberId } from '../../base/index.ts'
import type { Epoch, MemberId, NodeName, PartitionSetting } from '../../base/index.ts'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.ts'
import type {
  ClusterMap,
  ClusterShape,
  ConfiguredPlacement,
  MapCommand,
  MapMember,
  ScalePlan
} from '../../../protocols/cluster/index.ts'
import { isSameList } from './group-roles.ts'
import { memberByName } from './lookup.ts'
import { changed, ifValid, reject, unchanged } from './map-step.ts'
import type { MapStep } from './map-step.ts'

/** The plan that is in progress, if any. */
export const runningPlan = ({ plan }: ClusterMap): ScalePlan | undefined =>
  plan?.state === 'running' || plan?.state === 'cancelling' ? plan : undefined

export const goalOf = (plan: ScalePlan): ClusterShape =>
  plan.state === 'running' || plan.state === 'done' ? plan.to : plan.from

/** How many partitions a cluster has and on which members they are now. Only meaningful while no plan runs. */
function shapeOf(map: ClusterMap): ClusterShape {
  const groups: Array<readonly MemberId[]> = []
  if (map.replicaCount === PLACED_BY_FILE) {
    for (const { replicas } of map.partitions)
      if (!groups.some((group) => isSameList(group, replicas))) groups.push(replicas)
  }
  return { partitionCount: map.partitions.length, replicaCount: map.replicaCount, groups }
}

const isSameShape = (a: ClusterShape, b: ClusterShape): boolean =>
  a.partitionCount === b.partitionCount &&
  a.replicaCount === b.replicaCount &&
  a.groups.length === b.groups.length &&
  a.groups.every((group, position) => isSameList(group, b.groups[position] ?? []))

type Scale = MapCommand & { readonly kind: 'scale' }

/** Resolves `setting` to a partition count. `auto` gives the count that the cluster has or is changing to. */
export const partitionCountFor = (map: ClusterMap, setting: PartitionSetting): number =>
  setting === 'auto' ? desiredShapeOf(map).partitionCount : setting

/**
 * Starts a plan if one is needed, and turns `auto` on or off. Changes nothing if the same plan is already running or
 * has been completed.
 */
export function applyScale(map: ClusterMap, command: Scale): MapStep {
  const { partitionCount, placement, isAutomatic } = command
  if (isAutomatic === true) {
    const isSplit = partitionCountFor(map, partitionCount) >= map.partitions.length && placement === undefined
    return map.hasAutoPartitions === true && isSplit
      ? beginPlan(map, command)
      : reject(map, 'outdated', 'an automatic plan only splits, and only while the number of partitions is "auto"')
  }
  if (partitionCount === 'auto' && (placement ?? map).replicaCount === PLACED_BY_FILE)
    return reject(
      map,
      'placement_impossible',
      'master_slaves places the replicas, so the number of partitions is fixed'
    )
  const step = beginPlan(map, command)
  const isAuto = partitionCount === 'auto'
  if (typeof step.outcome === 'object' || isAuto === (map.hasAutoPartitions === true)) return step
  return changed(withAuto({ ...step.map, epoch: map.epoch }, isAuto), {})
}

function withAuto({ hasAutoPartitions: _old, ...map }: ClusterMap, isAuto: boolean): ClusterMap {
  return isAuto ? { ...map, hasAutoPartitions: true } : map
}

function beginPlan(map: ClusterMap, command: Scale): MapStep {
  const { placement } = command
  const partitionCount = partitionCountFor(map, command.partitionCount)
  const running = runningPlan(map)
  const { members, memberIdMax } = withNames(map, placement?.names ?? [])
  // Start from the shape that the last plan leads to, not from where the replicas are now. The two can differ: a member
  // that was unreachable while a plan was being cancelled might still lack replicas that the configuration file assigns
  // to it.
  const from = desiredShapeOf(map)
  const shape =
    placement === undefined ? { ...from, partitionCount } : configuredShape(members, partitionCount, placement)
  if (running !== undefined) {
    if (running.state === 'running' && isSameShape(running.to, shape)) return unchanged(map)
    return reject(
      map,
      'outdated',
      `the cluster is already scaling to ${goalOf(running).partitionCount} partitions; let that end, or cancel it first`
    )
  }
  if (isSameShape(from, shape))
    return members.length === map.members.length ? unchanged(map) : changed(map, { members, memberIdMax })
  const replicaCount = shape.replicaCount
  const holders = members.filter(({ leaving }) => !leaving).length
  if (replicaCount > holders && replicaCount !== map.replicaCount)
    return reject(
      map,
      'placement_impossible',
      `${replicaCount} replicas of every partition need ${replicaCount} members, and the cluster has ${holders}`
    )
  const plan: ScalePlan = {
    epoch: toEpoch(map.epoch + 1),
    state: 'running',
    from,
    to: shape,
    stepCount: command.stepCount,
    sizeBytes: command.sizeBytes,
    reason: '',
    ...(command.isAutomatic === true ? { isAutomatic: true } : {})
  }
  return ifValid(map, changed(map, { members, memberIdMax, replicaCount, plan }))
}

function withNames(map: ClusterMap, names: readonly NodeName[]): Pick<ClusterMap, 'members' | 'memberIdMax'> {
  const members: MapMember[] = [...map.members]
  let idMax: number = map.memberIdMax
  for (const name of names) {
    if (memberByName(map, name) === undefined)
      members.push({ id: toMemberId(++idMax), name, peer: undefined, leaving: false })
  }
  return { members, memberIdMax: toMemberId(idMax) }
}

function configuredShape(
  members: readonly MapMember[],
  partitionCount: number,
  { replicaCount, names, groups }: ConfiguredPlacement
): ClusterShape {
  const idOf = (position: number): MemberId => members.find(({ name }) => name === names[position])!.id
  return { partitionCount, replicaCount, groups: groups.map((group) => group.map(idOf)) }
}

/**
 * The shape (partition count and placement) that the last plan leads to, or the current shape if there has never been a
 * plan.
 */
export const desiredShapeOf = (map: ClusterMap): ClusterShape =>
  map.plan === undefined ? shapeOf(map) : goalOf(map.plan)

/**
 * Whether the configuration file assigns replicas to a member, now or at the end of the plan in progress. Such a member
 * cannot leave: a replica can be moved only if it was placed by the coordinator.
 */
export const isInConfiguredGroup = (map: ClusterMap, member: MemberId): boolean =>
  desiredShapeOf(map).groups.some((group) => group.includes(member))

export function applyCancel(
  map: ClusterMap,
  { epoch, reason, byOperator }: MapCommand & { readonly kind: 'cancel' }
): MapStep {
  const plan = runningPlan(map)
  if (plan === undefined || (epoch !== undefined && epoch !== plan.epoch)) {
    return map.plan?.state === 'cancelled' ? unchanged(map) : reject(map, 'outdated', 'no such plan runs')
  }
  if (plan.state === 'cancelling') return unchanged(map)
  const { from } = plan
  // Cancelling an automatic split turns `partitions: auto` off. Otherwise the split would restart at once.
  const keepsAuto = map.hasAutoPartitions === true && plan.isAutomatic !== true && from.replicaCount !== PLACED_BY_FILE
  return changed(withAuto(map, keepsAuto), {
    replicaCount: from.replicaCount,
    plan: { ...plan, state: 'cancelling', reason, ...(byOperator === true ? { cancelledByOperator: true } : {}) }
  })
}

export function applyFinish(map: ClusterMap, epoch: Epoch): MapStep {
  const plan = runningPlan(map)
  if (plan?.epoch !== epoch)
    return map.plan?.epoch === epoch ? unchanged(map) : reject(map, 'outdated', 'no such plan runs')
  const { partitionCount } = goalOf(plan)
  if (map.partitions.length !== partitionCount || map.partitions.some(({ merge }) => merge !== undefined))
    return reject(map, 'outdated', `the cluster does not have ${partitionCount} partitions yet`)
  return changed(map, { plan: { ...plan, state: plan.state === 'running' ? 'done' : 'cancelled' } })
}
