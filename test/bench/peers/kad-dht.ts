import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Contender } from '../contender.js'
import type { Result } from '../../support/wrk.js'
import type { DhtLoad } from './kad-dht-node.js'

const NODE = fileURLToPath(new URL('./kad-dht-node.js', import.meta.url))
/**
 * How long it takes until every node in a small cluster knows all others, in ms. Each node makes its first query a
 * second after its start.
 */
const SETTLE_MS = 3000
/**
 * Fewer keys than for other systems: kad-dht handles only about 150 puts a second, and its work for a key does not
 * depend on the other keys.
 */
const KEY_COUNT = 500

/**
 * Starts `@libp2p/kad-dht`, the store that js-libp2p users currently choose, with every node in a process of its own,
 * and values in memory. A put goes to all nodes, which do not check whether it is the newest. The load is generated
 * inside the first node, so that node's CPU time includes the client's. There are no client connections: a load's
 * `connections` field gives the number of requests in flight.
 */
export async function startKadDht(nodeCount: number, valueBytes: number): Promise<Contender> {
  const children: ChildProcess[] = []
  let seed: string | undefined
  for (let i = 0; i < nodeCount; i++) {
    const child = fork(NODE, seed === undefined ? [] : [seed])
    children.push(child)
    const [address] = (await reply(child)) as [string]
    seed ??= address
  }
  await pause(SETTLE_MS)
  const ask = async (load: Omit<DhtLoad, 'keyCount' | 'valueBytes'>): Promise<Result> => {
    const [first] = children as [ChildProcess]
    const answer = reply(first)
    first.send({ ...load, keyCount: KEY_COUNT, valueBytes })
    const [result] = (await answer) as [Result]
    return result
  }
  return {
    name: 'kad-dht',
    pids: children.map(({ pid }) => pid as number),
    refusal: ({ workload, perSecond }) =>
      perSecond === undefined && (workload === 'set' || workload === 'get')
        ? undefined
        : 'kad-dht has puts and gets in a closed loop only',
    preload: async () => {
      await ask({ work: 'put', inFlight: 32, seconds: undefined })
    },
    run: ({ workload, connections }, seconds) =>
      ask({ work: workload === 'set' ? 'put' : 'get', inFlight: connections, seconds }),
    async stop() {
      const ended = children.map((child) => once(child, 'exit'))
      for (const child of children) child.kill('SIGKILL')
      await Promise.all(ended)
    }
  }
}

/** The next message of a node; rejects if the node ends instead. */
async function reply(child: ChildProcess): Promise<unknown[]> {
  const stop = new AbortController()
  const ended = once(child, 'exit', stop).then(() => {
    throw new Error('a node of kad-dht ended')
  })
  try {
    return (await Promise.race([once(child, 'message', stop), ended])) as unknown[]
  } finally {
    ended.catch(() => {}) // an unhandled rejection would end the process
    stop.abort()
  }
}
