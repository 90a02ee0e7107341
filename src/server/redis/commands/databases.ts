/** The commands on whole databases: they list, count and clear keys. */
import { BUCKET_COUNT, toBucket } from '../../../base/index.ts'
import type { BucketRange, Glob } from '../../../base/index.ts'
import { randomInt } from 'node:crypto'
import { bucketOf, tagBucket } from '../../../core/placement/index.ts'
import { errorReply, OK } from '../../../core/redis/index.ts'
import type { ScanResponse, ScannedKey, ScanRequest } from '../../../ports/index.ts'
import { CommandError, failureReply, SYNTAX } from '../errors.ts'
import { EncodedList, latin1 } from '../resp/reply-writer.ts'
import { integer, required, word } from './arguments.ts'
import { exclusive, listedBuckets } from './command.ts'
import type { Args, Command, ExclusiveContext } from './command.ts'
import { compileGlob } from './glob.ts'
import { anyToken, entireDatabase } from './permissions.ts'

/** The most keys that a command requests from the store in one scan (a page). */
const PAGE_KEY_COUNT_MAX = 1000
/** `RANDOMKEY` picks from a page of this many keys. */
const SAMPLE_KEY_COUNT = 100
const INVALID_CURSOR = 'ERR invalid cursor'
const ALL_BUCKETS: BucketRange = { first: toBucket(0), last: toBucket(BUCKET_COUNT - 1) }
const NO_KEY = new Uint8Array()

type Bounds = (ScanResponse & { readonly kind: 'page' })['bounds']

/**
 * Scans one page of keys, without their values, after checking that the client may read all keys with the requested
 * prefix. On a failure, it completes the command with the error instead.
 */
function page(
  command: ExclusiveContext,
  request: Partial<ScanRequest> & Pick<ScanRequest, 'limit'>,
  use: (keys: readonly ScannedKey[], cursor: string | undefined, bounds: Bounds) => void,
  buckets = listedBuckets(command)
): void {
  const { database } = command
  const { principal } = command.session
  const error = principal.invalidation?.() ?? principal.authorizePrefix('read', database, request.prefix)
  if (error !== undefined) return command.done(failureReply(error))
  command.store.scan({ database, reverse: false, order: 'any', withValues: false, ...request }, buckets, (reply) => {
    if (reply.kind === 'page')
      filterExpired(command, reply.keys, (keys) => {
        use(keys, reply.cursor, reply.bounds)
      })
    else
      command.done(
        reply.detail.code === 'bad_request' && reply.detail.field === 'cursor'
          ? errorReply(INVALID_CURSOR)
          : failureReply(reply.detail)
      )
  })
}

/**
 * Removes expired keys from a page. The store's scans show a key for up to two seconds after its expiry. Redis' do not,
 * and keyv's iterator throws if a listed key has no value. So each key that looks expired by this node's clock is
 * re-read. The master then decides, so a wrong local clock cannot hide a live key.
 */
function filterExpired(
  command: ExclusiveContext,
  keys: readonly ScannedKey[],
  use: (keys: readonly ScannedKey[]) => void
): void {
  const timeMs = command.store.timeMs()
  const doubtful = keys.filter(({ expiresAtMs = Infinity }) => expiresAtMs <= timeMs)
  if (doubtful.length === 0) return use(keys)
  const ended = new Set<ScannedKey>()
  const readNext = (): void => {
    const found = doubtful.pop()
    if (found === undefined) return use(keys.filter((each) => !ended.has(each)))
    command.store.transact(
      { database: command.database, checks: [{ kind: 'absent', key: found.key }], operations: [], onFailure: 'abort' },
      (reply) => {
        if (reply.kind === 'failed') return command.done(failureReply(reply.detail))
        if (reply.kind === 'committed') ended.add(found)
        readNext()
      }
    )
  }
  readNext()
}

/**
 * Filters keys with a glob's prefix by the glob. Yields when the time slice ends, because matching one long key can take milliseconds if the
 * pattern has text between two `*`.
 */
function match(
  { server, session }: ExclusiveContext,
  keys: readonly ScannedKey[],
  glob: Glob,
  use: (found: readonly Uint8Array[], expiries: readonly number[]) => void
): void {
  const { slice } = server.gate.limits
  const found: Uint8Array[] = []
  const expiries: number[] = []
  let at = 0
  const proceed = (): void => {
    for (let nowMs = performance.now(); at < keys.length; nowMs = slice.spend(nowMs)) {
      if (slice.isOver) return session.permit.awaitSlice(proceed, 'wait')
      for (const end = glob.searchedLength > 0 ? at + 1 : keys.length; at < end; at++) {
        const { key, expiresAtMs = 0 } = keys[at]!
        if (!glob.isPrefixOnly && !glob.matches(key)) continue
        found.push(key)
        expiries.push(expiresAtMs)
      }
    }
    use(found, expiries)
  }
  proceed()
}

