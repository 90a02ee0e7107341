import type { Logger } from '../../base/index.js'
import type { DiskRoom } from '../../ports/index.js'
import type { GroupCommit } from '../persistence/group-commit.js'
import type { Replica } from './replica.js'

/** Tells all Raft groups on this node how much free space (room) its disk has, and logs a message when that changes. */
export class RoomReports {
  readonly #commit: GroupCommit
  readonly #log: Logger
  /** The room on this node's disk, as last reported to the groups. */
  #room: DiskRoom = 'ample'
  /** Whether the disk has been full at some time since it last had ample room. */
  #wasFull = false

  constructor(commit: GroupCommit, log: Logger) {
    this.#commit = commit
    this.#log = log
  }

  /** To be called for a replica that has just started. */
  started(replica: Replica, nowMs: number): void {
    if (this.#room !== 'ample') replica.setRoom(this.#room, nowMs)
  }

  /**
   * Call this repeatedly while the disk is low on space: each call makes the Raft leaders on this node try again to
   * transfer their leadership.
   */
  tell(replicas: readonly Replica[], nowMs: number): void {
    const { room } = this.#commit
    if (room === 'ample' && this.#room === 'ample') return
    for (const replica of replicas) replica.setRoom(room, nowMs)
    if (room === this.#room) return
    const { freeBytes } = this.#commit
    if (room === 'ample') this.#log.info("this node's disk has room again", { freeBytes })
    else if (room === 'short' && this.#room === 'ample')
      this.#log.warn(
        "this node's disk is nearly full: partitions that need this node for a quorum refuse to set keys until space is freed",
        { freeBytes }
      )
    else if (room === 'none' && !this.#wasFull)
      this.#log.error(
        "this node's disk is full: as long as the other replicas have room, this node receives no more entries and falls behind",
        { freeBytes }
      )
    this.#room = room
    this.#wasFull = room !== 'ample' && (this.#wasFull || room === 'none')
  }
}
