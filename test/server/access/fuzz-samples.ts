/**
 * The valid requests that `fuzz.test.ts` mutates. Texts are Latin-1: one character is one byte. `$name` stands for a
 * value that the test fills in.
 */
import { createHash } from 'node:crypto'

export interface HttpSample {
  /** The status of the response, as long as the sample is not mutated. */
  readonly status: number
  readonly method: string
  readonly target: string
  readonly headers: readonly string[]
  readonly body: string
}

export const ORIGIN = 'https://shop.example'
const FORM = 'Content-Type: application/x-www-form-urlencoded'
const JSON_TYPE = 'Content-Type: application/json'
const MULTIPART = 'Content-Type: multipart/form-data; boundary="B"; charset=utf-8'

/**
 * Builds a valid HTTP request for the fuzzer to mutate. `status` is the expected response status. `Host` and
 * `Authorization` are added unless `headers` has them.
 */
export function http(
  status: number,
  request: string,
  headers: readonly string[] = [],
  body: string | object = ''
): HttpSample {
  const [method = '', target = ''] = request.split(' ')
  const usual = ['Host: localhost:80', 'Authorization: Bearer $admin'].filter(
    (header) => !headers.some((own) => own.startsWith(header.slice(0, 5)))
  )
  if (typeof body === 'string') return { status, method, target, headers: [...usual, ...headers], body }
  return { status, method, target, headers: [...usual, ...headers, JSON_TYPE], body: JSON.stringify(body) }
}

const multipart = (...parts: string[]): string =>
  `${parts.map((part) => `--B\r\nContent-Disposition: form-data; ${part}\r\n`).join('')}--B--\r\n`

/**
 * Values that only the node can issue: for each, the request that obtains it and the pattern that extracts it from the
 * response.
 */
export const ISSUED: Readonly<Record<string, readonly [HttpSample, RegExp]>> = {
  revision: [http(200, 'GET /get?key=k'), /ETag: "(\d+)"/],
  cursor: [http(200, 'GET /v1/kv?limit=1'), /"cursor":"(.+?)"/],
  anyCursor: [http(200, 'GET /v1/kv?limit=1&db=1&order=any'), /"cursor":"(.+?)"/],
  position: [http(200, 'GET /v1/watch'), /\nid: (.+)/],
  export: [http(200, 'POST /v1/exports'), /"id":"(.+?)"/]
}

/** Sent before each sample, to create the keys that the sample expects. */
export const PREPARATION =
  'FLUSHALL; MSET s3232 1 k 1 n 7 {t}a a {t}b b; SET e 1 EX 1000; SELECT 1; MSET k 1 n 7 {t}a a {t}b b; SET e 1 EX 1000'

const operations = [
  { op: 'get', key: 'k' },
  { op: 'set', key: '/w==', keyEncoding: 'base64', value: 'AP8=', encoding: 'base64', ttl: 60 },
  { op: 'add', key: 'n', by: '-2', ttl: 9 },
  { op: 'add', key: 'n', by: 3 },
  { op: 'set', key: 'e', value: 'v', ttl: 'keep' },
  { op: 'expire', key: 'k', expiresAt: 4_000_000_000_000 },
  { op: 'persist', key: 'k' },
  { op: 'delete', key: 'k' }
]
const checks = [
  { key: 'k', present: true },
  { key: 'x', absent: true },
  { key: 'n', value: '7' },
  { key: 'x', revision: 0 }
]

/**
 * The valid HTTP requests to mutate. The test adds a `HEAD` request for each `GET` route that supports it. Requests
 * that change the cluster come last, because their mutated forms can leave the cluster in any state.
 */
