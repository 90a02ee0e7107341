/**
 * Turns messages with the options of `options.proto` into TypeScript: a type, and a table for `table-codec.ts`. protons
 * cannot take its place (`docs/internals/measurements.md`, "Protobuf codecs").
 */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import protobuf from 'protobufjs'
import type { Enum, Field, Namespace, ReflectionObject, Root, Type } from 'protobufjs'
import { FORMATS } from '../../../protocols/formats.js'

export interface Declaration {
  readonly folder: string
  readonly types: string
  readonly codec: string
}

interface Group {
  readonly name: string
  readonly as: string
  readonly absent?: string
}

/** Schema-wide information that is needed to generate one declaration. */
interface Context {
  /** The names that `protocols/types` exports. */
  readonly sharedTypes: ReadonlySet<string>
  /** The fields of all messages. */
  readonly fields: readonly Field[]
}

const option = (object: ReflectionObject, name: string): string | undefined =>
  (object.getOption(`(${name})`) as string | boolean | undefined)?.toString()
const groupsOf = (type: Type): Group[] =>
  ((type.parsedOptions ?? []) as Array<Record<string, Group>>).flatMap((each) => each['(group)'] ?? [])

const words = (name: string, between: string): string => name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, between).toLowerCase()
const codecName = (name: string): string => `${name.charAt(0).toLowerCase()}${name.slice(1)}Codec`
const quoted = (text: string | undefined): string | undefined => text && `'${text}'`
/** `SKIP_ITEM` becomes `'skip-item'`. */
const literal = (value: string | undefined): string | undefined => quoted(value?.toLowerCase().replaceAll('_', '-'))

/** An object literal without the entries that are undefined. */
function object(entries: Readonly<Record<string, string | number | undefined>>, spread?: string): string {
  const present = Object.entries(entries).flatMap(([name, value]) => (value === undefined ? [] : `${name}: ${value}`))
  return `{${[...(spread === undefined ? [] : [`...${spread}`]), ...present].join()}}`
}

function doc(comment: string | null | undefined): string {
  if (!comment) return ''
  if (comment.length <= 110 && !comment.includes('\n')) return `\n/** ${comment} */\n`
  return `\n/**\n${comment.replaceAll(/^/gm, ' * ')}\n */\n`
}

const isVariant = (field: Field): boolean => field.partOf?.name === 'kind'
const isOneof = (type: Type): boolean => type.fieldsArray.some(isVariant)
const hasEncodedType = (type: Type): boolean =>
  type.fieldsArray.some((field) => option(field, 'property') !== undefined)
const formatOf = (name: string | undefined): string | undefined =>
  name !== undefined && name in FORMATS ? `FORMATS.${name}` : undefined

function pathOf(field: Field): { readonly group: string | undefined; readonly name: string } {
  const [name = '', group] = (option(field, 'path') ?? field.name).split('.').reverse()
  return { group, name }
}

/** The `kind` property of a message whose only use is as one variant of a union; otherwise undefined. */
function ownKind(type: ReflectionObject | null, { fields }: Context): string | undefined {
  const [use, ...others] = fields.filter((field) => field.resolvedType === type)
  if (use === undefined || others.length > 0 || !isVariant(use) || option(use, 'path') !== undefined) return undefined
  return words(use.name, '-')
}

function itemType(field: Field, { sharedTypes }: Context): string {
  const [as, inner] = [option(field, 'as'), field.resolvedType]
  if (as !== undefined && (inner !== null || sharedTypes.has(as))) return as
  if (inner instanceof protobuf.Type && hasEncodedType(inner) && option(inner, 'conversion') === undefined)
    return `Encoded${inner.name}`
  if (inner !== null) return inner.name
  if (field.type === 'bool') return option(field, 'zero_is_none') === undefined ? 'boolean' : 'true'
  return field.type === 'string' ? 'string' : field.type === 'bytes' ? 'Uint8Array' : 'number'
}

function itemCodec(field: Field): string {
  const as = option(field, 'as')
  if (field.resolvedType !== null) return codecName(as ?? field.resolvedType.name)
  if (field.type === 'bool') return 'bool'
  if (field.type === 'bytes' && as !== undefined && formatOf(as) === undefined) return codecName(as)
  const factory = { uint32: 'uint', uint64: 'uint', string: 'text', bytes: 'bytes' }[field.type]
  if (factory === undefined) throw new Error(`${field.fullName}: the type ${field.type} is not supported`)
  const own = Object.fromEntries(['min', 'max', 'cut', 'view'].map((name) => [name, option(field, name)]))
  return `${factory}(${object(own) === '{}' ? (formatOf(as) ?? '') : object(own, formatOf(as))})`
}

