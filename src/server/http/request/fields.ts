import { type Consistency, DATABASE_MAX, type Expiry, TIME_MS_MAX } from '../../../../protocols/kv/index.ts'
import { parseDuration, validateUnixTimeMs } from '../../../base/index.ts'
import { TIMEOUT_MS_MAX, validateKey, validateValue } from '../../../ports/index.ts'
import { RequestError, badRequest, quote } from './request-error.ts'

/**
 * Field validators for the routes that parse requests without a schema, and the error wording shared with the schemas.
 */

export const DECIMAL_NUMBER = /^(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)$/
export const EXPECTED_TIMEOUT = `an integer number of milliseconds, 1 to ${TIMEOUT_MS_MAX}, or a duration such as 5s`
export const expectedSeconds = (msMax: number): string =>
  `a number of seconds above 0 and up to ${Math.floor(msMax / 1000)}, such as 60 or 0.5, or a duration such as 1h30m`

/** Longer text is not a duration, and `textOf` may have truncated it. */
const DURATION_LENGTH_MAX = 63

/** Converts a duration to ms, or to NaN if it is invalid. Plain numbers, the usual case, skip `parseDuration`. */
function durationToMs(given: unknown, bareUnit: 'ms' | 's'): number {
  const bareUnitMs = bareUnit === 's' ? 1000 : 1
  if (typeof given === 'number') return given * bareUnitMs
  const text = textOf(given)
  if (text.length > DURATION_LENGTH_MAX) return NaN
  return DECIMAL_NUMBER.test(text) ? Number(text) * bareUnitMs : (parseDuration(text, bareUnit) ?? NaN)
}

/** Converts a `timeout` to ms, or to undefined if it is invalid. A bare fraction is invalid: it was meant as seconds. */
export function timeoutToMs(given: unknown): number | undefined {
  const ms = durationToMs(given, 'ms')
  return Number.isInteger(ms) && ms >= 1 && ms <= TIMEOUT_MS_MAX ? ms : undefined
}

/** Converts seconds, or a duration with units, to integer ms from 1 to `msMax`. Undefined if it is invalid. */
export function secondsToMs(given: unknown, msMax: number): number | undefined {
  const ms = durationToMs(given, 's')
  return ms > 0 && ms <= msMax ? Math.max(1, Math.round(ms)) : undefined
}

/** Rejects a key that is absent or not valid (`validateKey`). */
export function checkKey(key: Buffer | undefined): Buffer | RequestError {
  if (key === undefined) return badRequest('key', 'is absent')
  const error = validateKey(key)
  return error === undefined ? key : new RequestError(error)
}

/** Rejects a value that is absent or not valid (`validateValue`). An empty value is valid. */
export function checkValue(value: Buffer | undefined): Buffer | RequestError {
  if (value === undefined) return badRequest('value', 'is absent; "value=" means an empty one')
  const error = validateValue(value)
  return error === undefined ? value : new RequestError(error)
}

/** Parses `?timeout=`, the timeout of a request in ms. Returns `timeoutMsDefault` if the parameter is absent. */
export function checkTimeout(text: Buffer | undefined, timeoutMsDefault: number): number | RequestError {
  if (text === undefined) return timeoutMsDefault
  return timeoutToMs(text) ?? badValue('timeout', EXPECTED_TIMEOUT, text)
}

export function checkConsistency(text: Buffer | undefined): Consistency | RequestError {
  if (text === undefined) return 'linearizable'
  const name = text.toString('latin1', 0, 16)
  return name === 'local' || name === 'linearizable' ? name : badValue('consistency', '"linearizable" or "local"', text)
}

/** @param given bytes from a form or a query, or anything from JSON */
function textOf(given: unknown): string {
  if (Buffer.isBuffer(given)) return given.toString('utf8', 0, 256)
  if (typeof given === 'string') return given
  return typeof given !== 'object' || given === null ? String(given) : Array.isArray(given) ? '[…]' : '{…}'
}

/** Builds the error text for an invalid field: what it must be, and the value found. */
export function mustBe(expected: string, given: unknown): string {
  if (given === undefined) return `is absent; it must be ${expected}`
  const text = quote(textOf(given))
  return `must be ${expected}, found ${text.includes('"') ? `'${text}'` : `"${text}"`}`
}

export const badValue = (field: string, expected: string, given: unknown): RequestError =>
  badRequest(field, mustBe(expected, given))

export function checkInteger(field: string, given: unknown, least: number, most: number): number | RequestError {
  const number = typeof given === 'number' ? given : /^[0-9]{1,16}$/.test(textOf(given)) ? Number(textOf(given)) : NaN
  return Number.isInteger(number) && number >= least && number <= most
    ? number
    : badValue(field, `an integer from ${least} to ${most}`, given)
}

/** Parses the number of a database. The default is 0. */
export const checkDatabase = (given: unknown): number | RequestError =>
  given === undefined ? 0 : checkInteger('db', given, 0, DATABASE_MAX)

export const checkSeconds = (field: string, given: unknown, msMax: number): number | RequestError =>
  secondsToMs(given, msMax) ?? badValue(field, expectedSeconds(msMax), given)

/** Parses the `expiresAt` of a write, which is Unix time in ms. */
export function checkExpiresAt(given: unknown): Expiry | RequestError {
  const ms = checkInteger('expiresAt', given, 0, TIME_MS_MAX)
  if (ms instanceof RequestError)
    return badValue('expiresAt', `Unix time in milliseconds, an integer up to ${TIME_MS_MAX}`, given)
  const error = validateUnixTimeMs(ms)
  return error === undefined ? { kind: 'at', ms } : badRequest('expiresAt', error)
}

/** Parses the `ttl` of a set: a duration, or `keep` for the key's present expiry. Returns undefined if it is absent. */
export function checkTtl(given: unknown): Expiry | 'keep' | undefined | RequestError {
  if (given === undefined) return undefined
  if (textOf(given) === 'keep') return 'keep'
  const ms = checkSeconds('ttl', given, TIME_MS_MAX)
  return ms instanceof RequestError ? ms : { kind: 'after', ms }
}
