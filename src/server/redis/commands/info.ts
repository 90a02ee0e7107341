/**
 * The `INFO` command. It reports Redis' own sections, as far as they apply to GoKeyDB, and on request the metrics of
 * `/metrics`.
 */
import { INFO_SECTIONS } from '../../metrics/index.js'
import type { InfoSection, Readings } from '../../metrics/index.js'
import { VerbatimReply } from '../resp/outgoing.js'
import { REDIS_VERSION } from '../server-state.js'
import type { ServerState } from '../server-state.js'
import { word } from './arguments.js'
import type { Args, ExclusiveContext } from './command.js'

/**
 * `INFO` leaves out the number of keys if counting them takes longer than this many ms. It must reply quickly, because
 * clients wait for its reply before they send their first command.
 */
const COUNT_MS_MAX = 250

function defaultSections(
  server: ServerState,
  { status, node, peers }: Readings,
  keyspace: InfoSection
): Readonly<Record<string, InfoSection>> {
  const seconds = Math.floor((status?.uptimeMs ?? 0) / 1000)
  const rss = process.memoryUsage.rss()
  const { user, system } = process.cpuUsage()
  const { readsPerSecond = 0, writesPerSecond = 0 } = node?.rates() ?? {}
  const { pubsub } = server.node
  return {
    Server: {
      redis_version: REDIS_VERSION,
      redis_mode: 'standalone',
      server_name: 'gokeydb',
      gokeydb_version: status?.version ?? '',
      gokeydb_node: status?.name ?? '',
      process_id: process.pid,
      uptime_in_seconds: seconds,
      uptime_in_days: Math.floor(seconds / 86_400)
    },
    Clients: {
      connected_clients: server.sessions.size,
      maxclients: server.options.connectionsMax,
      blocked_clients: [...server.sessions].filter(({ unblock }) => unblock !== undefined).length,
      pubsub_clients: [...server.sessions].filter(({ subscriptions }) => !subscriptions.isEmpty).length
    },
    Memory: {
      used_memory: rss,
      used_memory_human: `${(rss / 2 ** 20).toFixed(2)}M`,
      used_memory_rss: rss,
      number_of_cached_scripts: server.scripts.count,
      maxmemory: 0,
      maxmemory_policy: 'noeviction'
    },
    // Reports `loading:1` until the node is ready, which makes ioredis wait. A draining node is not ready either, but
    // reports `loading:0`, because it still serves clients that know no other node.
    Persistence: {
      ...(status?.ready === true || server.isDraining ? { loading: 0 } : { loading: 1, loading_eta_seconds: 1 }),
      aof_enabled: 1,
      aof_last_write_status: status?.storage.healthy === false ? 'err' : 'ok'
    },
    Stats: {
      total_connections_received: server.connectionCount,
      total_commands_processed: server.commandCount,
      instantaneous_ops_per_sec: Math.round(readsPerSecond + writesPerSecond),
      total_net_repl_input_bytes: peers?.bytesReceived ?? 0,
      total_net_repl_output_bytes: peers?.bytesSent ?? 0,
      rejected_connections: server.rejectedCount,
      evicted_keys: 0,
      pubsub_channels: pubsub.topicCount('channel'),
      pubsub_patterns: pubsub.topicCount('pattern'),
      pubsubshard_channels: pubsub.topicCount('shard'),
      client_output_buffer_limit_disconnections: server.outboxes.disconnectCount,
      sync_full: peers?.snapshotsSent ?? 0
    },
    Replication: { role: 'master' },
    CPU: { used_cpu_sys: (system / 1e6).toFixed(6), used_cpu_user: (user / 1e6).toFixed(6) },
    Cluster: { cluster_enabled: 0 },
    Keyspace: keyspace
  }
}

const textOf = (name: string, fields: InfoSection): string =>
  `# ${name}\r\n${Object.entries(fields)
    .map((field) => `${field.join(':')}\r\n`)
    .join('')}`

/** `INFO`. Its `Keyspace` section lists only the connection's database, and only if the client may read all of it. */
export function info(args: Args, command: ExclusiveContext): void {
  const {
    server,
    database,
    session: { principal, permit }
  } = command
  const { node } = server
  const requested = args.map(word)
  const isNamed = (section: string): boolean =>
    [section.toLowerCase(), 'all', 'everything'].some((name) => requested.includes(name))
  const isWanted = (section: string): boolean =>
    requested.length === 0 || requested.includes('default') || isNamed(section)
  const { limits } = server.gate
  const read = (): Readings => ({
    ...node.adapterStats?.(),
    status: node.status(),
    node: node.measurements(),
    budgets: limits.uses()
  })
  const sendReply = (keyspace: InfoSection): void => {
    limits.shared.request(permit, 'INFO', read, (outcome) => {
      write(outcome(), keyspace)
    })
  }
  const write = (readings: Readings, keyspace: InfoSection): void => {
    command.done(
      new VerbatimReply(
        [
          ...Object.entries(defaultSections(server, readings, keyspace))
            .filter(([name]) => isWanted(name))
            .map(([name, fields]) => textOf(name, fields)),
          ...Object.entries(INFO_SECTIONS)
            .filter(([name]) => isNamed(name))
            .map(([name, fieldsOf]) => textOf(name, fieldsOf(readings)))
        ].join('\r\n')
      )
    )
  }
  if (!isWanted('keyspace') || principal.authorizePrefix('read', database) !== undefined) return sendReply({})
  node.store.count(database, { timeoutMs: COUNT_MS_MAX, requester: command.store.requester }, (found) => {
    sendReply(
      found.kind === 'count' && found.keyCount > 0
        ? { [`db${database}`]: `keys=${found.keyCount},expires=0,avg_ttl=0` }
        : {}
    )
  })
}
