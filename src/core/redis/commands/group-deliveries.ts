/** The commands that deliver a stream's entries to the consumers of a group, and that acknowledge them. */
import { afterMs, atMs, STEP_OUTPUT_BYTES_MAX, VALUE_SIZE_BYTES_MAX } from '../../../../protocols/kv/index.ts'
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import { inPairs, NO_ARRAY } from '../reply.ts'
import type { Reply } from '../reply.ts'
import type { Consumer, ConsumerGroup, PendingEntry } from '../types/consumer-group.ts'
import { advancePosition } from '../types/group-lag.ts'
import { FIRST_ID } from '../types/stream.ts'
import type { StreamId } from '../types/stream.ts'
import { atLeast, integer, truncateForError, untilNul, word } from './arguments.ts'
import { beginWrite, blockOrReply, writeCommand } from './command.ts'
import type { Args, Blocking, Command, Context } from './command.ts'
import { deliveryTimeMs, findOrAddConsumer, groupsAt, idleMsSince, openGroup } from './groups.ts'
import { above, idText, isStreamId, parseBound, parseStreamId } from './stream-ids.ts'
import { readArguments } from './stream-reads.ts'

/** The most entries that `XREADGROUP` returns without `COUNT`. */
const DEFAULT_READ_COUNT = 10_000
/** A reply gets no further entry once it has about this many bytes, so that no backlog exceeds a step's limits. */
const REPLY_BYTES_TARGET = STEP_OUTPUT_BYTES_MAX / 2
/** Upper bounds on the bytes of overhead in the reply and the Raft log: per stream entry, and per field or value. */
const OVERHEAD_BYTES = { entry: 160, string: 12 } as const
/** Redis' limits for `XAUTOCLAIM`: default and maximum `COUNT`. It scans at most `attempts` × `COUNT` entries. */
const AUTOCLAIM = { count: 100, countMax: 2 ** 59, attempts: 10 } as const

const NEW_ENTRIES = '>'
const MEANINGLESS_ID =
  'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.'

/** Collects stream entries for a reply until a count or byte limit is reached. The first entry may have any size. */
class ReplyPage {
  readonly entries: Reply[] = []
  bytes = 0
  readonly #otherBytes: number
  readonly #limits: { readonly count: number; readonly bytes: number }

  /** @param otherBytes the bytes that the reply already has */
  constructor(limits: { readonly count: number; readonly bytes: number }, otherBytes = 0) {
    this.#otherBytes = otherBytes
    this.#limits = limits
  }

  get isFull(): boolean {
    return this.entries.length >= this.#limits.count || this.bytes >= this.#limits.bytes
  }

