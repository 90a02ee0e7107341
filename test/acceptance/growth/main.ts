import { strict as assert } from 'node:assert'
import { autoPartitionCount } from '../../../src/core/cluster-map/index.js'
import { TUNING } from '../../../src/ports/index.js'
import { eventually } from '../../process/processes.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { getStatus } from '../../support/cluster.js'
import { JoinedCluster } from '../../support/joined-cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { option, parseOptions } from '../../support/options.js'
import { SteadyLoad } from '../../support/steady-load.js'
import { exitWithTotals, reportCheck, runMain } from '../checks.js'
import { growTo, REPLICA_COUNT, SPREAD_MS_MAX, waitForShares } from './shares.js'

const USAGE = `npm run suite -- growth [--nodes 12] [--keys 20000] [--rate 100] [--split-after-ms 300000]

Real processes with default settings grow from one node to three, and then to --nodes, under sets and gets. The only
command is --join. Without --split-after-ms, the split comes after the default five minutes.`

await runMain(USAGE, async () => {
  const { nodes, keys, rate, splitAfterMs } = parseOptions({
    nodes: option.number('--nodes', 12),
    keys: option.number('--keys', 20_000),
    rate: option.number('--rate', 100),
    splitAfterMs: option.number('--split-after-ms', TUNING.splitAfterMs.default)
  })
  const isDefault = splitAfterMs === TUNING.splitAfterMs.default
  const cluster = new JoinedCluster(undefined, isDefault ? {} : { GOKEYDB_TUNING_SPLIT_AFTER_MS: String(splitAfterMs) })
  const check = (claim: string, run: () => Promise<string>): Promise<void> =>
    reportCheck(claim, run, () => cluster.describe())
  const ledger = new WriteLedger(keys)
  try {
    await growTo(cluster, 1)
    await writeKeys(cluster.urls, ledger)
    const load = new SteadyLoad({
      ledger,
      perSecond: rate,
      targets: () => cluster.urls,
      retryTargets: () => cluster.urls
    })
    load.begin('1 to 3 nodes')
    await check('three nodes share one partition', async () => {
      await growTo(cluster, REPLICA_COUNT)
      return await waitForShares(cluster, 1, SPREAD_MS_MAX)
    })
    load.begin(`3 to ${nodes} nodes`)
    await check('a fourth node says when it will get data', async () => {
      await growTo(cluster, REPLICA_COUNT + 1)
      let advice = ''
      await eventually('the status of node4 has advice', async () => {
        advice = (await getStatus(cluster.at('node4'))).partitioning.advice ?? ''
        return advice !== ''
      })
      assert.match(advice, /^node4 will get data/)
      return advice
    })
    const partitions = autoPartitionCount(nodes, REPLICA_COUNT)
    await check(`${nodes} nodes share ${partitions} partitions`, async () => {
      await growTo(cluster, nodes)
      return await waitForShares(cluster, partitions, splitAfterMs + SPREAD_MS_MAX)
    })
    await load.stop()
    await check('no key is wrong', async () => {
      assert.deepEqual((await findLost(cluster.urls, ledger)).slice(0, 10), [])
      for (const { name, wrong } of load.phases) assert.equal(wrong, 0, `wrong reads from ${name}`)
      return `${keys} keys`
    })
    await check('no request fails twice', async () => {
      for (const { name, failedTwice, reasons } of load.phases)
        assert.equal(failedTwice, 0, `${failedTwice} from ${name}: ${[...reasons.keys()].join('; ')}`)
      return load.phases
        .map(
          (phase) =>
            `${phase.name}: ${phase.latenciesMs.length} requests, ${phase.failedFirst} retried, p99 ${Math.round(phase.quantile(0.99))} ms`
        )
        .join('; ')
    })
  } finally {
    await cluster.stop()
  }
  return exitWithTotals()
})
