/** Writes messages to the sockets of subscribers, and bounds those that they have not read (`../DESIGN.md`). */
import type { Socket } from 'node:net'
import type { Authenticator } from '../../access/index.ts'
import type { RedisStatistics } from '../statistics.ts'
import type { Part } from './encoding.ts'

/**
 * Once a subscriber's outbox holds this many bytes, it is written to the socket at once, instead of at the end of the
 * event loop iteration.
 */
const BATCH_BYTES_MAX = 128 * 1024
/** The memory overhead of a queued socket write. */
const WRITE_BYTES = 300
/**
 * The soft limit on a subscriber's unsent bytes, as a share of the hard limit. By default this gives 8 MiB, as in
 * Redis. A subscriber that stays above the soft limit is disconnected.
 */
const SOFT_SHARE = 1 / 4

/** A chunk that was written to a subscriber's socket, but has not been passed to the kernel yet. */
interface Unsent {
  readonly chunk: Uint8Array
}

/** Flushes the outboxes of all subscribers of a node, and bounds their total memory. */
export class OutboxManager {
  readonly bytesMax: number
  /** The memory of unread messages, in bytes. A chunk counts once, however many subscribers wait for it. */
  heldBytes = 0
  /** How many subscribers were disconnected for being too slow, since the start. */
  disconnectCount = 0
  /** The outboxes that have unsent chunks. */
  readonly behind = new Set<SubscriberOutbox>()
  readonly statistics: RedisStatistics
  readonly #gate: Authenticator
  readonly #holderCounts = new Map<Uint8Array, number>()
  #due: SubscriberOutbox[] = []
  #lastParts: readonly Part[] = []
  #lastChunks: readonly Uint8Array[] = []

  constructor(bytesMax: number, gate: Authenticator, statistics: RedisStatistics) {
    this.statistics = statistics
    this.bytesMax = bytesMax
    this.#gate = gate
  }

  sendSoon(outbox: SubscriberOutbox): void {
    if (this.#due.push(outbox) === 1) setImmediate(this.#sendDue)
  }

  readonly #sendDue = (): void => {
    const due = this.#due
    this.#due = []
    this.#gate.limits.slice.run(() => {
      for (const outbox of due) outbox.sendDue()
    })
    this.#lastParts = this.#lastChunks = []
  }

  /**
   * Concatenates small message parts into chunks. Caches the last result, so that subscribers of one topic share the
   * same chunks.
   */
  chunksOf(parts: readonly Part[]): readonly Uint8Array[] {
    const last = this.#lastParts
    if (parts.length === last.length && parts.every((part, at) => part === last[at])) return this.#lastChunks
    const joined: Part[] = []
    for (const part of parts) {
      const previous = joined.at(-1)
      if (typeof part === 'string' && typeof previous === 'string') joined[joined.length - 1] = previous + part
      else joined.push(part)
    }
    this.#lastParts = parts
    // Avoids `Buffer.from`, whose result would keep a whole block of Node's buffer pool alive.
    this.#lastChunks = joined.map((part) =>
      typeof part === 'string' ? Buffer.alloc(part.length, part, 'latin1') : part
    )
    return this.#lastChunks
  }

  /**
   * Adds (`sign` 1) or removes (-1) a subscriber's reference to a shared chunk, and updates `heldBytes`. The chunk's
   * own size is charged once, however many references it has. `ownBytes` is charged for each reference.
   */
  count(chunk: Uint8Array, ownBytes: number, sign: 1 | -1): void {
    const before = this.#holderCounts.get(chunk) ?? 0
    const after = before + sign
    if (after === 0) this.#holderCounts.delete(chunk)
    else this.#holderCounts.set(chunk, after)
    this.heldBytes += sign * (ownBytes + (before === 0 || after === 0 ? chunk.length : 0))
  }

  enforceLimit(): void {
    if (this.heldBytes <= this.bytesMax) return
    for (const outbox of [...this.behind].sort((a, b) => b.unsentBytes - a.unsentBytes)) {
      if (this.heldBytes <= this.bytesMax) return
      this.cut(outbox)
    }
  }

  cut(outbox: SubscriberOutbox): void {
    this.disconnectCount++
    this.#gate.log.write('warn', 'a redis subscriber that reads too slowly is disconnected', {
      unreadBytes: outbox.unsentBytes
    })
    outbox.destroy()
  }
}

