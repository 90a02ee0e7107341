import { DecodeError } from '../types/index.js'
import type { PeerId, Reader, Writer } from '../types/index.js'
import {
  bucketFrom,
  epochFrom,
  fieldSet,
  generationFrom,
  namesByNumber,
  markSeen,
  partitionFrom,
  readPeerId,
  requireFields
} from '../fields.js'
import { readCommand, writeCommand } from './commands.js'
import type { Command } from './commands.js'
import { readKey, writeKey } from './keys-and-values.js'
import { KV_TIMEOUT_MS_MAX } from './limits.js'
import type { Consistency, KvMessage, KvRequestMessage } from './messages.js'
import { readQuery, writeQuery } from './queries.js'
import type { Query } from './queries.js'

const numberByConsistency = { linearizable: 1, local: 2 } as const satisfies Record<Consistency, number>
const consistencyByNumber = namesByNumber<Consistency>(numberByConsistency)

/**
 * Rounds down to integer ms, so that the receiver does not wait longer than the client. Returns 0 if no time is left.
 */
const floorTimeoutMs = (timeoutMs: number): number => Math.min(Math.max(Math.floor(timeoutMs), 0), KV_TIMEOUT_MS_MAX)

/** Writes the fields of `GetRequest`, `QueryRequest` or `WriteRequest`. */
export function writeRequest(writer: Writer, request: KvRequestMessage): void {
  writer
    .uint(1, request.id)
    .uint(2, request.partition)
    .uint(3, request.epoch)
    .uint(4, floorTimeoutMs(request.timeoutMs))
  if (request.op === 'get') {
    writeKey(writer, 5, request.key)
    writer.uint(6, numberByConsistency[request.consistency])
  } else if (request.op === 'query') {
    writer.uint(5, request.bucket).uint(6, numberByConsistency[request.consistency])
    writeQuery(writer, 7, request.query)
    if (request.isTraced === true) writer.bool(8, true)
  } else {
    writer.uint(5, request.generation).uint(6, request.floor)
    writeCommand(writer, 7, request.command)
    if (request.origin !== undefined) writer.string(8, request.origin)
    if (request.isTraced === true) writer.bool(9, true)
    if (request.client !== undefined) writer.uint(10, request.client)
    if (request.isBatched === true) writer.bool(11, true)
  }
}

function timeoutMsFrom(uint: number): number {
  if (uint > KV_TIMEOUT_MS_MAX) throw new DecodeError(`timeout of ${uint} ms`)
  return uint
}

const GET_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6)

/**
 * Returns undefined if the requested consistency level is unknown to this version of the protocol.
 * @throws {DecodeError}
 */
export function readGet(reader: Reader): KvMessage | undefined {
  let seen = 0
  let id = 0
  let partition = 0
  let epoch = 0
  let timeoutMs = 0
  let key: Uint8Array | undefined
  let consistencyNumber = 0
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('get', seen, GET_REQUIRED)
        const consistency = consistencyByNumber[consistencyNumber]
        if (key === undefined || consistency === undefined) return undefined
        return {
          kind: 'request',
          request: {
            id,
            partition: partitionFrom(partition),
            epoch: epochFrom(epoch),
            timeoutMs: timeoutMsFrom(timeoutMs),
            op: 'get',
            key,
            consistency
          }
        }
      }
      case 1:
        id = reader.uint()
        break
      case 2:
        partition = reader.uint()
        break
      case 3:
        epoch = reader.uint()
        break
      case 4:
        timeoutMs = reader.uint()
        break
      case 5:
        key = readKey(reader)
        break
      case 6:
        consistencyNumber = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

const QUERY_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6, 7)

/**
 * Returns undefined if the query or its consistency level is unknown to this version of the protocol.
 * @throws {DecodeError}
 */
export function readQueryRequest(reader: Reader): KvMessage | undefined {
  const numbers = [0, 0, 0, 0, 0, 0, 0, 0, 0]
  let seen = 0
  let query: Query | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field > 8) {
      reader.skip()
      continue
    }
    if (field === 7) query = readQuery(reader.message())
    else numbers[field] = reader.uint()
    seen = markSeen(seen, field)
  }
  requireFields('query', seen, QUERY_REQUIRED)
  const [, id = 0, partition = 0, epoch = 0, timeoutMs = 0, bucket = 0, consistencyNumber = 0] = numbers
  const consistency = consistencyByNumber[consistencyNumber]
  if (query === undefined || consistency === undefined) return undefined
  return {
    kind: 'request',
    request: withTracing(
      {
        id,
        partition: partitionFrom(partition),
        epoch: epochFrom(epoch),
        timeoutMs: timeoutMsFrom(timeoutMs),
        op: 'query',
        bucket: bucketFrom(bucket),
        query,
        consistency
      },
      numbers[8] !== 0
    )
  }
}

const withTracing = (request: KvRequestMessage, isTraced: boolean): KvRequestMessage =>
  isTraced ? { ...request, isTraced } : request

const WRITE_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6, 7)

/** Returns undefined if the operation is unknown to this version of the protocol. @throws {DecodeError} */
export function readWrite(reader: Reader): KvMessage | undefined {
  let seen = 0
  let id = 0
  let partition = 0
  let epoch = 0
  let timeoutMs = 0
  let generation = 0
  let floor = 0
  let command: Command | undefined
  let origin: PeerId | undefined
  let isTraced = false
  let isBatched = false
  let client: number | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('write', seen, WRITE_REQUIRED)
        if (command === undefined) return undefined
        if (command.write.op === 'effects') throw new DecodeError("a request with a program's effects")
        const request: KvRequestMessage & { op: 'write'; isBatched?: boolean } = {
          id,
          partition: partitionFrom(partition),
          epoch: epochFrom(epoch),
          timeoutMs: timeoutMsFrom(timeoutMs),
          op: 'write',
          generation: generationFrom(generation),
          floor,
          command
        }
        if (isBatched) request.isBatched = true // a spread would cost microseconds
        const routed = origin === undefined ? request : { ...request, origin }
        return {
          kind: 'request',
          request: withTracing(client === undefined ? routed : { ...routed, client }, isTraced)
        }
      }
      case 1:
        id = reader.uint()
        break
      case 2:
        partition = reader.uint()
        break
      case 3:
        epoch = reader.uint()
        break
      case 4:
        timeoutMs = reader.uint()
        break
      case 5:
        generation = reader.uint()
        break
      case 6:
        floor = reader.uint()
        break
      case 7:
        command = readCommand(reader.message())
        break
      case 8:
        origin = readPeerId(reader)
        break
      case 9:
        isTraced = reader.uint() !== 0
        break
      case 10:
        client = reader.uint()
        break
      case 11:
        isBatched = reader.uint() !== 0
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}
