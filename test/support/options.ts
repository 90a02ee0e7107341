import { Command, Option } from 'commander'

/** Thrown if the command line is wrong. The message names the wrong argument and the correct form. */
export class UsageError extends Error {}

/** A commander option, and the value that it has if it is not given. */
type TypedOption<Value> = readonly [option: Option, fallback: Value]

/** The kinds of option that `parseOptions` takes. `numbers` is a list, as in `--connections 1,16,64`. */
export const option = {
  flag: (name: string): TypedOption<boolean> => [new Option(name), false],
  text: (name: string): TypedOption<string | undefined> => [new Option(`${name} <TEXT>`), undefined],
  number: <Fallback extends number | undefined>(
    name: string,
    fallback: Fallback,
    range: Range = {}
  ): TypedOption<number | Fallback> => [
    new Option(`${name} <N>`).argParser((text) => checkNumber(name, text, range)),
    fallback
  ],
  numbers: (name: string, fallback: readonly number[], range: Range = {}): TypedOption<readonly number[]> => [
    new Option(`${name} <N,N>`).argParser((list) => list.split(',').map((text) => checkNumber(name, text, range))),
    fallback
  ],
  choice: <const Word extends string>(name: string, words: readonly [Word, ...Word[]]): TypedOption<Word> => [
    new Option(`${name} <WORD>`).choices(words),
    words[0]
  ]
}

/**
 * Parses the command line. Returns each option's value under its key, and the positional arguments as `words`.
 * @throws {UsageError} for an unknown option, an invalid value, or a positional argument without `allowWords`
 */
export function parseOptions<Values extends object>(
  options: { readonly [Key in keyof Values]: TypedOption<Values[Key]> },
  { allowWords = false, args = process.argv.slice(2) } = {}
): Values & { readonly words: readonly string[] } {
  const command = new Command()
    .helpOption(false)
    .allowExcessArguments(allowWords)
    .configureOutput({ outputError: () => {} })
    .exitOverride(({ message }) => {
      throw new UsageError(message)
    })
  const entries = Object.entries<TypedOption<unknown>>(options)
  for (const [, [each, fallback]] of entries) command.addOption(each.default(fallback))
  const given = command.parse(args, { from: 'user' }).opts<Record<string, unknown>>()
  const values = Object.fromEntries(entries.map(([key, [each]]) => [key, given[each.attributeName()]]))
  return { ...(values as Values), words: command.args }
}

/** The allowed range of a number: by default at least 1, and an integer unless `fractions` is set. */
interface Range {
  readonly min?: number
  readonly max?: number
  readonly fractions?: boolean
}

function checkNumber(name: string, text: string, { min = 1, max = Infinity, fractions = false }: Range): number {
  const value = text === '' ? NaN : Number(text)
  if (value >= min && value <= max && (fractions || Number.isInteger(value))) return value
  throw new UsageError(
    `${name} is a ${fractions ? '' : 'whole '}number ${max === Infinity ? `from ${min}` : `between ${min} and ${max}`}, not ${text}`
  )
}
