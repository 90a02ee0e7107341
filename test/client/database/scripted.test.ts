import { createDatabase, GoKeyDbError } from '../../../src/client/database/index.ts'
import type { Backend, Database, StoreEvent, TransactionResponse } from '../../../src/client/database/index.ts'
import { onAbort, sleep } from '../../../src/client/database/time.ts'
import { expect, suite } from '../../harness.ts'
import { gate, rejects, take } from './check.ts'

const COMMITTED: TransactionResponse = { kind: 'committed', revision: 7, results: [{}] }
const MARK: StoreEvent = { kind: 'mark', position: 'p' }
const gone = (): GoKeyDbError => new GoKeyDbError('no response', { code: 'unreachable', outcome: 'unknown' })

/** A database on an empty stub backend that accepts everything. `changed` overrides its methods. */
const scripted = (changed: Partial<Backend> = {}): Database =>
  createDatabase({
    transact: () => Promise.resolve(COMMITTED),
    scan: () => Promise.resolve({ entries: [], cursor: undefined }),
    close: () => Promise.resolve(),
    ...changed
  } as Backend)

suite('odd arguments', ({ test }) => {
  test('never reach the backend: holes in a list, an empty position, a detached buffer, an empty upper end', async () => {
    const db = scripted({ scan: () => Promise.reject(gone()) })
    const detached = new Uint8Array(1)
    structuredClone(detached, { transfer: [detached.buffer] })
    await rejects(db.watch({ key: Object.assign([], { length: 2 }) }).ready, 'invalid_argument', /options.key\[0]/)
    await rejects(db.watch({ since: '' }).ready, 'invalid_argument')
    await rejects(db.bytes().set('k', detached), 'invalid_argument')
    expect.equal(await take(db.list({ lt: '' })), [])
  })
})

suite('an update', ({ test }) => {
  test('whose function waits for close does not keep the database open', async () => {
    const db = scripted()
    await rejects(
      db.update('k', () => db.close().then(() => 'late'), { timeout: 10 }),
      'closed'
    )
    await db.close()
  })

  test('whose function hangs holds up the next one of its key only until its timeout', async () => {
    const db = scripted()
    void db.update('k', () => new Promise<string>(() => {}), { timeout: 10 })
    expect.is(await db.update('k', () => 'next'), 'next')
  })

  test('does not wait for the timeout of each one before it in an outage', async () => {
    let sentCount = 0
    const db = scripted({
      async transact() {
        sentCount++
        await sleep(10)
        throw gone()
      }
    })
    const update = (timeout: number): Promise<unknown> => db.update('k', () => 'v', { timeout })
    await Promise.all([
      ...[60_000, 60_000].map((timeout) => rejects(update(timeout), 'unreachable', /no response/, 'unknown')),
      ...[5, 5].map((timeout) => rejects(update(timeout), 'unreachable', /behind others/, 'unchanged')),
      rejects(update(60_000), 'unreachable', /no response/, 'unknown')
    ])
    expect.is(sentCount, 3)
  })

  test('keeps a fence that its options inherit', async () => {
    const db = scripted({
      transact: ({ checks }) =>
        Promise.resolve(checks.length === 2 ? { kind: 'conflict', check: 0, revision: 0 } : COMMITTED)
    })
    const options = Object.create({ fence: { key: 'lock', database: 0, token: 1 } }) as object
    await rejects(
      db.update('k', () => 'v', options),
      'lock_lost'
    )
  })
})

suite('a lock', ({ test }) => {
  test('is reported lost if its work blocked beyond the ttl, and the release gets no response', async () => {
    const db = scripted({
      transact: ({ operations }) =>
        operations[0]?.op === 'delete' ? Promise.reject(gone()) : Promise.resolve(COMMITTED)
    })
    const block = (): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 520)
    await rejects(db.lock('k', block, { ttl: 500 }), 'lock_lost', /no longer held/, 'unknown')
  })

  test('that is lost while its waiter leaves the queue is taken again before the work begins', async () => {
    const lost = gate()
    let takenCount = 0
    const db = scripted({
      async transact({ operations: [first] }) {
        const isLock = first?.key === 'k'
        if (isLock && first.op === 'set' && ++takenCount === 1) return { kind: 'conflict', check: 0, revision: 3 }
        if (isLock && first.op === 'expire' && takenCount === 2) {
          lost.open()
          return { kind: 'conflict', check: 0, revision: 9 }
        }
        if (!isLock && first?.op === 'delete') await lost.opened.then(() => sleep(0))
        return COMMITTED
      }
    })
    expect.equal(await db.lock('k', ({ signal }) => [signal.aborted, takenCount], { ttl: 1500 }), [false, 3])
  })
})

