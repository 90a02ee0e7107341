import type { STORE_PROMISES } from '../../invariants/names.js'
import type { Model } from '../model/model.js'
import type { Totals } from '../totals.js'
import type { Floors } from './floors.js'

export type StorePromise = keyof typeof STORE_PROMISES

/** Reports that a guarantee of the store was violated at a virtual time, in µs. */
export type Report = (promise: StorePromise, atUs: number, text: string) => void

/** The context shared by all checks of responses. */
export interface Evidence {
  readonly model: Model
  readonly floors: Floors
  readonly report: Report
  readonly totals: Totals
  /** Whether a request that was sent at `calledUs` must no longer see a key with this expiry time, by the true time. */
  readonly isOverdue: (request: 'read' | 'scan', expiresAtMs: number | undefined, calledUs: number) => boolean
}
