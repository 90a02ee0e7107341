/** One error in a scenario file. */
export interface ScenarioError {
  /** The line number, counted from 1. */
  readonly line: number
  /** The column number, counted from 1, in UTF-16 units. */
  readonly column: number
  /** What is wrong, and what is expected. */
  readonly message: string
}

/** A position in the file. */
export type Place = Omit<ScenarioError, 'message'>

/** Records an error. The caller continues checking, so that all errors are reported together. */
export type Report = (at: Place, message: string) => void

/** Formats an error as `file:line:column: message`. */
export function formatError(file: string, { line, column, message }: ScenarioError): string {
  return `${file}:${line}:${column}: ${message}`
}

/** Number of errors that are reported for one file; further ones are only counted. */
const ERRORS_MAX = 100
/** Maximum characters of one message. Messages of the YAML parser may be long, because they quote whole lines. */
const MESSAGE_SIZE_MAX = 400

/** A `Report` that collects errors, and returns them sorted by position. */
export function collectErrors(): { readonly report: Report; readonly errors: () => readonly ScenarioError[] } {
  const kept: ScenarioError[] = []
  let more = 0
  return {
    report: ({ line, column }, message) => {
      if (kept.length < ERRORS_MAX)
        kept.push({
          line,
          column,
          message: message.length > MESSAGE_SIZE_MAX ? `${message.slice(0, MESSAGE_SIZE_MAX)}…` : message
        })
      else more++
    },
    errors: () => {
      const sorted = [...kept].sort((a, b) => a.line - b.line || a.column - b.column)
      const last = sorted[sorted.length - 1]
      return more === 0 || last === undefined ? sorted : [...sorted, { ...last, message: `and ${more} more errors` }]
    }
  }
}

/** Quotes a text for a message. It is cut after 60 characters. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 60 ? `${text.slice(0, 60)}…` : text)
}
