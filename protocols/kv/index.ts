export * from './blocks.js'
export {
  bucketRangeFrom,
  changeBytes,
  readChangeSpan,
  spanBytes,
  writeChangeSpan,
  type Change,
  type ChangeSpan
} from './changes.js'
export * from './codec.js'
export { createCommand, commandSizeGuess, decodeCommandEntry, encodeCommandEntry, writeValueBytes } from './commands.js'
export type {
  Command,
  CommandEntry,
  Comparing,
  LoggedWrite,
  OriginCommands,
  Removal,
  WriteOperation
} from './commands.js'
export * from './limits.js'
export * from './messages.js'
export * from './operations.js'
export { decodeProgramOutput, encodeProgramOutput } from './program-codec.js'
export * from './programs.js'
export { querySizeGuess, queryResultSizeGuess, type Query, type QueryResult } from './queries.js'
export { decodeStoreResult, encodeStoreResult, resultValueBytes } from './result-codec.js'
export * from './saved-keys.js'
export * from './saved-parts.js'
export { foundBytes, foundCollection, foundKeyWithSize, foundKey } from './scans.js'
export type { FoundKey, KeySpan, ScanQuery, ScanResult } from './scans.js'
export * from './stored-value.js'
export * from './transaction.js'
export { encodeTransaction } from './transaction-codec.js'
