import { Backoff, exponentialDelays } from '../../base/backoff.ts'
import {
  abortable,
  afterInput,
  GoKeyDbError,
  invalidArgument,
  IS_WORKERD,
  linkSignals,
  messageOf,
  nowMs,
  scopeToRequest,
  sleep,
  TIMEOUT_MS_DEFAULT,
  wallMs,
  within
} from '../database/index.ts'
import type { RequestOptions } from '../database/index.ts'
import { ClusterBinding, LIVENESS } from './cluster-binding.ts'
import { isAdmitted, learnedUrls, parseOrigin, parseRoutes } from './discovery.ts'
import { HttpExchange } from './exchange.ts'
import type { BufferedResponse } from './exchange.ts'
import { FailureDetector } from './failure-detector.ts'
import { isRetryable, RetryTracker, unreachable, unrestored } from './failures.ts'
import type { Effect, JsonObject } from './failures.ts'
import { readObjects, parseObject } from './json.ts'
import { RequestRouter } from './request-router.ts'
import type { Affinity } from './request-router.ts'
import { createSender, IDLE_MS_MAX } from './send.ts'
import type { Incoming, Outgoing, Sender, SenderOptions } from './send.ts'

/**
 * The client gives up on an attempt after this multiple of the deadline that it gave the node. A healthy node always
 * responds by the deadline.
 */
const SILENCE_FACTOR = 1.2
/**
 * If the caller aborts a request that has been waiting for at least this many ms, the client switches to another node.
 * An earlier abort does not show that the node is slow.
 */
const SLOW_MS_MIN = 50
/** How long an unresponsive node is skipped, in ms. */
const avoidances = exponentialDelays(2000, 60_000)
/**
 * How often the client refreshes its list of cluster members while it sends requests, in ms. After a node failure, the
 * shorter `LEARN_EVERY_MS_MIN` applies.
 */
const LEARN_EVERY_MS = 30_000
const LEARN_EVERY_MS_MIN = 1000
/** The timeout of a node's check for routing, in ms. It is short, because a pending check keeps the process alive. */
const CHECK_MS = 1000
/** In ms: how long the old nodes get to respond, when `pending` is probed again, and how late tokens may arrive. */
const RESTORE_MS = { silence: 2500, probeAfter: 500, tokens: 30_000 }
const MEMBERS = { method: 'GET', path: '/v1/members', effect: 'read', deadlineMs: 'none' } as const
const MEMBERS_AND_ROUTES = { ...MEMBERS, path: '/v1/members?routes' } as const

export interface NodePoolOptions extends SenderOptions {
  /** At least one `http://HOST:PORT` or `https://HOST:PORT`, of nodes of one cluster. */
  readonly urls: readonly string[]
  /** The access token, or a function that is called before each request. */
  readonly token?: string | (() => string | Promise<string>) | undefined
  /** Intercepts all requests, as the command line does to sign them. */
  readonly wrapSender?: ((sender: Sender) => Sender) | undefined
  /** Pools that share this stay with one cluster. Default: a new one. */
  readonly cluster?: ClusterBinding
  /** The default timeout of a request, including retries, in ms. */
  readonly timeoutMs?: number | undefined
  /** Whether the addresses of the other members are learned. Default: false. */
  readonly discover?: boolean | undefined
  /** Whether `route` may choose other nodes than the current one. Needs `discover`. Default: false. */
  readonly routes?: boolean
  /** Whether the pool may move to a cluster that was restored from its own. Default: false. */
  readonly followsRestore?: boolean
  /** Rewrites each member URL that `discover` finds. Requests are sent to the returned URL. */
  readonly rewriteUrl?: (url: string) => string
}

export interface Request extends Outgoing {
  readonly effect: Effect
  /** The codes of errors that are returned as responses, not thrown. */
  readonly allowedErrorCodes?: readonly string[]
  /** Looks for an error in the body of a successful response. If it returns one, the attempt counts as failed. */
  readonly findFailure?: (response: BufferedResponse) => GoKeyDbError | undefined
  /** How long the node may deliberately wait before it responds, as in a long poll, in ms. */
  readonly waitMs?: number
  /**
   * The deadline that the node is given, in ms. Default: a third of the timeout, at most 5 s. `none` is for a route
   * without one.
   */
  readonly deadlineMs?: number | 'none'
  /**
   * Spreads heavy reads over the nodes: requests with the same lane number are first tried at the same node, and
   * consecutive numbers map to consecutive nodes. A node that has ever failed is skipped.
   */
  readonly lane?: number
}

