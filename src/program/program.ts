import '../runtime/polyfill.js'
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isatty } from 'node:tty'
import {
  checkCluster,
  completionScript,
  configText,
  DECISION_MS_MAX,
  drainMsOf,
  firstWords,
  STOP_SIGNALS,
  StopSignals,
  helpText,
  inviteOutput,
  leaveCluster,
  membersText,
  onSupervisorGone,
  parseCommandLine,
  partitionsText,
  printStartLines,
  readClientCertificate,
  recoverCluster,
  resolveStart,
  revokeOutput,
  runBackupCommand,
  runDataCommand,
  runDoctor,
  runLocal,
  runTop,
  scaleCluster,
  surviveClosedOutput,
  Terminal,
  tokenText,
  writeSelfSigned
} from '../cli/index.js'
import type {
  Access,
  Command,
  Options,
  Outcome,
  ScaleAction,
  StartSettings,
  StopSignal,
  WithToken
} from '../cli/index.js'
import type { Logger } from '../base/index.js'
import { chooseMemory, formatProblem } from '../config/index.js'
import { openRelay } from '../client/lab/index.js'
import { DEPARTED_MS, liveBytesMaxOf, MEMORY_BYTES_AMPLE, memoryBudgetsOf } from '../ports/index.js'
import type { MemoryGauge } from '../ports/index.js'
import {
  adaptHeapGrowth,
  containerMemoryBytes,
  createLogger,
  guardMemory,
  limitYoungGeneration,
  nowMs,
  setHeapGrowth,
  stderrStream
} from '../runtime/index.js'
import { leavingCheck } from './leaving-check.js'
import { VERSION } from './version.js'

/** Exit codes (`docs/reference/command-line.md`, "Stop a node"). */
const STOPPED = 0
const FAILED = 1
const BAD_USAGE = 2

type ClientCommand = Exclude<
  Extract<Command, { readonly url: string } | { readonly kind: 'data' | 'backup' }>,
  { readonly kind: 'check' }
> & { readonly access?: Access }

/**
 * The whole `gokeydb` command, from its arguments to its exit code.
 * @param main the file that Node.js runs, `dist/src/main.js`. The command `local` starts its nodes with this file
 */
export async function run(main: string): Promise<void> {
  setHeapGrowth()
  const command = parseCommandLine(process.argv.slice(2), process.env)
  switch (command.kind) {
    case 'usage-error':
      for (const problem of command.problems) process.stderr.write(`${formatProblem(problem)}\n`)
      process.stderr.write('gokeydb --help lists the commands, and gokeydb COMMAND --help the options of one\n')
      process.exitCode = command.exitCode ?? BAD_USAGE
      return
    case 'help':
      process.stdout.write(helpText(command.command))
      return
    case 'completion':
      process.stdout.write(completionScript(command.shell))
      return
    case 'version':
      process.stdout.write(`gokeydb ${VERSION}\n`)
      return
    case 'local':
      process.exit(
        await runLocal(command.options, main, { containerBytes: containerMemoryBytes(), nowMs, keyProofs: keyProofsOf })
      )
      return
    case 'tls':
      process.exitCode = await runCommand(async () => {
        process.stdout.write(await writeSelfSigned(command))
        return STOPPED
      })
      return
    case 'sim':
      process.exitCode = await runSimulator(join(dirname(main), '../sim/main.js'), command.args)
      return
    case 'check':
      finish(await checkCluster(command, () => presentedBy(command.access)))
      return
    case 'doctor': {
      const { thisMachine } = await import('./examined-machine.js') // loads libp2p and level
      const token = command.access !== undefined && 'token' in command.access ? command.access : undefined
      finish(
        await runDoctor(
          command,
          thisMachine((withKey) => presentedBy(withKey ? command.access : token))
        )
      )
      return
    }
    case 'start':
      await start(command.options)
      return
    default:
      process.exitCode = await runCommand((terminal) => askNodes(command, terminal))
  }
}

