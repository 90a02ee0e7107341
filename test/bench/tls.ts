import { writeSelfSigned } from '../../src/cli/index.js'
import { temporaryDirectory } from '../process/processes.js'
import { httpContender } from './contender.js'
import type { Contender } from './contender.js'
import { hasWrk, VALUE_BYTES } from './load.js'
import type { Options } from './options.js'
import { writeResults } from './results-file.js'
import { describeEffort, effortOf, measureWith } from './session.js'
import type { Say } from './session.js'
import { startGoKeyDb } from './systems.js'

/** The share of the plain rate that TLS has to reach. */
const OWED = 0.7

/** `npm run bench -- tls`: sets and gets over HTTPS and over plain HTTP, at the same port of the same cluster. @returns whether `OWED` is reached */
export async function measureTls (options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 5, 5, 10) // each round begins with new connections, whose handshakes weigh on a short one
  const connections = options.number('--connections', 64, { max: 1024 })
  const layout = { nodes: 3, partitions: options.number('--partitions', 4, { max: 64 }), via: options.choice('--via', ['master', 'other']) }
  options.end()
  const directory = temporaryDirectory()
  await writeSelfSigned({ kind: 'tls', hosts: ['127.0.0.1'], directory, days: 1 })
  say(`3 nodes, ${layout.partitions} partitions, ${connections} connections that stay open, ${hasWrk() ? 'wrk' : 'autocannon'} on the same machine; ${describeEffort(effort)}`)
  const system = await startGoKeyDb(directory, { ...layout, tlsDirectory: directory })
  const plain = httpContender({ ...system, name: 'http' }, VALUE_BYTES, directory)
  const set = { ...system.set, base: system.set.base.replace('http:', 'https:') } // all requests go to the address of the sets
  const secure: Contender = { ...httpContender({ ...system, set, name: 'https' }, VALUE_BYTES, directory), preload: async () => {}, stop: async () => {} }
  const verdicts: Array<{ readonly text: string, readonly isReached: boolean }> = []
  const measurements = await measureWith([secure, plain], effort, say, async (measure) => {
    for (const workload of ['set', 'get']) {
      const measured = await measure({ workload, connections })
      const [withTls = NaN, without = NaN] = measured.map(({ rate }) => rate.median)
      const failureCount = measured.reduce((total, { failures }) => total + failures, 0)
      const rates = `${withTls.toFixed(0)} against ${without.toFixed(0)} a second${failureCount > 0 ? ` with ${failureCount} failures` : ''}`
      verdicts.push({ text: `${workload} with TLS: ${rates}, ${(100 * withTls / without).toFixed(0)} %, owed ≥ ${100 * OWED} %`, isReached: failureCount === 0 && withTls / without >= OWED })
    }
  })
  say('')
  for (const { text, isReached } of verdicts) say(`${text}: ${isReached ? 'reached' : 'NOT REACHED'}`)
  say(`written to ${writeResults('tls', { effort, layout, valueBytes: VALUE_BYTES, verdicts, measurements })}`)
  return verdicts.every(({ isReached }) => isReached)
}
