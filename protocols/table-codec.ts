/**
 * Encodes and decodes the infrequent messages, by the tables that are generated from their `.proto` files.
 * `options.proto` says what the entries of a table mean. Frequent messages have codecs of their own
 * (`docs/internals/measurements.md`, "Protobuf codecs").
 */
import { namesByNumber, writeTruncatedString } from './fields.js'
import { decodeOneof } from './frames.js'
import type { FrameCodec } from './frames.js'
import { assert, DecodeError, Reader, Writer } from './types/index.js'

/** How the value of one field is written and read. */
export interface FieldCodec<Value> {
  write(writer: Writer, field: number, value: Value): void
  /** Returns undefined for a value that only a newer version knows. @throws {DecodeError} */
  read(reader: Reader): Value | undefined
  /** Returns an error message if the value violates a limit, and otherwise undefined. */
  validate?(value: Value): string | undefined
}

/** The codec of a message. It can also write and read the message without a tag and a length around it. */
export interface MessageCodec<Value> extends FieldCodec<Value> {
  /** The message's name in error texts. */
  readonly messageName: string
  writeFields(writer: Writer, value: Value): void
  /** Like `read`, for a message without a tag and length. */
  readFields(reader: Reader): Value | undefined
}

/** Converts a message whose in-memory type differs from its encoded fields. */
export interface Conversion<Value, Encoded> {
  toEncoded(value: Value): Encoded
  /** Like `FieldCodec.read`. */
  fromEncoded(encoded: Encoded): Value | undefined
}

/** `min` and `max` limit a number, or the bytes of a string. */
interface Limits<Value> {
  readonly messageName?: string
  readonly min?: number
  readonly max?: number
  readonly test?: (value: Value) => boolean
}

type Absence = 'omitted' | 'undefined' | 'zero'

interface Field {
  readonly number: number
  readonly group?: string
  readonly name: string
  readonly codec: FieldCodec<unknown>
  readonly list?: 'packed' | 'repeated'
  readonly countMin?: number
  readonly countMax?: number
  readonly absent?: Absence
  readonly zeroIsNone?: true
  readonly newer?: 'reject' | 'skip-item' | 'end-list'
}

interface Group {
  readonly name: string
  readonly absent?: Absence
  test?(value: unknown): boolean
}

interface Table {
  readonly kind?: string
  readonly groups?: readonly Group[]
  /** Sorted by field number. */
  readonly fields: readonly Field[]
}

/**
 * One kind of a `oneof`. If `name` is set, the decoded message is stored in the property of that name. Otherwise its
 * fields are placed beside `kind`.
 */
interface Variant {
  readonly number: number
  readonly kind: string
  readonly codec: MessageCodec<unknown>
  readonly name?: string
}

type Properties = Record<string, unknown>

function throwIfInvalid(error: string | undefined): void {
  if (error !== undefined) throw new DecodeError(error)
}

function assertNone(error: string | undefined): void {
  assert(error === undefined, error ?? '')
}

function validateLimits<Value>(limits: Limits<Value>, value: Value, size: number): string | undefined {
  const { messageName = 'number or size', min = 0, max = Infinity, test } = limits
  if (size < min || size > max) return `${messageName} out of range: ${size}`
  return test?.(value) === false ? `malformed ${messageName}` : undefined
}

export const bool: FieldCodec<boolean> = {
  write: (writer, field, value) => void writer.bool(field, value),
  read: (reader) => reader.bool()
}

export const uint = (limits: Limits<number> = {}): FieldCodec<number> => ({
  write: (writer, field, value) => void writer.uint(field, value),
  read: (reader) => reader.uint(),
  validate: (value) => validateLimits(limits, value, value)
})

export const text = (limits: Limits<string> & { max: number; cut?: true }): FieldCodec<string> => ({
  write: (writer, field, value) => writeTruncatedString(writer, field, value, limits.max),
  read: (reader) => reader.string(limits.max),
  validate: (value) => (limits.cut ? undefined : validateLimits(limits, value, Buffer.byteLength(value)))
})

export const bytes = (limits: Limits<Uint8Array> & { max: number; view?: true }): FieldCodec<Uint8Array> => ({
  write: (writer, field, value) => void writer.bytes(field, value),
  read: (reader) => (limits.view ? reader.bytes(limits.max) : new Uint8Array(reader.bytes(limits.max))),
  validate: (value) => validateLimits(limits, value, value.length)
})

export function enumeration<Name extends string>(numbers: Readonly<Record<Name, number>>): FieldCodec<Name> {
  const names = namesByNumber(numbers)
  return {
    write: (writer, field, name) => void writer.uint(field, numbers[name]),
    read: (reader) => names[reader.uint()]
  }
}

