/** The bodies and responses of the transaction routes, for the OpenAPI document. `transaction-parser.ts` parses them. */
import * as v from 'valibot'
import {
  OPERATION_NAMES,
  TIME_MS_MAX,
  type OperationName,
  TRANSACTION_OPERATION_COUNT_MAX,
  allowsExpiry,
  definitionOf
} from '../../../../protocols/kv/index.ts'
import { s } from '../declaration/index.ts'
import {
  resultLost,
  collectionType,
  expiresAt,
  keyInJson,
  newExpiresAt,
  revision,
  ttl,
  ttlSeconds,
  valueInJson
} from './schemas.ts'
import { SESSION_PATTERN, SLOT_MAX, TRANSACTION_COUNT_MAX } from './transaction-parser.ts'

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

const checkSchema = s.namedUnion(
  'Check',
  s.object({ ...keyInJson, absent: s.boolean() }),
  s.object({ ...keyInJson, present: s.boolean() }),
  s.object({
    ...keyInJson,
    revision: s.integer('0 means absent.'),
    expiresAt: s.optional(s.nullable(s.integer('The key must also still end at this time; null: never.')))
  }),
  s.object({ ...keyInJson, ...valueInJson })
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
      ...(fields.expiry && {
        ttl: s.optional(allowsExpiry(fields, 'keep') ? ttl : ttlSeconds),
        expiresAt: newExpiresAt
      })
    },
    description
  )
}

const operationSchema = s.namedUnion('Operation', ...OPERATION_NAMES.map(operation))

/** The fields that a batch shares with a transaction of `POST /v1/transactions`. */
const transactionFields = {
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

const resultSchema = s.namedUnion(
  'Result',
  s.object({ ...valueInJson, revision, expiresAt }, 'Of `get`.'),
  s.object({ type: collectionType, revision, expiresAt }, 'Of `get`, for a collection.'),
  s.object({ revision, expiresAt }, 'Of `set`, `expire` and `persist`.'),
  s.object({ value: s.string('The sum.'), expiresAt }, 'Of `add`.'),
  s.object({ deleted: s.boolean() }, 'Of `delete`.'),
  s.object({ missing: v.literal(true) }, '`get`, `expire` or `persist` found no key.'),
  s.object({ revision, resultLost }, 'Only if the batch is not atomic.'),
  s.object({ error: s.errorDetailSchema }, 'Only with status 207.')
)

export const batchResponseSchema = s.namedUnion(
  'BatchResponse',
  s.object({
    revision: s.optionalField(revision, 'Absent if the batch is not atomic.'),
    results: s.array(resultSchema)
  }),
  s.object({ revision, resultLost })
)

const errorReply = s.optional(s.string('Only for a Redis command: its error reply.'))

export const invalidSchema = s.namedObject('Invalid', {
  error: s.errorDetailSchema,
  operation: s.integer('The index of the operation that is impossible.'),
  reply: errorReply
})

const argumentSchema = s.namedUnion('Argument', s.string(), s.number(), s.object({ base64: s.string() }))
const commandListSchema = s.array(s.array(argumentSchema), 'Each has its name first.')

export const commandsSchema = s.namedObject(
  'Commands',
  {
    db: transactionFields.db,
    checks: s.optional(s.array(checkSchema, 'As in a batch, but not of values. At most 128 without `rollback`.')),
    commands: commandListSchema,
    rollback: s.optional(
      s.boolean('Default false. If true, or beside `QUEUE.ACK`, the first command that fails undoes the others.')
    )
  },
  undefined,
  {
    commands: [
      ['HSET', 'user:1', 'name', 'Ada'],
      ['HGETALL', 'user:1']
    ]
  }
)

export const repliesSchema = s.namedObject('Replies', {
  revision,
  replies: s.array(
    v.unknown(),
    'One for each command, as in RESP2: null, a number, a string, a list or `{"error":…}`. Bytes that are not UTF-8 are `{"base64":…}`, and an integer beyond 2^53 is a string.'
  )
})

const listedSchema = s.object({
  slot: s.optionalField(s.integerBetween(0, SLOT_MAX), 'For a write. A slot has one unfinished write at most.'),
  sequence: s.optionalField(
    s.integerBetween(1, Number.MAX_SAFE_INTEGER),
    'Higher for each new write in the slot, and the same for a retry.'
  ),
  deadline: s.optionalField(
    s.integerBetween(0, TIME_MS_MAX),
    'With a slot: the Unix time in ms after which the write is not applied, at most five minutes ahead.'
  ),
  ...transactionFields,
  checks: s.optional(s.array(checkSchema, 'At most 128, unless there are `commands`.')),
  commands: s.optionalField(commandListSchema, 'In place of `operations`: as in `POST /v1/commands` with `rollback`.')
})

export const transactionsSchema = s.namedObject(
  'Transactions',
  {
    session: s.optionalField(
      v.pipe(v.string(), v.regex(SESSION_PATTERN)),
      'A random name that the client has chosen. Slots need it.'
    ),
    transactions: v.pipe(s.array(listedSchema), v.minLength(1), v.maxLength(TRANSACTION_COUNT_MAX))
  },
  undefined,
  {
    session: 'Zk3vQ1x8TnW5bYp0aLcE7g',
    transactions: [
      { slot: 0, sequence: 1, operations: [{ op: 'add', key: 'visits' }] },
      { db: 1, operations: [{ op: 'get', key: 'greeting' }] }
    ]
  }
)

const index = s.integer('The position of the transaction in the request.')
export const lineSchema = s.namedUnion(
  'TransactionLine',
  s.object({ index, revision, results: s.array(resultSchema) }),
  s.object({
    index,
    revision,
    replies: s.array(v.unknown(), 'As in `POST /v1/commands`, but an integer beyond 2^53 is `{"integer":"…"}`.')
  }),
  s.object({ index, revision, resultLost }),
  s.object({
    index,
    error: s.errorDetailSchema,
    check: s.optional(s.integer('The index of the check that has failed.')),
    revision: s.optional(s.integer('The revision of its key, or 0 if the key is absent.')),
    operation: s.optional(s.integer('The index of the operation that is impossible.')),
    timeMs: s.optional(s.integer('With `untimely`: the time of the partition, as Unix time in ms.')),
    reply: errorReply
  })
)
