// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import type {
  AwaitedKey,
  CountQuery,
  CountResult,
  EncodedHoldResult,
  EntriesReply,
  EntriesRequest,
  HeadQuery,
  HeadResult,
  HeldQuery,
  HeldResult,
  HoldQuery,
  InfrequentQuery,
  InfrequentQueryResult,
  KeepHistory,
  PlaceQuery,
  PlaceResult,
  PullRejected,
  PullRejection,
  PullRequest,
  Pulled,
  RecordsReply,
  RecordsRequest,
  ReplicaPosition,
  ReplicaRecord,
  ReplicaTrace,
  RequestIds,
  SideMessage,
  SliceAbsorb,
  SliceCommand,
  SliceSeal,
  SliceSplit,
  WaitQuery,
  WaitResult,
  WantedRecord,
  WatchedRange
} from './types.generated.js'
import { BUCKET_COUNT } from '../types/index.js'
import {
  DATABASE_MAX,
  HELD_CURSOR_BYTES_MAX,
  INQUIRY_ID_COUNT_MAX,
  KEY_SIZE_BYTES_MAX,
  KV_FRAME_SIZE_BYTES_MAX,
  RECORD_KEY_SIZE_BYTES_MAX,
  RECORD_SIZE_BYTES_MAX,
  REPAIR_RECORD_COUNT_MAX,
  SCAN_BYTES_MAX,
  WAIT_KEY_COUNT_MAX
} from './limits.js'
import { FORMATS } from '../formats.js'
import { bool, bytes, checked, converted, enumeration, message, oneof, text, uint } from '../table-codec.js'
import { changeSpanCodec } from './changes.js'
import { holdResultConversion, validateNeighbour, validatePull } from './rules.js'

export const pullRequestCodec = checked(
  message<PullRequest>('pull request', {
    kind: 'pull',
    groups: [{ ...FORMATS.BucketRange, name: 'range' }],
    fields: [
      { number: 1, name: 'id', codec: uint() },
      { number: 2, name: 'recoveryCount', codec: uint() },
      { number: 3, name: 'bucket', codec: uint(FORMATS.Bucket) },
      { number: 4, name: 'after', codec: uint() },
      { number: 5, name: 'mayWait', codec: bool },
      { number: 6, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
      { number: 7, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) }
    ]
  }),
  validatePull
)

export const pulledCodec = message<Pulled>('pulled', {
  kind: 'pulled',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'span', codec: changeSpanCodec }
  ]
})

export const pullRejectionCodec = enumeration<PullRejection>({ forgotten: 1, masterless: 2, elsewhere: 3 })

export const pullRejectedCodec = message<PullRejected>('pull rejected', {
  kind: 'pull-rejected',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'reason', codec: pullRejectionCodec }
  ]
})

export const watchedRangeCodec = message<WatchedRange>('watched range', {
  groups: [{ ...FORMATS.BucketRange, name: 'range' }],
  fields: [
    { number: 1, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 2, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 3, name: 'forMs', codec: uint() }
  ]
})

export const keepHistoryCodec = message<KeepHistory>('keep history', {
  kind: 'keep-history',
  fields: [{ number: 1, name: 'watched', codec: watchedRangeCodec, list: 'repeated', countMax: BUCKET_COUNT }]
})

export const requestIdsCodec = message<RequestIds>('request ids', {
  fields: [{ number: 1, name: 'ids', codec: uint(), list: 'packed', countMax: INQUIRY_ID_COUNT_MAX, absent: 'zero' }]
})

export const wantedRecordCodec = message<WantedRecord>('wanted record', {
  fields: [
    { number: 1, name: 'bucket', codec: uint(FORMATS.Bucket) },
    { number: 2, name: 'key', codec: bytes({ max: RECORD_KEY_SIZE_BYTES_MAX }) }
  ]
})

export const recordsRequestCodec = message<RecordsRequest>('records request', {
  kind: 'records-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'records', codec: wantedRecordCodec, list: 'repeated', countMax: REPAIR_RECORD_COUNT_MAX }
  ]
})

export const replicaPositionCodec = message<ReplicaPosition>('replica position', {
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'index', codec: uint() },
    { number: 3, name: 'term', codec: uint() }
  ]
})

export const replicaRecordCodec = message<ReplicaRecord>('replica record', {
  fields: [
    { number: 1, name: 'bucket', codec: uint(FORMATS.Bucket) },
    { number: 2, name: 'key', codec: bytes({ max: RECORD_KEY_SIZE_BYTES_MAX }) },
    { number: 3, name: 'record', codec: bytes({ max: RECORD_SIZE_BYTES_MAX, view: true }), absent: 'undefined' },
    { number: 4, name: 'isAbsent', codec: bool, absent: 'zero' },
    { number: 5, name: 'older', codec: bytes({ max: RECORD_SIZE_BYTES_MAX, view: true }), absent: 'undefined' },
    { number: 6, name: 'position', codec: replicaPositionCodec, absent: 'undefined' }
  ]
})

