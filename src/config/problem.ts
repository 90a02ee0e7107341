/** One error in the configuration: its position, what is wrong, and what to do about it. */
export interface ConfigProblem {
  /** The file's path, the environment variable or the flag. */
  readonly source: string
  /** Counted from 1. Undefined if the source is not a file. */
  readonly line: number | undefined
  /** Counted from 1, in UTF-16 units. Undefined if the source is not a file. */
  readonly column: number | undefined
  readonly message: string
}

/** Where a value came from. */
export type Origin = Omit<ConfigProblem, 'message'>

/** The origin for a flag or an environment variable, which has no line or column. */
export const originOf = (source: string): Origin => ({ source, line: undefined, column: undefined })

/** Takes one problem. Checking continues, so that all problems are reported together. */
export type Report = (at: Origin, message: string) => void

/** `file:line:column: message`, or `--flag: message`. */
export function formatProblem ({ source, line, column, message }: ConfigProblem): string {
  const text = line === undefined ? `${source}: ${message}` : `${source}:${line}:${column ?? 1}: ${message}`
  // An invite or token in the wrong place would be quoted, and a node's stderr is its log.
  return text.replace(/(gkdb_(?:invite\.)?)[\w-]{20,}…?/g, '$1…')
}

/** Sorts by source, then line, then column. */
function byPosition (a: ConfigProblem, b: ConfigProblem): number {
  if (a.source !== b.source) return a.source < b.source ? -1 : 1
  return (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0)
}

/** Formats a value for an error message. Strings are quoted, and cut after 60 characters. */
export function show (value: unknown): string {
  if (value === null || value === undefined) return 'nothing'
  if (Array.isArray(value)) return `a list of ${value.length}`
  if (typeof value === 'object') return 'a mapping'
  const text = typeof value === 'number' ? String(value) : JSON.stringify(value)
  return text.length > 60 ? `${text.slice(0, 60)}…` : text
}

/** A `Report` that collects problems, and returns them sorted by position. */
export function gatherProblems (): { readonly report: Report, readonly problems: () => readonly ConfigProblem[] } {
  const problems: ConfigProblem[] = []
  return {
    report: (at, message) => { problems.push({ ...at, message }) },
    problems: () => [...problems].sort(byPosition)
  }
}
