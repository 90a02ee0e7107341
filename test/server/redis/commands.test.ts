import { readFileSync } from 'node:fs'
import { COMMANDS } from '../../../src/server/redis/commands/table.ts'
import { expect, suite } from '../../harness.ts'
import { converse, startRedis } from './fixture.ts'
import type { Dialogue, RedisFixture } from './fixture.ts'
import type { RespClient } from './resp-client.ts'

const [OK, QUEUED, SYNTAX, NO_INTEGER] = [
  '+OK',
  '+QUEUED',
  '-ERR syntax error',
  '-ERR value is not an integer or out of range'
]
const [CROSSSLOT, EXECABORT, TOO_LONG, BAD_TIME] = [
  /^-CROSSSLOT /,
  /^-EXECABORT /,
  /^-LIMIT string exceeds maximum allowed size/,
  /^-ERR invalid expire time in/
]
/** Matches the remainder of a 100 s TTL, in ms. The simulated clock moves a little with each command. */
const LEFT = '(?:99\\d{3}|100000)'
const MIB = 'v'.repeat(1024 * 1024)
const numbered = (count: number, prefix = 'k'): string[] => Array.from({ length: count }, (_, at) => `${prefix}${at}`)

/** Commands with their expected replies, by test name. Each dialogue begins in an empty database 1. */
const DIALOGUES: Readonly<Record<string, Dialogue>> = {
  'SET has conditions, and returns the old value': [
    ['SET a 1 XX', 'nil'],
    ['SET a 1 NX', OK],
    ['SET a 2 nx', 'nil'],
    ['SET a 2 XX GET', '"1"'],
    ['SET a 3 NX GET', '"2"'],
    ['SET a 3 IFEQ 1', 'nil'],
    ['SET a 3 IFEQ 1 GET', '"2"'],
    ['SET a 3 IFEQ 2', OK],
    ['SET a 4 GET IFEQ 3', '"3"'],
    ['GET a', '"4"'],
    ['SET b 1 IFEQ 1 GET', 'nil'],
    ['SET b 1 XX GET', 'nil'],
    ['SET b 2 NX GET', 'nil'],
    ['GETSET b 3', '"2"'],
    ['SETNX b 4', '0'],
    ['SETNX c 4', '1'],
    ['SET a 1 NX XX', SYNTAX],
    ['SET a 1 IFEQ', SYNTAX],
    ['DELIFEQ c 5', '0'],
    ['DELIFEQ c 4', '1'],
    ['GETDEL b', '"3"'],
    ['MGET b c', '[nil, nil]']
  ],
  'SET IFNE and DELEX compare the value, as in Redis 8': [
    ['SET a 1 IFNE 1', OK],
    ['SET a 2 IFNE 1', 'nil'],
    ['SET a 2 IFNE 1 GET', '"1"'],
    ['SET a 2 ifne 3 GET EX 100', '"1"'],
    ['SET a 3 IFNE 2 IFNE 1 KEEPTTL', OK],
    ['TTL a', '100'],
    ['SET a 4 XX IFNE 1', SYNTAX],
    ['SET a 4 IFEQ 3 IFNE 1', SYNTAX],
    ['SET a 4 IFDEQ 0123456789abcdef', /^-UNSUPPORTED .*no digests.*IFDEQ.*IFEQ or IFNE/],
    ['DELEX a IFDNE 0123456789abcdef', /^-UNSUPPORTED .*no digests.*IFDNE/],
    ['DELEX a IFEQ', /wrong number of arguments for 'delex'/],
    ['DELEX a IF 3', /^-ERR Invalid condition/],
    ['DELEX b IF 3', '0'],
    ['DELEX a IFEQ 2', '0'],
    ['DELEX a IFNE 3', '0'],
    ['DELEX a IFNE 2', '1'],
    ['DELEX a IFNE 2', '0'],
    ['MSET a 1 b 2', OK],
    ['DELEX a IFEQ 1', '1'],
    ['DELEX b', '1'],
    ['DELEX b', '0']
  ],
  'MSETEX sets all its keys or none, with one expiry': [
    ['MSETEX 2 a 1 b 2 EX 100', '1'],
    ['MSETEX 2 a 3 c 3 NX', '0'],
    ['MSETEX 2 a 3 c 3 XX', '0'],
    ['MSETEX 3 a 0 c 3 a 4 KEEPTTL', '1'],
    ['MSETEX 1 b 5 XX', '1'],
    ['MGET a b c', '["4", "5", "3"]'],
    ['TTL a', '100'],
    ['TTL b', '-1'],
    ['MSETEX 0 a 1', '-ERR invalid numkeys value'],
    ['MSETEX x a 1', '-ERR invalid numkeys value'],
    ['MSETEX 2 a 1 b', '-ERR wrong number of key-value pairs'],
    ['MSETEX 1 a 1 GET', SYNTAX],
    ['MSETEX 1 a 1 IFEQ 4', SYNTAX],
    ['MSETEX 1 a 1 EX 0', "-ERR invalid expire time in 'msetex' command"],
    ['SELECT 0', OK],
    ['MSETEX 2 a 1 b 2 NX', '1'],
    ['MSETEX 2 a 1 b 2 EX 100', '1'],
    ['TTL b', '100']
  ],
  'the conditions of Redis 8 see the earlier commands of their transaction': [
    ['MULTI', OK],
    ['MSETEX 2 a 1 b 2 NX', QUEUED],
    ['SET a 2 IFNE 1', QUEUED],
    ['SET a 2 IFNE 2', QUEUED],
    ['DELEX b IFNE 1', QUEUED],
    ['MSETEX 2 a 3 b 3 XX', QUEUED],
    ['DELEX a IFEQ 2', QUEUED],
    ['DELEX a', QUEUED],
    ['EXEC', '[1, nil, +OK, 1, 0, 1, 0]']
  ],
  'SET gives, keeps and removes an expiry': [
    ['SET a 1 EX 100', OK],
    ['TTL a', '100'],
    ['SET a 2 KEEPTTL', OK],
    ['PTTL a', new RegExp(`^${LEFT}$`)],
    ['SET a 3', OK],
    ['TTL a', '-1'],
    ['SET a 1 PX 7700', OK],
    ['TTL a', '8'],
    ['SET a 1 EXAT 4000000000', OK],
    ['PEXPIRETIME a', '4000000000000'],
    ['SET a 1 PXAT 4000000000400', OK],
    ['EXPIRETIME a', '4000000000'],
    ['GETSET a 2', '"1"'],
    ['EXPIRETIME a', '-1'],
    ['SET a 1 PXAT 1800000000', /UNSUPPORTED .* milliseconds, not seconds/],
    ['GETEX a PXAT 1800000000', /UNSUPPORTED .* milliseconds, not seconds/],
    ['PEXPIREAT a 1800000000', /UNSUPPORTED .* milliseconds, not seconds/],
    ['GET a', '"2"'],
    ['SET a 1 PXAT 1', OK],
    ['TTL a', '-2'],
    ['SETEX a 50 v', OK],
    ['TTL a', '50'],
    ['PSETEX a 60000 v', OK],
    ['TTL a', '60'],
    ['SET a 1 EX 0', BAD_TIME],
    ['SETEX a -1 v', BAD_TIME],
    ['SET a 1 EX 9223372036854775807', BAD_TIME],
    ['SET a 1 EX x', NO_INTEGER],
    ['SET a 1 EX 1 PX 1', SYNTAX],
    ['SET a 1 KEEPTTL EX 1', SYNTAX],
    ['SET a 1 EX', SYNTAX]
  ],
  'EXPIRE has options, and a time that is past deletes': [
    ['EXPIRE a 100', '0'],
    ['SET a 1', OK],
    ['EXPIRE a 100 XX', '0'],
    ['EXPIRE a 100 GT', '0'],
    ['EXPIRE a 100 LT', '1'],
    ['EXPIRE a 200 NX', '0'],
    ['EXPIRE a 200 LT', '0'],
    ['PEXPIRE a 200000 XX GT', '1'],
    ['TTL a', '200'],
    ['EXPIREAT a 4000000000', '1'],
    ['EXPIREAT a 4000000000 GT', '0'],
    ['PEXPIREAT a 4000000000000 LT', '0'],
    ['PERSIST a', '1'],
    ['PERSIST a', '0'],
    ['EXPIRE a 100 NX', '1'],
    ['EXPIRE a 1 NX XX', /^-ERR NX and XX/],
    ['EXPIRE a 1 GT LT', /^-ERR GT and LT/],
    ['EXPIRE a 1 x', '-ERR Unsupported option x'],
    ['GETEX a', '"1"'],
    ['TTL a', '100'],
    ['GETEX a PERSIST', '"1"'],
    ['TTL a', '-1'],
    ['GETEX a EX 7', '"1"'],
    ['TTL a', '7'],
    ['GETEX a EX', SYNTAX],
    ['GETEX a EX 0', BAD_TIME],
    ['GETEX x EX 0', 'nil'],
    ['GETEX a EX x EX 9', '"1"'],
    ['TTL a', '9'],
    ['GETEX a PERSIST PERSIST', '"1"'],
    ['GETEX a EX 1 PX 1', SYNTAX],
    ['GETEX a x', SYNTAX],
    ['EXPIRE a -1', '1'],
    ['EXISTS a', '0'],
    ['SET a 1', OK],
    ['EXPIREAT a 1', '1'],
    ['EXISTS a', '0']
  ],
  'parts of values are read and written, and the expiry stays': [
    ['STRLEN a', '0'],
    ['GETRANGE a 0 -1', '""'],
    ['APPEND a Hello', '5'],
    ['EXPIRE a 100', '1'],
    ['APPEND a World', '10'],
    ['GETRANGE a 0 3', '"Hell"'],
    ['SUBSTR a -3 -1', '"rld"'],
    ['GETRANGE a 5 99', '"World"'],
    ['GETRANGE a -99 0', '"H"'],
    ['GETRANGE a 5 3', '""'],
    ['GETRANGE a -20 -30', '""'],
    ['SETRANGE a 1 a', '10'],
    ['SETRANGE a 12 !', '13'],
    ['GET a', '"HalloWorld\0\0!"'],
    ['TTL a', '100'],
    ['STRLEN a', '13'],
    [['SETRANGE', 'b', 5, ''], '0'],
    ['EXISTS b', '0'],
    ['SETRANGE a -1 x', '-ERR offset is out of range']
  ],
  'counters have 64 bits': [
    ['INCR a', '1'],
    ['EXPIRE a 100', '1'],
    ['INCRBY a 9223372036854775806', '9223372036854775807'],
    ['INCR a', '-ERR increment or decrement would overflow'],
    ['TTL a', '100'],
    ['DECR b', '-1'],
    ['DECRBY b -3', '2'],
    ['DECRBY b -9223372036854775808', '-ERR decrement would overflow'],
    ['INCRBY b 1.5', NO_INTEGER],
    ['INCRBYFLOAT b 0.1', '"2.1"'],
    ['INCR b', NO_INTEGER],
    ['INCRBYFLOAT b inf', /NaN or Infinity/],
    ['INCRBYFLOAT b x', /not a valid float/],
    ['SET c x', OK],
    ['INCRBYFLOAT c 1', /not a valid float/],
    ['GET b', '"2.1"']
  ],
  'keys are counted, renamed, copied and deleted': [
    ['MSET a 0 b 2 a 1', OK],
    ['MSET a 1 b', /wrong number of arguments for 'mset'/],
    ['MSETNX c 3 a 9', '0'],
    ['EXISTS a a c', '2'],
    ['MSETNX c 3 d 4', '1'],
    ['TOUCH c x', '1'],
    ['TYPE a', '+string'],
    ['TYPE x', '+none'],
    ['EXPIREAT a 4000000000', '1'],
    ['RENAME a a', OK],
    ['RENAMENX a a', '0'],
    ['RENAMENX a b', '0'],
    ['RENAME a b', OK],
    ['RENAME a b', '-ERR no such key'],
    ['RENAMENX b e', '1'],
    ['COPY e c', '0'],
    ['COPY e c REPLACE DB 1', '1'],
    ['EXPIRETIME c', '4000000000'],
    ['COPY x y', '0'],
    ['COPY e e', /are the same/],
    ['COPY e f DB 2', CROSSSLOT],
    ['MGET a b c d e', '[nil, nil, "1", "4", "1"]'],
    ['MEMORY USAGE c', '2'],
    ['MEMORY USAGE x', 'nil'],
    ['DEL c c x', '1'],
    ['UNLINK d e', '2'],
    ['DBSIZE', '0']
  ],
  'databases are listed and cleared each by itself': [
    ['RANDOMKEY', 'nil'],
    ['SET ab 1', OK],
    ['RANDOMKEY', '"ab"'],
    ['SET b 1', OK],
    ['KEYS a*', '["ab"]'],
    ['KEYS ?', '["b"]'],
    ['SCAN 0 MATCH *a? TYPE string', '["0", ["ab"]]'],
    ['SCAN 0 TYPE list', '["0", []]'],
    ['SCAN x', '-ERR invalid cursor'],
    ['SCAN 0 COUNT 0', SYNTAX],
    ['SCAN 0 MATCH', SYNTAX],
    ['INFO keyspace', /db1:keys=2,/],
    ['SELECT 2', OK],
    ['GET b', 'nil'],
    ['SET c 1', OK],
    ['FLUSHDB x', SYNTAX],
    ['FLUSHDB ASYNC', OK],
    ['DBSIZE', '0'],
    ['SET c 1', OK],
    ['SELECT 1', OK],
    ['DBSIZE', '2'],
    ['FLUSHALL', OK],
    ['SELECT 2', OK],
    ['GET c', 'nil']
  ],
  'database 0 needs no common tag': [
    ['SELECT 0', OK],
    ['MSET a 1 b 2 c 3', OK],
    ['MGET c x a', '["3", nil, "1"]'],
    ['EXISTS a b x a', '3'],
    ['MSETNX x 1 b 1', '0'],
    ['RENAME a x', OK],
    ['RENAME x {a}b', OK],
    ['WATCH a', OK],
    ['MULTI', OK],
    ['INCR b', QUEUED],
    ['INCR c', QUEUED],
    ['EXEC', '[3, 4]'],
    ['DEL a b c {a}b', '3']
  ],
  'limits are errors that change nothing': [
    [['GET', ''], /^-LIMIT key/],
    [['SET', 'k'.repeat(1025), 1], /^-LIMIT the key has 1025 bytes/],
    [['SET', 'k'.repeat(1024), 1], OK],
    [['SET', 'a', `${MIB.repeat(8)}v`], TOO_LONG],
    [['SET', 'a', MIB.repeat(8)], OK],
    ['APPEND a v', TOO_LONG],
    ['SETRANGE a 8388608 v', TOO_LONG],
    ['SETRANGE a 8388607 v', '8388608'],
    [['SET', 'a', MIB], OK],
    ['MGET a a a a a', `[${Array.from({ length: 5 }, () => `"${MIB}"`).join(', ')}]`],
    [['MSET', ...numbered(9).flatMap((key) => [key, MIB])], /^-LIMIT .*are atomic; nothing was changed/],
    ['EXISTS k0', '0'],
    [['MSET', ...numbered(2200)], OK],
    [['DEL', ...numbered(2300)], '1100'],
    ['MULTI', OK],
    [['MSET', ...numbered(9).flatMap((key) => [key, MIB])], /^-LIMIT .*are atomic/],
    ['EXEC', /^-LIMIT .*are atomic/],
    [['WATCH', ...numbered(20_001)], /^-LIMIT at most 20000/],
    ['UNWATCH', OK],
    ['SELECT 0', OK],
    [['MSET', ...numbered(258, '{t}')], OK],
    ['DBSIZE', '129']
  ],
  'the connection has a protocol, a name and a database, until RESET': [
    ['PING', '+PONG'],
    ['PING a', '"a"'],
    ['PING a b', /wrong number/],
    ['ECHO \xff', '"\xff"'],
    ['HELLO 4', /^-NOPROTO/],
    ['HELLO', /^\["server", "redis", "version", "7.0.15", "proto", 2,/],
    ['HELLO 3 AUTH x y', /^-WRONGPASS/],
    ['HELLO 3 AUTH default y SETNAME me', /^\{"server".*"proto", 3, .*"mode", "standalone"/],
    ['CLIENT GETNAME', '"me"'],
    ['AUTH x', /without any password/],
    ['AUTH default x', OK],
    [['CLIENT', 'SETNAME', 'a b'], /cannot contain spaces/],
    ['CLIENT SETINFO lib-name x', OK],
    ['CLIENT INFO', /^="txt:id=\d+ .*name=me .*db=1 .*resp=3 lib-name=x/],
    ['CLIENT ID', /^\d+$/],
    ['CLIENT LIST', /name=me/],
    ['CLIENT constructor', /^-ERR unknown subcommand/],
    ['CLIENT ID 1', /'client\|id'/],
    ['MULTI', OK],
    ['RESET', '+RESET'],
    ['CLIENT INFO', /^"id=.* name= .*db=0 sub=0 psub=0 ssub=0 multi=-1 .*resp=2/],
    ['QUIT', OK],
    ['PING', 'closed']
  ],
  'tools get the replies that they need': [
    ['INFO', /redis_version:7\.0\.15\r\n[^]*loading:0\r\n[^]*role:master/],
    ['INFO cluster', '"# Cluster\r\ncluster_enabled:0\r\n"'],
    ['CONFIG GET MAXMEMORY-p*', '["maxmemory-policy", "noeviction"]'],
    ['CONFIG SET a b', /^-ERR Unknown option .* - 'a'.*config.yaml/],
    ['CONFIG GET notify-*', '["notify-keyspace-events", "AKE"]'],
    ['CONFIG SET notify-keyspace-events EKx$g', OK],
    ['CONFIG SET notify-keyspace-events Ky', /^-ERR CONFIG SET failed .*Invalid event class/],
    ['CONFIG GET notify-*', '["notify-keyspace-events", "g$xKE"]'],
    ['CONFIG SET notify-keyspace-events KgA', OK],
    ['CONFIG GET notify-*', '["notify-keyspace-events", "AK"]'],
    ['TIME', /^\["18934560\d\d", "\d{1,6}"\]$/],
    ['COMMAND COUNT', String(COMMANDS.size)],
    ['COMMAND', /\["set", -3, \[\+write/],
    ['COMMAND INFO blmpop', /^\[\["blmpop", -5, \[\+write, \+blocking, \+movablekeys\], 0, 0, 0, /],
    ['COMMAND DOCS zadd', /"group", "sorted-set"/],
    ['COMMAND INFO mset x', /^\[\["mset", -3, \[\+write\], 1, -1, 2, .*, nil\]$/],
    ['COMMAND DOCS get', /^\["get", \["summary", /],
    ['CLUSTER KEYSLOT foo', '12182'],
    ['CLUSTER KEYSLOT a{foo}b', '12182'],
    ['CLUSTER KEYSLOT', /wrong number of arguments for 'cluster\|keyslot'/],
    ['CLUSTER SLOTS', /^-ERR This instance has cluster support disabled/],
    ['MODULE LIST', '[]'],
    ['LATENCY LATEST', '[]'],
    ['FUNCTION FLUSH', OK],
    ['SLOWLOG RESET', OK],
    ['SLOWLOG GET 0', '[]'],
    ['NOSUCH a', "-ERR unknown command 'NOSUCH', with args beginning with: 'a' "],
    [['NOSUCH', 'a', 'x'.repeat(200), 'b'], /with: 'a' 'x{124}' $/],
    ['DIGEST a', /^-ERR unknown command 'DIGEST', .*no digests.*IFEQ or IFNE/],
    ['RESTORE a 0 b', /^-UNSUPPORTED unknown command 'RESTORE', .*copy keys with "gokeydb export"/],
    ['GET', "-ERR wrong number of arguments for 'get' command"],
    ['GET a b', /wrong number/],
    ['SET a', /wrong number/]
  ],
  'a transaction sees its own writes, and continues after an impossible operation': [
    ['MULTI', OK],
    ['SET a 1', QUEUED],
    ['SETNX a 2', QUEUED],
    ['INCR a', QUEUED],
    ['APPEND a x', QUEUED],
    ['INCR a', QUEUED],
    ['SET a 1 x', QUEUED],
    ['PING', QUEUED],
    ['RENAME a b', QUEUED],
    ['MULTI', /can not be nested/],
    ['WATCH a', /inside MULTI/],
    ['MGET a b', QUEUED],
    ['EXEC', `[+OK, 0, 2, 2, ${NO_INTEGER}, ${SYNTAX}, +PONG, +OK, [nil, "2x"]]`],
    ['EXEC', '-ERR EXEC without MULTI'],
    ['DISCARD', '-ERR DISCARD without MULTI'],
    ['MULTI', OK],
    ['EXEC x', /^-EXECABORT .* because of: wrong number/],
    ['MULTI', OK],
    ['EXEC', '[]']
  ],
  'an addition that overflows leaves the value as it was for the rest of the transaction': [
    ['MULTI', OK],
    ['SET a 9223372036854775807', QUEUED],
    ['INCR a', QUEUED],
    ['DELIFEQ a 9223372036854775807', QUEUED],
    ['EXEC', /^\[\+OK, -ERR .*overflow, 1\]$/]
  ],
  'a transaction that lacks a command is not executed': ['NOSUCH', 'GET', 'GET ', 'DBSIZE', 'HELLO 3'].flatMap(
    (rejected): Dialogue => [
      ['MULTI', OK],
      ['SET a 1', QUEUED],
      [rejected, /^-(ERR|LIMIT|UNSUPPORTED) /],
      ['SET a 2', QUEUED],
      ['EXEC', EXECABORT],
      ['MULTI', OK],
      ['SET a 1', QUEUED],
      ['DISCARD', OK],
      ['GET a', 'nil']
    ]
  ),
  'a collection is no value, but it is a key': ['SELECT 0', 'SELECT 1'].flatMap((select): Dialogue => [
    [select, OK],
    ['HSET h f 1', '1'],
    ['SET {h}s 1', OK],
    ['GET h', /^-WRONGTYPE/],
    ['MGET h {h}s', '[nil, "1"]'],
    ['MGET h x {h}s', '[nil, nil, "1"]'],
    ['EXISTS h x', '1'],
    ['SCAN 0 TYPE hash', '["0", ["h"]]'],
    ['SET h 1', OK],
    ['RPUSH l 1', '1'],
    ['DEL l h x', '2']
  ]),
  'KEYS and SCAN in a transaction of a database above 0 run at their position': [
    ['MULTI', OK],
    ['KEYS *', QUEUED],
    ['ZADD z 1 m', QUEUED],
    ['SCAN 0', QUEUED],
    ['SCAN x', QUEUED],
    ['ZRANGE z 0 -1 WITHSCORES', QUEUED],
    ['EXEC', '[[], 1, ["0", ["z"]], -ERR invalid cursor, ["m", "1"]]']
  ],
  'what GoKeyDB lacks is rejected by its name': [
    ['RESTORE k 0 dump', /^-UNSUPPORTED unknown command 'RESTORE', .*no dumps/],
    ['FCALL f 0', /no functions/],
    ['FUNCTION LOAD f', /no functions/],
    ['RESTORE a 0 x', /^-UNSUPPORTED .*no dumps/],
    ['CONFIG SET maxmemory-policy allkeys-lru', /no eviction/]
  ]
}

suite('Redis commands', ({ test, before, after, beforeEach, afterEach }) => {
  let fixture: RedisFixture
  let client: RespClient
  before(async () => {
    fixture = await startRedis()
  })
  after(() => fixture.stop())
  beforeEach(async () => {
    client = fixture.connect()
    await converse(client, [
      ['FLUSHALL', OK],
      ['SELECT 1', OK]
    ])
  })
  afterEach(() => {
    client.socket.destroy()
  })

  for (const [name, dialogue] of Object.entries(DIALOGUES)) test(name, () => converse(client, dialogue))

  test('EXEC fails if another client has changed a watched key or its expiry, or the key has expired', async () => {
    const other = fixture.connect()
    await other.call('SELECT 1')
    const table = [
      ['SET a 1 KEEPTTL', 'nil[]'],
      ['DEL a', 'nil[]'],
      ['EXPIRE a 50', 'nil[]'],
      ['PERSIST a', 'nil[]'],
      ['SET new 1', 'nil[]'],
      ['PING', 'nil[]'],
      ['SET b 1', '[1]'],
      ['SETNX a 2', '[1]']
    ] as const
    for (const [change, reply] of table) {
      await converse(client, [
        ['DEL new n', /^\d$/],
        ['SET a 1 EX 1', OK],
        ['WATCH a new', OK]
      ])
      await other.call(change)
      if (change === 'PING') fixture.node.advance(1000)
      await converse(client, [
        ['WATCH a', OK],
        ['MULTI', OK],
        ['UNWATCH', QUEUED],
        ['APPEND n x', QUEUED],
        ['EXEC', reply.replace('[1', '[+OK, 1')],
        ['EXISTS n', reply === '[1]' ? '1' : '0']
      ])
    }
    for (const end of [['UNWATCH'], ['MULTI', 'DISCARD'], ['MULTI', 'EXEC'], ['RESET', 'SELECT 1']]) {
      expect.is(
        (await client.pipeline(['WATCH a', ...end, 'SET a 2', 'MULTI', 'GET a', 'EXEC'])).at(-1),
        '["2"]',
        end.join()
      )
    }
  })

  test('EXEC fails if a watched collection has changed, also deep in its tree', async () => {
    await client.call(['RPUSH', 'l', ...numbered(1000)])
    const table = [
      ['LSET l 500 same', 'nil[]'],
      ['LINDEX l 500', '[1000]'],
      ['LREM l 0 none', '[1000]'],
      ['DEL l', 'nil[]']
    ] as const
    for (const [change, reply] of table)
      expect.is((await client.pipeline(['WATCH l', change, 'MULTI', 'LLEN l', 'EXEC'])).at(-1), reply, change)
  })

  test('a collection among pipelined GETs spoils only its own reply', async () => {
    for (const database of [0, 1]) {
      await client.pipeline([`SELECT ${database}`, 'SADD s m', 'SET {s}a 1'])
      const replies = await client.pipeline(['GET {s}a', 'GET s', 'GET {s}a', 'GET s'])
      expect.match(replies.join(), /^"1",-WRONGTYPE [^,]*,"1",-WRONGTYPE /)
    }
  })

  for (const database of [0, 1]) {
    test(`SCAN and KEYS list each key of database ${database} once, over several pages`, async () => {
      const keys = numbered(1100).sort()
      await client.pipeline([`SELECT ${database}`, ...keys.map((key) => ['SET', key, 1])])
      const listed = (reply: string): string[] => reply.match(/k\d+/g) ?? []
      const scanned: string[] = []
      let cursor = '0'
      do {
        const reply = await client.call(['SCAN', cursor, 'COUNT', 200])
        cursor = /\d+/.exec(reply)?.[0] ?? '0'
        expect.ok(scanned.push(...listed(reply)) <= keys.length && listed(reply).length <= 200)
      } while (cursor !== '0')
      expect.equal([scanned.sort(), listed(await client.call('KEYS *')).sort()], [keys, keys])
      expect.ok(new Set(await client.pipeline(Array.from({ length: 6 }, () => 'RANDOMKEY'))).size > 1)
    })

    test(`RANDOMKEY finds each of a few keys in database ${database}, and more than the first ones of a tag`, async () => {
      const picked = async (keys: readonly string[]): Promise<Set<string>> => {
        await client.pipeline([`SELECT ${database}`, 'FLUSHDB', ...keys.map((key) => ['SET', key, 1])])
        return new Set(await client.pipeline(Array.from({ length: 150 }, () => 'RANDOMKEY')))
      }
      expect.equal([...(await picked(['a', 'b', '{b}c', 'd']))].sort(), ['"a"', '"b"', '"d"', '"{b}c"'])
      const tagged = await picked(Array.from({ length: 300 }, (_, at) => `{t}${100 + at}`))
      expect.ok([...tagged].some((key) => key > '"{t}2'))
    })
  }

  test('docs/reference/redis.md lists exactly the commands and subcommands that there are', async () => {
    const table = /\n## Commands\n(?:\|.*\n)+/.exec(readFileSync('docs/reference/redis.md', 'utf8'))?.[0] ?? ''
    const listed = [...table.matchAll(/`([A-Z_.]+)`(?: \(([^)]*)\))?/g)]
    expect.equal(listed.map(([, name]) => name?.toLowerCase() ?? '').sort(), [...COMMANDS.keys()].sort())
    for (const [, name, subcommands] of listed.filter((found) => found[2]?.startsWith('`'))) {
      expect.equal(
        /GoKeyDB has \w+ (.*)\.$/.exec(await client.call(`${name} nosuch`))?.[1],
        subcommands?.replaceAll('`', ''),
        name
      )
    }
  })
})
