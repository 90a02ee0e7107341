import { strict as assert } from 'node:assert'
import type { Database } from '../../../src/index.js'
import { take } from '../../client/database/check.js'
import { eventually } from '../../process/processes.js'

const OPENING_BALANCE = 1000
/** The jobs of a killed instance return after the default lease of 30 s. */
const DRAIN_MS_MAX = 120_000

export interface Transfer {
  readonly id: string
  readonly from: string
  readonly to: string
  readonly cents: number
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)
const sumCents = (transfers: readonly Transfer[]): number => sum(transfers.map(({ cents }) => cents))

/** Waits for the last receipts, and checks that the store has exactly the effects of the acknowledged transfers. */
export async function audit(db: Database, names: readonly string[], transfers: readonly Transfer[]): Promise<string> {
  const isDrained = async (): Promise<boolean> => {
    assert.deepEqual(await db.queue('receipts').counts(), { waiting: 0, delayed: 0, active: 0, failed: 0 })
    return true
  }
  await eventually('the queue is empty', isDrained, DRAIN_MS_MAX, 500)

  const stored = await take(db.json<Transfer>().list({ prefix: 'transfer:' }))
  assert.deepEqual(
    new Map(stored.map(({ value }) => [value.id, value])),
    new Map(transfers.map((transfer) => [transfer.id, transfer]))
  )
  const totals = { cents: 0, points: 0, receipts: 0 }
  for (const name of names) {
    const balance = (await db.json<{ balance: number }>().get(`account:${name}`))?.balance ?? NaN
    const points = (await db.sortedSet('leaderboard').score(name)) ?? 0
    const receipts = (await take(db.listView(`inbox:${name}`))).toSorted()
    const sent = transfers.filter(({ from }) => from === name)
    const received = transfers.filter(({ to }) => to === name)
    assert.deepEqual(
      { name, balance, points, receipts },
      {
        name,
        balance: OPENING_BALANCE + sumCents(received) - sumCents(sent),
        points: sent.length,
        receipts: received.map(({ id, from, cents }) => `${id}: ${cents} cents from ${from}`).toSorted()
      }
    )
    totals.cents += balance
    totals.points += points
    totals.receipts += receipts.length
  }
  return `${totals.cents} of ${names.length * OPENING_BALANCE} cents; ${stored.length} transfers, ${totals.points} points, ${totals.receipts} receipts`
}
