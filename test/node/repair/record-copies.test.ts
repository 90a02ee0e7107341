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

suite('a value with a damaged page', ({ test }) => {
  const pages = (...fills: number[]): Buffer => Buffer.concat(fills.map((fill) => Buffer.alloc(16 * 1024, fill)))
  const encode = (revision: number, value: Buffer): Buffer =>
    encodeValueRecord(key, storedValue(value, revision as Revision, undefined, 0))
  const record = encode(7, pages(1, 2, 3))
  const [head, rest] = splitValueRecord(key, record)
  const remains = extractRemains({ key, reason: 'damaged', head: { head: head!, restBytes: rest!.length } })
  const intact = new Map([
    [0, pages(1)],
    [32 * 1024, pages(3)]
  ])

  test('takes that page from a copy of any revision and length that has the same one', () => {
    expect.equal(restoreRecord(key, remains, [encode(5, pages(0, 2))], intact), record)
    expect.equal(restoreRecord(key, remains, [encode(9, pages(1, 2, 4, 5))], intact), record)
    expect.is(restoreRecord(key, remains, [encode(5, pages(1, 0, 3))], intact), undefined)
  })
})
