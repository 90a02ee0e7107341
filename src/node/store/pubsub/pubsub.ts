import { overloaded } from '../../../base/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import type { ProgramMessage } from '../../../../protocols/kv/index.ts'
import { PAYLOAD_BYTES_MAX, TOPIC_NAME_BYTES_MAX } from '../../../../protocols/pubsub/index.ts'
import { isSentinelEvent } from '../../../ports/index.ts'
import type {
  CallOptions,
  Failed,
  Publication,
  PublishResponse,
  PubSubApi,
  PubSubMeasurement,
  Subscriber,
  Topic,
  TopicCount,
  TopicKind
} from '../../../ports/index.ts'
import type { StoreContext } from '../context.ts'
import type { WatchService } from '../watches/watch-service.ts'
import type { ReliableLink } from './link.ts'
import { LinkManager, QUEUE_BYTES_MAX } from './link-manager.ts'
import { KeyspaceNotifier } from './keyspace-notifier.ts'
import { SubscriptionRegistry } from './subscription-registry.ts'
import { TopicRegistry } from './topic-registry.ts'

/** How long a change of subscriptions waits for the other nodes to confirm it, in ms. */
const CONFIRM_MS_MAX = 2000
/**
 * The maximum number of pattern matches spent on counting the receivers of the messages that one script publishes.
 * Beyond it, pattern subscribers are not counted. A script blocks the event loop, and this many matches take about 10
 * ms.
 */
const SCRIPT_MATCHES_MAX = 200_000
const QUEUE_FULL = overloaded('too many publications wait to be sent to another node')

/** A pub/sub API call that cannot complete until other nodes have responded or caught up. */
interface Waiter {
  readonly timeoutMs: number
  /**
   * When the call stops waiting. Set at the end of the turn that first handles the call, because the node has no
   * current time between turns.
   */
  deadlineMs?: number
  isReady(): boolean
  done(): void
}

const isFull = (link: ReliableLink): boolean => link.isFull
const isOverloaded = (link: ReliableLink): boolean => link.queuedBytes > QUEUE_BYTES_MAX

function validateName({ length }: Uint8Array): KvErrorDetail | undefined {
  if (length <= TOPIC_NAME_BYTES_MAX) return undefined
  const reason = `the name has ${length} bytes; at most ${TOPIC_NAME_BYTES_MAX} are allowed`
  return { code: 'bad_request', field: 'channel', reason }
}

function validatePayload({ length }: Uint8Array): KvErrorDetail | undefined {
  return length > PAYLOAD_BYTES_MAX
    ? { code: 'value_too_large', sizeBytes: length, sizeBytesMax: PAYLOAD_BYTES_MAX }
    : undefined
}

/** Publish/subscribe (`DESIGN.md`). Its methods may be called at any time, also between turns. */
export class PubSub implements PubSubApi {
  readonly links: LinkManager
  readonly #node: StoreContext
  readonly #topics = new TopicRegistry()
  readonly #subscriptions: SubscriptionRegistry
  readonly notifications: KeyspaceNotifier
  #waiters: Waiter[] = []
  /** The earliest deadline of `#waiters`, or 0 if one of them has no deadline yet. */
  #waitersDueMs = Infinity

