import { text } from 'node:stream/consumers'
import { GoKeyDbError } from '../../client/database/index.ts'
import { ClusterBinding, isObject, NodePool, parseError, parseObject } from '../../client/http/index.ts'
import type { ClientCertificate, Incoming, JsonObject, Sender } from '../../client/http/index.ts'
import { isLoopbackHost } from '../../net/sockets/index.ts'
import type { ReadinessReport } from '../../ports/index.ts'
import type { Member, Status } from './responses.ts'

const TIMEOUT_MS = 10_000

type Method = 'GET' | 'POST' | 'DELETE'

/** A node's response. `body` is undefined unless it is a JSON object. */
export interface NodeResponse {
  readonly status: number
  readonly body: unknown
}

export interface ClientCredentials {
  /** Returns the token for each request. Undefined if the command was given none. */
  readonly token?: (() => string) | undefined
  readonly certificate?: ClientCertificate | undefined
  /** Signs requests to the nodes of this machine. Only for a command with neither of the above. */
  readonly wrapSender?: ((sender: Sender) => Sender) | undefined
}

/** An authentication or authorisation failure. Neither a retry nor another node helps. */
export class AccessDeniedError extends Error {
  override readonly name = 'AccessDeniedError'
}

/**
 * Sends requests to one node, without retries or failover: `leave`, for example, would mean something else at another
 * node. All its requests stay with the cluster that responds to the first.
 */
export class NodeClient {
  readonly url: string
  readonly #command: string
  readonly #flags: readonly string[]
  readonly credentials: ClientCredentials
  #cluster = new ClusterBinding()
  /** Whether the address came from the cluster, and not from the user. */
  #isDiscovered = false

  /**
   * @param url `http://HOST:PORT` or `https://HOST:PORT`
   * @param command the command's name. If the node does not respond, the error message suggests running this command
   * with another address
   * @param flags flags to include in that suggestion, so that the command has the same effect at the other address
   */
  constructor(url: string, command: string, flags: readonly string[], credentials: ClientCredentials) {
    this.credentials = credentials
    this.url = url
    this.#command = command
    this.#flags = flags
  }

  get cluster(): ClusterBinding {
    return this.#cluster
  }

