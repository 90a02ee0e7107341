/**
 * `npm run suite -- links`: three real nodes in network namespaces, on high-latency and low-bandwidth links, and a peer
 * in Go. The last line is `N passed, N failed`.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { option, parseOptions } from '../../support/options.js'
import { expect } from '../../harness.js'
import { insideNamespace, ip, NamespaceMachine, run } from '../../process/namespaces.js'
import { sendHttp, each, eventually, retryUntilOk } from '../../process/processes.js'
import { runChecks, exitWithoutNamespaces } from '../checks.js'
import type { Check } from '../checks.js'
import { cacheOf } from '../fetched.js'
import { addLatency } from './latency.js'
import { pingByKubo } from '../kubo/main.js'
import { LinkTestCluster, LargeWriteWorkload } from './cluster.js'

const USAGE = `npm run suite -- links [long] [slow] [fall] [kubo]    without a name: all
  --seconds 15    how long each load lasts
  --main FILE     dist/src/main.js of another build
  --kubo FILE     the program ipfs; otherwise micromamba fetches it from conda-forge
  needs Linux, iproute2 and the right to make network namespaces`

const ROUND_TRIP_MS = 150
/**
 * The minimum throughput on the high-latency link, in MB/s: three times what a fixed flow-control window of 256 KiB
 * would allow at this round-trip time.
 */
const LONG_RATE_MIN = (3 * 256 * 1024) / ROUND_TRIP_MS / 1000
const SLOW_RATE = '4mbit'

async function longLink(cluster: LinkTestCluster, seconds: number): Promise<string> {
  const removeDelay = addLatency(cluster.machines, ROUND_TRIP_MS)
  try {
    await cluster.start()
    const writers = new LargeWriteWorkload(Array<string>(16).fill(cluster.at(0)), 500_000)
    await eventually('the windows have had time to grow', () => writers.acknowledged.length >= 32)
    const [before, beganMs] = [writers.acknowledged.length, performance.now()]
    await pause(1000 * seconds)
    const rate = ((writers.acknowledged.length - before) * 500) / (performance.now() - beganMs)
    await writers.stop()
    const figures = `${rate.toFixed(1)} MB/s, ${writers.failures} failures`
    expect.ok(rate >= LONG_RATE_MIN && writers.failures === 0, figures)
    return figures
  } finally {
    removeDelay()
  }
}

/**
 * Checks that a slow link causes no election and no failed set, while the master sends entries and snapshots and a
 * slave forwards values to it.
 */
async function slowLink(cluster: LinkTestCluster, seconds: number): Promise<string> {
  await cluster.start()
  await cluster.kill(2)
  // Write 16 MB of log entries, which overwrite each other and leave 2 MB of values.
  await each([...Array(160).keys()], 4, async (count) => {
    await sendHttp(cluster.at(0), 'PUT', `/v1/kv/old${count % 20}`, '.'.repeat(100_000))
  })
  // Restart the nodes, so that they forget the network measurements that they made while the link was fast.
  await cluster.kill(0, 1)
  cluster.slowDown(SLOW_RATE)
  try {
    await cluster.start([0, 1])
    const terms = await cluster.terms()
    cluster.run(2)
    const writers = new LargeWriteWorkload(
      [0, 0, 1, 1, 1].map((index) => cluster.at(index)),
      300_000
    )
    await eventually('a snapshot has arrived', () => cluster.snapshotsInstalledAt(2) > 0, 120_000)
    await pause(1000 * seconds)
    await writers.stop()
    const probe = () => sendHttp(cluster.at(2), 'GET', '/readyz?caught-up')
    await retryUntilOk('the third node has caught up', probe, 120_000, 500)
    const later = await cluster.terms()
    expect.is(later, terms, `from ${terms} to ${later}`)
    expect.is(writers.failures, 0, `${writers.failures} sets have failed`)
    return `${writers.acknowledged.length} values of 300 kB, ${cluster.snapshotsInstalledAt(2)} snapshots, and still ${terms}`
  } finally {
    cluster.speedUp()
  }
}

async function suddenFall(cluster: LinkTestCluster, seconds: number): Promise<string> {
  await cluster.start()
  const terms = await cluster.terms()
  const writers = new LargeWriteWorkload(
    Array.from({ length: 16 }, (_, index) => cluster.at(index % 3)),
    200_000
  )
  await eventually('the windows have grown', () => writers.acknowledged.length >= 100)
  cluster.slowDown(SLOW_RATE)
  const before = writers.acknowledged.length
  await pause(1000 * seconds)
  const slowCount = writers.acknowledged.length - before
  cluster.speedUp()
  await writers.stop()
  await each(writers.acknowledged, 4, async (key) => {
    let response = { status: 0, body: '' }
    const hasResponded = async (): Promise<boolean> =>
      (response = await sendHttp(cluster.at(0), 'GET', `/v1/kv/${key}`)).status < 500
    await eventually(`${key} is read`, hasResponded)
    expect.ok(response.body === writers.valueOf(key), `${key} is lost`)
  })
  return `${writers.acknowledged.length} values, ${slowCount} of them after the fall; from ${terms} to ${await cluster.terms()}`
}

const KUBO = join(cacheOf('kubo'), 'bin/ipfs')
const args = process.argv.slice(2)
const hasNames = args.some((word) => ['long', 'slow', 'fall'].includes(word))
// Install Kubo now, because conda-forge is unreachable from inside the network namespace.
if ((args.includes('kubo') || !hasNames) && !args.includes('--kubo') && !existsSync(KUBO))
  run('micromamba', ['create', '-y', '-q', '-p', cacheOf('kubo'), '-c', 'conda-forge', 'kubo'])
const cannot = insideNamespace(import.meta.url)?.cannot
if (cannot !== undefined) exitWithoutNamespaces(cannot)
ip('link', 'set', 'lo', 'up')
const machines = [await NamespaceMachine.make(1), await NamespaceMachine.make(2), await NamespaceMachine.make(3)]

await runChecks(USAGE, () => {
  const { seconds, main, words, ...given } = parseOptions(
    { seconds: option.number('--seconds', 15), main: option.text('--main'), kubo: option.text('--kubo') },
    { allowWords: true }
  )
  const kubo = given.kubo ?? KUBO
  const onCluster = (check: typeof longLink) => async (): Promise<string> => {
    const cluster = new LinkTestCluster(machines, main)
    try {
      return await check(cluster, seconds)
    } catch (error) {
      throw Object.assign(error as Error, { details: cluster.describe() })
    } finally {
      await cluster.killAll()
    }
  }
  const checks: Record<string, Check> = {
    long: [`at ${ROUND_TRIP_MS} ms, 16 writers of 500 kB reach ${LONG_RATE_MIN.toFixed(1)} MB/s`, onCluster(longLink)],
    slow: ['at 4 Mbit/s, masters stay beside entries, forwarded values and snapshots', onCluster(slowLink)],
    fall: ['after a sudden fall to 4 Mbit/s, nothing is lost', onCluster(suddenFall)],
    kubo: ['Kubo pings a node three times', () => pingByKubo(kubo)]
  }
  return { checks, names: words }
})
