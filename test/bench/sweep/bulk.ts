/** The sweep's rows of bulk work. Each runs a build's own command line, and its rate is keys a second. */
import { equal } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { appendFileSync, cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, json, NodeProcess, standaloneFlags, temporaryDirectory } from '../../process/processes.ts'
import type { StartLine } from '../../process/processes.ts'
import { countOwnKeys } from '../../support/cluster.ts'
import { startGoKeyDb } from '../../support/gokeydb-system.ts'
import type { Layout } from '../../support/gokeydb-system.ts'
import { run } from '../../support/programs.ts'
import { chunks, range, timeOperations } from '../clients/common.ts'
import type { Load, Run } from '../runner.ts'
import { formatCount } from './inputs.ts'
import type { Inputs } from './inputs.ts'
import { memoized } from './part.ts'
import type { Part, SweepWorkload, Untimed } from './part.ts'

type Build = Layout & { readonly main: string }

/** The same keys in three forms, all written by one build. */
interface Data {
  readonly build: Build
  readonly keyCount: number
  readonly lines: string
  readonly backup: string
  /** The directory of a node that has stopped. */
  readonly directory: string
}

interface BulkRow {
  /** The command that the row times. */
  readonly command: string
  readonly title?: string
  readonly figure?: 'fill' | 'restore'
  measure(data: Data): Promise<Run>
}

/** The commit against which the targets for bulk work are set. */
const COMMIT_DEFAULT = '4817a04cb'
const VALUE_SIZES = [300, 65_536]
const LINE_BATCH_BYTES = 2 ** 20
const FILL = { limitMs: 3_600_000, everyMs: 50 }

const execute = async ({ main }: Build, ...words: string[]): Promise<string> =>
  (await run(process.execPath, [main, ...words])).out

const launchNode = ({ main, partitions }: Build, directory: string, ...flags: string[]): NodeProcess =>
  new NodeProcess([...standaloneFlags(directory), `--partitions=${partitions}`, ...flags], {}, undefined, [], main)

/** Runs `use` with a directory that is deleted afterwards, so that the rounds do not fill the disk. */
async function withDirectory(use: (directory: string) => Promise<Run>): Promise<Run> {
  const directory = temporaryDirectory()
  return use(directory).finally(() => rmSync(directory, { recursive: true, force: true }))
}

/** Times a command that writes all keys into a new cluster. */
const intoNewCluster = ({ build, keyCount }: Data, ...words: string[]): Promise<Run> =>
  withDirectory(async (directory) => {
    const cluster = await startGoKeyDb(directory, build)
    try {
      // `restore` needs an empty cluster, and the start has set some keys.
      await execute(build, 'del', '--prefix=key-', `--url=${cluster.url}`)
      const result = await timeOperations(keyCount, () => execute(build, ...words, `--url=${cluster.url}`))
      equal(((await json(cluster.url, '/v1/databases/0')) as { keys: number }).keys, keyCount)
      return result
    } finally {
      await cluster.stop()
    }
  })

/** Runs `use` with one node that has all keys, and a path that does not exist yet. */
const withFullNode = (data: Data, use: (node: StartLine, path: string) => Promise<Run>): Promise<Run> =>
  withDirectory(async (directory) => {
    cpSync(data.directory, join(directory, 'node'), { recursive: true })
    const node = launchNode(data.build, join(directory, 'node'))
    try {
      return await use(await node.ready(), join(directory, 'output'))
    } finally {
      await node.kill()
    }
  })

const fromFullNode = (data: Data, words: (path: string) => string[]): Promise<Run> =>
  withFullNode(data, ({ http }, path) =>
    timeOperations(data.keyCount, () => execute(data.build, ...words(path), `--url=${http}`))
  )

/** Times from when a new node listens until it has a replica of every key. */
const fill = (data: Data): Promise<Run> =>
  withFullNode(data, async ({ multiaddr }, path) => {
    const node = launchNode(data.build, path, '--name=new', '--join', multiaddr)
    try {
      const { http } = await node.listening()
      const isFull = async (): Promise<boolean> => (await countOwnKeys(http)) === data.keyCount
      return await timeOperations(data.keyCount, () =>
        eventually('the new node is full', isFull, FILL.limitMs, FILL.everyMs)
      )
    } finally {
      await node.kill()
    }
  })

