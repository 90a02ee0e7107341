import type { PlanReport } from '../../src/ports/index.js'
import type { World } from '../world/world.js'

/** Virtual ms between two requests for the status of the plan (a change to the number of partitions). */
const ASK_EVERY_MS = 1000
/**
 * How long a plan may go without progress before it must report what it is waiting for, in virtual ms. A snapshot
 * transfer takes less time than this in the simulator.
 */
const EXPLAINED_AFTER_MS = 10_000

/**
 * Finds plans (changes to another number of partitions) that make no progress for a long time and do not report what
 * they are waiting for.
 */
export class PlanWatch {
  readonly #world: World
  readonly #through: () => string | undefined
  #askAtMs = -Infinity
  #progress = ''
  #sinceMs = 0
  #problem: string | undefined

  /** @param through returns the name of the node to query, or undefined if there is none */
  constructor(world: World, through: () => string | undefined) {
    this.#world = world
    this.#through = through
  }

  /** The first violation that was found, or undefined if there has been none. */
  get problem(): string | undefined {
    return this.#problem
  }

  /** Called repeatedly while plans run. */
  tick(): void {
    const { nowMs } = this.#world
    const name = this.#through()
    if (nowMs < this.#askAtMs || name === undefined) return
    this.#askAtMs = nowMs + ASK_EVERY_MS
    this.#world.node(name).driver?.plan({ partitions: undefined, timeoutMs: ASK_EVERY_MS }, (answer) => {
      if (answer.kind === 'plan') this.#told(answer.plan)
    })
  }

  #told({ state, partitions, steps, bytes, waitingFor }: PlanReport): void {
    const { nowMs } = this.#world
    const progress = JSON.stringify({ state, partitions, steps, bytes })
    if (progress !== this.#progress || waitingFor !== '' || (state !== 'running' && state !== 'cancelling')) {
      this.#progress = progress
      this.#sinceMs = nowMs
    } else if (nowMs - this.#sinceMs >= EXPLAINED_AFTER_MS)
      this.#problem ??= `for ${EXPLAINED_AFTER_MS / 1000} s, a plan made no progress and did not say what it waits for: ${progress}`
  }
}
