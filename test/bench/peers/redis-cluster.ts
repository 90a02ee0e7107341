import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { requireProgram } from '../../acceptance/redis/programs.js'
import { freePorts } from '../../process/processes.js'
import { redisCli } from '../../support/redis-cli.js'
import { Servers } from '../../support/servers.js'

const MASTER_COUNT = 3

export interface RedisCluster {
  readonly pids: readonly number[]
  /** In the order of their slots. */
  readonly masterPorts: readonly [number, number, number]
  killFirstMaster(): Promise<void>
  stop(): Promise<void>
}

/**
 * Three Redis masters by default with a replica each, and fsync for every write. Needs Redis 7 or later.
 * @param settings further arguments of `redis-server`
 * @param replicaCount of each master
 */
export async function startRedisCluster(
  directory: string,
  settings: readonly string[] = [],
  replicaCount = 1
): Promise<RedisCluster> {
  const nodeCount = MASTER_COUNT * (1 + replicaCount)
  for (const name of ['redis-server', 'redis-cli', 'redis-benchmark']) requireProgram(name)
  const first = await freePorts(2 * nodeCount)
  const ports = Array.from({ length: nodeCount }, (_, index) => first + index)
  const servers = new Servers(
    'redis-server',
    ports.map((port) => {
      const own = join(directory, String(port))
      mkdirSync(own, { recursive: true })
      const always = {
        bind: '127.0.0.1',
        port,
        dir: own,
        'cluster-enabled': 'yes',
        'cluster-port': port + nodeCount, // the default, port + 10000, may be taken
        appendonly: 'yes',
        appendfsync: 'always',
        save: '',
        'repl-diskless-sync-delay': 0 // or a replica waits 5 s for its first copy
      }
      return [...Object.entries(always).flatMap(([name, value]) => [`--${name}`, String(value)]), ...settings]
    })
  )
  const allSay = async (asked: readonly number[], command: string, pattern: RegExp): Promise<boolean> =>
    (await Promise.all(asked.map((port) => redisCli(port, command.split(' '))))).every((text) => pattern.test(text))
  await servers.until('Redis (7 or later) listens', () => allSay(ports, 'ping', /PONG/))
  // Of nodes on one host, redis-cli makes the first ones masters.
  const addresses = ports.map((port) => `127.0.0.1:${port}`)
  await servers.until('Redis has made a cluster', async () => {
    await redisCli(first, [
      '--cluster',
      'create',
      ...addresses,
      '--cluster-replicas',
      String(replicaCount),
      '--cluster-yes'
    ])
    return true
  })
  await servers.until(
    'all nodes of Redis serve, and know the replicas, which follow',
    async () =>
      (await allSay(ports, 'cluster info', /cluster_state:ok/)) &&
      (await allSay(ports, 'cluster nodes', new RegExp(`(slave.*){${nodeCount - MASTER_COUNT}}`, 's'))) &&
      (await allSay(ports.slice(MASTER_COUNT), 'info replication', /master_link_status:up/))
  )
  return {
    pids: servers.pids,
    masterPorts: [first, first + 1, first + 2],
    killFirstMaster: () => servers.kill(0),
    stop: () => servers.stop()
  }
}