const ROWS: readonly BulkRow[] = [
  { command: 'start', title: 'filling a new node', figure: 'fill', measure: fill },
  { command: 'restore', figure: 'restore', measure: (data) => intoNewCluster(data, 'restore', data.backup) },
  { command: 'import', measure: (data) => intoNewCluster(data, 'import', data.lines) },
  { command: 'backup', measure: (data) => fromFullNode(data, (path) => ['backup', path]) },
  { command: 'export', measure: (data) => fromFullNode(data, (path) => ['export', path]) },
  { command: 'scan', measure: (data) => fromFullNode(data, () => ['scan', '--json']) },
  { command: 'scrub', measure: (data) => fromFullNode(data, () => ['scrub']) },
  { command: 'del', title: '`del --prefix`', measure: (data) => fromFullNode(data, () => ['del', '--prefix=user:']) },
  {
    command: 'verify',
    measure: ({ build, keyCount, backup }) => timeOperations(keyCount, () => execute(build, 'verify', backup))
  }
]

export const TIMED_CLI_COMMANDS = ROWS.map(({ command }) => command)

export const UNTIMED_CLI_COMMANDS: Untimed = {
  'sends a request that the rows of HTTP and the library time':
    'get, set, incr, watch, batch, lock, publish, subscribe, queue',
  'starts nodes, as `start` does': 'join, local',
  'describes the cluster to an operator': 'check, doctor, top, members, partitions, config',
  'changes the cluster; `npm run bench -- targets` times what follows': 'scale, leave, recover',
  'administers access': 'token, invite, revoke, tls',
  'uses no cluster': 'sim, completion'
}

async function createData(build: Build, prefix: string, keyCount: number, valueBytes: number): Promise<Data> {
  const folder = temporaryDirectory()
  const data = {
    build,
    keyCount,
    lines: join(folder, 'keys.ndjson'),
    backup: join(folder, 'all.backup'),
    directory: join(folder, 'node')
  }
  // The multiplier is odd, so the keys are distinct, and in random order.
  const lineAt = (index: number): string =>
    `{"key":"user:${prefix}${Math.imul(index, 2_654_435_761) >>> 0}","value":"${randomBytes(valueBytes).toString('base64url').slice(0, valueBytes)}"}\n`
  for (const indexes of chunks(range(keyCount), Math.ceil(LINE_BATCH_BYTES / valueBytes)))
    appendFileSync(data.lines, indexes.map(lineAt).join(''))
  const node = launchNode(build, data.directory)
  try {
    const url = `--url=${(await node.ready()).http}`
    await execute(build, 'import', data.lines, url)
    await execute(build, 'backup', data.backup, url)
  } finally {
    node.signal('SIGTERM')
    await node.exited
  }
  return data
}

const createOnce = memoized<Data>()

const workloads = (inputs: Inputs, _clientCount: number, layout: Layout): SweepWorkload[] =>
  VALUE_SIZES.flatMap((nominal, sizeIndex) =>
    ROWS.map(({ command, title = `\`${command}\``, figure, measure }): SweepWorkload => {
      const valueBytes = inputs.size(nominal)
      const keyCount = Math.ceil(inputs.bulkBytes / valueBytes)
      return {
        family: 'bulk',
        title: `${title}, ${formatCount(keyCount)} keys of ${formatCount(valueBytes)} bytes`,
        ...(figure && sizeIndex === 0 && { figure }),
        async prepare(system): Promise<Load | undefined> {
          const { main } = system
          if (main === undefined) return undefined
          const data = await createOnce(system, String(nominal), () =>
            createData({ ...layout, main }, inputs.prefix, keyCount, valueBytes)
          )
          return { run: () => measure(data) }
        }
      }
    })
  )

export const bulkPart: Part = {
  about: "the command line's bulk work, and filling a new node",
  peers: [COMMIT_DEFAULT],
  nodes: 1,
  clients: [1],
  headline: { clients: 1, rows: 'figures' },
  isCold: true,
  // Each round starts its own nodes.
  start: async (directory, { main }) => ({ pids: [], url: directory, main, stop: async () => {} }),
  workloads
}
