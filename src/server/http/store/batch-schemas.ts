/** The body and the answers of `POST /v1/batch`, for the OpenAPI document. `batch-request.ts` parses the body. */
import * as v from 'valibot'
import { nullable, optional } from 'valibot'
import {
  OPERATION_NAMES,
  type OperationName,
  TRANSACTION_OPERATION_COUNT_MAX,
  allowsExpiry,
  definitionOf
} from '../../../../protocols/kv/index.js'
import {
  type Fields,
  type Schema,
  anyOf,
  database,
  described,
  errorDetailSchema,
  flag,
  list,
  named,
  object,
  oneOfWords,
  text,
  whole
} from '../declaration/schemas.js'
import { answerLost, expiresAt, keyInJson, revision, ttl, ttlSeconds, valueInJson } from './schemas.js'

const limited = (items: Schema): Schema => v.pipe(list(items), v.maxLength(TRANSACTION_OPERATION_COUNT_MAX))

const batchExample = {
  checks: [{ key: '{cart}:closed', absent: true }],
  operations: [
    { op: 'set', key: '{cart}:item', value: 'tea', ttl: 60 },
    { op: 'add', key: '{cart}:count', by: 5 },
    { op: 'get', key: '{cart}:item' },
    { op: 'expire', key: '{cart}:count', ttl: 60 },
    { op: 'persist', key: '{cart}:item' },
    { op: 'delete', key: '{cart}:coupon' },
    { op: 'get', key: '{cart}:coupon' }
  ]
}

const checkSchema = named(
  'Check',
  anyOf(
    object({ ...keyInJson, absent: flag() }),
    object({ ...keyInJson, present: flag() }),
    object({
      ...keyInJson,
      revision: whole('0 means absent.'),
      expiresAt: optional(nullable(whole('The key must also still end at this time; null: never.')))
    }),
    object({ ...keyInJson, ...valueInJson })
  )
)

const integer = anyOf(
  v.pipe(v.number(), v.integer(), v.metadata({ format: 'int64' })),
  v.pipe(v.string(), v.regex(/^-?[0-9]+$/))
)

function operation(op: OperationName): Schema {
  const { fields, description } = definitionOf(op)
  return object<Fields>(
    {
      op: oneOfWords(op),
      ...keyInJson,
      ...(fields.value && valueInJson),
      ...(fields.by && { by: optional(integer) }),
      ...(fields.expiry && { ttl: optional(allowsExpiry(fields, 'keep') ? ttl : ttlSeconds), expiresAt })
    },
    description
  )
}

const operationSchema = named('Operation', anyOf(...OPERATION_NAMES.map(operation)))

export const batchSchema = named(
  'Batch',
  object(
    {
      db: optional(database),
      atomic: optional(
        flag(
          'Default true: all or nothing, for keys of one `{tag}` or of one database above 0. False: each operation for itself, no checks.'
        )
      ),
      checks: optional(limited(checkSchema)),
      operations: optional(limited(operationSchema))
    },
    undefined,
    batchExample
  )
)

const resultSchema = named(
  'Result',
  anyOf(
    object({ ...valueInJson, revision, expiresAt }, 'Of `get`.'),
    object({ revision, expiresAt }, 'Of `set`, `expire` and `persist`.'),
    object({ value: text('The sum.'), expiresAt }, 'Of `add`.'),
    object({ deleted: flag() }, 'Of `delete`.'),
    object({ missing: v.literal(true) }, '`get`, `expire` or `persist` found no key.'),
    object({ revision, answerLost }, 'Only if the batch is not atomic.'),
    object({ error: errorDetailSchema }, 'Only with status 207.')
  )
)

export const batchAnswerSchema = named(
  'BatchAnswer',
  anyOf(
    object({
      revision: optional(described(revision, 'Absent if the batch is not atomic.')),
      results: list(resultSchema)
    }),
    object({ revision, answerLost })
  )
)

export const invalidSchema = named(
  'Invalid',
  object({ error: errorDetailSchema, operation: whole('The index of the operation that is impossible.') })
)
