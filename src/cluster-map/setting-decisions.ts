import type { NodeName } from '../base/index.js'
import { SETTING_NAME_COUNT_MAX } from '../../protocols/cluster/index.js'
import type { ClusterMap, FileSettings, MapCommand, SettingEdit, SettingName, SettingRequest } from '../../protocols/cluster/index.js'
import { memberByName } from './lookup.js'
import { applyMapCommand } from './map-commands.js'
import { editTo, fileShapeOf, followedRequest, namedShapeOf, newestRequest, requestsOf, SETTING_NAMES, valuesOf, withRequest } from './settings.js'

/** This file has the coordinator's decisions about edited files and commands (`DESIGN.md`, "Files and commands"). */

type Scale = MapCommand & { readonly kind: 'scale' }
type Requests = readonly SettingRequest[]

/** What the coordinator does about a file. */
export interface FileDecision {
  /** The new record of requests, or undefined if there is nothing to record. */
  readonly requests: Requests | undefined
  /** The plan to begin, if any. */
  readonly command: Scale | undefined
  /** Why the edits have to wait; empty if they do not. */
  readonly refusal: string
}

/**
 * Records the file's new edits, and carries out those of its edits that are the newest requests for their settings.
 * @param objection why no plan may begin now although the map allows it, if there is such a reason
 */
export function decideOnFile (map: ClusterMap, node: NodeName, file: FileSettings, objection: string | undefined): FileDecision {
  const known = requestsOf(map)
  const values = valuesOf(fileShapeOf(file.partitionCount, file.placement))
  const present = valuesOf(namedShapeOf(map))
  const due = new Map<SettingName, SettingRequest>()
  let requests = known
  const update = (request: SettingRequest, change: Partial<SettingRequest>): void => { requests = requests.map((each) => each === request ? { ...each, ...change } : each) }
  for (const edit of file.edits) {
    const { setting } = edit
    const value = values[setting]
    const outsiders = outsidersOf(map, setting === 'placement' ? file.placement.names : [])
    if (isNew(requests, edit, value)) requests = withRequest(requests, { setting, value, source: 'file', node, state: 'waiting', epoch: map.epoch, ...outsiders })
    const request = newestRequest(requests, setting)
    if (request?.state !== 'waiting' || request.value !== value) continue
    const leftSince = newOutsiders(request, outsiders)
    if (value === present[setting]) update(request, { state: 'accepted', epoch: map.epoch })
    else if (leftSince.length > 0) update(request, { state: 'overruled', leaving: leftSince })
    else due.set(setting, request)
  }
  const decision = (command: Scale | undefined, refusal: string): FileDecision => ({ requests: requests === known ? undefined : requests, command, refusal })
  if (due.size === 0) return decision(undefined, '')
  const isCompleted = !due.has('placement') && completesFoundingGroups(map, requests, file)
  const command: Scale = {
    kind: 'scale', partitionCount: due.has('partitions') ? file.partitionCount : namedShapeOf(map).partitionCount,
    placement: due.has('placement') || isCompleted ? file.placement : undefined, stepCount: 0, sizeBytes: 0
  }
  const { map: after, outcome } = applyMapCommand(map, command)
  const refusal = typeof outcome === 'object' ? outcome.reason : objection
  if (refusal !== undefined) return decision(undefined, refusal)
  for (const request of due.values()) update(request, { state: 'accepted', epoch: after.epoch })
  const founding = isCompleted ? followedRequest(requests, 'placement') : undefined
  if (founding !== undefined) update(founding, { value: values.placement })
  return decision(command, '')
}

/**
 * Whether an edit is a new request. It is not if it only rolls out an earlier edit: some file was edited to the same value, and no file has been
 * edited since to the value that this file had before.
 */
function isNew (requests: Requests, { setting, before }: SettingEdit, value: string): boolean {
  const positionOf = (wanted: string): number => {
    const edit = editTo(requests, setting, wanted)
    return edit === undefined ? -1 : requests.indexOf(edit)
  }
  return before.some((earlier) => positionOf(earlier) >= positionOf(value))
}

type Outsiders = Pick<SettingRequest, 'leaving' | 'missing'>

/** Those of the names whose members are leaving, and those that no member has. */
function outsidersOf (map: ClusterMap, names: readonly NodeName[]): Outsiders {
  return {
    leaving: names.filter((name) => memberByName(map, name)?.leaving === true).slice(0, SETTING_NAME_COUNT_MAX),
    missing: names.filter((name) => memberByName(map, name) === undefined).slice(0, SETTING_NAME_COUNT_MAX)
  }
}

/** The members that have begun to leave, or have left, since a request was recorded. If its lists were cut, none can be told. */
function newOutsiders (then: Outsiders, now: Outsiders): readonly NodeName[] {
  if (Math.max(then.leaving.length, then.missing.length) >= SETTING_NAME_COUNT_MAX) return []
  return [...now.leaving, ...now.missing].filter((name) => !then.leaving.includes(name) && !then.missing.includes(name)).slice(0, SETTING_NAME_COUNT_MAX)
}

/**
 * Whether the file still has the groups with which the cluster was founded. The first map only shows groups that had a partition, so a file that adds
 * partitions has to supply the others. It must not do so if one of their members is leaving or has left since.
 */
function completesFoundingGroups (map: ClusterMap, requests: Requests, { partitionCount, placement }: FileSettings): boolean {
  const { groups } = fileShapeOf(partitionCount, placement)
  const used = [...new Set(groups.slice(0, map.foundingPartitionCount).map((group) => group.join()))]
  const { leaving, missing } = outsidersOf(map, placement.names)
  return newestRequest(requests, 'placement')?.source === 'founding' && used.length < groups.length && leaving.length + missing.length === 0 &&
    used.join(';') === namedShapeOf(map).groups.map((group) => group.join()).join(';')
}

/**
 * The record of requests after a `scale` that the map accepts, or undefined if it is recorded already. If the command has a placement, it is the file
 * of a node of an older version, which does not say what was edited.
 * @param asked the command as the node sent it
 * @param complete the command as it is applied
 */
export function recordScale (map: ClusterMap, node: NodeName | undefined, asked: Scale, complete: MapCommand): Requests | undefined {
  const known = requestsOf(map)
  const after = applyMapCommand(map, complete).map
  const values = valuesOf(namedShapeOf(after))
  const { placement } = asked
  const source = placement === undefined ? 'command' : 'file'
  let requests = known
  for (const setting of SETTING_NAMES) {
    if (setting === 'partitions' ? asked.keepsPartitionCount === true : placement === undefined) continue
    const newest = newestRequest(requests, setting)
    if (newest?.state === 'accepted' && newest.source === source && newest.value === values[setting]) continue
    requests = withRequest(requests, { setting, value: values[setting], source, node, state: 'accepted', epoch: after.epoch, leaving: [], missing: [] })
  }
  return requests === known ? undefined : requests
}
