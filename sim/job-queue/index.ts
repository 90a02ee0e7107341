export { JobQueueRun } from './job-queue-run.js'
