import type { Layout } from '../../tools/lab/index.ts'
import { dialableIp, collectErrors, parseConfig, shareMemory, failureAt, variableOf } from '../../config/index.ts'
import type { ConfigError, ConfigFailure } from '../../config/index.ts'
import { localFile } from './local-file.ts'
import type { Files, LocalFile } from './local-file.ts'
import type { SupervisedNode } from './supervisor.ts'
import type { Options } from '../start/options.ts'
import { readConfigFile, resolveStart, SINGLE_NODE_KEYS } from '../start/resolve-start.ts'
import type { ReadFile, StartSettings } from '../start/resolve-start.ts'

/** One of the nodes that the `local` command runs on this machine, each in its own process. */
export interface LocalNode extends SupervisedNode {
  /** An address of this machine at which the node's HTTP port listens. */
  readonly ip: string
}

export type LocalResult =
  | {
      readonly ok: true
      readonly nodes: readonly LocalNode[]
      readonly layout: Layout
      readonly warning: string | undefined
      /** The generated config file, to be written before the nodes start. Set only if `--config` was not given. */
      readonly file?: LocalFile
    }
  | ConfigFailure

/**
 * Validates the config file for every node that it lists, before any node is started.
 * @param containerBytes the container's memory limit. The nodes share it equally, unless `storage.memory` is set
 */
export function resolveLocal(options: Options, files: Files, containerBytes = Infinity): LocalResult {
  if (options.config !== undefined) return resolveFile(options, options.config, files.read, containerBytes)
  const file = localFile(options, files)
  if ('errors' in file) return file
  const read: ReadFile = (path) => (path === file.path ? file.text : files.read(path))
  const result = resolveFile(options, file.path, read, containerBytes)
  return result.ok ? { ...result, file } : result
}

function resolveFile(given: Options, file: string, readFile: ReadFile, containerBytes: number): LocalResult {
  const { report, errors } = collectErrors()
  // Passes port flags to the nodes as environment variables. A port in a flag would be the same for all nodes, whereas
  // a port in a variable is a base port that the nodes count up from.
  const ports = given.flags.filter(({ key }) => SINGLE_NODE_KEYS.includes(key))
  const env = Object.fromEntries(ports.map(({ key, texts }) => [variableOf(key), texts.join(',')]))
  const options: Options = {
    ...given,
    config: file,
    environment: [...given.environment, ...ports],
    flags: given.flags.filter((flag) => !ports.includes(flag))
  }
  const text = readConfigFile(file, readFile, report)
  if (text === undefined) return { ok: false, errors: errors() }
  const parsed = parseConfig(text, file, [...options.environment, ...options.flags])
  if (!parsed.ok) return { ok: false, errors: parsed.errors }

  const all: StartSettings[] = []
  const found = new Map<string, ConfigError>()
  for (const { name } of parsed.config.nodes) {
    const result = resolveStart({ ...options, node: { value: name, source: '-node' } }, readFile)
    if (result.ok) all.push(result.settings)
    else for (const error of result.errors) found.set(JSON.stringify(error), error)
  }
  if (found.size > 0) return { ok: false, errors: [...found.values()] }
  if (options.leave !== undefined && all.some(({ leave }) => leave))
    return failureAt(
      options.leave.source,
      'applies to a single node, but "local" stops all of them together: no node would be left to take over their data'
    )
  const clash =
    sharedPort('HTTP', all, 'httpPort') ??
    sharedPort('Redis', all, 'redisPort') ??
    sharedPort('Redis Cluster', all, 'redisClusterPort')
  if (clash !== undefined)
    return failureAt(
      file,
      `network.hosts places the nodes on different machines, and gives ${clash} to several of them, but "local" runs all nodes on this machine, where they cannot share a port; start each node on its machine with -node, or leave network.hosts out`
    )
  const forwardedOptions = options.flags.flatMap(({ source, texts }) => texts.map((each) => `${source}=${each}`))
  if (options.insecure !== undefined && all.some(({ isInsecure }) => isInsecure)) forwardedOptions.push('--insecure')
  const level = options.logLevel === undefined ? [] : [`--log-level=${options.logLevel.value}`]
  const share =
    containerBytes < Infinity && parsed.config.memoryBytes === undefined
      ? shareMemory(containerBytes, all.length)
      : undefined
  if (share !== undefined) forwardedOptions.push(`--memory=${share.text}`)
  const { nodes, partitions, groups, replicas } = parsed.config
  return {
    ok: true,
    layout: {
      names: nodes.map(({ name }) => name),
      partitions: partitions === 'auto' ? 1 : partitions, // a default only: the lab uses the cluster's present number
      groups: groups?.map(({ master, slaves }) => [master, ...slaves]),
      replicas
    },
    warning: share?.warning,
    // `--drain=0`: all nodes stop together, so a load balancer has no other node to switch to.
    nodes: all.map(({ name = '', dataDirectory, httpHost }) => ({
      name,
      dataDirectory,
      ip: dialableIp(httpHost),
      env,
      args: [`-config=${file}`, `-node=${name}`, '--drain=0', ...forwardedOptions, ...level]
    }))
  }
}

/**
 * Names a port that two nodes have in common, such as "HTTP port 8080". A valid config file can do that if it places
 * them on different machines.
 */
function sharedPort(
  kind: string,
  nodes: readonly StartSettings[],
  field: 'httpPort' | 'redisPort' | 'redisClusterPort'
): string | undefined {
  const ports = nodes.map((node) => node[field])
  const shared = ports.find((port, index) => port !== undefined && port !== 0 && ports.indexOf(port) < index)
  return shared === undefined ? undefined : `${kind} port ${shared}`
}
