import type { Database } from '../../client/database/index.js'
import type { HttpBackend, JsonObject } from '../../client/http/index.js'
import { EXIT } from './exit-codes.js'
import { escapedText, jsonLine } from '../output/escapes.js'
import type { Streams } from '../output/streams.js'

/** The client and streams of a running data command. */
export interface Session {
  /** For commands that print more detail than `db` returns. */
  readonly backend: HttpBackend
  /** A view of `database`. */
  readonly db: Database
  readonly urls: readonly string[]
  readonly database: number
  readonly isDatabaseGiven: boolean
  readonly json: boolean
  readonly streams: Streams
}

/**
 * Says on stderr why a command ends with `exitCode`, and with `--json` also on stdout, in the form of the nodes'
 * errors.
 */
export async function refusal(
  { json, streams }: Session,
  exitCode: number,
  sentence: string,
  body: JsonObject
): Promise<number> {
  streams.tell(sentence)
  if (json) await streams.print(jsonLine(body)).catch(() => false) // the exit code and stderr already report the error
  return exitCode
}

/** Prints the result of a write. If that fails, the exit code must still say that the write was made. */
export async function printWritten({ streams }: Session, text: string): Promise<void> {
  await streams.print(text).catch((error: unknown) => {
    streams.tell(`the request was executed, but ${(error as Error).message}`)
  })
}

export async function done(session: Session, line: string, body: JsonObject): Promise<number> {
  await printWritten(session, session.json ? jsonLine(body) : `${line}\n`)
  return EXIT.done
}

export function missing(session: Session, key: Buffer): Promise<number> {
  const message = `there is no key "${escapedText(key)}"${session.database === 0 ? '' : ` in database ${session.database}`}`
  return refusal(session, EXIT.missing, message, { error: { code: 'key_missing', message, outcome: 'unchanged' } })
}
