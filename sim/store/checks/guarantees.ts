/**
 * Guarantees that are checked from the clients' responses alone, without the model. They would notice a mistake that
 * the store and the model share.
 */
import { nameOf, show, textOf } from '../text.js'
import type { Counter } from '../workloads/counters.js'
import type { Lock } from '../workloads/locks.js'

/** The values that were read at the end of a run, keyed by database and key (`nameOf`). */
export type FinalValues = ReadonlyMap<string, string>

export function checkCounter(
  { database, key, raisedCount, unknownCount }: Counter,
  values: FinalValues
): string | undefined {
  const shown = values.get(nameOf(database, textOf(key))) ?? '0'
  return Number(shown) >= raisedCount && Number(shown) <= raisedCount + unknownCount
    ? undefined
    : `${show(key)} in database ${database} was raised ${raisedCount} times, and perhaps ${unknownCount} more, but shows ${shown}`
}

/**
 * Finds a write that was applied after a newer fencing token was given out. Tokens and writes can be ordered because
 * both carry revisions of the same bucket.
 */
export function checkFencing({ key, tokens, writes }: Lock): string | undefined {
  for (const { token, revision } of writes) {
    const newer = tokens.find((other) => other > token && other < revision)
    if (newer !== undefined)
      return `the holder of token ${token} of ${show(key)} wrote at revision ${revision}, after token ${newer} was given out`
  }
  return undefined
}
