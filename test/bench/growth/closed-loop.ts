import { connect } from 'node:net'
import { ResponseReader } from '../../support/response-reader.js'

export interface ClosedLoopOptions {
  /** The address for all connections. */
  readonly base: string
  readonly connections: number
  /** The complete text of the next HTTP request, in Latin-1; undefined if there are no more. */
  next(): string | undefined
  /** How long to wait before a failed request is retried, in ms. */
  readonly retryAfterMs?: number
}

export interface ClosedLoopResult {
  /** Requests that succeeded. */
  readonly answered: number
  readonly perSecond: number
  /** Unsuccessful answers. After each of them, the request was repeated. */
  readonly refused: number
}

/**
 * The load fails after this many unsuccessful answers to one request. A few are normal, since an overloaded server
 * refuses some requests.
 */
const TRIES_MAX = 50
const RETRY_AFTER_MS_DEFAULT = 100

/**
 * Sends requests over several connections, until there are no more. Each connection sends the next request after an
 * answer, and repeats a request that fails. This uses raw sockets, because an HTTP client of Node.js would use more CPU
 * than the measured nodes.
 */
export async function closedLoop(options: ClosedLoopOptions): Promise<ClosedLoopResult> {
  const begunMs = performance.now()
  const counts = { answered: 0, refused: 0 }
  await Promise.all(Array.from({ length: options.connections }, () => converse(options, counts)))
  return { ...counts, perSecond: (counts.answered / (performance.now() - begunMs)) * 1000 }
}

/** Runs a closed loop for that many seconds. */
export function closedLoopFor(
  seconds: number,
  options: Omit<ClosedLoopOptions, 'next'> & { readonly request: () => string }
): Promise<ClosedLoopResult> {
  const endMs = performance.now() + seconds * 1000
  return closedLoop({ ...options, next: () => (performance.now() < endMs ? options.request() : undefined) })
}

/** Sends requests over one connection, until there are no more. */
function converse(
  { base, next, retryAfterMs = RETRY_AFTER_MS_DEFAULT }: ClosedLoopOptions,
  counts: { answered: number; refused: number }
): Promise<void> {
  const { hostname, port } = new URL(base)
  return new Promise((resolve, reject) => {
    let tries = 0
    let request = next()
    const socket = connect({ host: hostname, port: Number(port), noDelay: true })
    const send = (): void => {
      if (request === undefined) {
        socket.destroy()
        resolve()
      } else socket.write(request, 'latin1')
    }
    const reader = new ResponseReader((status) => {
      if (status === 200) {
        counts.answered++
        tries = 0
        request = next()
        return send()
      }
      counts.refused++
      if (++tries < TRIES_MAX) setTimeout(send, retryAfterMs)
      else socket.destroy(new Error(`${request?.slice(0, 80)} was answered ${status} ${tries} times`))
    })
    socket.on('connect', send)
    socket.on('data', (bytes) => {
      reader.push(bytes)
    })
    socket.on('error', reject)
    socket.on('close', () => {
      reject(new Error(`${base} closed a connection`))
    }) // after the last answer this has no effect
  })
}
