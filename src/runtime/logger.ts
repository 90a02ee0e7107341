import { writeSync } from 'node:fs'
import { escapeControls, silentLogger } from '../base/index.ts'
import type { LogFields, Logger } from '../base/index.ts'

const LEVELS = ['debug', 'info', 'warn', 'error'] as const
type WrittenLevel = (typeof LEVELS)[number]

/** The lowest level that is written; `silent` writes nothing. */
export type LogLevel = WrittenLevel | 'silent'

/** Takes complete lines, with their newline. If `write` throws, only that line is lost. */
export interface LogStream {
  write(line: string): unknown
}

export interface LoggerOptions {
  readonly level: LogLevel
  readonly stream: LogStream
  /**
   * `text` is for a person at a terminal. `relay` is JSON whose strings stay escaped when it is parsed, for passing on
   * to an application's logger. Default: `json`.
   */
  readonly format?: 'json' | 'relay' | 'text'
  /** The field `node` of every line, for nodes that share the stream. */
  readonly node?: string | undefined
}

/**
 * While the pipe is full, the process waits at most this many ms to write a line. After that, the rest of the line is
 * dropped.
 */
const WRITE_WAIT_MS_MAX = 50

/**
 * Whether the last line could not be written. If so, the next line does not wait for space in the pipe. Otherwise a
 * pipe that stays full would delay every line.
 */
let isStuck = false

/**
 * Standard error, written synchronously, so that the last lines of a crashing process are not lost. `process.stderr` is
 * not used, because it reports failures later, as an event that cannot be matched to a line.
 */
export const stderrStream: LogStream = {
  write(line: string): void {
    const bytes = Buffer.from(line)
    let waitedMs = isStuck ? WRITE_WAIT_MS_MAX : 0
    isStuck = true
    for (let at = 0; at < bytes.length;) {
      try {
        at += writeSync(2, bytes, at)
      } catch (error) {
        const full = error instanceof Error && 'code' in error && error.code === 'EAGAIN'
        if (!full || waitedMs >= WRITE_WAIT_MS_MAX) throw error
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)
        waitedMs++
      }
    }
    isStuck = false
  }
}

/**
 * Returns a logger that writes each line as one JSON object: `time` (ISO 8601, UTC), `level`, `msg`, then the caller's
 * fields, which cannot override those three. Or it writes text: `14:03:59 info  message name=value`, in local time.
 * Control characters are escaped, because fields may come from users and from other machines.
 *
 * The logger never throws. If the stream throws (a closed pipe, a full disk), the line is lost and the node continues.
 * The next line that can be written reports the number of lost lines in `linesLost`.
 */
export function createLogger({ level, stream, format = 'json', node }: LoggerOptions): Logger {
  const lineOf = { json: jsonLine, relay: relayLine, text: textLine }[format]
  const least = level === 'silent' ? LEVELS.length : LEVELS.indexOf(level)
  let linesLost = 0
  const writer = (own: WrittenLevel): Logger[WrittenLevel] => {
    if (LEVELS.indexOf(own) < least) return silentLogger[own]
    return (msg, given) => {
      const fields = node === undefined ? given : { node, ...given }
      try {
        stream.write(`${escapeControls(lineOf(own, msg, linesLost > 0 ? { ...fields, linesLost } : fields))}\n`)
        linesLost = 0
      } catch {
        linesLost++
      }
    }
  }
  return { debug: writer('debug'), info: writer('info'), warn: writer('warn'), error: writer('error') }
}

function jsonLine(level: WrittenLevel, msg: string, fields?: LogFields, replacer?: typeof escapeString): string {
  const head = { time: new Date().toISOString(), level, msg }
  return JSON.stringify(Object.assign({}, head, fields, head), replacer)
}

const escapeString = (_name: string, value: unknown): unknown =>
  typeof value === 'string' ? escapeControls(value) : value

const relayLine: typeof textLine = (level, msg, fields) => jsonLine(level, msg, fields, escapeString)

/**
 * The maximum width of an `info` line in the `text` format. Fields that do not fit are omitted. Other levels have no
 * limit.
 */
const INFO_COLUMNS_MAX = 100

function textLine(level: WrittenLevel, msg: string, fields: LogFields = {}): string {
  let line = `${new Date().toTimeString().slice(0, 8)} ${level.padEnd(5)} ${msg}`
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue
    const text = String(value)
    const field = ` ${name}=${/\s|^$/.test(text) ? `"${text}"` : text}`
    if (level !== 'info' || line.length + field.length <= INFO_COLUMNS_MAX) line += field
  }
  // A stack trace keeps its lines. They are indented, so that no field can pass for a line of the log.
  return line.replaceAll('\n', '\n    ')
}
