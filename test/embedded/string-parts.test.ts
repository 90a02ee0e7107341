import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { Prng } from '../../src/base/index.ts'
import { open } from '../../src/index.ts'
import type { Database } from '../../src/index.ts'
import { expect, suite } from '../harness.ts'
import { temporaryDirectory } from '../process/processes.ts'

const value = randomBytes(800_001).toString('hex')

/** Opens a node that has read the value once, and whose cache is too small for it. */
async function withString(use: (db: Database, path: string) => Promise<void>): Promise<void> {
  const path = temporaryDirectory()
  {
    await using db = await open({ path })
    await db.command(['SET', 'k', value])
  }
  await using db = await open({ path, memory: '256MiB' })
  await db.command(['GET', 'k'])
  await use(db, path)
}

const range = (db: Database, start: number, end: number): Promise<unknown> =>
  db.command(['GETRANGE', 'k', String(start), String(end - 1)])

function damage(path: string, offset: number): void {
  for (const name of readdirSync(join(path, 'log')).filter((each) => each.endsWith('.segment'))) {
    const at = readFileSync(join(path, 'log', name)).lastIndexOf(value.slice(offset, offset + 64))
    if (at < 0) continue
    const file = openSync(join(path, 'log', name), 'r+')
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

  for (const command of ['GETRANGE k 899990 900010', 'SETRANGE k 10 x', 'EXPIRE k 1000'])
    test(`is read without a damaged rest, but ${command} is rejected`, () =>
      withString(async (db, path) => {
        damage(path, 900_000)
        expect.is(await range(db, 10, 20), value.slice(10, 20))
        expect.match(await db.command(command.split(' ')).then(String, String), /lost|damaged/)
        await db.set('k', 'the partition still applies writes')
      }))
})
