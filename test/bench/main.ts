/** `npm run bench`: prints Markdown to stdout, and its progress to stderr. See docs/internals/benchmarking.md. */
import { Command, Option } from 'commander'
import type { Layout } from '../support/gokeydb-system.ts'
import { exitAfter, formatCaption, helpLine, integer, list, partitionCount, TerminalReporter } from './front-end.ts'
import { findLosses, findMeanLosses, formatMeans } from './ratchet.ts'
import { formatDetails, formatSummary } from './report.ts'
import { BenchmarkRunner } from './runner.ts'
import type { SystemLauncher } from './runner.ts'
import { prepareSystem, SYSTEMS } from './systems.ts'
import { DEFAULT_WORKLOADS, RATCHET_WORKLOADS, WORKLOADS } from './workloads.ts'

interface Flags extends Readonly<Record<'nodes' | 'clusters' | 'rounds' | 'seconds' | 'warmUp', number>> {
  readonly systems: readonly string[]
  readonly partitions: ReadonlyArray<Layout['partitions']>
  readonly oneMaster?: true
  readonly memory?: string
  readonly ratchet?: true
  readonly simultaneous?: true
}

const TABLES_HELP = [
  '\nWorkloads:',
  ...Object.entries(WORKLOADS).map(([name, { title }]) => helpLine(name, title)),
  '\nSystems:',
  ...Object.entries(SYSTEMS).map(([name, { about }]) => helpLine(name, about)),
  helpLine('COMMIT', 'any commit, which is built first'),
  helpLine('FILE', 'the dist/src/main.js of a built checkout'),
  '\n`npm run bench -- sweep` times every feature through every interface, and lists the worst ratio first.',
  '`npm run bench -- targets [NAME...]` measures the speed targets under faults and scaling.',
  "`npm run bench -- calibration` compares the simulator's outages with those of real processes."
].join('\n')

// These have their own command lines, and exit.
if (process.argv[2] === 'calibration') await import('./calibration/main.ts')
if (process.argv[2] === 'sweep') await import('./sweep/main.ts')
if (process.argv[2] === 'targets') await import('./targets/main.ts')

const command = new Command('npm run bench --')
  .description('Measures rate, p99 and CPU time per operation, in alternating rounds.')
  .argument('[workload...]', `default: ${DEFAULT_WORKLOADS.join(' ')}`)
  .option('--systems <a,b>', 'the first is compared with the others', list(String), ['gokeydb', 'etcd', 'redis'])
  .option(
    '--partitions <n,m>',
    'a cluster of GoKeyDB for each count; with a number, hset, zadd, lpush, jobs and queue use database 1',
    list(partitionCount),
    ['auto']
  )
  .option('--nodes <n>', 'of GoKeyDB', integer(1), 3)
  .addOption(new Option('--one-master', 'one node is the master of 4 partitions').implies({ partitions: [4] }))
  .option('--memory <size>', 'the limit of each node, such as 256MiB')
  .option('--rounds <n>', 'of each workload on each cluster', integer(1), 5)
  .option('--seconds <n>', 'of a round', integer(1), 2)
  .option('--warm-up <n>', 'lasts until the rate of n seconds is level with that of the n before', integer(0), 5)
  .option('--simultaneous', 'loads all systems at once: lower rates, but less noise in the ratios of two builds')
  .option('--clusters <n>', 'repeats everything on new processes', integer(1), 1)
  .addOption(
    new Option('--ratchet', 'compares with the baseline on 3 clusters, and fails on a significant loss').implies({
      systems: ['gokeydb', 'baseline'],
      partitions: [16], // the baseline does not know `auto`
      clusters: 3,
      seconds: 1,
      warmUp: 3
    })
  )
  .addHelpText('after', TABLES_HELP)
  .parse()

/** Runs the named workloads. @returns a message for each error and performance regression */
async function runBenchmark(names: readonly string[], flags: Flags): Promise<string[]> {
  const workloads = (names.length > 0 ? names : flags.ratchet ? RATCHET_WORKLOADS : DEFAULT_WORKLOADS).map(
    (name) => WORKLOADS[name] ?? command.error(`there is no workload "${name}"; --help lists them`)
  )
  if (flags.ratchet && (flags.systems.length !== 2 || flags.partitions.length !== 1))
    command.error('--ratchet compares two systems with one partition count')
  const layouts = flags.partitions.map((partitions): Layout => ({
    nodes: flags.nodes,
    partitions,
    placement: flags.oneMaster ? 'one-master' : 'automatic',
    via: 'other',
    flags: flags.memory === undefined ? [] : [`--memory=${flags.memory}`]
  }))
  const reporter = new TerminalReporter()
  const { errors } = reporter
  const launchers: SystemLauncher[] = []
  for (const name of flags.systems) launchers.push(...(await reporter.preparing(name, prepareSystem(name, layouts))))
  const rows = await new BenchmarkRunner(launchers, { ...flags, warmUpSeconds: flags.warmUp }, reporter).run(workloads)
  reporter.end()
  const titles = launchers.map(({ title }) => title)
  const caption = formatCaption(flags.clusters * flags.rounds, flags.seconds, launchers)
  console.log([formatSummary(titles, rows), caption, formatDetails(titles, rows)].join('\n\n'))
  if (!flags.ratchet) return errors
  console.log(`\n${formatMeans(rows)}`)
  if (errors.push(...findLosses(rows), ...findMeanLosses(rows)) === 0) console.log('\nNo significant loss.')
  return errors
}

await exitAfter(command, () => runBenchmark(command.args, command.opts<Flags>()))
