import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { isNodeName, parseDuration } from '../../src/base/index.ts'
import { PROFILES, validateProfiles } from '../nemesis/index.ts'
import type { ProfileName } from '../nemesis/index.ts'
import type { Workload } from '../scenario/index.ts'
import { integerParser } from './parse-options.ts'

/** The options of the command line. */
export interface SimArguments {
  /** Seeds to run, in order. If empty, the default seeds are run. */
  readonly seeds: readonly string[]
  /**
   * How long faults are injected, in µs of virtual time. If undefined, the scenario file's own duration or the default
   * is used.
   */
  readonly timeUs: number | undefined
  /** A scenario file, or the name of one that is shipped. */
  readonly scenario: string | undefined
  /** Whether the steps of a scenario file may do nothing. */
  readonly allowsSkips: boolean
  /** The configuration file, or the running node, whose cluster goes through the table of failures. */
  readonly config: string | undefined
  readonly url: string | undefined
  readonly zones: readonly string[] | undefined
  readonly rttUs: number | undefined
  /** The directory for the table's scenarios. */
  readonly save: string | undefined
  readonly list: boolean
  readonly json: boolean
  readonly trace: boolean
  readonly report: string | undefined
  /**
   * The file to which a failing scenario is written after it has been shrunk. If undefined, failures are not shrunk.
   */
  readonly shrink: string | undefined
  readonly firstFailure: boolean
  readonly jobs: number | undefined
  /** Whether to rerun the scenarios of earlier failures, which are saved in sim/seeds. */
  readonly kept: boolean
  /** If set, runs this many seeds derived from the current Git commit, and as many derived from today's date. */
  readonly fresh: number | undefined
  /** The profiles (features of random scenarios) that are enabled for every seed. */
  readonly profiles: readonly ProfileName[]
  /** Whether seeds run with only the given `profiles`, without further ones drawn at random. */
  readonly only: boolean
  /** The store workload selected by `--store KIND`. */
  readonly workload: Workload | undefined
  /** Whether newly found failures are saved in sim/seeds. */
  readonly keep: boolean
  readonly progress: boolean | undefined
  readonly operationsPerSecond: number | undefined
  readonly nodes: number | undefined
}

/** The options as commander returns them. */
type Parsed = Pick<
  SimArguments,
  'scenario' | 'report' | 'shrink' | 'jobs' | 'fresh' | 'progress' | 'nodes' | 'config' | 'url' | 'save'
> &
  Partial<Record<'list' | 'json' | 'trace' | 'firstFailure' | 'kept' | 'keep' | 'only' | 'allowSkips', true>> &
  Partial<Record<'seeds' | 'time' | 'ops' | 'rtt', number>> & {
    seed?: string
    inZones?: string[]
    from: number
    store?: Workload | true
  }

function createCommand(): Command {
  const command = new Command('gokeydb sim')
    .usage('[SCENARIO] [options]')
    .argument('[SCENARIO]', 'a scenario file, or a name from --list; without one, random scenarios')
    .helpOption(false)
    .exitOverride()
    .configureOutput({ outputError: () => {} })
    .optionsGroup('What failures cost your cluster')
    .option('--config <FILE>', 'puts the cluster of a configuration file through a table of failures')
    .option('--url <HOST:PORT>', 'likewise for a running cluster (GOKEYDB_TOKEN); --config then gives the tuning')
    .option('--in-zones <a,a,b>', "each node's zone, in the order of the nodes", parseZones)
    .option('--rtt <80ms>', 'the round-trip time between zones', parseRttUs)
    .option('--save <DIR>', 'writes each row as a scenario file')
    .optionsGroup('What to run')
    .addOption(new Option('--seed <TEXT>', 'one seed').conflicts(['seeds', 'from']))
    .option(
      '--seeds <N>',
      'so many seeds (default: 20; for a scenario 1, for the table 3)',
      integerParser(1, 10_000_000)
    )
    .option('--from <K>', 'the first of --seeds', integerParser(0, Number.MAX_SAFE_INTEGER), 1)
    .option('--fresh <N>', 'N seeds derived from the commit, and N from the date', integerParser(1, 1_000_000))
    .option('--kept', 'the earlier failures that are kept in sim/seeds')
    .option('--scenario <FILE>', 'the same as SCENARIO')
    .option('--allow-skips', "lets a scenario's steps never run, or have no effect")
    .option('--time <30s>', 'how long faults are injected, in virtual time (default: 10s)', parseTimeUs)
    .option('--nodes <N>', 'nodes, instead of a random number', integerParser(1, 16))
    .option('--ops <N>', 'operations a second, instead of a random number', integerParser(0, 100_000))
    .option('--list', 'lists the scenario files')
    .optionsGroup('Profiles (each seed has those given, and draws more; the first limits the time)')
    .option('--only', 'draws no further profiles')
  for (const { name, help, kinds } of PROFILES)
    command.addOption(
      kinds === undefined ? new Option(`--${name}`, help) : new Option(`--${name} [KIND]`, help).choices(kinds)
    )
  return command
    .optionsGroup('What to see')
    .option('--json', 'prints the result of a scenario, the table or --list as JSON')
    .option('--trace', 'prints one line for each event')
    .option('--report <FILE.html>', 'writes the run (or the first failure) as a web page')
    .option('--shrink <FILE.yaml>', 'reduces the first failure and writes it as a scenario file')
    .option('--keep', 'writes failures to sim/seeds')
    .option('--first-failure', 'stops at the first violation')
    .option(
      '--jobs <N>',
      'runs N processes in parallel (default: 1; for the table, one per core)',
      integerParser(1, 64)
    )
    .option('--progress', 'shows a progress bar (default: on a terminal)')
    .option('--no-progress', 'shows none')
}

