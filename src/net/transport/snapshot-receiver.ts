import { pipe } from 'it-pipe'
import type { Stream } from '@libp2p/interface'
import { messageOf } from '../../base/index.ts'
import type { PeerId } from '../../base/index.ts'
import type { TransportInput } from '../../ports/index.ts'
import { SNAPSHOT_FRAME_SIZE_BYTES_MAX } from '../../../protocols/snapshot/index.ts'
import { StreamSource } from './backpressure.ts'
import type { Counters } from './counters.ts'
import { toError } from './errors.ts'
import { decodeFrames } from './frame-decoder.ts'
import type { TransportLimits } from './options.ts'
import type { SnapshotThrottle } from './snapshot-throttle.ts'
import { RESPONSE_FAILED, RESPONSE_OK, REASON_BYTES_MAX } from './snapshot-sender.ts'

interface InboundSnapshot {
  readonly number: number
  readonly stream: Stream
  readonly source: StreamSource
  readonly frames: AsyncGenerator<Uint8Array, void, undefined>
  /** Fails the snapshot, unless progress refreshes it in time. */
  readonly watchdog: NodeJS.Timeout
  /** Number of requested frames that are not delivered yet. */
  wanted: number
  pumping: boolean
}

/** How long, in ms, the sender may take to close its end of the stream after this node has confirmed the snapshot. */
const CLOSE_GRACE_MS = 5000

/**
 * Receives snapshots on streams that peers have opened. Each call of `next` delivers one frame. This side buffers only
 * a bounded amount of unrequested data; back-pressure holds the rest at the sender. Calls for streams that have ended
 * are ignored.
 */
export class SnapshotReceiver {
  readonly #limits: TransportLimits
  readonly #counters: Counters
  readonly #throttle: SnapshotThrottle
  readonly #deliver: (input: TransportInput) => void
  readonly #snapshots = new Map<number, InboundSnapshot>()
  #lastNumber = 0

  constructor(
    limits: TransportLimits,
    counters: Counters,
    throttle: SnapshotThrottle,
    deliver: (input: TransportInput) => void
  ) {
    this.#limits = limits
    this.#counters = counters
    this.#throttle = throttle
    this.#deliver = deliver
  }

  /**
   * Accepts a snapshot stream that a peer has opened.
   * @param isTrusted whether this node trusts the peer. If not, the stream is rejected, and none of its data is
   * buffered.
   */
  accept(stream: Stream, peer: PeerId, isTrusted: boolean): void {
    if (stream.status !== 'open') return
    if (!isTrusted) return reject(stream, 'the sender is not accepted here')
    if (this.#snapshots.size >= this.#limits.snapshotsMax) return reject(stream, 'too many snapshots at once')
    const number = ++this.#lastNumber
    const source = new StreamSource(stream)
    const { snapshotStallMs } = this.#limits
    const snapshot: InboundSnapshot = {
      number,
      stream,
      source,
      frames: this.#throttle.pass(pipe(source, decodeFrames(SNAPSHOT_FRAME_SIZE_BYTES_MAX))),
      watchdog: setTimeout(
        () => this.#fail(snapshot, `no progress for ${snapshotStallMs} ms`),
        snapshotStallMs
      ).unref(),
      wanted: 0,
      pumping: false
    }
    this.#snapshots.set(number, snapshot)
    stream.addEventListener('message', () => {
      snapshot.watchdog.refresh()
    })
    stream.addEventListener('close', (event) => {
      this.#fail(snapshot, event.error?.message ?? 'the connection closed before the end')
    })
    this.#deliver({ kind: 'snapshot-opened', stream: number, peer })
  }

  /**
   * Requests one frame of the snapshot stream with this `number`. The frame is delivered as a `snapshot-frame` input.
   * If no frames are left, `snapshot-closed` is delivered instead, without an error.
   */
  next(number: number): void {
    const snapshot = this.#snapshots.get(number)
    if (snapshot === undefined) return
    snapshot.watchdog.refresh()
    snapshot.wanted++
    if (!snapshot.pumping) void this.#pump(snapshot)
  }

  /**
   * Ends the snapshot stream with this `number`: confirms to the sender that everything was received and stored, or
   * sends it `error`. No more inputs are delivered for the stream afterwards.
   */
  close(number: number, error: string | undefined): void {
    const snapshot = this.#snapshots.get(number)
    if (snapshot === undefined) return
    this.#forget(snapshot)
    const { stream } = snapshot
    if (error !== undefined) {
      this.#counters.snapshotsFailed++
      reject(stream, error)
      return
    }
    this.#counters.snapshotsReceived++
    const timer = setTimeout(() => {
      stream.abort(new Error('the sender did not close the stream'))
    }, CLOSE_GRACE_MS)
    timer.unref()
    stream.addEventListener('close', () => {
      clearTimeout(timer)
    })
    try {
      stream.send(Uint8Array.of(RESPONSE_OK))
      stream.close({ signal: AbortSignal.timeout(CLOSE_GRACE_MS) }).catch((cause: unknown) => {
        stream.abort(toError(cause))
      })
    } catch (cause) {
      stream.abort(toError(cause)) // the sender has disconnected, and gets no confirmation
    }
  }

  /** Aborts all streams without delivering inputs. */
  stop(): void {
    for (const snapshot of this.#snapshots.values()) {
      this.#forget(snapshot)
      snapshot.stream.abort(new Error('this node is stopping'))
    }
  }

  async #pump(snapshot: InboundSnapshot): Promise<void> {
    snapshot.pumping = true
    const { number, frames } = snapshot
    try {
      while (snapshot.wanted > 0 && this.#snapshots.has(number)) {
        const result = await frames.next()
        if (!this.#snapshots.has(number)) break
        snapshot.wanted--
        if (result.done === true) this.#deliver({ kind: 'snapshot-closed', stream: number, error: undefined })
        else this.#deliver({ kind: 'snapshot-frame', stream: number, payload: result.value })
      }
    } catch (error) {
      this.#fail(snapshot, messageOf(error))
    } finally {
      snapshot.pumping = false
    }
  }

  #fail(snapshot: InboundSnapshot, reason: string): void {
    if (!this.#snapshots.has(snapshot.number)) return
    this.#forget(snapshot)
    this.#counters.snapshotsFailed++
    snapshot.stream.abort(new Error(reason))
    this.#deliver({ kind: 'snapshot-closed', stream: snapshot.number, error: reason })
  }

  #forget(snapshot: InboundSnapshot): void {
    this.#snapshots.delete(snapshot.number)
    clearTimeout(snapshot.watchdog)
    snapshot.source.detach()
  }
}

/**
 * Sends the reason, then resets the stream. The reason arrives before the reset, unless the connection is congested.
 */
function reject(stream: Stream, reason: string): void {
  try {
    const text = Buffer.from(reason).subarray(0, REASON_BYTES_MAX)
    stream.send(Buffer.concat([Buffer.of(RESPONSE_FAILED), text]))
  } catch {
    // Ignore the error: the stream is already closed, so the sender knows that the snapshot has failed.
  }
  stream.abort(new Error(reason))
}
