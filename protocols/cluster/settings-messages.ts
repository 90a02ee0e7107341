import type { Epoch, NodeName } from '../types/index.js'

/** What files and commands can change: the number of partitions (`cluster.nodes`), and `cluster.replicas` or `cluster.master_slaves`. */
export type SettingName = 'partitions' | 'placement'

/** How a configuration file places replicas. */
export interface ConfiguredPlacement {
  /** How many replicas of each partition the coordinator should place, or `PLACED_BY_FILE` if `groups` place them. */
  readonly replicaCount: number
  /** The nodes that `groups` refer to. Names that are missing in the map are added to it. */
  readonly names: readonly NodeName[]
  /** The nodes of each group, as positions in `names`, the preferred master first. */
  readonly groups: ReadonlyArray<readonly number[]>
}

/** A value that was requested for a setting, and what came of it. */
export interface SettingRequest {
  readonly setting: SettingName
  /** The value as a short text, such as `nodes: 8`. Two values are equal if their texts are. */
  readonly value: string
  /** `unknown` stands for a change that was made by a version that did not record requests. */
  readonly source: 'founding' | 'file' | 'command' | 'unknown'
  /** The node whose file was edited, or through which the command was given. */
  readonly node: NodeName | undefined
  /**
   * - `waiting`: the edit cannot be carried out yet, or its plan was given up. It is void once there is a newer request.
   * - `accepted`: the cluster has the value, or began a plan for it.
   * - `cancelled`: its plan was cancelled, and is not begun again.
   * - `overruled`: while the edit waited, a member that its groups name was asked to leave.
   */
  readonly state: 'waiting' | 'accepted' | 'cancelled' | 'overruled'
  /** The epoch of the map in which the request was accepted or, if it never was, recorded. */
  readonly epoch: Epoch
  /** Members in the requested groups that were leaving at the time of the request. In an overruled request, the members that overruled it. */
  readonly leaving: readonly NodeName[]
  /** Names in the requested groups that no member had at the time of the request. */
  readonly missing: readonly NodeName[]
}

/** A setting that was edited in a node's file. */
export interface SettingEdit {
  readonly setting: SettingName
  /** The values that the file had before. Empty once the coordinator has answered, so that a repetition cannot count as a new edit. */
  readonly before: readonly string[]
}

/** The settings of a node's file, and which of them are proposed. */
export interface FileSettings {
  readonly partitionCount: number
  readonly placement: ConfiguredPlacement
  readonly edits: readonly SettingEdit[]
}

/** Asks the coordinator for the recorded requests, after it has considered `file`, if any. Older versions skip this message, and never answer. */
export interface SettingsRequest {
  readonly kind: 'settings-request'
  readonly id: number
  readonly file: FileSettings | undefined
}

/** The coordinator's answer to the settings request with this `id`. */
export interface SettingsReply {
  readonly kind: 'settings-reply'
  readonly id: number
  /** The epoch of the coordinator's map. */
  readonly epoch: Epoch
  /** The oldest comes first. The last accepted one of each setting has the value that the cluster follows. */
  readonly requests: readonly SettingRequest[]
  /** Why the file's edits have to wait; empty if they do not. */
  readonly refusal: string
}
