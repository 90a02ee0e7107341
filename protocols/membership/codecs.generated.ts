// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import type { ClockReading, Digest, MemberHealth, MemberVersion } from './types.generated.js'
import { DIGEST_VERSION_COUNT_MAX } from './limits.js'
import { FORMATS } from '../formats.js'
import { bool, enumeration, message, text, uint } from '../table-codec.js'

export const clockReadingCodec = message<ClockReading>('clock reading', {
  fields: [
    { number: 1, name: 'requestedMs', codec: uint() },
    { number: 2, name: 'clockMs', codec: uint() },
    { number: 3, name: 'estimateMs', codec: uint(), absent: 'omitted', zeroIsNone: true }
  ]
})

export const memberHealthCodec = enumeration<MemberHealth>({ alive: 1, suspect: 2, dead: 3, left: 4 })

export const memberVersionCodec = message<MemberVersion>('member version', {
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'generation', codec: uint() },
    { number: 3, name: 'incarnation', codec: uint() },
    { number: 4, name: 'health', codec: memberHealthCodec }
  ]
})

export const digestCodec = message<Digest>('digest', {
  kind: 'digest',
  fields: [
    { number: 1, name: 'reply', codec: bool },
    {
      number: 2,
      name: 'listed',
      codec: memberVersionCodec,
      list: 'repeated',
      countMax: DIGEST_VERSION_COUNT_MAX,
      newer: 'skip-item'
    },
    {
      number: 3,
      name: 'remembered',
      codec: memberVersionCodec,
      list: 'repeated',
      countMax: DIGEST_VERSION_COUNT_MAX,
      newer: 'skip-item'
    }
  ]
})
