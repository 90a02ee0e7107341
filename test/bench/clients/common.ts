import { runClosedLoop } from '../../support/closed-loop.ts'
import type { Run } from '../runner.ts'

export interface LoadShape {
  readonly operation: 'set' | 'get'
  readonly connections: number
  readonly valueBytes: number
}

export const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

/** Splits `items` into lists of `count`, of which the last may be shorter. */
export const chunks = <Item>(items: readonly Item[], count: number): Item[][] =>
  range(Math.ceil(items.length / count)).map((chunk) => items.slice(chunk * count, (chunk + 1) * count))

/** The rate of `work`, which executes `count` operations. */
export async function timeOperations(count: number, work: () => Promise<unknown>): Promise<Run> {
  const startMs = performance.now()
  await work()
  return { count, perSecond: (1000 * count) / (performance.now() - startMs) }
}

/** Repeats a measurement of a fixed size until its timed parts add up to `seconds`, and returns their joint rate. */
export async function repeatFor(seconds: number, measure: () => Promise<Run>): Promise<Run> {
  let [count, spentSeconds] = [0, 0]
  do {
    const run = await measure()
    count += run.count
    spentSeconds += run.count / run.perSecond
  } while (spentSeconds < seconds)
  return { count, perSecond: count / spentSeconds }
}

/**
 * The rate of clients that each repeat `step` for `seconds`, and at least once.
 * @param step returns how many operations it has executed
 */
export async function runClients(
  clientCount: number,
  seconds: number,
  step: (client: number) => Promise<number>
): Promise<Run> {
  const startMs = performance.now()
  let count = 0
  const isOver = (): boolean => count > 0 && performance.now() - startMs >= 1000 * seconds
  await runClosedLoop(clientCount, isOver, async (client) => {
    const stepCount = await step(client)
    count += stepCount
  })
  return { count, perSecond: (1000 * count) / (performance.now() - startMs) }
}
