/** Conformance cases of `db.transaction` (`cases.ts`). Their keys have no hash tags, so they span partitions. */
import * as v from 'valibot'
import type { Database, Transaction } from '../../../src/client/database/public.ts'
import { equal, gate, ok, range, rejects, take } from './check.ts'

const Account = v.object({ balance: v.number() })

export const TRANSACTION_CASES: Readonly<Record<string, (db: Database) => Promise<void>>> = {
  async 'commits a record and its indexes at one revision'(db) {
    const [accounts, board] = [db.json(Account), db.sortedSet('tx:board')]
    await db.json().set('tx:account', { balance: 10, newer: true })
    const result = await db.transaction(async (tx) => {
      const { balance } = (await tx.with(accounts).get('tx:account'))!
      tx.with(accounts).set('tx:account', { balance: balance - 5 })
      tx.with(board).incr('ada', 1)
      tx.set('tx:index', 'tx:account')
      equal(await db.has('tx:index'), false)
      return balance
    })
    equal([result, await db.json().get('tx:account'), await board.score('ada')], [10, { balance: 5, newer: true }, 1])
    equal((await db.getEntry('tx:index'))?.revision, (await db.getEntry('tx:account'))?.revision)
  },

  async 'sets and deletes alike, whether or not the commit has other commands'(db) {
    for (const hasCommand of [false, true]) {
      const view = db.prefix(`alike:${hasCommand}:`)
      await Promise.all(['replaced', 'deleted', 'read'].map((key) => view.hash(key).set('f', 'old')))
      await view.setMany(Object.entries({ kept: 'old', dropped: 'old', past: 'old' }), { ttl: 600_000 })
      let attempts = 0
      await view.transaction(async (tx) => {
        await rejects(tx.get('read'), 'wrong_type', /GET/)
        if (++attempts === 1) await view.hash('read').set('f', 'new')
        for (const key of ['replaced', 'dropped', 'twice', 'undone']) tx.set(key, 'first')
        for (const key of ['deleted', 'twice', 'undone', 'missing']) tx.delete(key)
        tx.set('twice', 'second', { ttl: 600_000 })
        tx.set('kept', 'new', { ttl: 'keep' })
        tx.set('past', 'new', { expiresAt: Date.UTC(2000) })
        if (hasCommand) tx.persist('missing')
      })
      const found = (await take(view.list())).map(
        ({ key, value, expiresAt }) => `${key} ${value} ${Boolean(expiresAt)}`
      )
      equal(found, ['dropped first false', 'kept new true', 'replaced first false', 'twice second true'])
      equal([attempts, await view.has('deleted')], [2, false])
    }
  },

  async 'undoes a transaction if a write fails, or its callback throws'(db) {
    await db.set('undo:text', 'a')
    const Never = v.pipeAsync(
      v.string(),
      v.checkAsync(() => Promise.resolve(false))
    )
    const failures: Array<[string, RegExp, (tx: Transaction) => unknown]> = [
      ['operation_invalid', /INCRBY "undo:text"/, (tx) => tx.incr('undo:text')],
      ['wrong_type', /SADD "undo:text"/, (tx) => tx.with(db.setView('undo:text')).add('a')],
      ['invalid_argument', /schema/, (tx) => tx.with(db.json(Never)).set('undo:text', 'b')],
      ['invalid_argument', /database 1/, (tx) => tx.with(db.database(1))],
      ['invalid_argument', /must be a view/, (tx) => tx.with('key' as never)],
      ['invalid_argument', /cannot list keys/, (tx) => tx.keys()],
      ['invalid_argument', /cannot be read after/, (tx) => tx.with(db.hash('undo:hash')).get('f')],
      ['invalid_argument', /cannot be read after/, (tx) => tx.has('undo:hash')],
      ['invalid_argument', /read was pending/, (tx) => void tx.get('undo:text')],
      ['invalid_argument', /10000 writes/, (tx) => range(10_000).map(() => tx.incr('undo:count'))]
    ]
    for (const [code, message, fail] of failures) {
      const failed = db.transaction((tx) => {
        tx.set('undo:first', '1')
        tx.with(db.hash('undo:hash')).set('f', '1')
        return fail(tx)
      })
      await rejects(failed, code, message)
    }
    equal(await take(db.keys({ prefix: 'undo:' })), ['undo:text'])
    await rejects((await db.transaction((tx) => tx)).get('undo:text'), 'invalid_argument', /has ended/)
  },

  async "reads a transaction's own writes of strings"(db) {
    await db.setMany(Object.entries({ 'own:count': '5', 'own:gone': 'a', 'own:kept': 'b' }), { ttl: 600_000 })
    const keys = ['own:count', 'own:gone', 'own:kept', 'own:new', 'own:limit']
    const seen = await db.transaction(async (tx) => {
      tx.incr('own:count', 2)
      tx.persist('own:count')
      const earlier = tx.get('own:gone')
      tx.delete('own:gone')
      tx.set('own:kept', 'c', { ttl: 'keep' })
      tx.set('own:new', '1')
      tx.incr('own:new', -3n)
      tx.expire('own:new', 600_000)
      tx.incr('own:limit', 1, { ttl: 600_000 })
      equal([await earlier, await tx.has('own:gone'), await tx.has('own:limit')], ['a', false, true])
      return tx.getMany(keys)
    })
    equal(seen, ['7', undefined, 'c', '-2', '1'])
    equal(await db.getMany(keys), seen)
    const expiring = await Promise.all(keys.map(async (key) => (await db.getEntry(key))?.expiresAt !== undefined))
    equal(expiring, [false, false, true, true, true])
  },

  async 'retries a transaction whose read was stale, whether it writes, returns or throws'(db) {
    const reads: Record<string, [(tx: Transaction, key: string) => Promise<unknown>, ...Array<string[]>]> = {
      absent: [(tx, key) => tx.has(key), ['DEL'], ['SET', 'a']],
      string: [(tx, key) => tx.get(key), ['SET', 'a'], ['SET', 'b']],
      collection: [(tx, key) => tx.with(db.hash(key)).get('f'), ['HSET', 'f', 'a'], ['HSET', 'f', 'b']],
      error: [(tx, key) => tx.get(key).catch(() => 'wrong type'), ['SADD', 'a'], ['SET', 'a']]
    }
    for (const [name, [read, before, after]] of Object.entries(reads)) {
      for (const ending of ['write', 'return', 'throw']) {
        const key = `stale:${name}:${ending}`
        await db.command(before!.toSpliced(1, 0, key))
        const seen: unknown[] = []
        const result = await db.transaction(async (tx) => {
          if (seen.push(await read(tx, key)) === 1) await db.command(after!.toSpliced(1, 0, key))
          await tx.get('stale:other')
          if (ending === 'write') tx.incr('stale:commits')
          if (ending === 'throw' && seen.length === 1) throw new Error('from a stale read')
          return seen.length
        })
        ok(result === 2 && seen[0] !== seen[1], `${key} is read again`)
      }
    }
    equal(await db.get('stale:commits'), '4')
  },

  async 'retries a transaction that has seen two states of one collection'(db) {
    const hash = db.hash('two-states')
    let attempts = 0
    const seen = await db.transaction(async (tx) => {
      const first = await tx.with(hash).get('a')
      if (++attempts === 1) await hash.setMany(Object.entries({ a: '1', b: '1' }))
      return [first, await tx.with(hash).get('b')]
    })
    equal(seen, ['1', '1'])
  },

  async 'prevents write skew'(db) {
    const gates = [gate(), gate()]
    const leave = (own: number): Promise<boolean> =>
      db.transaction(async (tx) => {
        const isAllowed = !(await tx.has(`skew:${1 - own}`))
        gates[own]!.open()
        await gates[1 - own]!.opened
        if (isAllowed) tx.set(`skew:${own}`, 'away')
        return isAllowed
      })
    equal((await Promise.all([leave(0), leave(1)])).filter(Boolean).length, 1)
  },

  async 'runs concurrent transactions on one key in a linear number of attempts'(db) {
    let attempts = 0
    const increment = async (tx: Transaction): Promise<void> => {
      attempts++
      tx.set('hot', String(Number((await tx.get('hot')) ?? 0) + 1))
    }
    await Promise.all(range(40).map(() => db.transaction(increment)))
    equal(await db.get('hot'), '40')
    ok(attempts <= 80, `${attempts} attempts are at most two each`)
  },

  async 'finishes a read-only transaction under constant writes, and rejects one that writes'(db) {
    const sum = async (tx: Transaction): Promise<number> => {
      const from = Number((await tx.get('busy:from')) ?? 0)
      await db.atomic().incr('busy:from', -1).incr('busy:to').commit()
      return from + Number(await tx.get('busy:to'))
    }
    equal(await db.transaction(sum), 0)
    const stop = new AbortController()
    let attempts = 0
    const store = async (tx: Transaction): Promise<void> => {
      tx.set('busy:sum', String(await sum(tx)))
      if (++attempts === 3) stop.abort()
    }
    await rejects(db.transaction(store, { signal: stop.signal }), 'aborted')
    equal(await db.has('busy:sum'), false)
  },

  async 'fences a transaction'(db) {
    const count = (tx: Transaction): void => tx.incr('tx:fenced')
    const fence = await db.acquire('tx:lock')
    await db.transaction(count, { fence })
    await fence.release()
    await rejects(db.transaction(count, { fence }), 'lock_lost')
    equal(await db.get('tx:fenced'), '1')
  },

  async 'changes a collection of several pages while iterating over it'(db) {
    const list = db.listView('paged')
    await list.pushMany(range(257).map(String))
    await db.transaction(async (tx) => {
      for await (const value of tx.with(list)) if (Number(value) % 256 === 0) tx.with(list).push(value)
      await rejects(take(tx.with(list)), 'invalid_argument', /cannot be read after/)
    })
    equal(await take(list.values({ offset: 257 })), ['0', '256'])
  },

  async 'moves each element of a list once'(db) {
    const [from, to] = [db.listView('move:from'), db.listView('move:to')]
    await from.pushMany(['a', 'b', 'c'])
    const twice = db.transaction((tx) => Promise.all([tx.with(from).pop(), tx.with(from).pop()]))
    await rejects(twice, 'invalid_argument', /cannot be read after/)
    const move = async (tx: Transaction): Promise<void> => {
      const element = await tx.with(from).shift()
      if (element !== undefined) tx.with(to).push(element)
    }
    await Promise.all(range(5).map(() => db.transaction(move)))
    equal([await take(from), await take(to)], [[], ['a', 'b', 'c']])
  },

  async 'reads and writes more keys in a transaction than atomic() can'(db) {
    const keys = range(200).map((index) => `wide:${index}`)
    await db.transaction(async (tx) => {
      for (const [index, value] of (await tx.getMany(keys)).entries()) tx.set(keys[index]!, value ?? 'new')
    })
    equal(await db.clear({ prefix: 'wide:' }), 200)
  }
}
