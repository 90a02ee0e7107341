import { setTimeout as pause } from 'node:timers/promises'
import type { SnapshotFrames } from '../../ports/index.ts'
import type { EventLoopIdleWaiter } from './idle-waiter.ts'

/**
 * A snapshot stream waits for this node to be idle each time this many bytes were transferred. A wait takes at least
 * two turns of the event loop, and a turn takes milliseconds if the machine is short of CPU time. With a higher value,
 * snapshots are faster under load; with a lower one, clients of a busy node wait less.
 */
const BYTES_PER_WAIT = 192 * 1024
/** How often a stream polls the disk while the disk is behind with its writes, in ms. */
const DISK_CHECK_MS = 20

export interface ReceivingDisk {
  /**
   * Whether the disk has such a backlog from earlier writes that more data would soon stall all writes, including those
   * of clients.
   */
  isBehind(): boolean
  /**
   * The longest time for which an incoming snapshot is paused to let the disk catch up, in ms. It must be shorter than
   * the sender's timeout.
   */
  readonly waitMsMax: number
}

/**
 * Slows down snapshots while this node is busy, so that clients come first. The bytes of all streams in one direction
 * are counted together, so concurrent snapshots share one rate.
 */
export class SnapshotThrottle {
  readonly #idleWaiter: Pick<EventLoopIdleWaiter, 'wait'>
  readonly #disk: ReceivingDisk | undefined
  #bytes = 0
  /** The latest wait for an idle event loop. All streams queue behind it, not only the one that began it. */
  #latestWait: Promise<void> = Promise.resolve()

  /** @param disk the disk that incoming snapshots are written to. Undefined for outgoing snapshots */
  constructor(idleWaiter: Pick<EventLoopIdleWaiter, 'wait'>, disk?: ReceivingDisk) {
    this.#idleWaiter = idleWaiter
    this.#disk = disk
  }

  /** To be called after each snapshot frame. Counts the frame's bytes, and resolves when the stream may continue. */
  async #after(frameBytes: number): Promise<void> {
    this.#bytes += frameBytes
    if (this.#bytes < BYTES_PER_WAIT) {
      await this.#latestWait
      return
    }
    this.#bytes = 0
    await (this.#latestWait = this.#idleWaiter.wait())
    const disk = this.#disk
    if (disk === undefined) return
    for (const endMs = performance.now() + disk.waitMsMax; disk.isBehind() && performance.now() < endMs;)
      await pause(DISK_CHECK_MS, undefined, { ref: false })
  }

  /** Yields the frames of a snapshot at the throttled rate. Does not throttle while `isUrgent` returns true. */
  async *pass(frames: SnapshotFrames, isUrgent = (): boolean => false): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const frame of frames) {
      if (typeof frame === 'function') {
        await new Promise<void>(frame)
        continue
      }
      yield frame
      if (!isUrgent()) await this.#after(frame.length)
    }
  }
}
