import { randomBytes } from 'node:crypto'
import type { KadDHT, KadDHTComponents } from '@libp2p/kad-dht'
import type { Libp2p, PrivateKey, Transport } from '@libp2p/interface'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { messageOf } from '../../base/index.ts'
import { VERSION } from '../../runtime/version.ts'
import type { NetworkIsolator } from './network-isolator.ts'
import { CircuitRelay } from './circuit-relay.ts'
import type { MemberConnection, RelayComponents } from './circuit-relay.ts'
import { createDht } from './dht.ts'
import { encrypter } from './encrypter.ts'
import type { Prologues } from './encrypter.ts'
import { TransportError } from './errors.ts'
import { HandshakeGuard } from './handshake-guard.ts'
import { withLoopTimeout } from './loop-timeout.ts'
import { muxer } from './muxer.ts'
import { sharedLookup } from './names.ts'
import type { TransportLimits } from './options.ts'
import { limitRecords } from './stored-records.ts'
import type { StoredRecords } from './stored-records.ts'
import { withOverrides } from './with-overrides.ts'

export type Node = Libp2p<{ dht: KadDHT; relay: CircuitRelay; records: StoredRecords }>

export interface NodeOptions {
  readonly privateKey: PrivateKey
  readonly listen: readonly string[]
  /** Bytes derived from the cluster's secret. A Noise handshake succeeds only if both ends use the same bytes. */
  readonly prologues: Prologues
  readonly limits: TransportLimits
  readonly isolator?: NetworkIsolator | undefined
  /** Returns the addresses that identify and the DHT announce. */
  readonly announceFilter: () => Libp2pMultiaddr[]
  /** Called before each dial, including those of the DHT. Returns false to block it. */
  readonly mayDial?: (address: Libp2pMultiaddr) => boolean
  /**
   * Returns the direct connection to a peer if that peer is a member. This node serves as a relay only for such peers,
   * and by default for nobody.
   */
  readonly memberConnection?: MemberConnection
}

/** libp2p passes these options to `net.connect`. */
const DIAL_OPTIONS = { noDelay: true, lookup: sharedLookup }
const CLOSE_TIMEOUT_MS = 500
/**
 * By default, libp2p forgets a peer's addresses an hour after the peer connected, even if the peer is still connected.
 * The DHT would then know no peers. The addresses are only kept in memory, so a restart deletes them anyway.
 */
const ADDRESS_AGE_MS_MAX = 365 * 24 * 3_600_000

/** The type of libp2p's progress event that follows the TCP connection of a dial. */
export const HANDSHAKE_STARTED = 'upgrader:encrypt-outbound-connection'

/** Limits the time until TCP has connected, also for the DHT's dials. libp2p's timeouts include the handshake. */
const withConnectTimeout = (transport: Transport, timeoutMs: number): Transport =>
  withOverrides(transport, {
    dial: (address, options) =>
      withLoopTimeout(
        timeoutMs,
        (signal, restart) =>
          transport.dial(address, {
            ...options,
            signal,
            onProgress: (event) => {
              if (event.type === HANDSHAKE_STARTED) restart(Infinity)
              options.onProgress?.(event)
            }
          }),
        options.signal
      )
  })

/**
 * Creates a libp2p node without starting it, so that protocol handlers can be registered before a peer connects. The
 * options are rebuilt for each call, because `createLibp2p` changes the object that it gets
 * (`docs/internals/measurements.md`, "Options that libp2p changes").
 */
export async function createNode(options: NodeOptions): Promise<Node> {
  const { limits, prologues, memberConnection = () => undefined } = options
  const packages = await import('./libp2p-packages.ts')
  const { createLibp2p, tcp, identify, ping } = packages
  return await createLibp2p({
    start: false,
    privateKey: options.privateKey,
    nodeInfo: { name: 'gokeydb', version: VERSION, userAgent: `gokeydb/${VERSION} ${randomBytes(8).toString('hex')}` }, // `PeerProcessIdentifier` distinguishes processes by the random number
    addresses: { listen: [...options.listen], announceFilter: options.announceFilter },
    transports: [
      (components) => withConnectTimeout(tcp({ dialOpts: DIAL_OPTIONS })(components), limits.addressDialTimeoutMs)
    ],
    connectionGater: { denyDialMultiaddr: (address) => options.mayDial?.(address) === false },
    connectionProtector: () => new HandshakeGuard(options.isolator),
    connectionEncrypters: [encrypter(packages, prologues)],
    streamMuxers: [muxer(packages)],
    connectionManager: {
      maxConnections: limits.connectionsMax,
      inboundConnectionThreshold: limits.inboundPerSecondMax,
      maxIncomingPendingConnections: limits.inboundPendingMax,
      inboundUpgradeTimeout: limits.handshakeTimeoutMs,
      inboundStreamProtocolNegotiationTimeout: limits.handshakeTimeoutMs,
      outboundStreamProtocolNegotiationTimeout: limits.streamOpenTimeoutMs,
      connectionCloseTimeout: CLOSE_TIMEOUT_MS,
      maxParallelDials: limits.dialsMax * 2, // the DHT dials too
      dialTimeout: limits.dialTimeoutMs,
      addressDialTimeout: limits.addressDialTimeoutMs + limits.handshakeTimeoutMs,
      reconnectRetries: 0 // the node decides which peers are redialled
    },
    peerStore: { maxAddressAge: ADDRESS_AGE_MS_MAX },
    connectionMonitor: { enabled: false }, // SWIM decides which peers are alive
    services: {
      identify: identify({ timeout: limits.handshakeTimeoutMs }),
      ping: ping(),
      relay: (components: RelayComponents) => new CircuitRelay(packages, components, limits, memberConnection),
      records: ({ datastore }: Pick<KadDHTComponents, 'datastore'>) => limitRecords(datastore),
      dht: (components: KadDHTComponents) => createDht(packages, components, limits.discoveryIntervalMs)
    }
  })
}

/**
 * Starts the node.
 * @throws {TransportError} if it cannot listen on an address; the message names the address and the reason
 */
export async function startLibp2p(node: Node): Promise<void> {
  try {
    await node.start()
  } catch (cause) {
    throw listenError(cause)
  }
}

/**
 * Parses libp2p's error, which lists all failed addresses in one text:
 * `  /ip4/…/tcp/9080: Error: listen EADDRINUSE: …`.
 */
function listenError(cause: unknown): TransportError {
  const text = messageOf(cause)
  const failed = [...text.matchAll(/^\s*(\/\S+): (?:Error: )?(.*)$/gm)].map(([, address = '', reason = '']) => ({
    address,
    reason
  }))
  const inUse = failed.find(({ reason }) => reason.includes('EADDRINUSE'))
  if (inUse !== undefined) {
    return new TransportError('address_in_use', `${inUse.address} is in use by another process`, { cause })
  }
  const [first] = failed
  const why = first === undefined ? text : `${first.address}: ${first.reason}`
  return new TransportError('address_invalid', `cannot listen for other nodes: ${why}`, { cause })
}
