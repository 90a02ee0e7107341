/** What TLS and tokens cost: sets and gets with and without, at the same port of the same cluster. */
import { writeSelfSigned } from '../../src/cli/index.js'
import { ask, temporaryDirectory } from '../process/processes.js'
import type { Effort } from './compare.js'
import { httpContender } from './contender.js'
import type { Contender, System } from './contender.js'
import { hasWrk, VALUE_BYTES } from './load.js'
import type { Options } from './options.js'
import { writeResults } from './results-file.js'
import { describeEffort, effortOf, measureWith } from './session.js'
import type { Say } from './session.js'
import { startGoKeyDb } from './systems.js'

interface Protection {
  readonly name: 'tls' | 'token'
  /** The share of the plain rate that has to be reached. */
  readonly owed: number
  readonly effort: Effort
  /** The same system, with requests that use the protection. */
  protect (system: System): System | Promise<System>
}

/** `npm run bench -- tls`. Each round begins with new connections, whose handshakes weigh on a short one. @returns whether the target is reached */
export const measureTls = (options: Options, say: Say): Promise<boolean> => measureCost(options, say, {
  name: 'tls', owed: 0.7, effort: effortOf(options, 5, 5, 10),
  protect: (system) => ({ ...system, set: { ...system.set, base: system.set.base.replace('http:', 'https:') } }) // all requests go to the address of the sets
})

/** `npm run bench -- token`, with one that has a prefix and expires. Its cost is below the noise, so there are many short rounds. */
export const measureToken = (options: Options, say: Say): Promise<boolean> => measureCost(options, say, {
  name: 'token', owed: 0.97, effort: effortOf(options, 25, 1, 10),
  async protect (system) {
    const made = await ask(system.set.base, 'POST', '/v1/tokens', JSON.stringify({ name: 'bench', write: ['key-*'], ttl: 86_400 }))
    if (made.status !== 201) throw new Error(`no token was made: ${made.body}`)
    const { token } = JSON.parse(made.body) as { token: string }
    return { ...system, set: { ...system.set, token }, get: { ...system.get, token } }
  }
})

async function measureCost (options: Options, say: Say, protection: Protection): Promise<boolean> {
  const { name, owed, effort } = protection
  const connections = options.number('--connections', 64, { max: 1024 })
  const layout = { nodes: 3, partitions: options.number('--partitions', 4, { max: 64 }), via: options.choice('--via', ['master', 'other']) }
  options.end()
  const directory = temporaryDirectory()
  if (name === 'tls') await writeSelfSigned({ kind: 'tls', hosts: ['127.0.0.1'], directory, days: 1 })
  say(`3 nodes, ${layout.partitions} partitions, ${connections} connections that stay open, ${hasWrk() ? 'wrk' : 'autocannon'} on the same machine; ${describeEffort(effort)}`)
  const system = await startGoKeyDb(directory, name === 'tls' ? { ...layout, tlsDirectory: directory } : layout)
  const plain = httpContender({ ...system, name: 'plain' }, VALUE_BYTES, directory)
  const secure: Contender = { ...httpContender({ ...await protection.protect(system), name }, VALUE_BYTES, directory), preload: async () => {}, stop: async () => {} }
  const verdicts: Array<{ readonly text: string, readonly isReached: boolean }> = []
  const measurements = await measureWith([secure, plain], effort, say, async (measure) => {
    for (const workload of ['set', 'get']) {
      const measured = await measure({ workload, connections })
      const [withIt = NaN, without = NaN] = measured.map(({ rate }) => rate.median)
      const failureCount = measured.reduce((total, { failures }) => total + failures, 0)
      const rates = `${withIt.toFixed(0)} against ${without.toFixed(0)} a second${failureCount > 0 ? ` with ${failureCount} failures` : ''}`
      verdicts.push({ text: `${workload} with ${name}: ${rates}, ${(100 * withIt / without).toFixed(0)} %, owed ≥ ${100 * owed} %`, isReached: failureCount === 0 && withIt / without >= owed })
    }
  })
  say('')
  for (const { text, isReached } of verdicts) say(`${text}: ${isReached ? 'reached' : 'NOT REACHED'}`)
  say(`written to ${writeResults(name, { effort, layout, valueBytes: VALUE_BYTES, verdicts, measurements })}`)
  return verdicts.every(({ isReached }) => isReached)
}
