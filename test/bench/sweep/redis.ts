/** The sweep's rows of Redis commands. */
import { encodeCommands } from '../../server/redis/resp-client.ts'
import type { System } from '../../support/system.ts'
import { chunks, range } from '../clients/common.ts'
import { pubSubLoad } from '../clients/pubsub.ts'
import { resp, socketLoad } from '../clients/sockets.ts'
import type { Step } from '../clients/sockets.ts'
import type { Load } from '../runner.ts'
import { formatCount, randomBelow } from './inputs.ts'
import type { Inputs } from './inputs.ts'
import { memoized } from './part.ts'
import type { Part, SweepWorkload, Untimed } from './part.ts'
import { createPlaceholders, PAGE_COUNT } from './redis-placeholders.ts'
import type { Command, Cycle, Placeholder } from './redis-placeholders.ts'

type Sizes = readonly [unit: 'elements' | 'bytes' | undefined, ...sizes: number[]]

const NONE: Sizes = [undefined, 1000]
const EACH: Sizes = ['elements', 10, 1000, 100_000]
const SMALL: Sizes = ['elements', 10]
/** For commands that touch all elements. */
const MEDIUM: Sizes = ['elements', 1000]
/** For commands that touch few elements, and must not cost more for the others. */
const LARGE: Sizes = ['elements', 100_000]
const KILOBYTE: Sizes = ['bytes', 1024]
const MEGABYTE: Sizes = ['bytes', 2 ** 20]

/**
 * Each line is a row: a cycle that leaves the data as large as it was. A connection waits for its replies at each `;`,
 * and `|` joins the commands of a pipeline. `redis-placeholders.ts` defines the words in lower case; others are sent as
 * they are. Rows that write much come last, because their compactions would slow down the next rows.
 */
