import { text } from 'node:stream/consumers'
import { GoKeyDbError } from '../../client/database/index.ts'
import { NodePool, parseError, parseObject, unexpectedResponse } from '../../client/http/index.ts'
import { plainIfLocal, parseRejection } from './node-client.ts'
import type { NodeResponse, NodeClient } from './node-client.ts'

/** How long a command retries without any response before it fails, in ms. Elections and restarts take much less. */
export const WAIT_TIMEOUT_MS = 60_000
/** The pause between two attempts of a request, in ms. */
const RETRY_EVERY_MS = 500
const ATTEMPT_MS = 8000
/**
 * HTTP statuses of temporary errors, after which a retry may succeed: another cluster (421), overloaded (429), no quorum
 * or not ready (503), timeout (504).
 */
const TEMPORARY_STATUSES: readonly number[] = [421, 429, 503, 504]

/**
 * The URL for failing over to the member at `url`. A loopback URL is downgraded to HTTP, unless the command's original
 * URL (`givenUrl`) uses TLS.
 */
export const failoverUrl = (url: string, givenUrl: string): string =>
  givenUrl.startsWith('https:') ? url : plainIfLocal(url)

/** The output and clock of a long-running command. They are injected so that tests do not have to wait in real time. */
export interface CommandIo {
  say(line: string): void
  nowMs(): number
  wait(ms: number): Promise<void>
}

/** HTTP client of a long-running command. Starts at the given node, and fails over to other members. */
export class ClusterClient {
  readonly #given: NodeClient
  readonly #nodes: NodePool
  readonly #io: CommandIo
  /**
   * The HTTP statuses that are retried if they come from a failover node, that is, not from the node given to the
   * constructor.
   */
  readonly #retriedStatuses: readonly number[]

  constructor(given: NodeClient, io: CommandIo) {
    const { url, cluster } = given
    const { token, certificate } = given.credentials
    const rewriteUrl = (learned: string): string => failoverUrl(learned, url)
    this.#given = given
    this.#nodes = new NodePool({ ...given.credentials, urls: [url], cluster, discover: true, rewriteUrl })
    this.#io = io
    // Without credentials, only a node on this machine accepts the command. So if the client fails over to another node
    // and gets 401 or 403, it keeps retrying until the local node is back.
    const hasCredentials = token !== undefined || (url.startsWith('https:') && certificate !== undefined)
    this.#retriedStatuses = hasCredentials ? TEMPORARY_STATUSES : [...TEMPORARY_STATUSES, 401, 403]
  }

  /**
   * Sends a request, and retries at other nodes until one responds. If a response is lost, the cluster may receive the
   * same request twice.
   * @throws {Error} after a minute without a response, or immediately if the node given to the constructor has never
   * responded
   */
  async request(path: string, method: 'GET' | 'POST' = 'GET'): Promise<NodeResponse> {
    const nodes = this.#nodes
    if (!nodes.hasResponded) {
      await this.#given.members() // fails at once, with advice, if the address or the token is wrong
      await nodes.members({})
    }
    const untilMs = this.#io.nowMs() + WAIT_TIMEOUT_MS
    for (let reason: string | undefined; ; await this.#io.wait(RETRY_EVERY_MS)) {
      const node = nodes.current
      try {
        const exchange = await nodes.open(node, { method, path, effect: 'repeatable', deadlineMs: 'none' }, ATTEMPT_MS)
        const [status, body] = [exchange.status, parseObject(await text(exchange.chunks()))]
        if ((node.url === this.#given.url ? TEMPORARY_STATUSES : this.#retriedStatuses).includes(status))
          throw parseError(body) ?? unexpectedResponse(`HTTP ${status} from ${node.url}`, 'unknown')
        nodes.recordSuccess(node)
        return { status, body }
      } catch (error) {
        if (!(error instanceof GoKeyDbError)) throw error
        nodes.recordFailure(node, error)
        if (reason === undefined)
          this.#io.say(`${error.message}; retrying${nodes.count > 1 ? ', also at the other nodes' : ''}`)
        // Remember the most informative error: one that a node returned says more than a connection failure.
        if (reason === undefined || error.code !== 'unreachable') reason = error.message
        if (this.#io.nowMs() > untilMs)
          throw new Error(`timed out after ${WAIT_TIMEOUT_MS / 1000} s: ${reason}`, { cause: error })
      }
    }
  }
}

/** The error for an unwanted response from any node: its reason, if it gives one. */
export const responseError = ({ status, body }: NodeResponse): Error =>
  parseRejection(body) ?? unexpectedResponse(`HTTP ${status}`, 'unknown')
