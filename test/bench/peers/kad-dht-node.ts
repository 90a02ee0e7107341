/**
 * One DHT node for the benchmark in `kad-dht.ts`, run as a child process: `kad-dht-node.js [MULTIADDR]`. It connects to
 * the node at that address, sends its own address to the parent process, and then runs each load that the parent sends.
 */
import '../../../src/runtime/polyfill.js'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@libp2p/yamux'
import { identify } from '@libp2p/identify'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { randomBytes } from 'node:crypto'
import type { Result } from '../../support/wrk.js'
import { quantile } from '../../support/statistics.js'

/** The requests that the node should make: either for a given time, or one for each key. */
export interface DhtLoad {
  readonly work: 'put' | 'get'
  readonly keyCount: number
  readonly valueBytes: number
  readonly inFlight: number
  /** How long to run. If undefined, the load runs until every key has been used once. */
  readonly seconds: number | undefined
}

/** The timeout of a request, in ms. */
const REQUEST_LIMIT_MS = 10_000

const [, , seed] = process.argv
const node = await createLibp2p({
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: {
    identify: identify(),
    ping: ping(),
    dht: kadDHT({
      protocol: '/kv/kad/1.0.0',
      clientMode: false,
      peerInfoMapper: passthroughMapper,
      allowQueryWithZeroPeers: true,
      validators: { kv: async () => {} },
      selectors: { kv: () => 0 }
    })
  }
})
if (seed !== undefined) await node.dial(multiaddr(seed))

const text = new TextEncoder()

async function request({ work, valueBytes }: DhtLoad, key: number): Promise<void> {
  const name = text.encode(`/kv/key-${key}`)
  const signal = AbortSignal.timeout(REQUEST_LIMIT_MS)
  if (work === 'put') await node.contentRouting.put(name, randomBytes(valueBytes), { signal })
  else await node.contentRouting.get(name, { signal })
}

async function run(load: DhtLoad): Promise<Result> {
  const { keyCount, inFlight, seconds } = load
  const latenciesMs: number[] = []
  let failures = 0
  let next = 0
  const begunMs = performance.now()
  const goesOn = (): boolean => (seconds === undefined ? next < keyCount : performance.now() - begunMs < seconds * 1000)
  await Promise.all(
    Array.from({ length: inFlight }, async () => {
      while (goesOn()) {
        const sentMs = performance.now()
        await request(load, seconds === undefined ? next++ : Math.floor(Math.random() * keyCount)).catch(() => {
          failures++
        })
        latenciesMs.push(performance.now() - sentMs)
      }
    })
  )
  const perSecond = (latenciesMs.length / (performance.now() - begunMs)) * 1000
  latenciesMs.sort((a, b) => a - b)
  return {
    requests: latenciesMs.length,
    perSecond,
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
    failures
  }
}

process.on('message', (load: DhtLoad) => {
  void run(load).then((result) => process.send?.(result))
})
process.on('disconnect', () => {
  process.exit(0)
})
process.send?.(node.getMultiaddrs()[0]?.toString())
