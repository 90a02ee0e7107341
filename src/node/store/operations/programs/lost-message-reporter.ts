import { assert } from '../../../../base/index.ts'
import type { Bucket, PartitionId } from '../../../../base/index.ts'
import { partitionAt } from '../../../../core/cluster-map/index.ts'
import { COORDINATOR_BUCKET } from '../../../../core/kv/index.ts'
import type { CommandResponse } from '../../requests/client-request.ts'
import type { CallContext } from '../bucket-requests.ts'
import type { Timer } from '../../../timers.ts'
import { OWN_TIMEOUT_MS, ownProgram } from './program-dispatcher.ts'

const RETRY_MS = 500
const EMPTY_STEP = { commands: [], isTransaction: true, checks: [], tag: undefined, originReplies: [] }

/**
 * If a program ends with an unknown outcome, its `PUBLISH` messages are never delivered. This class then tells
 * subscribers that they may have missed messages (a gap). The program may still commit after they have reloaded their
 * data. So they are told again once a fence has committed: an empty program that keeps the earlier one from committing
 * later (`../../pubsub/DESIGN.md`, "Gaps").
 */
export class LostMessageReporter {
  readonly #timer: Timer
  readonly #node: CallContext
  readonly #reportLoss: () => void
  /**
   * For each bucket with scripts or transactions of unknown outcome: a write sequence number above all of theirs. They
   * can no longer commit once the Raft log records that this node has no pending write below that number (its floor).
   */
  readonly #floors = new Map<Bucket, number>()
  /**
   * The partitions with a fence in flight. A fence is an empty write: once it is committed, earlier scripts or
   * transactions whose outcome is unknown can no longer commit.
   */
  readonly #inFlight = new Set<PartitionId>()
  /** Whether the entry of `COORDINATOR_BUCKET` in `#floors` covers a request to the transaction coordinator. */
  #hasCoordinated = false

  constructor(node: CallContext, reportLoss: () => void) {
    this.#node = node
    this.#reportLoss = reportLoss
    this.#timer = node.timers.add('send fences', (nowMs) => this.#sendFences(nowMs))
  }

  /**
   * To be called when a Redis script or transaction that may have published Pub/Sub messages ends with an unknown
   * outcome. Subscribers are then told that they may have missed messages.
   */
  add(bucket: Bucket): void {
    if (this.#floors.size === 0) this.#reportLoss()
    this.#floors.set(bucket, this.#node.gateway.nextSequence)
    this.#timer.startBy(this.#node.turn.nowMs + RETRY_MS)
  }

  /** Like `add`, for a request that went to the transaction coordinator. */
  addCoordinated(): void {
    this.#hasCoordinated = true
    this.add(COORDINATOR_BUCKET)
  }

  #sendFences(nowMs: number): void {
    const { gateway, turn } = this.#node
    if (this.#floors.size > 0) this.#timer.start(nowMs + RETRY_MS)
    if (turn.isStopping) return
    for (const [bucket, floor] of this.#floors)
      if (floor <= gateway.floor && !this.#inFlight.has(this.#partitionOf(bucket))) this.#sendFence(bucket, nowMs)
  }

  #sendFence(bucket: Bucket, nowMs: number): void {
    const { gateway, turn } = this.#node
    const [partition, sentFloor] = [this.#partitionOf(bucket), gateway.floor]
    this.#inFlight.add(partition)
    const options = { timeoutMs: OWN_TIMEOUT_MS }
    const finish = (result: CommandResponse): void => {
      this.#inFlight.delete(partition)
      if (result.kind === 'failed') return
      const fenced = this.#partitionOf(bucket) // the partition may have split meanwhile
      for (const [other, floor] of this.#floors)
        if (floor <= sentFloor && this.#partitionOf(other) === fenced) this.#floors.delete(other)
      this.#hasCoordinated &&= this.#floors.has(COORDINATOR_BUCKET)
      this.#reportLoss()
    }
    // The floor does not stop a batch that the coordinator has begun. An empty transaction waits for that batch.
    const awaitBatch = (result: CommandResponse): void => {
      const isNeeded = this.#hasCoordinated && this.#partitionOf(bucket) === this.#partitionOf(COORDINATOR_BUCKET)
      if (result.kind === 'failed' || !isNeeded) return finish(result)
      const program = { ...ownProgram(COORDINATOR_BUCKET, 0), steps: [EMPTY_STEP] }
      const write = { op: 'coordinate', request: { kind: 'program', program } } as const
      gateway.command(COORDINATOR_BUCKET, write, options, finish, turn.nowMs)
    }
    gateway.command(bucket, { op: 'program', program: ownProgram(bucket, 0) }, options, awaitBatch, nowMs)
  }

  #partitionOf(bucket: Bucket): PartitionId {
    const { map } = this.#node.cluster
    assert(map !== undefined, 'a node that has sent a program has a map')
    return partitionAt(map, bucket).id
  }
}
