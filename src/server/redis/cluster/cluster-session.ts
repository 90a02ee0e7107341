import type { BucketRange } from '../../../base/index.js'
import { bucketOf, slotOf } from '../../../core/placement/index.js'
import type { Publication } from '../../../ports/index.js'
import { SLOTS_PER_BUCKET } from './slot-map.js'
import type { SlotMap, SlotMapCache } from './slot-map.js'

/**
 * A redirection needs a map of at most this age, in ms. With older ones, the old and the new master of a partition would
 * redirect to each other, and a client gives up after a few redirections.
 */
const REDIRECT_AGE_MS_MAX = 1
/** For this many ms after a redirection, the client may not have sent the command again yet. */
const RESEND_MS = 2000
const NOTIFICATION = /^__key(space|event)@0__:/

/** The state of a connection to the cluster port. */
export class ClusterSession {
  readonly slots: SlotMapCache
  /** Whether the client has sent `READONLY`. */
  readsAnywhere = false
  /** When each slot was last redirected. It is emptied once the last redirection is older than `RESEND_MS`. */
  readonly #movedAtMs = new Map<number, number>()
  #lastMovedMs = -Infinity
  #lastOwnBuckets: readonly BucketRange[] = []

  constructor(slots: SlotMapCache) {
    this.slots = slots
    this.#readMap()
  }

  /**
   * The buckets of this connection's listings and notifications. They remain if this node is no master any more, because
   * these never make a client read the map again.
   */
  get ownBuckets(): readonly BucketRange[] {
    this.#readMap()
    return this.#lastOwnBuckets
  }

  #readMap(nowMs?: number): SlotMap {
    const map = this.slots.get(nowMs)
    if (map.ownBuckets.length > 0) this.#lastOwnBuckets = map.ownBuckets
    return map
  }

  /** Whether no command on one of these keys would be redirected. */
  servesAll(keys: readonly Uint8Array[], isWrite: boolean, nowMs: number): boolean {
    const { redirections } = this.#readMap(nowMs)
    if (!isWrite && this.readsAnywhere && nowMs - this.#lastMovedMs > RESEND_MS) return true
    return keys.every((key) => redirections[bucketOf(key)] === undefined)
  }

  /**
   * The `MOVED` error for a command, or undefined if it runs here. A command that could run here is redirected too if it
   * would overtake a redirected one.
   */
  redirect(
    keys: readonly Uint8Array[],
    isWrite: boolean,
    isInTransaction: boolean,
    inputMs: number
  ): string | undefined {
    if (this.servesAll(keys, isWrite, inputMs)) return undefined
    const nowMs = performance.now()
    const { redirections } = this.slots.get(nowMs, REDIRECT_AGE_MS_MAX)
    if (nowMs - this.#lastMovedMs > RESEND_MS) this.#movedAtMs.clear()
    const slots = keys.map((key) => slotOf(key))
    const mayStay = isInTransaction || (this.readsAnywhere && !isWrite) || slots.some((slot) => slot !== slots[0])
    for (const slot of slots) {
      const master = redirections[Math.floor(slot / SLOTS_PER_BUCKET)]
      if (master === undefined || (mayStay && nowMs - (this.#movedAtMs.get(slot) ?? -Infinity) > RESEND_MS)) continue
      if (!mayStay) this.#movedAtMs.set(slot, (this.#lastMovedMs = nowMs))
      return `MOVED ${slot} ${master.host}:${master.port}`
    }
    return undefined
  }

  /** Whether a message is the keyspace notification of a key that another node announces, and so publishes. */
  isForeignNotification({ channel, payload }: Publication): boolean {
    const [start, kind] = NOTIFICATION.exec(String.fromCodePoint(...channel.subarray(0, 15))) ?? []
    if (start === undefined) return false
    const bucket = bucketOf(kind === 'space' ? channel.subarray(start.length) : payload)
    return !this.ownBuckets.some(({ first, last }) => first <= bucket && bucket <= last)
  }
}
