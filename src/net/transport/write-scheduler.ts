import type { Stream } from '@libp2p/interface'
import { CHUNK_BYTES } from './backpressure.ts'
import { BulkFlowController } from './bulk-window.ts'
import { inMicrotask } from './microtask.ts'

/** A producer of outgoing bytes for one peer. `WriteScheduler` decides when it may write. */
export interface Writer {
  readonly priority: Priority
  readonly hasData: boolean
  /**
   * Passes one chunk of at most `bytesMax` bytes to the writer's stream, and returns its size. Returns 0 if the writer
   * has no data or the stream is full; the writer then calls `WriteScheduler.request` when it can write again. Never
   * throws.
   */
  write(bytesMax: number): number
}

/**
 * The priorities, highest first. Writers of one priority write everything they can before those of the next priority
 * write anything.
 */
const PRIORITIES = ['probes', 'control', 'bulk'] as const
export type Priority = (typeof PRIORITIES)[number]

/**
 * A writer may send a chunk of this size even if the congestion window has less space. Each chunk has a fixed cost, so
 * smaller ones would be inefficient.
 */
const CHUNK_BYTES_MIN = 16 * 1024

/**
 * Decides which writer is next. libp2p has no priorities: when a full connection drains, it notifies all its streams.
 * The stream that was opened first then fills the connection, and later streams may never be able to write. (Measured
 * here without this class: of 585 SWIM probes that shared a connection with a busy replication stream, only one was
 * acknowledged.) So this class decides when each stream of a peer may write, by priority. Writers of the same priority
 * take turns, one chunk each, until the connection accepts no more. Bulk writers also stop when their common window is
 * full.
 */
export class WriteScheduler {
  /** The writers that have data, in the order of their turns. A `Set` would allocate a table every few frames. */
  readonly #writers: Readonly<Record<Priority, Writer[]>> = { probes: [], control: [], bulk: [] }
  /** Whether `run` will be called at the end of this tick. */
  #requested = false
  readonly #window: BulkFlowController

  /**
   * @param openEchoStream opens a stream of `ECHO_PROTOCOL` to the peer, on which the peer confirms the receipt of bulk
   * data
   */
  constructor(openEchoStream: () => Promise<Stream>) {
    this.#window = new BulkFlowController(openEchoStream, () => {
      this.request()
    })
  }

  /**
   * To be called when a writer has data, or without one when there is room. Writing starts at the end of this tick, so
   * that everything from this tick is sent together.
   */
  request(writer?: Writer): void {
    if (writer !== undefined && !this.#writers[writer.priority].includes(writer))
      this.#writers[writer.priority].push(writer)
    if (this.#requested) return
    this.#requested = true
    inMicrotask(() => {
      this.run()
    })
  }

  /** Lets the writers write now, in order of priority, until they have no more data or the streams are full. */
  run(): void {
    this.#requested = false
    for (const priority of PRIORITIES) {
      const writers = this.#writers[priority]
      for (let idleCount = 0; idleCount < writers.length;) {
        const freeBytes = priority === 'bulk' ? this.#window.freeBytes : CHUNK_BYTES
        if (freeBytes === 0) return
        const writer = writers[0]!
        const bytes = writer.write(Math.min(Math.max(freeBytes, CHUNK_BYTES_MIN), CHUNK_BYTES))
        writers.shift()
        const { hasData } = writer
        if (hasData) writers.push(writer)
        idleCount = bytes > 0 || !hasData ? 0 : idleCount + 1
        if (bytes > 0 && priority === 'bulk') this.#window.recordSent(bytes)
      }
    }
  }
}
