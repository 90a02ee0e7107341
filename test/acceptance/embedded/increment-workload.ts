/** An increment workload, and the check that each increment was applied exactly once. */
import type { Database, GoKeyDbError } from '../../../src/index.js'
import { expect } from '../../harness.js'
import { pause } from '../../waiting.js'
import { startClosedLoop } from '../../support/closed-loop.js'

/**
 * The counters' keys. There are enough for every partition to have some, so that the loss of any master affects the
 * load.
 */
const KEYS = Array.from({ length: 16 }, (_, index) => `counter:${index}`)

/** An event in the history of a call. `atMs` is wall-clock time, which all processes share. */
export type CallEvent = { readonly key: string } & (
  | { readonly kind: 'sent' }
  | { readonly kind: 'acknowledged'; readonly sum: number; readonly tookMs: number; readonly atMs: number }
  | { readonly kind: 'failed'; readonly outcome: string; readonly message: string }
)

/** Keeps one increment of each key in flight. */
export class IncrementWorkload {
  readonly stop: () => Promise<void>

  constructor(db: Database, note: (note: CallEvent) => void, pauseMs = 0) {
    this.stop = startClosedLoop(KEYS.length, async (client) => {
      const key = KEYS[client]!
      note({ kind: 'sent', key })
      const sentMs = performance.now()
      try {
        const sum = await db.incr(key)
        note({ kind: 'acknowledged', key, sum, tookMs: performance.now() - sentMs, atMs: Date.now() })
        if (pauseMs > 0) await pause(pauseMs)
      } catch (error) {
        const { outcome, message } = error as GoKeyDbError
        note({ kind: 'failed', key, outcome, message })
        await pause(10)
      }
    })
  }
}

const acknowledgedOf = (notes: readonly CallEvent[]): Array<Extract<CallEvent, { kind: 'acknowledged' }>> =>
  notes.filter((note) => note.kind === 'acknowledged')

const failuresOf = (notes: readonly CallEvent[]): string[] =>
  notes.flatMap((note) => (note.kind === 'failed' ? [note.message] : []))

export function expectNoFailure(notes: readonly CallEvent[]): void {
  const failures = failuresOf(notes)
  expect.is(failures.length, 0, `${failures.length} calls have failed, the first with: ${failures[0]}`)
}

export const slowestMsOf = (notes: readonly CallEvent[]): number =>
  Math.round(acknowledgedOf(notes).reduce((slowest, { tookMs }) => Math.max(slowest, tookMs), 0))

/**
 * Checks that each increment was applied exactly once. For each key, no two acknowledged increments may have returned
 * the same sum. The final value must be at least the number of acknowledged increments, and at most that number plus
 * those with an unknown outcome.
 * @returns a summary of the counts
 */
export async function expectExactlyOnce(db: Database, notes: readonly CallEvent[]): Promise<string> {
  const total = { acknowledged: 0, unknown: 0, value: 0, pauseMs: 0 }
  for (const key of KEYS) {
    const own = notes.filter((note) => note.key === key)
    const acknowledged = acknowledgedOf(own)
    const rejectedCount = own.filter((note) => note.kind === 'failed' && note.outcome === 'unchanged').length
    const unknownCount = own.filter(({ kind }) => kind === 'sent').length - acknowledged.length - rejectedCount
    const value = Number(await db.get(key))
    expect.is(new Set(acknowledged.map(({ sum }) => sum)).size, acknowledged.length, `${key}: a sum came twice`)
    expect.ok(
      acknowledged.every(({ sum }) => sum <= value) && value <= acknowledged.length + unknownCount,
      `${key} is ${value} after ${acknowledged.length} acknowledged and ${unknownCount} unknown increments`
    )
    const times = acknowledged.map(({ atMs }) => atMs).sort((a, b) => a - b)
    total.pauseMs = times.reduce((longest, ms, at) => Math.max(longest, ms - (times[at - 1] ?? ms)), total.pauseMs)
    total.acknowledged += acknowledged.length
    total.unknown += unknownCount
    total.value += value
  }
  return (
    `${total.acknowledged} acknowledged, ${total.unknown} unknown, ${total.value} counted; ` +
    `${failuresOf(notes).length} calls failed; the longest pause of a counter was ${total.pauseMs} ms`
  )
}
