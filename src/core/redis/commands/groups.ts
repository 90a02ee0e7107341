/** `XGROUP`, and the lookups that all commands on consumer groups share. */
import { GROUP_NAME_BYTES_MAX, toClusterMs } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, NOT_AN_INTEGER } from '../errors.ts'
import { OK } from '../reply.ts'
import type { Reply } from '../reply.ts'
import { GroupTable } from '../types/consumer-group.ts'
import type { Consumer, ConsumerGroup } from '../types/consumer-group.ts'
import { FIRST_ID, LAST_ID } from '../types/stream.ts'
import { integer, untilNul, word } from './arguments.ts'
import { beginWrite, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { parseStreamId } from './stream-ids.ts'
import { streamAt } from './stream-reads.ts'
import { subcommandSyntaxError, withSubcommands } from './subcommands.ts'

const NEEDS_KEY =
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.'

const quote = (name: ByteString): ByteString => `'${untilNul(name.slice(0, GROUP_NAME_BYTES_MAX))}'`

/** The consumer groups of the stream at a key. An absent key has none. */
export const groupsAt = (key: ByteString, { keys }: Context): GroupTable =>
  new GroupTable(keys.openOrCreate(key, 'stream'))

/** The timestamp for deliveries. Uses the log's monotonic clock, so idle times grow even if clocks are set back. */
export const deliveryTimeMs = ({ keys }: Context): number => Math.floor(keys.clock.timeMs())

/** The ms elapsed since `timeMs`, from `deliveryTimeMs`. One restored from the future must not block claims. */
export function idleMsSince(timeMs: number, context: Context): number {
  const { slewEndMs } = context.keys.clock
  return Math.abs(toClusterMs(deliveryTimeMs(context), slewEndMs) - toClusterMs(timeMs, slewEndMs))
}

/** Opens a group. @throws {CommandError} `NOGROUP`, ending with `suffix`, if the key or the group is absent */
export function openGroup([key = '', name = '']: Args, context: Context, suffix = ''): ConsumerGroup {
  const group = groupsAt(key, context).find(name)
  if (group !== undefined) return group
  throw new CommandError(`NOGROUP No such key ${quote(key)} or consumer group ${quote(name)}${suffix}`)
}

/** Like `openGroup`, with the arguments and the errors of a subcommand of `XGROUP` or `XINFO`. */
export function openGroupOfSubcommand([, key = '', name = '']: Args, context: Context): ConsumerGroup {
  const group = openExistingGroups(key, context).find(name)
  if (group !== undefined) return group
  throw new CommandError(`NOGROUP No such consumer group ${quote(name)} for key name ${quote(key)}`)
}

function openExistingGroups(key: ByteString, context: Context): GroupTable {
  if (context.keys.find(key) === undefined) throw new CommandError(NEEDS_KEY)
  return groupsAt(key, context)
}

/** @throws {CommandError} if the name of a group or consumer is too long */
export function checkName({ length }: ByteString): void {
  if (length > GROUP_NAME_BYTES_MAX)
    throw new CommandError(
      `LIMIT the name of a group or consumer may have at most ${GROUP_NAME_BYTES_MAX} bytes; this one has ${length}`
    )
}

export function findOrAddConsumer(group: ConsumerGroup, name: ByteString, context: Context): Consumer {
  const consumer = group.findConsumer(name)
  if (consumer !== undefined) return consumer
  checkName(name)
  beginWrite(context)
  return group.addConsumer({ name, seenMs: deliveryTimeMs(context), activeMs: -1 })
}

function parseOptions(args: Args): { makesStream: boolean; readCount: number } {
  let [makesStream, readCount] = [false, -1]
  for (let at = 4; at < args.length; at++) {
    if (word(args[at]) === 'mkstream' && word(args[0]) === 'create') makesStream = true
    else if (word(args[at]) !== 'entriesread' || ++at === args.length) throw subcommandSyntaxError('XGROUP', args[0])
    else if ((readCount = integer(args[at])) < -1)
      throw new CommandError('ERR value for ENTRIESREAD must be positive or -1')
    else if (!Number.isSafeInteger(readCount)) throw new CommandError(NOT_AN_INTEGER)
  }
  return { makesStream, readCount }
}

function create(_subcommand: ByteString, args: Args, context: Context): Reply {
  const [, key = '', name = '', id] = args
  const { makesStream, readCount } = parseOptions(args)
  const groups = makesStream ? groupsAt(key, context) : openExistingGroups(key, context)
  const lastId = id === '$' ? streamAt(key, context).history.lastId : parseStreamId(id)
  if (groups.find(name) !== undefined) throw new CommandError('BUSYGROUP Consumer Group name already exists')
  checkName(name)
  groups.add(name, { lastId, readCount })
  return OK
}

function setId(_subcommand: ByteString, args: Args, context: Context): Reply {
  const { readCount } = parseOptions(args)
  const [group, id] = [openGroupOfSubcommand(args, context), args[3]]
  const lastId =
    id === '$' ? group.stream.history.lastId : id === '-' ? FIRST_ID : id === '+' ? LAST_ID : parseStreamId(id)
  group.position = { lastId, readCount }
  return OK
}

function destroy(_subcommand: ByteString, [, key = '', name = '']: Args, context: Context): Reply {
  const groups = openExistingGroups(key, context)
  const group = groups.find(name)
  if (group !== undefined) groups.delete(group)
  return Number(group !== undefined)
}

function createConsumer(_subcommand: ByteString, args: Args, context: Context): Reply {
  const group = openGroupOfSubcommand(args, context)
  const { consumerCount } = group
  findOrAddConsumer(group, args[3]!, context)
  return group.consumerCount - consumerCount
}

function deleteConsumer(_subcommand: ByteString, args: Args, context: Context): Reply {
  const group = openGroupOfSubcommand(args, context)
  const consumer = group.findConsumer(args[3]!)
  return consumer === undefined ? 0 : group.deleteConsumer(consumer)
}

export const XGROUP: Command = withSubcommands('XGROUP', 'Manages consumer groups and their consumers', [
  writeCommand('CREATE key group id|$ [MKSTREAM] [ENTRIESREAD count]', -5, 'Creates a group', create),
  writeCommand('SETID key group id|$ [ENTRIESREAD count]', -5, 'Sets the id after which a group reads', setId),
  writeCommand('DESTROY key group', 4, 'Removes a group', destroy),
  writeCommand('CREATECONSUMER key group consumer', 5, 'Creates a consumer', createConsumer),
  writeCommand('DELCONSUMER key group consumer', 5, 'Removes a consumer and its pending entries', deleteConsumer)
])
