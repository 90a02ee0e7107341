import type { RedisNode } from '../options.js'
import type { Job } from './batch.js'
import type { ReplyRoom } from './reply-room.js'

/** A burst reads this many bytes of values, and one value more. The other keys are left to the lanes, which can wait for room. */
export const BURST_BYTES_MAX = 128 * 1024
/** The connection's later commands wait for a burst. So after this many ms, the keys of a partition that does not answer are left to the lanes. */
const BURST_MS_MAX = 100

/**
 * The short way for a run of `GET`s while nothing else of their connection is under way: one call of `NodeApi.getNearby`, without an action, a lane and a
 * request for each key.
 */
export class GetBurst<Get extends Job> {
  readonly database: number
  readonly #gets: Get[] = []
  readonly #keys: Buffer[] = []
  readonly #fallBack: (get: Get, key: Buffer, database: number) => void

  /** @param fallBack carries out a `GET` the usual way. It is called in their order */
  constructor (database: number, fallBack: (get: Get, key: Buffer, database: number) => void) {
    this.database = database
    this.#fallBack = fallBack
  }

  add (get: Get, key: Buffer): void {
    this.#gets.push(get)
    this.#keys.push(key)
  }

  /** Instead of `begin`, because another command has followed. */
  dissolve (): void {
    for (const [at, get] of this.#gets.entries()) this.#fallBack(get, this.#keys[at] as Buffer, this.database)
  }

  /**
   * Keys of one bucket take effect in their order: once the node leaves one out, it leaves out all later ones of that partition. And once a value
   * has no room, all later keys are read again with it.
   */
  begin (node: Pick<RedisNode, 'getNearby'>, room: ReplyRoom, ended: () => void): void {
    const { database } = this
    room.hold(BURST_BYTES_MAX)
    node.getNearby({ database, keys: this.#keys, bytesMax: BURST_BYTES_MAX, timeoutMs: BURST_MS_MAX }, (values) => {
      room.hold(-BURST_BYTES_MAX)
      let hasRoom = true
      for (let at = 0; at < values.length; at++) {
        const [get, found] = [this.#gets[at] as Get, values[at]]
        hasRoom &&= room.admits(get.order, found?.value.length ?? 0)
        if (found === undefined || !hasRoom) this.#fallBack(get, this.#keys[at] as Buffer, database)
        else get.done(found === null ? null : found.value)
      }
      ended()
    })
  }
}
