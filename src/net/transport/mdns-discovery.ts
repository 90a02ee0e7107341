import { createHash } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { hostname, networkInterfaces } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import type { PeerInfo, Startable } from '@libp2p/interface'
import type { MulticastDNSComponents } from '@libp2p/mdns'
import { multiaddr } from '@multiformats/multiaddr'
import { addressesToTell, isLoopbackMultiaddr, messageOf, withPeer } from '../../base/index.ts'
import type { Multiaddr, PeerId } from '../../base/index.ts'
import { SOURCE_ADDRESSES_MAX } from '../../ports/index.ts'
import type { Resolution } from '../../ports/index.ts'
import type { TransportOptions } from './options.ts'
import { derivePrologue } from './secret.ts'

const GROUP = '224.0.0.251'
const PORT = 5353
/** How long to wait for mDNS responses after a query, in ms. */
const RESPONSE_MS = 400
/**
 * The number of mDNS queries in the first search. There are several because multicast is lossy, and a node that finds
 * nobody in that search may bootstrap a new cluster.
 */
const FIRST_QUERY_COUNT = 3
/**
 * A node sends no query within this many ms of receiving a response. Every node multicasts a response to each query, so
 * this keeps traffic linear in the number of nodes instead of quadratic.
 */
const QUIET_MS = 3000
/** A node is listed for this many ms after its last response. Members query every 10 s, so one response may be lost. */
const LISTED_MS = 25_000
const PEERS_MAX = 256
const PEER_ADDRESSES_MAX = 4
/** The longest timer interval. It disables the mDNS package's periodic queries, leaving only the query at its start. */
const NEVER_MS = 2 ** 31 - 1

const isDirect = (address: string): boolean => /^\/ip[46]\/(?!fe80:)[^/]+\/tcp\/\d+$/.test(address)

const noop = (): void => {}
const silent = { forComponent: () => Object.assign(() => {}, { error: noop, trace: noop }) }

/**
 * The mDNS service name of the nodes that share a secret. It contains 24 bits derived from the secret with scrypt, so
 * it makes guessing the secret no cheaper than the handshake does. If two secrets give the same name, their nodes find
 * each other, but the handshake fails.
 * @param machine the host name, for nodes that listen only on loopback, so that other machines do not find them
 */
function serviceTag(prologue: Uint8Array, machine = ''): string {
  const digest = createHash('sha256').update('gokeydb/mdns/1').update(prologue).update(machine).digest('hex')
  return `_gokeydb-${digest.slice(0, 6)}._udp.local`
}

/**
 * Returns the local address from which mDNS packets are sent, or why they cannot be sent. The mDNS package hides its
 * errors, so this tests the port and route with a socket that sends nothing.
 */
export async function lanRoute(): Promise<{ readonly from: string } | { readonly error: string }> {
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  try {
    await once(socket.bind(PORT), 'listening')
    // Without a network interface, the mDNS package sends through loopback, which needs no route.
    const interfaces = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
    if (interfaces.every(({ internal, family }) => internal || family !== 'IPv4')) return { from: '127.0.0.1' }
    socket.connect(PORT, GROUP)
    await once(socket, 'connect')
    return { from: socket.address().address }
  } catch (error) {
    return {
      error:
        (error as NodeJS.ErrnoException).syscall === 'bind'
          ? `mDNS cannot use UDP port ${PORT} (${messageOf(error)}): stop the program that keeps it to itself`
          : `mDNS has no route: add one with "ip route add ${GROUP} dev CARD"`
    }
  } finally {
    socket.close()
  }
}

/**
 * Uses mDNS to find the nodes on the local network that share this node's cluster secret or fallback secret, and
 * responds to their queries.
 */
export class MdnsDiscovery {
  readonly #secrets: readonly string[]
  #prologues: Uint8Array[] | undefined
  readonly #ownAddresses: () => readonly Multiaddr[]
  readonly #self: PeerId | undefined
  /** The discovered peers by id, the most recently seen last. */
  readonly #discovered = new Map<string, { readonly multiaddrs: readonly Multiaddr[]; readonly atMs: number }>()
  #lastResponseMs = -Infinity
  #services: Startable[] = []
  #search: Promise<Resolution> | undefined
  #isStopped = false

