import { Prng } from '../../../base/index.ts'
import type { MemberId, PeerId } from '../../../base/index.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { ClusterContext } from '../context.ts'
import { buildMessage } from './rpc-dispatcher.ts'
import type { Access, RpcReply, RpcHandler, RpcRequest, RpcDispatcher, RpcName } from './rpc-dispatcher.ts'
import type { Call, Schedule } from './pending-call-table.ts'
import { createIdGenerator, PendingCallTable } from './pending-call-table.ts'

interface Declaration<Name extends RpcName>
  extends Access, Pick<Schedule, 'everyMs'>, Partial<Pick<Schedule, 'nextId' | 'startMode'>> {
  readonly callback: RpcHandler<Name, PeerId>
  /** Receives replies that arrive after the broadcast request has stopped waiting for them. */
  readonly onLateReply?: (member: MemberId, reply: RpcReply<Name> & { readonly id: number }, nowMs: number) => void
}

/** One request that is sent to several members (scatter-gather). */
export interface Poll<Name extends RpcName> {
  readonly deadlineMs: number
  /** The members that have not replied yet. The poll ends when this is empty. */
  readonly awaited: Set<MemberId>
  /** Checked in every turn: whether to stop waiting for a member. */
  readonly shouldStopWaiting?: (member: MemberId) => boolean
  /**
   * Calls `send` for each member to which the request has to be sent or resent now. `send` returns false if there is no
   * route to the member.
   */
  attempt(send: (member: MemberId, request: RpcRequest<Name>) => boolean): void
  take(member: MemberId, reply: RpcReply<Name>, nowMs: number): void
  /** Called once when the poll (a request to several members) ends, at the latest at the poll's deadline. */
  end(nowMs: number): void
}

/** Both sides of a scatter-gather RPC: polls many members at once, and responds to the polls of other nodes. */
export class BroadcastRpc<Name extends RpcName> {
  readonly #cluster: ClusterView
  readonly #calls: RpcDispatcher
  readonly #name: Name
  readonly #open: PendingCallTable<Call & { readonly poll: Poll<Name> }>

  constructor(
    node: Pick<ClusterContext, 'options' | 'cluster'>,
    calls: RpcDispatcher,
    name: Name,
    declared: Declaration<Name>
  ) {
    this.#cluster = node.cluster
    this.#calls = calls
    this.#name = name
    const nextId = createIdGenerator(new Prng(`${node.options.seed}/${name}`).uint32() + 1)
    this.#open = new PendingCallTable(name, calls.timers, {
      nextId,
      startMode: 'at-once',
      ...declared,
      shouldAbort: awaitsNobody
    })
    calls.onRequest(name, declared, declared.callback)
    calls.onReply(name, (reply, member, nowMs) => {
      const poll = this.#open.get(reply.id)?.poll
      if (poll?.awaited.delete(member) !== true) return declared.onLateReply?.(member, reply, nowMs)
      poll.take(member, reply, nowMs)
      if (poll.awaited.size === 0) this.#open.close(reply.id)?.poll.end(nowMs)
    })
  }

  /** Starts a poll. @returns the id that all of its requests carry */
  request(poll: Poll<Name>, nowMs: number): number {
    const attempt = (id: number): void =>
      poll.attempt((member, request) => {
        const peer = this.#cluster.peerOf(member)
        return peer !== undefined && this.#calls.send([peer], buildMessage(`${this.#name}-request`, id, request))
      })
    const id = this.#open.open({ deadlineMs: poll.deadlineMs, attempt, abort: (atMs) => poll.end(atMs), poll }, nowMs)
    if (poll.awaited.size === 0) this.#open.close(id)?.poll.end(nowMs)
    return id
  }
}

function awaitsNobody({ poll }: { readonly poll: Pick<Poll<never>, 'awaited' | 'shouldStopWaiting'> }): boolean {
  for (const member of poll.awaited) if (poll.shouldStopWaiting?.(member) === true) poll.awaited.delete(member)
  return poll.awaited.size === 0
}