/** Runs a command that asks running nodes, and returns its exit code. */
async function askNodes(command: ClientCommand, terminal: Terminal): Promise<number> {
  const presented = await presentedBy(command.access)
  const io = Object.assign(terminal, presented)
  switch (command.kind) {
    case 'data':
      return await runDataCommand(command, process, presented)
    case 'backup':
      return await runBackupCommand(command, process, presented)
    case 'top':
      await runTop(command.url, presented)
      finish({ text: '', code: STOPPED })
      break
    case 'members':
      process.stdout.write(await membersText(command.url, { ...command, ...presented }))
      break
    case 'partitions':
      process.stdout.write(await partitionsText(command.url, { ...command, ...presented }))
      break
    case 'config':
      process.stdout.write(await configText(command.url, { ...command, ...presented }))
      break
    case 'token':
      process.stdout.write(await tokenText(command.url, command.action, { ...command, ...presented }))
      break
    case 'invite':
      process.stdout.write(
        await inviteOutput(command.url, command.action, {
          ...command,
          ...presented,
          note: (line) => {
            process.stderr.write(`${line}\n`)
          }
        })
      )
      break
    case 'revoke':
      process.stdout.write(await revokeOutput(command.url, command.member, { ...command, ...presented }))
      break
    case 'leave':
      await leaveCluster(command.url, command.member, io)
      break
    case 'recover':
      await recoverCluster(command.url, command.lost, io)
      break
    case 'scale':
      await scale(command.url, command.action, io)
  }
  return STOPPED
}

/** Prints an outcome and ends the process, which a name lookup or a request that is still open would keep running. */
function finish({ text, code }: Outcome): void {
  process.stdout
    .on('error', () => {
      process.exit(code)
    })
    .write(text, () => {
      process.exit(code)
    })
}

const presentedBy = async (access: Access | undefined): Promise<WithToken> => ({
  token: await tokenOf(access),
  certificate: readClientCertificate(process.env)
})

async function tokenOf(access: Access | undefined): Promise<WithToken['token']> {
  if (access === undefined) return undefined
  return 'token' in access ? () => access.token : await keyProofsOf(access.directory)
}

async function keyProofsOf(directory: string): Promise<() => string> {
  const { keyProofs } = await import('./key-proof.js') // loads libp2p
  return await keyProofs(directory)
}

/**
 * Runs a command that sends requests to a node, and returns the exit code. If the command fails, the error message is
 * printed.
 */
