import { AccessDeniedError, isLoopback, NodeClient, plainIfLocal, parseRejection } from './node-client.js'
import type { NodeResponse, ClientCredentials } from './node-client.js'

/** How long a command retries without any response before it fails, in ms. Elections and restarts take much less. */
export const WAIT_TIMEOUT_MS = 60_000
/** Milliseconds between two tries. */
const RETRY_EVERY_MS = 500
/**
 * How often the member list is re-read to find failover targets, in ms. The list changes while a cluster grows or
 * shrinks.
 */
const MEMBER_LIST_INTERVAL_MS = 10_000
/**
 * HTTP statuses of temporary errors, after which a retry may succeed: overloaded (429), no quorum or not ready (503),
 * timeout (504).
 */
const TEMPORARY_STATUSES: readonly number[] = [429, 503, 504]

interface Member {
  readonly http: string
  readonly health: string
  /** Null for a peer that the cluster has not admitted. */
  readonly memberId?: number | null
  readonly revoked?: boolean
}

/**
 * The addresses to which a command can fail over if the node at `givenUrl` fails. The token is sent to them, so this
 * leaves out peers that are not members or are revoked, and loopback addresses that a remote node has reported. A
 * command that began with TLS never falls back to plaintext.
 */
export function otherUrls(members: readonly Member[], givenUrl: string): string[] {
  const urls = members
    .filter(
      ({ http, health, memberId, revoked }) => http !== '' && health !== 'left' && memberId !== null && revoked !== true
    )
    .map(({ http }) => http)
  const near = urls.filter((url) => isLoopback(givenUrl) || !isLoopback(url))
  return givenUrl.startsWith('https:') ? near.filter((url) => url.startsWith('https:')) : near.map(plainIfLocal)
}

/** The output and clock of a long-running command. They are injected so that tests do not have to wait in real time. */
export interface CommandIo extends ClientCredentials {
  say(line: string): void
  nowMs(): number
  wait(ms: number): Promise<void>
}

/** HTTP client of a long-running command. Starts at the given node, and fails over to other members. */
export class ClusterClient {
  readonly #command: string
  readonly #flags: readonly string[]
  readonly #io: CommandIo
  readonly #givenUrl: string
  /** The known nodes; the first gets the next request. */
  #urls: string[]
  #nextUpdateMs = -Infinity

  /** `command` and `flags` are passed on to `NodeClient`, which suggests them if no node responds. */
  constructor(url: string, command: string, flags: readonly string[], io: CommandIo) {
    this.#urls = [url]
    this.#givenUrl = url
    this.#command = command
    this.#flags = flags
    this.#io = io
  }

  /**
   * Sends a request, and retries at other nodes until one responds. If a response is lost, the cluster may receive the
   * same request twice.
   * @throws {Error} after a minute without a response, or immediately if the node given to the constructor has never
   * responded
   */
  async request(path: string, method: 'GET' | 'POST' = 'GET'): Promise<NodeResponse> {
    const untilMs = this.#io.nowMs() + WAIT_TIMEOUT_MS
    let reason: Error | undefined
    for (let tries = 1; ; tries++) {
      const url = this.#urls[0] as string
      const response = await this.#try(url, path, method)
      if (!(response instanceof Error)) return response
      // A node's error is more informative than a connection failure.
      if (reason === undefined || response.cause === undefined) reason = response
      if (this.#io.nowMs() > untilMs) throw new Error(`timed out after ${WAIT_TIMEOUT_MS / 1000} s: ${reason.message}`)
      if (tries === 1)
        this.#io.say(`${response.message}; retrying${this.#urls.length > 1 ? ', also at the other nodes' : ''}`)
      this.#urls = [...this.#urls.slice(1), url]
      await this.#io.wait(RETRY_EVERY_MS)
    }
  }

  async #try(url: string, path: string, method: 'GET' | 'POST'): Promise<NodeResponse | Error> {
    const node = new NodeClient(url, this.#command, this.#flags, this.#io)
    try {
      await this.#updateUrls(node)
      const response = await node.request(path, method)
      return TEMPORARY_STATUSES.includes(response.status)
        ? (parseRejection(response.body) ?? node.unexpectedResponse(response.status))
        : response
    } catch (error) {
      if (this.#nextUpdateMs === -Infinity) throw error
      // "Access denied" is final only if the command has credentials. Without them, only the node on its own machine
      // accepts it, so it waits for that node to return.
      const hasCredentials =
        this.#io.token !== undefined || (this.#givenUrl.startsWith('https:') && this.#io.certificate !== undefined)
      if (error instanceof AccessDeniedError && hasCredentials) throw error
      return new Error(`${url} no longer responds`, { cause: error })
    }
  }

  /** Reads the member list every `MEMBER_LIST_INTERVAL_MS`, to know the failover targets. */
  async #updateUrls(node: NodeClient): Promise<void> {
    const nowMs = this.#io.nowMs()
    if (nowMs < this.#nextUpdateMs) return
    const members = await node.members<Member>()
    this.#nextUpdateMs = nowMs + MEMBER_LIST_INTERVAL_MS
    this.#urls = [...new Set([this.#urls[0] as string, ...otherUrls(members, this.#givenUrl)])]
  }
}
