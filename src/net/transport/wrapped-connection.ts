import type { AbortOptions, MessageStream, StreamMessageEvent } from '@libp2p/interface'
import { AbstractMessageStream } from '@libp2p/utils'
import { toError } from './errors.ts'
import { setStackTraces } from './stack-traces.ts'

/** The unread bytes that a connection may hold between two steps of its handshake, when it has no reader. */
const UNREAD_BYTES_MAX = 1024 * 1024

type Reader = (event: Pick<StreamMessageEvent, 'data'>) => void

/**
 * A layer between two of libp2p's own, which sees the bytes of a connection in both directions. It ends together with
 * the connection that it wraps, which may be of any kind: TCP, relayed or encrypted.
 */
export abstract class WrappedConnection extends AbstractMessageStream {
  protected readonly inner: MessageStream
  /** The `message` listener that was added last, if it has no options: noise or yamux, after the handshake. */
  #reader: Reader | undefined

  constructor(inner: MessageStream) {
    super({ log: inner.log, direction: inner.direction, maxReadBufferLength: UNREAD_BYTES_MAX })
    this.inner = inner
    inner.addEventListener('message', ({ data }) => {
      const hadTraces = setStackTraces(true)
      try {
        if (data instanceof Uint8Array) this.read(data)
        else for (const chunk of data) this.read(chunk)
      } catch (error) {
        this.abort(toError(error))
      } finally {
        setStackTraces(hadTraces)
      }
    })
    inner.addEventListener('remoteCloseWrite', () => {
      this.onRemoteCloseWrite()
    })
    inner.addEventListener('close', ({ error }) => {
      const hadTraces = setStackTraces(true) // traces are off if Noise closes on a forged message
      this.onTransportClosed(error)
      setStackTraces(hadTraces)
    })
  }

  /** Handles bytes that have arrived on the connection. @throws {Error} to reset the connection */
  protected abstract read(chunk: Uint8Array): void

  override addEventListener(type: string, listener: unknown, options?: boolean | AddEventListenerOptions): void {
    super.addEventListener(type, listener as EventListener, options)
    if (type === 'message')
      this.#reader = typeof listener === 'function' && options === undefined ? (listener as Reader) : undefined
  }

  override removeEventListener(type: string, listener?: unknown, options?: boolean | EventListenerOptions): void {
    super.removeEventListener(type as 'message', listener as EventListener, options)
    if (type === 'message' && listener === this.#reader) this.#reader = undefined
  }

  /** Passes bytes to the layer above: by a plain call if it is the only reader, otherwise through the read buffer. */
  protected pass(data: Uint8Array): void {
    const isReading = this.readStatus === 'readable' && this.readBuffer.length === 0
    if (isReading && this.#reader !== undefined && this.listenerCount('message') === 1) this.#reader({ data })
    else this.onData(data)
  }

  async close(options?: AbortOptions): Promise<void> {
    await this.inner.close(options)
  }

  sendReset(error: Error): void {
    this.inner.abort(error)
  }

  sendPause(): void {
    this.inner.pause()
  }

  sendResume(): void {
    this.inner.resume()
  }
}
