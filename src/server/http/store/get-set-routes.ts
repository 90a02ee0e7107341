/**
 * The routes `/set`, `/get` and `/delete`, for requests that node:http has parsed. They are used too often to afford
 * schema validation, and have hand-written parsers.
 */
import { keyBodyBytesMax, setBodyBytesMax } from '../request/body.ts'
import { checkSet, parseSet, parseSetQuery, setFields } from './get-set-requests.ts'
import { type Route, jsonResponse, s, timeout } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { checkKey, checkTimeout } from '../request/fields.ts'
import { formFields, parseForm, parseQuery, queryBytes } from '../request/form.ts'
import { deleteValue, getValue, setValue } from './get-set-handlers.ts'
import { parseJsonDelete } from '../request/json-body.ts'
import { FORM, bodyFormat, validateCharset, formatOf } from '../request/media.ts'
import { readMultipart } from '../request/multipart.ts'
import { RequestError } from '../request/request-error.ts'
import {
  conflict,
  consistency,
  deleteResponses,
  keyInJson,
  keyInQuery,
  readResponses,
  timingHeader,
  ttl,
  valueInJson,
  writeHeaders,
  writtenSchema
} from './schemas.ts'

const deleteFields = formFields('key')
const deleteQueryFields = formFields('timeout')
const deleteKeyQueryFields = formFields('key', 'timeout')

const setExample = { key: 'greeting', value: 'hello' }
const setForm = s.object({ key: s.string(), value: s.string(), ttl: s.optional(ttl) }, undefined, setExample)
const keyExample = { key: 'greeting' }

export const dataRoutes: Route[] = [
  {
    id: 'set',
    endpoint: 'POST /set',
    need: 'write',
    summary: 'Set a key of database 0',
    fields: {
      ttl: s.optionalField(ttl, 'Seconds until the key expires, or `keep`. Here or in the body, not in both.', 60),
      timeout
    },
    headers: writeHeaders,
    body: {
      content: {
        [FORM]: setForm,
        'multipart/form-data': setForm,
        'application/json': s.object({ ...keyInJson, ...valueInJson, ttl: s.optional(ttl) }, undefined, setExample)
      }
    },
    responses: { 200: jsonResponse('The key is set.', writtenSchema), 412: conflict },
    serve: set
  },
  {
    id: 'get',
    endpoint: 'GET /get',
    need: 'read',
    summary: 'Get a key of database 0',
    fields: { key: keyInQuery, consistency, timeout },
    headers: timingHeader,
    responses: readResponses,
    serve(exchange) {
      getValue(exchange, queryBytes(exchange.query))
    }
  },
  {
    id: 'deleteByBody',
    endpoint: 'POST /delete',
    need: 'write',
    summary: 'Delete a key of database 0',
    fields: { timeout },
    headers: writeHeaders,
    body: {
      content: {
        [FORM]: s.object({ key: s.string() }, undefined, keyExample),
        'application/json': s.object(keyInJson, undefined, keyExample)
      }
    },
    responses: deleteResponses,
    serve: deleteByBody
  },
  {
    id: 'deleteByQuery',
    endpoint: 'DELETE /delete',
    need: 'write',
    summary: 'Delete a key of database 0',
    fields: { key: keyInQuery, timeout },
    headers: writeHeaders,
    responses: deleteResponses,
    serve: deleteByQuery
  }
]

function set(exchange: Exchange): void {
  const inQuery = parseSetQuery(queryBytes(exchange.query), exchange.shared.options.timeoutMsDefault)
  if (inQuery instanceof RequestError) return exchange.fail(inQuery.detail)
  const { headers } = exchange.request
  const format = bodyFormat(headers['content-type'], headers['content-encoding'])
  if (format instanceof RequestError) return exchange.fail(format.detail)
  exchange.withBody(setBodyBytesMax(format), (body) => {
    const parsed =
      format === 'multipart'
        ? checkSet(readMultipart(headers['content-type'] ?? '', body, setFields))
        : parseSet(body, format)
    setValue(exchange, validateCharset(headers['content-type'], format, body) ?? parsed, inQuery)
  })
}

function deleteByBody(exchange: Exchange): void {
  const fields = parseQuery(exchange.query, deleteQueryFields)
  if (fields instanceof RequestError) return exchange.fail(fields.detail)
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return exchange.fail(timeoutMs.detail)
  const format = formatOf(exchange)
  if (format instanceof RequestError) return exchange.fail(format.detail)
  exchange.withBody(keyBodyBytesMax(format), (body) => {
    const key =
      validateCharset(exchange.request.headers['content-type'], format, body) ??
      (format === 'form' ? parseFormDelete(body) : parseJsonDelete(body))
    if (key instanceof RequestError) return exchange.fail(key.detail)
    deleteValue(exchange, key, timeoutMs)
  })
}

function parseFormDelete(body: Buffer): Buffer | RequestError {
  const fields = parseForm(body, deleteFields)
  return fields instanceof RequestError ? fields : checkKey(fields[0])
}

function deleteByQuery(exchange: Exchange): void {
  const fields = parseQuery(exchange.query, deleteKeyQueryFields)
  if (fields instanceof RequestError) return exchange.fail(fields.detail)
  const key = checkKey(fields[0])
  if (key instanceof RequestError) return exchange.fail(key.detail)
  const timeoutMs = checkTimeout(fields[1], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof RequestError) return exchange.fail(timeoutMs.detail)
  deleteValue(exchange, key, timeoutMs)
}
