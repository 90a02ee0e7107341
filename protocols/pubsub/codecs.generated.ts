// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import { BATCH_ITEM_COUNT_MAX, PAYLOAD_BYTES_MAX, SUBSCRIPTION_COUNT_MAX, TOPIC_NAME_BYTES_MAX } from './limits.js'
import type {
  ChannelPublication,
  Gap,
  GuestChange,
  LinkItem,
  NameSpace,
  PubSubFrame,
  ShardPublication,
  TableEnd,
  TopicChange
} from './types.generated.js'
import { FORMATS } from '../formats.js'
import { bool, bytes, enumeration, message, oneof, text, uint } from '../table-codec.js'

export const channelPublicationCodec = message<ChannelPublication>('channel publication', {
  kind: 'channel',
  fields: [
    { number: 1, name: 'channel', codec: bytes({ max: TOPIC_NAME_BYTES_MAX, view: true }) },
    { number: 2, name: 'payload', codec: bytes({ max: PAYLOAD_BYTES_MAX, view: true }) }
  ]
})

export const shardPublicationCodec = message<ShardPublication>('shard publication', {
  kind: 'shard',
  fields: [
    { number: 1, name: 'channel', codec: bytes({ max: TOPIC_NAME_BYTES_MAX, view: true }) },
    { number: 2, name: 'payload', codec: bytes({ max: PAYLOAD_BYTES_MAX, view: true }) }
  ]
})

export const nameSpaceCodec = enumeration<NameSpace>({ channel: 1, pattern: 2, shard: 3 })

export const topicChangeCodec = message<TopicChange>('topic change', {
  kind: 'topic',
  fields: [
    { number: 1, name: 'space', codec: nameSpaceCodec },
    { number: 2, name: 'name', codec: bytes({ max: TOPIC_NAME_BYTES_MAX, view: true }) },
    { number: 3, name: 'subscriberCount', codec: uint({ max: SUBSCRIPTION_COUNT_MAX }) }
  ]
})

export const guestChangeCodec = message<GuestChange>('guest change', {
  kind: 'guest',
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'isConnected', codec: bool }
  ]
})

export const tableEndCodec = message<TableEnd>('table end', { kind: 'table-end', fields: [] })

export const gapCodec = message<Gap>('gap', { kind: 'gap', fields: [] })

export const linkItemCodec = oneof<LinkItem>('link item', [
  { number: 1, kind: 'channel', codec: channelPublicationCodec },
  { number: 2, kind: 'shard', codec: shardPublicationCodec },
  { number: 3, kind: 'topic', codec: topicChangeCodec },
  { number: 4, kind: 'guest', codec: guestChangeCodec },
  { number: 5, kind: 'table-end', codec: tableEndCodec },
  { number: 6, kind: 'gap', codec: gapCodec }
])

export const pubSubFrameCodec = message<PubSubFrame>('pub sub frame', {
  fields: [
    { number: 1, name: 'session', codec: uint({ min: 1 }) },
    { number: 2, name: 'revokedEpoch', codec: uint(), absent: 'zero' },
    { number: 3, name: 'peerSession', codec: uint(), absent: 'zero' },
    { number: 4, name: 'receivedCount', codec: uint(), absent: 'zero' },
    { number: 5, name: 'sentCount', codec: uint(), absent: 'zero' },
    { number: 6, name: 'round', codec: uint({ min: 1 }) },
    { number: 7, name: 'lostRound', codec: uint(), absent: 'zero' },
    { number: 8, name: 'isUrgent', codec: bool, absent: 'zero' },
    {
      number: 9,
      name: 'items',
      codec: linkItemCodec,
      list: 'repeated',
      countMax: BATCH_ITEM_COUNT_MAX,
      newer: 'reject'
    },
    { number: 10, name: 'to', codec: text(FORMATS.PeerId), absent: 'undefined' },
    { number: 11, name: 'from', codec: text(FORMATS.PeerId), absent: 'undefined' },
    { number: 12, name: 'hasNeverPublished', codec: bool, absent: 'zero' }
  ]
})
