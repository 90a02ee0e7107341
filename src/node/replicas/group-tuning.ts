import type { NodeTuning } from '../../ports/index.js'
import { defaultGroupOptions } from '../../core/replication/index.js'
import type { GroupTuning } from '../../core/replication/index.js'

/** The settings of the Raft groups on a node with this tuning. */
export function groupTuningOf(tuning: NodeTuning): GroupTuning {
  return {
    ...defaultGroupOptions,
    heartbeatMs: tuning.heartbeatMs,
    electionTimeoutMsMin: tuning.electionTimeoutMsMin,
    electionTimeoutMsMax: tuning.electionTimeoutMsMax,
    clockDriftPercentMax: tuning.clockDriftPercentMax,
    inflightAppendsMax: tuning.inflightAppendsMax,
    inflightBytesMax: tuning.inflightBytesMax,
    appendEntriesMax: tuning.appendEntriesMax,
    uncommittedBytesMax: tuning.uncommittedBytesMax,
    thriftyDelayMs: Math.min(tuning.thriftyDelayMs, tuning.heartbeatMs)
  }
}
