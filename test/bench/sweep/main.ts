/** `npm run bench -- sweep`: times every feature through every interface. See docs/internals/benchmarking.md. */
import { Command, InvalidArgumentError, Option } from 'commander'
import { countText } from '../../../src/base/index.ts'
import type { Layout } from '../../support/gokeydb-system.ts'
import { exitAfter, formatCaption, helpLine, integer, list, partitionCount, TerminalReporter } from '../front-end.ts'
import { BenchmarkRunner } from '../runner.ts'
import type { Row, SystemLauncher } from '../runner.ts'
import { prepareSystem } from '../systems.ts'
import { bulkPart } from './bulk.ts'
import { httpPart } from './http.ts'
import { Inputs } from './inputs.ts'
import { connectPart, libraryPart } from './library.ts'
import type { Part, SweepWorkload } from './part.ts'
import { redisPart } from './redis.ts'
import { formatFigures, formatGroup, formatRow } from './report.ts'
import type { Group } from './report.ts'

const PARTS: Readonly<Record<string, Part>> = {
  redis: redisPart,
  http: httpPart,
  library: libraryPart,
  connect: connectPart,
  bulk: bulkPart
}

interface Flags extends Readonly<Record<'rounds' | 'seconds' | 'seed' | 'bulkMb' | 'warmUp', number>> {
  readonly headline?: true
  readonly only?: RegExp
  readonly list?: true
  readonly clients?: readonly number[]
  readonly nodes?: number
  readonly partitions: ReadonlyArray<Layout['partitions']>
  readonly peers?: readonly string[]
  readonly commit?: string
}

/** The rows that run on the same processes. */
interface Plan {
  readonly part: Part
  readonly layout: Layout
  readonly groups: ReadonlyArray<{ readonly title: string; readonly workloads: readonly SweepWorkload[] }>
}

function duration(text: string): number {
  if (!/^\d*\.?\d+$/.test(text)) throw new InvalidArgumentError('Give seconds, such as 0.5.')
  return Number(text)
}

function pattern(text: string): RegExp {
  try {
    return new RegExp(text, 'i')
  } catch (error) {
    throw new InvalidArgumentError(String(error))
  }
}

const partsHelp = Object.entries(PARTS).map(([name, { about, peers, nodes, clients }]) =>
  helpLine(
    name,
    `${about}: ${countText(nodes, 'node')}, ${clients.join(' and ')} at a time, beside ${peers.join(', ')}`
  )
)

const command = new Command('npm run bench -- sweep')
  .description('Times every feature beside its peers, in alternating rounds, and lists the worst ratio first.')
  .argument('[part...]', 'default: all')
  .addOption(new Option('--headline', 'a selection for about 15 minutes').implies({ partitions: ['auto'] }))
  .option('--only <pattern>', 'the rows whose family and title match this regular expression, in any case', pattern)
  .option('--list', 'prints the rows, and times nothing')
  .option('--clients <n,m>', 'connections, or concurrent calls of the library', list(integer(1)))
  .option('--nodes <n>', 'of GoKeyDB', integer(1))
  .option('--partitions <n,m>', 'a cluster of GoKeyDB for each count', list(partitionCount), ['auto', 16])
  .option('--peers <a,b>', "instead of the parts' own: systems, commits or built dist/src/main.js", list(String))
  .option('--commit <name>', 'like --peers, but only for bulk')
  .option('--seed <n>', 'above 0, changes all keys, and all sizes by a factor of 0.7 to 1.4', integer(0), 0)
  .option('--bulk-mb <n>', 'the size of the values that bulk moves', integer(1), 80)
  .option('--rounds <n>', 'of each row', integer(1), 3)
  .option('--seconds <n>', 'of a round', duration, 0.1)
  .option('--warm-up <n>', 'lasts until the rate of n seconds is level', duration, 0.3)
  .addHelpText('after', ['\nParts:', ...partsHelp].join('\n'))
  .parse(process.argv.slice(3), { from: 'user' })

