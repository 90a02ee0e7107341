/** Sends Redis commands, and decodes their replies. */
import { checkOptions, checkValue, isBytes, mustBe, parseRequestOptions } from './arguments.js'
import type { Command, RawReply, RequestOptions } from './backend.js'
import { bytesOf, quoteKey, textOf } from './bytes.js'
import type { Bytes } from './bytes.js'
import { BYTES } from './encodings.js'
import { unchangedError } from './errors.js'
import type { GoKeyDbError } from './errors.js'
import type { CallOptions, CommandArgument, Reply } from './types.js'
import { resultLost } from './view.js'
import type { Scope, View } from './view.js'

/** Converts the error reply of a command. */
export function commandError([name, first]: Command, message: string): GoKeyDbError {
  return unchangedError(
    message.startsWith('WRONGTYPE') ? 'wrong_type' : 'operation_invalid',
    `${name}${first === undefined ? '' : ` ${quoteKey(first)}`} failed, and nothing was changed: ${message}`
  )
}

/**
 * Runs commands atomically.
 * @returns undefined if the commands have taken effect, but their replies were lost
 */
export async function runCommands(
  { handle, database }: Scope,
  request: {
    readonly commands: readonly Command[]
    readonly isReadOnly: boolean
    readonly toError?: typeof commandError | undefined
  },
  options: RequestOptions
): Promise<readonly RawReply[] | undefined> {
  const { commands, isReadOnly, toError = commandError } = request
  const response = await handle.run({ database, checks: [], commands, isReadOnly }, options)
  if (response.kind === 'committed') return response.replies
  if (response.kind === 'rolled-back') throw toError(commands[response.command]!, response.message)
  throw unchangedError('unexpected_response', 'a request without checks has a conflict')
}

/** Implements `Database.command`. */
export async function runCommand(
  view: View<unknown, unknown>,
  words: readonly CommandArgument[],
  options: CallOptions | undefined
): Promise<Reply> {
  const given: unknown = words
  if (!Array.isArray(given) || typeof words[0] !== 'string')
    throw mustBe('command', "an array that begins with a name, such as ['PFADD', 'visitors', 'ada']", given)
  const command: Command = [words[0], ...Array.from(words, encodeArgument).slice(1)]
  const checked = parseRequestOptions(checkOptions(options, ['signal', 'timeout']))
  const reply = (await runCommands(view, { commands: [command], isReadOnly: false }, checked))?.[0]
  if (reply === undefined) throw resultLost()
  // Binary data is no error, because the command may have removed it from the store.
  return decodeReply(reply, view.encoding === BYTES ? bytesOf : (bytes) => textOf(bytes) ?? bytes)
}

function encodeArgument(given: unknown, index: number): Bytes {
  if (typeof given === 'bigint') return String(given)
  if (typeof given === 'number' && !Number.isNaN(given)) return encodeDouble(given)
  if (typeof given === 'string' || isBytes(given)) return checkValue(`command[${index}]`, given)
  throw mustBe(`command[${index}]`, 'a string, a number, a bigint or a Uint8Array', given)
}

function decodeReply(reply: RawReply, decode: (bytes: Bytes) => Bytes): Reply {
  if (typeof reply === 'string' || isBytes(reply)) return decode(reply)
  return typeof reply === 'object' && reply !== null ? reply.map((each) => decodeReply(each, decode)) : reply
}

export const encodeDouble = (value: number): string => String(value).replace('Infinity', 'inf')
export const decodeDouble = (reply: RawReply): number => Number(textOf(asBytes(reply))?.replace('inf', 'Infinity'))

export function asBytes(reply: RawReply | undefined): Bytes {
  if (typeof reply === 'string' || isBytes(reply)) return reply
  throw unchangedError('unexpected_response', 'the reply to a command is not a string')
}

export function asArray(reply: RawReply | undefined): readonly RawReply[] {
  if (Array.isArray(reply)) return reply as readonly RawReply[]
  throw unchangedError('unexpected_response', 'the reply to a command is not an array')
}

/** Decodes an array of alternating names and values. */
export const asPairs = (reply: RawReply | undefined): Array<readonly [Bytes, Bytes]> =>
  asArray(reply).flatMap((each, at, all) => (at % 2 === 0 ? [[asBytes(each), asBytes(all[at + 1])] as const] : []))
