import type { Database } from '../../src/client.ts'
import type { DenoKv } from './deno-kv.ts'
import type { RequestTemplate } from './requests.ts'

/** A running system under test: GoKeyDB or a peer. Fields for features that it does not support are absent. */
export interface System {
  /** All server processes. */
  readonly pids: readonly number[]
  /** The server to which clients connect. */
  readonly url: string
  /**
   * The process to fail in a failover test: a server other than `url`, which was a master at the start, and whose
   * failure the system survives.
   */
  readonly masterPid?: number | undefined
  /** A set and a linearizable get over HTTP. */
  readonly http?: Readonly<Record<'set' | 'get', RequestTemplate>>
  /** The ports of all servers for the Redis protocol, that of `url` first. */
  readonly redisPorts?: readonly [number, ...number[]]
  /** The lowest database in which a Redis transaction may use any keys. Default: 0. */
  readonly redisDatabase?: number
  /** Whether clients give the keys of a transaction a common hash tag. */
  readonly usesTags?: boolean
  /** The path of the GoKeyDB build's executable. */
  readonly main?: string
  /** The handle of a system that is measured through a library. */
  readonly db?: Database
  readonly denoKv?: DenoKv
  stop(): Promise<void>
}
