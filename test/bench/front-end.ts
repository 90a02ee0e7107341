/** What the benchmark's command lines share: parsers of options, progress on stderr, the caption and the exit code. */
import { availableParallelism, cpus } from 'node:os'
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { countText } from '../../src/base/index.ts'
import { Terminal } from '../../src/cli/output/terminal.ts'
import { barText } from '../../src/cli/output/text.ts'
import type { Layout } from '../support/gokeydb-system.ts'
import { UsageError } from '../support/options.ts'
import { NotInstalledError } from '../support/programs.ts'
import type { Reporter, SystemLauncher } from './runner.ts'

export const integer =
  (min: number) =>
  (text: string): number => {
    if (!/^\d+$/.test(text) || Number(text) < min) throw new InvalidArgumentError(`Give an integer from ${min}.`)
    return Number(text)
  }
export const partitionCount = (text: string): Layout['partitions'] => (text === 'auto' ? text : integer(1)(text))
export const list =
  <Item>(parse: (text: string) => Item) =>
  (text: string): Item[] =>
    [...new Set(text.split(','))].map(parse)

export const helpLine = (name: string, text: string): string => `  ${name.padEnd(18)}${text}`

export class TerminalReporter implements Reporter {
  readonly errors: string[] = []
  readonly #terminal = new Terminal(process.stderr)

  progress(share: number, activity: string): void {
    const draw = this.#terminal.redraw ?? this.#terminal.say
    draw(`${barText(share)} ${Math.round(performance.now() / 1000)} s  ${activity}`)
  }

  error(message: string): void {
    this.errors.push(message)
    this.say(message)
  }

  say(line: string): void {
    this.#terminal.say(line)
  }

  /** Shows that `name` is being prepared, until `work` ends. */
  preparing<Result>(name: string, work: Promise<Result>): Promise<Result> {
    this.progress(0, `preparing ${name}`)
    return work.finally(() => this.#terminal.redraw?.(''))
  }

  end(): void {
    this.progress(1, 'done')
    this.#terminal.end()
  }
}

export function formatCaption(roundCount: number, seconds: number, launchers: readonly SystemLauncher[]): string {
  const args = process.argv.slice(2)
  const invocation = args.length === 0 ? 'npm run bench' : `npm run bench -- ${args.join(' ')}`
  const versions = new Set([...launchers.map(({ version }) => version), `Node.js ${process.versions.node}`])
  return [
    `Measured by \`${invocation}\` on ${new Date().toISOString().slice(0, 10)}: medians of ${countText(roundCount, 'round')} of ${seconds} s.`,
    `Servers and clients share ${availableParallelism()} cores (${cpus()[0]?.model}). ${[...versions].join(', ')}.`
  ].join('\n')
}

/** Runs `measure`, prints the failures that it returns, and exits: with 1 if there are any. */
export async function exitAfter(command: Command, measure: () => Promise<readonly string[]>): Promise<never> {
  try {
    const errors = await measure()
    for (const error of errors) console.log(`\nFAILED: ${error}`)
    return process.exit(errors.length === 0 ? 0 : 1)
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof NotInstalledError)) throw error
    return command.error(error.message)
  }
}
