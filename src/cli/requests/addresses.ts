import { endpointText, orElse } from '../../base/index.ts'
import type { Endpoint } from '../../base/index.ts'
import { ClusterBinding, createSender } from '../../client/http/index.ts'
import { cleanText, parseConfig, readTextFile, SETTINGS, show } from '../../config/index.ts'
import { isLoopbackHost } from '../../net/sockets/index.ts'
import type { ArgumentReader, Environment } from '../parsing/argument-reader.ts'
import type { Flag, Flags } from '../parsing/flag.ts'
import { splitList } from '../parsing/argument-reader.ts'
import type { KeyOverride } from '../../config/index.ts'

/** The configuration file that `npm start` uses. */
const CONFIG_FILE = 'config.yaml'
const PORT_VARIABLE = 'GOKEYDB_NETWORK_PORT'

export const URL_VARIABLE = 'GOKEYDB_URL'
/** The address to query if none is given. It consists of the defaults of `network.bind_ip` and `network.port`. */
const ADDRESS_DEFAULT = `${SETTINGS['network.bind_ip'].default}:${SETTINGS['network.port'].default}`
/** If several nodes are given, one that does not respond within this many ms is skipped. */
const PROBE_MS_MAX = 1000

const DATA_FLAG: Flag = {
  value: 'DIR',
  help: "for a node on another machine: a member's data directory, whose key makes you an administrator; or set GOKEYDB_DATA or GOKEYDB_TOKEN"
}

/** The flags of a command that talks to one node. `readNodes` reads them. */
export const ONE_NODE_FLAGS = {
  url: {
    value: 'HOST:PORT',
    repeatable: true,
    variable: URL_VARIABLE,
    help: `the HTTP address of the node to contact, instead of the argument; of several, the first that responds (${ADDRESS_DEFAULT})`
  },
  data: DATA_FLAG
} as const satisfies Flags

/** The flags of a command that fails over between nodes. `readUrls` reads them. */
export const ANY_NODE_FLAGS = {
  url: {
    ...ONE_NODE_FLAGS.url,
    help: `a node to contact; repeatable, or with commas: if one fails, the next is tried (the nodes that ./${CONFIG_FILE} has on the loopback address, or else ${ADDRESS_DEFAULT})`
  },
  data: DATA_FLAG
} as const satisfies Flags

/** Appended to the message of a `GoKeyDbError` if the address may be wrong. */
export const ADDRESS_ADVICE = `; give the HTTP address of a running node with --url or ${URL_VARIABLE}`

/** Matches a URL or HOST:PORT. The port needs four digits, so that a time of day in a file name does not match. */
export const looksLikeAddress = (word: string): boolean => /^https?:\/\/|^([\w.-]+|\[[\da-f:]+]):\d{4,5}$/i.test(word)
/** Like `looksLikeAddress`, also for a port alone. */
export const looksLikeNode = (word: string): boolean => looksLikeAddress(word) || /^\d{4,5}$/.test(word)
export const URL_ADVICE = 'name the node to contact with --url'

/**
 * Turns `HOST:PORT`, `PORT` or a URL into `http://HOST:PORT`; `https://` is kept. Returns undefined if the address is
 * none of these.
 */
export function nodeUrl(address = ADDRESS_DEFAULT): string | undefined {
  const endpoint = /^\d+$/.test(address) ? `127.0.0.1:${address}` : address
  const url = URL.parse(endpoint.includes('://') ? endpoint : `http://${endpoint}`)
  const isValid = url !== null && /^https?:$/.test(url.protocol) && url.hostname !== '' && url.pathname === '/'
  return isValid ? url.origin : undefined
}

