import type { ClientRequest } from './timeline.ts'

/** A time in which clients wanted something of a partition, and no node served it. */
export interface Outage {
  readonly partition: number
  readonly fromUs: number
  readonly toUs: number
}

/**
 * The times between each two successes of a partition. A time counts only from the first request that waited in it, so
 * that a pause of the clients is no outage. In a healthy cluster, each is as long as one request takes.
 * @param requests in the order in which they were sent
 * @param endUs ends the outages that no success ends earlier
 */
export function findOutages(requests: readonly ClientRequest[], endUs: number): Outage[] {
  const outages: Outage[] = []
  for (const [partition, sent] of Map.groupBy(requests, (request) => request.partition)) {
    const successes = sent
      .filter(({ outcome, endedUs }) => outcome === 'succeeded' && endedUs <= endUs)
      .sort((a, b) => a.endedUs - b.endedUs)
    let servedUs = -Infinity
    /** The first request that was sent later than all that have succeeded. Any other is merely slow. */
    let waiting = 0
    for (const { calledUs, endedUs } of [...successes, { calledUs: Infinity, endedUs: endUs }]) {
      const fromUs = Math.max(servedUs, sent[waiting]?.calledUs ?? Infinity)
      if (fromUs < endedUs) outages.push({ partition, fromUs, toUs: endedUs })
      servedUs = endedUs
      while (waiting < sent.length && sent[waiting]!.calledUs <= calledUs) waiting++
    }
  }
  return outages
}
