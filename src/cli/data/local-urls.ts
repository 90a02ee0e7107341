import { readFileSync } from 'node:fs'
import { parseConfig } from '../../config/index.js'
import { isLoopbackHost } from '../../sockets/index.js'
import { nodeUrl } from '../members.js'

/** The file that `npm start` runs. */
const CONFIG_FILE = 'config.yaml'

/**
 * The cluster on this machine: the nodes that a `config.yaml` in the working directory places on the loopback address, or else the default address.
 * Neighbouring ports are not simply tried, because a write must not reach another program or another cluster.
 */
export function localUrls (readFile = (): string => readFileSync(CONFIG_FILE, 'utf8')): string[] {
  const listed = listedUrls(readFile)
  return listed.length > 0 ? listed : [nodeUrl(undefined) as string]
}

function listedUrls (readFile: () => string): string[] {
  let text: string
  try {
    text = readFile()
  } catch {
    return []
  }
  const parsed = parseConfig(text, CONFIG_FILE, [])
  if (!parsed.ok) return [] // many programs have a file of this name
  return parsed.config.nodes.filter(({ host, httpPort }) => isLoopbackHost(host) && httpPort !== 0).map(({ host, httpPort }) => `http://${host === '::1' ? '[::1]' : host}:${httpPort}`)
}