export const formatUsage = (): string => createCommand().helpInformation()

/** @returns the arguments, or an error message */
export function parseArguments(args: readonly string[]): SimArguments | { readonly error: string } {
  const command = createCommand()
  try {
    command.parse(args, { from: 'user' })
  } catch (error) {
    if (error instanceof CommanderError) return { error: error.message.replace(/^error: /, '') }
    throw error
  }
  const given = command.opts<Parsed>()
  const [scenario = given.scenario] = command.args
  if (command.args.length > 0 && given.scenario !== undefined) return { error: '--scenario: give only one scenario' }
  // Tests each option's source, not its value: commander parses `--no-replicas` as `replicas: false`.
  const profiles = PROFILES.map(({ name }) => name).filter(
    (name) => command.getOptionValueSource(new Option(`--${name}`).attributeName()) === 'cli'
  )
  const parsed: SimArguments = {
    seeds:
      given.seed !== undefined
        ? [given.seed]
        : Array.from({ length: given.seeds ?? 0 }, (_, i) => String(given.from + i)),
    timeUs: given.time,
    scenario,
    allowsSkips: given.allowSkips ?? false,
    config: given.config,
    url: given.url,
    zones: given.inZones,
    rttUs: given.rtt,
    save: given.save,
    list: given.list ?? false,
    json: given.json ?? false,
    trace: given.trace ?? false,
    report: given.report,
    shrink: given.shrink,
    firstFailure: given.firstFailure ?? false,
    jobs: given.jobs,
    kept: given.kept ?? false,
    fresh: given.fresh,
    profiles,
    only: given.only ?? profiles.includes('steady'),
    workload: given.store === true ? undefined : given.store,
    keep: given.keep ?? false,
    progress: given.progress,
    operationsPerSecond: given.ops,
    nodes: given.nodes
  }
  const flags = command.options
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
    .map(({ long = '' }) => long)
  const error = validate(parsed, flags)
  return error === undefined ? parsed : { error }
}

const TABLE_FLAGS = ['--config', '--url', '--in-zones', '--rtt', '--save']
const SHARED_FLAGS = ['--seed', '--seeds', '--from', '--json', '--jobs', '--progress', '--no-progress']

export const wantsTable = ({ config, url }: SimArguments): boolean => config !== undefined || url !== undefined

/** @param flags those that the command line has */
function validate(args: SimArguments, flags: readonly string[]): string | undefined {
  const { scenario, kept, json } = args
  if (flags.includes('--from') && !flags.includes('--seeds')) return '--from: needs --seeds; --seed runs one seed'
  if (wantsTable(args)) {
    const other = flags.find((flag) => !TABLE_FLAGS.includes(flag) && !SHARED_FLAGS.includes(flag)) ?? scenario
    return other && `${other}: does not apply to the table of failures; --save makes scenarios of its rows`
  }
  const tableFlag = flags.find((flag) => TABLE_FLAGS.includes(flag))
  if (tableFlag !== undefined) return `${tableFlag}: needs --config or --url`
  if (json && scenario === undefined && !args.list) return '--json: needs a scenario, --config, --url or --list'
  const clash = (some: readonly string[]): string | undefined => flags.find((flag) => some.includes(flag))
  const prints = json ? clash(['--trace', '--shrink', '--keep']) : undefined
  if (prints !== undefined) return `${prints}: cannot be used with --json`
  const selects = scenario === undefined ? undefined : clash(['--kept', '--fresh'])
  if (selects !== undefined) return `${selects}: cannot be used with a scenario`
  return scenario !== undefined || kept ? validateForFiles(args) : validateProfiles(args.profiles, args)
}

function parseZones(text: string): string[] {
  const zones = text.split(',').map((zone) => zone.trim())
  if (zones.every((zone) => isNodeName(zone))) return zones
  throw new InvalidArgumentError('Give names with commas between them, such as west,west,east.')
}

function parseRttUs(text: string): number {
  const ms = parseDuration(text, 'ms') ?? NaN
  if (Number.isInteger(ms) && ms >= 0 && ms <= 10_000) return ms * 1000
  throw new InvalidArgumentError('Give whole milliseconds up to 10s, such as 80ms.')
}

function validateForFiles({ nodes, operationsPerSecond, profiles }: SimArguments): string | undefined {
  if (nodes !== undefined) return '--nodes: a scenario file has its own number of nodes'
  if (operationsPerSecond !== undefined) return '--ops: a scenario file has its own number of operations'
  const profile = profiles.find((name) => name !== 'segments')
  return profile && `--${profile}: the only profile that applies to a scenario file is --segments`
}

/** Parses a duration into µs. A number without a unit means seconds. */
function parseTimeUs(text: string): number {
  const us = Math.round(1000 * (parseDuration(text, 's') ?? NaN))
  if (us > 0 && us <= 86_400_000_000) return us
  throw new InvalidArgumentError('Give a duration of at most a day, such as 30s or 500ms.')
}
