/** Transactions, queries and their results as plain objects for protobufjs (`schema.ts`). */
import type {
  Block,
  Check,
  Effects,
  Operation,
  OperationResult,
  Patch,
  Program,
  Query,
  QueryResult,
  StoreResult,
  Transaction
} from '../../protocols/index.js'
import { VALUE_TYPES } from '../../protocols/kv/index.js'

type Plain = Readonly<Record<string, unknown>>

const repeated = (name: string, values: readonly unknown[]): Plain => (values.length === 0 ? {} : { [name]: values })
const numberIn = <Name>(names: readonly Name[], name: Name): number => names.indexOf(name) + 1
const integerBytes = (integer: bigint): Buffer =>
  Buffer.from(BigInt.asUintN(64, integer).toString(16).padStart(16, '0'), 'hex')
const REASONS = ['not_an_integer', 'overflow', 'result_too_large', 'wrong_type']

function checkPlain(check: Check): Plain {
  const kind = numberIn(['absent', 'present', 'revision', 'value'], check.kind)
  if (check.kind !== 'revision' || check.expiresAtMs !== 'never') return { ...check, kind }
  return { kind, key: check.key, revision: check.revision, neverExpires: true }
}

function operationPlain(operation: Operation): Plain {
  const expiry = 'expiry' in operation ? operation.expiry : undefined
  return {
    op: numberIn(['get', 'set', 'delete', 'add', 'expire', 'persist'], operation.op),
    key: operation.key,
    ...(operation.op === 'set' && { value: operation.value }),
    ...(operation.op === 'add' && { by: integerBytes(operation.by) }),
    ...(expiry === 'keep' ? { keepsExpiry: true } : expiry && { [`${expiry.kind}Ms`]: expiry.ms })
  }
}

export const transactionPlain = ({ checks, operations, onFailure, ...rest }: Transaction): Plain => ({
  ...rest,
  ...repeated('checks', checks.map(checkPlain)),
  ...repeated('operations', operations.map(operationPlain)),
  ...(onFailure === 'continue' && { continues: true })
})

function operationResultPlain(result: OperationResult): Plain {
  const common = {
    kind: numberIn(['value', 'missing', 'set', 'delete', 'add', 'expiry', 'invalid', 'collection'], result.kind),
    ...('expiresAtMs' in result && { expiresAtMs: result.expiresAtMs })
  }
  switch (result.kind) {
    case 'value':
      return { ...common, revision: result.revision, value: result.value }
    case 'collection':
      return { ...common, revision: result.revision, detail: VALUE_TYPES.indexOf(result.type) }
    case 'missing':
      return common
    case 'set':
      return { ...common, detail: Number(result.created) }
    case 'delete':
      return { ...common, detail: Number(result.deleted) }
    case 'add':
      return { ...common, sum: integerBytes(result.sum) }
    case 'expiry':
      return { ...common, revision: result.revision, detail: Number(result.hadExpiry) }
    case 'invalid':
      return { ...common, detail: numberIn(REASONS, result.reason) }
  }
}

const bytesPlain = (text: string): Buffer => Buffer.from(text, 'latin1')
const wordsPlain = (words: readonly string[]): Plain => repeated('words', words.map(bytesPlain))
const given = (fields: Plain): Plain =>
  Object.fromEntries(Object.entries(fields).filter(([, each]) => each !== undefined))

export const blockPlain = (block: Block): Plain => ({ ...block, mode: block.mode === 'keep' ? 0 : 1 })

function originReplyPlain({ command, reply, scope }: Program['steps'][number]['originReplies'][number]): Plain {
  const { expiries = [], ...texts } = scope ?? {}
  const fields = Object.entries(given({ reply, ...texts })).map(
    ([name, text]) => [name, bytesPlain(text as string)] as const
  )
  return { command: wordsPlain(command), ...Object.fromEntries(fields), ...repeated('expiries', expiries) }
}

export const programPlain = ({
  steps,
  scripts,
  permissions,
  received = [],
  block,
  callLengths = [],
  ...numbers
}: Program): Plain => ({
  ...repeated('callLengths', callLengths),
  ...given(numbers),
  ...repeated(
    'steps',
    steps.map(({ commands, checks, isTransaction, tag, originReplies }) => ({
      ...repeated('commands', commands.map(wordsPlain)),
      ...repeated(
        'checks',
        checks.map(({ since: _since, ...check }) => checkPlain(check))
      ),
      ...given({ isTransaction: isTransaction || undefined, tag: tag === undefined ? tag : bytesPlain(tag) }),
      ...repeated('originReplies', originReplies.map(originReplyPlain)),
      ...(checks.some(({ since }) => since !== undefined) && {
        checkedSince: checks.map(({ since = -1 }) => since + 1)
      })
    }))
  ),
  ...repeated(
    'scripts',
    scripts.map(({ sum, text }) => wordsPlain(text === undefined ? [sum] : [sum, text]))
  ),
  ...(permissions && {
    who: bytesPlain(permissions.who),
    read: wordsPlain(permissions.read),
    write: wordsPlain(permissions.write),
    publish: wordsPlain(permissions.publish)
  }),
  ...repeated('received', received),
  ...(block && { block: blockPlain(block) })
})