/** Builds a codec from the functions that write and read a message's fields. */
export function messageCodec<Value>(
  messageName: string,
  writeFields: (writer: Writer, value: Value) => void,
  readFields: (reader: Reader) => Value | undefined
): MessageCodec<Value> {
  return {
    messageName,
    writeFields,
    readFields,
    write: (writer, field, value) => void writer.message(field, () => writeFields(writer, value)),
    read: (reader) => readFields(reader.message())
  }
}

export function message<Value>(messageName: string, table: Table): MessageCodec<Value> {
  const fieldByNumber = new Map(table.fields.map((field) => [field.number, field]))
  return messageCodec(
    messageName,
    (writer, value) => {
      assertNone(validateGroups(messageName, table, value as Properties))
      for (const field of table.fields) {
        const holder = holderOf(field, value as Properties)
        if (holder !== undefined) writeField(messageName, writer, field, holder[field.name])
      }
    },
    (reader) => assemble(messageName, table, readItems(messageName, fieldByNumber, reader)) as Value | undefined
  )
}

const isRequired = ({ absent, list }: Field): boolean => absent === undefined && list !== 'repeated'

/** The object that has the field's property. Undefined if the field's group is absent. */
const holderOf = ({ group }: Field, value: Properties): Properties | undefined =>
  group === undefined ? value : (value[group] as Properties | undefined)

const isNone = ({ zeroIsNone }: Field, item: unknown): boolean => zeroIsNone === true && (item === 0 || item === false)

const validateItem = (field: Field, item: unknown): string | undefined =>
  item === undefined || isNone(field, item) ? undefined : field.codec.validate?.(item)

function validateCount(
  messageName: string,
  { name, countMin = 0, countMax = 1 }: Field,
  count: number
): string | undefined {
  if (count > countMax) return `too many ${name} in ${messageName}: more than ${countMax}`
  return count < countMin ? `too few ${name} in ${messageName}` : undefined
}

function validateGroups(messageName: string, { groups = [] }: Table, value: Properties): string | undefined {
  const wrong = groups.find((group) => value[group.name] !== undefined && group.test?.(value[group.name]) === false)
  return wrong && `an invalid ${wrong.name} in ${messageName}`
}

function writeField(messageName: string, writer: Writer, field: Field, value: unknown): void {
  const { number, codec, list, absent } = field
  if (value === undefined && absent !== undefined) return
  if (list === undefined) {
    assertNone(validateItem(field, value))
    if (absent === 'zero' && (value === 0 || value === false)) return
    codec.write(writer, number, field.zeroIsNone ? (value ?? 0) : value)
    return
  }
  const items = value as readonly unknown[]
  assertNone(validateCount(messageName, field, items.length))
  for (const item of items) assertNone(validateItem(field, item))
  if (list === 'repeated') for (const item of items) codec.write(writer, number, item)
  else if (items.length > 0 || absent === undefined) {
    const begun = writer.begin(number)
    for (const item of items) writer.varint(item as number)
    writer.end(begun)
  }
}

/** Reads the values of each field that is present in a message. A list is rejected as soon as it is too long. */
function readItems(
  messageName: string,
  fieldByNumber: ReadonlyMap<number, Field>,
  reader: Reader
): Map<Field, unknown[]> {
  const found = new Map<Field, unknown[]>()
  for (let number = reader.field(); number !== 0; number = reader.field()) {
    const field = fieldByNumber.get(number)
    if (field === undefined) {
      reader.skip()
      continue
    }
    if (found.has(field) && field.list !== 'repeated') throw new DecodeError(`field ${number} twice`)
    const items = found.get(field) ?? []
    found.set(field, items)
    const add = (item: unknown): void => {
      if (items.push(item) > (field.countMax ?? 1)) throwIfInvalid(validateCount(messageName, field, items.length))
      throwIfInvalid(validateItem(field, item))
    }
    if (field.list !== 'packed') add(field.codec.read(reader))
    else for (const list = reader.message(); list.remaining > 0;) add(list.varint())
  }
  return found
}

