import { escapeControls } from '../base/index.ts'

/** One error in the configuration: its position, what is wrong, and what to do about it. */
export interface ConfigError {
  /** The file's path, the environment variable or the flag. */
  readonly source: string
  /** The line of the error, counted from 1. Undefined if the source is not a file. */
  readonly line: number | undefined
  /** The column of the error, counted from 1 in UTF-16 units. Undefined if the source is not a file. */
  readonly column: number | undefined
  readonly message: string
}

/** Where a value came from. */
export type Origin = Omit<ConfigError, 'message'>

/** The origin for a flag or an environment variable, which has no line or column. */
export const originOf = (source: string): Origin => ({ source, line: undefined, column: undefined })

/** Gives the name under which the user knows a row of `SETTINGS`: its key in the file, a flag, or an option of `open`. */
export type SettingNamer = (key: string) => string

/** Records one error. Validation continues. A message that mentions other settings gets their names from `nameOf`. */
export type Report = (at: Origin, message: string | ((nameOf: SettingNamer) => string)) => void

export const formatConfigError = ({ source, line, column, message }: ConfigError): string =>
  redact(line === undefined ? `${source}: ${message}` : `${source}:${line}:${column ?? 1}: ${message}`)

/** Hides invites, tokens and passwords in URLs: messages quote names and paths as given. For values, see `quoting.ts`. */
export const redact = (text: string): string =>
  escapeControls(text.replace(/(gkdb_(?:invite\.)?)[\w-]{20,}…?/g, '$1…').replace(/:\/\/\S*@/g, '://…@'))

/** Sorts by source, then line, then column. */
function byPosition(a: ConfigError, b: ConfigError): number {
  if (a.source !== b.source) return a.source < b.source ? -1 : 1
  return (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0)
}

/** A `Report` that collects errors, and returns them sorted by position. */
export function collectErrors(nameOf: SettingNamer = (key) => key): { report: Report; errors: () => ConfigError[] } {
  const errors: ConfigError[] = []
  return {
    report: (at, text) => errors.push({ ...at, message: typeof text === 'string' ? text : text(nameOf) }),
    errors: () => errors.toSorted(byPosition)
  }
}

/** An error of a flag, a variable or a whole file, which has no line. */
export const errorAt = (source: string, message: string): ConfigError => ({ ...originOf(source), message })

/** The result of resolving settings that are not valid. */
export interface ConfigFailure {
  readonly ok: false
  readonly errors: readonly ConfigError[]
}

export const failureAt = (source: string, message: string): ConfigFailure => ({
  ok: false,
  errors: [errorAt(source, message)]
})
