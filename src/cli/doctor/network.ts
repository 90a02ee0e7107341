import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { endpointText, isLoopbackMultiaddr, messageOf } from '../../base/index.ts'
import type { Endpoint } from '../../base/index.ts'
import { dialableIp } from '../../config/index.ts'
import { formatList } from '../../health/index.ts'
import { parseEndpoint, addressText } from '../requests/addresses.ts'
import { createDiagnosisFactories } from './diagnosis.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { Machine } from './machine.ts'
import type { StartSettings } from '../start/resolve-start.ts'

const ports = createDiagnosisFactories('ports')
const reach = createDiagnosisFactories('reachability')

const NAME_ADVICE = 'Correct the name, or add it to DNS.'
const DIAL_MS_MAX = 3000
/** At most this many other nodes are dialled. */
export const DIALS_MAX = 64

/**
 * The outcome of a TCP connection attempt. `refused`: the machine is there, and nothing listens. `unnamed`: the host
 * name is not known.
 */
export type DialResult = 'open' | 'refused' | 'unnamed' | 'silent'

/** Opens a TCP connection, and closes it again. */
export async function dial(endpoint: Endpoint): Promise<DialResult> {
  const socket = connect({ ...endpoint, signal: AbortSignal.timeout(DIAL_MS_MAX) })
  try {
    await once(socket, 'connect')
    return 'open'
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException
    return code === 'ECONNREFUSED' ? 'refused' : ['ENOTFOUND', 'EAI_AGAIN'].includes(code) ? 'unnamed' : 'silent'
  } finally {
    socket.destroy()
  }
}

/** Listens at an address for a moment. @returns the system's code if that fails */
async function tryListening(endpoint: Endpoint): Promise<string | undefined> {
  const server = createServer((socket) => socket.destroy())
  try {
    await once(server.listen(endpoint), 'listening')
    await once(server.close(), 'close')
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? messageOf(error)
  }
}

/** Checks whether a node that is not running yet could listen on its ports. */
export async function* diagnosePorts(settings: StartSettings): AsyncIterable<Diagnosis> {
  const { httpHost, httpPort, redisPort, redisClusterPort, listen } = settings
  const wanted = [
    ...[
      { purpose: 'clients', flag: '--port', port: httpPort },
      { purpose: 'Redis clients', flag: '--redis-port', port: redisPort },
      { purpose: 'Redis Cluster clients', flag: '--redis-cluster-port', port: redisClusterPort }
    ].flatMap(({ port, ...use }) => (port === undefined ? [] : { ...use, host: httpHost, port })),
    ...listen.map((multiaddr) => ({ purpose: 'other nodes', flag: '--listen', ...parseEndpoint(multiaddr) }))
  ]
  const ifNode = `If that is the node to examine, run "gokeydb doctor ${endpointText({ host: dialableIp(httpHost), port: httpPort })}".`
  for (const { purpose, flag, host, port } of wanted) {
    const code = await tryListening({ host, port })
    const at = `${endpointText({ host, port })}, for ${purpose},`
    if (code === undefined) yield ports.ok('port', `${at} is free.`)
    else if (code === 'EADDRINUSE')
      yield ports.critical(
        'port_in_use',
        `${at} is used by another process.`,
        `${ifNode} If not, stop that process ("ss -ltnp" names it), or choose another port with ${flag}.`
      )
    else if (code === 'EACCES')
      yield ports.critical(
        'port_forbidden',
        `${at} is not allowed to this user.`,
        `Choose a port above 1023 with ${flag}.`
      )
    else
      yield ports.critical(
        'address_foreign',
        `${at} is not an address of this machine (${code}).`,
        "Run this on the node's own machine, or correct network.hosts or --bind. Behind NAT, use --bind 0.0.0.0 and --announce."
      )
  }
}

/**
 * Checks, before a node starts, whether it can reach the other nodes, whether it has the same cluster secret, and
 * whether they can dial its addresses.
 */
