/** A watch that resumes after failures, and deduplicates changes. */
import type { Backend, StoredChange, StoreEvent, WatchRequest } from './backend.js'
import { identityOf } from './bytes.js'
import { follow } from './follow.js'
import type { Interruption } from './follow.js'

export type FollowedEvent = StoreEvent | Interruption

/**
 * How many changes since a watch's last position are remembered for deduplication, at about 100 bytes each. Those
 * beyond may come twice after an interruption.
 */
const REMEMBERED_COUNT_MAX = 200_000

/**
 * The events of a watch, until the signal aborts. Once it has begun, it reconnects indefinitely.
 * @param isContinued whether it takes the place of a watch that has begun
 * @throws {GoKeyDbError} if the watch is rejected, or cannot begin in time
 */
export function followChanges(
  backend: Pick<Backend, 'watch'>,
  request: WatchRequest,
  signal: AbortSignal,
  isContinued = false
): AsyncGenerator<FollowedEvent, void> {
  const progress = new WatchPositionTracker(request.since)
  const connect = (): AsyncIterable<StoreEvent> => backend.watch({ ...request, since: progress.resume() }, signal)
  return follow(connect, (received) => progress.take(received), signal, isContinued)
}

/** Tracks the position at which a watch resumes, and drops changes that are redelivered after it. */
export class WatchPositionTracker {
  #position: string | undefined
  /** Whether the watch is receiving a snapshot of the present state: between the events `reset` and `current`. */
  #isInState = false
  /** The changes that this connection has brought since `#position`. */
  #recent: string[] = []
  /**
   * How many redeliveries of each change are expected after a reconnect. It is a count, because a transaction may
   * change a key twice.
   */
  readonly #duplicates = new Map<string, number>()

  constructor(since: string | undefined) {
    this.#position = since
  }

  /** Call this for each new connection. @returns its `since` */
  resume(): string | undefined {
    for (const name of this.#recent) {
      if (this.#duplicates.size < REMEMBERED_COUNT_MAX)
        this.#duplicates.set(name, (this.#duplicates.get(name) ?? 0) + 1)
    }
    this.#recent = []
    return this.#position
  }

  /** @returns the event without duplicate changes, which may leave none */
  take(event: StoreEvent): StoreEvent {
    if (event.kind === 'reset') {
      this.#reach('start') // a partial snapshot is useless, so it restarts after an interruption
      this.#duplicates.clear()
      this.#isInState = true
      return event
    }
    const { position } = event
    const changes = event.kind === 'changes' ? event.changes.filter((each) => this.#isNew(each, position)) : undefined
    // A watch that ends may repeat the position of its last mark. The changes since that mark will then come again, and
    // must stay remembered.
    if (position !== undefined && position !== this.#position) this.#reach(position)
    if (changes === undefined) return event
    return changes.length === 0 && position !== undefined
      ? { kind: 'mark', position }
      : { kind: 'changes', changes, position }
  }

  #reach(position: string): void {
    this.#position = position
    this.#isInState = false
    this.#recent = []
  }

  #isNew({ revision, kind, key, buckets }: StoredChange, position: string | undefined): boolean {
    if (this.#isInState || (position !== undefined && this.#duplicates.size === 0)) return true
    const name = `${revision} ${kind} ${kind === 'cleared' ? JSON.stringify(buckets) : identityOf(key)}`
    if (this.#recent.length < REMEMBERED_COUNT_MAX) this.#recent.push(name)
    const count = this.#duplicates.get(name) ?? 0
    if (count > 1) this.#duplicates.set(name, count - 1)
    else this.#duplicates.delete(name)
    return count === 0
  }
}
