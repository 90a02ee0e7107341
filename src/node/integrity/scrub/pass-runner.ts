import type { Bucket, BucketRange, MemberId, PeerId } from '../../../base/index.ts'
import type { CompareVerdict, CompareVote, RpcMessage } from '../../../../protocols/cluster/index.ts'
import type { Comparing } from '../../../../protocols/kv/index.ts'
import { DiskError } from '../../../ports/index.ts'
import { FROM_MEMBERS } from '../../cluster/index.ts'
import type { RpcDispatcher } from '../../cluster/index.ts'
import type { IntegrityContext } from '../context.ts'
import type { AppliedPosition, RequestQueue } from '../../partitions/index.ts'
import type { Timer } from '../../timers.ts'
import { isComparable, ConsistencyChecker, textOf } from './consistency-checker.ts'
import type { ComparisonId } from './consistency-checker.ts'
import type { ScrubThrottle } from './throttle.ts'
import { encodeHashes, NO_VOTE } from './verdict.ts'
import { BucketScan } from './bucket-scan.ts'
import type { BucketScanResult, BucketScanOwner } from './bucket-scan.ts'

/**
 * During a comparison, how often a replica sends the master its hashes (its vote), or says that it is still reading, in
 * ms.
 */
const VOTE_EVERY_MS = 1000
/**
 * A replica that has hashed its buckets stops waiting for the result of the comparison after this many ms without a
 * response from the master.
 */
const RESPONSE_MS_MAX = 4000
/**
 * A node with this many scrub passes in progress takes no part in further comparisons of replicas, because each pass
 * keeps a read view open. The skipped buckets still count as not scrubbed, so the node requests their comparison later.
 */
const PASSES_MAX = 16

/** The callbacks of `ScrubPassRunner`. `Scrubber` implements this interface. */
export interface PassListener extends BucketScanOwner {
  /**
   * Called with the final result of a scan.
   * @param verdict the result of the comparison with the other replicas, or undefined if there was no comparison
   */
  onVerdict(scan: BucketScan, verdict: CompareVerdict | undefined): void
  /** Called when a scrub pass is over, with or without a result. */
  onPassEnded(): void
}

/** One scrub pass: a scan of some buckets and, if its hashes are compared with other replicas, that comparison. */
interface Pass {
  readonly scan: BucketScan
  readonly comparison: (ComparisonId & { readonly master: MemberId }) | undefined
  readonly done: ((readings: readonly BucketScanResult[] | undefined) => void) | undefined
  respondedMs: number
}

/**
 * Runs scrub passes over this node's replicas. A pass scans some buckets for damage. If it also compares replicas, it
 * then sends the buckets' hashes to the master repeatedly, until the master replies with the result.
 */
export class ScrubPassRunner implements BucketScanOwner {
  readonly checker: ConsistencyChecker
  readonly #node: IntegrityContext
  readonly #calls: RpcDispatcher
  readonly #throttle: ScrubThrottle
  readonly #listener: PassListener
  readonly #open = new Set<Pass>()
  readonly #timer: Timer

