import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'

export const ACCOUNTS = Array.from({ length: 1000 }, (_, index) => `account:${index}`)
const OPENING_BALANCE = 1000
/** Half of the transfers are among this many accounts, so that they conflict. */
const HOT_ACCOUNT_COUNT = 8

/** A transaction that moves `amount`, and increments its client's `counter`, if that is still at `sequence`. */
export interface Transfer {
  readonly counter: string
  readonly sequence: number
  readonly from: string
  readonly to: string
  readonly amount: number
}

/**
 * What the database must contain. A client repeats each transfer until it is applied, so its counter tells which of
 * its transfers a snapshot includes, and all counters together determine every balance.
 */
export class BankModel {
  readonly counters: readonly string[]
  /** The keys of a snapshot. An `MGET` is atomic for up to 1,024. */
  readonly keys: readonly string[]
  readonly #transfers: readonly Transfer[][]
  /** The highest value of each counter that was acknowledged or read. No later read may return less. */
  readonly #confirmed: number[]

  constructor(clientCount: number) {
    this.counters = Array.from({ length: clientCount }, (_, client) => `counter:${client}`)
    this.keys = [...this.counters, ...ACCOUNTS]
    this.#transfers = this.counters.map(() => [])
    this.#confirmed = this.counters.map(() => 0)
  }

  get openingEntries(): Array<[key: string, value: number]> {
    return this.keys.map((key, index) => [key, index < this.counters.length ? 0 : OPENING_BALANCE])
  }

  /** Draws a client's next transfer, and calls `apply`, which must resolve only once it is applied. */
  async transfer(client: number, apply: (transfer: Transfer) => Promise<void>): Promise<void> {
    const accountCount = randomInt(2) === 0 ? HOT_ACCOUNT_COUNT : ACCOUNTS.length
    const from = randomInt(accountCount)
    const transfers = this.#transfers[client]!
    const transfer = {
      counter: this.counters[client]!,
      sequence: transfers.length,
      from: ACCOUNTS[from]!,
      to: ACCOUNTS[(from + randomInt(1, accountCount)) % accountCount]!,
      amount: randomInt(1, 100)
    }
    transfers.push(transfer)
    await apply(transfer)
    this.#confirmed[client] = transfers.length
  }

  /** Checks that `read` returns a current value of a client's counter. */
  async checkCounter(what: string, client: number, read: () => Promise<number>): Promise<void> {
    const min = this.#confirmed[client]!
    this.#confirm(what, client, min, await read())
  }

  /** Checks that `read` returns the values of `keys` at one moment of its duration. */
  async checkSnapshot(what: string, read: () => Promise<readonly number[]>): Promise<void> {
    const mins = [...this.#confirmed]
    const values = await read()
    const balances = values.slice(this.counters.length)
    const expected = new Map(this.openingEntries)
    for (const [client, transfers] of this.#transfers.entries()) {
      this.#confirm(what, client, mins[client]!, values[client]!)
      for (const { from, to, amount } of transfers.slice(0, values[client]))
        expected.set(from, expected.get(from)! - amount).set(to, expected.get(to)! + amount)
    }
    const wrong = ACCOUNTS.flatMap((key, index) =>
      balances[index] === expected.get(key) ? [] : `${key} is ${balances[index]} instead of ${expected.get(key)}`
    )
    const excess = balances.reduce((sum, balance) => sum + balance - OPENING_BALANCE, 0)
    assert.ok(wrong.length === 0, `${what}: the sum is off by ${excess}; ${wrong.slice(0, 10).join(', ')}`)
  }

  #confirm(what: string, client: number, min: number, value: number): void {
    const max = this.#transfers[client]!.length
    assert.ok(value >= min && value <= max, `${what}: ${this.counters[client]} is ${value}, outside ${min} to ${max}`)
    this.#confirmed[client] = Math.max(this.#confirmed[client]!, value)
  }
}
