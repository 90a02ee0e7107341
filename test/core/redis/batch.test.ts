import { SKIPPED_CALL } from '../../../protocols/kv/index.ts'
import type { Program } from '../../../protocols/kv/index.ts'
import { DecodeError, Prng, toBucket } from '../../../src/base/index.ts'
import { Keyspace, runBatch, runProgram, WorkMeter } from '../../../src/core/redis/index.ts'
import { expect, suite } from '../../harness.ts'
import { MemoryRecordStore } from './memory-record-store.ts'

const HOST = { random: new Prng('batch'), scripts: undefined }
const LOGGED = { isLogged: true, freeSpace: 'ample' } as const

const programOf = (lines: readonly string[]): Program => ({
  bucket: toBucket(0),
  database: 1,
  protocol: 2,
  scripts: [],
  steps: lines.map((line) => ({
    commands: [line.split(' ')],
    isTransaction: false,
    checks: [],
    tag: undefined,
    originReplies: []
  }))
})

function execute(records: MemoryRecordStore, calls: ReadonlyArray<readonly string[]>, bytesMax = Infinity) {
  const keys = new Keyspace(
    records,
    { hasPassed: () => false, timeMs: () => 1e12, aheadMs: 0, slewEndMs: 0 },
    new WorkMeter()
  )
  const batch = { ...programOf(calls.flat()), callLengths: calls.map(({ length }) => length) }
  const isCallError = (error: unknown): boolean => error instanceof DecodeError
  const result = runBatch(batch, keys, HOST, {
    forCall: LOGGED,
    revision: 100,
    bytesMax,
    mustShrink: false,
    isCallError
  })
  if (result === 'disk-full') throw new Error('the disk is not full')
  return { ...result.changes, replies: result.output.replies, offsets: [...result.output.revisionOffsets!] }
}

suite('a batch', ({ test }) => {
  test('logs a collection once, and each value of a string', () => {
    const { keys, revision } = execute(new MemoryRecordStore(), [['rpush q a'], ['incr n'], ['rpush q b'], ['incr n']])
    expect.is(revision, 104)
    expect.equal(
      keys.map(({ key, revisionOffsets }) => [String(key), ...revisionOffsets!]),
      [
        ['q', 3, 1],
        ['n', 2],
        ['n', 0]
      ]
    )
  })

  test('takes many edits of a large string, but only as many as a replica can copy at once', () => {
    const records = new MemoryRecordStore()
    records.runCommand(['set', 'k', 'x'.repeat(2 ** 20)])
    const calls = Array.from({ length: 100 }, (_, at) => [`setrange k ${10_000 * at} y`])
    const { keys } = execute(records, calls, 512 * 1024)
    expect.ok(keys.length >= 16 && keys.length <= 32, `${keys.length} edits`)
    expect.ok(keys.every(({ patch }) => patch?.bytes.length === 1))
  })

  test('undoes and skips only the call that reads a damaged key', () => {
    const records = new MemoryRecordStore()
    const read = (): never => {
      throw new DecodeError('no replica has it')
    }
    records.keys.set('lost', {
      revision: 0,
      typeTag: undefined,
      expiresAtMs: undefined,
      sizeBytes: 0,
      isLost: true,
      read
    })
    const { replies, offsets } = execute(records, [['rpush q a'], ['rpush q b', 'incr lost'], ['rpush q c']])
    expect.equal(
      [replies, offsets],
      [
        [':1\r\n', ':2\r\n'],
        [1, SKIPPED_CALL, 0]
      ]
    )
  })

  test('skips the calls for which its log entry has no room', () => {
    const calls = [['setrange a 9999 x'], ['setrange b 9999 x'], ['setrange c 9999 x']]
    expect.equal(execute(new MemoryRecordStore(), calls, 15_000).offsets, [1, 0, SKIPPED_CALL])
  })
})

suite("a program's share", ({ test }) => {
  test('counts a record once, however many steps write it', () => {
    const counts = ['aaaaa', 'abcde'].map((names) => {
      let count = 0
      new MemoryRecordStore().run((keys) => {
        const output = runProgram(programOf([...names].map((name) => `setrange ${name} 99999 x`)), keys, HOST, LOGGED)
        if (output !== 'disk-full') count = output.replies.length
      })
      return count
    })
    expect.equal(counts, [5, 3])
  })
})

suite('a program that writes', ({ test }) => {
  test('stops before a read that is too much work, so that its origin can divide it', () => {
    const records = new MemoryRecordStore()
    records.runCommand(['set', 'a', 'v'.repeat(100_000)])
    records.run((keys) => {
      const output = runProgram(programOf(['incr n', `mget${' a'.repeat(400)}`, 'incr n']), keys, HOST, LOGGED)
      expect.equal(output, { replies: [':1\r\n'], messages: [], stop: { kind: 'full' } })
    })
  })
})
