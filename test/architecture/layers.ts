/** The allowed imports of one room: a folder of `src`, or a folder inside one of its `GROUPS`. */
export interface RoomRules {
  /** Other rooms that it may import, through their public files. */
  readonly rooms: readonly string[]
  /** Packages by name; `node:` stands for all modules of the runtime, `node:x` for one of them. */
  readonly packages: readonly string[]
  /** Individual files that it may import, although their rooms are not in `rooms`. */
  readonly files?: readonly string[]
  /** No clock, randomness, timers, promises or process, so that a run can be repeated exactly. */
  readonly pure: boolean
}

/** Folders of `src` that have no files, only rooms of one kind. */
const GROUPS = ['core', 'disk', 'net', 'server', 'client']
const CORES = [
  'core/membership',
  'core/placement',
  'core/replication',
  'core/cluster-map',
  'core/kv',
  'core/disk-format'
]
/** Modules of Node.js that only compute, without I/O. */
const PURE_MODULES = ['node:buffer', 'node:zlib']
const LIBP2P = [
  'libp2p',
  '@libp2p/interface',
  '@libp2p/crypto',
  '@libp2p/identify',
  '@libp2p/kad-dht',
  '@libp2p/peer-id',
  '@libp2p/ping',
  '@libp2p/tcp',
  '@chainsafe/libp2p-noise',
  '@libp2p/utils',
  'uint8arraylist',
  '@multiformats/multiaddr',
  'multiformats',
  'it-pipe'
]

/** This file adds features that Node.js 20 lacks. It exports nothing, and is always imported before libp2p. */
const POLYFILL = 'src/runtime/polyfill.ts'

const core: RoomRules = { rooms: ['base', 'protocols'], packages: PURE_MODULES, pure: true }
const adapter: RoomRules = { rooms: ['base', 'protocols', 'ports'], packages: ['node:'], pure: false }
const ROOMS = [
  'base',
  'protocols',
  'ports',
  ...CORES,
  'node',
  'disk/log',
  'disk/level',
  'net/transport',
  'runtime',
  'net/certificates',
  'net/sockets',
  'server/access',
  'server/metrics',
  'overview',
  'server/http',
  'server/redis',
  'config',
  'client/http',
  'client/lab',
  'client/backup',
  'cli'
]

/**
 * Imports go only downward (`docs/internals/ARCHITECTURE.md`, "The modules"). Most npm packages may be used in only one
 * room.
 */
export const RULES: Readonly<Record<string, RoomRules>> = {
  protocols: { rooms: [], packages: PURE_MODULES, pure: true },
  base: { rooms: [], files: ['protocols/types/index.ts'], packages: PURE_MODULES, pure: true },
  ...Object.fromEntries(CORES.map((name) => [name, core])),
  ports: core,
  node: { rooms: ['base', 'protocols', 'ports', ...CORES], packages: PURE_MODULES, pure: true },
  'disk/log': { rooms: ['base', 'ports', 'core/disk-format'], packages: PURE_MODULES, pure: true },
  runtime: adapter,
  'disk/level': { ...adapter, rooms: [...adapter.rooms, 'disk/log'], packages: ['node:', 'level', 'classic-level'] },
  'net/transport': {
    ...adapter,
    rooms: [...adapter.rooms, 'net/sockets'],
    packages: ['node:', ...LIBP2P],
    files: [POLYFILL]
  },
  'net/certificates': {
    rooms: ['base'],
    packages: ['node:', '@peculiar/asn1-schema', '@peculiar/asn1-x509'],
    pure: false
  },
  'net/sockets': { ...adapter, rooms: [...adapter.rooms, 'net/certificates'] },
  'server/access': { ...adapter, rooms: [...adapter.rooms, 'net/sockets'] },
  'server/metrics': {
    rooms: ['base', 'ports', 'net/certificates'],
    packages: ['node:fs', 'node:perf_hooks', 'prom-client'],
    pure: false
  },
  overview: { rooms: ['base', 'ports'], packages: [], pure: true },
  'server/http': {
    ...adapter,
    rooms: [...adapter.rooms, 'net/sockets', 'server/access', 'server/metrics', 'overview', 'client/lab'],
    packages: ['node:', '@remix-run/multipart-parser', 'valibot', '@valibot/to-json-schema']
  },
  'server/redis': {
    ...adapter,
    rooms: [...adapter.rooms, 'net/sockets', 'server/access', 'server/metrics', 'core/placement']
  },
  config: {
    rooms: ['base', 'protocols', 'ports', 'net/certificates'],
    packages: ['node:', 'yaml', 'valibot', '@multiformats/multiaddr'],
    pure: false
  },
  // a client speaks only HTTP, and knows nothing of a node's inside
  'client/http': { rooms: ['base'], packages: ['node:', 'eventsource-parser'], pure: false },
  'client/level': { rooms: ['client/http'], packages: ['abstract-level'], pure: false },
  'client/lab': { rooms: ['base', 'client/http'], packages: ['node:'], pure: false },
  'client/backup': { rooms: ['base', 'protocols', 'core/placement', 'client/http'], packages: ['node:'], pure: false },
  cli: {
    rooms: [
      'base',
      'protocols',
      'client/backup',
      'net/certificates',
      'net/sockets',
      'config',
      'client/http',
      'overview',
      'client/lab'
    ],
    packages: ['node:', 'commander'],
    pure: false
  },
  // the page runs in a browser, where it may read the time of day. Like any client, it knows only the HTTP API
  page: {
    rooms: ['overview', 'ports', 'client/lab'],
    files: ['src/overview/words.ts'],
    packages: ['preact', 'eventsource-parser'],
    pure: false
  },
  // src/program, and the two entries directly in src. Only they create adapters.
  program: { rooms: ROOMS, packages: ['node:'], pure: false },
  // the simulator runs the real main loop of a node in a virtual world, without real adapters or a command line
  sim: { rooms: ['base', 'protocols', 'ports', ...CORES, 'node', 'disk/log'], packages: ['node:', 'yaml'], pure: false }
}

