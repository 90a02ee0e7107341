/**
 * The format of a node's database: its keys and records. Every record has a CRC over its key and its payload:
 * `withChecksum` adds it, and `verifiedPayload` checks it. The code that encodes payloads is in protocols/ for log
 * entries, hard states and cluster maps, in src/core/kv for sessions, and in this folder for all other records.
 * `protocols/disk/disk.proto` is the schema of the metadata records.
 */
export { crc32, crc32OfPart } from './crc32.js'
export * from './key-layout.js'
export * from './history-records.js'
export { describeKey, parseDataKey, parseMetaKey, sequenceOf, type DataKey, type MetaKey } from './key-parser.js'
export {
  KNOWN_ADDRESS_COUNT_MAX,
  type BootstrapRecord,
  type DraftRecord,
  type InstallingRecord,
  type KnownPeerRecord,
  type LogStartRecord,
  type NodeRecord,
  type RetiredRecord
} from '../../../protocols/disk/index.js'
export * from './node-records.js'
export * from './replica-records.js'
export { decodeScrubMarks, encodeScrubMarks, SCRUB_MARK_COUNT } from './scrub-record.js'
export { decodeDraft, decodeSides, encodeDraft, encodeSides, sideRuns } from './side-records.js'
export { computeChecksum, verifiedPayload, withChecksum } from './checksum.js'
export { LARGE_VALUE_BYTES, decodeWithChecksum, encodeInParts, encodeWithChecksum } from './record-codec.js'
export * from './value-record.js'
