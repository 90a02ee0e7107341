import { TokenBucket } from '../../base/index.js'

const KIB = 1024
const MIB = 1024 * KIB

/**
 * Work is counted in bytes that are read, checked and hashed, some 3 ns each. A record, a read of a range and a log
 * entry count as the bytes that take as long.
 */
export const COST = { record: KIB, read: 16 * KIB, entry: 256 * KIB } as const
/** The work of one step, which is done in one turn. A larger value makes its step longer. */
export const STEP_COST = 256 * KIB
/** In the background: about 1.5 % of a core, and 340 GB or 340 million small keys a day. */
const BACKGROUND_PER_SECOND = 4 * MIB
/** For hurried work while clients use the node. Without clients it has no limit. */
const BESIDE_CLIENTS_PER_SECOND = 32 * MIB

/** Reading that is done in steps. */
export interface Stepping {
  readonly isHurried: boolean
  /** False once it has ended, or was given up. */
  readonly isOpen: boolean
  /** Calls `done` once, in a later turn, with what the step has cost. */
  step(done: (cost: number) => void): void
}

/** Does the steps of all readings of a node, one at a time. They take turns, and the hurried ones go first. */
export class Pace {
  /** Whether all readings count as hurried. */
  isHurried = false
  hasClients = false
  #readings: Stepping[] = []
  readonly #background = new TokenBucket({ perSecond: BACKGROUND_PER_SECOND, burst: STEP_COST })
  readonly #besideClients = new TokenBucket({ perSecond: BESIDE_CLIENTS_PER_SECOND, burst: 2 * STEP_COST })
  #isStepping = false
  #stepAtMs = -Infinity

  get count(): number {
    return this.#readings.length
  }

  get nextDeadlineMs(): number {
    return this.#isStepping || this.#readings.length === 0 ? Infinity : this.#stepAtMs
  }

  add(reading: Stepping, nowMs: number): void {
    this.#readings.push(reading)
    this.#stepAtMs = nowMs
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextDeadlineMs) return
    this.#readings = this.#readings.filter(({ isOpen }) => isOpen)
    const reading = this.#readings.find(({ isHurried }) => isHurried) ?? this.#readings[0]
    if (reading === undefined) return
    const isHurried = reading.isHurried || this.isHurried
    const limit = !isHurried ? this.#background : this.hasClients ? this.#besideClients : undefined
    this.#stepAtMs = nowMs + Math.max(0, Math.ceil(1000 * (limit?.waitSeconds(0, nowMs) ?? 0)))
    if (this.#stepAtMs > nowMs) return
    this.#isStepping = true
    reading.step((cost) => {
      this.#isStepping = false
      limit?.spend(cost, nowMs)
      this.#readings = [...this.#readings.filter((other) => other !== reading), reading]
    })
  }
}
