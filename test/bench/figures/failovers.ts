import { ask, eventually, temporaryDirectory } from '../../process/processes.js'
import { measureFailover } from '../failover.js'
import { startEtcd } from '../peers/etcd.js'
import { startRedisCluster } from '../peers/redis-cluster.js'
import { redisCli } from '../../support/redis-cli.js'

/** The default election timeout of GoKeyDB and of etcd. Redis would wait for 15 s by default. */
const REDIS_NODE_TIMEOUT_MS = 1000
/** In slot 3300, which belongs to the first of three masters. */
const KEY_OF_FIRST_MASTER = 'b'

/**
 * For each system: starts a cluster, kills a master, and returns the milliseconds until another node has acknowledged a
 * write to one of its keys.
 */
export const FAILOVERS = {
  gokeydb: async () => (await measureFailover('kill -9', 1))[0] ?? NaN,
  async etcd() {
    const { set, killMaster, stop } = await startEtcd(temporaryDirectory(), 'other')
    // A write that was passed on to the dead leader hangs for seconds, so the next attempt does not wait for it.
    let isWritten = false
    const attempt = async (): Promise<void> => {
      if ((await ask(set.base, 'PUT', '/v2/keys/key', 'value=1')).status < 300) isWritten = true
    }
    return await timeFailover({ kill: killMaster, stop }, () => {
      void Promise.allSettled([attempt()])
      return isWritten
    })
  },
  async redis() {
    const { masterPorts, killFirstMaster, stop } = await startRedisCluster(temporaryDirectory(), [
      '--cluster-node-timeout',
      String(REDIS_NODE_TIMEOUT_MS)
    ])
    const written = async (): Promise<boolean> =>
      (await redisCli(masterPorts[1], ['-c', 'set', KEY_OF_FIRST_MASTER, '1'])) === 'OK'
    return await timeFailover({ kill: killFirstMaster, stop }, written)
  }
} as const satisfies Record<string, () => Promise<number>>

async function timeFailover(
  { kill, stop }: Record<'kill' | 'stop', () => Promise<void>>,
  written: () => boolean | Promise<boolean>
): Promise<number> {
  const begunMs = performance.now()
  await kill()
  await eventually('writes succeed again', written)
  const ms = performance.now() - begunMs
  await stop()
  return ms
}
