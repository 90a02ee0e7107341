import { join } from 'node:path'
import { ask, freePorts, json } from '../../process/processes.js'
import type { System } from '../contender.js'
import { Servers } from '../../support/servers.js'

const MEMBERS = [0, 1, 2]

export interface Etcd extends System {
  /** Kills the member that was the leader at the start. */
  killMaster(): Promise<void>
}

/**
 * Three etcd members with fsync. The v2 API is used, because its form-encoded PUT and quorum GET do the same work as
 * GoKeyDB's set and get. etcd 3.6 no longer has it.
 */
export async function startEtcd(directory: string, via: 'master' | 'other'): Promise<Etcd> {
  const port = await freePorts(2 * MEMBERS.length)
  const clientUrl = (member: number): string => `http://127.0.0.1:${port + member}`
  const peerUrl = (member: number): string => clientUrl(MEMBERS.length + member)
  const servers = new Servers(
    'etcd',
    MEMBERS.map((member) => [
      `--name=e${member}`,
      `--data-dir=${join(directory, `e${member}`)}`,
      `--listen-client-urls=${clientUrl(member)}`,
      `--advertise-client-urls=${clientUrl(member)}`,
      `--listen-peer-urls=${peerUrl(member)}`,
      `--initial-advertise-peer-urls=${peerUrl(member)}`,
      `--initial-cluster=${MEMBERS.map((each) => `e${each}=${peerUrl(each)}`).join(',')}`,
      '--enable-v2',
      '--logger=zap'
    ])
  )
  for (const member of MEMBERS)
    await servers.until(
      'etcd (3.4 or 3.5, for the v2 API) takes writes',
      async () => (await ask(clientUrl(member), 'PUT', '/v2/keys/ready', 'value=1')).status < 300
    )
  const states = await Promise.all(
    MEMBERS.map(async (member) => ((await json(clientUrl(member), '/v2/stats/self')) as { state: string }).state)
  )
  const leader = states.indexOf('StateLeader')
  if (leader === -1) throw new Error('etcd has lost its leader')
  const base = clientUrl(via === 'master' ? leader : (leader + 1) % MEMBERS.length)
  return {
    name: 'etcd',
    pids: servers.pids,
    set: { base, method: 'PUT', path: '/v2/keys/{key}', body: 'value={value}' },
    get: { base, method: 'GET', path: '/v2/keys/{key}?quorum=true', body: undefined },
    getLocal: { base, method: 'GET', path: '/v2/keys/{key}', body: undefined },
    killMaster: () => servers.kill(leader),
    stop: () => servers.stop()
  }
}