export const HTTP_SAMPLES: readonly HttpSample[] = [
  http(200, 'POST /set', [FORM], 'key=k&value=a+b%FF'),
  http(
    200,
    'POST /set?timeout=900&ttl=60',
    [`${FORM}; charset=ISO-8859-1`, 'If-Match: "$revision"', 'X-Timing: 1'],
    'key=k&value=v'
  ),
  http(200, 'POST /set', ['Authorization: Bearer $limited', 'Content-Encoding: identity'], {
    key: 'k',
    value: 'v',
    ttl: 0.5
  }),
  http(200, 'POST /set', ['Idempotency-Key: $unique'], {
    key: '/w==',
    keyEncoding: 'base64',
    value: 'AP8=',
    encoding: 'base64'
  }),
  http(
    200,
    'POST /set',
    [MULTIPART],
    multipart('name="key"\r\n\r\nk', 'name="value"; filename="a.txt"\r\nContent-Type: image/png\r\n\r\n\xff\0')
  ),
  http(
    200,
    'POST /set',
    [MULTIPART],
    multipart(
      'name=key\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\nk',
      'name=ttl\r\n\r\n60',
      "name=value; filename*=UTF-8''a%20b.txt\r\n\r\nv"
    )
  ),
  http(200, 'GET /get?key=k', ['Authorization: Bearer $proof', 'Connection: keep-alive']),
  http(200, 'GET /get?key=k&timeout=900&consistency=local', [
    'Accept: application/json;q=0.9, */*;q=0.1',
    'X-Forwarded-For: 10.0.0.1',
    'Upgrade: h2c'
  ]),
  http(200, 'GET http://localhost/get?key=k', [
    `Origin: ${ORIGIN}`,
    'Sec-Fetch-Site: cross-site',
    'Sec-Fetch-Mode: cors'
  ]),
  http(200, 'GET /get?key=k', ['Host: [::1]:80', 'Accept-Language: en', `Referer: ${ORIGIN}/page`]),
  http(204, 'OPTIONS /set', [
    `Origin: ${ORIGIN}`,
    'Access-Control-Request-Method: POST',
    'Access-Control-Request-Headers: if-match',
    'Access-Control-Request-Private-Network: true'
  ]),
  http(204, 'OPTIONS *'),
  http(200, 'POST /delete?timeout=900', [FORM], 'key=k'),
  http(200, 'POST /delete', [], { key: 'aw==', keyEncoding: 'base64' }),
  http(200, 'DELETE /delete?key=k&timeout=900'),
  http(200, 'GET /v1/kv/k?db=1&consistency=local', ['If-Match: *', 'Accept: application/json']),
  http(304, 'GET /v1/kv?key=k', ['If-None-Match: W/"0", "$revision"']),
  http(200, 'GET /v1/kv/e?wait=0.01&timeout=900'),
  http(201, 'PUT /v1/kv/a%2Fb?db=2&ttl=60', ['If-None-Match: *', 'Expect: 100-continue'], 'value'),
  http(200, 'PUT /v1/kv?key=k&ttl=keep', ['Idempotency-Key: $unique'], '\xff\0'),
  http(200, 'DELETE /v1/kv/k?timeout=900', ['If-Match: "$revision"']),
  http(200, 'DELETE /v1/kv?key=k&db=1'),
  http(200, 'DELETE /v1/kv?prefix=k&db=1', ['Authorization: Bearer $limited']),
  http(200, 'DELETE /v1/kv?db=all&all=true&timeout=900'),
  http(200, 'GET /v1/kv?limit=1&cursor=$cursor'),
  http(200, 'GET /v1/kv?limit=1&db=1&order=any&cursor=$anyCursor'),
  http(200, 'GET /v1/kv?prefix=k&from=a&to=z&reverse=true&values=false&consistency=local', [
    'Authorization: Bearer $limited'
  ]),
  http(200, 'GET /v1/kv?after=a&through=z&db=1&limit=2', ['Accept: application/x-ndjson']),
  http(200, 'POST /v1/batch?timeout=900', ['Idempotency-Key: $unique'], { db: 1, checks, operations }),
  http(200, 'POST /v1/batch', [], { atomic: false, operations }),
  http(200, 'POST /v1/batch', [], {
    checks: [{ key: 'k', revision: '$revision', expiresAt: null }],
    operations: [{ op: 'get', key: '{k}b' }]
  }),
  http(200, 'POST /v1/transactions?timeout=900', [], {
    session: 'a-session-of-the-fuzzer',
    transactions: [
      { slot: 3, sequence: 1, db: 1, checks, operations },
      { operations: [{ op: 'get', key: 'k' }] },
      { slot: 4, sequence: 1, checks: [{ key: 'no', revision: 0 }], commands: [['LPOP', 'no']] }
    ]
  }),
  // The body is one block: idempotency slot 1, sequence 1, a deadline that has passed, and the key `k` of database 1,
  // which is in bucket 512.
  http(
    200,
    'POST /v1/blocks?session=a-session-of-the-fuzzer&timeout=900',
    ['Content-Type: application/octet-stream'],
    Buffer.from(
      '0001 000000000001 000000000009 01 0000000c 00 0200 0001 0001 000001 6b 76'.replaceAll(' ', ''),
      'hex'
    ).toString('latin1')
  ),
  http(200, 'GET /v1/watch?since=$position&previous=true'),
  http(200, 'GET /v1/watch?key=k&prefix=n&latest=1', ['Last-Event-ID: $position']),
  http(200, 'GET /v1/watch?key=k&since=$revision', ['Authorization: Bearer $limited']),
  http(200, 'GET /v1/subscribe?channel=news&pattern=n%5Ba-z%5D*'),
  http(200, 'POST /v1/subscribe?channel=a', [FORM], 'channel=%FF&pattern=*'),
  http(200, 'POST /v1/publish?channel=news&timeout=1000', [], 'hello'),
  http(200, 'POST /v1/publish/batch', [], '{"messages":[{"channel":"/w==","channelEncoding":"base64","value":"v"}]}'),
  http(
    200,
    'POST /v1/commands?timeout=900',
    [],
    '{"db":2,"rollback":true,"checks":[{"key":"no","absent":true}],"commands":[["HSET","h",{"base64":"/w=="},1],["hgetall","h"]]}'
  ),
  http(200, 'GET /v1/watches'),
  http(
    200,
    'POST /v1/watches',
    [],
    '{"stream":"a.b","sequence":1,"open":[{"watch":1,"query":"key=k","credit":1}],"grant":[{"watch":1,"credit":9}],"close":[2]}'
  ),
  http(200, 'POST /v1/watch?since=start', [FORM], 'key=k&prefix=n&db=0&db=1'),
  http(200, 'GET /v1/kv?db=1&match=%5Ba-k%5D*&type=string'),
  http(200, 'GET /v1/databases?timeout=900'),
  http(200, 'GET /v1/databases/1?consistency=local&timeout=900'),
  // The cursor points to the very start of bucket 1, which holds the key `s3232`.
  http(200, 'GET /v1/exports?id=$export&cursor=AAEAAAAAAAAAAAAAAAAAAAAAAA&timeout=900'),
  http(204, 'DELETE /v1/exports?id=$export'),
  http(200, 'POST /v1/exports?bucket=512'),
  http(200, 'POST /v1/exports/all'),
  http(204, 'POST /v1/restores/revisions?after=9'),
  http(200, 'POST /v1/restores/tokens?timeout=900', [], {
    tokens: [
      { name: 'saved', hash: 'ab'.repeat(32), createdAtMs: 1, isAdmin: false, read: ['a*'], write: [], databases: [0] }
    ]
  }),
  http(200, 'GET /', ['Accept: text/html', 'Sec-Fetch-Site: none', 'Sec-Fetch-Mode: navigate']),
  http(200, 'GET /page.js', ['Accept-Encoding: gzip;q=0.5, br', 'If-None-Match: W/"old"']),
  ...['/', '/page.css', '/status', '/metrics', '/openapi.json', '/livez', '/readyz?verbose&caught-up'].map((target) =>
    http(200, `GET ${target}`)
  ),
  ...[
    'health',
    'overview',
    'activity',
    'members?verbose',
    'partitions',
    'rights',
    'directory?challenge=1&machine=0',
    'tokens',
    'invites',
    'lab',
    'lab/scenario',
    'cluster/config?timeout=900',
    'cluster/plan?partitions=8',
    'cluster/map',
    'cluster/map?after=0&timeout=9'
  ].map((target) => http(200, `GET /v1/${target}`)),
  http(200, 'GET /v1/overview', ['Accept: text/event-stream']),
  http(200, 'POST /v1/lab/faults?kind=cut&node=a&seconds=1.5'),
  http(200, 'POST /v1/lab/repair', [], { node: 'a' }),
  ...['DELETE /v1/lab/faults', 'POST /v1/lab/check', 'DELETE /v1/lab/check'].map((request) => http(200, request)),
  http(201, 'POST /v1/tokens?timeout=900', [], {
    name: 'web',
    read: ['a*', 'b'],
    write: ['*'],
    db: [0, 1],
    ttl: 60,
    admin: false
  }),
  http(200, 'DELETE /v1/tokens?name=web'),
  http(201, 'POST /v1/invites', [], { ttl: 60, timeout: 900 }),
  http(200, 'DELETE /v1/invites?required=false'),
  http(409, 'POST /v1/cluster/recover?timeout=90', [FORM], 'lost=b,c'), // not possible with a token
  http(409, 'POST /v1/cluster/cancel?timeout=900'), // there is no plan
  http(200, 'POST /v1/cluster/scrub?run=1'),
  http(200, 'POST /v1/cluster/stay', [], { member: 'c' }),
  http(409, 'POST /v1/cluster/leave?member=c'), // all three members are needed
  http(200, `POST /v1/cluster/revoke?member=12D3KooW${'a'.repeat(44)}&force=false`),
  http(200, 'POST /v1/cluster/scale?partitions=8')
]

