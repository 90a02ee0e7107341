/** What TLS and tokens cost: sets and gets with and without, at the same port of the same cluster. */
import { writeSelfSigned } from '../../src/cli/index.js'
import { ask, temporaryDirectory } from '../process/processes.js'
import { alternate, answeredAt, percent, verdictOf } from './alternate.js'
import type { Side } from './alternate.js'
import { compare } from './compare.js'
import { httpContender } from './contender.js'
import type { Contender, Load, System } from './contender.js'
import { hasWrk, VALUE_BYTES } from '../support/wrk.js'
import type { Options } from '../support/options.js'
import { writeResults } from './results-file.js'
import { describeEffort, effortOf } from './session.js'
import type { Say } from './session.js'
import type { Estimate } from '../support/statistics.js'
import { startGoKeyDb } from '../support/cluster.js'

interface Protection {
  readonly name: 'tls' | 'token'
  /** The share of the plain rate that has to be reached. */
  readonly owed: number
  /** The same system, with requests that use the protection. */
  protect(system: System): System | Promise<System>
}

interface Method {
  readonly description: string
  /**
   * @param contenders with the protection, and without
   * @param base the plain address of the node that gets the requests
   */
  measure(
    load: Load,
    contenders: readonly [Contender, Contender],
    base: string
  ): Promise<{ text: string; rate: Estimate; failures: number; details: unknown }>
}

/** `npm run bench -- tls`. @returns whether the target is reached */
export const measureTls = (options: Options, say: Say): Promise<boolean> =>
  measureCost(options, say, {
    name: 'tls',
    owed: 0.7,
    // All requests go to the address of the sets.
    protect: (system) => ({ ...system, set: { ...system.set, base: system.set.base.replace('http:', 'https:') } })
  })

/** `npm run bench -- token` */
export const measureToken = (options: Options, say: Say): Promise<boolean> =>
  measureCost(options, say, { name: 'token', owed: 0.97, protect: withToken })

/** The same system, with requests that have a token with a prefix and an expiry. */
export async function withToken(system: System): Promise<System> {
  const made = await ask(
    system.set.base,
    'POST',
    '/v1/tokens',
    JSON.stringify({ name: 'bench', write: ['key-*'], ttl: 86_400 })
  )
  if (made.status !== 201) throw new Error(`no token was made: ${made.body}`)
  const { token } = JSON.parse(made.body) as { token: string }
  return { ...system, set: { ...system.set, token }, get: { ...system.get, token } }
}

async function measureCost(options: Options, say: Say, protection: Protection): Promise<boolean> {
  const { name } = protection
  const connections = options.number('--connections', 64, { max: 1024 })
  const layout = {
    nodes: 3,
    partitions: options.number('--partitions', 4, { max: 64 }),
    via: options.choice('--via', ['master', 'other'])
  }
  const method = options.flag('--reconnect') || !hasWrk() ? inRounds(options) : inSlices(options)
  options.end()
  const directory = temporaryDirectory()
  if (name === 'tls') await writeSelfSigned({ hosts: ['127.0.0.1'], directory, days: 1 })
  say(
    `3 nodes, ${layout.partitions} partitions, ${connections} connections, ${hasWrk() ? 'wrk' : 'autocannon'} on the same machine; ${method.description}`
  )
  const system = await startGoKeyDb(directory, name === 'tls' ? { ...layout, tlsDirectory: directory } : layout)
  const results = []
  try {
    const plain = httpContender({ ...system, name: 'plain' }, VALUE_BYTES, directory)
    const secure = httpContender({ ...(await protection.protect(system)), name }, VALUE_BYTES, directory)
    await plain.preload()
    for (const workload of ['set', 'get']) {
      const { text, rate, failures, details } = await method.measure(
        { workload, connections },
        [secure, plain],
        system.set.base
      )
      const verdict = failures > 0 ? `NOT REACHED, ${failures} requests failed` : verdictOf(rate, protection.owed)
      say(`${workload} with ${name}: ${text}\n  owed ≥ ${100 * protection.owed} %: ${verdict}`)
      results.push({ workload, text, verdict, details })
    }
  } finally {
    await system.stop()
  }
  say(`written to ${writeResults(name, { method: method.description, layout, valueBytes: VALUE_BYTES, results })}`)
  return results.every(({ verdict }) => verdict === 'reached')
}

/** The cost of a request on a connection that stays open. */
function inSlices(options: Options): Method {
  const effort = {
    seconds: options.number('--seconds', 70, { min: 10 }),
    sliceMs: options.number('--slice-ms', 100, { max: 250 }),
    warmUpSeconds: options.number('--warm-up', 10)
  }
  return {
    description: `they stay open; slices of ${effort.sliceMs} ms for ${effort.seconds} s after ${effort.warmUpSeconds} s of warm-up, means with 95 % confidence`,
    async measure(load, contenders, base) {
      const details = await alternate(load, contenders, effort, () => answeredAt(base, `/${load.workload}`))
      const { sides, rate, serversCpu, pairCount, failures } = details
      const both = (figure: keyof Side, digits: number): string =>
        sides.map((side) => side[figure].toFixed(digits)).join(' against ')
      const cpu = `CPU for a request: the nodes ${both('serversUs', 1)} µs, ${percent(serversCpu)}; wrk ${both('generatorUs', 1)} µs`
      return {
        text: `${both('perSecond', 0)} a second, ${percent(rate)} in ${pairCount} pairs\n  ${cpu}`,
        rate,
        failures,
        details
      }
    }
  }
}

/**
 * As the other benchmarks measure: each round starts a load generator, and so includes its handshakes. The error is not
 * known.
 */
function inRounds(options: Options): Method {
  const effort = effortOf(options, 5, 5, 10)
  return {
    description: `new ones for each round; ${describeEffort(effort)}`,
    async measure(load, contenders) {
      const details = await compare(load, contenders, effort, () => {})
      const [withIt = NaN, without = NaN] = details.map(({ rate }) => rate.median)
      const text = `${withIt.toFixed(0)} against ${without.toFixed(0)} a second, ${((100 * withIt) / without).toFixed(0)} %`
      return {
        text,
        rate: { value: withIt / without, error: 0 },
        failures: details.reduce((total, { failures }) => total + failures, 0),
        details
      }
    }
  }
}
