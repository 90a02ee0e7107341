import { isIP } from 'node:net'
import * as v from 'valibot'
import { isNodeName, MIB, parseBoolean, parseDuration, validatePartitionCount, toNodeName } from '../base/index.ts'
import type { NodeName, PartitionSetting } from '../base/index.ts'
import { MEMORY_BYTES_MIN } from '../ports/index.ts'
import { MAP_MEMBER_COUNT_MAX, MULTIADDR_COUNT_MAX, PARTITION_REPLICA_COUNT_MAX } from '../../protocols/index.ts'
import { hostAddress, isWildcard, parsePeerAddress, parseTcpAddress } from './multiaddr.ts'
import type { TcpAddress } from './multiaddr.ts'
import { expandHome } from './written-text.ts'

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

/**
 * A schema for text that `parse` converts. If `parse` returns undefined, the error is `message`. If it returns a string,
 * that string is the error.
 */
const parsedText = <Value extends object | number>(
  message: string,
  parse: (text: string) => Value | string | undefined
): ValueSchema<Value> =>
  v.pipe(
    v.string(message),
    v.rawTransform(({ dataset, addIssue, NEVER }) => {
      const parsed = parse(dataset.value) ?? message
      if (typeof parsed !== 'string') return parsed
      addIssue({ message: parsed })
      return NEVER
    })
  )

/** A duration, in which a bare number means seconds, and 0 needs `allowsZero`. The value is in whole milliseconds. */
export function durationMs(maxMinutes: number, allowsZero = true): ValueSchema<number> {
  const range = allowsZero ? `up to ${maxMinutes}m, or 0` : `from 1ms to ${maxMinutes}m`
  const message = `must be a time such as 3 (seconds), 500ms or 1m, ${range}`
  return v.pipe(
    v.union([v.string(), v.number()], message),
    v.transform((given) => Math.round(parseDuration(String(given), 's') ?? NaN)),
    v.check((ms) => ms <= maxMinutes * 60_000 && (allowsZero || ms > 0), message)
  )
}

/** The minimum memory that a node needs, formatted as a user would write it in the configuration. */
export const MEMORY_MIN_TEXT = `${MEMORY_BYTES_MIN / MIB}MiB`
const MEMORY_MESSAGE = `must be a size of at least ${MEMORY_MIN_TEXT} with its unit, such as 256MiB or 2GiB, or "unlimited"`

/** A size in bytes. `256m` and `256Mi` mean 256 MiB, as they do for Docker and Kubernetes; `256MB` means 256 million. */
function parseSize(text: string): number | undefined {
  const [, count, prefix, suffix] = /^(\d{1,9}(?:\.\d{1,3})?) ?([mg])(ib|i|b)?$/.exec(text.toLowerCase()) ?? []
  if (count === undefined) return undefined
  return Math.floor(Number(count) * (suffix === 'b' ? 1000 : 1024) ** (prefix === 'g' ? 3 : 2))
}

/** A memory limit in bytes, or Infinity. */
export const memorySchema = parsedText<number>(MEMORY_MESSAGE, (text) => {
  const bytes = text.toLowerCase() === 'unlimited' ? Infinity : (parseSize(text) ?? 0)
  return bytes >= MEMORY_BYTES_MIN ? bytes : undefined
})

export const portSchema = integerSchema(0, 65535)

export const partitionsSchema: ValueSchema<PartitionSetting> = v.custom<PartitionSetting>(
  (value) => value === 'auto' || (typeof value === 'number' && validatePartitionCount(value) === undefined),
  ({ input }) =>
    typeof input === 'number' ? (validatePartitionCount(input) ?? '') : `${validatePartitionCount(NaN)}, or auto`
)

