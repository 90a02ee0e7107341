import type { KvErrorDetail, PeerId, Prng } from '../../../base/index.ts'
import { applyMapCommand, memberByPeer, memberPeers, recordScale } from '../../../core/cluster-map/index.ts'
import type { ChangeOutcome, ClusterMessage, MapCommand } from '../../../../protocols/cluster/index.ts'
import type { CallOptions, Requester } from '../../../ports/index.ts'
import type { Call, RpcDispatcher } from '../../cluster/index.ts'
import { coordinatorSchedule, PendingCallTable, WAITING_MAX } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import type { CoordinatorService } from '../coordinator/coordinator-service.ts'
import { logReplaced } from '../coordinator/settings-service.ts'
import { rejected } from '../coordinator/coordinator-service.ts'

/**
 * If a change is not committed within this many ms, the coordinator forgets the request. The node that sent the request
 * retries it.
 */
const FORGET_MS = 10_000
/**
 * Milliseconds after which a change fails if too few voters of the map's Raft group can be reached. A voter that is
 * only restarting, or has lost its connections for a moment, is back by then.
 */
const UNDECIDABLE_MS = 3000

/**
 * Changes whose response is sent as soon as they commit, not at the next periodic check: applications wait for them.
 */
const URGENT: ReadonlyArray<MapCommand['kind']> = ['load-script', 'flush-scripts']

/**
 * Changes that a node may request for its clients. Members may also request that a node is admitted, and that their own
 * zones change. All other changes are made by the coordinator itself.
 */
const REQUESTABLE: ReadonlyArray<MapCommand['kind']> = [
  'leave',
  'stay',
  'scale',
  'cancel',
  'recover',
  'add-token',
  'revoke-token',
  'add-invite',
  'cancel-invites',
  'revoke-node',
  ...URGENT
]

/** The outcome of a change that a client requested. */
export type ChangeResult =
  | Exclude<ChangeOutcome, { kind: 'not-coordinator' }>
  | {
      readonly kind: 'timeout'
      /** Whether the change was certainly not made, because the request was sent to no node that could decide it. */
      readonly unchanged: boolean
    }
  | {
      /** The client's credential was invalidated while the request was pending. */
      readonly kind: 'invalidated'
      readonly detail: KvErrorDetail
    }

interface Change {
  readonly command: MapCommand
  readonly requester: Requester | undefined
  readonly sinceMs: number
  /** Whether a coordinator may have received the request, or may still receive it. */
  isSent: boolean
}

interface Proposed {
  /** The node that passed the request on, or undefined if a client of this node made it. */
  readonly peer: PeerId | undefined
  readonly id: number
  readonly command: MapCommand
  /**
   * Whether this is a `scale` command that is recorded in the map's list of requested settings, but changes nothing
   * else. The map's epoch then does not reveal whether the command is committed.
   */
  readonly isOnlyRecorded: boolean
  readonly forgetAtMs: number
  /** Whether a committed map has shown the change. */
  isMade: boolean
}

/**
 * The result of a change that timed out. A change that was never sent has had no effect, unless it is a recovery, which
 * may have begun on this node without a coordinator.
 */
const timedOut = ({ command, isSent }: Change): ChangeResult => ({
  kind: 'timeout',
  unchanged: !isSent && command.kind !== 'recover'
})

/**
 * Changes of the map that operators request, for example that a member leaves. Any node passes a request on to the
 * coordinator, which responds once the change is committed. Changes are idempotent, so a request is retried until there
 * is a response.
 */
export class MapChangeProposer {
  readonly #node: ControlContext
  readonly #calls: RpcDispatcher
  readonly #service: CoordinatorService
  readonly #pending: PendingCallTable<Call & { readonly callback: (response: ChangeResult) => void }>
  /**
   * The changes that this node, as the coordinator, has proposed for the clients of all nodes and not responded to yet.
   * At most `WAITING_MAX`. They are checked each time before the requests in `#pending` are retried.
   */
  #proposed: Proposed[] = []
  /** The epoch of the map in which `#noteMade` last looked for the proposed changes. */
  #notedEpoch: number | undefined

