import type { BatchNumber, PeerId } from '../../base/index.js'
import { describeFounding, startFounding, stepFounding } from '../../core/cluster-map/index.js'
import type { FoundingEffect, FoundingInput, FoundingSetup, FoundingState } from '../../core/cluster-map/index.js'
import { encodeFoundingRecord, foundingKey } from '../../core/disk-format/index.js'
import type { ClusterMap, RefusalCode } from '../../../protocols/cluster/index.js'
import type { NodeContext } from '../context/node-context.js'
import type { MapExchange } from './map-exchange.js'

/** The callbacks through which `Founder` reports to its owner. `Cluster` implements them. */
export interface FounderOwner {
  /**
   * This node has created a cluster map, or adopted one from a peer. From now on, it belongs to the cluster that the
   * map describes.
   */
  belong(map: ClusterMap): void
  /** This node refuses a peer. */
  peerRefused(peer: PeerId, code: RefusalCode, reason: string): void
}

/**
 * Founds a cluster, or joins one. Functions without I/O (`src/core/cluster-map/founding.ts`) make the decisions and
 * return effects, which this class carries out. A message is sent only when everything that earlier effects wrote to
 * disk is durable. That way, even after a crash, this node remembers what it has promised its peers, such as accepting
 * a proposed cluster id.
 */
export class Founder {
  readonly #node: NodeContext
  readonly #cluster: FounderOwner
  readonly #exchange: MapExchange
  #setup: FoundingSetup
  #state: FoundingState
  /** The effects that `startFounding` returned. `begin` carries them out, once the rest of the node exists. */
  #firstEffects: readonly FoundingEffect[]
  #promiseBatch: BatchNumber
  #wakeAtMs = Infinity

  constructor(node: NodeContext, cluster: FounderOwner, exchange: MapExchange, setup: FoundingSetup) {
    const { boot, turn } = node
    this.#node = node
    this.#cluster = cluster
    this.#exchange = exchange
    this.#setup = setup
    this.#promiseBatch = node.commit.durable
    const { state, effects } = startFounding(
      setup,
      { record: boot.founding, clusterId: boot.node.clusterId },
      turn.nowMs
    )
    this.#state = state
    this.#firstEffects = effects
  }

  get nextDeadlineMs(): number {
    return this.#wakeAtMs
  }

  /** What this node is still waiting for before it can found or join a cluster, as text for operators. */
  get waiting(): ReturnType<typeof describeFounding> {
    return describeFounding(this.#setup, this.#state)
  }

  begin(nowMs: number): void {
    this.#carryOut(this.#firstEffects)
    this.#firstEffects = []
    if (this.#state.phase.kind === 'proposing') this.#wakeAtMs = nowMs
  }

  tick(nowMs: number): void {
    if (nowMs < this.#wakeAtMs) return
    this.#wakeAtMs = Infinity
    this.step({ kind: 'tick' }, nowMs)
  }

  /**
   * A peer that knows only this cluster version is about to be counted as a founding member, so the cluster must not
   * begin with a higher one.
   */
  limitClusterVersion(clusterVersion: number): void {
    if (clusterVersion < (this.#setup.clusterVersion ?? 1)) this.#setup = { ...this.#setup, clusterVersion }
  }

  step(input: FoundingInput, nowMs: number): void {
    const { state, effects } = stepFounding(this.#setup, this.#state, input, nowMs)
    this.#state = state
    this.#carryOut(effects)
  }

  #carryOut(effects: readonly FoundingEffect[]): void {
    const { commit, outbox } = this.#node
    for (const effect of effects) {
      switch (effect.kind) {
        case 'persist':
          commit.put(foundingKey(), encodeFoundingRecord(effect.record))
          this.#promiseBatch = commit.gathering
          break
        case 'found':
        case 'adopt':
          this.#cluster.belong(effect.map)
          this.#promiseBatch = commit.gathering
          break
        case 'send':
          if (effect.message.kind === 'refuse')
            this.#cluster.peerRefused(effect.peer, effect.message.code, effect.message.reason)
          commit.afterBatch(this.#promiseBatch, () => {
            outbox.cluster(effect.peer, effect.message)
          })
          break
        case 'offer-map':
          commit.afterBatch(this.#promiseBatch, () => {
            this.#exchange.offer(effect.peer, undefined)
          })
          break
        case 'wake':
          this.#wakeAtMs = Math.min(this.#wakeAtMs, effect.atMs)
      }
    }
  }
}
