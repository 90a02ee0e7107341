/**
 * The fields that a log line may have besides its message. A warning or error about data at risk has the field
 * `warningCode`, such as `GOKEYDB_TWO_CLUSTERS`: an embedded node without a logger passes it to `process.emitWarning`.
 */
export type LogFields = Readonly<Record<string, string | number | boolean | undefined | readonly string[]>>

/**
 * Receives the log lines of one part of the program; in production, each is written as JSON, or at a terminal as text.
 */
export interface Logger {
  debug(message: string, fields?: LogFields): void
  info(message: string, fields?: LogFields): void
  warn(message: string, fields?: LogFields): void
  error(message: string, fields?: LogFields): void
}

/** Discards everything: for tests, and for code that must not log. */
export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} }