export interface Node {
  readonly url: string
  readonly avoidance: Backoff
  readonly detector: () => FailureDetector<Node>
  /** The open watch and subscription streams to this node. */
  readonly streams: WeakSet<HttpExchange>
  /**
   * When the member list was last fetched from this node. That also verifies that a discovered address belongs to this
   * cluster.
   */
  learnedAtMs: number
  learning: Promise<void> | undefined
  succeededAtMs: number
  hasFailed: boolean
}

/**
 * The nodes of one cluster. Requests that are not routed go to one of them until it fails, and then to the next that is
 * not in backoff.
 */
export class NodePool {
  readonly timeoutMs: number
  /** By how many ms the cluster's time is ahead of this machine's wall clock. A wrong value only costs a retry. */
  clockOffsetMs = 0
  /** When the pool has last moved to a restored cluster. Only `#tryMove` changes it. */
  movedAtMs = -Infinity
  /** Whether a request may succeed with new credentials after it was rejected as `unauthorized`. */
  readonly mayRenewToken: boolean
  readonly #given: readonly string[]
  readonly #token: NodePoolOptions['token']
  readonly #cluster: ClusterBinding
  readonly #discovers: boolean
  readonly #routes: boolean
  readonly #followsRestore: boolean
  readonly #rewriteUrl: (url: string) => string
  readonly #sender: Sender
  readonly #router: RequestRouter<Node>
  /** The configured nodes, then the discovered ones. */
  #nodes: readonly Node[]
  #current: Node
  /** The peer ids of the members. */
  #peers: ReadonlySet<unknown> = new Set()
  /** How many nodes have failed since the last success. */
  #failureCount = 0
  #hasResponded = false
  /** When the pool's own cluster has last responded. */
  #respondedAtMs = -Infinity
  #nextMoveMs = -Infinity
  #firstContact: Promise<void> | undefined
  #closing = new AbortController()

  /** @throws {GoKeyDbError} if an option is wrong */
  constructor({ urls, token, timeoutMs = TIMEOUT_MS_DEFAULT, discover = false, ...options }: NodePoolOptions) {
    if (urls.length === 0) throw invalidArgument('urls', 'must have the address of at least one node')
    const origins = urls.map((url, index) => {
      // The error message omits the address, because it may contain a password.
      const origin = parseOrigin(url)
      if (origin !== undefined) return origin
      throw invalidArgument(`urls[${index}]`, 'must be http://HOST:PORT or https://HOST:PORT, without a path or a user')
    })
    this.#given = [...new Set(origins)]
    this.#nodes = this.#given.map((url) => this.#createNode(url))
    this.#current = this.#nodes[0]!
    this.#token = token === undefined || typeof token === 'function' ? token : checkToken(token)
    this.mayRenewToken = typeof token === 'function' || options.wrapSender !== undefined
    this.#cluster = options.cluster ?? new ClusterBinding()
    this.timeoutMs = timeoutMs
    this.#discovers = discover
    this.#routes = discover && options.routes === true
    this.#followsRestore = options.followsRestore === true
    this.#rewriteUrl = options.rewriteUrl ?? ((url) => url)
    const sender = createSender(options, (url) => this.#expireCheck(url))
    this.#sender = options.wrapSender?.(sender) ?? sender
    this.#router = new RequestRouter({
      current: () => this.#current,
      check: (node) => succeeds(this.#members(node, CHECK_MS, this.#closing.signal)),
      onStale: () => this.#expireMembers(this.#current)
    })
  }

  get count(): number {
    return this.#nodes.length
  }

  get hasResponded(): boolean {
    return this.#hasResponded
  }

  get hasSeveralMasters(): boolean {
    return this.#router.hasSeveralMasters
  }

  get current(): Node {
    return this.#current
  }

