import { autoSplitTarget, runningPlan, stayingMembers } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, MapMember } from '../../../../protocols/cluster/index.ts'
import type { CoordinatorRpc, MemberHealth, RpcReply, RpcRequest } from '../../cluster/index.ts'
import { FEW_MEMBERS_MAX } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import { hasPredecessor } from '../coordinator/replacements.ts'
import type { Timer } from '../../timers.ts'
import { UNTAGGED_COUNT_MIN } from './untagged-writes.ts'
import type { RecentWriteCounter } from './untagged-writes.ts'

/** The intervals grow by this many ms for each member, so that the coordinator gets about ten polls a second. */
const MS_PER_MEMBER = 100
/**
 * The interval at a new node, in ms. Each request may make the coordinator poll all members, so the interval grows
 * beyond `FEW_MEMBERS_MAX` of them. It stays below `POLL_GAP_MS_MAX` of `LivenessChecker`.
 */
const JOIN_EVERY_MS = { min: 300, max: 2800 } as const
/** The interval while a split is pending, in ms. Members without replicas only report writes, and may be many. */
const SPLIT_EVERY_MS = { min: 2000, withoutReplicas: 20_000 } as const
/** Reading the reply requests a newer one at most this often, in ms, to spare the coordinator of a large cluster. */
const REFRESH_EVERY_MS = 10_000
/** How long a reply stays valid, in ms: long enough for a monitor that reads the status once a minute. */
const VALID_MS = 70_000
/** Before it responds to a new node, the coordinator may have to poll the members twice, for up to a second each. */
const RESPONSE_TIMEOUT_MS = 4000

type Reply = RpcReply<'plan'>

/** The members that count towards an automatic split once they have been running for long enough. */
export const countedMembers = (map: ClusterMap, health: MemberHealth): MapMember[] =>
  stayingMembers(map).filter(({ id }) => health.isPresent(id))

/** The number of partitions that the cluster will split into if its present members stay, or undefined. */
export const pendingSplitCount = (map: ClusterMap, health: MemberHealth): number | undefined =>
  runningPlan(map) === undefined ? autoSplitTarget(map, countedMembers(map, health).length) : undefined

/**
 * Keeps the coordinator's last reply on the state of the cluster. Each request can keep an otherwise unused connection
 * open, so one is sent only while this node is new, while a split is pending, or when the reply is read.
 */
export class CoordinatorPoller {
  /** How many partitions lacked replicas, as last reported to this node while it was new. */
  underReplicatedCount: number | undefined
  readonly #node: ControlContext
  readonly #rpc: CoordinatorRpc<'plan'>
  readonly #writes: RecentWriteCounter
  readonly #refreshTimer: Timer
  readonly #joinTimer: Timer
  readonly #reportTimer: Timer
  #isJoinInFlight = false
  #mustReport = false
  #last: { readonly reply: Reply; readonly atMs: number } | undefined
  /** Until when this node counts as new, after it has become ready. */
  #newUntilMs = -Infinity
  /** When this node last saw that no split was pending. An older reply tells of an earlier split. */
  #noSplitMs = -Infinity
  #map: ClusterMap | undefined
  #maySplit = false

  constructor(node: ControlContext, rpc: CoordinatorRpc<'plan'>, writes: RecentWriteCounter) {
    this.#node = node
    this.#rpc = rpc
    this.#writes = writes
    const { timers, cluster } = node
    timers.poll((nowMs) => {
      this.#followWrites(nowMs)
      if (cluster.record.now.isJoining && !this.#isJoinInFlight && this.#joinTimer.dueMs === Infinity)
        this.#joinTimer.start(nowMs)
    })
    this.#reportTimer = timers.add('report writes', (nowMs) => this.#reportWrites(nowMs))
    this.#joinTimer = timers.add('ask whether this node is ready', (nowMs) => this.#join(nowMs))
    this.#refreshTimer = timers.add('poll the coordinator', (nowMs) => this.#request({}, nowMs))
  }

  /** The last reply, or undefined if there is none or it has expired. Requests a newer one if that is due. */
  read(nowMs: number): Reply | undefined {
    if (nowMs >= this.#refreshTimer.firedMs + REFRESH_EVERY_MS) this.#refreshTimer.start(nowMs)
    return this.#last !== undefined && nowMs < this.#last.atMs + VALID_MS ? this.#last.reply : undefined
  }

  /** The ms until the pending split is due, unless untagged writes postpone it. Undefined if none was reported. */
  splitInMs(nowMs: number): number | 'postponed' | undefined {
    if (this.#last === undefined || this.#last.atMs <= this.#noSplitMs) return undefined
    const { reply, atMs } = this.#last
    if (reply.isSplitPostponed === true) return 'postponed'
    return reply.splitInMs === undefined ? undefined : Math.max(0, Math.round(atMs + reply.splitInMs - nowMs))
  }

  #request(fields: Partial<RpcRequest<'plan'>>, nowMs: number, callback?: (reply: Reply | undefined) => void): void {
    this.#rpc.request({ partitionCount: undefined, ...fields }, RESPONSE_TIMEOUT_MS, nowMs, (reply) => {
      if (reply !== undefined) this.#last = { reply, atMs: this.#node.turn.nowMs }
      callback?.(reply)
    })
  }

