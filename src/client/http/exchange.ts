import { afterInput, nowMs, onAbort, unchangedError } from '../database/index.ts'
import { parseError, retryAfterMs, unexpectedResponse, unreachable } from './failures.ts'
import { parseObject } from './json.ts'
import type { Incoming, Outgoing, Sender } from './send.ts'

/**
 * The size limit of a response. The largest valid one is a page of a few MiB, which JSON's escapes can make six times
 * as long.
 */
export const RESPONSE_BYTES_MAX = 64 * 1024 * 1024
/** The statuses with which a proxy reports that it cannot reach a node. */
const PROXY_STATUSES: readonly number[] = [502, 503, 504]

export interface BufferedResponse extends Omit<Incoming, 'body'> {
  readonly body: Uint8Array
  /** Set by `NodePool.request`: whether an earlier attempt at this write may have taken effect. */
  readonly isInDoubt?: boolean
}

export interface ExchangeListener {
  /** Called for the response's headers, and for each chunk of its body. */
  readonly onData: () => void
  /** Called at least once when the exchange has ended, in whatever way. */
  readonly onEnd: () => void
}

/** One request to one node, with an idle timeout that runs only while the caller waits for data. */
export class HttpExchange {
  readonly url: string
  silenceMsMax: number
  readonly #ended = new AbortController()
  readonly #listener: ExchangeListener | undefined
  #incoming: Incoming | undefined
  /** When the current wait for data from the node began. Undefined while the caller processes a chunk. */
  #waitingSinceMs: number | undefined
  #cancelTimer = (): void => {}
  #stopListening = (): void => {}

  constructor(url: string, silenceMsMax: number, listener?: ExchangeListener) {
    this.url = url
    this.silenceMsMax = silenceMsMax
    this.#listener = listener
  }

  /** Resolves with the status as soon as the response headers arrive. Then call `chunks` or `read`. */
  async send(sender: Sender, request: Outgoing, signal: AbortSignal | undefined): Promise<number> {
    this.#waitingSinceMs = nowMs()
    this.#checkSilence()
    this.#stopListening = onAbort(signal, () => {
      this.abort('the request was aborted')
    })
    try {
      this.#incoming = await sender.send(this.url, request, this.#ended.signal)
      this.#listener?.onData()
      return this.#incoming.status
    } catch (error) {
      this.#release()
      throw error
    }
  }

  /** The response's HTTP status, once `send` has resolved. */
  get status(): number {
    return this.#incoming!.status
  }

  /** A header of the response, once `send` has resolved. */
  header(name: string): string | undefined {
    return this.#incoming!.header(name)
  }

  abort(reason: string): void {
    this.#release()
    this.#ended.abort(new Error(reason))
  }

  /** The body, as it comes. @throws {GoKeyDbError} `unreachable` if it breaks off */
  async *chunks(): AsyncGenerator<Uint8Array, void> {
    try {
      this.#waitingSinceMs = nowMs()
      for await (const chunk of this.#incoming?.body ?? []) {
        this.#waitingSinceMs = undefined
        this.#listener?.onData()
        yield chunk
        this.#waitingSinceMs = nowMs()
      }
    } catch (error) {
      throw unreachable(this.url, this.#ended.signal.reason ?? error, true)
    } finally {
      this.#release()
    }
  }

  /**
   * Reads the complete response.
   * @param allowedErrorCodes the codes of errors that are returned, not thrown
   */
  async read(allowedErrorCodes: readonly string[] = []): Promise<BufferedResponse> {
    const chunks: Uint8Array[] = []
    let sizeBytes = 0
    for await (const chunk of this.chunks()) {
      sizeBytes += chunk.length
      if (sizeBytes > RESPONSE_BYTES_MAX)
        throw unexpectedResponse(`more than ${RESPONSE_BYTES_MAX} bytes from ${this.url}`, 'unknown')
      chunks.push(chunk)
    }
    const body = new Uint8Array(sizeBytes)
    for (const chunk of chunks.reverse()) body.set(chunk, (sizeBytes -= chunk.length))
    const response = { ...this.#incoming!, body }
    const { status } = response
    if (status >= 200 && status < 300) return response
    const error = parseError(parseObject(body))
    if (error !== undefined && allowedErrorCodes.includes(error.code)) return response
    // Honours `Retry-After` only with status 429. With other statuses the node only guesses the delay, and a full
    // second is longer than most elections.
    if (error !== undefined && status === 429)
      retryAfterMs.set(error, 1000 * Number(response.header('retry-after')) || 0)
    if (error?.code === 'wrong_cluster') throw unchangedError(error.code, `${this.url}: ${error.message}`)
    if (error !== undefined) throw error
    if (PROXY_STATUSES.includes(status)) throw unreachable(this.url, new Error(`HTTP ${status}`), true)
    throw unexpectedResponse(`HTTP ${status} from ${this.url}`, status < 500 ? 'unchanged' : 'unknown')
  }

  /** Reads the response and throws an error for its status. To be called if the status is not the expected 200. */
  async throwError(): Promise<never> {
    throw unexpectedResponse(`HTTP ${(await this.read()).status} from ${this.url}`, 'unknown')
  }

  #checkSilence(): void {
    const leftMs = this.silenceMsMax - (this.#waitingSinceMs === undefined ? 0 : nowMs() - this.#waitingSinceMs)
    if (leftMs > 0) {
      this.#cancelTimer = afterInput(leftMs, () => {
        this.#checkSilence()
      })
      return
    }
    this.abort('it is silent')
  }

  #release(): void {
    this.#cancelTimer()
    this.#stopListening()
    this.#listener?.onEnd()
  }
}
