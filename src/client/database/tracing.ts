/** Publishes calls and jobs on `node:diagnostics_channel` (`docs/how-to/tracing.md`). Browsers have no channels. */
import type { Bytes } from './bytes.ts'
import type { Job } from './queues/types.ts'
import { orElse } from '../../base/or-else.ts'

/** The message of the tracing channel `gokeydb:call`. */
export interface CallTrace {
  /** The method, such as `get` or `queue.add`. For collections and `db.command`, the Redis command. */
  readonly operation: string
  readonly database: number
  /** The whole key, with the prefix of its view. For a queue, the prefix of its keys. Undefined for several keys. */
  readonly key: string | Uint8Array | undefined
}

/** The message of the channel `gokeydb:job:add`. What subscribers put into `carrier` is stored with the jobs. */
export interface JobAddTrace {
  /** The queue's name. */
  readonly queue: string
  /** Up to 1,024 bytes as JSON. A larger one is dropped. */
  readonly carrier: Record<string, string>
}

/** The message of the tracing channel `gokeydb:job`, for one run of a job with its commit. */
export interface JobTrace extends JobAddTrace {
  readonly job: Pick<Job, 'id' | 'uid' | 'attempt'>
}

/** The parts of a `TracingChannel` that are used. */
interface TracingChannel<Message> {
  readonly hasSubscribers: boolean
  tracePromise<Result>(body: () => Promise<Result>, message: Message): Promise<Result>
}

interface Channels {
  tracingChannel?<Message>(name: string): TracingChannel<Message>
  channel(name: string): { readonly hasSubscribers: boolean; publish(message: JobAddTrace): void }
}

const CARRIER_BYTES_MAX = 1024

const { process: host } = globalThis as { readonly process?: { getBuiltinModule?(name: string): unknown } }
const channels = host?.getBuiltinModule?.('node:diagnostics_channel') as Channels | undefined
const additions = channels?.channel('gokeydb:job:add')
export const CALLS = channels?.tracingChannel?.<CallTrace>('gokeydb:call')
export const JOBS = channels?.tracingChannel?.<JobTrace>('gokeydb:job')

/** The trace context to store with jobs that are added now. Empty if there is none. */
export function encodeCarrier(queue: string): Bytes {
  if (additions?.hasSubscribers !== true) return ''
  const carrier = {}
  additions.publish({ queue, carrier })
  const text = JSON.stringify(carrier)
  return text === '{}' || new TextEncoder().encode(text).length > CARRIER_BYTES_MAX ? '' : text
}

export const decodeCarrier = (text = '{}'): JobTrace['carrier'] =>
  orElse({}, () => ({ ...(JSON.parse(text) as object) }))