const declared = (name: string, type: string, absent: string | undefined): string =>
  absent === 'OMITTED' ? `${name}?: ${type}` : `${name}: ${type}${absent === 'UNDEFINED' ? ' | undefined' : ''}`

function property(field: Field, context: Context): string {
  const item = itemType(field, context)
  const absent = option(field, 'absent') ?? (option(field, 'zero_is_none') && 'UNDEFINED')
  return declared(pathOf(field).name, field.repeated ? `readonly ${item}[]` : item, absent)
}

function row(field: Field): string {
  const { group, name } = pathOf(field)
  const isPacked = field.packed && field.type.startsWith('uint')
  return object({
    number: field.id,
    group: quoted(group),
    name: quoted(name),
    codec: itemCodec(field),
    list: field.repeated ? quoted(isPacked ? 'packed' : 'repeated') : undefined,
    countMin: option(field, 'count_min'),
    countMax: option(field, 'count_max'),
    absent: literal(option(field, 'absent')),
    zeroIsNone: option(field, 'zero_is_none'),
    newer: literal(option(field, 'newer'))
  })
}

/**
 * Generates a message's interface, the interface of its wire fields if that differs, and the interfaces of its groups.
 */
function interfaces(type: Type, context: Context): string {
  const kind = ownKind(type, context)
  const groups = groupsOf(type)
  const fieldsOf = (group?: string): Field[] => type.fieldsArray.filter((field) => pathOf(field).group === group)
  const lines = (fields: readonly Field[], isEncoded = false): string[] =>
    fields.flatMap((field) => {
      const text = (isEncoded ? undefined : option(field, 'property')) ?? property(field, context)
      return text === '' ? [] : `${doc(isEncoded ? null : field.comment)}readonly ${text}`
    })
  const integer = (isEncoded: boolean): string[] => [
    ...(kind === undefined ? [] : [`readonly kind: '${kind}'`]),
    ...lines(fieldsOf(undefined), isEncoded),
    ...groups.map(({ name, as, absent }) => {
      const comment = context.sharedTypes.has(as) ? fieldsOf(name)[0]?.comment : null
      return `${doc(comment)}readonly ${declared(name, as, absent)}`
    })
  ]
  const body = (name: string, comment: string | null, members: readonly string[]): string =>
    `${doc(comment)}export interface ${name} {${members.join(';')}}\n`
  return [
    body(type.name, type.comment, integer(false)),
    ...(hasEncodedType(type) ? [body(`Encoded${type.name}`, `\`${type.name}\` as it is sent.`, integer(true))] : []),
    ...groups
      .filter(({ as }) => !context.sharedTypes.has(as))
      .map(({ name, as }) => body(as, `The \`${name}\` of \`${type.name}\`.`, lines(fieldsOf(name))))
  ].join('\n')
}

function messageOf(type: Type, context: Context): Omit<Declaration, 'folder'> {
  const groups = groupsOf(type).map(({ name, as, absent }) =>
    object({ name: quoted(name), absent: literal(absent) }, formatOf(as))
  )
  const table = object({
    kind: quoted(ownKind(type, context)),
    groups: groups.length === 0 ? undefined : `[${groups.join()}]`,
    fields: `[${type.fieldsArray
      .toSorted((a, b) => a.id - b.id)
      .map(row)
      .join()}]`
  })
  const call = `('${words(type.name, ' ')}', ${table})`
  const start = `export const ${codecName(type.name)} =`
  const [only] = type.fieldsArray
  if (only !== undefined && option(type, 'unwrap') !== undefined) {
    return {
      types: `${doc(type.comment)}export type ${type.name} = ${property(only, context).replace(/^\w+: /, '')}`,
      codec: `${start} unwrapped<${type.name}>(message${call}, '${only.name}')`
    }
  }
  const [conversion, check] = [option(type, 'conversion'), option(type, 'check')]
  let codec = `message<${hasEncodedType(type) ? 'Encoded' : ''}${type.name}>${call}`
  if (conversion !== undefined) codec = `converted(${codec}, ${conversion})`
  if (check !== undefined) codec = `checked(${codec}, ${check})`
  return { types: interfaces(type, context), codec: `${start} ${codec}` }
}

