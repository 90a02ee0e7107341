import type { NodeName } from '../../../base/index.ts'
import { describeRequest, editTo, followedRequest, newestRequest } from '../../../core/cluster-map/index.ts'
import type { SettingName, SettingRequest } from '../../../../protocols/cluster/index.ts'
import type { SettingsResponse } from '../coordinator/settings-service.ts'

/**
 * The outcome of an edit. An edit is a change to a cluster-wide setting in this node's configuration file; the node
 * proposes it to the cluster.
 */
export interface EditOutcome {
  /** A `waiting` edit is proposed to the cluster again later, and a `dropped` one is not. */
  readonly outcome: 'accepted' | 'waiting' | 'dropped'
  /** What happened, and what an operator can do about it. */
  readonly detail: string
  /**
   * Whether this outcome might surprise an operator: the cluster has not applied the edit, or the edit undoes a
   * `gokeydb` command.
   */
  readonly isWarning: boolean
}

/**
 * The outcome of changing `setting` to `value` in the configuration file of the node `self`. It is derived from the
 * response of the coordinator.
 */
export function editOutcome(
  { requests, rejection }: SettingsResponse,
  setting: SettingName,
  value: string,
  self: NodeName
): EditOutcome {
  const edit = editTo(requests, setting, value)
  const followed = followedRequest(requests, setting)
  const newest = newestRequest(requests, setting)
  const kept = describeKept(requests, setting)
  if (edit !== undefined && edit === newest && edit.state === 'waiting') {
    return { outcome: 'waiting', detail: `${rejection}; until then the cluster keeps ${kept}`, isWarning: true }
  }
  if (edit !== undefined && edit === followed && edit.node === self) return acceptedOutcome(requests, edit)
  if (followed?.value === value)
    return { outcome: 'accepted', detail: `the cluster already has ${kept}`, isWarning: false }
  return droppedOutcome(requests, setting, value, whyDropped(edit, newest))
}

function describeKept(requests: readonly SettingRequest[], setting: SettingName): string {
  const followed = followedRequest(requests, setting)
  return followed === undefined ? 'its setting' : describeRequest(followed)
}

/** Says that the cluster does not take a file's `value`, and how to get it after all. */
export function droppedOutcome(
  requests: readonly SettingRequest[],
  setting: SettingName,
  value: string,
  reason: string
): EditOutcome {
  const again =
    setting === 'partitions'
      ? `to get the file's value, run "gokeydb scale ${value.replace('nodes: ', '')} HOST:PORT"`
      : "to get the file's value, put the cluster's value into the file and restart this node, then repeat the edit and restart it again"
  return {
    outcome: 'dropped',
    detail: `${reason}; the cluster keeps ${describeKept(requests, setting)}; ${again}`,
    isWarning: true
  }
}

function acceptedOutcome(requests: readonly SettingRequest[], edit: SettingRequest): EditOutcome {
  const older = followedRequest(requests.slice(0, requests.indexOf(edit)), edit.setting)
  const isSame = older?.value === edit.value
  const { leaving, missing } = edit
  const details = [
    older === undefined
      ? 'it is the newest request'
      : `${isSame ? 'the cluster already has' : 'it replaces'} ${describeRequest(older)}`
  ]
  if (leaving.length > 0)
    details.push(
      `it takes back "gokeydb leave" for ${leaving.join(', ')}, because cluster.master_slaves places replicas on ${leaving.length === 1 ? 'that node' : 'those nodes'}`
    )
  if (missing.length > 0)
    details.push(
      `it adds members that are new or had left, and waits until they run with this file: ${missing.join(', ')}`
    )
  return {
    outcome: 'accepted',
    detail: details.join('; '),
    isWarning: (older?.source === 'command' && !isSame) || leaving.length > 0
  }
}

function whyDropped(edit: SettingRequest | undefined, newest: SettingRequest | undefined): string {
  if (edit === undefined || newest === undefined) return 'the coordinator has no record of this edit any more'
  const first = `this edit was first proposed by ${edit.node ?? 'a node'}`
  if (edit.state === 'cancelled') return `${first}, and its plan was cancelled by "gokeydb scale cancel"`
  if (edit.state === 'overruled')
    return `${first}, and after that, members of its groups were told to leave: ${edit.leaving.join(', ')}`
  return `${first}, and ${describeRequest(newest)} is newer`
}
