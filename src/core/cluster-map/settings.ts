import { toEpoch } from '../../base/index.ts'
import type { NodeName, PartitionSetting } from '../../base/index.ts'
import {
  PLACED_BY_FILE,
  SETTING_REQUEST_COUNT_MAX,
  SETTING_VALUE_SIZE_BYTES_MAX
} from '../../../protocols/cluster/index.ts'
import type {
  ClusterMap,
  ClusterShape,
  ConfiguredPlacement,
  SettingName,
  SettingRequest
} from '../../../protocols/cluster/index.ts'
import { memberName } from './lookup.ts'
import { desiredShapeOf } from './plan-commands.ts'

/**
 * This file reads the cluster map's record of requests. A request is an edit of a node's configuration file, or an
 * operator's command, that specifies a value of a setting: the number of partitions, or the placement of their replicas
 * (`SETTINGS.md`, "Files and commands").
 */

export const SETTING_NAMES: readonly SettingName[] = ['partitions', 'placement']

/** The value of each setting, as text in the words of the configuration file. */
export type SettingValues = Readonly<Record<SettingName, string>>

/**
 * A cluster's number of partitions and its replica placement, with nodes identified by name. Each of `groups` lists
 * nodes that hold replicas of the same partition, the preferred master first. `groups` is empty if the coordinator
 * chooses the nodes itself, `replicaCount` of them for each partition.
 */
export interface NamedShape {
  readonly partitionCount: PartitionSetting
  readonly replicaCount: number
  readonly groups: ReadonlyArray<readonly string[]>
}

/**
 * The text of a setting's value is shortened if it is too long, and then ends with a checksum of the full text. This
 * many characters are reserved for that ending.
 */
const CHECKSUM_LENGTH_MAX = 24

/**
 * Formats the partition count and the placement as text for display. Unlike `valuesOf`, never truncates a long
 * placement.
 */
export function fullValuesOf({ partitionCount, replicaCount, groups }: NamedShape): SettingValues {
  const groupTexts = groups.map(([master, ...slaves]) => `${master} [${slaves.join(', ')}]`)
  return {
    partitions: `nodes: ${partitionCount}`,
    placement: groups.length === 0 ? `replicas: ${replicaCount}` : `master_slaves: ${groupTexts.join(', ')}`
  }
}

/**
 * The cluster's settings as strings, for recording and comparing. An overlong placement is truncated, and ends with a
 * checksum (FNV-1a) of the full text.
 */
export function valuesOf(shape: NamedShape): SettingValues {
  const { partitions, placement } = fullValuesOf(shape)
  if (placement.length <= SETTING_VALUE_SIZE_BYTES_MAX) return { partitions, placement }
  let checksum = 0x811c9dc5
  for (let index = 0; index < placement.length; index++)
    checksum = Math.imul(checksum ^ placement.charCodeAt(index), 0x01000193) >>> 0
  return {
    partitions,
    placement: `${placement.slice(0, SETTING_VALUE_SIZE_BYTES_MAX - CHECKSUM_LENGTH_MAX)}... (checksum ${checksum.toString(16)})`
  }
}

/**
 * A shape is a cluster's partition count and replica placement. Replaces the member ids in `shape` by names. The
 * default is the shape that the cluster has or is changing to.
 */
export const namedShapeOf = (map: ClusterMap, shape: ClusterShape = desiredShapeOf(map)): NamedShape => ({
  ...shape,
  ...(map.hasAutoPartitions === true ? { partitionCount: 'auto' } : {}),
  groups: shape.groups.map((group) => group.map((id) => memberName(map, id)))
})

/** The partition count and replica placement that a configuration file specifies. */
export const fileShapeOf = (
  partitionCount: PartitionSetting,
  { replicaCount, names, groups }: ConfiguredPlacement
): NamedShape => ({
  partitionCount,
  replicaCount,
  groups: groups.map((group) => group.map((position) => names[position] ?? ''))
})

/**
 * The replica placement that a configuration file requests, where each of `groups` is a set of nodes that hold the same
 * replicas. The result's `names` lists only those nodes, not every node in the file. Unknown names in it get added to
 * the cluster map, so listing every node could bring back a member that has left.
 */
export function placementOf(replicaCount: number, groups: ReadonlyArray<readonly NodeName[]>): ConfiguredPlacement {
  const names = [...new Set(groups.flat())]
  return {
    replicaCount: groups.length === 0 ? replicaCount : PLACED_BY_FILE,
    names,
    groups: groups.map((group) => group.map((name) => names.indexOf(name)))
  }
}

/** The newest of the requests to change a cluster setting, whether or not it was accepted. */
export const newestRequest = (requests: readonly SettingRequest[], setting: SettingName): SettingRequest | undefined =>
  requests.findLast((request) => request.setting === setting)

