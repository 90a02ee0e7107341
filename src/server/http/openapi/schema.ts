/** Short ways to write the parts of an OpenAPI 3.1 document. */

export type Schema = Readonly<Record<string, unknown>>

const described = (schema: Schema, description: string | undefined): Schema =>
  description === undefined ? schema : { ...schema, description }

export const text = (description?: string): Schema => described({ type: 'string' }, description)
export const whole = (description?: string): Schema => described({ type: 'integer', minimum: 0 }, description)
export const number = (description?: string): Schema => described({ type: 'number' }, description)
export const flag = (description?: string): Schema => described({ type: 'boolean' }, description)
export const oneOfWords = (...words: string[]): Schema => ({ type: 'string', enum: words })
export const list = (items: Schema, description?: string): Schema => described({ type: 'array', items }, description)
export const mapOf = (values: Schema): Schema => ({ type: 'object', additionalProperties: values })
export const anyOf = (...schemas: Schema[]): Schema => ({ anyOf: schemas })
export const orNull = (schema: Schema): Schema => anyOf(schema, { type: 'null' })
export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` })

/** An object. A field whose name ends with `?` may be absent. */
export function object(fields: Readonly<Record<string, Schema>>, description?: string): Schema {
  const properties = Object.fromEntries(
    Object.entries(fields).map(([name, schema]) => [name.replace(/\?$/, ''), schema])
  )
  return described(
    { type: 'object', properties, required: Object.keys(fields).filter((name) => !name.endsWith('?')) },
    description
  )
}

export interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly required?: true
  readonly description: string
  readonly schema: Schema
  /** Left out if only an earlier answer can give a valid value. */
  readonly example?: unknown
}

const parameterIn =
  (place: Parameter['in']) =>
  (name: string, schema: Schema, example: unknown, description: string): Parameter => ({
    name,
    in: place,
    description,
    schema,
    ...(example === undefined ? {} : { example })
  })

export const required = (parameter: Parameter): Parameter => ({ ...parameter, required: true })
export const inQuery = parameterIn('query')
export const inHeader = parameterIn('header')
export const inPath: typeof inQuery = (...given) => required(parameterIn('path')(...given))

/** The forms of a body, by media type. */
export type Content = Readonly<
  Record<string, { readonly schema?: Schema; readonly example?: unknown; readonly 'x-itemSchema'?: Schema }>
>

export interface Response {
  readonly description: string
  readonly headers?: Readonly<Record<string, { readonly description: string; readonly schema: Schema }>>
  readonly content?: Content
}

export interface Operation {
  readonly operationId: string
  readonly summary: string
  readonly description?: string
  readonly parameters?: readonly Parameter[]
  readonly requestBody?: { readonly description?: string; readonly required: boolean; readonly content: Content }
  readonly responses: Readonly<Record<string, Response>>
}

/** Operations by path and by method in lower case. */
export type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>

export const jsonAnswer = (description: string, schema: Schema): Response => ({
  description,
  content: { 'application/json': { schema } }
})

export const timeout = inQuery(
  'timeout',
  { type: 'integer', minimum: 1, maximum: 60_000 },
  10_000,
  'The deadline in ms. The default is 5000.'
)