async function runCommand(command: (terminal: Terminal) => Promise<number>): Promise<number> {
  const terminal = new Terminal(process.stdout)
  try {
    return await command(terminal)
  } catch (error) {
    terminal.end()
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`)
    return FAILED
  }
}

async function scale(url: string, action: ScaleAction, terminal: Terminal): Promise<void> {
  process.once('SIGINT', () => {
    terminal.end()
    terminal.say(
      'no longer watching; a plan that has started continues: "gokeydb scale" shows it, "gokeydb scale cancel" cancels it'
    )
    process.exit(FAILED)
  })
  await scaleCluster(url, action, terminal)
}

/** Runs the simulator as a separate process, since nothing in `src` may depend on it. */
async function runSimulator(program: string, args: readonly string[]): Promise<number> {
  const child = spawn(process.execPath, [program, ...args], { stdio: 'inherit' })
  for (const signal of STOP_SIGNALS)
    process.on(signal, () => {
      child.kill(signal)
    })
  return await new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('exit', (code) => {
      resolve(code ?? FAILED)
    })
  })
}

/** Whether a person at a terminal started this process. */
const isAtTerminal = (): boolean => [0, 1, 2].some((descriptor) => isatty(descriptor))

/** Sets a timer that does not keep the process running. */
const after = (ms: number, body: () => void): void => {
  setTimeout(body, ms).unref()
}

/**
 * Writes sentences to stderr: as plain text if it is a terminal, and otherwise as one log line, because log parsers
 * expect nothing but JSON.
 */
function tell(sentences: readonly string[], log: Logger): void {
  if (isatty(2)) stderrStream.write(`${sentences.join('\n')}\n`)
  else log.info(sentences.join(' '))
}

/**
 * Applies the memory limit to this process, and returns the settings with that limit. If the limit is too low, prints
 * an error and returns undefined.
 */
function limitMemory(
  settings: StartSettings,
  log: Logger
): (StartSettings & { readonly memory?: MemoryGauge }) | undefined {
  const memory = chooseMemory(settings.memoryBytes, containerMemoryBytes())
  if (!memory.ok) {
    process.stderr.write(`${formatProblem(memory.problem)}\n`)
    return undefined
  }
  if (memory.warning !== undefined) log.warn(memory.warning)
  const budgets = memoryBudgetsOf(memory.bytes)
  const isAmple = memory.bytes >= MEMORY_BYTES_AMPLE
  if (isAmple) adaptHeapGrowth()
  limitYoungGeneration(budgets?.heapBytesMax ?? Infinity, isAmple)
  if (budgets === undefined) return { ...settings, memoryBytes: Infinity }
  log.info('caches, buffers and queues are sized for a memory limit', {
    limitBytes: memory.bytes,
    setBy: settings.memoryBytes === undefined ? 'container' : '--memory or storage.memory'
  })
  return {
    ...settings,
    memoryBytes: memory.bytes,
    memory: guardMemory({ budgetBytes: budgets.heapBytesMax, liveBytesMax: liveBytesMaxOf(memory.bytes) })
  }
}

async function start(options: Options): Promise<void> {
  // Overwrites the command line, where other users of the machine could read the invite.
  if (options.invite !== undefined) process.title = 'gokeydb join'
  const resolved = resolveStart(options, (path) => readFileSync(path, 'utf8'))
  if (!resolved.ok) {
    for (const problem of resolved.problems) process.stderr.write(`${formatProblem(problem)}\n`)
    process.exitCode = BAD_USAGE
    return
  }
  const log = createLogger({ level: resolved.settings.logLevel, stream: stderrStream })
  const settings = limitMemory(resolved.settings, log)
  if (settings === undefined) {
    process.exitCode = BAD_USAGE
    return
  }
  const fail = (reason: string): never => {
    log.error('the node cannot continue', { reason })
    process.exit(FAILED)
  }
  // These handlers are set before the node starts, because a container's init process (PID 1) ignores every signal for
  // which it has no handler.
  let onSignal = (signal: StopSignal): void => {
    log.info('stopped before the start was complete', { reason: signal })
    process.exit(STOPPED)
  }
  for (const signal of STOP_SIGNALS)
    process.on(signal, () => {
      onSignal(signal)
    })
  process.on('uncaughtException', (error) => {
    fail(error.stack ?? String(error))
  })
  process.on('unhandledRejection', (reason) => {
    fail(reason instanceof Error ? (reason.stack ?? reason.message) : String(reason))
  })
  surviveClosedOutput([process.stdout])
  try {
    // Loaded only here, because libp2p and level take long to load and no other command needs them.
    const { startNode } = await import('./start-node.js')
    const node = await startNode({ ...settings, lab: openRelay() }, log, fail, () => {
      stopSignals.departed()
    })
    const stopSignals = new StopSignals(
      {
        leave: (decided) => {
          node.api.changeMember(undefined, 'leave', { timeoutMs: DECISION_MS_MAX, whileRunning: true }, decided)
        },
        checkLeaving: leavingCheck(node),
        drain: () => {
          node.drain()
        },
        stop: () => node.stop()
      },
      { leaves: settings.leave, drainMs: drainMsOf(settings.drainMs, isAtTerminal()), departedMs: DEPARTED_MS },
      { log, after, exit: () => process.exit(STOPPED), fail }
    )
    onSignal = (signal) => {
      stopSignals.signal(signal)
    }
    onSupervisorGone(() => {
      stopSignals.stop('"gokeydb local", which started this node, has ended')
    })
    if (process.argv.length === 2)
      tell(firstWords({ ...node, dataDirectory: settings.dataDirectory, joins: settings.join.length > 0 }), log)
    printStartLines(
      { ...node, isReady: () => node.api.readiness().ready },
      {
        say: (line) => {
          process.stdout.write(`${line}\n`)
        },
        after
      }
    )
  } catch (error) {
    fail(error instanceof Error ? error.message : String(error))
  }
}
