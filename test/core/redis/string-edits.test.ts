import { createHash } from 'node:crypto'
import { Prng } from '../../../src/base/index.ts'
import { expect, suite } from '../../harness.ts'
import { MemoryRecordStore } from './memory-record-store.ts'

const users = (from: number, to: number): string[] => Array.from({ length: to - from }, (_, at) => `user:${from + at}`)

const loggedBytes = ({ patches }: MemoryRecordStore): number =>
  patches.reduce((sum, { bytes, overwrites }) => sum + bytes.length + (overwrites?.length ?? 0), 0)

suite('edits of bitmaps and HyperLogLogs', ({ test }) => {
  test('a SETBIT in 1 MiB logs one byte', () => {
    const records = new MemoryRecordStore()
    records.runCommand(['setbit', 'k', '8388607', '1'])
    for (const offset of ['0', '4000000', '8388606']) {
      records.runCommand(['setbit', 'k', offset, '1'])
      expect.is(loggedBytes(records), 1)
    }
    expect.is(records.runCommand(['bitcount', 'k']), ':4\r\n')
  })

  test('a command on a part of 1 MiB reads only the pages of that part', () => {
    const records = new MemoryRecordStore()
    records.runCommand(['set', 'k', 'x'.repeat(2 ** 20)])
    const commands = `GETBIT k 4000000; GETRANGE k 500000 500099; BITCOUNT k 1000 2000; BITPOS k 1 9000; SETBIT k 8 1;
      BITFIELD k INCRBY u16 #300000 1; SETRANGE k 700000 abc; APPEND k abc; EXPIRE k 100; PERSIST k; STRLEN k`
    for (const command of commands.split(';')) {
      records.readBytes = 0
      expect.match(records.runCommand(command.trim().split(' ')), /^[^-]/)
      expect.ok(records.readBytes <= 16 * 1024, `${command} has read ${records.readBytes} bytes`)
    }
  })

  test('overwrites follow a model across pages, undone steps and patches', () => {
    const [random, records] = [new Prng('overwrites'), new MemoryRecordStore()]
    let model = ''
    const drawOffset = (): number =>
      Math.max(0, 4096 * random.below(2 + (model.length >> 12)) + random.between(-3, 3) * random.pick([0, 1, 700]))
    for (let round = 0; round < 1000; round++) {
      if (random.chance(1, 50)) records.runCommand(['set', 'k', (model = '.'.repeat(random.pick([0, 30, 70_000])))])
      records.run((keys) => {
        for (let count = random.between(1, 3); count > 0; count--) {
          const [offset, part] = [drawOffset(), String(random.below(3)).repeat(random.pick([0, 1, 1, 5, 4096, 9000]))]
          keys.changeContent('k', keys.contentOf('k').overwrite(keys.work, offset, part))
          if (random.chance(1, 5)) keys.undoStep()
          else model = model.slice(0, offset).padEnd(offset, '\0') + part + model.slice(offset + part.length)
          keys.keepStep()
          const [start, end] = [drawOffset(), drawOffset()]
          expect.ok(keys.contentOf('k').slice(keys.work, start, end) === model.slice(start, end))
        }
      })
      if (random.chance(1, 10)) expect.ok((records.keys.get('k')?.read() ?? '') === model)
    }
  })

  test('BITCOUNT and BITPOS are exact at the ends of the parts that they read', () => {
    const records = new MemoryRecordStore()
    const ones = [3, 131_071, 131_072, 131_081, 400_001]
    for (const offset of ones) records.runCommand(['setbit', 'k', String(offset), '1'])
    for (const first of [0, 4, 8, 131_072, 131_073])
      for (const last of [131_075, 131_081, 400_000, 400_007]) {
        const within = ones.filter((offset) => offset >= first && offset <= last)
        expect.is(records.runCommand(`bitcount k ${first} ${last} bit`.split(' ')), `:${within.length}\r\n`)
        expect.is(records.runCommand(`bitpos k 1 ${first} ${last} bit`.split(' ')), `:${within[0] ?? -1}\r\n`)
      }
  })

  test('scattered fields are logged one by one in the first 64 KiB', () => {
    for (const [at, bytes] of [
      [65_535, 6],
      [65_536, 65_537]
    ] as const) {
      const records = new MemoryRecordStore()
      records.runCommand(['set', 'k', '.'.repeat(70_000)])
      records.runCommand(`bitfield k set u8 0 97 set u8 #${at} 98`.split(' '))
      expect.is(loggedBytes(records), bytes)
      expect.ok(records.keys.get('k')?.read() === `${'a'.padEnd(at, '.')}b`.padEnd(70_000, '.'))
    }
  })

  test('PFADD gives the bytes of Redis 7.0.15, and logs only the changed ones of a dense HyperLogLog', () => {
    const records = new MemoryRecordStore()
    const digest = createHash('sha1')
    for (let from = 0; from < 3000; from += 10) {
      records.runCommand(['pfadd', 'k', ...users(from, from + 10)])
      digest.update(records.keys.get('k')!.read(), 'latin1')
    }
    expect.is(digest.digest('hex'), '4945f08c6af46fad51a24a45973c0405ca7c6fca')
    expect.ok(loggedBytes(records) > 0 && loggedBytes(records) <= 60)
  })
})
