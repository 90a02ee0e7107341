/**
 * Turns a consecutive run of key changes into watch events, and delivers each event to the watches on the changed keys.
 */
import type { BucketRange } from '../../../base/index.ts'
import { collectionTypeOf } from '../../../../protocols/kv/index.ts'
import type { Change, ChangeSpan } from '../../../../protocols/kv/index.ts'
import type { KeyChange } from '../../../ports/index.ts'
import { encodeShortPosition, UNKNOWN } from './position.ts'
import type { Position, BucketSet, Timeline } from './position.ts'
import { hasBucket } from './ranges.ts'
import { SharedEvent } from './reader-queue.ts'
import type { TargetIndex } from './targets.ts'
import type { Watch } from './watch.ts'

/** Watches that are at the same position, and so get new changes together. */
export interface Audience {
  readonly position: Position
  readonly index: TargetIndex<Watch>
}

/**
 * Delivers a run of consecutive changes (a `ChangeSpan`) to the watches in `audience`, which share one position. Skips
 * changes that they have already received, and advances their position. The caller has to check that there is no gap:
 * the position must be at least the span's `after` in all its buckets.
 * @param shouldStop is called before each event. If it returns true, delivery stops, and the position stays before that
 * event
 */
export function deliver(
  { range, upTo, changes }: ChangeSpan,
  audience: Audience,
  timeline: Timeline,
  shouldStop?: () => boolean
): void {
  for (let from = 0, to = 0; from < changes.length; from = to) {
    const { revision } = changes[from]!
    while (changes[to]?.revision === revision) to++
    const event = changes.slice(from, to)
    const found = event.map((change) => watchesOf(change, audience))
    if (found.every((sets) => sets.length === 0)) continue
    if (shouldStop?.() === true) return
    audience.position.raise(range, revision)
    const sharedEvents = new SharedEventFactory(event, audience.position, timeline)
    if (event.length === 1) {
      for (const watches of found[0] ?? []) for (const watch of watches) watch.queue.push(sharedEvents.complete(watch))
    } else {
      for (const [watch, own] of changesByWatch(event, found))
        watch.queue.push(own.length === event.length ? sharedEvents.complete(watch) : sharedEvents.part(watch, own))
    }
  }
  audience.position.raise(range, upTo)
}

/**
 * Selects the watches that this change concerns from an `Audience`, a group of watches that have received changes up to
 * the same position. Selects none if that position is unknown, or already includes the change.
 */
function watchesOf(change: Change, { position, index }: Audience): Array<Iterable<Watch>> {
  const buckets = bucketsOf(change)
  const lowest = change.kind === 'cleared' ? position.lowest(buckets) : change.bucket
  const reached = lowest === undefined ? UNKNOWN : position.at(lowest)
  if (reached === UNKNOWN || reached >= change.revision) return []
  if (change.kind !== 'cleared') return index.matching(change.database, change.key)
  const isConcerned = ({ targets }: Watch): boolean =>
    targets.some(
      ({ database, bucket }) =>
        database === change.database &&
        (bucket === undefined || (hasBucket(buckets, bucket) && position.at(bucket) < change.revision))
    )
  return [[...index.inDatabase(change.database)].filter(isConcerned)]
}

const bucketsOf = ({ bucket, lastBucket }: Change): BucketRange => ({ first: bucket, last: lastBucket })

function changesByWatch(
  event: readonly Change[],
  found: ReadonlyArray<ReadonlyArray<Iterable<Watch>>>
): Map<Watch, Change[]> {
  const byWatch = new Map<Watch, Change[]>()
  for (const [at, change] of event.entries()) {
    for (const watches of found[at] ?? []) for (const watch of watches) byWatch.getOrInsert(watch, []).push(change)
  }
  return byWatch
}

/**
 * The parts of an event that watches with the same buckets share: the encoded position, and the complete event without
 * and with previous values.
 */
interface Shared {
  readonly position: string | undefined
  plain?: SharedEvent
  withPrevious?: SharedEvent
}

/**
 * Builds the objects that describe one watch event, for all watches that receive it. All watches get the same object
 * for a key change, so that a front end such as HTTP can encode it once.
 */
class SharedEventFactory {
  readonly #event: readonly Change[]
  readonly #position: Position
  readonly #timeline: Timeline
  readonly #byScope = new Map<BucketSet, Shared>()
  readonly #plain = new Map<Change, KeyChange>()
  readonly #withPrevious = new Map<Change, KeyChange>()

  constructor(event: readonly Change[], position: Position, timeline: Timeline) {
    this.#event = event
    this.#position = position
    this.#timeline = timeline
  }

  complete(watch: Watch): SharedEvent {
    const shared = this.#shared(watch)
    if (watch.withPrevious) return (shared.withPrevious ??= this.part(watch, this.#event))
    return (shared.plain ??= this.part(watch, this.#event))
  }

  part(watch: Watch, changes: readonly Change[]): SharedEvent {
    return new SharedEvent({
      kind: 'changes',
      changes: changes.map((change) => this.#keyChange(change, watch)),
      position: this.#shared(watch).position
    })
  }

  #keyChange(change: Change, { withPrevious }: Watch): KeyChange {
    const known = withPrevious ? this.#withPrevious : this.#plain
    return known.get(change) ?? known.getOrInsert(change, toKeyChange(change, withPrevious))
  }

  /**
   * Returns the parts of the event that all watches on the same buckets (`scope`) share, such as the encoded resume
   * position. A watch that is being reset gets no position. Caching by scope alone is still safe, because such a watch
   * has a `SharedEventFactory` to itself.
   */
  #shared({ scope, stage }: Watch): Shared {
    const shared = this.#byScope.get(scope)
    if (shared !== undefined) return shared
    const position = stage === 'resetting' ? undefined : encodeShortPosition(this.#position, scope, this.#timeline)
    return this.#byScope.getOrInsert(scope, { position })
  }
}

function toKeyChange(change: Change, withPrevious: boolean): KeyChange {
  const { database, key, kind, revision, value, expiresAtMs, previous } = change
  const result: { -readonly [Field in keyof KeyChange]: KeyChange[Field] } = { database, key, kind, revision }
  if (value !== undefined) result.value = value
  const type = collectionTypeOf(change.typeTag)
  if (type !== undefined) result.type = type
  if (expiresAtMs !== undefined) result.expiresAtMs = expiresAtMs
  if (withPrevious && previous === 'omitted') result.isPreviousOmitted = true
  if (withPrevious && typeof previous === 'object') result.previous = previous
  if (kind === 'cleared' && database === 0) result.buckets = bucketsOf(change)
  return result
}
