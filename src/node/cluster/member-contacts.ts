import type { PeerId } from '../../base/index.js'

/**
 * Whether this node is in contact with other members listed in its cluster map. `Cluster` implements this interface.
 */
export interface MemberContacts {
  /** Whether the map lists other members with a peer id. */
  readonly hasOthers: boolean
  /** Whether this node is connected to any other member, not counting the peer given as `without`. */
  isAmongMembers(without?: PeerId): boolean
}
