import { join } from 'node:path'
import { ExternalProcess } from './programs.js'
import { sendHttp, eventually, freePorts, json, StopWaitingError } from '../process/processes.js'
import { redisCli } from './redis-cli.js'
import type { System } from './system.js'

const SHOWN_CHARACTERS_MAX = 2000

/** The processes of a system that GoKeyDB is compared with. They end with this process at the latest. */
class ServerProcessGroup {
  readonly pids: readonly number[]
  readonly #programs: readonly ExternalProcess[]
  #lastWords: string | undefined

  /**
   * Starts the program `name` from the PATH once for each list of arguments.
   * @throws {NotInstalledError}
   */
  constructor(name: string, argumentLists: ReadonlyArray<readonly string[]>) {
    this.#programs = argumentLists.map((args) => new ExternalProcess(name, args))
    this.pids = this.#programs.map(({ pid }) => pid)
    for (const program of this.#programs)
      void program.exited.then(() => (this.#lastWords ??= program.output.slice(-SHOWN_CHARACTERS_MAX)))
  }

  /** Waits for a startup condition. On failure, stops all processes, so that they cannot disturb other measurements. */
  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    try {
      await eventually(
        what,
        () => {
          if (this.#lastWords !== undefined)
            throw new StopWaitingError(`a process ended before ${what}:\n${this.#lastWords}`)
          return condition()
        },
        60_000,
        100
      )
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop()))
  }
}

/** Three etcd members with fsync. Clients connect to a follower. `http` is the v2 API, which etcd 3.6 no longer has. */
export async function startEtcd(directory: string): Promise<System> {
  const members = [0, 1, 2]
  const port = await freePorts(2 * members.length)
  const clientUrl = (member: number): string => `http://127.0.0.1:${port + member}`
  const peerUrl = (member: number): string => clientUrl(members.length + member)
  const servers = new ServerProcessGroup(
    'etcd',
    members.map((member) => [
      `--name=e${member}`,
      `--data-dir=${join(directory, `e${member}`)}`,
      `--listen-client-urls=${clientUrl(member)}`,
      `--advertise-client-urls=${clientUrl(member)}`,
      `--listen-peer-urls=${peerUrl(member)}`,
      `--initial-advertise-peer-urls=${peerUrl(member)}`,
      `--initial-cluster=${members.map((each) => `e${each}=${peerUrl(each)}`).join(',')}`,
      '--enable-v2',
      '--logger=zap'
    ])
  )
  let leader = -1
  await servers.until('etcd (3.4 or 3.5, for the v2 API) accepts writes', async () => {
    const stats = await Promise.all(members.map((member) => json(clientUrl(member), '/v2/stats/self')))
    leader = stats.findIndex((each) => (each as { state: string }).state === 'StateLeader')
    return leader !== -1 && (await sendHttp(clientUrl(leader), 'PUT', '/v2/keys/ready', 'value=1')).status < 300
  })
  const base = clientUrl((leader + 1) % members.length)
  return {
    pids: servers.pids,
    masterPid: servers.pids[leader],
    http: {
      set: { base, method: 'PUT', path: '/v2/keys/{key}', body: 'value={value}' },
      get: { base, method: 'GET', path: '/v2/keys/{key}?quorum=true', body: undefined }
    },
    url: base,
    stop: () => servers.stop()
  }
}

/** One Redis without replicas, which syncs every write. */
export async function startRedis(directory: string): Promise<System> {
  const port = await freePorts(1)
  const settings = { bind: '127.0.0.1', port, dir: directory, appendonly: 'yes', appendfsync: 'always', save: '' }
  const servers = new ServerProcessGroup('redis-server', [
    Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
  ])
  await servers.until('Redis listens', async () => (await redisCli(port, ['ping'])) === 'PONG')
  return { pids: servers.pids, url: `redis://127.0.0.1:${port}`, redisPorts: [port], stop: () => servers.stop() }
}
