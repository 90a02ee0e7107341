import { SCAN_LIMIT_MAX } from '../../../ports/index.js'
import { DATABASE_PATH, KEY_PATH } from '../paths.js'
import {
  type Content,
  type Operation,
  type Paths,
  type Response,
  anyOf,
  flag,
  inHeader,
  inPath,
  inQuery,
  jsonAnswer,
  list,
  number,
  object,
  oneOfWords,
  ref,
  required,
  text,
  timeout,
  whole
} from './schema.js'
import { database, key, ttl, value } from './store-schemas.js'

const FORM = 'application/x-www-form-urlencoded'

const keyInPath = inPath('key', text(), 'greeting', '1 to 1024 bytes, percent-encoded. It may contain slashes.')
const keyInQuery = required(inQuery('key', text(), 'greeting', '1 to 1024 bytes, percent-encoded.'))
const db = inQuery('db', database, 7, 'The database. The default is 0.')
const consistency = inQuery(
  'consistency',
  oneOfWords('linearizable', 'local'),
  'local',
  '`local` answers at once from the nearest replica, and may be stale.'
)
const idempotencyKey = inHeader(
  'Idempotency-Key',
  { type: 'string', minLength: 1, maxLength: 128 },
  'order-4711',
  'For ten minutes, the same request with the same key changes nothing and gets the first answer, through any node.'
)
const timing = inHeader(
  'X-Timing',
  text(),
  '1',
  'Asks for the header `Server-Timing`: route, master, term, acknowledgements, and the ms of each hop.'
)
const writeTerms = [
  inHeader(
    'If-Match',
    text(),
    '"1"',
    'Write only if the key is at this revision. `*`: only if it exists. `"0"`: only if it does not.'
  ),
  inHeader('If-None-Match', oneOfWords('*'), '*', 'Write only if the key does not exist.'),
  idempotencyKey,
  timing
]
const readTerms = [
  inHeader('If-None-Match', text(), '"1"', 'Answer 304 if the key is at this revision. `*`: at any.'),
  inHeader('If-Match', text(), '"1"', 'Answer 412 if the key is at another revision.'),
  inQuery(
    'wait',
    number(),
    0.05,
    'Wait for up to this many seconds (at most 600) while `If-None-Match` matches; without that header, while the key is missing.'
  ),
  timing
]

const valueHeaders = {
  ETag: { description: 'The revision, in quotes.', schema: text() },
  'X-Expires-At': { description: 'When the key ends, in ms since 1970. Absent if it does not.', schema: whole() }
}
const readHeaders = {
  ...valueHeaders,
  'X-Max-Age-Ms': { description: 'With `consistency=local`: how old the answer may be.', schema: whole() }
}
/** Without a schema, generated clients give the whole answer the type "unknown", also its JSON form. */
const bytes = { type: 'string', contentMediaType: 'application/octet-stream' }
const rawValue: Content = { 'text/plain': { schema: text() }, 'application/octet-stream': { schema: bytes } }
const found: Response = {
  description: 'The value: as text if it is UTF-8, else as bytes. JSON only for `Accept: application/json`.',
  headers: readHeaders,
  content: { ...rawValue, 'application/json': { schema: ref('Entry') } }
}
const missing = jsonAnswer('There is no such key.', ref('Error'))
const conflict = jsonAnswer('A condition does not hold. Nothing was changed.', ref('Conflict'))
const written = (description: string): Response => ({
  ...jsonAnswer(description, ref('Written')),
  headers: valueHeaders
})
const deleted = { 200: jsonAnswer('The key is gone.', ref('Deleted')), 412: conflict }
const readResponses = {
  200: found,
  304: { description: 'The key is still at that revision.', headers: readHeaders },
  404: missing,
  412: conflict
}

const put = (operationId: string, named: typeof keyInPath): Operation => ({
  operationId,
  summary: 'Set a key',
  parameters: [
    named,
    db,
    inQuery('ttl', ttl, 60, 'Seconds until the key ends, or `keep`. Without it, the key does not end.'),
    timeout,
    ...writeTerms
  ],
  requestBody: {
    description:
      'The value, byte for byte, whatever its `Content-Type`. A client that sends all bodies as JSON would store a text with quotes.',
    required: true,
    content: { 'application/octet-stream': { schema: bytes, example: 'hello' } }
  },
  responses: { 200: written('The value was replaced.'), 201: written('The key is new.'), 412: conflict }
})

