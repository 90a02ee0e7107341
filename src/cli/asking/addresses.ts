import { readFileSync } from 'node:fs'
import { parseConfig } from '../../config/index.js'
import { isLoopbackHost } from '../../net/sockets/index.js'
import type { Environment } from '../start/options.js'
import { nodeUrl } from '../commands/members.js'

/** The file that `npm start` runs. */
const CONFIG_FILE = 'config.yaml'
const PORT_VARIABLE = 'GOKEYDB_NETWORK_PORT'

/** The port that the environment gives to a node on this machine, unless it is 0, which stands for any. */
export function localPort(env: Environment): string | undefined {
  const port = Number(env[PORT_VARIABLE])
  return Number.isInteger(port) && port > 0 && port <= 65_535 ? String(port) : undefined
}

/**
 * The cluster on this machine: the nodes that a `config.yaml` in the working directory places on the loopback address,
 * or else the default address. `GOKEYDB_NETWORK_PORT` moves both, as it moves the nodes.
 * Neighbouring ports are not simply tried, because a write must not reach another program or another cluster.
 */
export function localUrls(
  readFile = (): string => readFileSync(CONFIG_FILE, 'utf8'),
  env: Environment = process.env
): string[] {
  const port = localPort(env)
  const listed = listedUrls(readFile, port)
  return listed.length > 0 ? listed : [nodeUrl(port) as string]
}

function listedUrls(readFile: () => string, port: string | undefined): string[] {
  let text: string
  try {
    text = readFile()
  } catch {
    return []
  }
  const parsed = parseConfig(
    text,
    CONFIG_FILE,
    port === undefined ? [] : [{ key: 'network.port', source: PORT_VARIABLE, rank: 1, texts: [port] }]
  )
  if (!parsed.ok) return [] // many programs have a file of this name
  return parsed.config.nodes
    .filter(({ host, httpPort }) => isLoopbackHost(host) && httpPort !== 0)
    .map(({ host, httpPort }) => `http://${host === '::1' ? '[::1]' : host}:${httpPort}`)
}
