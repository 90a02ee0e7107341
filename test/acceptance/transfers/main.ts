/** Transfers among untagged accounts stay atomic, and are applied once, under faults and scaling. */
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isInProgress } from '../../../src/cli/output/plan.js'
import type { Plan } from '../../../src/cli/output/plan.js'
import { countText } from '../../../src/cli/output/text.js'
import { insideNamespace, ip } from '../../process/namespaces.js'
import { eventually, json, NodeProcess, sendHttp } from '../../process/processes.js'
import { waitUntilReady, waitUntilRedundant } from '../../support/cluster.js'
import { option, parseOptions } from '../../support/options.js'
import { pause } from '../../waiting.js'
import { exitWithoutNamespaces, exitWithTotals, reportCheck, runMain } from '../checks.js'
import { RedisConnection, TRANSFER_CLIENTS } from '../matrix/workloads/transfers/clients.js'
import { INJECTORS, NamespaceCluster } from './cluster.js'
import { TransferLoad } from './load.js'
import { ACCOUNTS } from '../matrix/workloads/transfers/model.js'

const USAGE = `npm run suite -- transfers [--seconds 900] [--logs DIR]    transfers among 1,000 accounts under faults and scaling
  --logs DIR    keeps the end of each node's log
  needs Linux, iproute2 and the right to make network namespaces`

/** The partition count of each phase, and its share of the duration. */
const PHASES = [
  { partitions: 1, share: 0.1 },
  { partitions: 16, share: 0.6 },
  { partitions: 2, share: 0.3 }
]

/** The faults, which take turns. The transaction coordinator is the master of bucket 0. */
const FAULTS = [
  ['kill -9', 'the transaction coordinator'],
  ['SIGSTOP', 'the transaction coordinator'],
  ['kill -9', 'the transaction coordinator'],
  ['network partition', 'the transaction coordinator'],
  ['kill -9', 'all nodes'],
  ['network partition', 'another node'],
  ['kill -9', 'another node'],
  ['SIGSTOP', 'another node'],
  ['kill -9', 'the transaction coordinator'],
  ['network partition', 'all nodes']
] as const

/** The successes that a phase needs at its partition count, for each minute of its planned duration. */
const PER_MINUTE_MIN: Readonly<Record<string, number>> = {
  ...Object.fromEntries(Object.keys(TRANSFER_CLIENTS).map((kind) => [kind, 8])),
  'single-key commands': 15,
  MGETs: 4,
  backups: 1
}

/** How long a busy machine may prolong a phase or a recovery. */
const GRACE_MS = 180_000
/** The pause after a fault. It limits the CPU time of restarts and restores on a fast machine. */
const CALM_MS = 10_000

