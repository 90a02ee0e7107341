import { decodeText } from '../../base/index.ts'
import { readBytes, parseError, isObject, stepJson } from '../../client/http/index.ts'
import type { JsonObject } from '../../client/http/index.ts'
import { defineDataCommand } from '../data/data-command.ts'
import { EXIT } from '../data/exit-codes.ts'
import { printWritten } from '../data/session.ts'
import { FENCED_FLAG, readFence, sendBatch, reportConflict } from '../data/writes.ts'
import { escapeBytes, jsonLine } from '../output/escapes.ts'
import { Table } from '../output/table.ts'
import type { Cell } from '../output/table.ts'
import { JSON_FLAG } from '../parsing/flag.ts'

/**
 * The maximum size of the JSON input. A batch has up to 8 MiB of keys and values, which JSON's escapes can make six
 * times as long.
 */
const TEXT_BYTES_MAX = 64 * 1024 * 1024

export const batchCommand = defineDataCommand({
  usage: 'batch [FILE]',
  summary: 'runs checks and operations as one transaction, from JSON',
  details: `The JSON is that of POST /v1/batch, from FILE or stdin. If the cluster has several partitions, it is
faster if its keys of database 0 have the same {tag}.
  {"checks": [{"key": "owner", "absent": true}],
   "operations": [{"op": "set", "key": "owner", "value": "me", "ttl": 60},
                  {"op": "add", "key": "claims", "by": 1}]}`,
  completes: 'file',
  flags: { fenced: FENCED_FLAG, json: JSON_FLAG },
  wordCountMax: 1,
  parse: (args) => ({ source: { file: args.words[0] ?? '-' }, conditions: readFence(args) }),
  // Validating the batch is mostly left to the node.
  async run({ source, conditions }, session) {
    const database = session.isDatabaseGiven ? session.database : undefined
    const given = parseBatch(await session.streams.read(source, 'the batch', TEXT_BYTES_MAX))
    const { db = database, checks = [], atomic } = given
    if (database !== undefined && db !== database)
      throw new Error(`the batch is for database ${JSON.stringify(db)}, but the command for database ${database}`)
    if (!Array.isArray(checks)) throw new Error('"checks" of the batch must be a list')
    const allChecks = [...(checks as unknown[]), ...conditions.map(({ check }) => stepJson(check))]
    const operations = objectsOf(given['operations'])
    const kind = operations.every(({ op }) => op === 'get') ? 'read' : atomic === false ? 'once' : 'atomic'
    const { status, response } = await sendBatch(
      session,
      { ...given, db, checks: allChecks.length > 0 ? allChecks : undefined },
      kind
    )
    if (status === 412) {
      const check = Number(response['check'])
      return reportConflict(session, conditions[check - checks.length]?.flag ?? `check ${check}`, response)
    }
    const results = objectsOf(response['results'])
    const rows = operations.map((operation, index) => [
      String(operation['op']),
      escapeBytes(Buffer.from(readBytes(operation, 'key') ?? '')),
      ...resultCells(results[index], response)
    ])
    await printWritten(
      session,
      session.json ? jsonLine(response) : new Table(['OPERATION', 'KEY', 'REVISION', 'RESULT']).text(rows)
    )
    const errors = results.flatMap((result) => parseError(result) ?? [])
    if (errors.length === 0) return EXIT.done
    session.streams.printMessage(
      `${errors.length} of ${operations.length} operations failed; the others hold, because the batch is not atomic`
    )
    return errors.some(({ outcome }) => outcome === 'unknown') ? EXIT.unknown : EXIT.partly
  }
})

function parseBatch(bytes: Buffer): JsonObject {
  const rejectRounded = (field: string, value: unknown): unknown => {
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
      throw new Error(`"${field}" is too large for a number; write it in quotes`)
    return value
  }
  try {
    const parsed: unknown = JSON.parse(decodeText(bytes), rejectRounded)
    if (isObject(parsed)) return parsed
    throw new Error('it must be an object with "operations"')
  } catch (error) {
    throw new Error(`the batch cannot be read as JSON: ${(error as Error).message}`, { cause: error })
  }
}

const objectsOf = (list: unknown): JsonObject[] =>
  Array.isArray(list) ? list.map((item) => (isObject(item) ? item : {})) : []

function resultCells(result: JsonObject | undefined, response: JsonObject): [revision: string, result: Cell] {
  const revision = result?.['revision'] ?? response['revision']
  const revisionCell = typeof revision === 'number' ? String(revision) : '-'
  if (result === undefined || result['resultLost'] === true) return [revisionCell, '(done, but the response was lost)']
  const error = parseError(result)
  if (result['missing'] === true || result['deleted'] === false) return ['-', '(no such key)']
  if (error !== undefined) return ['-', `(failed: ${escapeBytes(Buffer.from(error.message))})`]
  if (typeof result['type'] === 'string') return [revisionCell, `(${escapeBytes(Buffer.from(result['type']))})`]
  const value = readBytes(result, 'value')
  return [revisionCell, value === undefined ? '(done)' : Buffer.from(value)]
}
