/** Shorthands for the schemas of reports. A schema gives both a report's type and its part of the OpenAPI document. */
import * as v from 'valibot'

export type Shape<Value> = v.GenericSchema<unknown, Value>

/** The type of the report that a schema describes, before it is converted to JSON. */
export type Of<Schema extends v.GenericSchema> = v.InferOutput<Schema>
export type OfFields<Fields extends v.ObjectEntries> = Readonly<Of<v.ObjectSchema<Fields, undefined>>>

/**
 * Attaches a description and an example for the OpenAPI document to a schema.
 * @param example omit it if a valid value can only come from an earlier response
 */
export function described<Given extends v.GenericSchema>(
  schema: Given,
  description?: string,
  example?: unknown
): Given {
  if (description === undefined && example === undefined) return schema
  const examples = example === undefined ? undefined : [example]
  return v.pipe(schema as v.GenericSchema, v.metadata({ description, examples })) as v.GenericSchema as Given
}

/** Makes a schema a component of the OpenAPI document, for which generated clients have a type of this name. */
export const named = <Value>(name: string, schema: Shape<Value>): Shape<Value> => v.pipe(schema, v.title(name))

const describable =
  <Value>(schema: Shape<Value>) =>
  (description?: string): Shape<Value> =>
    described(schema, description)

export const string = describable(v.string())
export const number = describable(v.number())
export const integer = describable(v.pipe(v.number(), v.integer(), v.minValue(0)))
export const boolean = describable(v.boolean())
/** A boolean that is absent unless it is true. */
export const flag = (description?: string): v.ExactOptionalSchema<Shape<true>, undefined> =>
  optional(boolean(description) as Shape<true>)
export const picklist = <const Word extends string>(...words: Word[]): Shape<Word> => v.picklist(words)

export const array = <Item>(item: Shape<Item>, description?: string): Shape<readonly Item[]> =>
  described(v.array(item), description)

export const record = <Value>(value: Shape<Value>, description?: string): Shape<Readonly<Record<string, Value>>> =>
  described(v.record(v.string(), value), description)

export const object = <Fields extends v.ObjectEntries>(fields: Fields, description?: string): Shape<OfFields<Fields>> =>
  described(v.object(fields), description)

/** A field that is undefined in the report if it has no value, and therefore null in its JSON. */
export const nullable = <Value>(schema: Shape<Value>): Shape<Value | undefined> =>
  v.nullable(schema) as Shape<Value | undefined>

/** A field that is absent from both if it has no value. */
export const optional = <Value>(schema: Shape<Value>): v.ExactOptionalSchema<Shape<Value>, undefined> =>
  v.exactOptional(schema)

/** The same fields, all optional. */
export const partial = (fields: v.ObjectEntries): v.ObjectEntries =>
  Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, field.type === 'exact_optional' ? field : optional(field)])
  )
