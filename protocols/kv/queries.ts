/**
 * Reads other than a plain get. To add a kind: extend both types, give it the same field number in both codecs, and
 * answer it in `Queries` of src/node.
 */
import type { BucketRange, Reader, Revision, Writer } from '../types/index.js'
import { readUints, revisionFrom } from '../fields.js'
import { decodeOneof } from '../frames.js'
import { bucketRangeFrom } from './changes.js'
import {
  HELD_OVERHEAD_BYTES_MAX,
  readHeldQuery,
  readHeldResult,
  readHoldResult,
  writeHeldQuery,
  writeHeldResult,
  writeHoldResult
} from './held-snapshots.js'
import type { HeldQuery, HeldResult, HoldResult } from './held-snapshots.js'
import { readStoreResult, resultSizeGuess, writeStoreResult } from './result-codec.js'
import {
  readCountQuery,
  readCountResult,
  readPlaceQuery,
  readPlaceResult,
  readScanQuery,
  readScanResult,
  SCAN_OVERHEAD_BYTES_MAX,
  scanQuerySizeGuess,
  scanResultSizeGuess,
  writeCountQuery,
  writeCountResult,
  writePlaceQuery,
  writePlaceResult,
  writeScanQuery,
  writeScanResult
} from './scans.js'
import type { CountQuery, CountResult, PlaceQuery, PlaceResult, ScanQuery, ScanResult } from './scans.js'
import { readTransaction, transactionSizeGuess, writeTransaction } from './transaction-codec.js'
import type { StoreResult, Transaction } from './transaction.js'

export type Query =
  /** A transaction that only reads. */
  | { readonly kind: 'transaction'; readonly transaction: Transaction }
  | ScanQuery
  | CountQuery
  | PlaceQuery
  /** The partition's buckets and its newest revision, from which a watch begins. */
  | { readonly kind: 'head' }
  /** Keeps the partition's present state for a backup. */
  | { readonly kind: 'hold' }
  | HeldQuery

/** The answer to the query of the same kind. */
export type QueryResult =
  | { readonly kind: 'transaction'; readonly result: StoreResult }
  | ScanResult
  | CountResult
  | PlaceResult
  | HoldResult
  | HeldResult
  | { readonly kind: 'head'; readonly range: BucketRange; readonly revision: Revision }

const fieldByKind = {
  transaction: 1,
  scan: 2,
  count: 3,
  place: 4,
  head: 5,
  hold: 6,
  held: 7
} as const satisfies Record<Query['kind'], number>

/** An upper bound on a query's encoded size, in bytes. */
export function querySizeGuess(query: Query): number {
  switch (query.kind) {
    case 'transaction':
      return 8 + transactionSizeGuess(query.transaction)
    case 'scan':
      return scanQuerySizeGuess(query)
    case 'count':
    case 'place':
      return SCAN_OVERHEAD_BYTES_MAX
    case 'held':
      return HELD_OVERHEAD_BYTES_MAX + query.cursor.length
    case 'hold':
    case 'head':
      return 8
  }
}

export function queryResultSizeGuess(result: QueryResult): number {
  switch (result.kind) {
    case 'transaction':
      return 8 + resultSizeGuess(result.result)
    case 'scan':
      return scanResultSizeGuess(result)
    case 'count':
      return SCAN_OVERHEAD_BYTES_MAX
    case 'place':
      return SCAN_OVERHEAD_BYTES_MAX + (result.after?.length ?? 0)
    case 'head':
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
  const inner = writer.begin(fieldByKind[query.kind], size)
  switch (query.kind) {
    case 'transaction':
      writeTransaction(writer, query.transaction)
      break
    case 'scan':
      writeScanQuery(writer, query)
      break
    case 'count':
      writeCountQuery(writer, query)
      break
    case 'place':
      writePlaceQuery(writer, query)
      break
    case 'held':
      writeHeldQuery(writer, query)
      break
    case 'hold':
    case 'head':
      break
  }
  writer.end(inner).end(outer)
}

export function writeQueryResult(writer: Writer, field: number, result: QueryResult): void {
  const size = queryResultSizeGuess(result)
  const outer = writer.begin(field, size)
  const inner = writer.begin(fieldByKind[result.kind], size)
  switch (result.kind) {
    case 'transaction':
      writeStoreResult(writer, result.result)
      break
    case 'scan':
      writeScanResult(writer, result)
      break
    case 'count':
      writeCountResult(writer, result)
      break
    case 'place':
      writePlaceResult(writer, result)
      break
    case 'hold':
      writeHoldResult(writer, result)
      break
    case 'held':
      writeHeldResult(writer, result)
      break
    case 'head':
      writer.uint(1, result.range.first).uint(2, result.range.last).uint(3, result.revision)
      break
  }
  writer.end(inner).end(outer)
}

function readHeadQuery(reader: Reader): Query {
  readUints('HeadQuery', reader, 0)
  return { kind: 'head' }
}

function readHoldQuery(reader: Reader): Query {
  readUints('HoldQuery', reader, 0)
  return { kind: 'hold' }
}

function readHead(reader: Reader): QueryResult {
  const [first, last, revision] = readUints('Head', reader, 3)
  return { kind: 'head', range: bucketRangeFrom(first, last), revision: revisionFrom(revision) }
}

/** The decoders, by field number. */
const queryDecoders: ReadonlyArray<((reader: Reader) => Query) | undefined> = [
  undefined,
  (reader: Reader): Query => ({ kind: 'transaction', transaction: readTransaction(reader) }),
  readScanQuery,
  readCountQuery,
  readPlaceQuery,
  readHeadQuery,
  readHoldQuery,
  readHeldQuery
]
const resultDecoders: ReadonlyArray<((reader: Reader) => QueryResult) | undefined> = [
  undefined,
  (reader: Reader): QueryResult => ({ kind: 'transaction', result: readStoreResult(reader) }),
  readScanResult,
  readCountResult,
  readPlaceResult,
  readHead,
  readHoldResult,
  readHeldResult
]

/** Both return undefined for a kind that only a newer version knows. @throws {DecodeError} */
export const readQuery = (reader: Reader): Query | undefined => decodeOneof(queryDecoders, reader)
export const readQueryResult = (reader: Reader): QueryResult | undefined => decodeOneof(resultDecoders, reader)
