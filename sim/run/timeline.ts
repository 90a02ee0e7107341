import { bucketOf, partitionOf } from '../../src/core/placement/index.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { ClientRequest, Timeline } from '../summary/index.ts'
import type { RecordedOperation } from './recording.ts'

/** What a run has collected for its timeline, in virtual time. */
export interface RunEvents extends Pick<Timeline, 'faults' | 'elections'> {
  readonly operations: ReadonlyArray<
    Pick<RecordedOperation, 'kind' | 'key' | 'calledUs' | 'endedUs' | 'response' | 'isLocal'> &
      Pick<ClientRequest, 'through'>
  >
}

const OUTCOMES: Readonly<Record<string, ClientRequest['outcome']>> = {
  ok: 'succeeded',
  missing: 'succeeded',
  unavailable: 'rejected',
  refused: 'rejected'
}

/** The highest number of partitions that a scenario has or requests. */
export const partitionsMaxOf = ({ partitions, steps }: Scenario): number =>
  Math.max(
    partitions,
    ...steps.map(({ action }) => (action.do === 'scale' || action.do === 'edit' ? (action.partitions ?? 0) : 0))
  )

/**
 * Leaves out local reads, which accompany other requests only to check their stated age, and the requests of the final
 * checks.
 * @param startUs the end of the warm-up
 */
export function buildTimeline(
  scenario: Scenario,
  startUs: number,
  { operations, faults, elections }: RunEvents
): Timeline {
  const partitions = partitionsMaxOf(scenario)
  const isWithin = (atUs: number): boolean => atUs >= 0 && atUs < scenario.durationUs
  const shift = <Event extends { readonly atUs: number }>(events: readonly Event[]): Event[] =>
    events.map((event) => ({ ...event, atUs: event.atUs - startUs })).filter(({ atUs }) => isWithin(atUs))
  const requests = operations
    .filter(({ calledUs, isLocal }) => isLocal !== true && isWithin(calledUs - startUs))
    .map(({ kind, key, through, calledUs, endedUs = Infinity, response }): ClientRequest => ({
      isWrite: kind !== 'get',
      partition: partitionOf(bucketOf(Buffer.from(key)), partitions),
      through,
      calledUs: calledUs - startUs,
      endedUs: endedUs - startUs,
      outcome: OUTCOMES[response] ?? 'unknown'
    }))
    .sort((a, b) => a.calledUs - b.calledUs)
  return { scenario, requests, faults: shift(faults), elections: shift(elections) }
}
