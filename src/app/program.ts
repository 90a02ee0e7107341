import { availableParallelism, totalmem } from 'node:os'
import { isatty } from 'node:tty'
import {
  drainMsOf,
  welcomeLines,
  onSupervisorGone,
  printStartLines,
  resolveSiblings,
  resolveStart,
  runCommandLine,
  runSiblings,
  startFailureText,
  onStopSignal,
  ShutdownController,
  surviveClosedOutput
} from '../cli/index.ts'
import type { Options, StartSettings, StopSignal } from '../cli/index.ts'
import { escapeControls, stackOf } from '../base/index.ts'
import type { Logger } from '../base/index.ts'
import { chooseMemory, formatConfigError, readTextFile } from '../config/index.ts'
import type { ConfigFailure } from '../config/index.ts'
import { openRelay } from '../tools/lab/index.ts'
import {
  ALLOCATOR_ENVIRONMENT,
  DEPARTED_MS,
  liveBytesMaxOf,
  MEMORY_BYTES_AMPLE,
  MEMORY_BYTES_MIN,
  computeMemoryBudgets
} from '../ports/index.ts'
import type { MemoryGauge } from '../ports/index.ts'
import {
  adaptHeapGrowth,
  containerMemoryBytes,
  createLogger,
  fitToHeap,
  guardMemory,
  limitYoungGeneration,
  nowMs,
  polyfillFileSync,
  validateRuntime,
  setHeapGrowth,
  stderrStream
} from '../runtime/index.ts'
import { VERSION } from '../runtime/version.ts'
import { proveAt } from './own-directory.ts'

/** The exit code after a normal stop. The other exit codes follow (`docs/reference/command-line.md`, "Stop a node"). */
const STOPPED = 0
const FAILED = 1
const BAD_USAGE = 2
/** V8 counts buffers as growth. With less, the small heap of a bulk command is collected after every few pages. */
const COMMAND_HEAP_GROWTH_PERCENT = 600

/**
 * Runs the `gokeydb` command, from its arguments to its exit code.
 * @param main the file that Node.js runs, such as `src/main.ts`. Supervised nodes are started with this file
 */
export async function run(main: string): Promise<void> {
  setHeapGrowth(COMMAND_HEAP_GROWTH_PERCENT)
  await polyfillFileSync()
  process.exitCode = await runCommandLine(process.argv.slice(2), {
    version: VERSION,
    main,
    stdio: process,
    env: process.env,
    containerBytes: containerMemoryBytes(),
    nowMs,
    runNode: (options) => runNode(options, main),
    proveAt,
    // These three functions need libp2p or LevelDB, which are slow to load. So their modules are imported only when a
    // command calls them.
    keyProofs: async (directory) => (await import('./key-proof.ts')).keyProofs(directory),
    holderOf: async (directory) => (await import('../disk/level/index.ts')).findLiveHolder(directory),
    machine: async (present) => (await import('./examined-machine.ts')).thisMachine(present)
  })
}

/** Sets a timer that does not keep the process running. */
const after = (ms: number, body: () => void): void => {
  setTimeout(body, ms).unref()
}

/**
 * Writes sentences to stderr: as plain text if it is a terminal, and otherwise as one log line, because log parsers
 * expect nothing but JSON.
 */
function printNotice(sentences: readonly string[], log: Logger): void {
  if (isatty(2)) stderrStream.write(`${escapeControls(sentences.join('\n'))}\n`)
  else log.info(sentences.join(' '))
}

/** Applies the memory limit to this process. If it is too low, prints an error and returns undefined. */
function limitMemory(
  settings: StartSettings,
  log: Logger
): (StartSettings & { readonly memory?: MemoryGauge }) | undefined {
  const memory = chooseMemory(settings.memoryBytes, containerMemoryBytes())
  if (!memory.ok) {
    process.stderr.write(`${formatConfigError(memory.error)}\n`)
    return undefined
  }
  if (memory.warning !== undefined) log.warn(memory.warning)
  if (process.platform === 'linux' && memory.bytes < 2 * MEMORY_BYTES_MIN && !('MALLOC_MMAP_THRESHOLD_' in process.env))
    log.warn('values of several MiB can take the node beyond its memory limit; start it with these variables', {
      ...ALLOCATOR_ENVIRONMENT
    })
  const budgets = computeMemoryBudgets(memory.bytes)
  const isAmple = memory.bytes >= MEMORY_BYTES_AMPLE
  if (isAmple) adaptHeapGrowth()
  limitYoungGeneration(budgets?.heapBytesMax ?? Infinity, isAmple)
  if (budgets === undefined) return { ...settings, memoryBytes: Infinity }
  log.info('caches, buffers and queues are sized for a memory limit', {
    limitBytes: memory.bytes,
    setBy: settings.memoryBytes === undefined ? 'container' : '--memory, storage.memory or the heap limit'
  })
  return {
    ...settings,
    memoryBytes: memory.bytes,
    memory: guardMemory({ budgetBytes: budgets.heapBytesMax, liveBytesMax: liveBytesMaxOf(memory.bytes) })
  }
}

