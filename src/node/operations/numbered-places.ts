/**
 * Cursors that are whole numbers below 2^53, as Redis clients in JavaScript need them: bucket(10 bits) ‖ member(13) ‖
 * place(30). A key does not fit into such a number. So the node that makes the cursor keeps the key under the number
 * `place`, and other nodes ask it. If the node is gone or has forgotten the key, the bucket begins again: keys may come
 * twice, but none is left out. The place 0 is the beginning of a bucket.
 */
import { FairQueue, toBucket } from '../../base/index.js'
import type { Bucket, Generation, PeerId } from '../../base/index.js'
import { partitionAt } from '../../core/cluster-map/index.js'
import type { KvResponseMessage, PlaceQuery } from '../../../protocols/kv/index.js'
import type { Holder, Turn } from '../../ports/index.js'
import type { Outbox } from '../connections/outbox.js'
import type { ClusterView } from '../context/cluster-view.js'
import type { Gateway } from '../requests/gateway.js'
import { checksumOfSubject } from './scan-cursor.js'
import type { ScanPlace, ScanSubject } from './scan-cursor.js'

const PLACES = 2 ** 30
const MEMBERS = 2 ** 13
/** Each start of a node begins this much further on, so that an old cursor does not name a new key. */
const PLACES_PER_GENERATION = 2 ** 24
/**
 * The keys of this many newest cursors are kept, and of those that have been used, this many more, in case that a page
 * is asked again: at most 11 MiB. If used ones counted among the first, one fast scan would make all slow ones begin
 * their buckets again and again.
 */
const KEPT_COUNT_MAX = 10_000
const USED_COUNT_MAX = 1000
/**
 * Another node is asked at these intervals, in ms, and counts as gone after `ASK_MS_MAX`, or after half of the page's
 * time if that is less.
 */
const ASK_EVERY_MS = 250
const ASK_MS_MAX = 1000
/** With more open questions than this, a bucket begins again without asking. */
const ASKED_COUNT_MAX = 4096

export interface NumberedPlacesParts {
  readonly cluster: ClusterView
  readonly gateway: Gateway
  readonly outbox: Outbox
  readonly turn: Turn
}

interface Asked {
  readonly peer: PeerId
  readonly query: PlaceQuery
  readonly deadlineMs: number
  askAtMs: number
  readonly done: (after: Uint8Array | undefined) => void
}

interface Kept {
  readonly client: Holder | undefined
  readonly bucket: Bucket
  readonly subject: number
  readonly after: Uint8Array
}

/** The keys of cursors, by place. When there are too many, the client that has most loses its oldest. */
class KeptPlaces {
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
    if (this.#byPlace.size > this.#countMax) this.delete(this.#byClient.oldestOfLongest() as number)
  }

  delete(place: number): boolean {
    this.#byClient.delete(this.#byPlace.get(place)?.client, place)
    return this.#byPlace.delete(place)
  }
}

/** The parts of a numeric cursor. */
export interface NumberedPlace {
  readonly bucket: Bucket
  readonly member: number
  readonly place: number
}

/** Undefined unless the text is a whole number below 2^53, in decimal. */
export function parseNumberedPlace(text: string): NumberedPlace | undefined {
  const number = Number(text)
  if (!/^\d{1,16}$/.test(text) || !Number.isSafeInteger(number)) return undefined
  return {
    bucket: toBucket(Math.floor(number / PLACES / MEMBERS)),
    member: Math.floor(number / PLACES) % MEMBERS,
    place: number % PLACES
  }
}

/** Makes numeric cursors, and finds their keys again, here or at the node that made them. */
export class NumberedPlaces {
  readonly #parts: NumberedPlacesParts
  readonly #kept = new KeptPlaces(KEPT_COUNT_MAX)
  readonly #used = new KeptPlaces(USED_COUNT_MAX)
  /** By the id of the request. */
  readonly #asked = new Map<number, Asked>()
  #lastPlace: number

