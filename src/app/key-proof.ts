import { join } from 'node:path'
import { signProof } from '../server/access/index.js'
import { nowMs, wallClock } from '../runtime/index.js'
import { createSignatures, IDENTITY_FILE, readIdentity } from '../net/transport/index.js'

/**
 * Reads the key in a node's data directory. Returns a function that makes a fresh proof of that key, which a request
 * presents in place of a token.
 * @throws {Error} if the key cannot be read
 */
export async function keyProofs(directory: string): Promise<() => string> {
  const identity = await readIdentity(join(directory, IDENTITY_FILE))
  if (identity === undefined)
    throw new Error(
      `${directory} has no ${IDENTITY_FILE}; --data (or GOKEYDB_DATA) needs the directory of one node, which with a configuration file is DIR/<node>`
    )
  const signatures = createSignatures(identity.privateKey)
  return () => signProof(identity.peer, signatures, nowMs() + wallClock.offsetMs())
}
