/** Value encodings: how the client converts an application's values to bytes and back. */
import { orElse } from '../../base/or-else.ts'
import { checkValue, describe, invalidArgument, isBytes, mustBe, tagOf } from './arguments.ts'
import { bytesOf, lossyTextOf, quoteKey, textOf } from './bytes.ts'
import type { Bytes } from './bytes.ts'
import { messageOf, unchangedError } from './errors.ts'
import { convertAt, findDifference, findLeaves, formatPath, keepUnknownFields, valueAt } from './json-values.ts'
import type { Difference } from './json-values.ts'
import { andThen } from './maybe-promise.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** A schema of any library that follows https://standardschema.dev, version 1, such as valibot or zod. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** The result of validating a value against a `Schema`. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: ReadonlyArray<{
        readonly message: string
        readonly path?: ReadonlyArray<PropertyKey | { readonly key: PropertyKey }> | undefined
      }>
    }

export interface Encoding<Value> {
  /**
   * Encodes a value for storage.
   * @param replaced in an update, the stored value. Fields that `decode` strips from it are kept
   * @throws {GoKeyDbError} `invalid_argument`, also if `decode` would not return an equal value
   */
  encode(name: string, given: unknown, replaced?: Bytes): MaybePromise<Bytes>
  /** Like `encode`, without the schema, which would strip fields. */
  encodeUnchecked?(name: string, given: unknown): Bytes
  /** Decodes a stored value. @throws {GoKeyDbError} `invalid_value` */
  decode(stored: Bytes, key: Bytes): MaybePromise<Value>
}

const invalidValue = (key: Bytes, reason: string, cause?: unknown): Error =>
  unchangedError('invalid_value', `the value of ${quoteKey(key)} ${reason}`, cause)

function decodeText(stored: Bytes, key: Bytes): string {
  const text = textOf(stored)
  if (text === undefined) throw invalidValue(key, 'is not UTF-8; read it through db.bytes()')
  return text
}

export const TEXT = {
  encode(name: string, given: unknown): Bytes {
    if (typeof given === 'string') return checkValue(name, given)
    throw mustBe(
      name,
      'a string',
      given,
      isBytes(given) ? '; db.bytes() takes bytes' : '; db.json() takes other values'
    )
  },
  decode: decodeText
} satisfies Encoding<string>

export const BYTES: Encoding<Uint8Array> = { encode: checkValue, decode: bytesOf }

export function decodeTextKey(stored: Bytes): string {
  const text = textOf(stored)
  if (text === undefined)
    throw unchangedError('invalid_value', `the key ${quoteKey(stored)} is not UTF-8; read it through db.byteKeys()`)
  return text
}

/** What to store instead of a value that JSON cannot hold, by its type tag. */
const ADVICE_BY_TAG: Readonly<Partial<Record<string, string>>> = {
  BigInt: 'store a bigint as a string',
  Date: 'store a Date as a string or a number, or use a schema that has a date there, such as z.date()',
  Map: 'store a Map as Object.fromEntries(map)',
  Set: 'store a Set as an array'
}

function encodeJson(name: string, given: unknown): Bytes {
  let text: unknown
  try {
    text = JSON.stringify(given)
  } catch (error) {
    const advice = messageOf(error).includes('BigInt') ? `; ${ADVICE_BY_TAG['BigInt']}` : ''
    throw invalidArgument(name, `cannot be written as JSON: ${messageOf(error)}${advice}`, error)
  }
  if (text === undefined) throw mustBe(name, 'something that JSON can hold', given)
  return checkValue(name, text)
}

function decodeJson(stored: Bytes, key: Bytes): unknown {
  const text = decodeText(stored, key)
  try {
    return JSON.parse(text)
  } catch (error) {
    throw invalidValue(key, 'is not JSON', error)
  }
}

/** Any stored value in a readable form: its JSON value, or else its text. */
export function jsonOrText(stored: Bytes): unknown {
  const text = lossyTextOf(stored)
  return orElse(text, (): unknown => JSON.parse(text))
}

const JSON_ADVICE = 'JSON holds only plain objects, arrays, strings, finite numbers, booleans and null'
const SCHEMA_ADVICE = `the schema must accept its own output unchanged, and ${JSON_ADVICE}`
const STRIPPED_ADVICE = 'update keeps the stored fields that the schema strips; to drop them, use set with ifRevision'

function checkReadsBack(
  name: string,
  values: { readonly written: unknown; readonly read: unknown },
  advice: string
): void {
  let difference: Difference | undefined
  try {
    difference = findDifference(values.written, values.read)
  } catch (error) {
    throw invalidArgument(name, `cannot be compared with its JSON: ${messageOf(error)}`, error)
  }
  if (difference === undefined) return
  const [written, read] = [describe(difference.written), describe(difference.read)]
  const change = `${written} becomes ${read === written ? 'one of another class or content' : read}`
  const remedy = (written === read ? undefined : ADVICE_BY_TAG[tagOf(difference.written)]) ?? advice
  throw invalidArgument(name, `would not read back equal${formatPath(difference.path)}: ${change}; ${remedy}`)
}

