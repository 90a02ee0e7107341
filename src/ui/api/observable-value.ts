import { useLayoutEffect, useState } from 'preact/hooks'

/** A value that lives outside the components, and renders those that use it again when it changes. */
export class ObservableValue<Value> {
  #value: Value
  readonly #listeners = new Set<() => void>()

  constructor(value: Value) {
    this.#value = value
  }

  get value(): Value {
    return this.#value
  }

  set(value: Value): void {
    if (value === this.#value) return
    this.#value = value
    for (const listener of [...this.#listeners]) listener()
  }

  /** @returns the function that unsubscribes */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }
}

export function useStore<Value>(store: ObservableValue<Value>): Value {
  const [, setSeen] = useState({ value: store.value })
  useLayoutEffect(() => {
    const update = (): void => {
      setSeen((seen) => (seen.value === store.value ? seen : { value: store.value }))
    }
    update()
    return store.subscribe(update)
  }, [store])
  return store.value
}
