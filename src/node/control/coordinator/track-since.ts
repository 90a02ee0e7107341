/** Updates since when each key has been in a state without a break, given the keys that are in it now. */
export function trackSince<Key>(sinceMs: Map<Key, number>, current: readonly Key[], nowMs: number): void {
  const keys = new Set(current)
  for (const key of sinceMs.keys()) if (!keys.has(key)) sinceMs.delete(key)
  for (const key of keys) sinceMs.getOrInsert(key, nowMs)
}