/** Buffers the messages for one subscriber. Each is written in full, so none is interleaved with a reply. */
export class SubscriberOutbox {
  /** The bytes of this subscriber's messages that are still queued, here or in the socket's buffer. */
  unsentBytes = 0
  readonly #socket: Socket
  readonly #all: OutboxManager
  readonly #unsent = new Set<Unsent>()
  #parts: Part[] = []
  #partBytes = 0
  #isDue = false
  /** The writes that are held back. Defined only between `hold` and `release`. */
  #held: Unsent[] | undefined
  /**
   * The time since which this subscriber's unsent messages have exceeded the soft limit of its output buffer, as seen
   * by `checkBacklog`. Infinity if they do not.
   */
  #behindSinceMs = Infinity

  constructor(socket: Socket, all: OutboxManager) {
    this.#socket = socket
    this.#all = all
  }

  /** How many of the bytes in the socket's write buffer belong to pub/sub messages. */
  get bufferedBytes(): number {
    return this.unsentBytes - (this.#held?.reduce((sum, { chunk }) => sum + chunk.length, 0) ?? 0)
  }

  add(head: string, body: Part): void {
    this.#parts.push(head, body)
    this.#partBytes += head.length + body.length
    if (this.#partBytes >= BATCH_BYTES_MAX) this.send()
    if (this.#isDue) return
    this.#isDue = true
    this.#all.sendSoon(this)
  }

  sendDue(): void {
    this.#isDue = false
    this.send()
  }

  /** Writes the buffered pub/sub messages to the subscriber's socket. */
  send(): void {
    const parts = this.#parts
    if (parts.length === 0) return
    this.#parts = []
    this.#partBytes = 0
    if (!this.#socket.writable) return
    for (const chunk of this.#all.chunksOf(parts)) {
      const unsent = { chunk }
      if (this.#held === undefined) this.#write(unsent)
      else this.#held.push(unsent)
      if (this.#held !== undefined || this.#socket.writableLength > 0) this.#count(unsent, 1)
    }
    this.#all.enforceLimit()
  }

  /** Queues this subscriber's messages instead of writing them to its socket, until `release` is called. */
  hold(): void {
    this.#held ??= []
  }

  release(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const unsent of held) if (this.#socket.writable) this.#write(unsent)
  }

  /** Disconnects the subscriber if its unsent messages have exceeded the soft limit for `msMax`. */
  checkBacklog(nowMs: number, msMax: number): void {
    if (this.unsentBytes > SOFT_SHARE * this.#all.bytesMax) this.#behindSinceMs = Math.min(this.#behindSinceMs, nowMs)
    if (nowMs - this.#behindSinceMs >= msMax) this.#all.cut(this)
  }

  /** Closes the socket, and drops what is unsent. */
  destroy(): void {
    this.#socket.destroy()
    this.#held = undefined
    for (const unsent of this.#unsent) this.#count(unsent, -1)
  }

  #write(unsent: Unsent): void {
    this.#all.statistics.outputBytes += unsent.chunk.length
    this.#socket.write(unsent.chunk, () => {
      if (this.#unsent.has(unsent)) this.#count(unsent, -1)
    })
  }

  #count(unsent: Unsent, sign: 1 | -1): void {
    const { chunk } = unsent
    if (sign > 0) this.#unsent.add(unsent)
    else this.#unsent.delete(unsent)
    this.unsentBytes += sign * chunk.length
    // Subscribers share a chunk, so it counts only once towards the memory limit. With TLS it counts again for each
    // socket, which keeps its own encrypted copy.
    this.#all.count(chunk, WRITE_BYTES + ('encrypted' in this.#socket ? chunk.length : 0), sign)
    if (this.unsentBytes <= SOFT_SHARE * this.#all.bytesMax) this.#behindSinceMs = Infinity
    if (this.#unsent.size > 0) this.#all.behind.add(this)
    else this.#all.behind.delete(this)
  }
}
