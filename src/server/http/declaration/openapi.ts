/** Writes the OpenAPI 3.1 document of a list of routes. */
import { toJsonSchema } from '@valibot/to-json-schema'
import { type ResponseShape, type Route, errorResponse, jsonResponse, byPathAndMethod } from './route.ts'
import { type Fields, type Schema, integer } from './schemas.ts'

export type JsonSchema = Readonly<Record<string, unknown>>

export type Operation = ReturnType<typeof buildOperation>
export type Parameter = Operation['parameters'][number]

/** Operations by path and by method in lower case. */
export type Paths = Record<string, Record<string, Operation>>

/** The version of the HTTP interface, which is also in its paths. */
const VERSION = '1'

const anyError: ResponseShape = {
  ...errorResponse('An error. docs/reference/errors.md has a table of all codes.'),
  headers: { 'Retry-After': integer('With 429 and 503: after how many seconds to try again.') }
}

const mapValues = <From, To>(record: Readonly<Record<string, From>>, map: (value: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]))

const headOf = (get: Operation): Operation => ({
  ...get,
  operationId: `${get.operationId}Head`,
  summary: `${get.summary}: only the headers`,
  responses: mapValues(get.responses, ({ content: _content, ...rest }) => rest)
})

/**
 * Converts a valibot schema to JSON Schema. The example is returned separately, because OpenAPI puts it next to the
 * schema.
 */
function convertSchema(given: Schema): { schema: JsonSchema; example: unknown } {
  const { $schema, examples, ...schema } = toJsonSchema(given, {
    target: 'draft-2020-12',
    ignoreActions: ['check', 'transform'],
    overrideSchema: ({ valibotSchema }) => (valibotSchema.type === 'custom' ? { type: 'string' } : undefined)
  })
  return { schema, example: Array.isArray(examples) ? examples[0] : undefined }
}

/** Converts the schema of a parameter or header. OpenAPI puts its description and example next to the schema. */
function fieldOf(given: Schema): { description: unknown; schema: JsonSchema; example: unknown } {
  const {
    schema: { description, ...schema },
    example
  } = convertSchema(given)
  return { description, schema, example }
}

const buildParameters = (fields: Fields, placeOf: (name: string) => 'path' | 'query' | 'header') =>
  Object.entries(fields).map(([name, schema]) => ({
    name,
    in: placeOf(name),
    ...(schema.type !== 'optional' && { required: true }),
    ...fieldOf(schema)
  }))

function buildResponse({ description, headers, content = {}, items = {} }: ResponseShape) {
  const forms: Record<string, { schema: JsonSchema; 'x-itemSchema'?: JsonSchema }> = {
    ...mapValues(content, convertSchema),
    ...mapValues(items, (item) => ({ schema: { type: 'string' }, 'x-itemSchema': convertSchema(item).schema }))
  }
  return {
    description,
    ...(headers && { headers: mapValues(headers, fieldOf) }),
    ...(Object.keys(forms).length > 0 && { content: forms })
  }
}

const buildOperation = ({ id, endpoint, summary, description, fields = {}, headers = {}, body, responses }: Route) => ({
  operationId: id,
  summary,
  description,
  parameters: [
    ...buildParameters(fields, (name) => (endpoint.includes(`{${name}}`) ? 'path' : 'query')),
    ...buildParameters(headers, () => 'header')
  ],
  ...(body && { requestBody: { ...body, required: true, content: mapValues(body.content, convertSchema) } }),
  responses: mapValues({ ...responses, default: anyError }, (response: ResponseShape | Schema) =>
    buildResponse('kind' in response ? jsonResponse(`${summary}.`, response) : response)
  )
})

/** Moves each schema that has a name (`named`) into `schemas`, and leaves a reference in its place. */
const withReferences = (paths: Paths, schemas: Record<string, JsonSchema>): Paths =>
  JSON.parse(JSON.stringify(paths), (_name, value: JsonSchema | null) => {
    if (typeof value?.title !== 'string') return value
    schemas[value.title] = value
    return { $ref: `#/components/schemas/${value.title}` }
  }) as Paths

/** Builds the OpenAPI document. `test/server/http/openapi.test.ts` validates a real node's responses against it. */
export function openApiDocument(routes: readonly Route[]): object {
  const paths: Paths = {}
  for (const [path, byMethod] of byPathAndMethod(routes)) {
    const operations: Paths[string] = (paths[path] = {})
    for (const [method, each] of byMethod)
      operations[method.toLowerCase()] = method === 'HEAD' ? headOf(buildOperation(each)) : buildOperation(each)
  }
  const schemas = {}
  return {
    openapi: '3.1.0',
    info: {
      title: 'GoKeyDB',
      version: VERSION,
      description:
        'A replicated key-value store. Any node serves any request. `x-itemSchema` describes each line of NDJSON, and the data of each server-sent event.',
      license: { name: 'MIT', identifier: 'MIT' }
    },
    paths: withReferences(paths, schemas),
    security: [{ token: [] }, {}],
    components: {
      schemas,
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description:
            'From "gokeydb token create". Health checks need none, and by default nor do clients on the node\'s machine.'
        }
      }
    }
  }
}