  constructor(node: IntegrityContext, calls: RpcDispatcher, throttle: ScrubThrottle, listener: PassListener) {
    this.#node = node
    this.#calls = calls
    this.#throttle = throttle
    this.#listener = listener
    this.#timer = node.timers.add('vote on scrubs', (nowMs) => this.#voteAll(nowMs))
    this.checker = new ConsistencyChecker(node)
    const memberOf = (peer: PeerId): MemberId | undefined => node.cluster.memberOf(peer)
    calls.on('compare-wanted', FROM_MEMBERS, (wanted, _from, nowMs) => this.checker.onCompareWanted(wanted, nowMs))
    calls.on('compare-vote', FROM_MEMBERS, (vote, from) => this.#takeVote(memberOf(from), vote))
    calls.on('compare-verdict', FROM_MEMBERS, (verdict, from) => this.#takeVerdict(memberOf(from), verdict))
  }

  get scans(): BucketScan[] {
    return [...this.#open].map(({ scan }) => scan)
  }

  /** Requests a comparison of these buckets from the partition's master, which may be on this node. */
  requestComparison({ replica }: RequestQueue, { range, isExpedited }: Comparing): void {
    const { partition, master, group } = replica
    const wanted = { kind: 'compare-wanted', partition, range, appliedIndex: group.appliedIndex, isExpedited } as const
    if (replica.isMaster) this.checker.onCompareWanted(wanted, this.#node.turn.nowMs)
    else if (master !== undefined) this.#send(master, wanted)
  }

  /**
   * Starts hashing a replica's buckets for a consistency check, which compares the hashes of all replicas. Called while
   * the replica applies the log entry that starts the check, before any later entry.
   */
  compare(queue: RequestQueue, { term, index }: AppliedPosition, { range, isExpedited }: Comparing): void {
    const { partition, master, group, isMaster } = queue.replica
    // Skip a consistency check that was logged in an earlier term: the master that started it may be gone, and the
    // entry may be days old.
    if (term !== group.term || master === undefined || !isComparable(queue, range)) return
    const comparison = { partition, term, index, master }
    if (isMaster) this.checker.begin(comparison, queue, range, this.#node.turn.nowMs)
    const pass = this.#open.size < PASSES_MAX ? this.#begin(queue, range, isExpedited, { comparison }) : undefined
    if (pass === undefined) this.#vote(comparison, new Array<string>(range.last - range.first + 1).fill(NO_VOTE))
  }

  /**
   * Scrubs buckets of a replica without comparing them with other replicas.
   * @param done gets undefined if the scan was interrupted
   * @returns false if the disk cannot be read now. `done` is not called then
   */
  readAlone(queue: RequestQueue, range: BucketRange, isExpedited: boolean, done?: Pass['done']): boolean {
    return this.#begin(queue, range, isExpedited, { done }) !== undefined
  }

  #begin(
    queue: RequestQueue,
    range: BucketRange,
    isExpedited: boolean,
    { comparison, done }: Partial<Pass>
  ): Pass | undefined {
    const { repairs, turn } = this.#node
    let scan: BucketScan
    try {
      scan = new BucketScan(this.#node, this, queue, range, isExpedited)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return undefined
    }
    for (const { bucket } of scan.readings) repairs.markRescanned(bucket)
    this.#timer.startBy(turn.nowMs + VOTE_EVERY_MS)
    const pass = { scan, comparison, done, respondedMs: turn.nowMs }
    this.#open.add(pass)
    this.#throttle.add(scan, turn.nowMs)
    return pass
  }

  read(sizeBytes: number): void {
    this.#listener.read(sizeBytes)
  }

  onDamage(bucket: Bucket, record: Uint8Array, reason: string, fault: BucketScanResult['fault']): void {
    this.#listener.onDamage(bucket, record, reason, fault)
  }

  onScanned(scan: BucketScan): void {
    const pass = [...this.#open].find((each) => each.scan === scan)!
    this.#listener.onScanned(scan)
    pass.respondedMs = this.#node.turn.nowMs
    if (pass.comparison !== undefined) return this.#vote(pass.comparison, votesOf(scan))
    this.#listener.onVerdict(scan, undefined)
    this.#end(pass)
  }

  #voteAll(nowMs: number): void {
    this.#timer.start(nowMs + VOTE_EVERY_MS)
    for (const pass of this.#open) {
      const { scan, comparison, respondedMs } = pass
      if (!scan.isCurrent) scan.interrupt()
      if (scan.state === 'interrupted' || (!scan.isOpen && nowMs >= respondedMs + RESPONSE_MS_MAX)) this.#end(pass)
      else if (comparison !== undefined) this.#vote(comparison, scan.isOpen ? undefined : votesOf(scan))
    }
  }

  #vote({ master, ...id }: NonNullable<Pass['comparison']>, hashes: readonly string[] | undefined): void {
    const vote = { kind: 'compare-vote', ...id, hashes: hashes && encodeHashes(hashes) } as const
    if (master === this.#node.cluster.selfMember) this.#takeVote(master, vote)
    else this.#send(master, vote)
  }

  #takeVote(from: MemberId | undefined, vote: CompareVote): void {
    if (from === undefined) return
    for (const [member, verdict] of this.checker.vote(from, vote, this.#node.turn.nowMs)) {
      if (member === this.#node.cluster.selfMember) this.#takeVerdict(member, verdict)
      else this.#send(member, verdict)
    }
  }

  #takeVerdict(from: MemberId | undefined, verdict: CompareVerdict): void {
    const pass = [...this.#open].find(
      ({ comparison }) =>
        comparison !== undefined && comparison.master === from && textOf(comparison) === textOf(verdict)
    )
    if (pass === undefined) return
    const { scan } = pass
    pass.respondedMs = this.#node.turn.nowMs
    if (verdict.state === 'pending') return
    // Use the master's verdict (the result of comparing the replicas' bucket hashes) only if this replica's state has
    // not been replaced since it was scanned.
    if (scan.state === 'walked' && scan.isCurrent && verdict.outcomes.length === scan.readings.length)
      this.#listener.onVerdict(scan, verdict)
    this.#end(pass)
  }

  #end(pass: Pass): void {
    const { scan } = pass
    this.#open.delete(pass)
    if (this.#open.size === 0) this.#timer.stop()
    scan.interrupt()
    this.#listener.onPassEnded()
    pass.done?.(scan.state === 'walked' ? scan.readings : undefined)
  }

  #send(to: MemberId, message: RpcMessage): void {
    const peer = this.#node.cluster.peerOf(to)
    if (peer !== undefined) this.#calls.send([peer], message)
  }
}

const votesOf = ({ readings }: BucketScan): string[] => readings.map(({ vote }) => vote)
