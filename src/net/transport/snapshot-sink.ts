import type { Stream } from '@libp2p/interface'
import { isFull } from './backpressure.ts'
import { toError } from './errors.ts'
import type { WriteScheduler, Writer } from './write-scheduler.ts'

/**
 * Holds one chunk, and passes it on only when the stream has no unsent bytes. So a SWIM probe (a failure detector's
 * ping) on the same connection has to wait for at most one chunk of each snapshot (`docs/internals/measurements.md`, "Bulk
 * data beside probes").
 */
export class ChunkWriter implements Writer {
  readonly priority = 'bulk'
  readonly #stream: Stream
  readonly #writeScheduler: WriteScheduler
  #waiting:
    | { readonly chunk: Uint8Array; readonly resolve: () => void; readonly reject: (error: Error) => void }
    | undefined

  constructor(stream: Stream, writeScheduler: WriteScheduler) {
    this.#stream = stream
    this.#writeScheduler = writeScheduler
    const onDrain = (): void => {
      writeScheduler.request()
    }
    stream.addEventListener('drain', onDrain)
    stream.addEventListener('idle', onDrain)
    stream.addEventListener('close', (event) => {
      this.#waiting?.reject(event.error ?? new Error('the stream closed'))
      this.#waiting = undefined
    })
  }

  get hasData(): boolean {
    return this.#waiting !== undefined
  }

  /** An it-pipe sink that sends each chunk, and then closes the stream for writing. */
  async sendAll(chunks: AsyncIterable<Uint8Array>, closeTimeoutMs: number): Promise<void> {
    for await (const chunk of chunks) await this.#send(chunk)
    await this.#stream.close({ signal: AbortSignal.timeout(closeTimeoutMs) })
  }

  /** Resolves once the muxer has the chunk. @throws {Error} if the stream closes first */
  async #send(chunk: Uint8Array): Promise<void> {
    if (this.#stream.writeStatus !== 'writable') throw new Error('the stream closed')
    await new Promise<void>((resolve, reject) => {
      this.#waiting = { chunk, resolve, reject }
      this.#writeScheduler.request(this)
    })
  }

  write(bytesMax: number): number {
    const waiting = this.#waiting
    if (waiting === undefined || isFull(this.#stream, 0)) return 0
    const bytes = waiting.chunk.subarray(0, bytesMax)
    const rest = waiting.chunk.subarray(bytes.length)
    this.#waiting = rest.length > 0 ? { ...waiting, chunk: rest } : undefined
    try {
      this.#stream.send(bytes)
      if (rest.length === 0) waiting.resolve()
      return bytes.length
    } catch (error) {
      this.#waiting = undefined
      waiting.reject(toError(error))
      return 0
    }
  }
}