const say = (line: string): void => console.log(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${line}`)
const formatCounts = (counts: Iterable<readonly [string, number]>): string =>
  Array.from(counts, ([name, count]) => `${count} ${name}`).join(', ')

class TransferScenario {
  readonly #cluster: NamespaceCluster
  readonly #load: TransferLoad
  #faultCount = 0

  constructor(cluster: NamespaceCluster) {
    this.#cluster = cluster
    this.#load = new TransferLoad(cluster)
  }

  async run(seconds: number): Promise<string> {
    const [cluster, load] = [this.#cluster, this.#load]
    await cluster.startAll()
    await waitUntilRedundant(cluster.at(0))
    await new RedisConnection(cluster.at(0)).call(['MSET', ...load.model.openingEntries.flat()])
    const clients = load.run()
    for (const { partitions, share } of PHASES)
      await Promise.race([clients, this.#runPhase(partitions, share * seconds)])
    load.stop()
    await Promise.race([clients, pause(GRACE_MS).then(() => assert.fail('a client still waits after the last fault'))])
    await this.#checkHealed()
    await cluster.stop()
    return `${this.#faultCount} faults; ${formatCounts(load.successes)}; failed attempts: ${formatCounts(load.failures)}`
  }

  async #runPhase(partitions: number, seconds: number): Promise<void> {
    const title = countText(partitions, 'partition')
    const endMs = performance.now() + 1000 * seconds
    while (!(await this.#requestScaling(partitions))) {
      assert.ok(performance.now() < endMs + GRACE_MS, `scaling to ${title} has not finished`)
      await this.#runFault(`scaling to ${title}`)
    }
    const before = new Map(this.#load.successes)
    for (;;) {
      await this.#runFault(title)
      const counts = Object.keys(PER_MINUTE_MIN).map(
        (kind) => [kind, (this.#load.successes.get(kind) ?? 0) - (before.get(kind) ?? 0)] as const
      )
      say(`  with ${title} so far: ${formatCounts(counts)}`)
      const lacking = counts.filter(([kind, count]) => count < (PER_MINUTE_MIN[kind]! * seconds) / 60)
      if (lacking.length === 0 && performance.now() > endMs) return
      assert.ok(performance.now() < endMs + GRACE_MS, `too few successes with ${title}: ${formatCounts(lacking)}`)
    }
  }

  /** Starts a plan unless one is running, since a fault can revert it. @returns whether scaling has finished */
  async #requestScaling(partitions: number): Promise<boolean> {
    const url = this.#cluster.at(0)
    let isFinished = false
    const request = async (): Promise<boolean> => {
      const plan = (await json(url, '/v1/cluster/plan')) as Plan
      if (isInProgress(plan)) return true
      isFinished = plan.partitions.now === partitions
      if (isFinished) return true
      const { status, body } = await sendHttp(url, 'POST', `/v1/cluster/scale?partitions=${partitions}&confirm=true`)
      assert.equal(status, 200, body)
      return true
    }
    await eventually('scaling has begun', request, GRACE_MS, 1000)
    return isFinished
  }

  /** Runs the next fault and a backup, which begins shortly before or after it. */
  async #runFault(phase: string): Promise<void> {
    const [cluster, load] = [this.#cluster, this.#load]
    const [kind, target] = FAULTS[this.#faultCount++ % FAULTS.length]!
    const coordinator = await cluster.masterOf(0)
    const nodes = {
      'the transaction coordinator': [coordinator],
      'another node': [(coordinator + randomInt(1, cluster.names.length)) % cluster.names.length],
      'all nodes': [...cluster.names.keys()]
    }[target]
    const inject = async (): Promise<void> => {
      // A burst makes the fault hit transactions in flight.
      load.isThrottled = false
      await pause(randomInt(300, 1200))
      const repairs = nodes.map((node) => INJECTORS[kind](cluster, node))
      load.isThrottled = true
      const ms = randomInt(500, 6000) // shorter or longer than an election
      say(`${phase}: ${kind} of ${target} (${nodes.map((node) => cluster.names[node]).join(', ')}) for ${ms} ms`)
      await pause(ms)
      await Promise.all(repairs.map((repair) => repair()))
      await pause(CALM_MS)
      for (const { exit } of cluster.processes) assert.equal(exit, undefined, 'a node has exited by itself')
      for (const url of cluster.urls) await waitUntilReady(url, GRACE_MS)
    }
    await Promise.all([inject(), pause(randomInt(1000)).then(() => load.checkBackup())])
  }

  async #checkHealed(): Promise<void> {
    const { model } = this.#load
    for (const url of this.#cluster.urls) {
      const redis = new RedisConnection(url)
      await redis.call(...ACCOUNTS.flatMap((account) => [`INCR ${account}`, `DECR ${account}`]))
      await model.checkSnapshot(`the last MGET at ${url}`, () => redis.callForNumbers(['MGET', ...model.keys]))
      const isClean = async (): Promise<boolean> => {
        const check = new NodeProcess(['check', url])
        assert.equal((await check.exited).code, 0, check.out)
        say(`every account is writable through ${url}; ${check.out.trim()}`)
        return true
      }
      await eventually('gokeydb check finds nothing', isClean, GRACE_MS, 3000)
    }
  }
}

await runMain(USAGE, async () => {
  const { seconds, logs } = parseOptions({
    seconds: option.number('--seconds', 900, { max: 3000 }), // a `NetworkNamespace` lasts for an hour
    logs: option.text('--logs')
  })
  const cannot = insideNamespace(import.meta.url)?.cannot
  if (cannot !== undefined) exitWithoutNamespaces(cannot)
  ip('link', 'set', 'lo', 'up') // for the nodes into which backups are restored
  const cluster = await NamespaceCluster.make()
  await reportCheck(
    'every MGET and every backup has the right balances, and each transfer is applied once',
    () => new TransferScenario(cluster).run(seconds),
    () => cluster.describe()
  )
  await cluster.killAll()
  if (logs !== undefined) {
    mkdirSync(logs, { recursive: true })
    for (const name of cluster.names) writeFileSync(join(logs, `${name}.log`), cluster.node(name).err)
  }
  return exitWithTotals()
})