suite('a watch', ({ test }) => {
  test('continues if the cluster is unavailable just after a clear', async () => {
    let count = 0
    const db = scripted({
      async *watch() {
        await sleep(0)
        if (++count === 2) throw gone()
        yield count === 1 ? MARK : { kind: 'reset' }
        if (count === 1) yield { kind: 'changes', changes: [{ kind: 'cleared', key: '', revision: 2 }], position: 'q' }
        else await db.close()
      }
    })
    expect.equal(await take(db.watch()), [{ type: 'reset', position: 'start' }])
  })

  test('releases its connection when it ends unread, or is left while it waits', async () => {
    let openCount = 0
    const db = scripted({
      async *watch(_, signal) {
        openCount++
        try {
          yield MARK
          await new Promise<void>((resolve) => onAbort(signal, resolve))
        } finally {
          openCount--
        }
      }
    })
    const [unread, left] = [db.watch(), db.watch()]
    await Promise.all([unread.ready, left.ready])
    await unread[Symbol.asyncDispose]()
    const events = left[Symbol.asyncIterator]()
    await Promise.all([events.next(), events.return()])
    await sleep(0)
    expect.is(openCount, 0)
  })
})

suite('a transaction', ({ test }) => {
  const conflictOnChecks: Backend['transact'] = ({ checks }) =>
    Promise.resolve(
      checks.length === 0
        ? { kind: 'committed', revision: 1, results: [{ value: 'a', revision: 1 }] }
        : { kind: 'conflict', check: 0, revision: 0 }
    )

  test('that always conflicts ends with an error that names its keys', async () => {
    const db = scripted({ transact: conflictOnChecks })
    const failed = db.transaction(async (tx) => tx.set('k', `${await tx.get('k')}!`), { timeout: 1 })
    await rejects(failed, 'contended', /\("k"\) were changed during each of \d+ attempts/)
  })

  for (const isStale of [false, true])
    test(`whose lock is lost does not run again, if its reads are ${isStale ? 'stale' : 'current'}`, async () => {
      let [attempts, revision] = [0, 1]
      const db = scripted({
        transact: conflictOnChecks,
        run: ({ checks }) =>
          Promise.resolve(
            checks.length === 0
              ? { kind: 'committed', replies: [(revision += Number(isStale)), 'a'] }
              : { kind: 'conflict', check: 0, revision: 0 }
          )
      })
      const fence = { key: 'lock', database: 0, token: 7 }
      const failed = db.transaction(
        async (tx) => tx.set('k', `${await tx.get('k')} ${await tx.has('k')} ${++attempts}`),
        { fence }
      )
      await rejects(failed, 'lock_lost', /"lock"/)
      expect.is(attempts, 1)
    })

  test('whose commit has an unknown outcome does not run again', async () => {
    let attempts = 0
    const failed = scripted({ run: () => Promise.reject(gone()) }).transaction((tx) => tx.incr('k', ++attempts))
    await rejects(failed, 'unreachable', /./, 'unknown')
    expect.is(attempts, 1)
  })

  test('succeeds if only the replies of its commit are lost', async () => {
    const db = scripted({ run: () => Promise.resolve({ kind: 'committed', replies: undefined }) })
    expect.is(await db.transaction((tx) => tx.incr('k')), undefined)
  })

  test('whose callback waits for close does not keep the database open', async () => {
    const db = scripted()
    await rejects(
      db.transaction(() => db.close(), { timeout: 10 }),
      'closed'
    )
    await db.close()
  })
})
