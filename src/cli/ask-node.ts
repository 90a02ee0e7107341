import { tlsProblemOf } from '../client/index.js'
import { isLoopbackHost } from '../sockets/index.js'

/** Milliseconds to wait for one answer of a node. */
const TIMEOUT_MS = 10_000

/** What a node answered; `body` is undefined if the answer is not JSON. */
export interface NodeAnswer {
  readonly status: number
  readonly body: unknown
}

export interface WithToken {
  /** Gives what each request presents. Undefined if the command was given no token. */
  readonly token?: (() => string) | undefined
}

/** The node has refused the client for who it is. Asking again, or asking another node, does not help. */
export class AccessDenied extends Error {
  override readonly name = 'AccessDenied'
}

/** HTTP client for one running node. */
export class NodeClient {
  readonly #url: string
  readonly #command: string
  readonly #flags: readonly string[]
  readonly #token: WithToken['token']

  /**
   * @param url `http://HOST:PORT` or `https://HOST:PORT`
   * @param command the command's name. If the node does not answer, the error message suggests running this command with another address
   * @param flags flags to include in that suggestion, so that the command has the same effect at the other address
   */
  constructor (url: string, command: string, flags: readonly string[], token: WithToken['token']) {
    this.#token = token
    this.#url = url
    this.#command = command
    this.#flags = flags
  }

  /**
   * @param timeoutMs how long to wait for the answer
   * @throws {Error} if there is no answer, and {AccessDenied}; the message says what to do
   */
  async ask (path: string, method: 'GET' | 'POST' | 'DELETE' = 'GET', timeoutMs = TIMEOUT_MS, json?: object): Promise<NodeAnswer> {
    const answer = await this.#send(path, { method, signal: AbortSignal.timeout(timeoutMs), body: json === undefined ? null : JSON.stringify(json) })
    const denial = answer.status === 401 || answer.status === 403 ? refusalOf(answer.body) : undefined
    if (denial !== undefined) throw new AccessDenied(`${this.#url}: ${denial.message}`)
    return answer
  }

  /** Like `ask`, with a body. */
  post (path: string, json: object): Promise<NodeAnswer> {
    return this.ask(path, 'POST', TIMEOUT_MS, json)
  }

  async #send (path: string, request: RequestInit): Promise<NodeAnswer> {
    try {
      const response = await fetch(`${this.#url}${path}`, { ...request, headers: this.#token === undefined ? {} : { authorization: `Bearer ${this.#token()}` } })
      return { status: response.status, body: await response.json().catch(() => undefined) }
    } catch (error) {
      const tlsProblem = error instanceof Error ? tlsProblemOf(this.#url, error.cause) : undefined
      if (tlsProblem !== undefined) throw new Error(tlsProblem, { cause: error })
      const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error)
      const command = ['gokeydb', this.#command, 'HOST:PORT', ...this.#flags].join(' ')
      throw new Error(`no node answers at ${this.#url} (${cause}); give the HTTP address of a running node: ${command}`, { cause: error })
    }
  }

  /**
   * `GET /v1/members`.
   * @param query with `?verbose`, the node also asks each member for its own status
   * @throws {Error} if there is no answer, or the answer does not come from a GoKeyDB node
   */
  async members<Member> (query: '' | '?verbose' = ''): Promise<readonly Member[]> {
    const { status, body } = await this.ask(`/v1/members${query}`)
    if (status !== 200 || !isObject(body) || !Array.isArray(body['members'])) throw (status === 400 ? refusalOf(body) : undefined) ?? this.unexpectedAnswer(status)
    return body['members'] as readonly Member[]
  }

  /** The error for an answer that does not come from a GoKeyDB node. */
  unexpectedAnswer (status: number): Error {
    return new Error(`${this.#url} does not answer like a GoKeyDB node (HTTP ${status}); check the address`)
  }
}

export const isLoopback = (url: string): boolean => URL.canParse(url) && isLoopbackHost(new URL(url).hostname.replace(/^\[|\]$/g, ''))

/** A node with TLS also serves plain connections on the loopback address, for which nobody has to trust its certificate. */
export const plainIfLocal = (url: string): string => isLoopback(url) ? url.replace(/^https/, 'http') : url

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> => typeof value === 'object' && value !== null

/** Returns an error with the reason that a node gave for refusing a request, or undefined if the answer gives no reason. */
export function refusalOf (body: unknown): Error | undefined {
  const error = isObject(body) ? body['error'] : undefined
  return isObject(error) && typeof error['message'] === 'string' ? new Error(error['message']) : undefined
}
