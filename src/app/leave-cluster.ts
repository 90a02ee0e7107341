import type { KvErrorDetail, PeerId } from '../base/index.ts'
import { sleep } from '../client/database/index.ts'
import type { NodeApi, PlanResponse } from '../ports/index.ts'
import { nowMs } from '../runtime/index.ts'

/**
 * How long a node waits for the cluster to decide whether it may leave (give up its membership), in ms. This is longer
 * than a failover, but well below the ten seconds after which process managers such as Docker kill a process. The
 * margin is needed if all nodes are stopped together: the cluster then never decides, and each node still needs time
 * for an ordinary stop.
 */
const DECISION_MS_MAX = 4000
/**
 * How long a leaving node gets to transfer its data, in ms: enough for 36 GB at 20 MB/s. After that the node stops
 * without having left, and stays a member.
 */
const LEAVE_MS_MAX = 30 * 60_000

/** How often a leaving node checks that the cluster still allows it to leave, in ms. */
const CHECK_EVERY_MS = 1000
/**
 * How long to wait for the coordinator, in ms. If it does not respond in time, the check reports that this node cannot
 * leave. Electing a new coordinator takes somewhat less time.
 */
const SILENCE_MS_MAX = 3000

/**
 * Makes this node leave its cluster. The request expires when the node stops.
 * @param departed aborts when the node has left
 * @returns undefined once the node has left, or why it has not
 */
export async function leaveCluster(
  { api, peer }: { readonly api: NodeApi; readonly peer: PeerId },
  departed: AbortSignal
): Promise<KvErrorDetail | undefined> {
  const deadlineMs = nowMs() + LEAVE_MS_MAX
  const failure = (reason: string): KvErrorDetail => ({
    code: 'change_unknown',
    reason: `this node has not left: ${reason}`
  })
  let error = await new Promise<KvErrorDetail | undefined>((resolve) => {
    api.changeMember(undefined, 'leave', { timeoutMs: DECISION_MS_MAX, whileRunning: true }, resolve)
  })
  // Until this node's cluster map has listed it as leaving, a map that shows it as staying may simply be older than the
  // decision.
  let wasLeaving = false
  while (error === undefined && !departed.aborted) {
    const plan = await new Promise<PlanResponse>((resolve) => {
      api.plan({ partitions: undefined, timeoutMs: SILENCE_MS_MAX }, resolve)
    })
    // A map without this node is no error: the node has already left the cluster, and will report so once that map is
    // on its disk.
    const member = api.map()?.members.find((each) => each.peer === peer)
    if (member !== undefined && plan.kind === 'failed')
      error = failure('too few other nodes can be reached to take over its data')
    else if (wasLeaving && member?.leaving === false) error = failure('it was told to stay')
    else if (nowMs() >= deadlineMs) error = failure(`it took over ${LEAVE_MS_MAX / 60_000} minutes`)
    else await sleep(CHECK_EVERY_MS, departed)
    wasLeaving ||= member?.leaving === true
  }
  return departed.aborted ? undefined : error
}
