/** The allowed imports of one module: a folder of `src`, or a folder inside one of its `GROUPS`. */
export interface ModuleRules {
  /** The other modules that this module may import, through their public files only. */
  readonly modules: readonly string[]
  /** Packages by name; `node:` stands for all modules of the runtime, `node:x` for one of them. */
  readonly packages: readonly string[]
  /** Individual files that this module may import, although the modules that contain them are not in `modules`. */
  readonly files?: readonly string[]
  /**
   * Whether the module must be deterministic: no clock, randomness, timers, promises or process, so that a run can be
   * repeated exactly.
   */
  readonly pure: boolean
}

/** Folders of `src` that only group related modules, and have no files of their own. */
const GROUPS = ['core', 'disk', 'net', 'server', 'client', 'tools']
const CORES = [
  'core/membership',
  'core/placement',
  'core/replication',
  'core/cluster-map',
  'core/kv',
  'core/redis',
  'core/transactions',
  'core/disk-format'
]
/** Modules of Node.js that only compute, without I/O. */
const PURE_MODULES = ['node:buffer', 'node:zlib']
const LIBP2P = [
  'libp2p',
  '@libp2p/interface',
  '@libp2p/circuit-relay-v2',
  '@libp2p/crypto',
  '@libp2p/identify',
  '@libp2p/kad-dht',
  '@libp2p/mdns',
  '@libp2p/peer-id',
  '@libp2p/ping',
  '@libp2p/tcp',
  '@chainsafe/libp2p-noise',
  '@libp2p/utils',
  '@libp2p/yamux',
  '@multiformats/multiaddr',
  'multiformats',
  'uint8arraylist',
  'it-pipe'
]

const VERSION = 'src/runtime/version.ts'
const DURABLE_FILE = 'src/runtime/durable-file.ts'
const ANONYMOUS_MEMORY = 'src/runtime/anonymous-memory.ts'
const DESCRIPTORS = 'src/runtime/descriptors.ts'

/** The file with the part of `client/database` that the package's entry points export. */
const LIBRARY_EXPORTS = 'src/client/database/public.ts'

const PORTABLE_FILES = [
  'protocols/kv/system-keys.ts',
  'src/base/backoff.ts',
  'src/base/batching-rule.ts',
  'src/base/queueing-estimate.ts',
  'src/base/key-text.ts',
  'src/base/or-else.ts',
  'src/base/routing-batcher.ts',
  'src/base/closest.ts',
  'src/base/terminal-safe.ts',
  'src/base/errors.ts',
  'src/base/semaphore.ts',
  'src/base/unix-time.ts',
  'src/base/words.ts',
  'protocols/kv/limits.ts'
]

const core: ModuleRules = { modules: ['base', 'protocols'], packages: PURE_MODULES, pure: true }
const adapter: ModuleRules = { modules: ['base', 'protocols', 'ports'], packages: ['node:'], pure: false }
const MODULES = [
  'base',
  'protocols',
  'ports',
  ...CORES,
  'node',
  'lua',
  'disk/log',
  'disk/level',
  'disk/memory',
  'net/transport',
  'runtime',
  'net/certificates',
  'net/sockets',
  'server/access',
  'server/commands',
  'server/metrics',
  'health',
  'server/http',
  'server/redis',
  'config',
  'client/database',
  'client/http',
  'tools/lab',
  'tools/backup',
  'tools/transfer',
  'embedded',
  'testing',
  'cli'
]

/**
 * The imports that each module is allowed. A module may import only from lower layers
 * (`docs/internals/ARCHITECTURE.md`, "The modules"). Most npm packages may be used in only one module.
 */
