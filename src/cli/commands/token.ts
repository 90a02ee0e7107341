/** `gokeydb token create | list | revoke` (`docs/reference/security.md`). */
import { didYouMean } from '../../base/index.js'
import { NodeClient } from '../asking/ask-node.js'
import type { WithToken } from '../asking/ask-node.js'
import { COMMANDS } from './index.js'
import { alignedText, jsonText } from '../output/text.js'
import { Arguments } from '../parsing/arguments.js'

/** As in the body of `POST /v1/tokens`. */
interface TokenRequest {
  readonly name: string
  readonly admin: boolean
  readonly read: readonly string[]
  readonly write: readonly string[]
  readonly db: readonly number[] | undefined
  readonly ttl: number | undefined
}

export type TokenAction =
  | { readonly kind: 'create'; readonly request: TokenRequest }
  | { readonly kind: 'list' }
  | { readonly kind: 'revoke'; readonly name: string }

/** One token in `GET /v1/tokens`. */
interface Listed extends Omit<TokenRequest, 'ttl'> {
  readonly createdAt: number
  readonly expiresAt: number | null
  readonly expired: boolean
}

const CREATE_FLAGS = ['read', 'write', 'admin', 'db', 'ttl'] as const
const EXAMPLE = "gokeydb token create web --write 'session:*'"

/** Takes the action's words from the front of `words`. Undefined if `args` has noted a problem. */
export function readTokenAction(args: Arguments, words: string[]): TokenAction | undefined {
  const kind = words.shift()
  if (kind !== 'create' && kind !== 'list' && kind !== 'revoke') {
    return args.refuse(
      kind ?? 'token',
      `usage: gokeydb ${COMMANDS.token.usage}${didYouMean(kind ?? '', COMMANDS.token.words)}`
    )
  }
  if (kind !== 'create')
    for (const flag of CREATE_FLAGS) if (args.has(flag)) args.refuse(`--${flag}`, 'belongs to "token create"')
  if (kind === 'list') return { kind }
  const name = words.shift()
  if (name === undefined) return args.refuse(kind, `needs the name of the token: gokeydb token ${kind} NAME`)
  if (kind === 'revoke') return { kind, name }
  if (!args.has('read') && !args.has('write') && !args.has('admin'))
    args.refuse(kind, `needs --read, --write or --admin, as in: ${EXAMPLE}`)
  const [databases] = args.texts('db')
  if (databases !== undefined && !/^\d+(,\d+)*$/.test(databases))
    args.refuse('--db', `must be numbers with commas between them, not "${databases}"`)
  const ttlMs = args.ms('ttl', 1)
  return {
    kind,
    request: {
      name,
      admin: args.has('admin'),
      read: args.texts('read'),
      write: args.texts('write'),
      db: databases?.split(',').map(Number),
      ttl: ttlMs && ttlMs / 1000
    }
  }
}

/**
 * Returns what the command prints on stdout. For `create` that is the secret alone, so that a script can capture it.
 * @throws {Error} if the node refuses or does not answer; the message says what to do
 */
export async function tokenText(
  url: string,
  action: TokenAction,
  { json, ...presented }: WithToken & { readonly json: boolean }
): Promise<string> {
  const node = new NodeClient(url, `token ${action.kind}${action.kind === 'list' ? '' : ' NAME'}`, [], presented)
  const body =
    action.kind === 'list'
      ? await node.call('/v1/tokens')
      : action.kind === 'create'
        ? await node.call('/v1/tokens', 'POST', action.request)
        : await node.call(`/v1/tokens?name=${encodeURIComponent(action.name)}`, 'DELETE')
  if (json) return jsonText(body)
  if (action.kind === 'revoke') return `the token ${action.name} is revoked\n`
  const { token: secret, tokens } = body
  if (typeof secret === 'string') return `${secret}\n`
  if (!Array.isArray(tokens)) throw node.unexpectedAnswer(200)
  return tokens.length === 0
    ? `there are no tokens; to make one: ${EXAMPLE}\n`
    : alignedText([['NAME', 'RIGHTS', 'DATABASES', 'CREATED', 'EXPIRES'], ...(tokens as Listed[]).map(rowOf)])
}

function rowOf({ name, admin, read, write, db = [], createdAt, expiresAt, expired }: Listed): string[] {
  const rights = Object.entries({ write, read }).flatMap(([right, patterns]) =>
    patterns.length === 0 ? [] : `${right} ${patterns.map((each) => JSON.stringify(each)).join(' ')}`
  )
  const expiry = expiresAt === null ? 'never' : `${expired ? 'expired ' : ''}${timeText(expiresAt)}`
  return [
    name,
    admin ? 'admin' : rights.join(', '),
    db.length === 0 ? 'all' : db.join(','),
    timeText(createdAt),
    expiry
  ]
}

export const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, '')
