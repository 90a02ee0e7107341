import { strict as assert } from 'node:assert'
import { readdirSync } from 'node:fs'
import { autoPartitionCount } from '../../../src/core/cluster-map/index.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { waitUntilReady } from '../../support/cluster.js'
import { CHECK_EVERY_MS, JoinedCluster } from '../../support/joined-cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { option, parseOptions } from '../../support/options.js'
import { median } from '../../support/statistics.js'
import { SteadyLoad } from '../../support/steady-load.js'
import type { LoadPhaseStats } from '../../support/steady-load.js'
import { cpuSeconds, proportionalMib } from '../../support/usage.js'
import { pause } from '../../waiting.js'
import { exitWithTotals, reportCheck, runMain } from '../checks.js'
import { growTo, REPLICA_COUNT, SPREAD_MS_MAX, waitForShares } from './shares.js'

const USAGE = `npm run suite -- capacity [--nodes 32] [--lose 8] [--keys 10000] [--rate 5]

Real processes join by multiaddr under sets and gets, each when the previous one is ready, and are measured at several
sizes. Then the oldest nodes are killed and declared lost, one after the other.
Settings are the defaults, except that splits do not wait five minutes.`

const SIZES = [3, 8, 16, 32]
const SPLIT_AFTER_MS = 10_000
const MEASURED_MS = 10_000

const formatLoad = (phase: LoadPhaseStats): string =>
  `${phase.latenciesMs.length} requests, ${phase.failedFirst} retried, ${phase.failedTwice} failed, p50 ${phase.quantile(0.5).toFixed(0)} ms, p99 ${phase.quantile(0.99).toFixed(0)} ms`

/** Measures what the median node of an idle cluster uses. */
async function measureIdle({ pids }: JoinedCluster): Promise<string> {
  const before = pids.map((pid) => cpuSeconds([pid]))
  await pause(MEASURED_MS)
  const coreShare = median(pids.map((pid, at) => cpuSeconds([pid]) - before[at]!)) / (MEASURED_MS / 1000)
  const descriptors = median(pids.map((pid) => readdirSync(`/proc/${pid}/fd`).length))
  return `${(100 * coreShare).toFixed(1)} % of a core, ${median(pids.map(proportionalMib)).toFixed(0)} MiB (PSS), ${descriptors} descriptors`
}

await runMain(USAGE, async () => {
  const { nodes, lose, keys, rate } = parseOptions({
    nodes: option.number('--nodes', 32),
    lose: option.number('--lose', 8),
    keys: option.number('--keys', 10_000),
    rate: option.number('--rate', 5)
  })
  const cluster = new JoinedCluster(undefined, { GOKEYDB_TUNING_SPLIT_AFTER_MS: String(SPLIT_AFTER_MS) })
  const ledger = new WriteLedger(keys)
  const targets = (): string[] => cluster.urls

  /** Runs `work` under load. Fails if a read is stale. Timeouts are only counted: so many nodes can saturate a machine. */
  const checkUnderLoad = (claim: string, work: () => Promise<unknown>): Promise<void> =>
    reportCheck(
      claim,
      async () => {
        const load = new SteadyLoad({ ledger, perSecond: rate, targets, retryTargets: targets })
        const phase = load.begin(claim)
        try {
          await work()
        } finally {
          await load.stop()
        }
        assert.equal(phase.wrong, 0, load.listFailures().join())
        return formatLoad(phase)
      },
      () => cluster.describe()
    )

  try {
    await growTo(cluster, 2)
    await writeKeys(cluster.urls, ledger)
    for (const count of [...SIZES.filter((size) => size < nodes), nodes]) {
      const partitions = autoPartitionCount(count, REPLICA_COUNT)
      await checkUnderLoad(`${count} nodes balance the replicas and masters of ${partitions} partitions`, async () => {
        while (cluster.names.length < count) {
          await growTo(cluster, cluster.names.length + 1)
          await waitUntilReady(cluster.urls.at(-1)!, SPREAD_MS_MAX, CHECK_EVERY_MS)
        }
        await waitForShares(cluster, partitions, SPREAD_MS_MAX)
      })
      await checkUnderLoad(`${cluster.names.length} nodes serve a steady load`, () => pause(MEASURED_MS))
      console.log(`        an idle node: ${await measureIdle(cluster)}`)
    }
    for (const name of cluster.names.slice(0, lose))
      await checkUnderLoad(`${name} is lost, and its replicas are rebuilt`, async () => {
        await cluster.lose(name)
        await cluster.requestLeave(name, SPREAD_MS_MAX)
        await cluster.settle(autoPartitionCount(nodes, REPLICA_COUNT), SPREAD_MS_MAX)
      })
    await reportCheck('no key is lost', async () => {
      assert.deepEqual((await findLost(cluster.urls, ledger)).slice(0, 10), [])
      return `${keys} keys on ${cluster.names.length} nodes`
    })
  } finally {
    await cluster.stop()
  }
  return exitWithTotals()
})
