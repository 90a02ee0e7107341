import { Agent, request as httpRequest } from 'node:http'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Agent as TlsAgent, request as httpsRequest } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { doubling, jittered } from '../../base/index.js'
import { certificateProblemOf } from './certificate.js'
import type { ClientCertificate } from './certificate.js'
import { ClientError, errorIn, isTemporary, parseObject, tlsProblemOf, unexpectedAnswer } from './errors.js'

/** The default of `timeoutMs`: three attempts with the nodes' own default deadline. */
export const TIMEOUT_MS_DEFAULT = 15_000
/**
 * Half of the ten minutes for which the cluster remembers an idempotency key. A later retry could be applied a second
 * time.
 */
export const TIMEOUT_MS_MAX = 300_000
/** A node gets a third of the time, and at most this, so that a frozen node leaves time for others. */
const ATTEMPT_MS_MAX = 5000
/** A node answers at its deadline. If it is silent for this many times as long, it is given up. */
const SILENCE_FACTOR = 1.2
/**
 * The pause after each node has failed once doubles from the first to the second of these. An election takes 0.1 to 2
 * s.
 */
const PAUSE_MS_MIN = 50
const PAUSE_MS_MAX = 1000
/** The largest answer is a page of a few MiB, which JSON's escapes can make six times as long. */
export const ANSWER_BYTES_MAX = 64 * 1024 * 1024
/**
 * Idle connections are closed before a node or a proxy does it, because a write on a closing connection has an unknown
 * outcome.
 */
const IDLE_MS_MAX = 4000
/** What a proxy answers if it cannot reach a node. */
const PROXY_STATUSES: readonly number[] = [502, 503, 504]

export interface CallOptions {
  /** For how long a request is tried, in ms, up to `TIMEOUT_MS_MAX`. */
  readonly timeoutMs?: number | undefined
  /** Ends the call with the signal's reason. A write may take effect all the same. */
  readonly signal?: AbortSignal | undefined
}

export interface Request {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** With the query, if there is one. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  /**
   * `repeatable`: a write that does no harm if it arrives twice. A write that is `once` is only sent again if it has
   * certainly changed nothing.
   */
  readonly effect: 'read' | 'repeatable' | 'once'
  /** The codes of errors that are returned as answers, not thrown. */
  readonly answerCodes?: readonly string[]
  /** For how long the node may hold the request back on purpose, in ms. */
  readonly waitMs?: number
  /** The deadline that the node is given, in ms. Default: a third of the time. `none` is for a route without one. */
  readonly deadlineMs?: number | 'none'
}

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