/** Builds a message of its fields' values. Returns undefined if only a newer version understands it. */
function assemble(messageName: string, table: Table, found: ReadonlyMap<Field, unknown[]>): Properties | undefined {
  const value: Properties = table.kind === undefined ? {} : { kind: table.kind }
  for (const { name, absent } of table.groups ?? []) {
    const isPresent = table.fields.some((field) => field.group === name && isRequired(field) && found.has(field))
    if (isPresent || absent === undefined) value[name] = {}
    else if (absent === 'undefined') value[name] = undefined
  }
  let isKnown = true
  for (const field of table.fields) {
    const holder = holderOf(field, value)
    if (holder === undefined) continue
    if (!found.has(field) && isRequired(field)) throw new DecodeError(`${messageName} lacks field ${field.number}`)
    const items = knownItems(messageName, field, found.get(field) ?? [])
    if (items === undefined) isKnown = false
    else {
      throwIfInvalid(validateCount(messageName, field, items.length))
      const property = buildProperty(field, items, found.has(field))
      if (property !== undefined || field.absent !== 'omitted') holder[field.name] = property
    }
  }
  if (!isKnown) return undefined
  throwIfInvalid(validateGroups(messageName, table, value))
  return value
}

function knownItems(messageName: string, { name, newer }: Field, items: unknown[]): unknown[] | undefined {
  const firstUnknown = items.indexOf(undefined)
  if (firstUnknown < 0) return items
  if (newer === 'reject') throw new DecodeError(`${messageName} with an unknown ${name}`)
  if (newer === 'skip-item') return items.filter((item) => item !== undefined)
  return newer === 'end-list' ? items.slice(0, firstUnknown) : undefined
}

function buildProperty(field: Field, items: readonly unknown[], isPresent: boolean): unknown {
  const { list, absent, codec } = field
  if (list !== undefined) {
    const isLeftOut = absent === 'omitted' ? items.length === 0 : absent === 'undefined' && !isPresent
    return isLeftOut ? undefined : items
  }
  if (!isPresent && absent === 'zero') return codec === bool ? false : 0
  return isNone(field, items[0]) ? undefined : items[0]
}

/**
 * Builds the codec of a message that has exactly one of several kinds. It includes what a `FrameCodec` needs to know
 * about them.
 */
export function oneof<Value extends { readonly kind: string }>(
  messageName: string,
  variants: readonly Variant[]
): MessageCodec<Value> & { readonly kinds: Pick<FrameCodec<Value>, 'kindField' | 'write' | 'decoders'> } {
  const variantByKind = new Map(variants.map((variant) => [variant.kind, variant]))
  const variantOf = ({ kind }: Value): Variant => variantByKind.get(kind) as Variant
  const decoders: Array<(reader: Reader) => Value | undefined> = []
  for (const { number, kind, codec, name } of variants) {
    decoders[number] = (reader) => {
      const body = codec.readFields(reader) as Properties | undefined
      return body && ({ kind, ...(name === undefined ? body : { [name]: body }) } as Value)
    }
  }
  const kindField = (value: Value): number => variantOf(value).number
  const write = (writer: Writer, value: Value): void => {
    const { codec, name } = variantOf(value)
    codec.writeFields(writer, name === undefined ? value : (value as Properties)[name])
  }
  const codec = messageCodec<Value>(
    messageName,
    (writer, value) => void writer.message(kindField(value), () => write(writer, value)),
    (reader) => decodeOneof(decoders, reader)
  )
  return { ...codec, kinds: { kindField, write, decoders } }
}

export const converted = <Value, Encoded>(
  codec: MessageCodec<Encoded>,
  conversion: Conversion<Value, Encoded>
): MessageCodec<Value> =>
  messageCodec(
    codec.messageName,
    (writer, value) => codec.writeFields(writer, conversion.toEncoded(value)),
    (reader) => {
      const encoded = codec.readFields(reader)
      return encoded === undefined ? undefined : conversion.fromEncoded(encoded)
    }
  )

/**
 * Adds cross-field validation to a codec.
 * @param validate returns an error message, or undefined if the message is valid
 */
export const checked = <Value>(
  codec: MessageCodec<Value>,
  validate: (value: Value) => string | undefined
): MessageCodec<Value> =>
  converted(codec, {
    toEncoded: (value: Value) => {
      assertNone(validate(value))
      return value
    },
    fromEncoded: (value) => {
      throwIfInvalid(validate(value))
      return value
    }
  })

export const unwrapped = <Value>(codec: MessageCodec<Properties>, name: string): MessageCodec<Value> =>
  converted(codec, { toEncoded: (value: Value) => ({ [name]: value }), fromEncoded: (fields) => fields[name] as Value })

/** Encodes a message that stands alone, such as a record on disk. */
export function encode<Value>(codec: MessageCodec<Value>, value: Value): Buffer {
  const writer = new Writer()
  codec.writeFields(writer, value)
  return writer.finish()
}

/** @throws {DecodeError} also if only a newer version understands the message */
export function decode<Value>(codec: MessageCodec<Value>, encoded: Uint8Array): Value {
  const value = codec.readFields(new Reader(encoded))
  if (value === undefined) throw new DecodeError(`${codec.messageName} of an unknown kind`)
  return value
}
