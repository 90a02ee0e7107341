import { FairQueue, overloaded } from '../../base/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import { ResourceBudget, limitWithin, nothingHeld, RESOURCES, TUNING } from '../../ports/index.ts'
import type { QueueUse, Requester, Resource } from '../../ports/index.ts'
import { addressBlockOf } from '../../net/sockets/index.ts'
import type { Caller } from './caller.ts'
import { ClientUsage } from './client-usage.ts'
import type { ClientQuota } from './client-usage.ts'
import { ANONYMOUS } from './principal.ts'
import type { Principal } from './principal.ts'
import { RequestCoalescer } from './request-coalescer.ts'
import { TimeSliceScheduler } from './time-slice.ts'
import type { IfLate } from './time-slice.ts'

/** Extra connections allowed above the node's limit, because an evicted idle connection takes a moment to close. */
export const SPARE_CONNECTIONS = 16
const REPORT_COUNT_MAX = 1024
/**
 * The limit on pending RPCs to the coordinator that are made for clients. `ResourceBudget` adds a reserve on top. The
 * sum stays below the node's limit of 64, which leaves a few for the node's own RPCs.
 */
const COORDINATOR_RPC_COUNT_MAX = 48
/** Unused client records are swept only once there are at least this many records. */
const SWEEP_COUNT_MIN = 1024

/** The error for a client that already holds its fair share of connections when the node has none left. */
export const NO_CONNECTIONS_LEFT = overloaded('it has too many connections')

const NO_TIME_LEFT = overloaded('it gets more requests than it has time for')

const SHOWN_AS = {
  [RESOURCES.connections]: { name: 'client_connections', unit: 'items' },
  [RESOURCES.requests]: { name: 'client_requests', unit: 'items' },
  [RESOURCES.longLivedRequests]: { name: 'http_streams', unit: 'items' },
  [RESOURCES.subscriptions]: { name: 'http_subscriptions', unit: 'items' },
  [RESOURCES.bodyBytes]: { name: 'http_bodies', unit: 'bytes' },
  [RESOURCES.responseBytes]: { name: 'http_responses', unit: 'bytes' },
  [RESOURCES.redisConnections]: { name: 'redis_connections', unit: 'items' },
  [RESOURCES.commandBytes]: { name: 'redis_commands', unit: 'bytes' },
  [RESOURCES.replyBytes]: { name: 'redis_replies', unit: 'bytes' },
  [RESOURCES.reports]: { name: 'client_reports', unit: 'items' },
  [RESOURCES.peerQueries]: { name: 'coordinator_requests', unit: 'items' }
} as const satisfies Partial<Record<Resource, Pick<QueueUse, 'name' | 'unit'>>>

type ShownResource = keyof typeof SHOWN_AS

export interface ClientLimiterOptions {
  readonly quota?: ClientQuota
  /** The maximum number of client connections, HTTP and Redis together. Default: no limit. */
  readonly connectionsMax?: number
  /** The node's own limit on pending requests (`tuning.requests_max`). */
  readonly requestsMax?: number
}

/**
 * The resource budgets that a node's clients share across protocols, and each client's usage (`DESIGN.md`, "Limits").
 */
export class ClientLimiter {
  readonly quota: ClientQuota
  /** Whether clients have a rate limit on requests or bytes. If not, these need not be counted. */
  readonly hasRates: boolean
  /** The budget for connections whose client has been granted access. Anonymous connections are tracked separately. */
  readonly connections: ResourceBudget
  /**
   * The budget for pending requests on keys. Its limit, plus its reserve for clients with few requests, equals the
   * node's overall request limit.
   */
  readonly requests: ResourceBudget
  /**
   * Limits the pending requests for status reports, such as the member list. `coordinatorRpcs` limits the RPCs to the
   * coordinator that such requests cause.
   */
  readonly reports: ResourceBudget
  readonly coordinatorRpcs: ResourceBudget
  readonly slice = new TimeSliceScheduler()
  readonly shared = new RequestCoalescer(this.slice)
  /** The connections that have not been granted access yet, by `addressBlockOf`. */
  readonly anonymous = new FairQueue<string, ConnectionPermit>()
  /** The one record of resource usage that is shared by all clients that have not been authenticated yet. */
  readonly anonymousClient = new ClientUsage(ANONYMOUS.name)
  readonly #budgets = new Map<ShownResource, ResourceBudget>()
  readonly #clients = new Map<string, ClientUsage>()
  #sweepCount = SWEEP_COUNT_MIN

