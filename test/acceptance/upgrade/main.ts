import assert from 'node:assert/strict'
import { CLUSTER_VERSION_KNOWN } from '../../../protocols/kv/limits.js'
import type { ScrubResult } from '../../../src/cli/output/scrub.js'
import { fillCollections, readCollections } from '../../client/backup/collections.js'
import { eventually, MAIN, retryUntilOk, sendHttp } from '../../process/processes.js'
import { RespClient } from '../../server/redis/resp-client.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { prepareBuild } from '../../support/builds.js'
import { Cluster, getStatus, waitUntilRedundant } from '../../support/cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { option, parseOptions } from '../../support/options.js'
import { run } from '../../support/programs.js'
import { SteadyLoad } from '../../support/steady-load.js'
import { pause } from '../../waiting.js'
import { runCheck } from '../checks.js'
import { jobs, messages, scripts, startWorkloads, watches } from '../soak/workloads.js'

/** The last change of formats. After a release, make this its tag. */
const FROM_DEFAULT = 'ef4b023c3'
const USAGE = `npm run suite -- upgrade [--from ${FROM_DEFAULT}] [--seconds 10]
  upgrades three nodes under load, one at a time, and rolls the first back once
  --from     a commit, or the executable of another build
  --seconds  how long each combination of builds runs`
const PARTITIONS = 4
const KEY_COUNT = 2000
const ELEMENT_COUNT = 600

await runCheck(USAGE, async (say) => {
  const { from = FROM_DEFAULT, seconds } = parseOptions({
    from: option.text('--from'),
    seconds: option.number('--seconds', 10)
  })
  const old = await prepareBuild(from)
  const cluster = new Cluster({ main: old.main, flags: ['--log-level=warn'] })
  try {
    await cluster.configure(3, PARTITIONS, { isAutomatic: true })
    await cluster.startAll()
    await waitUntilCaughtUp(cluster)
    await upgrade(cluster, seconds, say)
    return true
  } catch (error) {
    console.log(error, cluster.describe())
    return false
  } finally {
    await cluster.killAll()
  }
})

async function waitUntilCaughtUp({ urls }: Cluster): Promise<void> {
  for (const url of urls) {
    await retryUntilOk(`${url} has caught up`, () => sendHttp(url, 'GET', '/readyz?caught-up'), 120_000, 200)
    await waitUntilRedundant(url)
  }
}

async function waitForVersion({ urls }: Cluster, version: number): Promise<void> {
  for (const url of urls)
    await eventually(
      `${url} has cluster version ${version}`,
      async () => (await getStatus(url)).clusterVersion.current === version
    )
}

async function upgrade(cluster: Cluster, seconds: number, say: (line: string) => void): Promise<void> {
  const oldVersion = (await getStatus(cluster.at(0))).clusterVersion.known
  await waitForVersion(cluster, oldVersion)
  const redis = new RespClient(cluster.ports[0]!)
  await fillCollections(redis, ELEMENT_COUNT)
  const ledger = new WriteLedger(KEY_COUNT)
  await writeKeys(cluster.urls, ledger)
  const collections = await readCollections(redis, ELEMENT_COUNT)
  const keyCount = Number(await redis.call('DBSIZE'))

  const errors: unknown[] = []
  const report = (error: unknown): void => void errors.push(error)
  let restarting: string | undefined
  const urls = (): string[] => cluster.urls.filter((url) => url !== restarting)
  const load = new SteadyLoad({ ledger, perSecond: 100, targets: () => cluster.urls, retryTargets: urls })
  const stopBasic = await startWorkloads([scripts('{s}a', '{s}b'), watches, messages], urls, report)
  const stopCrossPartition = await startWorkloads([scripts('a', 'b'), jobs], urls, report)
  load.begin('the old build')
  await pause(1000 * seconds)

  const steps = [
    ['node1', MAIN, oldVersion],
    ['node1', cluster.options.main, oldVersion],
    ['node2', MAIN, oldVersion],
    ['node3', MAIN, oldVersion],
    ['node1', MAIN, CLUSTER_VERSION_KNOWN]
  ] as const
  for (const [name, main, version] of steps) {
    const phase = load.begin(`${name} is ${main === MAIN ? 'upgraded' : 'rolled back'}`)
    restarting = cluster.at(name)
    await cluster.terminate(name)
    await cluster.launch(name, { main }).ready()
    await waitUntilCaughtUp(cluster)
    load.readmit(restarting)
    restarting = undefined
    await pause(1000 * seconds)
    await waitForVersion(cluster, version)
    say(`${phase.name}: cluster version ${version}; ${phase.latenciesMs.length} requests, ${phase.failedFirst} retried`)
  }

  await load.stop()
  say(`${await stopBasic()}; across partitions: ${await stopCrossPartition()}`)
  assert.deepEqual([...errors, ...load.listFailures(), ...(await findLost(cluster.urls, ledger))], [])
  // The workloads have added keys, so the reply to `DBSIZE` differs.
  const countAt = collections.indexOf(String(keyCount))
  const found = await readCollections(new RespClient(cluster.ports[0]!), ELEMENT_COUNT)
  assert.deepEqual(found.toSpliced(countAt, 1), collections.toSpliced(countAt, 1))
  // The scrub compares replicas that different builds have written.
  const { out } = await run(process.execPath, [MAIN, 'scrub', '--json', `--url=${cluster.at(0)}`])
  assert.deepEqual((JSON.parse(out) as ScrubResult).repaired, [])
  say('no key is lost, and all replicas are equal')
}
