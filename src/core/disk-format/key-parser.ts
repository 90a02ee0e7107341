import {
  BUCKET_COUNT,
  DecodeError,
  decodeUtf8,
  isPeerId,
  toBucket,
  toLogIndex,
  toPartitionId,
  toPeerId,
  type Bucket,
  type LogIndex,
  type PartitionId,
  type PeerId
} from '../../base/index.ts'
import { DATA_KEY_OVERHEAD_BYTES, KEY_PREFIX, isDataKey } from './key-layout.ts'

type SingleKind =
  | 'node'
  | 'batch'
  | 'bootstrap'
  | 'map'
  | 'system-map'
  | 'sides'
  | 'cluster-version'
  | 'watched'
  | 'scrub'
type PartitionKind = 'hard-state' | 'log-start' | 'replica-state' | 'installing' | 'retired' | 'draft'

/** A parsed storage key of a metadata record, that is, of anything except client data. */
export type MetaKey =
  | { readonly kind: SingleKind }
  | { readonly kind: 'history-label'; readonly sequence: number }
  | { readonly kind: 'peer'; readonly peer: PeerId }
  | { readonly kind: PartitionKind; readonly partition: PartitionId }
  | { readonly kind: 'log'; readonly partition: PartitionId; readonly firstIndex: LogIndex }
  | { readonly kind: 'session'; readonly partition: PartitionId; readonly peer: PeerId }

/** A client's key and its hash bucket. `key` is a view into the storage key's bytes, not a copy. */
export interface DataKey {
  readonly bucket: Bucket
  readonly key: Uint8Array
}

const SINGLE_KINDS = new Map<number, SingleKind>([
  [KEY_PREFIX.node, 'node'],
  [KEY_PREFIX.batch, 'batch'],
  [KEY_PREFIX.bootstrap, 'bootstrap'],
  [KEY_PREFIX.map, 'map'],
  [KEY_PREFIX.systemMap, 'system-map'],
  [KEY_PREFIX.sides, 'sides'],
  [KEY_PREFIX.clusterVersion, 'cluster-version'],
  [KEY_PREFIX.scrub, 'scrub'],
  [KEY_PREFIX.watched, 'watched']
])

const PARTITION_KINDS = new Map<number, PartitionKind>([
  [KEY_PREFIX.hardState, 'hard-state'],
  [KEY_PREFIX.logStart, 'log-start'],
  [KEY_PREFIX.replicaState, 'replica-state'],
  [KEY_PREFIX.installing, 'installing'],
  [KEY_PREFIX.retired, 'retired'],
  [KEY_PREFIX.draft, 'draft']
])

/** Checks and parses a key from the disk. @throws {DecodeError} if this version does not write such keys */
export function parseMetaKey(key: Uint8Array): MetaKey {
  const prefix = key[0] ?? -1
  const singleKind = SINGLE_KINDS.get(prefix)
  if (singleKind !== undefined && key.length === 1) return { kind: singleKind }
  const partitionKind = PARTITION_KINDS.get(prefix)
  if (partitionKind !== undefined && key.length === 5) return { kind: partitionKind, partition: partitionAt(key) }
  if (prefix === KEY_PREFIX.peer) return { kind: 'peer', peer: peerAt(key, 1) }
  if (prefix === KEY_PREFIX.log && key.length === 13)
    return { kind: 'log', partition: partitionAt(key), firstIndex: toLogIndex(counterAt(key, 5)) }
  if (prefix === KEY_PREFIX.historyLabel && key.length === 9)
    return { kind: 'history-label', sequence: counterAt(key, 1) }
  if (prefix === KEY_PREFIX.session && key.length > 5)
    return { kind: 'session', partition: partitionAt(key), peer: peerAt(key, 5) }
  throw malformed(key)
}

/** Checks and parses a data key from the disk or a snapshot. @throws {DecodeError} if it is not a data key */
export function parseDataKey(key: Uint8Array): DataKey {
  return { bucket: bucketOfDataKey(key), key: key.subarray(DATA_KEY_OVERHEAD_BYTES) }
}

export const sequenceOf = (key: Uint8Array): number => counterAt(key, 1)

/** A key in readable form, for errors and logs. Never throws. */
export function describeKey(key: Uint8Array): string {
  try {
    if (isDataKey(key)) {
      const data = parseDataKey(key)
      return `data (bucket ${data.bucket}, key ${JSON.stringify(Buffer.from(data.key).toString('utf8'))})`
    }
    if (key[0] === KEY_PREFIX.historyChanges && key.length === 9)
      return `history-changes (sequence ${counterAt(key, 1)})`
    if (key[0] === KEY_PREFIX.checkpoint && key.length === 1) return 'checkpoint'
    if (key[0] === KEY_PREFIX.referrers && key.length === 13) return `referrers (segment ${viewOf(key).getUint32(1)})`
    const { kind, ...details } = parseMetaKey(key)
    const text = Object.entries(details)
      .map(([name, value]) => `${name} ${value}`)
      .join(', ')
    return text === '' ? kind : `${kind} (${text})`
  } catch (error) {
    if (error instanceof DecodeError) return `unknown key ${Buffer.from(key.subarray(0, 64)).toString('hex')}`
    throw error
  }
}

const malformed = (key: Uint8Array): DecodeError =>
  new DecodeError(`not a key of this format: ${Buffer.from(key.subarray(0, 64)).toString('hex')}`)

const viewOf = (key: Uint8Array): DataView => new DataView(key.buffer, key.byteOffset, key.byteLength)
const partitionAt = (key: Uint8Array): PartitionId => toPartitionId(viewOf(key).getUint32(1))

/** Like `parseDataKey`, without the cost of a view. */
export function bucketOfDataKey(key: Uint8Array): Bucket {
  const number = (key[1]! << 8) | key[2]!
  if (!isDataKey(key) || key.length <= DATA_KEY_OVERHEAD_BYTES || number >= BUCKET_COUNT) throw malformed(key)
  return toBucket(number)
}

function counterAt(key: Uint8Array, offset: number): number {
  const view = viewOf(key)
  const counter = view.getUint32(offset) * 0x100000000 + view.getUint32(offset + 4)
  if (!Number.isSafeInteger(counter)) throw malformed(key)
  return counter
}

function peerAt(key: Uint8Array, offset: number): PeerId {
  const text = decodeUtf8(key.subarray(offset))
  if (!isPeerId(text)) throw malformed(key)
  return toPeerId(text)
}