const TABLE: ReadonlyArray<readonly [family: string, sizes: Sizes, rows: string]> = [
  [
    'string',
    NONE,
    `GET key
    GET missing
    16× GET key
    MGET 100-keys
    STRLEN key; SUBSTR key 0 9
    SET key value
    16× SET key value
    SET cached value EX 86400
    SETEX cached 86400 value; PSETEX cached 86400000 value
    SET fresh value NX PX 30000; DEL fresh
    SETNX fresh value; GETDEL fresh
    GETSET key value
    GETEX cached EX 86400
    MSET 10-pairs
    MSETNX fresh value other value; UNLINK fresh other
    MSETEX 2 cached value cached value EX 86400
    SET fresh 1; DELIFEQ fresh 1; SET fresh 1; DELEX fresh IFEQ 1
    APPEND fresh value; APPEND fresh value; DEL fresh
    LCS key key LEN
    INCR counter
    DECR counter; INCRBY counter 5; DECRBY counter 5
    INCRBYFLOAT own 0.5; DEL own`
  ],
  [
    'generic',
    NONE,
    `EXISTS key; TYPE key
    TOUCH key
    TTL cached; PTTL cached; EXPIRETIME cached; PEXPIRETIME cached
    EXPIRE cached 86400
    PEXPIRE cached 86400000; EXPIREAT cached in-a-day; PEXPIREAT cached in-a-day-ms
    SET fresh value EX 60; PERSIST fresh; DEL fresh
    SET fresh value; RENAME fresh other; RENAMENX other fresh; DEL fresh
    MEMORY USAGE key
    OBJECT ENCODING key
    REVISION key
    KEYS 111-keys*
    KEYS new-prefix*
    KEYS *suffix
    SCAN 0 COUNT 100
    SCAN 0 MATCH 111-keys* COUNT 100
    RANDOMKEY
    DBSIZE`
  ],
  [
    'scripting',
    NONE,
    `EVAL trivial 0
    EVALSHA trivial-sha 0
    EVAL limiter 1 counter
    EVALSHA limiter-sha 1 counter
    EVAL_RO reader 1 key; EVALSHA_RO reader-sha 1 key
    SCRIPT EXISTS trivial-sha`
  ],
  [
    'transactions',
    NONE,
    `MULTI | INCR counter | SET key value | EXEC
    WATCH own; MULTI | SET own value | EXEC; DEL own
    WATCH own; UNWATCH; MULTI; DISCARD`
  ],
  [
    'pubsub',
    NONE,
    `PUBLISH own value
    SPUBLISH own value
    SUBSCRIBE own; UNSUBSCRIBE own; PSUBSCRIBE own; PUNSUBSCRIBE own
    SSUBSCRIBE own; SUNSUBSCRIBE own
    PUBSUB NUMSUB own`
  ],
  ['connection', NONE, 'PING; ECHO value; TIME; SELECT 0'],
  ['hash', EACH, 'HGET hash any-member\nHSET hash any-member value'],
  ['hash', ['elements', 10, 1000], 'HGETALL hash'],
  ['hash', MEDIUM, 'HKEYS hash; HVALS hash\nCOPY hash fresh; DEL fresh\nHRANDFIELD hash'],
  [
    'hash',
    LARGE,
    `HMGET hash 10-members
    HEXISTS hash any-member; HSTRLEN hash any-member; HLEN hash
    HSCAN hash 0 COUNT 100
    HMSET hash 10-fields
    HSETNX hash new 1; HINCRBY hash new 1; HINCRBYFLOAT hash new 0.5; HDEL hash new
    EXPIRE hash 86400; PERSIST hash
    EXPECT hash NIL HGET new`
  ],
  ['list', EACH, 'RPUSH deque value; LPOP deque\nLRANGE list index index+9'],
  [
    'list',
    MEDIUM,
    `LRANGE list 0 -1
    LPOS list any-member
    LINSERT list BEFORE any-member new; LREM list 1 new`
  ],
  ['list', ['elements', 100], 'SORT_RO list ALPHA LIMIT 0 10; SORT list ALPHA LIMIT 0 10'],
  [
    'list',
    LARGE,
    `LINDEX list index; LLEN list
    LSET deque index value
    LPUSH deque value; RPOP deque; LPUSHX deque value; RPUSHX deque value; LMPOP 1 deque LEFT COUNT 2
    LPUSH deque value; LTRIM deque 1 -1
    RPOPLPUSH deque own; LMOVE own deque LEFT RIGHT
    RPUSH deque value value value; BLPOP deque 1; BRPOP deque 1; BLMPOP 1 1 deque LEFT
    BLMOVE deque own LEFT RIGHT 1; LMOVE own deque LEFT RIGHT
    BRPOPLPUSH deque own 1; RPOPLPUSH own deque`
  ],
  ['set', EACH, 'SISMEMBER set any-member\nSADD set new; SREM set new'],
  ['set', SMALL, 'SMEMBERS set'],
  [
    'set',
    MEDIUM,
    `SMEMBERS set
    SRANDMEMBER set
    SINTER set set2; SUNION set set2; SDIFF set set2; SINTERCARD 2 set set2
    SINTERSTORE result set set2; SUNIONSTORE result set set2; SDIFFSTORE result set set2`
  ],
  [
    'set',
    LARGE,
    `SMISMEMBER set 10-members; SCARD set
    SSCAN set 0 COUNT 100
    SADD pool new; SPOP pool
    SADD own new; SMOVE own set new; SREM set new`
  ],
  ['sorted-set', EACH, 'ZSCORE zset any-member\nZADD board offset any-member\nZRANGE zset 0 9 WITHSCORES'],
  [
    'sorted-set',
    MEDIUM,
    `ZRANK zset any-member; ZREVRANK zset any-member
    ZRANGE zset index index+9; ZREVRANGE zset index index+9
    ZRANGE zset 0 -1
    ZRANDMEMBER zset
    ZINTER 2 zset zset2; ZUNION 2 zset zset2; ZDIFF 2 zset zset2; ZINTERCARD 2 zset zset2
    ZINTERSTORE result 2 zset zset2; ZUNIONSTORE result 2 zset zset2; ZDIFFSTORE result 2 zset zset2
    ZADD fresh 0 a 0 b; ZREMRANGEBYLEX fresh - +`
  ],
  [
    'sorted-set',
    LARGE,
    `ZRANK zset any-member
    ZMSCORE zset 10-members; ZCARD zset
    ZRANGEBYSCORE zset index index+9; ZREVRANGEBYSCORE zset index+9 index; ZCOUNT zset index index+9
    ZRANGEBYLEX zset [member [member+9; ZREVRANGEBYLEX zset [member+9 [member; ZLEXCOUNT zset [member [member+9
    ZRANGESTORE result zset index index+9 BYSCORE
    ZSCAN zset 0 COUNT 100
    ZINCRBY board 1 any-member
    ZADD board index new; ZREM board new
    ZADD heap index new 0 fresh 0 other; ZPOPMIN heap; ZPOPMAX heap; ZMPOP 1 heap MIN
    ZADD heap index new 0 fresh 0 other; BZPOPMIN heap 1; BZPOPMAX heap 1; BZMPOP 1 1 heap MIN
    ZADD heap index new; ZREMRANGEBYRANK heap 0 0; ZADD heap serial other; ZREMRANGEBYSCORE heap serial serial`
  ],
  ['stream', ['elements', 10, 10_000], 'XADD events MAXLEN size * field value\nXRANGE stream id + COUNT 10'],
  [
    'stream',
    ['elements', 10_000],
    `XREVRANGE stream id - COUNT 10; XREAD COUNT 10 STREAMS stream id-before; XLEN stream
    XINFO STREAM stream
    XADD events * field value; XTRIM events MAXLEN size
    XADD fresh 1-1 field value; XSETID fresh 2-1; XDEL fresh 1-1; DEL fresh
    XGROUP SETID inbox group 0; XREADGROUP GROUP group worker COUNT 1 STREAMS inbox >; XACK inbox group 1-1
    XPENDING pending group id + 10
    XCLAIM pending group worker 0 id; XAUTOCLAIM pending group worker 0 id COUNT 10`
  ],
  [
    'queue',
    NONE,
    `QUEUE.ADD queue 0 1 0 new {}; QUEUE.CLAIM queue serial 60000 1; QUEUE.RENEW queue 60000 new serial; QUEUE.ACK queue new serial
    QUEUE.ADD queue 0 1 0 new {}; QUEUE.CLAIM queue serial 60000 1; QUEUE.FAIL queue new serial why; QUEUE.RETRY queue new; QUEUE.REMOVE queue new
    QUEUE.ADD queue 0 1 0 new {}; QUEUE.CLAIM queue serial 60000 1; QUEUE.DECLINE queue new serial why; QUEUE.REMOVE queue new
    QUEUE.ADDWITH queue group new KEEP {} 0 1 0 new {}; QUEUE.CLAIM queue serial 60000 1; QUEUE.RELEASE queue serial 0 new; QUEUE.REMOVE queue new
    QUEUE.SCHEDULE queue new 86400000 UTC RUN 1 0 {}; QUEUE.SCHEDULES queue 0; QUEUE.UNSCHEDULE queue new`
  ],
  ['queue', ['elements', 10_000], 'QUEUE.COUNTS backlog; QUEUE.JOBS backlog waiting 10'],
  [
    'geo',
    ['elements', 10_000],
    `GEOADD places place new; ZREM places new
    GEOPOS places any-member; GEOHASH places any-member; GEODIST places member any-member
    GEOSEARCH places FROMLONLAT place BYRADIUS radius ASC
    GEORADIUS_RO places place radius; GEORADIUSBYMEMBER_RO places member radius
    GEORADIUS places place radius; GEORADIUSBYMEMBER places member radius
    GEOSEARCHSTORE result places FROMMEMBER member BYRADIUS radius`
  ],
  ['hyperloglog', ['elements', 10, 100_000], 'PFCOUNT hll\nPFADD hll any-member'],
  ['hyperloglog', LARGE, 'PFADD hll2 new\nPFMERGE hll2 hll'],
  ['bitmap', KILOBYTE, 'SETBIT bitmap offset bit\nBITOP XOR result bitmap bitmap2'],
  [
    'bitmap',
    MEGABYTE,
    `GETBIT bitmap offset
    BITFIELD_RO bitmap GET u8 offset; BITCOUNT bitmap index index+9; BITPOS bitmap 1 index
    BITCOUNT bitmap
    SETBIT bitmap offset bit
    BITFIELD bitmap INCRBY u8 offset 1`
  ],
  ['string', ['bytes', 2 ** 16], 'GET string\nSET string bytes'],
  [
    'string',
    MEGABYTE,
    `GETRANGE string index index+9
    STRLEN string; EXISTS string; TTL string
    GET string
    EXPIRE string 86400
    SETRANGE string index 0123456789
    APPEND log 0123456789
    SET string bytes`
  ],
  ['bitmap', MEGABYTE, 'GETBIT any-bitmap offset\nSETBIT any-bitmap offset bit'],
  ['string', MEGABYTE, 'GETRANGE any-string index index+9\nEXPIRE any-string 86400\nAPPEND any-string value']
]

