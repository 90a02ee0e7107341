/**
 * The publish/subscribe commands. The node distributes messages and subscriber counts across the cluster; `../pubsub`
 * has the code that runs for each connection.
 */
import type { Permission } from '../../access/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import { bytesOf, status } from '../../../core/redis/index.ts'
import type { Publication, PubSubApi, TopicKind } from '../../../ports/index.ts'
import { CommandError } from '../errors.ts'
import { LETTERS } from '../pubsub/encoding.ts'
import { copyBuffers } from '../resp/copy-buffers.ts'
import { EncodedList, latin1 } from '../resp/reply-writer.ts'
import { required, subcommands, word } from './arguments.ts'
import type { Subcommands } from './arguments.ts'
import { exclusive, local, publishCommand } from './command.ts'
import type { Command, Context } from './command.ts'
import { compileGlob } from './glob.ts'
import { anyToken } from './permissions.ts'
import type { PermissionCheck } from './permissions.ts'

/**
 * The most byte comparisons (steps) that matching channel names against a pattern may take in one listing. That many
 * block the node for about 100 ms.
 */
const LISTING_STEPS_MAX = 32_000_000
const ANY_NAME = Buffer.from('*')
const NOUNS: Readonly<Record<TopicKind, string>> = { channel: 'channel', pattern: 'pattern', shard: 'shardchannel' }
const PLURALS: Readonly<Record<TopicKind, string>> = {
  channel: 'channels',
  pattern: 'patterns',
  shard: 'shard channels'
}

const topics =
  (right: Permission, kind: TopicKind, count = Infinity): Exclude<PermissionCheck, 'nothing'> =>
  (principal, names) => {
    let error: KvErrorDetail | undefined
    if (!principal.isAdmin)
      for (const name of names.slice(0, count)) error ??= principal.authorizeTopic(right, { kind, name })
    return error
  }

function subscribeCommands(kind: TopicKind): Command[] {
  const [letter, noun, plural] = [LETTERS[kind].toUpperCase(), NOUNS[kind], PLURALS[kind]]
  return [
    exclusive(
      `${letter}SUBSCRIBE ${noun} [${noun} ...]`,
      -2,
      `Subscribes to ${plural}, for the messages of all nodes`,
      topics('read', kind),
      false,
      (names, command) => {
        command.session.subscriptions.subscribe(kind, names, command)
      }
    ),
    exclusive(
      `${letter}UNSUBSCRIBE [${noun} ...]`,
      -1,
      `Unsubscribes from these ${plural}, or from all`,
      anyToken,
      false,
      (names, command) => {
        command.session.subscriptions.unsubscribe(kind, names, command)
      }
    )
  ]
}

const publish = (kind: Publication['kind']): Command =>
  publishCommand(
    `${LETTERS[kind].toUpperCase()}PUBLISH ${NOUNS[kind]} message`,
    'Sends a message to the subscribers on all nodes, and counts them',
    topics('write', kind, 1),
    ([channel, payload]) => ({ kind, channel: required(channel), payload: required(payload) })
  )

/** The subscriptions that `PUBSUB` describes. On the cluster port they are this node's, since clients add them up. */
function subscriptionsOf(
  { server, session }: Context,
  kind: TopicKind
): Pick<PubSubApi, 'topics' | 'subscriberCount' | 'topicCount'> {
  if (session.cluster === undefined) return server.node.pubsub
  const counts = new Map<string, number>()
  for (const { subscriptions } of server.sessions)
    for (const name of subscriptions.names[kind]) counts.set(name, (counts.get(name) ?? 0) + 1)
  return {
    topics: () => Array.from(counts, ([name, subscriberCount]) => ({ kind, name: bytesOf(name), subscriberCount })),
    subscriberCount: ({ name }) => counts.get(latin1(name)) ?? 0,
    topicCount: () => counts.size
  }
}

const listing = (kind: Publication['kind']): Subcommands[string] => [
  0,
  1,
  ([pattern = ANY_NAME], context) => {
    const glob = compileGlob(pattern)
    const names = subscriptionsOf(context, kind)
      .topics(kind)
      .map(({ name }) => name)
    if (glob.searchedLength * names.reduce((sum, { length }) => sum + length, 0) > LISTING_STEPS_MAX)
      throw new CommandError(
        'LIMIT the pattern would take too long to match with all channels; use less text between two *'
      )
    const list = new EncodedList()
    list.add(names.filter((name) => glob.matches(name)))
    return list.reply()
  }
]

const counting = (kind: Publication['kind']): Subcommands[string] => [
  0,
  Infinity,
  (names, context) => {
    const subscriptions = subscriptionsOf(context, kind)
    return copyBuffers(names).flatMap((name) => [name, subscriptions.subscriberCount({ kind, name })])
  }
]

const HELP = [
  'PUBSUB describes the subscriptions of all connected nodes; on the cluster port, those of this node.',
  'CHANNELS [pattern], SHARDCHANNELS [pattern]: the channels that have subscribers.',
  'NUMSUB [channel ...], SHARDNUMSUB [channel ...]: how many subscribers each has, without those of patterns.',
  'NUMPAT: how many different patterns have subscribers.'
].map((line) => status(line))

const pubsubNeed: PermissionCheck = (principal, [subcommand, ...args], database) => {
  const name = word(subcommand)
  if (name.endsWith('channels')) return topics('read', 'pattern', 1)(principal, [...args, ANY_NAME], database)
  return name.endsWith('numsub') ? topics('read', 'channel')(principal, args, database) : undefined
}

const SUBSCRIBING = (['channel', 'pattern', 'shard'] as const).flatMap(subscribeCommands)
const WHILE_SUBSCRIBED = new Set([...SUBSCRIBING.map(({ name }) => name), 'ping', 'quit', 'reset'])

/**
 * Returns the error for a command that is not allowed in subscribed mode, otherwise undefined. The restriction exists
 * because in RESP2 a subscriber could not tell a command's reply from a pub/sub message.
 */
export const validateSubscriberCommand = (name: string): string | undefined =>
  WHILE_SUBSCRIBED.has(name)
    ? undefined
    : `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`

export const PUBSUB_COMMANDS: readonly Command[] = [
  ...SUBSCRIBING,
  publish('channel'),
  publish('shard'),
  {
    ...local(
      'PUBSUB CHANNELS [pattern]|NUMSUB [channel ...]|NUMPAT|SHARDCHANNELS [pattern]|SHARDNUMSUB [shardchannel ...]|HELP',
      -2,
      'Lists and counts the subscriptions of all nodes',
      pubsubNeed,
      subcommands('pubsub', {
        channels: listing('channel'),
        numsub: counting('channel'),
        numpat: [0, 0, (_args, context) => subscriptionsOf(context, 'pattern').topicCount('pattern')],
        shardchannels: listing('shard'),
        shardnumsub: counting('shard'),
        help: [0, 0, () => HELP]
      })
    ),
    isCostly: ([subcommand]) => word(subcommand).endsWith('channels')
  }
]
