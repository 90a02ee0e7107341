import type { Bucket, BucketRange, MemberId, PeerId } from '../../base/index.js'
import type { CompareVerdict, CompareVote, ForwardableMessage } from '../../../protocols/cluster/index.js'
import type { Comparing } from '../../../protocols/kv/index.js'
import { DiskError } from '../../ports/index.js'
import { FROM_MEMBERS } from '../calls/calls.js'
import type { Calls } from '../calls/calls.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { AppliedPosition } from '../replicas/machine.js'
import type { RequestQueue } from '../replicas/request-queue.js'
import { isComparable, Judge, textOf } from './judge.js'
import type { ComparisonId } from './judge.js'
import type { Pace } from './pace.js'
import { encodeHashes, NO_VOTE } from './verdict.js'
import { Walk } from './walk.js'
import type { Reading, WalkOwner } from './walk.js'

/** How often a replica sends its vote, or says that it is still reading, in ms. */
const VOTE_EVERY_MS = 1000
/** A replica that has read its buckets stops waiting for the verdict after this many ms without a response. */
const ANSWER_MS_MAX = 4000
/**
 * A node with this many passes takes no part in further comparisons, because each keeps a read view open. Its buckets
 * stay due, so it requests their comparison later.
 */
const PASSES_MAX = 16

/** The callbacks of `Passes`. `Scrubber` implements this interface. */
export interface PassListener extends Omit<WalkOwner, 'walked'> {
  /** Called when a scan has read all its buckets. */
  walked(walk: Walk): void
  /** @param verdict the result of the comparison, or undefined for a local scan without one */
  judged(walk: Walk, verdict: CompareVerdict | undefined): void
  /** A pass is over, with or without a result. */
  ended(): void
}

/** A bucket scan, and the comparison that it is for, if any. */
interface Pass {
  readonly walk: Walk
  readonly comparison: (ComparisonId & { readonly judge: MemberId }) | undefined
  readonly done: ((readings: readonly Reading[] | undefined) => void) | undefined
  answeredMs: number
}

/**
 * Runs the scrub passes of this node's replicas. Each scans its buckets and, in a comparison, sends its hashes until
 * the master returns a verdict.
 */
export class Passes implements WalkOwner {
  readonly judge: Judge
  readonly #node: ClusterContext
  readonly #calls: Calls
  readonly #pace: Pace
  readonly #listener: PassListener
  readonly #open = new Set<Pass>()
  #voteAtMs = 0