const scanParameters = [
  db,
  inQuery('prefix', text(), 'gr', 'Only keys that begin with these bytes.'),
  inQuery('from', text(), 'a', 'The lower end of the range, included.'),
  inQuery('after', text(), 'a', 'The lower end of the range, excluded.'),
  inQuery('to', text(), 'z', 'The upper end of the range, excluded.'),
  inQuery('through', text(), 'z', 'The upper end of the range, included.'),
  inQuery('reverse', flag(), true, 'From the upper end to the lower one.'),
  inQuery('order', oneOfWords('bytes', 'any'), 'any', 'Default `bytes`. `any` is faster in database 0.'),
  inQuery('values', flag(), false, 'Whether keys come with their values. Default true.'),
  inQuery(
    'limit',
    { type: 'integer', minimum: 1 },
    1,
    `The most keys of a page (default 1000, at most ${SCAN_LIMIT_MAX}), or of a whole stream (default: all).`
  ),
  inQuery(
    'cursor',
    text(),
    undefined,
    'From the page before, through any node. The other parameters must stay the same.'
  )
]

/**
 * `key` is only in the description: as a parameter, it would make generated clients check each page for being a value
 * instead.
 */
const listKeys: Operation = {
  operationId: 'listKeys',
  summary: 'List keys',
  description:
    'A key that exists throughout a scan comes exactly once. With `?key=`, this is `GET /v1/kv/{key}` instead, with its parameters and answers.',
  parameters: [...scanParameters, consistency, timeout],
  responses: {
    200: {
      description: 'One page; for `Accept: application/x-ndjson` the whole scan, with a line for each key.',
      content: {
        'application/json': { schema: ref('Page') },
        'application/x-ndjson': { schema: text(), 'x-itemSchema': ref('ScanLine') }
      }
    }
  }
}

const deleteKeys: Operation = {
  operationId: 'deleteKeys',
  summary: 'Delete the keys with a prefix, or clear a database',
  description:
    'Needs one of `prefix`, `all` and `key`. With `key`, this is the same as `DELETE /v1/kv/{key}`, and takes its parameters.',
  parameters: [
    inQuery(
      'prefix',
      { type: 'string', minLength: 1 },
      'gr',
      'Delete the keys that begin with these bytes, page by page: this is not atomic.'
    ),
    inQuery('all', flag(), true, 'Delete all keys of `db`, which must be given.'),
    inQuery(
      'db',
      anyOf(database, oneOfWords('all')),
      7,
      'The database. `all` means every database, and needs `all=true`.'
    ),
    inQuery('key', text(), 'greeting', 'Delete this key instead.'),
    timeout
  ],
  responses: {
    200: jsonAnswer(
      'The keys are gone.',
      anyOf(object({ deleted: whole('How many keys were deleted.') }), ref('Deleted'))
    )
  }
}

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

const batch: Operation = {
  operationId: 'batch',
  summary: 'Run a transaction, or several operations at once',
  description:
    'Up to 128 checks and 128 operations, with 4 MiB of keys and values in all. Each operation sees those before it.',
  parameters: [timeout, consistency, idempotencyKey, timing],
  requestBody: { required: true, content: { 'application/json': { schema: ref('Batch'), example: batchExample } } },
  responses: {
    200: jsonAnswer('Committed.', ref('BatchAnswer')),
    207: jsonAnswer(
      'The batch is not atomic, and some of its operations have an error in place of their result.',
      ref('BatchAnswer')
    ),
    409: jsonAnswer('An operation is impossible. Nothing was changed.', ref('Invalid')),
    412: conflict
  }
}

const watchQuery = [
  inQuery('key', list(text()), ['greeting', 'farewell'], 'Keys to watch.'),
  inQuery(
    'prefix',
    list(text()),
    ['gr'],
    'Prefixes to watch. Without keys and prefixes, the whole database is watched.'
  ),
  inQuery('db', list(database), [7], 'The databases in which they are watched. The default is 0.'),
  inQuery(
    'since',
    text(),
    'start',
    'Continue after this position. `start`: begin with `reset` and the present state. Default: from now on.'
  ),
  inQuery('previous', flag(), true, 'Whether changes have the value before them.'),
  inQuery(
    'latest',
    flag(),
    true,
    'A reader that falls behind gets only the newest change of each key, instead of being cut off.'
  )
]

