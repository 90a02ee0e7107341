import { fork } from 'node:child_process'
import { runJob } from './jobs.ts'
import type { Job, JobResult } from './jobs.ts'
import { printError } from './output.ts'

/**
 * The only command-line argument of a worker process. Each worker runs many jobs, so that V8 compiles the code only
 * once per worker.
 */
export const WORKER = '--worker'

/**
 * Runs jobs in `count` processes, or with 1 in this one. `done` gets each result as soon as it is available, and returns
 * whether to continue.
 * @param trace applies only in this process
 * @throws {Error} if a process exits before its job is done
 */
export async function runAll(
  jobs: readonly Job[],
  count: number,
  done: (job: Job, result: JobResult) => boolean,
  trace = false
): Promise<void> {
  if (count === 1) {
    for (const job of jobs) if (!done(job, await runJob(job, { trace }))) break
    return
  }
  const rest = [...jobs]
  let goesOn = true
  const next = (): Job | undefined => (goesOn ? rest.shift() : undefined)
  await Promise.all(
    Array.from({ length: Math.min(count, jobs.length) }, () =>
      work(next, (job, result) => {
        if (goesOn && !done(job, result)) goesOn = false
      })
    )
  )
}

/** Starts a worker process, and sends it one job after another until none is left. */
async function work(next: () => Job | undefined, done: (job: Job, result: JobResult) => void): Promise<void> {
  const child = fork(process.argv[1]!, [WORKER], {
    execArgv: process.execArgv,
    stdio: ['ignore', 'inherit', 'inherit', 'ipc']
  })
  try {
    await new Promise<void>((resolve, reject) => {
      let job: Job | undefined
      const give = (): void => {
        job = next()
        if (job === undefined) resolve()
        else child.send(job)
      }
      child.on('error', reject)
      child.on('exit', (code, signal) => {
        reject(
          new Error(`a worker ended with ${signal ?? `code ${code}`}${job === undefined ? '' : ` in seed ${job.seed}`}`)
        )
      })
      child.on('message', (result) => {
        if (job !== undefined) done(job, result as JobResult)
        give()
      })
      give()
    })
  } finally {
    child.removeAllListeners('exit')
    child.kill()
  }
}

/**
 * Runs in the worker process: runs each job that the parent process sends, until the connection to the parent is
 * closed.
 */
export async function serveJobs(): Promise<void> {
  process.on('message', (job: Job) => {
    runJob(job, { trace: false }).then(
      (result) => process.send?.(result),
      (error: unknown) => {
        printError(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`)
        process.exit(1)
      }
    )
  })
  await new Promise((resolve) => {
    process.once('disconnect', resolve)
  })
}
