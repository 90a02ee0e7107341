import type { PageData } from '../page-data.ts'
import { decodeFact } from '../columns.ts'
import { factText, FAILURE_TEXTS, msText, operationText, partitionText } from '../format.ts'

/** The kinds of events. Simultaneous events are sorted in this order. A fact is something that happened on a node. */
export const EVENT_KINDS = ['violation', 'fault', 'fact', 'operation', 'message'] as const
export type EventKind = (typeof EVENT_KINDS)[number]
const KIND_COUNT_MAX = 8
const ROLE_CHANGES: Readonly<Record<string, string>> = { won: ': new master', deposed: ': no longer master' }

export interface PageEvent {
  readonly kind: EventKind
  /** The event's index among the events of the same kind. */
  readonly i: number
}

/** An event as a single number, so that half a million events fit into one array. */
export const eventId = (kind: EventKind, i: number): number => i * KIND_COUNT_MAX + EVENT_KINDS.indexOf(kind)

export const eventOf = (id: number): PageEvent => ({
  kind: EVENT_KINDS[id % KIND_COUNT_MAX] ?? 'fact',
  i: Math.floor(id / KIND_COUNT_MAX)
})

/** The data of the run, decoded for drawing. */
export class ReportModel {
  readonly data: PageData
  readonly factUs: Float64Array
  readonly sentUs: Float64Array
  /** The delivery time, or the sending time of a lost message. */
  readonly arrivedUs: Float64Array
  /** All events of the run, sorted by time. Each is packed into one number: its kind, and its index among that kind. */
  readonly events: Float64Array<ArrayBuffer>
  readonly operationByNumber: ReadonlyMap<number, number>
  /**
   * For each operation, its position in the order that the linearizability check found for its key, or -1 if that order
   * omits the operation.
   */
  readonly placeInOrder: Int32Array
  /**
   * Indexes into `data.operations`: for each key that is not linearizable, the first operation that fits nowhere in a
   * valid order (`KeyVerdict.blocked`).
   */
  readonly blocked: ReadonlySet<number>

  constructor(data: PageData) {
    this.data = data
    const { facts, messages, operations } = data
    this.factUs = sums(facts.atUs)
    this.sentUs = sums(messages.sentUs)
    this.arrivedUs = Float64Array.from(messages.tookUs, (tookUs, i) => (this.sentUs[i] ?? 0) + Math.max(tookUs, 0))
    this.operationByNumber = new Map(operations.map(({ number }, i) => [number, i]))
    this.placeInOrder = new Int32Array(operations.length).fill(-1)
    const blocked = new Set<number>()
    for (const { order, blocked: number } of data.keys) {
      order.forEach((each, place) => {
        this.placeInOrder[this.operationByNumber.get(each) ?? -1] = place
      })
      const i = this.operationByNumber.get(number)
      if (i !== undefined) blocked.add(i)
    }
    this.blocked = blocked
    this.events = this.#byTime()
  }

  /** A point in time as the page shows it, in ms. */
  timeText(us: number): string {
    return msText(Math.round(us) - this.data.originUs)
  }

  isFailedRequest(id: number): boolean {
    const { kind, i } = eventOf(id)
    return kind === 'operation' && this.data.operations[i]?.returnedUs === undefined
  }

  isLost(message: number): boolean {
    return (this.data.messages.tookUs[message] ?? 0) < 0
  }

  messageText(message: number): string {
    return this.data.texts[this.data.messages.text[message] ?? 0] ?? ''
  }

  channel(message: number): string {
    return this.data.texts[this.data.messages.channel[message] ?? 0] ?? ''
  }

  atUs(id: number): number {
    const { kind, i } = eventOf(id)
    switch (kind) {
      case 'violation':
        return this.data.violations[i]?.atUs ?? 0
      case 'fault':
        return this.data.faults[i]?.fromUs ?? 0
      case 'fact':
        return this.factUs[i] ?? 0
      case 'operation':
        return this.data.operations[i]?.calledUs ?? 0
      case 'message':
        return this.sentUs[i] ?? 0
    }
  }

  endUs(id: number): number {
    const { kind, i } = eventOf(id)
    switch (kind) {
      case 'fault':
        return this.data.faults[i]?.toUs ?? 0
      case 'operation':
        return this.data.operations[i]?.endedUs ?? this.atUs(id)
      case 'message':
        return this.arrivedUs[i] ?? 0
      default:
        return this.atUs(id)
    }
  }

  /** The name of the event's node, or `*` if the event concerns all nodes. */
  nodeText(id: number): string {
    const { kind, i } = eventOf(id)
    const name = (node: number | undefined): string => this.data.nodes[node ?? -1] ?? '*'
    switch (kind) {
      case 'violation':
        return name(this.data.violations[i]?.node)
      case 'fault':
        return this.data.faults[i]?.nodes.map(name).join(' ') || '*'
      case 'fact':
        return name(this.data.facts.node[i])
      case 'operation':
        return this.data.operations[i]?.through ?? '*'
      case 'message':
        return name(this.data.messages.from[i])
    }
  }

  text(id: number): string {
    const { kind, i } = eventOf(id)
    const { data } = this
    switch (kind) {
      case 'violation': {
        const violation = data.violations[i]
        if (violation === undefined) return ''
        return `${violation.invariant}${violation.partition < 0 ? '' : ` (${partitionText(violation.partition)})`}: ${violation.text}`
      }
      case 'fault':
        return data.faults[i]?.text ?? ''
      case 'fact': {
        const fact = decodeFact(data.facts, i, this.factUs[i] ?? 0, data.nodes, data.texts)
        return `${factText(fact)}${ROLE_CHANGES[fact.kind] ?? ''}`
      }
      case 'operation': {
        const operation = data.operations[i]
        if (operation === undefined) return ''
        const note = FAILURE_TEXTS[operation.response] ?? (operation.isLocal === true ? 'may be stale' : undefined)
        return `${operationText(operation)}${note === undefined ? '' : ` (${note})`}`
      }
      case 'message':
        return `→ ${data.nodes[data.messages.to[i] ?? 0] ?? '?'} ${this.channel(i)}: ${this.messageText(i)}${this.isLost(i) ? ' ✕ lost' : ''}`
    }
  }

  #byTime(): Float64Array<ArrayBuffer> {
    const { violations, faults, facts, operations, messages } = this.data
    const counts = [violations.length, faults.length, facts.kind.length, operations.length, messages.text.length]
    const ids: number[] = []
    counts.forEach((count, code) => {
      for (let i = 0; i < count; i++) ids.push(i * KIND_COUNT_MAX + code)
    })
    const times = Float64Array.from(ids, (id) => this.atUs(id))
    const order = Uint32Array.from(ids, (_, i) => i).sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0) || a - b)
    return Float64Array.from(order, (at) => ids[at] ?? 0)
  }
}

function sums(differences: readonly number[]): Float64Array {
  let sum = 0
  return Float64Array.from(differences, (difference) => (sum += difference))
}

/**
 * Binary search among `count` items that are sorted by time. Returns the index of the first item whose time is `us` or
 * later, or `count` if there is none.
 */
export function firstAt(count: number, timeOf: (i: number) => number, us: number): number {
  let [low, high] = [0, count]
  while (low < high) {
    const middle = (low + high) >> 1
    if (timeOf(middle) < us) low = middle + 1
    else high = middle
  }
  return low
}
