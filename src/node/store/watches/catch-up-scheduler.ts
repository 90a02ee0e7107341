import { toRevision } from '../../../base/index.ts'
import type { Bucket } from '../../../base/index.ts'
import type { Change, ChangeSpan } from '../../../../protocols/kv/index.ts'
import { deliver } from './delivery.ts'
import type { HeadRevisionReader } from './head-revision-reader.ts'
import type { LiveFeed } from './live-feed.ts'
import { encodePosition, Position } from './position.ts'
import type { Timeline } from './position.ts'
import type { CurrentStateReader } from './current-state-reader.ts'
import type { ChangeHistoryPull, ChangeHistoryClient } from './change-history-client.ts'
import { rangeOf } from './ranges.ts'
import { TargetIndex } from './targets.ts'
import type { Watch, WatchOwner } from './watch.ts'

/**
 * Limits how many lagging watches catch up concurrently. One read (of changes, or of a page of keys) may be in flight
 * per this many bytes of the memory budget for queued watch events. The other watches wait.
 */
const READ_BYTES = 4 * 1024 * 1024
/**
 * How many pulls are exempt from the limit on concurrent reads because they have already tried all nodes in vain. Such
 * pulls may wait five seconds for an unresponsive node, and seldom get data.
 */
const DOUBTFUL_PULLS_MAX = 240
/**
 * A watch fetches changes ahead of its reader until this many bytes are queued. So a slow reader does not depend on the
 * history, which the writes of other keys displace, and `latestOnly` finds changes to coalesce.
 */
const READ_AHEAD_BYTES = 1024 * 1024

/**
 * A watch that is still fetching past changes. Until it has caught up with the node's shared stream of new changes, it
 * tracks a position of its own.
 */
interface CatchUp {
  readonly watch: Watch
  readonly position: Position
  readonly index: TargetIndex<Watch>
  /**
   * Reads the current values of the watched keys while the watch is being reset, that is, sent the full state instead
   * of changes. Undefined at other times.
   */
  state: CurrentStateReader | undefined
  /** The bytes of changes that were queued since the last page of `state`. They are limited, so that pages continue. */
  aheadBytes: number
  /**
   * For a watch that starts over by reading all existing keys: the position at which it is up to date, and gets its
   * `current` event. Set once the keys are read. Keys that were written during the read are skipped by it, and arrive
   * as changes up to this position.
   */
  currentAt: Position | undefined
  pull: ChangeHistoryPull | undefined
  /**
   * The bucket to fetch changes for next, if the last fetched changes could not be delivered because the watch still
   * lacks earlier changes of this bucket.
   */
  laggingBucket: Bucket | undefined
}

export interface CatchUpSchedulerParts {
  readonly feed: LiveFeed
  readonly pulls: ChangeHistoryClient
  readonly heads: HeadRevisionReader
  readonly owner: WatchOwner & { readonly timeline: Timeline }
  /** Queues `work` to run inside a turn. */
  readonly soon: (work: () => void) => void
}

/**
 * Brings watches up to date that lag behind the live feed, which delivers changes as they happen. Each such watch
 * fetches the changes that it lacks, as fast as its client consumes them. It catches up one partition at a time, and
 * takes the feed's changes for the partitions in which it has caught up. Once it has caught up in all, it is handed
 * over to the feed.
 */
export class CatchUpScheduler {
  readonly #parts: CatchUpSchedulerParts
  readonly #readsMax: number
  /**
   * A threshold for the total bytes of events that are queued for all watches of this node. Above it, no more changes
   * are queued for a watch whose client has paused reading; they are fetched again later. At twice this size, the
   * watches of slow clients are ended.
   */
  readonly #crowdedBytes: number
  readonly #all = new Map<Watch, CatchUp>()
  readonly #index = new TargetIndex<Watch>()
  /**
   * Watches that are catching up on past changes. Those in `#due` may be able to make progress now. Those in `#queued`
   * wait only because too many reads are in flight.
   */
  readonly #due = new Set<CatchUp>()
  readonly #queued = new Set<CatchUp>()
  /**
   * The watches with a request in flight, either for past changes or for a page of current keys. A watch that was
   * removed after requesting a page still counts.
   */
  readonly #reading = new Set<CatchUp>()

  /** @param queuesBytesMax the limit on the events queued for all readers (`NodeTuning.watchQueuesBytesMax`) */
  constructor(parts: CatchUpSchedulerParts, queuesBytesMax: number) {
    this.#parts = parts
    this.#readsMax = Math.max(1, Math.floor(queuesBytesMax / READ_BYTES))
    this.#crowdedBytes = queuesBytesMax / 2
  }

