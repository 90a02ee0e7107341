import type { Check, Operation, Transaction } from '../../protocols/kv/index.js'
import type { World } from '../../sim/world/world.js'
import type { StoreApi, StoreOptions, TransactionAnswer } from '../../src/ports/index.js'
import { expect } from '../harness.js'

/** Calls the store at a node, and runs the world until the result arrives. */
export async function called<Answer>(
  world: World,
  at: string,
  call: (store: StoreApi, answer: (answer: Answer) => void) => void
): Promise<Answer> {
  const answers: Answer[] = []
  const { driver } = world.node(at)
  expect.ok(driver, `${at} runs`)
  call(driver.store, (answer) => {
    answers.push(answer)
  })
  expect.ok(await world.until(() => answers.length > 0, 60_000), 'there is a response')
  return answers[0] as Answer
}

type Given = Partial<Omit<Transaction, 'operations' | 'checks'>> & {
  readonly checks?: readonly Check[]
} & Partial<StoreOptions>

export function transact(
  world: World,
  at: string,
  operations: readonly Operation[],
  { timeoutMs = 20_000, consistency = 'linearizable', ...rest }: Given = {}
): Promise<TransactionAnswer> {
  return called(world, at, (store, answer) => {
    store.transact(
      { database: 0, checks: [], onFailure: 'abort', operations, ...rest },
      { timeoutMs, consistency },
      answer
    )
  })
}

/** A key's value as text, or `missing`, or else the whole result. */
export async function valueAt(world: World, at: string, key: string, given: Given = {}): Promise<string> {
  const answer = await transact(world, at, [{ op: 'get', key: Buffer.from(key) }], given)
  const result = answer.kind === 'committed' ? answer.results?.[0] : undefined
  return result?.kind === 'value' ? Buffer.from(result.value).toString() : (result?.kind ?? JSON.stringify(answer))
}
