/**
 * The FIFO queue of a lock's waiters (`DESIGN.md`, "Locks"). Fairness is best effort; mutual exclusion depends only on
 * the lock's own key.
 */
import type { Backend, StoredEntry } from './backend.js'
import { bytesOf, quoteKey } from './bytes.js'
import type { Bytes } from './bytes.js'
import { followChanges } from './changes.js'
import { unchangedError } from './errors.js'
import { Lease, RENEW_SHARE, takeLease } from './lease.js'
import type { LeaseRequest } from './lease.js'
import { after, linkSignals, sleep } from './time.js'

/** The size of the suffix that a waiter's key adds to the lock's key: `:waiting{HASH}:` and an id. */
export const WAITER_SUFFIX_BYTES = 40
/**
 * A client that waits for a lock polls after this many ms without a watch event, because the node that serves its watch
 * may be frozen.
 */
const READ_AGAIN_MS_MAX = 5000

export interface LockRequest extends LeaseRequest {
  readonly backend: Pick<Backend, 'transact' | 'scan' | 'watch'>
  /** How long to wait for the lock, in ms. May be 0 or Infinity. */
  readonly waitMs: number
  readonly onWaiting?: (() => void) | undefined
  readonly signal: AbortSignal
}

/**
 * Acquires a lock, waiting in its FIFO queue if it is held or others are waiting.
 * @returns undefined on timeout or abort
 * @throws {GoKeyDbError} if the cluster does not respond
 */
export async function acquireInOrder(request: LockRequest): Promise<Lease | undefined> {
  const prefix = queuePrefixOf(request.key)
  if ((await listWaiters(request, prefix, 1)).length === 0 && !request.signal.aborted) {
    const taken = await takeLock(request)
    if (taken instanceof Lease) return taken
  }
  if (request.waitMs === 0) return undefined
  const waiting = linkSignals(request.signal)
  const cancel = after(request.waitMs, () => {
    waiting.abort()
  })
  try {
    // Loops because a waiter that was paused for longer than its ttl loses its place, and must queue again at the end.
    for (let onWaiting = request.onWaiting; !waiting.signal.aborted; onWaiting = undefined) {
      const place = await takeLease({ ...request, key: appendSuffix(prefix, randomId()) })
      if (!(place instanceof Lease)) continue
      const turn = linkSignals(waiting.signal, place.lost)
      let lease: Lease | undefined
      try {
        onWaiting?.()
        lease = await awaitTurn({ ...request, signal: turn.signal }, prefix, place.revision)
      } finally {
        turn.abort()
        await place.release().catch(() => false) // on failure, the key expires
      }
      // Checks that the lock is still held, because deleting this waiter's key from the queue may have taken a full
      // ttl.
      if (lease?.lost.aborted === false) return lease
    }
    return undefined
  } finally {
    cancel()
    waiting.abort()
  }
}

/**
 * Tries once to acquire a lock by setting its key if absent. Returns the lease, or the revision of the existing key.
 * Rejects if that key is not a lock, because nobody would ever release it.
 */
async function takeLock(request: LockRequest): Promise<Lease | number> {
  const taken = await takeLease(request)
  if (taken instanceof Lease) return taken
  const { backend, database, key } = request
  const response = await backend.transact({ database, checks: [], operations: [{ op: 'get', key }] }, {})
  const found = response.kind === 'committed' ? response.results?.[0] : undefined
  if (found?.revision === undefined || (found.type === undefined && found.expiresAtMs !== undefined)) return taken
  throw unchangedError(
    'wrong_type',
    `the key ${quoteKey(key)} holds a ${found.type ?? 'value without an expiry'}, not a lock; give the lock a key of its own`
  )
}

/**
 * Waits in the queue, and then takes the lock. Each waiter watches only the one before it, and the first watches the
 * lock.
 */
async function awaitTurn(request: LockRequest, prefix: Bytes, ownRevision: number): Promise<Lease | undefined> {
  const isOver = (): boolean => request.signal.aborted
  while (!isOver()) {
    let before: StoredEntry | undefined
    for (const waiter of await listWaiters(request, prefix, Infinity)) {
      if (waiter.revision < ownRevision && waiter.revision > (before?.revision ?? 0)) before = waiter
    }
    if (before === undefined) break
    await awaitChange(request, before.key, before.revision)
  }
  while (!isOver()) {
    const taken = await takeLock(request)
    if (taken instanceof Lease) return taken
    if (taken !== 0) await awaitChange(request, request.key, taken)
  }
  return undefined
}

async function listWaiters({ backend, database }: LockRequest, prefix: Bytes, count: number): Promise<StoredEntry[]> {
  const waiters: StoredEntry[] = []
  const limit = Math.min(count, 10_000)
  let cursor: string | undefined
  do {
    const page = await backend.scan(
      { database, prefix, reverse: false, order: 'bytes', withValues: false, limit, cursor },
      {}
    )
    waiters.push(...page.entries)
    cursor = page.cursor
  } while (cursor !== undefined && waiters.length < count)
  return waiters
}

/** Returns once the key is no longer at `revision`, or the signal has aborted. */
async function awaitChange(
  { backend, database, ttlMs, signal }: LockRequest,
  key: Bytes,
  revision: number
): Promise<void> {
  const done = linkSignals(signal)
  let news = linkSignals(done.signal)
  const listen = async (): Promise<void> => {
    let hasBegun = false
    const request = { database, keys: [key], prefixes: [], withPrevious: false, latestOnly: true }
    for await (const { kind } of followChanges(backend, request, done.signal)) {
      if (kind === 'changes') done.abort()
      // Aborting `news` ends the sleep of the polling loop below, so that it reads the key at once. The key may have
      // changed before the watch began, or while it was being reset.
      else if (!hasBegun || kind === 'current') news.abort()
      hasBegun = true
    }
  }
  listen().catch(() => {}) // the polling below continues, and reports errors
  try {
    for (;;) {
      await sleep(Math.min(ttlMs * RENEW_SHARE, READ_AGAIN_MS_MAX), news.signal)
      if (done.signal.aborted) return
      news.abort()
      news = linkSignals(done.signal)
      const response = await backend.transact({ database, checks: [{ key, revision }], operations: [] }, {})
      if (response.kind === 'conflict') return
    }
  } finally {
    done.abort()
  }
}

/**
 * The key prefix of a lock's waiters. It begins with the lock's key, so that an access token that covers the lock also
 * covers its waiters. Its hash tag keeps the waiters in one bucket, so their revisions give their order. The tag is a
 * hash (FNV-1a) of the lock's key, which spreads the queues of different locks over the buckets.
 */
function queuePrefixOf(key: Bytes): Bytes {
  const hash = bytesOf(key).reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193) >>> 0, 0x811c9dc5)
  return appendSuffix(key, `:waiting{${hash.toString(16)}}:`)
}

const appendSuffix = (start: Bytes, end: string): Bytes =>
  typeof start === 'string' ? start + end : new Uint8Array([...start, ...bytesOf(end)])

/** Returns 16 random hex digits. Avoids `randomUUID`, which browsers offer only in secure contexts. */
export const randomId = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, '0')).join('')
