/** Reads the fields of a request, and checks them against their schemas. */
import { isUtf8 } from 'node:buffer'
import * as v from 'valibot'
import { parseBoolean } from '../../../base/index.ts'
import { keyBodyBytesMax } from '../request/body.ts'
import type { Exchange } from '../exchange.ts'
import { DECIMAL_NUMBER } from '../request/fields.ts'
import { type FormFields, formFields, parseForm, parseQuery } from '../request/form.ts'
import { type JsonFields, parseJsonFields, parseJsonObject, withJsonBody } from '../request/json-body.ts'
import { validateCharset, formatOf } from '../request/media.ts'
import { RequestError, badRequest, quote } from '../request/request-error.ts'
import { type Fields, type Schema, timeout } from './schemas.ts'

/** The validated values that a route handler receives for the request fields declared in `Given`. */
export type Input<Given extends Fields> = { readonly [Name in keyof Given]: v.InferOutput<Given[Name]> }

/** Fields as the client has sent them: bytes from a query or a form, or anything from JSON. */
type Unchecked = Record<string, unknown>

/** The limit for a JSON body that has a schema. */
const JSON_BYTES_MAX = 16 * 1024
const INTEGER = /^[0-9]{1,16}$/

export class FieldReader<Given extends Fields> {
  readonly #fields: Given
  readonly #inPath: string | undefined
  readonly #inForm: FormFields
  /** For each list field, how many times it may occur in a form. */
  readonly #countsMax = new Map<string, number>()

  /** @param inPath the name of the field that comes from the URL path, not from the query or body */
  constructor(fields: Given, inPath?: string) {
    this.#fields = fields
    this.#inPath = inPath
    this.#inForm = formFields(...Object.keys(fields).filter((name) => name !== inPath))
    for (const [name, schema] of Object.entries(fields)) {
      const inner = unwrap(schema)
      if (inner.type === 'array') this.#countsMax.set(name, actionOf(inner, 'max_length')?.requirement ?? Infinity)
    }
  }

