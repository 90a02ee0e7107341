import { isIP } from 'node:net'
import { multiaddr } from '@multiformats/multiaddr'
import { isPeerId, messageOf } from '../base/index.ts'
import type { Multiaddr } from '../base/index.ts'
import { MULTIADDR_SIZE_BYTES_MAX } from '../../protocols/index.ts'
import { isSafeToQuote, show } from './quoting.ts'

/** The parts of a multiaddr (a libp2p address) that GoKeyDB supports: `/ip4/10.0.0.4/tcp/9080/p2p/12D3KooW…`. */
export interface TcpAddress {
  readonly protocol: 'ip4' | 'ip6' | 'dns' | 'dns4' | 'dns6' | 'dnsaddr'
  readonly host: string
  /** With port 0, the system chooses a port. Undefined if the multiaddr ends after the host. */
  readonly port: number | undefined
  /** The peer id after `/p2p/`, or undefined if the address has none. */
  readonly peer: string | undefined
}

/** A string says what is wrong with the address, as a sentence without its subject, e.g. "must begin with /ip4…". */
export type TcpAddressResult = TcpAddress | string

const PROTOCOLS = ['ip4', 'ip6', 'dns', 'dns4', 'dns6'] as const

/** Parses a multiaddr; only TCP over an IP address or a DNS name is supported. */
export function parseTcpAddress(text: string): TcpAddressResult {
  if (text.length > MULTIADDR_SIZE_BYTES_MAX) return `is longer than ${MULTIADDR_SIZE_BYTES_MAX} characters`
  let components
  try {
    components = multiaddr(text).getComponents()
  } catch (error) {
    if (!isSafeToQuote(text)) return 'is malformed' // the library's message quotes a part of the text
    return `is malformed (${messageOf(error)})`
  }
  const [host, tcp, p2p, ...rest] = components
  const protocol = PROTOCOLS.find((known) => known === host?.name)
  if (protocol === undefined || host?.value === undefined) return 'must begin with /ip4, /ip6, /dns, /dns4 or /dns6'
  if (protocol.startsWith('dns') && !isHostName(host.value)) return `names a malformed host (${show(host.value)})`
  const base = { protocol, host: host.value, port: undefined, peer: undefined }
  if (tcp === undefined) return base
  if (tcp.name !== 'tcp') return `has /${tcp.name} after the host where only /tcp is supported`
  const address = { ...base, port: Number(tcp.value) }
  if (p2p === undefined) return address
  if (p2p.name !== 'p2p' || rest.length > 0) return 'may have nothing but /p2p/ID after the port'
  if (p2p.value === undefined || !isPeerId(p2p.value)) return `has a malformed peer id (${show(p2p.value)})`
  return { ...address, peer: p2p.value }
}

/**
 * Like `parseTcpAddress`, and also takes `HOST:PORT`, with an IPv6 address in brackets, and `/dnsaddr/NAME`, whose TXT
 * records have the ports.
 */
export function parsePeerAddress(text: string): TcpAddressResult {
  if (text.startsWith('/dnsaddr/')) {
    const [, host = '', peer] = /^\/dnsaddr\/([^/]+)(?:\/p2p\/([^/]+))?$/.exec(text) ?? []
    return isHostName(host) && (peer === undefined || isPeerId(peer))
      ? { protocol: 'dnsaddr', host, port: undefined, peer }
      : 'must have a host name after /dnsaddr, and then nothing but /p2p/ID'
  }
  if (text.startsWith('/')) return parseTcpAddress(text)
  const [, bracketed, plain, port] = /^(?:\[(.+)]|([^:]+)):(\d+)$/.exec(text) ?? []
  const address = hostAddress(bracketed ?? plain ?? '')
  if (address === undefined) return 'is neither'
  return parseTcpAddress(`/${address.protocol}/${address.host}/tcp/${port}`)
}

/** The canonical text of an address. This is the only place outside the transport that creates a `Multiaddr`. */
export function formatTcpAddress({ protocol, host, port, peer }: TcpAddress): Multiaddr {
  const text = `/${protocol}/${host}${port === undefined ? '' : `/tcp/${port}`}${peer === undefined ? '' : `/p2p/${peer}`}`
  return multiaddr(text).toString() as Multiaddr
}

/** Converts an IP address or a host name to the beginning of a multiaddr. Returns undefined if `host` is neither. */
export function hostAddress(host: string): TcpAddress | undefined {
  const version = isIP(host)
  if (version === 4) return { protocol: 'ip4', host, port: undefined, peer: undefined }
  if (version === 6) return host.includes('%') ? undefined : { protocol: 'ip6', host, port: undefined, peer: undefined }
  return isHostName(host) ? { protocol: 'dns', host: host.toLowerCase(), port: undefined, peer: undefined } : undefined
}

/**
 * A host name consists of labels of letters, digits, `-` and `_`. The last label must not be a number, so that a
 * mistyped IPv4 address is not taken for a name.
 */
function isHostName(text: string): boolean {
  const labels = text.split('.')
  return (
    text.length <= 253 &&
    labels.every((label) => /^[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?$/.test(label)) &&
    !/^\d+$/.test(labels.at(-1) ?? '')
  )
}

export const isWildcard = (ip: string): boolean => ip === '0.0.0.0' || /^[0:]+$/.test(ip)

/** The address at which a process on the same machine reaches a port bound to `ip`. */
export function dialableIp(ip: string): string {
  if (!isWildcard(ip)) return ip
  return isIP(ip) === 6 ? '::1' : '127.0.0.1'
}
