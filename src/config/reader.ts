import { safeParse } from 'valibot'
import { didYouMean } from '../base/index.ts'
import { toPlain } from './document.ts'
import type { Located } from './document.ts'
import { originOf } from './config-error.ts'
import type { Origin, Report } from './config-error.ts'
import { show } from './quoting.ts'
import { LIST_ITEMS_MAX } from './schema.ts'
import type { ValueSchema } from './schema.ts'
import {
  cleanText,
  COMMENT_MESSAGE,
  hasComment,
  hasPlaceholder,
  PLACEHOLDER_MESSAGE,
  variableOf
} from './written-text.ts'

/** A valid value and where it came from. */
export interface Field<Value> {
  readonly value: Value
  readonly at: Origin
  /** Precedence: a flag (2) overrides the environment (1), which overrides the file (0). */
  readonly rank: 0 | 1 | 2
  /** What was given, before it was cleaned and converted. */
  readonly written?: unknown
}

export const valuesOf = <Item>(list: Field<ReadonlyArray<Field<Item>>> | undefined): readonly Item[] =>
  list?.value.map(({ value }) => value) ?? []

/**
 * A flag or an environment variable that overrides a key of the configuration file. Its value is still unparsed text.
 */
export interface KeyOverride {
  /** The configuration key that is overridden, as `section.key`. */
  readonly key: string
  /** The name of the environment variable or flag that gave the value, for error messages. */
  readonly source: string
  /** There is more than one only if the key holds a list. */
  readonly texts: readonly string[]
  readonly rank: 1 | 2
}

/**
 * Reads the keys of one YAML mapping. Checks every given value, even if a source with a higher rank overrides it.
 * `finish` reports as unknown every key that the caller never read.
 */
export class MappingReader {
  readonly at: Origin
  readonly #name: string
  readonly #entries: ReadonlyMap<string, { readonly keyAt: Origin; readonly value: Located }>
  readonly #overrides: readonly KeyOverride[] | undefined
  readonly #report: Report
  readonly #knownKeys = new Set<string>()

  /**
   * @param name the mapping's name in messages, such as `network`, or an empty string for the whole file
   * @param overrides undefined if the mapping's keys have no flags and variables
   */
  constructor(name: string, located: Located, report: Report, overrides?: readonly KeyOverride[]) {
    this.#name = name
    this.at = located.at
    this.#report = report
    this.#overrides = overrides
    const empty = located.kind === 'scalar' && (located.value === null || located.value === undefined)
    if (located.kind !== 'mapping' && !empty) {
      // If the whole file is a single scalar, do not quote it in the error: the file may be the secret file, given by
      // mistake.
      const found = name === '' && located.kind === 'scalar' ? 'a single value' : show(toPlain(located))
      report(located.at, `${name === '' ? 'the file' : name} must be a mapping of keys, found ${found}`)
    }
    this.#entries = new Map(located.kind === 'mapping' ? located.entries.map((entry) => [entry.key, entry]) : [])
  }

  /** A key's unchecked value in the file, or undefined if the file does not have the key. */
  located(key: string): Located | undefined {
    this.#knownKeys.add(key)
    return this.#entries.get(key)?.value
  }

