/** Conformance cases for `db.queue`. Like those of `cases.ts`, they also run in browsers. */
import * as v from 'valibot'
import type { Database, GoKeyDbError, Queue } from '../../../src/client/database/index.js'
import { equal, eventually, gate, ok, range, rejects, take } from './check.js'

const NONE = { waiting: 0, delayed: 0, active: 0, failed: 0 }

const untilDrained = (queue: Pick<Queue, 'counts'>): Promise<void> =>
  eventually(async () => {
    const { waiting, delayed, active } = await queue.counts()
    return waiting + delayed + active === 0
  })

export const QUEUE_CASES: Readonly<Record<string, (db: Database) => Promise<void>>> = {
  async 'runs the jobs of committed transactions in order, and leaves no keys'(db) {
    const queue = db.queue('ordered', v.number())
    const ids = await queue.addMany([0, 1, 2])
    await db.set('ordered:text', 'a')
    const add = (data: number, counter: string): Promise<string> =>
      db.transaction((tx) => {
        const id = tx.with(queue).add(data, { delay: 20 })
        tx.incr(counter)
        return id
      })
    await rejects(add(9, 'ordered:text'), 'operation_invalid')
    const seen: unknown[] = []
    const worker = queue.work((job, tx) => {
      seen.push([job.id, job.data])
      tx.incr('ordered:sum', job.data)
    })
    await untilDrained(queue)
    ids.push(await add(3, 'ordered:added'))
    await untilDrained(queue)
    await worker.close()
    equal([seen, await db.get('ordered:sum')], [ids.map((id, at) => [id, at]), '6'])
    equal(await take(db.keys({ prefix: 'queue:{ordered}:' })), [])
  },

  async 'ignores a job whose id exists, and rejects invalid jobs'(db) {
    const queue = db.queue('{ids}later', v.string())
    for (const delay of [1e9, 0]) equal(await queue.add('a', { id: 'ü', delay }), 'ü')
    await rejects(queue.addMany(['a', 1 as never]), 'invalid_argument', /items\[1] does not fit the schema/)
    await rejects(queue.add('a', { attempts: 0 }), 'invalid_argument', /options.attempts/)
    equal([await queue.addMany([]), await queue.counts()], [[], { ...NONE, delayed: 1 }])
    equal(await db.hash('queue:{ids}later:jobs').get('ü'), '"a"')
    equal([await queue.retry('ü'), await queue.remove('ü'), await queue.remove('ü')], [false, true, false])
  },

  async 'retries jobs, and keeps those that fail'(db) {
    const queue = db.queue('failing', v.string())
    const thrown = await queue.add('throws', { attempts: 2, backoff: 1 })
    const invalid = await db.queue('failing').add(7, { attempts: 1 })
    const attempts: number[] = []
    const errors: unknown[] = []
    const worker = queue.work(
      (job, tx) => {
        tx.incr('failing:done')
        if (attempts.push(job.attempt) <= 2) throw new Error('no café')
      },
      { onError: (error) => errors.push(error) }
    )
    await untilDrained(queue)
    const [first, second] = (await take(queue.failed())).sort((a, b) => b.attempts - a.attempts)
    equal([first?.id, first?.data, first?.error, first?.attempts], [thrown, 'throws', 'no café', 2])
    ok(
      second?.data === 7 && second.error.includes('schema') && second.failedAt >= second.addedAt,
      'the data is invalid'
    )
    equal([await queue.retry(thrown), await queue.remove(invalid)], [true, true])
    await untilDrained(queue)
    await worker.close()
    equal([attempts, errors.length, await db.get('failing:done'), await queue.counts()], [[1, 2, 1], 3, '1', NONE])
  },

  async 'closes a worker after its handlers, whose conflicts use up no attempt'(db) {
    const queue = db.queue('closing')
    await queue.addMany(range(5), { attempts: 1 })
    const [full, released] = [gate(), gate()]
    let startCount = 0
    const worker = queue.work(
      async (_job, tx) => {
        const count = Number((await tx.get('closing:count')) ?? 0)
        if (++startCount === 3) full.open()
        await released.opened
        tx.set('closing:count', String(count + 1))
      },
      { concurrency: 3 }
    )
    await full.opened
    const closed = worker.close()
    equal(await queue.counts(), { ...NONE, waiting: 2, active: 3 })
    released.open()
    await closed
    equal([await queue.counts(), await db.get('closing:count')], [{ ...NONE, waiting: 2 }, '3'])
  },

  async 'requeues the job that a closing worker gives up'(db) {
    const queue = db.queue('released')
    await queue.add(null, { attempts: 1 })
    // The error must be of the class that `db` uses, which in a browser is another copy.
    const outage = Object.assign((await db.get('').catch((error: unknown) => error)) as Error, { code: 'no_quorum' })
    await queue.work(() => Promise.reject(outage), { onError: () => {} }).close()
    equal(await queue.counts(), { ...NONE, waiting: 1 })
  },

  async 'discards the writes of a handler whose job was reclaimed'(db) {
    const queue = db.queue('reclaimed')
    const id = await queue.add(null, { attempts: 1 })
    const [paused, reclaimed, failed] = [gate(), gate(), gate<unknown>()]
    const old = queue.work(
      async (_job, tx) => {
        tx.incr('reclaimed:sum', 100)
        paused.open()
        await reclaimed.opened
      },
      { onError: failed.open, lease: 3_600_000 }
    )
    await paused.opened
    await db.command(['ZADD', 'queue:{reclaimed}:active', 0, id])
    const next = queue.work(async (_job, tx) => {
      tx.incr('reclaimed:sum')
      reclaimed.open()
      await old.close()
    })
    equal(((await failed.opened) as GoKeyDbError).code, 'lease_lost')
    await next.close()
    equal([await db.get('reclaimed:sum'), await queue.counts()], ['1', NONE])
  }
}
