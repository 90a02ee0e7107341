import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from './client.js'
import { ClientError } from './errors.js'
import { pauseMs } from './nodes.js'
import type { Bytes, Operation, TransactionAnswer } from './shapes.js'

export interface LockRequest {
  readonly database: number
  readonly key: Bytes
  /** The value of the key, for people who want to know who has the lock. */
  readonly holder: string
  /** The lock ends this many ms after its last renewal. */
  readonly ttlMs: number
  /** How long to wait for the lock, in ms. May be 0 or Infinity. */
  readonly waitMs: number
  /** Called once if another has the lock and the wait begins. */
  readonly onWaiting?: () => void
}

/** A lock is renewed when this share of its ttl has passed. */
const RENEW_SHARE = 1 / 3
/**
 * A lock that could not be renewed is given up when this share of its ttl is left, so that its holder has time to stop.
 */
export const STOP_SHARE = 1 / 5
/** The longest single wait at a node, in ms. A frozen node is noticed only after it. */
const WAIT_MS_MAX = 10_000

type LockClient = Pick<Client, 'transact' | 'waitForChange'>

/**
 * Takes a lock (`DESIGN.md`, "Locks"). Waiters are not served in order.
 * @returns undefined if another still has the lock after `waitMs`
 * @throws {ClientError} if the cluster does not answer. If the outcome is unknown, the lock may be taken, and ends
 * after its ttl
 */
export async function acquireLock(
  client: LockClient,
  request: LockRequest,
  signal?: AbortSignal
): Promise<Lock | undefined> {
  const { database, key, holder, ttlMs, waitMs } = request
  const endMs = performance.now() + waitMs
  let onWaiting = request.onWaiting
  for (;;) {
    signal?.throwIfAborted()
    let sentMs = performance.now()
    // This request is never aborted: it might still take the lock, which would then not be released.
    let answer = await client.transact({
      database,
      checks: [{ key, absent: true }],
      operations: [{ op: 'set', key, value: holder, ttl: ttlMs / 1000 }]
    })
    const token = answer.kind === 'committed' ? answer.revision : undefined
    if (token !== undefined && performance.now() - sentMs > ttlMs * RENEW_SHARE) {
      // the answer is so late that the lock may have ended
      sentMs = performance.now()
      answer = await renew(client, request, token, {})
    }
    if (token !== undefined && answer.kind === 'committed') return new Lock(client, request, token, sentMs)
    for (let { revision } = answer; revision !== 0;) {
      const leftMs = endMs - performance.now()
      if (leftMs <= 0) return undefined
      onWaiting?.()
      onWaiting = undefined
      revision = await client.waitForChange(
        database,
        key,
        { revision, waitMs: Math.min(leftMs, WAIT_MS_MAX) },
        { signal }
      )
    }
  }
}

/** A lock that was taken. It renews itself until it is released or lost. */
export class Lock {
  /** The fencing token: a write under the lock must check that the lock's key is at this revision. */
  readonly token: number
  /** Resolves with the reason as soon as the holder must stop. It never does if the lock is released before. */
  readonly lost: Promise<string>
  readonly #client: LockClient
  readonly #request: LockRequest
  readonly #ended = new AbortController()
  #tell: (reason: string) => void = () => {}
  #deadline: NodeJS.Timeout | undefined
  #lastFailure = 'no answer has come, or this process was paused'

  /**
   * @param sentMs when the request that set the lock's ttl was first sent. The cluster counts the ttl from a later
   * moment
   */
  constructor(client: LockClient, request: LockRequest, token: number, sentMs: number) {
    this.#client = client
    this.#request = request
    this.token = token
    this.lost = new Promise((resolve) => {
      this.#tell = resolve
    })
    this.#keep(sentMs).catch((error: unknown) => {
      this.#lose(String(error))
    })
  }

  /**
   * Deletes the lock's key, unless it is another's by now.
   * @returns whether the lock was held until now
   * @throws {ClientError} if the cluster does not answer within the ttl, after which the lock ends anyway
   */
  async release(): Promise<boolean> {
    this.#end()
    const { database, key, ttlMs } = this.#request
    const operations: Operation[] = [{ op: 'delete', key }]
    return (
      (
        await this.#client.transact(
          { database, checks: [{ key, revision: this.token }], operations },
          { timeoutMs: ttlMs }
        )
      ).kind === 'committed'
    )
  }

  async #keep(firstSentMs: number): Promise<void> {
    const { ttlMs } = this.#request
    const { signal } = this.#ended
    for (let sentMs = firstSentMs; !signal.aborted;) {
      clearTimeout(this.#deadline)
      const leftMs = Math.max(0, sentMs + ttlMs * (1 - STOP_SHARE) - performance.now())
      this.#deadline = setTimeout(() => {
        this.#lose(`it could not be renewed in time: ${this.#lastFailure}`)
      }, leftMs)
      await sleep(Math.max(0, sentMs + ttlMs * RENEW_SHARE - performance.now()), undefined, { signal })
      sentMs = await this.#renew()
    }
  }

  /** Tries until the deadline ends it. @returns when the request that succeeded was sent */
  async #renew(): Promise<number> {
    const { signal } = this.#ended
    for (let failures = 1; ; failures++) {
      const sentMs = performance.now()
      try {
        const { kind, revision } = await renew(this.#client, this.#request, this.token, {
          signal,
          timeoutMs: this.#request.ttlMs * RENEW_SHARE
        })
        if (kind === 'conflict')
          this.#lose(
            revision === 0
              ? 'its key has ended or was deleted'
              : `its key now has revision ${revision}, not ${this.token}`
          )
        return sentMs
      } catch (error) {
        if (!(error instanceof ClientError)) throw error
        this.#lastFailure = error.message
        await sleep(pauseMs(failures), undefined, { signal })
      }
    }
  }

  #lose(reason: string): void {
    if (!this.#ended.signal.aborted) this.#tell(reason)
    this.#end()
  }

  #end(): void {
    clearTimeout(this.#deadline)
    this.#ended.abort()
  }
}

function renew(
  client: LockClient,
  { database, key, ttlMs }: LockRequest,
  token: number,
  options: { signal?: AbortSignal; timeoutMs?: number }
): Promise<TransactionAnswer> {
  return client.transact(
    { database, checks: [{ key, revision: token }], operations: [{ op: 'expire', key, ttl: ttlMs / 1000 }] },
    { ...options, isRepeatable: true }
  )
}
