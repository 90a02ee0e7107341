/** Reads other than a plain get. To add a kind: extend both types, give it the same field number in both codecs, and answer it in `Queries` of src/node. */
import type { Reader, Writer } from '../types/index.js'
import { decodeOneof } from '../frames.js'
import { readStoreResult, resultSizeGuess, writeStoreResult } from './result-codec.js'
import { readTransaction, transactionSizeGuess, writeTransaction } from './transaction-codec.js'
import type { StoreResult, Transaction } from './transaction.js'

export type Query =
  /** A transaction that only reads. */
  | { readonly kind: 'transaction', readonly transaction: Transaction }

/** The answer to the query of the same kind. */
export type QueryResult =
  | { readonly kind: 'transaction', readonly result: StoreResult }

const fieldByKind = { transaction: 1 } as const satisfies Record<Query['kind'], number>

/** An upper bound on a query's encoded size, in bytes. */
export function querySizeGuess (query: Query): number {
  switch (query.kind) {
    case 'transaction': return 8 + transactionSizeGuess(query.transaction)
  }
}

export function queryResultSizeGuess (result: QueryResult): number {
  switch (result.kind) {
    case 'transaction': return 8 + resultSizeGuess(result.result)
  }
}

export function writeQuery (writer: Writer, field: number, query: Query): void {
  const size = querySizeGuess(query)
  const outer = writer.begin(field, size)
  const inner = writer.begin(fieldByKind[query.kind], size)
  switch (query.kind) {
    case 'transaction': writeTransaction(writer, query.transaction); break
  }
  writer.end(inner).end(outer)
}

export function writeQueryResult (writer: Writer, field: number, result: QueryResult): void {
  const size = queryResultSizeGuess(result)
  const outer = writer.begin(field, size)
  const inner = writer.begin(fieldByKind[result.kind], size)
  switch (result.kind) {
    case 'transaction': writeStoreResult(writer, result.result); break
  }
  writer.end(inner).end(outer)
}

/** The decoders, by field number. */
const queryDecoders = [
  undefined,
  (reader: Reader): Query => ({ kind: 'transaction', transaction: readTransaction(reader) })
]
const resultDecoders = [
  undefined,
  (reader: Reader): QueryResult => ({ kind: 'transaction', result: readStoreResult(reader) })
]

/** Both return undefined for a kind that only a newer version knows. @throws {DecodeError} */
export const readQuery = (reader: Reader): Query | undefined => decodeOneof(queryDecoders, reader)
export const readQueryResult = (reader: Reader): QueryResult | undefined => decodeOneof(resultDecoders, reader)