/** Names that a pure room must not use, except as names of properties. */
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

/** Exceptions for single files of pure rooms: a snapshot is read and sent as an asynchronous stream. */
export const IMPURE_EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  'src/node/snapshots/snapshot-sender.ts': ['async', 'await'],
  'src/disk/log/snapshot.ts': ['async', 'await', 'Promise']
}

/**
 * The files that may read the time of day: to show it to people, and to detect that the machine was suspended. The time
 * of day jumps when the clock is set, so no decision may depend on it, except whether a certificate is valid: that is
 * written in dates.
 */
export const WALL_CLOCK_FILES: ReadonlySet<string> = new Set([
  'src/runtime/clock.ts',
  'src/runtime/logger.ts',
  'src/server/http/exchange.ts',
  'src/server/http/fast/answer-text.ts',
  'src/cli/commands/scan.ts',
  'src/cli/commands/token.ts',
  'src/cli/doctor/clock.ts',
  'src/net/certificates/self-signed.ts',
  'src/net/certificates/watcher.ts',
  'src/net/certificates/x509.ts',
  'src/net/sockets/certified-names.ts',
  'src/client/backup/progress.ts'
])

/**
 * The rooms inside src/node, the lowest first: each may import the ones before it. The files directly in src/node are
 * above all of them.
 */
export const NODE_ROOMS: readonly string[] = [
  'persistence',
  'connections',
  'context',
  'replicas',
  'cluster',
  'peers',
  'calls',
  'requests',
  'operations',
  'watches',
  'snapshots',
  'coordinator',
  'status'
]

/**
 * The level of a file in src/node: higher levels may import lower ones. Undefined if the file is in an unknown room
 * there.
 */
export function floorOf(path: string): number | undefined {
  const [, room = '', file] = /^src\/node\/([^/]+)(?:\/(.+))?$/.exec(path) ?? []
  if (file === undefined) return NODE_ROOMS.length
  const floor = NODE_ROOMS.indexOf(room)
  return floor === -1 ? undefined : floor
}

/** The room of a file; undefined if it is in none. */
export function roomOf(path: string): string | undefined {
  const [top = '', second = '', third] = path.split('/')
  if (top === 'src') return third === undefined ? 'program' : GROUPS.includes(second) ? `${second}/${third}` : second
  return ['protocols', 'sim', 'test'].includes(top) ? top : undefined
}

/** Whether other rooms may import this file. */
export function isDoor(path: string): boolean {
  if (path.startsWith('protocols/')) return /^protocols\/(\w+\/(index|messages)|index)\.ts$/.test(path)
  return path === `src/${roomOf(path) ?? ''}/index.ts` || path === POLYFILL
}
