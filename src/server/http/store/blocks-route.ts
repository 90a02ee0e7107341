/** `POST /v1/blocks`, through which restore and import write (`protocols/kv/blocks.ts`). */
import * as v from 'valibot'
import { BLOCKS_BODY_BYTES_MAX, decodeSentBlocks, type SentBlock } from '../../../../protocols/kv/index.ts'
import { DecodeError } from '../../../base/index.ts'
import type { BlockResponse } from '../../../ports/index.ts'
import { errorText, statusByCode } from '../response/error-status.ts'
import { requestsOverloaded } from '../response/reply.ts'
import { jsonResponse, route, type Route, s, timeout } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { badRequest } from '../request/request-error.ts'
import { timeMsOf } from '../routes/tokens.ts'
import { revision } from './schemas.ts'
import { SESSION_PATTERN, slotKey } from './transaction-parser.ts'

const BINARY = 'application/octet-stream'
/** After this many bytes other clients get a turn, because the node checks every key. */
const STEP_BYTES = 64 * 1024
/** A block counts as at least this many bytes, for its fixed cost. */
const BLOCK_BYTES_MIN = 1024

const resultSchema = s.namedUnion(
  'BlockResult',
  s.object({
    revision,
    written: s.integer(),
    kept: s.integer('Keys that existed, and were not replaced.'),
    expired: s.integer('Keys that were left out because they had expired.'),
    deleted: s.integer()
  }),
  s.object({ lateAtMs: s.integer('The time of the partition, which is beyond the deadline. Nothing was changed.') }),
  s.object({
    rejected: s.string('Why a collection cannot be written. Nothing was changed.'),
    keyIndex: s.integer('The position of its key in the block, from 0.'),
    tooLarge: s.boolean('Whether the same keys and elements may succeed in smaller blocks.')
  }),
  s.object({ error: s.errorDetailSchema })
)

export const blocksRoutes: Route[] = [
  route({
    id: 'writeBlocks',
    endpoint: 'POST /v1/blocks',
    need: 'write',
    summary: 'Write blocks of sorted keys, each at most once',
    description:
      'Each block succeeds or fails alone. They are applied in no particular order. An empty body only queries the time.',
    fields: {
      timeout,
      session: s.described(
        v.pipe(v.string(), v.regex(SESSION_PATTERN, '16 to 64 characters of A-Z, a-z, 0-9, _ and -')),
        'A random name that the client has chosen for its slots.',
        'Zk3vQ1x8TnW5bYp0aLcE7g'
      )
    },
    body: {
      description: 'Blocks, as docs/internals/client-formats.md describes them.',
      content: { [BINARY]: s.binary(undefined, '') }
    },
    responses: {
      200: jsonResponse(
        'A result for each block, in their order.',
        s.object({
          timeMs: s.integer('The time of the cluster as Unix time in ms, from which to count deadlines.'),
          blocks: s.array(resultSchema)
        })
      )
    },
    handle(exchange, { session, timeout: timeoutMs }) {
      exchange.withBody(BLOCKS_BODY_BYTES_MAX, (body) => {
        let blocks: SentBlock[]
        try {
          blocks = decodeSentBlocks(body)
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error
          return exchange.fail(badRequest('body', error.message).detail)
        }
        exchange.runInOrder(() => {
          writeAll(exchange, Buffer.from(session, 'latin1'), blocks, timeoutMs)
        })
      })
    }
  })
]

/** Writes a request's blocks. Each counts as a request against the client's limits. */
function writeAll(exchange: Exchange, session: Buffer, blocks: readonly SentBlock[], timeoutMs: number): void {
  const { client, shared } = exchange
  const { requests } = shared.gate.limits
  const results: string[] = []
  let nextIndex = 0
  let openCount = blocks.length
  const end = (): void => {
    exchange.succeedJson(`{"timeMs":${timeMsOf(exchange)},"blocks":[${results.join(',')}]}`)
  }
  const settle = (index: number, response: BlockResponse): void => {
    if (response.kind === 'failed') shared.counts.countInnerError(exchange.path, statusByCode[response.detail.code])
    results[index] = resultText(response)
    if (--openCount === 0) end()
  }
  const begin = (index: number, block: SentBlock): void => {
    const excess = index === 0 ? undefined : client.countRequest(performance.now())
    if (excess !== undefined || !requests.take(client, 1))
      return settle(index, { kind: 'failed', detail: excess ?? requestsOverloaded })
    exchange.api.store.writeBlock(
      { ...block, slot: slotKey(session, block.slot) },
      { timeoutMs },
      exchange.awaitResponse((response) => {
        requests.release(client, 1)
        settle(index, response)
      })
    )
  }
  const step = (): void => {
    for (let bytes = 0; bytes < STEP_BYTES && nextIndex < blocks.length; nextIndex++) {
      const block = blocks[nextIndex]!
      bytes += Math.max(BLOCK_BYTES_MIN, block.keys.length)
      begin(nextIndex, block)
    }
    if (nextIndex < blocks.length) exchange.inTurn(step)
  }
  if (openCount === 0) return end()
  exchange.releaseRequest()
  exchange.inTurn(step)
}

function resultText(response: BlockResponse): string {
  if (response.kind === 'failed') return errorText(response.detail)
  if (response.kind === 'late') return `{"lateAtMs":${response.timeMs}}`
  if (response.kind === 'rejected')
    return JSON.stringify({ rejected: response.reason, keyIndex: response.keyIndex, tooLarge: response.isTooLarge })
  const { revision, written, kept, expired, deleted } = response
  return JSON.stringify({ revision, written, kept, expired, deleted })
}
