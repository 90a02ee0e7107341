/** The fields, headers and responses that several routes for keys share. */
import * as v from 'valibot'
import { IDEMPOTENCY_KEY_SIZE_BYTES_MAX, TIME_MS_MAX, VALUE_TYPES } from '../../../../protocols/kv/index.ts'
import { UNIX_TIME_MS_MIN } from '../../../base/index.ts'
import { errorResponse, jsonResponse, s } from '../declaration/index.ts'

export const base64 = (field: string): s.Schema =>
  s.optionalField(
    s.picklist('base64'),
    `Says that \`${field}\` is in base64. Responses use it for bytes that are not UTF-8.`
  )
export const keyInJson = { key: s.string('1 to 1024 bytes.'), keyEncoding: base64('key') }
export const valueInJson = { value: s.string('Up to 8 MiB.'), encoding: base64('value') }
export const optionalValue = { ...valueInJson, value: s.optional(valueInJson.value) }
export const collectionType = s.described(
  s.picklist(...VALUE_TYPES.slice(1)),
  'Only for a collection, which has no `value`. `POST /v1/commands` reads its elements.'
)
export const revision = s.integer("The counter of the key's partition at the change. It only grows.")
export const expiresAt = s.optional(s.integer('When the key expires, as Unix time in ms.'))
export const newExpiresAt = s.optionalField(
  s.integerBetween(UNIX_TIME_MS_MIN, TIME_MS_MAX),
  'When the key expires, as Unix time in ms, not seconds.'
)
export const resultLost = s.described(
  v.literal(true),
  'The write was applied, once. Its results were not kept: it was retried, or the node had no capacity for them.'
)
export const ttlSeconds = s.seconds(TIME_MS_MAX, 'The key expires after this many seconds.')
export const ttl = s.union(ttlSeconds, s.described(s.picklist('keep'), 'The key keeps its current expiry.'))

export const keyInQuery = s.string('1 to 1024 bytes, percent-encoded.', 'greeting')
export const db = s.optional(s.described(s.database, 'The database. The default is 0.', 7), 0)
export const consistency = s.optional(
  s.described(
    s.picklist('linearizable', 'local'),
    '`local` is served at once from the nearest replica, and may be stale.',
    'local'
  ),
  'linearizable'
)

export const timingHeader = {
  'X-Timing': s.optional(
    s.string('Requests the header `Server-Timing`: route, master, term, acknowledgements, and the ms of each hop.', '1')
  )
}
export const idempotencyHeader = {
  'Idempotency-Key': s.optionalField(
    v.pipe(v.string(), v.nonEmpty(), v.maxLength(IDEMPOTENCY_KEY_SIZE_BYTES_MAX)),
    'For ten minutes, the same request with the same key changes nothing and gets the first response, through any node.',
    'order-4711'
  )
}
export const writeHeaders = {
  'If-Match': s.optional(
    s.string('Write only if the key is at this revision. `*`: only if it exists. `"0"`: only if it does not.', '"1"')
  ),
  'If-None-Match': s.optionalField(s.picklist('*'), 'Write only if the key does not exist.', '*'),
  ...idempotencyHeader,
  ...timingHeader
}

export const entrySchema = s.namedObject('Entry', {
  ...keyInJson,
  revision,
  ...optionalValue,
  type: s.optional(collectionType),
  expiresAt
})
export const writtenSchema = s.namedObject('Written', {
  ...keyInJson,
  revision,
  expiresAt,
  resultLost: s.optional(resultLost)
})
export const deletedSchema = s.namedUnion(
  'Deleted',
  s.object({ deleted: s.boolean('Whether the key existed.'), revision }),
  s.object({ revision, resultLost })
)
const conflictSchema = s.namedObject('Conflict', {
  error: s.errorDetailSchema,
  check: s.integer('The index of the check that failed.'),
  revision: s.integer('The present revision of its key; 0 if the key is absent.')
})

export const writtenHeaders = {
  ETag: s.string('The revision, in quotes.'),
  'X-Expires-At': s.integer('When the key expires, as Unix time in ms. Absent if it does not.')
}
export const readHeaders = {
  ...writtenHeaders,
  'X-Max-Age-Ms': s.integer('With `consistency=local`: how old the response may be.')
}

export const conflict = jsonResponse('A condition does not hold. Nothing was changed.', conflictSchema)
export const deleteResponses = { 200: jsonResponse('The key is gone.', deletedSchema), 412: conflict }
export const readResponses = {
  200: {
    description: 'The value: as text if it is UTF-8, else as bytes. JSON only for `Accept: application/json`.',
    headers: readHeaders,
    content: { 'text/plain': s.string(), 'application/octet-stream': s.binary(), 'application/json': entrySchema }
  },
  404: errorResponse('There is no such key.'),
  409: jsonResponse(
    'The key holds a collection.',
    s.namedObject('WrongTypeError', { error: s.errorDetailSchema, type: collectionType })
  )
}
