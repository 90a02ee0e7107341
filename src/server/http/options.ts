import type { Socket } from 'node:net'
import { assert } from '../../base/index.ts'
import type { PeerId } from '../../base/index.ts'
import type { LabRelay } from '../../tools/lab/index.ts'
import type { AdapterStats } from '../metrics/index.ts'
import { TUNING } from '../../ports/index.ts'
import type { TlsGate } from '../../net/sockets/index.ts'

/** The limits and timeouts of the HTTP front end. */
const DEFAULTS = {
  /**
   * Maximum number of open connections. For each new connection above the limit, an anonymous or idle one is closed. If
   * there is none, the limit may be exceeded by an eighth, for health checks and for clients with few connections.
   * Beyond that, new connections are closed immediately. Default 4096, but at most two fifths of the process's file
   * descriptor limit. A higher value allows more idle clients (about 20 KiB each); a lower one needs fewer descriptors.
   */
  connectionsMax: 4096,
  /**
   * Total bytes of the request bodies in memory. Each body counts until its request has its response. Above the limit,
   * requests get 429. Default 64 MiB. A higher value allows more large writes at the same time; a lower one needs less
   * memory. While bodies arrive, they can take up to three times this limit.
   */
  bodiesBytesMax: 64 * 1024 * 1024,
  /**
   * The limit on the total bytes of large responses (16 KiB or more) that clients have not read yet. Above it, requests
   * get 429. Default 64 MiB. A higher value allows more slow readers; a lower one needs less memory. A single response
   * may exceed the limit if no other is buffered, because one watch event can be 42 MiB of JSON. An additional 25 % may
   * be used to cache the JSON of repeated listings.
   */
  responsesBytesMax: 64 * 1024 * 1024,
  /**
   * Milliseconds that a client may take to read a large response. After that, its connection is closed. The connection
   * is also closed if the client reads none of its pending responses for twice this time. Default 30 000: to read 8 MiB
   * in that time, a client needs 2.3 Mbit/s.
   */
  responseTimeoutMs: 30_000,
  /**
   * Milliseconds within which a request's headers must arrive; otherwise it gets 408. Default 10 000. Lowering cuts off
   * slow clients earlier.
   */
  headersTimeoutMs: 10_000,
  /**
   * Milliseconds within which a whole request must arrive; otherwise it gets 408. Default 30 000. A body of 8 MiB
   * needs 2.3 Mbit/s to arrive in time.
   */
  requestTimeoutMs: 30_000,
  /**
   * Milliseconds that a connection may be idle between requests. Default 10 minutes. A lower value keeps fewer
   * descriptors open. But it also makes a race more likely: a request fails if it is sent just as the server closes the
   * idle connection. The HTTP agent of Node.js is exposed to this race: without a `timeout`, it ignores `Keep-Alive`.
   */
  keepAliveTimeoutMs: 600_000,
  /**
   * Milliseconds between checks of the HTTP timeouts, which may fire this much late. Default 5000: node:http's 30 s is
   * too coarse, but each check wakes an idle process. Also the interval of the SSE keep-alive comments sent to
   * subscriptions, to streams of many watches, and to watches that are loading their initial state.
   */
  checkIntervalMs: 5000,
  /**
   * Maximum bytes of a request line with its headers; larger ones get 431. Default 16 KiB, which is enough for a key of
   * 1024 bytes with every byte percent-encoded, plus 13 KiB of headers.
   */
  headersBytesMax: 16 * 1024,
  /**
   * After a request is rejected, its connection is closed once the client has sent nothing for this many milliseconds.
   * Default 1000. Until then, input is read and discarded. A body that keeps arriving is cut off after
   * `requestTimeoutMs`. Without the delay, the connection would be reset, and the client would often lose the response
   * (RFC 9112 section 9.6).
   */
  lingerMs: 1000,
  /**
   * The timeout in milliseconds of a request without `?timeout=`. Default 5000. With a higher value, more requests
   * survive a failover; with a lower one, clients get 503 and 504 earlier.
   */
  timeoutMsDefault: TUNING.timeoutMsDefault.default as number
}

export const httpOptionsDefault: HttpOptions = DEFAULTS

export interface HttpOptions extends Readonly<typeof DEFAULTS> {
  /**
   * Total bytes of the large request bodies that may be in progress at once. Further large bodies wait unread
   * (`BodyQueue`). Set only on nodes with a memory limit, and lower than `bodiesBytesMax` to leave room for small
   * bodies.
   */
  readonly queuedBodiesBytesMax?: number
  /**
   * Returns the node's estimate of the cluster's time, as Unix time in ms. Without this option, a long-polling read
   * learns that its key has expired only when its watch reports it.
   */
  readonly timeMs?: () => number
  /** The node's peer id, by which other nodes find its streams of watches. */
  readonly peer?: PeerId
  /** Set if clients on other machines have to use TLS (`network.tls`). */
  readonly tls?: TlsGate | undefined
  /** The statistics of the disk, the transport and the Redis port, for `/metrics`. */
  readonly adapterStats?: () => AdapterStats
  /**
   * Creates an invite with a new key, with which a node can join the cluster. Without this option, the server issues no
   * invites.
   */
  readonly newInvite?: () => NewInvite
  /** The response to `GET /v1/directory`, or undefined if the client is not local. Unset if the node has no directory. */
  readonly offerDirectory?:
    | ((socket: Socket, challenge: string, machine: string) => { directory: string; signature: string } | undefined)
    | undefined
  /**
   * Relays fault lab requests to `gokeydb local`. Set whenever this process has an IPC channel, even if its parent is
   * another program.
   */
  readonly lab?: Pick<LabRelay, 'isAvailable' | 'call'> | undefined
}

/** A newly created invite, with which a node can join the cluster. Its `key` is not registered with the cluster yet. */
export interface NewInvite {
  readonly key: PeerId
  /**
   * Returns the invite as the text that the joining node is given. Call it only once `key` is in this node's cluster
   * map. Returns undefined if this node knows no address of any member.
   */
  readonly text: (expiresAtMs: number) => string | undefined
}

/** Asserts that the options fit together. The caller has checked the configuration, so a violation is a bug. */
export function assertHttpOptions(options: HttpOptions): void {
  for (const [name, value] of Object.entries(options)) {
    if (typeof value !== 'number') continue
    assert(Number.isSafeInteger(value) && value > 0, `http option ${name} must be a positive integer, got ${value}`)
  }
  assert(
    options.headersTimeoutMs <= options.requestTimeoutMs,
    'headersTimeoutMs must not exceed requestTimeoutMs, which includes the headers'
  )
  assert(
    options.checkIntervalMs <= options.headersTimeoutMs,
    'checkIntervalMs must not exceed headersTimeoutMs, or that timeout fires too late'
  )
}
