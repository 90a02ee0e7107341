import type { Bucket } from '../types/index.js'

/** `count` is estimated from a sample. */
export interface HotKey {
  readonly database: number
  readonly key: Uint8Array
  readonly count: number
}

/** The slowest request for a key. */
export interface SlowKey {
  readonly database: number
  readonly key: Uint8Array
  readonly micros: number
  readonly agoMs: number
  readonly isWrite: boolean
}

/** The requests for the partition that begins with `bucket`, estimated from a sample. */
export interface BucketLoad {
  readonly bucket: Bucket
  readonly count: number
  readonly meanMicros: number
  readonly maxMicros: number
}

/** What the clients of one node have asked lately. No decision of the cluster depends on it. */
export interface NodeActivity {
  /** `failures`, `reads` and `writes` cover this many ms, up to now. */
  readonly ratesMs: number
  readonly failures: number
  /** The counts of histograms with `LATENCY_BOUNDS_MS`. Zeros at the end may be left out. */
  readonly reads: readonly number[]
  readonly writes: readonly number[]
  /** The lists cover this many ms, up to now. */
  readonly windowMs: number
  readonly hotKeys: readonly HotKey[]
  readonly slowKeys: readonly SlowKey[]
  readonly loads: readonly BucketLoad[]
}

/** Asks a member for its `NodeActivity`. Versions that do not know this message skip it, and never answer. */
export interface ActivityRequest {
  readonly kind: 'activity-request'
  readonly id: number
}

export interface ActivityReply {
  readonly kind: 'activity-reply'
  readonly id: number
  readonly activity: NodeActivity
}
