import { lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { join, resolve } from 'node:path'
import { domainToASCII } from 'node:url'
import { endpointText, PRIVATE_FILE_MODE } from '../../base/index.ts'
import { SETTINGS } from '../../config/index.ts'
import { createSelfSigned } from '../../net/certificates/index.ts'
import { quoteForShell } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'

export interface SelfSignedRequest {
  /** Names and addresses by which clients reach the nodes. If empty, those of this machine. */
  readonly hosts: readonly string[]
  readonly directory: string
  readonly days: number
}

/**
 * The default directory and validity of a self-signed certificate. Apple's systems reject certificates that are valid
 * for more than 825 days.
 */
const SELF_SIGNED = { directory: './tls', days: 730 } as const
const DAYS_MAX = 36_500
const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1']

export const tlsCommand = defineCommand({
  usage: 'tls self-signed',
  summary: 'makes a key and a certificate, for TLS in a private network',
  details: `  gokeydb tls self-signed --host 10.0.0.1 --host 10.0.0.2 --host db.example.org

One pair serves all nodes if it names them all; localhost is always named. No file is overwritten.
It prints the lines for config.yaml, and how clients trust the certificate. See docs/how-to/tls.md.`,
  words: ['self-signed'],
  flags: {
    host: {
      value: 'NAME_OR_IP',
      repeatable: true,
      help: 'a name or address by which clients reach a node; repeatable (those of this machine)'
    },
    out: { value: 'DIR', help: `where cert.pem and key.pem are written (${SELF_SIGNED.directory})` },
    days: { value: 'COUNT', help: `for how many days the certificate is valid (${SELF_SIGNED.days})` }
  },
  parse(args): SelfSignedRequest {
    if (args.words.length !== 1 || args.words[0] !== 'self-signed')
      args.reject('tls', 'is written: gokeydb tls self-signed [--host NAME_OR_IP]… [--out DIR] [--days COUNT]')
    const expected = 'must be one host name or IP address, without a scheme or port'
    const reject = (host: string): undefined =>
      args.reject('--host', `${expected}, found "${host}"; repeat --host for more`)
    const hosts = args.texts('host').flatMap((host) => normalizeHost(host) ?? reject(host) ?? [])
    const directory = args.texts('out')[0] ?? SELF_SIGNED.directory
    return { hosts, directory, days: args.integer('days', 1, DAYS_MAX) ?? SELF_SIGNED.days }
  },
  run: writeSelfSigned
})

/** Normalizes a host name or IP address for a certificate; undefined if invalid. Allows a leading `*.`. */
function normalizeHost(host: string): string | undefined {
  if (isIP(host) === 6) return host.includes('%') ? undefined : new URL(`http://[${host}]`).hostname.slice(1, -1)
  if (isIP(host) === 4) return host
  const name = /[/?#\\]/.test(host) ? '' : domainToASCII(host)
  return name.length <= 253 && isIP(name) === 0 && /^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name) ? name : undefined
}

function hostsOfThisMachine(): string[] {
  const addresses = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .filter(({ internal, scopeid = 0 }) => !internal && scopeid === 0)
  return [...addresses.map(({ address }) => address), hostname()].flatMap((host) => normalizeHost(host) ?? [])
}

/**
 * Writes `key.pem`, which only its owner may read, and `cert.pem`.
 * @returns instructions for the user
 * @throws {Error} if one of them exists or cannot be written; neither is changed then
 */
export async function writeSelfSigned({ hosts: given, directory, days }: SelfSignedRequest): Promise<string> {
  const [certPath, keyPath] = [resolve(directory, 'cert.pem'), resolve(directory, 'key.pem')]
  const existing = [keyPath, certPath].find((path) => lstatSync(path, { throwIfNoEntry: false }) !== undefined)
  if (existing !== undefined)
    throw new Error(
      `${existing} exists, and is never overwritten; choose another directory, such as --out ${join(directory, 'next')}`
    )
  const hosts = [...new Set([...(given.length > 0 ? given : hostsOfThisMachine()), ...LOOPBACK_HOSTS])]
  const { cert, key, lastDay } = await createSelfSigned(hosts, days)
  // The directory is world-readable, but only its owner may write: replacing the certificate changes what clients
  // trust.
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
  const cert = quoteForShell(certPath)
  const host = hosts.find((each) => !each.startsWith('*')) ?? 'localhost'
  const port = SETTINGS['network.port'].default
  const url = `https://${endpointText({ host, port })}`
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
