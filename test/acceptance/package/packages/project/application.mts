/** A record, its index and its job in one commit, with every type inferred. */
import assert from 'node:assert/strict'
import { open } from 'gokeydb'
import { z } from 'zod'

const Account = z.object({ balance: z.number() })
const Receipt = z.object({ to: z.string() })
await using db = await open()
await db.json(Account).set('account:1', { balance: 20 })

const accounts = db.json(Account)
const board = db.sortedSet('board') // also hash, and views for lists and sets
const receipts = db.queue('receipts', Receipt) // the schema is optional

await db.transaction(async (tx) => {
  // optimistic; retried on conflict
  const from = await tx.with(accounts).get('account:1')
  if (from === undefined) throw new Error('no such account')
  tx.with(accounts).set('account:1', { ...from, balance: from.balance - 5 })
  tx.with(board).incr('ada', 1)
  tx.with(receipts).add({ to: 'ada' }, { delay: 1000 })
})
await board.score('ada') // 1
const worker = receipts.work(
  async (job, tx) => {
    tx.incr('sent')
  },
  { concurrency: 10 }
) // job.data
await worker.close()

assert.deepEqual([(await accounts.get('account:1'))?.balance, await board.score('ada')], [15, 1])
// @ts-expect-error a balance is a number
await assert.rejects(db.transaction((tx) => tx.with(accounts).set('account:1', { balance: '5' })))
// @ts-expect-error a receipt needs a recipient
await assert.rejects(db.transaction((tx) => tx.with(receipts).add({})))
await receipts.add({ to: 'ada' })
assert.equal(await new Promise<string>((resolve) => receipts.work(({ data }) => resolve(data.to))), 'ada')
