import type { Multiaddr, PeerId } from '../../../../src/base/index.js'
import { EventQueue } from '../../../../sim/kernel/event-queue.js'
import { calmLink } from '../../../../sim/network/link-options.js'
import { VirtualNetwork, VirtualTransport } from '../../../../sim/network/virtual-network.js'
import { addressAt, peerOf } from '../../../../sim/world/identities.js'
import { Endpoint } from './harness.js'
import type { TransportWorld } from './harness.js'

/** How long `until` waits for its condition before it fails, in µs of virtual time. */
const LIMIT_US = 120_000_000

/** Transports of the simulator on a network without faults. */
export class VirtualWorld implements TransportWorld {
  readonly nowhere = addressAt(254)
  readonly #events = new EventQueue()
  readonly #network = new VirtualNetwork(this.#events, 'conformance', calmLink)
  readonly #transports = new Map<Endpoint, VirtualTransport>()

  constructor() {
    this.#network.setHomes([]) // all nodes are public, and relay for each other
  }

  async start(): Promise<Endpoint> {
    return this.#start(peerOf(`p${this.#transports.size}`), this.#newAddress())
  }

  async restart(stopped: Endpoint): Promise<Endpoint> {
    return this.#start(stopped.peer, this.#transport(stopped).address as Multiaddr)
  }

  async copy(original: Endpoint): Promise<Endpoint> {
    return this.#start(original.peer, this.#newAddress())
  }

  #newAddress(): Multiaddr {
    return addressAt(this.#transports.size)
  }

  #start(peer: PeerId, address: Multiaddr): Endpoint {
    const endpoint = new Endpoint()
    const transport = new VirtualTransport(this.#network, peer, address, (input) => {
      endpoint.take(input)
    })
    this.#transports.set(endpoint.attach(transport, address), transport)
    return endpoint
  }

  async stop(endpoint: Endpoint): Promise<void> {
    this.#transport(endpoint).kill()
  }

  nameOf(endpoint: Endpoint): Multiaddr {
    const name = `/dns4/${endpoint.peer}/tcp/9080` as Multiaddr
    this.#network.names.records.set(name, () => [this.#transport(endpoint).address as Multiaddr])
    return name
  }

  breakAll(): void {
    for (const { address } of this.#transports.values()) {
      for (const other of this.#transports.values()) this.#network.reset(address, other.address)
    }
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    const endUs = this.#events.nowUs + LIMIT_US
    while (!condition()) {
      // waits for the promises of snapshot streams, which take no virtual time
      while (this.#network.unsettledCount > 0)
        await new Promise((resolve) => {
          setImmediate(resolve)
        })
      if (!this.#events.step(endUs)) throw new Error(`never: ${what}`)
    }
  }

  async end(): Promise<void> {}

  #transport(endpoint: Endpoint): VirtualTransport {
    const transport = this.#transports.get(endpoint)
    if (transport === undefined) throw new Error('the endpoint is of another world')
    return transport
  }
}
