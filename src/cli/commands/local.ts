import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { PRIVATE_DIRECTORY_MODE, PRIVATE_FILE_MODE } from '../../base/index.ts'
import { formatConfigError, readTextFile, SETTINGS, failureAt } from '../../config/index.ts'
import { after, spawnNode } from '../local/child-process.ts'
import { LOCAL_NODE_COUNT_DEFAULT } from '../local/local-file.ts'
import { localLab } from '../local/local-lab.ts'
import type { LocalHost } from '../local/local-lab.ts'
import { RotatingLogFile } from '../local/log-file.ts'
import { resolveLocal } from '../local/resolve-local.ts'
import type { LocalResult } from '../local/resolve-local.ts'
import { Supervisor } from '../local/supervisor.ts'
import { surviveClosedOutput } from '../output/closed-output.ts'
import { printText } from '../output/escapes.ts'
import { defineCommand } from '../parsing/command.ts'
import { readOptions, START_EXIT_TEXT, START_FLAGS, startFlagsWithout } from '../start/options.ts'
import type { Options } from '../start/options.ts'
import { onStopSignal } from '../start/stop-signals.ts'
import type { StopSignal } from '../start/stop-signals.ts'

export const localCommand = defineCommand({
  usage: 'local [--nodes COUNT]',
  summary: 'runs a whole cluster on this machine',
  details: `  gokeydb local
      three nodes, with their data in ./data
  gokeydb local --nodes 5
      five; a cluster that is already there grows and keeps its data
  gokeydb local --config config.yaml
      every node of the file

--port, --redis-port and --listen give the ports of the first node; the others are counted up from
them.`,
  flags: {
    nodes: {
      value: 'COUNT',
      help: `how many nodes to run without --config (as many as before, or ${LOCAL_NODE_COUNT_DEFAULT})`
    },
    ...startFlagsWithout(
      'node',
      'nodes',
      'name',
      'join',
      'mdns',
      'expect',
      'announce',
      'machine',
      'zone',
      'prefer-zone',
      'cluster-version-max',
      'origin',
      'drain',
      'leave',
      'no-replicas'
    ),
    config: { ...START_FLAGS.config, help: 'runs the nodes of this configuration file' },
    data: { ...START_FLAGS.data, help: `where data is stored, in DIR/<node> (${SETTINGS['storage.path'].default})` },
    partitions: {
      ...START_FLAGS.partitions,
      help: `a power of two or auto; a change scales the cluster (as before, or ${SETTINGS['cluster.nodes'].default})`
    }
  },
  notes: START_EXIT_TEXT,
  parse(args) {
    for (const word of args.words) args.reject(word, '"local" takes options only')
    if (args.has('nodes') && args.has('config'))
      args.reject('--nodes', 'contradicts --config, whose file names the nodes; keep one of them')
    return { options: readOptions(args) }
  },
  run: async ({ options }, host) => process.exit(await runLocal(options, host.main, host))
})

/**
 * `gokeydb local`: runs every node of a cluster, each as a child process, until Ctrl-C, SIGTERM or SIGHUP.
 *
 * @param main the program that runs one node
 * @returns the exit code: 0 after a requested stop, 1 if all nodes died, or 2 if the configuration is invalid and
 * nothing was started
 */
export async function runLocal(
  options: Options,
  main: string,
  { containerBytes, nowMs, keyProofs, holderOf }: LocalHost
): Promise<number> {
  const say = (line: string): void => printText(process.stdout, `${line}\n`)
  const warn = (line: string): void => printText(process.stderr, `${line}\n`)
  const resolved = prepare(options, containerBytes)
  if (!resolved.ok) {
    for (const error of resolved.errors) warn(formatConfigError(error))
    return 2
  }
  if (resolved.warning !== undefined) warn(resolved.warning)
  const supervisor: Supervisor = new Supervisor(resolved.nodes, {
    nowMs,
    after,
    holderOf,
    spawn: (node, events) => spawnNode(main, node, events, lab),
    openLog: ({ name, dataDirectory }) =>
      new RotatingLogFile(dataDirectory, (reason) => {
        warn(`${name}'s log is no longer written: ${reason}`)
      }),
    say,
    warn
  })
  const lab = localLab(resolved, supervisor, { nowMs, after, say }, keyProofs)
  const stop = (signal: StopSignal): void => {
    lab.stop()
    supervisor.stop(signal)
  }
  surviveClosedOutput([process.stdout, process.stderr])
  const stopListening = onStopSignal(stop)
  try {
    return await supervisor.start()
  } finally {
    lab.stop()
    stopListening()
  }
}

/** Checks the options, and writes the configuration file if none was given. */
function prepare(options: Options, containerBytes: number): LocalResult {
  try {
    const files = { read: readTextFile, exists: existsSync }
    const resolved = resolveLocal(options, files, containerBytes)
    if (resolved.ok && resolved.file !== undefined) {
      mkdirSync(dirname(resolved.file.path), { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
      writeFileSync(resolved.file.path, resolved.file.text, { mode: PRIVATE_FILE_MODE, flush: true })
    }
    return resolved
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error
    return failureAt('--data', `cannot use the directory: ${error.message}`)
  }
}
