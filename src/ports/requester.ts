import type { KvErrorDetail } from '../base/index.js'
import type { Holder } from './budget.js'

/** Who has made a call. A call without one is the node's own, or that of the program which embeds it. */
export interface Requester {
  /** Whose share of the node's pools the call takes. */
  readonly client: Holder
  /**
   * Why its credential no longer counts, by this node's map and time. The node asks whenever it is about to carry the
   * call out, and before it answers a read (`../node/DESIGN.md`, "When rights end"). Undefined if the credential cannot
   * end.
   */
  readonly lapse: (() => KvErrorDetail | undefined) | undefined
  /** Whether it has its rights from a token, which a node with an old map may wrongly accept. */
  readonly hasToken?: boolean
  /**
   * Whether it has closed its connection. Its requests then do not wait for a master, and are not sent again: it may
   * have gone on at another node, and an old write would overwrite its newer ones.
   */
  readonly hasLeft?: () => boolean
}

/** What every call has that waits for other nodes. */
export interface CallOptions {
  readonly timeoutMs: number
  readonly requester?: Requester | undefined
}