const patchPlain = (name: Uint8Array, patch: Patch | undefined): Plain =>
  given({
    name,
    bytes: patch?.bytes,
    keptStart: patch?.keptStart || undefined,
    keptEnd: patch?.keptEnd || undefined,
    overwrites: patch?.overwrites
  })

export const effectsPlain = ({ keys, trees, received, result, slot, ...numbers }: Effects): Plain => ({
  ...numbers,
  ...repeated(
    'keys',
    keys.map(({ key, patch, typeTag, expiresAtMs, keepsRevision, revisionOffsets }) => ({
      ...patchPlain(key, patch),
      ...given({
        typeTag: typeTag || undefined,
        expiresAtMs,
        keepsRevision: keepsRevision || undefined,
        revisionOffsets
      })
    }))
  ),
  ...repeated(
    'trees',
    trees.map(({ id, patch }) => patchPlain(id, patch))
  ),
  ...repeated('received', received),
  result: storeResultPlain(result),
  ...(slot && { slot: slot.name, slotValue: slot.value })
})

export function storeResultPlain(result: StoreResult): Plain {
  switch (result.kind) {
    case 'committed':
      return {
        kind: 1,
        revision: result.revision,
        ...(result.results === undefined
          ? { number: 1 }
          : repeated('results', result.results.map(operationResultPlain)))
      }
    case 'conflict':
      return { kind: 2, revision: result.revision, number: result.check }
    case 'invalid':
      return { kind: 3, number: result.operation, detail: numberIn(REASONS, result.reason) }
    case 'rejected':
      return { kind: 4, detail: numberIn(['idempotency_key_reused', 'idempotency_full', 'superseded'], result.reason) }
    case 'cleared':
      return { kind: 5, revision: result.revision, number: result.keyCount, detail: result.last }
    case 'block': {
      const { revision, written, kept, expired, deleted } = result
      return { kind: 7, revision, number: written, detail: kept, expired, deleted }
    }
    case 'untimely':
      return { kind: 8, number: result.timeMs }
    case 'program':
      return given({ kind: 9, revision: result.revision, number: Number(result.hasOffers), output: result.output })
    case 'time-logged':
      return { kind: 6 }
  }
}

export function queryPlain(query: Query): Plain {
  switch (query.kind) {
    case 'head':
      return { head: {} }
    case 'hold':
      return { hold: {} }
    case 'program':
      return { program: programPlain(query.program) }
    case 'wait': {
      const { kind: _, keys, ...rest } = query
      return { wait: { ...given(rest), ...repeated('keys', keys) } }
    }
    case 'held':
      return {
        held: {
          exportNumber: query.exportNumber,
          isRelease: query.isRelease,
          cursor: query.cursor,
          firstBucket: query.buckets.first,
          lastBucket: query.buckets.last,
          ...(query.database !== undefined && { database: query.database }),
          prefix: query.prefix
        }
      }
    case 'transaction':
      return { transaction: transactionPlain(query.transaction) }
    case 'scan': {
      const {
        database,
        buckets,
        span: { from, to },
        order,
        after,
        reverse,
        withValues,
        countMax,
        bytesMax
      } = query
      const fields = {
        database,
        firstBucket: buckets.first,
        lastBucket: buckets.last,
        countMax,
        bytesMax,
        reverse,
        anyOrder: order === 'any',
        withValues,
        from
      }
      return { scan: { ...fields, ...(to && { to }), ...(after && { after }) } }
    }
    case 'count':
      return { count: { database: query.database, firstBucket: query.buckets.first, lastBucket: query.buckets.last } }
    case 'place':
      return { place: { bucket: query.bucket, subject: query.subject, place: query.place } }
  }
}

export function queryResultPlain(result: QueryResult): Plain {
  switch (result.kind) {
    case 'hold': {
      const { kind: _, buckets, databases, ...numbers } = result
      return {
        hold: {
          ...numbers,
          firstBucket: buckets.first,
          lastBucket: buckets.last,
          databases: Uint8Array.from(databases.flatMap((database) => [database >> 8, database & 0xff]))
        }
      }
    }
    case 'held':
      return { held: { checksum: result.checksum, keys: result.keys, ...(result.cursor && { cursor: result.cursor }) } }
    case 'head':
      return { head: { ...result.range, revision: result.revision } }
    case 'wait':
      return { wait: { isReady: result.isReady } }
    case 'program':
      return { program: storeResultPlain(result.result) }
    case 'transaction':
      return { transaction: storeResultPlain(result.result) }
    case 'scan':
      return {
        scan: {
          lastBucket: result.last,
          ...(result.after && { after: result.after }),
          ...repeated(
            'keys',
            result.keys.map(({ type, ...key }) => ({ ...key, ...(type && { typeTag: VALUE_TYPES.indexOf(type) }) }))
          )
        }
      }
    case 'count':
      return { count: { lastBucket: result.last, keyCount: result.keyCount, sizeBytes: result.sizeBytes } }
    case 'place':
      return { place: { ...(result.after && { after: result.after }) } }
  }
}
