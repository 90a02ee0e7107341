/**
 * `npm run suite -- python-queues`: Celery, RQ and redis-py's lock from conda-forge, each with an application in
 * `packages/apps`, and the Python of docs/how-to/job-queues.md. The last line is `N passed, N failed`.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../../harness.js'
import { temporaryDirectory } from '../../process/processes.js'
import { examplesUnder, installPython, runApplication, runOnThreeNodes, urlsOf } from './applications.js'

const environment = await installPython()

async function example(heading: string, addresses: readonly string[]): Promise<string> {
  const [tasks = '', commands = '', output = ''] = examplesUnder(heading, addresses)
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'tasks.py'), tasks)
  const script = `${commands.replace(' &\n', ' >&2 &\n')}kill $!; wait`
  const printed = await runApplication('sh', ['-c', script], { cwd, environment })
  expect.is(printed, output.trim())
  return `prints ${printed}`
}

await runOnThreeNodes('python-queues', (addresses) => {
  const application = (file: string) => () => runApplication('python', [file, ...urlsOf(addresses)], { environment })
  return {
    celery: ['Celery', application('celery_app.py')],
    rq: ['RQ', application('rq_app.py')],
    lock: ["redis-py's lock", application('lock_app.py')],
    'guide-celery': ["the guide's example of Celery", () => example('Celery', addresses)],
    'guide-rq': ["the guide's example of RQ", () => example('RQ', addresses)]
  }
})