function scan(args: Args, command: ExclusiveContext): void {
  const cursor = word(args[0])
  if (!/^\d+$/.test(cursor)) throw new CommandError(INVALID_CURSOR)
  let [pattern, limit]: [Buffer, number] = [Buffer.from('*'), 10]
  let wanted: string | undefined
  for (let at = 1; at < args.length; at += 2) {
    const [option, value] = [word(args[at]), required(args[at + 1])]
    if (option === 'match') pattern = value
    else if (option === 'type') wanted = word(value)
    else if (option === 'count' && integer(value) > 0) limit = Number(integer(value))
    else throw new CommandError(SYNTAX)
  }
  limit = Math.min(PAGE_KEY_COUNT_MAX, Math.max(limit, command.scanCountMin ?? 1))
  const isWanted = ({ type }: ScannedKey): boolean => wanted === (type ?? 'string')
  const glob = compileGlob(pattern)
  const fetchPage = (): void => {
    page(command, { prefix: glob.prefix, limit, cursor, hasNumericCursor: true }, (keys, next, bounds) => {
      if (next === '0') fetchPage() // the scan made no progress, and a client would take cursor 0 for the end
      else
        match(command, wanted === undefined ? keys : keys.filter(isWanted), glob, (matches, expiries) => {
          const found = new EncodedList()
          const sizeBytes = found.add(matches)
          const rejection = command.listed && command.reserve(sizeBytes)
          if (rejection !== undefined) return command.done(rejection)
          const [start, end] = bounds ?? []
          command.listed?.({
            pattern: latin1(pattern),
            type: wanted,
            after: latin1(start?.after ?? NO_KEY),
            last: end && latin1(end.after ?? NO_KEY),
            expiries,
            firstBucket: command.database === 0 ? start?.bucket : undefined,
            lastBucket: command.database === 0 ? end?.bucket : undefined
          })
          command.done([next ?? '0', found.reply()])
        })
    })
  }
  fetchPage()
}

function allKeys(args: Args, command: ExclusiveContext): void {
  const pattern = required(args[0])
  const glob = compileGlob(pattern)
  const expiries: number[] = []
  const found = new EncodedList()
  const fetchPage = (cursor: string | undefined): void => {
    page(command, { prefix: glob.prefix, limit: PAGE_KEY_COUNT_MAX, cursor }, (keys, next) => {
      match(command, keys, glob, (more, moreExpiries) => {
        const rejection = command.reserve(found.add(more))
        if (rejection !== undefined) return command.done(rejection)
        if (command.listed !== undefined) expiries.push(...moreExpiries)
        // If the client has disconnected, stop reading pages of keys. The exception is a key listing for a script or
        // transaction, because those run even without the client, and must not get a partial listing.
        const isNeeded = command.listed !== undefined || command.server.sessions.has(command.session)
        if (next !== undefined && isNeeded) return fetchPage(next)
        const firstBucket = command.database === 0 ? toBucket(0) : undefined
        command.listed?.({
          pattern: latin1(pattern),
          type: undefined,
          after: '',
          last: undefined,
          expiries,
          firstBucket,
          lastBucket: undefined
        })
        command.done(found.reply())
      })
    })
  }
  fetchPage(undefined)
}

/**
 * Implements `RANDOMKEY`: picks among the keys that follow the start of a random bucket, wrapping around. So the choice
 * is uniform in a small database. A database above 0 or a tag may have all its keys in one bucket, so if such keys fill
 * the sample, it is taken again from a random position in that bucket.
 */
