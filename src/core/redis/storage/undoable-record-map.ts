/**
 * A cache of records by name, whose changes can be undone: either those of the current step, or those of the whole
 * program.
 */
export class UndoableRecordMap<Value extends object> {
  /**
   * Undo logs, by record name. `beforeStep` has the previous values of the records changed by the current step.
   * `beforeProgram` has those changed by earlier steps of the same program.
   */
  beforeStep = new Map<string, Value | undefined>()
  beforeProgram = new Map<string, Value | undefined>()
  /** The current values. Null marks a record that is known to be absent. */
  readonly #now = new Map<string, Value | null>()
  readonly #load: (name: string) => Value | undefined
  readonly #reportsTransient: boolean

  /** @param reportsTransient whether a record that was created and deleted again counts as a change */
  constructor(load: (name: string) => Value | undefined, reportsTransient = false) {
    this.#load = load
    this.#reportsTransient = reportsTransient
  }

  /** Whether the record is cached, so that `get` would not load it. */
  has(name: string): boolean {
    return this.#now.has(name)
  }

  get(name: string): Value | undefined {
    let value = this.#now.get(name)
    if (value === undefined) this.#now.set(name, (value = this.#load(name) ?? null))
    return value ?? undefined
  }

  /** Caches a record's value unless one is cached already, so that it need not be loaded. */
  assume(name: string, value: Value | undefined): void {
    if (!this.#now.has(name)) this.#now.set(name, value ?? null)
  }

  set(name: string, value: Value | undefined): void {
    if (!this.beforeStep.has(name)) this.beforeStep.set(name, this.get(name))
    this.#now.set(name, value ?? null)
  }

  keepStep(): void {
    const { beforeStep, beforeProgram } = this
    if (beforeProgram.size === 0) {
      // Most programs have one step, and `clear` allocates a new table.
      this.beforeProgram = beforeStep
      this.beforeStep = beforeProgram
    } else if (beforeStep.size > 0) {
      for (const [name, value] of beforeStep) if (!beforeProgram.has(name)) beforeProgram.set(name, value)
      beforeStep.clear()
    }
  }

  undoStep(): void {
    this.#restore(this.beforeStep)
  }

  undoProgram(): void {
    this.#restore(this.beforeStep)
    this.#restore(this.beforeProgram)
  }

  /**
   * Returns the changes of the current program, and clears the program's undo log. The last command or `MULTI` must
   * already have been kept or undone.
   */
  takeChanges<Change>(change: (name: string, before: Value | undefined, after: Value | undefined) => Change): Change[] {
    const changes = this.#changes(this.beforeProgram, change)
    if (this.beforeProgram.size > 0) this.beforeProgram.clear()
    return changes
  }

  stepChanges<Change>(change: (name: string, before: Value | undefined, after: Value | undefined) => Change): Change[] {
    return this.#changes(this.beforeStep, change)
  }

  #changes<Change>(
    all: ReadonlyMap<string, Value | undefined>,
    change: (name: string, before: Value | undefined, after: Value | undefined) => Change
  ): Change[] {
    const changes: Change[] = []
    for (const [name, before] of all) {
      const after = this.get(name)
      if (after !== before || this.#reportsTransient) changes.push(change(name, before, after))
    }
    return changes
  }

  #restore(before: Map<string, Value | undefined>): void {
    for (const [name, value] of before) this.#now.set(name, value ?? null)
    before.clear()
  }
}
