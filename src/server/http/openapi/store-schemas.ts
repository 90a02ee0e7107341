import {
  allowsExpiry,
  DATABASE_MAX,
  definitionOf,
  OPERATION_NAMES,
  type OperationName,
  TRANSACTION_OPERATION_COUNT_MAX
} from '../../../../protocols/kv/index.js'
import { statusByCode } from '../error-status.js'
import { type Schema, anyOf, flag, list, object, oneOfWords, orNull, ref, text, whole } from './schema.js'

const base64 = (field: string): Schema => ({
  ...oneOfWords('base64'),
  description: `Says that \`${field}\` is in base64. Answers use it for bytes that are not UTF-8.`
})
export const key = { key: text('1 to 1024 bytes.'), 'keyEncoding?': base64('key') }
export const value = { value: text('Up to 1 MiB.'), 'encoding?': base64('value') }
const optionalValue = { 'value?': value.value, 'encoding?': value['encoding?'] }
const revision = whole("The counter of the key's partition at the change. It only grows.")
const expiresAt = { 'expiresAt?': whole('When the key ends, in ms since 1970.') }
const answerLost = {
  const: true,
  description:
    'The write was applied, once. Its results were not kept: it was repeated, or the node had no room for them.'
}
const seconds = { type: 'number', exclusiveMinimum: 0, description: 'The key ends after this many seconds.' }
export const ttl = anyOf(seconds, { ...oneOfWords('keep'), description: 'The key ends when it was going to.' })
export const database = { type: 'integer', minimum: 0, maximum: DATABASE_MAX }
const error = ref('ErrorDetail')
const position = text('Where a new watch can continue.')
const limited = (items: Schema): Schema => ({ ...list(items), maxItems: TRANSACTION_OPERATION_COUNT_MAX })

const integer = anyOf({ type: 'integer', format: 'int64' }, { type: 'string', pattern: '^-?[0-9]+$' })

function operation(op: OperationName): Schema {
  const { fields, description } = definitionOf(op)
  return object(
    {
      op: oneOfWords(op),
      ...key,
      ...(fields.value && value),
      ...(fields.by && { 'by?': integer }),
      ...(fields.expiry && { 'ttl?': allowsExpiry(fields, 'keep') ? ttl : seconds, ...expiresAt })
    },
    description
  )
}

/** The named schemas of the routes for keys. */
export const storeSchemas: Readonly<Record<string, Schema>> = {
  ErrorDetail: object({
    code: oneOfWords(...Object.keys(statusByCode)),
    message: text(),
    outcome: { ...oneOfWords('unchanged', 'unknown'), description: '`unknown`: the write may or may not take effect.' }
  }),
  Error: object({ error }),
  Conflict: object({
    error,
    check: whole('The index of the check that failed.'),
    revision: whole('The present revision of its key; 0 if the key is absent.')
  }),
  Invalid: object({ error, operation: whole('The index of the operation that is impossible.') }),
  Entry: object({ ...key, revision, ...optionalValue, ...expiresAt }),
  Written: object({ ...key, revision, ...expiresAt, 'answerLost?': answerLost }),
  Deleted: anyOf(object({ deleted: flag('Whether the key existed.'), revision }), object({ revision, answerLost })),
  Page: object({ keys: list(ref('Entry')), 'cursor?': text('Asks for the next page. Absent on the last one.') }),
  ScanLine: anyOf(
    ref('Entry'),
    object({ cursor: text() }, 'The last line, if `limit` was reached before the end.'),
    object(
      { error, 'cursor?': text() },
      'The last line of a scan that failed. The connection is then closed in mid-answer.'
    )
  ),
  Check: anyOf(
    object({ ...key, absent: flag() }),
    object({ ...key, present: flag() }),
    object({
      ...key,
      revision: whole('0 means absent.'),
      'expiresAt?': orNull(whole('The key must also still end at this time; null: never.'))
    }),
    object({ ...key, ...value })
  ),
  Operation: anyOf(...OPERATION_NAMES.map(operation)),
  Batch: object({
    'db?': database,
    'atomic?': flag(
      'Default true: all or nothing, for keys of one `{tag}` or of one database above 0. False: each operation for itself, no checks.'
    ),
    'checks?': limited(ref('Check')),
    'operations?': limited(ref('Operation'))
  }),
  Result: anyOf(
    object({ ...value, revision, ...expiresAt }, 'Of `get`.'),
    object({ revision, ...expiresAt }, 'Of `set`, `expire` and `persist`.'),
    object({ value: text('The sum.'), ...expiresAt }, 'Of `add`.'),
    object({ deleted: flag() }, 'Of `delete`.'),
    object({ missing: { const: true } }, '`get`, `expire` or `persist` found no key.'),
    object({ revision, answerLost }, 'Only if the batch is not atomic.'),
    object({ error }, 'Only with status 207.')
  ),
  BatchAnswer: anyOf(
    object({
      'revision?': { ...revision, description: 'Absent if the batch is not atomic.' },
      results: list(ref('Result'))
    }),
    object({ revision, answerLost })
  ),
  Change: object({
    ...key,
    key: text('Empty for `cleared`.'),
    kind: oneOfWords('set', 'delete', 'expired', 'cleared'),
    ...optionalValue,
    revision,
    ...expiresAt,
    'previous?': text('The value before, with `previous=1`.'),
    'previousEncoding?': base64('previous'),
    'previousOmitted?': flag('There was a value before, but the event has no room for it.'),
    'buckets?': object(
      { first: whole(), last: whole() },
      'For `cleared` in database 0: the hash buckets whose keys are gone. Each partition reports its own.'
    ),
    'db?': { ...database, description: 'Absent for database 0.' }
  }),
  EventData: anyOf(
    object({ changes: list(ref('Change')) }, 'Of an event without a name: one transaction.'),
    object({ position }, 'Of `mark`, `reset` and `current`.'),
    object({ error, 'position?': position }, 'Of `ended`.')
  )
}
