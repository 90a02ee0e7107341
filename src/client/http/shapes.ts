/** The client's types, and their forms in JSON and in URLs (`/openapi.json`). */
import { isUtf8 } from 'node:buffer'
import { isObject, unexpectedAnswer } from './errors.js'
import type { JsonObject } from './errors.js'

/** A string stands for its UTF-8. */
export type Bytes = Uint8Array | string

export interface Entry {
  readonly key: Buffer
  readonly revision: number
  /** Undefined in a scan without values. */
  readonly value: Buffer | undefined
  /** In ms since 1970. Undefined if the key does not end. */
  readonly expiresAtMs: number | undefined
}

export type Check = { readonly key: Bytes } & (
  | { readonly absent: true }
  | { readonly present: true }
  | { readonly revision: number }
  | { readonly value: Bytes }
)

/** `ttl` is in seconds, and may have a fraction. With `keep`, the key ends when it was going to. */
export type Operation =
  | { readonly op: 'get' | 'delete' | 'persist'; readonly key: Bytes }
  | { readonly op: 'set'; readonly key: Bytes; readonly value: Bytes; readonly ttl?: number | 'keep' | undefined }
  | { readonly op: 'add'; readonly key: Bytes; readonly by: bigint; readonly ttl?: number | undefined }
  | { readonly op: 'expire'; readonly key: Bytes; readonly ttl: number }

export interface Transaction {
  readonly database: number
  readonly checks?: readonly Check[]
  readonly operations: readonly Operation[]
}

/** `answer` is the node's JSON, whole. */
export type TransactionAnswer = { readonly answer: JsonObject } &
  /** `results` is undefined if the transaction was repeated, and the cluster has not kept its first answer. */
  (
    | { readonly kind: 'committed'; readonly revision: number; readonly results: readonly JsonObject[] | undefined }
    /** The check with this index failed. `revision` is that of its key, or 0 if the key is absent. */
    | { readonly kind: 'conflict'; readonly check: number; readonly revision: number }
  )

/** `key` is empty for `cleared`, and only a `set` has a `value`. */
export interface Change extends Entry {
  /** `set`, `delete`, `expired` or `cleared`. */
  readonly kind: string
  readonly previous: Buffer | undefined
  /** The node's JSON, whole. */
  readonly json: JsonObject
}

export const bufferOf = (bytes: Bytes): Buffer =>
  typeof bytes === 'string' ? Buffer.from(bytes) : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)

/** The fields that can have any bytes, each with the field that says `base64` if they are not UTF-8. */
const ENCODING_FIELDS = { key: 'keyEncoding', value: 'encoding', previous: 'previousEncoding' } as const
type BytesField = keyof typeof ENCODING_FIELDS

export function bytesJson(field: BytesField, bytes: Bytes | undefined): JsonObject {
  if (bytes === undefined) return {}
  const buffer = bufferOf(bytes)
  return isUtf8(buffer)
    ? { [field]: buffer.toString() }
    : { [field]: buffer.toString('base64'), [ENCODING_FIELDS[field]]: 'base64' }
}

export function bytesIn(object: JsonObject, field: BytesField): Buffer | undefined {
  const text = object[field]
  return typeof text === 'string'
    ? Buffer.from(text, object[ENCODING_FIELDS[field]] === 'base64' ? 'base64' : 'utf8')
    : undefined
}

/** A check or an operation as JSON. `by` is a string, because JSON's numbers are not exact above 2^53. */
export const stepJson = (step: Check | Operation): JsonObject => ({
  ...step,
  ...bytesJson('key', step.key),
  ...('value' in step ? bytesJson('value', step.value) : {}),
  ...('by' in step ? { by: String(step.by) } : {})
})

export const entryJson = ({ key, revision, value, expiresAtMs }: Entry): JsonObject => ({
  ...bytesJson('key', key),
  revision,
  ...bytesJson('value', value),
  expiresAt: expiresAtMs
})

export function entryIn(json: JsonObject): Entry {
  const expiresAtMs = json['expiresAt'] === undefined ? undefined : numberIn(json, 'expiresAt')
  return {
    key: bytesIn(json, 'key') ?? Buffer.alloc(0),
    revision: numberIn(json, 'revision'),
    value: bytesIn(json, 'value'),
    expiresAtMs
  }
}

export const changeIn = (json: JsonObject): Change => ({
  ...entryIn(json),
  kind: String(json['kind']),
  previous: bytesIn(json, 'previous'),
  json
})

/** @throws {ClientError} if the field is no number */
export function numberIn(object: JsonObject | undefined, field: string): number {
  const value = object?.[field]
  if (typeof value !== 'number') throw unexpectedAnswer(`it has no "${field}"`, 'unknown')
  return value
}

/** @throws {ClientError} if the field is no list of objects */
export function objectsIn(object: JsonObject | undefined, field: string): readonly JsonObject[] {
  const value = object?.[field]
  if (!Array.isArray(value) || !value.every(isObject)) throw unexpectedAnswer(`it has no "${field}"`, 'unknown')
  return value
}

export type QueryField = readonly [name: string, value: Bytes | number | undefined]

/** A query or a form. Fields without a value are left out. */
export const queryOf = (fields: readonly QueryField[]): string =>
  fields
    .flatMap(([name, value]) =>
      value === undefined ? [] : [`${name}=${typeof value === 'number' ? value : percentEncoded(value)}`]
    )
    .join('&')

const percentEncoded = (bytes: Bytes): string =>
  bufferOf(bytes)
    .toString('latin1')
    .replace(/[^\w.~-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
