import { keyBodyBytesMax, readBody, setBodyBytesMax } from './body.js'
import { checkSet, parseSet, parseSetQuery, setFields } from './data-requests.js'
import type { Exchange } from './exchange.js'
import { checkKey, checkTimeout } from './fields.js'
import { type FormFields, formFields, parseForm } from './form.js'
import { deleteValue, getValue, setValue } from './hot-routes.js'
import { parseJsonDelete } from './json-body.js'
import { type BodyFormat, bodyFormat, charsetProblem, refuseMultipart } from './media.js'
import { readMultipart } from './multipart.js'
import { Refusal } from './refusal.js'

/** Handles a request. The query is as the client sent it, without its `?`. */
export type Route = (exchange: Exchange, query: string) => void

const deleteFields = formFields('key')
const deleteQueryFields = formFields('timeout')
const deleteKeyQueryFields = formFields('key', 'timeout')

/** `POST /set` */
export function set(exchange: Exchange, query: string): void {
  const inQuery = parseSetQuery(queryBytes(query), exchange.shared.options.timeoutMsDefault)
  if (inQuery instanceof Refusal) return exchange.fail(inQuery.detail)
  const { headers } = exchange.request
  const format = bodyFormat(headers['content-type'], headers['content-encoding'])
  if (format instanceof Refusal) return exchange.fail(format.detail)
  readBody(exchange, setBodyBytesMax(format), (body) => {
    const parsed =
      format === 'multipart'
        ? checkSet(readMultipart(headers['content-type'] ?? '', body, setFields))
        : parseSet(body, format)
    setValue(exchange, charsetProblem(headers['content-type'], format, body) ?? parsed, inQuery)
  })
}

/** `GET` and `HEAD /get` */
export function get(exchange: Exchange, query: string): void {
  getValue(exchange, queryBytes(query))
}

/** `POST /delete` */
export function deleteByBody(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, deleteQueryFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  const format = formatOf(exchange)
  if (format instanceof Refusal) return exchange.fail(format.detail)
  readBody(exchange, keyBodyBytesMax(format), (body) => {
    const key =
      charsetProblem(exchange.request.headers['content-type'], format, body) ??
      (format === 'form' ? parseFormDelete(body) : parseJsonDelete(body))
    if (key instanceof Refusal) return exchange.fail(key.detail)
    deleteValue(exchange, key, timeoutMs)
  })
}

function parseFormDelete(body: Buffer): Buffer | Refusal {
  const fields = parseForm(body, deleteFields)
  return fields instanceof Refusal ? fields : checkKey(fields[0])
}

/** `DELETE /delete` */
export function deleteByQuery(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, deleteKeyQueryFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const key = checkKey(fields[0])
  if (key instanceof Refusal) return exchange.fail(key.detail)
  const timeoutMs = checkTimeout(fields[1], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  deleteValue(exchange, key, timeoutMs)
}

/**
 * Parses a query that node:http has read as text. node:http only accepts ASCII there, so each character is one byte.
 */
export function parseQuery(query: string, known: FormFields): Array<Buffer | undefined> | Refusal {
  return parseForm(queryBytes(query), known)
}

export function queryBytes(query: string): Buffer {
  return Buffer.from(query, 'latin1')
}

/** Returns the format of the body, for routes whose body has no value to store. Multipart is refused. */
export function formatOf(exchange: Exchange): Exclude<BodyFormat, 'multipart'> | Refusal {
  const { headers } = exchange.request
  const format = bodyFormat(headers['content-type'], headers['content-encoding'])
  return format === 'multipart' ? refuseMultipart() : format
}
