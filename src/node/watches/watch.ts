import type { KvErrorDetail } from '../../base/index.js'
import type { Requester, WatchEvent, WatchRequest } from '../../ports/index.js'
import type { BucketSet } from './position.js'
import { SharedEvent } from './reader-queue.js'
import type { ReaderQueue } from './reader-queue.js'
import type { Target } from './targets.js'

/** The state of one watch, from the call of `StoreApi.watch` until it ends. */
export class Watch {
  readonly targets: readonly Target[]
  readonly scope: BucketSet
  readonly withPrevious: boolean
  readonly latestOnly: boolean
  readonly requester: Requester | undefined
  readonly queue: ReaderQueue
  /**
   * - `starting`: it waits for the current revisions of its buckets (`HeadRevisionReader`).
   * - `resetting`: between `reset` and `current`, in `CatchUpScheduler`. Its events have no positions.
   * - `catching-up`: it has a position of its own, in `CatchUpScheduler`.
   * - `live`: its position is that of the `LiveFeed`.
   */
  stage: 'starting' | 'resetting' | 'catching-up' | 'live' | 'ended' = 'starting'
  /**
   * Whether the watch skips reading the existing keys after `reset`. It then continues from the present, with a `mark`
   * event in place of the keys and `current`.
   */
  skipsState = false
  /** Incremented whenever the watch starts again, so that responses for an earlier start can be ignored. */
  startCount = 0

  constructor(
    { withPrevious, latestOnly, requester }: WatchRequest,
    targets: readonly Target[],
    scope: BucketSet,
    queue: ReaderQueue
  ) {
    this.targets = targets
    this.scope = scope
    this.withPrevious = withPrevious
    this.latestOnly = latestOnly
    this.requester = requester
    this.queue = queue
  }

  send(event: WatchEvent): void {
    this.queue.push(new SharedEvent(event))
  }
}

/** Is notified when a watch cannot continue. `WatchManager` implements this interface. */
export interface WatchOwner {
  /** Resets a watch because the history no longer has the changes that it needs next. */
  reset(watch: Watch): void
  end(watch: Watch, detail: KvErrorDetail): void
}