  constructor({
    quota = {},
    connectionsMax = Infinity,
    requestsMax = TUNING.requestsMax.default
  }: ClientLimiterOptions = {}) {
    this.quota = quota
    this.hasRates = new ClientUsage('', quota).hasRates
    this.connections = this.newBudget(RESOURCES.connections, connectionsMax + SPARE_CONNECTIONS)
    this.requests = this.newBudget(RESOURCES.requests, limitWithin(requestsMax))
    this.reports = this.newBudget(RESOURCES.reports, REPORT_COUNT_MAX)
    this.coordinatorRpcs = this.newBudget(RESOURCES.peerQueries, COORDINATOR_RPC_COUNT_MAX)
  }

  /** Creates a budget of `max` units of a resource, and registers it so that `uses` reports it for monitoring. */
  newBudget(resource: ShownResource, max: number): ResourceBudget {
    const budget = new ResourceBudget(resource, max)
    this.#budgets.set(resource, budget)
    return budget
  }

  /**
   * The usage and limit of each budget, for monitoring. Usage can exceed the limit, because each budget has an extra
   * reserve for clients that hold little.
   */
  uses(): QueueUse[] {
    return [...this.#budgets].map(([resource, { held, max }]) => ({ ...SHOWN_AS[resource], used: held, limit: max }))
  }

  get clientCount(): number {
    return this.#clients.size
  }

  /**
   * Returns a client's usage record, creating it if needed. The record is kept while the client holds resources or has
   * used part of its rate limits, so reconnecting does not reset them.
   */
  getOrAddClient(name: string): ClientUsage {
    const known = this.#clients.get(name)
    if (known !== undefined) return known
    if (this.#clients.size >= this.#sweepCount) {
      const nowMs = performance.now()
      for (const client of this.#clients.values()) if (client.isIdle(nowMs)) this.#clients.delete(client.name)
      this.#sweepCount = Math.max(SWEEP_COUNT_MIN, 2 * this.#clients.size)
    }
    const client = new ClientUsage(name, this.quota)
    this.#clients.set(name, client)
    return client
  }

  /** Closes the oldest anonymous connection of the address that has most of them. @returns false if there is none */
  evictAnonymous(): boolean {
    const permit = this.anonymous.oldestOfLongest()
    permit?.release()
    permit?.evict()
    return permit !== undefined
  }
}

/**
 * A connection's permit, which attributes its resource usage to a client. It is anonymous at first, and then belongs to
 * the client that was last admitted on it.
 */
export class ConnectionPermit {
  client: ClientUsage
  /** Identifies the client in the connection's subsequent calls to the node. */
  requester: Requester
  /** Closes the connection at once, to make room for others. Only called while its client has not authenticated. */
  readonly evict: () => void
  readonly #limits: ClientLimiter
  readonly #block: string
  readonly #protocolConnections: ResourceBudget | undefined
  /** The amount of each `Resource` that the connection holds. Transferred if the connection's client changes. */
  readonly #held = nothingHeld()
  #principal = ANONYMOUS
  #isReleased = false

  /**
   * @param protocolConnections an additional limit on the number of connections that use this connection's protocol,
   * besides the general limits in `limits`
   */
  constructor(
    limits: ClientLimiter,
    { address }: Pick<Caller, 'address'>,
    evict: () => void,
    protocolConnections?: ResourceBudget
  ) {
    this.#limits = limits
    this.#block = addressBlockOf(address)
    this.#protocolConnections = protocolConnections
    this.client = limits.anonymousClient
    this.requester = { client: this.client, invalidation: undefined }
    this.evict = evict
    limits.anonymous.add(this.#block, this)
  }

  /** Whether no client has been admitted on this connection yet. */
  get isAnonymous(): boolean {
    return this.#principal === ANONYMOUS
  }

  /** Whether the token of the client that has the connection is revoked or has expired. */
  get isInvalidated(): boolean {
    return this.#principal.invalidation?.() !== undefined
  }

  /**
   * Attributes the connection to the client that `principal` identifies, so that it counts against that client's
   * limits.
   * @returns an error if that client may not have another connection; nothing changes then
   */
  assign(principal: Principal): KvErrorDetail | undefined {
    if (principal === this.#principal || this.#isReleased) return undefined
    const client = this.#limits.getOrAddClient(
      principal.hasCredentials ? `the token ${principal.name}` : `the address ${this.#block}`
    )
    client.isAdmin = principal.isAdmin
    const error = client === this.client ? undefined : this.#checkConnectionLimit(client)
    if (error !== undefined) return error
    if (this.isAnonymous) {
      this.#limits.anonymous.delete(this.#block, this)
      this.#countConnection(1)
    }
    for (const [resource, amount] of this.#held.entries()) {
      this.client.held[resource] = this.client.held[resource]! - amount
      client.held[resource] = client.held[resource]! + amount
    }
    this.client = client
    this.requester = { client, invalidation: principal.invalidation, restrictedToken: principal.restrictedToken }
    this.#principal = principal
    return undefined
  }

  /** Like `ClientUsage.countRequest`, but also rejects the request while load is being shed. */
  countRequest(nowMs: number): KvErrorDetail | undefined {
    return this.#limits.slice.isShedding ? NO_TIME_LEFT : this.client.countRequest(nowMs)
  }

  /** Charges `amount` to the connection's client without checking the limit. A negative amount releases. */
  hold(budget: ResourceBudget, amount: number): void {
    this.#held[budget.resource] = this.#held[budget.resource]! + amount
    budget.add(this.client, amount)
  }

  /**
   * Calls `resume` in a later time slice, so that other work can use the event loop first. Waiting clients are served
   * round-robin; anonymous ones are grouped by address.
   */
  awaitSlice(resume: () => void, ifLate: IfLate): void {
    this.#limits.slice.wait(this.isAnonymous ? this.#block : this.client.name, resume, ifLate)
  }

  /** Runs `step` in this time slice, or in a later one if this one is used up. */
  inTurn(step: () => void): void {
    const { slice } = this.#limits
    if (slice.isOver)
      this.awaitSlice(() => {
        slice.run(step)
      }, 'wait')
    else slice.run(step)
  }

  /**
   * Stops counting this connection against the connection limits. Called when it closes or moves to another protocol.
   * Further calls do nothing.
   */
  release(): void {
    if (this.#isReleased) return
    this.#isReleased = true
    if (this.isAnonymous) this.#limits.anonymous.delete(this.#block, this)
    else this.#countConnection(-1)
  }

  #countConnection(count: number): void {
    this.hold(this.#limits.connections, count)
    if (this.#protocolConnections !== undefined) this.hold(this.#protocolConnections, count)
  }

  #checkConnectionLimit(client: ClientUsage): KvErrorDetail | undefined {
    const { connections, quota } = this.#limits
    const { connectionsMax = Infinity } = quota
    if (client.held[RESOURCES.connections]! >= connectionsMax) {
      return {
        code: 'client_limited',
        who: client.name,
        limit: `${connectionsMax} connections (network.client_connections_max)`,
        retryAfterSeconds: 1
      }
    }
    // Only a connection that has no client yet needs room under the node's connection limits. One that already has a
    // client may switch to another even at the limit, because a proxy sends many clients' requests over the same
    // connections.
    return !this.isAnonymous ||
      (connections.hasCapacity(client, 1) && this.#protocolConnections?.hasCapacity(client, 1) !== false)
      ? undefined
      : NO_CONNECTIONS_LEFT
  }
}
