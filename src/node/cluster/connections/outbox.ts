import type { Bytes, PeerId } from '../../../base/index.ts'
import { encodeClusterFrames } from '../../../../protocols/cluster/index.ts'
import type { ClusterMessage } from '../../../../protocols/cluster/index.ts'
import {
  encodeKvFrameParts,
  encodeKvFrames,
  kvMessageSizeGuess,
  writeValueBytes
} from '../../../../protocols/kv/index.ts'
import type { KvMessage } from '../../../../protocols/kv/index.ts'
import { encodeMembershipFrames } from '../../../../protocols/membership/index.ts'
import type { MembershipMessage } from '../../../../protocols/membership/index.ts'
import { encodeReplicationFrameParts, encodeReplicationFrames } from '../../../../protocols/replication/index.ts'
import type { NodeHeartbeat, ReplicationMessage } from '../../../../protocols/replication/index.ts'
import type { ChannelName, Effects, TransportReader } from '../../../ports/index.ts'

/**
 * In each turn, at most this many replication messages are sent to a peer that is still being dialled. The rest are
 * dropped; Raft groups resend their messages anyway. Without this limit, a restarted node would first receive all the
 * vote requests that a thousand groups had sent while it was down.
 */
const WAITING_REPLICATION_MAX = 32

/**
 * Requests and responses whose value is longer than this use a separate stream, so that other requests and responses do
 * not wait behind them.
 */
export const SMALL_VALUE_BYTES_MAX = 16 * 1024

/** The two streams that carry requests and their responses. */
export type RequestChannel = Extract<ChannelName, 'kv' | 'values'>

/**
 * What the outbox needs to know about its recipients (from `PeerAuthorizer`): which peers are trusted or revoked, and
 * the version of the cluster map with the latest revocation (`revokedEpoch`), which a receiver must have before it
 * handles a frame.
 */
interface Audience {
  readonly revokedEpoch: number
  isTrusted(peer: PeerId): boolean
  isRevoked(peer: PeerId): boolean
}

const EVERYBODY: Audience = { revokedEpoch: 0, isTrusted: () => true, isRevoked: () => false }

class PeerOutbox {
  readonly cluster: ClusterMessage[] = []
  readonly membership: MembershipMessage[] = []
  readonly replication: Array<ReplicationMessage | NodeHeartbeat> = []
  readonly urgent: Array<ReplicationMessage | NodeHeartbeat> = []
  readonly kv: KvMessage[] = []
  /**
   * Messages for the separate `values` stream: those whose value is longer than `SMALL_VALUE_BYTES_MAX`, and those that
   * must not overtake them. Undefined if there are none, which is usual.
   */
  values: KvMessage[] | undefined
  /** The encoded pub/sub frames that are queued for this peer. Undefined if there are none, which is the usual case. */
  pubsub: Bytes[] | undefined

  /**
   * Whether the only messages queued for this peer are responses to membership probes (`ack` or `nack`), to which the
   * peer need not reply.
   */
  get isResponse(): boolean {
    const count = this.cluster.length + this.replication.length + this.urgent.length + this.kv.length
    return (
      count === 0 &&
      this.values === undefined &&
      this.pubsub === undefined &&
      this.membership.every(({ kind }) => kind === 'ack' || kind === 'nack')
    )
  }

  /**
   * Returns a copy of this outbox with only the messages that an untrusted peer may get: cluster and membership
   * messages, but none about stored keys. A revoked peer only gets the handshake and the reason for its rejection.
   */
  filterForUntrusted(isRevoked: boolean): PeerOutbox {
    const box = new PeerOutbox()
    for (const message of this.cluster)
      if (!isRevoked || message.kind === 'hello' || message.kind === 'reject') box.cluster.push(message)
    if (!isRevoked) for (const message of this.membership) box.membership.push(message)
    return box
  }
}

/**
 * Collects the messages of one turn, and sends them when the turn ends: one frame per peer and channel, or several if
 * the messages are too large for one.
 */
export class Outbox {
  readonly #transport: TransportReader
  readonly #effects: Effects
  readonly #sent: (to: PeerId, isResponse: boolean) => void
  readonly #audience: () => Audience
  #boxes = new Map<PeerId, PeerOutbox>()

