/** Compares and merges the values of JSON views (`DESIGN.md`, "JSON views"). */
import { invalidArgument, tagOf } from './arguments.ts'

type Fields = Readonly<Record<string, unknown>>
type Path = ReadonlyArray<string | number>

/** The first place at which two values differ, and what each has there. */
export interface Difference {
  readonly path: Path
  readonly written: unknown
  readonly read: unknown
}

/** Formats a path for an error message, as ` at items.0.price`. Empty for the root value. */
export const formatPath = (path: readonly PropertyKey[]): string =>
  path.length === 0 ? '' : ` at ${path.map(String).join('.')}`

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null
const hasToJson = (value: Fields): boolean => typeof value['toJSON'] === 'function'
/** Whether the value is a plain object without `toJSON`, so that JSON stores it field by field. */
const isRecord = (value: unknown): value is Fields => isObject(value) && tagOf(value) === 'Object' && !hasToJson(value)
const fieldOf = (value: Fields, name: string): unknown => (Object.hasOwn(value, name) ? value[name] : undefined)

/** The part of a value at a path, or undefined if there is none. */
export const valueAt = (value: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce((part, step) => (isObject(part) ? fieldOf(part, String(step)) : undefined), value)

/** How deep `findLeaves` looks. */
const LEAF_DEPTH_MAX = 16

/** The paths of the leaves of `part` that match. @param path where `part` is */
export function findLeaves(
  part: unknown,
  path: Path,
  matches: (leaf: unknown) => boolean,
  above: unknown[] = []
): Path[] {
  if (!Array.isArray(part) && !isRecord(part)) return matches(part) ? [path] : []
  if (above.length > LEAF_DEPTH_MAX || above.includes(part)) return []
  return Object.entries(part).flatMap(([name, each]) => findLeaves(each, [...path, name], matches, [...above, part]))
}

export function convertAt(value: unknown, paths: readonly Path[], convert: (part: unknown) => unknown): unknown {
  if (paths[0]?.length === 0) return convert(value)
  const below = new Map<string, Path[]>()
  for (const [step, ...rest] of paths) {
    const rests = below.get(String(step)) ?? []
    rests.push(rest)
    below.set(String(step), rests)
  }
  const changes = Object.fromEntries(
    [...below].map(([name, rests]) => [name, convertAt(fieldOf(value as Fields, name), rests, convert)])
  )
  return Array.isArray(value)
    ? Object.assign(Array.from<unknown>(value), changes)
    : { ...(value as Fields), ...changes }
}

/** An object's prototype. Null for a plain object, also for one of another realm, such as a test runner's sandbox. */
function classOf(value: Fields): unknown {
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null ? null : prototype
}

/**
 * Finds the first difference between two values. An undefined field equals a missing one, and -0 equals 0. `written`
 * must have no cycle.
 */
export function findDifference(written: unknown, read: unknown): Difference | undefined {
  if (written === read) return undefined
  if (Array.isArray(written) && Array.isArray(read) && written.length === read.length) {
    for (const index of written.keys()) {
      const found = findDifference(written[index], read[index])
      if (found !== undefined) return { ...found, path: [index, ...found.path] }
    }
    return undefined
  }
  if (isObject(written) && isObject(read) && classOf(written) === classOf(read)) {
    // Objects with `toJSON` are compared by their JSON. A schema may parse a value into a Date or a URL, which has no
    // fields to compare.
    if (hasToJson(written) && hasToJson(read) && JSON.stringify(written) === JSON.stringify(read)) return undefined
    if (isRecord(written) && isRecord(read)) {
      for (const name of new Set([...Object.keys(written), ...Object.keys(read)])) {
        const found = findDifference(fieldOf(written, name), fieldOf(read, name))
        if (found !== undefined) return { ...found, path: [name, ...found.path] }
      }
      return undefined
    }
  }
  return { path: [], written, read }
}

/** A value during an update: as stored, as parsed by the schema (`read`), and as it is to be written (`next`). */
interface Versions {
  readonly stored: unknown
  /** `stored` as parsed by the schema. Stored fields that are missing here are unknown to the schema. */
  readonly read: unknown
  readonly next: unknown
}

/**
 * Returns `next` with the stored fields that the schema does not know, or `next` itself if there are none to keep.
 * @param name the argument to name in an error
 * @throws {GoKeyDbError} `invalid_argument` if an array element with such fields has changed, moved or gone. Elements
 * have no identity, so the fields could end up in the wrong one
 */
export function keepUnknownFields(name: string, { stored, read, next }: Versions, path: Path = []): unknown {
  if (isRecord(stored) && isRecord(read) && isRecord(next)) {
    const kept = Object.entries(stored).flatMap(([field, value]) => {
      const wanted = fieldOf(next, field)
      if (!Object.hasOwn(read, field)) return wanted === undefined ? [[field, value] as const] : []
      const merged = keepUnknownFields(name, { stored: value, read: read[field], next: wanted }, [...path, field])
      return Object.is(merged, wanted) ? [] : [[field, merged] as const]
    })
    return kept.length === 0 ? next : { ...next, ...Object.fromEntries(kept) }
  }
  if (!Array.isArray(stored) || !Array.isArray(read) || !Array.isArray(next) || next.length === 0) return next
  let elements: unknown[] | undefined
  for (const index of read.keys()) {
    const element: unknown = read[index]
    const merged = keepUnknownFields(name, { stored: stored[index], read: element, next: element }, [...path, index])
    if (Object.is(merged, element)) continue
    // The stored element has fields that the schema does not know. They can be kept only if the element is unchanged in
    // `next`, and also matches the stored element at this index, because the schema itself may have sorted or filtered
    // the array.
    if (findDifference(next[index], element) !== undefined || !isSameElement(stored[index], element))
      throw invalidArgument(
        name,
        `would lose stored fields${formatPath([...path, index])} that the schema does not know; let it keep unknown fields, or drop them by set with ifRevision`
      )
    elements ??= Array.from<unknown>(next)
    elements[index] = merged
  }
  return elements ?? next
}

/** Deep equality that ignores fields which are missing on either side. */
function isSameElement(stored: unknown, read: unknown): boolean {
  if (stored === undefined || read === undefined) return true
  if (!isObject(stored) || !isObject(read)) return stored === read || JSON.stringify(stored) === JSON.stringify(read)
  return Object.keys(stored).every((field) => isSameElement(stored[field], fieldOf(read, field)))
}
