import type { PeerId, Prng } from '../../../base/index.ts'
import { buildMessage } from './rpc-dispatcher.ts'
import type { Access, RpcReply, RpcHandler, RpcRequest, RpcDispatcher, RpcName } from './rpc-dispatcher.ts'
import { createIdGenerator, PendingCallTable } from './pending-call-table.ts'
import type { Call, Schedule } from './pending-call-table.ts'

/** The retry interval of RPCs to the coordinator, in ms. */
const RETRY_EVERY_MS = 300
/** The maximum number of pending RPCs of one kind. Operators send one request at a time, so this is plenty. */
export const WAITING_MAX = 64

/** The retry schedule of all RPCs to the coordinator. */
export const coordinatorSchedule = (random: Prng): Schedule => ({
  nextId: createIdGenerator(random.uint32()),
  everyMs: RETRY_EVERY_MS,
  startMode: 'in-rounds'
})

interface Declaration<Name extends RpcName> extends Access {
  /**
   * The request handler. It runs on every voter of the cluster map's Raft group, but only the coordinator replies.
   * `from` is undefined for this node's own requests.
   */
  readonly respond: RpcHandler<Name, PeerId | undefined>
  /**
   * Whether `respond` has no side effects. If so, when a request times out, this node calls `respond` locally as a last
   * attempt.
   */
  readonly isReadOnly: boolean
}

/** Both sides of an RPC to the coordinator: sends requests to it, and handles them if this node is the coordinator. */
export class CoordinatorRpc<Name extends RpcName> {
  readonly #calls: RpcDispatcher
  readonly #name: Name
  readonly #declared: Declaration<Name>
  readonly #open: PendingCallTable<Call & { readonly callback: (found: RpcReply<Name>) => void }>

  constructor(calls: RpcDispatcher, name: Name, random: Prng, declared: Declaration<Name>) {
    this.#calls = calls
    this.#name = name
    this.#declared = declared
    this.#open = new PendingCallTable(name, calls.timers, coordinatorSchedule(random))
    calls.onRequest(name, declared, declared.respond)
    calls.onReply(name, (reply) => this.#open.close(reply.id)?.callback(reply))
  }

  get count(): number {
    return this.#open.count
  }

  /**
   * Sends a request to the coordinator, and retries it until a response arrives or `timeoutMs` has passed.
   * @param callback is called once, with undefined if too many requests are pending or no response arrives in time
   */
  request(
    request: RpcRequest<Name>,
    timeoutMs: number,
    nowMs: number,
    callback: (found: RpcReply<Name> | undefined) => void
  ): void {
    if (this.#open.count >= WAITING_MAX) return callback(undefined)
    const attempt = (id: number, atMs: number): void => {
      this.#declared.respond(request, undefined, (found) => this.#open.close(id)?.callback(found), atMs)
      if (this.#open.get(id) !== undefined) this.#calls.sendToVoters(buildMessage(`${this.#name}-request`, id, request))
    }
    const abort = (atMs: number): void => {
      let last: RpcReply<Name> | undefined
      if (this.#declared.isReadOnly) this.#declared.respond(request, undefined, (found) => (last = found), atMs)
      callback(last)
    }
    this.#open.open({ deadlineMs: nowMs + timeoutMs, attempt, abort, callback }, nowMs)
  }
}
