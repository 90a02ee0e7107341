/**
 * Cursors that are integers below 2^53, as Redis clients in JavaScript need them: bucket(10 bits) ‖ member(13) ‖
 * place(30). The key at which the scan resumes does not fit into such a number. So the node that makes the cursor keeps
 * the key under the number `place`, and other nodes query it. If the node is gone or has forgotten the key, the scan
 * restarts that bucket: keys may come twice, but none is left out. The place 0 is the beginning of a bucket.
 */
import { FairQueue, Prng, toBucket } from '../../../../base/index.ts'
import type { Bucket } from '../../../../base/index.ts'
import type { PlaceQuery } from '../../../../../protocols/kv/index.ts'
import type { Holder } from '../../../../ports/index.ts'
import type { RpcDispatcher } from '../../../cluster/index.ts'
import { PeerRequestTable, sendQuery } from '../../../cluster/index.ts'
import type { StoreContext } from '../../context.ts'
import type { RequestResult } from '../../../partitions/index.ts'
import type { Gateway } from '../../requests/gateway.ts'
import { checksumParameters } from './scan-cursor.ts'
import type { ScanPosition, ScanParameters } from './scan-cursor.ts'

const PLACES = 2 ** 30
const MEMBERS = 2 ** 13
/**
 * A node numbers the scan cursors that it remembers. Each generation advances the first number by this much, so that
 * numbers from before the restart are not reused.
 */
const PLACES_PER_GENERATION = 2 ** 24
/**
 * How many scan cursors are remembered that no client has used yet. Cursors that were used are kept in case the page is
 * retried, and have their own limit. Both kinds together take at most 11 MiB. With a shared limit, one fast scan would
 * evict the cursors of all slow scans, which would then restart their buckets repeatedly.
 */
const KEPT_COUNT_MAX = 10_000
const USED_COUNT_MAX = 1000
/**
 * The retry interval of a cursor lookup on another node, in ms. The lookup ends after `LOOKUP_MS_MAX`, or after half of
 * the page's timeout if that is less.
 */
const LOOKUP_RETRY_MS = 250
const LOOKUP_MS_MAX = 1000
/**
 * The maximum number of requests in flight that look up a `SCAN` cursor at the node that issued it. Beyond that, a scan
 * skips the lookup, and restarts from the beginning of the cursor's bucket.
 */
const LOOKUP_COUNT_MAX = 4096

interface Kept {
  readonly client: Holder | undefined
  readonly bucket: Bucket
  readonly subject: number
  readonly after: Uint8Array
}

/**
 * The key at which each numeric cursor resumes, by cursor number. When the cache is full, the client with the most
 * cursors loses its oldest.
 */
class CursorKeyCache {
  readonly #byPlace = new Map<number, Kept>()
  readonly #byClient = new FairQueue<Holder | undefined, number>()
  readonly #countMax: number

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  get(place: number): Kept | undefined {
    return this.#byPlace.get(place)
  }

  add(place: number, kept: Kept): void {
    this.#byPlace.set(place, kept)
    this.#byClient.add(kept.client, place)
    if (this.#byPlace.size > this.#countMax) this.delete(this.#byClient.oldestOfLongest()!)
  }

  delete(place: number): boolean {
    this.#byClient.delete(this.#byPlace.get(place)?.client, place)
    return this.#byPlace.delete(place)
  }
}

/** The parts of a numeric cursor. */
export interface NumericCursor {
  readonly bucket: Bucket
  readonly member: number
  readonly place: number
}

/** Parses a numeric scan cursor. Returns undefined unless the text is a decimal integer below 2^53. */
export function parseNumericCursor(text: string): NumericCursor | undefined {
  const number = Number(text)
  if (!/^\d{1,16}$/.test(text) || !Number.isSafeInteger(number)) return undefined
  return {
    bucket: toBucket(Math.floor(number / PLACES / MEMBERS)),
    member: Math.floor(number / PLACES) % MEMBERS,
    place: number % PLACES
  }
}

/**
 * Maps numeric scan cursors, as Redis clients need them, to the keys at which the scans continue. A cursor that another
 * node has created is looked up at that node.
 */
export class ScanCursorTable {
  readonly #node: StoreContext
  readonly #kept = new CursorKeyCache(KEPT_COUNT_MAX)
  readonly #used = new CursorKeyCache(USED_COUNT_MAX)
  /** Requests in flight that look up a scan cursor at the node that created it. */
  readonly #lookups: PeerRequestTable
  #lastPlace: number

