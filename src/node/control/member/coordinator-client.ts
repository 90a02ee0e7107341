import { assert, memoize, validatePartitionCount, SYSTEM_PARTITION } from '../../../base/index.ts'
import type { KvErrorDetail, MemberId, PartitionSetting } from '../../../base/index.ts'
import type { MapCommand, MapMember } from '../../../../protocols/cluster/index.ts'
import type { CallOptions, ChangeCallback, ChangeMemberOptions, PlanCallback } from '../../../ports/index.ts'
import type { CoordinatorRpc, JoinRequest, RpcReply } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { ChangeResult, MapChangeProposer } from './map-change-proposer.ts'
import { planReport } from './plan-report.ts'

/**
 * This node forwards a new node's request for admission to the coordinator, and waits this many ms for the response.
 * The new node repeats its request every second.
 */
const ADMIT_MS = 900
/**
 * While this many cluster map changes are in flight to the coordinator, further requests of new nodes to join the
 * cluster are not forwarded. That leaves room for changes that clients request.
 */
const ADMISSIONS_MAX = 32

/**
 * The error for a token-authenticated client that requests a recovery which declares at least half of the cluster map's
 * voters lost. The remaining nodes may have missed the revocation of that token. So if the request were allowed, its
 * sender could use a node that was isolated at the time to undo the revocation.
 */
const NOT_BY_TOKEN: KvErrorDetail = {
  code: 'change_rejected',
  reason:
    "without those members no node can tell whether a token was revoked; run the command on a member's machine, without a token or with --data DIR"
}

/**
 * Passes requests of this node's clients on to the coordinator. A request either changes the cluster, or queries a
 * plan.
 */