function randomKey(_args: Args, command: ExclusiveContext): void {
  const { database } = command
  // Chosen first, so that the rest of the sample is mostly not needed.
  const index = randomInt(SAMPLE_KEY_COUNT)
  const pick = (keys: readonly ScannedKey[]): void => {
    command.done((keys[index] ?? keys[randomInt(Math.max(1, keys.length))])?.key ?? null)
  }
  const own = listedBuckets(command) ?? [ALL_BUCKETS]
  const at = randomInt(Math.max(1, own.length))
  if (own[at] === undefined) return pick([])
  const { first, last } = own[at]
  const start = database === 0 ? toBucket(randomInt(first, last + 1)) : first
  const before = [...own.slice(0, at), ...(start > first ? [{ first, last: toBucket(start - 1) }] : [])]
  const parts = [[{ first: start, last }, ...own.slice(at + 1)], before]
  const sample = (keys: readonly ScannedKey[], cursor?: string): void => {
    const use = (more: readonly ScannedKey[], next: string | undefined): void => {
      const found = keys.concat(more)
      if (next === undefined) parts.shift()
      if (database === 0 && found.length > index && tagBucket(found[index]!.key) === undefined) pick(found)
      else if (found.length < SAMPLE_KEY_COUNT && parts[0]?.[0] !== undefined) sample(found, next)
      else if (next === undefined) pick(found)
      else resample(found)
    }
    const count = database === 0 && keys.length <= index ? index + 1 : SAMPLE_KEY_COUNT
    page(command, { limit: count - keys.length, cursor }, use, parts[0])
  }
  const resample = (keys: readonly ScannedKey[]): void => {
    const lowest = keys[0]!
    const bucket = bucketOf(lowest.key, database)
    const isSpread = database === 0 && (tagBucket(lowest.key) === undefined || bucketOf(keys.at(-1)!.key) !== bucket)
    if (isSpread) return pick(keys)
    const buckets = [{ first: bucket, last: bucket }]
    const sampleUpTo = ([highest = lowest]: readonly ScannedKey[]): void => {
      const lower = { key: randomKeyBetween(lowest.key, highest.key), isIncluded: true }
      page(command, { lower, limit: SAMPLE_KEY_COUNT }, (found) => pick(found.length > 0 ? found : keys), buckets)
    }
    page(command, { reverse: true, limit: 1 }, sampleUpTo, buckets)
  }
  sample([])
}

/**
 * A random key roughly between two keys: their common prefix, plus a random byte between their first differing bytes.
 */
function randomKeyBetween(lowest: Uint8Array, highest: Uint8Array): Uint8Array {
  const at = highest.findIndex((byte, index) => byte !== lowest[index])
  if (at < 0) return lowest
  const [from, to] = [lowest[at] ?? 0, highest[at]!]
  return Uint8Array.of(...highest.subarray(0, at), randomInt(Math.min(from, to), to + 1))
}

function flush(usage: string, summary: string, cleared: (selected: number) => number | 'all'): Command {
  const act = (_args: Args, selected: number): string =>
    cleared(selected) === 'all' ? 'clear all databases' : `clear database ${selected}`
  const run = (args: Args, command: ExclusiveContext): void => {
    if (args.length > 1 || !args.every((arg) => word(arg) === 'sync' || word(arg) === 'async'))
      throw new CommandError(SYNTAX)
    const { session } = command
    const [database, requested] = [cleared(session.database), act(args, session.database)]
    command.store.clear(database === 'all' ? { database: 'all' } : { database }, (reply) => {
      session.audit(requested, reply.kind === 'failed' ? reply.detail.code : 'done')
      command.done(reply.kind === 'failed' ? failureReply(reply.detail) : OK)
    })
  }
  return {
    ...exclusive(
      usage,
      -1,
      summary,
      (principal, _args, selected) => principal.authorizePrefix('write', cleared(selected)),
      true,
      run
    ),
    act
  }
}

export const DATABASE_COMMANDS: readonly Command[] = [
  exclusive(
    'SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]',
    -2,
    'Lists the keys page by page',
    anyToken,
    false,
    scan
  ),
  exclusive('KEYS pattern', 2, 'Lists all keys that match a pattern', anyToken, false, allKeys),
  exclusive('RANDOMKEY', 1, 'Returns some key', entireDatabase('read'), false, randomKey),
  exclusive('DBSIZE', 1, 'Counts the keys of the database', entireDatabase('read'), false, (_args, command) => {
    const buckets = command.listed === undefined ? command.session.cluster?.takeCountedBuckets() : undefined
    command.store.count(command.database, buckets, (reply) => {
      command.done(reply.kind === 'failed' ? failureReply(reply.detail) : reply.keyCount)
    })
  }),
  flush('FLUSHDB [ASYNC|SYNC]', 'Deletes all keys of the database', (selected) => selected),
  flush('FLUSHALL [ASYNC|SYNC]', 'Deletes all keys of all databases', () => 'all')
]
