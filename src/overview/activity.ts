/** Quantiles of the time from a request to its answer, in ms. */
export interface Latency {
  readonly p50: number
  readonly p99: number
}

/** Requests of clients, of both protocols, in the last few seconds. A latency is undefined if there was no such request. */
export interface Rates {
  readonly readsPerSecond: number
  readonly writesPerSecond: number
  readonly failuresPerSecond: number
  readonly readMs: Latency | undefined
  readonly writeMs: Latency | undefined
}

/** A key as everywhere in the HTTP API: text, or base64 if it is not UTF-8. */
export interface ActiveKey {
  readonly db: number
  readonly key: string
  readonly keyEncoding?: 'base64'
  /** The position of the key's partition. */
  readonly partition: number
}

/** `GET /v1/activity`: what clients ask of the whole cluster. The lists cover the last `windowSeconds`, and have the hottest or slowest first. */
export interface Activity {
  readonly total: Rates
  /** By the node that the clients asked. `rates` is undefined if the member did not answer. */
  readonly nodes: ReadonlyArray<{ readonly name: string, readonly rates: Rates | undefined }>
  readonly windowSeconds: number
  /** Estimates from a sample. Keys that the asking client may not read are left out. */
  readonly hotKeys: ReadonlyArray<ActiveKey & { readonly perSecond: number }>
  readonly slowKeys: ReadonlyArray<ActiveKey & { readonly kind: 'read' | 'write', readonly ms: number, readonly node: string, readonly agoSeconds: number }>
  readonly hotPartitions: ReadonlyArray<{ readonly partition: number, readonly perSecond: number }>
  readonly slowPartitions: ReadonlyArray<{ readonly partition: number, readonly meanMs: number, readonly maxMs: number }>
}
