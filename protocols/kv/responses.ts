import type { Reader, Writer } from '../types/index.js'
import {
  fieldSet,
  optionalMemberFrom,
  namesByNumber,
  markSeen,
  readUints,
  requireFields,
  revisionFrom,
  writeTruncatedString
} from '../fields.js'
import { REASON_SIZE_BYTES_MAX } from '../limits.js'
import { readTimeMs, readValue, writeValue } from './keys-and-values.js'
import type { KvFailureCode, KvMessage, KvResponseMessage } from './messages.js'
import { readQueryResult, writeQueryResult } from './queries.js'
import type { QueryResult } from './queries.js'
import { withExpiry } from './operations.js'
import { readStoreResult, resultSizeGuess, writeStoreResult } from './result-codec.js'
import { replicaTraceCodec } from './codecs.generated.js'
import type { ReplicaTrace } from './types.generated.js'
import type { StoreResult } from './transaction.js'

/** Failure code 7 is reserved. */
const numberByFailure = {
  not_master: 1,
  misrouted: 2,
  mastership_lost: 3,
  overloaded: 4,
  disk_full: 5,
  storage_failed: 6,
  read_timeout: 8,
  stopping: 9,
  value_lost: 10,
  wrong_type: 11
} as const satisfies Record<KvFailureCode, number>
const failureByNumber = namesByNumber<KvFailureCode>(numberByFailure)

/**
 * Rounds a read's age (how stale its result can be) up to integer ms, so that no value is reported as fresher than it
 * is.
 */
const ceilAgeMs = (ageMs: number): number => Math.min(Math.ceil(ageMs), Number.MAX_SAFE_INTEGER)

/** Writes the fields of a response, which depend on its kind. */
export function writeResponse(writer: Writer, response: KvResponseMessage): void {
  writer.uint(1, response.id)
  switch (response.kind) {
    case 'result': {
      const { result } = response
      if (result.kind === 'set') writer.uint(2, result.revision)
      else if (result.kind === 'delete') writer.uint(2, result.revision).bool(3, result.deleted)
      else if (result.kind !== 'expired') {
        const begun = writer.begin(2, resultSizeGuess(result))
        writeStoreResult(writer, result)
        writer.end(begun)
        if (response.trace !== undefined) replicaTraceCodec.write(writer, 3, response.trace)
      }
      return
    }
    case 'query':
      writer.uint(2, ceilAgeMs(response.ageMsMax))
      writeQueryResult(writer, 3, response.result)
      if (response.trace !== undefined) replicaTraceCodec.write(writer, 4, response.trace)
      return
    case 'value':
      writer.uint(2, response.revision).uint(3, ceilAgeMs(response.ageMsMax))
      writeValue(writer, 4, response.value)
      if (response.expiresAtMs !== undefined) writer.uint(5, response.expiresAtMs)
      return
    case 'missing':
      writer.uint(2, response.revision).uint(3, ceilAgeMs(response.ageMsMax))
      return
    case 'failed':
      writer.uint(2, numberByFailure[response.code]).uint(3, response.master ?? 0)
      writeTruncatedString(writer, 4, response.reason, REASON_SIZE_BYTES_MAX)
      if (response.forgottenMs !== undefined) writer.uint(5, response.forgottenMs)
  }
}

export function readSetResult(reader: Reader): KvMessage {
  const [id, revision] = readUints('set result', reader, 2)
  return {
    kind: 'response',
    response: { id, kind: 'result', result: { kind: 'set', revision: revisionFrom(revision) } }
  }
}

export function readDeleteResult(reader: Reader): KvMessage {
  const [id, revision, deleted] = readUints('delete result', reader, 3)
  return {
    kind: 'response',
    response: {
      id,
      kind: 'result',
      result: { kind: 'delete', deleted: deleted !== 0, revision: revisionFrom(revision) }
    }
  }
}

export function readExpired(reader: Reader): KvMessage {
  const [id] = readUints('expired', reader, 1)
  return { kind: 'response', response: { id, kind: 'result', result: { kind: 'expired' } } }
}

export function readMissing(reader: Reader): KvMessage {
  const [id, revision, ageMsMax] = readUints('missing', reader, 3)
  return { kind: 'response', response: { id, kind: 'missing', revision: revisionFrom(revision), ageMsMax } }
}

export function readStoreResponse(reader: Reader): KvMessage | undefined {
  let seen = 0
  let id = 0
  let result: StoreResult | undefined
  let trace: ReplicaTrace | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        id = reader.uint()
        break
      case 2:
        result = readStoreResult(reader.message())
        break
      case 3:
        trace = replicaTraceCodec.read(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('store result', seen, fieldSet(1, 2))
  return result && { kind: 'response', response: withTrace({ id, kind: 'result', result }, trace) }
}

const withTrace = (response: KvResponseMessage, trace: ReplicaTrace | undefined): KvResponseMessage =>
  trace === undefined ? response : { ...response, trace }

/** Returns undefined if the kind of result is unknown, which means that the sender runs a newer version. */
export function readQueryResponse(reader: Reader): KvMessage | undefined {
  let seen = 0
  let id = 0
  let ageMsMax = 0
  let result: QueryResult | undefined
  let trace: ReplicaTrace | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        id = reader.uint()
        break
      case 2:
        ageMsMax = reader.uint()
        break
      case 3:
        result = readQueryResult(reader.message())
        break
      case 4:
        trace = replicaTraceCodec.read(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('query result', seen, fieldSet(1, 2, 3))
  return result && { kind: 'response', response: withTrace({ id, kind: 'query', result, ageMsMax }, trace) }
}

const VALUE_REQUIRED = fieldSet(1, 2, 3, 4)

export function readValueResponse(reader: Reader): KvMessage | undefined {
  let seen = 0
  let id = 0
  let revision = 0
  let ageMsMax = 0
  let value: Uint8Array | undefined
  let expiresAtMs: number | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('value', seen, VALUE_REQUIRED)
        if (value === undefined) return undefined
        return {
          kind: 'response',
          response: withExpiry({ id, kind: 'value', value, revision: revisionFrom(revision), ageMsMax }, expiresAtMs)
        }
      case 1:
        id = reader.uint()
        break
      case 2:
        revision = reader.uint()
        break
      case 3:
        ageMsMax = reader.uint()
        break
      case 4:
        value = readValue(reader)
        break
      case 5:
        expiresAtMs = readTimeMs(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

const FAILED_REQUIRED = fieldSet(1, 2, 3, 4)

/** Returns undefined if the failure code is unknown, which means that the sender runs a newer version. */
export function readFailed(reader: Reader): KvMessage | undefined {
  let seen = 0
  let id = 0
  let code = 0
  let master = 0
  let reason = ''
  let forgottenMs: number | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('failed', seen, FAILED_REQUIRED)
        const name = failureByNumber[code]
        if (name === undefined) return undefined
        const response = { id, kind: 'failed', code: name, master: optionalMemberFrom(master), reason } as const
        return { kind: 'response', response: forgottenMs === undefined ? response : { ...response, forgottenMs } }
      }
      case 1:
        id = reader.uint()
        break
      case 2:
        code = reader.uint()
        break
      case 3:
        master = reader.uint()
        break
      case 4:
        reason = reader.string(REASON_SIZE_BYTES_MAX)
        break
      case 5:
        forgottenMs = readTimeMs(reader)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}