  /** The node for the first attempt of a call on a bucket. */
  route(bucket: number, affinity: Affinity, now: number): Node {
    const node = this.#router.choose(bucket, affinity, now)
    const current = this.#current
    // The routes come from the current node, which may get no other requests.
    if (node !== current && now > current.learnedAtMs + LEARN_EVERY_MS && current.learning === undefined) {
      current.learning = this.#learn(current, CHECK_MS)
      current.learning.catch(() => this.#moveOn(current))
    }
    return node
  }

  /**
   * Sends a request, with retries and failover.
   * @throws {GoKeyDbError} if the request is rejected, on timeout, or at once if no node has ever been reached
   */
  request(request: Request, options: RequestOptions = {}): Promise<BufferedResponse> {
    return this.#failOver(request, options, async (node, { attemptMs, isInDoubt }) => {
      const response = await (await this.open(node, request, attemptMs, options.signal)).read(request.allowedErrorCodes)
      const failure = request.findFailure?.(response)
      if (failure !== undefined) throw failure
      return { ...response, isInDoubt }
    })
  }

  /** The entries of `/v1/members`. */
  members(options: RequestOptions): Promise<readonly JsonObject[]> {
    return this.#failOver(MEMBERS, options, async (node, { attemptMs }) => {
      if (this.#needsFirstContact) await this.#awaitFirstContact(node, attemptMs, options.signal)
      return this.#members(node, attemptMs, options.signal)
    })
  }

  /**
   * Like `request`, for a streaming response. It fails if the node is silent for `silenceMs`. If the node ends it, the
   * next request goes to another.
   */
  async *stream(request: Request, silenceMs: number, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
    const [node, exchange] = await this.#failOver(request, { signal }, async (each, { attemptMs }) => {
      return [each, await this.open(each, request, attemptMs, signal, 200)] as const
    })
    exchange.silenceMsMax = silenceMs
    node.streams.add(exchange)
    try {
      yield* exchange.chunks()
      this.#moveOn(node)
    } catch (error) {
      if (!signal.aborted && isRetryable(error)) this.recordFailure(node, error)
      throw error
    } finally {
      node.streams.delete(exchange)
    }
  }

  /**
   * Sends a request once, to the current node, and returns as soon as a response with any status begins. Only `signal`
   * ends the wait.
   * @throws {GoKeyDbError} `unreachable` or `tls_failed`, with the system's error as its cause
   */
  async sendOnce(request: Outgoing, signal: AbortSignal): Promise<Incoming> {
    const node = this.#current
    const headers = await this.#buildHeaders(request, node)
    const response = await this.#sender.send(node.url, this.#cluster.mark({ ...request, headers }), signal)
    this.#cluster.learn(node.url, response)
    return response
  }

  /**
   * Makes one attempt, up to the response headers. Report its end with `recordSuccess` or `recordFailure`.
   * @param status the expected status; with any other, the response's error is thrown
   */
  async open(
    node: Node,
    request: Request,
    attemptMs: number,
    signal?: AbortSignal,
    status?: number
  ): Promise<HttpExchange> {
    const { movedAtMs } = this
    if (this.#needsFirstContact) await this.#awaitFirstContact(node, attemptMs, signal)
    if (this.#discovers && this.#isCheckDue(node)) {
      // In workerd, a pending fetch may belong to another request, and never settle.
      if (node.learning === undefined || IS_WORKERD) node.learning = this.#learn(node, attemptMs)
      if (this.#given.includes(node.url)) node.learning.catch(() => false)
      else await node.learning
    }
    return this.#send(node, request, attemptMs, signal, status, movedAtMs)
  }

  get #needsFirstContact(): boolean {
    return !this.#hasResponded && this.#given.length > 1
  }

  /** Waits until the cluster of several given addresses is chosen. @throws {GoKeyDbError} if that rules `node` out */
  async #awaitFirstContact(node: Node, attemptMs: number, signal: AbortSignal | undefined): Promise<void> {
    const wasCurrent = node === this.#current
    this.#firstContact ??= this.#cluster.choose(this.#given, this.#sender, attemptMs, this.#closing.signal).then(
      (url) => void (this.#current = this.#nodes.find((each) => each.url === url) ?? this.#current),
      (error: unknown) => {
        this.#firstContact = undefined
        throw error
      }
    )
    await abortable(this.#firstContact, signal, ({ reason }) => unreachable(node.url, reason, false))
    if (wasCurrent && node !== this.#current)
      throw unreachable(node.url, new Error('it is silent, or belongs to another cluster'), false)
  }

  /** Once its connections have been closed as idle, a discovered address may lead to another node. */
  #isCheckDue({ url, learnedAtMs, succeededAtMs }: Node): boolean {
    const now = nowMs()
    if (now > learnedAtMs + LEARN_EVERY_MS) return true
    return now > Math.max(learnedAtMs, succeededAtMs) + IDLE_MS_MAX && !this.#given.includes(url)
  }

  recordSuccess(node: Node): void {
    this.#failureCount = 0
    node.succeededAtMs = nowMs()
    node.avoidance.reset()
    this.#router.recordSuccess(node)
  }

  /** Records a failed attempt. @param error must be retryable */
  recordFailure(node: Node, error: GoKeyDbError): void {
    const now = nowMs()
    node.hasFailed = true
    const isUnusable = error.code === 'unreachable' || error.code === 'tls_failed' || error.code === 'wrong_cluster'
    // Extends the node's backoff only if none is running, so that simultaneous failures count as one.
    if (isUnusable && now >= node.avoidance.untilMs) node.avoidance.recordFailure(now)
    if (isUnusable) this.#expireCheck(node.url)
    this.#moveOn(node)
  }

  /** Has a discovered address checked before its next use, because another node may take it over. */
  #expireCheck(url: string): void {
    const node = this.#nodes.find((each) => each.url === url)
    if (node !== undefined && !this.#given.includes(url)) node.learnedAtMs = -Infinity
  }

  /**
   * Records an aborted request, so that callers who always abort before the timeout also fail over from a frozen node.
   */
  recordAbandoned(node: Node, sentMs: number): void {
    if (node.succeededAtMs < sentMs && nowMs() - sentMs >= SLOW_MS_MIN) this.#moveOn(node)
  }

  /** Stops routing to a node. If it is still the current one, also fails over to another for the next request. */
  #moveOn(node: Node, preferred?: Node): void {
    this.#router.recordFailure(node)
    if (node !== this.#current) return
    const now = nowMs()
    const others = this.#listOthers(node)
    // Nodes in backoff are skipped, until there have been more consecutive failures than there are nodes.
    const skipsAvoided = ++this.#failureCount <= this.#nodes.length
    const next =
      preferred ?? others.find(({ avoidance }) => !skipsAvoided || now >= avoidance.untilMs) ?? others[0] ?? node
    if (next === this.#nodes[0]) this.#firstContact = undefined // after a round without a response, ask all again
    this.#expireMembers(next)
    this.#current = next
  }

  #expireMembers(node: Node): void {
    if (nowMs() > node.learnedAtMs + LEARN_EVERY_MS_MIN) node.learnedAtMs = -Infinity
  }

  /** The nodes other than `node`, in failover order. */
  #listOthers(node: Node): Node[] {
    const at = this.#nodes.indexOf(node)
    return [...this.#nodes.slice(at + 1), ...this.#nodes.slice(0, Math.max(0, at))]
  }

  #createNode(url: string): Node {
    const node: Node = {
      url,
      avoidance: new Backoff(avoidances),
      detector: scopeToRequest(
        () =>
          new FailureDetector<Node>({
            listAlternatives: () => this.#listOthers(node).filter(({ avoidance }) => nowMs() >= avoidance.untilMs),
            probe: (signal, target = node) => succeeds(this.#probe(target, Infinity, signal)),
            onFrozen: (alternative) => {
              this.#moveOn(node, alternative)
            }
          })
      ),
      streams: new WeakSet(),
      learnedAtMs: -Infinity,
      learning: undefined,
      succeededAtMs: -Infinity,
      hasFailed: false
    }
    return node
  }

  /** Requests `/livez`, without the token. */
  async #probe({ url }: Node, silenceMs: number, signal: AbortSignal | undefined): Promise<BufferedResponse> {
    const exchange = new HttpExchange(url, silenceMs)
    const sentMs = nowMs()
    await exchange.send(this.#sender, this.#cluster.mark(LIVENESS), signal)
    this.#checkRestore(exchange, sentMs)
    return exchange.read()
  }

  /** @throws {GoKeyDbError} `not_ready` for a rejection that a restore may end (`DESIGN.md`, "After a restore") */
  #checkRestore(exchange: HttpExchange, sentMs: number): void {
    const [id = '', ageMs] = (this.#followsRestore && exchange.header('x-cluster-restore')?.split(' ')) || []
    const beganMs = sentMs - Number(ageMs) // or later, since the node has measured the age after `sentMs`
    const lacksTokens = exchange.status === 401 && nowMs() < this.movedAtMs + RESTORE_MS.tokens
    if (beganMs > this.#respondedAtMs) void this.#tryMove(exchange.url, id, beganMs)
    else if (id !== 'pending' && !lacksTokens) return
    exchange.abort('it is not restored')
    throw unrestored(exchange.url)
  }

  /** Moves to the restored cluster at a given address, unless any node of the pool's own responds. */
  async #tryMove(url: string, id: string, beganMs: number): Promise<void> {
    if (!this.#given.includes(url) || nowMs() < this.#nextMoveMs) return
    this.#nextMoveMs = nowMs() + RESTORE_MS.silence
    const closing = this.#closing.signal
    const signal = AbortSignal.any([closing, AbortSignal.timeout(2 * RESTORE_MS.silence)])
    const probe = async (node: Node): Promise<void> => {
      const { body } = await this.#probe(node, RESTORE_MS.silence, signal)
      if (parseObject(body)?.['live'] === true) this.#respondedAtMs = nowMs()
    }
    await Promise.allSettled(this.#nodes.map(probe))
    if (closing.aborted || beganMs <= this.#respondedAtMs) return
    this.#cluster.moveTo(id)
    this.movedAtMs = this.#respondedAtMs = nowMs()
    this.#nodes = this.#given.map((each) => this.#createNode(each))
    this.#current = this.#nodes[this.#given.indexOf(url)]!
    this.#router.update([])
  }

  /** Closes all connections. Later requests open new ones. */
  close(): void {
    this.#closing.abort()
    this.#closing = new AbortController()
    this.#sender.close()
  }

  async #failOver<Result>(
    { effect, waitMs = 0, lane }: Request,
    { signal, timeoutMs = this.timeoutMs }: RequestOptions,
    attempt: (node: Node, attempts: RetryTracker) => Promise<Result>
  ): Promise<Result> {
    const attempts = new RetryTracker(effect, timeoutMs)
    attempts.endMs += waitMs
    for (;;) {
      signal?.throwIfAborted()
      if (!attempts.mayAttempt(this)) throw attempts.error(1)
      const spread = lane === undefined ? undefined : this.#nodes[lane % this.#nodes.length]
      const node = spread?.hasFailed === false ? spread : this.#current
      const sentMs = nowMs()
      try {
        const result = await attempt(node, attempts)
        this.recordSuccess(node)
        return result
      } catch (error) {
        if (signal?.aborted === true) this.recordAbandoned(node, sentMs)
        signal?.throwIfAborted()
        if (!(error instanceof GoKeyDbError)) throw error
        if (isRetryable(error)) this.recordFailure(node, error)
        const pauseMs = attempts.recordFailure(error, this)
        if (pauseMs === undefined) throw attempts.error(this.count)
        if (pauseMs > 0) await sleep(pauseMs, signal)
      }
    }
  }

  async #send(
    node: Node,
    request: Request,
    attemptMs: number,
    signal?: AbortSignal,
    status?: number,
    movedAtMs = this.movedAtMs
  ): Promise<HttpExchange> {
    const { method, body, pool, waitMs = 0, deadlineMs = attemptMs } = request
    const query = deadlineMs === 'none' ? '' : `${request.path.includes('?') ? '&' : '?'}timeout=${deadlineMs}`
    const headers = await this.#buildHeaders(request, node)
    signal?.throwIfAborted()
    if (movedAtMs !== this.movedAtMs) throw unrestored(node.url) // `mayAttempt` has allowed it for the old cluster
    const silenceMs = waitMs + (deadlineMs === 'none' ? attemptMs : deadlineMs) * SILENCE_FACTOR
    const detector = node.detector()
    const exchange: HttpExchange = new HttpExchange(node.url, silenceMs, {
      onData: () => {
        detector.reset()
        // A proxy, or a node without a cluster, responds with 5xx.
        if (exchange.status !== 421 && exchange.status < 500) this.#respondedAtMs = nowMs()
      },
      onEnd: detector.monitor({
        isLongLived: () => waitMs > 0 || node.streams.has(exchange),
        onFrozen: () => {
          // A request that cannot be retried keeps waiting, because the node may still respond.
          if (request.effect !== 'once') exchange.abort('it is silent')
        }
      })
    })
    const outgoing = this.#cluster.mark({ method, path: request.path + query, headers, body, pool })
    const sentMs = nowMs()
    const found = await exchange.send(this.#sender, outgoing, signal)
    this.#hasResponded = true
    try {
      this.#cluster.learn(node.url, exchange)
    } catch (error) {
      exchange.abort('it belongs to another cluster')
      throw error
    }
    // A node's result may expire before the next attempt, if other addresses are silent.
    if (this.#followsRestore && exchange.header('x-cluster-restore') === 'pending') {
      const closing = this.#closing.signal
      void succeeds(sleep(RESTORE_MS.probeAfter, closing).then(() => this.#probe(node, CHECK_MS, closing)))
    }
    this.#checkRestore(exchange, sentMs)
    return status === undefined || found === status ? exchange : exchange.throwError()
  }

  async #buildHeaders({ headers }: Outgoing, { url }: Node): Promise<Outgoing['headers']> {
    const given = this.#token
    if (given === undefined) return headers
    const isLate = (): Error => unreachable(url, new Error('options.token has not returned in time'), false)
    const token = typeof given === 'function' ? await within(resolveToken(given), this.timeoutMs, isLate) : given
    return { ...headers, authorization: `Bearer ${checkToken(token)}` }
  }

  async #learn(node: Node, attemptMs: number): Promise<void> {
    try {
      if (this.#given.includes(node.url)) node.learnedAtMs = nowMs() // even if the request fails
      await this.#members(node, attemptMs, this.#closing.signal)
    } finally {
      node.learning = undefined
    }
  }

  /**
   * Fetches the member list from a node. If its address was discovered and not configured, the node must first identify
   * itself, and errors count as `unreachable`, because the address may by now belong to another program.
   */
  async #members(node: Node, attemptMs: number, caller: AbortSignal | undefined): Promise<readonly JsonObject[]> {
    const isGiven = this.#given.includes(node.url)
    // An attempt ends only by silence, and another service at a discovered address may send bytes for ever.
    const ended = linkSignals(caller)
    const { signal } = ended
    const cancel = afterInput(isGiven ? Infinity : 2 * attemptMs, () => ended.abort())
    try {
      if (!isGiven) {
        const { body } = await this.#probe(node, attemptMs, signal)
        if (!this.#peers.has(parseObject(body)?.['peer'])) throw new Error('no member of this cluster has this address')
      }
      const learnsRoutes = this.#routes && node === this.#current // any other node may be isolated
      const request = learnsRoutes ? MEMBERS_AND_ROUTES : MEMBERS
      const response = await (await this.#send(node, request, attemptMs, signal)).read()
      const json = parseObject(response.body)
      const members = readObjects(json, 'members')
      const self = members.find((member) => member['self'] === true && isAdmitted(member))
      node.learnedAtMs = nowMs()
      const timeMs = Number(response.header('x-cluster-time'))
      if (timeMs > 0) this.clockOffsetMs = timeMs - wallMs()
      if (this.#discovers && self !== undefined) {
        const urls = new Set([...this.#given, ...learnedUrls(members, node.url, this.#given).map(this.#rewriteUrl)])
        const known = new Map(this.#nodes.map((each) => [each.url, each]))
        this.#nodes = [...urls].map((url) => known.get(url) ?? this.#createNode(url))
        this.#peers = new Set(members.filter(isAdmitted).map(({ peer }) => peer))
      }
      if (learnsRoutes) {
        const byUrl = new Map(this.#nodes.map((each) => [each.url, each]))
        const nodeOf = (member: JsonObject): Node | undefined =>
          member === self ? node : byUrl.get(this.#rewriteUrl(learnedUrls([member], node.url, this.#given)[0] ?? ''))
        this.#router.update(parseRoutes(json, members, nodeOf))
      }
      return members
    } catch (error) {
      if (isGiven || (error instanceof GoKeyDbError && error.code === 'wrong_cluster')) throw error
      const isUnresponsive = error instanceof GoKeyDbError && error.code === 'unreachable'
      throw unreachable(node.url, isUnresponsive ? error.cause : new Error(messageOf(error), { cause: error }), false)
    } finally {
      cancel()
      ended.abort()
    }
  }
}

const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false
  )

async function resolveToken(getToken: () => string | Promise<string>): Promise<string> {
  try {
    return await getToken()
  } catch (error) {
    throw invalidArgument('options.token', `has thrown an error: ${messageOf(error)}`, error)
  }
}

function checkToken(token: unknown): string {
  const trimmed = typeof token === 'string' ? token.trim() : '' // it may come from a file
  if (/^[!-~]+$/.test(trimmed)) return trimmed
  throw invalidArgument('options.token', 'is no string, is empty, or has spaces or other characters that no token has')
}
