/** Estimated overhead of one table entry, in bytes. If the state is a string, its length is added. */
const ENTRY_BYTES = 64

/** Assigns a small number to each distinct state. */
export class StateInterner<State extends string | number | undefined> {
  readonly #states: State[] = []
  readonly #numbers = new Map<State, number>()
  #sizeBytes = 0

  /** Estimated size of the table in bytes. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  number(state: State): number {
    let number = this.#numbers.get(state)
    if (number === undefined) {
      number = this.#states.length
      this.#states.push(state)
      this.#numbers.set(state, number)
      this.#sizeBytes += ENTRY_BYTES + (typeof state === 'string' ? state.length : 0)
    }
    return number
  }

  state(number: number): State {
    return this.#states[number] as State
  }
}
