/** Reference counting of the nodes that `open` has started in this thread (`DESIGN.md`, "Shared nodes"). */
import { realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { orElse } from '../base/or-else.ts'
import { abortError, linkSignals, nowMs, sleep, unchangedError } from '../client/database/index.ts'
import type { Backend } from '../client/database/index.ts'
import { cleanText, expandHome } from '../config/written-text.ts'
import { startCheckedThread } from './node-thread.ts'
import type { NodeThread } from './node-thread.ts'
import type { CheckedOptions } from './options.ts'

/**
 * The registry's key in `globalThis`, where all loaded copies of this package find it. Raise the number when a release
 * changes `SharedNode`, `CheckedOptions` or `Backend`.
 */
const REGISTRY = Symbol.for('gokeydb.shared-nodes.2')

interface SharedNode {
  /** Adds a user. Undefined while the node starts or stops. */
  acquire(options: CheckedOptions): Backend | undefined
  /** Aborts when this entry is replaced or removed. */
  readonly changed: AbortSignal
}

/** The nodes by canonical path. */
const getRegistry = (): Map<string, SharedNode> =>
  ((globalThis as { [REGISTRY]?: Map<string, SharedNode> })[REGISTRY] ??= new Map<string, SharedNode>())

/**
 * Returns a backend of the node of `options.path`, and starts that node unless this thread already has it.
 * @throws {GoKeyDbError} as `open` does
 */
export async function acquireNode(options: CheckedOptions): Promise<Backend> {
  const { signal, settings } = options
  const { path } = settings
  // The worker reports an invalid path.
  if (typeof path !== 'string' || cleanText(path) === '') return startCheckedThread(options)
  const directory = canonicalizePath(resolve(expandHome(cleanText(path))))
  const deadlineMs = nowMs() + options.timeoutMs
  for (let { timeoutMs } = options; ; timeoutMs = deadlineMs - nowMs()) {
    if (signal?.aborted === true) throw abortError(signal, 'unchanged')
    if (timeoutMs <= 0)
      throw unchangedError(
        'open_failed',
        `the node was not ready within options.timeout: an earlier open() or close() of ${directory} has not finished`
      )
    const node = getRegistry().get(directory)
    if (node === undefined) return startSharedNode(directory, { ...options, timeoutMs })
    const backend = node.acquire(options)
    if (backend !== undefined) return backend
    const waiting = linkSignals(signal, node.changed)
    await sleep(timeoutMs, waiting.signal)
    waiting.abort()
  }
}

/** @returns a function that removes the entry, and wakes the calls that wait for it */
function register(directory: string, acquire: SharedNode['acquire']): () => void {
  const changed = new AbortController()
  getRegistry().set(directory, { acquire, changed: changed.signal })
  return () => {
    getRegistry().delete(directory)
    changed.abort()
  }
}

async function startSharedNode(directory: string, options: CheckedOptions): Promise<Backend> {
  const unregister = register(directory, () => undefined)
  let thread: NodeThread
  try {
    thread = await startCheckedThread(options)
  } finally {
    unregister()
  }
  const inode = readInode(directory)
  let userCount = 0
  /** The users that have not begun to close. Once there are none, the node is stopping and takes no new ones. */
  let activeCount = 0
  let hasLeft = false
  const addUser = (): Backend => {
    userCount++
    activeCount++
    return {
      addresses: thread.addresses,
      nodes: thread.nodes,
      ended: thread.ended,
      runBackupJob: thread.runBackupJob,
      transact: thread.transact.bind(thread),
      run: thread.run.bind(thread),
      scan: thread.scan.bind(thread),
      clear: thread.clear.bind(thread),
      count: thread.count.bind(thread),
      watch: thread.watch.bind(thread),
      publish: thread.publish.bind(thread),
      subscribe: thread.subscribe.bind(thread),
      members: thread.members.bind(thread),
      async leave() {
        await thread.leave()
        hasLeft = true
      },
      prepareClose() {
        if (--activeCount === 0) thread.prepareClose()
      },
      async close() {
        if (--userCount === 0 || hasLeft || thread.isEnding) await thread.close()
      }
    }
  }
  const acquire = (requested: CheckedOptions): Backend | undefined => {
    if (activeCount === 0 || hasLeft || thread.isEnding) return undefined
    if (readInode(directory) !== inode)
      throw unchangedError('open_failed', `${directory} was deleted or replaced while it was open: close it first`)
    const names = listDifferences(comparedOptions(options), comparedOptions(requested), 'options')
    if (names.length === 0) return addUser()
    throw unchangedError(
      'open_failed',
      `${directory} is already open with different ${names.join(', ')}: give the same options to share its node, or ` +
        'close it first (in a development server, restart the process)'
    )
  }
  void thread.exited.then(register(directory, acquire))
  return addUser()
}

/** Loggers count only as present or absent, because a reloaded module makes a new one. */
const comparedOptions = ({ settings, resourceLimits, logger }: CheckedOptions): object => ({
  ...settings,
  path: undefined,
  resourceLimits,
  logger: logger !== undefined
})

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null

/** The names of the options that differ. Values are not reported, since they may be secrets. */
function listDifferences(one: unknown, other: unknown, name: string): string[] {
  if (!isObject(one) || !isObject(other)) return one === other ? [] : [name]
  const names = Object.keys({ ...one, ...other }).flatMap((key) =>
    listDifferences(one[key], other[key], `${name}.${key}`)
  )
  return Array.isArray(one) && names.length > 0 ? [name] : names
}

/** Resolves the symbolic links of an absolute path, whose last parts may not exist yet. */
function canonicalizePath(path: string): string {
  const real = orElse(undefined, () => realpathSync.native(path))
  return real ?? (dirname(path) === path ? path : join(canonicalizePath(dirname(path)), basename(path)))
}

/** Undefined if the path is missing or inaccessible. */
const readInode = (path: string): bigint | undefined => orElse(undefined, () => statSync(path, { bigint: true }).ino)