  constructor(parts: NumberedPlacesParts, generation: Generation) {
    this.#parts = parts
    this.#lastPlace = (generation % (PLACES / PLACES_PER_GENERATION)) * PLACES_PER_GENERATION
  }

  cursorOf(subject: ScanSubject, { bucket, after }: ScanPlace, client?: Holder): string {
    if (after === undefined) return String(bucket * MEMBERS * PLACES)
    const place = (this.#lastPlace = (this.#lastPlace % (PLACES - 1)) + 1)
    // A copy, which keeps no page alive.
    this.#kept.add(place, { client, bucket, subject: checksumOfSubject(subject), after: Uint8Array.from(after) })
    return String((bucket * MEMBERS + ((this.#parts.cluster.selfMember ?? 0) % MEMBERS)) * PLACES + place)
  }

  /** The key of a cursor that this node has made, if it still has it. */
  keyOf({ bucket, subject, place }: PlaceQuery): Uint8Array | undefined {
    const kept = this.#kept.get(place) ?? this.#used.get(place)
    if (kept?.bucket !== bucket || kept.subject !== subject) return undefined
    if (this.#kept.delete(place)) this.#used.add(place, kept)
    return kept.after
  }

  /**
   * Finds the key behind which a scan continues. `done` may be called before this returns, and gets undefined if the
   * bucket has to begin again.
   */
  find(subject: ScanSubject, { bucket, member, place }: NumberedPlace, timeoutMs: number, done: Asked['done']): void {
    const {
      cluster: { map, selfMember },
      gateway,
      turn: { nowMs }
    } = this.#parts
    const query: PlaceQuery = { kind: 'place', bucket, subject: checksumOfSubject(subject), place }
    const peer = map?.members.find(({ id }) => id % MEMBERS === member)?.peer
    if (member === (selfMember ?? 0) % MEMBERS) done(this.keyOf(query))
    else if (place === 0 || peer === undefined || this.#asked.size >= ASKED_COUNT_MAX) done(undefined)
    else {
      const asked = { peer, query, deadlineMs: nowMs + Math.min(ASK_MS_MAX, timeoutMs / 2), askAtMs: nowMs, done }
      const id = gateway.nextId()
      this.#asked.set(id, asked)
      this.#ask(id, asked, nowMs)
    }
  }

  #ask(id: number, asked: Asked, nowMs: number): void {
    const {
      cluster: { map, epoch },
      outbox
    } = this.#parts
    const {
      peer,
      query,
      query: { bucket }
    } = asked
    asked.askAtMs = Math.min(asked.deadlineMs, nowMs + ASK_EVERY_MS)
    if (map === undefined) return
    outbox.kv(peer, {
      kind: 'request',
      request: {
        id,
        partition: partitionAt(map, bucket).id,
        epoch,
        timeoutMs: ASK_EVERY_MS,
        op: 'query',
        bucket,
        query,
        consistency: 'local'
      }
    })
  }

  /** @returns false if the response is not about a place that this node has asked for */
  answered(from: PeerId, response: KvResponseMessage): boolean {
    if (response.kind !== 'query' || response.result.kind !== 'place') return false
    const asked = this.#asked.get(response.id)
    if (asked?.peer !== from) return false
    this.#asked.delete(response.id)
    asked.done(response.result.after)
    return true
  }

  get nextDeadlineMs(): number {
    if (this.#asked.size === 0) return Infinity
    return Math.min(...[...this.#asked.values()].map(({ askAtMs }) => askAtMs))
  }

  tick(nowMs: number): void {
    if (this.#asked.size === 0) return
    for (const [id, asked] of this.#asked) {
      if (nowMs >= asked.deadlineMs) {
        this.#asked.delete(id)
        asked.done(undefined)
      } else if (nowMs >= asked.askAtMs) this.#ask(id, asked, nowMs)
    }
  }
}
