/** Helper functions for comparing and combining key ranges (`KeySpan`) in scans. */
import { prefixEnd, compareKeys } from '../../../../base/index.ts'
import type { KeySpan } from '../../../../../protocols/kv/index.ts'
import type { ScanRequest } from '../../../../ports/index.ts'

const NO_BYTES = new Uint8Array(0)

/** The least key that is greater than `key`. */
function successorOf(key: Uint8Array): Uint8Array {
  const next = Buffer.allocUnsafe(key.length + 1)
  next.set(key)
  next[key.length] = 0
  return next
}

const above = (span: KeySpan, from: Uint8Array): KeySpan =>
  compareKeys(from, span.from) > 0 ? { from, to: span.to } : span
const below = (span: KeySpan, to: Uint8Array): KeySpan =>
  span.to === undefined || compareKeys(to, span.to) < 0 ? { from: span.from, to } : span

/** The keys that have a request's prefix and lie between its bounds. */
export function spanOf({ prefix = NO_BYTES, lower, upper }: Pick<ScanRequest, 'prefix' | 'lower' | 'upper'>): KeySpan {
  let span: KeySpan = { from: prefix, to: prefixEnd(prefix) }
  if (lower !== undefined) span = above(span, lower.isIncluded ? lower.key : successorOf(lower.key))
  if (upper !== undefined) span = below(span, upper.isIncluded ? successorOf(upper.key) : upper.key)
  return span
}

export const isEmptySpan = ({ from, to }: KeySpan): boolean => to !== undefined && compareKeys(from, to) >= 0

export const isInSpan = ({ from, to }: KeySpan, key: Uint8Array): boolean =>
  (to === undefined || compareKeys(key, to) < 0) && compareKeys(key, from) >= 0

/** A boundary of a key span. It lies just below the key with these bytes. Undefined means above all keys. */
type Edge = Uint8Array | undefined

/** The boundary at which a scan enters a key span. `endOf` gives the boundary at which it leaves the span. */
export const startOf = (span: KeySpan, reverse: boolean): Edge => (reverse ? span.to : span.from)
export const endOf = (span: KeySpan, reverse: boolean): Edge => (reverse ? span.from : span.to)

/**
 * Returns the span with a new start, in scan order.
 * @param start may be undefined (above all keys) only if `reverse` is true
 */
export const withStart = (span: KeySpan, start: Edge, reverse: boolean): KeySpan =>
  reverse ? { from: span.from, to: start } : { from: start as Uint8Array, to: span.to }

/**
 * Compares two bounds of key ranges in scan order. Negative if `one` comes first. An undefined bound is above all keys.
 */
export function compareEdges(one: Edge, other: Edge, reverse: boolean): number {
  const order =
    one === undefined || other === undefined
      ? Number(one === undefined) - Number(other === undefined)
      : compareKeys(one, other)
  return reverse ? -order : order
}

export const containsSpan = (outer: KeySpan, inner: KeySpan): boolean =>
  compareKeys(outer.from, inner.from) <= 0 && compareEdges(inner.to, outer.to, false) <= 0

/** The part of a span that comes after `key` in scan order, or the whole span if `key` is undefined. */
export function spanAfter(span: KeySpan, key: Uint8Array | undefined, reverse: boolean): KeySpan {
  if (key === undefined) return span
  return reverse ? below(span, key) : above(span, successorOf(key))
}

/** The part of a span that comes before `key` in scan order, or the whole span if `key` is undefined. */
export const spanBefore = (span: KeySpan, key: Uint8Array | undefined, reverse: boolean): KeySpan =>
  spanAfter(span, key, !reverse)

/**
 * A prefix that all keys in the span share. It may not be the longest, but for a span built from a prefix, it is at
 * least that prefix.
 */
export function sharedPrefixOf({ from, to }: KeySpan): Uint8Array {
  if (to === undefined) return from.subarray(0, skipHighest(from, 0))
  let length = 0
  while (length < from.length && from[length] === to[length]) length++
  const endsWithPrefix = to.length === length + 1 && to[length] === (from[length] ?? NaN) + 1
  return from.subarray(0, endsWithPrefix ? skipHighest(from, length + 1) : length)
}

/** The position of the first byte from `at` on that is not 0xFF. */
function skipHighest(key: Uint8Array, at: number): number {
  let end = at
  while (key[end] === 0xff) end++
  return end
}
