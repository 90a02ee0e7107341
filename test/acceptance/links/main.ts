/**
 * `npm run suite -- links`: three real nodes in network namespaces, on high-latency and low-bandwidth links, and a peer
 * in Go. The last line is `N passed, N failed`.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { option, parseOptions } from '../../support/options.js'
import { expect } from '../../harness.js'
import { insideNamespace, ip, Machine, run } from '../../process/namespaces.js'
import { ask, each, eventually } from '../../process/processes.js'
import { runChecks } from '../checks.js'
import type { Check } from '../checks.js'
import { cacheOf } from '../fetched.js'
import { separate } from './distance.js'
import { pingByKubo } from './kubo.js'
import { Trio, Writers } from './trio.js'

const USAGE = `npm run suite -- links [long] [slow] [fall] [kubo]    without a name: all
  --seconds 15    how long each load lasts
  --main FILE     dist/src/main.js of another build
  --kubo FILE     the program ipfs; otherwise micromamba fetches it from conda-forge
  needs Linux, iproute2 and the right to make network namespaces`

const ROUND_TRIP_MS = 150
/** The minimum rate in MB/s: three times the throughput of one 256 KiB window at this round-trip time. */
const LONG_RATE_MIN = (3 * 256 * 1024) / ROUND_TRIP_MS / 1000
const SLOW_RATE = '4mbit'

async function longLink(trio: Trio, seconds: number): Promise<string> {
  const removeDelay = separate(trio.machines, ROUND_TRIP_MS)
  try {
    await trio.start()
    const writers = new Writers(Array<string>(16).fill(trio.http(0)), 500_000)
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

/** The master sends entries and snapshots, and a slave forwards values to it. */
async function slowLink(trio: Trio, seconds: number): Promise<string> {
  await trio.start()
  await trio.kill(2)
  // 16 MB of entries, which leave 2 MB of values
  await each([...Array(160).keys()], 4, async (count) => {
    await ask(trio.http(0), 'PUT', `/v1/kv/old${count % 20}`, '.'.repeat(100_000))
  })
  // Restart the nodes, so that they have no measurements from the fast link.
  await trio.kill(0, 1)
  trio.slowDown(SLOW_RATE)
  try {
    await trio.start([0, 1])
    const terms = await trio.terms()
    trio.run(2)
    const writers = new Writers(
      [0, 0, 1, 1, 1].map((index) => trio.http(index)),
      300_000
    )
    await eventually('a snapshot has arrived', () => trio.snapshotsInstalledAt(2) > 0, 120_000)
    await pause(1000 * seconds)
    await writers.stop()
    const hasCaughtUp = async (): Promise<boolean> =>
      (await ask(trio.http(2), 'GET', '/readyz?caught-up')).status === 200
    await eventually('the third node has caught up', hasCaughtUp, 120_000, 500)
    const later = await trio.terms()
    expect.is(later, terms, `from ${terms} to ${later}`)
    expect.is(writers.failures, 0, `${writers.failures} sets have failed`)
    return `${writers.acknowledged.length} values of 300 kB, ${trio.snapshotsInstalledAt(2)} snapshots, and still ${terms}`
  } finally {
    trio.speedUp()
  }
}

async function suddenFall(trio: Trio, seconds: number): Promise<string> {
  await trio.start()
  const terms = await trio.terms()
  const writers = new Writers(
    Array.from({ length: 16 }, (_, index) => trio.http(index % 3)),
    200_000
  )
  await eventually('the windows have grown', () => writers.acknowledged.length >= 100)
  trio.slowDown(SLOW_RATE)
  const before = writers.acknowledged.length
  await pause(1000 * seconds)
  const slowCount = writers.acknowledged.length - before
  trio.speedUp()
  await writers.stop()
  await each(writers.acknowledged, 4, async (key) => {
    let answer = { status: 0, body: '' }
    const isAnswered = async (): Promise<boolean> =>
      (answer = await ask(trio.http(0), 'GET', `/v1/kv/${key}`)).status < 500
    await eventually(`${key} is read`, isAnswered)
    expect.ok(answer.body === writers.valueOf(key), `${key} is lost`)
  })
  return `${writers.acknowledged.length} values, ${slowCount} of them after the fall; from ${terms} to ${await trio.terms()}`
}

const KUBO = join(cacheOf('kubo'), 'bin/ipfs')
const args = process.argv.slice(2)
const hasNames = args.some((word) => ['long', 'slow', 'fall'].includes(word))
// conda-forge is unreachable from inside the namespace.
if ((args.includes('kubo') || !hasNames) && !args.includes('--kubo') && !existsSync(KUBO))
  run('micromamba', ['create', '-y', '-q', '-p', cacheOf('kubo'), '-c', 'conda-forge', 'kubo'])
const cannot = insideNamespace(import.meta.url)?.cannot
if (cannot !== undefined) {
  console.log(`skipped: no machines can be made here: ${cannot}\n0 passed, 0 failed`)
  process.exit(0)
}
ip('link', 'set', 'lo', 'up')
const machines = [await Machine.make(1), await Machine.make(2), await Machine.make(3)]

await runChecks(USAGE, () => {
  const { seconds, main, words, ...given } = parseOptions(
    { seconds: option.number('--seconds', 15), main: option.text('--main'), kubo: option.text('--kubo') },
    { allowWords: true }
  )
  const kubo = given.kubo ?? KUBO
  const onTrio = (check: typeof longLink) => async (): Promise<string> => {
    const trio = new Trio(machines, main)
    try {
      return await check(trio, seconds)
    } catch (error) {
      throw Object.assign(error as Error, { details: trio.logs })
    } finally {
      await trio.kill(0, 1, 2)
    }
  }
  const checks: Record<string, Check> = {
    long: [`at ${ROUND_TRIP_MS} ms, 16 writers of 500 kB reach ${LONG_RATE_MIN.toFixed(1)} MB/s`, onTrio(longLink)],
    slow: ['at 4 Mbit/s, masters stay beside entries, forwarded values and snapshots', onTrio(slowLink)],
    fall: ['after a sudden fall to 4 Mbit/s, nothing is lost', onTrio(suddenFall)],
    kubo: ['Kubo pings a node three times', () => pingByKubo(kubo)]
  }
  return { checks, names: words }
})
