import type { Mutant } from '../mutant.js'

/** Scenarios have no queue workers, so test files find these bugs. */
const KIND = { area: 'programs', seedsMax: 0 } as const

/** Bugs in job queues. */
export const queueMutants: readonly Mutant[] = [
  {
    ...KIND,
    id: 'ack-ignores-the-lease',
    about: 'A worker that has lost its lease can still acknowledge the job.',
    breaks: "a job's writes happen exactly once",
    file: 'src/core/redis/commands/queues.ts',
    find: 'if (!queue.isHeld(id, token)) throw',
    replace: 'if (!queue.isHeld(id, token) && Boolean(0)) throw',
    testFile: 'test/node/transactions/job-queues.test.ts'
  },
  {
    ...KIND,
    id: 'any-token-holds-a-job',
    about: 'An old claim can complete an active job, even a new one that reuses the id.',
    breaks: 'a handler runs at least once for each job',
    file: 'src/core/redis/types/job-queue.ts',
    find: 'this.readState(id).token === token',
    replace: "token !== ''",
    testFile: 'test/core/redis/queues.test.ts'
  }
]