/** The script has no spaces, because spaces separate the words of a sample. */
const SCRIPT = "return{redis.call('get',KEYS[1]),redis.call('ping')}"
const SUM = createHash('sha1').update(SCRIPT).digest('hex')

/** The valid Redis commands to mutate; none gets an error reply. `; ` separates the commands of a sample. */
export const REDIS_SAMPLES: readonly string[] = [
  'SET k v',
  'SET k v XX GET EX 60',
  'SET x v NX PXAT 4000000000000',
  'SET e v IFEQ 1 KEEPTTL',
  'SETNX x v',
  'SETEX k 60 v',
  'PSETEX k 900 v',
  'GETSET k v',
  'MSET k 1 n 2',
  'MSETNX {t}x 1 {t}y 2',
  'GET k; GET n; GET x',
  'MGET k n x',
  'GETDEL k',
  'GETEX k EXAT 4000000000; GETEX k PERSIST',
  'DELIFEQ k 1',
  'DELEX k IFNE 1',
  'MSETEX 2 {t}x 1 {t}y 2 XX EX 100',
  'STRLEN k',
  'GETRANGE k 0 -1',
  'SUBSTR k 0 1',
  'SETRANGE k 2 v',
  'APPEND k v',
  'INCR n',
  'DECR n',
  'INCRBY n 2',
  'DECRBY n 2',
  'INCRBYFLOAT n 1.5e1',
  'EXISTS k x',
  'TOUCH k x',
  'DEL k x',
  'UNLINK k x',
  'TYPE k',
  'RENAME {t}a {t}b',
  'RENAMENX {t}a {t}x',
  'COPY {t}a {t}b REPLACE',
  'MEMORY USAGE k',
  'EXPIRE k 60 NX',
  'PEXPIRE e 900 XX LT',
  'EXPIREAT e 4000000000 GT',
  'PEXPIREAT k 4000000000000',
  'TTL e',
  'PTTL e',
  'EXPIRETIME e',
  'PEXPIRETIME e',
  'PERSIST e',
  'SCAN 0 MATCH [a-z]* COUNT 1 TYPE string',
  'SCAN 2147483649',
  'KEYS \\k*[^a]?',
  'RANDOMKEY',
  'DBSIZE',
  'FLUSHDB ASYNC',
  'FLUSHALL SYNC',
  'WATCH {t}a {t}b; MULTI; SET {t}a 1; INCR {t}a; EXEC',
  'MULTI; GET k; DISCARD',
  'WATCH k; UNWATCH',
  'LCS {t}a {t}b IDX MINMATCHLEN 1; OBJECT ENCODING k',
  'HSET h f 1 g 2; HMSET h i 3; HSETNX h f 1; HINCRBY h f 1; HINCRBYFLOAT h g 0.5; HDEL h i',
  'HSET h f 1; HGET h f; HMGET h f g; HEXISTS h f; HSTRLEN h f; HLEN h; HGETALL h; HKEYS h; HVALS h',
  'HSET h f 1; HRANDFIELD h -2 WITHVALUES; HSCAN h 0 MATCH f* COUNT 2',
  'RPUSH l 1 2; LPUSH l 3; LPUSHX l 4; RPUSHX l 5; LSET l 0 6; LINSERT l BEFORE 1 7; LREM l -1 2; LTRIM l 0 2; LPOP l 1; RPOP l',
  'RPUSH l 2 1; LLEN l; LINDEX l -1; LRANGE l 0 1; LPOS l 1 RANK 1 COUNT 2; SORT_RO l LIMIT 0 1 DESC; SORT l ALPHA',
  'RPUSH {t}l 1 2 3; RPOPLPUSH {t}l {t}m; LMOVE {t}l {t}m LEFT RIGHT; LMPOP 2 {t}l {t}m LEFT COUNT 2',
  'RPUSH {t}l 1 2 3 4 5; BLPOP {t}l 1; BRPOP {t}l 0.5; BRPOPLPUSH {t}l {t}m 1; BLMOVE {t}l {t}m LEFT LEFT 1; BLMPOP 1 1 {t}l LEFT',
  'SADD {t}s 1 2 a; SREM {t}s 1; SMOVE {t}s {t}u 2; SRANDMEMBER {t}s -2; SPOP {t}s 1',
  'SADD s 1; SCARD s; SISMEMBER s 1; SMISMEMBER s 1 2; SMEMBERS s; SSCAN s 0; SINTER s s; SUNION s s; SDIFF s s; SINTERCARD 1 s',
  'SADD {t}s 1; SINTERSTORE {t}u {t}s; SUNIONSTORE {t}u {t}s {t}u; SDIFFSTORE {t}u {t}s {t}u',
  'ZADD z GT CH 1 a 2 b; ZINCRBY z 1.5 a; ZCARD z; ZSCORE z a; ZMSCORE z a c; ZRANK z a; ZREVRANK z a; ZRANDMEMBER z 2; ZSCAN z 0; ZREM z a',
  'ZADD z 1 a 2 b 3 c 4 d 5 e 6 f; BZPOPMIN z 1; BZPOPMAX z 1; BZMPOP 1 1 z MIN; ZPOPMIN z; ZPOPMAX z 1; ZMPOP 1 z MAX COUNT 1',
  'ZADD z 1 a; ZRANGE z (0 +inf BYSCORE LIMIT 0 1 WITHSCORES; ZREVRANGE z 0 -1; ZRANGEBYSCORE z 0 1; ZREVRANGEBYSCORE z 1 0; ZCOUNT z 0 1',
  'ZADD z 0 a; ZRANGEBYLEX z - +; ZREVRANGEBYLEX z [b (a; ZLEXCOUNT z - +; ZREMRANGEBYLEX z - (a; ZREMRANGEBYSCORE z 1 2; ZREMRANGEBYRANK z 0 0',
  'SETBIT b 9 1; GETBIT b 9; BITCOUNT b 0 -1 BIT; BITPOS b 1 0 -1 BYTE; BITOP XOR b b b',
  'REVISION k; EXPECT h NIL HGET absent; EXPECT s EQ 0 SISMEMBER a',
  'BITFIELD b OVERFLOW SAT INCRBY i64 #1 5 SET u3 2 1; BITFIELD_RO b GET u8 0; PFADD p a b; PFMERGE p p; PFCOUNT p p',
  'GEOADD g CH 1 2 a; GEOPOS g a; GEOHASH g a; GEODIST g a a km; GEOSEARCH g FROMMEMBER a BYBOX 1 2 km WITHCOORD',
  'GEOADD g 1 2 a; GEORADIUS_RO g 1 2 3 km COUNT 1 ANY; GEORADIUSBYMEMBER_RO g a 3 m; GEORADIUS g 1 2 3 km STORE g',
  'GEOADD g 1 2 a; GEORADIUSBYMEMBER g a 3 mi DESC; GEOSEARCHSTORE g g FROMLONLAT 1 2 BYRADIUS 3 km STOREDIST',
  'ZADD z 1 a; ZUNION 2 z z WEIGHTS 1 2 AGGREGATE MAX; ZINTER 1 z WITHSCORES; ZDIFF 2 z z; ZINTERCARD 1 z LIMIT 1',
  'ZADD {t}z 1 a; ZRANGESTORE {t}y {t}z 0 -1; ZUNIONSTORE {t}y 1 {t}z; ZINTERSTORE {t}y 1 {t}z; ZDIFFSTORE {t}y 1 {t}z',
  'XADD x MAXLEN ~ 9 * f v; XLEN x; XRANGE x - + COUNT 1; XREVRANGE x + -; XINFO STREAM x; XREAD BLOCK 900 STREAMS x 0',
  'XADD x 1 f v; XGROUP CREATE x g 0; XREADGROUP GROUP g c COUNT 1 STREAMS x >; XPENDING x g - + 9 c; XACK x g 1',
  'XADD x 1 f v; XGROUP CREATE x g 0; XCLAIM x g c 0 1 FORCE IDLE 5; XAUTOCLAIM x g d 0 0; XINFO CONSUMERS x g',
  'QUEUE.ADD {q} 0 1 0 a 1; QUEUE.CLAIM {q} t 900 9; QUEUE.RENEW {q} 900 a t; QUEUE.ACK {q} a t',
  'QUEUE.ADD {r} 0 1 0 a 1; QUEUE.CLAIM {r} t 900 9; QUEUE.FAIL {r} a t why; QUEUE.JOBS {r} FAILED 9 inf a; QUEUE.RETRY {r} a',
  'QUEUE.ADDWITH {r} g i REPLACE {} 0 1 0 b 1; QUEUE.CLAIM {r} t 900 9; QUEUE.RELEASE {r} t 0 b',
  'QUEUE.ADD {r} 0 2 0 c 1 d 1; QUEUE.CLAIM {r} t 900 9 ONFAILED; QUEUE.FAIL {r} c t why ONFAILED AFTER 9; QUEUE.DECLINE {r} d t why',
  'QUEUE.SCHEDULE {s} a @daily UTC RUN 1 0 1; QUEUE.RESTORE {s}; QUEUE.SCHEDULES {s} 0; QUEUE.UNSCHEDULE {s} a',
  'QUEUE.COUNTS {r}; QUEUE.REMOVE {r} a',
  'XADD x 1-1 f v; XSETID x 2-0; XDEL x 1-1; XTRIM x MINID 2',
  `EVAL ${SCRIPT} 1 k; EVAL_RO ${SCRIPT} 1 k; MULTI; EVAL ${SCRIPT} 1 k; KEYS k; EXEC`,
  `SCRIPT LOAD ${SCRIPT}; EVALSHA ${SUM} 1 k a; EVALSHA_RO ${SUM} 1 k; SCRIPT EXISTS ${SUM}; SCRIPT FLUSH SYNC`,
  'FUNCTION FLUSH; FUNCTION LIST',
  'HELLO 3 AUTH limited $limited SETNAME me; GET k',
  'AUTH default $proof; GET k',
  'SUBSCRIBE k n; PING; UNSUBSCRIBE k; UNSUBSCRIBE',
  'PSUBSCRIBE k* [a-z]?; PUNSUBSCRIBE',
  'SSUBSCRIBE k; SUNSUBSCRIBE k',
  'PUBLISH k v; SPUBLISH k v; MULTI; SET k v; PUBLISH k v; EXEC',
  'PUBSUB CHANNELS k*; PUBSUB NUMSUB k; PUBSUB NUMPAT; PUBSUB SHARDCHANNELS; PUBSUB SHARDNUMSUB k; PUBSUB HELP',
  'PING; PING a',
  'ECHO a',
  'QUIT',
  'RESET',
  'SELECT 1; GET k',
  'ROLE; SENTINEL GET-MASTER-ADDR-BY-NAME m; SENTINEL MASTER m; SENTINEL MASTERS; SENTINEL SENTINELS m; SENTINEL REPLICAS m',
  'CLIENT SETNAME me; CLIENT SETINFO LIB-NAME js; CLIENT GETNAME; CLIENT ID; CLIENT UNBLOCK 1 ERROR; CLIENT INFO; CLIENT LIST',
  'CLIENT KILL ID 999999999 ADDR a:1 LADDR a:1 USER nobody TYPE replica SKIPME yes; CLIENT KILL a:1; SCRIPT KILL',
  'INFO; INFO keyspace server',
  'CONFIG GET max* save databases; CONFIG RESETSTAT',
  'MONITOR; RESET',
  'CONFIG SET notify-keyspace-events KEA',
  'TIME',
  'SLOWLOG GET 1; SLOWLOG LEN; SLOWLOG RESET',
  'LATENCY LATEST',
  'MODULE LIST',
  'CLUSTER KEYSLOT key',
  'COMMAND COUNT; COMMAND LIST; COMMAND INFO get; COMMAND DOCS set'
]