  /** Reads a query or a form. Calls `use` unless it rejects the request. */
  fromForm(exchange: Exchange, form: Buffer, use: (input: Input<Given>) => void): void {
    const given = this.#parseForm(form)
    if (given instanceof RequestError) return exchange.fail(given.detail)
    if (this.#inPath !== undefined) given[this.#inPath] = exchange.pathParameter
    this.#check(exchange, given, use)
  }

  /** Reads a form that is only a part of a request. */
  parse(form: Buffer): Input<Given> | RequestError {
    const given = this.#parseForm(form)
    return given instanceof RequestError ? given : this.#validate(given)
  }

  fromJson(exchange: Exchange, use: (input: Input<Given>) => void, bytesMax = JSON_BYTES_MAX): void {
    const parse = (body: Buffer): JsonFields | RequestError => parseJsonObject(body, this.#inForm.names)
    withJsonBody(exchange, bytesMax, parse, (given) => this.#check(exchange, given, use))
  }

  /**
   * Reads the fields of a request that changes the cluster, from the query and from a form or JSON body, because users
   * try both. Ignoring the body would be dangerous: `member` defaults to this node, so a leave request that names
   * another member in its body would make this node leave instead. The audit log gets the fields, even if they are
   * rejected.
   */
  fromQueryAndBody(exchange: Exchange, use: (input: Input<Given>) => void): void {
    const inQuery = parseQuery(exchange.query, this.#inForm)
    if (inQuery instanceof RequestError) return exchange.fail(inQuery.detail)
    exchange.withBody(keyBodyBytesMax('json'), (body) => {
      const inBody = body.length === 0 ? [] : parseBody(exchange, body, this.#inForm)
      if (inBody instanceof RequestError) return exchange.fail(inBody.detail)
      const { names } = this.#inForm
      const twice = names.find((_name, index) => inQuery[index] !== undefined && inBody[index] !== undefined)
      if (twice !== undefined)
        return exchange.fail(badRequest(twice, 'comes twice, in the query and in the body').detail)
      const given = Object.fromEntries(names.map((name, index) => [name, inQuery[index] ?? inBody[index]]))
      const audited = names.filter((name) => given[name] !== undefined && name !== 'timeout')
      exchange.act = [exchange.act, ...audited.map((name) => `${name}=${quote(String(given[name]))}`)].join(' ')
      this.#check(exchange, given, use)
    })
  }

  #parseForm(form: Buffer): Unchecked | RequestError {
    const lists: Record<string, Buffer[]> = {}
    let isTooLong = false
    // Collects list fields, and stops the parser once a list is too long, because a form can hold half a million short
    // fields. The list's schema then reports the error.
    const values = parseForm(form, this.#inForm, (name, value) => {
      const countMax = this.#countsMax.get(name)
      if (countMax === undefined) return false
      isTooLong ||= (lists[name] ??= []).push(value) > countMax
      return !isTooLong
    })
    if (values instanceof RequestError) return isTooLong ? lists : values
    return Object.fromEntries(this.#inForm.names.map((name, index) => [name, lists[name] ?? values[index]]))
  }

  #check(exchange: Exchange, given: Readonly<Unchecked>, use: (input: Input<Given>) => void): void {
    const input = this.#validate(given, exchange.shared.options.timeoutMsDefault)
    if (input instanceof RequestError) exchange.fail(input.detail)
    else use(input)
  }

  #validate(given: Readonly<Unchecked>, timeoutMsDefault?: number): Input<Given> | RequestError {
    const input: Unchecked = {}
    for (const [name, schema] of Object.entries(this.#fields)) {
      const fallback = schema === timeout ? timeoutMsDefault : undefined
      const value = given[name] === undefined ? fallback : coerce(given[name], unwrap(schema))
      const result = v.safeParse(schema, value, { abortEarly: true })
      if (!result.success) {
        const [{ input: found, message }] = result.issues
        return badRequest(name, Buffer.isBuffer(found) && !isUtf8(found) ? 'must be UTF-8' : message)
      }
      input[name] = result.output
    }
    return input as Input<Given>
  }
}

const unwrap = (schema: Schema): Schema => ('wrapped' in schema ? (schema.wrapped as Schema) : schema)

/**
 * Finds the first validation action of this type in a valibot schema's `pipe`. Also searches a pipe that is nested as
 * its first element.
 */
function actionOf(schema: object, type: string): { readonly requirement?: number } | undefined {
  if (!('pipe' in schema)) return undefined
  const [first, ...actions] = schema.pipe as [Schema, ...Array<{ type: string; requirement?: number }>]
  return actionOf(first, type) ?? actions.find((action) => action.type === type)
}

/**
 * Converts a field to the type that its schema expects, because a form has only bytes. What cannot be converted is left
 * for the schema to reject. In JSON, a number may also be a string of digits.
 */
function coerce(given: unknown, schema: Schema): unknown {
  if (Array.isArray(given)) return 'item' in schema ? given.map((each) => coerce(each, schema.item as Schema)) : given
  if (Buffer.isBuffer(given)) {
    if (schema.type === 'custom' || !isUtf8(given)) return given
    const text = given.toString()
    return schema.type === 'boolean' ? (parseBoolean(text) ?? text) : coerce(text, schema)
  }
  if (typeof given !== 'string') return given
  // A union of a number and a word (`db=3`, `db=all`) is coerced by its first option, which is the number.
  if (schema.type === 'union') return coerce(given, (schema as v.UnionSchema<[Schema], undefined>).options[0])
  if (schema.type !== 'number') return given
  return (actionOf(schema, 'integer') === undefined ? DECIMAL_NUMBER : INTEGER).test(given) ? Number(given) : given
}

function parseBody(exchange: Exchange, body: Buffer, known: FormFields): Array<Buffer | undefined> | RequestError {
  const format = formatOf(exchange)
  if (format instanceof RequestError) return format
  return (
    validateCharset(exchange.request.headers['content-type'], format, body) ??
    (format === 'form' ? parseForm(body, known) : parseJsonFields(body, known))
  )
}
