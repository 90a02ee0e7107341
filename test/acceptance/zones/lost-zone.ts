import { strict as assert } from 'node:assert'
import { setTimeout as sleep } from 'node:timers/promises'
import { bucketOf, partitionOf } from '../../../src/core/placement/index.js'
import type { Json, Overview } from '../../../src/health/index.js'
import { each, eventually, freePorts, getKey, json, NodeProcess, setKey } from '../../process/processes.js'
import { Cluster } from '../../support/cluster.js'
import { launchChromium } from '../ui/chromium.js'

const NAMES = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2']
const PARTITIONS = 16
const WRITERS = 8
const LIMIT_MS = 180_000
const ALL_IS_WELL = `Healthy: 6 nodes, ${PARTITIONS} partitions; any 1 node may fail; any one of 3 zones may fail; masters prefer zone a.`

async function printed(...args: readonly string[]): Promise<string> {
  const command = new NodeProcess(args)
  await command.exited
  return command.out
}

/**
 * Kills all nodes in zone `a`, which has all masters and the coordinator. Waits until their replicas are rebuilt in
 * other zones, and then brings the zone back.
 */
export async function loseZone(screenshot: string | undefined): Promise<string> {
  const port = await freePorts(2 * NAMES.length)
  const cluster = new Cluster({
    flags: [
      '--prefer-zone',
      'a',
      '--expect',
      '3',
      `--partitions=${PARTITIONS}`,
      '--join',
      `127.0.0.1:${port}`,
      '--join',
      `127.0.0.1:${port + 2}`
    ],
    environment: { GOKEYDB_TUNING_REPLACE_AFTER_MS: '10000' }
  })
  const urls = NAMES.map((_, index) => `http://127.0.0.1:${port + NAMES.length + index}`)
  const start = (name: string, index: number): NodeProcess =>
    cluster.launch(name, {
      flags: ['--zone', name.charAt(0)],
      port: port + NAMES.length + index,
      listen: `/ip4/127.0.0.1/tcp/${port + index}`
    })
  NAMES.forEach(start)
  const url = urls[2]!
  const until = async (what: string, condition: (overview: Json<Overview>) => boolean): Promise<void> => {
    let last: Json<Overview> | undefined
    await eventually(
      what,
      async () => condition((last = (await json(url, '/v1/overview')) as Json<Overview>)),
      LIMIT_MS,
      500
    ).catch((error: unknown) => {
      throw new Error(JSON.stringify(last), { cause: error })
    })
  }
  const isSettled = ({ health, members }: Json<Overview>): boolean =>
    health.summary === ALL_IS_WELL &&
    members.every(
      ({ zone, masters, replicas }) => replicas === PARTITIONS / 2 && masters === (zone === 'a' ? PARTITIONS / 2 : 0)
    )
  const acknowledged: string[] = []
  /** The partitions that have acknowledged a write which began after this `Set` was created. */
  let written = new Set<number>()
  const stopped = new AbortController()
  const write = async (writer: number): Promise<void> => {
    for (let count = 0; !stopped.signal.aborted; count++) {
      const [key, into] = [`key-${writer}-${count}`, written]
      const response = await setKey(urls[(writer + count) % urls.length]!, key, key).catch(() => undefined)
      if (response?.status === 200) {
        acknowledged.push(key)
        into.add(partitionOf(bucketOf(Buffer.from(key)), PARTITIONS))
      }
      await sleep(20)
    }
  }
  const writeToAll = (): Promise<void> => {
    written = new Set()
    return eventually('all partitions take writes', () => written.size === PARTITIONS, LIMIT_MS)
  }
  const readAll = (): Promise<void> =>
    each([...acknowledged], WRITERS, async (key) => {
      assert.equal((await getKey(url, key, '&timeout=60000')).body, key)
    })
  try {
    await until('the replicas are spread, and the masters in zone a', isSettled)
    assert.equal(await printed('check', url), `OK: ${ALL_IS_WELL}\n`)
    assert.match(await printed('members', url), /NAME +ZONE +STATE[^]*\nc2 +c +alive/)
    assert.match(await (await fetch(`${url}/metrics`)).text(), /gokeydb_zone_may_fail\{zone="a"\} 1/)
    if (screenshot !== undefined) await takeScreenshot(url, screenshot)
    const writers = Array.from({ length: WRITERS }, (_, writer) => write(writer))
    await writeToAll()
    await eventually('500 writes are acknowledged', () => acknowledged.length >= 500, LIMIT_MS)

    const killedMs = performance.now()
    await cluster.kill('a1', 'a2')
    await writeToAll()
    const writableMs = performance.now() - killedMs
    await readAll()
    await until(
      'the replicas are rebuilt in zones b and c',
      ({ members, zones }) =>
        members.every(({ zone, replicas }) => replicas === (zone === 'a' ? 0 : (3 * PARTITIONS) / 4)) &&
        zones?.every(({ name, mayFail }) => mayFail === (name === 'a')) === true
    )

    NAMES.slice(0, 2).forEach(start)
    await until('the replicas are spread again, and the masters back in zone a', isSettled)
    await writeToAll()
    stopped.abort()
    await Promise.all(writers)
    await readAll()
    return `all ${PARTITIONS} partitions were written within ${Math.round(writableMs)} ms; ${acknowledged.length} acknowledged writes, none lost; replicas and masters returned with the zone`
  } finally {
    stopped.abort()
    await cluster.killAll()
  }
}

async function takeScreenshot(url: string, path: string): Promise<void> {
  const browser = await launchChromium()
  try {
    const page = await browser.newPage({ viewport: { width: 1280, height: 890 } })
    await page.goto(url)
    await page.getByRole('list', { name: 'Zones' }).waitFor()
    await page.screenshot({ path })
  } finally {
    await browser.close()
  }
}
