/**
 * `npm run suite -- NAME… | NAME ARGUMENT… | rest`: runs suites of `suites.ts`, one after the other. Without a name it
 * lists them. The last line is `N passed, N failed`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { SUITES } from './suites.js'
import type { SuiteRow } from './suites.js'

/** Only so many characters of a suite's output are kept for the summary, the newest ones. */
const OUTPUT_SIZE_MAX = 4 * 1024 * 1024

interface Outcome {
  readonly passed: number
  readonly failed: number
  readonly summary: string
}

/** Ends the processes of the suite that is running. */
let stop = (_signal: NodeJS.Signals): void => {}

async function run(name: string, { command, minutesMax }: SuiteRow, args: readonly string[]): Promise<Outcome> {
  console.log(`== ${name}`)
  const startMs = performance.now()
  const child = spawn('sh', ['-c', `${command} "$@"`, name, ...args], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe']
  })
  stop = (signal) => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal)
    } catch {
      return // no process is left
    }
  }
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      process.stdout.write(text)
      output = (output + text).slice(-OUTPUT_SIZE_MAX)
    })
  }
  const timers =
    args.length > 0
      ? []
      : [setTimeout(stop, minutesMax * 60_000, 'SIGTERM'), setTimeout(stop, minutesMax * 60_000 + 10_000, 'SIGKILL')]
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
  for (const timer of timers) clearTimeout(timer)
  const lines = output.trimEnd().split('\n')
  const [, passed = Number(code === 0), failed = 0] =
    /^(\d+) passed, (\d+) failed$/.exec(lines.at(-1) ?? '')?.map(Number) ?? []
  const ended = `== ${name}: ${code === 0 ? 'ok' : `FAILED (${signal ?? `exit code ${code}`})`} after ${Math.round((performance.now() - startMs) / 1000)} s`
  const failures = lines.filter((line) => line.includes('FAIL')).slice(0, 10)
  const shown = code === 0 ? [] : failures.length > 0 ? failures : lines.slice(-10)
  return {
    passed,
    failed: Math.max(failed, Number(code !== 0)),
    summary: [ended, ...shown.map((line) => `     ${line.slice(0, 200)}`)].join('\n')
  }
}

async function main(words: readonly string[]): Promise<number> {
  const rows = Object.entries(SUITES)
  const names = words[0] === 'rest' ? rows.flatMap(([name, { tier }]) => (tier === 'rest' ? name : [])) : words
  const [first = '', ...others] = names
  if (!Object.hasOwn(SUITES, first)) {
    console.log(
      `${first === '' ? '' : `there is no suite ${first}\n`}usage: npm run suite -- NAME… | NAME ARGUMENT… | rest\n`
    )
    for (const [name, { tier, about }] of rows) console.log(`  ${name.padEnd(14)} ${tier.padEnd(5)} ${about}`)
    return Number(first !== '')
  }
  // Some suites take names of their parts, such as "recipes backup", which only "--" tells from a suite.
  const hasArguments = others.some((word) => !Object.hasOwn(SUITES, word))
  const args = hasArguments ? others.filter((word) => word !== '--') : []
  const outcomes: Outcome[] = []
  for (const name of hasArguments ? [first] : names) outcomes.push(await run(name, SUITES[name] as SuiteRow, args))
  // The summary comes last, because only the end of a long log may be kept.
  for (const { summary } of outcomes) console.log(summary)
  const [passed, failed] = (['passed', 'failed'] as const).map((kind) =>
    outcomes.reduce((sum, each) => sum + each[kind], 0)
  )
  console.log(`${passed} passed, ${failed} failed`)
  return Number(failed !== 0)
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    stop(signal)
    process.exit(1)
  })
}

process.exitCode = await main(process.argv.slice(2))
