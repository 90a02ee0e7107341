import { text } from 'node:stream/consumers'
import { parseError, isObject, parseObject, moduleSender } from '../../client/http/index.ts'
import type { WriteOutcome } from './history-verifier.ts'

/**
 * The deadline that each request passes to the node, in ms. It is short, so that the check sees a node without a quorum
 * reject requests.
 */
const DEADLINE_MS = 2000
/**
 * How long the client waits for a response before it gives up on a request, in ms. So if a frozen node is resumed, the
 * client still accepts its responses to the requests of the last `SILENCE_MS`.
 */
const SILENCE_MS = 3000

/** The result of a read: undefined if there was no response, and `{ value: undefined }` if the key does not exist. */
export type Found = { readonly value: string | undefined } | undefined

/** The client of the lab's consistency check. Tests replace it with a fake. */
export type ClusterClient = Pick<HttpClusterClient, keyof HttpClusterClient>

export interface NodeEndpoint {
  readonly url: string
  readonly token: string
}

type Reply = { readonly status: number; readonly body: string } | 'unsent' | 'unresponsive'

/**
 * Each request goes to one node, and its promise never rejects. The library's retries and failover would hide the
 * responses that have to be verified.
 */
export class HttpClusterClient {
  readonly #endpointOf: (node: string) => Promise<NodeEndpoint | undefined>
  /**
   * Skips certificate verification: the peer is our own child process on this machine, and its certificate need not
   * name the local address.
   */
  readonly #sender = moduleSender({ rejectUnauthorized: false })
  #isClosed = false

  /** @param endpointOf resolves to undefined if the node is unavailable; must not reject */
  constructor(endpointOf: (node: string) => Promise<NodeEndpoint | undefined>) {
    this.#endpointOf = endpointOf
  }

  async set(node: string, { key, value, ttlMs }: { key: string; value: string; ttlMs: number }): Promise<WriteOutcome> {
    const reply = await this.#request(node, 'POST', `/set?ttl=${ttlMs / 1000}&`, { key, value })
    if (typeof reply === 'string') return reply === 'unsent' ? 'rejected' : 'unknown'
    if (reply.status === 200) return 'acknowledged'
    return parseError(parseObject(reply.body))?.outcome === 'unchanged' ? 'rejected' : 'unknown'
  }

  async get(node: string, key: string): Promise<Found> {
    const reply = await this.#request(node, 'GET', `/v1/kv?key=${encodeURIComponent(key)}&`)
    if (typeof reply === 'string') return undefined
    if (reply.status === 200) return { value: reply.body }
    return parseError(parseObject(reply.body))?.code === 'key_missing' ? { value: undefined } : undefined
  }

  /** Reads up to 128 keys through one node. */
  async getMany(node: string, keys: readonly string[]): Promise<readonly Found[]> {
    const reply = await this.#batch(node, 'get', keys)
    const results = typeof reply === 'string' ? undefined : parseObject(reply.body)?.['results']
    return keys.map((_key, index) => {
      const result: unknown = Array.isArray(results) ? results[index] : undefined
      const { value, missing } = isObject(result) ? result : {}
      if (typeof value === 'string') return { value }
      return missing === true ? { value: undefined } : undefined
    })
  }

  async deleteMany(node: string, keys: readonly string[]): Promise<void> {
    await this.#batch(node, 'delete', keys)
  }

  /** Resolves to whether all keys with the prefix are gone. */
  async deletePrefix(node: string, prefix: string): Promise<boolean> {
    const reply = await this.#request(node, 'DELETE', `/v1/kv?prefix=${encodeURIComponent(prefix)}&`)
    return typeof reply !== 'string' && reply.status === 200
  }

  close(): void {
    this.#isClosed = true
    this.#sender.close()
  }

  #batch(node: string, op: 'get' | 'delete', keys: readonly string[]): Promise<Reply> {
    return this.#request(node, 'POST', '/v1/batch?', { atomic: false, operations: keys.map((key) => ({ op, key })) })
  }

  /**
   * Sends one HTTP request to a node.
   * @param path must end with `?` or `&`, because a query parameter is appended to it
   */
  async #request(node: string, method: 'GET' | 'POST' | 'DELETE', path: string, json?: object): Promise<Reply> {
    const endpoint = await this.#endpointOf(node)
    if (endpoint === undefined || this.#isClosed) return 'unsent'
    const request = {
      method,
      path: `${path}timeout=${DEADLINE_MS}`,
      headers: { authorization: `Bearer ${endpoint.token}`, ...(json && { 'content-type': 'application/json' }) },
      body: json && JSON.stringify(json)
    }
    try {
      const { status, body } = await this.#sender.send(endpoint.url, request, AbortSignal.timeout(SILENCE_MS))
      return { status, body: await text(body) }
    } catch (error) {
      return isObject(error) && error['outcome'] === 'unchanged' ? 'unsent' : 'unresponsive'
    }
  }
}
