import type { Facts } from './facts.ts'
import type { Finding } from '../ports/index.ts'
import { formatList, formatRoughDuration } from './words.ts'
import { warning } from './finding.ts'

/** A smaller lead may come from the members' estimates of the time, which differ a little. */
const AHEAD_SECONDS_MIN = 3

/** The finding about partitions whose time is ahead of the cluster's (`PartitionClock`). */
export function* timeFindings({ surveyed }: Facts): Iterable<Finding> {
  const members = surveyed.filter(({ timeAheadSeconds = 0 }) => timeAheadSeconds >= AHEAD_SECONDS_MIN)
  if (members.length === 0) return
  const seconds = Math.max(...members.map(({ timeAheadSeconds = 0 }) => timeAheadSeconds))
  yield warning('partition_time_ahead', {
    what: `The time of partitions on ${formatList(members.map(({ name }) => name))} is ${formatRoughDuration(seconds)} ahead of the clocks, which were set back.`,
    next: 'If the clocks are wrong now, set them. If they were ahead before, new expiries, delays and schedules are on time, but older ones may not be (docs/reference/data-model.md#after-a-wrong-clock).'
  })
}