export const UNTIMED_COMMANDS: Untimed = {
  'sets up or ends a connection': 'hello, auth, quit, reset, client, readonly, readwrite, asking',
  'describes or configures the server': 'info, config, slowlog, latency, module, command, function, monitor',
  'tells a client where to connect': 'sentinel, role, cluster',
  'would delete the data of the other rows; the library times `clear`': 'flushdb, flushall',
  'is a step of a restore that merges queues': 'queue.restore'
}

const ROWS = TABLE.flatMap(([family, sizes, rows]) => rows.split(/\n */).map((text) => ({ family, sizes, text })))

/** The steps of a row, each with the words of its commands. */
const parse = (text: string): string[][][] =>
  text.split('; ').map((step) => {
    const [, count = 1, commands = ''] = /^(?:(\d+)× )?(.*)/.exec(step)!
    return range(Number(count)).flatMap(() => commands.split(' | ').map((command) => command.split(' ')))
  })

export const TIMED_COMMANDS = ROWS.flatMap(({ text }) => parse(text).flat()).map(([name = '']) => name.toLowerCase())

/** How Redis and Kvrocks reject what they lack. */
const UNSUPPORTED = /unknown (?:sub)?command|subcommand must be|not supported/i
const LOAD_PIPELINE_COUNT = 10
const loadOnce = memoized<void>()
/** Above every score in the data, so that a row can remove by score what it has added. */
let serial = 1_000_000

