import type { NodeName } from '../../base/index.ts'
import { PLACED_BY_FILE, SETTING_NAME_COUNT_MAX } from '../../../protocols/cluster/index.ts'
import type {
  ClusterMap,
  FileSettings,
  MapCommand,
  SettingEdit,
  SettingName,
  SettingRequest
} from '../../../protocols/cluster/index.ts'
import { memberByName } from './lookup.ts'
import { applyMapCommand } from './map-commands.ts'
import { desiredShapeOf } from './plan-commands.ts'
import {
  editTo,
  fileShapeOf,
  followedRequest,
  namedShapeOf,
  newestRequest,
  requestsOf,
  SETTING_NAMES,
  valuesOf,
  withAccepted,
  withRequest
} from './settings.ts'

/**
 * How the coordinator decides on requests to change a setting: the number of partitions, or their placement. A request
 * is an edit of a node's configuration file, or an operator's command (`SETTINGS.md`, "Files and commands").
 */

type Scale = MapCommand & { readonly kind: 'scale' }
type Requests = readonly SettingRequest[]

/** What the coordinator does about the edits in a node's configuration file. */
export interface FileDecision {
  /** The cluster map's updated list of requests to change a setting, or undefined if there is nothing to record. */
  readonly requests: Requests | undefined
  /** The command that begins a plan, if any. */
  readonly command: Scale | undefined
  /** Why the configuration file's edits cannot be applied yet. Empty if nothing holds them up. */
  readonly rejection: string
}

/**
 * Decides what to do about the settings in a node's configuration file. Records the file's new edits as requests, and
 * applies each edit that is still the newest request for its setting.
 * @param blocker a reason not to begin a plan now even if the map allows it, or undefined
 */
export function decideOnFile(
  map: ClusterMap,
  node: NodeName,
  file: FileSettings,
  blocker: string | undefined
): FileDecision {
  const known = requestsOf(map)
  const values = valuesOf(fileShapeOf(file.partitionCount, file.placement))
  const present = valuesOf(namedShapeOf(map))
  const due = new Map<SettingName, SettingRequest>()
  let requests = known
  const update = (request: SettingRequest, change: Partial<SettingRequest>): void => {
    requests = requests.map((each) => (each === request ? { ...each, ...change } : each))
  }
  for (const edit of file.edits) {
    const { setting } = edit
    const value = values[setting]
    const outsiders = findNonMembers(map, setting === 'placement' ? file.placement.names : [])
    if (isNew(requests, edit, value))
      requests = withRequest(requests, {
        setting,
        value,
        source: 'file',
        node,
        state: 'waiting',
        epoch: map.epoch,
        ...outsiders
      })
    const request = newestRequest(requests, setting)
    if (request?.state !== 'waiting' || request.value !== value) continue
    const leftSince = newNonMembers(request, outsiders)
    if (value === present[setting]) update(request, { state: 'accepted', epoch: map.epoch })
    else if (leftSince.length > 0) update(request, { state: 'overruled', leaving: leftSince })
    else due.set(setting, request)
  }
  const decision = (command: Scale | undefined, rejection: string): FileDecision => ({
    requests: requests === known ? undefined : requests,
    command,
    rejection
  })
  if (due.size === 0) return decision(undefined, '')
  const isCompleted = !due.has('placement') && completesInitialGroups(map, requests, file)
  const placement = due.has('placement') || isCompleted ? file.placement : undefined
  // If the file lists replica groups, replace `auto` by the actual partition count: groups need a fixed count.
  const kept = (placement?.replicaCount === PLACED_BY_FILE ? desiredShapeOf(map) : namedShapeOf(map)).partitionCount
  const command: Scale = {
    kind: 'scale',
    partitionCount: due.has('partitions') ? file.partitionCount : kept,
    placement,
    stepCount: 0,
    sizeBytes: 0
  }
  const { map: after, outcome } = applyMapCommand(map, command)
  const rejection = typeof outcome === 'object' ? outcome.reason : blocker
  if (rejection !== undefined) return decision(undefined, rejection)
  for (const request of due.values()) update(request, { state: 'accepted', epoch: after.epoch })
  const initialRequest = isCompleted ? followedRequest(requests, 'placement') : undefined
  if (initialRequest !== undefined) update(initialRequest, { value: values.placement })
  return decision(command, '')
}

/**
 * Decides whether to scale the cluster to the `partitionCount` that a node was started with. It does so only if the
 * cluster uses `auto` by default, not by a command or file edit. Otherwise a restart with a leftover flag would undo
 * `gokeydb scale auto`.
 * @param blocker as in `decideOnFile`
 */
