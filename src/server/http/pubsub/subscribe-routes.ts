import * as v from 'valibot'
import { TOPIC_NAME_BYTES_MAX } from '../../../../protocols/pubsub/index.js'
import type { KvErrorDetail } from '../../../base/index.js'
import { type Publication, type Subscriber, type Topic, UNREAD_MESSAGES_BYTES_MAX } from '../../../ports/index.js'
import { type ResponseStream, SharedChunk } from '../response/response-stream.js'
import { admitEventStream, openEventStream } from '../response/event-stream.js'
import { JsonWriter } from '../response/json-writer.js'
import { responsesOverloaded } from '../response/reply.js'
import { MANY_KEYS } from '../connection/pipeline-sequencer.js'
import { type Input, type Route, formRoute, route, s } from '../declaration/index.js'
import type { Exchange } from '../exchange.js'
import { SUBSCRIBE_PATH } from '../paths.js'
import { badRequest } from '../request/request-error.js'
import { base64 } from '../store/schemas.js'
import { messageFields, topicName } from './schemas.js'

const TOPIC_COUNT_MAX = 1000
/**
 * The size limit of a subscription's form, about 3 MiB: enough for the most names of the greatest length, with every
 * byte escaped.
 */
const FORM_BYTES_MAX = TOPIC_COUNT_MAX * ('&channel='.length + 3 * TOPIC_NAME_BYTES_MAX)
const TOPIC_COUNT = `a subscription has 1 to ${TOPIC_COUNT_MAX} channels and patterns`
/** The approximate memory overhead of a queued message. */
const WAITING_OVERHEAD_BYTES = 128

const names = (description: string, example: string): v.GenericSchema<Buffer[] | undefined> =>
  s.optional(s.described(v.pipe(s.array(topicName), v.maxLength(TOPIC_COUNT_MAX, TOPIC_COUNT)), description, [example]))

const fields = {
  channel: names('Channels. Give at least one channel or pattern.', 'news'),
  pattern: names('Patterns of channels, with `*`, `?`, `[a-c]` and `\\` as in Redis.', 'news.*')
}

const eventDataSchema = s.named(
  'SubscriptionData',
  s.union(
    s.object({}, 'Of `subscribed` and `gap`.'),
    s.object(
      {
        pattern: s.optional(s.string('The pattern that has matched. Absent for a subscription to the channel itself.')),
        patternEncoding: base64('pattern'),
        ...messageFields
      },
      'Of an event without a name: one message.'
    ),
    s.object({ error: s.errorDetailSchema }, 'Of `ended`.')
  )
)

const responses = {
  200: { description: 'Events, until one side ends the subscription.', items: { 'text/event-stream': eventDataSchema } }
}

export const subscribeRoutes: Route[] = [
  route({
    id: 'subscribe',
    endpoint: `GET ${SUBSCRIBE_PATH}`,
    hasHead: false,
    need: 'read',
    summary: 'Receive the messages of channels',
    description:
      'Server-sent events. `subscribed` comes first: messages that are published from then on arrive. ' +
      'One without a name is a message. `gap`: earlier messages may have been missed. ' +
      '`ended`: the last event, with the reason.',
    fields,
    responses,
    handle: begin
  }),
  formRoute({
    id: 'subscribeByForm',
    endpoint: `POST ${SUBSCRIBE_PATH}`,
    need: 'read',
    summary: 'Receive the messages of more channels than a URL has space for',
    fields,
    example: { channel: ['news'] },
    sizeBytesMax: FORM_BYTES_MAX,
    responses,
    handle: begin
  })
]

function begin(exchange: Exchange, { channel: channels = [], pattern: patterns = [] }: Input<typeof fields>): void {
  // Copy the names: as views into the request's query string or body, they would keep all of it in memory.
  const topics = [
    ...channels.map((name): Topic => ({ kind: 'channel', name: new Uint8Array(name) })),
    ...patterns.map((name): Topic => ({ kind: 'pattern', name: new Uint8Array(name) }))
  ]
  if (topics.length === 0 || topics.length > TOPIC_COUNT_MAX)
    return exchange.fail(badRequest('channel', `${TOPIC_COUNT}, found ${topics.length}`).detail)
  exchange.runInOrder(MANY_KEYS, () => {
    exchange.releaseBody()
    new SubscriptionStream(exchange).start(topics)
  })
}

/** A publication is encoded once, however many subscribers it has. */
const chunks = new WeakMap<Publication, SharedChunk>()

