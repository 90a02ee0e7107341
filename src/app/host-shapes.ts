/** Translates between the plain request and result objects of the client library's `Backend` and the node's own API. */
import { isUtf8 } from 'node:buffer'
import { INVALID_REASONS, createOperation } from '../../protocols/kv/index.ts'
import type { Check, Consistency, OperationResult, Transaction } from '../../protocols/kv/index.ts'
import { describeKvError, keyText, outcomeByCode, toRevision, unreachable } from '../base/index.ts'
import type { KvErrorDetail } from '../base/index.ts'
import type * as Host from '../client/database/index.ts'
import { isList, NO_ARRAY, type Reply } from '../core/redis/index.ts'
import type { Call, Failure } from '../embedded/index.ts'
import type {
  Failed,
  KeyBound,
  NodeApi,
  Publication,
  Requester,
  ScannedKey,
  Topic,
  WatchEvent,
  WatchRequest
} from '../ports/index.ts'
import { buildCommandRequest, decodeCommandResponse } from '../server/commands/index.ts'
import { toMember } from '../client/database/index.ts'
import { sendInProcess } from './in-process-http.ts'
import type { RunningNode } from './start-node.ts'

/**
 * The largest value that is posted to the host as a string. Larger ones are posted as bytes, which do not count towards
 * the worker's heap limit.
 */
const TEXT_BYTES_MAX = 4096

interface Options {
  readonly timeoutMs: number
  readonly consistency: Consistency
  readonly allowsFastPath: true
  readonly requester: Requester | undefined
}

/** Executes a `Backend` method call on the node, without retries. `callback` gets that method's result. */
export function callNode(
  node: RunningNode,
  call: Call,
  options: Options,
  callback: (result: unknown) => void,
  fail: (detail: KvErrorDetail) => void
): void {
  const { api } = node
  switch (call.method) {
    case 'transact':
      api.store.transact(toTransaction(call.transaction), options, (found) => {
        if (found.kind === 'failed') fail(found.detail)
        else if (found.kind === 'invalid')
          fail({ code: 'operation_invalid', operation: found.operation, reason: INVALID_REASONS[found.reason].text })
        else if (found.kind === 'conflict') callback({ kind: 'conflict', check: found.check, revision: found.revision })
        else
          callback({
            kind: 'committed',
            revision: found.revision,
            results: found.results?.map((each) => resultOf(each, found.revision))
          } satisfies Host.TransactionResponse)
      })
      return
    case 'run':
      runProgram(api, call.program, options, callback, fail)
      return
    case 'scan': {
      const { prefix, lower, upper } = call.request
      const request = { ...call.request, prefix: prefixOf(prefix), lower: boundOf(lower), upper: boundOf(upper) }
      api.store.scan(request, options, (found) => {
        if (found.kind === 'page' && request.countsOnly)
          callback({ entries: [], keyCount: found.keys.length, cursor: found.cursor } satisfies Host.Page)
        else if (found.kind === 'page')
          callback({ entries: found.keys.map(entryOf), cursor: found.cursor } satisfies Host.Page)
        else if (found.detail.code !== 'value_lost') fail(found.detail)
        else
          callback({
            entries: [],
            cursor: found.detail.cursor,
            lost: describeKvError(found.detail)
          } satisfies Host.Page)
      })
      return
    }
    case 'clear':
    case 'count': {
      const respond = (found: Failed | { readonly kind: 'cleared' | 'count'; readonly keyCount: number }): void =>
        found.kind === 'failed' ? fail(found.detail) : callback(found.keyCount)
      if (call.method === 'count') api.store.count(call.database, options, respond)
      else api.store.clear({ database: call.database, prefix: prefixOf(call.prefix) }, options, respond)
      return
    }
    case 'publish':
      publishAll(api, call.messages, options, callback)
      return
    case 'members':
      callback(api.members().map(toMember))
      return
    case 'leave':
      void node.leave().then((error) => (error === undefined ? callback(undefined) : fail(error)))
      return
    case 'http':
      sendInProcess(node.openHttpConnection(), call.request).then(callback, (error: unknown) =>
        fail({ code: 'not_ready', reason: String(error) })
      )
      return
    case 'failureTolerance':
      callback(api.status()?.failureTolerance)
      return
    case 'setTestTime':
      node.setTestTime(call.timeMs)
      callback(undefined)
      return
    case 'setCut':
      node.setCut(call.isCut)
      callback(undefined)
      return
    default:
      unreachable(call)
  }
}

/** The program needs no idempotency key, because only this node retries it. */
function runProgram(
  { store }: NodeApi,
  { database, checks, commands }: Host.Program,
  options: Options,
  callback: (response: Host.ProgramResponse) => void,
  fail: (detail: KvErrorDetail) => void
): void {
  const request = buildCommandRequest({
    database,
    checks: checks.map(checkOf),
    commands: commands.map(([name, ...args]) => [name.toLowerCase(), ...args.map(byteStringIn)]),
    rollsBack: true
  })
  if ('code' in request) return fail(request)
  store.run(request, options, (response) => {
    const result = decodeCommandResponse(request, response)
    if (result.kind === 'committed') return callback({ kind: 'committed', replies: result.replies?.map(toRawReply) })
    const { detail } = result
    if (detail.code === 'condition_failed')
      callback({ kind: 'conflict', check: detail.check, revision: detail.revision })
    else if (detail.code === 'operation_invalid')
      callback({ kind: 'rolled-back', command: detail.operation, message: detail.reason })
    else fail(detail)
  })
}

