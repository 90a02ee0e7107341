import type { ActivityReport } from '../ports/index.js'

export type { Latency, Rates } from '../ports/index.js'

/** A key as everywhere in the HTTP API: text, or base64 if it is not UTF-8. */
export interface ActiveKey {
  readonly db: number
  readonly key: string
  readonly keyEncoding?: 'base64'
  /** The position of the key's partition. */
  readonly partition: number
}

/** `GET /v1/activity`. `src/ports/activity.ts` explains the fields. */
export type Activity = ActivityReport<ActiveKey>