/** The nodes that `--url` or `GOKEYDB_URL` names. */
export function readUrls(args: ArgumentReader): string[] {
  const source = args.has('url') ? '--url' : URL_VARIABLE
  const addresses = splitList(args.has('url') ? args.texts('url').join() : (args.variable(URL_VARIABLE) ?? ''))
  if (args.has('url') && addresses.length === 0) args.reject(source, 'names no node')
  return addresses.flatMap(
    (address) =>
      nodeUrl(address) ??
      args.reject(source, `${show(address)} is not an HTTP address; write HOST:PORT, PORT or http://HOST:PORT`) ??
      []
  )
}

/**
 * The URLs of the nodes to contact, for a command with an optional `[HOST:PORT]` argument: that argument, or else
 * `--url`, `GOKEYDB_URL`, or this machine. There is at least one.
 * @param words the positional arguments, starting with the address
 * @param tooMany the error message for each argument after the address
 */
export function readNodes(
  args: ArgumentReader,
  words = args.words,
  tooMany = `"${args.command}" takes one address`
): string[] {
  const [address, ...extra] = words
  for (const word of extra) args.reject(word, tooMany)
  if (address === undefined) {
    const urls = readUrls(args)
    return urls.length > 0 ? urls : [nodeUrl(localPort(args.env))!]
  }
  if (args.has('url')) args.reject('--url', 'the node is also named by an argument; keep one')
  return [
    nodeUrl(address) ?? args.reject(address, 'not an HTTP address; write HOST:PORT, PORT or http://HOST:PORT') ?? ''
  ]
}

/**
 * Returns the first of `urls` whose node responds, and belongs to the cluster to which they lead. If none responds,
 * returns the first URL, so that the command fails there with an explanation. Choosing before the command begins
 * ensures that no change is ever sent twice.
 * @throws {GoKeyDbError} if they lead to several clusters, and none has most of them
 */
export async function findResponsiveNode(urls: readonly string[]): Promise<string> {
  if (urls.length === 1) return urls[0]!
  const sender = createSender({})
  try {
    return (await new ClusterBinding().choose([...new Set(urls)], sender, PROBE_MS_MAX)) ?? urls[0]!
  } finally {
    sender.close()
  }
}

/** The local node's port from the environment. Undefined if it is unset or 0 (any free port). */
function localPort(env: Environment): string | undefined {
  const port = Number(cleanText(env[PORT_VARIABLE] ?? ''))
  return Number.isInteger(port) && port > 0 && port <= 65_535 ? String(port) : undefined
}

/**
 * The URLs of the cluster on this machine: the nodes that a `config.yaml` in the working directory places on the
 * loopback address, or else the default address. `GOKEYDB_NETWORK_PORT` overrides the base port in both cases.
 * Neighbouring ports are not probed, because a write must not reach another program or cluster.
 */
export function localUrls(
  readFile = (): string => readTextFile(CONFIG_FILE),
  env: Environment = process.env
): string[] {
  const port = localPort(env)
  const overrides: KeyOverride[] =
    port === undefined ? [] : [{ key: 'network.port', source: PORT_VARIABLE, rank: 1, texts: [port] }]
  const text = orElse(undefined, readFile)
  const parsed = text === undefined ? undefined : parseConfig(text, CONFIG_FILE, overrides)
  // An invalid file is ignored, because it may belong to another program.
  const listed = (parsed?.ok === true ? parsed.config.nodes : [])
    .filter(({ host, httpPort }) => isLoopbackHost(host) && httpPort !== 0)
    .map(({ host, httpPort }) => `http://${endpointText({ host, port: httpPort })}`)
  return listed.length > 0 ? listed : [nodeUrl(port)!]
}

/** The host and port of a multiaddr such as `/ip4/10.0.0.1/tcp/9080`. */
export function parseEndpoint(multiaddr: string): Endpoint {
  const [, , host = '', , port = '0'] = multiaddr.split('/')
  return { host, port: Number(port) }
}

/** A multiaddr as `HOST:PORT`, the form that `--join` accepts. */
export const addressText = (multiaddr: string): string => endpointText(parseEndpoint(multiaddr))
