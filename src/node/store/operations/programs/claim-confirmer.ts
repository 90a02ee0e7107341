import type { PeerId } from '../../../../base/index.ts'
import { COORDINATOR_BUCKET } from '../../../../core/kv/index.ts'
import { PeerRequestTable, sendQuery } from '../../../cluster/index.ts'
import type { RpcDispatcher } from '../../../cluster/index.ts'
import type { StoreContext } from '../../context.ts'
import type { Gateway } from '../../requests/gateway.ts'
import type { ClaimSource } from '../../requests/peer-request-handler.ts'

/** How long a batch waits for an origin, in ms. It holds its locks meanwhile. */
const CONFIRM_MS_MAX = 1000
const RETRY_MS = 200

/**
 * Lets the transaction coordinator query whether the clients of blocking commands still wait. It does so once their
 * keys are locked, so a client that left before a push never gets its element.
 */
export class ClaimConfirmer {
  readonly #requests: PeerRequestTable
  readonly #node: StoreContext
  readonly #own: ClaimSource

  constructor(node: StoreContext, calls: RpcDispatcher, gateway: Gateway, own: ClaimSource) {
    this.#node = node
    this.#own = own
    this.#requests = new PeerRequestTable('claims', calls, gateway, RETRY_MS)
  }

  /** @param done gets the tickets that `peer` has confirmed: none if it does not respond. May be called at once */
  confirm(peer: PeerId, tickets: readonly number[], done: (confirmed: readonly number[]) => void): void {
    const { options, transport, turn } = this.#node
    if (peer === options.peer) return this.#own.confirmClaims(tickets, done)
    if (!transport.isConnected(peer)) return done([])
    const query = { kind: 'claims', tickets } as const
    this.#requests.open(
      {
        peer,
        deadlineMs: turn.nowMs + CONFIRM_MS_MAX,
        attempt: (id) => sendQuery(this.#node, peer, { id, bucket: COORDINATOR_BUCKET, query, timeoutMs: RETRY_MS }),
        abort: () => done([]),
        settle: (found) => done(found.kind === 'query' && found.result.kind === 'claims' ? found.result.tickets : [])
      },
      turn.nowMs
    )
  }
}
