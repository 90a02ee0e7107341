/** The result of `read`, or `fallback` if it throws. */
export function orElse<Value, Fallback>(fallback: Fallback, read: () => Value): Value | Fallback {
  try {
    return read()
  } catch {
    return fallback
  }
}
