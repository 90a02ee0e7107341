import type { Bucket, Revision } from '../../../src/base/index.ts'
import {
  dataKey,
  encodeValueRecord,
  encodeWithChecksum,
  splitValueRecord
} from '../../../src/core/disk-format/index.ts'
import { describeDamage, writeReference } from '../../../src/disk/log/reference.ts'
import { extractRemains, restoreRecord } from '../../../src/node/integrity/repair/record-copies.ts'
import { storedValue } from '../../../protocols/kv/index.ts'
import { expect, suite } from '../../harness.ts'

const key = dataKey(1 as Bucket, Buffer.from('key'))
const recordAt = (revision: number): Buffer =>
  encodeValueRecord(key, storedValue(Buffer.alloc(300, revision), revision as Revision, undefined, 0))

suite('a record without a head', ({ test }) => {
  const record = recordAt(7)
  const [head] = splitValueRecord(key, record)
  const reference = encodeWithChecksum(key, (writer) =>
    writeReference(writer, [head!, { segment: 3, offset: 4096, length: 300, crc: 12345 }])
  )
  for (const [name, stored] of Object.entries({ record, reference })) {
    test(`is restored from its own version alone, whichever bit of the ${name} is damaged`, () => {
      for (let bit = 0; bit < 8 * stored.length; bit++) {
        const value = Buffer.from(stored)
        value[bit >> 3]! ^= 1 << (bit % 8)
        const remains = extractRemains(describeDamage({ key, value }, 'damaged'))
        expect.equal(restoreRecord(key, remains, [recordAt(6), recordAt(8), record]), record)
      }
    })
  }
})
