import { isIP } from 'node:net'
import * as v from 'valibot'
import { isNodeName, MIB, validatePartitionCount, toNodeName } from '../base/index.js'
import type { NodeName, PartitionSetting } from '../base/index.js'
import { MEMORY_BYTES_MIN } from '../ports/index.js'
import { MAP_MEMBER_COUNT_MAX, MULTIADDR_COUNT_MAX, PARTITION_REPLICA_COUNT_MAX } from '../../protocols/index.js'
import { hostAddress, isWildcard, parsePeerAddress, parseTcpAddress } from './multiaddr.js'
import type { TcpAddress } from './multiaddr.js'

/** The validation rule for a single value. Its error message is shown as "<key> <message>, found …". */
export type ValueSchema<Value> = v.GenericSchema<unknown, Value>

/** Maximum number of replicas of one partition, including the master's. Each write waits for a majority of them. */
export const REPLICAS_MAX = PARTITION_REPLICA_COUNT_MAX
/** Maximum number of nodes in a configuration file. The cluster map cannot hold more. */
export const NODES_MAX = MAP_MEMBER_COUNT_MAX
/** Maximum number of items in one list, such as a node's listen, announce or join addresses. */
export const LIST_ITEMS_MAX = MULTIADDR_COUNT_MAX
const TEXT_SIZE_MAX = 4096
export const SECRET_SIZE_MAX = 1024

export function integerSchema(min: number, max: number): ValueSchema<number> {
  const message = `must be an integer from ${min} to ${max}`
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}

/** Milliseconds per unit. */
const DURATION_UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000 }

/** A time with its unit (`3s`, `500ms`, `2m`), or 0 if `allowsZero`; the value is in milliseconds. */
export function durationMs(maxMinutes: number, allowsZero = true): ValueSchema<number> {
  const range = allowsZero ? `up to ${maxMinutes}m, or 0` : `from 1ms to ${maxMinutes}m`
  const message = `must be an integer with its unit, such as 3s or 500ms, ${range}`
  return v.pipe(
    v.union([v.string(), v.number()], message),
    v.rawTransform(({ dataset, addIssue, NEVER }) => {
      const [, count = '', unit = ''] = /^(\d{1,9}) ?(ms|s|m)$/.exec(String(dataset.value)) ?? []
      const ms = String(dataset.value) === '0' ? 0 : Number(count) * (DURATION_UNITS[unit] ?? NaN)
      if (ms <= maxMinutes * 60_000 && (allowsZero || ms > 0)) return ms
      addIssue({ message })
      return NEVER
    })
  )
}

/** The minimum memory that a node needs, formatted as a user would write it in the configuration. */
export const MEMORY_MIN_TEXT = `${MEMORY_BYTES_MIN / MIB}MiB`
const MEMORY_MESSAGE = `must be a size of at least ${MEMORY_MIN_TEXT} with its unit, such as 256MiB or 2GiB, or "unlimited"`

/**
 * A memory limit in bytes, or Infinity. `256m` and `256Mi` mean 256 MiB, as they do for Docker and Kubernetes; `256MB`
 * means 256 million bytes.
 */
export const memorySchema: ValueSchema<number> = v.pipe(
  v.string(MEMORY_MESSAGE),
  v.rawTransform(({ dataset, addIssue, NEVER }) => {
    if (dataset.value === 'unlimited') return Infinity
    const [, count, prefix, suffix] =
      /^(\d{1,9}(?:\.\d{1,3})?) ?([mg])(ib|i|b)?$/.exec(dataset.value.toLowerCase()) ?? []
    const bytes = Math.floor(Number(count) * (suffix === 'b' ? 1000 : 1024) ** (prefix === 'g' ? 3 : 2))
    if (bytes >= MEMORY_BYTES_MIN) return bytes
    addIssue({ message: MEMORY_MESSAGE })
    return NEVER
  })
)

export const portSchema = integerSchema(0, 65535)

export const partitionsSchema: ValueSchema<PartitionSetting> = v.custom<PartitionSetting>(
  (value) => value === 'auto' || (typeof value === 'number' && validatePartitionCount(value) === undefined),
  ({ input }) =>
    typeof input === 'number' ? (validatePartitionCount(input) ?? '') : `${validatePartitionCount(NaN)}, or auto`
)

export const textSchema: ValueSchema<string> = v.pipe(
  v.string('must be text'),
  v.check(
    (text) => text.length >= 1 && text.length <= TEXT_SIZE_MAX && !text.includes('\0'),
    `must be text of 1 to ${TEXT_SIZE_MAX} characters`
  )
)

export const secretSchema: ValueSchema<string> = v.pipe(
  v.string('must be text (quote it)'),
  v.check(
    (text) => text.length >= 1 && text.length <= SECRET_SIZE_MAX,
    `must be text of 1 to ${SECRET_SIZE_MAX} characters`
  )
)

export const booleanSchema: ValueSchema<boolean> = v.boolean('must be true or false')

const NAME_MESSAGE = 'must be a name of 1 to 64 letters, digits, ".", "_" or "-", beginning with a letter or digit'

export const nodeNameSchema: ValueSchema<NodeName> = v.pipe(
  v.string(NAME_MESSAGE),
  v.check(isNodeName, NAME_MESSAGE),
  v.transform(toNodeName)
)

