import { outcomeByCode } from '../../src/base/index.ts'
import type { KvResponse } from '../../src/ports/index.ts'
import type { RegisterOperation } from '../linearizability/index.ts'
import type { RecordedOperation } from './recording.ts'

/** One request of a client. */
export interface Request {
  readonly kind: 'set' | 'delete' | 'get'
  readonly key: string
  /** The value of a set. It is unique in the run, so that a read shows which write it saw. */
  readonly value: string | undefined
  readonly through: string
  readonly timeoutUs: number
  readonly consistency: 'linearizable' | 'local'
}

interface Entry {
  readonly number: number
  readonly request: Request
  readonly calledUs: number
  returnedUs: number | undefined
  endedUs: number | undefined
  response: string
  value: string | undefined
  /** The revision of the key, or of its partition if the key was missing. Undefined if the response had no revision. */
  revision: number | undefined
  /** For a local read: the maximum age of the value, as reported by the node; otherwise 0. */
  ageMsMax: number
}

/**
 * The greatest assumed difference between the rates of two clocks, as a fraction. The staleness check of local reads
 * allows for it, because a node measures the staleness (age) that it reports with its own clock.
 */
const CLOCK_DRIFT_MAX = 0.25
/** A reported age above this many ms means that the node does not know the age. No run lasts that long. */
const AGE_MS_MAX = 1e9

/**
 * Finds a `set` which proves that a read should not have found its key missing: no `delete` can have followed it.
 * @param known the key's writes that the read must reflect
 * @param writes all writes of the key
 */
const unseen = (known: readonly Entry[], writes: readonly Entry[]): Entry | undefined =>
  known.find(
    (set) =>
      set.request.kind === 'set' &&
      !writes.some(({ request, returnedUs = Infinity }) => request.kind === 'delete' && returnedUs > set.calledUs)
  )

/** All requests of clients, with their responses. */
export class OperationHistory {
  /** The virtual time that texts give as 0, in µs. */
  originUs = 0
  readonly #entries: Entry[] = []
  #acknowledgedCount = 0

  get count(): number {
    return this.#entries.length
  }

  /** Number of writes that were acknowledged to a client. */
  get acknowledgedCount(): number {
    return this.#acknowledgedCount
  }

