import { expect, suite } from '../../harness.ts'
import { collidingTexts } from './colliding-texts.ts'
import { MemoryRecordStore } from './memory-record-store.ts'

/** Fills a hash of three levels, in which some values have records of their own. */
function fill(records: MemoryRecordStore, key: string): Map<string, string> {
  const fields = [...Array.from({ length: 3000 }, (_, at) => `f${at}`), ...collidingTexts(4).slice(1)]
  const pairs = new Map(fields.map((field, at) => [field, field.padEnd(at % 50 === 0 ? 600 : 200, '.')]))
  records.runCommand(['hset', key, ...[...pairs].flat()])
  return pairs
}

function expectPairs(records: MemoryRecordStore, key: string, pairs: ReadonlyMap<string, string>): void {
  const replies = [...pairs.values()].map((value) => `$${value.length}\r\n${value}\r\n`)
  expect.ok(records.runCommand(['hmget', key, ...pairs.keys()]) === `*${pairs.size}\r\n${replies.join('')}`)
  expect.is(records.runCommand(['hlen', key]), `:${pairs.size}\r\n`)
}

suite('a large hash', ({ test }) => {
  test('finds each of its fields and no other, also among those with one hash', () => {
    const records = new MemoryRecordStore()
    expectPairs(records, 'k', fill(records, 'k'))
    expect.is(records.runCommand(['hmget', 'k', 'f3000', collidingTexts(4)[0]!]), '*2\r\n$-1\r\n$-1\r\n')
  })

  test('shares no record with its copy', () => {
    const records = new MemoryRecordStore()
    const pairs = fill(records, 'a')
    expect.is(records.runCommand(['copy', 'a', 'k']), ':1\r\n')
    records.runCommand(['hdel', 'a', ...pairs.keys()])
    expectPairs(records, 'k', pairs)
    records.expectNoLeak()
  })
})
