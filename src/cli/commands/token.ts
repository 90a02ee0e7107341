/** `gokeydb token create | list | revoke` (`docs/reference/security.md`). */
import { didYouMean } from '../../base/index.ts'
import { show } from '../../config/index.ts'
import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import { printText } from '../output/escapes.ts'
import { jsonText, formatTable, timeText } from '../output/text.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'

/** The token to create, as in the body of `POST /v1/tokens`. */
export interface TokenRequest {
  readonly name: string
  readonly admin: boolean
  readonly read: readonly string[]
  readonly write: readonly string[]
  readonly scripts: boolean
  readonly db: readonly number[] | undefined
  readonly ttl: number | undefined
}

type TokenAction =
  | { readonly kind: 'create'; readonly request: TokenRequest }
  | { readonly kind: 'list' }
  | { readonly kind: 'revoke'; readonly name: string }

/** One token in `GET /v1/tokens`. */
interface Listed extends Omit<TokenRequest, 'ttl'> {
  readonly createdAt: number
  readonly expiresAt: number | null
  readonly expired: boolean
}

const ACTIONS = ['create', 'list', 'revoke'] as const
const CREATE_FLAGS = ['read', 'write', 'scripts', 'admin', 'db', 'ttl'] as const
const EXAMPLE = "gokeydb token create web --write 'session:*'"
const FIRST_TOKEN_NOTE =
  "From now on, clients on the nodes' own machines need a token too, except commands that may read a node's directory."

export const tokenCommand = defineCommand({
  usage: 'token create|list|revoke [NAME] [HOST:PORT]',
  summary: 'manages the tokens with which clients are admitted',
  details: `  gokeydb token create web --write 'session:*' --read 'config:*' --ttl 90d
      prints the token, which is never shown again
  gokeydb token create ops --admin
  gokeydb token revoke web
      ends its requests and watches on every node

A client sends it as "Authorization: Bearer TOKEN", with Redis' AUTH, or has it in GOKEYDB_TOKEN.
From the first token on, clients on a node's own machine need one too.
See docs/reference/security.md.`,
  words: ACTIONS,
  flags: {
    read: {
      value: 'KEYS',
      repeatable: true,
      help: 'the token may read this key, or with * at the end all keys with this prefix; repeatable'
    },
    write: { value: 'KEYS', repeatable: true, help: 'the token may write and read these keys; repeatable' },
    scripts: { help: 'the token may run Lua scripts on its keys, as job queues do' },
    admin: { help: 'the token may do everything, also make tokens and change the cluster' },
    db: { value: 'NUMBER', help: 'the token holds only in these databases, with commas between them (in all)' },
    ttl: { value: 'TIME', help: 'the token expires after this time, such as 12h or 90d (never)' },
    ...ONE_NODE_FLAGS,
    json: JSON_FLAG
  },
  parse(args) {
    const words = [...args.words]
    const action = readTokenAction(args, words)
    const tooMany = '"token" takes one address; put quotes around a * so that the shell leaves it alone'
    const urls = action === undefined ? [] : readNodes(args, words, tooMany)
    return { action: action ?? { kind: 'list' as const }, urls, json: args.has('json') }
  },
  async run({ action, urls, json }, { stdio, connect }) {
    const node = await connect(urls, `token ${action.kind}${action.kind === 'list' ? '' : ' NAME'}`, [])
    if (action.kind === 'revoke') {
      const body = await node.call(`/v1/tokens?name=${encodeURIComponent(action.name)}`, 'DELETE')
      return json ? jsonText(body) : `the token ${action.name} is revoked\n`
    }
    if (action.kind === 'create') {
      const isFirst = (await node.call('/v1/rights'))['untilFirstToken'] === true
      const body = await node.call('/v1/tokens', 'POST', action.request)
      if (!json && typeof body['token'] !== 'string') throw node.unexpectedResponse(200)
      if (isFirst) printText(stdio.stderr, `${FIRST_TOKEN_NOTE}\n`)
      // Stdout gets the secret alone, so that a script can capture it.
      return json ? jsonText(body) : `${String(body['token'])}\n`
    }
    const body = await node.call('/v1/tokens')
    if (json) return jsonText(body)
    if (!Array.isArray(body['tokens'])) throw node.unexpectedResponse(200)
    const rows = (body['tokens'] as Listed[]).map(rowOf)
    if (rows.length === 0) return `there are no tokens; to make one: ${EXAMPLE}\n`
    return formatTable([['NAME', 'PERMISSIONS', 'DATABASES', 'CREATED', 'EXPIRES'], ...rows])
  }
})

/**
 * Parses the action of `gokeydb token`, and removes its arguments from the front of `words`. Undefined if `args` has
 * recorded an error.
 */
function readTokenAction(args: ArgumentReader, words: string[]): TokenAction | undefined {
  const kind = words.shift()
  if (kind !== 'create' && kind !== 'list' && kind !== 'revoke')
    return args.reject(kind ?? 'token', `${args.usage}${didYouMean(kind ?? '', ACTIONS)}`)
  if (kind !== 'create')
    for (const flag of CREATE_FLAGS) if (args.has(flag)) args.reject(`--${flag}`, 'belongs to "token create"')
  if (kind === 'list') return { kind }
  const name = words.shift()
  if (name === undefined) return args.reject(kind, `needs the name of the token: gokeydb token ${kind} NAME`)
  if (kind === 'revoke') return { kind, name }
  if (!args.has('read') && !args.has('write') && !args.has('admin'))
    args.reject(kind, `needs --read, --write or --admin, as in: ${EXAMPLE}`)
  const [databases] = args.texts('db')
  if (databases !== undefined && !/^\d+(,\d+)*$/.test(databases))
    args.reject('--db', `must be numbers with commas between them, not ${show(databases)}`)
  const ttlMs = args.ms('ttl', 1)
  return {
    kind,
    request: {
      name,
      admin: args.has('admin'),
      read: args.texts('read'),
      write: args.texts('write'),
      scripts: args.has('scripts'),
      db: databases?.split(',').map(Number),
      ttl: ttlMs && ttlMs / 1000
    }
  }
}

function rowOf({ name, admin, read, write, scripts, db = [], createdAt, expiresAt, expired }: Listed): string[] {
  const permissions = Object.entries({ write, read }).flatMap(([right, patterns]) =>
    patterns.length === 0 ? [] : `${right} ${patterns.map((each) => JSON.stringify(each)).join(' ')}`
  )
  const expiry = expiresAt === null ? 'never' : `${expired ? 'expired ' : ''}${timeText(expiresAt)}`
  return [
    name,
    admin ? 'admin' : [...permissions, ...(scripts ? ['scripts'] : [])].join(', '),
    db.length === 0 ? 'all' : db.join(','),
    timeText(createdAt),
    expiry
  ]
}
