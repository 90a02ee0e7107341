import { validateCertificate } from '../../client/http/index.ts'
import type { ClientCertificate } from '../../client/http/index.ts'
import { describeReadError, readTextFile } from '../../config/index.ts'
import { readVariable } from '../parsing/variables.ts'
import type { Environment } from '../parsing/variables.ts'

const VARIABLES = { cert: 'GOKEYDB_CLIENT_CERT', key: 'GOKEYDB_CLIENT_KEY' } as const

/**
 * Reads the files that `GOKEYDB_CLIENT_CERT` and `GOKEYDB_CLIENT_KEY` name. Undefined if neither is set.
 * @throws {Error} if only one is set, or if the files cannot be used
 */
export function readClientCertificate(env: Environment): ClientCertificate | undefined {
  const [certPath, keyPath] = [readVariable(env, VARIABLES.cert), readVariable(env, VARIABLES.key)]
  if (certPath === undefined && keyPath === undefined) return undefined
  const read = (variable: string, path: string | undefined): string => {
    if (path !== undefined) return readPemFile(variable, path)
    throw new Error(
      `${variable} is not set; a client certificate needs the paths of its two files in ${VARIABLES.cert} and ${VARIABLES.key}`
    )
  }
  const certificate = { cert: read(VARIABLES.cert, certPath), key: read(VARIABLES.key, keyPath) }
  const error = validateCertificate(certificate)
  if (error !== undefined) throw new Error(`${VARIABLES.cert}, ${VARIABLES.key}: ${error}`)
  return certificate
}

/** Reads the file that the flag or variable `source` names. An error omits `path`, which may be the private key itself. */
export function readPemFile(source: string, path: string): string {
  try {
    return readTextFile(path)
  } catch (cause) {
    const reason = describeReadError(cause, "check the path and this user's permission")
    throw new Error(`the file that ${source} names cannot be read${reason}`, { cause })
  }
}
