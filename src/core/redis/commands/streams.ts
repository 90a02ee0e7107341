/** The Redis stream commands. */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, NOT_AN_INTEGER, SYNTAX, wrongArity } from '../errors.ts'
import { OK } from '../reply.ts'
import type { Reply } from '../reply.ts'
import type { CountedBTree } from '../storage/counted-btree.ts'
import { FIRST_ID, LAST_ID } from '../types/stream.ts'
import type { Stream, StreamId } from '../types/stream.ts'
import { integer, required, word } from './arguments.ts'
import { writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { DELIVERY_COMMANDS } from './group-deliveries.ts'
import { XGROUP } from './groups.ts'
import { firstIdAt, haveSameTime, parseStreamId, idText, nextId } from './stream-ids.ts'
import { STREAM_INFO_COMMANDS } from './stream-info.ts'
import { existingStream, STREAM_READ_COMMANDS, streamAt } from './stream-reads.ts'

/**
 * Approximate trimming (`~`) removes entries in batches of this many, so that most calls need not rewrite the stream's
 * oldest leaf. Batch boundaries are counted from the first entry ever added, like the boundaries of the radix tree
 * nodes in a Redis stream.
 */
const TRIM_BATCH_COUNT = 100
/** The most entries that approximate trimming (`~`) removes if no `LIMIT` is given, as in Redis. */
const TRIM_COUNT_MAX = 100 * TRIM_BATCH_COUNT
const TRIM_SYNTAX = 'MAXLEN|MINID [=|~] threshold [LIMIT count]'

interface Options {
  /** Counts the oldest entries that are to be trimmed according to `MAXLEN` or `MINID`. */
  dueCount?: (entries: CountedBTree) => number
  isApproximate: boolean
  limit?: number
  mayCreate: boolean
  /** The position of the first argument after the options. */
  end: number
}

function notNegative(name: string, arg: ByteString | undefined): number {
  const number = integer(arg)
  if (number < 0) throw new CommandError(`ERR The ${name} argument must be >= 0.`)
  return number
}

function parseThreshold(strategy: 'maxlen' | 'minid', arg: ByteString | undefined): (entries: CountedBTree) => number {
  const threshold = strategy === 'maxlen' ? notNegative('MAXLEN', arg) : parseStreamId(arg)
  return (entries) =>
    typeof threshold === 'string' ? entries.rankOf(threshold) : Math.max(0, entries.size - threshold)
}

function parseOptions(args: Args, isAdding: boolean): Options {
  const options: Options = { isApproximate: false, mayCreate: true, end: 1 }
  for (; options.end < args.length; options.end++) {
    const [option, next] = [word(args[options.end]), args[options.end + 1]]
    if (option === 'nomkstream' && isAdding) options.mayCreate = false
    else if (option === 'limit' && next !== undefined) options.limit = notNegative('LIMIT', args[++options.end])
    else if ((option === 'maxlen' || option === 'minid') && next !== undefined) {
      if (options.dueCount !== undefined)
        throw new CommandError(`${SYNTAX}, MAXLEN and MINID options at the same time are not compatible`)
      options.isApproximate = next === '~'
      options.end += (next === '~' || next === '=') && options.end + 2 < args.length ? 2 : 1
      options.dueCount = parseThreshold(option, args[options.end])
    } else if (isAdding) break
    else throw new CommandError(SYNTAX)
  }
  if (options.limit === undefined || options.isApproximate) return options
  const missing = options.dueCount === undefined ? 'specifying a trimming strategy' : 'the special ~ option'
  throw new CommandError(`${SYNTAX}, LIMIT cannot be used without ${missing}`)
}

/** Removes the oldest entries according to `MAXLEN` or `MINID`, and returns their number. */
function trim(stream: Stream, { dueCount, isApproximate, limit = TRIM_COUNT_MAX }: Options): number {
  const { entries } = stream
  let count = dueCount?.(entries) ?? 0
  if (isApproximate) {
    count = Math.min(count, limit || Infinity)
    const goneCount = stream.history.addedCount - entries.size
    if (count < entries.size) count = Math.max(0, count - ((goneCount + count) % TRIM_BATCH_COUNT))
  }
  entries.splice(0, count)
  return count
}

function add(key: ByteString, args: Args, context: Context): Reply {
  const options = parseOptions(args, true)
  const [given = '*', ...fields] = args.slice(options.end)
  const isExact = given !== '*' && !given.endsWith('-*')
  const wanted = given === '*' ? undefined : parseStreamId(isExact ? given : `${given.slice(0, -1)}0`)
  if (fields.length === 0 || fields.length % 2 === 1) throw new CommandError(wrongArity('xadd'))
  if (isExact && wanted === FIRST_ID) throw new CommandError('ERR The ID specified in XADD must be greater than 0-0')
  const stream = streamAt(key, context)
  if (!options.mayCreate && context.keys.find(key) === undefined) return null
  const { lastId } = stream.history
  if (lastId === LAST_ID)
    throw new CommandError('ERR The stream has exhausted the last possible ID, unable to add more items')
  const { clock } = context.keys
  let id = wanted ?? firstIdAt(Math.floor(clock.timeMs() - clock.aheadMs))
  if (id <= lastId) {
    id = nextId(lastId)
    if (isExact || (wanted !== undefined && !haveSameTime(id, wanted)))
      throw new CommandError('ERR The ID specified in XADD is equal or smaller than the target stream top item')
  }
  stream.append(id, fields)
  trim(stream, options)
  return idText(id)
}

function remove(key: ByteString, args: Args, context: Context): Reply {
  const stream = streamAt(key, context)
  if (context.keys.find(key) === undefined) return 0
  const { entries, history } = stream
  const { size } = entries
  let { maxDeletedId } = history
  for (const id of args.slice(1).map((arg) => parseStreamId(arg))) {
    const rank = stream.find(id)
    if (rank === undefined) continue
    entries.splice(rank, 1)
    if (id > maxDeletedId) maxDeletedId = id
  }
  if (maxDeletedId !== history.maxDeletedId) stream.history = { ...history, maxDeletedId }
  return size - entries.size
}

function setId(key: ByteString, args: Args, context: Context): Reply {
  const tooSmall = (what: string, than: string): CommandError =>
    new CommandError(`ERR The ${what} specified in XSETID is smaller than ${than}`)
  const lastId = parseStreamId(args[1])
  let addedCount: number | undefined
  let deletedId: StreamId = FIRST_ID
  for (let at = 2; at < args.length; at += 2) {
    const [option, value] = [word(args[at]), required(args[at + 1])]
    if (option === 'maxdeletedid') deletedId = parseStreamId(value)
    else if (option !== 'entriesadded') throw new CommandError(SYNTAX)
    else if ((addedCount = integer(value)) < 0) throw new CommandError('ERR entries_added must be positive')
    else if (!Number.isSafeInteger(addedCount)) throw new CommandError(NOT_AN_INTEGER)
    if (lastId < deletedId) throw tooSmall('ID', 'the provided max_deleted_entry_id')
  }
  const stream = existingStream(key, context)
  const { entries, history } = stream
  if (entries.size > 0 && lastId < entries.keyAt(entries.size - 1)) throw tooSmall('ID', 'the target stream top item')
  if (addedCount !== undefined && addedCount < entries.size) throw tooSmall('entries_added', 'the target stream length')
  stream.history = {
    lastId,
    maxDeletedId: deletedId === FIRST_ID ? history.maxDeletedId : deletedId,
    addedCount: addedCount ?? history.addedCount
  }
  return OK
}

export const STREAM_COMMANDS: readonly Command[] = [
  writeCommand(
    `XADD key [NOMKSTREAM] [${TRIM_SYNTAX}] *|id field value [field value ...]`,
    -5,
    'Appends an entry to a stream',
    add
  ),
  writeCommand(`XTRIM key ${TRIM_SYNTAX}`, -4, 'Removes the oldest entries', (key, args, context) => {
    const options = parseOptions(args, false)
    return trim(streamAt(key, context), options)
  }),
  writeCommand('XDEL key id [id ...]', -3, 'Removes entries', remove),
  writeCommand(
    'XSETID key last-id [ENTRIESADDED count] [MAXDELETEDID id]',
    -3,
    'Sets the id above which new entries lie',
    setId
  ),
  ...STREAM_READ_COMMANDS,
  ...STREAM_INFO_COMMANDS,
  XGROUP,
  ...DELIVERY_COMMANDS
]
