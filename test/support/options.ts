/** Thrown if the command line is wrong. The message names the wrong argument and the correct form. */
export class UsageError extends Error {}

/** The arguments of one command. Each is read once; any that remain at the end are mistakes. */
export class Options {
  readonly #args: string[]

  constructor(args: readonly string[]) {
    this.#args = [...args]
  }

  /** Whether `--name` was given. */
  flag(name: string): boolean {
    const at = this.#args.indexOf(name)
    if (at !== -1) this.#args.splice(at, 1)
    return at !== -1
  }

  /** The argument after `--name`; undefined if there is none. */
  text(name: string): string | undefined {
    const at = this.#args.indexOf(name)
    if (at === -1) return undefined
    const [, value] = this.#args.splice(at, 2)
    if (value === undefined || value.startsWith('--')) throw new UsageError(`${name} needs a value`)
    return value
  }

  number(name: string, fallback: number, range: Range = {}): number {
    const text = this.text(name)
    return text === undefined ? fallback : checkNumber(name, text, range)
  }

  /** Several numbers, as in `--connections 1,16,64`. */
  numbers(name: string, fallback: readonly number[], range: Range = {}): readonly number[] {
    return (
      this.text(name)
        ?.split(',')
        .map((text) => checkNumber(name, text, range)) ?? fallback
    )
  }

  /** The value of `--name`, which must be one of `words`. The default is `words[0]`. */
  choice<Word extends string>(name: string, words: readonly [Word, ...Word[]]): Word {
    const text = this.text(name) ?? words[0]
    const found = words.find((word) => word === text)
    if (found === undefined) throw new UsageError(`${name} is ${words.join(' or ')}, not ${text}`)
    return found
  }

  /** The positional arguments. Call this last, because it throws if any option has not been read yet. */
  words(): readonly string[] {
    const unknown = this.#args.find((arg) => arg.startsWith('-'))
    if (unknown !== undefined) throw new UsageError(`there is no option ${unknown} here`)
    return this.#args.splice(0)
  }

  /** Rejects all remaining arguments. */
  end(): void {
    const [word] = this.words()
    if (word !== undefined) throw new UsageError(`nothing is known of "${word}" here`)
  }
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
