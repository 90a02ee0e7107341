import { assert } from '../../../base/index.ts'
import type { MemberId, PeerId } from '../../../base/index.ts'
import type { ClusterMessage, RpcMessage } from '../../../../protocols/cluster/index.ts'
import type { KvResponseMessage } from '../../../../protocols/kv/index.ts'
import { COSTLY_KINDS } from '../cluster.ts'
import { PeerRateLimiter } from '../connections/peer-rate-limiter.ts'
import type { PeersContext } from '../peers/context.ts'
import type { MemberHealth } from '../peers/member-health.ts'
import type { Timers } from '../../timers.ts'

type Kind = RpcMessage['kind']
type MessageOf<Of extends string> = Extract<RpcMessage, { readonly kind: Of }>
type NameOf<Of> = Of extends { readonly kind: `${infer Name}-request`; readonly id: number } ? Name : never

/** The name of an RPC, a pair of messages with an id: `plan` stands for `plan-request` and `plan-reply`. */
export type RpcName = NameOf<RpcMessage>
/** The fields of an RPC's request, and of its reply, without kind and id. */
export type RpcRequest<Name extends RpcName> = Omit<MessageOf<`${Name}-request`>, 'kind' | 'id'>
export type RpcReply<Name extends RpcName> = Omit<MessageOf<`${Name}-reply`>, 'kind' | 'id'>

/** Access control and rate limiting for one kind of message. */
export interface Access {
  /**
   * Who may send the message. `trusted` means the members, plus non-members that may serve clients
   * (`PeerAuthorizer.isTrusted`).
   */
  readonly from: 'members' | 'trusted'
  /**
   * Set if a small request causes a response that may be large, or take long to compute. `PeerRateLimiter` then limits
   * the requests of each peer. With `shared`, they share one limit with the peer's other costly requests. With `own`,
   * this kind of message has a separate limit. That is for requests that any client can make its node send: they must
   * not use up the limit that the node needs to fetch the map or revoke a token.
   */
  readonly cost?: 'shared' | 'own'
}

export const FROM_MEMBERS: Access = { from: 'members' }

/** Handles a request, and responds by calling `reply`, now or later. Without a reply, the sender retries. */
export type RpcHandler<Name extends RpcName, From> = (
  request: RpcRequest<Name>,
  from: From,
  reply: (response: RpcReply<Name>) => void,
  nowMs: number
) => void

type Handler<Message> = (message: Message, from: PeerId, nowMs: number) => void

type RpcContext = Pick<PeersContext, 'options' | 'outbox' | 'cluster' | 'timers'> & { readonly health: MemberHealth }

/** Dispatches the messages of other nodes to registered handlers (`DESIGN.md`, "Calls between nodes"). */
export class RpcDispatcher {
  readonly limits: PeerRateLimiter
  /** For the retries of this node's RPCs. */
  readonly timers: Timers
  readonly #node: RpcContext
  readonly #handlers = new Map<string, Access & { readonly handle: Handler<never> }>()
  readonly #waiting: Array<{ onResponse(from: PeerId, response: KvResponseMessage): boolean }> = []

  constructor(node: RpcContext) {
    this.#node = node
    this.timers = node.timers
    this.limits = new PeerRateLimiter(node.cluster)
  }

  /**
   * Sends a message to all running nodes among `peers` except this one. A member that is not connected is dialled, if
   * need be through a relay. The message may be lost, so a sender that needs a response has to retry.
   * @returns whether the message may reach at least one of them
   */
  send(peers: readonly PeerId[], message: RpcMessage): boolean {
    const { outbox, cluster, health, options } = this.#node
    let isSent = false
    for (const peer of peers) {
      const member = cluster.memberOf(peer)
      const isRunning = cluster.isAccepted(peer) || (member !== undefined && health.isPresent(member))
      if (peer === options.peer || !isRunning) continue
      outbox.cluster(peer, message)
      isSent = true
    }
    return isSent
  }

  /** Like `send`, to the voters of the system partition, whose master is the coordinator. */
  sendToVoters(message: RpcMessage): boolean {
    const { cluster } = this.#node
    return this.send(cluster.map?.systemVoters.flatMap((voter) => cluster.peerOf(voter) ?? []) ?? [], message)
  }

  /** Registers the one handler of a kind of message. */
  on<Of extends Kind>(kind: Of, access: Access, handle: Handler<MessageOf<Of>>): void {
    this.#register(kind, access, handle)
  }

  /** Registers the handler of an RPC's requests. Each reply is sent with the id of its request. */
  onRequest<Name extends RpcName>(name: Name, access: Access, callback: RpcHandler<Name, PeerId>): void {
    this.#register(`${name}-request`, access, (request: RpcRequest<Name> & { readonly id: number }, from, nowMs) => {
      const reply = (responded: RpcReply<Name>): void => {
        this.send([from], buildMessage(`${name}-reply`, request.id, responded))
      }
      callback(request, from, reply, nowMs)
    })
  }

  /** Registers the handler of an RPC's replies. Replies from non-members are ignored. */
  onReply<Name extends RpcName>(
    name: Name,
    handle: (reply: RpcReply<Name> & { readonly id: number }, member: MemberId, nowMs: number) => void
  ): void {
    this.#register(`${name}-reply`, FROM_MEMBERS, (reply: RpcReply<Name> & { readonly id: number }, from, nowMs) => {
      const member = this.#node.cluster.memberOf(from)
      if (member !== undefined) handle(reply, member, nowMs)
    })
  }

  #register(kind: string, access: Access, handle: Handler<never>): void {
    assert(!this.#handlers.has(kind), 'a kind of message has one handler')
    this.#handlers.set(kind, { ...access, handle })
  }

  /** Registers a table of pending calls, so that it is offered the responses that arrive on the key-value streams. */
  addResponses(calls: { onResponse(from: PeerId, response: KvResponseMessage): boolean }): void {
    this.#waiting.push(calls)
  }

  /** Applies the rate limit if the message is costly. @returns whether to handle the message */
  allows(peer: PeerId, { kind }: ClusterMessage, nowMs: number): boolean {
    const cost = COSTLY_KINDS.has(kind) ? 'shared' : this.#handlers.get(kind)?.cost
    return cost === undefined || this.limits.allows(peer, nowMs, cost === 'own' ? kind : '')
  }

  /** Handles a message from a connected peer that belongs to this cluster. */
  step(from: PeerId, message: RpcMessage, nowMs: number): void {
    const { cluster } = this.#node
    const handler = this.#handlers.get(message.kind)
    const isAllowed = handler?.from === 'trusted' ? cluster.entry.isTrusted(from) : cluster.isMember(from)
    if (isAllowed) handler?.handle(message as never, from, nowMs)
  }

  /**
   * Passes a response from a key-value stream to the pending call that waits for it.
   * @returns false if no call waits for it. The response then belongs to a client's request, which the gateway handles
   */
  onResponse(from: PeerId, response: KvResponseMessage): boolean {
    for (const calls of this.#waiting) if (calls.onResponse(from, response)) return true
    return false
  }
}

/** Builds a message. The types of the callers' parameters make sure that `fields` fit `kind`. */
export const buildMessage = (kind: `${RpcName}-${'request' | 'reply'}`, id: number, fields: object): RpcMessage =>
  ({ ...fields, kind, id }) as RpcMessage
