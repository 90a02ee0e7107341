/** The workload `upgrade`: plain sets, deletes and gets, which nodes of every level know. Each key is set once, so that a lost write shows. */
import type { Operation } from '../../../protocols/kv/index.js'
import type { TransactionCall } from '../clients.js'
import { bytesOf } from '../text.js'
import { Actor } from './actor.js'
import type { Stage } from './actor.js'

const UPGRADE_PREFIX = 'upgrade/'

/** @returns the keys that must exist at the end, with their values. The map grows during the run. */
export function runUpgrade (stage: Stage): ReadonlyMap<string, string> {
  const kept = new Map<string, string>()
  const actor = new Actor(stage, 'plain')
  const send = (operation: Operation, over: (call: TransactionCall) => void): void => { actor.transact({ database: 0, checks: [], operations: [operation], onFailure: 'abort' }, over) }
  actor.keepSending(1 / 8, () => {
    const value = actor.unique()
    const key = bytesOf(UPGRADE_PREFIX + value)
    send({ op: 'set', key, value: bytesOf(value) }, ({ answer }) => {
      const next = actor.pick(['get', 'get', 'delete'] as const)
      if (answer?.kind === 'committed' && next === 'get') kept.set(UPGRADE_PREFIX + value, value)
      send({ op: next, key }, () => {})
    })
  })
  return kept
}
