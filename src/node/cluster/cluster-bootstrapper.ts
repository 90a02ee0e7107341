import type { BatchNumber, PeerId } from '../../base/index.ts'
import { describeBootstrap, ownStatus, startBootstrap, stepBootstrap } from '../../core/cluster-map/index.ts'
import type { BootstrapEffect, BootstrapInput, BootstrapSetup, BootstrapState } from '../../core/cluster-map/index.ts'
import { encodeBootstrapRecord, bootstrapKey } from '../../core/disk-format/index.ts'
import type { ClusterMap, RejectionCode } from '../../../protocols/cluster/index.ts'
import type { Timer } from '../timers.ts'
import type { HandshakeManager } from './connections/handshake-manager.ts'
import type { Hello } from './connections/link.ts'
import type { ClusterContext } from './context.ts'
import { BootstrapPeers } from './bootstrap-peers.ts'
import type { MapExchange } from './map-exchange.ts'

/** Milliseconds after which a node that was started with `expect` repeats its status, in case it was lost. */
const STATUS_EVERY_MS = 500

/** The callbacks through which `ClusterBootstrapper` reports to its owner. `Cluster` implements them. */
export interface BootstrapperOwner {
  /** This node has created a map, or adopted one from a peer, and belongs to that map's cluster from now on. */
  joinCluster(map: ClusterMap): void
  onPeerRejected(peer: PeerId, code: RejectionCode, reason: string): void
}

/**
 * Bootstraps a cluster, or joins one. Functions without I/O (`src/core/cluster-map/bootstrap.ts`) make the decisions
 * and return effects, which this class executes. A message is sent only when everything that earlier effects wrote to
 * disk is durable. That way, even after a crash, this node remembers what it has promised its peers, such as accepting
 * a proposed cluster id.
 */
export class ClusterBootstrapper {
  readonly #node: ClusterContext
  readonly #cluster: BootstrapperOwner
  readonly #exchange: MapExchange
  readonly #bootstrapPeers: BootstrapPeers
  #setup: BootstrapSetup
  #state: BootstrapState
  /** The effects that `startBootstrap` returned. `begin` executes them, once the rest of the node exists. */
  #firstEffects: readonly BootstrapEffect[]
  #promiseBatch: BatchNumber
  readonly #timer: Timer
  /** The last logged description of what this node is waiting for. */
  #logged = ''

  constructor(
    node: ClusterContext,
    cluster: BootstrapperOwner,
    exchange: MapExchange,
    handshakes: HandshakeManager,
    setup: BootstrapSetup
  ) {
    const { boot, turn } = node
    this.#node = node
    this.#cluster = cluster
    this.#exchange = exchange
    this.#bootstrapPeers = new BootstrapPeers(node, handshakes)
    this.#setup = setup
    this.#promiseBatch = node.commit.durable
    const stored = { record: boot.bootstrap, clusterId: boot.node.clusterId }
    const { state, effects } = startBootstrap(setup, stored, turn.nowMs)
    this.#state = state
    this.#firstEffects = effects
    node.timers.poll((nowMs) => this.gathering?.take(nowMs).forEach((input) => this.step(input, nowMs)))
    this.#timer = node.timers.add('bootstrap', (nowMs) => this.#tick(nowMs))
  }

  /** What this node is still waiting for before it can bootstrap or join a cluster, as text for operators. */
  get waiting(): ReturnType<typeof describeBootstrap> {
    return describeBootstrap(this.#setup, this.#state)
  }

  /**
   * How many nodes this one waits for before it bootstraps a cluster. Undefined without the option `expect`, or once
   * this node has stored a cluster map.
   */
  get expected(): number | undefined {
    const isWaiting = this.#node.cluster.clusterId === undefined && this.#state.phase.kind !== 'promised'
    return isWaiting ? this.#setup.expected?.count : undefined
  }

  /** The other nodes that wait to bootstrap a cluster. Undefined unless this node is gathering them. */
  get gathering(): BootstrapPeers | undefined {
    return this.#state.phase.kind === 'gathering' ? this.#bootstrapPeers : undefined
  }

  begin(nowMs: number): void {
    this.#execute(this.#firstEffects)
    this.#firstEffects = []
    if (this.#state.phase.kind === 'proposing' || this.gathering !== undefined) this.#timer.start(nowMs)
  }

  #tick(nowMs: number): void {
    this.step({ kind: 'tick' }, nowMs)
    if (this.gathering === undefined) return
    this.#timer.start(nowMs + STATUS_EVERY_MS)
    this.#announce(this.#bootstrapPeers.peers)
    const { waiting } = this
    if (waiting !== this.#logged) this.#node.log.info(waiting)
    this.#logged = waiting
  }

  onHandshake(peer: PeerId, hello: Hello, nowMs: number): void {
    if (this.gathering?.onHandshake(peer, hello, nowMs) === true) this.#announce([peer])
  }

  #announce(peers: readonly PeerId[]): void {
    const { record, phase } = this.#state
    if (phase.kind !== 'gathering') return
    const status = this.#bootstrapPeers.message(ownStatus(this.#setup, record, phase))
    this.#node.commit.afterBatch(this.#promiseBatch, () => {
      for (const peer of peers) if (this.#node.transport.isConnected(peer)) this.#node.outbox.cluster(peer, status)
    })
  }

  /**
   * Lowers the cluster version (protocol level) with which a new cluster begins to at most `clusterVersion`. Called
   * before a peer whose release supports no higher version is counted as a bootstrap member.
   */
  limitClusterVersion(clusterVersion: number): void {
    if (clusterVersion < (this.#setup.clusterVersion ?? 1)) this.#setup = { ...this.#setup, clusterVersion }
  }

  step(input: BootstrapInput, nowMs: number): void {
    const { state, effects } = stepBootstrap(this.#setup, this.#state, input, nowMs)
    this.#state = state
    this.#execute(effects)
  }

  storeAgain(): void {
    this.#node.commit.put(bootstrapKey(), encodeBootstrapRecord(this.#state.record))
  }

  #execute(effects: readonly BootstrapEffect[]): void {
    const { commit, outbox, log } = this.#node
    for (const effect of effects) {
      switch (effect.kind) {
        case 'persist':
          commit.put(bootstrapKey(), encodeBootstrapRecord(effect.record))
          this.#promiseBatch = commit.gathering
          break
        case 'bootstrap':
        case 'adopt':
          if (effect.kind === 'bootstrap') {
            const fields = {
              clusterId: effect.map.clusterId,
              members: effect.map.members.map(({ name }) => name).join(' ')
            }
            commit.afterUrgentFlush(() => log.info('this node has bootstrapped a cluster', fields))
          }
          this.#cluster.joinCluster(effect.map)
          this.#promiseBatch = commit.gathering
          break
        case 'announce':
          this.#announce(this.#bootstrapPeers.peers)
          break
        case 'send':
          if (effect.message.kind === 'reject')
            this.#cluster.onPeerRejected(effect.peer, effect.message.code, effect.message.reason)
          commit.afterBatch(this.#promiseBatch, () => outbox.cluster(effect.peer, effect.message))
          break
        case 'offer-map':
          commit.afterBatch(this.#promiseBatch, () => this.#exchange.offer(effect.peer, undefined))
          break
        case 'wake':
          this.#timer.startBy(effect.atMs)
      }
    }
  }
}
