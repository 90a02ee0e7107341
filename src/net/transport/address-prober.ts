import { connect } from 'node:net'
import type { Socket } from 'node:net'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import type { Endpoint } from '../../base/index.ts'
import { sharedLookup } from './names.ts'

/** Host and port of a TCP address. Undefined if it is another kind of address, or leads through a relay. */
function endpointOf(address: Libp2pMultiaddr): Endpoint | undefined {
  const [host, transport, ...rest] = address.getComponents()
  if (
    host?.value === undefined ||
    transport?.name !== 'tcp' ||
    !/^(ip4|ip6|dns4|dns6|dns)$/.test(host.name) ||
    rest.some(({ name }) => name !== 'p2p')
  )
    return undefined
  return { host: host.value, port: Number(transport.value) }
}

/**
 * Finds out which of a machine's addresses can be reached from here. A machine in several networks announces all its
 * addresses, but other machines cannot reach most of them. Trying them one after the other would take seconds for each.
 * So all addresses are tried in parallel, and each one that accepts a connection is returned at once.
 */
export class AddressProber {
  readonly #sockets = new Set<Socket>()
  readonly #found: Libp2pMultiaddr[] = []
  readonly #onReachable: () => void
  #wake: () => void = () => {}
  readonly errors: Error[] = []

  constructor(addresses: readonly Libp2pMultiaddr[], onReachable: () => void) {
    this.#onReachable = onReachable
    for (const address of addresses) {
      const endpoint = endpointOf(address)
      // A plain TCP connection cannot test this address, so `next` returns it untested.
      if (endpoint === undefined) this.#found.push(address)
      else this.#tryAddress(address, endpoint)
    }
  }

  #tryAddress(address: Libp2pMultiaddr, endpoint: Endpoint): void {
    const socket = connect({ ...endpoint, lookup: sharedLookup })
    this.#sockets.add(socket)
    socket.on('connect', () => {
      this.#found.push(address)
      socket.destroy()
      this.#onReachable()
    })
    socket.on('error', (error) => {
      this.errors.push(error)
    })
    socket.on('close', () => {
      this.#sockets.delete(socket)
      this.#wake()
    })
  }

  /** Waits for the next reachable address. Resolves to undefined once no address is left, or after `end`. */
  async next(): Promise<Libp2pMultiaddr | undefined> {
    while (this.#found.length === 0 && this.#sockets.size > 0)
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    return this.#found.shift()
  }

  end(): void {
    this.#found.length = 0
    for (const socket of this.#sockets) socket.destroy()
  }
}
