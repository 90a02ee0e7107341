/**
 * Generates the function that decodes a message. That function declares a variable for each field, fills the variables
 * in one loop over the input, and builds the result with one object literal.
 */
import protobuf from 'protobufjs'
import type { Field, Type } from 'protobufjs'
import {
  conditionsOf,
  constantsOf,
  countMaxOf,
  encodedTypeOf,
  FIELD_NUMBER_MAX,
  fieldsIn,
  formatOf,
  groupOf,
  groupsOf,
  hasCodecObject,
  isCustom,
  isOneof,
  isOptional,
  isPacked,
  isUint,
  itemType,
  limitsOf,
  option,
  pathOf,
  scalarOf,
  titleOf,
  valueTypeOf,
  zeroOf
} from './schema.ts'
import type { Context, Group } from './schema.ts'
import { codecName, lines, lowerFirst } from './text.ts'

/** Names that a field's variable cannot have, because JavaScript or the generated function uses them. */
const RESERVED = new Set(['delete', 'field', 'isKnown', 'item', 'list', 'message', 'reader', 'seen'])
const variableOf = ({ name }: Field): string => (RESERVED.has(name) ? `${name}Field` : name)

/** A bit mask in which the bit of each field's number is set, as a binary literal for the generated code. */
const maskOf = (fields: readonly Field[]): string =>
  `0b${fields.reduce((mask, { id }) => mask + 2 ** id, 0).toString(2)}`
const occursOnce = (field: Field): boolean => !field.repeated || isPacked(field)
const isInSeenSet = (field: Field): boolean => occursOnce(field) && field.id <= FIELD_NUMBER_MAX
const needsSeenFlag = (field: Field): boolean => occursOnce(field) && !isInSeenSet(field)
const isRequired = (field: Field): boolean => occursOnce(field) && option(field, 'absent') === undefined
const fail = (text: string): string => `throw new DecodeError(\`${text}\`)`

/** Whether the field can hold a kind or an enumerated value that only a newer version knows. */
function mayHoldUnknown(field: Field): boolean {
  const inner = field.resolvedType
  if (hasCodecObject(field) || inner instanceof protobuf.Enum) return true
  return inner !== null && mayBeUnknown(inner)
}

const makesMessageUnknown = (field: Field): boolean => option(field, 'newer') === undefined && mayHoldUnknown(field)

/**
 * Whether the generated reader of this message can return undefined, which means that only a newer version understands
 * the content.
 */
export function mayBeUnknown(type: Type): boolean {
  if (isCustom(type, 'reader')) return false
  return isOneof(type) || option(type, 'conversion') !== undefined || type.fieldsArray.some(makesMessageUnknown)
}

/**
 * Whether the reader of a length-limited list drops items that only a newer version understands. Dropped items still
 * count towards the length limit.
 */
const dropsItems = (field: Field): boolean =>
  countMaxOf(field) !== undefined && mayHoldUnknown(field) && option(field, 'newer') !== 'REJECT'

function declareVariable(field: Field, context: Context): string {
  const [name, type] = [variableOf(field), itemType(field, context)]
  const counter = dropsItems(field) ? `\nlet ${name}Read = 0` : ''
  if (field.repeated && isOptional(field)) return `let ${name}: ${type}[] | undefined${counter}`
  if (field.repeated) return `const ${name}: ${type}[] = []${counter}`
  if (isOptional(field) || option(field, 'zero_is_none')) return `let ${name}: ${type} | undefined`
  if (type === 'number' || type === 'boolean') return `let ${name} = ${zeroOf(field)}`
  const hasZero = option(field, 'absent') === 'ZERO' || (isUint(field) && scalarOf(field) === undefined)
  return hasZero ? `let ${name} = ${zeroOf(field)} as ${type}` : `let ${name}!: ${type}`
}

