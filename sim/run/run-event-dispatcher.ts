import type { PeerId } from '../../src/base/index.ts'
import { PagePut } from '../../src/ports/index.ts'
import type { ChannelName, DiskEntry, DiskOperation, KeyRange, PartitionReport } from '../../src/ports/index.ts'
import type { TraceHash } from '../kernel/trace-hash.ts'
import type { Fact, ClusterObserver, Violation } from '../observe/index.ts'
import type { StoreRun } from '../store/index.ts'
import type { TwoPhaseRun } from '../two-phase/index.ts'
import type { Watcher } from '../world/watcher.ts'
import type { BootstrapChecker } from './bootstrap-checker.ts'
import type { RecordedFault, RecordedOperation } from './recording.ts'

/** Receives everything that happens in a run, for a trace or a report. */
export interface RunSink {
  /** The warm-up has ended. */
  begin?(atUs: number): void
  fact(fact: Fact): void
  sent(atUs: number, from: string, to: string, channel: ChannelName, payload: Uint8Array): void
  delivered(atUs: number, from: string, to: string, channel: ChannelName, payload: Uint8Array): void
  fault(fault: RecordedFault): void
  operation(operation: RecordedOperation): void
  violation(violation: Violation): void
}

/**
 * A number for each kind of simulation event. It is mixed into the trace hash (the run's fingerprint) with the event.
 */
const MARK = { started: 1, crashed: 2, submitted: 3, durable: 4, cleared: 5, sent: 6, delivered: 7, turned: 8 } as const

/**
 * Forwards every event in a simulated cluster to the trace hash (a fingerprint of the run), to the observer that checks
 * invariants, and to the optional sink that records the run.
 */
export class RunEventDispatcher implements Watcher {
  readonly #hash: TraceHash
  readonly #observer: ClusterObserver
  readonly #sink: RunSink | undefined
  readonly #store: StoreRun | undefined
  readonly #bootstrap: BootstrapChecker | undefined
  readonly #twoPhase: TwoPhaseRun | undefined

  constructor(
    hash: TraceHash,
    observer: ClusterObserver,
    sink: RunSink | undefined,
    store: StoreRun | undefined,
    bootstrap?: BootstrapChecker,
    twoPhase?: TwoPhaseRun
  ) {
    this.#twoPhase = twoPhase
    this.#bootstrap = bootstrap
    this.#hash = hash
    this.#observer = observer
    this.#sink = sink
    this.#store = store
  }

  onStarted(atUs: number, node: string, peer: PeerId, entries: (range: KeyRange) => DiskEntry[]): void {
    this.#mark(MARK.started, atUs, node)
    this.#observer.onStarted(atUs, node, peer, entries)
    this.#store?.started(node)
  }

  onCrashed(atUs: number, node: string, entries: (range: KeyRange) => DiskEntry[]): void {
    this.#mark(MARK.crashed, atUs, node)
    this.#observer.onCrashed(atUs, node, entries)
  }

  onSubmitted(atUs: number, node: string, operations: readonly DiskOperation[]): void {
    this.#mark(MARK.submitted, atUs, node)
    for (const operation of operations) {
      this.#hash.bytes(operation.key)
      if (operation.kind === 'put' && !(operation instanceof PagePut)) this.#hash.bytes(operation.value)
    }
    this.#observer.onSubmitted(atUs, node, operations)
    this.#store?.submitted(atUs, operations)
    this.#twoPhase?.protocol?.onSubmitted(atUs, node, operations)
  }

  onDurable(atUs: number, node: string, operations: readonly DiskOperation[]): void {
    this.#mark(MARK.durable, atUs, node)
    this.#bootstrap?.durable(node, operations)
    this.#observer.onDurable(atUs, node, operations)
  }

  onCleared(atUs: number, node: string, keys: readonly Uint8Array[]): void {
    this.#mark(MARK.cleared, atUs, node)
    this.#observer.onCleared(atUs, node, keys)
  }

  onSent(atUs: number, node: string, to: string, channel: ChannelName, payload: Uint8Array, peer: PeerId): void {
    this.#mark(MARK.sent, atUs, node)
    this.#hash.bytes(payload)
    this.#observer.onSent(atUs, node, to, channel, payload, peer)
    if (channel === 'kv') this.#twoPhase?.protocol?.onSent(node, to, payload)
    this.#sink?.sent(atUs, node, to, channel, payload)
  }

  onDelivered(atUs: number, node: string, from: string, channel: ChannelName, payload: Uint8Array): void {
    this.#mark(MARK.delivered, atUs, node)
    this.#observer.onDelivered()
    this.#sink?.delivered(atUs, from, node, channel, payload)
  }

  onTurnEnded(atUs: number, node: string, reports: () => readonly PartitionReport[]): void {
    this.#mark(MARK.turned, atUs, node)
    this.#observer.onTurnEnded(atUs, node, reports)
    this.#twoPhase?.protocol?.onTurnEnded(node)
  }

  #mark(mark: number, atUs: number, node: string): void {
    this.#hash.number(mark + 16 * node.charCodeAt(node.length - 1))
    this.#hash.number(atUs)
  }
}
