import type { KvErrorDetail } from '../base/index.js'
import { DECISION_MS_MAX, LEAVE_MS_MAX } from '../cli/index.js'
import { sleep } from '../client/database/index.js'
import { nowMs } from '../runtime/index.js'
import { createLeaveCheck } from './leaving-check.js'
import type { LeavingNode } from './leaving-check.js'

const CHECK_EVERY_MS = 1000

/**
 * Makes an embedded node leave its cluster. The request expires when the node stops.
 * @param departed aborts when the node has left
 * @returns undefined once the node has left, or why it has not
 */
export async function leaveCluster(node: LeavingNode, departed: AbortSignal): Promise<KvErrorDetail | undefined> {
  const deadlineMs = nowMs() + LEAVE_MS_MAX
  const check = createLeaveCheck(node)
  let error = await new Promise<KvErrorDetail | undefined>((resolve) => {
    node.api.changeMember(undefined, 'leave', { timeoutMs: DECISION_MS_MAX, whileRunning: true }, resolve)
  })
  while (error === undefined && !departed.aborted) {
    const reason =
      nowMs() < deadlineMs
        ? await new Promise<string | undefined>(check)
        : `it took over ${LEAVE_MS_MAX / 60_000} minutes`
    if (reason === undefined) await sleep(CHECK_EVERY_MS, departed)
    else error = { code: 'change_unknown', reason: `this node has not left: ${reason}` }
  }
  return departed.aborted ? undefined : error
}
