/** Interprets the options of `options.proto` on the messages and fields that protobufjs has parsed. */
import protobuf from 'protobufjs'
import type { Enum, Field, ReflectionObject, Type } from 'protobufjs'
import { FORMATS } from '../formats.ts'
import { SCALARS } from './scalars.ts'
import type { Scalar } from './scalars.ts'
import { words } from './text.ts'

export interface Group {
  readonly name: string
  readonly as: string
  readonly absent?: string
  readonly loose?: boolean
}

/** Schema-wide information that is needed to generate one declaration. */
export interface Context {
  readonly sharedTypes: ReadonlySet<string>
  readonly messages: readonly Type[]
  readonly fields: readonly Field[]
}

export const option = (object: ReflectionObject, name: string): string | undefined =>
  (object.getOption(`(${name})`) as string | boolean | undefined)?.toString()

export const groupsOf = (type: Type): Group[] =>
  ((type.parsedOptions ?? []) as Array<Record<string, Group>>).flatMap((each) => each['(group)'] ?? [])

export const isVariant = (field: Field): boolean => field.partOf?.name === 'kind'

export const isOneof = (type: Type): boolean => type.fieldsArray.some(isVariant)

export const hasEncodedType = (type: Type): boolean =>
  type.fieldsArray.some((field) => option(field, 'property') !== undefined)

export function pathOf(field: Field): { readonly group: string | undefined; readonly name: string } {
  const [name = '', group] = (option(field, 'path') ?? field.name).split('.').reverse()
  return { group, name }
}

/** The `kind` property of a message whose only use is as one variant of a union; otherwise undefined. */
export function ownKind(type: ReflectionObject | null, { fields }: Context): string | undefined {
  const [use, ...others] = fields.filter((field) => field.resolvedType === type)
  if (use === undefined || others.length > 0 || !isVariant(use) || option(use, 'path') !== undefined) return undefined
  return kindOf(use)
}

export const kindOf = (variant: Field): string => `'${words(variant.name, '-')}'`

/**
 * The properties of a generated type that have a fixed value and are not encoded.
 * @param group selects the properties of a nested object (a `Group` in `options.proto`); undefined for the top level
 */
export function constantsOf(
  type: Type,
  group: string | undefined,
  context: Context
): Array<{ name: string; value: string }> {
  const constants = option(type, 'constants')
  if (constants === undefined) {
    const kind = group === undefined ? ownKind(type, context) : undefined
    return kind === undefined ? [] : [{ name: 'kind', value: kind }]
  }
  return [...constants.matchAll(/(?:(\w+)\.)?(\w+)=(\S+)/g)]
    .filter(([, owner]) => owner === group)
    .map(([, , name = '', value]) => ({ name, value: `'${value}'` }))
}

/** The message's name in error texts. */
export const titleOf = (type: Type): string => words(type.name, ' ')
export const isCustom = (type: Type, part: 'type' | 'reader' | 'writer'): boolean =>
  option(type, 'custom')?.includes(part) === true
export const encodedTypeOf = (type: Type): string => `${hasEncodedType(type) ? 'Encoded' : ''}${type.name}`
/** The type that the message's reader returns and its writer takes. */
export const valueTypeOf = (type: Type): string => (option(type, 'conversion') ? type.name : encodedTypeOf(type))

export const fieldsIn = (type: Type, group: string | undefined): Field[] =>
  type.fieldsArray.filter((field) => pathOf(field).group === group)
export const groupOf = (type: Type, field: Field): Group | undefined =>
  groupsOf(type).find(({ name }) => name === pathOf(field).group)

export const isUint = (field: Field): boolean => field.type.startsWith('uint')
export const isPacked = (field: Field): boolean => field.repeated && field.packed && isUint(field)
export const isOptional = (field: Field): boolean => ['OMITTED', 'UNDEFINED'].includes(option(field, 'absent') ?? '')
export const scalarOf = (field: Field): Scalar | undefined => SCALARS[option(field, 'as') ?? '']

export function countMaxOf(field: Field): string | undefined {
  const max = option(field, 'count_max')
  return max === 'Infinity' ? undefined : max
}

export function hasCodecObject(field: Field): boolean {
  const as = option(field, 'as')
  if (as === undefined || scalarOf(field) !== undefined) return false
  return field.resolvedType !== null || (field.type === 'bytes' && formatOf(as) === undefined)
}

export function itemType(field: Field, { sharedTypes }: Context): string {
  const [as, inner, scalar] = [option(field, 'as'), field.resolvedType, scalarOf(field)]
  if (scalar !== undefined) return scalar.type
  if (as !== undefined && (inner !== null || sharedTypes.has(as))) return as
  if (inner !== null) return inner instanceof protobuf.Type ? valueTypeOf(inner) : inner.name
  if (field.type === 'bool') return option(field, 'zero_is_none') === undefined ? 'boolean' : 'true'
  if (isUint(field)) return 'number'
  if (field.type === 'string') return 'string'
  if (field.type === 'bytes') return 'Uint8Array'
  throw new Error(`${field.fullName}: the type ${field.type} is not supported`)
}

/** `PLAN_STATE_RUNNING` of `PlanState` becomes `'running'`. */
export const enumLiteral = (type: Enum, value: string): string =>
  `'${value.slice(words(type.name, '_').length + 1).toLowerCase()}'`

/** Source code for the value that the wire number 0 stands for in this field: `0`, `false`, or an enum's zero value. */
export function zeroOf({ type, resolvedType: inner }: Field): string {
  if (inner instanceof protobuf.Enum) return enumLiteral(inner, inner.valuesById[0] ?? '')
  return type === 'bool' ? 'false' : '0'
}

interface Format {
  readonly messageName?: string
  readonly min?: number
  readonly max?: number
  readonly cut?: boolean
  readonly test?: unknown
}

export const formatOf = (name = ''): Format | undefined => (FORMATS as Record<string, Format>)[name]

/**
 * A field's validation limits. The field's own options take precedence over those of the format that its `as` option
 * names.
 */
export function limitsOf(field: Field) {
  const format = formatOf(option(field, 'as'))
  return {
    min: option(field, 'min') ?? format?.min,
    max: option(field, 'max') ?? format?.max,
    isCut: option(field, 'cut') !== undefined || format?.cut === true,
    isView: option(field, 'view') !== undefined
  }
}

/** The expressions that hold if `value` is within the field's limits, each with the text of its error. */
export function conditionsOf(
  field: Field,
  value: string,
  side: 'read' | 'write'
): Array<{ holds: string; error: string }> {
  const [as, { min, max, isCut }] = [option(field, 'as'), limitsOf(field)]
  if (isCut || field.resolvedType !== null || scalarOf(field) !== undefined) return []
  const subject = formatOf(as)?.messageName ?? words(field.name, ' ')
  const size = isUint(field) ? value : field.type === 'string' ? `Buffer.byteLength(${value})` : `${value}.length`
  const bounds = min === undefined ? [] : [`${size} >= ${min}`]
  // `Reader` has already checked the maximum size of strings and bytes.
  if (max !== undefined && (isUint(field) || side === 'write')) bounds.push(`${size} <= ${max}`)
  const conditions = bounds.length === 0 ? [] : [{ holds: bounds.join(' && '), error: `${subject} out of range` }]
  if (formatOf(as)?.test) conditions.push({ holds: `FORMATS.${as}.test(${value})`, error: `malformed ${subject}` })
  return conditions
}

/** The highest field number that fits into the bit set of `markSeen`. */
export const FIELD_NUMBER_MAX = 30
