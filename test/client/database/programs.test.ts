/** `Backend.run`, which must behave the same in both backends. */
import type { Backend, Command, GoKeyDbError, Program, ProgramResponse } from '../../../src/client/database/index.ts'
import { textOf, type Bytes } from '../../../src/client/database/index.ts'
import { HttpBackend } from '../../../src/client/http/index.ts'
import { startThread } from '../../../src/embedded/index.ts'
import { expect, suite } from '../../harness.ts'

const MIB = 1024 * 1024
const committed = (...replies: unknown[]): unknown => ({ kind: 'committed', replies })

/** Loses the first response to each request. */
async function fetchTwice(url: string, init: RequestInit): Promise<Response> {
  await (await fetch(url, init)).text()
  return fetch(url, init)
}

for (const [isRemote, partitions] of [
  [false, 4],
  [true, 1],
  [true, 16]
] as const)
  suite(
    `programs ${isRemote ? 'that are retried over HTTP' : 'of an embedded node'}, partitions: ${partitions}`,
    ({ test, before, after }) => {
      let node: Backend
      let backend: Backend
      before(async () => {
        node = await startThread({ port: 0, partitions })
        backend = isRemote ? new HttpBackend({ urls: [node.addresses!.url!], fetch: fetchTwice }) : node
      })
      after(async () => {
        if (isRemote) await backend.close()
        await node.close()
      })
      const run = (commands: Command[], checks: Program['checks'] = []): Promise<ProgramResponse> =>
        backend.run({ database: 0, checks, commands, isReadOnly: false }, { timeoutMs: 120_000 })
      const reply = async (...command: Command): Promise<unknown> => {
        const response = await run([command])
        return response.kind === 'committed' ? response.replies?.[0] : response
      }

      test('EXPECT undoes a transaction unless one element is as given, and reads no other key', async () => {
        await run([
          ['HSET', '{e}h', 'f', 'v'],
          ['ZADD', '{e}z', '1.5', 'm']
        ])
        for (const [words, kind] of [
          ['{e}h EQ v HGET f', 'committed'],
          ['{e}h NIL HGET g', 'committed'],
          ['{e}z eq 1.5 zscore m', 'committed'],
          ['{e}z EQ -1 PEXPIRETIME', 'committed'],
          ['{e}h EQ w HGET f', 'UNEXPECTED'],
          ['{e}h NIL HGET f', 'UNEXPECTED'],
          ['{e}h EQ null HGET g', 'UNEXPECTED'],
          ['{e}h NIL ZSCORE m', 'WRONGTYPE'],
          ['{e}h NIL HGET', 'wrong number'],
          ['{e}h EQ 2 EXISTS {e}z', 'syntax'],
          ['{e}h NE w HGET f', 'syntax']
        ] as const) {
          const response = await run([
            ['INCR', '{e}count'],
            ['EXPECT', ...words.split(' ')]
          ])
          expect.match(JSON.stringify(response), kind, words)
        }
        expect.is(await reply('INCR', '{e}count'), 5)
      })

      test('carry any bytes and integers', async () => {
        const bytes = Uint8Array.of(0xff, 0)
        expect.equal(
          await run([
            ['HSET', bytes, 'ü', bytes],
            ['hgetall', bytes],
            ['INCRBY', 'big', '9007199254740993'],
            ['GET', 'big'],
            ['BLPOP', 'none', '0']
          ]),
          committed(1, ['ü', bytes], 9007199254740993n, '9007199254740993', null)
        )
      })

      test('are undone by their first error', async () => {
        const message = 'WRONGTYPE Operation against a key holding the wrong kind of value'
        expect.equal(
          await run([
            ['SET', 'a', '1'],
            ['RPUSH', 'b', 'x'],
            ['LPOP', 'a']
          ]),
          { kind: 'rolled-back', command: 2, message }
        )
        expect.is(await reply('EXISTS', 'a', 'b'), 0)
      })

      test('check the revision that every change raises', async () => {
        const changes: Command[] = [
          ['ZADD', 'r', '1', 'x'],
          ['ZINCRBY', 'r', '1', 'x'],
          ['SET', 'r', ''],
          ['SETBIT', 'r', '1', '1'],
          ['DEL', 'r']
        ]
        for (const change of changes) {
          const checks = [
            { key: 'none', revision: 0 },
            { key: 'r', revision: Number(await reply('REVISION', 'r')) }
          ]
          expect.equal(await run([], checks), committed())
          expect.is((await run([change], checks)).kind, 'committed')
          const conflict = { kind: 'conflict', check: 1, revision: Number(await reply('REVISION', 'r')) }
          expect.equal(await run([], checks), conflict)
          expect.equal(await run([change], checks), conflict)
        }
      })

      test('run once each when they are batched, whichever argument is their key', async () => {
        const numbers = Array.from({ length: 100 }, (_, at) => String(at))
        await reply('RPUSH', 'jobs', ...numbers)
        const popped = await Promise.all(
          numbers.map((_, at) => (at % 2 ? reply('LPOP', 'jobs') : reply('LMPOP', '1', 'jobs', 'LEFT')))
        )
        expect.equal(popped.map((each) => String(each).replace('jobs,', '')).sort(), numbers.toSorted())
      })

      test('keep the largest popped element for a retry, but not two', async () => {
        const element = 'x'.repeat(8 * MIB)
        for (const each of [element, 'x'.repeat(4 * MIB + 9000), 'x'.repeat(4 * MIB + 9000), 'last'])
          await reply('RPUSH', 'large', each)
        expect.ok(textOf((await reply('LPOP', 'large')) as Bytes) === element)
        expect.is((await reply('LPOP', 'large', '2')) === undefined, isRemote)
        expect.is(await reply('LLEN', 'large'), 1)
      })

      test('deliver the same entries to a retried poll', async () => {
        await run([
          ['XADD', 's', '1-1', 'f', 'v'],
          ['XGROUP', 'CREATE', 's', 'g', '0']
        ])
        expect.is(String(await reply('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '>')), 's,1-1,f,v')
      })

      test('are rejected if they are malformed or too large', async () => {
        for (const [command, message] of [
          [['SCAN', '0'], /db\.keys/],
          [['EVAL', 'return 1', '0'], /only at the Redis port/],
          [['HGET', 'h'], /HGET key field/],
          [['SET', 'a', 'x'.repeat(8 * MIB + 1)], /exceed a limit/],
          [['SET', 'a', 'x'.repeat(20 * MIB)], /divide it/]
        ] as const) {
          const error = (await run([command]).catch((cause: unknown) => cause)) as GoKeyDbError
          expect.equal([error.code, error.outcome], ['invalid_argument', 'unchanged'])
          expect.match(error.message, message)
        }
      })

      test('may have 10,000 checks and 10,000 commands', async () => {
        const keys = Array.from({ length: 10_000 }, (_, at) => `account:${at}`)
        const commands = keys.map((key): Command => ['SET', key, '\0'.repeat(500), 'PX', '3600000'])
        const checksOf = (revision: number): Program['checks'] => keys.map((key) => ({ key, revision }))
        expect.equal(await run(commands, checksOf(0)), committed(...keys.map(() => 'OK')))
        expect.equal(await run([], checksOf(Number(await reply('REVISION', keys[0]!)))), committed())
      })
    }
  )
