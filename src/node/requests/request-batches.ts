import type { PeerId } from '../../base/index.js'
import { SMALL_VALUE_BYTES_MAX } from '../connections/outbox.js'
import type { ClientRequest } from './client-request.js'
import { RoutingBatcher } from './routing-batcher.js'

/** After this many consecutive writes to one node, that node's `CommitDelay` sees all writes, and batches them. */
const ONE_MASTER_WRITES_MIN = 256

/** Decides which of a gateway's requests are routed in batches. Reads never wait for writes. */
export class RequestBatches {
  readonly #isEnabled: boolean
  readonly #reads = new RoutingBatcher<ClientRequest>(0)
  readonly #writes: RoutingBatcher<ClientRequest>
  /** The node that executed the last write (undefined for this one), and how many it has executed in a row. */
  #master: PeerId | undefined
  #masterWriteCount = ONE_MASTER_WRITES_MIN

  /** @param commitDelayMsMax see `NodeTuning`; 0 turns batches off */
  constructor(commitDelayMsMax: number) {
    this.#isEnabled = commitDelayMsMax > 0
    this.#writes = new RoutingBatcher(commitDelayMsMax)
  }

  get waitingCount(): number {
    return this.#reads.waitingCount + this.#writes.waitingCount
  }

  /** See `RoutingBatcher.nextDeadlineMs`. */
  get nextDeadlineMs(): number {
    return Math.min(this.#reads.nextDeadlineMs, this.#writes.nextDeadlineMs)
  }

  /** @returns false if the caller has to route the request without a batch */
  add(request: ClientRequest, nowMs: number): boolean {
    if (!this.#isEnabled) return false
    if (isPointRead(request)) this.#reads.add(request, nowMs)
    else if (isSmallWrite(request) && this.#batchesWrites) this.#writes.add(request, nowMs)
    else return false
    return true
  }

  /** Stays true while writes wait, so that later ones do not overtake them. */
  get #batchesWrites(): boolean {
    return this.#masterWriteCount < ONE_MASTER_WRITES_MIN || this.#writes.waitingCount > 0
  }

  /** See `RoutingBatcher.take`. */
  take(due: ClientRequest[], nowMs: number): void {
    this.#reads.take(due, nowMs)
    this.#writes.take(due, nowMs)
  }

  /** To be called when any request gets its response. */
  finish(request: ClientRequest, nowMs: number): void {
    if (request.isBatched) (request.write === undefined ? this.#reads : this.#writes).finish(request, nowMs)
    if (!isSmallWrite(request)) return
    this.#masterWriteCount = request.target === this.#master ? this.#masterWriteCount + 1 : 0
    this.#master = request.target
  }
}

const isPointRead = ({ write, query, consistency }: ClientRequest): boolean =>
  write === undefined && consistency === 'linearizable' && (query === undefined || query.kind === 'transaction')

function isSmallWrite(request: ClientRequest): boolean {
  const op = request.write?.op
  return (op === 'set' || op === 'delete' || op === 'transaction') && request.bytes <= SMALL_VALUE_BYTES_MAX
}
