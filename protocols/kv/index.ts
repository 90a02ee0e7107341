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
export { commandSizeGuess, decodeCommandEntry, encodeCommandEntry, writeValueBytes } from './commands.js'
export type { Command, CommandEntry, LoggedWrite, OriginCommands, Removal, WriteOperation } from './commands.js'
export { HELD_CURSOR_BYTES_MAX, type HeldQuery, type HeldResult, type HoldResult } from './held-snapshots.js'
export { INQUIRY_ID_COUNT_MAX, type InquiryMessage } from './inquiries.js'
export * from './limits.js'
export * from './messages.js'
export * from './operations.js'
export { querySizeGuess, queryResultSizeGuess, type Query, type QueryResult } from './queries.js'
export { decodeStoreResult, encodeStoreResult, resultValueBytes } from './result-codec.js'
export * from './saved-keys.js'
export { foundBytes, foundKey } from './scans.js'
export type {
  CountQuery,
  CountResult,
  FoundKey,
  KeySpan,
  PlaceQuery,
  PlaceResult,
  ScanQuery,
  ScanResult
} from './scans.js'
export { decodeSliceCommand, encodeSliceCommand } from './slice-command.js'
export * from './stored-value.js'
export type { ReplicaTrace } from './trace.js'
export * from './transaction.js'
export { encodeTransaction } from './transaction-codec.js'
export { readWatchedRanges, writeWatchedRanges } from './watch-messages.js'
export type { PullAnswer, PullRefusal, PullRequest, WatchedRange, WatchMessage } from './watch-messages.js'