function unionOf(name: string, comment: string | null, variants: readonly Field[], context: Context) {
  const members = variants.map((field) => {
    const [kind, path] = [`readonly kind: '${words(field.name, '-')}'`, option(field, 'path')]
    const type = itemType(field, context)
    if (path !== undefined) return `${doc(field.comment)}| {${kind}; readonly ${path}: ${type}}`
    return `${doc(field.comment)}| ${ownKind(field.resolvedType, context) ? type : `({${kind}} & ${type})`}`
  })
  const rows = variants.map((field) =>
    object({
      number: field.id,
      kind: quoted(words(field.name, '-')),
      codec: itemCodec(field),
      name: quoted(option(field, 'path'))
    })
  )
  return {
    types: `${doc(comment)}export type ${name} = ${members.join('')}`,
    codec: `export const ${codecName(name)} = oneof<${name}>('${words(name, ' ')}', [${rows.join()}])`
  }
}

/**
 * Generates the type and codec of an enum. `PLAN_STATE_RUNNING` of `PlanState` becomes `'running'`. The value numbered
 * 0 is left out.
 */
function enumOf({ name, comment, comments, values }: Enum): Omit<Declaration, 'folder'> {
  const entries = Object.entries(values).filter(([, number]) => number !== 0)
  const short = (value: string): string => value.slice(words(name, '_').length + 1).toLowerCase()
  const members = entries.map(([value]) => `${doc(comments[value])}| '${short(value)}'`)
  const numbers = object(Object.fromEntries(entries.map(([value, number]) => [short(value), number])))
  return {
    types: `${doc(comment)}export type ${name} = ${members.join('')}`,
    codec: `export const ${codecName(name)} = enumeration<${name}>(${numbers})`
  }
}

const messagesIn = (namespace: Namespace): Type[] =>
  namespace.nestedArray.flatMap((each) =>
    each instanceof protobuf.Type ? each : each instanceof protobuf.Namespace ? messagesIn(each) : []
  )

/** Validates option names. protobufjs accepts any option, so a misspelled limit would be ignored. */
function checkOptions(type: Type, { sharedTypes }: Context): void {
  const declarations = readFileSync('protocols/options.proto', 'utf8')
  for (const each of [type, ...type.fieldsArray]) {
    for (const [, name] of Object.keys(each.options ?? {})
      .join()
      .matchAll(/\((\w+)\)/g))
      if (!declarations.includes(` ${name} = 50`)) throw new Error(`${each.fullName}: there is no option ${name}`)
  }
  for (const field of type.fieldsArray) {
    const as = option(field, 'as')
    if (as !== undefined && field.resolvedType === null && !sharedTypes.has(as) && formatOf(as) === undefined)
      throw new Error(`${field.fullName}: ${as} is neither a type nor a format`)
    if (field.repeated && option(field, 'count_max') === undefined)
      throw new Error(`${field.fullName} needs a count_max`)
  }
}

/**
 * The declarations of the messages with the option `generate`, the subsets, and all types that they contain, with
 * dependencies first.
 */
export function declarationsOf(root: Root, sharedTypes: ReadonlySet<string>): Declaration[] {
  const messages = messagesIn(root)
  const context = { sharedTypes, fields: messages.flatMap((type) => type.fieldsArray) }
  const declarations = new Map<string, Declaration>()
  const add = (type: Type | Enum, subset?: string): void => {
    const key = `${type.fullName} ${subset}`
    if (declarations.has(key)) return
    const folder = posix.dirname(type.filename ?? '')
    if (type instanceof protobuf.Enum) {
      declarations.set(key, { folder, ...enumOf(type) })
      return
    }
    const fields = type.fieldsArray.filter((field) => subset === undefined || option(field, 'subset') === subset)
    if (subset !== undefined && fields.length === 0) return // this message has a hand-written codec
    checkOptions(type, context)
    for (const field of fields) if (field.resolvedType !== null) add(field.resolvedType, option(field, 'as'))
    const comment = subset === undefined ? type.comment : `Some kinds of \`${type.name}\`.`
    const code = isOneof(type) ? unionOf(subset ?? type.name, comment, fields, context) : messageOf(type, context)
    declarations.set(key, { folder, ...code })
  }
  for (const type of messages) {
    if (option(type, 'generate') !== undefined) add(type)
    for (const subset of type.fieldsArray.flatMap((field) => option(field, 'subset') ?? [])) add(type, subset)
  }
  return [...declarations.values()]
}