function toRawReply(reply: Reply): Host.RawReply {
  if (reply === null || reply === NO_ARRAY) return null
  if (typeof reply === 'string')
    return reply.length <= TEXT_BYTES_MAX && isAscii(reply) ? reply : bytesOut(Buffer.from(reply, 'latin1'))
  if (typeof reply !== 'object') return reply
  return isList(reply) ? reply.map(toRawReply) : toRawReply('flat' in reply ? reply.flat : reply.text)
}

function publishAll(
  { pubsub }: NodeApi,
  messages: readonly Host.Message[],
  options: Options,
  callback: (results: readonly Host.PublishResult[]) => void
): void {
  const results = new Array<Host.PublishResult>(messages.length)
  let leftCount = messages.length
  for (const [index, { channel, value }] of messages.entries()) {
    pubsub.publish({ kind: 'channel', channel: bytesIn(channel), payload: bytesIn(value) }, options, (found) => {
      results[index] = found.kind === 'failed' ? toFailure(found.detail) : found.receiverCount
      if (--leftCount === 0) callback(results)
    })
  }
}

export const toFailure = (detail: KvErrorDetail): Failure => ({
  code: detail.code === 'keys_apart' ? 'internal' : detail.code,
  outcome: outcomeByCode[detail.code],
  message: describeKvError(detail)
})

/**
 * Converts a key or value from the application's thread (the host) to bytes, which the node may retain without copying.
 * The bytes lie in Node.js' buffer pool or in the host's message, and are never modified.
 */
const bytesIn = (bytes: Host.Bytes): Uint8Array => (typeof bytes === 'string' ? Buffer.from(bytes) : bytes)

/** ASCII is the same as text and as a string of bytes, so it needs no conversion. */
const isAscii = (text: string): boolean => Buffer.byteLength(text) === text.length

const byteStringIn = (bytes: Host.Bytes): string =>
  typeof bytes === 'string' && isAscii(bytes) ? bytes : keyText(bytesIn(bytes))

/**
 * Converts a key or value for `postMessage` to the host thread. Short UTF-8 becomes a string, which is the fastest to
 * clone. Other bytes are copied, because `postMessage` would clone the entire buffer behind a view.
 */
const bytesOut = (bytes: Uint8Array): Host.Bytes =>
  bytes.length <= TEXT_BYTES_MAX && isUtf8(bytes)
    ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
    : new Uint8Array(bytes)

const prefixOf = (prefix: Host.Bytes | undefined): Uint8Array | undefined =>
  prefix === undefined || prefix.length === 0 ? undefined : bytesIn(prefix)

const boundOf = (bound: Host.Bound | undefined): KeyBound | undefined => bound && { ...bound, key: bytesIn(bound.key) }

const toTransaction = ({ database, checks, operations }: Host.Transaction): Transaction => ({
  database,
  checks: checks.map(checkOf),
  operations: operations.map((each) =>
    createOperation(
      each.op,
      bytesIn(each.key),
      'value' in each ? bytesIn(each.value) : undefined,
      'by' in each ? each.by : undefined,
      'expiry' in each ? each.expiry : undefined
    )
  ),
  onFailure: 'abort'
})

function checkOf(check: Host.Check): Check {
  const key = bytesIn(check.key)
  if ('value' in check) return { kind: 'value', key, value: bytesIn(check.value) }
  if ('revision' in check && check.revision > 0) return { kind: 'revision', key, revision: toRevision(check.revision) }
  return { kind: 'present' in check ? 'present' : 'absent', key }
}

function resultOf(result: OperationResult, revision: number): Host.OperationResult {
  switch (result.kind) {
    case 'value':
      return { value: bytesOut(result.value), revision: result.revision, expiresAtMs: result.expiresAtMs }
    case 'set':
      return { revision, expiresAtMs: result.expiresAtMs }
    case 'delete':
      return { deleted: result.deleted }
    case 'add':
      return { value: String(result.sum), expiresAtMs: result.expiresAtMs }
    case 'collection':
      return { type: result.type, revision: result.revision, expiresAtMs: result.expiresAtMs }
    case 'expiry':
      return { revision: result.revision, expiresAtMs: result.expiresAtMs }
    case 'missing':
    case 'invalid':
      return {}
    default:
      return unreachable(result)
  }
}

const entryOf = ({ key, revision, value, type, expiresAtMs }: ScannedKey): Host.StoredEntry => ({
  key: bytesOut(key),
  revision,
  value: value && bytesOut(value),
  ...(type && { type }),
  expiresAtMs
})

export const toWatchRequest = ({ database, keys, prefixes, ...rest }: Host.WatchRequest): WatchRequest => ({
  ...rest,
  targets: [
    ...keys.map((key) => ({ database, kind: 'key' as const, key: bytesIn(key) })),
    ...prefixes.map((key) => ({ database, kind: 'prefix' as const, key: bytesIn(key) }))
  ]
})

export function toStoreEvent(event: Exclude<WatchEvent, { kind: 'ended' }>): Host.StoreEvent {
  if (event.kind !== 'changes') return event
  const changes = event.changes.map((change): Host.StoredChange => ({
    ...entryOf(change),
    kind: change.kind,
    previous: change.previous && bytesOut(change.previous),
    isPreviousOmitted: change.isPreviousOmitted,
    buckets: change.buckets
  }))
  return { kind: 'changes', changes, position: event.position }
}

export const topicsOf = ({ channels, patterns }: Host.SubscribeRequest): Topic[] => [
  ...channels.map((name): Topic => ({ kind: 'channel', name: bytesIn(name) })),
  ...patterns.map((name): Topic => ({ kind: 'pattern', name: bytesIn(name) }))
]

export const toMessageEvent = ({ channel, payload }: Publication, { kind, name }: Topic): Host.ChannelEvent => ({
  kind: 'message',
  channel: bytesOut(channel),
  pattern: kind === 'pattern' ? bytesOut(name) : undefined,
  value: bytesOut(payload)
})
