import type { PeerId } from '../base/index.js'
import type { NodeApi } from '../ports/index.js'

export interface LeavingNode {
  readonly api: NodeApi
  readonly peer: PeerId
}

/**
 * How long to wait for the coordinator, in ms. If it does not respond in time, the check reports that this node cannot
 * leave. Electing a new coordinator takes somewhat less time.
 */
const SILENCE_MS_MAX = 3000

/**
 * Returns an implementation of `StoppableNode.checkLeaving`, which checks whether the cluster still lets this node
 * leave.
 */
export function createLeaveCheck({ api, peer }: LeavingNode): (checked: (error: string | undefined) => void) => void {
  /**
   * Whether this node's copy of the cluster map has ever listed the node as leaving. Until then, a map that shows the
   * node as staying may simply be older than the decision to let the node leave.
   */
  let wasLeaving = false
  return (checked) => {
    api.plan({ partitions: undefined, timeoutMs: SILENCE_MS_MAX }, (response) => {
      const member = api.map()?.members.find((each) => each.peer === peer)
      // A map without this node is no error: the node has already left the cluster, and will report so once that map is
      // on its disk.
      if (member === undefined) checked(undefined)
      else if (response.kind === 'failed') checked('too few other nodes can be reached to take over its data')
      else checked(wasLeaving && !member.leaving ? 'it was told to stay' : undefined)
      wasLeaving ||= member?.leaving === true
    })
  }
}
