import { AccessDenied, isLoopback, NodeClient, plainIfLocal, refusalOf } from './ask-node.js'
import type { NodeAnswer, WithToken } from './ask-node.js'

/** How long a command retries without any answer before it gives up, in ms. Elections and restarts take much less. */
export const PATIENCE_MS = 60_000
/** Milliseconds between two tries. */
const RETRY_EVERY_MS = 500
/**
 * How often the member list is re-read to find other nodes to ask, in ms. The list changes while a cluster grows or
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
 * The addresses at which a command can go on if the node at `givenUrl` fails. The token is sent to them, so this leaves
 * out peers that are not members or are revoked, and loopback addresses that a remote node has reported. A command that
 * began with TLS never goes on without.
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
export interface CommandIo extends WithToken {
  say(line: string): void
  nowMs(): number
  wait(ms: number): Promise<void>
}

/** HTTP client of a long-running command: asks the given node, and other members if that node fails. */
export class ClusterClient {
  readonly #command: string
  readonly #flags: readonly string[]
  readonly #io: CommandIo
  readonly #givenUrl: string
  /** The known nodes; the first is asked next. */
  #urls: string[]
  #nextUpdateMs = -Infinity

  /** `command` and `flags` are passed on to `NodeClient`, which suggests them if no node answers. */
  constructor(url: string, command: string, flags: readonly string[], io: CommandIo) {
    this.#urls = [url]
    this.#givenUrl = url
    this.#command = command
    this.#flags = flags
    this.#io = io
  }

  /**
   * Sends a request, and retries at other nodes until one answers. If an answer is lost, the cluster may receive the
   * same request twice.
   * @throws {Error} after a minute without an answer, or immediately if the node given to the constructor has never
   * answered
   */
  async ask(path: string, method: 'GET' | 'POST' = 'GET'): Promise<NodeAnswer> {
    const untilMs = this.#io.nowMs() + PATIENCE_MS
    let reason: Error | undefined
    for (let tries = 1; ; tries++) {
      const url = this.#urls[0] as string
      const answer = await this.#try(url, path, method)
      if (!(answer instanceof Error)) return answer
      // A node's refusal says more than a failed connection.
      if (reason === undefined || answer.cause === undefined) reason = answer
      if (this.#io.nowMs() > untilMs) throw new Error(`given up after ${PATIENCE_MS / 1000} s: ${reason.message}`)
      if (tries === 1)
        this.#io.say(`${answer.message}; retrying${this.#urls.length > 1 ? ', also at the other nodes' : ''}`)
      this.#urls = [...this.#urls.slice(1), url]
      await this.#io.wait(RETRY_EVERY_MS)
    }
  }

  async #try(url: string, path: string, method: 'GET' | 'POST'): Promise<NodeAnswer | Error> {
    const node = new NodeClient(url, this.#command, this.#flags, this.#io)
    try {
      await this.#updateUrls(node)
      const answer = await node.ask(path, method)
      return TEMPORARY_STATUSES.includes(answer.status)
        ? (refusalOf(answer.body) ?? node.unexpectedAnswer(answer.status))
        : answer
    } catch (error) {
      if (this.#nextUpdateMs === -Infinity) throw error
      // A command on a member's machine needs no token there, but at the other nodes. It waits for its own node to come
      // back.
      const hasPresented =
        this.#io.token !== undefined || (this.#givenUrl.startsWith('https:') && this.#io.certificate !== undefined)
      if (error instanceof AccessDenied && hasPresented) throw error
      return new Error(`${url} no longer answers`, { cause: error })
    }
  }

  /** Reads the member list every `MEMBER_LIST_INTERVAL_MS`, to know which other nodes can be asked. */
  async #updateUrls(node: NodeClient): Promise<void> {
    const nowMs = this.#io.nowMs()
    if (nowMs < this.#nextUpdateMs) return
    const members = await node.members<Member>()
    this.#nextUpdateMs = nowMs + MEMBER_LIST_INTERVAL_MS
    this.#urls = [...new Set([this.#urls[0] as string, ...otherUrls(members, this.#givenUrl)])]
  }
}
