/**
 * The asked node's side of a backup: has a replica hold a snapshot, and fetches its pages from the node that holds it.
 * Keeps nothing between calls.
 */
import { toBucket } from '../../base/index.js'
import type { MemberId, PeerId } from '../../base/index.js'
import { partitionAt } from '../../core/cluster-map/index.js'
import { HELD_CURSOR_BYTES_MAX } from '../../../protocols/kv/index.js'
import type { HeldQuery, KvResponseMessage } from '../../../protocols/kv/index.js'
import type { SnapshotAnswer, SnapshotRequest, StoreOptions, TimeEstimate, Turn } from '../../ports/index.js'
import type { Outbox } from '../connections/outbox.js'
import type { ClusterView } from '../context/cluster-view.js'
import type { RequestResult } from '../replicas/pending-request.js'
import type { Gateway } from '../requests/gateway.js'
import { failure, mapProblem } from './bucket-requests.js'
import type { HeldSnapshots } from './held-snapshots.js'

/** The most pages that are being fetched at once. Each may have about 2 MiB. */
const FETCHING_COUNT_MAX = 16
/**
 * A snapshot's id is the cluster's id, the member that holds it, and its number there. So any node of the cluster can
 * find it, and no other.
 */
const SNAPSHOT_ID = /^(.+)\.(\d{1,9})\.(\d{1,16})$/

export interface SnapshotCallsParts {
  readonly cluster: ClusterView
  readonly gateway: Gateway
  readonly held: HeldSnapshots
  readonly peers: { isPresent(member: MemberId): boolean }
  readonly outbox: Outbox
  readonly time: TimeEstimate
  readonly turn: Turn
}

type Tell = (answer: SnapshotAnswer) => void

interface Fetching {
  /** Undefined if this node holds the snapshot. */
  readonly peer: PeerId | undefined
  readonly deadlineMs: number
  readonly tell: Tell
}

const gone = (reason: string): SnapshotAnswer => failure({ code: 'snapshot_gone', reason })

/** Carries out `StoreApi.snapshot`. */
export class SnapshotCalls {
  readonly #parts: SnapshotCallsParts
  /**
   * By the id of the request. None is sent twice, since a second page would queue behind the first. The client asks
   * again.
   */
  readonly #fetching = new Map<number, Fetching>()

  constructor(parts: SnapshotCallsParts) {
    this.#parts = parts
  }

  take(request: SnapshotRequest, { timeoutMs, requester }: StoreOptions, told: Tell): void {
    const tell: Tell = (answer) => {
      const lapse = requester?.lapse?.()
      told(lapse === undefined ? answer : failure(lapse))
    }
    const { cluster, gateway, time, turn } = this.#parts
    const problem = mapProblem(cluster)
    if (problem !== undefined) return tell(failure(problem))
    if (request.step !== 'hold') return this.#fetch(request, timeoutMs, tell)
    gateway.query(
      request.bucket,
      { kind: 'hold' },
      { timeoutMs, requester },
      (answer) => {
        if (answer.kind === 'failed') return tell(answer)
        const { kind: _, member, snapshot, ...rest } = answer.result
        const clusterId = cluster.clusterId ?? ''
        const aheadMs = time.isKnown ? Math.max(0, rest.timeMs - time.timeMs(turn.nowMs)) : 0
        tell({ kind: 'held', id: `${clusterId}.${member}.${snapshot}`, clusterId, aheadMs, ...rest })
      },
      turn.nowMs
    )
  }

  #fetch(request: Exclude<SnapshotRequest, { readonly step: 'hold' }>, timeoutMs: number, tell: Tell): void {
    const {
      cluster: { map, clusterId, selfMember, epoch },
      gateway,
      held,
      peers,
      outbox,
      turn
    } = this.#parts
    const [, ofCluster, member, snapshot] = SNAPSHOT_ID.exec(request.id) ?? []
    const cursor = (request.step === 'read' ? request.cursor : undefined) ?? new Uint8Array(0)
    if (!Number.isSafeInteger(Number(snapshot)))
      return tell(failure({ code: 'bad_request', field: 'id', reason: 'is not that of a snapshot' }))
    if (cursor.length > HELD_CURSOR_BYTES_MAX)
      return tell(failure({ code: 'bad_request', field: 'cursor', reason: 'is not that of a page' }))
    if (map === undefined || ofCluster !== clusterId) return tell(gone('it belongs to another cluster'))
    const holder = map.members.find(({ id }) => id === Number(member))
    if (holder?.peer === undefined || (holder.id !== selfMember && !peers.isPresent(holder.id)))
      return tell(gone('its node cannot be reached'))
    if (this.#fetching.size >= FETCHING_COUNT_MAX)
      return tell(
        failure({
          code: 'overloaded',
          reason: `${FETCHING_COUNT_MAX} pages of backups are being read`,
          retryAfterSeconds: 1
        })
      )
    const query: HeldQuery = { kind: 'held', snapshot: Number(snapshot), cursor, isRelease: request.step === 'release' }
    const id = gateway.nextId()
    const peer = holder.id === selfMember ? undefined : holder.peer
    this.#fetching.set(id, { peer, deadlineMs: turn.nowMs + timeoutMs, tell })
    const bucket = toBucket(0) // a request must name one, but the receiver needs only the snapshot's number
    if (peer === undefined)
      held.answer(query, (result) => {
        this.#end(id, answerOf(result))
      })
    else
      outbox.kv(peer, {
        kind: 'request',
        request: {
          id,
          partition: partitionAt(map, bucket).id,
          epoch,
          timeoutMs,
          op: 'query',
          bucket,
          query,
          consistency: 'local'
        }
      })
  }

  /** @returns false if the response is not about a snapshot that this node has asked for */
  answered(from: PeerId, response: KvResponseMessage): boolean {
    if (this.#fetching.size === 0 || this.#fetching.get(response.id)?.peer !== from) return false
    this.#end(response.id, answerOf(response))
    return true
  }

  #end(id: number, answer: SnapshotAnswer): void {
    this.#fetching.get(id)?.tell(answer)
    this.#fetching.delete(id)
  }

  get nextDeadlineMs(): number {
    return this.#fetching.size === 0
      ? Infinity
      : Math.min(...[...this.#fetching.values()].map(({ deadlineMs }) => deadlineMs))
  }

  tick(nowMs: number): void {
    if (this.#fetching.size === 0) return
    for (const [id, { deadlineMs }] of this.#fetching) {
      if (nowMs >= deadlineMs)
        this.#end(id, failure({ code: 'read_timeout', reason: 'the node that holds the snapshot has not answered' }))
    }
  }
}

function answerOf(result: RequestResult): SnapshotAnswer {
  if (result.kind === 'failed')
    return result.code === 'overloaded'
      ? failure({ code: 'overloaded', reason: result.reason, retryAfterSeconds: 1 })
      : gone(result.reason)
  if (result.kind !== 'query' || result.result.kind !== 'held')
    return failure({ code: 'internal', reason: `a node answered the read of a snapshot with "${result.kind}"` })
  const { keys, checksum, cursor } = result.result
  return { kind: 'page', keys, checksum, cursor }
}
