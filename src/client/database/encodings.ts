/** How a view turns its values into bytes and back. */
import { checkValue, invalidArgument, isBytes, mustBe } from './arguments.js'
import { bytesOf, quoted, textOf } from './bytes.js'
import type { Bytes } from './bytes.js'
import { messageOf, refusal } from './errors.js'

/** A schema of any library that follows https://standardschema.dev, version 1, such as valibot or zod. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** What a `Schema` says about a value. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: ReadonlyArray<{
        readonly message: string
        readonly path?: ReadonlyArray<PropertyKey | { readonly key: PropertyKey }> | undefined
      }>
    }

export interface Encoding<Value> {
  /** @throws {GoKeyDbError} `invalid_argument` */
  encode(name: string, given: unknown): Bytes
  /** Rejects with `invalid_argument` if `decode` would refuse these bytes. Absent if it never would. */
  verify?(name: string, encoded: Bytes): Promise<void>
  /** @throws {GoKeyDbError} `invalid_value` */
  decode(stored: Bytes, key: Bytes): Value | Promise<Value>
}

const invalidValue = (key: Bytes, problem: string, cause?: unknown): Error =>
  refusal('invalid_value', `the value of ${quoted(key)} ${problem}`, cause)

function decodeText(stored: Bytes, key: Bytes): string {
  const text = textOf(stored)
  if (text === undefined) throw invalidValue(key, 'is not UTF-8; read it through db.bytes()')
  return text
}

export const TEXT: Encoding<string> = {
  encode(name, given) {
    if (typeof given === 'string') return checkValue(name, given)
    throw mustBe(
      name,
      'a string',
      given,
      isBytes(given) ? '; db.bytes() takes bytes' : '; db.json() takes other values'
    )
  },
  decode: decodeText
}

export const BYTES: Encoding<Uint8Array> = { encode: checkValue, decode: bytesOf }

export function decodeTextKey(stored: Bytes): string {
  const text = textOf(stored)
  if (text === undefined)
    throw refusal('invalid_value', `the key ${quoted(stored)} is not UTF-8; read it through db.byteKeys()`)
  return text
}

function encodeJson(name: string, given: unknown): Bytes {
  let text: unknown
  try {
    text = JSON.stringify(given)
  } catch (error) {
    throw invalidArgument(name, `cannot be written as JSON: ${messageOf(error)}`, error)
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

/**
 * The schema's input is stored, and its output is read. A write is checked as it will be read, after its way through
 * JSON, so that nothing is stored that cannot be read: a Date, for one, comes back as a string.
 */
export function jsonEncoding<Value>(schema: Schema<unknown, Value> | undefined): Encoding<Value> {
  if (schema === undefined) return { encode: encodeJson, decode: (stored, key) => decodeJson(stored, key) as Value }
  if (typeof (schema as Partial<Schema> | null)?.['~standard']?.validate !== 'function')
    throw mustBe('schema', 'a Standard Schema, such as one of valibot or zod', schema)
  const parse = async (json: unknown, errorOf: (problem: string, cause: unknown) => Error): Promise<Value> => {
    let result: SchemaResult<Value>
    try {
      result = await schema['~standard'].validate(json)
    } catch (error) {
      throw errorOf(`made the schema throw: ${messageOf(error)}`, error)
    }
    if (result.issues === undefined) return result.value
    const { message = '', path = [] } = result.issues[0] ?? {}
    const place = path.map((step) => String(typeof step === 'object' ? step.key : step)).join('.')
    throw errorOf(`does not fit the schema${place === '' ? '' : ` at ${place}`}: ${message}`, result.issues)
  }
  return {
    encode: encodeJson,
    async verify(name, encoded) {
      await parse(decodeJson(encoded, ''), (problem, cause) => invalidArgument(name, problem, cause))
    },
    decode: (stored, key) => parse(decodeJson(stored, key), (problem, cause) => invalidValue(key, problem, cause))
  }
}