  /** Records that a client has sent a request. @returns the number that identifies the operation */
  call(request: Request, calledUs: number): number {
    const number = this.#entries.length
    this.#entries.push({
      number,
      request,
      calledUs,
      returnedUs: undefined,
      endedUs: undefined,
      response: 'open',
      value: request.kind === 'set' ? request.value : undefined,
      revision: undefined,
      ageMsMax: 0
    })
    return number
  }

  /** @returns whether the operation succeeded */
  recordResponse(number: number, result: KvResponse, atUs: number): boolean {
    const entry = this.#entries[number]!
    entry.response = respondText(result)
    entry.endedUs = atUs
    if (result.kind === 'failed') return false
    entry.returnedUs = atUs
    if ('revision' in result) entry.revision = result.revision
    if ('ageMsMax' in result) entry.ageMsMax = result.ageMsMax
    if (result.kind === 'value') entry.value = Buffer.from(result.value).toString()
    if (entry.request.kind !== 'get') this.#acknowledgedCount++
    return true
  }

  /** The request gets no response: the process that received it has ended, or has `refused` the connection. */
  recordLost(number: number, atUs?: number, response: 'lost' | 'refused' = 'lost'): void {
    Object.assign(this.#entries[number]!, { response, endedUs: atUs })
  }

  /**
   * The operations on each key, for the linearizability checker. Reads without a response are left out, and so are
   * operations that certainly had no effect: they prove nothing. Local reads are left out, because they need not be
   * linearizable.
   */
  byKey(): Map<string, Array<RegisterOperation & { readonly number: number }>> {
    const histories = new Map<string, Array<RegisterOperation & { readonly number: number }>>()
    for (const { number, request, calledUs, returnedUs, response, value } of this.#entries) {
      if (request.consistency === 'local') continue
      if (
        returnedUs === undefined &&
        (request.kind === 'get' || (response !== 'unknown' && response !== 'lost' && response !== 'open'))
      )
        continue
      const history = histories.getOrInsertComputed(request.key, () => [])
      history.push({ number, kind: request.kind, value, calledAt: calledUs, returnedAt: returnedUs ?? Infinity })
    }
    return histories
  }

  /**
   * Checks that the revision of a key never falls, even if its partition is split or merged, and that every set raises
   * it. An operation is compared with the operations that returned before it was sent. Returns the first pair that
   * breaks the rule, or undefined if there is none.
   */
  findRevisionViolation(): string | undefined {
    const told = new Map<string, Entry[]>()
    for (const entry of this.#entries) {
      if (entry.revision === undefined || entry.request.consistency === 'local') continue
      const entries = told.get(entry.request.key)
      if (entries === undefined) told.set(entry.request.key, [entry])
      else entries.push(entry)
    }
    for (const byCall of told.values()) {
      // `byCall` is already sorted by the time at which each request was sent.
      const byReturn = [...byCall].sort((a, b) => (a.returnedUs ?? 0) - (b.returnedUs ?? 0))
      let at = 0
      let newest: Entry | undefined
      for (const entry of byCall) {
        for (
          let before = byReturn[at];
          before !== undefined && (before.returnedUs ?? 0) < entry.calledUs;
          before = byReturn[++at]
        ) {
          if ((before.revision ?? 0) > (newest?.revision ?? -1)) newest = before
        }
        const least = (newest?.revision ?? -1) + (entry.request.kind === 'set' ? 1 : 0)
        if (newest !== undefined && (entry.revision ?? 0) < least)
          return `${this.text(newest.number)} with revision ${newest.revision}, and later ${this.text(entry.number)} with revision ${entry.revision}`
      }
    }
    return undefined
  }

  /**
   * Finds a value that one request has set, but that responses give with two revisions. Linearizability misses a set
   * that was applied twice, unless a client has read another value in between.
   */
  findRepeatedSet(): string | undefined {
    const byValue = new Map<string, Entry[]>()
    for (const entry of this.#entries) {
      if (entry.value === undefined || entry.request.consistency === 'local') continue
      const pair = `${entry.request.key}=${entry.value}`
      const entries = byValue.get(pair)
      if (entries === undefined) byValue.set(pair, [entry])
      else entries.push(entry)
    }
    for (const entries of byValue.values()) {
      if (entries.filter(({ request }) => request.kind === 'set').length !== 1) continue
      const [first, ...others] = entries.filter(({ revision }) => revision !== undefined)
      const second = others.find(({ revision }) => revision !== first?.revision)
      if (first !== undefined && second !== undefined)
        return `${this.text(first.number)} with revision ${first.revision}, but ${this.text(second.number)} with revision ${second.revision}`
    }
    return undefined
  }

  /** All keys that occur in any request, successful or not. */
  keys(): ReadonlySet<string> {
    return new Set(this.#entries.map(({ request }) => request.key))
  }

  /**
   * Finds a local read that was staler than the node claimed: its value had been overwritten more than `ageMsMax`
   * before the read.
   */
  findAgeViolation(): string | undefined {
    const writes = new Map<string, Entry[]>()
    for (const entry of this.#entries) {
      if (entry.request.kind === 'get') continue
      const known = writes.get(entry.request.key)
      if (known === undefined) writes.set(entry.request.key, [entry])
      else known.push(entry)
    }
    for (const read of this.#entries) {
      if (read.request.consistency !== 'local' || read.returnedUs === undefined || read.ageMsMax > AGE_MS_MAX) continue
      const oldestUs = read.calledUs - read.ageMsMax * 1000 * (1 + CLOCK_DRIFT_MAX) - 1000
      const known = (writes.get(read.request.key) ?? []).filter(
        ({ returnedUs }) => returnedUs !== undefined && returnedUs < oldestUs
      )
      const newer =
        read.revision === undefined
          ? unseen(known, writes.get(read.request.key) ?? [])
          : known.find(({ revision = 0 }) => revision > (read.revision ?? 0))
      if (newer !== undefined)
        return `${this.text(read.number)} with revision ${read.revision}, at most ${read.ageMsMax} ms old, though ${this.text(newer.number)} with revision ${newer.revision} at ${((newer.returnedUs ?? 0) - this.originUs) / 1000} ms`
    }
    return undefined
  }

  /** One operation as readable text, e.g. `#17 get key-3 through node2 at 3512.25 ms, returned ok "v12"`. */
  text(number: number): string {
    const {
      request: { kind, key, through },
      calledUs,
      response,
      value
    } = this.#entries[number]!
    const what = value === undefined ? '' : ` ${JSON.stringify(value)}`
    return `#${number} ${kind} ${key}${kind === 'get' ? '' : what} through ${through} at ${(calledUs - this.originUs) / 1000} ms, returned ${response}${kind === 'get' ? what : ''}`
  }

  records(): RecordedOperation[] {
    return this.#entries.map(({ number, request, calledUs, returnedUs, endedUs, response, value }) => ({
      number,
      kind: request.kind,
      key: request.key,
      value,
      through: request.through,
      calledUs,
      returnedUs,
      endedUs,
      isLocal: request.consistency === 'local',
      response
    }))
  }

  /**
   * All requests in the order in which they were sent, for the shrinker, which reduces a failing scenario to a smaller
   * one.
   */
  requests(): Array<{ readonly number: number; readonly calledUs: number; readonly request: Request }> {
    return this.#entries.map(({ number, calledUs, request }) => ({ number, calledUs, request }))
  }
}

/** `ok`, `missing`, `unknown` (a write may or may not have taken effect) or `unavailable` (nothing was changed). */
export function respondText(result: KvResponse): string {
  switch (result.kind) {
    case 'set':
    case 'delete':
    case 'value':
      return 'ok'
    case 'missing':
      return 'missing'
    case 'failed':
      return outcomeByCode[result.detail.code] === 'unknown' ? 'unknown' : 'unavailable'
  }
}
