import type { ClientUsage } from '../../access/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import type { ResourceBudget } from '../../../ports/index.ts'
import type { BaseExchange, BodyWriter } from '../base-exchange.ts'
import { LARGE_RESPONSE_BYTES_MIN } from './large-response.ts'
import type { CommonHeaders } from './reply.ts'

/** A stream is full while it holds this many bytes that the kernel has not taken. */
const FULL_BYTES = 32 * 1024

/**
 * A part of a response, which many streams can send without copying it. A large one counts once against the server's
 * limit for responses.
 */
export class SharedChunk {
  /** The chunk's bytes. A small chunk is kept as a Latin-1 string, so that many chunks can be concatenated cheaply. */
  readonly content: string | Buffer
  #holderCount = 0
  /** The client that is charged for this chunk: that of the first holder. */
  #client: ClientUsage | undefined

  constructor(bytes: Buffer) {
    this.content = bytes.length < LARGE_RESPONSE_BYTES_MIN ? bytes.toString('latin1') : bytes
  }

  /**
   * Adds a holder of this shared chunk. Only the first holder charges the chunk to the response budget, and the charge
   * remains until all holders have called `release`.
   * @returns false if the chunk does not fit the budget
   */
  hold(responses: ResourceBudget, client: ClientUsage): boolean {
    if (this.#holderCount === 0) {
      if (!responses.takeOrAll(client, this.content.length)) return false
      this.#client = client
    }
    this.#holderCount++
    return true
  }

  release(responses: ResourceBudget): void {
    if (--this.#holderCount === 0) responses.release(this.#client!, this.content.length)
  }
}

export interface StreamOwner {
  /** Called when a full stream has capacity again. */
  onDrain(): void
  /**
   * The request has failed after its response had begun, for example because the server stops. The owner has to end the
   * stream.
   */
  onFail(detail: KvErrorDetail): void
}

/**
 * At most this many streams are flushed in one turn of the event loop. Each takes a system call, so an event for a
 * thousand watchers would otherwise stall every other client of the node. The streams that wait collect further events
 * meanwhile, and send them in the same call.
 */
const TURN_STREAMS_MAX = 16

/** The streams that have text to send, the one that has waited longest first. */
const unflushed = new Set<ResponseStream>()
let isFlushDue = false

function flushSoon(): void {
  if (!isFlushDue) setImmediate(flushSome)
  isFlushDue = true
}

function flushSome(): void {
  isFlushDue = false
  let count = 0
  for (const stream of unflushed) {
    if (count++ === TURN_STREAMS_MAX) return flushSoon()
    stream.flush()
  }
}

/**
 * A response whose body is sent chunk by chunk. What is written in one turn of the event loop goes out in one system
 * call. A client that reads nothing is disconnected by `ConnectionRegistry.closeStalled`.
 */
export class ResponseStream {
  readonly #exchange: BaseExchange
  readonly #body: BodyWriter
  readonly #owner: StreamOwner
  #text = ''
  #wasFull = false

  constructor(exchange: BaseExchange, headers: CommonHeaders, owner: StreamOwner) {
    this.#exchange = exchange
    this.#owner = owner
    this.#body = exchange.beginStream(headers, (detail) => owner.onFail(detail))
  }

  /**
   * Whether the stream has room for more output (backpressure). If not, the owner's `onDrain` is called once it has.
   */
  hasCapacity(): boolean {
    if (this.#text.length >= FULL_BYTES) this.flush()
    this.#wasFull = this.#body.unsentBytes() >= FULL_BYTES
    return !this.#wasFull
  }

  /** @param latin1 the bytes to write, as a string with one character for each byte */
  writeText(latin1: string): void {
    flushSoon()
    unflushed.add(this)
    this.#text += latin1
  }

  /**
   * Writes keep-alive text, unless earlier output is still unsent. Keep-alives would otherwise pile up in the buffer,
   * and hide that the client reads nothing.
   */
  writeIfIdle(latin1: string): void {
    if (this.#text === '' && this.#body.unsentBytes() === 0) this.writeText(latin1)
  }

  /**
   * @param before Latin-1 text that is written before the chunk
   * @returns false, and writes nothing, if the server holds too many bytes of responses
   */
  write(chunk: SharedChunk, before = ''): boolean {
    const { content } = chunk
    if (typeof content === 'string') {
      this.writeText(before + content)
      return true
    }
    const { client, connection, shared } = this.#exchange
    const { responses } = shared
    const onClose = shared.connections.of(connection.socket)?.onClose
    if (onClose === undefined) return true
    if (!chunk.hold(responses, client)) return false
    const release = (): void => {
      if (onClose.delete(release)) chunk.release(responses)
    }
    onClose.add(release)
    this.#text += before
    this.flush()
    this.#send(content, () => {
      release()
      this.#onSent()
    })
    return true
  }

  flush(): void {
    unflushed.delete(this)
    if (this.#text === '') return
    const text = this.#text
    this.#text = ''
    this.#send(text, this.#onSent)
  }

  /**
   * Ends the response. If it is not `complete`, the connection is closed in mid-response, so that the client notices
   * the failure even if it ignores errors in the body.
   */
  end(how: 'complete' | 'broken'): void {
    this.flush()
    // The body must end before a pipelined request begins its response.
    this.#exchange.whenSettled(() => this.#body.end(how))
    this.#exchange.abandon(200)
  }

  #send(content: string | Buffer, onSent: () => void): void {
    if (this.#exchange.settled) return
    this.#exchange.responseBytes += content.length
    this.#exchange.client.countBytes(content.length)
    this.#body.write(content, onSent)
  }

  readonly #onSent = (): void => {
    if (this.#wasFull && !this.#exchange.settled && this.hasCapacity())
      this.#exchange.run(() => {
        this.#owner.onDrain()
      })
  }
}
