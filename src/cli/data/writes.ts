/** What `set`, `del`, `incr` and `batch` share: their conditions, and the write that checks them. */
import { randomUUID } from 'node:crypto'
import type { Check, Expiry, Operation, OperationResult } from '../../client/database/index.ts'
import { parseObject, stepJson, parseTransactionResponse } from '../../client/http/index.ts'
import type { JsonObject } from '../../client/http/index.ts'
import { ESCAPED_FLAG, LOCK_VARIABLES } from './data-command.ts'
import { EXIT } from './exit-codes.ts'
import { reportFailure } from './session.ts'
import type { Session } from './session.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import { JSON_FLAG } from '../parsing/flag.ts'
import type { Flag, Flags } from '../parsing/flag.ts'

/** A transaction check, and the flag that requested it. */
export interface Condition {
  readonly flag: string
  readonly check: Check
}

export const FENCED_FLAG: Flag = { help: 'only if the "gokeydb lock" around this command still has its lock' }

export const WRITE_FLAGS = {
  'if-revision': { value: 'NUMBER', help: 'only if the key is still at this revision; 0 means that it does not exist' },
  'if-value': { value: 'VALUE', mayBeEmpty: true, help: 'only if the key has this value' },
  fenced: FENCED_FLAG,
  escaped: ESCAPED_FLAG,
  json: JSON_FLAG
} as const satisfies Flags

export const PRESENCE_FLAGS = {
  'if-absent': { help: 'only if the key does not exist' },
  'if-present': { help: 'only if the key exists' }
} as const satisfies Flags

export function readFence(args: ArgumentReader): Condition[] {
  if (!args.has('fenced')) return []
  const key = args.variable(LOCK_VARIABLES.key)
  const token = args.variable(LOCK_VARIABLES.token) ?? ''
  if (key !== undefined && /^\d+$/.test(token)) return [{ flag: '--fenced', check: { key, revision: Number(token) } }]
  const { key: keyName, token: tokenName } = LOCK_VARIABLES
  args.reject('--fenced', `works only in a command of "gokeydb lock", which sets ${keyName} and ${tokenName}`)
  return []
}

export function readConditions(args: ArgumentReader, key: Buffer): Condition[] {
  const revision = args.integer('if-revision', 0)
  const own: Condition[] = [
    ...(args.has('if-absent') ? [{ flag: '--if-absent', check: { key, absent: true } } as const] : []),
    ...(args.has('if-present') ? [{ flag: '--if-present', check: { key, present: true } } as const] : []),
    ...(revision === undefined ? [] : [{ flag: '--if-revision', check: { key, revision } }]),
    ...args.allBytes('if-value').map((value) => ({ flag: '--if-value', check: { key, value } }))
  ]
  if (args.has('if-absent') && own.length > 1)
    args.reject('--if-absent', `can never hold together with ${own[1]?.flag}`)
  return [...readFence(args), ...own]
}

export function readTtl(args: ArgumentReader): Expiry | undefined {
  const ms = args.ms('ttl', 1)
  return ms === undefined ? undefined : { kind: 'after', ms }
}

/**
 * Sends `POST /v1/batch`, and returns the raw JSON response, which `--json` prints as it is. A failed check does not
 * throw, but gives status 412.
 * @param kind only a batch that is `atomic` can have an idempotency key, and so be retried
 */
export async function sendBatch(
  { backend }: Session,
  batch: JsonObject,
  kind: 'atomic' | 'read' | 'once'
): Promise<{ readonly status: number; readonly response: JsonObject }> {
  const { status, body } = await backend.nodes.request({
    method: 'POST',
    path: '/v1/batch',
    headers: { 'content-type': 'application/json', ...(kind === 'atomic' && { 'idempotency-key': randomUUID() }) },
    body: JSON.stringify(batch),
    effect: kind === 'atomic' ? 'repeatable' : kind,
    allowedErrorCodes: ['condition_failed']
  })
  return { status, response: parseObject(body) ?? {} }
}

export async function write(
  session: Session,
  conditions: readonly Condition[],
  operation: Operation,
  committed: (revision: number, result: OperationResult) => Promise<number>
): Promise<number> {
  const checks = conditions.map(({ check }) => stepJson(check))
  const { response: json } = await sendBatch(
    session,
    { db: session.database, checks, operations: [stepJson(operation)] },
    'atomic'
  )
  const response = parseTransactionResponse(json)
  if (response.kind === 'committed') return committed(response.revision, response.results?.[0] ?? {})
  return reportConflict(session, conditions[response.check]?.flag ?? 'a condition', json)
}

/**
 * Reports the node's response to a failed condition.
 * @param what the flag or check that does not hold
 */
export function reportConflict(session: Session, what: string, response: JsonObject): Promise<number> {
  const revision = Number(response['revision'])
  const state = revision === 0 ? 'does not exist' : `is at revision ${revision}`
  const why = what === '--fenced' ? '--fenced: the lock is no longer held' : `${what} does not hold: the key ${state}`
  return reportFailure(session, EXIT.conflict, `${why}; nothing was changed`, response)
}
