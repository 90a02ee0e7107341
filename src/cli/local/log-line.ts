import { shorten } from '../../base/index.ts'
import { parseObject } from '../../client/http/index.ts'
import type { JsonObject } from '../../client/http/index.ts'

/** One line of a node's log, as it is shown at the terminal. */
export interface LogLine {
  readonly level: 'warn' | 'error'
  readonly message: string
}

const MESSAGE_SIZE_MAX = 300

/**
 * Reads one line of a node's stderr. Returns the line if it is a warning or an error, and otherwise undefined. A line
 * that is not JSON (a crash's stack, Node's own warnings) counts as an error if it looks like one.
 */
export function readLogLine(line: string): LogLine | undefined {
  const { level, msg, time, node, ...fields } = parseObject(line) ?? parsePlainLine(line)
  if (level !== 'warn' && level !== 'error') return undefined
  const text = typeof msg === 'string' ? msg : ''
  const rest = Object.entries(fields)
    .filter(([, value]) => typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
    .map(([key, value]) => `${key}=${String(value)}`)
  const shown = shorten([text, ...rest].filter((part) => part !== '').join(' '), MESSAGE_SIZE_MAX)
  // Further lines are indented, so that no field can pass for another node's line.
  return { level, message: shown.replaceAll('\n', '\n    ') }
}

const parsePlainLine = (msg: string): JsonObject => (/^\S*Error\b/.test(msg) ? { level: 'error', msg } : {})

/** Suppresses repeats of the same text for a minute. */
export class RepetitionFilter {
  readonly #lastMs = new Map<string, number>()
  static readonly TEXTS_MAX = 500
  static readonly QUIET_MS = 60_000

  isNew(text: string, nowMs: number): boolean {
    const lastMs = this.#lastMs.get(text)
    if (lastMs !== undefined && nowMs - lastMs < RepetitionFilter.QUIET_MS) return false
    if (this.#lastMs.size >= RepetitionFilter.TEXTS_MAX) this.#lastMs.clear()
    this.#lastMs.set(text, nowMs)
    return true
  }
}
