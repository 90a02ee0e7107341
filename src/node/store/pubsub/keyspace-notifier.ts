import { keyText, overloaded } from '../../../base/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import { NOTIFICATION_FLAGS_DEFAULT } from '../../../ports/index.ts'
import type { KeyChange, Topic, WatchEvent, WatchReader, WatchTarget } from '../../../ports/index.ts'
import type { StoreContext } from '../context.ts'
import type { WatchService } from '../watches/watch-service.ts'
import { buildNotifications, notifiedKeys, notifiesAny } from './notified-keys.ts'
import type { NotifiedKeys } from './notified-keys.ts'
import type { SubscriptionRegistry } from './subscription-registry.ts'
import type { TopicEntry, TopicRegistry } from './topic-registry.ts'

/** A watch that has ended is opened again within this many ms. */
const RETRY_MS = 250
/**
 * Each subscribed keyspace notification channel or pattern needs a key watch, and counts as this many bytes against the
 * memory budget for watches. That is twice the 2.5 KiB that a watch of the longest key takes, so half of the budget is
 * left for clients' watches.
 */
const TOPIC_BYTES = 5 * 1024

/**
 * One watch on keys, and the keyspace notification topics that it feeds. Topics on the same keys share a watch, so
 * their events stay in order.
 */
interface Feed {
  readonly target: WatchTarget
  readonly entries: Set<TopicEntry>
  /** Undefined while no watch is open. */
  reader: WatchReader | undefined
  /** The position in the stream of key changes at which the previous watch ended. The next watch resumes there. */
  position: string | undefined
  /**
   * Whether the watch has begun: every later change will be delivered, either at once or by a replay from the watch
   * history.
   */
  hasBegun: boolean
  /**
   * Whether subscribers already rely on this watch's events: it has run before, or a `subscribe` has returned without
   * waiting for it to start.
   */
  isExpected: boolean
}

const nameOf = ({ database, kind, key }: WatchTarget): string => `${database} ${kind} ${keyText(key)}`

/**
 * Publishes Redis keyspace notifications about key changes to the subscribers that are connected to this node
 * (`DESIGN.md`).
 */
export class KeyspaceNotifier {
  readonly #node: StoreContext
  readonly #watches: WatchService
  readonly #topics: TopicRegistry
  readonly #subscriptions: SubscriptionRegistry
  /**
   * The channels and patterns of this node's subscribers that can match a keyspace notification, each with the keys
   * that it covers.
   */
  readonly #notified = new Map<TopicEntry, NotifiedKeys>()
  #namedCount = 0
  readonly #feeds = new Map<string, Feed>()
  #flags: string | undefined
  #retryAtMs = Infinity
  /** The time by which this notifier needs another turn, or Infinity. */
  nextDeadlineMs = Infinity

  constructor(node: StoreContext, watches: WatchService, topics: TopicRegistry, subscriptions: SubscriptionRegistry) {
    this.#node = node
    this.#watches = watches
    this.#topics = topics
    this.#subscriptions = subscriptions
  }

  get flags(): string {
    return this.#flags ?? NOTIFICATION_FLAGS_DEFAULT
  }

  setFlags(flags: string): void {
    this.#flags = flags
    for (const [entry, keys] of this.#notified) this.#serve(entry, keys, this.#isOn(keys))
  }

  #isOn({ isNamed }: NotifiedKeys): boolean {
    return (isNamed || this.#flags !== undefined) && notifiesAny(this.flags)
  }

  /** The keys whose notifications the topic matches. Undefined unless the topic has a subscriber on this node. */
  #keysOf(topic: Topic): NotifiedKeys | undefined {
    const entry = this.#notified.size === 0 ? undefined : this.#topics.get(topic)
    return entry && this.#notified.get(entry)
  }

