import { join } from 'node:path'
import { temporaryDirectory } from '../process/processes.js'
import type { Contender } from './contender.js'
import { hasWrk, VALUE_BYTES } from '../support/wrk.js'
import { UsageError } from '../support/options.js'
import type { Options } from '../support/options.js'
import { redisContender } from './peers/redis.js'
import { keyCountOf } from '../support/requests.js'
import { LEGEND } from './report.js'
import {
  compareWithKadDht,
  describeEffort,
  effortOf,
  etcdContender,
  gokeydbContender,
  keep,
  measureWith
} from './session.js'
import type { Say } from './session.js'
import { workloads } from './workloads.js'

const CONNECTIONS_DEFAULT = [1, 16, 64, 256]
/**
 * The default for an open loop (`--rate`). One count suffices: the rate does not depend on it, as long as there are
 * enough connections.
 */
const CONNECTIONS_OPEN = [256]

/** `npm run bench -- [WORKLOAD…] [options]`: each workload at each number of connections, or at each rate. */
export async function measureThroughput(options: Options, say: Say): Promise<void> {
  const effort = effortOf(options, 3, 3)
  const rates = options.numbers('--rate', [], { max: 100_000 })
  const connectionCounts = options.numbers(
    '--connections',
    rates.length === 0 ? CONNECTIONS_DEFAULT : CONNECTIONS_OPEN,
    { max: 1024 }
  )
  const valueBytes = options.number('--value-bytes', VALUE_BYTES, { min: 16, max: 256 * 1024 })
  const layout = {
    nodes: Number(options.choice('--nodes', ['3', '5'])),
    partitions: options.number('--partitions', 4, { max: 64 }),
    via: options.choice('--via', ['master', 'other']),
    leases: options.flag('--leases')
  }
  const hasPeers = options.flag('--peers')
  const copy = options.text('--json')
  const names = workloadsOf(options.words())
  if (hasPeers && layout.nodes !== 3) throw new UsageError('--peers have three nodes: leave out --nodes')

  say(
    `${layout.nodes} nodes, ${layout.partitions} partitions, fsync on, ${keyCountOf(valueBytes)} keys with values of ${valueBytes} bytes, asked through ${layout.via === 'master' ? 'the master' : 'another node than the master'}${layout.leases ? ', leases on' : ''}`
  )
  say(
    `${rates.length > 0 ? 'open loop, timed from when a request was due' : `closed loop, ${hasWrk() ? 'wrk' : 'autocannon'}`}, on the same machine; ${describeEffort(effort)}`
  )
  for (const line of LEGEND) say(line)
  const contenders = [await gokeydbContender(layout, valueBytes)]
  if (hasPeers) {
    contenders.push(
      ...(await startPeers(
        [
          () => etcdContender(layout.via, valueBytes),
          () => redisContender(join(temporaryDirectory(), 'redis'), valueBytes)
        ],
        say
      ))
    )
    say(
      'redis: another protocol, under redis-benchmark; three masters with a replica each, where a write waits for one disk and no majority'
    )
  }
  const measurements = await measureWith(contenders, effort, say, async (measure) => {
    for (const workload of names) {
      for (const connections of connectionCounts) {
        for (const perSecond of rates.length === 0 ? [undefined] : rates)
          await measure({ workload, connections, perSecond })
      }
    }
  })
  const dhtWorks = (['set', 'get'] as const).filter((work) => names.includes(work))
  const fourNodes =
    hasPeers && rates.length === 0 && dhtWorks.length > 0
      ? await compareWithKadDht(dhtWorks, valueBytes, effort, say)
      : []
  keep('throughput', { layout, valueBytes, effort, fourNodes }, measurements, copy, say)
}

/**
 * The names of the requested workloads. `mixed` stands for all mixed ones. Without an argument they are `set` and
 * `get`.
 */
function workloadsOf(words: readonly string[]): readonly string[] {
  const known = Object.keys(workloads)
  const names = words.flatMap((word) => (word === 'mixed' ? known.filter((name) => name.startsWith('mixed-')) : [word]))
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw new UsageError(
      `there is no command or workload "${unknown}"; workloads are ${known.join(', ')}, and mixed for all of its shapes`
    )
  return names.length === 0 ? ['set', 'get'] : names
}

/** Starts the other systems. Those that are not installed are left out. */
async function startPeers(starts: ReadonlyArray<() => Promise<Contender>>, say: Say): Promise<Contender[]> {
  const started: Contender[] = []
  for (const start of starts) {
    try {
      started.push(await start())
    } catch (error) {
      say(`a peer is left out: ${error instanceof Error ? error.message : String(error)}`)
    }
  }
  return started
}
