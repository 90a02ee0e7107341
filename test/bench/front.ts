import { fork } from 'node:child_process'
import { once } from 'node:events'
import { endWithTests, temporaryDirectory } from '../process/processes.js'
import { httpContender } from './contender.js'
import type { Contender } from './contender.js'
import { VALUE_BYTES } from '../support/wrk.js'
import type { Options } from '../support/options.js'
import { describeEffort, effortOf, gokeydbContender, measureWith } from './session.js'
import type { Say } from './session.js'
import { LAYOUT_DEFAULT } from '../support/cluster.js'

/**
 * `npm run bench -- front`: what a whole local get costs, beside a fixed answer on bare sockets. The difference bounds
 * the cost of HTTP.
 */
export async function measureFront(options: Options, say: Say): Promise<void> {
  const effort = effortOf(options, 7, 2, 10)
  options.end()
  say(describeEffort(effort))
  await measureWith(
    [await gokeydbContender(LAYOUT_DEFAULT, VALUE_BYTES), await bareContender()],
    effort,
    say,
    async (measure) => {
      await measure({ workload: 'get-local', connections: 64 })
    }
  )
}

async function bareContender(): Promise<Contender> {
  const child = fork(new URL('peers/bare-server.js', import.meta.url))
  endWithTests(child)
  const [port] = (await once(child, 'message')) as [number]
  const get = {
    base: `http://127.0.0.1:${port}`,
    method: 'GET',
    path: '/get?key={key}&consistency=local',
    body: undefined
  } as const
  const stop = async (): Promise<void> => {
    if (child.kill()) await once(child, 'exit')
  }
  return httpContender(
    { name: 'node:net', pids: [child.pid as number], set: get, get, getLocal: get, stop },
    VALUE_BYTES,
    temporaryDirectory()
  )
}
