/** What the README promises, as a user writes it. The lines that are marked as errors must not compile. */
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { connect, Database, DELETE, GoKeyDbError, open } from 'gokeydb'
import * as client from 'gokeydb/client'
import { GoKeyDbLevel } from 'gokeydb/level'
import * as v from 'valibot'
import { z } from 'zod'

async function use(db: Database): Promise<void> {
  assert.ok(db.json() instanceof Database)
  const { revision } = await db.set('greeting', 'hello', { ttl: 60_000 })
  assert.equal(await db.get('greeting'), 'hello')
  await assert.rejects(db.set('greeting', 'hi', { ifAbsent: true }), GoKeyDbError)
  await db.set('greeting', 'hi', { ifRevision: revision })
  assert.equal((await db.incr('visits')) satisfies number, 1)
  await db.delete('greeting')
  assert.equal(await db.get('greeting'), undefined)

  const stop = new AbortController()
  const watch = db.watch({ prefix: 'user:', signal: stop.signal })
  await watch.ready
  await db.set('user:ada', 'Ada')
  for await (const { type, key, value } of watch) {
    assert.deepEqual([type, key, value], ['set', 'user:ada', 'Ada'])
    stop.abort()
  }
  const listed: string[] = []
  for await (const { key, value } of db.list({ prefix: 'user:' })) listed.push(key, value)
  assert.deepEqual(listed, ['user:ada', 'Ada'])

  const token = await db.lock('report', async (lock) => (lock.signal.aborted ? 0 : lock.token))
  {
    await using lock = await db.acquire('report')
    assert.ok(lock.token > token)
  }

  const byValibot = db.json(v.object({ name: v.string(), age: v.optional(v.number(), 0) }))
  const byZod = db.json(z.object({ name: z.string(), age: z.number().default(0) }))
  await byValibot.set('json', { name: 'Ada' })
  const ages: Array<number | undefined> = [(await byValibot.get('json'))?.age, (await byZod.get('json'))?.age]
  assert.deepEqual(ages, [0, 0])
  assert.equal((await byZod.getEntry('json'))?.value.name, 'Ada')

  const invalid = { code: 'invalid_argument', outcome: 'unchanged' }
  // @ts-expect-error values are text
  await assert.rejects(db.set('a', 1), invalid)
  // @ts-expect-error there is no such option
  await assert.rejects(db.set('a', '', { tll: 1 }), invalid)
  // @ts-expect-error a name is text
  await assert.rejects(byValibot.set('a', { name: 1 }), invalid)
  // @ts-expect-error a name is needed
  await assert.rejects(byZod.set('a', { age: 1 }), invalid)
  await assert.rejects(
    // @ts-expect-error the function must return a value
    byZod.update('json', () => {}),
    invalid
  )
  assert.equal((await byZod.update('json', () => ({ name: 'Bo' }))).age, 0)
  await byZod.update('json', () => DELETE)
  // @ts-expect-error a key may be missing
  void ((await db.get('a')) satisfies string)
}

{
  await using db = await open()
  await use(db)
}

{
  await using db = await open({ path: './embedded', port: 0 })
  await use(db)
  const url = db.url ?? ''
  await using connected = await client.connect([url])
  await use(connected.database(1))
  assert.ok((await (await fetch(`${url}/page.js`)).text()).length > 0, 'an embedded node serves the page')
}

const again = await open({ path: './embedded' })
assert.equal(await again.get('visits'), '1')
await again.close()

// @ts-expect-error there is no such option
await assert.rejects(open({ pth: './embedded' }), { code: 'invalid_argument' })
assert.throws(() => new Database(), /await open\(\) or connect/)
assert.equal(GoKeyDbError, client.GoKeyDbError)
assert.equal(typeof GoKeyDbLevel, 'function')
// This fails if a module has a top-level await.
const require = createRequire(import.meta.url)
for (const entry of ['', '/client', '/testing', '/level', '/express-session', '/express-rate-limit', '/keyv'])
  require(`gokeydb${entry}`)
assert.equal(require('gokeydb').open, open)
console.log('kept')
