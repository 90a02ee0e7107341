import { parseArgs } from 'node:util'
import { TraceHash } from '../kernel/trace-hash.js'
import { runLog } from './run.js'

const USAGE =
  'npm run sim -- segment-log [--seeds 100] [--from 1]    one disk through crashes and faults; ends at the first seed that fails\n'

function parseSeeds(args: readonly string[]): readonly [from: number, count: number] | undefined {
  const {
    values: { from = '1', seeds = '100', ...unknown },
    positionals
  } = parseArgs({ args: [...args], strict: false, options: { seeds: { type: 'string' }, from: { type: 'string' } } })
  const isValid =
    positionals.length + Object.keys(unknown).length === 0 &&
    [from, seeds].every((text) => /^[1-9]\d{0,14}$/.test(String(text)))
  return isValid ? [Number(from), Number(seeds)] : undefined
}

/** Runs `npm run sim -- segment-log`. @returns the exit code */
export function runLogCommand(
  args: readonly string[],
  { out, log }: Readonly<Record<'out' | 'log', (text: string) => void>>
): number {
  const seeds = parseSeeds(args)
  if (seeds === undefined) {
    log(USAGE)
    return args.includes('--help') ? 0 : 2
  }
  const [from, count] = seeds
  const hash = new TraceHash()
  const totals = new Map<string, number>()
  for (let seed = from; seed < from + count; seed++) {
    const { violation, counts, traceHash } = runLog(seed)
    if (violation !== undefined) {
      out(
        `  violated ${violation}\n  again: npm run sim -- segment-log --from ${seed} --seeds 1\nfirst failure seed ${seed} after ${seed - from + 1} seeds\n`
      )
      return 1
    }
    hash.text(traceHash)
    for (const [name, number] of Object.entries(counts)) totals.set(name, (totals.get(name) ?? 0) + number)
  }
  out(
    `${count} seeds passed: ${[...totals].map(([name, number]) => `${name} ${number}`).join(', ')}\ntrace hash ${hash.digest()}\n`
  )
  return 0
}