function readValue(field: Field, context: Context): string {
  const [inner, scalar, { max, isView }] = [field.resolvedType, scalarOf(field), limitsOf(field)]
  if (scalar !== undefined) return scalar.read
  if (hasCodecObject(field)) return `${codecName(itemType(field, context))}.read(reader)`
  if (inner instanceof protobuf.Enum) return `${lowerFirst(inner.name)}ByNumber[reader.uint()]`
  if (inner !== null) return `read${inner.name}(reader.message())`
  if (field.type === 'bool') return 'reader.bool()'
  if (!isUint(field) && max === undefined) throw new Error(`${field.fullName} needs a max`)
  if (field.type === 'bytes') return isView ? `reader.bytes(${max})` : `new Uint8Array(reader.bytes(${max}))`
  const type = itemType(field, context)
  const call = field.type === 'string' ? `reader.string(${max})` : isPacked(field) ? 'list.varint()' : 'reader.uint()'
  return context.sharedTypes.has(type) ? `${call} as ${type}` : call
}

/** Statements that read, validate and store one value of the field. */
function readItem(type: Type, field: Field, context: Context): string {
  const name = variableOf(field)
  const store = (item: string): string =>
    field.repeated ? lines(isOptional(field) && `${name} ??= []`, `${name}.push(${item})`) : `${name} = ${item}`
  const value = readValue(field, context)
  const withItem = (...statements: string[]): string => lines(`const item = ${value}`, ...statements)
  if (mayHoldUnknown(field)) {
    switch (option(field, 'newer') ?? 'SKIP_MESSAGE') {
      case 'REJECT':
        return withItem(
          `if (item === undefined) ${fail(`${titleOf(type)} with an unknown ${field.name}`)}`,
          store('item')
        )
      case 'SKIP_ITEM':
        return withItem(`if (item !== undefined) {${store('item')}}`)
      case 'END_LIST':
        return withItem(`if (item !== undefined && ${name}.length === ${name}Read - 1) {${store('item')}}`)
      default:
        return withItem('if (item === undefined) isKnown = false', `else {${store('item')}}`)
    }
  }
  const checks = conditionsOf(field, 'item', 'read').map(
    ({ holds, error }) => `if (!(${holds})) ${fail(isUint(field) ? `${error}: \${item}` : error)}`
  )
  if (option(field, 'zero_is_none')) return withItem(`if (item) {${lines(...checks, store('item'))}}`)
  return checks.length === 0 ? store(value) : withItem(...checks, store('item'))
}

/** The `case` that reads a field. A list is rejected as soon as it is too long. */
function readField(type: Type, field: Field, context: Context): string {
  const [name, countMax] = [variableOf(field), countMaxOf(field)]
  const count = dropsItems(field) ? `${name}Read++` : `${name}${isOptional(field) ? '?' : ''}.length`
  const tooMany = fail(`too many ${pathOf(field).name} in ${titleOf(type)}: more than \${${countMax}}`)
  let body = lines(countMax && `if (${count} === ${countMax}) ${tooMany}`, readItem(type, field, context))
  if (isPacked(field)) {
    const startList = option(field, 'absent') === 'UNDEFINED' && `${name} = []`
    body = lines(startList, `for (const list = reader.message(); list.remaining > 0;) {${body}}`)
  }
  if (needsSeenFlag(field))
    body = lines(`if (${name}Seen) ${fail(`field ${field.id} twice`)}`, `${name}Seen = true`, body)
  body = lines(body, isInSeenSet(field) ? 'break' : 'continue')
  return `case ${field.id}: ${body.includes('const item') ? `{${body}}` : body}`
}

function requirePresence(type: Type, fields: readonly Field[]): string {
  const required = fields.filter(isRequired)
  const minimums = fields.map((field) => {
    const [name, min] = [variableOf(field), option(field, 'count_min')]
    const count = isOptional(field) ? `(${name}?.length ?? 0)` : `${name}.length`
    return min && `if (${count} < ${min}) ${fail(`too few ${field.name} in ${titleOf(type)}`)}`
  })
  return lines(required.length > 0 && `requireFields('${titleOf(type)}', seen, ${maskOf(required)})`, ...minimums)
}

interface Property {
  readonly name: string
  readonly value: string
  readonly absent?: string | undefined
}

/**
 * The constant properties and the fields of one nested object (a `Group` in `options.proto`), or those of the top level
 * if `group` is undefined.
 */
