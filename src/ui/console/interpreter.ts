/**
 * Executes the console's commands. `POST /v1/commands` takes those on keys. The common others are translated to other
 * routes, or get a hint.
 */
import { splitInline } from '../../base/inline-command.ts'
import { requestJson } from '../api/index.ts'
import { type Bytes, NO_BYTES, fromText, percentEncode, toArray } from '../keys/bytes.ts'
import { DatabaseClient, type ReplyJson } from '../keys/database-client.ts'
import { parseDatabase } from '../keys/databases.tsx'
import { ANY_KEY, type KeyFilter, RUN_KEY_COUNT_MAX, type SearchPage } from '../keys/key-search.ts'
import { pluralize } from '../parts/index.ts'
import { SHOWN_MAX, formatReply } from './replies.ts'

const HELP = `Redis commands on keys work as in redis-cli: SET greeting "hello world", HGETALL user:1, ZRANGE board 0 9 REV.
So do KEYS, SCAN, DBSIZE, SELECT, MULTI, EXEC, DISCARD, PUBLISH, PING, ECHO, TIME and CLEAR.
Blocking commands such as BLPOP return at once. Scripts and subscriptions need redis-cli.`

/** What to use instead of the commands that the console does not run. */
const HINTS: Readonly<Record<string, string>> = {
  'INFO ROLE CLUSTER SENTINEL': 'See the Cluster and Activity views, or use redis-cli.',
  'MONITOR SLOWLOG LATENCY': 'The Activity view has the hot and slow keys, or use redis-cli.',
  'FLUSHDB FLUSHALL': 'Use "Delete by prefix" in the Keys view, or redis-cli.',
  'AUTH HELLO ACL': 'It uses the token that you signed in with. Tokens are made in the Administration view.',
  'QUIT EXIT RESET': 'It has no connection of its own.',
  RANDOMKEY: 'Use SCAN 0.',
  'SUBSCRIBE PSUBSCRIBE SSUBSCRIBE SPUBLISH PUBSUB WATCH UNWATCH EVAL EVALSHA EVAL_RO EVALSHA_RO SCRIPT CLIENT COMMAND CONFIG':
    "Use redis-cli, which connects to the node's HTTP port."
}

const ALL_KEYS: KeyFilter = { prefix: NO_BYTES, pattern: ANY_KEY, type: undefined, isReversed: false }
const SCAN_LIMIT = { default: 10, max: 10_000 }

const toReply = (bytes: Bytes): ReplyJson => ({ base64: btoa(bytes) })
const keysOf = ({ keys }: SearchPage): ReplyJson[] => keys.map(({ key }) => toReply(key))

/** The reply to a `PING` or an `ECHO`, which the node does not take in a transaction. Undefined for other commands. */
function echoOf([name = NO_BYTES, message, ...rest]: readonly Bytes[]): ReplyJson | undefined {
  if (message === undefined) return /^ping$/i.test(name) ? 'PONG' : undefined
  return /^(?:ping|echo)$/i.test(name) && rest.length === 0 ? toReply(message) : undefined
}

export class CommandInterpreter {
  db = 0
  /** The commands queued since `MULTI`. As in Redis, they do not run if one could not be queued. */
  #transaction: { readonly db: number; readonly commands: Bytes[][]; isAborted: boolean } | undefined
  /** The node's scan cursors, which are too long to type. `SCAN` shows their positions here instead. */
  readonly #cursors: Array<string | undefined> = [undefined]

  get prompt(): string {
    return this.#transaction === undefined ? `db ${this.db}>` : `db ${this.#transaction.db} (TX)>`
  }

