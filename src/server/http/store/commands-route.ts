/** `POST /v1/commands`: Redis commands for clients that speak only HTTP, such as the web UI. */
import { isUtf8 } from 'node:buffer'
import * as v from 'valibot'
import { hasWrites, isError, isList, NO_ARRAY } from '../../../core/redis/index.js'
import type { Reply } from '../../../core/redis/index.js'
import { STEP_OUTPUT_BYTES_MAX } from '../../../../protocols/kv/index.js'
import { type CommandRequest, type CommandResult, decodeCommandResponse } from '../../commands/index.js'
import { responsesOverloaded, jsonHeaders } from '../response/reply.js'
import type { BaseExchange } from '../base-exchange.js'
import { MANY_KEYS } from '../connection/pipeline-sequencer.js'
import { type Route, jsonResponse, route, s, timeout } from '../declaration/index.js'
import { RequestError } from '../request/request-error.js'
import { withBatchBody } from './transaction-routes.js'
import { checkSchema, invalidSchema, transactionFields } from './transaction-schemas.js'
import { parseCommands } from './commands-request.js'
import { parseIdempotencyKey, rejectConditions } from './conditions.js'
import { conflict, idempotencyHeader, resultLost, revision } from './schemas.js'

/**
 * The largest factor by which JSON escaping can expand a string: a control character becomes six bytes, such as
 * `\u0001`.
 */
const JSON_GROWTH_MAX = 6
/**
 * The bytes reserved for a write's reply in each of its first three attempts. If the reply does not fit, the write is
 * rolled back and retried with the next size; the fourth attempt has no such limit. The first size is too small to
 * count against the response budget.
 */
const REPLY_BYTES_STEPS = [2 * 1024, 64 * 1024, 2 * 1024 * 1024]

const argumentSchema = s.named('Argument', s.union(s.string(), s.number(), s.object({ base64: s.string() })))
export const commandListSchema = s.array(s.array(argumentSchema), 'Each has its name first.')

const commandsSchema = s.namedObject(
  'Commands',
  {
    db: transactionFields.db,
    checks: s.optional(s.array(checkSchema, 'As in a batch, but not of values. At most 128 without `rollback`.')),
    commands: commandListSchema,
    rollback: s.optional(s.boolean('Default false. True: the first command that fails undoes the others.'))
  },
  undefined,
  {
    commands: [
      ['HSET', 'user:1', 'name', 'Ada'],
      ['HGETALL', 'user:1']
    ]
  }
)

const repliesSchema = s.namedObject('Replies', {
  revision,
  replies: s.array(
    v.unknown(),
    'One for each command, as in RESP2: null, a number, a string, a list or `{"error":…}`. Bytes that are not UTF-8 are `{"base64":…}`, and an integer beyond 2^53 is a string.'
  )
})

export const commandsRoutes: Route[] = [
  {
    ...route({
      id: 'commands',
      endpoint: 'POST /v1/commands',
      need: 'read',
      summary: 'Run Redis commands, such as those on collections',
      description: 'They run like a `MULTI`, on any keys of one database. No command blocks, and scripts are rejected.',
      fields: { timeout },
      headers: idempotencyHeader,
      responses: {
        200: jsonResponse('All have run.', s.union(repliesSchema, s.object({ revision, resultLost }))),
        207: jsonResponse('Some replies are errors. The other commands have taken effect.', repliesSchema),
        409: jsonResponse('With `rollback`: a command has failed. Nothing was changed.', invalidSchema),
        412: conflict
      },
      handle(exchange, { timeout: timeoutMs }) {
        const key =
          rejectConditions(exchange, 'commands have their conditions in "checks"') ?? parseIdempotencyKey(exchange)
        if (key instanceof RequestError) return exchange.fail(key.detail)
        withBatchBody(
          exchange,
          (body) => parseCommands(body, key),
          (commands) => {
            exchange.runInOrder(MANY_KEYS, () => {
              run(exchange, commands, timeoutMs)
            })
          }
        )
      }
    }),
    body: { content: { 'application/json': commandsSchema } }
  }
]

/**
 * Runs the commands and responds. A write's replies may hold popped elements, so they must not be rejected for lack of
 * memory after the commit. Instead, a write whose replies exceed their reserved memory is rolled back, and retried with
 * more.
 * @param attempt the index in `REPLY_BYTES_STEPS`
 */
function run(exchange: BaseExchange, commands: CommandRequest, timeoutMs: number, attempt = 0): void {
  const error = exchange.checkClientLeft()
  if (error !== undefined) return exchange.fail(error)
  const { responses } = exchange.shared
  const { client } = exchange
  const isWrite = hasWrites(commands.steps)
  const replyBytesMax = isWrite ? REPLY_BYTES_STEPS[attempt] : undefined
  const heldBytes = attempt === 0 ? 0 : JSON_GROWTH_MAX * (replyBytesMax ?? STEP_OUTPUT_BYTES_MAX.write)
  if (heldBytes > 0 && !responses.takeOrAll(client, heldBytes)) return exchange.fail(responsesOverloaded)
  exchange.api.store.run(
    { ...commands, replyBytesMax },
    { timeoutMs, connectionAgeMs: exchange.connectionAgeMs, connection: { hasLeft: () => exchange.hasLeft() } },
    exchange.awaitResponse((response) => {
      responses.release(client, heldBytes)
      if (response.kind === 'failed') return exchange.fail(response.detail)
      if (response.stop?.kind === 'full')
        return exchange.settled ? undefined : run(exchange, commands, timeoutMs, attempt + 1)
      const result = decodeCommandResponse(commands, response)
      if (result.kind === 'failed') return exchange.fail(result.detail)
      const body = Buffer.from(formatCommitted(result, String))
      exchange.succeed(body, jsonHeaders, [], result.replies?.some(isError) === true ? 207 : 200, isWrite)
    })
  )
}

/** Formats the response to committed commands. @param integerJson converts an integer beyond 2^53 */
export const formatCommitted = (
  { revision, replies }: CommandResult & { kind: 'committed' },
  integerJson: (integer: bigint) => unknown
): string =>
  JSON.stringify(
    replies === undefined ? { revision, resultLost: true } : { revision, replies: jsonOf(replies, integerJson) }
  )

function jsonOf(reply: Reply, integerJson: (integer: bigint) => unknown): unknown {
  if (reply === null || reply === NO_ARRAY) return null
  if (typeof reply === 'number') return reply
  if (typeof reply === 'bigint') return integerJson(reply)
  if (isList(reply)) return reply.map((each) => jsonOf(each, integerJson))
  if (typeof reply !== 'string' && 'flat' in reply) return jsonOf(reply.flat, integerJson)
  const text = typeof reply === 'string' ? reply : reply.text
  if (!isError(reply) && !/[\x80-\xff]/.test(text)) return text
  const bytes = Buffer.from(text, 'latin1')
  if (isError(reply)) return { error: bytes.toString() }
  return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') }
}
