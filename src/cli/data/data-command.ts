import { DATABASE_MAX } from '../../../protocols/index.ts'
import { messageOf } from '../../base/index.ts'
import { createDatabase, GoKeyDbError, TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX } from '../../client/database/index.ts'
import { HttpBackend } from '../../client/http/index.ts'
import {
  ADDRESS_ADVICE,
  ANY_NODE_FLAGS,
  localUrls,
  looksLikeNode,
  URL_ADVICE,
  readUrls
} from '../requests/addresses.ts'
import { EXIT, EXIT_TEXT } from './exit-codes.ts'
import { reportFailure } from './session.ts'
import type { Session } from './session.ts'
import { CommandStreams } from '../output/command-streams.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import type { Command, CommandInfo, Context } from '../parsing/command.ts'
import type { Flag, Flags } from '../parsing/flag.ts'

/** The environment variables that `lock` sets for its child command, and that `--fenced` reads. */
export const LOCK_VARIABLES = {
  key: 'GOKEYDB_LOCK_KEY',
  token: 'GOKEYDB_LOCK_TOKEN',
  database: 'GOKEYDB_LOCK_DB'
} as const

export const TIMEOUT_MS_MIN = 100

const DATABASE_FLAGS: Flags = { db: { value: 'NUMBER', help: 'the database, from 0 to 65535 (0)' } }
const TIMEOUT_FLAGS = {
  timeout: { value: 'TIME', help: `for how long a request is tried while nodes fail (${TIMEOUT_MS_DEFAULT / 1000}s)` }
} as const satisfies Flags

/** The flag that makes `ArgumentReader.bytes` decode backslash escapes. */
export const ESCAPED_FLAG: Flag = {
  help: 'keys and values in arguments have escapes, as in tables: \\xNN for any byte, \\n, \\r, \\t and \\\\'
}

/** The parsed command line of a CLI command that reads or writes keys. */
export interface DataLine<Action> {
  /** The nodes to contact. Empty for the cluster on this machine. */
  readonly urls: readonly string[]
  /** The value of `--db`. Undefined if it was not given, which means 0 unless a batch names another database. */
  readonly database: number | undefined
  readonly timeoutMs: number | undefined
  readonly json: boolean
  readonly action: Action
}

interface DataCommand<Action, FlagName extends string> extends CommandInfo {
  /** The command's flags besides `--url`, `--data`, `--db` and `--timeout`. */
  readonly flags: Flags<FlagName>
  /** False if the command does not take the flag `--db`. */
  readonly hasDatabase?: false
  readonly wordCountMax: number
  parse(args: ArgumentReader<FlagName>): Action
  /** Runs the command. @returns the exit code */
  run(action: Action, session: Session): Promise<number>
}

/** Adds what all commands that read and write keys share: flags, a client, and the exit codes of its errors. */
export function defineDataCommand<Action, FlagName extends string>(
  command: DataCommand<Action, FlagName>
): Command<DataLine<Action>> {
  return {
    notes: EXIT_TEXT,
    ...command,
    arguments: 'data',
    flags: {
      ...command.flags,
      ...ANY_NODE_FLAGS,
      ...(command.hasDatabase === false ? {} : DATABASE_FLAGS),
      ...TIMEOUT_FLAGS
    },
    parse(args) {
      const advice = args.words.some(looksLikeNode) ? `; ${URL_ADVICE}` : ''
      for (const word of args.words.slice(command.wordCountMax))
        args.reject(word, `is one argument too many${advice}; ${args.usage}`)
      const action = command.parse(args)
      const timeoutMs = args.ms('timeout', TIMEOUT_MS_MIN, TIMEOUT_MS_MAX)
      return { urls: readUrls(args), database: readDatabase(args), timeoutMs, json: args.has('json'), action }
    },
    run: (line, context) => inSession(line, context, (session) => command.run(line.action, session))
  }
}

async function inSession(
  { urls: given, database: chosen, timeoutMs, json }: DataLine<unknown>,
  { stdio, getCredentials }: Context,
  body: (session: Session) => Promise<number>
): Promise<number> {
  const urls = given.length > 0 ? given : localUrls()
  const backend = new HttpBackend({ urls, timeoutMs, ...(await getCredentials()) })
  const database = chosen ?? 0
  const db = createDatabase(backend).database(database)
  const streams = new CommandStreams(stdio)
  const session = { backend, db, urls, database, isDatabaseGiven: chosen !== undefined, json, streams }
  try {
    return await body(session)
  } catch (error) {
    const { code, outcome } = error instanceof GoKeyDbError ? error : { code: 'command_failed', outcome: 'unchanged' }
    const message = messageOf(error)
    const advice = code === 'unreachable' && outcome === 'unchanged' ? ADDRESS_ADVICE : ''
    return await reportFailure(session, outcome === 'unknown' ? EXIT.unknown : EXIT.failed, `${message}${advice}`, {
      error: { code, message, outcome }
    })
  } finally {
    await db.close()
  }
}

/**
 * Reads `--db`. With `--fenced`, returns the lock's database and rejects a different `--db`, because a lock can only
 * protect writes in its own database.
 */
function readDatabase(args: ArgumentReader): number | undefined {
  const given = args.integer('db', 0, DATABASE_MAX)
  if (!args.has('fenced')) return given
  const ofLock = Number(args.variable(LOCK_VARIABLES.database) ?? 0)
  if (given !== undefined && given !== ofLock)
    args.reject('--fenced', `the lock is in database ${ofLock}, so it cannot protect a write in database ${given}`)
  return ofLock
}

export function readKey(args: ArgumentReader, word: string | undefined): Buffer {
  if (word === undefined || word === '') args.reject(args.command, `needs a key; ${args.usage}`)
  return args.bytes('KEY', word ?? '')
}
