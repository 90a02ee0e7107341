import { authError, token } from './session.ts'

/** An error from the node's API. Without a response, `status` is 0 and `code` is `unreachable`. */
export class ApiError extends Error {
  readonly status: number
  readonly code: string
  /** All fields of the response and of its `error` object, such as `outcome`. */
  readonly detail: Readonly<Record<string, unknown>>

  constructor(status: number, code: string, message: string, detail: Readonly<Record<string, unknown>> = {}) {
    super(message)
    this.status = status
    this.code = code
    this.detail = detail
  }
}

export interface RequestOptions {
  /** The default is `GET`. */
  readonly method?: string
  /** Parameters that are undefined are left out. */
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: BodyInit
  /** A body to be sent as JSON. */
  readonly json?: unknown
  readonly signal?: AbortSignal
  /** How long the node may work on the request, if that is longer than its default timeout. */
  readonly waitMs?: number
  /** Marks a read-only `POST`, so that its error does not warn of an unknown outcome. */
  readonly isRead?: boolean
  /** The labels that a form has for the request's fields. An error then names the label. */
  readonly labels?: Readonly<Record<string, string>>
}

/**
 * The timeout for response headers, because a frozen node accepts connections and never responds. Longer than the
 * node's own default timeout.
 */
const HEAD_WITHIN_MS = 20_000

/** The cluster of the first response. A node of another one that takes over the address rejects this tab's requests. */
let clusterId: string | null = null

/**
 * Sends a request with the token. `path` is such as `/v1/members`, and is resolved against the page's address, which
 * may have a proxy's prefix.
 * @returns the response if its status is 2xx
 * @throws {ApiError} otherwise, also if `signal` has aborted
 */
export async function request(path: string, options: RequestOptions = {}): Promise<Response> {
  const { method = 'GET', query = {}, headers, body, json, signal, waitMs = 0, isRead = false } = options
  const parameters = Object.entries(query)
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${encodeURIComponent(value)}`))
    .join('&')
  const secret = token.value
  const abort = new AbortController()
  const timer = setTimeout(() => {
    abort.abort()
  }, waitMs + HEAD_WITHIN_MS)
  let response: Response
  try {
    response = await fetch(`.${path}${parameters === '' ? '' : path.includes('?') ? '&' : '?'}${parameters}`, {
      method,
      headers: {
        'X-Cluster-Id': clusterId ?? '*',
        ...(secret !== undefined && { Authorization: `Bearer ${secret}` }),
        ...(json !== undefined && { 'Content-Type': 'application/json' }),
        ...headers
      },
      body: json === undefined ? (body ?? null) : JSON.stringify(json),
      signal: signal === undefined ? abort.signal : AbortSignal.any([signal, abort.signal]),
      cache: 'no-store' // otherwise the browser makes a request wait for another one to the same address
    })
  } catch {
    throw unreachable(isRead ? 'GET' : method)
  } finally {
    clearTimeout(timer)
  }
  clusterId ??= response.headers.get('X-Cluster-Id')
  if (response.ok) return response
  const error = await parseError(response, options.labels)
  if (error.status === 401 && secret === token.value && headers?.['Authorization'] === undefined)
    authError.set(error.message)
  throw error
}

/** Like `request`, and parses the response as JSON. */
export async function requestJson<Body>(path: string, options: RequestOptions = {}): Promise<Body> {
  const response = await request(path, { ...options, headers: { Accept: 'application/json', ...options.headers } })
  try {
    return (await response.json()) as Body
  } catch {
    throw unreachable(options.isRead === true ? 'GET' : (options.method ?? 'GET'))
  }
}

export const unreachable = (method: string): ApiError =>
  method === 'GET' || method === 'HEAD'
    ? new ApiError(0, 'unreachable', 'This node does not respond.', { outcome: 'unchanged' })
    : new ApiError(0, 'unreachable', 'This node did not respond, so it is not known whether the change was made.', {
        outcome: 'unknown'
      })

async function parseError(response: Response, labels: RequestOptions['labels']): Promise<ApiError> {
  const body = (await response.json().catch(() => undefined)) as { error?: Record<string, unknown> } | undefined
  const { code, message } = body?.error ?? {}
  if (typeof code === 'string' && typeof message === 'string') {
    const labelled = message.replace(/^(\w+)\S*(?=: )/, (field, name: string) => labels?.[name] ?? field)
    return new ApiError(response.status, code, labelled, { ...body, ...body?.error })
  }
  return new ApiError(
    response.status,
    'unexpected',
    `The response was ${response.status} ${response.statusText}, perhaps from a proxy in front of the node.`
  )
}

/** Anything that was thrown, as an `ApiError`. */
export const asApiError = (thrown: unknown): ApiError =>
  thrown instanceof ApiError
    ? thrown
    : new ApiError(0, 'page', thrown instanceof Error ? thrown.message : String(thrown))
