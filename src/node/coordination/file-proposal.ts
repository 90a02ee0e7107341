import type { Logger } from '../../base/index.js'
import { applyMapCommand, desiredShapeOf, wasGivenUp } from '../../cluster-map/index.js'
import type { ClusterMap } from '../../../protocols/cluster/index.js'
import type { NodeRecord } from '../../disk-format/index.js'
import type { NodeOptions } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import { configuredChange } from '../cluster/founding-setup.js'
import type { ConfiguredChange } from '../cluster/founding-setup.js'
import type { MemberHealth } from '../presence/member-health.js'
import type { Changes } from './changes.js'

/** Milliseconds to wait for the coordinator's answer. */
const PATIENCE_MS = 10_000
/** Milliseconds between two attempts. */
const RETRY_MS = 1000
/** Milliseconds until the next attempt if the change was refused or cancelled because members are missing: these may return. */
const RETRY_REFUSED_MS = 60_000

type Scale = ConfiguredChange['command']

/** The parts of the node that a proposal needs. */
export interface FileProposalParts {
  readonly cluster: Cluster
  readonly health: MemberHealth
  readonly changes: Changes
  readonly log: Logger
}

/**
 * Proposes a changed `cluster` section of this node's configuration to the coordinator, which decides on changes of the cluster. Other nodes that are
 * started with the same file make the same proposal. A refused change is proposed again at the next start. If it was refused because members are
 * missing, it is also retried every minute. A change that the cluster began and then cancelled because members were missing is proposed again once no
 * member is missing.
 *
 * The number of partitions is proposed only if it has changed in the file. Otherwise any small edit would undo an earlier `gokeydb scale`.
 */
export class FileProposal {
  readonly #parts: FileProposalParts
  readonly #origin: NodeOptions['origin']
  /** The change that this node's configuration asks for, if any. */
  readonly #change: ConfiguredChange | undefined
  #askAtMs: number
  #refusal: string | undefined
  /** Whether the cluster has accepted the change. It may have cancelled the change later. */
  #isAdopted: boolean
  /** Whether the change was refused for a reason other than missing members, and so is not proposed again by this process. */
  #isRefused = false

  /**
   * @param origin contains the configuration that this node was started with
   * @param record this node's record on disk, which contains the configuration that the cluster follows
   */
  constructor (parts: FileProposalParts, origin: NodeOptions['origin'], record: NodeRecord, nowMs: number) {
    this.#parts = parts
    this.#origin = origin
    this.#change = configuredChange(origin, record)
    this.#isAdopted = this.#change?.differsFromAdopted !== true
    this.#askAtMs = this.#change === undefined ? Infinity : nowMs
  }

  get nextDeadlineMs (): number {
    return this.#askAtMs
  }

  /** Why the cluster has not adopted the configuration, as text for operators. Undefined if the cluster has adopted it, or has not answered yet. */
  get refusal (): string | undefined {
    return this.#refusal
  }

  tick (nowMs: number): void {
    const change = this.#change
    const { cluster, changes, log } = this.#parts
    if (nowMs < this.#askAtMs || change === undefined) return
    this.#askAtMs = nowMs + RETRY_MS
    const { map } = cluster
    if (cluster.selfMember === undefined || map === undefined) return
    const command = commandOf(change, map)
    const isFollowed = applyMapCommand(map, command).outcome === 'unchanged' // another node may have proposed the same file
    if (this.#isRefused && !isFollowed) {
      this.#askAtMs = nowMs + RETRY_REFUSED_MS
      return
    }
    const cancelled = this.#isAdopted ? this.#cancelled(map, command) : undefined
    if (this.#isAdopted && cancelled?.isAnyMissing !== false) {
      this.#refusal = cancelled && `${cancelled.reason}; it is proposed again once no member is missing`
      this.#askAtMs = nowMs + RETRY_REFUSED_MS
      return
    }
    this.#askAtMs = Infinity
    changes.ask(command, PATIENCE_MS, nowMs, (answer) => {
      switch (answer.kind) {
        case 'done':
          this.#logAdopted(command, map)
          this.#refusal = undefined
          this.#isAdopted = true
          this.#isRefused = false
          this.#askAtMs = nowMs + RETRY_REFUSED_MS
          if (this.#origin.kind === 'named') cluster.adoptConfiguration(this.#origin.configuration)
          return
        case 'refused':
          this.#askAtMs = nowMs + RETRY_REFUSED_MS
          this.#isRefused = !this.#isAdopted && answer.code !== 'placement_impossible'
          if (answer.reason === this.#refusal) return
          this.#refusal = answer.reason
          log.warn('the cluster does not follow the changed configuration; it is proposed again at the next start, and every minute where members are missing', { reason: answer.reason })
          return
        case 'timeout': this.#askAtMs = nowMs + PATIENCE_MS + RETRY_MS
      }
    })
  }

  /** @param before this node's map when it made the proposal */
  #logAdopted ({ partitionCount, keepsPartitionCount }: Scale, before: ClusterMap): void {
    const { log } = this.#parts
    if (keepsPartitionCount === true) log.info('the cluster follows the changed configuration, and keeps its number of partitions, because cluster.nodes has not changed in the file')
    else log.info('the cluster follows the changed configuration', { partitions: partitionCount, partitionsBefore: desiredShapeOf(before).partitionCount })
  }

  /** If the cluster began the change and then cancelled it, returns the reason and whether any member is missing now. */
  #cancelled (map: ClusterMap, command: Scale): { readonly reason: string, readonly isAnyMissing: boolean } | undefined {
    if (map.plan === undefined || !wasGivenUp(map, command)) return undefined
    return { reason: map.plan.reason, isAnyMissing: map.members.some(({ id }) => !this.#parts.health.isPresent(id)) }
  }
}

/**
 * The command that proposes a change. It has the file's number of partitions if that number was edited, or if the cluster accepted it before a restart
 * of this node and then gave up the plan. Otherwise it keeps the cluster's number.
 */
function commandOf ({ command, changesPartitionCount }: ConfiguredChange, map: ClusterMap): Scale {
  if (changesPartitionCount || wasGivenUp(map, command)) return command
  return { ...command, partitionCount: desiredShapeOf(map).partitionCount, keepsPartitionCount: true }
}