  constructor(node: ClusterContext, calls: Calls, pace: Pace, listener: PassListener) {
    this.#node = node
    this.#calls = calls
    this.#pace = pace
    this.#listener = listener
    this.judge = new Judge(node)
    const memberOf = (peer: PeerId): MemberId | undefined => node.cluster.memberOf(peer)
    calls.on('compare-wanted', FROM_MEMBERS, (wanted, _from, nowMs) => this.judge.wanted(wanted, nowMs))
    calls.on('compare-vote', FROM_MEMBERS, (vote, from) => this.#takeVote(memberOf(from), vote))
    calls.on('compare-verdict', FROM_MEMBERS, (verdict, from) => this.#takeVerdict(memberOf(from), verdict))
  }

  get walks(): Walk[] {
    return [...this.#open].map(({ walk }) => walk)
  }

  get nextDeadlineMs(): number {
    return this.#open.size === 0 ? Infinity : this.#voteAtMs
  }

  /** Requests a comparison from a replica's master, which may be on this node. */
  ask({ replica }: RequestQueue, { range, isExpedited }: Comparing): void {
    const { partition, master, group } = replica
    const wanted = { kind: 'compare-wanted', partition, range, appliedIndex: group.appliedIndex, isExpedited } as const
    if (replica.isMaster) this.judge.wanted(wanted, this.#node.turn.nowMs)
    else if (master !== undefined) this.#send(master, wanted)
  }

  /** A replica is applying the entry of a comparison, and has applied nothing after it. */
  compare(queue: RequestQueue, { term, index }: AppliedPosition, { range, isExpedited }: Comparing): void {
    const { partition, master: judge, group, isMaster } = queue.replica
    // The master of an earlier term may be gone, and the entry may be days old.
    if (term !== group.term || judge === undefined || !isComparable(queue, range)) return
    const comparison = { partition, term, index, judge }
    if (isMaster) this.judge.begin(comparison, queue, range, this.#node.turn.nowMs)
    const pass = this.#open.size < PASSES_MAX ? this.#begin(queue, range, isExpedited, { comparison }) : undefined
    if (pass === undefined) this.#vote(comparison, new Array<string>(range.last - range.first + 1).fill(NO_VOTE))
  }

  /**
   * Reads buckets of a replica without a comparison.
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
    let walk: Walk
    try {
      walk = new Walk(this.#node, this, queue, range, isExpedited)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return undefined
    }
    for (const { bucket } of walk.readings) repairs.rescanned(bucket)
    if (this.#open.size === 0) this.#voteAtMs = turn.nowMs + VOTE_EVERY_MS
    const pass = { walk, comparison, done, answeredMs: turn.nowMs }
    this.#open.add(pass)
    this.#pace.add(walk, turn.nowMs)
    return pass
  }

  read(sizeBytes: number): void {
    this.#listener.read(sizeBytes)
  }

  damaged(bucket: Bucket, record: Uint8Array, reason: string, fault: Reading['fault']): void {
    this.#listener.damaged(bucket, record, reason, fault)
  }

  walked(walk: Walk): void {
    const pass = [...this.#open].find((each) => each.walk === walk) as Pass
    this.#listener.walked(walk)
    pass.answeredMs = this.#node.turn.nowMs
    if (pass.comparison !== undefined) return this.#vote(pass.comparison, votesOf(walk))
    this.#listener.judged(walk, undefined)
    this.#end(pass)
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextDeadlineMs) return
    this.#voteAtMs = nowMs + VOTE_EVERY_MS
    for (const pass of this.#open) {
      const { walk, comparison, answeredMs } = pass
      if (!walk.isCurrent) walk.interrupt()
      if (walk.state === 'interrupted' || (!walk.isOpen && nowMs >= answeredMs + ANSWER_MS_MAX)) this.#end(pass)
      else if (comparison !== undefined) this.#vote(comparison, walk.isOpen ? undefined : votesOf(walk))
    }
  }

  #vote({ judge, ...id }: NonNullable<Pass['comparison']>, hashes: readonly string[] | undefined): void {
    const vote = { kind: 'compare-vote', ...id, hashes: hashes && encodeHashes(hashes) } as const
    if (judge === this.#node.cluster.selfMember) this.#takeVote(judge, vote)
    else this.#send(judge, vote)
  }

  #takeVote(from: MemberId | undefined, vote: CompareVote): void {
    if (from === undefined) return
    for (const [member, verdict] of this.judge.vote(from, vote, this.#node.turn.nowMs)) {
      if (member === this.#node.cluster.selfMember) this.#takeVerdict(member, verdict)
      else this.#send(member, verdict)
    }
  }

  #takeVerdict(from: MemberId | undefined, verdict: CompareVerdict): void {
    const pass = [...this.#open].find(
      ({ comparison }) =>
        comparison !== undefined && comparison.judge === from && textOf(comparison) === textOf(verdict)
    )
    if (pass === undefined) return
    const { walk } = pass
    pass.answeredMs = this.#node.turn.nowMs
    if (verdict.state === 'pending') return
    // A verdict is about the state that was read, and says nothing about one that has replaced it.
    if (walk.state === 'walked' && walk.isCurrent && verdict.outcomes.length === walk.readings.length)
      this.#listener.judged(walk, verdict)
    this.#end(pass)
  }

  #end(pass: Pass): void {
    const { walk } = pass
    this.#open.delete(pass)
    walk.interrupt()
    this.#listener.ended()
    pass.done?.(walk.state === 'walked' ? walk.readings : undefined)
  }

  #send(to: MemberId, message: ForwardableMessage): void {
    const peer = this.#node.cluster.peerOf(to)
    if (peer !== undefined) this.#calls.relay.send([peer], message)
  }
}

const votesOf = ({ readings }: Walk): string[] => readings.map(({ vote }) => vote)
