import type { ChangeReply, Forward, ForwardableMessage, MapCommand, SettingRequest } from './types.generated.js'

export type * from './types.generated.js'

export type ChangeOutcome = ChangeReply['outcome']

/**
 * Messages between nodes about the placement of replicas, about members that leave, and for the reports that operators
 * request.
 */
export type RebalancingMessage = ForwardableMessage | Forward

/** The payload of a `map` log entry, which changes the cluster map. */
export interface MapEntry {
  readonly command: MapCommand
  /**
   * The requested changes to the cluster's settings. If present, this list replaces `ClusterMap.requests`, whatever the
   * command does.
   */
  readonly requests: readonly SettingRequest[] | undefined
}
