import type { Bytes, Multiaddr, PeerId } from '../base/index.ts'
import { unreachable } from '../base/index.ts'
import { DiskError } from './disk.ts'
import type { ClearedRange, Disk, DiskOperation, RangeRead, ReadView } from './disk.ts'
import type { Completion, NodeInput } from './node-input.ts'
import type { AddressSource, ChannelName, SnapshotFrames, Transport } from './transport.ts'

/**
 * A change, or a slow read, that a node requests from its disk or its network. Each kind stands for one method of
 * `Disk` or `Transport`, which documents the fields. The results come back as inputs.
 */
export type NodeEffect =
  /** Writes a batch to the disk. The result comes back as the input `flushed`. */
  | { readonly kind: 'write-batch'; readonly operations: Iterable<DiskOperation> }
  /**
   * Deletes a range of keys. The result comes back as the input `work-done` with this `completion`, or `clear-failed`.
   * `isAwaited` tells the disk whether something is waiting for the deletion; if not, the disk may throttle it.
   */
  | {
      readonly kind: 'clear-range'
      readonly range: ClearedRange
      readonly completion: Completion
      readonly isAwaited: () => boolean
    }
  /** Reads key ranges from the disk. The result comes back as the completion `ranges-read` with the same `job`. */
  | {
      readonly kind: 'read-ranges'
      readonly job: number
      readonly reads: readonly RangeRead[]
      readonly readView?: ReadView
    }
  | { readonly kind: 'send'; readonly peer: PeerId; readonly channel: ChannelName; readonly frame: Bytes }
  | { readonly kind: 'set-addresses'; readonly peer: PeerId; readonly multiaddrs: readonly Multiaddr[] }
  | { readonly kind: 'dial'; readonly multiaddr: Multiaddr }
  | { readonly kind: 'resolve'; readonly source: AddressSource }
  | { readonly kind: 'hang-up'; readonly peer: PeerId }
  | { readonly kind: 'trust'; readonly peer: PeerId; readonly isMember: boolean }
  | { readonly kind: 'use-relays'; readonly peers: readonly PeerId[] }
  | { readonly kind: 'find-addresses'; readonly peer: PeerId }
  | { readonly kind: 'discover'; readonly rendezvous: string }
  /**
   * Streams a snapshot to a peer. The result comes back as the completion `snapshot-sent` with the same `transfer`. A
   * snapshot may not fit in memory, so its `frames` are read on demand.
   */
  | {
      readonly kind: 'send-snapshot'
      readonly peer: PeerId
      readonly transfer: number
      readonly frames: SnapshotFrames
      readonly isUrgent: () => boolean
    }
  | { readonly kind: 'snapshot-next'; readonly stream: number }
  | { readonly kind: 'snapshot-close'; readonly stream: number; readonly error: string | undefined }

/** The only way for a node to change its disk or to use its network. */
export interface Effects {
  /** Starts the disk or network operation that `effect` describes, and does not wait for its result. */
  emit(effect: NodeEffect): void
}

/** The methods of the disk that change nothing. A node calls them directly. */
export type DiskReader = Pick<
  Disk,
  | 'batchBytesMax'
  | 'memoryBytesMax'
  | 'hasUnreportedDamage'
  | 'verifyFiles'
  | 'get'
  | 'peek'
  | 'getPart'
  | 'readView'
  | 'freeBytes'
  | 'freeSpace'
>
/** The methods of the transport that change nothing. A node calls them directly. */
export type TransportReader = Pick<
  Transport,
  'self' | 'multiaddrs' | 'isConnected' | 'peerAt' | 'relayOf' | 'arrivedValueBytes'
>

/** Performs the disk and network I/O that a node requests (its effects), in production and in the simulator. */
export class EffectRunner implements Effects {
  readonly #disk: Disk
  readonly #transport: Transport
  readonly #deliver: (input: NodeInput) => void

  /** @param deliver passes the result of an effect to the node */
  constructor(
    { disk, transport }: { readonly disk: Disk; readonly transport: Transport },
    deliver: (input: NodeInput) => void
  ) {
    this.#disk = disk
    this.#transport = transport
    this.#deliver = deliver
    disk.reportDamageTo?.((found) => {
      deliver({ kind: 'work-done', completion: { kind: 'damage-found', found } })
    })
  }

  emit(effect: NodeEffect): void {
    const transport = this.#transport
    switch (effect.kind) {
      case 'send':
        transport.send(effect.peer, effect.channel, effect.frame)
        return
      case 'write-batch':
        this.#write(effect.operations)
        return
      case 'clear-range':
        this.#clear(effect)
        return
      case 'read-ranges':
        this.#read(effect)
        return
      case 'set-addresses':
        transport.setAddresses(effect.peer, effect.multiaddrs)
        return
      case 'dial':
        transport.dial(effect.multiaddr)
        return
      case 'resolve':
        transport.resolve(effect.source)
        return
      case 'hang-up':
        transport.hangUp(effect.peer)
        return
      case 'trust':
        transport.trust(effect.peer, effect.isMember)
        return
      case 'use-relays':
        transport.useRelays(effect.peers)
        return
      case 'find-addresses':
        transport.findAddresses(effect.peer)
        return
      case 'discover':
        transport.discover(effect.rendezvous)
        return
      case 'send-snapshot':
        this.#sendSnapshot(effect)
        return
      case 'snapshot-next':
        transport.snapshotNext(effect.stream)
        return
      case 'snapshot-close':
        transport.snapshotClose(effect.stream, effect.error)
        return
      default:
        unreachable(effect)
    }
  }

  #write(operations: Iterable<DiskOperation>): void {
    this.#disk.write(operations, (error) => {
      this.#deliver({ kind: 'flushed', error })
    })
  }

  #clear({ range, completion, isAwaited }: NodeEffect & { kind: 'clear-range' }): void {
    this.#disk.clear(
      range,
      (error) => {
        this.#deliver(error === undefined ? { kind: 'work-done', completion } : { kind: 'clear-failed', error })
      },
      isAwaited
    )
  }

  #read({ job, reads, readView }: NodeEffect & { kind: 'read-ranges' }): void {
    this.#disk.readRanges(
      reads,
      (found) => {
        const outcome = found instanceof DiskError ? { code: found.code, reason: found.message } : found
        this.#deliver({ kind: 'work-done', completion: { kind: 'ranges-read', job, outcome } })
      },
      readView
    )
  }

  #sendSnapshot({ peer, transfer, frames, isUrgent }: NodeEffect & { kind: 'send-snapshot' }): void {
    this.#transport.sendSnapshot(
      peer,
      frames,
      (error) => {
        this.#deliver({ kind: 'work-done', completion: { kind: 'snapshot-sent', transfer, error } })
      },
      isUrgent
    )
  }
}
