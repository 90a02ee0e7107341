/**
 * Reads other than a plain get. To add a kind: add it to `Query` and `QueryResult` of `kv.proto`, give it a size below,
 * and serve it in `QueryExecutor` of src/node.
 */
import type { Reader, Writer } from '../types/index.js'
import { decodeOneof } from '../frames.js'
import { infrequentQueryCodec, infrequentQueryResultCodec } from './codecs.generated.js'
import { readProgram, writeProgram } from './program-codec.js'
import { programBytes } from './programs.js'
import type { Program } from './programs.js'
import { readStoreResult, resultSizeGuess, writeStoreResult } from './result-codec.js'
import {
  readScanQuery,
  readScanResult,
  SCAN_OVERHEAD_BYTES_MAX,
  scanQuerySizeGuess,
  scanResultSizeGuess,
  writeScanQuery,
  writeScanResult
} from './scans.js'
import type { ScanQuery, ScanResult } from './scans.js'
import { readTransaction, transactionSizeGuess, writeTransaction } from './transaction-codec.js'
import type { StoreResult, Transaction } from './transaction.js'
import type { InfrequentQuery, InfrequentQueryResult } from './types.generated.js'

export type Query =
  /** A transaction that only reads. */
  | { readonly kind: 'transaction'; readonly transaction: Transaction }
  /** A program that only reads. */
  | { readonly kind: 'program'; readonly program: Program }
  | ScanQuery
  | InfrequentQuery

/** The result of the query of the same kind. */
export type QueryResult =
  | { readonly kind: 'transaction'; readonly result: StoreResult }
  | { readonly kind: 'program'; readonly result: StoreResult }
  | ScanResult
  | InfrequentQueryResult

/** The protobuf field numbers of the kinds of query whose codecs are written by hand. */
const FIELD = { transaction: 1, scan: 2, program: 9 } as const
/** An upper bound on the encoded bytes of a backup's queries and results, without their fields of bytes. */
const HELD_OVERHEAD_BYTES_MAX = 128

/** An upper bound on a query's encoded size, in bytes. */
export function querySizeGuess(query: Query): number {
  switch (query.kind) {
    case 'transaction':
      return 8 + transactionSizeGuess(query.transaction)
    case 'program':
      return 8 + programBytes(query.program)
    case 'wait':
      return query.keys.reduce((sum, { key }) => sum + 8 + key.length, 64 + query.peer.length)
    case 'scan':
      return scanQuerySizeGuess(query)
    case 'count':
    case 'place':
      return SCAN_OVERHEAD_BYTES_MAX
    case 'held':
      return HELD_OVERHEAD_BYTES_MAX + query.cursor.length + query.prefix.length
    case 'hold':
    case 'head':
      return 8
  }
}

export function queryResultSizeGuess(result: QueryResult): number {
  switch (result.kind) {
    case 'transaction':
    case 'program':
      return 8 + resultSizeGuess(result.result)
    case 'scan':
      return scanResultSizeGuess(result)
    case 'count':
      return SCAN_OVERHEAD_BYTES_MAX
    case 'place':
      return SCAN_OVERHEAD_BYTES_MAX + (result.after?.length ?? 0)
    case 'head':
    case 'wait':
      return 24
    case 'hold':
      return HELD_OVERHEAD_BYTES_MAX + 2 * result.databases.length
    case 'held':
      return HELD_OVERHEAD_BYTES_MAX + result.keys.length + (result.cursor?.length ?? 0)
  }
}

export function writeQuery(writer: Writer, field: number, query: Query): void {
  const size = querySizeGuess(query)
  const outer = writer.begin(field, size)
  if (query.kind === 'transaction' || query.kind === 'scan' || query.kind === 'program') {
    const inner = writer.begin(FIELD[query.kind], size)
    if (query.kind === 'scan') writeScanQuery(writer, query)
    else if (query.kind === 'program') writeProgram(writer, query.program)
    else writeTransaction(writer, query.transaction)
    writer.end(inner)
  } else infrequentQueryCodec.writeFields(writer, query)
  writer.end(outer)
}

export function writeQueryResult(writer: Writer, field: number, result: QueryResult): void {
  const size = queryResultSizeGuess(result)
  const outer = writer.begin(field, size)
  if (result.kind === 'transaction' || result.kind === 'scan' || result.kind === 'program') {
    const inner = writer.begin(FIELD[result.kind], size)
    if (result.kind === 'scan') writeScanResult(writer, result)
    else writeStoreResult(writer, result.result)
    writer.end(inner)
  } else infrequentQueryResultCodec.writeFields(writer, result)
  writer.end(outer)
}

/** The decoders, by field number. */
const queryDecoders = [
  undefined,
  (reader: Reader): Query => ({ kind: 'transaction', transaction: readTransaction(reader) }),
  readScanQuery,
  ...infrequentQueryCodec.kinds.decoders.slice(FIELD.scan + 1, FIELD.program),
  (reader: Reader): Query => ({ kind: 'program', program: readProgram(reader) })
]
const resultDecoders = [
  undefined,
  (reader: Reader): QueryResult => ({ kind: 'transaction', result: readStoreResult(reader) }),
  readScanResult,
  ...infrequentQueryResultCodec.kinds.decoders.slice(FIELD.scan + 1, FIELD.program),
  (reader: Reader): QueryResult => ({ kind: 'program', result: readStoreResult(reader) })
]

/**
 * Decodes a query. Like the decoder of results, it returns undefined for a kind that only a newer version knows.
 * @throws {DecodeError}
 */
export const readQuery = (reader: Reader): Query | undefined => decodeOneof<Query>(queryDecoders, reader)
export const readQueryResult = (reader: Reader): QueryResult | undefined =>
  decodeOneof<QueryResult>(resultDecoders, reader)
