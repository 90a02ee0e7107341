/** Parses the body of `POST /v1/commands`, and the transactions of commands in `POST /v1/transactions`. */
import type { ByteString, Words } from '../../../../protocols/kv/index.js'
import { buildCommandRequest, type CommandRequest, type CommandTransaction } from '../../commands/index.js'
import { badValue, checkDatabase } from '../request/fields.js'
import { checkObject, encodedBytes, isMostlyStrings, type JsonFields } from '../request/json-body.js'
import { RequestError, badRequest } from '../request/request-error.js'
import { fieldOf, parseChecks, parseExactly } from './transaction-parser.js'

/**
 * The maximum bytes of JSON outside strings: enough for 10,000 indented arguments. Limited because `JSON.parse` takes
 * seconds for megabytes of brackets.
 */
const OUTSIDE_STRINGS_BYTES_MAX = 256 * 1024

export function parseCommands(body: Buffer, idempotencyKey: Buffer | undefined): CommandRequest | RequestError {
  if (!isMostlyStrings(body, OUTSIDE_STRINGS_BYTES_MAX))
    return badRequest(
      'body',
      `has more than ${OUTSIDE_STRINGS_BYTES_MAX} bytes outside its strings; send fewer arguments`
    )
  const fields = parseExactly(body, ['db', 'checks', 'commands', 'rollback'], () => false)
  if (fields instanceof RequestError) return fields
  const { rollback = false } = fields
  if (typeof rollback !== 'boolean') return badValue('rollback', 'true or false', rollback)
  const idempotency = idempotencyKey && { key: idempotencyKey, sequence: undefined }
  return parseCommandFields(fields, { rollsBack: rollback, idempotency })
}

/** Parses the JSON fields `db`, `checks` and `commands`. */
export function parseCommandFields(
  fields: JsonFields,
  { rollsBack, idempotency }: Pick<CommandTransaction, 'rollsBack' | 'idempotency'>
): CommandRequest | RequestError {
  const database = checkDatabase(fields.db)
  if (database instanceof RequestError) return database
  const checks = parseChecks(fields.checks, rollsBack ? Infinity : undefined)
  if (checks instanceof RequestError) return checks
  if (!Array.isArray(fields.commands))
    return badRequest('commands', 'must be a list of commands, such as [["HGET","user","name"]]')
  const commands: Words[] = []
  for (const given of fields.commands) {
    const words = parseCommand(`commands[${commands.length}]`, given)
    if (words instanceof RequestError) return words
    commands.push(words)
  }
  const request = buildCommandRequest({ database, checks, commands, rollsBack, idempotency })
  return 'code' in request ? new RequestError(request) : request
}

function parseCommand(field: string, given: unknown): Words | RequestError {
  if (!Array.isArray(given) || typeof given[0] !== 'string')
    return badRequest(field, "must be a list of a command's name and its arguments")
  const words = [given[0].toLowerCase()]
  for (const argument of given.slice(1)) {
    const word = parseArgument(`${field}[${words.length}]`, argument)
    if (word instanceof RequestError) return word
    words.push(word)
  }
  return words
}

function parseArgument(field: string, given: unknown): ByteString | RequestError {
  if (typeof given === 'number')
    return Math.abs(given) <= Number.MAX_SAFE_INTEGER
      ? String(given)
      : badRequest(field, 'is a number that JSON parsers round; send it as a string')
  const isText = typeof given === 'string'
  const text = isText ? given : fieldOf(given, 'base64')
  if (text === undefined || (!isText && checkObject(field, given, ['base64']) instanceof RequestError))
    return badRequest(field, 'must be a string, a number or {"base64":…}')
  const bytes = encodedBytes(field, text, field, isText ? undefined : 'base64')!
  return bytes instanceof RequestError ? bytes : bytes.toString('latin1')
}
