/** Generates the types and codecs of `oneof` messages and enums. */
import type { Enum, Field, Type } from 'protobufjs'
import { mayBeUnknown } from './readers.ts'
import { enumLiteral, itemType, kindOf, option, ownKind } from './schema.ts'
import type { Context } from './schema.ts'
import { codecName, doc, lines, lowerFirst, words } from './text.ts'
import type { Code } from './text.ts'
import { writeNested } from './writers.ts'

function variantType(field: Field, context: Context): string {
  const [kind, path, type] = [`readonly kind: ${kindOf(field)}`, option(field, 'path'), itemType(field, context)]
  if (path !== undefined) return `{${kind}; readonly ${path}: ${type}}`
  return ownKind(field.resolvedType, context) ? type : `({${kind}} & ${type})`
}

function variantDecoder(field: Field, context: Context): string {
  const [inner, path] = [field.resolvedType as Type, option(field, 'path')]
  if (ownKind(inner, context)) return `read${inner.name}`
  return `(reader) => {
    const body = read${inner.name}(reader)
    return ${mayBeUnknown(inner) ? 'body && ' : ''}{kind: ${kindOf(field)}, ${path ? `${path}: body` : '...body'}}
  }`
}

export function generateUnion(
  name: string,
  comment: string | null,
  variants: readonly Field[],
  context: Context
): Code {
  const [numbers, decoders] = [`fieldBy${name}Kind`, `${lowerFirst(name)}Decoders`]
  const decoderList = Array.from({ length: Math.max(...variants.map(({ id }) => id)) + 1 }, () => 'undefined')
  for (const field of variants) decoderList[field.id] = variantDecoder(field, context)
  const switchOnKind = (write: (number: number, type: Type, value: string) => string): string => {
    const cases = variants.map((field) => {
      const path = option(field, 'path')
      const body = write(field.id, field.resolvedType as Type, path ? `message.${path}` : 'message')
      return `case ${kindOf(field)}: {${body}\nbreak}`
    })
    return `switch (message.kind) {${lines(...cases)}}`
  }
  const members = variants.map((field) => `${doc(field.comment)}| ${variantType(field, context)}`)
  return {
    types: `${doc(comment)}export type ${name} = ${members.join('')}`,
    codec: `const ${numbers} = {${variants.map((field) => `${kindOf(field)}: ${field.id}`).join()}}
      const ${decoders}: FrameCodec<${name}>['decoders'] = [${decoderList.join()}]

      export function write${name}(writer: Writer, message: ${name}): void {${switchOnKind(writeNested)}}

      export const read${name} = (reader: Reader): ${name} | undefined => decodeOneof(${decoders}, reader)

      export const ${codecName(name)} = {
        ...messageCodec('${words(name, ' ')}', write${name}, read${name}),
        kinds: {
          kindField: (message: ${name}): number => ${numbers}[message.kind],
          write(writer: Writer, message: ${name}): void {
            ${switchOnKind((_, type, value) => `write${type.name}(writer, ${value})`)}
          },
          decoders: ${decoders}
        }
      }`
  }
}

/**
 * Generates a union of string literals for a protobuf enum, and lookup tables from name to number and back.
 * `UNSPECIFIED` is left out.
 */
export function generateEnum(type: Enum): Code {
  const { name, comment, comments, values } = type
  const names = Object.keys(values).filter((value) => !value.endsWith('_UNSPECIFIED'))
  const members = names.map((value) => `${doc(comments[value])}| ${enumLiteral(type, value)}`)
  const numbers = names.map((value) => `${enumLiteral(type, value)}: ${values[value]}`)
  return {
    types: `${doc(comment)}export type ${name} = ${members.join('')}`,
    codec: `export const numberBy${name} = {${numbers.join()}}
      export const ${lowerFirst(name)}ByNumber = namesByNumber(numberBy${name})`
  }
}
