import type { KvErrorDetail } from '../../../src/base/index.js'
import { ownHolder, RESOURCES } from '../../../src/ports/index.js'
import type { ProgramResponse, Requester } from '../../../src/ports/index.js'

const REVOKED: KvErrorDetail = { code: 'unauthorized', reason: 'the token is revoked' }

/**
 * A simulated client connection for one call. It checks that the node applies this connection's quota, permission and
 * closure to the call, even within a batch.
 */
export class CheckedConnection implements Requester {
  readonly client = ownHolder()
  isClosed = false
  isRevoked = false
  #wasPermitted = false
  /**
   * Whether the node has routed this call (detected by its calling `invalidation`) since it last called `hasLeft` to
   * check that the connection is open. Routing twice without that check is a violation.
   */
  #wasRouted = false
  #violation: string | undefined

  readonly invalidation = (): KvErrorDetail | undefined => {
    if (this.client.held[RESOURCES.routedRequests] !== 1) this.#violation ??= 'it is not counted in its quota'
    if (this.#wasRouted) this.#violation ??= 'it was routed again without a check of its connection'
    this.#wasRouted = true
    this.#wasPermitted ||= !this.isRevoked
    return this.isRevoked ? REVOKED : undefined
  }

  readonly hasLeft = (): boolean => {
    this.#wasRouted = false
    return this.isClosed
  }

  /**
   * Checks a write without scripts against this connection's state. Returns a violation if the write ran without
   * permission, got another connection's error, or was routed wrongly.
   */
  findViolation(result: ProgramResponse): string | undefined {
    if (result.kind === 'ran') return this.#wasPermitted ? this.#violation : 'it was executed without permission'
    const text = JSON.stringify(result.detail)
    const isForeign =
      (!this.isRevoked && /revoked|permissions were invalidated/.test(text)) ||
      (!this.isClosed && text.includes('closed its connection')) ||
      text.includes('of the batch')
    return isForeign ? "it has another client's error" : this.#violation
  }
}
