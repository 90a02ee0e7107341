// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import type { ClockReading } from './types.generated.js'
import { message, uint } from '../table-codec.js'

export const clockReadingCodec = message<ClockReading>('clock reading', {
  fields: [
    { number: 1, name: 'askedMs', codec: uint() },
    { number: 2, name: 'clockMs', codec: uint() },
    { number: 3, name: 'estimateMs', codec: uint(), absent: 'omitted', zeroIsNone: true }
  ]
})
