import { WORKLOADS } from '../scenario/index.js'
import type { ScenarioKind } from './jobs.js'

/** The options of the command line. */
export interface SimArguments {
  /** Seeds to run, in order. If empty, the default seeds are run. */
  readonly seeds: readonly string[]
  /**
   * How long faults are injected, in µs of virtual time. If undefined, the scenario file's own duration or the default
   * is used.
   */
  readonly timeUs: number | undefined
  readonly scenario: string | undefined
  readonly list: boolean
  /** Whether the list is printed as JSON. */
  readonly json: boolean
  readonly trace: boolean
  readonly report: string | undefined
  /**
   * The file to which a failing scenario is written after it has been shrunk. If undefined, failures are not shrunk.
   */
  readonly shrink: string | undefined
  readonly firstFailure: boolean
  readonly jobs: number
  /** Run the earlier failures that are kept in sim/seeds. */
  readonly kept: boolean
  /** Run this many seeds derived from the commit, and as many derived from the date. */
  readonly fresh: number | undefined
  readonly scenarioKind: ScenarioKind
  /** Run the nodes on the real log. */
  readonly segments: boolean
  /** Write new failures to sim/seeds. */
  readonly keep: boolean
  readonly progress: boolean | undefined
  readonly operationsPerSecond: number | undefined
  readonly nodes: number | undefined
}

export const USAGE = `usage: npm run sim -- [options]      (or: gokeydb sim [options])

What to run
  --seed TEXT          one seed
  --seeds N            seeds 1 … N (default 20); with --from K: K … K+N-1
  --fresh N            N seeds derived from the commit, and N from the date
  --kept               the earlier failures that are kept in sim/seeds
  --scenario FILE      a scenario file instead of a random scenario
  --steady             five nodes, 200 operations a second, no faults: measures the simulator's speed
  --lies               five voters, with false gossip about which nodes are alive
  --moving             the coordinator places replicas, and soon moves them away from nodes that are down
  --scaling            partitions split and merge during all kinds of faults
  --leases             masters read under leases, and clocks drift as far as the configured bound
  --losses             machines are lost for good and may be replaced, while partitions split, merge and move
  --zones              nodes in zones join, leave and are lost, and whole zones fail and return
  --edits              configuration files and operators' commands ask for different settings; the newest request must win
  --expect             nodes start alike, and found one cluster among crashes, cuts and lost disks
  --no-copies          members without copies come, pause and vanish, among the faults of --scaling; at most 4s
  --damage             records are damaged on every node, on the real log, among the faults of --scaling; at most 4s
  --blocks             clients write blocks beside transactions and watches, among the faults of --scaling; at most 1.5s
  --collections        programs and blocking commands on all types, among the faults of --scaling; at most 1.5s
  --pubsub             publishers and subscribers on all nodes, among faults of processes and links; at most 3s
  --access             nodes are invited and revoked, and tokens added and revoked, among the faults of --losses
  --names              nodes know only one name, which is partly wrong, stale or down, and all addresses change
  --revocations        nodes restart and are cut off while tokens are revoked, whose holders go on trying
  --relays             nodes behind NAT replicate through one or two public ones, which restart
  --store [KIND]       clients of the store, checked against a model; all kinds in each seed, or one of them:
                       ${WORKLOADS.join(', ')}
  --segments           with any of these: nodes run the real log in tiny segments, and some values are long
  --time 30s           how long faults are injected, in virtual time (default 10s)
  --nodes N --ops N    nodes, and operations a second, instead of random numbers
  --list               lists the scenario files; with --json, a line of JSON for each

What to see
  --trace              prints one line for each event
  --report FILE.html   writes the run (or the first failure) as a web page
  --shrink FILE.yaml   reduces the first failure and writes it as a scenario file
  --keep               writes failures to sim/seeds
  --first-failure      stops at the first failing seed
  --jobs N             runs N processes in parallel (default 1)
  --progress, --no-progress
`

/** The kinds of random scenarios that do not accept a number of nodes. */
const OWN_NODES: ReadonlySet<ScenarioKind> = new Set(['steady', 'lies', 'losses', 'zones', 'edits', 'access'])