const propertiesOf = (type: Type, group: string | undefined, context: Context): Property[] => [
  ...constantsOf(type, group, context),
  ...fieldsIn(type, group).map((field) => ({
    name: pathOf(field).name,
    value: variableOf(field),
    absent: option(field, 'absent')
  }))
]

/** Declares an object. Properties that may be omitted are assigned afterwards, which is much faster than a spread. */
function declareObject(variable: string, type: string, properties: readonly Property[]): string {
  const omitted = properties.filter(({ absent }) => absent === 'OMITTED')
  const entries = properties
    .filter((each) => !omitted.includes(each))
    .map(({ name, value }) => (name === value ? name : `${name}: ${value}`))
  return lines(
    `const ${variable}: ${omitted.length > 0 ? `Mutable<${type}>` : type} = {${entries.join()}}`,
    ...omitted.map(({ name, value }) => `if (${value} !== undefined) ${variable}.${name} = ${value}`)
  )
}

function declareGroup(type: Type, { name, as, absent }: Group, context: Context): string {
  const declare = (variable: string): string =>
    lines(
      declareObject(variable, as, propertiesOf(type, name, context)),
      formatOf(as) && `if (!FORMATS.${as}.test(${variable})) ${fail(`an invalid ${name} in ${titleOf(type)}`)}`
    )
  if (absent === undefined) return declare(`${name}Group`)
  const fields = fieldsIn(type, name)
  return `let ${name}Group: ${as} | undefined
    if ((seen & ${maskOf(fields.filter(occursOnce))}) !== 0) {
      ${lines(requirePresence(type, fields), declare('item'), `${name}Group = item`)}
    }`
}

/** Generates the statements that build the decoded `message` object from the local variables that hold its fields. */
function declareMessage(type: Type, context: Context): string {
  const [build, conversion] = [option(type, 'build'), option(type, 'conversion')]
  const variables = type.fieldsArray.map(variableOf).join()
  if (build !== undefined) return `const message = ${build}(${variables})`
  if (option(type, 'unwrap')) return `const message = ${variables}`
  const groups = groupsOf(type)
  const properties = [
    ...propertiesOf(type, undefined, context),
    ...groups.map(({ name, absent }) => ({ name, value: `${name}Group`, absent }))
  ]
  return lines(
    ...groups.map((group) => declareGroup(type, group, context)),
    declareObject(conversion ? 'encoded' : 'message', encodedTypeOf(type), properties),
    conversion && `const message = ${conversion}.fromEncoded(encoded)\nif (message === undefined) return undefined`
  )
}

/** Generates `readNAME(reader)` for a message that is not a `oneof`. */
export function generateReader(type: Type, context: Context): string {
  const fields = type.fieldsArray
  const [tracksSeen, tracksKnown] = [fields.some(isInSeenSet), fields.some(makesMessageUnknown)]
  const [bytesMax, check] = [option(type, 'bytes_max'), option(type, 'check') ?? option(type, 'read_check')]
  const onUnknownField = option(type, 'closed')
    ? fail(`unknown field \${field} in ${titleOf(type)}`)
    : 'reader.skip()\ncontinue'
  return lines(
    `export function read${type.name}(reader: Reader): ${valueTypeOf(type)}${mayBeUnknown(type) ? ' | undefined' : ''} {`,
    bytesMax && `if (reader.remaining > ${bytesMax}) ${fail(`a ${titleOf(type)} of \${reader.remaining} bytes`)}`,
    tracksSeen && 'let seen = 0',
    tracksKnown && 'let isKnown = true',
    ...fields.map((field) => declareVariable(field, context)),
    ...fields.filter(needsSeenFlag).map((field) => `let ${variableOf(field)}Seen = false`),
    'for (let field = reader.field(); field !== 0; field = reader.field()) {',
    `switch (field) {${lines(...fields.map((field) => readField(type, field, context)), `default: ${onUnknownField}`)}}`,
    tracksSeen && 'seen = markSeen(seen, field)',
    '}',
    requirePresence(
      type,
      fields.filter((field) => groupOf(type, field)?.absent === undefined)
    ),
    tracksKnown && 'if (!isKnown) return undefined',
    declareMessage(type, context),
    check && `throwIfInvalid(${check}(message))`,
    'return message }'
  )
}
