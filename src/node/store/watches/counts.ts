/** Adds `by` to the count of `key`, and returns the new count. A count of 0 is not kept. */
export function addCount<Key>(counts: Map<Key, number>, key: Key, by: 1 | -1): number {
  const count = Math.max(0, (counts.get(key) ?? 0) + by)
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
  return count
}