  /**
   * A new node is not ready until the coordinator has reported once that no partition lacks replicas: in a rolling
   * replacement of machines and their disks, the next old one is stopped as soon as the new node is ready.
   *
   * The same request makes the coordinator replace absent members. So a node that has just become ready sends it again
   * when the member that it was started for stops (`../LOSSES.md`, "Rolling deploys").
   */
  #join(nowMs: number): void {
    const { cluster, replicas, options, turn } = this.#node
    const extraCount = Math.max(0, (cluster.memberCount ?? 0) - FEW_MEMBERS_MAX)
    const nextMs = nowMs + Math.min(JOIN_EVERY_MS.max, JOIN_EVERY_MS.min + extraCount * MS_PER_MEMBER)
    if (!cluster.record.now.isJoining) {
      if (nowMs >= this.#newUntilMs) return
      if (!hasPredecessor(this.#node, nowMs)) return this.#joinTimer.start(nextMs)
    }
    this.#isJoinInFlight = true
    this.#request({ isJoining: true }, nowMs, (reply) => {
      this.#isJoinInFlight = false
      this.#joinTimer.start(nextMs)
      if (reply === undefined || !cluster.record.now.isJoining) return
      this.underReplicatedCount = reply.underReplicatedCount ?? 0
      if (this.underReplicatedCount > 0 || !replicas.all.every(({ serves }) => serves)) return
      cluster.record.update({ isJoining: false })
      // A node that the configuration file lists was planned beside the others, however late it starts.
      if (options.origin.kind !== 'named') this.#newUntilMs = turn.nowMs + options.tuning.replaceAfterMs
    })
  }

  /** Reports this node's recent writes while a split is pending, or an operator would have to be warned of one. */
  #followWrites(nowMs: number): void {
    const { cluster } = this.#node
    const { map } = cluster
    if (map === undefined) return
    if (map !== this.#map) this.#maySplit = autoSplitTarget(map, map.members.length) !== undefined
    this.#map = map
    this.#writes.sample(nowMs)
    const { count, untaggedCount } = this.#writes
    const isInMap = cluster.selfMember !== undefined
    this.#mustReport =
      cluster.isSinglePartition && (untaggedCount >= UNTAGGED_COUNT_MIN || (!isInMap && this.#maySplit && count >= 1))
    if (!this.#mustReport && !(isInMap && this.#maySplit)) this.#reportTimer.stop()
    else if (this.#reportTimer.dueMs === Infinity) this.#reportTimer.start(nowMs)
    if (!this.#maySplit) this.#noSplitMs = nowMs
  }

  #reportWrites(nowMs: number): void {
    const { cluster, health, commit, replicas } = this.#node
    const map = this.#map!
    const { count, untaggedCount } = this.#writes
    const leastMs = cluster.selfMember === undefined ? SPLIT_EVERY_MS.withoutReplicas : SPLIT_EVERY_MS.min
    this.#reportTimer.start(nowMs + Math.max(leastMs, MS_PER_MEMBER * map.members.length))
    const isDiskFilling = replicas.all.some(({ machine }) => (machine.slice?.sizeBytes ?? 0) > commit.freeBytes)
    const writes = { count: Math.round(count), untaggedCount: Math.round(untaggedCount), isDiskFilling }
    if (!this.#mustReport && pendingSplitCount(map, health) === undefined) this.#noSplitMs = nowMs
    else
      this.#request({ writes }, nowMs, (reply) => {
        if (reply === undefined) this.#noSplitMs = nowMs // without a coordinator, no split is due
      })
  }
}