/** @returns the arguments, or what is wrong with them */
export function parseArguments(args: readonly string[]): SimArguments | { readonly problem: string } {
  const flags = new Set<string>()
  const values = new Map<string, string>()
  for (let i = 0; i < args.length; i++) {
    const [name = '', inline] = (args[i] as string).split(/=(.*)/s)
    if (name === '--store')
      values.set(name, inline ?? (args[i + 1]?.startsWith('--') === false ? args[++i] : undefined) ?? '')
    else if (FLAGS.has(name)) flags.add(name)
    else if (VALUES.has(name)) {
      const value = inline ?? args[++i]
      if (value === undefined || value === '') return { problem: `${name} wants a value` }
      values.set(name, value)
    } else return { problem: `${name}: there is no such option` }
  }
  const problems: string[] = []
  const whole = (name: string, min: number, max: number): number | undefined => {
    const text = values.get(name)
    if (text === undefined) return undefined
    const number = Number(text)
    if (!Number.isInteger(number) || number < min || number > max)
      problems.push(`${name}: ${text} is no whole number from ${min} to ${max}`)
    return number
  }
  const count = whole('--seeds', 1, 10_000_000)
  const from = whole('--from', 0, Number.MAX_SAFE_INTEGER) ?? 1
  const seed = values.get('--seed')
  const timeUs = duration(values.get('--time'))
  if (timeUs === null) problems.push(`--time: ${values.get('--time')} is no duration; write 30s or 500ms`)
  const store = values.get('--store')
  const workload = WORKLOADS.find((name) => name === store)
  if (workload === undefined && store !== undefined && store !== '')
    problems.push(`--store: there is no kind ${store}; there are ${WORKLOADS.join(', ')}`)
  const parsed: SimArguments = {
    seeds:
      seed !== undefined
        ? [seed]
        : count === undefined
          ? []
          : Array.from({ length: count }, (_, i) => String(from + i)),
    timeUs: timeUs ?? undefined,
    scenario: values.get('--scenario'),
    list: flags.has('--list'),
    json: flags.has('--json'),
    trace: flags.has('--trace'),
    report: values.get('--report'),
    shrink: values.get('--shrink'),
    firstFailure: flags.has('--first-failure'),
    jobs: whole('--jobs', 1, 64) ?? 1,
    kept: flags.has('--kept'),
    fresh: whole('--fresh', 1, 1_000_000),
    scenarioKind:
      workload !== undefined
        ? `store=${workload}`
        : store !== undefined
          ? 'store'
          : (FLAGGED_KINDS.find((kind) => flags.has(`--${kind}`)) ?? 'drawn'),
    segments: flags.has('--segments'),
    keep: flags.has('--keep'),
    progress: flags.has('--progress') ? true : flags.has('--no-progress') ? false : undefined,
    operationsPerSecond: whole('--ops', 0, 100_000),
    nodes: whole('--nodes', 1, 16)
  }
  const hasFile = parsed.scenario !== undefined || parsed.kept
  if (parsed.nodes !== undefined && (hasFile || OWN_NODES.has(parsed.scenarioKind)))
    problems.push(
      '--nodes: scenario files, --steady, --lies, --losses, --zones, --edits and --access have their own number of nodes'
    )
  if (parsed.operationsPerSecond !== undefined && (hasFile || parsed.scenarioKind === 'steady'))
    problems.push('--ops: scenario files and --steady have their own number of operations')
  return problems.length > 0 ? { problem: problems.join('\n') } : parsed
}

const FLAGGED_KINDS = [
  'steady',
  'lies',
  'moving',
  'scaling',
  'leases',
  'losses',
  'names',
  'zones',
  'edits',
  'expect',
  'no-copies',
  'damage',
  'blocks',
  'collections',
  'pubsub',
  'access',
  'relays',
  'revocations'
] as const
const FLAGS: ReadonlySet<string> = new Set([
  '--list',
  '--json',
  '--trace',
  '--first-failure',
  '--kept',
  '--steady',
  '--lies',
  '--moving',
  '--scaling',
  '--leases',
  '--losses',
  '--names',
  '--zones',
  '--edits',
  '--expect',
  '--no-copies',
  '--damage',
  '--blocks',
  '--collections',
  '--pubsub',
  '--access',
  '--relays',
  '--revocations',
  '--segments',
  '--keep',
  '--progress',
  '--no-progress',
  '--help'
])
const VALUES: ReadonlySet<string> = new Set([
  '--seed',
  '--seeds',
  '--from',
  '--time',
  '--scenario',
  '--report',
  '--shrink',
  '--jobs',
  '--fresh',
  '--ops',
  '--nodes'
])

/**
 * Parses a duration into µs. Returns null if the text is not a duration of at most a day, and undefined if there is no
 * text. A number without a unit means seconds.
 */
function duration(text: string | undefined): number | null | undefined {
  if (text === undefined) return undefined
  const [, number, unit = 's'] = /^(\d+(?:\.\d+)?)(us|ms|s|m)?$/.exec(text) ?? []
  if (number === undefined) return null
  const us = Math.round(
    Number(number) * { us: 1, ms: 1000, s: 1_000_000, m: 60_000_000 }[unit as 'us' | 'ms' | 's' | 'm']
  )
  return us > 0 && us <= 86_400_000_000 ? us : null
}