const PLAIN_JSON: Encoding<unknown> = {
  encode(name, given) {
    const encoded = encodeJson(name, given)
    checkReadsBack(name, { written: given, read: decodeJson(encoded, '') }, JSON_ADVICE)
    return encoded
  },
  decode: decodeJson
}

const isDate = (value: unknown): boolean => tagOf(value) === 'Date'
/** The conversions between a Date and its JSON, for where a schema has rejected the one (`DESIGN.md`, "JSON views"). */
const TO_DATE = {
  matches: (value: unknown) => typeof value === 'string' && value.endsWith('Z') && new Date(value).toJSON() === value,
  convert: (value: unknown): unknown => new Date(value as string)
}
const FROM_DATE = { matches: isDate, convert: (value: unknown): unknown => (value as Date).toJSON() }

const pathOf = ({ path = [] }: NonNullable<SchemaResult<unknown>['issues']>[number]): PropertyKey[] =>
  path.map((step) => (typeof step === 'object' ? step.key : step))

/** Validates `input` against the schema, and returns the schema's output. */
function parse<Value>(
  schema: Schema<unknown, Value>,
  input: unknown,
  createError: (reason: string, cause: unknown, path?: readonly PropertyKey[]) => Error,
  conversion = TO_DATE
): MaybePromise<Value> {
  const fail = (error: unknown): never => {
    throw createError(`made the schema throw: ${messageOf(error)}`, error)
  }
  let validated: MaybePromise<SchemaResult<Value>>
  try {
    validated = schema['~standard'].validate(input)
  } catch (error) {
    return fail(error)
  }
  return andThen('then' in validated ? Promise.resolve(validated).catch(fail) : validated, (result) => {
    if (result.issues === undefined) return result.value
    const paths = result.issues.map(pathOf)
    const reason = `does not fit the schema${formatPath(paths[0] ?? [])}: ${result.issues[0]?.message ?? ''}`
    const createFirst = (): Error => createError(reason, result.issues, paths[0])
    const leaves = paths.flatMap((path) => findLeaves(valueAt(input, path), path.map(String), conversion.matches))
    if (leaves.length === 0) throw createFirst()
    // The error of a write is about the value as it was given.
    const retryError = conversion === TO_DATE ? createError : createFirst
    return andThen(parse(schema, convertAt(input, leaves, conversion.convert), retryError, conversion), (output) => {
      // Otherwise the schema has taken a Date for an object or a number, or its text for any string.
      if (!leaves.every((path) => isDate(valueAt(output, path)))) throw createFirst()
      return output
    })
  })
}

/**
 * Creates the encoding of a JSON view. With a schema, a write stores the schema's output, and is rejected if reading it
 * back would give a different value (`DESIGN.md`, "JSON views").
 */
export function jsonEncoding<Value>(schema: Schema<unknown, Value> | undefined): Encoding<Value> {
  if (schema === undefined) return PLAIN_JSON as Encoding<Value>
  if (typeof (schema as Partial<Schema> | null)?.['~standard']?.validate !== 'function')
    throw mustBe('schema', 'a Standard Schema, such as one of valibot or zod', schema)
  const encode = (name: string, given: unknown, replaced?: Bytes): MaybePromise<Bytes> => {
    const invalid = (reason: string, cause: unknown): Error => invalidArgument(name, reason, cause)
    return andThen(parse(schema, given, invalid, FROM_DATE), (output) => {
      const encodeChecked = (json: unknown, advice: string): MaybePromise<Bytes> => {
        const encoded = encodeJson(name, json)
        const parsed = parse(schema, decodeJson(encoded, ''), (reason, cause, path = []) =>
          invalid(
            `would not read back: its JSON ${reason}; ${ADVICE_BY_TAG[tagOf(valueAt(json, path))] ?? advice}`,
            cause
          )
        )
        return andThen(parsed, (read) => {
          checkReadsBack(name, { written: output, read }, advice)
          return encoded
        })
      }
      return andThen(encodeChecked(output, SCHEMA_ADVICE), (encoded) => {
        if (replaced === undefined) return encoded
        // The stored value is decoded again for each use, because the caller and the schema may mutate the decoded
        // objects.
        return andThen(parse(schema, decodeJson(replaced, ''), invalid), (read) => {
          const merged = keepUnknownFields(name, { stored: decodeJson(replaced, ''), read, next: output })
          return merged === output ? encoded : encodeChecked(merged, STRIPPED_ADVICE)
        })
      })
    })
  }
  return {
    encode,
    encodeUnchecked: encodeJson,
    decode: (stored, key) => parse(schema, decodeJson(stored, key), (reason, cause) => invalidValue(key, reason, cause))
  }
}
