import type { MultiGetValue } from '../../../ports/index.ts'
import type { RedisNode } from '../options.ts'
import { encodedSize, encodeValues } from '../resp/runs.ts'
import { EncodedReply } from '../resp/outgoing.ts'
import type { RedisStatistics } from '../statistics.ts'
import type { Job } from './batch.ts'
import type { ReplyBudget } from './reply-budget.ts'
import { BURST_MS_MAX } from './retrying-store.ts'

/** The maximum number of pipelined `GET`s that are executed as one batch (a burst). */
export const BURST_COUNT_MAX = 256
/**
 * A batch of `GET`s stops reading once its values exceed this many bytes. The remaining keys take the normal path,
 * which can wait for memory.
 */
export const BURST_BYTES_MAX = 128 * 1024

/** What a `GetBurst` needs from its client connection. */
export interface BurstHost<Get> {
  readonly budget: ReplyBudget
  readonly statistics: RedisStatistics
  /** Splits `parent`, which stands for `count` `GET`s, into one command each, and is then the first. */
  divide(parent: Get, count: number): readonly Get[]
  /** Executes one `GET` on the normal path, the lanes. Called in command order. */
  fallBack(get: Get, key: Buffer, database: number): void
  ended(): void
}

/**
 * The fast path for pipelined `GET`s on an otherwise idle connection: one `NodeApi.tryMultiGet` call reads them all. If
 * it finds a result for every key, they are handled as one command with a combined reply. Otherwise they are split into
 * single `GET`s.
 */
export class GetBurst<Get extends Job> {
  readonly #host: BurstHost<Get>
  readonly #parent: Get
  readonly #database: number
  readonly #keys: readonly Buffer[]
  #gets: readonly Get[] | undefined

  constructor(host: BurstHost<Get>, parent: Get, database: number, keys: readonly Buffer[]) {
    this.#host = host
    this.#parent = parent
    this.#database = database
    this.#keys = keys
  }

  begin(node: Pick<RedisNode, 'tryMultiGet'>, isOrdered: boolean): void {
    const host = this.#host
    host.budget.hold(BURST_BYTES_MAX)
    const { requester } = this.#parent.store
    const [database, keys] = [this.#database, this.#keys]
    node.tryMultiGet(
      { database, keys, bytesMax: BURST_BYTES_MAX, timeoutMs: BURST_MS_MAX, requester, isOrdered },
      (values) => {
        host.budget.hold(-BURST_BYTES_MAX)
        const { order, protocol } = this.#parent
        const size = this.#gets === undefined ? encodedSize(values, protocol) : Infinity
        if (size <= BURST_BYTES_MAX && host.budget.admits(order, size) && host.budget.canKeep(size)) {
          host.statistics.recordLookups(values)
          this.#parent.done(new EncodedReply(encodeValues(values, protocol, size)))
        } else this.#replyToEach(values)
        host.ended()
      }
    )
  }

  /** Splits the combined command that stands for all these pipelined `GET`s into one command for each key. */
  divide(): readonly Get[] {
    return (this.#gets ??= this.#host.divide(this.#parent, this.#keys.length))
  }

  /**
   * Replies to each `GET` separately. A `GET` for which the node returned no result falls back to the normal path, the
   * lanes. That keeps the order within a bucket, because once the node omits a key, it omits all later keys of that
   * partition. Likewise, once a value exceeds the reply budget, its `GET` and all later ones fall back.
   */
  #replyToEach(values: readonly MultiGetValue[]): void {
    let fits = true
    for (const [at, get] of this.divide().entries()) {
      const found = values[at]
      fits &&= this.#host.budget.admits(get.order, found?.value.length ?? 0)
      if (found === undefined || !fits) this.#host.fallBack(get, this.#keys[at]!, this.#database)
      else get.done(found === null ? null : found.value)
    }
  }
}
