/** `npm run bench -- library`: the package in a user's process, beside the packages that it would replace. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { run } from '../../acceptance/redis/programs.js'
import { endWithTests, temporaryDirectory } from '../../process/processes.js'
import { UsageError } from '../../support/options.js'
import type { Options } from '../../support/options.js'
import { startEtcd } from '../peers/etcd.js'
import { describeEffort, effortOf } from '../session.js'
import type { Say } from '../session.js'
import { median, summarise } from '../../support/statistics.js'
import { LAYOUT_DEFAULT, startGoKeyDb } from '../../support/cluster.js'
import { usageOf } from '../../support/usage.js'
import type { Effort } from '../compare.js'
import type { Round } from './writer.js'

const PEERS = { ioredis: '6.2.0', '@electric-sql/pglite': '0.6.4', etcd3: '1.1.2' }
const CHECKOUT = fileURLToPath(new URL('../../../..', import.meta.url))
const WRITER = fileURLToPath(new URL('writer.js', import.meta.url))
const PARTS = ['import', 'open', 'sets']

/** Each is the body of a new process, which prints one figure. */
const cpuMsOf = (name: string): string =>
  `const before = process.cpuUsage(); await import('${name}'); const { user, system } = process.cpuUsage(before); console.log((user + system) / 1000)`
const msOf = (body: string): string =>
  `const before = performance.now(); ${body}; console.log(performance.now() - before); await db.close()`

export async function measureLibrary(options: Options, say: Say): Promise<boolean> {
  const effort = effortOf(options, 7, 3, 8)
  const via = options.choice('--via', ['master', 'other'])
  const words = options.words()
  const unknown = words.find((word) => !PARTS.includes(word))
  if (unknown !== undefined) throw new UsageError(`there is no part "${unknown}"; there are ${PARTS.join(', ')}`)
  const has = (part: string): boolean => words.length === 0 || words.includes(part)

  const project = temporaryDirectory()
  say(
    `installing ${Object.entries(PEERS)
      .map((peer) => peer.join(' '))
      .join(', ')}`
  )
  writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, dependencies: PEERS }))
  await run('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: project })
  symlinkSync(CHECKOUT, join(project, 'node_modules/gokeydb'))
  const printedBy = (body: string) => async (): Promise<number> =>
    Number((await run(process.execPath, ['--input-type=module', '-e', body], { cwd: project })).out)

  const verdicts: boolean[] = []
  if (has('import')) {
    say('\nprocessor time of the import, in a new process')
    const [ours = [], theirs = []] = await inTurns(
      { gokeydb: printedBy(cpuMsOf('gokeydb')), ioredis: printedBy(cpuMsOf('ioredis')) },
      effort.rounds,
      'ms',
      say
    )
    verdicts.push(judge('of ioredis', ours, theirs, 'at most', 1, say))
  }
  if (has('open')) {
    say('\nfrom before the import to the first answer, in memory, in a new process')
    const [ours = [], theirs = []] = await inTurns(
      {
        gokeydb: printedBy(msOf(`const db = await (await import('gokeydb')).open(); await db.set('a', 'b')`)),
        PGlite: printedBy(
          msOf(`const db = new (await import('@electric-sql/pglite')).PGlite(); await db.query('select 1')`)
        )
      },
      effort.rounds,
      'ms',
      say
    )
    verdicts.push(judge('of PGlite', ours, theirs, 'at most', 1, say))
  }
  if (has('sets')) verdicts.push(...(await measureSets(project, via, effort, say)))
  return verdicts.every(Boolean)
}

async function measureSets(project: string, via: 'master' | 'other', effort: Effort, say: Say): Promise<boolean[]> {
  say(
    `\nsets from one process, 64 in flight, on three nodes each, through the ${via === 'master' ? 'master' : 'first slave'}; ${describeEffort(effort)}`
  )
  const gokeydb = await startGoKeyDb(temporaryDirectory(), { ...LAYOUT_DEFAULT, via })
  const etcd = await startEtcd(temporaryDirectory(), via)
  const writers = Object.entries({ connect: gokeydb, fetch: gokeydb, etcd3: etcd }).map(([name, system]) => {
    const child = fork(WRITER, [name, system.set.base, project])
    endWithTests(child)
    const costs = { client: [] as number[], servers: [] as number[] }
    const write = async (seconds: number): Promise<number> => {
      const before = usageOf(system.pids).cpuSeconds
      child.send(seconds)
      const [round] = (await once(child, 'message')) as [Round | string]
      if (typeof round === 'string') throw new Error(`${name} has failed: ${round}`)
      costs.client.push(round.cpuUs / round.count)
      costs.servers.push((1e6 * (usageOf(system.pids).cpuSeconds - before)) / round.count)
      return round.count / round.seconds
    }
    return { name, child, costs, write }
  })
  try {
    for (const { write } of writers) await write(effort.warmUpSeconds)
    const turns = Object.fromEntries(writers.map(({ name, write }) => [name, () => write(effort.seconds)]))
    const [connected = [], fetched = [], etcd3 = []] = await inTurns(turns, effort.rounds, 'a second', say)
    for (const { name, costs } of writers)
      say(
        `  ${name.padEnd(8)} processor time for a set: client ${median(costs.client).toFixed(0)} µs, servers ${median(costs.servers).toFixed(0)} µs`
      )
    return [
      judge('of a loop of fetch on /set', connected, fetched, 'at least', 3, say),
      judge('of etcd3', connected, etcd3, 'at least', 1.5, say)
    ]
  } finally {
    for (const { child } of writers) child.kill()
    await Promise.all([gokeydb.stop(), etcd.stop()])
  }
}

/** Measures each in turn, round after round, and prints the medians. @returns the figures of each */
async function inTurns(
  measures: Readonly<Record<string, () => Promise<number>>>,
  rounds: number,
  unit: string,
  say: Say
): Promise<number[][]> {
  const all = Object.entries(measures).map(([name, measure]) => ({ name, measure, figures: [] as number[] }))
  for (let round = 0; round < rounds; round++) {
    if (process.stderr.isTTY) process.stderr.write(`  round ${round + 1} of ${rounds}\r`)
    for (const { measure, figures } of round % 2 === 0 ? all : all.toReversed()) figures.push(await measure())
  }
  for (const { name, figures } of all) {
    const { median: middle, spread } = summarise(figures)
    say(`  ${name.padEnd(8)} ${middle.toFixed(0).padStart(6)} ${unit} ± ${(100 * spread).toFixed(0)} %`)
  }
  return all.map(({ figures }) => figures)
}

function judge(
  what: string,
  ours: number[],
  theirs: number[],
  side: 'at most' | 'at least',
  aim: number,
  say: Say
): boolean {
  const ratios = ours.map((figure, round) => figure / (theirs[round] ?? NaN))
  const ratio = median(ratios)
  const isReached = side === 'at most' ? ratio <= aim : ratio >= aim
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`
  say(
    `  ${ratio.toFixed(2)}× ${what} (rounds: ${range}); the aim is ${side} ${aim}×: ${isReached ? 'reached' : 'NOT REACHED'}`
  )
  return isReached
}
