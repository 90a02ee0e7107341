import { Glob } from '../../../base/index.ts'
import type { PeerId } from '../../../base/index.ts'
import type { Publication, Subscriber, Topic, TopicKind } from '../../../ports/index.ts'

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
const keyOf = (name: Uint8Array): string => asBuffer(name).toString('latin1')

/** A topic, and its subscribers on all nodes. */
export class TopicEntry {
  readonly topic: Topic
  readonly key: string
  readonly glob: Glob | undefined
  /** The subscribers on this node. */
  readonly subscribers = new Set<Subscriber>()
  /** The subscriber count of each other node that has subscribers, and the sum of these counts. */
  countByPeer: Map<PeerId, number> | undefined
  remoteCount = 0

  constructor({ kind, name }: Topic, key: string) {
    // Copy the name: a view would keep the whole request or frame in memory.
    this.topic = { kind, name: asBuffer(new Uint8Array(name)) }
    this.key = key
    this.glob = kind === 'pattern' ? new Glob(name) : undefined
  }

  get subscriberCount(): number {
    return this.subscribers.size + this.remoteCount
  }

  setRemote(peer: PeerId, count: number): void {
    this.countByPeer ??= new Map()
    this.remoteCount += count - (this.countByPeer.get(peer) ?? 0)
    if (count === 0) this.countByPeer.delete(peer)
    else this.countByPeer.set(peer, count)
  }
}

/**
 * The pub/sub topics (channels and patterns) that have a subscriber on this node, or on a peer with which it exchanges
 * pub/sub messages.
 */
export class TopicRegistry {
  readonly #byKind: Record<TopicKind, Map<string, TopicEntry>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map()
  }

  get(topic: Topic): TopicEntry | undefined {
    return this.#byKind[topic.kind].get(keyOf(topic.name))
  }

  all(kind: TopicKind): TopicEntry[] {
    return [...this.#byKind[kind].values()]
  }

  countOf(kind: TopicKind): number {
    return this.#byKind[kind].size
  }

  get count(): number {
    return Object.values(this.#byKind).reduce((sum, { size }) => sum + size, 0)
  }

  /** Yields the pub/sub topics that have subscribers on this node. */
  *local(): Iterable<TopicEntry> {
    for (const entries of Object.values(this.#byKind))
      for (const entry of entries.values()) if (entry.subscribers.size > 0) yield entry
  }

  /** Returns the topic's entry, creating it if needed. The caller must add a subscriber or release the entry. */
  open(topic: Topic): TopicEntry {
    return this.#byKind[topic.kind].getOrInsertComputed(keyOf(topic.name), (key) => new TopicEntry(topic, key))
  }

  /** Forgets the entry if it has no subscriber. */
  release(entry: TopicEntry): void {
    if (entry.subscriberCount === 0) this.#byKind[entry.topic.kind].delete(entry.key)
  }

  /** The entries that match a publication. The channel itself comes before the patterns, as in Redis. */
  matching({ kind, channel }: Pick<Publication, 'kind' | 'channel'>): TopicEntry[] {
    const exact = this.#byKind[kind].get(keyOf(channel))
    const found = exact === undefined ? [] : [exact]
    if (kind === 'channel')
      for (const entry of this.#byKind.pattern.values()) if (entry.glob?.matches(channel) === true) found.push(entry)
    return found
  }
}
