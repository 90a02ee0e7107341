import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { EXPECTED_NODE_COUNT_MAX } from '../../../protocols/index.ts'
import { isNodeName, MIB, orElse } from '../../base/index.ts'
import { failureAt, NODES_MAX, shareMemory, show, siblingPathPrefix, variableOf } from '../../config/index.ts'
import type { ConfigFailure, KeyOverride } from '../../config/index.ts'
import { MEMORY_BYTES_MIN } from '../../ports/index.ts'
import type { SupervisedNode } from '../local/supervisor.ts'
import type { Options } from './options.ts'
import { resolveStart } from './resolve-start.ts'
import type { ReadFile, StartSettings } from './resolve-start.ts'

/** The supervisor's own memory, which the nodes cannot share. */
const SUPERVISOR_BYTES = 64 * MIB
/** `auto` gives each node at least this much memory, so that its caches are of use. */
const AUTO_BYTES_MIN = 2 * MEMORY_BYTES_MIN

/** `args` is the command line, which each node gets too. `memoryBytes` is what the container or the machine has. */
export interface SiblingHost {
  readonly args: readonly string[]
  readonly coreCount: number
  readonly memoryBytes: number
  readonly readFile: ReadFile
}

export type SiblingsResult =
  | { readonly ok: true; readonly nodes: readonly SupervisedNode[]; readonly warning?: string | undefined }
  | ConfigFailure

/**
 * Checks `--nodes` against the data directory and the other settings, before anything is started or created.
 * @param single the settings without that flag
 * @returns the nodes to supervise: none if this process is a node itself
 */
export function resolveSiblings(options: Options, single: StartSettings, host: SiblingHost): SiblingsResult {
  const { nodeCount: given, sibling, config } = options
  const { dataDirectory } = single
  const prefix = siblingPathPrefix(single)
  const holdsSingle = config === undefined && existsSync(join(dataDirectory, 'identity.key'))
  if (sibling !== undefined || (given === undefined && holdsSingle)) return { ok: true, nodes: [] }
  const storedCount = highestNumber(prefix, single)
  const { value, source } = given ?? { value: '0', source: '--nodes' }
  const reject = (message: string): ConfigFailure => failureAt(source, message)
  const sharedBytes = host.memoryBytes - SUPERVISOR_BYTES
  const { memoryBytes = AUTO_BYTES_MIN } = single
  const fittingCount = memoryBytes === Infinity ? Infinity : Math.floor(sharedBytes / memoryBytes)
  const count = value === 'auto' ? Math.max(1, storedCount, Math.min(host.coreCount, fittingCount)) : Number(value)
  if (given !== undefined && !(/^(auto|[1-9]\d*)$/.test(value) && count <= NODES_MAX))
    return reject(`must be auto, or an integer from 1 to ${NODES_MAX}, found ${show(value)}`)
  if (count < storedCount)
    return reject(
      `must be at least ${storedCount}, because ${prefix}${storedCount} may hold replicas; to run fewer nodes, first let that one leave ("gokeydb leave"), and delete its directory`
    )
  if (given === undefined) return { ok: true, nodes: [] }
  if (holdsSingle)
    return reject(`${dataDirectory} holds a single node; to make it the first one, move its files to ${prefix}1`)
  if (single.groups !== undefined) return reject('contradicts cluster.master_slaves, which gives new nodes no replicas')

  const share = single.memoryBytes === undefined ? shareMemory(sharedBytes, count) : undefined
  const common = {
    ...(share && { 'storage.memory': share.text }),
    // Otherwise each invite to a cluster on this machine would choose another directory.
    ...(options.invite && config === undefined && { 'storage.path': dataDirectory })
  }
  const added = Object.entries(common).map(([key, text]): KeyOverride => ({ key, source, rank: 1, texts: [text] }))
  const environment = [...options.environment, ...added]
  const all: StartSettings[] = []
  for (let number = 1; number <= count; number++) {
    const result = resolveStart({ ...options, environment, sibling: { number, count } }, host.readFile)
    if (!result.ok) return result
    all.push(result.settings)
  }
  const conflict = findConflict(all, options.invite !== undefined)
  if (conflict !== undefined) return reject(conflict)
  const env = Object.fromEntries(added.map(({ key, texts }) => [variableOf(key), texts.join()]))
  const nodes = all.map((settings, index) => ({
    name: settings.name ?? String(index + 1),
    dataDirectory: settings.dataDirectory,
    args: host.args,
    env: { ...env, GOKEYDB_SIBLING: `${index + 1}/${count}` }
  }))
  return { ok: true, nodes, warning: share?.warning }
}

/** The highest number of a sibling that has a directory, or 0. A node of the file is no sibling, whatever its name. */
function highestNumber(prefix: string, { nodes }: StartSettings): number {
  const parent = dirname(`${prefix}1`)
  const names = orElse([], () => readdirSync(parent)).filter((entry) => !nodes.some(({ name }) => name === entry))
  const ends = names.flatMap((name) => join(parent, name).split(prefix).slice(1))
  return Math.max(0, ...ends.filter((end) => /^[1-9]\d{0,2}$/.test(end)).map(Number))
}

/** Why the nodes cannot run together, if so. */
function findConflict(all: readonly StartSettings[], isInvited: boolean): string | undefined {
  const { name, expectedCount = 0, join: seeds, hasMdns } = all.at(-1)!
  const ports = all.flatMap(({ httpPort, redisPort = 0, redisClusterPort = 0, listen }) => [
    ...new Set([httpPort, redisPort, redisClusterPort, ...listen.map((each) => Number(each.split('/')[4]))])
  ])
  const port = ports.find((each, index) => each > 65535 || (each !== 0 && ports.indexOf(each) < index))
  if (port !== undefined)
    return `counts each port up, so ${port} is ${port > 65535 ? 'too high' : 'used twice'}; leave room for ${all.length} of each kind`
  if (name !== undefined && !isNodeName(name)) return `makes the name ${name}, which is too long`
  if (isInvited && all.some(({ invite, dataDirectory }) => invite === undefined && !existsSync(dataDirectory)))
    return 'needs an invite for each new node, with commas between them'
  if (expectedCount > EXPECTED_NODE_COUNT_MAX)
    return `would wait for ${expectedCount} nodes, because --expect counts machines; bootstrap with at most ${EXPECTED_NODE_COUNT_MAX}, and add the others later`
  return seeds.length === 0 && !hasMdns && all.length > 1 ? 'needs a peer port other than 0' : undefined
}
