import { spawn } from 'node:child_process'
import { constants, hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { exponentialDelays, messageOf } from '../../base/index.ts'
import {
  GoKeyDbError,
  LOCK_TTL_MS_DEFAULT,
  LOCK_TTL_MS_MAX,
  LOCK_TTL_MS_MIN,
  onAbort,
  STOP_SHARE,
  TIMER_MS_MAX
} from '../../client/database/index.ts'
import type { Lock } from '../../client/database/index.ts'
import { URL_VARIABLE } from '../requests/addresses.ts'
import { defineDataCommand, readKey, LOCK_VARIABLES } from '../data/data-command.ts'
import { LOCK_EXIT, LOCK_EXIT_TEXT } from '../data/exit-codes.ts'
import { isGroupRunning } from '../data/process-group.ts'
import type { Session } from '../data/session.ts'

/**
 * The signals that end the wait for the lock, and that are passed on once the command runs. Each of them would
 * otherwise end this process, and leave the command running without the lock. Left out are the signals of a crash, such
 * as SIGSEGV, and SIGPROF, which belongs to V8's profiler.
 */
const PASSED_SIGNALS = (
  [
    'SIGINT',
    'SIGTERM',
    'SIGHUP',
    'SIGQUIT',
    'SIGUSR1',
    'SIGUSR2',
    'SIGALRM',
    'SIGVTALRM',
    'SIGABRT',
    'SIGXCPU',
    'SIGPWR',
    'SIGIO'
  ] as const
).filter((name) => name in constants.signals)
/**
 * The shortest and longest interval for polling whether the command's process group has ended, which no event reports.
 * The interval doubles after each check.
 */
const GONE_CHECK_MS_MIN = 16
const GONE_CHECK_MS_MAX = 512

const exitCodeOf = (signal: NodeJS.Signals): number => LOCK_EXIT.signalBase + constants.signals[signal]

export interface LockAction {
  readonly key: string
  readonly ttlMs: number
  readonly waitMs: number
  readonly command: readonly [string, ...string[]]
}

export const lockCommand = defineDataCommand({
  usage: 'lock KEY -- COMMAND…',
  summary: 'runs a command while it has a lock',
  details: `It waits for the lock, renews it while COMMAND runs, and releases it. If the lock is lost or cannot
be renewed in time, COMMAND and its children get SIGTERM, and a fifth of --ttl later SIGKILL.
Signals are passed on. COMMAND cannot open /dev/tty.
The lock is kept until the children of COMMAND have ended too, except for those that leave its
process group, as daemons do.

A process can be paused for longer than any ttl, so only writes that check the lock are safe: use
--fenced in COMMAND, or pass on the fencing token. COMMAND gets GOKEYDB_LOCK_TOKEN,
GOKEYDB_LOCK_KEY, GOKEYDB_LOCK_DB and GOKEYDB_URL.
A write with --fenced is in the database of the lock; all other commands still need their own --db.
If the cluster has several partitions, it is faster if the lock and the key have the same {tag}.
  gokeydb lock report:lock -- sh -c 'make-report | gokeydb set report:text --fenced'`,
  completes: 'command',
  flags: {
    ttl: {
      value: 'TIME',
      help: `the lock ends this long after its last renewal, if this process dies (${LOCK_TTL_MS_DEFAULT / 1000}s)`
    },
    wait: {
      value: 'TIME',
      help: 'fails if another client still has the lock after this time; 0 does not wait (for ever)'
    }
  },
  notes: LOCK_EXIT_TEXT,
  wordCountMax: Infinity,
  parse(args): LockAction {
    const [program = '', ...rest] = args.afterDashes
    const [key = ''] = args.words
    if (program === '' || args.words.length !== rest.length + 2)
      args.reject('lock', `needs one key, then --, then a command; ${args.usage}`)
    else readKey(args, key)
    const ttlMs = args.ms('ttl', LOCK_TTL_MS_MIN, LOCK_TTL_MS_MAX) ?? LOCK_TTL_MS_DEFAULT
    return { key, ttlMs, waitMs: args.ms('wait', 0) ?? Infinity, command: [program, ...rest] }
  },
  run: runLocked
})

async function runLocked(action: LockAction, session: Session): Promise<number> {
  const { db, streams } = session
  const { key, ttlMs, waitMs } = action
  const interrupted = new AbortController()
  let onSignal = (signal: NodeJS.Signals): void => {
    // The first signal aborts gracefully, so that the lock's wait queue can be left. A second exits at once.
    if (interrupted.signal.aborted) process.exit(exitCodeOf(signal))
    interrupted.abort(signal)
  }
  for (const signal of PASSED_SIGNALS)
    process.on(signal, () => {
      onSignal(signal)
    })
  const signalCode = (): number => exitCodeOf(interrupted.signal.reason as NodeJS.Signals)
  let lock: Lock
  try {
    const onWaiting = (): void => {
      streams.printMessage(`waiting for the lock "${key}", which another has`)
    }
    lock = await db.acquire(key, {
      holder: `process ${process.pid} on ${hostname()}`,
      ttl: ttlMs,
      wait: waitMs > TIMER_MS_MAX ? Infinity : waitMs,
      onWaiting,
      signal: interrupted.signal
    })
  } catch (error) {
    if (interrupted.signal.aborted) return signalCode()
    const isBusy = error instanceof GoKeyDbError && error.code === 'lock_busy'
    streams.printMessage(
      isBusy
        ? `another has the lock "${key}"; the command was not started`
        : `the command was not started: ${messageOf(error)}`
    )
    return isBusy ? LOCK_EXIT.busy : LOCK_EXIT.failed
  }
  if (interrupted.signal.aborted) return release(session, lock, signalCode())
  const command = spawnCommand(session, action, lock)
  onSignal = command.signal
  const lost = new Promise<string>((resolve) => {
    onAbort(lock.signal, () => {
      const { code, cause, message } = lock.signal.reason as GoKeyDbError
      resolve(code === 'lock_lost' ? String(cause) : message)
    })
  })
  const lostFor = await Promise.race([lost, command.ended.then(() => undefined)])
  if (lostFor !== undefined) {
    streams.printMessage(`the lock "${key}" is lost, so the command is stopped: ${lostFor}`)
    await command.stop(ttlMs * STOP_SHARE)
    return LOCK_EXIT.lost
  }
  onSignal = (signal) => {
    process.exit(exitCodeOf(signal))
  } // the unreleased lock expires
  return release(session, lock, await command.ended)
}

async function release({ streams }: Session, lock: Lock, exitCode: number): Promise<number> {
  try {
    if (await lock.release()) return exitCode
    streams.printMessage(`the lock was lost before the command had ended with exit code ${exitCode}`)
    return LOCK_EXIT.lost
  } catch (error) {
    streams.printMessage(`the lock could not be released, and will end by itself: ${messageOf(error)}`)
    return exitCode
  }
}

interface RunningCommand {
  /** Resolves with the command's exit code, once the processes that it has started have ended too. */
  readonly ended: Promise<number>
  signal(signal: NodeJS.Signals): void
  /** Stops the command with SIGTERM, and with SIGKILL after `graceMs`. */
  stop(graceMs: number): Promise<void>
}

/**
 * Starts the command in a process group of its own, so that signals also reach the processes that it starts, and reach
 * each of them only once.
 */
function spawnCommand(
  { urls, database, streams }: Session,
  { key, command: [program, ...args] }: LockAction,
  { token }: Lock
): RunningCommand {
  const hasGroups = process.platform !== 'win32'
  const env = {
    ...process.env,
    [URL_VARIABLE]: urls.join(','),
    [LOCK_VARIABLES.database]: String(database),
    [LOCK_VARIABLES.key]: key,
    [LOCK_VARIABLES.token]: String(token)
  }
  let pid: number | undefined
  // `spawn` throws some errors and emits the others. Both reject this promise.
  const ended = new Promise<number>((resolve, reject) => {
    const child = spawn(program, args, { stdio: 'inherit', env, detached: hasGroups })
    pid = child.pid
    child.on('exit', (code, signal) => {
      resolve(signal === null ? (code ?? LOCK_EXIT.failed) : exitCodeOf(signal))
    })
    child.on('error', reject)
  }).then(
    async (exitCode) => {
      if (hasGroups && pid !== undefined) await awaitGroup(pid, streams)
      return exitCode
    },
    (error: unknown) => {
      const { code } = error as NodeJS.ErrnoException
      streams.printMessage(`${program} ${code === 'ENOENT' ? 'was not found' : `cannot be run (${code})`}`)
      return code === 'ENOENT' ? LOCK_EXIT.notFound : LOCK_EXIT.cannotRun
    }
  )
  const signal = (name: NodeJS.Signals): void => {
    try {
      if (pid !== undefined) process.kill(hasGroups ? -pid : pid, name)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH')
        streams.printMessage(`the command cannot be sent a signal: ${messageOf(error)}`)
    }
  }
  if (hasGroups) followTerminal(signal)
  const stop = async (graceMs: number): Promise<void> => {
    signal('SIGTERM')
    using _kill = setTimeout(signal, graceMs, 'SIGKILL')
    await ended
  }
  return { ended, signal, stop }
}

/**
 * Waits for the processes that the command has left behind. A shell ends at once on SIGTERM, for example, while its
 * child may still finish its work.
 */
async function awaitGroup(groupId: number, streams: Session['streams']): Promise<void> {
  const pauseMs = exponentialDelays(GONE_CHECK_MS_MIN, GONE_CHECK_MS_MAX)
  for (let count = 1; isGroupRunning(groupId); count++) {
    if (pauseMs(count) === GONE_CHECK_MS_MAX && pauseMs(count - 1) < GONE_CHECK_MS_MAX)
      streams.printMessage(
        `the command has ended; waiting for the processes that it has started (process group ${groupId})`
      )
    await sleep(pauseMs(count))
  }
}

/**
 * Forwards suspend, resume and resize signals to the command, because the terminal sends them only to this process.
 * After Ctrl-Z nothing renews the lock, so the command must not run either.
 */
function followTerminal(signal: (name: NodeJS.Signals) => void): void {
  process.on('SIGTSTP', () => {
    signal('SIGSTOP')
    process.kill(process.pid, 'SIGSTOP')
  })
  for (const name of ['SIGCONT', 'SIGWINCH'] as const)
    process.on(name, () => {
      signal(name)
    })
}
