/**
 * The workload `counters`: each increment has an idempotency key, and is retried through other nodes until it has a
 * result.
 */
import type { Transaction } from '../../../protocols/kv/index.js'
import { bytesOf } from '../text.js'
import { SimulatedClient } from './simulated-client.js'
import type { WorkloadContext } from './simulated-client.js'

export interface Counter {
  readonly database: number
  readonly key: Buffer
  /** How many increments were committed, each counted once however often it was sent. */
  raisedCount: number
  /** Number of increments that their clients abandoned, and that may have been committed. */
  unknownCount: number
}

const CLIENT_COUNT = 3

export function runCounters(stage: WorkloadContext): readonly Counter[] {
  const counters: Counter[] = [
    [0, 'counter-a'],
    [0, '{c}counter'],
    [7, 'counter']
  ].map(([database, key]) => ({
    database: Number(database),
    key: bytesOf(String(key)),
    raisedCount: 0,
    unknownCount: 0
  }))
  for (let client = 0; client < CLIENT_COUNT; client++) {
    const actor = new SimulatedClient(stage, `counter${client}`)
    actor.loop(1 / 15, (again) => {
      const counter = actor.pick(counters)
      const { database, key } = counter
      const increment: Transaction = {
        database,
        checks: [],
        operations: [{ op: 'add', key, by: 1n }],
        onFailure: 'abort',
        idempotencyKey: bytesOf(actor.unique())
      }
      actor.transactWithRetry(increment, ({ response, through }) => {
        if (response?.kind === 'committed') counter.raisedCount++
        // Sometimes resend the completed increment, perhaps much later. This simulates a client whose connection broke
        // just before the response arrived.
        if (actor.random.chance(1, 4))
          actor.after(actor.pick([1000, 1_000_000]), () => {
            if (!stage.isClosing) actor.transact(increment, () => {}, through)
          })
        again()
      })
    })
  }
  return counters
}