  /** A client for the same command and cluster, with another member's address or other flags. */
  with({ url = this.url, flags = this.#flags }: { url?: string; flags?: readonly string[] }): NodeClient {
    const client = new NodeClient(url, this.#command, flags, this.credentials)
    client.#cluster = this.#cluster
    client.#isDiscovered = this.#isDiscovered || url !== this.url
    return client
  }

  /**
   * Sends one request to the node, and returns the response.
   * @param timeoutMs how long to wait for the response
   * @throws {AccessDeniedError} if the node denies access
   * @throws {Error} if there is no response, or one from another cluster; the message says what to do
   */
  async request(path: string, method: Method = 'GET', timeoutMs = TIMEOUT_MS, json?: object): Promise<NodeResponse> {
    const response = await this.#send(path, method, AbortSignal.timeout(timeoutMs), json)
    const denial = response.status === 401 || response.status === 403 ? parseRejection(response.body) : undefined
    if (denial !== undefined) throw new AccessDeniedError(`${this.url}: ${denial.message}`)
    const error = isObject(response.body) ? parseError(response.body) : undefined
    if (error?.code === 'wrong_cluster') throw new Error(`${this.url}: ${error.message}`)
    return response
  }

  /**
   * Like `request`, for a request that has to succeed.
   * @throws {Error} also with the node's reason if it rejects the request
   */
  async call(path: string, method: Method = 'GET', json?: object): Promise<JsonObject> {
    const { status, body } = await this.request(path, method, TIMEOUT_MS, json)
    if (status < 300 && isObject(body)) return body
    throw this.errorOf({ status, body })
  }

  /**
   * Sends a request, and leaves the response body unread. Rejects with the system's error, or with advice about TLS.
   */
  async open(
    path: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
    method: Method = 'GET',
    body = ''
  ): Promise<Incoming> {
    const { token, ...credentials } = this.credentials
    const options = { ...credentials, urls: [this.url], cluster: this.#cluster }
    // No keep-alive, because the request is not retried if the node closes an idle connection at the wrong moment.
    const request = { method, path, body, headers: { ...headers, connection: 'close' } }
    try {
      if (this.#isDiscovered && token !== undefined) {
        // The token must not go to something else that has taken over the address.
        const probe = { ...request, method: 'GET', path: '/livez', body: '' } as const
        const response = await readResponse(await new NodePool(options).sendOnce(probe, signal))
        if (!isObject(response.body) || response.body['live'] !== true) throw this.errorOf(response)
      }
      return await new NodePool({ ...options, token }).sendOnce(request, signal)
    } catch (error) {
      throw error instanceof GoKeyDbError && error.code === 'unreachable' ? error.cause : error
    }
  }

  async #send(path: string, method: Method, signal: AbortSignal, json: object | undefined): Promise<NodeResponse> {
    const headers = json === undefined ? {} : { 'content-type': 'application/json' }
    try {
      return await readResponse(await this.open(path, headers, signal, method, JSON.stringify(json)))
    } catch (error) {
      if (error instanceof GoKeyDbError) throw error
      const { message, code = '' } = (signal.aborted ? signal.reason : error) as NodeJS.ErrnoException
      const cause = message === '' ? code : message // `message` is empty if all addresses of a host failed
      const command = ['gokeydb', this.#command, 'HOST:PORT', ...this.#flags].join(' ')
      // A peer port accepts the connection, and then responds with libp2p's handshake, or closes it.
      const hint = code.startsWith('HPE_') || code === 'ECONNRESET' ? '; this may be a peer port' : ''
      throw new Error(
        `no node responds at ${this.url} (${cause})${hint}; give the HTTP address of a running node: ${command}`,
        { cause: error }
      )
    }
  }

  /**
   * `GET /v1/members`.
   * @param query with `?verbose`, the node also queries each member for its own status
   * @throws {Error} if there is no response, or the response does not come from a GoKeyDB node
   */
  async members(query: '' | '?verbose' = ''): Promise<readonly Member[]> {
    const { status, body } = await this.request(`/v1/members${query}`)
    if (status !== 200 || !isObject(body) || !Array.isArray(body['members']))
      throw (status === 400 ? parseRejection(body) : undefined) ?? this.unexpectedResponse(status)
    return body['members'] as readonly Member[]
  }

  /** `GET /status`. Its fields are missing if the node responds with an error. @throws {Error} like `request` */
  async status(): Promise<Partial<Status>> {
    const { body } = await this.request('/status')
    return isObject(body) ? body : {}
  }

  /** The checks of `GET /readyz`, whether they pass or not. @throws {Error} like `request` */
  async readinessChecks(timeoutMs = TIMEOUT_MS): Promise<ReadinessReport['checks']> {
    const { body } = await this.request('/readyz?verbose', 'GET', timeoutMs)
    return isObject(body) && Array.isArray(body['checks']) ? (body['checks'] as ReadinessReport['checks']) : []
  }

  /** The error for an unwanted response: the node's reason, if it gives one. */
  errorOf({ status, body }: NodeResponse): Error {
    return parseRejection(body) ?? this.unexpectedResponse(status)
  }

  unexpectedResponse(status: number): Error {
    return new Error(`${this.url} does not respond like a GoKeyDB node (HTTP ${status}); check the address`)
  }
}

export const readResponse = async (response: Incoming): Promise<NodeResponse> => ({
  status: response.status,
  body: parseObject(await text(response.body))
})

export const isLoopback = (url: string): boolean =>
  URL.canParse(url) && isLoopbackHost(new URL(url).hostname.replace(/^\[|\]$/g, ''))

/**
 * Downgrades a loopback URL to HTTP. A node with TLS also serves plain connections there, so nobody has to trust its
 * certificate.
 */
export const plainIfLocal = (url: string): string => (isLoopback(url) ? url.replace(/^https/, 'http') : url)

export function parseRejection(body: unknown): Error | undefined {
  const error = isObject(body) ? body['error'] : undefined
  return isObject(error) && typeof error['message'] === 'string' ? new Error(error['message']) : undefined
}
