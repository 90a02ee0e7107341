// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import { CONFIGURATION_LEARNER_COUNT_MAX, CONFIGURATION_VOTER_COUNT_MAX } from '../replication/limits.js'
import type { EncodedSnapshotHeader, SnapshotSlice } from './types.generated.js'
import { FORMATS } from '../formats.js'
import { bool, checked, converted, message, text, uint } from '../table-codec.js'
import { catalogCodec, headerConversion, validateHeader } from './rules.js'

export const snapshotSliceCodec = message<SnapshotSlice>('snapshot slice', {
  groups: [{ ...FORMATS.BucketRange, name: 'range' }],
  fields: [
    { number: 1, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 2, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 3, name: 'sizeBytes', codec: uint() },
    { number: 4, name: 'sealed', codec: uint(), zeroIsNone: true },
    { number: 5, name: 'mapEpoch', codec: uint(), zeroIsNone: true }
  ]
})

export const snapshotHeaderCodec = checked(
  converted(
    message<EncodedSnapshotHeader>('snapshot header', {
      fields: [
        { number: 1, name: 'clusterId', codec: text(FORMATS.ClusterId) },
        { number: 2, name: 'partition', codec: uint(FORMATS.PartitionId) },
        { number: 3, name: 'term', codec: uint() },
        { number: 4, name: 'lastIndex', codec: uint() },
        { number: 5, name: 'lastTerm', codec: uint() },
        { number: 6, name: 'revision', codec: uint() },
        { number: 7, name: 'keyCount', codec: uint() },
        {
          number: 8,
          name: 'voters',
          codec: uint(FORMATS.MemberId),
          list: 'packed',
          countMax: CONFIGURATION_VOTER_COUNT_MAX
        },
        {
          number: 9,
          name: 'learners',
          codec: uint(FORMATS.MemberId),
          list: 'packed',
          countMax: CONFIGURATION_LEARNER_COUNT_MAX,
          absent: 'zero'
        },
        { number: 10, name: 'configurationIndex', codec: uint() },
        { number: 11, name: 'slice', codec: snapshotSliceCodec, absent: 'undefined' },
        { number: 12, name: 'catalog', codec: catalogCodec, absent: 'omitted' },
        { number: 13, name: 'isVerified', codec: bool, absent: 'omitted' }
      ]
    }),
    headerConversion
  ),
  validateHeader
)
