/**
 * An application with an embedded node, forked by `applications.ts`. It increments counters on command. Each call is
 * logged to a file before it starts and when it completes, so that the history survives a SIGKILL.
 */
import { openSync, writeSync } from 'node:fs'
import { open } from '../../../src/index.js'
import type { OpenOptions } from '../../../src/index.js'
import { IncrementWorkload } from './increment-workload.js'
import type { CallEvent } from './increment-workload.js'
import { workOnJobs } from './job-worker.js'

export type ApplicationCommand =
  | 'count'
  | 'rest'
  | 'work'
  | { readonly countWithPauseMs: number }
  | { readonly blockMs: number }

const [recordPath = '', options = ''] = process.argv.slice(2)
const record = openSync(recordPath, 'a')
const db = await open(JSON.parse(options) as OpenOptions)
const writeNote = (note: CallEvent): number => writeSync(record, `${JSON.stringify(note)}\n`)
let counting: IncrementWorkload | undefined

async function executeCommand(order: ApplicationCommand): Promise<void> {
  if (order === 'count') counting = new IncrementWorkload(db, writeNote)
  else if (order === 'rest') await counting?.stop()
  else if (order === 'work') workOnJobs(db)
  else if ('countWithPauseMs' in order) counting = new IncrementWorkload(db, writeNote, order.countWithPauseMs)
  else for (const endMs = performance.now() + order.blockMs; performance.now() < endMs;);
  process.send?.('done')
}

process.on('message', (order: ApplicationCommand) => void executeCommand(order))
process.once('SIGTERM', () => void Promise.all([counting?.stop(), db.close()]).then(() => process.exit(0)))
process.on('disconnect', () => process.exit(1))
process.send?.('done')
