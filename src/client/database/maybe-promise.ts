/**
 * A value or a promise of one. Keeps encoding synchronous unless the schema is asynchronous, so that the caller cannot
 * mutate a value before it is encoded.
 */
export type MaybePromise<Value> = Value | Promise<Value>

/** Calls `next` with the value, synchronously unless it is a promise. */
export function andThen<Value, Next>(
  value: MaybePromise<Value>,
  next: (value: Value) => MaybePromise<Next>
): MaybePromise<Next> {
  if (!(value instanceof Promise)) return next(value)
  const result = value.then(next)
  // Avoids an unhandled rejection: a transaction builder awaits this promise only later, in `commit`.
  result.catch(() => false)
  return result
}

/** Like `Promise.all`, but synchronous if no item is a promise. */
export const resolveAll = <Item>(items: ReadonlyArray<MaybePromise<Item>>): MaybePromise<Item[]> =>
  items.some((item) => item instanceof Promise) ? Promise.all(items) : ([...items] as Item[])