export const RULES: Readonly<Record<string, ModuleRules>> = {
  protocols: { modules: [], packages: PURE_MODULES, pure: true },
  generator: {
    modules: [],
    files: ['protocols/formats.ts'],
    packages: ['node:fs', 'node:path', 'oxfmt', 'protobufjs'],
    pure: false
  },
  base: { modules: [], files: ['protocols/types/index.ts'], packages: PURE_MODULES, pure: true },
  ...Object.fromEntries(CORES.map((name) => [name, core])),
  'core/membership': { ...core, files: ['protocols/limits.ts'] },
  'core/redis': { ...core, packages: [...core.packages, 'croner'] },
  'core/transactions': { ...core, modules: [...core.modules, 'core/placement', 'core/kv', 'core/redis'] },
  ports: { ...core, packages: [...core.packages, 'valibot'] },
  node: { modules: ['base', 'protocols', 'ports', ...CORES], packages: PURE_MODULES, pure: true },
  'disk/log': { modules: ['base', 'ports', 'core/disk-format'], packages: PURE_MODULES, pure: true },
  runtime: adapter,
  lua: { modules: ['protocols', 'core/redis'], packages: ['node:'], pure: false },
  'disk/level': {
    ...adapter,
    modules: [...adapter.modules, 'disk/log'],
    packages: ['node:', 'level', 'classic-level'],
    files: [DURABLE_FILE, DESCRIPTORS]
  },
  'disk/memory': {
    modules: ['ports', 'disk/level'],
    files: ['src/base/key-text.ts'],
    packages: ['node:timers/promises', 'sorted-btree'],
    pure: false
  },
  'net/transport': {
    ...adapter,
    modules: [...adapter.modules, 'net/sockets'],
    packages: ['node:', ...LIBP2P],
    files: [VERSION, DURABLE_FILE]
  },
  'net/certificates': {
    modules: ['base'],
    packages: ['node:', '@peculiar/asn1-schema', '@peculiar/asn1-x509'],
    pure: false
  },
  'net/sockets': { ...adapter, modules: [...adapter.modules, 'net/certificates'] },
  'server/access': { ...adapter, modules: [...adapter.modules, 'net/sockets', 'core/redis'] },
  'server/commands': { ...adapter, modules: [...adapter.modules, 'core/placement', 'core/redis'] },
  'server/metrics': {
    modules: ['base', 'ports', 'net/certificates'],
    packages: ['node:perf_hooks', 'prom-client'],
    files: [ANONYMOUS_MEMORY],
    pure: false
  },
  health: { modules: ['base', 'ports'], files: ['src/base/words.ts'], packages: [], pure: true },
  'server/http': {
    ...adapter,
    modules: [
      ...adapter.modules,
      'net/sockets',
      'server/access',
      'server/commands',
      'server/metrics',
      'health',
      'ports',
      'tools/lab',
      'core/placement',
      'core/redis'
    ],
    files: ['src/ports/reports/index.ts'],
    packages: ['node:', '@remix-run/multipart-parser', 'valibot', '@valibot/to-json-schema']
  },
  'server/redis': {
    ...adapter,
    modules: [...adapter.modules, 'net/sockets', 'server/access', 'server/metrics', 'core/placement', 'core/redis']
  },
  config: {
    modules: ['base', 'protocols', 'ports', 'net/certificates'],
    files: ['src/net/sockets/loopback.ts'],
    packages: ['node:', 'yaml', 'valibot', '@multiformats/multiaddr'],
    pure: false
  },
  // The library's public interface also runs in browsers, so it may import only files that have no imports themselves.
  'client/database': { modules: [], files: PORTABLE_FILES, packages: [], pure: false },
  // The client speaks only HTTP, and knows nothing of a node's internals. From node:http it imports only types.
  'client/http': {
    modules: ['client/database'],
    files: [...PORTABLE_FILES, 'src/core/placement/key-bucket.ts'],
    packages: ['node:http', 'eventsource-parser'],
    pure: false
  },
  'client/level': { modules: ['client/database', 'client/http'], packages: ['abstract-level'], pure: false },
  'client/stores': { modules: ['client/database'], packages: [], pure: false },
  'tools/lab': { modules: ['base', 'ports', 'client/http'], packages: ['node:'], pure: false },
  'tools/backup': {
    modules: ['base', 'protocols', 'core/placement', 'client/database', 'client/http'],
    packages: ['node:'],
    pure: false
  },
  'tools/transfer': {
    modules: ['base', 'protocols', 'client/database', 'client/http', 'tools/backup'],
    packages: ['node:', 'classic-level'],
    pure: false
  },
  // The part of `open` that runs in the application's thread. It imports little: the node and its settings are loaded
  // only in the worker thread.
  embedded: {
    modules: ['client/database', 'client/http'],
    files: [
      'protocols/kv/limits.ts',
      'protocols/kv/system-keys.ts',
      'src/base/or-else.ts',
      'src/config/written-text.ts',
      'src/runtime/validate-runtime.ts',
      'src/runtime/yarn-pnp.ts'
    ],
    packages: ['node:fs', 'node:path', 'node:worker_threads'],
    pure: false
  },
  testing: {
    modules: ['client/database', 'embedded'],
    packages: ['node:fs/promises', 'node:os', 'node:path'],
    pure: false
  },
  cli: {
    modules: [
      'base',
      'protocols',
      'tools/backup',
      'tools/transfer',
      'net/certificates',
      'net/sockets',
      'config',
      'client/database',
      'client/http',
      'health',
      'ports',
      'tools/lab'
    ],
    packages: ['node:', 'commander'],
    pure: false
  },
  // the web UI runs in a browser, where it may read the wall clock. Like any client, it knows only the HTTP API
  ui: {
    modules: ['health', 'ports'],
    files: [
      'src/health/words.ts',
      'src/base/duration.ts',
      'src/base/inline-command.ts',
      'src/base/prefix-end.ts',
      'src/base/words.ts',
      'src/client/database/bytes.ts',
      'src/client/database/time.ts'
    ],
    packages: ['preact', 'eventsource-parser'],
    pure: false
  },
  // This module is src/app plus the two entry points directly in src. Only these files create the real I/O adapters.
  app: { modules: MODULES, packages: ['node:'], pure: false },
  // the simulator runs the real main loop of a node in a virtual world, without real adapters or a command line
  sim: {
    modules: ['base', 'protocols', 'ports', ...CORES, 'node', 'lua', 'disk/log', 'health', 'config'],
    files: [
      'src/config/document.ts',
      // The part of the Redis endpoint that orders commands, and has no socket.
      ...['action', 'client-disconnect-tracker', 'fan-out', 'lane-scheduler', 'retrying-store', 'write-window'].map(
        (name) => `src/server/redis/execution/${name}.ts`
      ),
      'src/server/redis/options.ts',
      'src/server/redis/resp/reply-writer.ts'
    ],
    packages: ['node:', 'cli-progress', 'commander', 'oxc-parser', 'yaml'],
    pure: false
  }
}