/** The operator's request that currently determines a cluster setting: the newest accepted request for that setting. */
export const followedRequest = (
  requests: readonly SettingRequest[],
  setting: SettingName
): SettingRequest | undefined =>
  requests.findLast((request) => request.setting === setting && request.state === 'accepted')

export const editTo = (
  requests: readonly SettingRequest[],
  setting: SettingName,
  value: string
): SettingRequest | undefined =>
  requests.findLast((request) => request.setting === setting && request.source === 'file' && request.value === value)

/**
 * The requests to change settings that the cluster map records, updated for two events that it does not record as they
 * happen: the cluster's bootstrap, and the cancellation of a plan. In the returned list, the newest accepted request
 * for each setting has the value that the cluster has or is changing to.
 */
export function requestsOf(map: ClusterMap): readonly SettingRequest[] {
  const values = valuesOf(namedShapeOf(map))
  let requests = withCancellation(map)
  for (const setting of SETTING_NAMES) {
    if (followedRequest(requests, setting)?.value === values[setting]) continue
    const source = unrecordedSource(map, setting)
    const epoch = source === 'bootstrap' ? toEpoch(1) : (map.plan?.epoch ?? toEpoch(1))
    requests = withAccepted(requests, { setting, value: values[setting], source, node: undefined, epoch })
  }
  return requests
}

/** Infers where a setting's value came from if the map records no request for it, as after an automatic split. */
function unrecordedSource({ plan }: ClusterMap, setting: SettingName): SettingRequest['source'] {
  if (plan === undefined) return 'bootstrap'
  if (plan.isAutomatic !== true) return 'unknown'
  return setting === 'partitions' && plan.cancelledByOperator === true ? 'command' : 'bootstrap'
}

/**
 * Returns the setting change requests stored in the cluster map, updated for the case that the map's plan was
 * cancelled. The requests that the plan was carrying out become `cancelled`. But one that came from a configuration
 * file edit goes back to `waiting`, unless an operator cancelled the plan.
 */
function withCancellation(map: ClusterMap): readonly SettingRequest[] {
  const { plan, requests = [] } = map
  if (plan?.state !== 'cancelling' && plan?.state !== 'cancelled') return requests
  const restored = valuesOf(namedShapeOf(map, plan.from))
  const abandoned = valuesOf(namedShapeOf(map, plan.to))
  return requests.map((request) => {
    const { setting, value, source, state, epoch } = request
    if (state !== 'accepted' || epoch < plan.epoch || value !== abandoned[setting] || value === restored[setting])
      return request
    return { ...request, state: source === 'file' && plan.cancelledByOperator !== true ? 'waiting' : 'cancelled' }
  })
}

/**
 * Appends a request to change a setting. Each setting may keep an equal share of `SETTING_REQUEST_COUNT_MAX` requests;
 * beyond that, its oldest request is dropped. Two requests are never dropped: the newest accepted one, and the newest
 * that came from editing a configuration file, because operators might still be copying that edit to other nodes'
 * files.
 */
export function withRequest(requests: readonly SettingRequest[], request: SettingRequest): readonly SettingRequest[] {
  const all = [...requests, request]
  const same = all.filter(({ setting }) => setting === request.setting)
  if (same.length <= SETTING_REQUEST_COUNT_MAX / SETTING_NAMES.length) return all.slice(-SETTING_REQUEST_COUNT_MAX)
  const kept = [followedRequest(same, request.setting), same.findLast(({ source }) => source === 'file')]
  const dropped = same.find((each) => !kept.includes(each))
  return all.filter((each) => each !== dropped)
}

/** Appends a request that is accepted from the start. */
export const withAccepted = (
  requests: readonly SettingRequest[],
  request: Omit<SettingRequest, 'state' | 'leaving' | 'missing'>
): readonly SettingRequest[] => withRequest(requests, { ...request, state: 'accepted', leaving: [], missing: [] })

/** Names a request for operators, such as `"nodes: 8" from the file of node2`. */
export const describeRequest = (request: SettingRequest): string => `"${request.value}" from ${describeSource(request)}`

/** Where a request came from, as text for operators. */
export function describeSource({ source, node }: SettingRequest): string {
  switch (source) {
    case 'bootstrap':
      return 'the bootstrap of the cluster'
    case 'file':
      return `the file of ${node ?? 'a node'}`
    case 'command':
      return `the command "gokeydb scale"${node === undefined ? '' : ` through ${node}`}`
    case 'start':
      return `the start of ${node ?? 'a node'}`
    case 'unknown':
      return 'a change that was not recorded'
  }
}