  /**
   * Returns an error if subscribing to these topics would exceed the limit on keyspace notification topics. Generic
   * patterns such as `*` do not count, because they share one watch.
   */
  checkLimit(topics: readonly Topic[]): KvErrorDetail | undefined {
    const countMax = Math.floor(this.#node.options.tuning.watchesBytesMax / TOPIC_BYTES)
    const count = topics.filter(
      (topic) => this.#keysOf(topic) === undefined && notifiedKeys(topic)?.isNamed === true
    ).length
    if (this.#namedCount + count <= countMax) return undefined
    const reason = `its clients may subscribe to at most ${countMax} channels and patterns of keyspace notifications; use one pattern for many keys`
    return overloaded(reason)
  }

  /** A topic has got its first subscriber on this node, or has lost its last. */
  onTopicChanged(entry: TopicEntry, hasSubscribers: boolean): void {
    const keys = hasSubscribers ? notifiedKeys(entry.topic) : this.#notified.get(entry)
    if (keys === undefined) return
    if (hasSubscribers) this.#notified.set(entry, keys)
    else this.#notified.delete(entry)
    if (keys.isNamed) this.#namedCount += hasSubscribers ? 1 : -1
    this.#serve(entry, keys, hasSubscribers && this.#isOn(keys))
  }

  /**
   * Keyspace notifications are fed by watches on the store. Returns a function that tells whether the watches that
   * these topics need have begun.
   */
  createStartedCheck(topics: readonly Topic[]): () => boolean {
    const feeds = this.#findStartingFeeds(topics)
    return () => feeds.every(({ hasBegun, entries }) => hasBegun || entries.size === 0)
  }

  /**
   * Called when a `subscribe` has completed. If the watch that feeds these topics' keyspace notifications begins only
   * later, the subscribers are then told that they may have missed some.
   */
  confirm(topics: readonly Topic[]): void {
    for (const feed of this.#findStartingFeeds(topics)) feed.isExpected = true
  }

  #findStartingFeeds(topics: readonly Topic[]): Feed[] {
    return topics.flatMap((topic) => {
      const keys = this.#keysOf(topic)
      const feed = keys !== undefined && this.#isOn(keys) ? this.#feeds.get(nameOf(keys.target)) : undefined
      return feed?.hasBegun === false ? feed : []
    })
  }

  #serve(entry: TopicEntry, { target }: NotifiedKeys, isOn: boolean): void {
    const name = nameOf(target)
    let feed = this.#feeds.get(name)
    if (isOn) {
      if (feed === undefined) {
        feed = {
          target,
          entries: new Set(),
          reader: undefined,
          position: undefined,
          hasBegun: false,
          isExpected: false
        }
        this.#feeds.set(name, feed)
        this.#open(feed)
      }
      feed.entries.add(entry)
    } else if (feed?.entries.delete(entry) === true && feed.entries.size === 0) {
      this.#feeds.delete(name)
      if (feed.reader !== undefined) this.#watches.takeOwn({ call: 'cancel-watch', reader: feed.reader })
      feed.reader = undefined
      this.#checkSoon()
    }
  }

  #open(feed: Feed): void {
    const reader: WatchReader = {
      event: (event) => {
        if (feed.reader === reader) this.#take(feed, event)
        return true
      }
    }
    feed.reader = reader
    const request = { targets: [feed.target], since: feed.position, withPrevious: false, latestOnly: false }
    this.#watches.takeOwn({ call: 'watch', request, reader })
  }

  #take(feed: Feed, event: WatchEvent): void {
    if (event.kind === 'changes') for (const change of event.changes) this.#notify(feed, change)
    else if (event.kind === 'reset') {
      feed.hasBegun = false
      this.#node.log.warn('subscribers have missed keyspace notifications, because the history of changes is gone')
    } else if (event.kind === 'ended') {
      feed.reader = undefined
      feed.position = event.position
      feed.hasBegun = event.position !== undefined && event.position !== 'start'
      this.#retryAtMs = Math.min(this.#retryAtMs, this.#node.turn.nowMs + RETRY_MS)
      this.#checkSoon()
    } else if (!feed.hasBegun) {
      feed.hasBegun = true
      if (feed.isExpected)
        for (const { subscribers } of feed.entries)
          for (const subscriber of subscribers) this.#subscriptions.gaps.report(subscriber, 'local')
      feed.isExpected = true
      this.#checkSoon()
    }
  }

  /**
   * Publishes the keyspace notifications for a key change, but only to the subscribed topics that this `Feed` of
   * changes serves. Another feed may deliver the same change for other topics.
   */
  #notify({ entries }: Feed, change: KeyChange): void {
    for (const publication of buildNotifications(change, this.flags)) {
      const { channel } = publication
      const matching: TopicEntry[] = []
      for (const entry of entries)
        if (entry.glob?.matches(channel) ?? Buffer.compare(entry.topic.name, channel) === 0) matching.push(entry)
      this.#subscriptions.deliver(publication, matching)
    }
  }

  #checkSoon(): void {
    this.nextDeadlineMs = 0
    this.#node.scheduler.requestTurn()
  }

  /**
   * Reopens the key watches that have ended, if a retry is due. To be called in every turn.
   * @returns whether a watch may have begun
   */
  endTurn(nowMs: number): boolean {
    if (nowMs < this.nextDeadlineMs) return false
    if (nowMs >= this.#retryAtMs) {
      this.#retryAtMs = Infinity
      for (const feed of this.#feeds.values()) if (feed.reader === undefined) this.#open(feed)
    }
    this.nextDeadlineMs = this.#retryAtMs
    return true
  }
}