export const recordsReplyCodec = message<RecordsReply>('records reply', {
  kind: 'records-reply',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'records', codec: replicaRecordCodec, list: 'repeated', countMax: REPAIR_RECORD_COUNT_MAX }
  ]
})

export const entriesRequestCodec = message<EntriesRequest>('entries request', {
  kind: 'entries-request',
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'index', codec: uint() }
  ]
})

export const entriesReplyCodec = message<EntriesReply>('entries reply', {
  kind: 'entries-reply',
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'entries', codec: bytes({ max: KV_FRAME_SIZE_BYTES_MAX, view: true }) },
    { number: 3, name: 'isIntact', codec: bool, absent: 'zero' }
  ]
})

export const sideMessageCodec = oneof<SideMessage>('side message', [
  { number: 12, kind: 'pull', codec: pullRequestCodec },
  { number: 13, kind: 'pulled', codec: pulledCodec },
  { number: 14, kind: 'pull-rejected', codec: pullRejectedCodec },
  { number: 15, kind: 'keep-history', codec: keepHistoryCodec },
  { number: 16, kind: 'inquiry', codec: requestIdsCodec },
  { number: 17, kind: 'inquiry-reply', codec: requestIdsCodec },
  { number: 18, kind: 'records-request', codec: recordsRequestCodec },
  { number: 19, kind: 'records-reply', codec: recordsReplyCodec },
  { number: 20, kind: 'entries-request', codec: entriesRequestCodec },
  { number: 21, kind: 'entries-reply', codec: entriesReplyCodec }
])

export const replicaTraceCodec = message<ReplicaTrace>('replica trace', {
  fields: [
    { number: 1, name: 'micros', codec: uint() },
    { number: 2, name: 'term', codec: uint() },
    { number: 3, name: 'master', codec: uint(FORMATS.MemberId), zeroIsNone: true },
    { number: 4, name: 'acknowledgements', codec: uint() },
    { number: 5, name: 'voters', codec: uint() }
  ]
})

export const countQueryCodec = message<CountQuery>('count query', {
  kind: 'count',
  groups: [{ ...FORMATS.BucketRange, name: 'buckets' }],
  fields: [
    { number: 1, name: 'database', codec: uint({ max: DATABASE_MAX }) },
    { number: 2, group: 'buckets', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 3, group: 'buckets', name: 'last', codec: uint(FORMATS.Bucket) }
  ]
})

export const placeQueryCodec = message<PlaceQuery>('place query', {
  kind: 'place',
  fields: [
    { number: 1, name: 'bucket', codec: uint(FORMATS.Bucket) },
    { number: 2, name: 'subject', codec: uint() },
    { number: 3, name: 'place', codec: uint() }
  ]
})

export const headQueryCodec = message<HeadQuery>('head query', { kind: 'head', fields: [] })

export const holdQueryCodec = message<HoldQuery>('hold query', { kind: 'hold', fields: [] })

export const heldQueryCodec = message<HeldQuery>('held query', {
  kind: 'held',
  groups: [{ ...FORMATS.BucketRange, name: 'buckets' }],
  fields: [
    { number: 1, name: 'exportNumber', codec: uint() },
    { number: 2, name: 'isRelease', codec: bool },
    { number: 3, name: 'cursor', codec: bytes({ max: HELD_CURSOR_BYTES_MAX, view: true }) },
    { number: 4, group: 'buckets', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 5, group: 'buckets', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 6, name: 'database', codec: uint({ max: DATABASE_MAX }), absent: 'undefined' },
    { number: 7, name: 'prefix', codec: bytes({ max: KEY_SIZE_BYTES_MAX, view: true }) }
  ]
})

export const awaitedKeyCodec = message<AwaitedKey>('awaited key', {
  fields: [{ number: 1, name: 'key', codec: bytes({ min: 1, max: KEY_SIZE_BYTES_MAX }) }]
})

export const waitQueryCodec = message<WaitQuery>('wait query', {
  kind: 'wait',
  fields: [
    { number: 1, name: 'database', codec: uint({ max: DATABASE_MAX }) },
    { number: 2, name: 'keys', codec: awaitedKeyCodec, list: 'repeated', countMax: WAIT_KEY_COUNT_MAX },
    { number: 3, name: 'typeTag', codec: uint() },
    { number: 4, name: 'after', codec: uint(), absent: 'undefined' },
    { number: 5, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 6, name: 'ticket', codec: uint() },
    { number: 7, name: 'arrivedBeforeMs', codec: uint() },
    { number: 8, name: 'endsBeforeMs', codec: uint() },
    { number: 9, name: 'isRenewed', codec: bool }
  ]
})