  constructor(node: StoreContext, watches: WatchService) {
    this.#node = node
    this.#subscriptions = new SubscriptionRegistry(this.#topics, node.options.memoryBytes, (entry, by) => {
      this.links.onTopicChanged(entry, by)
      if (entry.subscribers.size === Math.max(0, by)) this.notifications.onTopicChanged(entry, by > 0)
    })
    this.notifications = new KeyspaceNotifier(node, watches, this.#topics, this.#subscriptions)
    this.links = new LinkManager(node, this.#topics, this.#subscriptions)
  }

  subscribe(subscriber: Subscriber, topics: readonly Topic[], done: (failure: Failed | undefined) => void): void {
    let detail = subscriber.requester?.invalidation?.()
    for (const { name } of topics) detail ??= validateName(name)
    if (!topics.every(isSentinelEvent)) detail ??= this.#node.duplicateClusters.conflict
    // Every node has a copy of each topic, so the heap limits them in all the cluster, beyond one table's worth.
    const isFull = this.#node.memory?.isShort === true && this.#topics.count >= this.#subscriptions.size.topicsMax
    if (isFull && topics.some((topic) => !isSentinelEvent(topic) && this.#topics.get(topic) === undefined))
      detail ??= overloaded('it is short of memory for the channels and patterns of all nodes')
    const isFirst = this.#subscriptions.count === 0
    detail ??= this.#subscriptions.add(subscriber, topics, (added) => this.notifications.checkLimit(added))
    if (detail !== undefined) return done({ kind: 'failed', detail })
    if (isFirst) this.links.openAll()
    // Confirm a subscription to Sentinel's event channels without waiting for other nodes. A client in Sentinel mode
    // subscribes just when a node has failed, and sends no command until it has the reply.
    if (topics.length > 0 && topics.every(isSentinelEvent)) return done(undefined)
    const { version } = this.links
    const confirm = (): void => {
      if (this.#subscriptions.has(subscriber)) this.#subscriptions.gaps.add(subscriber, version)
      this.notifications.confirm(topics)
      done(undefined)
    }
    this.#whenConfirmed(confirm, this.notifications.createStartedCheck(topics))
  }

  unsubscribe(subscriber: Subscriber, topics: readonly Topic[] | 'all', done?: () => void): void {
    this.#subscriptions.remove(subscriber, topics)
    if (done !== undefined) this.#whenConfirmed(done)
  }

  #whenConfirmed(done: () => void, hasBegun = (): boolean => true): void {
    const { version } = this.links
    const isReady = (): boolean => hasBegun() && this.links.isConfirmed(version)
    if (isReady()) done()
    else this.#wait({ timeoutMs: CONFIRM_MS_MAX, isReady, done })
  }

  publish(publication: Publication, options: CallOptions, callback: (response: PublishResponse) => void): void {
    const detail =
      options.requester?.invalidation?.() ??
      validateName(publication.channel) ??
      validatePayload(publication.payload) ??
      this.#node.duplicateClusters.conflict
    if (detail !== undefined) return callback({ kind: 'failed', detail })
    const entries = this.#topics.matching(publication)
    const links = this.links.to(entries)
    if (links.some(isOverloaded)) return callback({ kind: 'failed', detail: QUEUE_FULL })
    this.links.send(publication, links)
    let receiverCount = this.#subscriptions.deliver(publication, entries)
    for (const { remoteCount } of entries) receiverCount += remoteCount
    const published = { kind: 'published', receiverCount } as const
    if (!links.some(isFull)) callback(published)
    else
      this.#wait({ timeoutMs: options.timeoutMs, isReady: () => !links.some(isFull), done: () => callback(published) })
  }

  reportLoss(): void {
    this.links.reportLoss()
  }

  #wait(waiter: Waiter): void {
    this.#waiters.push(waiter)
    this.#waitersDueMs = 0
    this.#node.scheduler.requestTurn()
  }

  /**
   * Sends the queued Pub/Sub items, and completes the calls that no longer have to wait for other nodes. To be called
   * in every turn, before the turn's frames are sent.
   */
  endTurn(nowMs: number): void {
    const mayHaveBegun = this.notifications.endTurn(nowMs)
    const mayHaveChanged = this.links.endTurn(nowMs) || mayHaveBegun
    this.#subscriptions.gaps.flush()
    if (this.#waiters.length === 0 || (!mayHaveChanged && nowMs < this.#waitersDueMs)) return
    const waiters = this.#waiters
    const ready: Waiter[] = []
    this.#waiters = []
    this.#waitersDueMs = Infinity
    for (const waiter of waiters) {
      waiter.deadlineMs ??= nowMs + waiter.timeoutMs
      if (nowMs >= waiter.deadlineMs || waiter.isReady()) ready.push(waiter)
      else {
        this.#waiters.push(waiter)
        this.#waitersDueMs = Math.min(this.#waitersDueMs, waiter.deadlineMs)
      }
    }
    for (const waiter of ready) waiter.done()
  }

  get nextDeadlineMs(): number {
    return Math.min(this.links.checkAtMs, this.#waitersDueMs, this.notifications.nextDeadlineMs)
  }

  get inFlight(): Readonly<Record<string, number>> {
    return {
      subscriptions: this.#subscriptions.count,
      subscribedTopics: this.#topics.count,
      pubsubCalls: this.#waiters.length
    }
  }

  subscriberCount(topic: Topic): number {
    return this.#topics.get(topic)?.subscriberCount ?? 0
  }

  /**
   * Counts the subscribers in the cluster for a message that a script publishes (`Host.countReceivers` of
   * src/core/redis). `index` is the number of messages that the same command or transaction has published before. After
   * many messages, pattern subscribers are no longer counted, to bound the work.
   */
  countReceivers({ isShard, channel }: ProgramMessage, index: number): number {
    const [kind, name] = [isShard ? 'shard' : 'channel', Buffer.from(channel, 'latin1')] as const
    if (index * this.topicCount('pattern') > SCRIPT_MATCHES_MAX) return this.subscriberCount({ kind, name })
    return this.#topics.matching({ kind, channel: name }).reduce((sum, entry) => sum + entry.subscriberCount, 0)
  }

  topics(kind: TopicKind): readonly TopicCount[] {
    return this.#topics.all(kind).map(({ topic, subscriberCount }) => ({ name: topic.name, subscriberCount }))
  }

  topicCount(kind: TopicKind): number {
    return this.#topics.countOf(kind)
  }

  notificationFlags(): string {
    return this.notifications.flags
  }

  setNotificationFlags(flags: string): undefined {
    this.notifications.setFlags(flags)
  }

  get measurement(): PubSubMeasurement {
    const { deliveredCount, size, count } = this.#subscriptions
    return { delivered: deliveredCount, ...this.links.counts, topics: size.topicCount, subscriptions: count }
  }
}
