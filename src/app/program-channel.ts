/** The messages between a node (`program-thread.ts`) and the thread that runs its long programs (`program-worker.ts`). */
import { receiveMessageOnPort } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import { MIB } from '../base/index.ts'
import { LimitError } from '../core/redis/index.ts'
import type { JobResult, JobServer } from '../core/redis/index.ts'

export interface ProgramLimits {
  readonly msMax: number
  /** The memory that a job may use, in bytes. */
  readonly bytesMax: number
  /** Whether `bytesMax` was lowered because a flag of the process limits the thread's heap. */
  readonly isHeapLimited?: boolean
  /** The node's memory limit, if the node has the process to itself. A job that would exceed it fails. */
  readonly processBytesMax?: number | undefined
}

export interface ProgramWorkerData extends ProgramLimits {
  readonly shared: SharedArrayBuffer
  readonly port: MessagePort
}

/**
 * What the worker posts to its parent: the limits that apply to it, that a call waits in the `CallChannel`, or the end
 * of the job.
 */
export type WorkerNotice = ProgramLimits | 'call' | { readonly result: JobResult; readonly isReusable: boolean }

export const timeExceeded = ({ msMax }: ProgramLimits): LimitError =>
  new LimitError(
    `the command, transaction or script runs too long (more than ${msMax} ms)`,
    'let it do less in one call, or raise tuning.command_ms_max',
    'time'
  )

export const memoryExceeded = ({ bytesMax, isHeapLimited = false }: ProgramLimits): LimitError =>
  new LimitError(
    `the command, transaction or script needs more than ${Math.floor(bytesMax / MIB)} MiB of memory`,
    `let it work on less data at once${isHeapLimited ? ", or raise Node.js's --max-old-space-size on the master" : ''}`,
    'memory'
  )

export const nodeMemoryExceeded = (): LimitError =>
  new LimitError(
    'the command, transaction or script needs more memory than its master has left',
    'let it work on less data at once, or raise the memory limit of the nodes',
    'memory'
  )

/** The indexes of the words at the start of the shared memory. */
const [STATE, LENGTH] = [0, 1]
/** The values of `STATE`: the node is not listening, the node waits for a call, or a call awaits its response. */
const [IDLE, LISTENING, CALLED] = [0, 1, 2]
const HEADER_BYTES = 8
export const CHANNEL_BYTES = 256 * 1024

/**
 * Synchronous calls from the worker to the node. A job may make 100,000 of them, so they pass as JSON through shared
 * memory, and only large messages take the port. Neither side spins: on a busy machine that is five times slower.
 */
export class CallChannel {
  readonly #header: Int32Array
  readonly #body: Buffer
  readonly #port: MessagePort
  /** The waiting call, once the node has read it. */
  #request: unknown[] | undefined

  constructor(shared: SharedArrayBuffer, port: MessagePort) {
    this.#header = new Int32Array(shared, 0, 2)
    this.#body = Buffer.from(shared, HEADER_BYTES)
    this.#port = port
  }

  get hasCall(): boolean {
    return Atomics.load(this.#header, STATE) === CALLED
  }

  /** Blocks the worker until the node has responded. `wake` is called if the node is not listening. */
  call(request: unknown[], wake: () => void): unknown {
    this.#write(request)
    if (Atomics.exchange(this.#header, STATE, CALLED) === IDLE) wake()
    else Atomics.notify(this.#header, STATE)
    while (this.hasCall) Atomics.wait(this.#header, STATE, CALLED)
    return this.#read()
  }

  /**
   * Responds to the waiting call, and blocks the node for up to `waitMs` until the next one arrives.
   * @throws what `serve` throws. The call then keeps waiting
   */
  respond(serve: JobServer, waitMs: number): void {
    this.#request ??= this.#read() as unknown[]
    this.#write((serve as (...request: unknown[]) => unknown)(...this.#request))
    this.#request = undefined
    Atomics.store(this.#header, STATE, LISTENING)
    Atomics.notify(this.#header, STATE)
    Atomics.wait(this.#header, STATE, LISTENING, waitMs)
    Atomics.compareExchange(this.#header, STATE, LISTENING, IDLE)
  }

  #write(message: unknown): void {
    const text = message === undefined || typeof message === 'string' ? undefined : JSON.stringify(message)
    const fits = text !== undefined && text.length <= this.#body.length
    this.#header[LENGTH] = fits ? this.#body.write(text, 'latin1') : 0
    if (!fits) this.#port.postMessage(message, [])
  }

  #read(): unknown {
    const length = this.#header[LENGTH]
    return length === 0
      ? receiveMessageOnPort(this.#port)!.message
      : JSON.parse(this.#body.toString('latin1', 0, length))
  }
}