function planPart(name: string, flags: Flags): Plan[] {
  const part = PARTS[name] ?? command.error(`there is no part "${name}"; --help lists them`)
  const headline = flags.headline && part.headline
  const inputs = new Inputs(flags.seed, 1e6 * flags.bulkMb)
  const isSelected = ({ family, title, figure }: SweepWorkload): boolean =>
    (flags.only?.test(`${family} ${title}`) ?? true) && (headline?.rows !== 'figures' || figure !== undefined)
  const chosenCounts = part === bulkPart ? undefined : flags.clients
  const clientCounts = chosenCounts ?? (headline ? [headline.clients] : part.clients)
  return flags.partitions.flatMap((partitions) => {
    const nodes = part.hasFixedNodes ? part.nodes : (flags.nodes ?? part.nodes)
    const layout: Layout = { nodes, partitions, placement: 'automatic', via: 'other' }
    const cluster =
      countText(layout.nodes, 'node') + (partitions === 'auto' ? '' : `, ${countText(partitions, 'partition')}`)
    const groups = clientCounts
      .map((count) => ({
        title: `${name}: ${countText(count, 'client')}, ${cluster}`,
        workloads: part.workloads(inputs, count, layout).filter(isSelected)
      }))
      .filter(({ workloads }) => workloads.length > 0)
    return groups.length === 0 ? [] : { part, layout, groups }
  })
}

async function prepareLaunchers(
  { part, layout }: Plan,
  flags: Flags,
  reporter: TerminalReporter
): Promise<SystemLauncher[]> {
  const peers = part === bulkPart && flags.commit !== undefined ? [flags.commit] : (flags.peers ?? part.peers)
  const launchers: SystemLauncher[] = []
  for (const name of ['gokeydb', ...peers.filter((peer) => peer !== '')])
    launchers.push(...(await reporter.preparing(name, prepareSystem(name, [layout], part.start))))
  return launchers
}

async function runSweep(names: readonly string[], flags: Flags): Promise<string[]> {
  const all = Object.keys(PARTS).filter((name) => !flags.headline || PARTS[name]?.headline !== undefined)
  const plans = (names.length > 0 ? names : all).flatMap((name) => planPart(name, flags))
  if (plans.length === 0) command.error('no row matches; --list prints them')
  if (flags.list) {
    for (const { title, workloads } of plans.flatMap(({ groups }) => groups))
      console.log([title, ...workloads.map((each) => `  ${each.family} ${each.title}`)].join('\n'))
    return []
  }
  const reporter = new TerminalReporter()
  // A missing peer is reported before anything is timed.
  const launchers: SystemLauncher[][] = []
  for (const plan of plans) launchers.push(await prepareLaunchers(plan, flags, reporter))

  const results: Group[] = []
  const print = (): void => {
    const groups = results.filter(({ rows }) => rows.length > 0)
    const caption = formatCaption(flags.rounds, flags.seconds, launchers.flat())
    console.log([...groups.map(formatGroup), formatFigures(groups), caption].join('\n\n'))
  }
  process.once('exit', print) // an interrupted sweep prints the rows that it has
  for (const [index, { part, groups }] of plans.entries()) {
    const systems = launchers[index]!
    const schedule = { ...flags, clusters: 1, warmUpSeconds: part.isCold ? 0 : flags.warmUp }
    const rowsOf = groups.map(({ title }): Group => ({ title, systems: systems.map((each) => each.title), rows: [] }))
    results.push(...rowsOf)
    const measured = (row: Row): void => {
      const group = groups.findIndex(({ workloads }) => workloads.includes(row.workload as SweepWorkload))
      rowsOf[group]!.rows.push(row as Group['rows'][number])
      reporter.say(formatRow(row as Group['rows'][number]))
    }
    reporter.say(groups.map(({ title }) => title).join('; then '))
    // In a log, the rows show the progress.
    const progress = process.stderr.isTTY ? reporter.progress.bind(reporter) : () => {}
    const runner = new BenchmarkRunner(systems, schedule, { progress, error: (text) => reporter.error(text), measured })
    await runner.run(groups.flatMap(({ workloads }) => workloads))
  }
  reporter.end()
  process.off('exit', print)
  print()
  return reporter.errors
}

await exitAfter(command, () => runSweep(command.args, command.opts<Flags>()))