  /**
   * @param sent called for each peer that a flush sends frames to. `isResponse` is true if the frames only contain
   * responses to the peer's probes
   */
  constructor(
    transport: TransportReader,
    effects: Effects,
    sent: (to: PeerId, isResponse: boolean) => void = () => {},
    audience = (): Audience => EVERYBODY
  ) {
    this.#audience = audience
    this.#transport = transport
    this.#effects = effects
    this.#sent = sent
  }

  cluster(to: PeerId, message: ClusterMessage): void {
    this.#box(to).cluster.push(message)
  }

  membership(to: PeerId, message: MembershipMessage): void {
    this.#box(to).membership.push(message)
  }

  replication(to: PeerId, message: ReplicationMessage | NodeHeartbeat): void {
    this.#box(to).replication.push(message)
  }

  /** Sends a replication message on a stream of its own, so that it does not wait behind large entries. */
  urgent(to: PeerId, message: ReplicationMessage | NodeHeartbeat): void {
    this.#box(to).urgent.push(message)
  }

  /**
   * Queues a key-value request or response for a peer.
   * @returns the stream on which the message will be sent
   */
  kv(to: PeerId, message: KvMessage, channel = channelOf(message)): RequestChannel {
    const box = this.#box(to)
    if (channel === 'kv') box.kv.push(message)
    else (box.values ??= []).push(message)
    return channel
  }

  pubsub(to: PeerId, frame: Bytes): void {
    const box = this.#box(to)
    box.pubsub ??= []
    box.pubsub.push(frame)
  }

  /** Hands every frame to the transport. */
  flush(): void {
    if (this.#boxes.size === 0) return
    const audience = this.#audience()
    const { revokedEpoch } = audience
    for (const [peer, all] of this.#boxes) {
      const box = audience.isTrusted(peer) ? all : all.filterForUntrusted(audience.isRevoked(peer))
      this.#sent(peer, box.isResponse)
      if (box.replication.length > WAITING_REPLICATION_MAX && !this.#transport.isConnected(peer))
        box.replication.length = WAITING_REPLICATION_MAX
      this.#send(peer, 'cluster', box.cluster, encodeClusterFrames)
      this.#send(peer, 'urgent', box.urgent, encodeReplicationFrames, revokedEpoch)
      this.#send(peer, 'replication', box.replication, encodeReplicationFrameParts, revokedEpoch)
      this.#send(peer, 'kv', box.kv, encodeKvFrames, revokedEpoch)
      if (box.values !== undefined) this.#send(peer, 'values', box.values, encodeKvFrameParts, revokedEpoch)
      if (box.pubsub !== undefined)
        for (const frame of box.pubsub) this.#effects.emit({ kind: 'send', peer, channel: 'pubsub', frame })
      this.#send(peer, 'membership', box.membership, encodeMembershipFrames)
    }
    // Replace the map instead of clearing it: after `clear`, V8 would keep the sent messages in memory until the next
    // full garbage collection.
    this.#boxes = new Map()
  }

  #send<Message>(
    peer: PeerId,
    channel: ChannelName,
    messages: readonly Message[],
    encode: (messages: readonly Message[], revokedEpoch: number) => Bytes[],
    revokedEpoch = 0
  ): void {
    if (messages.length === 0) return
    for (const frame of encode(messages, revokedEpoch)) this.#effects.emit({ kind: 'send', peer, channel, frame })
  }

  #box(peer: PeerId): PeerOutbox {
    return this.#boxes.get(peer) ?? this.#boxes.getOrInsert(peer, new PeerOutbox())
  }
}

/** The stream that suits the size of a message. */
function channelOf(message: KvMessage): RequestChannel {
  return valueBytesOf(message) <= SMALL_VALUE_BYTES_MAX ? 'kv' : 'values'
}

function valueBytesOf(message: KvMessage): number {
  if (message.kind === 'response')
    return message.response.kind === 'value' ? message.response.value.length : kvMessageSizeGuess(message)
  if (message.kind !== 'request') return kvMessageSizeGuess(message)
  const { request } = message
  return request.op === 'write' ? writeValueBytes(request.command.write) : kvMessageSizeGuess(message)
}