/** The nodes of one cluster. A request goes to the node that answered last, and to the others in turn if that fails. */
export class Nodes {
  readonly #urls: readonly string[]
  readonly #timeoutMs: number
  readonly #token: (() => string) | undefined
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS_MAX })
  readonly #tlsAgent: TlsAgent
  #current = 0
  #hasAnswered = false

  /** @param urls at least one `http://HOST:PORT` or `https://HOST:PORT` */
  constructor(
    urls: readonly string[],
    timeoutMs = TIMEOUT_MS_DEFAULT,
    token?: string | (() => string),
    certificate?: ClientCertificate
  ) {
    if (urls.length === 0) throw new TypeError('the address of at least one node is needed')
    this.#urls = urls.map((url) => new URL(url).origin)
    if (typeof token === 'string' && !/^[!-~]+$/.test(token))
      throw new TypeError('the token is empty, or has spaces or other characters that no token has')
    const problem = certificate === undefined ? undefined : certificateProblemOf(certificate)
    if (problem !== undefined) throw new TypeError(problem)
    this.#tlsAgent = new TlsAgent({
      keepAlive: true,
      timeout: IDLE_MS_MAX,
      cert: certificate?.cert,
      key: certificate?.key
    })
    this.#timeoutMs = timeoutMs
    this.#token = typeof token === 'string' ? () => token : token
  }

  /**
   * @throws {ClientError} if the request is refused, if the time is over, or at once if no node has ever been reached
   */
  ask(request: Request, options: CallOptions = {}): Promise<Answer> {
    return this.#failOver(request, options, async (response, url) => await readAnswer(response, url, request))
  }

  /**
   * Like `ask`, but returns as soon as an answer with status 200 begins. Its stream fails if the node is silent for
   * `silenceMs`.
   */
  stream(request: Request, silenceMs: number, options: CallOptions = {}): Promise<IncomingMessage> {
    return this.#failOver(request, options, async (response, url) => {
      if (response.statusCode === 200) return response.setTimeout(silenceMs)
      throw unexpectedAnswer(`HTTP ${(await readAnswer(response, url, request)).status} from ${url}`, 'unchanged')
    })
  }

  /**
   * Sends a request once, to the current node, and returns as soon as an answer with any status begins. Only `signal`
   * ends the wait.
   * @throws {ClientError} `unreachable` or `tls_failed`, with the system's error as its cause
   */
  sendOnce(request: Request, signal: AbortSignal): Promise<IncomingMessage> {
    return this.#send(this.#urls[this.#current] as string, request, TIMEOUT_MS_MAX, signal)
  }

  /** Lets the next request begin at another node. */
  skip(): void {
    this.#current = (this.#current + 1) % this.#urls.length
  }

  /** Closes all connections, also those in use. */
  close(): void {
    this.#agent.destroy()
    this.#tlsAgent.destroy()
  }

  async #failOver<Result>(
    request: Request,
    options: CallOptions,
    read: (response: IncomingMessage, url: string) => Promise<Result>
  ): Promise<Result> {
    const { signal } = options
    const timeoutMs = Math.min(options.timeoutMs ?? this.#timeoutMs, TIMEOUT_MS_MAX)
    const endMs = performance.now() + timeoutMs + (request.waitMs ?? 0)
    const attemptMs = Math.ceil(Math.min(timeoutMs / 3, ATTEMPT_MS_MAX))
    const first = this.#current
    let isInDoubt = false
    let reason: ClientError | undefined
    for (let tries = 1; ; tries++) {
      const index = (first + tries - 1) % this.#urls.length
      const url = this.#urls[index] as string
      try {
        const result = await read(await this.#send(url, request, attemptMs, signal), url)
        this.#current = index
        return result
      } catch (error) {
        signal?.throwIfAborted()
        if (!(error instanceof ClientError)) throw error
        const raisesDoubt = error.outcome === 'unknown' && request.effect !== 'read'
        isInDoubt ||= raisesDoubt
        // A node's refusal says more than a failed connection.
        if (reason === undefined || raisesDoubt || error.code !== 'unreachable') reason = error
        if (isTemporary(error) && this.#current === index) this.skip()
        const isRoundOver = tries % this.#urls.length === 0
        const isHopeless =
          !isTemporary(error) ||
          (isInDoubt && request.effect === 'once') ||
          (isRoundOver && !this.#hasAnswered && !isInDoubt)
        if (isHopeless || performance.now() >= endMs) throw finalError(reason, isInDoubt, this.#urls.length)
        if (isRoundOver) await sleep(pauseMs(tries / this.#urls.length), undefined, { signal })
      }
    }
  }

  #send(url: string, request: Request, attemptMs: number, signal: AbortSignal | undefined): Promise<IncomingMessage> {
    const { method, path, body, waitMs = 0, deadlineMs = attemptMs } = request
    const headers =
      this.#token === undefined ? request.headers : { ...request.headers, authorization: `Bearer ${this.#token()}` }
    return new Promise((resolve, reject) => {
      let isConnected = false
      const isTls = url.startsWith('https:')
      const sent = (isTls ? httpsRequest : httpRequest)(
        url,
        {
          method,
          headers,
          signal,
          agent: isTls ? this.#tlsAgent : this.#agent,
          path: deadlineMs === 'none' ? path : `${path}${path.includes('?') ? '&' : '?'}timeout=${deadlineMs}`,
          timeout: waitMs + (deadlineMs === 'none' ? attemptMs : deadlineMs) * SILENCE_FACTOR
        },
        (response) => {
          this.#hasAnswered = true
          resolve(response)
        }
      )
      sent.on('socket', (socket) => {
        if (socket.connecting)
          socket.once(isTls ? 'secureConnect' : 'connect', () => {
            isConnected = true
          })
        else isConnected = true
      })
      sent.on('timeout', () => {
        sent.destroy(new Error('it is silent'))
      })
      sent.on('error', (error) => {
        reject(unreachable(url, error, isConnected))
      })
      sent.end(body)
    })
  }
}

/** The pause after a number of failed rounds, in ms. It is partly random, so that clients do not come back together. */
export const pauseMs = (rounds: number): number => jittered(doubling(PAUSE_MS_MIN, PAUSE_MS_MAX)(rounds), Math.random())

function unreachable(url: string, cause: unknown, wasConnected: boolean): ClientError {
  const tlsProblem = wasConnected ? undefined : tlsProblemOf(url, cause)
  if (tlsProblem !== undefined) return new ClientError(tlsProblem, { code: 'tls_failed', outcome: 'unchanged', cause })
  const { code, message } = cause as NodeJS.ErrnoException
  return new ClientError(`no answer from ${url} (${code ?? message})`, {
    code: 'unreachable',
    outcome: wasConnected ? 'unknown' : 'unchanged',
    cause
  })
}

function finalError(reason: ClientError, isInDoubt: boolean, nodeCount: number): ClientError {
  const others = reason.code === 'unreachable' && nodeCount > 1 && !isInDoubt ? ', nor from the other nodes' : ''
  const doubt =
    isInDoubt && reason.code !== 'write_unknown' ? 'the write may or may not take effect; an attempt ended with: ' : ''
  return new ClientError(`${doubt}${reason.message}${others}`, {
    code: reason.code,
    outcome: isInDoubt ? 'unknown' : 'unchanged',
    cause: reason.cause
  })
}

async function readAnswer(response: IncomingMessage, url: string, { answerCodes = [] }: Request): Promise<Answer> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      sizeBytes += chunk.length
      if (sizeBytes > ANSWER_BYTES_MAX) break
      chunks.push(chunk)
    }
  } catch (error) {
    throw unreachable(url, error, true)
  }
  if (sizeBytes > ANSWER_BYTES_MAX) throw unexpectedAnswer(`more than ${ANSWER_BYTES_MAX} bytes from ${url}`, 'unknown')
  const answer = { status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) }
  if (answer.status < 300 || answer.status === 304) return answer
  const error = errorIn(parseObject(answer.body.toString()))
  if (error !== undefined && answerCodes.includes(error.code)) return answer
  if (error !== undefined) throw error
  if (PROXY_STATUSES.includes(answer.status)) throw unreachable(url, new Error(`HTTP ${answer.status}`), true)
  throw unexpectedAnswer(`HTTP ${answer.status} from ${url}`, answer.status < 500 ? 'unchanged' : 'unknown')
}
