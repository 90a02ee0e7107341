/** The tokens of clients, which the cluster map holds: their limits and their encoding. */
import { DecodeError } from '../types/index.js'
import type { Reader, Writer } from '../types/index.js'
import { epochFrom, fieldSet, markSeen, requireFields } from '../fields.js'
import { DATABASE_MAX } from '../kv/index.js'
import { TOKEN_DATABASE_COUNT_MAX, TOKEN_PATTERN_COUNT_MAX, TOKEN_PATTERNS_SIZE_BYTES_MAX } from './limits.js'
import type { MapCommand, MapToken } from './messages.js'

const NAME_LENGTH_MAX = 64
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/
const HASH_LENGTH = 64
const HASH = /^[0-9a-f]{64}$/

/** An upper bound on the size of an encoded token, in bytes. */
export const TOKEN_SIZE_BYTES_MAX =
  160 + TOKEN_PATTERNS_SIZE_BYTES_MAX + 3 * TOKEN_PATTERN_COUNT_MAX + 4 * TOKEN_DATABASE_COUNT_MAX

export const isTokenName = (name: string): boolean => NAME.test(name)

/**
 * Why a token cannot exist, as the field and the reason, in words for the person who has asked for it. Undefined if it
 * is valid.
 */
export function tokenProblem({
  name,
  hash,
  isAdmin,
  read,
  write,
  databases
}: MapToken): readonly [field: string, reason: string] | undefined {
  const patterns = [...read, ...write]
  if (!isTokenName(name))
    return [
      'name',
      `must be 1 to ${NAME_LENGTH_MAX} letters, digits, ".", "_" or "-", beginning with a letter or digit`
    ]
  if (!HASH.test(hash)) return ['hash', `must have ${HASH_LENGTH} hexadecimal digits`]
  if (isAdmin)
    return patterns.length + databases.length > 0
      ? ['admin', 'may do everything, so it cannot be limited by read, write or db']
      : undefined
  if (patterns.length === 0) return ['rights', 'are absent; give read, write or admin']
  if (
    patterns.length > TOKEN_PATTERN_COUNT_MAX ||
    Buffer.byteLength(patterns.join('')) > TOKEN_PATTERNS_SIZE_BYTES_MAX
  ) {
    return [
      'rights',
      `may have ${TOKEN_PATTERN_COUNT_MAX} keys and prefixes with ${TOKEN_PATTERNS_SIZE_BYTES_MAX} bytes in all; use shorter prefixes`
    ]
  }
  const wrong = patterns.find((pattern) => pattern === '' || pattern.slice(0, -1).includes('*'))
  if (wrong !== undefined)
    return [
      read.includes(wrong) ? 'read' : 'write',
      'must be a key, or a prefix with one "*" at its end, such as "session:*" or "*"'
    ]
  if (databases.length > TOKEN_DATABASE_COUNT_MAX)
    return ['db', `may name at most ${TOKEN_DATABASE_COUNT_MAX} databases; without it, the token holds in all`]
  return databases.some((database) => database > DATABASE_MAX) ? ['db', `must be at most ${DATABASE_MAX}`] : undefined
}

/** Why no token can have this name and hash, or undefined. */
export const revocationProblem = ({ name, hash }: Pick<MapToken, 'name' | 'hash'>): string | undefined =>
  NAME.test(name) && HASH.test(hash) ? undefined : 'a revocation with an invalid name or hash'

export function writeToken(writer: Writer, field: number, token: MapToken): void {
  const begun = writer.begin(field)
  writer.string(1, token.name).string(2, token.hash).uint(3, token.createdAtMs)
  if (token.expiresAtMs !== undefined) writer.uint(4, token.expiresAtMs)
  writer.bool(5, token.isAdmin)
  for (const pattern of token.read) writer.string(6, pattern)
  for (const pattern of token.write) writer.string(7, pattern)
  for (const database of token.databases) writer.uint(8, database)
  writer.end(begun)
}

/** Only the sizes are checked here. The caller checks the rest with `tokenProblem`. @throws {DecodeError} */
export function readToken(reader: Reader): MapToken {
  const token = {
    name: '',
    hash: '',
    createdAtMs: 0,
    expiresAtMs: undefined as number | undefined,
    isAdmin: false,
    read: [] as string[],
    write: [] as string[],
    databases: [] as number[]
  }
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (
      token.read.length + token.write.length > TOKEN_PATTERN_COUNT_MAX ||
      token.databases.length > TOKEN_DATABASE_COUNT_MAX
    )
      throw new DecodeError('a token with too many rights')
    switch (field) {
      case 1:
        token.name = reader.string(NAME_LENGTH_MAX)
        break
      case 2:
        token.hash = reader.string(HASH_LENGTH)
        break
      case 3:
        token.createdAtMs = reader.uint()
        break
      case 4:
        token.expiresAtMs = reader.uint()
        break
      case 5:
        token.isAdmin = reader.bool()
        break
      case 6:
        token.read.push(reader.string(TOKEN_PATTERNS_SIZE_BYTES_MAX))
        continue
      case 7:
        token.write.push(reader.string(TOKEN_PATTERNS_SIZE_BYTES_MAX))
        continue
      case 8:
        token.databases.push(reader.uint())
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('token', seen, fieldSet(1, 2, 3))
  return token
}

export function readAddToken(reader: Reader): MapCommand {
  let seen = 0
  let token: MapToken | undefined
  let epoch = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) token = readToken(reader.message())
    else if (field === 2) epoch = reader.uint()
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('addition of a token', seen, fieldSet(2))
  if (token === undefined) throw new DecodeError('an addition without a token')
  return { kind: 'add-token', token, epoch: epochFrom(epoch) }
}

export function readRevokeToken(reader: Reader): MapCommand {
  let seen = 0
  let [name, hash] = ['', '']
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) name = reader.string(NAME_LENGTH_MAX)
    else if (field === 2) hash = reader.string(HASH_LENGTH)
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('revocation of a token', seen, fieldSet(1, 2))
  return { kind: 'revoke-token', name, hash }
}
