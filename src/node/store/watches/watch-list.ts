import { overloaded } from '../../../base/index.ts'
import type { Bucket, KvErrorDetail } from '../../../base/index.ts'
import { ResourceBudget, limitWithin, ownHolder, RESOURCES } from '../../../ports/index.ts'
import type { WatchReader, WatchRequest } from '../../../ports/index.ts'
import { EVERY_BUCKET, BucketSet } from './position.ts'
import { ReaderQueue } from './reader-queue.ts'
import type { QueuedBytes } from './reader-queue.ts'
import { distinctTargets, validateTargets } from './targets.ts'
import type { Target } from './targets.ts'
import { Watch } from './watch.ts'

/**
 * The approximate memory of a watch, in bytes. `TARGET_BYTES` is added for each watched key or prefix, besides the
 * key's own bytes.
 */
const WATCH_BYTES = 1024
const TARGET_BYTES = 512

/** The watches that cover the same buckets. They get their periodic `mark` events together. */
export interface WatchGroup {
  readonly scope: BucketSet
  readonly watches: Set<Watch>
  markAtMs: number
}

/** All watches of a node, indexed by their reader and by the set of buckets that they cover. */
export class WatchList {
  readonly queued: QueuedBytes = { total: 0, readers: new Set() }
  readonly #byReader = new Map<WatchReader, Watch>()
  readonly #groups = new Map<string, WatchGroup>()
  readonly #bytes: ResourceBudget
  readonly #own = ownHolder()

  /** @param bytesMax the memory limit for all watches, without their queued events (`NodeTuning.watchesBytesMax`) */
  constructor(bytesMax: number) {
    this.#bytes = new ResourceBudget(RESOURCES.watchBytes, limitWithin(bytesMax))
  }

  get size(): number {
    return this.#byReader.size
  }

  get(reader: WatchReader): Watch | undefined {
    return this.#byReader.get(reader)
  }

  all(): Watch[] {
    return [...this.#byReader.values()]
  }

  /** The watches that have queued events. */
  withQueues(): Watch[] {
    return [...this.queued.readers].flatMap((reader) => this.get(reader) ?? [])
  }

  /** The oldest watch that covers exactly the buckets in `scope`. */
  oldestWith(scope: BucketSet): Watch | undefined {
    const [oldest] = this.#groups.get(nameOf(scope))?.watches ?? []
    return oldest
  }

  groups(): Iterable<WatchGroup> {
    return this.#groups.values()
  }

  /** Adds a watch, or says why it is rejected. @param markAtMs the deadline for its first periodic `mark` event */
  add(request: WatchRequest, reader: WatchReader, markAtMs: number): Watch | KvErrorDetail {
    const error = validateTargets(request.targets)
    if (error !== undefined) return error
    const targets = distinctTargets(request.targets)
    if (!this.#bytes.take(request.requester?.client ?? this.#own, bytesOf(targets)))
      return overloaded(`it has ${this.size} watches`)
    const own = scopeOf(targets)
    const group = this.#groups.getOrInsert(nameOf(own), { scope: own, watches: new Set(), markAtMs })
    const watch = new Watch(request, targets, group.scope, new ReaderQueue(reader, this.queued))
    group.watches.add(watch)
    this.#byReader.set(reader, watch)
    return watch
  }

  delete(watch: Watch): void {
    this.#byReader.delete(watch.queue.reader)
    this.#bytes.release(watch.requester?.client ?? this.#own, bytesOf(watch.targets))
    watch.queue.clear()
    const group = this.#groups.get(nameOf(watch.scope))
    if (group?.watches.delete(watch) === true && group.watches.size === 0) this.#groups.delete(nameOf(watch.scope))
  }
}

const bytesOf = (targets: readonly Target[]): number =>
  targets.reduce((bytes, { text }) => bytes + TARGET_BYTES + text.length, WATCH_BYTES)
const nameOf = ({ buckets }: BucketSet): string =>
  buckets.length === EVERY_BUCKET.buckets.length ? 'all' : buckets.join()

function scopeOf(targets: readonly Target[]): BucketSet {
  const buckets = new Set<Bucket>()
  for (const { bucket } of targets) {
    if (bucket === undefined) return EVERY_BUCKET
    buckets.add(bucket)
  }
  return new BucketSet([...buckets].toSorted((one, other) => one - other))
}
