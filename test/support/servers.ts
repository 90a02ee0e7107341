import { join } from 'node:path'
import { mkdirSync, writeFileSync } from 'node:fs'
import { CLOSED, RespClient } from '../server/redis/resp-client.ts'
import { ExternalProcess } from './programs.ts'
import { sendHttp, eventually, freePorts, json, StopWaitingError } from '../process/processes.ts'
import type { System } from './system.ts'

const SHOWN_CHARACTERS_MAX = 2000

const urlAt = (port: number): string => `http://127.0.0.1:${port}`

const stopAll = async (servers: readonly ExternalProcess[]): Promise<void> => {
  await Promise.all(servers.map((server) => server.stop()))
}

/** Waits for a step of the servers' start. If it fails, they are stopped, so that they disturb no later measurement. */
export async function waitForServers(
  servers: readonly ExternalProcess[],
  what: string,
  condition: () => Promise<boolean>
): Promise<void> {
  let lastOutput: string | undefined
  for (const server of servers)
    void server.exited.then(() => (lastOutput ??= server.output.slice(-SHOWN_CHARACTERS_MAX)))
  try {
    await eventually(what, () => {
      if (lastOutput !== undefined) throw new StopWaitingError(`a process ended before ${what}:\n${lastOutput}`)
      return condition()
    })
  } catch (error) {
    await stopAll(servers)
    throw error
  }
}

/** The lines of `redis.conf` with which Redis syncs every write. */
export const REDIS_FSYNC = ['appendonly yes', 'appendfsync always', 'save ""']

/**
 * Starts a Redis on loopback, and waits until it replies, even if with an error.
 * @param settings further lines of `redis.conf`
 */
export async function launchRedis(
  directory: string,
  port: number,
  settings: readonly string[],
  flags: readonly string[] = [],
  program = 'redis-server'
): Promise<ExternalProcess> {
  const file = join(directory, 'redis.conf')
  mkdirSync(directory, { recursive: true })
  writeFileSync(file, ['bind 127.0.0.1', `port ${port}`, `dir "${directory}"`, ...settings, ''].join('\n'))
  const server = new ExternalProcess(program, [file, ...flags])
  await waitForServers([server], `${program} replies`, () => repliesToPing(port))
  return server
}

async function repliesToPing(port: number): Promise<boolean> {
  const client = new RespClient(port)
  return (await client.call('PING').finally(() => client.socket.destroy())) !== CLOSED
}

/**
 * Starts the members of an etcd cluster, and does not wait for them.
 * @param clientUrls for each member, the comma-separated URLs at which it serves clients
 * @param peerPort the first of the members' consecutive peer ports
 */
export function launchEtcd(
  directory: string,
  clientUrls: readonly string[],
  peerPort: number,
  flags: readonly string[],
  program = 'etcd'
): ExternalProcess[] {
  const peerUrl = (member: number): string => urlAt(peerPort + member)
  return clientUrls.map(
    (urls, member) =>
      new ExternalProcess(program, [
        `--name=e${member}`,
        `--data-dir=${join(directory, `e${member}`)}`,
        `--listen-client-urls=${urls}`,
        `--advertise-client-urls=${urls}`,
        `--listen-peer-urls=${peerUrl(member)}`,
        `--initial-advertise-peer-urls=${peerUrl(member)}`,
        `--initial-cluster=${clientUrls.map((_, each) => `e${each}=${peerUrl(each)}`).join(',')}`,
        ...flags
      ])
  )
}

/** Three etcd members with fsync. Clients connect to a follower. `http` is the v2 API, which etcd 3.6 no longer has. */
export async function startEtcd(directory: string): Promise<System> {
  const members = [0, 1, 2]
  const port = await freePorts(2 * members.length)
  const clientUrl = (member: number): string => urlAt(port + member)
  const servers = launchEtcd(directory, members.map(clientUrl), port + members.length, ['--enable-v2', '--logger=zap'])
  let leader = -1
  await waitForServers(servers, 'etcd (3.4 or 3.5, for the v2 API) accepts writes', async () => {
    const stats = await Promise.all(members.map((member) => json(clientUrl(member), '/v2/stats/self')))
    leader = stats.findIndex((each) => (each as { state: string }).state === 'StateLeader')
    return leader !== -1 && (await sendHttp(clientUrl(leader), 'PUT', '/v2/keys/ready', 'value=1')).status < 300
  })
  const base = clientUrl((leader + 1) % members.length)
  return {
    pids: servers.map(({ pid }) => pid),
    masterPid: servers[leader]?.pid,
    http: {
      set: { base, method: 'PUT', path: '/v2/keys/{key}', body: 'value={value}' },
      get: { base, method: 'GET', path: '/v2/keys/{key}?quorum=true', body: undefined }
    },
    url: base,
    stop: () => stopAll(servers)
  }
}

/** One Redis without replicas, which syncs every write. */
export async function startRedis(directory: string): Promise<System> {
  const port = await freePorts(1)
  return redisSystem(await launchRedis(directory, port, REDIS_FSYNC), port)
}

/** One Kvrocks without replicas, which syncs every write. */
export async function startKvrocks(directory: string): Promise<System> {
  const port = await freePorts(1)
  const settings = { bind: '127.0.0.1', port, dir: directory, 'rocksdb.write_options.sync': 'yes', workers: 2 }
  const flags = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
  const server = new ExternalProcess('kvrocks', flags)
  await waitForServers([server], 'kvrocks replies', () => repliesToPing(port))
  return redisSystem(server, port)
}

const redisSystem = (server: ExternalProcess, port: number): System => ({
  pids: [server.pid],
  url: `redis://127.0.0.1:${port}`,
  redisPorts: [port],
  stop: () => server.stop()
})