export function decideOnStart(
  map: ClusterMap,
  node: NodeName,
  partitionCount: number,
  blocker: string | undefined
): FileDecision {
  const source = followedRequest(requestsOf(map), 'partitions')?.source
  if (map.hasAutoPartitions !== true || source === 'command' || source === 'file')
    return { requests: undefined, command: undefined, rejection: '' }
  const command: Scale = { kind: 'scale', partitionCount, placement: undefined, stepCount: 0, sizeBytes: 0 }
  const { outcome } = applyMapCommand(map, command)
  const rejection = typeof outcome === 'object' ? outcome.reason : blocker
  return rejection === undefined
    ? { requests: recordScale(map, node, command, command, 'start'), command, rejection: '' }
    : { requests: undefined, command: undefined, rejection }
}

/**
 * Whether an edit is a new request, rather than an earlier edit being copied to one more node's file. An edit from
 * value A to value B counts as such a copy if some file was already edited to B, and no file has been edited to A since
 * then.
 */
function isNew(requests: Requests, { setting, before }: SettingEdit, value: string): boolean {
  const positionOf = (wanted: string): number => {
    const edit = editTo(requests, setting, wanted)
    return edit === undefined ? -1 : requests.indexOf(edit)
  }
  return before.some((earlier) => positionOf(earlier) >= positionOf(value))
}

type NonMembers = Pick<SettingRequest, 'leaving' | 'missing'>

/** Returns the names that belong to leaving members, and the names that belong to no member. */
function findNonMembers(map: ClusterMap, names: readonly NodeName[]): NonMembers {
  return {
    leaving: names.filter((name) => memberByName(map, name)?.leaving === true).slice(0, SETTING_NAME_COUNT_MAX),
    missing: names.filter((name) => memberByName(map, name) === undefined).slice(0, SETTING_NAME_COUNT_MAX)
  }
}

/**
 * The members that have begun to leave, or have left, since a request to change a setting was recorded. `then` has the
 * leaving and missing nodes that were stored with the request, and `now` the current ones. Returns nothing if a list in
 * `then` has its maximum length, because it may then be incomplete.
 */
function newNonMembers(then: NonMembers, now: NonMembers): readonly NodeName[] {
  if (Math.max(then.leaving.length, then.missing.length) >= SETTING_NAME_COUNT_MAX) return []
  return [...now.leaving, ...now.missing]
    .filter((name) => !then.leaving.includes(name) && !then.missing.includes(name))
    .slice(0, SETTING_NAME_COUNT_MAX)
}

/**
 * A cluster can be bootstrapped from a file that lists more groups (each a master and its slaves) than partitions. The
 * cluster map omits the extra groups, so they must be taken from the file when partitions are added. Returns whether
 * this file lists the initial groups followed by such extra groups. Returns false if another placement was requested
 * since the bootstrap, or if a node in the file's groups is leaving or has left.
 */
function completesInitialGroups(
  map: ClusterMap,
  requests: Requests,
  { partitionCount, placement }: FileSettings
): boolean {
  const { groups } = fileShapeOf(partitionCount, placement)
  const used = [...new Set(groups.slice(0, map.initialPartitionCount).map((group) => group.join()))]
  const { leaving, missing } = findNonMembers(map, placement.names)
  return (
    newestRequest(requests, 'placement')?.source === 'bootstrap' &&
    used.length < groups.length &&
    leaving.length + missing.length === 0 &&
    used.join(';') ===
      namedShapeOf(map)
        .groups.map((group) => group.join())
        .join(';')
  )
}

/**
 * Adds an accepted `scale` command to the cluster map's list of requests to change a setting. Returns the new list, or
 * undefined if the command is already in it.
 * @param requested the command as the node sent it
 * @param complete the same command with the details that the coordinator has added
 */
export function recordScale(
  map: ClusterMap,
  node: NodeName | undefined,
  requested: Scale,
  complete: MapCommand,
  source: SettingRequest['source'] = requested.placement === undefined ? 'command' : 'file'
): Requests | undefined {
  const known = requestsOf(map)
  const after = applyMapCommand(map, complete).map
  const values = valuesOf(namedShapeOf(after))
  const { placement } = requested
  let requests = known
  for (const setting of SETTING_NAMES) {
    if (setting !== 'partitions' && placement === undefined) continue
    const newest = newestRequest(requests, setting)
    if (newest?.state === 'accepted' && newest.source === source && newest.value === values[setting]) continue
    requests = withAccepted(requests, { setting, value: values[setting], source, node, epoch: after.epoch })
  }
  return requests === known ? undefined : requests
}
