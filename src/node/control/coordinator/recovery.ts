import { SYSTEM_PARTITION, toEpoch, toTerm } from '../../../base/index.ts'
import type { Epoch, MemberId, Prng } from '../../../base/index.ts'
import { groupsOf, memberName, remainingMembers } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, GroupReplica, MapCommand } from '../../../../protocols/cluster/index.ts'
import type { GroupView } from '../../../core/replication/index.ts'
import type { RpcDispatcher } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { Replica } from '../../partitions/index.ts'
import { RecoveryPlanner } from './recovery-planner.ts'

/** Members that have not yet reported their replicas are queried again at this interval, in ms. */
const REQUEST_EVERY_MS = 300
/**
 * How long a member's response (its list of replicas) stays valid, in ms. Although a group without a quorum does not
 * change, responses have to expire, because the member may restart or lose its disk.
 */
const RESPONSE_VALID_MS = 5000
/**
 * The decision on an operator's request to recover from quorum loss is delayed for up to this many ms if the recovery
 * seems impossible, or if a Raft group might still elect a master. The failure detector needs this time to tell lost
 * members from running ones.
 */
const SETTLE_MS = 5000
/**
 * Once this many ms have passed since the operator declared a member lost, that member counts as gone, unless it is
 * certainly running. The failure detector alone can take longer: in a large cluster, a node that has lost all other
 * members suspects each of them for half a minute, because no other member is left to confirm the suspicions.
 */
const SUSPECT_MS_MAX = 10_000
/**
 * How long a member's response (its list of replicas) stays valid while a group without a master might be electing one,
 * in ms.
 */
const ELECTING_RESPONSE_VALID_MS = 1000

type Recover = Extract<MapCommand, { readonly kind: 'recover' }>

/** The replicas that one member has. */
interface ReplicaInventory {
  readonly heardMs: number
  readonly epoch: Epoch
  readonly replicas: readonly GroupReplica[]
}

/**
 * Recovers quorums that are lost permanently. The operator names the members that will never return, and every group
 * that has no quorum without them continues from the newest remaining replica. Nothing is decided before all members
 * that are present (not known to be down) have reported their replicas. The cluster map then names the one member on
 * which each group continues (`../LOSSES.md`, "Recovery from permanent quorum loss"). Every node has a `QuorumRecovery`,
 * not only the coordinator.
 */
export class QuorumRecovery {
  readonly #node: ControlContext
  readonly #calls: RpcDispatcher
  readonly #responses = new Map<MemberId, ReplicaInventory>()
  /** Identifies the requests of this process. Responses to requests from before a restart are ignored. */
  readonly #id: number
  #requestAtMs = -Infinity
  /**
   * For each set of members that an operator wants declared lost: when this recovery from a lost quorum was first and
   * last requested. The request is repeated until it is decided. There can be several sets, because two operators may
   * name different members at the same time.
   */
  readonly #requested = new Map<string, { readonly sinceMs: number; readonly lastMs: number }>()
  /**
   * The members to query, and the first epoch of the map with exactly these members. Responses from earlier epochs are
   * ignored: a group may have been recovered on another member in the meantime.
   */
  #members: ClusterMap['members'] = []
  #sinceEpoch = toEpoch(0)

