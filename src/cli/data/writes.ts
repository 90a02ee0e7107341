/** `get`, `set`, `del` and `incr`. Each returns its exit code. */
import { isUtf8 } from 'node:buffer'
import { VALUE_SIZE_BYTES_MAX } from '../../../protocols/kv/index.js'
import { bytesJson, entryJson } from '../../client/http/index.js'
import type { JsonObject, Operation } from '../../client/http/index.js'
import { countText } from '../output/text.js'
import { escapedText, harmlessText, jsonLine } from '../output/escapes.js'
import { EXIT } from './exit-codes.js'
import type { Condition, DataAction } from './read-command.js'
import { printWritten, refusal } from './session.js'
import type { Session } from './session.js'

type Action<Name> = Extract<DataAction, { readonly name: Name }>

/** Into a pipe or a file, the value goes byte for byte. */
export async function get(session: Session, { key }: Action<'get'>): Promise<number> {
  const { client, database, json, streams } = session
  const entry = await client.get(database, key)
  if (entry === undefined) return missing(session, key)
  const { value } = entry
  if (json) await streams.print(jsonLine(entryJson(entry)))
  else if (streams.isTerminal)
    await streams.print(`${isUtf8(value) ? harmlessText(value.toString().replace(/\n$/, '')) : escapedText(value)}\n`)
  else await streams.print(value)
  return EXIT.done
}

export async function set(session: Session, { key, value: given, ttl, conditions }: Action<'set'>): Promise<number> {
  const value = 'file' in given ? await session.streams.read(given, 'the value', VALUE_SIZE_BYTES_MAX) : given
  return write(session, conditions, { op: 'set', key, value, ttl }, (revision, { expiresAt }) =>
    done(session, `revision ${revision}`, { ...bytesJson('key', key), revision, expiresAt })
  )
}

export function del(session: Session, { key, conditions }: Action<'del'>): Promise<number> {
  return write(session, conditions, { op: 'delete', key }, (revision, { deleted }) =>
    deleted === false
      ? missing(session, key)
      : done(session, `revision ${revision}`, { ...bytesJson('key', key), deleted: true, revision })
  )
}

export async function clear(session: Session, { prefix }: Action<'clear'>): Promise<number> {
  const deleted = await session.client.clear(session.database, prefix)
  return done(session, `${countText(deleted, 'key')} deleted`, { deleted })
}

export function incr(session: Session, { key, by, ttl, conditions }: Action<'incr'>): Promise<number> {
  return write(session, conditions, { op: 'add', key, by, ttl }, async (revision, { value, expiresAt }) => {
    if (typeof value === 'string')
      return done(session, harmlessText(value), { ...bytesJson('key', key), value, revision, expiresAt })
    return refusal(session, EXIT.done, `${by} was added once, but the answer with the sum was lost`, {
      ...bytesJson('key', key),
      revision
    })
  })
}

async function write(
  session: Session,
  conditions: readonly Condition[],
  operation: Operation,
  committed: (revision: number, result: JsonObject) => Promise<number>
): Promise<number> {
  const answer = await session.client.transact({
    database: session.database,
    checks: conditions.map(({ check }) => check),
    operations: [operation]
  })
  if (answer.kind === 'committed') return committed(answer.revision, answer.results?.[0] ?? {})
  return refusal(
    session,
    EXIT.conflict,
    conflictText(conditions[answer.check]?.flag ?? 'a condition', answer.revision),
    answer.answer
  )
}

/** @param what the flag or check that does not hold @param revision that of its key now, or 0 */
export function conflictText(what: string, revision: number): string {
  if (what === '--fenced') return '--fenced: the lock is no longer held; nothing was changed'
  return `${what} does not hold: the key ${revision === 0 ? 'does not exist' : `is at revision ${revision}`}; nothing was changed`
}

async function done(session: Session, line: string, body: JsonObject): Promise<number> {
  await printWritten(session, session.json ? jsonLine(body) : `${line}\n`)
  return EXIT.done
}

function missing(session: Session, key: Buffer): Promise<number> {
  const message = `there is no key "${escapedText(key)}"${session.database === 0 ? '' : ` in database ${session.database}`}`
  return refusal(session, EXIT.missing, message, { error: { code: 'key_missing', message, outcome: 'unchanged' } })
}
