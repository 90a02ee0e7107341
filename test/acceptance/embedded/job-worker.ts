/** The worker of `job-workload.ts`. Applications import it, so it must not load the fixtures, which exit at SIGTERM. */
import type { Database } from '../../../src/index.js'
import { pause } from '../../waiting.js'

export const QUEUE = 'jobs'
const JOB_MS = 2000

/** Runs jobs until the database is closed. */
export function workOnJobs(db: Database): void {
  db.queue<number>(QUEUE).work(
    async ({ data }, tx) => {
      await pause(JOB_MS)
      tx.incr(`job:${data}`)
    },
    { concurrency: 2, onError() {} }
  )
}
