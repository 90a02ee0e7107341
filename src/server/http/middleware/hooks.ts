import type { Caller, ClientUsage, Principal } from '../../access/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import type { NodeApi } from '../../../ports/index.ts'
import type { HeaderName } from '../fast/head.ts'
import type { Header } from '../response/reply.ts'

/** The facts that are known about every request, whether node:http or the faster parser in `fast/` has read it. */
export interface RequestInfo {
  /** The HTTP method. Empty if the request was malformed. */
  readonly method: string
  /** The route's path, which reveals no keys: it lacks the query, and has `{key}` in place of a key. */
  readonly path: string
  /** The client's IP address. Undefined if the client has disconnected. */
  readonly clientAddress: string | undefined
  /** The client's identity and permissions. `ANONYMOUS` until the request is admitted. */
  readonly principal: Principal
  /** If the request is an administrative action: its description for the audit log. Otherwise undefined. */
  act: string | undefined
}

/** A request that has just arrived, before any work is done for it. */
export interface ArrivingRequest extends RequestInfo {
  readonly caller: Caller
  /** Whether a proxy has passed the request on, as far as its headers say. */
  readonly isForwarded: boolean
  principal: Principal
  /** The node's API, restricted to the permissions of `principal`. */
  api: NodeApi
  /** The usage record of the client whose limits the request counts against. It is set by `countAgainstLimits`. */
  readonly client: ClientUsage
  /** Charges the connection to the client's connection limit and, if `hasRate`, the request to its rate limit. */
  countAgainstLimits(hasRate: boolean): KvErrorDetail | undefined
  /**
   * The value of a header, as node:http gives it, or undefined if the request does not have the header. To read a
   * header that is not a `HeaderName`, add it to `meanings` in `src/server/http/fast/head.ts`.
   */
  header(name: HeaderName): string | undefined
  /** Adds a header to the response, even if it is an error. */
  addHeader(name: string, value: Header): void
}

/** A request whose response is decided. */
export interface CompletedRequest extends RequestInfo {
  /**
   * The client that the request was charged to. It is the anonymous client if the request was unauthenticated, or its
   * route needs no token.
   */
  readonly client: ClientUsage
  /** The HTTP status of the response, or 499 if the client disconnected before the response. */
  readonly status: number
  /** `done` on success, the error code on failure, or `abandoned` if the request got no response from a route. */
  readonly outcome: string
  /** How many bytes of the request's body have been read. */
  readonly bodyBytes: number
  readonly responseBytes: number
  /** Milliseconds from the request to its response. */
  readonly durationMs: number
}

/** Code that runs for every request (`../DESIGN.md`, "To add middleware"). */
export interface Middleware {
  /**
   * Called before any work is done for a request. Returns the error if the request is rejected, otherwise undefined.
   * `onRequest` of later middleware is not called for a rejected request.
   */
  onRequest?(request: ArrivingRequest): KvErrorDetail | undefined
  /**
   * Called exactly once for each request when its response is decided, even if the request was rejected or malformed.
   */
  onResponse?(request: CompletedRequest): void
}

export class MiddlewareChain {
  readonly #onRequest: ReadonlyArray<Required<Pick<Middleware, 'onRequest'>>>
  readonly #onResponse: ReadonlyArray<Required<Pick<Middleware, 'onResponse'>>>

  constructor(middleware: readonly Middleware[]) {
    this.#onRequest = middleware.filter((each): each is Required<Middleware> => each.onRequest !== undefined)
    this.#onResponse = middleware.filter((each): each is Required<Middleware> => each.onResponse !== undefined)
  }

  checkRequest(request: ArrivingRequest): KvErrorDetail | undefined {
    for (const each of this.#onRequest) {
      const detail = each.onRequest(request)
      if (detail !== undefined) return detail
    }
    return undefined
  }

  notifyResponse(request: CompletedRequest): void {
    for (const each of this.#onResponse) each.onResponse(request)
  }
}
