import type { LogFields, Logger } from '../../base/index.ts'

type Level = keyof Logger

/** In each period of this many ms, at most `LINE_COUNT_MAX` log lines of each kind are written. */
const PERIOD_MS = 10_000
const LINE_COUNT_MAX = 10

/** How many lines of a kind this period has had, and the last of them. */
interface Kind {
  readonly count: number
  readonly level: Level
  readonly message: string
  readonly fields: LogFields | undefined
}

/**
 * A logger for lines that clients can trigger, so that no client can flood the log. In each period, only the first few
 * lines of a kind are written, and the rest are counted. At the end of the period, the last suppressed line is written,
 * with that count as `times`.
 */
export class RateLimitedLogger implements Logger {
  readonly #log: Logger
  readonly #kinds = new Map<string, Kind>()
  #timer: NodeJS.Timeout | undefined

  constructor(log: Logger) {
    this.#log = log
  }

  readonly debug = this.#writerOf('debug')
  readonly info = this.#writerOf('info')
  readonly warn = this.#writerOf('warn')
  readonly error = this.#writerOf('error')

  #writerOf(level: Level): Logger[Level] {
    return (message, fields) => this.write(level, message, fields)
  }

  /**
   * Writes a log line, unless too many lines with this `message` and `subject` were written in the current period.
   * @param subject gives a group of lines its own limit, so that one client's flood does not hide another's lines.
   * Clients must not be able to choose it
   */
  write(level: Level, message: string, fields: LogFields | undefined, subject = ''): void {
    const key = `${message}\n${subject}`
    const count = (this.#kinds.get(key)?.count ?? 0) + 1
    this.#kinds.set(key, { count, level, message, fields })
    this.#timer ??= setTimeout(() => {
      this.endPeriod()
    }, PERIOD_MS).unref()
    if (count <= LINE_COUNT_MAX) this.#log[level](message, fields)
  }

  /**
   * Ends the rate-limiting period, and logs how many lines were suppressed. Must also be called when the node stops.
   */
  endPeriod(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    for (const { count, level, message, fields } of this.#kinds.values()) {
      if (count > LINE_COUNT_MAX) this.#log[level](message, { ...fields, times: count - LINE_COUNT_MAX })
    }
    this.#kinds.clear()
  }
}
