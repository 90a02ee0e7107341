/** The body and the responses of `POST /v1/batch`, for the OpenAPI document. `transaction-parser.ts` parses the body. */
import * as v from 'valibot'
import {
  OPERATION_NAMES,
  type OperationName,
  TRANSACTION_OPERATION_COUNT_MAX,
  allowsExpiry,
  definitionOf
} from '../../../../protocols/kv/index.js'
import { s } from '../declaration/index.js'
import { resultLost, collectionType, expiresAt, keyInJson, revision, ttl, ttlSeconds, valueInJson } from './schemas.js'

const limited = (items: s.Schema): s.Schema => v.pipe(s.array(items), v.maxLength(TRANSACTION_OPERATION_COUNT_MAX))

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

export const checkSchema = s.named(
  'Check',
  s.union(
    s.object({ ...keyInJson, absent: s.boolean() }),
    s.object({ ...keyInJson, present: s.boolean() }),
    s.object({
      ...keyInJson,
      revision: s.integer('0 means absent.'),
      expiresAt: s.optional(s.nullable(s.integer('The key must also still end at this time; null: never.')))
    }),
    s.object({ ...keyInJson, ...valueInJson })
  )
)

const integer = s.union(
  v.pipe(v.number(), v.integer(), v.metadata({ format: 'int64' })),
  v.pipe(v.string(), v.regex(/^-?[0-9]+$/))
)

function operation(op: OperationName): s.Schema {
  const { fields, description } = definitionOf(op)
  return s.object<s.Fields>(
    {
      op: s.picklist(op),
      ...keyInJson,
      ...(fields.value && valueInJson),
      ...(fields.by && { by: s.optional(integer) }),
      ...(fields.expiry && { ttl: s.optional(allowsExpiry(fields, 'keep') ? ttl : ttlSeconds), expiresAt })
    },
    description
  )
}

const operationSchema = s.named('Operation', s.union(...OPERATION_NAMES.map(operation)))

/** The fields that a batch shares with a transaction of `POST /v1/transactions`. */
export const transactionFields = {
  db: s.optional(s.database),
  checks: s.optional(limited(checkSchema)),
  operations: s.optional(limited(operationSchema))
}

export const batchSchema = s.namedObject(
  'Batch',
  {
    ...transactionFields,
    atomic: s.optional(
      s.boolean(
        'Default true: all or nothing, on any keys of the database. False: each operation for itself, no checks.'
      )
    )
  },
  undefined,
  batchExample
)

export const resultSchema = s.named(
  'Result',
  s.union(
    s.object({ ...valueInJson, revision, expiresAt }, 'Of `get`.'),
    s.object({ type: collectionType, revision, expiresAt }, 'Of `get`, for a collection.'),
    s.object({ revision, expiresAt }, 'Of `set`, `expire` and `persist`.'),
    s.object({ value: s.string('The sum.'), expiresAt }, 'Of `add`.'),
    s.object({ deleted: s.boolean() }, 'Of `delete`.'),
    s.object({ missing: v.literal(true) }, '`get`, `expire` or `persist` found no key.'),
    s.object({ revision, resultLost }, 'Only if the batch is not atomic.'),
    s.object({ error: s.errorDetailSchema }, 'Only with status 207.')
  )
)

export const batchResponseSchema = s.named(
  'BatchResponse',
  s.union(
    s.object({
      revision: s.optional(s.described(revision, 'Absent if the batch is not atomic.')),
      results: s.array(resultSchema)
    }),
    s.object({ revision, resultLost })
  )
)

export const errorReply = s.optional(s.string('Only for a Redis command: its error reply.'))

export const invalidSchema = s.namedObject('Invalid', {
  error: s.errorDetailSchema,
  operation: s.integer('The index of the operation that is impossible.'),
  reply: errorReply
})
