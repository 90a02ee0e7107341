import type { BucketRange, MemberId } from '../../../base/index.ts'
import { SCRUB_SOURCE_COUNT_MAX } from '../../../../protocols/cluster/index.ts'
import type { CompareVerdict, CompareVote, CompareWanted } from '../../../../protocols/cluster/index.ts'
import { encodeCommandEntry } from '../../../../protocols/kv/index.ts'
import type { IntegrityContext } from '../context.ts'
import type { RequestQueue } from '../../partitions/index.ts'
import { decodeHashes, NO_VOTE, OUTCOME, computeOutcomes, findResyncSources } from './verdict.ts'

/**
 * A replica sends a keep-alive every second while it reads. After this many ms of silence, the comparison stops waiting
 * for it.
 */
const SILENCE_MS = 3000
/** A comparison waits for a slow replica for at most this many ms, plus three times what the fastest replica took. */
const SLOW_REPLICA_TIMEOUT_MS = 30_000
/**
 * The state of a comparison of replicas' hashes is kept for this many ms after its last message, so that a replica's
 * late hashes are still evaluated.
 */
const KEPT_MS = 30_000
/** The maximum number of tracked comparisons. Beyond it, the least recently active one is evicted. */
const COMPARISONS_MAX = 256

/** Identifies a comparison of a partition's replicas by the position of the Raft log entry that started it. */
export type ComparisonId = Pick<CompareVote, 'partition' | 'term' | 'index'>

export const textOf = ({ partition, term, index }: ComparisonId): string => `${partition} ${term} ${index}`

interface Comparison {
  readonly bucketCount: number
  readonly coversPartition: boolean
  readonly voters: readonly MemberId[]
  readonly beganMs: number
  readonly votes: Map<MemberId, readonly string[]>
  readonly heardMs: Map<MemberId, number>
  waitsUntilMs: number
  keptUntilMs: number
}

/**
 * The master's side of comparing replicas: appends the log entry that starts a comparison, collects the replicas'
 * hashes, and sends each replica its result.
 */
export class ConsistencyChecker {
  readonly #node: IntegrityContext
  /** Least recently active first. */
  readonly #comparisons = new Map<string, Comparison>()
  readonly #lastLogged = new WeakMap<RequestQueue, Omit<ComparisonId, 'partition'>>()

  constructor(node: IntegrityContext) {
    this.#node = node
  }

  /**
   * Appends a log entry that makes the replicas compare their data. Does nothing if the requesting replica has not
   * applied the last such entry yet, which may be for the same buckets.
   */
  onCompareWanted({ partition, range, appliedIndex, isExpedited }: Omit<CompareWanted, 'kind'>, nowMs: number): void {
    const queue = this.#node.replicas.queue(partition)
    if (queue === undefined || queue.hasLongProgram) return
    const { replica } = queue
    const last = this.#lastLogged.get(queue)
    if (last?.term === replica.group.term && appliedIndex < last.index) return
    replica.tick(nowMs) // an idle replica's clock is out of date
    if (!replica.isMaster || !isComparable(queue, range)) return
    const proposal = replica.propose('commands', encodeCommandEntry({ origins: [], compare: { range, isExpedited } }))
    if (proposal.kind === 'accepted') this.#lastLogged.set(queue, { term: replica.group.term, index: proposal.index })
  }

  /** Starts collecting hashes. Called when this node, as master, applies the comparison's log entry. */
  begin(id: ComparisonId, { replica, machine: { counts } }: RequestQueue, range: BucketRange, nowMs: number): void {
    this.#comparisons.set(textOf(id), {
      bucketCount: range.last - range.first + 1,
      coversPartition: range.first === counts.first && range.last === counts.last,
      voters: replica.group.configuration.voters,
      beganMs: nowMs,
      votes: new Map(),
      heardMs: new Map(),
      waitsUntilMs: Infinity,
      keptUntilMs: nowMs + KEPT_MS
    })
    this.forgetOld(nowMs)
  }

  forgetOld(nowMs: number): void {
    for (const [text, { keptUntilMs }] of this.#comparisons) {
      if (nowMs < keptUntilMs && this.#comparisons.size <= COMPARISONS_MAX) return
      this.#comparisons.delete(text)
    }
  }

  /**
   * Records a replica's bucket hashes (its vote) for a comparison. The result (the verdict) stays valid after a
   * leadership change, so a former master still sends it.
   * @returns the verdicts to send: to `member`, and to the members whose verdicts may have waited for this vote
   */
  vote(member: MemberId, vote: Omit<CompareVote, 'kind'>, nowMs: number): Array<[MemberId, CompareVerdict]> {
    const { partition, term, index } = vote
    const empty = { kind: 'compare-verdict', partition, term, index, outcomes: new Uint8Array(0), sources: [] } as const
    const comparison = this.#comparisons.get(textOf(vote))
    if (comparison === undefined) {
      const isAhead = index > (this.#node.replicas.get(partition)?.group.appliedIndex ?? Infinity)
      return isAhead ? [] : [[member, { ...empty, state: 'forgotten' }]]
    }
    this.#comparisons.delete(textOf(vote))
    this.#comparisons.set(textOf(vote), comparison)
    comparison.keptUntilMs = nowMs + KEPT_MS
    comparison.heardMs.set(member, nowMs)
    const hashes = vote.hashes === undefined ? [] : decodeHashes(vote.hashes)
    const isNews = hashes.length === comparison.bucketCount && !comparison.votes.has(member)
    if (isNews) comparison.votes.set(member, hashes)
    if (isNews && comparison.waitsUntilMs === Infinity && hashes.some((hash) => hash !== NO_VOTE))
      comparison.waitsUntilMs = nowMs + SLOW_REPLICA_TIMEOUT_MS + 3 * (nowMs - comparison.beganMs)
    return (isNews ? [...comparison.votes.keys()] : [member]).map((each) => [
      each,
      { ...empty, ...this.#verdictFor(each, comparison, nowMs) }
    ])
  }

  #verdictFor(
    member: MemberId,
    { votes, voters, coversPartition, heardMs, beganMs, waitsUntilMs }: Comparison,
    nowMs: number
  ): Pick<CompareVerdict, 'state'> & Partial<CompareVerdict> {
    const own = votes.get(member)
    if (own === undefined) return { state: 'pending' }
    const outcomes = computeOutcomes(member, votes, voters)
    const isAwaited = (voter: MemberId): boolean =>
      !votes.has(voter) && this.#node.health.isPresent(voter) && nowMs < (heardMs.get(voter) ?? beganMs) + SILENCE_MS
    // Do not wait for slow replicas if each bucket hash that this member has sent matches a majority of the replicas.
    // The hashes that are still missing cannot change that result.
    const isSettled = outcomes.every((outcome, at) => outcome === OUTCOME.agreed || own[at] === NO_VOTE)
    if (!isSettled && nowMs < waitsUntilMs && voters.some(isAwaited)) return { state: 'pending' }
    const sources =
      coversPartition && outcomes.includes(OUTCOME.outvoted) ? findResyncSources(member, votes, voters) : []
    return { state: 'given', outcomes: Uint8Array.from(outcomes), sources: sources.slice(0, SCRUB_SOURCE_COUNT_MAX) }
  }
}

/**
 * Whether a replica can take part in a comparison of these buckets. It must hold them and not be sealed for a merge,
 * since other nodes may already have merged them into the neighbour.
 */
export const isComparable = ({ replica, machine }: RequestQueue, { first, last }: BucketRange): boolean =>
  replica.serves && machine.sealed === undefined && machine.counts.holds(first) && machine.counts.holds(last)