  /**
   * @param fields `NO_ARRAY` for a deleted entry, or undefined to reply with the id alone
   * @returns false, without adding it, if the entry would make a reply with other entries too large
   */
  add(id: StreamId, fields: ByteString[] | typeof NO_ARRAY | undefined): boolean {
    let bytes = this.bytes + OVERHEAD_BYTES.entry
    if (Array.isArray(fields)) for (const { length } of fields) bytes += OVERHEAD_BYTES.string + length
    if (this.#otherBytes + this.bytes > 0 && this.#otherBytes + bytes > VALUE_SIZE_BYTES_MAX) return false
    this.entries.push(fields === undefined ? idText(id) : [idText(id), fields])
    this.bytes = bytes
    return true
  }
}

/** One consumer's delivery from one stream. */
interface Delivery {
  readonly group: ConsumerGroup
  readonly consumer: Consumer
  readonly page: ReplyPage
}

function recordDelivery({ group, consumer }: Delivery, isActive: boolean, context: Context): void {
  const seenMs = deliveryTimeMs(context)
  group.updateConsumer({ ...consumer, seenMs, activeMs: isActive ? seenMs : consumer.activeMs })
}

function deliverNew(delivery: Delivery, needsAck: boolean, context: Context): void {
  const { group, consumer, page } = delivery
  const { stream, unreadCount } = group
  if (unreadCount === 0) return
  beginWrite(context)
  const ids: StreamId[] = []
  for (let rank = stream.entries.size - unreadCount; rank < stream.entries.size && !page.isFull; rank++) {
    const id = stream.entries.keyAt(rank)
    if (!page.add(id, stream.fieldsAt(rank))) break
    ids.push(id)
  }
  if (ids.length === 0) return
  group.position = advancePosition(group.position, ids, stream)
  const deliveredMs = deliveryTimeMs(context)
  if (needsAck) group.putPending(ids.map((id) => ({ id, owner: consumer.serial, deliveredMs, deliveryCount: 1 })))
  recordDelivery(delivery, needsAck, context)
}

function deliverPending(delivery: Delivery, afterId: StreamId, context: Context): void {
  const { group, consumer, page } = delivery
  const delivered: PendingEntry[] = []
  for (const pending of group.scanPending(consumer, above(afterId))) {
    if (page.isFull) break
    const rank = group.stream.find(pending.id)
    if (!page.add(pending.id, rank === undefined ? NO_ARRAY : group.stream.fieldsAt(rank))) break
    if (rank === undefined) continue
    beginWrite(context)
    delivered.push({ ...pending, deliveredMs: deliveryTimeMs(context), deliveryCount: pending.deliveryCount + 1 })
  }
  if (delivered.length === 0) return
  group.putPending(delivered)
  recordDelivery(delivery, false, context)
}

/** Parses the arguments of `XREADGROUP`, which are those of `XREAD` and two more options. */
function parseReadGroup(args: Args): ReturnType<typeof readArguments> & { names: Args; ids: Args; needsAck: boolean } {
  const common: ByteString[] = []
  let names: Args | undefined
  let [at, needsAck] = [0, true]
  for (; at < args.length && word(args[at]) !== 'streams'; at++) {
    if (word(args[at]) === 'noack') needsAck = false
    else if (word(args[at]) === 'group') names = args.slice(at + 1, (at += 2) + 1)
    else common.push(...args.slice(at, ++at + 1))
  }
  const parsed = readArguments([...common, ...args.slice(at)])
  if (names === undefined) throw new CommandError('ERR Missing GROUP option for XREADGROUP')
  return { ...parsed, names, ids: args.slice(-parsed.keys.length), needsAck }
}

function findBlocking(args: Args): Blocking | undefined {
  const { blocking, names, ids, count } = parseReadGroup(args)
  if (blocking === undefined || ids.some((id) => id !== NEW_ENTRIES)) return undefined
  return { ...blocking, group: { name: names[0]!, count: Math.min(count || Infinity, DEFAULT_READ_COUNT) } }
}

function readGroup(_key: ByteString, args: Args, context: Context): Reply {
  const { keys, count, names, ids, needsAck } = parseReadGroup(args)
  const [groupName = '', consumerName = ''] = names
  // A blocking `XREADGROUP` runs as a write only after a read-only attempt has found all its streams. So a stream that
  // is missing now was deleted meanwhile (`../GROUPS.md`, "Blocking reads").
  if (context.mayBlock && context.isLogged && keys.some((key) => context.keys.inspect(key)?.type !== 'stream'))
    throw new CommandError('UNBLOCKED the stream key no longer exists')
  const reads = keys.map((key, at) => {
    const group = openGroup([key, groupName], context, ' in XREADGROUP with GROUP option')
    if (ids[at] === '$') throw new CommandError(MEANINGLESS_ID)
    return { key, group, afterId: ids[at] === NEW_ENTRIES ? undefined : parseStreamId(ids[at]) }
  })
  // A new consumer must not block, because blocking would roll back its creation. An existing consumer always blocks in
  // its first, read-only attempt. The master wakes it when there are entries to deliver.
  const mayWait = context.mayBlock && reads.every(({ group }) => group.findConsumer(consumerName) !== undefined)
  if (mayWait && !context.isLogged) return blockOrReply(context, NO_ARRAY)
  const limits = { count: count || DEFAULT_READ_COUNT, bytes: REPLY_BYTES_TARGET / keys.length }
  const flat: Reply[] = []
  let bytes = 0
  for (const { key, group, afterId } of reads) {
    const page = new ReplyPage(limits, afterId === undefined ? bytes : 0)
    const delivery = { group, consumer: findOrAddConsumer(group, consumerName, context), page }
    // Return pending entries even if the reply is already large: an empty list would tell the client that it has none.
    if (afterId !== undefined) deliverPending(delivery, afterId, context)
    else if (bytes < REPLY_BYTES_TARGET) deliverNew(delivery, needsAck, context)
    if (afterId !== undefined || page.entries.length > 0) flat.push(key, page.entries)
    bytes += page.bytes
  }
  if (flat.length > 0) return context.protocol === 3 ? { kind: 'map', flat } : inPairs(flat)
  return mayWait ? blockOrReply(context, NO_ARRAY) : NO_ARRAY
}

function acknowledge(key: ByteString, args: Args, context: Context): Reply {
  const group = groupsAt(key, context).find(args[1]!)
  if (group === undefined) return 0
  const ids = [...new Set(args.slice(2).map((arg) => parseStreamId(arg)))].sort()
  const found = ids.flatMap((id) => group.findPending(id) ?? [])
  group.deletePending(found)
  return found.length
}

interface ClaimOptions {
  isForced: boolean
  isJustId: boolean
  deliveredMs: number
  /** The delivery count to give the claimed entries (`RETRYCOUNT`). Negative if none is specified. */
  deliveryCount: number
  lastId: StreamId
}

function parseClaimOptions(args: Args, context: Context): ClaimOptions {
  const [nowMs, { clock }] = [deliveryTimeMs(context), context.keys]
  const options = { isForced: false, isJustId: false, deliveredMs: nowMs, deliveryCount: -1, lastId: FIRST_ID }
  for (let at = 0; at < args.length; at++) {
    const [option, hasValue] = [word(args[at]), at + 1 < args.length]
    const takeInteger = (): number =>
      integer(args[++at], `ERR Invalid ${option.toUpperCase()} option argument for XCLAIM`)
    if (option === 'force') options.isForced = true
    else if (option === 'justid') options.isJustId = true
    else if (option === 'idle' && hasValue) options.deliveredMs = afterMs(nowMs, -takeInteger(), clock.slewEndMs)
    else if (option === 'time' && hasValue) options.deliveredMs = atMs(takeInteger(), clock)
    else if (option === 'retrycount' && hasValue) options.deliveryCount = takeInteger()
    else if (option === 'lastid' && hasValue) options.lastId = parseStreamId(args[++at])
    else throw new CommandError(`ERR Unrecognized XCLAIM option '${untilNul(truncateForError(args[at]))}'`)
  }
  if (options.deliveredMs < 0 || options.deliveredMs > nowMs) options.deliveredMs = nowMs
  return options
}

function claim(_key: ByteString, args: Args, context: Context): Reply {
  const group = openGroup(args, context)
  const idleMsMin = integer(args[3], 'ERR Invalid min-idle-time argument for XCLAIM')
  const ids: StreamId[] = []
  while (isStreamId(args[4 + ids.length])) ids.push(parseStreamId(args[4 + ids.length]))
  const options = parseClaimOptions(args.slice(4 + ids.length), context)
  const { isForced, isJustId, deliveredMs, lastId } = options
  const consumer = findOrAddConsumer(group, args[2]!, context)
  if (lastId > group.position.lastId) group.position = { ...group.position, lastId }
  const page = new ReplyPage({ count: Infinity, bytes: Infinity })
  for (const id of ids) {
    const [pending, rank] = [group.findPending(id), group.stream.find(id)]
    if (rank === undefined) {
      if (pending !== undefined) group.deletePending([pending])
    } else if (pending === undefined ? isForced : idleMsSince(pending.deliveredMs, context) >= idleMsMin) {
      beginWrite(context)
      const deliveryCount =
        options.deliveryCount >= 0 ? options.deliveryCount : (pending?.deliveryCount ?? 1) + Number(!isJustId)
      group.putPending([{ id, owner: consumer.serial, deliveredMs, deliveryCount }])
      page.add(id, isJustId ? undefined : group.stream.fieldsAt(rank))
    }
  }
  if (page.entries.length > 0) recordDelivery({ group, consumer, page }, true, context)
  return page.entries
}

function parseAutoClaimOptions(args: Args): { count: number; isJustId: boolean } {
  const invalid = 'ERR COUNT must be > 0'
  const options = { count: AUTOCLAIM.count as number, isJustId: false }
  for (let at = 0; at < args.length; at++) {
    if (word(args[at]) === 'justid') options.isJustId = true
    else if (word(args[at]) !== 'count') throw new CommandError(SYNTAX)
    else if ((options.count = atLeast(1, args[++at], invalid)) >= AUTOCLAIM.countMax) throw new CommandError(invalid)
  }
  return options
}

function autoClaim(_key: ByteString, args: Args, context: Context): Reply {
  const idleMsMin = integer(args[3], 'ERR Invalid min-idle-time argument for XAUTOCLAIM')
  const start = parseBound(args[4]!, 'start')
  const { count, isJustId } = parseAutoClaimOptions(args.slice(5))
  const group = openGroup(args, context)
  const consumer = findOrAddConsumer(group, args[2]!, context)
  const page = new ReplyPage({ count, bytes: REPLY_BYTES_TARGET })
  const claimed: PendingEntry[] = []
  const deleted: PendingEntry[] = []
  let [cursor, attemptsLeft] = [FIRST_ID, count * AUTOCLAIM.attempts]
  for (const pending of group.scanPending(undefined, start)) {
    const { id } = pending
    if (attemptsLeft-- === 0 || claimed.length + deleted.length === count || page.isFull) {
      cursor = id
      break
    }
    const rank = group.stream.find(id)
    if (rank !== undefined && idleMsSince(pending.deliveredMs, context) < idleMsMin) continue
    beginWrite(context)
    if (rank === undefined) {
      deleted.push(pending)
      page.bytes += OVERHEAD_BYTES.entry
    } else if (page.add(id, isJustId ? undefined : group.stream.fieldsAt(rank))) {
      const deliveryCount = pending.deliveryCount + Number(!isJustId)
      claimed.push({ id, owner: consumer.serial, deliveredMs: deliveryTimeMs(context), deliveryCount })
    } else {
      cursor = id
      break
    }
  }
  group.deletePending(deleted)
  group.putPending(claimed)
  if (claimed.length > 0) recordDelivery({ group, consumer, page }, true, context)
  return [idText(cursor), page.entries, deleted.map(({ id }) => idText(id))]
}

export const DELIVERY_COMMANDS: readonly Command[] = [
  writeCommand(
    'XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key [key ...] id [id ...]',
    -7,
    'Delivers new entries to a consumer of a group, or its pending ones again',
    readGroup,
    { keys: (args) => parseReadGroup(args).keys, blocking: findBlocking, isPoll: () => true }
  ),
  writeCommand('XACK key group id [id ...]', -4, 'Acknowledges pending entries', acknowledge),
  writeCommand(
    'XCLAIM key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-ms] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]',
    -6,
    'Gives pending entries to another consumer',
    claim,
    { isPoll: () => true }
  ),
  writeCommand(
    'XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]',
    -6,
    'Finds idle pending entries, and gives them to another consumer',
    autoClaim,
    { isPoll: () => true }
  )
]
