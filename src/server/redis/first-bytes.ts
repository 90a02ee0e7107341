import { isMissingCommand } from './commands/missing.js'
import { COMMANDS } from './commands/table.js'
import { isHttpLine } from './resp/inline-command.js'

const [STAR, TLS_HANDSHAKE] = [0x2a, 0x16]
/** A first line that is longer than this is left to HTTP. */
const LINE_BYTES_MAX = 4096

/** Whether non-HTTP input starts like a Redis command, with `*` or a letter. If not, it is neither Redis nor HTTP. */
export const beginsCommand = (bytes: Buffer): boolean => /^[*a-z]/i.test(bytes.toString('latin1', 0, 1))

/**
 * Whether a connection on the HTTP port is for the Redis protocol, or undefined if its first bytes do not tell yet. An
 * inline command is only recognised once its line is complete, so that no part of an HTTP request is ever taken for
 * one, wherever the network has divided it. Returns true for bytes that fit neither protocol, so that they get a Redis
 * protocol error (`beginsCommand`).
 * @param bytes at least one, from the first that is not a line break
 */
export function beginsRedis(bytes: Buffer): boolean | undefined {
  if (bytes[0] === TLS_HANDSHAKE) return false
  if (bytes[0] === STAR) return true
  const text = bytes.toString('latin1', 0, LINE_BYTES_MAX)
  const [, name = '', next = ''] = /^([a-z]*)(?:[ \t]+(.?))?/i.exec(text) ?? []
  if (name === '') return true
  if (name.length === text.length) return name.length < LINE_BYTES_MAX ? undefined : false
  const known = name.toLowerCase()
  if ((!COMMANDS.has(known) && !isMissingCommand(known)) || (known === 'get' && next === '/')) return false
  const end = text.indexOf('\n')
  if (end < 0) return text.length < LINE_BYTES_MAX ? undefined : false
  return !isHttpLine(text.slice(0, end))
}