const bulk = (word: string | number): string => `$${String(word).length}\r\n${word}\r\n`

/** Builds a command's text. `encodeCommands` would cost the client more than Redis needs to execute it. */
function encode(words: ReadonlyArray<string | Placeholder>, cycle: Cycle): string {
  let [count, text] = [0, '']
  for (const word of words) {
    const drawn = typeof word === 'string' ? word : word.draw(cycle)
    for (const each of typeof drawn === 'object' ? drawn : [drawn]) {
      text += bulk(each)
      count++
    }
  }
  return `*${count}\r\n${text}`
}

async function execute(port: number, commands: readonly Command[]): Promise<void> {
  const steps = chunks(commands, LOAD_PIPELINE_COUNT).map((some): Step => ({
    text: encodeCommands(...some).toString('latin1'),
    responseCount: some.length
  }))
  const load = await socketLoad(port, resp({ allowsNothing: true }), 1, () => steps)
  await load.run({ seconds: 0, count: 1 }).finally(load.close)
}

async function prepareRow(
  system: System,
  text: string,
  inputs: Inputs,
  size: number,
  clientCount: number
): Promise<Load> {
  const [port] = system.redisPorts!
  const placeholders = createPlaceholders(inputs, size, clientCount)
  const steps = parse(text).map((step) => step.map((words) => words.map((word) => placeholders[word] ?? word)))
  const used = new Set(steps.flat(2).filter((word) => typeof word !== 'string'))
  // Every row runs beside the plain keys, whichever rows ran before it.
  for (const { data } of [placeholders['key']!, ...used])
    if (data) await loadOnce(system, data.id, () => execute(port, data.commands()))
  const nextCycle = (connection: number): Step[] => {
    const cycle = { connection, serial: serial++, index: randomBelow(Math.max(1, size - PAGE_COUNT)) }
    return steps.map((commands) => ({
      text: commands.reduce((all, words) => all + encode(words, cycle), ''),
      responseCount: commands.length
    }))
  }
  const load = await socketLoad(port, resp({ allowsNothing: /\bmissing\b/.test(text) }), clientCount, nextCycle)
  const resets = [...used].flatMap(({ reset }) => reset?.() ?? [])
  const run: Load['run'] = async (length) => {
    if (resets.length > 0) await execute(port, resets)
    return load.run(length)
  }
  // One cycle on each connection shows whether the system has the commands.
  await run({ seconds: 0, count: 1 }).catch(async (error: unknown) => {
    await load.close()
    throw error
  })
  return { run, close: load.close }
}

function workloads(inputs: Inputs, clientCount: number): SweepWorkload[] {
  const rows = ROWS.flatMap(({ family, sizes: [unit, ...sizes], text }) =>
    sizes.map((nominal): SweepWorkload => {
      const size = inputs.size(nominal)
      return {
        family,
        title: `\`${text.replaceAll('|', '+')}\`${unit === undefined ? '' : `, ${formatCount(size)} ${unit}`}`,
        prepare: (system) =>
          system.redisPorts &&
          prepareRow(system, text, inputs, size, clientCount).catch((error: unknown) => {
            if (system.main === undefined && UNSUPPORTED.test(String(error))) return undefined
            throw new Error(`${(error as Error).message} (at ${system.url})`, { cause: error })
          })
      }
    })
  )
  const delivery: SweepWorkload = {
    family: 'pubsub',
    title: '`PUBLISH`, messages that subscribers receive',
    prepare: ({ redisPorts }) => redisPorts && pubSubLoad(redisPorts, { subscriberCount: clientCount, pipeline: 1 })
  }
  return rows.toSpliced(rows.findLastIndex(({ family }) => family === 'pubsub') + 1, 0, delivery)
}

export const redisPart: Part = {
  about: 'all families of Redis commands',
  peers: ['kvrocks', 'redis'],
  nodes: 1,
  clients: [1, 16],
  headline: { clients: 16, rows: 'all' },
  workloads
}
