/** Generates the TypeScript types of a message that is not a `oneof`. */
import type { Field, Type } from 'protobufjs'
import { constantsOf, fieldsIn, groupsOf, hasEncodedType, itemType, option, pathOf } from './schema.ts'
import type { Context } from './schema.ts'
import { doc } from './text.ts'

function declared(name: string, type: string, absent: string | undefined, isLoose: boolean): string {
  if (isLoose) return `${name}?: ${type} | undefined`
  return absent === 'OMITTED' ? `${name}?: ${type}` : `${name}: ${type}${absent === 'UNDEFINED' ? ' | undefined' : ''}`
}

/**
 * Finds the first message with a nested object (`Group`) whose type is named `as`. Several messages may share that
 * type, so it is declared only once, with this message.
 */
const firstWithGroup = (as: string, { messages }: Context): Type | undefined =>
  messages.find((type) => groupsOf(type).some((group) => group.as === as))

function property(field: Field, context: Context): string {
  const item = itemType(field, context)
  const absent = option(field, 'absent') ?? (option(field, 'zero_is_none') && 'UNDEFINED')
  return declared(
    pathOf(field).name,
    field.repeated ? `readonly ${item}[]` : item,
    absent,
    option(field, 'loose') !== undefined
  )
}

export function generateTypes(type: Type, context: Context): string {
  const [only] = type.fieldsArray
  if (only !== undefined && option(type, 'unwrap'))
    return `${doc(type.comment)}export type ${type.name} = ${property(only, context).replace(/^\w+: /, '')}`
  const groups = groupsOf(type)
  const membersOf = (group: string | undefined, isEncoded = false): string[] => [
    ...constantsOf(type, group, context).map(({ name, value }) => `readonly ${name}: ${value}`),
    ...fieldsIn(type, group).flatMap((field) => {
      const text = (isEncoded ? undefined : option(field, 'property')) ?? property(field, context)
      return text === '' ? [] : `${doc(isEncoded ? null : field.comment)}readonly ${text}`
    })
  ]
  const allMembers = (isEncoded: boolean): string[] => [
    ...membersOf(undefined, isEncoded),
    ...groups.map(({ name, as, absent, loose = false }) => {
      const comment = context.sharedTypes.has(as) ? fieldsIn(type, name)[0]?.comment : null
      return `${doc(comment)}readonly ${declared(name, as, absent, loose)}`
    })
  ]
  const body = (name: string, comment: string | null, members: readonly string[]): string =>
    `${doc(comment)}export interface ${name} {${members.join(';')}}\n`
  return [
    body(type.name, type.comment, allMembers(false)),
    ...(hasEncodedType(type) ? [body(`Encoded${type.name}`, `\`${type.name}\` as it is sent.`, allMembers(true))] : []),
    ...groups
      .filter(({ as }) => !context.sharedTypes.has(as) && firstWithGroup(as, context) === type)
      .map(({ name, as }) => body(as, `The \`${name}\` of \`${type.name}\`.`, membersOf(name)))
  ].join('\n')
}