  constructor(node: ControlContext, calls: RpcDispatcher, service: CoordinatorService, random: Prng) {
    this.#node = node
    this.#calls = calls
    this.#service = service
    const schedule = coordinatorSchedule(random)
    node.timers.poll((nowMs) => this.#followProposed(nowMs, schedule.everyMs))
    this.#pending = new PendingCallTable('changes', node.timers, {
      ...schedule,
      beforeRound: (nowMs) => {
        this.#settle(nowMs)
        if (this.#proposed.length > 0) this.#pending.expedite(nowMs + schedule.everyMs)
      }
    })
    calls.on('change-request', { from: 'trusted', cost: 'shared' }, (request, from, nowMs) =>
      this.#request(from, request, nowMs)
    )
    calls.onReply('change', ({ id, outcome }) => this.#reply(undefined, id, outcome))
  }

  /**
   * Number of pending changes: those that clients of this node have requested, plus those that this node has proposed
   * as the coordinator.
   */
  get count(): number {
    return this.#pending.count + this.#proposed.length
  }

  /**
   * Requests a change of the cluster map for a client of this node.
   * @param callback called once
   */
  request(
    command: MapCommand,
    { timeoutMs, requester }: CallOptions,
    nowMs: number,
    callback: (response: ChangeResult) => void
  ): void {
    if (this.#pending.count >= WAITING_MAX)
      return callback(rejected('outdated', `${WAITING_MAX} changes of the cluster are waiting already`))
    const change: Change = { command, requester, sinceMs: nowMs, isSent: false }
    this.#pending.open(
      {
        deadlineMs: nowMs + timeoutMs,
        attempt: (id, atMs) => this.#attempt(id, change, atMs),
        abort: () => callback(this.#checkInvalidation(change) ?? timedOut(change)),
        callback
      },
      nowMs
    )
  }

  /** Handles a request to change the cluster map, which another node has forwarded for one of its clients. */
  #request(
    from: PeerId,
    { id, command, revokedEpoch }: ClusterMessage & { readonly kind: 'change-request' },
    nowMs: number
  ): void {
    // Ignore a sender that has missed a revocation, which may concern its client's credential. The sender learns of
    // that by gossip, and checks the credential again before it retries.
    if ((revokedEpoch ?? 0) < (this.#node.cluster.map?.revokedEpoch ?? 0)) return
    const outcome = this.#consider(from, id, command, nowMs)
    if (outcome !== undefined) this.#reply(from, id, outcome)
  }

  #followProposed(nowMs: number, everyMs: number): void {
    if (this.#proposed.length === 0) return
    this.#noteMade()
    const isUrgent = this.#proposed.some(({ isMade, command }) => isMade && URGENT.includes(command.kind))
    this.#pending.expedite(isUrgent ? nowMs : nowMs + everyMs)
  }

  /**
   * Marks the proposed changes that the cluster map shows as made. This cannot wait until the responses are due,
   * because a later map may no longer show a change: for example, a cancelled plan may have ended, and another one
   * begun.
   */
  #noteMade(): void {
    const map = this.#node.replicas.system.coordinatorMap
    if (map === undefined || map.epoch === this.#notedEpoch) return
    this.#notedEpoch = map.epoch
    for (const proposed of this.#proposed)
      proposed.isMade ||= !proposed.isOnlyRecorded && applyMapCommand(map, proposed.command).outcome === 'unchanged'
  }

  #attempt(id: number, change: Change, nowMs: number): void {
    const invalidated = this.#checkInvalidation(change)
    if (invalidated !== undefined) return this.#pending.close(id)?.callback(invalidated)
    if (
      nowMs >= change.sinceMs + UNDECIDABLE_MS &&
      change.command.kind !== 'recover' &&
      this.#node.health.absentMapVoters.length > 0
    )
      return this.#pending.close(id)?.callback(timedOut(change))
    const outcome = this.#consider(undefined, id, change.command, nowMs)
    if (outcome?.kind === 'not-coordinator') this.#sendToVoters(id, change)
    else if (outcome !== undefined) this.#reply(undefined, id, outcome)
    else if (this.#proposed.some((each) => each.peer === undefined && each.id === id)) change.isSent = true
  }

  /**
   * The result of a pending change whose client's credential was invalidated, or undefined if it is still valid. A
   * change of credentials that the map already shows counts as done: if an administrator revokes its own token, or a
   * local client creates the first one, the new map arrives before the coordinator's response.
   */
  #checkInvalidation({ command, requester, isSent }: Change): ChangeResult | undefined {
    const detail = requester?.invalidation?.()
    if (detail === undefined) return undefined
    const { map } = this.#node.cluster
    if (!isSent || map === undefined) return { kind: 'invalidated', detail }
    const endsAccess = ['add-token', 'revoke-token', 'revoke-node'].includes(command.kind)
    if (endsAccess && applyMapCommand(map, command).outcome === 'unchanged') return { kind: 'done' }
    const reason = "the client's permissions were invalidated while the change was in progress"
    return { kind: 'invalidated', detail: { code: 'change_unknown', reason } }
  }

  #sendToVoters(id: number, change: Change): void {
    const { command } = change
    const { map } = this.#node.cluster
    const revokedEpoch = map?.revokedEpoch
    const message = {
      kind: 'change-request',
      id,
      command,
      ...(revokedEpoch !== undefined && { revokedEpoch })
    } as const
    // A recovery is sent to all members, because the map's Raft group may have no voter left.
    const isSent =
      command.kind === 'recover' ? this.#calls.send(memberPeers(map), message) : this.#calls.sendToVoters(message)
    if (isSent) change.isSent = true
  }

  /**
   * If this node is the coordinator, proposes or rejects a requested change. Returns the outcome, or undefined if it is
   * not known yet.
   */
  #consider(peer: PeerId | undefined, id: number, command: MapCommand, nowMs: number): ChangeOutcome | undefined {
    const { options, log } = this.#node
    const { system } = this.#node.replicas
    const map = system.coordinatorMap
    if (map === undefined) {
      const error = command.kind === 'recover' ? this.#service.recovery.recoverMap(command, nowMs) : undefined
      return peer === undefined && error !== undefined
        ? rejected('placement_impossible', error)
        : { kind: 'not-coordinator' }
    }
    if (this.#proposed.some((each) => each.peer === peer && each.id === id)) return undefined
    const isAdmissionByMember =
      command.kind === 'admit' && (peer === undefined || memberByPeer(map, peer) !== undefined)
    const isOwnZone = command.kind === 'zone' && command.peer === (peer ?? options.peer)
    if (!isAdmissionByMember && !isOwnZone && !REQUESTABLE.includes(command.kind))
      return rejected('outdated', `clients may not request "${command.kind}"`)
    // A new coordinator may not have applied the last changes of its predecessor yet. Its outdated map could then show
    // that the requested change is already made, or is impossible.
    if (command.kind === 'recover' ? system.isMapChanging : system.isMapOutdated) return undefined
    if (this.#service.isUndecided(map, command, nowMs)) return undefined
    const complete = this.#service.complete(map, command, nowMs)
    if (complete.kind === 'rejected') return complete
    const { outcome } = applyMapCommand(map, complete)
    if (typeof outcome === 'object') return rejected(outcome.rejected, outcome.reason)
    const objection = outcome === 'changed' ? this.#service.validate(map, complete) : undefined
    if (objection !== undefined) return rejected('placement_impossible', objection)
    // A `scale` command is recorded in the map even if the cluster already has that number of partitions. An operator
    // may earlier have requested another number by editing a node's configuration file. If that edit has not taken
    // effect yet, the recorded command overrules it.
    const node = peer === undefined ? options.name : memberByPeer(map, peer)?.name
    const requests = command.kind === 'scale' ? recordScale(map, node, command, complete) : undefined
    if (outcome === 'unchanged' && requests === undefined) return { kind: 'done' }
    if (requests !== undefined && system.isMapChanging) return undefined
    if (this.#proposed.length >= WAITING_MAX || !system.proposeMap(complete, requests))
      return { kind: 'not-coordinator' }
    if (requests !== undefined) logReplaced(log, map, requests)
    const isOnlyRecorded = outcome === 'unchanged'
    this.#proposed.push({ peer, id, command: complete, isOnlyRecorded, forgetAtMs: nowMs + FORGET_MS, isMade: false })
    this.#pending.expedite(nowMs)
    return undefined
  }

  /**
   * Responds to the requests that are decided. The coordinator's map contains committed changes only, and so shows
   * whether a proposed change was made.
   */
  #settle(nowMs: number): void {
    const map = this.#node.replicas.system.coordinatorMap
    this.#proposed = this.#proposed.filter(({ peer, id, command, forgetAtMs, isOnlyRecorded, isMade }) => {
      if (map === undefined || nowMs >= forgetAtMs) return false
      if (isOnlyRecorded && this.#node.replicas.system.isMapChanging) return true
      const outcome = isMade ? 'unchanged' : applyMapCommand(map, command).outcome
      if (outcome === 'changed') return true
      this.#reply(peer, id, typeof outcome === 'object' ? rejected(outcome.rejected, outcome.reason) : { kind: 'done' })
      return false
    })
  }

  #reply(peer: PeerId | undefined, id: number, outcome: ChangeOutcome): void {
    if (peer !== undefined) this.#calls.send([peer], { kind: 'change-reply', id, outcome })
    else if (outcome.kind !== 'not-coordinator') this.#pending.close(id)?.callback(outcome)
  }
}
