import type { KvErrorDetail, PeerId } from '../../base/index.js'
import { STARTING } from '../../ports/index.js'
import type { MessageRelay } from '../calls/message-relay.js'
import type { RpcDispatcher } from '../calls/rpc-dispatcher.js'
import type { ClusterContext } from '../peers/cluster-context.js'

/**
 * Forwards the updates of a client's stream of watches to the node that serves it, since a load balancer may send them
 * to any node. Nothing is kept or retried: the client sends an update again until its stream confirms it.
 */
export class WatchUpdateForwarder {
  readonly #node: ClusterContext
  readonly #relay: MessageRelay

  /** @param receive gets the updates for this node (`NodePorts.onWatchUpdate`) */
  constructor(node: ClusterContext, calls: RpcDispatcher, receive?: (body: Uint8Array) => void) {
    this.#node = node
    this.#relay = calls.relay
    calls.on('watch-update', { from: 'trusted' }, (message) => {
      if (message.to === node.options.peer) receive?.(message.body)
      else this.#relay.send([message.to], message)
    })
  }

  /** @returns an error if this node has no cluster yet */
  forward(to: PeerId, body: Uint8Array): KvErrorDetail | undefined {
    if (this.#node.cluster.map === undefined) return STARTING
    const message = { kind: 'watch-update', to, body } as const
    // A member without replicas cannot be dialled, but another member may be connected to it.
    if (!this.#relay.send([to], message)) this.#relay.sendToHelper(message)
    return undefined
  }
}
