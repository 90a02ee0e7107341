import type { Generation, MemberId, PeerId } from '../../base/index.js'
import { levelOf } from '../../core/cluster-map/index.js'
import type { ClusterMap, ClusterMessage } from '../../../protocols/cluster/index.js'
import type { ClusterView } from '../cluster/cluster-view.js'
import type { Levels } from '../cluster/levels.js'
import type { MessageRelay } from '../calls/message-relay.js'
import type { GroupCommit } from '../persistence/group-commit.js'
import type { MemberHealth } from '../peers/member-health.js'
import type { SystemPartition } from '../replicas/system-partition.js'

/** How often the coordinator checks whether the level can rise, and repeats its questions, in ms. */
const CHECK_EVERY_MS = 500
/**
 * The most members that are asked at one time. In a large cluster each question may open a connection, and one silent
 * member blocks all anyway.
 */
const ASKED_MAX = 16

type LevelReply = Extract<ClusterMessage, { readonly kind: 'level-reply' }>

/** The parts of the node that `LevelRaiser` works with. */
export interface LevelRaiserParts {
  readonly cluster: ClusterView
  readonly levels: Levels
  readonly system: SystemPartition
  readonly health: MemberHealth
  readonly relay: MessageRelay
  readonly commit: GroupCommit
}

/**
 * Raises the cluster's level of commands, if this node is the coordinator, and answers the coordinator otherwise
 * (`src/core/cluster-map/DESIGN.md`, "Levels"). There are three steps: all members run a version that knows the next
 * level; all promise on their disks never to run an older one; the map gets the level. Nothing is sent or kept once the
 * cluster has the level that this version knows.
 */
export class LevelRaiser {
  readonly #parts: LevelRaiserParts
  /**
   * The last answer of each member. A promise holds for good, but what a member knows holds only for the process that
   * said it.
   */
  readonly #answers = new Map<PeerId, LevelReply & { readonly generation: Generation | undefined }>()
  #checkAtMs = Infinity

  constructor(parts: LevelRaiserParts) {
    this.#parts = parts
  }

  get nextDeadlineMs(): number {
    return this.#checkAtMs
  }

  /** Answers a member's question, after the promise that it asks for is durable. */
  request(from: PeerId, promise: number): void {
    const { levels, relay, commit } = this.#parts
    const answer = (): void => {
      relay.send([from], { kind: 'level-reply', known: levels.known, promised: levels.promised })
    }
    if (levels.promise(promise)) commit.afterUrgentFlush(answer)
    else answer()
  }

  reply(from: PeerId, member: MemberId, reply: LevelReply): void {
    if (this.#checkAtMs !== Infinity)
      this.#answers.set(from, { ...reply, generation: this.#parts.health.generationOf(member) })
  }

  tick(nowMs: number): void {
    const { cluster, levels, system } = this.#parts
    const map = cluster.level < levels.known ? system.coordinatorMap : undefined
    if (map === undefined) {
      if (this.#checkAtMs !== Infinity) this.#answers.clear()
      this.#checkAtMs = Infinity
    } else if (this.#checkAtMs === Infinity || nowMs >= this.#checkAtMs) {
      this.#checkAtMs = nowMs + CHECK_EVERY_MS
      this.#check(map, levelOf(map) + 1)
    }
  }

  #check(map: ClusterMap, level: number): void {
    const { cluster, levels, system, health, relay } = this.#parts
    for (const peer of this.#answers.keys()) if (cluster.memberOf(peer) === undefined) this.#answers.delete(peer)
    const lacking = map.members.flatMap(({ id, peer }) =>
      peer === undefined || id === cluster.selfMember || (this.#answers.get(peer)?.promised ?? 0) >= level
        ? []
        : { id, peer }
    )
    const ask = (members: typeof lacking, promise: number): void => {
      relay.send(
        members.slice(0, ASKED_MAX).map(({ peer }) => peer),
        { kind: 'level-request', promise }
      )
    }
    // A promise cannot be taken back. So none is asked for while the upgrade may still be given up.
    const doubtful = lacking.filter(({ id, peer }) => (this.#knownBy(id, peer) ?? 0) < level)
    if (doubtful.length > 0) {
      if (doubtful.every(({ id }) => health.isRunning(id) && levels.knownBy(id) === undefined)) ask(doubtful, 0)
      return
    }
    levels.promise(level)
    if (lacking.length > 0) ask(lacking, level)
    else if (levels.promised >= level && !system.isMapChanging)
      system.proposeMap({ kind: 'raise', level, epoch: map.epoch })
  }

  /**
   * The level that a member's running process knows, from its handshake or its answer. Undefined if it has given
   * neither, or is not running.
   */
  #knownBy(member: MemberId, peer: PeerId): number | undefined {
    const { levels, health } = this.#parts
    const answer = this.#answers.get(peer)
    const isCurrent = health.isRunning(member) && answer?.generation === health.generationOf(member)
    return levels.knownBy(member) ?? (isCurrent ? answer?.known : undefined)
  }
}
