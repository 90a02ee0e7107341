import * as v from 'valibot'
import { TOPIC_NAME_BYTES_MAX } from '../../../../protocols/pubsub/index.ts'
import type { Topic } from '../../../ports/index.ts'
import type { ResponseStream } from '../response/response-stream.ts'
import { admitEventStream, openEventStream } from '../response/event-stream.ts'
import { responsesOverloaded } from '../response/reply.ts'
import { FieldReader, type Input, type Route, formRoute, route, s } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { SUBSCRIBE_PATH } from '../paths.ts'
import { RequestError, badRequest } from '../request/request-error.ts'
import { base64 } from '../store/schemas.ts'
import { BufferedSubscriber } from './buffered-subscriber.ts'
import { messageFields, topicName } from './schemas.ts'

const TOPIC_COUNT_MAX = 1000
/**
 * The size limit of a subscription's form, about 3 MiB: enough for the most names of the greatest length, with every
 * byte escaped.
 */
const FORM_BYTES_MAX = TOPIC_COUNT_MAX * ('&channel='.length + 3 * TOPIC_NAME_BYTES_MAX)
const TOPIC_COUNT = `a subscription has 1 to ${TOPIC_COUNT_MAX} channels and patterns`

const names = (description: string, example: string): v.GenericSchema<Buffer[] | undefined> =>
  s.optionalField(v.pipe(s.array(topicName), v.maxLength(TOPIC_COUNT_MAX, TOPIC_COUNT)), description, [example])

const fields = {
  channel: names('Channels. Give at least one channel or pattern.', 'news'),
  pattern: names('Patterns of channels, with `*`, `?`, `[a-c]` and `\\` as in Redis.', 'news.*')
}

export const subscriptionDataSchema = s.namedUnion(
  'SubscriptionData',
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

const responses = {
  200: {
    description: 'Events, until one side ends the subscription.',
    items: { 'text/event-stream': subscriptionDataSchema }
  }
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

const queryReader = new FieldReader(fields)

export function parseSubscribeQuery(query: string): Topic[] | RequestError {
  const input = queryReader.parse(Buffer.from(query))
  return input instanceof RequestError ? input : parseTopics(input)
}

function parseTopics({ channel: channels = [], pattern: patterns = [] }: Input<typeof fields>): Topic[] | RequestError {
  // Copy the names: as views into the request's query string or body, they would keep all of it in memory.
  const topics = [
    ...channels.map((name): Topic => ({ kind: 'channel', name: new Uint8Array(name) })),
    ...patterns.map((name): Topic => ({ kind: 'pattern', name: new Uint8Array(name) }))
  ]
  const isValid = topics.length > 0 && topics.length <= TOPIC_COUNT_MAX
  return isValid ? topics : badRequest('channel', `${TOPIC_COUNT}, found ${topics.length}`)
}

function begin(exchange: Exchange, input: Input<typeof fields>): void {
  const topics = parseTopics(input)
  if (topics instanceof RequestError) return exchange.fail(topics.detail)
  exchange.runInOrder(() => {
    exchange.releaseBody()
    if (admitEventStream(exchange)) streamSubscription(exchange, topics)
  })
}

function streamSubscription(exchange: Exchange, topics: readonly Topic[]): void {
  /** Created once the subscription is confirmed. Until then, a failure is sent as an ordinary error response. */
  let stream: ResponseStream | undefined
  const subscriber: BufferedSubscriber = new BufferedSubscriber(exchange, {
    hasCapacity: () => stream?.hasCapacity() === true,
    writeEvent(name) {
      stream ??= openEventStream(exchange, () => subscriber.resume())
      stream.writeText(`${name === 'subscribed' ? 'id: 1\n' : ''}event: ${name}\ndata: {}\n\n`)
    },
    writeMessage(chunk, start) {
      if (stream?.write(chunk, start) === false) exchange.fail(responsesOverloaded)
    },
    fail: (detail) => exchange.fail(detail)
  })
  // A reconnecting `EventSource` sends the id of the `subscribed` event, and may have missed messages.
  if (exchange.request.headers['last-event-id'] !== undefined) subscriber.gap()
  exchange.whenSettled(() => subscriber.cancel())
  subscriber.start(topics)
}
