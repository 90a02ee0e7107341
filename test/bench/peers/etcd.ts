import { json } from '../../process/processes.js'
import type { System } from '../contender.js'
import { startByScript } from './scripts.js'

const URLS = [1, 2, 3].map((member) => `http://127.0.0.1:1237${member}`)

/**
 * Three etcd members with fsync. The v2 API is used, because its form-encoded PUT and quorum GET do the same work as
 * GoKeyDB's set and get.
 */
export async function startEtcd(directory: string, via: 'master' | 'other'): Promise<System> {
  const { pids, stop } = startByScript('etcd.sh', directory)
  const states = await Promise.all(
    URLS.map(async (url) => ((await json(url, '/v2/stats/self')) as { state: string }).state)
  )
  const base = URLS.find((_, at) => (states[at] === 'StateLeader') === (via === 'master')) as string
  return {
    name: 'etcd',
    pids,
    set: { base, method: 'PUT', path: '/v2/keys/{key}', body: 'value={value}' },
    get: { base, method: 'GET', path: '/v2/keys/{key}?quorum=true', body: undefined },
    getLocal: { base, method: 'GET', path: '/v2/keys/{key}', body: undefined },
    stop
  }
}
