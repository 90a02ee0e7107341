import { checkCredentials } from '../net/certificates/index.ts'
import type { Credentials } from '../net/certificates/index.ts'
import type { Origin, Report } from './config-error.ts'
import type { Field } from './reader.ts'
import type { GivenSettings } from './settings.ts'

/** The paths of `network.tls`, relative to the working directory. The files have not been read yet. */
export interface TlsPaths {
  readonly cert: Field<string>
  readonly key: Field<string>
  readonly ca: Field<string> | undefined
}

/**
 * Returns the configured TLS paths. Undefined if TLS is not wanted, or if a path is missing, which is reported.
 * @param sectionAt where the file has the key `tls`, if at all. An empty section is a mistake, and must not leave the
 * ports unencrypted
 */
export function chooseTls(given: GivenSettings, sectionAt: Origin | undefined, report: Report): TlsPaths | undefined {
  const [cert, key, ca] = [given['network.tls.cert'], given['network.tls.key'], given['network.tls.ca']]
  if (cert !== undefined && key !== undefined) return { cert, key, ca }
  const at = sectionAt ?? (cert ?? key ?? ca)?.at
  if (at !== undefined)
    report(
      at,
      'network.tls needs both cert and key (--tls-cert, --tls-key), the paths of PEM files; "gokeydb tls self-signed" makes them'
    )
  return undefined
}

/** Undefined if TLS is not configured, and also after reporting that its files cannot be used. */
export function readTls(
  paths: TlsPaths | undefined,
  readFile: (path: string) => string,
  report: Report
): Credentials | undefined {
  if (paths === undefined) return undefined
  const result = checkCredentials({ cert: paths.cert.value, key: paths.key.value, ca: paths.ca?.value }, readFile)
  if (result.ok) return result.credentials
  for (const { file, message } of result.errors) report((paths[file] ?? paths.cert).at, message)
  return undefined
}
