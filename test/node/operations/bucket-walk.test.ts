import { toBucket, toRevision } from '../../../src/base/index.ts'
import { BucketWalk } from '../../../src/node/store/operations/scans/bucket-walk.ts'
import { spanOf } from '../../../src/node/store/operations/scans/key-spans.ts'
import { foundKey } from '../../../protocols/kv/index.ts'
import { expect, suite } from '../../harness.ts'

suite('a walk over buckets', ({ test }) => {
  test('reads an integer number of keys, and no more buckets than the share of matching keys suggests', () => {
    const buckets = { first: toBucket(0), last: toBucket(255) }
    const limits = { span: spanOf({}), reverse: false, after: undefined, countMax: 2000, bytesMax: Infinity }
    const walk = new BucketWalk(limits, buckets, () => 230)
    const keys = Array.from({ length: 97 }, (_, at) => foundKey(Uint8Array.of(at), toRevision(1), undefined, undefined))
    let readCount = 0
    for (let reads = walk.nextReads(); reads.length > 0; reads = walk.nextReads())
      for (const { run, countMax } of reads) {
        expect.ok(Number.isInteger(countMax))
        readCount++
        walk.add(run, { keys: keys.slice(0, countMax), after: keys[countMax] && keys[countMax - 1]?.key })
      }
    expect.is(walk.page().keys.length, 2000)
    expect.is(readCount, Math.ceil(2000 / 97))
  })
})
