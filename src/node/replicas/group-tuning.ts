import type { NodeTuning } from '../../ports/index.js'
import { defaultGroupOptions } from '../../core/replication/index.js'
import type { GroupTuning } from '../../core/replication/index.js'

/** The settings of the Raft groups on a node with this tuning. */
export function groupTuningOf(tuning: NodeTuning): GroupTuning {
  const {
    heartbeatMs,
    electionTimeoutMsMin,
    electionTimeoutMsMax,
    clockDriftPercentMax,
    inflightAppendsMax,
    inflightBytesMax,
    appendEntriesMax
  } = tuning
  return {
    ...defaultGroupOptions,
    heartbeatMs,
    electionTimeoutMsMin,
    electionTimeoutMsMax,
    clockDriftPercentMax,
    inflightAppendsMax,
    inflightBytesMax,
    appendEntriesMax,
    uncommittedBytesMax: tuning.uncommittedBytesMax,
    thriftyDelayMs: Math.min(tuning.thriftyDelayMs, heartbeatMs)
  }
}