  /**
   * Makes a watch fetch the changes that it has missed since `position`, which is copied.
   * @param state given if the watch has to start over. It reads the existing keys, which are delivered before the
   * changes
   */
  add(watch: Watch, position: Position, state?: CurrentStateReader): void {
    watch.stage = state === undefined ? 'catching-up' : 'resetting'
    if (this.#joins(watch, position)) return
    const own = new Position(watch.scope, (bucket) => position.at(bucket))
    const catchUp: CatchUp = {
      watch,
      position: own,
      index: new TargetIndex(),
      state,
      aheadBytes: 0,
      currentAt: undefined,
      pull: undefined,
      laggingBucket: undefined
    }
    catchUp.index.add(watch)
    this.#index.add(watch)
    this.#all.set(watch, catchUp)
    this.#due.add(catchUp)
  }

  delete(watch: Watch): void {
    const catchUp = this.#all.get(watch)
    if (catchUp === undefined) return
    this.#all.delete(watch)
    this.#index.delete(watch)
    this.#due.delete(catchUp)
    this.#queued.delete(catchUp)
    if (catchUp.pull === undefined) return
    this.#parts.pulls.cancel(catchUp.pull)
    this.#reading.delete(catchUp)
  }

  positionOf(watch: Watch): Position | undefined {
    return this.#all.get(watch)?.position
  }

  /** Lets a watch continue to catch up, once its reader can take events again. */
  onResumed(watch: Watch): void {
    const catchUp = this.#all.get(watch)
    if (catchUp !== undefined) this.#due.add(catchUp)
  }

  /**
   * Passes newly arrived changes to the watches that are still catching up. A watch takes them only if it has received
   * all earlier changes of these buckets.
   */
  onFeedSpan(span: ChangeSpan): void {
    this.#offer(span, this.#all.values())
  }

  #offer(span: ChangeSpan, catchUps: Iterable<CatchUp>): void {
    let byWatch: ((watch: Watch) => readonly Change[]) | undefined
    for (const catchUp of catchUps) {
      const { watch } = catchUp
      if (!this.#takesChanges(catchUp) || !watch.scope.overlaps(span.range)) continue
      byWatch ??= this.#groupByWatch(span.changes)
      this.#take(catchUp, { ...span, changes: byWatch(watch) })
      this.#due.add(catchUp)
    }
  }

  /** Finds the changes that may concern each watch, so that thousands of watches do not each search them all. */
  #groupByWatch(changes: readonly Change[]): (watch: Watch) => readonly Change[] {
    if (this.#all.size === 1 || changes.some(({ kind }) => kind === 'cleared')) return () => changes
    const byTarget = new Map<ReadonlySet<Watch>, Change[]>()
    for (const change of changes)
      for (const watches of this.#index.matching(change.database, change.key))
        byTarget.getOrInsert(watches, []).push(change)
    const byWatch = new Map<Watch, readonly Change[]>()
    for (const [watches, own] of byTarget)
      for (const watch of watches) byWatch.set(watch, byWatch.has(watch) ? changes : own)
    return (watch) => byWatch.get(watch) ?? []
  }

  /**
   * Delivers the changes of a bucket range (`span`) to a watch, unless that would leave a gap: in one of these buckets,
   * the watch still lacks changes from before the span.
   * @returns the bucket with the gap, if any
   */
  #take(catchUp: CatchUp, span: ChangeSpan): Bucket | undefined {
    const { position, watch } = catchUp
    const lowest = position.lowest(span.range)
    if (lowest !== undefined && position.at(lowest) < span.after) return lowest
    const { bytes } = watch.queue
    deliver(span, catchUp, this.#parts.owner.timeline, () => this.#isCrowdedOut(watch))
    if (watch.latestOnly) watch.queue.keepLatest()
    catchUp.aheadBytes += watch.queue.bytes - bytes
    return undefined
  }

  /**
   * Processes the watches that are catching up on past changes, and starts their next reads of the change history. To
   * be called in every turn.
   */
  step(): void {
    for (const catchUp of this.#due) {
      this.#due.delete(catchUp)
      if (!this.#settles(catchUp) && !this.#reading.has(catchUp)) this.#queued.add(catchUp)
    }
    if (this.#queued.size === 0) return
    const readsMax =
      this.#readsMax +
      Math.min(DOUBTFUL_PULLS_MAX, [...this.#reading].filter(({ pull }) => pull?.wasForgotten === true).length)
    for (const catchUp of this.#queued) {
      if (this.#reading.size >= readsMax) return
      this.#queued.delete(catchUp)
      const { watch, state } = catchUp
      if (state !== undefined && this.#takesPage(watch)) this.#readPage(catchUp, state)
      else if (this.#takesChanges(catchUp) && !this.#isCrowdedOut(watch)) this.#pull(catchUp)
    }
  }

  /** A page for a full connection has to be queued, so it is read only while the node's queues are nearly empty. */
  #takesPage({ queue }: Watch): boolean {
    return !(queue.totalBytes > this.#crowdedBytes / 4 ? queue.blockIfFull() : queue.isBlocked)
  }

  /**
   * Between the pages of its state, a watch takes changes only while its reader pauses. It takes none while a page is
   * in flight, which might then follow a change with an older value of its key.
   */
  #takesChanges(catchUp: CatchUp): boolean {
    const { watch, state, pull, aheadBytes } = catchUp
    if (state === undefined) return hasCapacity(watch)
    return (
      watch.queue.isBlocked && aheadBytes <= READ_AHEAD_BYTES && (pull !== undefined || !this.#reading.has(catchUp))
    )
  }

  #isCrowdedOut({ queue }: Watch): boolean {
    return queue.isBlocked && queue.totalBytes > this.#crowdedBytes
  }

  /**
   * If a watch that was reset has now received all existing keys, sends it the `current` event, which says so. Then
   * tries to move the watch from reading past changes to the live feed of new ones.
   * @returns whether the watch was moved
   */
  #settles(catchUp: CatchUp): boolean {
    const { watch, position, currentAt } = catchUp
    if (currentAt !== undefined && !position.isBehind(currentAt)) {
      catchUp.currentAt = undefined
      watch.stage = 'catching-up'
      watch.send({ kind: 'current', position: encodePosition(position, watch.scope, this.#parts.owner.timeline) })
    }
    return this.#joins(watch, position)
  }

  #joins(watch: Watch, position: Position): boolean {
    const { feed } = this.#parts
    if (
      watch.stage !== 'catching-up' ||
      !hasCapacity(watch) ||
      // A live watch may be ended for being slow, and a reader that has not taken `current` would then start over.
      watch.queue.position === 'start' ||
      position.isBehind(feed.position, watch.scope) ||
      feed.position.isBehind(position, watch.scope)
    )
      return false
    this.delete(watch)
    watch.stage = 'live'
    feed.index.add(watch)
    return true
  }

  /**
   * Fetches the changes that a lagging watch has missed. Among the buckets in which the watch is behind this node's
   * live feed of changes, it starts with the one at the lowest revision. If there is none, the feed will deliver the
   * rest.
   */
  #pull(catchUp: CatchUp): void {
    const { feed, pulls, owner } = this.#parts
    const { watch, position } = catchUp
    const bucket = catchUp.laggingBucket ?? position.lowestBehind(feed.position)
    if (bucket === undefined) return
    this.#reading.add(catchUp)
    catchUp.pull = pulls.start(
      { bucket, after: toRevision(position.at(bucket)), range: rangeOf(bucket, bucket) },
      (result) => {
        catchUp.pull = undefined
        this.#endRead(catchUp)
        if (result.kind === 'span') this.#onPulled(catchUp, result.span)
        else if (result.kind === 'gone') owner.reset(watch)
        else owner.end(watch, result.detail)
      }
    )
  }

  #onPulled(catchUp: CatchUp, span: ChangeSpan): void {
    catchUp.laggingBucket = undefined
    if (span.upTo <= span.after) return
    catchUp.laggingBucket = this.#take(catchUp, span)
    this.#offer(span, this.#queued) // after a failover, all watches of a client need the same spans
  }

  #readPage(catchUp: CatchUp, state: CurrentStateReader): void {
    const { watch } = catchUp
    catchUp.aheadBytes = 0
    this.#reading.add(catchUp)
    state.next((page) => {
      this.#parts.soon(() => {
        if (!this.#endRead(catchUp)) return
        if (page.kind === 'failed') this.#parts.owner.end(watch, page.detail)
        else if (page.changes.length > 0) watch.send({ kind: 'changes', changes: page.changes, position: undefined })
        if (page.kind === 'page' && state.isComplete) this.#stateRead(catchUp)
      })
    })
  }

  #stateRead(catchUp: CatchUp): void {
    const { watch } = catchUp
    catchUp.state = undefined
    this.#parts.heads.request(watch.scope, (head) => {
      if (this.#all.get(watch) !== catchUp) return
      if (!(head instanceof Position)) {
        this.#parts.owner.end(watch, head)
        return
      }
      catchUp.currentAt = head
      this.#due.add(catchUp)
    })
  }

  /**
   * Marks a watch's read (of changes, or of a page of keys) as finished. @returns false if the result is no longer
   * needed
   */
  #endRead(catchUp: CatchUp): boolean {
    this.#reading.delete(catchUp)
    if (this.#all.get(catchUp.watch) !== catchUp) return false
    this.#due.add(catchUp)
    return true
  }
}

const hasCapacity = ({ queue }: Watch): boolean => queue.bytes <= READ_AHEAD_BYTES
