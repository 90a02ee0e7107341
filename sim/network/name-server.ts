import type { Multiaddr } from '../../src/base/index.js'
import { SOURCE_ADDRESSES_MAX } from '../../src/ports/index.js'
import type { AddressSource, Resolution } from '../../src/ports/index.js'

/** The name that `World` gives to the addresses of all its nodes, whether they run or not. */
export const NODES_NAME = '/dns4/nodes.test/tcp/9080' as Multiaddr

/** What names and the LAN resolve to. It is the same for all who ask, and cuts do not affect it. */
export class NameServer {
  /** The present addresses of each source. Any other source has none. */
  readonly records = new Map<AddressSource, () => readonly Multiaddr[]>()
  /** How long an answer takes. */
  delayUs = 1000
  isFailing = false
  #cached: Map<AddressSource, readonly Multiaddr[]> | undefined

  /** From now on the answers stay as they are now, like those of a cache. */
  freeze(): void {
    this.#cached ??= new Map([...this.records].map(([source, addresses]) => [source, addresses()]))
  }

  /** Ends all faults. */
  mend(): void {
    this.delayUs = 1000
    this.isFailing = false
    this.#cached = undefined
  }

  answer(source: AddressSource): Resolution {
    if (this.isFailing) return { multiaddrs: [], error: `the name server gives no answer for ${source}` }
    const addresses = this.#cached?.get(source) ?? this.records.get(source)?.() ?? []
    return { multiaddrs: [...addresses].sort().slice(0, SOURCE_ADDRESSES_MAX), error: undefined }
  }
}
