import { lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { join, resolve } from 'node:path'
import { domainToASCII } from 'node:url'
import { PRIVATE_FILE_MODE } from '../../base/index.js'
import { selfSigned } from '../../net/certificates/index.js'
import { originOf, SETTINGS } from '../../config/index.js'
import type { ConfigProblem } from '../../config/index.js'
import { SELF_SIGNED } from '../start/options.js'
import type { GivenFlags } from '../start/options.js'
import { shellText } from '../output/text.js'

/** `gokeydb tls self-signed`. */
export interface TlsCommand {
  readonly kind: 'tls'
  /** Names and addresses by which clients reach the nodes. If empty, those of this machine. */
  readonly hosts: readonly string[]
  readonly directory: string
  readonly days: number
}

const DAYS_MAX = 36_500
const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1']

/** Parses the arguments of `gokeydb tls`, and adds their errors to `problems`. */
export function readTlsCommand(given: GivenFlags, words: readonly string[], problems: ConfigProblem[]): TlsCommand {
  const refuse = (source: string, message: string): [] => {
    problems.push({ ...originOf(source), message })
    return []
  }
  if (words.length !== 1 || words[0] !== 'self-signed')
    refuse('tls', 'is written: gokeydb tls self-signed [--host NAME_OR_IP]… [--out DIR] [--days COUNT]')
  const hosts = (given.get('host') ?? []).flatMap(
    (host) =>
      certifiable(host) ??
      refuse(
        '--host',
        `must be one host name or IP address, without a scheme or port, found "${host}"; repeat --host for more`
      )
  )
  const days = given.get('days')?.[0] ?? String(SELF_SIGNED.days)
  if (!/^[1-9]\d*$/.test(days) || Number(days) > DAYS_MAX)
    refuse('--days', `must be a whole number from 1 to ${DAYS_MAX}, found "${days}"`)
  return { kind: 'tls', hosts, directory: given.get('out')?.[0] ?? SELF_SIGNED.directory, days: Number(days) }
}

/** A host as a certificate lists it, or undefined if it is none. A name may begin with `*.`. */
function certifiable(host: string): string | undefined {
  if (isIP(host) === 6) return host.includes('%') ? undefined : new URL(`http://[${host}]`).hostname.slice(1, -1)
  if (isIP(host) === 4) return host
  const name = /[/?#\\]/.test(host) ? '' : domainToASCII(host)
  return name.length <= 253 && isIP(name) === 0 && /^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name) ? name : undefined
}

function hostsOfThisMachine(): string[] {
  const addresses = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .filter(({ internal, scopeid = 0 }) => !internal && scopeid === 0)
  return [...addresses.map(({ address }) => address), hostname()].flatMap((host) => certifiable(host) ?? [])
}

/**
 * Writes `key.pem`, which only its owner may read, and `cert.pem`.
 * @returns what to do with them
 * @throws {Error} if one of them exists or cannot be written; neither is changed then
 */
export async function writeSelfSigned({ hosts: given, directory, days }: TlsCommand): Promise<string> {
  const [certPath, keyPath] = [resolve(directory, 'cert.pem'), resolve(directory, 'key.pem')]
  const existing = [keyPath, certPath].find((path) => lstatSync(path, { throwIfNoEntry: false }) !== undefined)
  if (existing !== undefined)
    throw new Error(
      `${existing} exists, and is never overwritten; choose another directory, such as --out ${join(directory, 'next')}`
    )
  const hosts = [...new Set([...(given.length > 0 ? given : hostsOfThisMachine()), ...LOOPBACK_HOSTS])]
  const { cert, key, lastDay } = await selfSigned(hosts, days)
  // Everybody may read the certificate, but whoever can replace it chooses what clients trust.
  mkdirSync(directory, { recursive: true, mode: 0o755 })
  writeFileSync(keyPath, key, { flag: 'wx', mode: PRIVATE_FILE_MODE })
  try {
    writeFileSync(certPath, cert, { flag: 'wx', mode: 0o644 })
  } catch (error) {
    rmSync(keyPath)
    throw error
  }
  return instructions(certPath, keyPath, hosts, lastDay)
}

function instructions(certPath: string, keyPath: string, hosts: readonly string[], lastDay: string): string {
  const inYaml = (path: string): string => (/^[\w./-]+$/.test(path) ? path : JSON.stringify(path))
  const cert = shellText(certPath)
  const host = hosts.find((each) => !each.startsWith('*')) ?? 'localhost'
  const port = SETTINGS['network.port'].default
  const url = `https://${host.includes(':') ? `[${host}]` : host}:${port}`
  return `Made a certificate for ${hosts.join(', ')}, valid until ${lastDay}.

Copy both files to each node, and add to config.yaml:

network:
  tls:
    cert: ${inYaml(certPath)}
    key: ${inYaml(keyPath)}

Clients get cert.pem, never key.pem, and trust it like this:

  curl --cacert ${cert} ${url}/readyz
  redis-cli --tls --cacert ${cert} -h ${host} -p ${port} ping
  export NODE_EXTRA_CA_CERTS=${cert}     # for Node.js, and so for: gokeydb members ${url}
`
}
