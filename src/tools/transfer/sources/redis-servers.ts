/** Logs in at a Redis, and finds out which servers and databases have its keys. */
import { endpointText } from '../../../base/index.ts'
import { RedisConnection, ErrorReply } from './redis-connection.ts'
import type { Reply } from './redis-connection.ts'
import { PASSWORD_ADVICE } from './source.ts'
import type { Server, SourceOptions } from './source.ts'

const SLOT_COUNT = 16_384
const RESHARDING = 'retry the import when its slots have stopped moving'
const ADVICE_BY_CODE = [
  [/^NOAUTH/, PASSWORD_ADVICE],
  [/^NOPERM/, 'the user needs "~* +@read +@transaction +select +info", and in a cluster "+cluster|nodes"'],
  [/^(MOVED|ASK|TRYAGAIN) /, `the cluster has changed, so ${RESHARDING}`]
] as const

/** One server with keys: a Redis by itself, or a master of a cluster. */
export interface Shard {
  readonly server: Server
  /** The server's hash slots as `CLUSTER NODES` lists them. Undefined if the server is not part of a Redis Cluster. */
  readonly slots: string | undefined
  /** `line` is what `INFO` says about the database, if anything. */
  readonly databases: ReadonlyArray<{ readonly database: number; readonly keyCount: number; readonly line?: string }>
}

/** @throws {Error} if the reply is an error */
export function expectSuccess(reply: Reply | undefined, command: string): Exclude<Reply, ErrorReply> {
  if (!(reply instanceof ErrorReply)) return reply ?? null
  const advice = ADVICE_BY_CODE.find(([code]) => code.test(reply.text))?.[1]
  throw new Error(`${command} was rejected: ${reply.text}${advice === undefined ? '' : `; ${advice}`}`)
}

export const textOf = (reply: Reply | undefined): string =>
  Buffer.isBuffer(reply) ? reply.toString() : typeof reply === 'string' ? reply : ''

export async function logIn(server: Server, options: SourceOptions): Promise<RedisConnection> {
  const connection = new RedisConnection(server, options)
  const { user, password } = server
  if (user === '' && password === '') return connection
  // A single word before the `@` is sent as the password, as redis-cli does.
  const words = [user, password].filter((word) => word !== '').map((word) => Buffer.from(word).toString('latin1'))
  try {
    const reply = await connection.request('AUTH', ...words)
    if (!(reply instanceof ErrorReply)) return connection
    // The error omits Redis' reply, because a server that lacks AUTH echoes the arguments, including the password.
    throw new Error(
      reply.text.startsWith('DENIED')
        ? `${endpointText(server)} is in protected mode, and takes only connections from its own machine`
        : `${endpointText(server)} has rejected the password, or needs none; ${PASSWORD_ADVICE}`
    )
  } catch (error) {
    connection[Symbol.dispose]()
    throw error
  }
}

export const fetchInfo = async (connection: RedisConnection): Promise<string> =>
  textOf(expectSuccess(await connection.request('INFO'), 'INFO'))

/**
 * Lists the masters of a Redis Cluster that own hash slots, using `CLUSTER NODES`. `slots` includes migrating slots (in
 * brackets) only for the server that was queried (`isQueried`), because a server reports only its own migrations.
 */
async function fetchMasters(
  connection: RedisConnection,
  queried: Server
): Promise<Array<{ readonly server: Server; readonly slots: string; readonly isQueried: boolean }>> {
  const lines = textOf(expectSuccess(await connection.request('CLUSTER', 'NODES'), 'CLUSTER NODES')).split(/\r?\n/)
  return lines.flatMap((line) => {
    const [, address = '', flags = '', , , , , , ...slots] = line.trim().split(' ')
    if (slots.length === 0 || !flags.split(',').includes('master')) return []
    const [, ip = '', port, name = ''] = /^([^@,]*):(\d+)(?:@\d+)?(?:,([^,]*))?/.exec(address) ?? []
    const isQueried = flags.includes('myself')
    const server = isQueried ? queried : { ...queried, host: name || ip, port: Number(port) }
    return [{ server, slots: slots.join(' '), isQueried }]
  })
}

/** Detects resharding. @throws {Error} if a Redis Cluster master's hash slots have changed or are migrating */
export async function checkSlots({ server, slots }: Omit<Shard, 'databases'>, options: SourceOptions): Promise<void> {
  if (slots === undefined) return
  using connection = await logIn(server, options)
  const masters = await fetchMasters(connection, server)
  if (slots.includes('[') || masters.find(({ isQueried }) => isQueried)?.slots !== slots)
    throw new Error(`slots of ${endpointText(server)} are moving or have moved, so keys may be missed; ${RESHARDING}`)
}

/** @throws {Error} if the server's `INFO` shows that it may lack keys. Redis responds to `INFO` even then */
export function checkComplete(server: Server, info: string): void {
  if (/^loading:1/m.test(info))
    throw new Error(`${endpointText(server)} is still loading its keys; retry when it is done`)
  if (/^master_link_status:down/m.test(info))
    throw new Error('this replica is not connected to its master, and may lack keys; name the master')
}

function parseShard(server: Server, slots: string | undefined, info: string): Shard {
  checkComplete(server, info)
  const databases = [...info.matchAll(/^db(\d+):keys=(\d+).*/gm)].map(([line, database, keyCount]) => ({
    database: Number(database),
    keyCount: Number(keyCount),
    line
  }))
  const { database = 0 } = server
  const named = databases.find((each) => each.database === database) ?? { database, keyCount: 0 }
  if (server.database !== undefined) return { server, slots, databases: [named] }
  // Proxies and serverless caches list no databases, and GoKeyDB only those of which the client may read all keys.
  if (!/^# Keyspace/m.test(info) || /^gokeydb_version:/m.test(info))
    throw new Error('this server does not list its databases; name one, as in redis://HOST/0')
  // Database 0 is read even if it is not listed: that costs one command, and relies on no statistics.
  return { server, slots, databases: [named, ...databases.filter((each) => each !== named)] }
}

/** Finds the servers that hold keys. @throws {Error} if an import from them could miss some */
export async function discoverShards(first: Server, options: SourceOptions): Promise<Shard[]> {
  using connection = await logIn(first, options)
  const info = await fetchInfo(connection)
  if (/^\w+_mode:sentinel/m.test(info)) throw new Error('this is a Sentinel; name the master that it watches')
  if (!/^cluster_enabled:1/m.test(info)) return [parseShard(first, undefined, info)]
  const masters = await fetchMasters(connection, first)
  connection[Symbol.dispose]() // the server may have room for only one more client
  const holders: Shard[] = []
  for (const master of masters) {
    await checkSlots(master, options)
    using connection = await logIn(master.server, options)
    holders.push(parseShard(master.server, master.slots, await fetchInfo(connection)))
  }
  const slotCount = masters
    .flatMap(({ slots }) => slots.split(' ').map((range) => range.split('-').map(Number)))
    .reduce((sum, [low = 0, high = low]) => sum + high - low + 1, 0)
  if (slotCount !== SLOT_COUNT)
    throw new Error(`the masters of this cluster have ${slotCount} of its ${SLOT_COUNT} slots; repair it first`)
  options.note(
    `this is a Redis Cluster; all its masters are read: ${holders.map(({ server }) => endpointText(server)).join(', ')}`
  )
  return holders
}
