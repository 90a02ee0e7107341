import { parseDuration } from '../../base/index.ts'
import { show, errorAt, expandHome } from '../../config/index.ts'
import type { ConfigError } from '../../config/index.ts'
import { unescapeBytes } from '../output/escapes.ts'
import type { Flags } from './flag.ts'
import { checkVariables, readVariable } from './variables.ts'
import type { Environment } from './variables.ts'

export type { Environment }

/** The items of a list with commas, trimmed, and without empty ones. */
export const splitList = (list: string): string[] => list.split(',').flatMap((item) => item.trim() || [])

/** A command line, split into flags and other words. */
export interface SplitLine {
  /** The values of each flag that was given. */
  readonly given: ReadonlyMap<string, readonly string[]>
  /** The positional arguments, including those after `--`. */
  readonly words: readonly string[]
  readonly afterDashes: readonly string[]
}

/**
 * Typed access to a command's positional arguments, flags and environment variables. Each accessor records errors in
 * `errors` and returns a placeholder, so that all errors are reported together.
 */
export class ArgumentReader<FlagName extends string = string> {
  readonly errors: ConfigError[] = []
  readonly command: string
  /** The command's usage line (`usage: gokeydb …`), to be appended to error messages. */
  readonly usage: string
  /** The positional arguments after the command's name. */
  readonly words: readonly string[]
  readonly afterDashes: readonly string[]
  readonly env: Environment
  readonly #given: SplitLine['given']
  readonly #flags: Flags

  constructor(
    command: string,
    { usage, flags }: { readonly usage: string; readonly flags: Flags },
    { given, words, afterDashes }: SplitLine,
    env: Environment
  ) {
    this.command = command
    this.usage = `usage: gokeydb ${usage}`
    this.words = words
    this.afterDashes = afterDashes
    this.env = env
    this.#given = given
    this.#flags = flags
    // Only the commands that contact or start a node read the environment.
    if ('url' in flags || 'config' in flags) this.errors.push(...checkVariables(env))
  }

  /** The flags that were given, in their order. */
  get flagNames(): string[] {
    return [...this.#given.keys()]
  }

  reject(source: string, message: string): undefined {
    this.errors.push(errorAt(source, message))
  }

  has(name: FlagName): boolean {
    return this.#given.has(name)
  }

  texts(name: FlagName): readonly string[] {
    const [texts, { key, value } = {}] = [this.#given.get(name) ?? [], this.#flags[name]]
    // The flag of a configuration key is read with that key.
    return key === undefined && (value === 'FILE' || value === 'DIR') ? texts.map(expandHome) : texts
  }

  variable(name: string): string | undefined {
    return readVariable(this.env, name)
  }

  integer(name: FlagName, min: number, max = Number.MAX_SAFE_INTEGER): number | undefined {
    const [text] = this.texts(name)
    if (text === undefined) return undefined
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    const upTo = max === Number.MAX_SAFE_INTEGER ? '' : ` to ${max}`
    return this.reject(`--${name}`, `must be an integer from ${min}${upTo}, not ${show(text)}`)
  }

  /** A duration as an integer number of ms. A number without a unit means seconds. */
  ms(name: FlagName, minMs: number, maxMs = Number.MAX_SAFE_INTEGER): number | undefined {
    const [text] = this.texts(name)
    if (text === undefined) return undefined
    const ms = Math.round(parseDuration(text, 's') ?? NaN)
    if (ms >= minMs && ms <= maxMs) return ms
    const limit = ms < minMs ? `at least ${minMs / 1000} s` : `at most ${maxMs / 1000} s`
    const expected = Number.isNaN(ms) ? 'a time such as 30 (seconds), 500ms, 10min, 1h30m or 7d' : limit
    return this.reject(`--${name}`, `must be ${expected}, not ${show(text)}`)
  }

  bytes(source: string, text: string): Buffer {
    // Rejects an argument that was not valid UTF-8. Node.js has already replaced the invalid bytes with U+FFFD, so
    // storing it would silently damage the data.
    if (text.includes('\ufffd'))
      this.reject(source, 'is not UTF-8; write its bytes as \\xNN with --escaped, or give a value with --file')
    const bytes = this.#given.has('escaped') ? unescapeBytes(text) : Buffer.from(text)
    if (bytes === undefined) this.reject(source, 'with --escaped, a backslash must begin \\xNN, \\n, \\r, \\t or \\\\')
    return bytes ?? Buffer.alloc(0)
  }

  allBytes(name: FlagName): Buffer[] {
    return this.texts(name).map((text) => this.bytes(`--${name}`, text))
  }
}
