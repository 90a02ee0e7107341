/** A workload of slow jobs, and the check that each committed exactly once. */
import type { Database } from '../../../src/index.js'
import { expect } from '../../harness.js'
import { eventually } from '../../process/processes.js'
import { startClosedLoop } from '../../support/closed-loop.js'
import { pause } from '../../waiting.js'
import { QUEUE } from './job-worker.js'

/** Jobs take longer than the pause between them, so that a stop usually meets a running one. */
const ADD_EVERY_MS = 700
/** A job whose worker was stopped runs again only after its lease has expired. */
const COMPLETION_MS_MAX = 120_000

/**
 * Adds jobs until the returned function is called. That function waits for all acknowledged jobs, checks that each
 * committed once, and returns their number.
 * @param current returns a database that is open
 */
export function addJobs(current: () => Database): () => Promise<number> {
  const acknowledged: number[] = []
  let next = 0
  const stop = startClosedLoop(1, async () => {
    const data = next++
    const [added] = await Promise.allSettled([current().queue<number>(QUEUE).add(data)])
    if (added.status === 'fulfilled') acknowledged.push(data)
    await pause(ADD_EVERY_MS)
  })
  return async () => {
    await stop()
    for (const data of acknowledged) {
      const getCount = (): Promise<string | undefined> => current().get(`job:${data}`)
      await eventually(`job ${data} has committed`, async () => (await getCount()) !== undefined, COMPLETION_MS_MAX)
      expect.is(await getCount(), '1', `the commits of job ${data}`)
    }
    return acknowledged.length
  }
}