  constructor(node: StoreContext, calls: RpcDispatcher, gateway: Gateway) {
    this.#lookups = new PeerRequestTable('cursor lookups', calls, gateway, LOOKUP_RETRY_MS)
    this.#node = node
    // Members without replicas start at a random cursor number. They all have the same member number and generation, so
    // their cursors could collide otherwise, and a client may send one such member's cursor to another.
    this.#lastPlace =
      node.options.hasNoReplicas === true
        ? new Prng(`${node.options.seed}/places`).below(PLACES)
        : (node.boot.generation % (PLACES / PLACES_PER_GENERATION)) * PLACES_PER_GENERATION
  }

  createCursor(subject: ScanParameters, { bucket, after }: ScanPosition, client?: Holder): string {
    if (after === undefined) return String(bucket * MEMBERS * PLACES)
    const place = (this.#lastPlace = (this.#lastPlace % (PLACES - 1)) + 1)
    // Copy the key: it may be a view into the buffer of a whole page of scan results, and would keep that buffer in
    // memory.
    this.#kept.add(place, { client, bucket, subject: checksumParameters(subject), after: Uint8Array.from(after) })
    return String((bucket * MEMBERS + ((this.#node.cluster.selfMember ?? 0) % MEMBERS)) * PLACES + place)
  }

  /**
   * Returns the key after which a Redis `SCAN` cursor that this node issued continues, or undefined if the cursor is no
   * longer cached.
   */
  keyOf({ bucket, subject, place }: PlaceQuery): Uint8Array | undefined {
    const kept = this.#kept.get(place) ?? this.#used.get(place)
    if (kept?.bucket !== bucket || kept.subject !== subject) return undefined
    if (this.#kept.delete(place)) this.#used.add(place, kept)
    return kept.after
  }

  /**
   * Finds the key after which a scan with this numeric Redis cursor continues. `done` may be called before this
   * returns. It gets undefined if the key is unknown; the scan must then restart at the beginning of its bucket.
   */
  find(
    subject: ScanParameters,
    { bucket, member, place }: NumericCursor,
    timeoutMs: number,
    done: (after: Uint8Array | undefined) => void
  ): void {
    const {
      cluster: { map, selfMember },
      turn: { nowMs }
    } = this.#node
    const query: PlaceQuery = { kind: 'place', bucket, subject: checksumParameters(subject), place }
    const peer = map?.members.find(({ id }) => id % MEMBERS === member)?.peer
    if (member === (selfMember ?? 0) % MEMBERS) done(this.keyOf(query))
    else if (place === 0 || peer === undefined || this.#lookups.count >= LOOKUP_COUNT_MAX) done(undefined)
    else
      this.#lookups.open(
        {
          peer,
          deadlineMs: nowMs + Math.min(LOOKUP_MS_MAX, timeoutMs / 2),
          attempt: (id) => sendQuery(this.#node, peer, { id, bucket, query, timeoutMs: LOOKUP_RETRY_MS }),
          abort: () => done(undefined),
          accepts: (result) => placeOf(result) !== undefined,
          settle: (result) => done(placeOf(result)?.after)
        },
        nowMs
      )
  }
}

const placeOf = (result: RequestResult): { readonly after: Uint8Array | undefined } | undefined =>
  result.kind === 'query' && result.result.kind === 'place' ? result.result : undefined