export const infrequentQueryCodec = oneof<InfrequentQuery>('infrequent query', [
  { number: 3, kind: 'count', codec: countQueryCodec },
  { number: 4, kind: 'place', codec: placeQueryCodec },
  { number: 5, kind: 'head', codec: headQueryCodec },
  { number: 6, kind: 'hold', codec: holdQueryCodec },
  { number: 7, kind: 'held', codec: heldQueryCodec },
  { number: 8, kind: 'wait', codec: waitQueryCodec }
])

export const countResultCodec = message<CountResult>('count result', {
  kind: 'count',
  fields: [
    { number: 1, name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 2, name: 'keyCount', codec: uint() },
    { number: 3, name: 'sizeBytes', codec: uint() }
  ]
})

export const placeResultCodec = message<PlaceResult>('place result', {
  kind: 'place',
  fields: [
    { number: 1, name: 'after', codec: bytes({ min: 1, max: KEY_SIZE_BYTES_MAX, view: true }), absent: 'undefined' }
  ]
})

export const headResultCodec = message<HeadResult>('head result', {
  kind: 'head',
  groups: [{ ...FORMATS.BucketRange, name: 'range' }],
  fields: [
    { number: 1, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 2, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 3, name: 'revision', codec: uint() }
  ]
})

export const holdResultCodec = converted(
  message<EncodedHoldResult>('hold result', {
    kind: 'hold',
    groups: [{ ...FORMATS.BucketRange, name: 'buckets' }],
    fields: [
      { number: 1, name: 'member', codec: uint() },
      { number: 2, name: 'exportNumber', codec: uint() },
      { number: 3, group: 'buckets', name: 'first', codec: uint(FORMATS.Bucket) },
      { number: 4, group: 'buckets', name: 'last', codec: uint(FORMATS.Bucket) },
      { number: 5, name: 'partition', codec: uint() },
      { number: 6, name: 'index', codec: uint() },
      { number: 7, name: 'revision', codec: uint() },
      { number: 8, name: 'timeMs', codec: uint() },
      { number: 9, name: 'keyCount', codec: uint() },
      { number: 10, name: 'databases', codec: bytes({ max: 2 * (DATABASE_MAX + 1) }) }
    ]
  }),
  holdResultConversion
)

export const heldResultCodec = message<HeldResult>('held result', {
  kind: 'held',
  fields: [
    { number: 1, name: 'checksum', codec: uint() },
    { number: 2, name: 'keys', codec: bytes({ max: SCAN_BYTES_MAX, view: true }) },
    { number: 3, name: 'cursor', codec: bytes({ max: HELD_CURSOR_BYTES_MAX, view: true }), absent: 'undefined' }
  ]
})

export const waitResultCodec = message<WaitResult>('wait result', {
  kind: 'wait',
  fields: [{ number: 1, name: 'isReady', codec: bool }]
})

export const infrequentQueryResultCodec = oneof<InfrequentQueryResult>('infrequent query result', [
  { number: 3, kind: 'count', codec: countResultCodec },
  { number: 4, kind: 'place', codec: placeResultCodec },
  { number: 5, kind: 'head', codec: headResultCodec },
  { number: 6, kind: 'hold', codec: holdResultCodec },
  { number: 7, kind: 'held', codec: heldResultCodec },
  { number: 8, kind: 'wait', codec: waitResultCodec }
])

export const sliceSplitCodec = checked(
  message<SliceSplit>('slice split', {
    kind: 'split',
    fields: [
      { number: 1, name: 'mapEpoch', codec: uint({ min: 1 }) },
      { number: 2, name: 'at', codec: uint({ ...FORMATS.Bucket, min: 1 }) },
      { number: 3, name: 'right', codec: uint(FORMATS.PartitionId) },
      { number: 4, name: 'master', codec: uint(FORMATS.MemberId) }
    ]
  }),
  validateNeighbour
)

export const sliceSealCodec = message<SliceSeal>('slice seal', {
  fields: [
    { number: 1, name: 'mapEpoch', codec: uint({ min: 1 }) },
    { number: 2, name: 'seal', codec: uint({ min: 1 }) }
  ]
})

export const sliceAbsorbCodec = checked(
  message<SliceAbsorb>('slice absorb', {
    kind: 'absorb',
    fields: [
      { number: 1, name: 'mapEpoch', codec: uint({ min: 1 }) },
      { number: 2, name: 'right', codec: uint(FORMATS.PartitionId) },
      { number: 3, name: 'seal', codec: uint({ min: 1 }) },
      { number: 4, name: 'last', codec: uint({ ...FORMATS.Bucket, min: 1 }) },
      { number: 5, name: 'index', codec: uint({ min: 1 }) },
      { number: 6, name: 'term', codec: uint({ min: 1 }) }
    ]
  }),
  validateNeighbour
)

export const sliceCommandCodec = oneof<SliceCommand>('slice command', [
  { number: 1, kind: 'split', codec: sliceSplitCodec },
  { number: 2, kind: 'seal', codec: sliceSealCodec },
  { number: 3, kind: 'unseal', codec: sliceSealCodec },
  { number: 4, kind: 'absorb', codec: sliceAbsorbCodec }
])