/** The name of a cluster or a zone. */
export const nameSchema: ValueSchema<string> = v.pipe(v.string(NAME_MESSAGE), v.check(isNodeName, NAME_MESSAGE))

const IP_MESSAGE = 'must be an IP address of this machine, or 0.0.0.0 for all of them'

export const bindIpSchema: ValueSchema<string> = v.pipe(
  v.string(IP_MESSAGE),
  v.check((text) => isIP(text) !== 0 && !text.includes('%'), IP_MESSAGE)
)

const HOST_MESSAGE = 'must be an IP address, a host name without a port, or a multiaddr such as /ip4/10.0.0.4/tcp/9080'

/** The machine that a node runs on: an address without a port, or a multiaddr with or without one. */
export const hostSchema: ValueSchema<TcpAddress> = v.pipe(
  v.string(HOST_MESSAGE),
  v.rawTransform(({ dataset, addIssue, NEVER }) => {
    const text = dataset.value
    const parsed = text.startsWith('/') ? parseTcpAddress(text) : undefined
    if (parsed?.ok === false) {
      addIssue({ message: `${HOST_MESSAGE}; it ${parsed.reason}` })
      return NEVER
    }
    const address = parsed?.address ?? hostAddress(text)
    if (address !== undefined && address.port !== 0) return address
    addIssue({ message: address === undefined ? HOST_MESSAGE : 'must name a port that others can dial, not 0' })
    return NEVER
  })
)

const CLIENT_ADDRESS_MESSAGE =
  'must be the HOST:PORT that clients connect to, such as db1.example.org:8080 or [::1]:8080'
/** The maximum length of `network.client_address`. It leaves room for the scheme in the URL that a member announces. */
const CLIENT_ADDRESS_SIZE_MAX = 240

/** Parses `HOST:PORT`. An IPv6 address has no brackets in `host`. */
export const clientAddressSchema: ValueSchema<{ readonly host: string; readonly port: number }> = v.pipe(
  v.string(CLIENT_ADDRESS_MESSAGE),
  v.rawTransform(({ dataset: { value }, addIssue, NEVER }) => {
    const parsed = value.startsWith('/') || value.length > CLIENT_ADDRESS_SIZE_MAX ? undefined : parsePeerAddress(value)
    const { host = '', port = 0 } = parsed?.ok === true ? parsed.address : {}
    if (port !== 0 && !isWildcard(host)) return { host, port }
    addIssue({ message: CLIENT_ADDRESS_MESSAGE })
    return NEVER
  })
)

const ORIGIN_MESSAGE =
  'must be the origin of web pages, such as https://shop.example or http://localhost:3000, or "*" for all'

/**
 * The origin of a web page, as browsers write it in the `Origin` header: scheme, host and port, without a path. A "*"
 * within a host is rejected, because it would not work as a wildcard.
 */
export const originSchema: ValueSchema<string> = v.pipe(
  v.string(ORIGIN_MESSAGE),
  v.check((text) => text === '*' || parseWebOrigin(text) === text.toLowerCase(), ORIGIN_MESSAGE),
  v.transform((text) => text.toLowerCase())
)

function parseWebOrigin(text: string): string | undefined {
  if (!URL.canParse(text) || text.includes('*')) return undefined
  const { protocol, host, origin } = new URL(text)
  // `URL.origin` is "null" for an app's own scheme, such as capacitor://localhost or tauri://localhost, so that origin
  // is built by hand.
  return host === '' ? undefined : origin === 'null' ? `${protocol}//${host}` : origin
}

/** What a multiaddr (a libp2p address) is used for. This determines which parts are allowed in it. */
export type MultiaddrUse = 'listen' | 'join' | 'announce'

const EXAMPLES: Record<MultiaddrUse, string> = {
  listen: 'must be a multiaddr such as /ip4/0.0.0.0/tcp/9080',
  join: 'must be HOST:PORT of a peer port, such as 10.0.0.4:9080, or a multiaddr such as /ip4/10.0.0.4/tcp/9080/p2p/ID',
  announce: 'must be a multiaddr such as /ip4/203.0.113.7/tcp/9080 or /dns4/db.example.org/tcp/9080'
}

export function multiaddrSchema(use: MultiaddrUse): ValueSchema<TcpAddress> {
  return v.pipe(
    v.string(EXAMPLES[use]),
    v.rawTransform(({ dataset, addIssue, NEVER }) => {
      const parsed = (use === 'join' ? parsePeerAddress : parseTcpAddress)(dataset.value)
      const reason = parsed.ok ? validateAddressUse(parsed.address, use) : parsed.reason
      if (parsed.ok && reason === undefined) return parsed.address
      addIssue({ message: `${EXAMPLES[use]}; it ${reason ?? ''}` })
      return NEVER
    })
  )
}

/**
 * Why a well-formed address is not allowed for this `use` (listening, joining or announcing), or undefined if it is.
 */
function validateAddressUse({ protocol, port, peer }: TcpAddress, use: MultiaddrUse): string | undefined {
  if (port === undefined && protocol !== 'dnsaddr') return 'has no /tcp/PORT'
  if (use === 'listen' && protocol.startsWith('dns')) return 'names a host; a node listens at an IP address'
  if (use !== 'listen' && port === 0) return 'has port 0, which cannot be dialled'
  if (use !== 'join' && peer !== undefined) return 'ends in /p2p/ID, which each node adds by itself'
  return undefined
}
