import type { Bytes, Multiaddr, PeerId } from '../../src/base/index.ts'
import type {
  AddressSource,
  ChannelName,
  ClearedRange,
  Disk,
  DiskError,
  DiskOperation,
  FreeSpace,
  RangeRead,
  RangeResult,
  ReadView,
  SnapshotFrames,
  Transport,
  ValueHead
} from '../../src/ports/index.ts'

/**
 * Counts the side effects of a process (disk batches, frames, streams, responses to clients), and crashes the process
 * after a given number of them. So a crash can happen between any two effects of one turn, whose
 * remaining effects then never take place.
 */
export class CrashCountdown {
  #left = Infinity
  #spent = false
  readonly #crash: () => void

  /**
   * @param crash ends the simulated process once it has had its allowed number of side effects. Called once, in the
   * middle of a turn
   */
  constructor(crash: () => void) {
    this.#crash = crash
  }

  /**
   * Lets the simulated process have `count` more side effects (such as disk writes or sent frames), and then crashes
   * it.
   */
  limit(count: number): void {
    this.#left = count
    if (count === 0) this.#exhaust()
  }

  /**
   * Counts one side effect of the simulated process, such as a disk write, and crashes the process if it was the last
   * one allowed. Returns false if the process had already crashed, so that the side effect must not happen.
   */
  take(): boolean {
    if (this.#spent) return false
    if (--this.#left === 0) this.#exhaust()
    return true
  }

  #exhaust(): void {
    if (this.#spent) return
    this.#spent = true
    this.#crash()
  }
}

/**
 * Wraps the disk for one simulated process. Once the process has crashed (its `CrashCountdown` has run out), writes
 * have no effect.
 */
export class ProcessDisk implements Disk {
  declare readonly getPart?: NonNullable<Disk['getPart']>
  readonly #disk: Disk
  readonly #budget: CrashCountdown
  readonly #submitted: (operations: readonly DiskOperation[]) => void

  constructor(disk: Disk, budget: CrashCountdown, submitted: (operations: readonly DiskOperation[]) => void) {
    this.#disk = disk
    this.#budget = budget
    this.#submitted = submitted
    if (disk.getPart !== undefined) this.getPart = disk.getPart.bind(disk)
  }

  get batchBytesMax(): number {
    return this.#disk.batchBytesMax
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#disk.get(key)
  }

  peek(key: Uint8Array): Uint8Array | ValueHead | undefined {
    return this.#disk.peek === undefined ? this.#disk.get(key) : this.#disk.peek(key)
  }

  write(given: Iterable<DiskOperation>, done: (error: DiskError | undefined) => void): void {
    if (!this.#budget.take()) return
    const operations = [...given]
    this.#submitted(operations)
    this.#disk.write(operations, done)
  }

  clear(range: ClearedRange, done: (error: DiskError | undefined) => void): void {
    if (this.#budget.take()) this.#disk.clear(range, done)
  }

  readView(): ReadView {
    return this.#disk.readView()
  }

  readRanges(
    reads: readonly RangeRead[],
    done: (outcome: readonly RangeResult[] | DiskError) => void,
    readView?: ReadView
  ): void {
    this.#disk.readRanges(reads, done, readView)
  }

  freeBytes(pendingBytes?: number): number {
    return this.#disk.freeBytes(pendingBytes)
  }

  freeSpace(pendingBytes?: number): FreeSpace {
    return this.#disk.freeSpace(pendingBytes)
  }
}

/**
 * Wraps the transport for one simulated process. Once the process has crashed (its `CrashCountdown` has run out),
 * sending has no effect.
 */
export class ProcessTransport implements Transport {
  readonly self: PeerId
  readonly #transport: Transport
  readonly #budget: CrashCountdown

  constructor(transport: Transport, budget: CrashCountdown) {
    this.self = transport.self
    this.#transport = transport
    this.#budget = budget
  }

  multiaddrs(): readonly Multiaddr[] {
    return this.#transport.multiaddrs()
  }

  isConnected(peer: PeerId): boolean {
    return this.#transport.isConnected(peer)
  }

  arrivedValueBytes(peer: PeerId): number {
    return this.#transport.arrivedValueBytes(peer)
  }

  send(peer: PeerId, channel: ChannelName, frame: Bytes): void {
    if (this.#budget.take()) this.#transport.send(peer, channel, frame)
  }

  setAddresses(peer: PeerId, multiaddrs: readonly Multiaddr[]): void {
    this.#transport.setAddresses(peer, multiaddrs)
  }

  dial(multiaddr: Multiaddr): void {
    if (this.#budget.take()) this.#transport.dial(multiaddr)
  }

  peerAt(multiaddr: Multiaddr): PeerId | undefined {
    return this.#transport.peerAt(multiaddr)
  }

  resolve(source: AddressSource): void {
    this.#transport.resolve(source)
  }

  hangUp(peer: PeerId): void {
    if (this.#budget.take()) this.#transport.hangUp(peer)
  }

  trust(peer: PeerId, isMember?: boolean): void {
    this.#transport.trust(peer, isMember)
  }

  useRelays(peers: readonly PeerId[]): void {
    this.#transport.useRelays(peers)
  }

  relayOf(peer: PeerId): PeerId | undefined {
    return this.#transport.relayOf(peer)
  }

  findAddresses(peer: PeerId): void {
    this.#transport.findAddresses(peer)
  }

  discover(rendezvous: string): void {
    this.#transport.discover(rendezvous)
  }

  sendSnapshot(peer: PeerId, frames: SnapshotFrames, done: (error: string | undefined) => void): void {
    if (this.#budget.take()) this.#transport.sendSnapshot(peer, frames, done)
  }

  snapshotNext(stream: number): void {
    this.#transport.snapshotNext(stream)
  }

  snapshotClose(stream: number, error: string | undefined): void {
    this.#transport.snapshotClose(stream, error)
  }
}
