import type { ClientCredentials } from './node-client.ts'
import { readClientCertificate } from './client-certificate.ts'
import { createLocalSigner } from './local-signer.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import type { Host } from '../parsing/command.ts'

/** From `GOKEYDB_TOKEN`, or from `--data` or `GOKEYDB_DATA`: the directory whose key signs a proof. */
export type Access = { readonly token: string } | { readonly directory: string }

/**
 * Chooses the command's credentials. There is no flag for the token, because other users of the machine can see a
 * command line. A token takes precedence over `GOKEYDB_DATA`, since users set one to restrict permissions. A node's
 * `GOKEYDB_STORAGE_PATH` is ignored: every command in its container would send administrator credentials, to any URL.
 */
export function readAccess(args: ArgumentReader): Access | undefined {
  const [given] = args.texts('data')
  if (given !== undefined) return { directory: given }
  const token = args.variable('GOKEYDB_TOKEN')?.trim() ?? ''
  const directory = args.variable('GOKEYDB_DATA')
  if (token === '') return directory === undefined ? undefined : { directory }
  if (!/^gkdb_[\w.-]+$/.test(token))
    args.reject('GOKEYDB_TOKEN', 'is not what "gokeydb token create" has printed, which begins with gkdb_')
  return { token }
}

/**
 * Loads the command's token and client certificate. Without either, it signs by itself where it can.
 * @throws {Error} if the node's key or the certificate cannot be read
 */
export async function loadCredentials(
  access: Access | undefined,
  withKey: boolean,
  host: Host
): Promise<ClientCredentials> {
  let token: ClientCredentials['token']
  if (access !== undefined && 'token' in access) token = () => access.token
  else if (access !== undefined && withKey) token = await host.keyProofs(access.directory)
  const certificate = readClientCertificate(host.env)
  if (token !== undefined || certificate !== undefined) return { token, certificate }
  return { wrapSender: createLocalSigner(host.proveAt, host.nowMs) }
}