export class CoordinatorClient {
  readonly #node: ControlContext
  readonly #changes: MapChangeProposer
  readonly #rpc: CoordinatorRpc<'plan'>
  #exitRequestCount = 0
  /**
   * Converts the coordinator's reply about the plan to change the number of partitions into a report for operators.
   * Memoized, because concurrent clients share the same reply.
   */
  readonly #reportOf = memoize(({ plan }: RpcReply<'plan'>) => {
    const { map } = this.#node.cluster
    assert(map !== undefined, 'only a node with a map requests the plan')
    return planReport(plan, map)
  })

  /** @param rpc queries the coordinator about resharding plans */
  constructor(node: ControlContext, changes: MapChangeProposer, rpc: CoordinatorRpc<'plan'>) {
    this.#node = node
    this.#changes = changes
    this.#rpc = rpc
  }

  /** Requests that a member leaves, or that a leaving member stays (`NodeApi.changeMember`). */
  changeMember(
    name: string | undefined,
    change: 'leave' | 'stay',
    options: ChangeMemberOptions,
    nowMs: number,
    callback: ChangeCallback
  ): void {
    const { map, selfMember: self } = this.#node.cluster
    if (map === undefined) return callback(NO_CLUSTER)
    const member = map.members.find((each) => (name === undefined ? each.id === self : each.name === name))
    if (member === undefined) return callback(name === undefined ? NO_MEMBER : { code: 'member_unknown', name })
    const isExit = change === 'leave' && options.whileRunning === true
    const command: MapCommand = {
      kind: change,
      member: member.id,
      ...(isExit && { generation: this.#node.boot.generation })
    }
    if (isExit) this.#exitRequestCount++
    this.#changes.request(command, options, nowMs, (given) => {
      if (isExit) this.#exitRequestCount--
      callback(this.#failureOf(given, member))
    })
  }

  /**
   * Whether this node has requested to leave the cluster as part of its shutdown, and the cluster map may not show that
   * yet.
   */
  get isRequestingExit(): boolean {
    return this.#exitRequestCount > 0
  }

  /**
   * Declares members permanently lost. Raft groups that have no quorum without them continue from the remaining
   * replicas (`NodeApi.recover`).
   */
  recover(names: readonly string[], options: CallOptions, nowMs: number, callback: ChangeCallback): void {
    const { map } = this.#node.cluster
    if (map === undefined) return callback(NO_CLUSTER)
    const lost = new Set<MemberId>()
    for (const name of names) {
      const member = map.members.find((each) => each.name === name)
      if (member === undefined) return callback({ code: 'member_unknown', name })
      lost.add(member.id)
    }
    const losesHalf = 2 * map.systemVoters.filter((id) => lost.has(id)).length >= map.systemVoters.length
    if (options.requester?.hasToken === true && losesHalf) return callback(NOT_BY_TOKEN)
    this.#changes.request({ kind: 'recover', lost: [...lost], groups: [] }, options, nowMs, (given) => {
      // Report a timeout as an unknown outcome, because a recovery may take a minute: a node with an outdated cluster
      // map waits that long before it accepts a newer one from peers that it does not know.
      const isOpen = given.kind === 'timeout' && !this.#isWithoutMembers
      callback(isOpen ? { code: 'change_unknown', reason: RECOVERY_OPEN } : this.#failureOf(given))
    })
  }

  scale(partitionCount: PartitionSetting, options: CallOptions, nowMs: number, callback: ChangeCallback): void {
    const error = partitionCount === 'auto' ? undefined : validatePartitionCount(partitionCount)
    if (error !== undefined) return callback({ code: 'bad_request', field: 'partitions', reason: error })
    const command = { kind: 'scale', partitionCount, placement: undefined, stepCount: 0, sizeBytes: 0 } as const
    this.change(command, options, nowMs, callback)
  }

  cancelPlan(options: CallOptions, nowMs: number, callback: ChangeCallback): void {
    const command = { kind: 'cancel', epoch: undefined, reason: 'an operator cancelled it', byOperator: true } as const
    this.change(command, options, nowMs, callback)
  }

  /** Forwards a peer's request for admission to the coordinator, which the peer may be unable to reach. */
  forwardAdmission(joining: JoinRequest, nowMs: number): void {
    const { cluster, outbox } = this.#node
    if (this.#changes.count >= ADMISSIONS_MAX) return
    this.#changes.request({ kind: 'admit', ...joining }, { timeoutMs: ADMIT_MS }, nowMs, (response) => {
      if (response.kind !== 'rejected') return
      const { code, reason } = response
      outbox.cluster(joining.peer, { kind: 'reject', code, reason, clusterId: cluster.map?.clusterId })
    })
  }

  /**
   * Requests a change of the cluster map from the coordinator. `command` may be of any kind that clients are allowed to
   * request.
   */
  change(command: MapCommand, options: CallOptions, nowMs: number, callback: ChangeCallback): void {
    if (this.#node.cluster.map === undefined) callback(NO_CLUSTER)
    else this.#changes.request(command, options, nowMs, (given) => callback(this.#failureOf(given)))
  }

  /**
   * Requests the progress of the current resharding plan from the coordinator or, if `partitionCount` is given, a
   * preview of a plan that leads to that many partitions.
   */
  plan(partitionCount: number | undefined, options: CallOptions, nowMs: number, callback: PlanCallback): void {
    const error = partitionCount === undefined ? undefined : validatePartitionCount(partitionCount)
    const fail = (detail: KvErrorDetail): void => callback({ kind: 'failed', detail })
    if (error !== undefined) return fail({ code: 'bad_request', field: 'partitions', reason: error })
    if (this.#node.cluster.map === undefined) return fail(NO_CLUSTER)
    this.#rpc.request({ partitionCount }, options.timeoutMs, nowMs, (found) => {
      if (found === undefined) fail({ code: 'not_ready', reason: this.#noResponseReason(undefined) })
      else callback({ kind: 'plan', plan: this.#reportOf(found) })
    })
  }

  /**
   * The error for the client, or undefined if the change was made.
   * @param member the member that the change is about
   */
  #failureOf(response: ChangeResult, member?: MapMember): KvErrorDetail | undefined {
    switch (response.kind) {
      case 'done':
        return undefined
      case 'invalidated':
        return response.detail
      case 'timeout':
        return {
          code: response.unchanged ? 'change_rejected' : 'change_unknown',
          reason: this.#noResponseReason(member)
        }
      case 'rejected':
        return response.code === 'unknown_member'
          ? { code: 'member_unknown', name: member?.name ?? '' }
          : { code: 'change_rejected', reason: response.reason }
    }
  }

  /**
   * Whether this node is not a member yet, and all members are gone. A recovery is impossible then, because this node
   * has no replicas.
   */
  get #isWithoutMembers(): boolean {
    const { cluster, health } = this.#node
    return cluster.selfMember === undefined && cluster.map?.members.every(({ id }) => !health.isPresent(id)) === true
  }

  /** Why the coordinator has not responded, as text for operators. */
  #noResponseReason(member: MapMember | undefined): string {
    const { health } = this.#node
    const absent = health.absentMapVoters
    if (absent.length > 0) {
      const isOne = absent.length === 1
      const start = `${absent.join(', ')} cannot be reached, and without ${isOne ? 'it' : 'one of them'} the cluster map has no quorum; start ${isOne ? 'it' : 'one'} again, with the disk it had`
      return this.#isWithoutMembers
        ? `${start}. This node was not admitted yet and has no replicas, so it cannot continue without ${isOne ? 'that member' : 'those members'}: if ${isOne ? 'that disk' : 'none of those disks'} can${isOne ? 'not' : ''} be read any more, the data is lost; start this node as a new cluster, with an empty data directory`
        : `${start}, or if ${isOne ? 'its disk' : 'none of their disks'} can${isOne ? 'not' : ''} be read any more: gokeydb recover HOST:PORT --lost ${absent.join(',')}`
    }
    if (member !== undefined && !health.isRunning(member.id) && health.isPresent(member.id))
      return `${member.name} does not respond, but other nodes have not confirmed yet that it is gone: try again in a few seconds`
    const replica = this.#node.replicas.get(SYSTEM_PARTITION)
    return replica !== undefined && replica.master === undefined
      ? 'no coordinator is elected, although enough members run: some of them may not reach each other ("gokeydb members" on each shows which)'
      : 'the coordinator did not respond in time'
  }
}

const RECOVERY_OPEN =
  'the nodes that are left have not agreed yet which replicas to continue from: run the same command again in a minute'
const NO_MEMBER = { code: 'not_ready', reason: 'it is no member of the cluster' } as const
export const NO_CLUSTER = { code: 'not_ready', reason: 'it belongs to no cluster yet' } as const
