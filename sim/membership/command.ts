import { isModeName, MODES } from './modes.js'
import { alignedTable, MARKDOWN_HEAD, markdownRows } from './table.js'
import type { Workload, WorkloadRequest } from './workload.js'
import { workloads } from './workloads/index.js'

const MEMBERSHIP_USAGE = `usage: npm run sim -- membership [options]

  --workload W1,W2…    rows of src/core/membership/SCALE.md, "Figures" (default: all)
  --seed TEXT          (default 1)
  --seeds N            runs for each combination of parameters (default: set by the workload)
  --full               run every case in the specification (takes hours)
  --mode MODE          ${MODES.join(', ')}
  --alpha N --beta N   Lifeguard's parameters instead of the mode's own
  --markdown           rows for src/core/membership/SCALE.md
`

const OK = 0
const FAILED = 1
const BAD_USAGE = 2

/** The output of a command. */
export interface CommandOutput {
  out(text: string): void
  /** Output that differs between runs, such as the speed. */
  log(text: string): void
}

/**
 * `npm run sim -- membership`: measures the membership protocol, and compares the results with published ones.
 * @returns the exit code; 1 if a target is missed
 */
export function runMembershipCommand(args: readonly string[], output: CommandOutput): number {
  const parsed = parse(args)
  if ('error' in parsed) {
    output.log(`${parsed.error}\n\n${MEMBERSHIP_USAGE}`)
    return BAD_USAGE
  }
  let areAllMet = true
  if (parsed.markdown) output.out(MARKDOWN_HEAD)
  for (const workload of parsed.chosen) {
    const beganMs = performance.now()
    const report = workload.run(parsed.request)
    const seconds = (performance.now() - beganMs) / 1000
    areAllMet &&= report.rows.every((row) => row.isMet !== false)
    output.out(
      parsed.markdown
        ? markdownRows(workload.id, report.rows)
        : `${workload.id} ${workload.title}\n${alignedTable(report.rows)}\n`
    )
    output.log(
      `${workload.id}: ${report.virtualS.toFixed(0)} virtual seconds in ${seconds.toFixed(1)} s: ${(report.virtualS / seconds).toFixed(1)} virtual seconds per second\n`
    )
  }
  return areAllMet ? OK : FAILED
}

interface Parsed {
  readonly chosen: readonly Workload[]
  readonly request: WorkloadRequest
  readonly markdown: boolean
}

const FLAGS = new Set(['--full', '--markdown'])
const VALUES = new Set(['--workload', '--seed', '--seeds', '--mode', '--alpha', '--beta'])

function parse(args: readonly string[]): Parsed | { readonly error: string } {
  const flags = new Set<string>()
  const values = new Map<string, string>()
  for (let i = 0; i < args.length; i++) {
    const [name = '', inline] = (args[i] as string).split(/=(.*)/s)
    const value = inline ?? args[i + 1]
    if (FLAGS.has(name)) flags.add(name)
    else if (!VALUES.has(name)) return { error: `${name}: there is no such option` }
    else if (value === undefined || value === '') return { error: `${name} wants a value` }
    else {
      values.set(name, value)
      if (inline === undefined) i++
    }
  }
  const ids = (values.get('--workload') ?? 'all').toUpperCase().split(',')
  const chosen = workloads.filter(({ id }) => ids.includes('ALL') || ids.includes(id))
  const unknown = ids.find((id) => id !== 'ALL' && !workloads.some((workload) => workload.id === id))
  if (unknown !== undefined) return { error: `--workload: there is no ${unknown}` }
  const mode = values.get('--mode')
  if (mode !== undefined && !isModeName(mode)) return { error: `--mode: ${mode} is none of ${MODES.join(', ')}` }
  const counts = new Map<string, number>()
  for (const [name, max] of [
    ['--seeds', 1000],
    ['--alpha', 100],
    ['--beta', 100]
  ] as const) {
    const text = values.get(name)
    if (text === undefined) continue
    const count = Number(text)
    if (!Number.isInteger(count) || count < 1 || count > max)
      return { error: `${name}: ${text} is not an integer from 1 to ${max}` }
    counts.set(name, count)
  }
  return {
    chosen,
    markdown: flags.has('--markdown'),
    request: {
      seed: values.get('--seed') ?? '1',
      isFull: flags.has('--full'),
      mode,
      seeds: counts.get('--seeds'),
      alpha: counts.get('--alpha'),
      beta: counts.get('--beta')
    }
  }
}