  /** A reader for the mapping under `key`, which is empty if the file does not have the key. */
  section(key: string, report = this.#report): MappingReader {
    const located = this.located(key) ?? { kind: 'scalar', at: this.at, value: null }
    return new MappingReader(this.#path(key), located, report, this.#overrides)
  }

  /** The position of a key in the file, or of the mapping if the key is missing. */
  keyAt(key: string): Origin {
    return this.#entries.get(key)?.keyAt ?? this.at
  }

  /**
   * Reads a configuration key from the source with the highest precedence: flag, then environment, then file. Returns
   * undefined if no source gives a valid value. Invalid values are reported.
   * @param fromText converts text to the type that `schema` expects
   */
  scalar<Value>(
    key: string,
    schema: ValueSchema<Value>,
    fromText?: (text: string) => unknown
  ): Field<Value> | undefined {
    const located = this.located(key)
    const options = { fromText, variable: this.#variableOf(key) }
    let field = located && checkValue(this.#path(key), fieldOf(located), schema, this.#report, options)
    for (const { source, texts, rank } of this.#overridesOf(key)) {
      const at = originOf(source)
      for (const text of texts)
        field = checkValue(source, { value: text, at, rank }, schema, this.#report, { fromText }) ?? field
    }
    return field
  }

  /** Reads a configuration key whose value is a list, or a single item. Invalid items are reported and left out. */
  list<Item>(key: string, schema: ValueSchema<Item>): Field<ReadonlyArray<Field<Item>>> | undefined {
    const located = this.located(key)
    let field: Field<ReadonlyArray<Field<Item>>> | undefined
    const check = (name: string, item: Located): Field<Item> | undefined =>
      checkValue(name, fieldOf(item), schema, this.#report, { variable: this.#variableOf(key) })
    if (located?.kind === 'list' || (located?.kind === 'scalar' && typeof located.value === 'string')) {
      const items =
        located.kind === 'list'
          ? located.items.map((item, index) => check(`${this.#path(key)}[${index}]`, item))
          : [check(this.#path(key), located)]
      field = { value: items.filter((item) => item !== undefined), at: located.at, rank: 0 }
    } else if (located !== undefined) {
      this.#report(located.at, `${this.#path(key)} must be a list, found ${show(toPlain(located))}`)
    }
    for (const { source, texts, rank } of this.#overridesOf(key)) {
      const at = originOf(source)
      const items = texts.map((value) => checkValue(source, { value, at, rank }, schema, this.#report))
      field = { value: items.filter((item) => item !== undefined), at, rank }
    }
    const excess = `has ${field?.value.length} entries; at most ${LIST_ITEMS_MAX} are allowed`
    if (field !== undefined && field.value.length > LIST_ITEMS_MAX)
      this.#report(field.at, (nameOf) => `${nameOf(this.#path(key))} ${excess}`)
    return field
  }

  /** Reports every configuration key in the mapping that the caller never read, as unknown. */
  finish(): void {
    for (const [key, { keyAt, value }] of this.#entries) {
      if (this.#knownKeys.has(key)) continue
      const meant = didYouMean(key, this.#knownKeys, this.#path(''))
      // Quotes an unknown key only if it looks like a name, to avoid leaking the secret: YAML parses the typos
      // `{secret:X}` and `{secret: X,Y}` so that all or part of the secret becomes a key.
      const isName = meant === '' ? /^[a-z_.-]{1,32}$/.test(key) && toPlain(value) !== null : /^[\w.-]+$/.test(key)
      this.#report(
        keyAt,
        isName
          ? `there is no key "${this.#path(key)}"${meant}`
          : `${this.#name || 'the file'} has no such key${meant || '; write "key: value" with a space, and put a value with commas in quotes'}`
      )
    }
  }

  #path(key: string): string {
    return this.#name === '' ? key : `${this.#name}.${key}`
  }

  #overridesOf(key: string): readonly KeyOverride[] {
    return this.#overrides?.filter((override) => override.key === this.#path(key)) ?? []
  }

  #variableOf(key: string): string | undefined {
    return this.#overrides && variableOf(this.#path(key))
  }
}

/** The unchecked value at a place in the file. */
export const fieldOf = (located: Located): Field<unknown> => ({ value: toPlain(located), at: located.at, rank: 0 })

interface CheckOptions {
  readonly fromText?: ((text: string) => unknown) | undefined
  /** The environment variable to recommend instead of a placeholder. */
  readonly variable?: string | undefined
  /** Whether messages must not describe the value. By default, `name` tells. */
  readonly isSecret?: boolean
}

/** Turns what was given into a setting's value. If it is invalid, reports it and returns undefined. */
export function checkValue<Value>(
  name: string,
  { value: written, at, rank }: Field<unknown>,
  schema: ValueSchema<Value>,
  report: Report,
  { fromText = (text) => text, variable, isSecret = /secret$/i.test(name) }: CheckOptions = {}
): Field<Value> | undefined {
  const reject = (message: string): undefined => void report(at, at.source === name ? message : `${name} ${message}`)
  const text = typeof written === 'string' ? cleanText(written) : undefined
  if (text !== undefined && hasPlaceholder(text, isSecret))
    return reject(`${PLACEHOLDER_MESSAGE}${variable === undefined ? '' : `, or remove the key and set ${variable}`}`)
  if (typeof written === 'string' && at.source.startsWith('GOKEYDB_') && hasComment(written))
    return reject(COMMENT_MESSAGE)
  const value = text === undefined ? written : fromText(text)
  const result = safeParse(schema, value, { abortPipeEarly: true })
  if (result.success) return { value: result.output, at, rank, written }
  return reject(`${result.issues[0].message}${isSecret ? '' : `, found ${show(value)}`}`)
}
