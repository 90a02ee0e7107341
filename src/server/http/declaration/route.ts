/**
 * Each HTTP route is declared once. The router, the validation of the route's fields and the OpenAPI document are all
 * derived from that declaration.
 */
import type * as v from 'valibot'
import { type KvErrorDetail, assert } from '../../../base/index.ts'
import { keyBodyBytesMax } from '../request/body.ts'
import type { Exchange } from '../exchange.ts'
import { queryBytes } from '../request/form.ts'
import { FORM, validateFormat } from '../request/media.ts'
import type { RequiredPermission } from '../middleware/access-control.ts'
import { badRequest } from '../request/request-error.ts'
import { FieldReader, type Input } from './input.ts'
import { type Fields, type Schema, errorSchema, object } from './schemas.ts'

/** One of a route's responses, for the OpenAPI document. */
export interface ResponseShape {
  readonly description: string
  readonly headers?: Fields
  /** The schema of the body, by media type. */
  readonly content?: Fields
  /** For a streamed response: the schema of each line or event, for each media type. */
  readonly items?: Fields
}

export type Endpoint = `${'GET' | 'POST' | 'PUT' | 'DELETE'} /${string}`

interface Declaration<Given extends Fields> {
  /** The name of the operation in generated clients. */
  readonly id: string
  readonly endpoint: Endpoint
  readonly need: RequiredPermission
  readonly summary: string
  readonly description?: string
  /**
   * The schemas of the query parameters, and of the path parameter, such as `{key}`. If there are none, the query is
   * ignored.
   */
  readonly fields?: Given
  /** Request headers, only for the OpenAPI document. The handler reads them itself. */
  readonly headers?: Fields
  /** The request body, only for the OpenAPI document. */
  readonly body?: { readonly description?: string; readonly content: Fields }
  /**
   * The route's responses by HTTP status. A bare schema means a JSON response that is described by the route's
   * `summary`. Any route may also respond with an error that is not listed.
   */
  readonly responses: Readonly<Record<number, ResponseShape | Schema>>
  /** A `GET` route also serves `HEAD`, unless this is false. */
  readonly hasHead?: false
}

export type Serve = (exchange: Exchange) => void

/**
 * A route as the router and the OpenAPI generator use it, usually made by `route` or `changeRoute`. Hot routes are
 * written by hand and parse their own requests, so their `fields` and `body` only appear in the OpenAPI document.
 */
export interface Route extends Declaration<Fields> {
  readonly serve: Serve
}

/**
 * A route whose handler gets its `fields`, and its `json` body if it has one, once they have passed their schemas.
 * Unknown fields are rejected, and so is a body in a `DELETE`.
 */
export function route<Given extends Fields, Json extends Fields>({
  json,
  jsonBytesMax,
  handle,
  ...declaration
}: Declaration<Given> & {
  readonly json?: v.ObjectSchema<Json, undefined>
  readonly jsonBytesMax?: number
  readonly handle: (exchange: Exchange, input: Input<Given>, json: Input<Json>) => void
}): Route {
  const { endpoint, fields } = declaration
  const reader = new FieldReader(fields ?? ({} as Given), /\{(\w+)\}/.exec(endpoint)?.[1])
  const jsonReader = json && new FieldReader(json.entries)
  const serve: Serve = (exchange) => {
    reader.fromForm(exchange, queryBytes(fields === undefined ? '' : exchange.query), (input) => {
      if (jsonReader === undefined) return handle(exchange, input, {} as Input<Json>)
      jsonReader.fromJson(exchange, (body) => handle(exchange, input, body), jsonBytesMax)
    })
  }
  return {
    ...declaration,
    ...(json && { body: { content: { 'application/json': json } } }),
    serve: endpoint.startsWith('DELETE') ? withoutBody(serve) : serve
  }
}

/**
 * Declares a route whose `fields` are sent in a form body, because they may be too long for a URL. Some of them may be
 * in the query instead.
 */