export const pathSchema: ValueSchema<string> = v.pipe(
  v.string('must be text'),
  v.check(
    (text) => text.length >= 1 && text.length <= TEXT_SIZE_MAX && !text.includes('\0'),
    `must be text of 1 to ${TEXT_SIZE_MAX} characters`
  ),
  v.transform(expandHome),
  v.regex(
    /^[^~"'“”„‘’](?:.*[^"'“”‘’])?$/s,
    'must not begin with ~USER, nor have a stray or typographic quote at either end; give the full path'
  ),
  v.regex(/^\P{Cc}*$/u, 'must not hold control characters; in double quotes, a backslash begins an escape')
)

const SECRET_EMPTY_MESSAGE = 'is empty; give the secret, or leave the setting out'

export const secretSchema: ValueSchema<string> = v.pipe(
  v.string(({ input }) => (input === null ? SECRET_EMPTY_MESSAGE : 'must be text (quote it)')),
  v.nonEmpty(SECRET_EMPTY_MESSAGE),
  v.check(
    (text) => text.length <= SECRET_SIZE_MAX && !text.includes('\0'),
    `must be text of 1 to ${SECRET_SIZE_MAX} characters`
  )
)

export const booleanSchema: ValueSchema<boolean> = v.pipe(
  v.unknown(),
  v.transform((given) =>
    typeof given === 'string' || typeof given === 'number' ? parseBoolean(String(given)) : given
  ),
  v.boolean('must be true or false')
)

const NAME_MESSAGE = 'must be a name of 1 to 64 letters, digits, ".", "_" or "-", beginning with a letter or digit'

/** The name of a cluster, a zone or a machine. */
export const nameSchema: ValueSchema<string> = v.pipe(
  v.string(({ input }) => (typeof input === 'number' ? 'must be text, so put it in quotes' : NAME_MESSAGE)),
  v.check(isNodeName, NAME_MESSAGE)
)
export const nodeNameSchema: ValueSchema<NodeName> = v.pipe(nameSchema, v.transform(toNodeName))

const IP_MESSAGE = 'must be an IP address of this machine, or 0.0.0.0 for all of them'

export const bindIpSchema: ValueSchema<string> = v.pipe(
  v.string(IP_MESSAGE),
  v.transform((text) => (text.toLowerCase() === 'localhost' ? '127.0.0.1' : text)),
  v.check((text) => isIP(text) !== 0 && !text.includes('%'), IP_MESSAGE)
)

const HOST_MESSAGE = 'must be an IP address, a host name without a port, or a multiaddr such as /ip4/10.0.0.4/tcp/9080'

/** The machine that a node runs on: an address without a port, or a multiaddr with or without one. */
export const hostSchema = parsedText<TcpAddress>(HOST_MESSAGE, (text) => {
  const address = text.startsWith('/') ? parseTcpAddress(text) : hostAddress(text)
  if (typeof address === 'string') return `${HOST_MESSAGE}; it ${address}`
  return address?.port === 0 ? 'must name a port that others can dial, not 0' : address
})

const CLIENT_ADDRESS_MESSAGE =
  'must be the HOST:PORT that clients connect to, such as db1.example.org:8080 or [::1]:8080'
/** The maximum length of `network.client_address`. It leaves room for the scheme in the URL that a member announces. */
const CLIENT_ADDRESS_SIZE_MAX = 240

/** Parses `HOST:PORT`. An IPv6 address has no brackets in `host`. */
export const clientAddressSchema = parsedText(CLIENT_ADDRESS_MESSAGE, (text) => {
  const parsed = text.startsWith('/') || text.length > CLIENT_ADDRESS_SIZE_MAX ? undefined : parsePeerAddress(text)
  const { host = '', port = 0 } = typeof parsed === 'object' ? parsed : {}
  return port !== 0 && !isWildcard(host) ? { host, port } : undefined
})

const ORIGIN_MESSAGE =
  'must be the origin of web pages, such as https://shop.example or http://localhost:3000, or "*" for all'

/**
 * The origin of a web page, as browsers write it in the `Origin` header: scheme, host and port, without a path. A "*"
 * within a host is rejected, because it would not work as a wildcard.
 */
export const originSchema: ValueSchema<string> = v.pipe(
  v.string(ORIGIN_MESSAGE),
  v.transform((text) => text.toLowerCase().replace(/(?<!\*)\/$/, '')),
  v.check((text) => text === '*' || parseWebOrigin(text) === text, ORIGIN_MESSAGE)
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

export const multiaddrSchema = (use: MultiaddrUse): ValueSchema<TcpAddress> =>
  parsedText<TcpAddress>(EXAMPLES[use], (text) => {
    const parsed = (use === 'join' ? parsePeerAddress : parseTcpAddress)(text)
    const reason = typeof parsed === 'string' ? parsed : validateAddressUse(parsed, use)
    return reason === undefined ? parsed : `${EXAMPLES[use]}; it ${reason}`
  })

function validateAddressUse({ protocol, port, peer }: TcpAddress, use: MultiaddrUse): string | undefined {
  if (port === undefined && protocol !== 'dnsaddr') return 'has no /tcp/PORT'
  if (use === 'listen' && protocol.startsWith('dns')) return 'names a host; a node listens at an IP address'
  if (use !== 'listen' && port === 0) return 'has port 0, which cannot be dialled'
  if (use !== 'join' && peer !== undefined) return 'ends in /p2p/ID, which each node adds by itself'
  return undefined
}

/** Reads digits as a number. Here and below, other text is left for the schema to reject. */
export const numberFromText = (text: string): unknown => (/^-?\d{1,15}$/.test(text) ? Number(text) : text)
export const msFromText = (text: string): unknown => parseDuration(text, 'ms') ?? numberFromText(text)
export const bytesFromText = (text: string): unknown => parseSize(text) ?? numberFromText(text)
