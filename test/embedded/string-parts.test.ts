import { randomBytes } from 'node:crypto'
import { closeSync, globSync, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { Prng } from '../../src/base/index.ts'
import { open } from '../../src/index.ts'
import type { Database } from '../../src/index.ts'
import { expect, suite } from '../harness.ts'
import { temporaryDirectory } from '../process/processes.ts'

const value = randomBytes(800_001).toString('hex')

/** Opens a node that has the value only on its disk. */
async function withString(use: (db: Database, path: string) => Promise<void>): Promise<void> {
  const path = temporaryDirectory()
  {
    await using db = await open({ path })
    await db.command(['SET', 'k', value])
  }
  await using db = await open({ path })
  await use(db, path)
}

const range = (db: Database, start: number, end: number): Promise<unknown> =>
  db.command(['GETRANGE', 'k', String(start), String(end - 1)])

const segmentsOf = (path: string): string[] => globSync(join(path, 'log', '*.segment'))

function damage(path: string, offset: number): void {
  for (const name of segmentsOf(path)) {
    const at = readFileSync(name).lastIndexOf(value.slice(offset, offset + 64))
    if (at < 0) continue
    const file = openSync(name, 'r+')
    writeSync(file, '!', at)
    closeSync(file)
  }
}

suite('a part of a large string on the disk', ({ test }) => {
  test('is exact at the ends of pages and of the string, and shows each change', () =>
    withString(async (db) => {
      const random = new Prng('parts')
      for (let round = 0; round < 60; round++) {
        const start = round === 0 ? value.length - 3 : 4096 * random.between(1, 244) + random.between(-2, 2)
        const end = start + random.pick([1, 2, 4096, 9000])
        expect.is(await range(db, start, end), value.slice(start, end))
        await db.incr('other') // or the parts would add up, and the node would load the string
      }
      await db.command(['SETRANGE', 'k', '5000', '...'])
      expect.is(await range(db, 4999, 5003), `${value[4999]}...`)
    }))

  test('is changed without writing the rest again, and the changes survive a restart', async () => {
    let [expected, directory] = [value, '']
    await withString(async (db, path) => {
      directory = path
      await db.command(['SETRANGE', 'k', '16383', '..'])
      await db.command(['APPEND', 'k', '!'.repeat(20_000)])
      await db.command(['EXPIRE', 'k', '1000'])
      await db.command(['SETRANGE', 'k', `${value.length + 19_999}`, '?!'])
      await db.expire('k', 2_000_000)
      expected = `${value.slice(0, 16_383)}..${value.slice(16_385)}${'!'.repeat(19_999)}?!`
      expect.equal(await Array.fromAsync(db.list(), (entry) => entry.value === expected), [true])
    })
    const copies = segmentsOf(directory).flatMap((file) =>
      readFileSync(file, 'latin1').split(value.slice(900_000, 900_064)).slice(1)
    )
    await using db = await open({ path: directory })
    expect.equal([copies.length, (await db.command(['GET', 'k'])) === expected], [1, true])
    expect.ok(Number(await db.command(['TTL', 'k'])) > 1000)
  })

  // Each would stop the partition if it were logged, because applying it reads the damaged page.
  for (const [command, offset] of [
    ['GETRANGE k 899990 900010', 900_000],
    ['SETRANGE k 900100 x', 900_000],
    ['BITFIELD k SET u8 #880000 1 SET u8 #930000 1', 900_000],
    ['APPEND k x', value.length - 9000]
  ] as const)
    test(`is read and changed beside a damaged page, but ${command} is rejected, and then every change`, () =>
      withString(async (db, path) => {
        damage(path, offset)
        expect.is(await range(db, 10, 20), value.slice(10, 20))
        expect.is(await db.command(['SETRANGE', 'k', '10', 'x']), value.length)
        for (const each of [command, 'EXPIRE k 1000', 'GET k'])
          expect.match(await db.command(each.split(' ')).then(String, String), /lost|damaged/)
        await db.set('k', 'the partition still applies writes')
      }))

  test('is not changed beside a damaged page while a watch needs the whole value', () =>
    withString(async (db, path) => {
      damage(path, 900_000)
      await using watch = db.watch({ prefix: 'k' })
      await watch.ready
      expect.match(await db.command(['SETRANGE', 'k', '10', 'x']).then(String, String), /lost|damaged/)
      await db.set('k', 'the partition still applies writes')
    }))
})
