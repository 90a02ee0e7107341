/** Only an asynchronous schema makes a promise. Other values are encoded before their caller can change them. */
export type MaybePromise<Value> = Value | Promise<Value>

/** Calls `next` with the value, synchronously if it is there. */
export function andThen<Value, Next>(
  value: MaybePromise<Value>,
  next: (value: Value) => MaybePromise<Next>
): MaybePromise<Next> {
  if (!(value instanceof Promise)) return next(value)
  const result = value.then(next)
  // A transaction awaits this only when it is committed. Until then, a rejection must not end the process.
  result.catch(() => false)
  return result
}

/** Like `Promise.all`, but synchronous if no item is a promise. */
export const resolveAll = <Item>(items: ReadonlyArray<MaybePromise<Item>>): MaybePromise<Item[]> =>
  items.some((item) => item instanceof Promise) ? Promise.all(items) : ([...items] as Item[])
