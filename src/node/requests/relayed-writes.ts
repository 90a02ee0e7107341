import type { PeerId } from '../../base/index.js'
import type { KvRequestMessage, KvResponseMessage } from '../../../protocols/kv/index.js'
import type { Outbox } from '../connections/outbox.js'
import type { Gateway } from './gateway.js'
import { failed } from '../replicas/pending-request.js'
import type { RequestResult } from '../replicas/pending-request.js'

type WriteRequest = KvRequestMessage & { readonly op: 'write' }

interface WaitingWrite {
  readonly master: PeerId
  readonly deadlineMs: number
  settle(result: RequestResult): void
}

/**
 * Writes that this node relays to the master, for nodes that cannot reach the master. Each write keeps its origin (the
 * process that received it from a client) and its sequence number. So the write is applied only once, even if it
 * reaches the master several times and through several nodes.
 */
export class RelayedWrites {
  readonly #outbox: Outbox
  readonly #gateway: Gateway
  readonly #waiting = new Map<number, WaitingWrite>()

  constructor(outbox: Outbox, gateway: Gateway) {
    this.#outbox = outbox
    this.#gateway = gateway
  }

  relay(request: WriteRequest, master: PeerId, deadlineMs: number, settle: (result: RequestResult) => void): void {
    const id = this.#gateway.nextId()
    this.#waiting.set(id, { master, deadlineMs, settle })
    this.#outbox.kv(master, { kind: 'request', request: { ...request, id } })
  }

  /** Settles the write that a response belongs to. @returns false if the response is not for a relayed write */
  answered(from: PeerId, response: KvResponseMessage): boolean {
    const write = this.#waiting.get(response.id)
    if (write?.master !== from) return false
    const { id, ...result } = response
    this.#waiting.delete(id)
    write.settle(result)
    return true
  }

  /**
   * Settles writes that the master has not answered in time, and all writes that were sent to a master which can no
   * longer be reached. Any of these writes might still be applied later.
   * @param master the peer that can no longer be reached. If it is omitted, only late writes are settled
   */
  giveUp(nowMs: number, master?: PeerId): void {
    for (const [id, write] of this.#waiting) {
      if (write.deadlineMs > nowMs && write.master !== master) continue
      this.#waiting.delete(id)
      write.settle(failed('mastership_lost', 'the master did not answer the node that passed the write on'))
    }
  }
}
