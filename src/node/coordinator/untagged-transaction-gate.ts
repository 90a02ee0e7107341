import { NO_CLUSTER_MAP, overloaded } from '../../base/index.js'
import type { GateOutcome, UntaggedGate } from '../context/untagged-gate.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { MapChangeProposer } from './map-change-proposer.js'

/** The timeout of one request to the coordinator, in ms. Another request follows for as long as callers wait. */
const REQUEST_TIMEOUT_MS = 2000
/** The minimum time between two requests, in ms. After a response, the new map needs a moment to reach this node. */
const REQUEST_EVERY_MS = 500

interface Waiter {
  readonly deadlineMs: number
  readonly callback: (outcome: GateOutcome) => void
}

/**
 * Holds back untagged transactions until this node's cluster map has `hasUntaggedTransactions`. The flag must be
 * committed before the first of them runs, or else an automatic split could begin under an application that depends on
 * them (`SCALING.md`, "Untagged transactions").
 */
export class UntaggedTransactionGate implements UntaggedGate {
  readonly #node: ClusterContext
  readonly #changes: MapChangeProposer
  /** The callers of `open` that await their outcome, in order of arrival. At most `requestsMax`. */
  #waiters: Waiter[] = []
  #earliestDeadlineMs = Infinity
  /** When the next request to the coordinator may be sent. Infinity while one is in flight. */
  #requestAtMs = 0
  #isStopped = false

  constructor(node: ClusterContext, changes: MapChangeProposer) {
    this.#node = node
    this.#changes = changes
  }

  get isSinglePartition(): boolean {
    return this.#node.cluster.map?.partitions.length === 1
  }

  get isOpen(): boolean {
    return this.#waiters.length === 0 && this.#localOutcome === 'open'
  }

  get waitingCount(): number {
    return this.#waiters.length
  }

  /** The outcome according to this node's map, or undefined if the coordinator has to decide. */
  get #localOutcome(): 'open' | 'partitioned' | undefined {
    const { map } = this.#node.cluster
    if (map === undefined) return undefined
    if (map.partitions.length > 1) return 'partitioned'
    return map.hasUntaggedTransactions === true ? 'open' : undefined
  }

  open(timeoutMs: number, callback: (outcome: GateOutcome) => void): void {
    const { options, turn } = this.#node
    const outcome = this.#isStopped ? ({ code: 'stopping' } as const) : this.#localOutcome
    if (outcome !== undefined) {
      this.#release(outcome)
      callback(outcome)
    } else if (this.#waiters.length >= options.tuning.requestsMax) {
      const reason = `${this.#waiters.length} transactions are waiting for the coordinator already`
      callback(overloaded(reason))
    } else {
      const deadlineMs = turn.nowMs + timeoutMs
      this.#waiters.push({ deadlineMs, callback })
      this.#earliestDeadlineMs = Math.min(this.#earliestDeadlineMs, deadlineMs)
    }
  }

  /** Fails all present and future callers, because the node is stopping. */
  stop(): void {
    this.#isStopped = true
    this.#release({ code: 'stopping' })
  }

  get nextDeadlineMs(): number {
    if (this.#waiters.length === 0) return Infinity
    if (this.#localOutcome !== undefined) return this.#node.turn.nowMs
    return Math.min(this.#earliestDeadlineMs, this.isSinglePartition ? this.#requestAtMs : Infinity)
  }

  tick(nowMs: number): void {
    if (this.#waiters.length === 0) return
    const outcome = this.#localOutcome
    if (outcome !== undefined) return this.#release(outcome)
    if (nowMs >= this.#earliestDeadlineMs) this.#expire(nowMs)
    if (this.#waiters.length === 0 || !this.isSinglePartition || nowMs < this.#requestAtMs) return
    this.#requestAtMs = Infinity
    this.#changes.request({ kind: 'record-untagged' }, { timeoutMs: REQUEST_TIMEOUT_MS }, nowMs, (result) => {
      this.#requestAtMs = nowMs + REQUEST_EVERY_MS
      if (result.kind === 'rejected' && result.code === 'placement_impossible') this.#release('partitioned')
    })
  }

  #release(outcome: GateOutcome): void {
    if (this.#waiters.length === 0) return
    const waiters = this.#waiters
    this.#waiters = []
    this.#earliestDeadlineMs = Infinity
    for (const { callback } of waiters) callback(outcome)
  }

  #expire(nowMs: number): void {
    const expired = this.#waiters.filter(({ deadlineMs }) => deadlineMs <= nowMs)
    this.#waiters = this.#waiters.filter(({ deadlineMs }) => deadlineMs > nowMs)
    this.#earliestDeadlineMs = this.#waiters.reduce((min, { deadlineMs }) => Math.min(min, deadlineMs), Infinity)
    const detail = { code: 'not_ready', reason: this.#describeWait() } as const
    for (const { callback } of expired) callback(detail)
  }

  #describeWait(): string {
    return this.#node.cluster.map === undefined
      ? NO_CLUSTER_MAP.reason
      : 'the first transaction on keys without a common tag must be recorded in the cluster map, and the coordinator did not respond in time'
  }
}