/** Names that a pure module must not use, except as names of properties. */
export const IMPURE_NAMES: ReadonlySet<string> = new Set([
  'Date',
  'performance',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'clearTimeout',
  'clearInterval',
  'clearImmediate',
  'process',
  'globalThis',
  'global',
  'fetch',
  'crypto',
  'Promise',
  'await',
  'async',
  'console',
  'require',
  'eval'
])

/**
 * Exceptions for single files of pure modules: a snapshot is read and sent as an asynchronous stream, and the cron
 * library takes a given time as a `Date`.
 */
export const IMPURE_EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  'src/core/redis/types/job-schedule.ts': ['Date'],
  'src/node/integrity/snapshots/snapshot-sender.ts': ['async', 'await'],
  'src/disk/log/read-view.ts': ['async', 'await', 'Promise']
}

/**
 * The files that may read the wall clock: to show it to people, and to detect that the machine was suspended. The wall
 * clock jumps when it is set, so no decision may depend on it, except whether a certificate is valid: that is written
 * in dates.
 */
export const WALL_CLOCK_FILES: ReadonlySet<string> = new Set([
  'src/runtime/clock.ts',
  'src/runtime/logger.ts',
  'src/embedded/test-clock.ts',
  'src/client/database/time.ts',
  // These convert the Dates of applications and of Express.
  'src/client/database/encodings.ts',
  'src/client/database/backups.ts',
  'src/client/database/types.ts',
  'src/embedded/options.ts',
  'src/client/stores/express-rate-limit.ts',
  'src/client/stores/express-session.ts',
  'src/server/http/exchange.ts',
  'src/server/http/fast/response-text.ts',
  'src/cli/output/text.ts',
  'src/cli/doctor/clock.ts',
  'src/net/certificates/self-signed.ts',
  'src/net/certificates/watcher.ts',
  'src/net/certificates/x509.ts',
  'src/net/sockets/certified-names.ts',
  'src/tools/backup/progress.ts',
  'src/tools/backup/directory.ts',
  'src/tools/transfer/sources/etcd.ts',
  'src/tools/transfer/sources/redis-reading.ts'
])

/** The subsystems of src/node, the lowest first: each may import the entry files of those before it. */
const NODE_SUBSYSTEMS: readonly string[] = ['partitions', 'cluster', 'integrity', 'store', 'control', 'status']

/**
 * The layer of a file in src/node: higher layers may import lower ones. The files directly in src/node lie above all
 * subsystems, except for the two that all of them use. Undefined if the file is in an unknown folder.
 */
export function layerOf(path: string): number | undefined {
  if (path === 'src/node/environment.ts' || path === 'src/node/timers.ts') return -1
  if (/^src\/node\/[^/]+$/.test(path)) return NODE_SUBSYSTEMS.length
  const layer = NODE_SUBSYSTEMS.findIndex((subsystem) => path.startsWith(`src/node/${subsystem}/`))
  return layer === -1 ? undefined : layer
}

/** Whether files of src/node may import this file of a lower layer. */
export const isNodeEntryFile = (path: string): boolean => /^src\/node\/(\w+\/index|environment|timers)\.ts$/.test(path)

/** The module of a file; undefined if it is in none. */
export function moduleOf(path: string): string | undefined {
  const [top = '', second = '', third] = path.split('/')
  if (top === 'src') return third === undefined ? 'app' : GROUPS.includes(second) ? `${second}/${third}` : second
  if (top === 'protocols' && second === 'generator') return second
  return ['protocols', 'sim', 'test'].includes(top) ? top : undefined
}

/** Whether other modules may import this file. */
export function isPublicFile(path: string): boolean {
  if (path.startsWith('protocols/')) return /^protocols\/(\w+\/(index|messages)|index)\.ts$/.test(path)
  return path === `src/${moduleOf(path) ?? ''}/index.ts` || [VERSION, LIBRARY_EXPORTS].includes(path)
}