  constructor(node: ControlContext, calls: RpcDispatcher, random: Prng) {
    this.#node = node
    this.#calls = calls
    this.#id = random.uint32()
    calls.onRequest('replicas', { from: 'members', cost: 'shared' }, (_request, _from, reply) => reply(this.#own))
    calls.onReply('replicas', ({ id, epoch, replicas }, member, nowMs) => {
      if (id === this.#id && epoch >= this.#sinceEpoch) this.#responses.set(member, { heardMs: nowMs, epoch, replicas })
    })
  }

  get #own(): Omit<ReplicaInventory, 'heardMs'> {
    // Include a replica that has stopped at a log entry that it cannot decode, or the recovery would discard its keys.
    // That partition is recovered once the node runs a version that can decode the entry.
    const counted = this.#node.replicas.all.filter(({ failure, hasState }) => failure === undefined || hasState)
    const replicas = counted.map(
      ({ partition, failure, hasState, isReadable, isMaster, group, machine: { slice, keyCount } }): GroupReplica => ({
        partition,
        term: group.term,
        lastTerm: group.termAt(group.lastIndex) ?? toTerm(0),
        lastIndex: group.lastIndex,
        hasState: hasState && (group.lastIndex > 0 || keyCount > 0),
        isMaster: isMaster && !hasStuckVoter(group),
        isBarred:
          failure !== undefined ||
          (isReadable && group.isInstalling && group.lastIndex > 0) ||
          !group.mayVote ||
          // `isBarred` means that the group cannot count on this replica to elect a master. That also holds if the
          // replica cannot apply its next log entry, because that entry needs a lost value.
          (hasState && !isReadable && slice !== undefined && this.#node.repairs.lostIn(slice.range).length > 0),
        voters: group.configuration.voters,
        range: slice?.range,
        mapEpoch: slice?.mapEpoch
      })
    )
    return {
      epoch: this.#node.cluster.map?.epoch ?? toEpoch(0),
      replicas: [...replicas, ...this.#node.replicas.all.flatMap(salvageable)]
    }
  }

  /**
   * Whether the decision on a quorum-loss recovery (`command`) has to wait for facts that will be known in a moment: a
   * member that was just killed still seems present, a member that has just joined is not known everywhere yet, or some
   * members have not reported their replicas.
   */
  isUndecided(map: ClusterMap, command: Recover, nowMs: number): boolean {
    const { health } = this.#node
    const waitedMs = nowMs - this.#requestedSince(command, nowMs)
    const suspects = command.lost.filter((member) => health.isPresent(member) && !health.isRunning(member))
    const areGone = waitedMs >= SUSPECT_MS_MAX
    if (!this.#haveAllResponded(map, areGone ? suspects : [], nowMs) || (suspects.length > 0 && !areGone)) return true
    const replicas = this.#remaining(command.lost)
    const isElecting = groupsOf(map).some(({ id }) => replicas.mayBeElecting(id))
    const outdated = isElecting
      ? [...this.#responses].filter(([, { heardMs }]) => nowMs - heardMs >= ELECTING_RESPONSE_VALID_MS)
      : []
    for (const [member] of outdated) this.#responses.delete(member)
    if (waitedMs >= SETTLE_MS) return outdated.length > 0
    return isElecting || this.validate(map, command) !== undefined
  }

  /**
   * The time at which a recovery with this set of `lost` members was first requested. Also records the current request.
   * A request that was not repeated within `RESPONSE_VALID_MS` is forgotten.
   */
  #requestedSince({ lost }: Recover, nowMs: number): number {
    for (const [key, { lastMs }] of this.#requested)
      if (nowMs >= lastMs + RESPONSE_VALID_MS) this.#requested.delete(key)
    const key = [...lost].sort((a, b) => a - b).join()
    const sinceMs = this.#requested.get(key)?.sinceMs ?? nowMs
    this.#requested.set(key, { sinceMs, lastMs: nowMs })
    return sinceMs
  }

  /**
   * Queries all present members, except those in `gone`, for their replicas. Returns whether all of them have responded
   * recently.
   */
  #haveAllResponded(map: ClusterMap, gone: readonly MemberId[], nowMs: number): boolean {
    const { cluster, health } = this.#node
    if (map.members !== this.#members) {
      this.#members = map.members
      this.#sinceEpoch = map.epoch
      this.#responses.clear()
    }
    for (const [member, { heardMs }] of this.#responses)
      if (nowMs - heardMs >= RESPONSE_VALID_MS || !health.isPresent(member)) this.#responses.delete(member)
    if (cluster.selfMember !== undefined) this.#responses.set(cluster.selfMember, { heardMs: nowMs, ...this.#own })
    const silent = map.members.flatMap(({ id, peer }) =>
      peer === undefined || !health.isPresent(id) || gone.includes(id) || this.#responses.has(id) ? [] : [peer]
    )
    if (silent.length > 0 && nowMs >= this.#requestAtMs) {
      this.#requestAtMs = nowMs + REQUEST_EVERY_MS
      this.#calls.send(silent, { kind: 'replicas-request', id: this.#id })
    }
    return silent.length === 0
  }

  /**
   * Why the groups cannot be recovered with these members declared lost, or undefined if they can. One reason is an
   * absent member that is not declared lost: it may have the only copy of some keys.
   */
  validate(map: ClusterMap, { lost }: Pick<Recover, 'lost'>): string | undefined {
    const { cluster, health } = this.#node
    const names = (members: readonly MemberId[]): string => members.map((member) => memberName(map, member)).join(', ')
    const running = lost.filter((member) => health.isPresent(member) && health.isRunning(member))
    if (running.length > 0) return `${names(running)} ${running.length > 1 ? 'are' : 'is'} not lost, but running`
    if (cluster.mayLackNewerMap)
      return 'a connected node that joined while this one was away has a newer map of this cluster, which this node accepts after a minute: try again then'
    const absent = map.members
      .filter(({ id, peer }) => peer !== undefined && !health.isPresent(id) && !lost.includes(id))
      .map(({ id }) => id)
    return absent.length === 0
      ? undefined
      : `${names(absent)} cannot be reached either, and may have the only replica of some keys: start ${absent.length > 1 ? 'them' : 'it'}, or declare ${absent.length > 1 ? 'them' : 'it'} lost as well`
  }

  /**
   * Completes a `recover` command with facts that only the coordinator knows: which groups to recover, and on which
   * member each continues.
   */
  complete(map: ClusterMap, { lost }: Recover): Recover {
    const groups = this.#remaining(lost).planRecoveries(map, remainingMembers(map, lost))
    // Detect a recovery that the cluster map already records but that has not been executed yet, so that a retried
    // request does not start another. A request that declares no member lost leaves no other trace in the map.
    const isInProgress = map.partitions.some(
      ({ id, recovery }) =>
        recovery !== undefined &&
        groups.some(({ partition }) => partition === id) &&
        this.#responses
          .get(recovery.member)
          ?.replicas.some((each) => each.partition === id && each.term < recovery.term) === true
    )
    return { kind: 'recover', lost, groups: lost.length === 0 && isInProgress ? [] : groups }
  }

  /**
   * Restores the system partition if too few members are left to elect its master, which is the coordinator. Called
   * when a node other than the coordinator gets a recovery request. The member with the newest replica of the system
   * partition's log continues from that replica. If no replica is left, the first remaining member continues from its
   * own cluster map, as soon as no other member has a newer map. All nodes choose the same member, so that there are
   * never two coordinators.
   * @returns why a recovery is impossible, or undefined if it has begun here, is up to another member, or is not
   * decided yet
   */
  recoverMap(command: Recover, nowMs: number): string | undefined {
    const { cluster, replicas } = this.#node
    const { map, selfMember } = cluster
    if (map === undefined || selfMember === undefined || this.isUndecided(map, command, nowMs)) return undefined
    const error = this.validate(map, command)
    const hasMaster = replicas.all.some(
      ({ partition, master }) => partition === SYSTEM_PARTITION && master !== undefined
    )
    if (error !== undefined || hasMaster) return error
    const candidates = this.#remaining(command.lost)
    const found = candidates.newest(SYSTEM_PARTITION)
    const isHere =
      found === undefined
        ? remainingMembers(map, command.lost)[0]?.id === selfMember
        : found.member === selfMember && !candidates.canContinue(SYSTEM_PARTITION)
    if (isHere && [...this.#responses.values()].every(({ epoch }) => epoch <= map.epoch))
      replicas.recoverMap(candidates.nextSystemTerm(map), nowMs)
    return undefined
  }

  /**
   * The replicas reported by members that are not declared lost. A lost member may have reported its replicas before it
   * was declared lost.
   */
  #remaining(lost: readonly MemberId[]): RecoveryPlanner {
    return new RecoveryPlanner([...this.#responses].filter(([member]) => !lost.includes(member)))
  }
}

/**
 * Describes what a recovery from quorum loss can still use of a replica whose Raft log or vote is damaged. Only the log
 * entries before the first gap count. Returns an empty list if the replica has no usable state.
 */
function salvageable({ partition, damagedBoot, group, machine: { slice, keyCount } }: Replica): GroupReplica[] {
  if (damagedBoot?.salvage === undefined) return []
  const { boot, intact } = damagedBoot.salvage
  return [
    {
      partition,
      term: boot.group.hardState.term,
      lastTerm: intact.term,
      lastIndex: intact.index,
      hasState: intact.index > 0 || keyCount > 0,
      isMaster: false,
      isBarred: true,
      voters: (boot.group.configuration ?? group.configuration).voters,
      range: slice?.range,
      mapEpoch: slice?.mapEpoch
    }
  ]
}

/**
 * Whether a master has a voter that has lost its log, or that needs a snapshot and whose disk is full. That voter still
 * replies, so the master does not step down, but it stores no entries. If the group needs that voter for a quorum, it
 * commits nothing, as if it had no master.
 */
function hasStuckVoter({ followers, fullMembers }: GroupView): boolean {
  return followers.some(
    ({ member, isLearner, hasLostLog, mode }) =>
      !isLearner && (hasLostLog || (mode === 'snapshot' && fullMembers.includes(member)))
  )
}
