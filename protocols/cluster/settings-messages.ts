import type { Epoch, NodeName } from '../types/index.js'

/**
 * What an operator can change, by editing a node's configuration file or by a command: the number of partitions
 * (`cluster.nodes`), and the placement of replicas (`cluster.replicas` or `cluster.master_slaves`).
 */
export type SettingName = 'partitions' | 'placement'

/** How a configuration file places replicas. */
export interface ConfiguredPlacement {
  /**
   * The number of replicas of each partition. The coordinator (the node that manages the cluster map) chooses their
   * nodes. The special value `PLACED_BY_FILE` means that `groups` gives the nodes instead.
   */
  readonly replicaCount: number
  /** The nodes that `groups` refer to. Names that the cluster map lacks are added to the map. */
  readonly names: readonly NodeName[]
  /**
   * The groups listed in `cluster.master_slaves`. Each is a list of positions in `names`: first the preferred master,
   * then its slaves.
   */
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
   * - `waiting`: only for file edits. The request cannot be carried out yet, or the coordinator gave up its plan (the
   *   steps that take the cluster to the new value). Once there is a newer request for the same setting, the waiting
   *   one is never carried out.
   * - `accepted`: the cluster has the value, or began a plan for it.
   * - `cancelled`: its plan was cancelled, and is not begun again.
   * - `overruled`: the request was for a placement with `groups`, and while it waited, a node in one of these groups
   *   was asked to leave the cluster.
   */
  readonly state: 'waiting' | 'accepted' | 'cancelled' | 'overruled'
  /**
   * The epoch (version) of the cluster map when the request was accepted. If it was never accepted, the epoch when it
   * was recorded.
   */
  readonly epoch: Epoch
  /**
   * Members in the requested groups that were leaving the cluster at the time of the request.
   * If `state` is `overruled`, this lists instead the members that were asked to leave after the request.
   */
  readonly leaving: readonly NodeName[]
  /** Names in the requested groups that no member had at the time of the request. */
  readonly missing: readonly NodeName[]
}

/** A setting that was edited in a node's file. */
export interface SettingEdit {
  readonly setting: SettingName
  /**
   * The setting's earlier values in this file: more than one if the file was edited again before the coordinator
   * answered. The coordinator uses them to decide whether the edit is a new request, and never treats an edit with an
   * empty list as new. The node empties the list once it has an answer. So if it sends the edit again, for example
   * because the edit had to wait, the coordinator does not mistake it for a new request.
   */
  readonly before: readonly string[]
}

/** The settings of a node's file, and the edits that the node proposes to the coordinator. */
export interface FileSettings {
  readonly partitionCount: number
  readonly placement: ConfiguredPlacement
  readonly edits: readonly SettingEdit[]
}

/**
 * Asks the coordinator to consider the edits in `file`, if given, and then to reply with all recorded
 * `SettingRequest`s.
 */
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
  /**
   * The recorded requests, oldest first. For each setting, the cluster follows the value of the last accepted request.
   */
  readonly requests: readonly SettingRequest[]
  /** Why the file's edits have to wait; empty if they do not. */
  readonly refusal: string
}