/**
 * Encodes the part of a published message's server-sent event that is the same for all subscribers: everything from the
 * `channel` field on. The result is cached.
 */
function encodePublication(publication: Publication): SharedChunk {
  const known = chunks.get(publication)
  if (known !== undefined) return known
  const { channel, payload } = publication
  const json = new JsonWriter(channel.length + payload.length + 64).ascii('"channel":')
  const chunk = new SharedChunk(json.string(channel, 'channelEncoding').ascii(',').value(payload).ascii('}\n\n').bytes)
  chunks.set(publication, chunk)
  return chunk
}

function startOf({ kind, name }: Topic): string {
  if (kind !== 'pattern') return 'data: {'
  const json = new JsonWriter(name.length + 32).ascii('data: {"pattern":').string(name, 'patternEncoding')
  return json.ascii(',').bytes.toString('latin1')
}

interface WaitingMessage {
  readonly chunk: SharedChunk
  readonly topic: Topic
}

/** One subscription, from its request to its end. */
class SubscriptionStream implements Subscriber {
  readonly #exchange: Exchange
  /**
   * The event stream, created once the subscription is confirmed. Until then, a failure is sent as an ordinary error
   * response.
   */
  #stream: ResponseStream | undefined
  /**
   * The pub/sub messages that are not written yet: they arrived before the subscription was confirmed, or while the
   * stream was full. They count towards the memory limit for unread responses.
   */
  readonly #waiting = new Set<WaitingMessage>()
  #waitingBytes = 0
  /**
   * Whether a `gap` event (messages were missed) is waiting to be sent. It goes ahead of queued messages, so a backlog
   * cannot delay it.
   */
  #hasGap: boolean

  constructor(exchange: Exchange) {
    this.#exchange = exchange
    // A reconnecting `EventSource` sends the id of the `subscribed` event. It may have missed messages, so it gets a
    // `gap` event.
    this.#hasGap = exchange.request.headers['last-event-id'] !== undefined
  }

  start(topics: readonly Topic[]): void {
    const exchange = this.#exchange
    if (!admitEventStream(exchange)) return
    const { pubsub } = exchange.api
    exchange.whenSettled(() => {
      pubsub.unsubscribe(this, 'all')
      for (const message of this.#waiting) this.#remove(message)
    })
    pubsub.subscribe(
      this,
      topics,
      exchange.awaitResponse((failure) => {
        if (failure !== undefined) exchange.fail(failure.detail)
        if (exchange.settled) return
        this.#stream = openEventStream(exchange, () => this.#writeWaiting())
        this.#stream.writeText('id: 1\nevent: subscribed\ndata: {}\n\n')
        this.#writeWaiting()
      })
    )
  }

  deliver(publication: Publication, topic: Topic): void {
    const exchange = this.#exchange
    if (exchange.settled) return
    const chunk = encodePublication(publication)
    if (this.#waiting.size === 0 && this.#stream?.hasCapacity() === true) return this.#write(chunk, topic)
    const { responses } = exchange.shared
    if (this.#waitingBytes >= UNREAD_MESSAGES_BYTES_MAX || !chunk.hold(responses, exchange.client))
      return exchange.fail({ code: 'reader_too_slow', of: 'messages' })
    responses.add(exchange.client, WAITING_OVERHEAD_BYTES)
    this.#waitingBytes += chunk.content.length + WAITING_OVERHEAD_BYTES
    this.#waiting.add({ chunk, topic })
  }

  gap(): void {
    this.#hasGap = true
    if (!this.#exchange.settled) this.#writeWaiting()
  }

  ended(detail: KvErrorDetail): void {
    this.#exchange.fail(detail)
  }

  #writeWaiting(): void {
    if (this.#hasGap && this.#stream?.hasCapacity() === true) {
      this.#hasGap = false
      this.#stream.writeText('event: gap\ndata: {}\n\n')
    }
    for (const message of this.#waiting) {
      if (this.#stream?.hasCapacity() !== true) return
      this.#write(message.chunk, message.topic)
      this.#remove(message)
    }
  }

  #write(chunk: SharedChunk, topic: Topic): void {
    if (this.#stream?.write(chunk, startOf(topic)) === false) this.#exchange.fail(responsesOverloaded)
  }

  #remove(message: WaitingMessage): void {
    if (!this.#waiting.delete(message)) return
    const { client, shared } = this.#exchange
    message.chunk.release(shared.responses)
    shared.responses.release(client, WAITING_OVERHEAD_BYTES)
    this.#waitingBytes -= message.chunk.content.length + WAITING_OVERHEAD_BYTES
  }
}