export function formRoute<Given extends Fields>({
  fields,
  example,
  sizeBytesMax,
  handle,
  ...declaration
}: Declaration<Given> & {
  readonly fields: Given
  readonly example: object
  readonly sizeBytesMax: number
  readonly handle: (exchange: Exchange, input: Input<Given>) => void
}): Route {
  const reader = new FieldReader(fields)
  return {
    ...declaration,
    body: { content: { [FORM]: object(fields, undefined, example) } },
    serve(exchange) {
      const error = validateFormat('form', exchange)
      if (error !== undefined) return exchange.fail(error.detail)
      exchange.withBody(sizeBytesMax, (body) => {
        reader.fromForm(exchange, Buffer.concat([queryBytes(`${exchange.query}&`), body]), (input) => {
          handle(exchange, input)
        })
      })
    }
  }
}

/**
 * A route for an administrative change. Its fields may also be in the body, and go into the audit log. The handler runs
 * after the earlier requests of its connection.
 */
export function changeRoute<Given extends Fields>({
  handle,
  ...declaration
}: Omit<Declaration<Given>, 'need' | 'description'> & {
  readonly handle: (exchange: Exchange, input: Input<Given>) => void
}): Route {
  const reader = new FieldReader(declaration.fields ?? ({} as Given))
  return {
    ...declaration,
    ...(declaration.fields && { description: 'The parameters may also be in the body, as a form or as JSON.' }),
    need: 'admin',
    serve(exchange) {
      reader.fromQueryAndBody(exchange, (input) => {
        exchange.runChangeInOrder(() => {
          handle(exchange, input)
        })
      })
    }
  }
}

/**
 * Wraps a route's handler so that requests with a body are rejected. Otherwise `curl -X DELETE … -d db=1` would have
 * its body ignored, and delete in database 0.
 */
export const withoutBody =
  (deleting: Serve): Serve =>
  (exchange) => {
    const { headers } = exchange.request
    const proceed = (sizeBytes: number): void => {
      if (sizeBytes === 0) deleting(exchange)
      else exchange.fail(badRequest('body', 'must be empty in a DELETE; its parameters belong into the URL').detail)
    }
    // Only reading tells whether a chunked body is empty.
    if (headers['transfer-encoding'] === undefined) proceed(Number(headers['content-length'] ?? 0))
    else
      exchange.withBody(keyBodyBytesMax('form'), (body) => {
        proceed(body.length)
      })
  }

export const jsonResponse = (description: string, schema: Schema): ResponseShape => ({
  description,
  content: { 'application/json': schema }
})

export const errorResponse = (description: string): ResponseShape => jsonResponse(description, errorSchema)

/** The responses of a change that the coordinator decides. `done` has the fields of the 200 response. */
export const changeResponses = (done: Fields): Route['responses'] => ({
  200: jsonResponse('The change is decided.', object(done)),
  404: errorResponse('There is no such member.'),
  409: errorResponse('The change is rejected.')
})

/** The callback for a change of the cluster. It sends `done` as JSON, or else the error. */
export function respondToChange(exchange: Exchange, done: object): (failure: KvErrorDetail | undefined) => void {
  return exchange.awaitResponse((failure: KvErrorDetail | undefined) => {
    if (failure !== undefined) exchange.fail(failure)
    else exchange.succeedJson(JSON.stringify(done))
  })
}

export function byPathAndMethod(routes: readonly Route[]): ReadonlyMap<string, ReadonlyMap<string, Route>> {
  const byPath = new Map<string, Map<string, Route>>()
  for (const each of routes) {
    const [method = '', path = ''] = each.endpoint.split(' ')
    const byMethod = byPath.getOrInsert(path, new Map())
    assert(!byMethod.has(method), `${each.endpoint} is declared twice`)
    byMethod.set(method, each)
    if (method === 'GET' && each.hasHead !== false) byMethod.set('HEAD', each)
  }
  return byPath
}
