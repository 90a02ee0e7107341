import type { KvErrorDetail } from '../../base/index.js'
import { PAYLOAD_BYTES_MAX, TOPIC_NAME_BYTES_MAX } from '../../../protocols/pubsub/index.js'
import type {
  CallOptions,
  Failed,
  Publication,
  PublishAnswer,
  PubSubApi,
  PubSubMeasurement,
  Subscriber,
  Topic,
  TopicCount,
  TopicKind
} from '../../ports/index.js'
import type { NodeContext } from '../context/node-context.js'
import type { WatchService } from '../watches/watch-service.js'
import { Notifications } from './notifications.js'
import { Subscriptions } from './subscriptions.js'
import { Topics } from './topics.js'

function nameProblem({ length }: Uint8Array): KvErrorDetail | undefined {
  if (length <= TOPIC_NAME_BYTES_MAX) return undefined
  const reason = `the name has ${length} bytes; at most ${TOPIC_NAME_BYTES_MAX} are allowed`
  return { code: 'bad_request', field: 'channel', reason }
}

function payloadProblem({ length }: Uint8Array): KvErrorDetail | undefined {
  return length > PAYLOAD_BYTES_MAX
    ? { code: 'value_too_large', sizeBytes: length, sizeBytesMax: PAYLOAD_BYTES_MAX }
    : undefined
}

/** Publish/subscribe (`DESIGN.md`). Its methods may be called at any time, also between turns. */
export class PubSub implements PubSubApi {
  readonly #topics = new Topics()
  readonly #subscriptions: Subscriptions
  readonly notifications: Notifications
  #publishedCount = 0

  constructor(node: NodeContext, watches: WatchService) {
    this.#subscriptions = new Subscriptions(this.#topics, (entry, by) => {
      if (entry.subscribers.size === Math.max(0, by)) this.notifications.changed(entry, by > 0)
    })
    this.notifications = new Notifications(node, watches, this.#topics, this.#subscriptions)
  }

  subscribe(subscriber: Subscriber, topics: readonly Topic[], done: (failure: Failed | undefined) => void): void {
    let detail = subscriber.requester?.lapse?.()
    for (const { name } of topics) detail ??= nameProblem(name)
    detail ??= this.notifications.excess(topics) ?? this.#subscriptions.add(subscriber, topics)
    if (detail !== undefined) return done({ kind: 'failed', detail })
    this.notifications.whenBegun(topics, () => done(undefined))
  }

  unsubscribe(subscriber: Subscriber, topics: readonly Topic[] | 'all', done?: () => void): void {
    this.#subscriptions.remove(subscriber, topics)
    done?.()
  }

  publish(publication: Publication, options: CallOptions, answer: (answer: PublishAnswer) => void): void {
    const detail =
      options.requester?.lapse?.() ?? nameProblem(publication.channel) ?? payloadProblem(publication.payload)
    if (detail !== undefined) return answer({ kind: 'failed', detail })
    this.#publishedCount++
    answer({
      kind: 'published',
      receiverCount: this.#subscriptions.deliver(publication, this.#topics.matching(publication))
    })
  }

  subscriberCount(topic: Topic): number {
    return this.#topics.get(topic)?.subscriberCount ?? 0
  }

  topics(kind: TopicKind): readonly TopicCount[] {
    return this.#topics.all(kind).map(({ topic, subscriberCount }) => ({ name: topic.name, subscriberCount }))
  }

  notificationFlags(): string {
    return this.notifications.flags
  }

  setNotificationFlags(flags: string): undefined {
    this.notifications.setFlags(flags)
  }

  get measurement(): PubSubMeasurement {
    const { deliveredCount, size, count } = this.#subscriptions
    return {
      published: this.#publishedCount,
      delivered: deliveredCount,
      sent: 0,
      received: 0,
      linksGivenUp: 0,
      topics: size.topicCount,
      subscriptions: count
    }
  }
}