  /**
   * Executes one line, and returns the formatted reply.
   * @throws if the line is invalid, the request fails, or the reply is an error
   */
  async execute(line: string): Promise<string> {
    try {
      const words = splitInline(fromText(line)) as Bytes[] | undefined
      if (words === undefined) throw new Error('A quote is not closed, or is not followed by a space.')
      const name = words[0]?.toUpperCase() ?? ''
      const hint = Object.entries(HINTS).find(([names]) => names.split(' ').includes(name))?.[1]
      if (hint !== undefined) throw new Error(`The console does not run ${name}. ${hint}`)
      if (this.#transaction === undefined || name === 'EXEC' || name === 'DISCARD') return await this.#run(name, words)
      this.#transaction.commands.push(words)
      return 'QUEUED'
    } catch (thrown) {
      if (this.#transaction !== undefined) this.#transaction.isAborted = true
      throw thrown
    }
  }

  async #run(name: string, words: readonly Bytes[]): Promise<string> {
    const [, first = NO_BYTES, second = NO_BYTES] = words
    const expectArguments = (...names: string[]): void => {
      if (words.length !== 1 + names.length) throw new Error(`Usage: ${[name, ...names].join(' ')}`)
    }
    switch (name) {
      case 'HELP':
        return HELP
      case 'PING':
        await requestJson('/v1/rights')
        return words.length === 1 ? 'PONG' : formatReply(toReply(first))
      case 'ECHO':
        expectArguments('message')
        return formatReply(toReply(first))
      case 'TIME': {
        const ms = (await requestJson<{ time: { estimateMs: number } }>('/status')).time.estimateMs
        return formatReply([ms / 1000, (ms % 1000) * 1000].map((part) => String(Math.floor(part))))
      }
      case 'SELECT': {
        expectArguments('database')
        const db = parseDatabase(first)
        if (db === undefined) throw new Error('A database is a number from 0 to 65535.')
        this.db = db
        return 'OK'
      }
      case 'DBSIZE':
        expectArguments()
        return formatReply((await requestJson<{ keys: number }>(`/v1/databases/${this.db}`)).keys)
      case 'KEYS':
        expectArguments('pattern')
        return this.#listKeys(first)
      case 'SCAN':
        return this.#scan(first, words.slice(2))
      case 'PUBLISH': {
        expectArguments('channel', 'message')
        const path = `/v1/publish?channel=${percentEncode(first)}`
        const sent = await requestJson<{ receivers: number }>(path, { method: 'POST', body: toArray(second) })
        return formatReply(sent.receivers)
      }
      case 'MULTI':
        expectArguments()
        this.#transaction = { db: this.db, commands: [], isAborted: false }
        return 'OK'
      case 'EXEC':
      case 'DISCARD':
        return this.#endTransaction(name)
      default: {
        const [reply = null] = await new DatabaseClient(this.db).send([words])
        if (reply instanceof Object && 'error' in reply) throw new Error(reply.error)
        return formatReply(reply)
      }
    }
  }

  async #endTransaction(name: 'EXEC' | 'DISCARD'): Promise<string> {
    if (this.#transaction === undefined) throw new Error(`${name} without MULTI`)
    const { db, commands, isAborted } = this.#transaction
    this.#transaction = undefined
    if (name === 'DISCARD') return 'OK'
    if (isAborted) throw new Error('EXECABORT Transaction discarded because of previous errors.')
    const onKeys = commands.filter((words) => echoOf(words) === undefined)
    const replies = onKeys.length === 0 ? [] : await new DatabaseClient(db).send(onKeys)
    return formatReply(commands.map((words) => echoOf(words) ?? replies.shift() ?? null))
  }

  async #listKeys(pattern: Bytes): Promise<string> {
    const database = new DatabaseClient(this.db)
    const found: ReplyJson[] = []
    let scannedCount = 0
    let cursor: string | undefined
    do {
      const page = await database.search({ ...ALL_KEYS, pattern }, { limit: SCAN_LIMIT.max, cursor })
      found.push(...keysOf(page))
      scannedCount += page.scannedCount
      cursor = page.cursor
      if (cursor === undefined || found.length > SHOWN_MAX.lines) return formatReply(found)
    } while (scannedCount < RUN_KEY_COUNT_MAX)
    return `${formatReply(found)}\n(Stopped after ${pluralize(scannedCount, 'key')}. A search in the Keys view can continue.)`
  }

  async #scan(position: string, options: readonly Bytes[]): Promise<string> {
    const usage = 'Usage: SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]. The first cursor is 0.'
    if (!/^\d+$/.test(position) || Number(position) >= this.#cursors.length) throw new Error(usage)
    const filter = { ...ALL_KEYS }
    let limit = SCAN_LIMIT.default
    for (let at = 0; at < options.length; at += 2) {
      const [option, value] = [options[at]?.toUpperCase(), options[at + 1]]
      if (value === undefined) throw new Error(usage)
      if (option === 'MATCH') filter.pattern = value
      else if (option === 'TYPE') filter.type = value.toLowerCase()
      // A larger page could be cut for display, and the next cursor would skip the hidden keys.
      else if (option === 'COUNT' && /^[1-9]\d*$/.test(value)) limit = Math.min(Number(value), SHOWN_MAX.lines - 1)
      else throw new Error(usage)
    }
    const page = await new DatabaseClient(this.db).search(filter, { limit, cursor: this.#cursors[Number(position)] })
    return formatReply([String(page.cursor === undefined ? 0 : this.#cursors.push(page.cursor) - 1), keysOf(page)])
  }
}
