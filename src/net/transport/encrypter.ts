import type { NoiseComponents } from '@chainsafe/libp2p-noise'
import type { ConnectionEncrypter, MessageStream } from '@libp2p/interface'
import { isWrongSecret } from './dial-errors.ts'
import type * as Packages from './libp2p-packages.ts'

/**
 * A node's Noise handshake prologues, each derived from a cluster secret (`derivePrologue`). An empty prologue means
 * "no secret".
 */
export interface Prologues {
  /**
   * The Noise handshake prologue for this node's own cluster secret. Used for every inbound connection. Outbound
   * connections try it before `fallback`.
   */
  readonly own: Uint8Array
  /**
   * The Noise prologue derived from the fallback secret. Used for outbound connections to addresses that have rejected
   * the normal prologue (`own`). Undefined unless the cluster secret is being changed.
   */
  readonly fallback: Uint8Array | undefined
}

/**
 * While the cluster's secret is rotated, the maximum number of addresses that are remembered as needing the fallback
 * secret. A forgotten address costs one more handshake.
 */
const ADDRESSES_MAX = 4096

/**
 * A Noise encrypter that uses the cluster's secret, plus a fallback secret during a rotation. The listener must choose
 * its prologue before it has learnt anything from the other side, so only the side that dials can try both. A failed
 * handshake closes the connection, so the encrypter remembers the address and uses the other prologue the next time the
 * `Dialer` dials that address.
 */
export function encrypter(
  { noise }: typeof Packages,
  { own, fallback }: Prologues
): (components: NoiseComponents) => ConnectionEncrypter {
  return (components) => {
    const first = noise({ prologueBytes: own })(components)
    if (fallback === undefined) return first
    const second = noise({ prologueBytes: fallback })(components)
    const fallbackAddresses = new Set<string>()
    return {
      protocol: first.protocol,
      secureInbound: async (connection, options) => await first.secureInbound(connection, options),
      secureOutbound: async (connection, options) => {
        const address = addressOf(connection)
        const usesFallback = fallbackAddresses.has(address)
        try {
          return await (usesFallback ? second : first).secureOutbound(connection, options)
        } catch (error) {
          if (!isWrongSecret(error)) throw error
          if (fallbackAddresses.size >= ADDRESSES_MAX) fallbackAddresses.clear()
          if (usesFallback) fallbackAddresses.delete(address)
          else fallbackAddresses.add(address)
          throw error
        }
      }
    }
  }
}

/**
 * The remote address of a connection, or '' if it has none. libp2p's types declare a plain stream, but at run time
 * libp2p passes the transport's connection, which has an address.
 */
const addressOf = (connection: MessageStream): string =>
  'remoteAddr' in connection ? String(connection.remoteAddr) : ''
