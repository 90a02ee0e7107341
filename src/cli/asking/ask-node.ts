import { request as httpRequest } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { parseObject, tlsProblemOf } from '../../client/http/index.js'
import type { ClientCertificate } from '../../client/http/index.js'
import { isLoopbackHost } from '../../net/sockets/index.js'

/** Milliseconds to wait for one answer of a node. */
const TIMEOUT_MS = 10_000

/** What a node answered; `body` is undefined if the answer is not a JSON object. */
export interface NodeAnswer {
  readonly status: number
  readonly body: unknown
}

export interface WithToken {
  /** Gives what each request presents. Undefined if the command was given no token. */
  readonly token?: (() => string) | undefined
  readonly certificate?: ClientCertificate | undefined
}

/** The node has refused the client for who it is. Asking again, or asking another node, does not help. */
export class AccessDenied extends Error {
  override readonly name = 'AccessDenied'
}

/** HTTP client for one running node. */
export class NodeClient {
  readonly url: string
  readonly #command: string
  readonly #flags: readonly string[]
  readonly #presented: WithToken

  /**
   * @param url `http://HOST:PORT` or `https://HOST:PORT`
   * @param command the command's name. If the node does not answer, the error message suggests running this command
   * with another address
   * @param flags flags to include in that suggestion, so that the command has the same effect at the other address
   */
  constructor(url: string, command: string, flags: readonly string[], presented: WithToken) {
    this.#presented = presented
    this.url = url
    this.#command = command
    this.#flags = flags
  }

  /**
   * @param timeoutMs how long to wait for the answer
   * @throws {Error} if there is no answer, and {AccessDenied}; the message says what to do
   */
  async ask(
    path: string,
    method: 'GET' | 'POST' | 'DELETE' = 'GET',
    timeoutMs = TIMEOUT_MS,
    json?: object
  ): Promise<NodeAnswer> {
    const answer = await this.#send(path, method, AbortSignal.timeout(timeoutMs), json)
    const denial = answer.status === 401 || answer.status === 403 ? refusalOf(answer.body) : undefined
    if (denial !== undefined) throw new AccessDenied(`${this.url}: ${denial.message}`)
    return answer
  }

  /** Like `ask`, with a body. */
  post(path: string, json: object): Promise<NodeAnswer> {
    return this.ask(path, 'POST', TIMEOUT_MS, json)
  }

  /**
   * Sends a request, and leaves the answer unread. Rejects with the system's error. Not with `fetch`, which cannot
   * present a certificate.
   */
  open(
    path: string,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
    method = 'GET',
    body?: string
  ): Promise<IncomingMessage> {
    const { token, certificate } = this.#presented
    const all = { ...(token === undefined ? {} : { authorization: `Bearer ${token()}` }), ...headers }
    const request = this.url.startsWith('https:') ? httpsRequest : httpRequest
    return new Promise((resolve, reject) => {
      request(`${this.url}${path}`, { method, headers: all, signal, agent: false, ...certificate }, resolve)
        .on('error', reject)
        .end(body)
    })
  }

  async #send(path: string, method: string, signal: AbortSignal, json: object | undefined): Promise<NodeAnswer> {
    try {
      return await answerOf(
        await this.open(
          path,
          json === undefined ? {} : { 'content-type': 'application/json' },
          signal,
          method,
          JSON.stringify(json)
        )
      )
    } catch (error) {
      const tlsProblem = tlsProblemOf(this.url, error)
      if (tlsProblem !== undefined) throw new Error(tlsProblem, { cause: error })
      const { message, code = '' } = (signal.aborted ? signal.reason : error) as NodeJS.ErrnoException
      const cause = message === '' ? code : message // there is no message if each of a name's addresses has failed
      const command = ['gokeydb', this.#command, 'HOST:PORT', ...this.#flags].join(' ')
      throw new Error(
        `no node answers at ${this.url} (${cause}); give the HTTP address of a running node: ${command}`,
        { cause: error }
      )
    }
  }

  /**
   * `GET /v1/members`.
   * @param query with `?verbose`, the node also asks each member for its own status
   * @throws {Error} if there is no answer, or the answer does not come from a GoKeyDB node
   */
  async members<Member>(query: '' | '?verbose' = ''): Promise<readonly Member[]> {
    const { status, body } = await this.ask(`/v1/members${query}`)
    if (status !== 200 || !isObject(body) || !Array.isArray(body['members']))
      throw (status === 400 ? refusalOf(body) : undefined) ?? this.unexpectedAnswer(status)
    return body['members'] as readonly Member[]
  }

  /** The error for an answer that does not come from a GoKeyDB node. */
  unexpectedAnswer(status: number): Error {
    return new Error(`${this.url} does not answer like a GoKeyDB node (HTTP ${status}); check the address`)
  }
}

export const answerOf = async (response: IncomingMessage): Promise<NodeAnswer> => ({
  status: response.statusCode ?? 0,
  body: parseObject(await text(response))
})

export const isLoopback = (url: string): boolean =>
  URL.canParse(url) && isLoopbackHost(new URL(url).hostname.replace(/^\[|\]$/g, ''))

/**
 * A node with TLS also serves plain connections on the loopback address, for which nobody has to trust its certificate.
 */
export const plainIfLocal = (url: string): string => (isLoopback(url) ? url.replace(/^https/, 'http') : url)

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

/**
 * Returns an error with the reason that a node gave for refusing a request, or undefined if the answer gives no reason.
 */
export function refusalOf(body: unknown): Error | undefined {
  const error = isObject(body) ? body['error'] : undefined
  return isObject(error) && typeof error['message'] === 'string' ? new Error(error['message']) : undefined
}
