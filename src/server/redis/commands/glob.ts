import { Glob } from '../../../base/index.js'
import { KEY_BYTES_MAX } from '../../../ports/index.js'
import { CommandError } from '../errors.js'

/** The size limit of a glob pattern: more than enough for the longest key with every byte escaped. */
const PATTERN_BYTES_MAX = 4 * KEY_BYTES_MAX

/**
 * Compiles a Redis glob pattern for matching keys.
 * @throws {CommandError} if the pattern is too long
 */
export function compileGlob(pattern: Uint8Array): Glob {
  if (pattern.length > PATTERN_BYTES_MAX)
    throw new CommandError(`LIMIT the pattern has ${pattern.length} bytes; at most ${PATTERN_BYTES_MAX} are allowed`)
  return new Glob(pattern, KEY_BYTES_MAX)
}
