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
import { Subscriptions } from './subscriptions.js'
import { Topics } from './topics.js'

/** Is told when a topic gets its first subscriber on this node, and when it loses its last. Also between turns. */
export type LocalTopicListener = (topic: Topic, hasSubscribers: boolean) => void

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
  readonly #listeners: LocalTopicListener[] = []
  #publishedCount = 0

  constructor() {
    this.#subscriptions = new Subscriptions(this.#topics, (entry, by) => {
      if (entry.subscribers.size === Math.max(0, by)) for (const tell of this.#listeners) tell(entry.topic, by > 0)
    })
  }

  subscribe(subscriber: Subscriber, topics: readonly Topic[], done: (failure: Failed | undefined) => void): void {
    let detail = subscriber.requester?.lapse?.()
    for (const { name } of topics) detail ??= nameProblem(name)
    detail ??= this.#subscriptions.add(subscriber, topics)
    done(detail && { kind: 'failed', detail })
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
    answer({ kind: 'published', receiverCount: this.deliverLocally(publication) })
  }

  subscriberCount(topic: Topic): number {
    return this.#topics.get(topic)?.subscriberCount ?? 0
  }

  topics(kind: TopicKind): readonly TopicCount[] {
    return this.#topics.all(kind).map(({ topic, subscriberCount }) => ({ name: topic.name, subscriberCount }))
  }

  /** Gives a publication to the subscribers of this node only, whatever its size. @returns the number of deliveries */
  deliverLocally(publication: Publication): number {
    return this.#subscriptions.deliver(publication, this.#topics.matching(publication))
  }

  onLocalTopics(listener: LocalTopicListener): void {
    this.#listeners.push(listener)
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