const watch: Operation = {
  operationId: 'watch',
  summary: 'Follow changes',
  description:
    'Server-sent events. One without a name has the changes of a transaction. `mark`: everything up to this position was sent. ' +
    '`reset`: forget everything; the present state follows, and then `current`. `ended`: the last event, with the reason. `id` is the position.',
  parameters: [...watchQuery, inHeader('Last-Event-ID', text(), 'start', 'Like `since`, and wins over it.')],
  responses: {
    200: {
      description: 'Events, until one side ends the watch.',
      content: { 'text/event-stream': { schema: text(), 'x-itemSchema': ref('EventData') } }
    }
  }
}

const watchByForm: Operation = {
  operationId: 'watchByForm',
  summary: 'Follow changes of more keys than a URL has room for',
  requestBody: {
    required: true,
    content: {
      [FORM]: {
        schema: object(Object.fromEntries(watchQuery.map(({ name, schema }) => [`${name}?`, schema]))),
        example: { key: ['greeting'] }
      }
    }
  },
  responses: watch.responses
}

const setExample = { key: 'greeting', value: 'hello' }
const setForm = { schema: object({ key: text(), value: text(), 'ttl?': ttl }), example: setExample }
const keyExample = { key: 'greeting' }

/** The routes for keys. */
export const storePaths: Paths = {
  '/set': {
    post: {
      operationId: 'set',
      summary: 'Set a key of database 0',
      parameters: [
        inQuery('ttl', ttl, 60, 'Seconds until the key ends, or `keep`. Here or in the body, not in both.'),
        timeout,
        ...writeTerms
      ],
      requestBody: {
        required: true,
        content: {
          [FORM]: setForm,
          'multipart/form-data': setForm,
          'application/json': { schema: object({ ...key, ...value, 'ttl?': ttl }), example: setExample }
        }
      },
      responses: { 200: jsonAnswer('The key is set.', ref('Written')), 412: conflict }
    }
  },
  '/get': {
    get: {
      operationId: 'get',
      summary: 'Get a key of database 0',
      parameters: [keyInQuery, consistency, timeout, timing],
      responses: { 200: found, 404: missing }
    }
  },
  '/delete': {
    post: {
      operationId: 'deleteByBody',
      summary: 'Delete a key of database 0',
      parameters: [timeout, ...writeTerms],
      requestBody: {
        required: true,
        content: {
          [FORM]: { schema: object({ key: text() }), example: keyExample },
          'application/json': { schema: object(key), example: keyExample }
        }
      },
      responses: deleted
    },
    delete: {
      operationId: 'deleteByQuery',
      summary: 'Delete a key of database 0',
      parameters: [keyInQuery, timeout, ...writeTerms],
      responses: deleted
    }
  },
  [KEY_PATH]: {
    put: put('putKey', keyInPath),
    get: {
      operationId: 'getKey',
      summary: 'Get a key, or wait for it to change',
      parameters: [keyInPath, db, consistency, timeout, ...readTerms],
      responses: readResponses
    },
    delete: {
      operationId: 'deleteKey',
      summary: 'Delete a key',
      parameters: [keyInPath, db, timeout, ...writeTerms],
      responses: deleted
    }
  },
  '/v1/kv': { put: put('putKeyInQuery', keyInQuery), get: listKeys, delete: deleteKeys },
  '/v1/batch': { post: batch },
  '/v1/watch': { get: watch, post: watchByForm },
  [DATABASE_PATH]: {
    get: {
      operationId: 'countKeys',
      summary: 'The size of a database',
      parameters: [inPath('db', database, 0, 'The database.'), consistency, timeout],
      responses: {
        200: jsonAnswer(
          'Keys that have ended count until they are removed from the disk.',
          object({ db: database, keys: whole(), bytes: whole('Of keys and values.') })
        )
      }
    }
  }
}