function printErrors({ errors }: ConfigFailure): number {
  for (const error of errors) process.stderr.write(`${formatConfigError(error)}\n`)
  return BAD_USAGE
}

/** Starts a node, which keeps the process running, or supervises those of `--nodes`. @returns the exit code */
async function runNode(options: Options, main: string): Promise<number> {
  setHeapGrowth()
  const unfit = validateRuntime()
  if (unfit !== undefined) {
    process.stderr.write(`${unfit}\n`)
    return FAILED
  }
  const resolved = resolveStart(options, readTextFile)
  if (!resolved.ok) return printErrors(resolved)
  const siblings = resolveSiblings(options, resolved.settings, {
    args: process.argv.slice(2),
    coreCount: availableParallelism(),
    memoryBytes: Math.min(containerMemoryBytes(), totalmem()),
    readFile: readTextFile
  })
  if (!siblings.ok) return printErrors(siblings)
  const log = createLogger({
    level: resolved.settings.logLevel,
    stream: stderrStream,
    format: isatty(2) ? 'text' : 'json',
    node: options.sibling && (resolved.settings.name ?? String(options.sibling.number))
  })
  if (siblings.warning !== undefined) log.warn(siblings.warning)
  if (siblings.nodes.length > 0) return runSiblings(siblings.nodes, main, log)
  const settings = limitMemory(fitToHeap(resolved.settings, log), log)
  if (settings === undefined) return BAD_USAGE
  const fail = (reason: string, exitCode = FAILED): never => {
    log.error('the node cannot continue', { reason })
    process.exit(exitCode)
  }
  // These handlers are set before the node starts, because a container's init process (PID 1) ignores every signal for
  // which it has no handler.
  let onSignal = (signal: StopSignal): void => {
    log.info('stopped before the start was complete', { reason: signal })
    process.exit(STOPPED)
  }
  onStopSignal((signal) => onSignal(signal))
  process.on('uncaughtException', (error) => {
    fail(error.stack ?? String(error))
  })
  process.on('unhandledRejection', (reason) => {
    fail(stackOf(reason))
  })
  surviveClosedOutput([process.stdout])
  try {
    // Loaded only here, because libp2p and level take long to load and no other command needs them.
    const { startNode } = await import('./start-node.ts')
    const node = await startNode({ ...settings, lab: openRelay() }, log, fail, () => {
      stopSignals.onDeparted()
    })
    const isAtTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor))
    const stopSignals = new ShutdownController(
      node,
      {
        leaves: settings.leave,
        drainMs: drainMsOf(settings.drainMs, isAtTerminal),
        graceMs: settings.tuning.stopGraceMs,
        departedMs: DEPARTED_MS
      },
      { log, after, exit: () => process.exit(STOPPED), fail }
    )
    onSignal = (signal) => {
      stopSignals.signal(signal)
    }
    onSupervisorGone(() => {
      stopSignals.stop('the command that started this node has ended')
    })
    if (process.argv.length === 2 && options.sibling === undefined)
      printNotice(
        welcomeLines({
          ...node,
          dataDirectory: settings.dataDirectory,
          expectedCount: settings.expectedCount,
          joins: settings.join.length > 0 || settings.hasMdns
        }),
        log
      )
    printStartLines(
      { ...node, isReady: () => node.api.readiness().ready },
      {
        say: (line) => {
          process.stdout.write(`${line}\n`)
        },
        after
      }
    )
    return STOPPED
  } catch (error) {
    // Another start cannot help a node that has left, and supervisors are configured not to retry after `BAD_USAGE`.
    const hasDeparted = (Object(error) as { readonly code?: unknown }).code === 'departed'
    return fail(startFailureText(error, settings), hasDeparted ? BAD_USAGE : FAILED)
  }
}
