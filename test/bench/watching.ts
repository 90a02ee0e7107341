/**
 * What watching costs: sets while the page is open and Prometheus scrapes every node each second, beside sets on the
 * same cluster without either.
 */
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { launchChromium } from '../acceptance/page/chromium.js'
import { endWithTests, eventually, freePorts, json, temporaryDirectory } from '../process/processes.js'
import { alternate, answeredAt, percent, verdictOf } from './alternate.js'
import { httpContender } from './contender.js'
import { VALUE_BYTES } from '../support/wrk.js'
import type { Options } from '../support/options.js'
import { writeResults } from './results-file.js'
import type { Say } from './session.js'
import { startGoKeyDb } from '../support/cluster.js'

const OWED = 0.97
/** As often as the page asks. */
const ACTIVITY_EVERY_MS = 2000

interface Watcher {
  setWatching(isWatching: boolean): void | Promise<void>
  end(): void | Promise<void>
}

/**
 * Debian's Prometheus. It is stopped between slices, and makes up for a missed scrape at once, so it scrapes somewhat
 * more often than each second.
 */
async function prometheus(urls: readonly string[], directory: string): Promise<Watcher> {
  const config = join(directory, 'prometheus.yml')
  writeFileSync(
    config,
    JSON.stringify({
      scrape_configs: [
        {
          job_name: 'gokeydb',
          scrape_interval: '1s',
          static_configs: [{ targets: urls.map((url) => new URL(url).host) }]
        }
      ]
    })
  )
  const child = spawn(
    'prometheus',
    [
      `--config.file=${config}`,
      `--storage.tsdb.path=${join(directory, 'tsdb')}`,
      `--web.listen-address=127.0.0.1:${await freePorts(1)}`
    ],
    { stdio: 'ignore' }
  )
  endWithTests(child)
  for (const url of urls)
    await eventually('Prometheus scrapes', async () => (await answeredAt(url, '/metrics')) > 0, 60_000)
  return {
    setWatching: (isWatching) => {
      child.kill(isWatching ? 'SIGCONT' : 'SIGSTOP')
    },
    end: () => {
      child.kill('SIGKILL')
    }
  }
}

/** The page in Chromium. Between slices it is told that its tab is hidden, and then lets go of the node. */
async function browserHere(url: string): Promise<Watcher> {
  const browser = await launchChromium()
  const page = await browser.newPage()
  await page.goto(url)
  return {
    setWatching: (isWatching) =>
      page.evaluate((isHidden) => {
        if (document.hidden === isHidden) return
        Object.defineProperties(document, {
          hidden: { value: isHidden, configurable: true },
          visibilityState: { value: isHidden ? 'hidden' : 'visible', configurable: true }
        })
        document.dispatchEvent(new Event('visibilitychange'))
      }, !isWatching),
    end: () => browser.close()
  }
}

/** The requests of the page's first view, as from a browser on another machine. */
function browserElsewhere(url: string): Watcher {
  let leave: (() => void) | undefined
  const askActivity = (): void => {
    void json(url, '/v1/activity')
  }
  const setWatching = (isWatching: boolean): void => {
    if (isWatching === (leave !== undefined)) return
    leave?.()
    leave = undefined
    if (!isWatching) return
    const stream = get(`${url}/v1/overview`, { headers: { accept: 'text/event-stream' } }, (answer) => {
      answer.resume()
    }).on('error', () => {})
    const timer = setInterval(askActivity, ACTIVITY_EVERY_MS)
    askActivity()
    leave = () => {
      stream.destroy()
      clearInterval(timer)
    }
  }
  return {
    setWatching,
    end: () => {
      setWatching(false)
    }
  }
}

/** `npm run bench -- watching`. @returns whether the target is reached */
export async function measureWatching(options: Options, say: Say): Promise<boolean> {
  const load = { workload: 'set', connections: options.number('--connections', 64, { max: 1024 }) }
  const layout = { nodes: 3, partitions: options.number('--partitions', 4, { max: 64 }), via: 'master' } as const
  const effort = {
    seconds: options.number('--seconds', 200, { min: 10 }),
    sliceMs: options.number('--slice-ms', 1000, { max: 1500 }),
    warmUpSeconds: options.number('--warm-up', 10)
  }
  const browser = options.choice('--browser', ['here', 'elsewhere'])
  options.end()
  const method =
    `3 nodes, ${layout.partitions} partitions, ${load.connections} connections; wrk and Prometheus on the same machine, the browser ${browser}; ` +
    `slices of ${effort.sliceMs} ms for ${effort.seconds} s, means with 95 % confidence`
  say(method)
  const directory = temporaryDirectory()
  const system = await startGoKeyDb(directory, layout)
  const { base } = system.set
  const watchers: Watcher[] = []
  try {
    watchers.push(
      await prometheus(system.urls, directory),
      browser === 'here' ? await browserHere(base) : browserElsewhere(base)
    )
    const contender = httpContender(system, VALUE_BYTES, directory)
    await contender.preload()
    const prepare = async (isWatching: boolean): Promise<void> => {
      for (const watcher of watchers) await watcher.setWatching(isWatching)
    }
    const details = await alternate(load, [contender, contender], { ...effort, prepare }, () =>
      answeredAt(base, '/set')
    )
    const {
      sides: [watched, plain],
      rate,
      serversCpu,
      pairCount,
      failures
    } = details
    const verdict = failures > 0 ? `NOT REACHED, ${failures} requests failed` : verdictOf(rate, OWED)
    const text =
      `${watched.perSecond.toFixed(0)} against ${plain.perSecond.toFixed(0)} a second, ${percent(rate)} in ${pairCount} pairs\n` +
      `  the nodes' CPU for a set: ${percent(serversCpu)}; the master answered ${await answeredAt(base, '/metrics')} scrapes and ${await answeredAt(base, '/v1/activity')} requests for /v1/activity`
    say(`sets while watched: ${text}\n  owed ≥ ${100 * OWED} %: ${verdict}`)
    say(
      `written to ${writeResults(`watching-${browser}`, { method, valueBytes: VALUE_BYTES, text, verdict, details })}`
    )
    return verdict === 'reached'
  } finally {
    for (const watcher of watchers) await watcher.end()
    await system.stop()
  }
}
