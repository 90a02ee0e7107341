import { Semaphore } from '../../../base/index.ts'
import type { Waiter } from '../../../base/index.ts'
import { VALUE_BYTES_MAX } from '../../../ports/index.ts'

/**
 * Bodies of up to this many bytes never wait in the queue: a paused connection has already buffered one or two reads
 * of this size anyway.
 */
const SMALL_BYTES = 64 * 1024
/**
 * A body waits, paused, until it gets a permit to be read. It keeps the permit until its request has a response, but
 * for at most this many ms. Otherwise a slow client, or a write whose partition has no master, could block other
 * bodies. A body that has lost its permit is still read and still counts towards the server's memory limit for bodies,
 * but no longer towards this queue's size limit.
 */
const PERMIT_MS_MAX = 2000
/**
 * If a body is complete by then, and all partitions have masters, the cluster is congested. More bodies would make all
 * of them time out. So the body keeps its permit for this many more ms, and the queue halves its size limit, as TCP
 * does with its window. Each timely response raises the limit again.
 */
const CONGESTED_MS_MAX = 4000
/**
 * A body enters the queue once more than this many bytes of it have arrived. So a client that sends only headers delays
 * no other request.
 */
export const PROGRESS_BYTES_MIN = 16 * 1024
/**
 * A request body that is being read loses its permit (its share of the queue's size limit) early if no more than
 * `PROGRESS_BYTES_MIN` bytes arrive in this many ms.
 */
const PROGRESS_MS = 250
/** A body waits for at most this many ms. Its request is then rejected. */
const WAIT_MS_MAX = 5000
/**
 * Once a body has waited for this many ms, the queue is overloaded until it has been empty. It then admits half as many
 * bytes, because the other nodes probably forward all that they can to the same masters.
 */
const OVERLOADED_WAIT_MS = 1000
/**
 * An overloaded queue uses only this share of its length. A long queue absorbs a burst, but
 * under sustained overload it only takes the memory that the admitted writes need. The share grows with a body's size,
 * because a rejected body has to be read and discarded, and its client may send it again at once.
 */
const overloadedShareOf = (sizeBytes: number): number => Math.min(1, Math.max(1 / 8, sizeBytes / VALUE_BYTES_MAX))

export interface PausableBody {
  pause(): unknown
  resume(): unknown
  readBytes(): number
}

/** Calls the given callback after `ms` ms. Returns a function that cancels the call. */
export type After = (ms: number, body: () => void) => () => void

/**
 * A cancellable timer that lets the event loop read the sockets once more before it calls `body`, so that a client does
 * not seem slow because this process was busy.
 */
const afterByTimer: After = (ms, body) => {
  let immediate: NodeJS.Immediate | undefined
  const timer = setTimeout(() => {
    immediate = setImmediate(body)
  }, ms)
  return () => {
    clearTimeout(timer)
    clearImmediate(immediate)
  }
}

interface Entry extends Waiter {
  readonly body: PausableBody
  readonly sizeBytes: number
  hasPlace: boolean
  isLate: boolean
  cancelTimer: () => void
}

/**
 * Makes large request bodies take turns on a node with little memory. If all were read at once, the server's memory
 * limit for all bodies would be reached while each was only half read, and nearly all would be rejected. A body that
 * waits is not read, so TCP slows its client down.
 */
export class BodyQueue {
  readonly #sizeBytesMax: number
  readonly #hasMasters: () => boolean
  readonly #after: After
  /** Each admitted body counts with its announced size, in bytes. */
  readonly #permits = new Semaphore(
    (held, sizeBytes) => held === 0 || held + sizeBytes <= this.#windowBytes / (this.#isOverloaded ? 2 : 1)
  )
  #isOverloaded = false
  /** The current size limit: `#sizeBytesMax`, or less during congestion. */
  #windowBytes: number

  /**
   * @param sizeBytesMax the maximum total size of the admitted request bodies: those being read or awaiting a response.
   * A single body may exceed it if it is alone
   * @param hasMasters whether every partition has a master
   */
  constructor(sizeBytesMax: number, hasMasters: () => boolean, after = afterByTimer) {
    this.#sizeBytesMax = this.#windowBytes = sizeBytesMax
    this.#hasMasters = hasMasters
    this.#after = after
  }

  /**
   * Pauses a body until its turn comes.
   * @param sizeBytes the announced size, or NaN if there is none
   * @param reject rejects the request. It is called if too many bodies are waiting, or if this one has waited too long
   * @returns a function to call once the request has its response, or undefined if the body has not entered the queue
   */
  enter(body: PausableBody, sizeBytes: number, reject: () => void): (() => void) | undefined {
    if (!(sizeBytes > SMALL_BYTES)) return undefined
    const { waitingCount } = this.#permits
    if (waitingCount === 0) this.#isOverloaded = false
    if (
      waitingCount * SMALL_BYTES >=
      2 * this.#sizeBytesMax * (this.#isOverloaded ? overloadedShareOf(sizeBytes) : 1)
    ) {
      reject()
      return undefined
    }
    const entry: Entry = {
      body,
      sizeBytes,
      hasPlace: false,
      isLate: false,
      cancelTimer: this.#after(OVERLOADED_WAIT_MS, () => {
        this.#isOverloaded = true
        entry.cancelTimer = this.#after(WAIT_MS_MAX - OVERLOADED_WAIT_MS, reject)
      }),
      resume: () => this.#grantPermit(entry)
    }
    body.pause()
    this.#permits.acquire(sizeBytes, entry)
    return () => {
      if (entry.hasPlace && !entry.isLate)
        this.#windowBytes = Math.min(this.#sizeBytesMax, this.#windowBytes + sizeBytes / 4)
      this.#leave(entry)
    }
  }

  #grantPermit(entry: Entry): void {
    entry.hasPlace = true
    entry.cancelTimer()
    this.#watch(entry, PERMIT_MS_MAX)
    entry.body.resume()
  }

  /** Releases a request body's share of the queue's size limit after `leftMs`, or sooner if the body stalls. */
  #watch(entry: Entry, leftMs: number): void {
    const beforeBytes = entry.body.readBytes()
    entry.cancelTimer = this.#after(PROGRESS_MS, () => {
      const readBytes = entry.body.readBytes()
      const isStalled = readBytes < entry.sizeBytes && readBytes - beforeBytes <= PROGRESS_BYTES_MIN
      if (!isStalled && leftMs > PROGRESS_MS) return this.#watch(entry, leftMs - PROGRESS_MS)
      if (entry.isLate || readBytes < entry.sizeBytes || !this.#hasMasters()) return this.#leave(entry)
      entry.isLate = true
      this.#windowBytes /= 2
      this.#watch(entry, CONGESTED_MS_MAX)
    })
  }

  #leave(entry: Entry): void {
    entry.cancelTimer()
    if (entry.hasPlace) {
      entry.hasPlace = false
      this.#permits.release(entry.sizeBytes)
    } else if (this.#permits.cancel(entry)) entry.body.resume()
  }
}