  /** @param self this node's peer id. Undefined for a caller that only queries, and announces no addresses */
  constructor(
    { secret, fallback }: Pick<TransportOptions, 'secret' | 'fallback'>,
    ownAddresses: () => readonly Multiaddr[],
    self?: PeerId
  ) {
    this.#secrets = [secret, fallback?.secret].filter((each) => each !== undefined)
    this.#ownAddresses = ownAddresses
    this.#self = self
  }

  /**
   * Returns the nodes that have responded recently. Never rejects. From the first call on, this node responds to
   * queries too.
   */
  search(): Promise<Resolution> {
    this.#search ??= this.#run()
      .catch((error: unknown) => ({ multiaddrs: [], error: `mDNS failed: ${messageOf(error)}` }))
      .finally(() => {
        this.#search = undefined
      })
    return this.#search
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#stopServices()
  }

  async #run(): Promise<Resolution> {
    const route = await lanRoute()
    const isQuiet = performance.now() - this.#lastResponseMs >= QUIET_MS
    for (let left = this.#services.length === 0 ? FIRST_QUERY_COUNT : Number(isQuiet); left > 0; left--) {
      await this.#query()
      if (!this.#isStopped) await setTimeout(RESPONSE_MS)
    }
    const listed = [...this.#discovered.values()].filter(({ atMs }) => performance.now() - atMs < LISTED_MS)
    return {
      multiaddrs: listed
        .flatMap(({ multiaddrs }) => multiaddrs)
        .sort()
        .slice(0, SOURCE_ADDRESSES_MAX),
      error: 'error' in route ? route.error : undefined
    }
  }

  /**
   * Sends a query by restarting the mDNS package, which offers no other way. The new socket also picks up new network
   * interfaces.
   */
  async #query(): Promise<void> {
    const { mdns } = await import('@libp2p/mdns')
    this.#prologues ??= await Promise.all(this.#secrets.map(derivePrologue))
    await this.#stopServices()
    if (this.#isStopped) return
    const self = this.#self
    const announced = (): Multiaddr[] => addressesToTell(this.#ownAddresses()).filter(isDirect)
    // Nodes that listen only on loopback add their host name to the mDNS service name; all others add nothing. A node
    // that listens nowhere can dial both kinds, so it queries both service names.
    const machines =
      announced().length === 0 ? ['', hostname()] : [announced().every(isLoopbackMultiaddr) ? hostname() : '']
    const getAddresses = (): unknown[] =>
      self === undefined ? [] : announced().map((each) => multiaddr(withPeer(each, self)))
    // The mDNS package needs only these libp2p components.
    const components = { addressManager: { getAddresses }, logger: silent } as unknown as MulticastDNSComponents
    const tags = this.#prologues.flatMap((prologue) => machines.map((machine) => serviceTag(prologue, machine)))
    this.#services = tags.map((tag) => {
      const service = mdns({ serviceTag: tag, interval: NEVER_MS })(components)
      service.addEventListener('peer', ({ detail }) => {
        this.#recordPeer(detail)
      })
      return service as unknown as Startable
    })
    await Promise.all(this.#services.map(async (service) => await service.start()))
  }

  async #stopServices(): Promise<void> {
    await Promise.all(this.#services.splice(0).map(async (service) => await service.stop()))
  }

  #recordPeer({ id, multiaddrs }: PeerInfo): void {
    const peer = id.toString()
    if (peer === this.#self) return
    const direct = multiaddrs.map(String).filter(isDirect).slice(0, PEER_ADDRESSES_MAX)
    this.#lastResponseMs = performance.now()
    this.#discovered.delete(peer)
    this.#discovered.set(peer, {
      multiaddrs: direct.map((each) => `${each}/p2p/${peer}` as Multiaddr),
      atMs: this.#lastResponseMs
    })
    const [oldest = ''] = this.#discovered.keys()
    if (this.#discovered.size > PEERS_MAX) this.#discovered.delete(oldest)
  }
}