export async function* diagnoseReachability(settings: StartSettings, machine: Machine): AsyncIterable<Diagnosis> {
  const { name, nodes, listen, announce } = settings
  const join = yield* resolveSources(settings, machine)
  const others = [
    ...nodes.filter((node) => node.name !== name),
    ...join.map((multiaddr) => ({ name: undefined, multiaddr }))
  ].filter(({ multiaddr }) => parseEndpoint(multiaddr).port > 0)
  if (others.length === 0) {
    const hasLookups = settings.hasMdns || settings.join.some(isName)
    if (!hasLookups) yield reach.ok('alone', 'No other node is named, so there is none to reach.')
    return
  }
  const peers = others
    .slice(0, DIALS_MAX)
    .map(({ name, multiaddr }) => ({
      multiaddr,
      label: name === undefined ? addressText(multiaddr) : `${name} (${addressText(multiaddr)})`
    }))
  const results = await Promise.all(peers.map(({ multiaddr }) => dial(parseEndpoint(multiaddr))))
  const { open, refused, unnamed, silent } = Object.groupBy(peers, (_, at) => results[at]!)
  if (open) yield* diagnoseHandshakes(open, settings, machine)
  // Warns that no peer is listening, unless a configuration file lists the nodes. Listed nodes may start in any order,
  // but any other node needs a running peer to join.
  if (refused && nodes.length === 0 && !open)
    yield reach.warning(
      'peers_down',
      `No node listens at ${listPeers(refused)}.`,
      'Start that node first, or correct --join: it needs the port for nodes, not the HTTP port.'
    )
  else if (refused) yield reach.skipped('peers_not_started', `Not started yet: ${listPeers(refused)}.`)
  if (unnamed)
    yield reach.warning('peers_unnamed', `The host name is not known for ${listPeers(unnamed)}.`, NAME_ADVICE)
  if (silent)
    yield reach.warning(
      'peers_silent',
      `No response from ${listPeers(silent)}.`,
      'Check that the machines are up, and that firewalls allow those ports.'
    )
  const own = announce.length > 0 ? announce : listen
  const isSpread = others.some(
    ({ multiaddr }) => !isLoopbackMultiaddr(multiaddr) && parseEndpoint(multiaddr).host !== 'localhost'
  )
  if (isSpread && !settings.hasNoReplicas && (listen.every(isLoopbackMultiaddr) || own.every(isLoopbackMultiaddr))) {
    const at = addressText((listen.every(isLoopbackMultiaddr) ? listen : own)[0] ?? '')
    yield reach.critical(
      'loopback_only',
      `Nodes on other machines cannot connect to this one at ${at}.`,
      'Use an address that they reach, with --bind, --listen or --announce.'
    )
  } else {
    yield reach.skipped(
      'reached_by_others',
      'Whether the others reach this node shows only while it runs.',
      'Run this command again then.'
    )
  }
}

type Peer = { readonly multiaddr: string; readonly label: string }

const listPeers = (peers: readonly Peer[]): string => formatList(peers.map(({ label }) => label))
const isName = (multiaddr: string): boolean => multiaddr.startsWith('/dns')

/** Resolves the options `--join` and `--mdns` to peer addresses, and yields a diagnosis for each lookup. */
async function* resolveSources(
  settings: StartSettings,
  machine: Machine
): AsyncGenerator<Diagnosis, readonly string[]> {
  const names = settings.join.filter(isName)
  const listed = (multiaddrs: readonly string[]): string => formatList(multiaddrs.map(addressText))
  const responses = await Promise.all(names.map(async (name) => ({ name, ...(await machine.resolveName(name)) })))
  yield* responses.map(({ name, multiaddrs, error }) => {
    if (error === undefined && multiaddrs.length > 0)
      return reach.ok('name', `${name} resolves to ${listed(multiaddrs)}.`)
    const what = error === undefined ? 'resolves to no address' : `cannot be resolved: ${error}`
    return reach.warning('peers_unnamed', `${name} ${what}.`, NAME_ADVICE)
  })
  // An mDNS error is ignored here, because `diagnoseLan` reports it.
  const onLan = settings.hasMdns ? (await machine.searchLan(settings)).multiaddrs : []
  if (onLan.length > 0) yield reach.ok('mdns_found', `mDNS finds ${listed(onLan)}.`)
  else if (settings.hasMdns) yield reach.skipped('mdns_none', 'mDNS finds no running node with this secret.')
  const direct = settings.join.filter((multiaddr) => !names.includes(multiaddr))
  return [...direct, ...responses.flatMap(({ multiaddrs }) => multiaddrs), ...onLan]
}

/** Tries a peer handshake at each open port, which may belong to another program, or to a node with another secret. */
async function* diagnoseHandshakes(open: Peer[], settings: StartSettings, machine: Machine): AsyncIterable<Diagnosis> {
  const multiaddrs = open.map(({ multiaddr }) => multiaddr)
  const outcomes = await machine.tryHandshakes(multiaddrs, settings)
  const { accepted, wrong_secret: rejecting, unresponsive } = Object.groupBy(open, (_, at) => outcomes[at]!)
  const withSecret = settings.secret === undefined ? '' : ", with this node's secret"
  if (accepted) yield reach.ok('peers', `This machine can connect to ${listPeers(accepted)}${withSecret}.`)
  if (rejecting) {
    const what =
      settings.secret === undefined
        ? `This node has no secret, but one is needed for ${listPeers(rejecting)}.`
        : `This node's secret is rejected by ${listPeers(rejecting)}.`
    yield (accepted ? reach.warning : reach.critical)(
      'secret_rejected',
      what,
      'Give all nodes the same secret. To change it without a stop, follow docs/how-to/secret-rotation.md.'
    )
  }
  if (unresponsive) {
    yield reach.warning(
      'peers_no_handshake',
      `The port is open, but no node responds at ${listPeers(unresponsive)}.`,
      'It must be the port for nodes, not the HTTP port. If it is, that node may be frozen or overloaded.'
    )
  }
}
